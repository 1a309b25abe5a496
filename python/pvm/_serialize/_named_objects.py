# SPDX-License-Identifier: BSD-3-Clause
"""Sends an object of a module by its name if pickle refuses it, such as loguru's logger.

The worker uses its own module's object. If that module is the user's, the object's _Content comes
along, and the worker repeats the client's changes. PVM cannot see a change inside a part such as a
connection, and a generator of random numbers stays the worker's, so such a part gets one warning.
An open file of the user's own module stays refused, since each worker's import would open it again,
and might empty it.

Stored jobs call own_object(), so its name and arguments must stay.
"""
import copyreg
import io
import os
import pickle
import sys
import threading
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from functools import cache, partial
from types import MappingProxyType, SimpleNamespace
from typing import Any, NamedTuple

from .. import errors
from .._api._first_values import Trail, is_first
from .._api._pickling import ATOMS, Reduced
from .._base import _folder, _logs
from ._module_merge import checksum_of, find, is_source, last_mark, mark_of, set_mark
from ._module_objects import index
from ._remote_main import remote_main
from ._sources import imports

# multiprocessing refuses its queues and locks by RuntimeError. A worker's own would be another.
REFUSALS = pickle.PicklingError, TypeError, AttributeError, ValueError

_LOCKS = "lock", "RLock", "Condition", "Semaphore", "BoundedSemaphore"  # they hold no data
_PLAIN_BASES = "builtins", "collections", "collections.abc", "types", "abc", "typing"
_MAPPINGS = dict, MappingProxyType
_SEQUENCES = list, tuple, deque
_ABSENT = object()


class _Named(NamedTuple):
    obj: object
    key: str
    pickler_class: Callable[..., Any]  # that has refused it


class _Content(NamedTuple):
    """Stands for an object that pickle refuses. Each of its parts is a value or a _Content."""

    kind: str
    attributes: tuple[tuple[str, object], ...] = ()
    items: tuple[tuple[object, object], ...] = ()
    is_whole: bool = False  # the object has no other parts
    is_opaque: bool = False  # the object or one of its parts has data that are not sent
    unchanged: tuple[object, ...] = ()  # the names of the parts that are as the client's import
    of_class: tuple[tuple[str, int], ...] = ()  # checksums of the data in the user's classes


named: dict[int, _Named] = {}  # by the object's id
_changed: set[str] = set()  # in a worker: the parts that have got a value of the client


def _attributes_of(obj: Any) -> dict[str, Any]:
    found = {}
    with suppress(Exception):  # whatever its __getattr__ raises
        found.update(vars(obj))
    for name in getattr(copyreg, "_slotnames")(type(obj)):
        with suppress(AttributeError):
            found[name] = object.__getattribute__(obj, name)
    return found


def _items_of(obj: Any) -> dict[Any, Any]:
    if isinstance(obj, _MAPPINGS):
        return dict(obj)
    return dict(enumerate(obj)) if isinstance(obj, _SEQUENCES) else {}


def _checksum_in_class(obj: object, name: str) -> int:
    return checksum_of(mark_of(getattr(type(obj), name, None)))


# ---- in the client ----

def _is_setting(value: Any, depth: int = 4) -> bool:
    """True for plain data without a path, which a library may have derived from its host."""
    if type(value) in (dict, set, *_SEQUENCES):
        parts = value.items() if type(value) is dict else value
        return depth > 0 and all(_is_setting(part, depth - 1) for part in parts)
    return type(value) in ATOMS and not (type(value) is str and value.startswith("/"))


def _names_in_class(obj: object) -> list[str]:
    """Of the data that `obj` gets from the user's classes."""
    names = {name for base in type(obj).__mro__ if base.__module__ in imports.history
             for name, value in vars(base).items()
             if not (name.startswith("__") or callable(value) or hasattr(type(value), "__get__"))}
    return sorted(names - _attributes_of(obj).keys())


@cache
def _source_finder(pickler_class: Callable[..., Any]) -> Any:
    class Finder(pickler_class):  # type: ignore[misc, valid-type]
        sends_names = has_source = False

        def reducer_override(self, obj: object) -> Any:
            self.has_source |= is_source(obj)
            return super().reducer_override(obj)

    return Finder


