# SPDX-License-Identifier: BSD-3-Clause
"""Sends an object of a module by its name if pickle refuses it, such as loguru's logger.

The worker uses its own module's object, so the client's changes cannot be repeated there. Nothing
tells whether there are any, so there is always one warning. An open file of the user's own module
stays refused, since each worker's import would open it again, and might empty it.

Stored jobs call own_object(), so its name and arguments must stay.
"""
import io
import pickle
import sys
from collections.abc import Callable
from types import SimpleNamespace
from typing import Any

from .. import errors
from .._api._pickling import Reduced
from .._base import _logs
from ._module_merge import find
from ._module_objects import index

# multiprocessing refuses its queues and locks by RuntimeError. A worker's own would be another.
REFUSALS = pickle.PicklingError, TypeError, AttributeError, ValueError

named: dict[int, tuple[object, str]] = {}  # by its id, an object and its key


# ---- in the client ----

def stand_in(obj: object) -> Any:
    """The thing to pickle for `obj`."""
    if id(obj) not in named:
        return obj
    _, key = named[id(obj)]
    return Reduced(own_object, key, type(obj).__name__)


def name_refused(root: object, pickler_class: Callable[..., Any]) -> bool:
    """After pickle has refused `root`: enters the objects of modules in it that are to blame into
    `named`. False if there is no new one."""
    seen, count = {id(root)}, len(named)

    class Probe(pickler_class):  # type: ignore[misc, valid-type]
        def __init__(self, top: object) -> None:
            super().__init__(SimpleNamespace(write=id), lambda _: False)
            self.top = top

        def persistent_id(self, obj: object) -> int | None:
            if (issubclass(type(obj), io.IOBase) and obj not in (sys.stdout, sys.stderr) and
                    not index.is_installed(self.top) and index.key_of(self.top)):
                raise errors.BadType("it holds a file")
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

def own_object(key: str, kind: str) -> object:
    own, name = find(key), key.replace(":", ".")
    if type(own).__name__ != kind:
        __import__(key.partition(":")[0])  # its error is the better one
        raise errors.BadType(f"{name} cannot be pickled, and the import of its module makes no "
                             f"such {kind} in a worker; create it in the initializer", "submit")
    _logs.warn_once(f"{name} cannot be pickled, so each worker uses its own; if the script sets it "
                    "up or changes it, do that in the initializer", key)
    return own
