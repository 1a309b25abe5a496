# SPDX-License-Identifier: BSD-3-Clause
"""Notices what the program changes in the user's own modules after their import, as in cfg.K = 100.

A module's *holders* are its namespace, its classes, and the containers and plain objects in these.
Each has a trail that leads to it from the module, and remembers its content. A change is the trail
of a part that was set or removed, or of a holder that has other content as a whole.

A quick look compares the holders behind public names by identity, which is cheap enough for each
call. A thorough one also takes private names, large holders, and the checksums of arrays and of
the objects of libraries. _serialize/_settings.py sends the changes.
"""
import pickle
import sys
import zlib
from collections import OrderedDict, defaultdict, deque
from collections.abc import Iterator
from contextlib import suppress
from itertools import chain
from types import BuiltinFunctionType, FunctionType, MethodType, ModuleType
from typing import Any, NamedTuple

from .. import _core
from .._base._imported import top_of
from ._pickling import ATOMS, CACHED, LAZY_IMPORT, PROTOCOL

QUICK_PARTS_MAX = 2000  # of a holder that a quick look compares
PARTS_MAX = 1_000_000  # of a holder; of a larger one only the length counts
HOLDERS_MAX = 2000  # below one part of a module
CHECKED_BYTES_MAX = 32 << 20
ABSENT = object()

DICTS = dict, OrderedDict, defaultdict
SEQUENCES = list, set, deque
_STATELESS = ATOMS | {frozenset, FunctionType, BuiltinFunctionType, MethodType, CACHED, LAZY_IMPORT}
_NAMESPACES = ("types", "SimpleNamespace"), ("argparse", "Namespace")


class Step(NamedTuple):
    """To an item or an attribute."""

    is_item: bool
    key: Any


Trail = tuple[Step, ...]


class Change(NamedTuple):
    is_content: bool  # the object stays, and gets other content
    was_empty: bool  # the import left None, False or nothing there
    value: Any = None  # the new part, or ABSENT


class Stage(NamedTuple):
    """The changes between two imports."""

    earlier: tuple[str, ...]  # the modules that had been imported
    changes: dict[Trail, Change]
    changer: str = ""  # the module whose import has made changes, which a worker repeats


class _Checksum:
    def __init__(self) -> None:
        self.value = self._size = 0

    def write(self, data: Any) -> None:
        view = pickle.PickleBuffer(data).raw()
        self._size += view.nbytes
        if self._size > CHECKED_BYTES_MAX:
            raise OverflowError
        self.value = zlib.crc32(view, self.value)


def _checksum_of(obj: Any) -> int | None:
    """Generators of random numbers have none, because each process keeps its own."""
    kind = type(obj)
    with suppress(Exception):
        if (kind.__name__ in ("Random", "RandomState", "Generator", "_Environ", "memmap") or
                (hasattr(kind, "nbytes") and obj.nbytes > CHECKED_BYTES_MAX)):
            return None
        checksum = _Checksum()
        pickle.Pickler(checksum, PROTOCOL, buffer_callback=checksum.write).dump(obj)
        return checksum.value
    return None


def attributes_of(obj: Any) -> Any:
    """Runs none of the object's code."""
    if issubclass(type(obj), type):
        return vars(type)["__dict__"].__get__(obj)
    return object.__getattribute__(obj, "__dict__")


def _is_public(trail: Trail) -> bool:
    return not any(str(key).startswith("_") for is_item, key in trail if not is_item)


