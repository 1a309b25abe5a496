# SPDX-License-Identifier: BSD-3-Clause
"""The globals of the client's script on their way to the workers' __main__ (_remote_main.py).

Each global is pickled by itself, and again only when its fingerprint has changed. An object that
several globals share belongs to the first that was pickled; the others refer to it there, so it is
one object in a worker too. A Snapshot looks at each global once, for one submit() or map().
An object that belongs to a module is treated as one more global, named by its key
(_module_objects.py).
"""
import io
import logging
import os
import pickle
from collections.abc import Callable, Collection, Iterable
from time import thread_time
from types import CodeType, ModuleType
from typing import Any

from .._api._digest import Hasher
from .._api._pickling import ATOMS, is_definition, is_importable, script_name
from .._api._tables import SlowGlobals, Table, table_of
from .._base import _logs
from .._base._blob import Blob
from .._base._locks import RLock
from ._module_merge import checksum_of, is_source, mark_of
from ._module_objects import index, value_of
from ._named_objects import REFUSALS, name_refused, named, stand_in
from ._by_value import ToWorker
from ._object_refs import ObjectRefs
from ._remote_main import Unsendable, Variable, Variables, remote_main, script_globals
from ._settings import SUFFIX, Settings, outbox

_STEADY_LOOKS = 2  # after which a global that has changed before is worth a Table again
_VALUES = ATOMS | {tuple, frozenset, CodeType, ModuleType, pickle.PickleBuffer}


class _Cycle(Exception):
    """A definition contains an object of the pickler in args[0], which waits for it."""


def _has_identity(obj: Any) -> bool:
    """True if a program can tell a copy from the object, and pickle makes a copy."""
    kind: Any = type(obj)
    if is_definition(obj):
        return not is_importable(obj) and obj.__module__ != "builtins"
    if kind.__module__ == "__main__" or kind.__hash__ is None or (
            kind.__name__ in ("sentinel", "frozendict")):
        return True
    return kind.__hash__ is object.__hash__ and not (
        issubclass(kind, logging.Logger) or kind.__name__ == "ufunc" or
        kind.__module__ in ("dataclasses", "typing"))


def _value(name: str, default: object) -> object:
    if name.endswith(SUFFIX):
        return outbox.values.get(name, default)
    return value_of(name, default) if ":" in name else script_globals().get(name, default)


class _OfGlobal(ToWorker):
    depth = 1

    def held(self, value: object) -> object:
        return value


class _Whole(_OfGlobal):
    """Enters all definitions of the script."""

    def goes_by_name(self, name: str) -> bool:
        return False


class _Fingerprint(_OfGlobal):
    """Of the script's definitions it enters only those named in `inside`."""

    dispatch_table = ToWorker.dispatch_table.new_child(
        {CodeType: lambda code: (tuple, (id(code), hash(code)))})
    inside: Collection[str]

    def goes_by_name(self, name: str) -> bool:
        return name not in self.inside

    def spare_copy(self, source: object, key: str) -> bytes:
        return b""


def fingerprint(value: object, inside: Collection[str]) -> bytes:
    hasher = Hasher()
    pickler = _Fingerprint(hasher, hasher.write)
    pickler.inside = inside
    pickler.dump(stand_in(value) if named else value)
    return hasher.hash.digest()


