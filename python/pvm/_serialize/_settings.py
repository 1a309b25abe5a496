# SPDX-License-Identifier: BSD-3-Clause
"""Repeats in the workers what the program has changed in its own modules (_api/_module_state.py),
and in installed packages (_api/_package_settings.py).

The changes of one module travel with every call, like a global of the script that is named after
the module. A worker applies them once it has imported that module. Before each stage it imports the
modules that the client had by then, since they may have copied the earlier values.

A value that cannot be pickled is left for the worker to make if the module has made it on demand,
as it would a connection. Any other becomes an Unsent, whose use raises. So does a setting of an
installed package that a worker cannot repeat, since most calls do not depend on it.

Stored jobs name the functions and classes of this file.
"""
import copyreg
import importlib
import os
import pickle
import sys
from array import array
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from types import CodeType, FunctionType, ModuleType
from typing import Any, NamedTuple, NoReturn

from .. import errors
from .._api import _module_state, _package_settings, _pickling
from .._api._module_state import ABSENT, DICTS, Change, State, Step, Trail, attributes_of
from .._api._package_settings import Path, Setting
from .._api._pickling import ATOMS, Reduced
from .._base import _logs
from .._base._arrays import is_array
from .._base._imported import on_import
from .._base._locks import RLock
from ._module_merge import note_replaced
from ._sources import imports

SUFFIX = ".*"  # behind the name of a module, for the name of its Settings among the globals
ON_DEMAND_BYTES_MAX = 1 << 20  # a worker makes a larger value sooner than it gets it
SET, REMOVE, REFILL, REPEAT = range(4)  # the value of the last is a Setting


class Assignment(NamedTuple):
    trail: Path
    action: int
    value: object
    is_pickled: bool = False


class Stage(NamedTuple):
    number: int
    imports: tuple[str, ...]  # that come first
    assignments: bytes | list[Assignment]  # pickled, unless they hold something of the script


class Settings(NamedTuple):
    module: str
    stages: tuple[Stage, ...]
    is_installed: bool = False

    @property
    def uses_script(self) -> bool:
        return any(isinstance(stage.assignments, list) for stage in self.stages)


class Unsent:
    """Stands for a value that cannot be pickled. An initializer may replace it."""

    def __init__(self, title: str, cause: str = "cannot be pickled") -> None:
        self._title, self._cause = title, cause

    def __reduce__(self) -> tuple[type, tuple[str, str]]:
        return Unsent, (self._title, self._cause)

    def _refuse(self, *_: object, **__: object) -> NoReturn:
        raise errors.BadType(_complaint(self._title, self._cause), "submit")

    def __getattr__(self, name: str) -> NoReturn:
        if name.startswith("__"):
            raise AttributeError(name)
        self._refuse()

    __bool__ = __call__ = __iter__ = __getitem__ = __setitem__ = __enter__ = __exit__ = _refuse
    __len__ = __str__ = __eq__ = __contains__ = _refuse
    __hash__ = object.__hash__


def _complaint(title: str, cause: str) -> str:
    return f"the script has changed {title}, which {cause}; make that change in the initializer"


def _title(module: str, trail: Path) -> str:
    return module + "".join(f"[{key!r}]" if is_item else f".{key}" for is_item, key in trail)


# ---- in the client ----

def _codes_in(code: CodeType) -> Iterator[CodeType]:
    yield code
    for inner in code.co_consts:
        if isinstance(inner, CodeType):
            yield from _codes_in(inner)


def _code_of(module: str) -> CodeType | None:
    history = imports.history.get(module)
    return history[-1][1].source.compiled() if history else None


def _made_on_demand(code: CodeType | None) -> set[str]:
    """The globals and attributes that a function tests, and then sets."""
    import dis
    names = set()
    for function in list(_codes_in(code))[1:] if code else ():
        loaded, tested = "", set[str]()
        for step in dis.get_instructions(function):
            if step.opname in ("LOAD_GLOBAL", "LOAD_ATTR"):
                loaded = step.argval
            elif "JUMP" in step.opname and "_IF_" in step.opname:
                tested.add(loaded)
            elif step.opname in ("STORE_GLOBAL", "STORE_ATTR") and step.argval in tested:
                names.add(step.argval)
    return names


def _stored_in(code: CodeType | None) -> set[str]:
    """The globals and attributes that the code's functions set, apart from constructors. A method
    may be a cached_property."""
    import dis
    functions = [inner for inner in (list(_codes_in(code))[1:] if code else ())
                 if "_init_" not in inner.co_name]
    return {inner.co_name for inner in functions if "." in inner.co_qualname}.union(
        step.argval for inner in functions for step in dis.get_instructions(inner)
        if step.opname in ("STORE_GLOBAL", "STORE_ATTR"))