class _Reader:
    def __init__(self, pickler_class: Callable[..., Any]) -> None:
        self._pickler_class = _source_finder(pickler_class)
        self._has_source = False  # in any part so far
        self._seen: dict[int, bool] = {}  # by an object's id: whether it is opaque

    def _can_pickle(self, value: object) -> bool:
        if type(value) in ATOMS:
            return True
        pickler = self._pickler_class(SimpleNamespace(write=id), lambda _: False)
        try:
            pickler.dump(value)
        except (*REFUSALS, RuntimeError):
            return False
        self._has_source |= pickler.has_source
        return True

    def content_of(self, obj: Any, trail: Trail) -> _Content:
        """A library's class keeps its private attributes, and gets only plain settings."""
        kind = type(obj)
        if id(obj) in self._seen or (kind.__module__ in ("_thread", "threading") and
                                     kind.__name__ in _LOCKS):
            return _Content(kind.__name__, is_opaque=self._seen.get(id(obj), False))
        self._seen[id(obj)] = index.is_installed(obj)
        if self._seen[id(obj)]:
            return _Content(kind.__name__, is_opaque=True)
        is_users = kind.__module__ in imports.history
        is_container = isinstance(obj, (SimpleNamespace, *_MAPPINGS, *_SEQUENCES))
        is_whole = (is_users or is_container) and all(
            base.__module__ in imports.history or base.__module__ in _PLAIN_BASES
            for base in kind.__mro__)

        def is_sent(name: object, part: object) -> bool:
            if isinstance(obj, threading.local):  # each thread opens its own connections
                return self._can_pickle(part)
            return is_whole or not str(name).startswith("_") and (is_users or _is_setting(part))

        attributes, items = (
            tuple((name, part if self._can_pickle(part) else self.content_of(part, (*trail, name)))
                  for name, part in parts.items() if is_sent(name, part))
            for parts in (_attributes_of(obj), _items_of(obj)))
        sent = *attributes, *items
        is_opaque = self._seen[id(obj)] = (not is_whole or self._has_source or any(
            type(it) is _Content and it.is_opaque for _, it in sent))
        return _Content(kind.__name__, attributes, items, is_whole, is_opaque,
                        tuple(name for name, part in sent if is_first((*trail, name), part)),
                        tuple((name, _checksum_in_class(obj, name))
                              for name in _names_in_class(obj)))


def stand_in(obj: object) -> Any:
    """The thing to pickle for `obj`."""
    if id(obj) not in named:
        return obj
    _, key, pickler_class = named[id(obj)]
    if index.is_installed(obj):
        return Reduced(own_object, key, type(obj).__name__)
    content = _Reader(pickler_class).content_of(obj, tuple(key.split(":")))
    return Reduced(own_object, key, content.kind, content)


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
                named[id(obj)] = _Named(obj, key, pickler_class)

    index.update()
    probe(root)
    return len(named) > count


# ---- in a worker ----

def _is_hosts_own(mine: object, part: object) -> bool:
    """True for a generator of random numbers, and for the client's path within the copy."""
    if type(mine) is not type(part):
        return False
    return is_source(mine) or (isinstance(part, (str, os.PathLike)) and
                               _folder.into_copy(str(part)) == str(mine))


def _store(own: Any, is_item: bool, name: Any, part: object) -> None:
    if is_item and part is _ABSENT:
        del own[name]
    elif is_item and isinstance(own, (list, deque)) and name == len(own):
        own.append(part)
    elif is_item:
        own[name] = part
    elif name in getattr(copyreg, "_slotnames")(type(own)):
        object.__delattr__(own, name) if part is _ABSENT else object.__setattr__(own, name, part)
    elif part is _ABSENT:
        del vars(own)[name]
    else:
        vars(own)[name] = part


def _may_come_on_demand(part: _Content, mine: object, place: str) -> bool:
    """Whether a part that the worker lacks is left for it to make, as a connection is. That would
    lose the data of the user's own object, or keep a public value that the script has replaced."""
    return ((part.is_opaque or part.kind in _LOCKS) and
            (mine is None or mine is _ABSENT or "._" in place))


