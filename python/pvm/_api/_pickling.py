# SPDX-License-Identifier: BSD-3-Clause
"""Pickles with plain pickle where that works in another process, and else with cloudpickle."""
import builtins
import io
import pickle
import sys
import types
from collections import ChainMap
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from functools import cache, partial
from operator import attrgetter
from types import FunctionType
from typing import Any, NoReturn

from .. import _core, errors
from .._base._arrays import is_ndarray

__name__ = "pvm._pickling"  # as tasks of all releases find it in messages: _former_names.py
sys.modules[__name__] = sys.modules["pvm._api._pickling"]  # or its functions would go by value

Parts = tuple[Any, ...]  # buffers: a pickle, then its out-of-band data
Reduction = tuple[Any, ...]  # the result of a __reduce__()
Namespace = dict[str, Any]  # the globals of a module, or the attributes of an object
Names = tuple[str, ...]
Definitions = tuple[Any, ...]  # the user's classes and functions that a pickle names
PROTOCOL = 5
HUGE_BYTES = 4 << 20
ATOMS = frozenset({int, float, complex, bool, str, bytes, type(None)})  # a copy is as good
CACHED: Any = type(cache(abs))
# Types of Python 3.15; None before it.
LAZY_IMPORT: Any = getattr(types, "LazyImportType", None)
SENTINEL: Any = getattr(builtins, "sentinel", None)

# Classes that came in a message from the sender's __main__, or in an old job's store, with their
# names there. A worker returns them by name: a copy would be another class in a job's second run.
main_classes: dict[type, str] = {}


class Lendable:
    """The link to an actor. Links travel only by the picklers of _by_value.py."""

    def lend(self, blobs: list[Any] | None) -> Reduction:
        """`blobs`, unless it is None, lives until the pickle has been read."""
        raise NotImplementedError

    def __deepcopy__(self, memo: object) -> "Lendable":
        return self

    def __reduce__(self) -> NoReturn:
        raise errors.BadType("an actor can only go into the calls and results of executors and "
                             "actors without job=; pass what its methods return", "actor")


class Reduced:
    """Arrives as function(*args)."""

    def __init__(self, function: Callable[..., object], *args: object) -> None:
        self._reduced = function, args

    def __reduce__(self) -> Reduction:
        return self._reduced


class ForClient(Reduced):
    """A result whose function only the client may call."""


def _is_plain_array(obj: Any) -> bool:
    """Such an array is pickled without its dtype object, which would take most of the time."""
    return (is_ndarray(obj) and obj.nbytes > _core.IN_BAND_BYTES and obj.flags.carray and
            obj.dtype.isbuiltin == 1 and obj.dtype.kind in "biufc")


def reduce_file(file: object) -> object:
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


def _is_at(module: object, obj: Any) -> bool:
    try:
        return attrgetter(obj.__qualname__)(module) is obj
    except Exception:
        return False


def is_definition(obj: object) -> bool:
    """True for a function or a class."""
    return type(obj) in (FunctionType, CACHED) or issubclass(type(obj), type)


def contents_of(function: FunctionType) -> Iterator[Any]:
    for cell in function.__closure__ or ():
        with suppress(ValueError):  # it is empty
            yield cell.cell_contents


def resolve_imports(scope: Namespace, names: Iterable[str]) -> None:
    """Performs the lazy imports behind these globals, as their first use would."""
    for name in names:
        if type(scope.get(name)) is LAZY_IMPORT:
            with suppress(Exception):  # it stays lazy, and fails only in a call that uses it
                eval(name, scope)


def script_name(obj: Any) -> str:
    """The name of a function or class that the script has under that same name; else empty."""
    if is_definition(obj) and obj.__module__ == "__main__" and _is_at(sys.modules["__main__"], obj):
        return str(obj.__qualname__)
    return ""


def is_importable(obj: Any) -> bool:
    name = getattr(obj, "__module__", None)
    return isinstance(name, str) and name != "__main__" and _is_at(sys.modules.get(name), obj)