class _Holder:
    """`parts` is a mapping of attributes or items, a sequence, or an object with a checksum."""

    def __init__(self, trail: Trail, parts: Any, has_items: bool = True) -> None:
        self.trail, self.parts, self._has_items = trail, parts, has_items
        self.is_keyed = not has_items or type(parts) in DICTS
        self.is_opaque = not self.is_keyed and type(parts) not in SEQUENCES
        self.content = self._read()

    def _read(self) -> Any:
        if self.is_opaque:
            return _checksum_of(self.parts)
        if len(self.parts) > PARTS_MAX:
            return len(self.parts)
        return dict(self.parts) if self.is_keyed else tuple(self.parts)

    def is_quick(self) -> bool:
        return not self.trail or (type(self.content) in (dict, tuple) and _is_public(self.trail) and
                                  len(self.content) <= QUICK_PARTS_MAX)

    def table(self) -> Iterator[tuple[object, tuple[object, ...]]]:
        """For _core.hold_the_same()."""
        if type(self.parts) is dict:
            yield self.parts, tuple(chain.from_iterable(self.content.items()))
        elif self.is_keyed:
            yield self.parts.keys(), tuple(self.content)
            yield self.parts.values(), tuple(self.content.values())
        else:
            yield self.parts, self.content

    def children(self) -> Iterator[tuple[Trail, object]]:
        if self.is_keyed and type(self.content) is dict:
            pairs: Any = self.content.items()
        else:
            pairs = enumerate(self.content) if type(self.content) is tuple else ()
        for key, part in () if type(self.parts) is set else pairs:
            if type(part) not in _STATELESS and not self._is_of_python(key):
                yield (*self.trail, Step(self._has_items, key)), part

    def _is_of_python(self, key: object) -> bool:
        return not self._has_items and (str(key).startswith(("__", "_abc_")) or
                                        key == "_value2member_map_")

    def look(self) -> Iterator[tuple[Trail, Change]]:
        old, self.content = self.content, (new := self._read())
        if type(old) is dict and type(new) is dict:
            for key in old | new:
                before = old.get(key, ABSENT)
                if before is not new.get(key, ABSENT) and not self._is_of_python(key):
                    yield ((*self.trail, Step(self._has_items, key)),
                           Change(False, before is None or before is False or before is ABSENT))
        elif type(old) is tuple and type(new) is tuple:
            if [*map(id, old)] != [*map(id, new)]:
                yield self.trail, Change(True, not old)
        elif type(old) is not type(new) or old != new:
            yield self.trail, Change(True, False)


class State:
    """Of one import of a module."""

    def __init__(self, module: ModuleType) -> None:
        self.module = module
        self.spec = attributes_of(module).get("__spec__")
        self.stages: list[Stage] = []
        self.version, self._is_stage_open = 0, False
        self._holders: dict[Trail, _Holder] = {}
        self._add(_Holder((), attributes_of(module), False))
        self._make_table()

    def _holder_for(self, trail: Trail, obj: Any) -> _Holder | None:
        kind = type(obj)
        if kind in DICTS or kind in SEQUENCES:
            return _Holder(trail, obj)
        if issubclass(kind, ModuleType) or top_of(str(kind.__module__)) == "pvm":
            return None
        if issubclass(kind, type):
            attributes = attributes_of(obj)
            is_own = attributes.get("__module__") == getattr(self.spec, "name", None)
            return _Holder(trail, attributes, False) if is_own else None
        if is_own_class(kind) or (kind.__module__, kind.__name__) in _NAMESPACES:
            with suppress(AttributeError):
                if not issubclass(kind, (dict, list, set)):
                    return _Holder(trail, attributes_of(obj), False)
        # The first pickle may change the object, as by filling a cache.
        return None if _checksum_of(obj) is None else _Holder(trail, obj)

    def _add(self, first: _Holder) -> None:
        self._holders[first.trail] = first
        for trail, obj in first.children():
            self._add_below(trail, obj)

    def _add_below(self, top: Trail, first: object) -> None:
        waiting, seen = deque([(top, first)]), set[int]()
        while waiting and len(seen) < HOLDERS_MAX:
            trail, obj = waiting.popleft()
            if type(obj) in _STATELESS or id(obj) in seen:
                continue
            seen.add(id(obj))
            if type(obj) is tuple:
                waiting += (((*trail, Step(True, index)), part)
                            for index, part in enumerate(obj[:HOLDERS_MAX]))
            elif holder := self._holder_for(trail, obj):
                self._holders[trail] = holder
                waiting += (child for child, _ in zip(holder.children(), range(HOLDERS_MAX)))

    def _make_table(self) -> None:
        rows = [row for holder in self._holders.values() if holder.is_quick()
                for row in holder.table()]
        self.containers, self.contents = [row[0] for row in rows], [row[1] for row in rows]

    def part_at(self, trail: Trail) -> Any:
        obj: Any = self.module
        for is_item, key in trail:
            if not is_item:
                obj = attributes_of(obj).get(key, ABSENT)
            else:
                obj = obj.get(key, ABSENT) if type(obj) in DICTS else obj[key]
        return obj

    def look(self, is_thorough: bool) -> dict[Trail, Change]:
        """Returns the changes since the last look, without those that lie within others."""
        if not is_thorough and _core.hold_the_same(self.containers, self.contents):
            return {}
        found = outermost({trail: change for holder in list(self._holders.values())
                           if is_thorough or holder.is_quick() for trail, change in holder.look()})
        if found:
            self._holders = {trail: holder for trail, holder in self._holders.items()
                             if trail not in found and not _lies_within(trail, found)}
            for trail in found:
                if (part := self.part_at(trail)) is not ABSENT:
                    self._add_below(trail, part)
        self._make_table()
        return {trail: change for trail, change in found.items() if not self._is_code(trail)}

    def _is_code(self, trail: Trail) -> bool:
        """True for a submodule, and for a definition that a patch has renewed: _patches.py."""
        part, key = self.part_at(trail), trail[-1].key
        if type(part) is ModuleType:
            return bool(part.__name__ == f"{self.module.__name__}.{key}")
        part = part.__func__ if type(part) in (staticmethod, classmethod) else part
        part = part.fget if type(part) is property else part
        return ((type(part) in (FunctionType, CACHED) or issubclass(type(part), type)) and
                part.__module__ == self.module.__name__ and part.__name__ == key and
                not trail[-1].is_item)

    def note(self, changes: dict[Trail, Change], changer: str = "") -> None:
        if changer or not self._is_stage_open:
            self.stages.append(Stage(tuple(states), {}, changer))
        self._is_stage_open = not changer
        known = self.stages[-1].changes
        for trail, change in () if changer else changes.items():
            first = known.get(trail, change)
            known[trail] = Change(first.is_content and change.is_content, first.was_empty,
                                  self.part_at(trail))
        self.version += 1
        _news.append(self)

    def close_stage(self) -> None:
        """The next import must find its values as they are now, whatever follows."""
        if self._is_stage_open:
            self._is_stage_open, changes = False, self.stages[-1].changes
            for trail, change in changes.items():
                with suppress(RecursionError):
                    changes[trail] = change._replace(value=_frozen(change.value))


