# SPDX-License-Identifier: BSD-3-Clause
"""Sends an object of a module by its name if pickle refuses it, such as loguru's logger.

The worker uses its own module's object, so the client's changes cannot be repeated there. An
*outline* of the object travels with the name, and a difference in the worker gives a warning.

Stored jobs call own_object(), so its name and arguments must stay.
"""
import io
import logging
import pickle
import zlib
from collections.abc import Callable
from types import FunctionType, ModuleType, SimpleNamespace
from typing import Any

from .. import errors
from .._api._pickling import ATOMS, Reduced
from .._base import _logs
from .._base._arrays import is_array
from ._module_merge import find
from ._module_objects import index
from ._modules import name_some
from ._remote_main import remote_main

OUTLINE_DEPTH = 3
# multiprocessing refuses its queues and locks by RuntimeError. A worker's own would be another.
REFUSALS = pickle.PicklingError, TypeError, AttributeError, ValueError
_OPAQUE = type, ModuleType, FunctionType, io.IOBase, logging.Logger

Outline = dict[str, object]  # by the way to a part, as ".handlers[0]"

named: dict[int, tuple[object, str]] = {}  # by its id, an object and its key
_compared: dict[str, Outline] = {}  # in a worker: by its key, the client's last outline


def _add_parts(obj: Any, way: str, depth: int, outline: Outline) -> None:
    """Private numbers and texts are left out, since they may be addresses or pids. So are
    callables, which a library of ctypes adds as they are used."""
    if type(obj) in ATOMS:
        outline[way] = obj if obj == obj else "nan"
    elif is_array(obj):
        outline[way] = zlib.crc32(obj.tobytes())
    elif isinstance(obj, (dict, list, tuple, set)):
        outline[way] = len(obj)
        pairs = obj.items() if isinstance(obj, dict) else enumerate(obj)
        for key, part in list(pairs) if depth and not isinstance(obj, set) else ():
            if type(key) in ATOMS:
                _add_parts(part, f"{way}[{key!r}]", depth - 1, outline)
    elif depth and not isinstance(obj, _OPAQUE):
        for name, part in list(getattr(obj, "__dict__", {}).items()):
            if not (callable(part) or (name.startswith("_") and type(part) in ATOMS)):
                _add_parts(part, f"{way}.{name}", depth - 1, outline)


def _outline_of(obj: object) -> Outline:
    outline: Outline = {}
    _add_parts(obj, "", OUTLINE_DEPTH, outline)
    return outline


# ---- in the client ----

def stand_in(obj: object) -> Any:
    """The thing to pickle for `obj`."""
    if id(obj) not in named:
        return obj
    _, key = named[id(obj)]
    return Reduced(own_object, key, type(obj).__name__, _outline_of(obj))


def name_refused(root: object, pickler_class: Callable[..., Any]) -> bool:
    """After pickle has refused `root`: enters the objects of modules in it that are to blame into
    `named`. False if there is no new one."""
    seen, count = {id(root)}, len(named)

    class Probe(pickler_class):  # type: ignore[misc, valid-type]
        def __init__(self, top: object) -> None:
            super().__init__(SimpleNamespace(write=id), lambda _: False)
            self.top = top

        def persistent_id(self, obj: object) -> int | None:
            if obj is self.top or not index.key_of(obj):
                return None
            if id(obj) not in seen:
                seen.add(id(obj))
                probe(obj)
            return 0

    def probe(obj: object) -> None:
        try:
            Probe(obj).dump(obj)
        except (errors.Error, RuntimeError):
            pass
        except REFUSALS:
            if key := index.key_of(obj):
                named[id(obj)] = obj, key

    index.update()
    probe(root)
    return len(named) > count


# ---- in a worker ----

def own_object(key: str, kind: str, clients: Outline) -> object:
    own, name = find(key), key.replace(":", ".")
    if type(own).__name__ != kind:
        __import__(key.partition(":")[0])  # its error is the better one
        raise errors.BadType(f"{name} cannot be pickled, and the import of its module makes no "
                             f"such {kind} in a worker; create it in the initializer", "submit")
    # Calls may change the worker's object, so later only the client's changes count.
    before = _compared.get(key) or (clients if remote_main.is_initializing else _outline_of(own))
    _compared[key] = clients
    if ways := sorted({way for way, _ in before.items() ^ clients.items()}):
        parts = name_some([way.lstrip(".") or "size" for way in ways])
        _logs.warn_once(f"{name} cannot be pickled, so each worker uses its own, which differs "
                        f"from the client's in {parts}; set it up in the initializer", key)
    return own