def _changed_literals(code: CodeType | None, names: dict[str, Any]) -> Iterator[str]:
    """The globals that the text sets once, to a constant that they no longer have."""
    import dis
    steps = list(dis.get_instructions(code)) if code else []
    stores = [step.argval for step in steps if step.opname in ("STORE_NAME", "DELETE_NAME")]
    for load, store in zip(steps, steps[1:]):
        if (store.opname == "STORE_NAME" and stores.count(store.argval) == 1 and
                load.opname in ("LOAD_CONST", "LOAD_SMALL_INT") and not store.is_jump_target and
                type(load.argval) in ATOMS and not store.argval.startswith("__")):
            value = names.get(store.argval, load.argval)
            if type(value) not in ATOMS or repr(value) != repr(load.argval):
                yield store.argval


def _changed_unseen(state: State, script: list[tuple[CodeType, int]]) -> dict[Trail, Change]:
    """For a module that came before `import pvm`: whatever the script may have changed until then.
    `script` has the code that was running, with the offsets that it had reached."""
    import dis
    steps = [step for code, end in script for step in dis.get_instructions(code)
             if step.offset < end]
    stored = {step.argval for step in steps if step.opname == "STORE_ATTR"}
    used = {step.argval for step in steps
            if step.opname in ("LOAD_ATTR", "LOAD_METHOD", "LOAD_NAME", "LOAD_GLOBAL")}
    names, module = attributes_of(state.module), state.module.__name__
    trails: list[tuple[str, ...]] = [(name,) for name in _changed_literals(_code_of(module), names)]
    trails += [(name,) for name in stored & names.keys()]
    changes: dict[Trail, Change] = {}
    for name in sorted(used & names.keys()):
        if type(value := names[name]) is FunctionType and value.__globals__ is names:
            trails += [(step.argval,) for step in dis.get_instructions(value)
                       if step.opname == "STORE_GLOBAL"]
        elif type(value) in (*DICTS, list, set) or is_array(value):
            changes[Step(False, name),] = Change(True, False)
        elif not isinstance(value, ModuleType):
            with suppress(AttributeError):
                trails += [(name, part) for part in stored & attributes_of(value).keys()]
    return changes | {tuple(Step(False, key) for key in trail): Change(False, False)
                      for trail in sorted(trails)}


def _plain(obj: object) -> bytes | None:
    with suppress(Exception):
        return _pickling.plain(obj, None)
    return None


class _Packer:
    """Of one module."""

    def __init__(self, state: State, can_send: Callable[[object], bool]) -> None:
        self._state, self._can_send = state, can_send
        self._name = state.module.__name__
        self._on_demand, self._stored = _facts_of(state)
        changed = {trail[0].key for stage in state.stages for trail in stage.changes
                   if len(trail) == 1 and not stage.changes[trail].is_content}
        self._names = {id(value): name for name, value in attributes_of(state.module).copy().items()
                       if type(value) not in ATOMS and name not in changed}

    def _is_left_to_worker(self, trail: Trail, change: Change, size: int | None) -> bool:
        """A flag may stand for work that each process has to do. `size` is None without a
        pickle."""
        name = next(key for is_item, key in reversed(trail) if not is_item)
        is_own = name in self._stored or name.startswith("_") or trail[-1].is_item
        if size is None:
            return change.was_empty and is_own
        return change.was_empty and name in self._on_demand and (
            size > ON_DEMAND_BYTES_MAX or change.value is True)

    def _assignment(self, trail: Trail, change: Change) -> Assignment | None:
        value, path = change.value, tuple((*step,) for step in trail)
        action = REFILL if change.is_content else SET
        if value is ABSENT:
            return Assignment(path, REMOVE, None)
        if action == SET and id(value) in self._names:  # it may be compared by identity
            return Assignment(path, SET, Reduced(_global_of, self._name, self._names[id(value)]))
        if action == REFILL and type(value) is list and not self._can_send(value):
            value = [part if self._can_send(part) else  # such as a lock
                     Reduced(_own_part, self._name, (*path, (True, index)), type(part).__name__)
                     for index, part in enumerate(value)]
        data = _plain([path, value])
        size = len(data or b"") if data or self._can_send([path, value]) else None
        if self._is_left_to_worker(trail, change, size):
            return None
        if size is None:
            return Assignment(path, SET, Unsent(_title(self._name, trail)))
        return Assignment(path, action, data, True) if data else Assignment(path, action, value)

    def _stage(self, number: int, stage: _module_state.Stage) -> Stage:
        word = os.fsencode(self._name.rpartition(".")[2])
        assignments = [assignment for pair in _module_state.outermost(stage.changes).items()
                       if (assignment := self._assignment(*pair))]
        earlier = [name for name in stage.earlier if assignments and name != self._name and any(
            word in (version.text or b"") for _, version in imports.history.get(name, [])[-1:])]
        return Stage(number, tuple(filter(None, [stage.changer, *earlier])),
                     _plain(assignments) or assignments)

    def settings(self) -> Settings:
        return Settings(self._name, tuple(self._stage(*pair)
                                          for pair in enumerate(self._state.stages)))