class _WithFormer(pickle.Unpickler):
    former: dict[tuple[str, str], object]  # by their modules and names

    def find_class(self, module: str, name: str) -> Any:
        if (module, name) == (__name__, _from_main.__name__):
            return partial(self.find_class, "__main__")
        return self.former.get((module, name)) or super().find_class(module, name)


def load_with(definitions: Definitions, parts: Parts) -> Any:
    """The names of these classes and functions mean them in the pickle, although they may have been
    defined anew since it was made."""
    former = {(it.__module__, it.__qualname__): it for it in definitions
              if not _is_at(sys.modules.get(it.__module__), it)}
    if not former:
        return _core.loads(parts)
    unpickler = _WithFormer(io.BytesIO(parts[0]), buffers=parts[1:])
    unpickler.former = former
    return unpickler.load()


@cache
def _message_pickler() -> Any:
    """Its functions bring copies of their globals, so any task can use them."""
    base = __import__("cloudpickle").CloudPickler

    def reducer_override(self: object, obj: object) -> Any:
        reduced = base.reducer_override(self, obj)
        if isinstance(obj, type) and script_name(obj):
            return _make_main_class, (obj.__qualname__, *reduced[:2]), *reduced[2:]
        return reduced

    table = ChainMap({io.TextIOWrapper: reduce_file}, *base.dispatch_table.maps)
    return type("Pickler", (base,), dict(dispatch_table=table, reducer_override=reducer_override))


class Copies(list[Any]):
    """Collects copies of the large buffers of a pickle."""

    def keep(self, buffer: pickle.PickleBuffer) -> bool:
        view = buffer.raw()
        if view.nbytes <= _core.IN_BAND_BYTES:
            return True
        numpy = view.nbytes > HUGE_BYTES and sys.modules.get("numpy")  # it asks for huge pages
        self.append(numpy.frombuffer(view, "u1").copy().data if numpy else view.tobytes())
        return False


def plain(obj: object, keep: Any, may_name_main: bool = False) -> bytes | None:
    """None if the object needs cloudpickle. `keep` is the buffer_callback."""
    try:
        data = pickle.dumps(obj, PROTOCOL, buffer_callback=keep)
    except (pickle.PicklingError, AttributeError, TypeError):
        return None
    return data if may_name_main or b"__main__" not in data else None


def dumps(obj: Any, copy: bool = False, to_client: Any = None) -> Parts:
    """Unless `copy` is set, the parts refer to the memory of large buffers and of a lone array.

    `to_client` is _to_client.make_pickler. With it the script's functions and classes go by their
    names, and arrays arrive writable."""
    if type(obj) in ATOMS:
        return pickle.dumps(obj, PROTOCOL),
    buffers: list[memoryview | bytes] = []
    has_read_only = False
    if not copy and _is_plain_array(obj):
        array = Reduced(type(obj), obj.shape, obj.dtype.str, pickle.PickleBuffer(obj))
        return pickle.dumps(array, PROTOCOL,
                            buffer_callback=lambda buffer: buffers.append(buffer.raw())), *buffers

    def is_in_band(buffer: pickle.PickleBuffer) -> bool:
        nonlocal has_read_only
        view = buffer.raw()
        has_read_only |= view.readonly
        if copy or view.nbytes <= _core.IN_BAND_BYTES:
            return True
        buffers.append(view if view.nbytes > _core.LARGE_BYTES else view.tobytes())
        return False

    data = plain(obj, is_in_band, may_name_main=bool(to_client))
    if data is not None and not (to_client and has_read_only):
        return data, *buffers
    buffers.clear()
    file = io.BytesIO()
    if to_client:
        to_client(file, is_in_band).dump(obj)
    else:
        _message_pickler()(file, PROTOCOL, buffer_callback=is_in_band).dump(obj)
    return file.getvalue(), *buffers


def flat(obj: object, to_client: Any = None) -> bytes:
    return bytes(dumps(obj, True, to_client)[0])


_core.register(dumps=dumps, pickle_dumps=pickle.dumps, pickle_loads=pickle.loads)