class _Sent:
    """A global as it was pickled. It keeps the objects, so that their ids stay theirs."""

    def __init__(self, name: str, value: object, pickler: "_GlobalPickler", data: bytes,
                 table: Table | None) -> None:
        """A `table` must be older than the pickle, since another thread may change the value."""
        self._table, self._slow_looks = table, 0
        self.value, self.objects, self.uses = value, pickler.objects, list(pickler.uses)
        self.needs, self.stored, self.inside = pickler.needs, pickler.stored, pickler.inside
        self._is_alias = not self.objects and any(used.value is value for used in self.uses)
        self.fingerprint = (b"" if type(value) in ATOMS or self._is_alias else
                            fingerprint(value, self.inside))
        self.blobs = pickler.refs.blobs
        self.variable: Variable = Variable(
            name, os.urandom(12), pickler.refs.spilled(data),
            tuple(used.variable for used in self.uses),
            remote_main.content_of(name, value) or hash(self.fingerprint or data),
            checksum_of(mark_of(value)) if self._may_fail_to_load(name) else None)

    def _may_fail_to_load(self, name: str) -> bool:
        """True for an object of the user's module that has instances of any class."""
        return ":" in name and not index.is_installed(self.value) and any(
            type(obj).__module__ not in ("builtins", "numpy") for obj in self.objects)

    def is_unchanged(self) -> bool:
        value = _value(self.variable.name, self)
        if self._is_alias or (type(value) is Settings and not value.uses_script):
            return value is self.value
        if type(value) in ATOMS:
            return value is self.value or ({type(value), type(self.value)} in ({int}, {str}) and
                                           value == self.value)
        if value is not self.value:
            return False
        if self._table and self._table.is_unchanged():
            return True
        self._slow_looks += 1
        try:
            self._table = table_of(value) if self._slow_looks == _STEADY_LOOKS else None
            return fingerprint(value, self.inside) == self.fingerprint
        except Exception:
            return False


class _GlobalPickler(_OfGlobal):
    def __init__(self, file: io.BytesIO, snapshot: "Snapshot", name: str) -> None:
        super().__init__(file, None, snapshot.new_refs())
        self._snapshot, self.name = snapshot, name
        self.inside: set[str] = {name}  # the globals whose definitions are in this pickle
        self.objects: list[object] = []
        self.uses: dict[_Sent, int] = {}
        self.seen = {id(self.objects)}

    def goes_by_name(self, name: str) -> bool:
        self.needs[name] = None
        self.inside.add(name)
        return False

    def dump_global(self, value: object) -> None:
        if ":" in self.name and id(value) in named:  # a dict or a list meets no reducer_override()
            self.objects.append(own := stand_in(value))
            self.seen.add(id(own))
            self.dump((own, self.objects))
            self.objects[0] = value
        else:
            self.dump((value, self.objects))

    def persistent_id(self, obj: object) -> tuple[int, int] | None:
        if type(obj) in _VALUES or id(obj) in self.seen or not _has_identity(obj):
            return None
        if home := script_name(obj).partition(".")[0]:
            self.needs[home] = None
        home = home or index.key_of(obj)
        if owner := self._snapshot.owner_of(obj, "" if home in self.inside else home):
            return self.uses.setdefault(owner[0], len(self.uses)), owner[1]
        self.seen.add(id(obj))
        self.objects.append(obj)
        if self.name.isidentifier() and is_source(obj) and not index.key_of_source(obj):
            self._snapshot.warn_of_generator(self.name)
        return None


class Script:
    """The globals that one executor has pickled."""

    def __init__(self) -> None:
        self.lock = RLock()
        self.sent: dict[str, _Sent] = {}
        self.owners: dict[int, tuple[_Sent, int]] = {}  # by an object's id; with its index there
        self.initialized: set[str] = set()  # the initializer sets these, so they need not travel
        self.generators: set[str] = set()  # the globals of which the user has been warned
        self.pickled: set[str] = set()  # ever
        self.slow = SlowGlobals()
        index.expire()

    def add(self, sent: _Sent) -> None:
        self.sent[sent.variable.name] = sent
        self.owners.update((id(obj), (sent, place)) for place, obj in enumerate(sent.objects))

    def drop(self, sent: _Sent) -> None:
        if self.sent.get(sent.variable.name) is sent:
            del self.sent[sent.variable.name]
            for obj in sent.objects:
                self.owners.pop(id(obj), None)


