# SPDX-License-Identifier: BSD-3-Clause
"""Tells without a pickle that a global of plain data is unchanged, and warns of one that is slow.

Plain data are numbers and texts in dicts, lists, sets and tuples. They are unchanged if each
mutable container still holds the very same objects in the same order.
"""
from itertools import chain
from typing import Any, NamedTuple

from .. import _core
from .._base import _logs
from ._pickling import ATOMS

# A warning needs so many slow looks in a row, which have taken so long together.
SLOW_S, SLOW_LOOKS, SLOW_TOTAL_S = 0.005, 4, 0.1

_MUTABLE = {dict, list, set}
_CONTAINERS = _MUTABLE | {tuple, frozenset}


class Table(NamedTuple):
    containers: list[Any]  # the mutable ones
    contents: list[tuple[object, ...]]  # of each; a dict's keys and values take turns

    def is_unchanged(self) -> bool:
        return _core.hold_the_same(*self)


def table_of(value: object) -> Table | None:
    """None unless it is plain data."""
    table, seen = Table([], []), set()
    waiting: list[Any] = [value]
    while waiting:
        if (kind := type(obj := waiting.pop())) not in _CONTAINERS:
            return None
        if id(obj) not in seen:
            seen.add(id(obj))
            content = tuple(chain.from_iterable(obj.items()) if kind is dict else obj)
            if kind in _MUTABLE:
                table.containers.append(obj)
                table.contents.append(content)
            waiting += [part for part in content if type(part) not in ATOMS]
    return table


class SlowGlobals:
    """Of one executor."""

    def __init__(self) -> None:
        self._times_s: dict[str, list[float]] = {}  # of a global's last looks, if those were slow
        self._told: set[str] = set()

    def note_look(self, name: str, cpu_s: float) -> None:
        if cpu_s < SLOW_S or name in self._told:
            self._times_s.pop(name, None)
            return
        (times_s := self._times_s.setdefault(name, [])).append(cpu_s)
        if len(times_s) >= SLOW_LOOKS and sum(times_s) >= SLOW_TOTAL_S:
            self._told.add(name)
            _logs.notify(f"each submit takes {1000 * min(times_s):.0f} ms to see whether the "
                         f"variable {name.replace(':', '.')!r} has changed; if it never does, "
                         "replace its data by a reference from put(), or use one map()")