def _store_flags(own: object, is_item: bool, lacking: dict[Any, _Content],
                 flags: dict[Any, object], place_of: Callable[[object], str]) -> None:
    """Runs after the initializer, which a flag such as `is_open` could have kept from making the
    `lacking` parts. A private flag is stored only if it has made them."""
    mine = _items_of(own) if is_item else _attributes_of(own)
    is_made = all(type(mine.get(name)).__name__ == part.kind for name, part in lacking.items())
    for name, flag in flags.items():
        if mine.get(name) is not flag:
            _logs.warn_once(f"the initializer has run without the script's value of "
                            f"{place_of(name)}; if that is a setting, set it in the initializer")
            if is_made or not str(name).startswith("_"):
                _store(own, is_item, name, flag)


def _repeat_parts(own: object, content: _Content, is_item: bool, before: object,
                  title: str) -> dict[Any, object]:
    mine = _items_of(own) if is_item else _attributes_of(own)
    parts: dict[Any, Any] = dict(content.items if is_item else content.attributes)
    known = before if isinstance(before, dict) else {name: mark_of(mine[name]) for name in mine}
    marks: dict[Any, object] = {}
    lacking, changes = {}, {}

    def place_of(name: object) -> str:
        return f"{title}[{name!r}]" if is_item else f"{title}.{name}"

    for name, part in parts.items():
        place = place_of(name)
        if type(part) is not _Content:
            marks[name] = mark_of(part)
            if marks[name] == known.get(name) or _is_hosts_own(mine.get(name, _ABSENT), part):
                continue
            if name in content.unchanged and place not in _changed:
                _logs.warn_once(f"the import gives {place} another value in a worker than in the "
                                "client, and calls use the worker's; if they need the client's, "
                                "pass it as an argument")
            else:
                changes[name] = part
        elif type(mine.get(name)).__name__ == part.kind:
            marks[name] = _repeat(mine[name], part, known.get(name), place)
        else:
            lacking[name] = part
    if lacking and remote_main.is_initializing:
        flags = {name: changes.pop(name) for name in list(changes) if type(changes[name]) is bool}
        _changed.update(map(place_of, flags))
        remote_main.after_initializer.append(
            partial(_store_flags, own, is_item, lacking, flags, place_of))
    else:
        for name, part in lacking.items():
            if not _may_come_on_demand(part, mine.get(name, _ABSENT), place_of(name)):
                raise errors.BadType(f"the script has changed {place_of(name)}, which cannot be "
                                     "pickled; make that change in the initializer", "submit")
    if content.is_whole:
        changes |= {name: _ABSENT for name in reversed(mine) if name in known and name not in parts}
    for name, part in changes.items():
        _store(own, is_item, name, part)
        _changed.add(place_of(name))
    return marks


def _compare_class(own: object, content: _Content) -> None:
    for name, checksum in content.of_class:
        if _checksum_in_class(own, name) != checksum:
            _logs.warn_once(f"{type(own).__module__}.{content.kind}.{name} has another value in a "
                            "worker than in the client, and calls use the worker's; if the script "
                            "changes it, do that in the initializer")


def _repeat(own: object, content: _Content, before: object, title: str) -> dict[Any, object]:
    """Gives `own` the parts that differ from the mark `before`, and returns the new mark."""
    if remote_main.is_initializing:
        remote_main.after_initializer.append(partial(_compare_class, own, content))
    else:
        _compare_class(own, content)
    return (_repeat_parts(own, content, False, before, title) |
            _repeat_parts(own, content, True, before, title))


def own_object(key: str, kind: str, content: _Content | None = None) -> object:
    own, name = find(key), key.replace(":", ".")
    if type(own).__name__ != kind:
        __import__(key.partition(":")[0])  # its error is the better one
        raise errors.BadType(f"{name} cannot be pickled, and the import of its module makes no "
                             f"such {kind} in a worker; create it in the initializer", "submit")
    if content:
        try:
            set_mark(own, _repeat(own, content, last_mark(own), name))
        except errors.Error:
            raise
        except (TypeError, IndexError) as error:  # a tuple, or a list that would get a gap
            raise errors.BadType(f"the script has changed {name}, which cannot be pickled; make "
                                 "that change in the initializer", "submit") from error
    if not content or content.is_opaque:
        _logs.warn_once(f"{name} cannot be pickled, so each worker uses its own; if the script "
                        "sets it up or changes it, do that in the initializer", key)
    return own
