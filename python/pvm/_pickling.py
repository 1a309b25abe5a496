# SPDX-License-Identifier: BSD-3-Clause
"""Pickles with plain pickle where that works in another process, and else with cloudpickle."""
import io
import pickle
import sys
from collections import ChainMap
from collections.abc import Callable
from contextlib import suppress
from functools import cache
from operator import attrgetter
from typing import Any

from . import _core

Parts = tuple[Any, ...]  # buffers: a pickle, then its out-of-band data
PROTOCOL = 5

# Classes that came from the sender's __main__, with their names there. A worker returns them by
# name: a copy would overwrite the client's methods, and be another class in a job's second run.
main_classes: dict[type, str] = {}


class _PlainArray:
    """Pickles a numpy array without its dtype object, which takes most of the time."""

    def __init__(self, array: Any) -> None:
        self.array = array

    @staticmethod
    def fits(obj: Any) -> bool:
        return bool(type(obj) is getattr(sys.modules.get("numpy"), "ndarray", None) and
                    obj.nbytes > _core.IN_BAND_BYTES and obj.flags.carray and
                    obj.dtype.isbuiltin == 1 and obj.dtype.kind in "biufc")

    def __reduce__(self) -> tuple[Any, ...]:
        array = self.array
        return type(array), (array.shape, array.dtype.str, pickle.PickleBuffer(array))


def _reduce_file(file: object) -> object:
    """cloudpickle would read a whole file, and send a copy of its text."""
    for name in "stdout", "stderr":
        if file is getattr(sys, name):
            return getattr, (sys, name)
    raise TypeError("cannot pickle '_io.TextIOWrapper' object")


def _from_main(name: str) -> object:
    return attrgetter(name)(sys.modules["__main__"])


def _make_main_class(name: str, make: Callable[..., type], args: tuple[object, ...]) -> type:
    kind = make(*args)
    main_classes[kind] = name
    return kind


@cache
def _cloud_pickler(to_client: bool) -> Any:
    base = __import__("cloudpickle").CloudPickler

    def reducer_override(self: object, obj: object) -> Any:
        if not isinstance(obj, type) or obj.__module__ != "__main__":
            return base.reducer_override(self, obj)
        if to_client and obj in main_classes:
            return _from_main, (main_classes[obj],)
        make, args, *rest = base.reducer_override(self, obj)
        with suppress(AttributeError):
            if _from_main(obj.__qualname__) is obj:
                return _make_main_class, (obj.__qualname__, make, args), *rest
        return make, args, *rest

    table = ChainMap({io.TextIOWrapper: _reduce_file}, *base.dispatch_table.maps)
    return type("Pickler", (base,), dict(dispatch_table=table, reducer_override=reducer_override))


def dumps(obj: object, copy: bool = False, to_client: bool = False) -> Parts:
    """Unless `copy` is set, the parts refer to the memory of large buffers and of a lone array."""
    buffers: list[memoryview | bytes] = []
    if not copy and _PlainArray.fits(obj):
        return pickle.dumps(_PlainArray(obj), PROTOCOL,
                            buffer_callback=lambda buffer: buffers.append(buffer.raw())), *buffers

    def is_in_band(buffer: pickle.PickleBuffer) -> bool:
        view = buffer.raw()
        if copy or view.nbytes <= _core.IN_BAND_BYTES:
            return True
        buffers.append(view if view.nbytes > _core.LARGE_BYTES else view.tobytes())
        return False

    try:
        data = pickle.dumps(obj, PROTOCOL, buffer_callback=is_in_band)
        if b"__main__" not in data:
            return data, *buffers
    except (pickle.PicklingError, AttributeError, TypeError):
        pass
    buffers.clear()
    file = io.BytesIO()
    _cloud_pickler(to_client)(file, PROTOCOL, buffer_callback=is_in_band).dump(obj)
    return file.getvalue(), *buffers


def flat(obj: object, to_client: bool = False) -> bytes:
    return bytes(dumps(obj, True, to_client)[0])


_core.register(dumps=dumps, pickle_dumps=pickle.dumps, pickle_loads=pickle.loads)