class Snapshot:
    def __init__(self, script: Script, new_refs: Callable[[], ObjectRefs] = ObjectRefs,
                 is_initializer: bool = False) -> None:
        self._script, self.new_refs, self._is_initializer = script, new_refs, is_initializer
        self._taken: dict[str, _Sent] = {}
        self._open: list[_GlobalPickler] = []  # each waits for the next

    @property
    def blobs(self) -> list[Blob]:
        return [blob for sent in self._taken.values() for blob in sent.blobs]

    def variables(self, pickler: ToWorker) -> Variables:
        """All that a pickle needs, each behind what it needs itself. Raises Unsendable."""
        found: dict[str, Variable | None] = {}
        with self._script.lock:
            self._gather(pickler.needs, pickler.stored, found)
        return tuple(filter(None, found.values()))

    def settings(self) -> Variables:
        """Those of the user's modules and of installed packages, with all that they need."""
        found: dict[str, Variable | None] = {}
        values = outbox.values
        with self._script.lock:
            self._gather([name for name in values if not values[name].is_installed], set(), found)
            own = set(found)
            self._gather(values, set(), found)
        return tuple(variable if variable.name in own else variable._replace(is_for_package=True)
                     for variable in found.values() if variable)

    def warn_of_generator(self, name: str) -> None:
        if name not in self._script.generators | self._script.initialized:
            self._script.generators.add(name)
            _logs.warn(
                "each worker gets a copy of the generator in %r, so all draw the same numbers "
                "unless the calls seed it; make one in each call, or in the initializer", name)

    def _gather(self, names: Iterable[str], stored: set[str],
                found: dict[str, Variable | None]) -> None:
        if self._is_initializer:
            self._script.initialized |= stored
        for name in names:
            if name in found or _value(name, self) is self or name == "__builtins__":
                continue
            found[name] = None
            try:
                sent = self._taken.get(name) or self._look_at(name)
            except Exception as error:
                if name in self._script.initialized:
                    continue
                raise Unsendable(name.replace(":", "."), error) from None
            self._gather([*(used.variable.name for used in sent.uses), *sent.needs], sent.stored,
                         found)
            del found[name]
            found[name] = sent.variable

    def _look_at(self, name: str) -> _Sent:
        began_s = thread_time()
        try:
            sent = self._take_global(name)
        except REFUSALS:
            if name in self._script.initialized or not name_refused(_value(name, None), _Whole):
                raise
            return self._look_at(name)
        self._script.slow.note_look(name, thread_time() - began_s)
        return sent

    def _is_current(self, sent: _Sent) -> bool:
        name = sent.variable.name
        if name not in self._taken:
            if (self._script.sent.get(name) is sent and all(map(self._is_current, sent.uses)) and
                    sent.is_unchanged()):
                self._taken[name] = sent
            else:
                self._script.drop(sent)
        return self._taken.get(name) is sent

    def _take_global(self, name: str) -> _Sent:
        if known := self._script.sent.get(name):
            self._is_current(known)
        if name not in self._taken:
            file, value = io.BytesIO(), _value(name, None)
            if type(value) not in ATOMS:
                index.update()
            table = None if name in self._script.pickled else table_of(value)
            self._script.pickled.add(name)
            pickler = _GlobalPickler(file, self, name)
            self._open.append(pickler)
            try:
                pickler.dump_global(value)
            finally:
                self._open.pop()
            self._taken[name] = _Sent(name, value, pickler, file.getvalue(), table)
            self._script.add(self._taken[name])
        return self._taken[name]

    def owner_of(self, obj: object, home: str) -> tuple[_Sent, int] | None:
        """For the innermost pickler. A definition or a module's object gets its `home` as its
        owner, unless the two contain each other."""
        for waiting in self._open[:-1]:
            if id(obj) in waiting.seen or home == waiting.name:
                raise _Cycle(waiting)
        if home:
            try:
                self._take_global(home)
            except _Cycle as cycle:
                if cycle.args[0] is not self._open[-1]:
                    raise
        owner = self._script.owners.get(id(obj))
        return owner if owner and self._is_current(owner[0]) else None