_facts: dict[str, tuple[State, tuple[set[str], set[str]]]] = {}


def _facts_of(state: State) -> tuple[set[str], set[str]]:
    name = state.module.__name__
    if name not in _facts or _facts[name][0] is not state:
        code = _code_of(name) if any(stage.changes for stage in state.stages) else None
        if not code:
            return set(), set()
        _facts[name] = state, (_made_on_demand(code), _stored_in(code))
    return _facts[name][1]


def _pack_package(package: str, settings: list[Setting],
                  can_send: Callable[[object], bool]) -> Settings:
    assignments = []
    for setting in settings:
        trail = (False, setting.module), *setting.trail
        if not (_plain(setting) or can_send(setting)):
            if not setting.is_certain:
                continue
            setting = setting._replace(value=Unsent(_title(setting.module, setting.trail)))
        if data := _plain([setting.value]):
            setting = setting._replace(value=data)
        assignments.append(Assignment(trail, REPEAT, setting, bool(data)))
    return Settings(package, (Stage(0, (), _plain(assignments) or assignments),), True)


class Outbox:
    """The Settings of this process, by their names among the globals."""

    def __init__(self) -> None:
        self.values: dict[str, Settings] = {}  # a new dict after each change
        self.uses_script = False
        self._packed: dict[str, tuple[State, int]] = {}
        self._of_packages: dict[str, Settings] = {}
        self._lock = RLock()

    def update(self, is_thorough: bool, can_send: Callable[[object], bool]) -> None:
        if not (is_thorough or imports.unseen or _module_state.may_have_news()):
            return
        imports.take_news()
        with self._lock:
            _module_state.look(is_thorough)
            while imports.unseen:
                state, script = imports.unseen.pop()
                if changes := _changed_unseen(state, script):
                    state.note(changes)
            has_package_news = is_thorough and self._look_at_packages(can_send)
            if _module_state.take_news() or has_package_news:
                self._pack(can_send)

    def _look_at_packages(self, can_send: Callable[[object], bool]) -> bool:
        """True if there may be a change."""
        found = {package + SUFFIX: _pack_package(package, settings, can_send)
                 for package, settings in _package_settings.find().items()
                 if package not in _module_state.states}
        if not any(each.uses_script for each in found.values()) and found == self._of_packages:
            return False
        self._of_packages = found
        return True

    def _pack(self, can_send: Callable[[object], bool]) -> None:
        values = _received | self._of_packages
        for name, state in list(_module_state.states.items()):
            if self._packed.get(name) == (state, state.version):
                values[name + SUFFIX] = self.values[name + SUFFIX]
            elif state.version:
                self._packed[name] = state, state.version
                values[name + SUFFIX] = _Packer(state, can_send).settings()
        self.uses_script = any(each.uses_script for each in values.values())
        self.values = values


outbox = Outbox()
os.register_at_fork(after_in_child=lambda: setattr(outbox, "_lock", RLock()))


# ---- in a worker ----

_received: dict[str, Settings] = {}  # an executor within a call passes them on
_pending: dict[str, list[Stage]] = {}  # by module
_importing: list[str] = []
_imported: set[str] = set()  # the installed packages whose code has run to its end
# By module and trail: the number of the stage, and the pickle of the value if it had its own.
_applied: dict[tuple[str, Path], tuple[int, object]] = {}


def _global_of(module: str, name: str) -> object:
    return getattr(importlib.import_module(module), name)


def _part_at(module: str, trail: Path) -> Any:
    part: Any = sys.modules[module]
    for is_item, key in trail:
        part = part[key] if is_item else getattr(part, key)
    return part


def _own_part(module: str, trail: Path, kind: str) -> object:
    with suppress(KeyError, IndexError, AttributeError):
        if type(part := _part_at(module, trail)).__name__ == kind:
            return part
    return Unsent(_title(module, trail))


