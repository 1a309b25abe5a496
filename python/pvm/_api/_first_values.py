# SPDX-License-Identifier: BSD-3-Clause
"""Remembers the numbers, texts and paths that an import has put into the objects of a module.

Some of them differ in each process, such as a pid or a temporary folder. Only this record tells
them from a change by the script (_named_objects.py). A module that was imported before this package
has no record.
"""
import sys
from collections import deque
from contextlib import suppress
from importlib.machinery import ModuleSpec
from itertools import islice
from types import FunctionType, ModuleType
from typing import Any

from . import _module_state
from ._pickling import ATOMS

Trail = tuple[Any, ...]  # a module's name, a global's name, and then attributes or keys

PARTS_MAX, PARTS_OF_OBJECT_MAX, TRAIL_MAX, VALUE_BYTES_MAX = 5000, 200, 6, 4096

_values: dict[str, dict[Trail, object]] = {}  # by module


def _parts_of(obj: Any) -> list[tuple[Any, Any]]:
    with suppress(Exception):
        if not issubclass(type(obj), (type, FunctionType, ModuleType)):
            parts = obj if type(obj) is dict else object.__getattribute__(obj, "__dict__")
            return list(islice(parts.items(), PARTS_OF_OBJECT_MAX))
    return []


def _note(module: str) -> None:
    values = _values[module] = {}
    names = getattr(sys.modules.get(module), "__dict__", {}).copy()
    queue = deque[tuple[Trail, Any]](((module, name), value) for name, value in names.items()
                                     if not str(name).startswith("__"))
    room = PARTS_MAX
    while queue:
        trail, obj = queue.popleft()
        if type(obj) in ATOMS or type(obj).__module__.startswith("pathlib"):
            if sys.getsizeof(obj) <= VALUE_BYTES_MAX:
                values[trail] = obj
        elif room > 0 and len(trail) < TRAIL_MAX:
            room -= len(parts := _parts_of(obj))
            queue += (((*trail, name), part) for name, part in parts if type(name) in ATOMS)


class _Awaited(ModuleSpec):
    """Python clears `_initializing` after the import. A loader of ours would show in tracebacks."""

    def __setattr__(self, name: str, value: object) -> None:
        super().__setattr__(name, value)
        if name != "_initializing":
            return
        with suppress(Exception):  # no odd object may fail the import
            if value:
                return _module_state.begin_import(self.name)
            super().__setattr__("__class__", ModuleSpec)
            _module_state.end_import(self.name)
            _note(self.name)


def note_after_import(spec: ModuleSpec) -> None:
    _values.pop(spec.name, None)  # a reload makes no new record
    if type(spec) is ModuleSpec:
        spec.__class__ = _Awaited


def is_first(trail: Trail, value: object) -> bool:
    """True if the import has left this very value there."""
    values = _values.get(trail[0], {})
    return trail in values and values[trail] is value
