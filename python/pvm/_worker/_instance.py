# SPDX-License-Identifier: BSD-3-Clause
"""An actor's object, in its worker. _pool/_actor.py is the other side."""
import gc
import pickle
from collections.abc import Iterable
from typing import Any

from .. import errors, lib
from .._serialize._remote_main import Variable, remote_main

_objects: list[object] = []
begun = 0  # calls of its methods


def make(kind: type, /, *args: Any, **kwargs: Any) -> int:
    """Returns the worker's tid."""
    remote_main.keep_for(kind.__name__)
    _objects.append(kind(*args, **kwargs))
    return lib.mytid()


def call(name: str, /, *args: Any, **kwargs: Any) -> Any:
    global begun
    if not _objects:
        raise errors.WorkerLost(f"the actor was lost just before {name}() began", "actor")
    begun += 1
    return getattr(_objects[0], name)(*args, **kwargs)


def call_packed(name: str, variables: Iterable[Variable], data: bytes) -> Any:
    """For the arguments of a borrower (_lending.py), who has stamped the globals anew."""
    remote_main.install(variable for variable in variables if not remote_main.keeps(variable))
    args, kwargs = pickle.loads(data)
    return call(name, *args, **kwargs)


def explain_kept_modules(names: list[str]) -> str:
    return (f"an actor keeps the modules that it has imported, so it does not run your new "
            f"{', '.join(names)}; make a new actor")


def finalise() -> None:
    """While its globals, its threads and the way to the client are still there."""
    if _objects:
        _objects.clear()
        gc.collect()