def _refill(own: Any, value: Any) -> bool:
    """False if `own` has to be replaced."""
    if type(own) is not type(value):
        return False
    if is_array(own):
        if not own.flags.writeable or (own.shape, own.dtype) != (value.shape, value.dtype):
            return False
        own[...] = value
    elif isinstance(own, (dict, set)):
        own.clear()
        own.update(value)
    elif isinstance(own, array):
        own[:] = value
    elif hasattr(own, "extend") and hasattr(own, "clear"):
        own.clear()
        own.extend(value)
    elif slots := getattr(copyreg, "_slotnames")(type(own)):
        for name in filter(lambda name: hasattr(value, name), slots):
            object.__setattr__(own, name, getattr(value, name))
    else:
        return False
    return True


def _repeat(setting: Setting, is_pickled: bool) -> None:
    """A package may have no such place here, or refuse the Unsent too."""
    value: Any = setting.value
    try:
        setting.repeat(setting.module, setting.trail,
                       pickle.loads(value)[0] if is_pickled else value)
        return
    except Exception as error:
        title, cause = _title(setting.module, setting.trail), f"a worker cannot repeat ({error!r})"
    if setting.is_certain:
        with suppress(Exception):
            return _package_settings.force(setting, Unsent(title, cause))
    _logs.warn_once(_complaint(title, cause), title)


def _assign(module: str, stage: int, assignment: Assignment) -> None:
    trail, action, value, is_pickled = assignment
    last_stage, last_value = _applied.get((module, trail), (-1, None))
    if stage < last_stage or (is_pickled and (stage, value) == (last_stage, last_value)):
        return  # calls may have changed it since
    if is_pickled and action != REPEAT:
        assert isinstance(value, bytes)
        value = pickle.loads(value)[1]
    _applied[module, trail] = stage, assignment.value if is_pickled else None
    if action == REPEAT:
        assert isinstance(value, Setting)
        return _repeat(value, is_pickled)
    owner = _part_at(module, trail[:-1])
    is_item, key = trail[-1]
    if action == REFILL and _refill(owner[key] if is_item else getattr(owner, key, None), value):
        return
    if len(trail) == 1:
        note_replaced(f"{module}:{key}")
    if isinstance(owner, type) and action == REMOVE:
        with suppress(AttributeError):
            type.__delattr__(owner, key)
    elif isinstance(owner, type):
        type.__setattr__(owner, key, value)
    elif action == REMOVE:
        (owner if is_item else attributes_of(owner)).pop(key, None)
    else:
        (owner if is_item else attributes_of(owner))[key] = value


def _apply(module: str, stage: Stage) -> None:
    for name in stage.imports:
        with suppress(ImportError):  # a call that needs it gets that error
            importlib.import_module(name)
    assignments = stage.assignments
    for assignment in pickle.loads(assignments) if isinstance(assignments, bytes) else assignments:
        try:
            _assign(module, stage.number, assignment)
        except (LookupError, AttributeError, TypeError, ValueError) as error:
            cause = f"a worker cannot repeat ({error!r})"
            raise errors.BadType(_complaint(_title(module, assignment.trail), cause),
                                 "submit") from None


def _is_ready(module: str) -> bool:
    """An installed package is in sys.modules while it imports others, which may have settings."""
    if module not in sys.modules:
        return False
    return (not _received[module + SUFFIX].is_installed or module in _imported or
            not getattr(getattr(sys.modules[module], "__spec__", None), "_initializing", False))


def _after_import(package: str) -> None:
    _imported.add(package)
    apply_due()


def apply_due() -> None:
    """A stage that has failed stays due, so that no later call runs without it."""
    for module, stages in list(_pending.items()):
        while stages and _is_ready(module) and {module, *stages[0].imports}.isdisjoint(_importing):
            _importing.append(module)  # the stage's own imports must not apply it again
            try:
                _apply(module, stages[0])
            finally:
                _importing.remove(module)
            del stages[0]


def receive(settings: Settings) -> None:
    is_new = settings.module not in _pending
    _received[settings.module + SUFFIX] = settings
    _pending[settings.module] = list(settings.stages)
    if is_new and settings.is_installed:
        on_import(settings.module, lambda _: _after_import(settings.module), is_checked=True)
    outbox.values = outbox.values | _received


def can_wait(name: str, error: ModuleNotFoundError) -> bool:
    """True if only a use of the global `name` has to fail. Settings must arrive, unless they are
    those of the very package that this host lacks."""
    return not name.endswith(SUFFIX) or name.startswith(f"{error.name}.")


@contextmanager
def around_import(name: str) -> Iterator[None]:
    """For each own module in a worker."""
    _importing.append(name)
    try:
        yield
    finally:
        _importing.remove(name)
    apply_due()