def _frozen(value: Any) -> Any:
    if type(value) is dict:
        return {key: _frozen(part) for key, part in value.items()}
    if type(value) is list:
        return list(map(_frozen, value))
    return set(value) if type(value) is set else value


def _lies_within(trail: Trail, others: dict[Trail, Change]) -> bool:
    return any(trail[:length] in others for length in range(1, len(trail)))


def outermost(changes: dict[Trail, Change]) -> dict[Trail, Change]:
    return {trail: change for trail, change in changes.items() if not _lies_within(trail, changes)}


def is_own_class(kind: type) -> bool:
    return kind.__module__ in _own or kind.__module__ == "__main__"


states: dict[str, State] = {}  # in the order in which the imports have ended
_news: list[State] = []
_own: set[str] = set()
_importing: set[str] = set()
_table: tuple[list[object], list[tuple[object, ...]]] = [], []


def _join_tables() -> None:
    global _table
    _table = ([each for state in states.values() for each in state.containers],
              [each for state in states.values() for each in state.contents])


def look(is_thorough: bool, changer: str = "") -> None:
    """The changes of a `changer` are those of its import, which a worker repeats."""
    for state in list(states.values()):
        with suppress(RuntimeError, LookupError):  # another thread is changing it
            if changes := state.look(is_thorough):
                state.note(changes, changer)
    _join_tables()


def may_have_news() -> bool:
    return bool(_news) or not _core.hold_the_same(*_table)


def take_news() -> bool:
    """True if a State has changed since the last call."""
    has_news = bool(_news)
    _news.clear()
    return has_news


def begin_import(name: str) -> None:
    if not _importing:
        look(is_thorough=True)
        for state in list(states.values()):
            state.close_stage()
    _own.add(name)
    _importing.add(name)


def end_import(name: str) -> None:
    _importing.discard(name)
    if not _importing:
        look(is_thorough=True, changer=name)
    adopt(name)


def adopt(name: str) -> State | None:
    """Takes the module as it is now, unless this import of it is known."""
    module = sys.modules.get(name)
    if not isinstance(module, ModuleType) or (
            name in states and states[name].spec is attributes_of(module).get("__spec__")):
        return None
    _own.add(name)
    if old := states.pop(name, None):
        _news.append(old)
    state = states[name] = State(module)
    _table[0].extend(state.containers)
    _table[1].extend(state.contents)
    return state
