# SPDX-License-Identifier: BSD-3-Clause
"""An actor's object, in its worker. actors.py is the other side."""
from typing import Any

from .. import errors, lib

_objects: list[object] = []


def make(kind: type, /, *args: Any, **kwargs: Any) -> int:
    """Returns the worker's tid."""
    _objects.append(kind(*args, **kwargs))
    return lib.mytid()


def call(name: str, /, *args: Any, **kwargs: Any) -> Any:
    if not _objects:
        raise errors.WorkerLost(f"the actor was lost just before {name}() began", "actor")
    return getattr(_objects[0], name)(*args, **kwargs)
