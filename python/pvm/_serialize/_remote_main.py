# SPDX-License-Identifier: BSD-3-Clause
"""Keeps a worker's copy of the globals of the client's script, and rebuilds its functions.

The worker's __main__ is one namespace for all code of the script, as in a spawned process. A call
brings a Variable for each global that it may use. The worker loads it only if its stamp is new, so
what earlier calls did to it stays until the client changes it. A Variable whose name has a colon is
an object of a module (_module_objects.py), and one whose name has a dot holds the Settings of a
module (_settings.py).

Stored jobs call the functions below when they are unpickled, so names and arguments must stay.
"""
import builtins
import io
import pickle
import sys
import weakref
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, contextmanager
from functools import lru_cache
from types import CellType, CodeType, FunctionType
from typing import Any, NamedTuple

from .. import errors
from .._api._pickling import Namespace
from .._base import _folder, _logs
from . import _settings


class Variable(NamedTuple):
    name: str
    stamp: bytes  # changes whenever the client's value does
    # The pickle of the value, and of the objects in it that others may refer to; or a blob's key.
    data: bytes | int
    uses: tuple["Variable", ...]  # the variables whose objects `data` refers to
    content: int = 0  # a hash of the value, from the first process that has sent it
    checksum: int | None = None  # for an object of the user's module that a worker cannot load
    is_for_package: bool = False  # it travels only for the settings of an installed package


Variables = tuple[Variable, ...]  # each stands behind those that it needs


class Code(NamedTuple):
    """A callable with its globals."""

    variables: Variables
    data: bytes
    is_reusable: bool  # the callable has no state, so calls may share one copy


class Unsendable(Exception):
    """Its arguments are the name of a global and the error of its pickling."""


class _Loaded(NamedTuple):
    stamp: bytes
    value: object
    objects: list[object]
    uses: list["_Loaded"]
    content: int


class _Unpickler(pickle.Unpickler):
    uses: list[_Loaded]

    def persistent_load(self, place: tuple[int, int]) -> object:
        return self.uses[place[0]].objects[place[1]]


def _content(data: bytes | int) -> bytes | memoryview:
    if isinstance(data, bytes):
        return data
    from .._objects._object_cache import load_part
    return load_part(data, False)


def _of_module(variable: Variable, unpickler: _Unpickler) -> tuple[object, list[object]]:
    """Some objects show only here that they cannot be pickled."""
    from ._module_merge import adopt, checksum_of, find, last_mark, mark_of
    key = variable.name
    try:
        copy, parts = unpickler.load()
    except errors.Error:
        raise
    except (TypeError, AttributeError, KeyError, RecursionError) as error:
        if type(own := find(key)) in (object, type(None)):  # the import makes none
            raise
        unchanged = None, checksum_of(last_mark(own)), checksum_of(mark_of(own))
        if variable.checksum not in unchanged and not remote_main.is_initializing:
            raise errors.BadType(
                f"{key.replace(':', '.')} differs in the client, and cannot be unpickled "
                f"({error!r}); make that change in the initializer", "submit") from None
        _logs.warn_once(f"{key.replace(':', '.')} cannot be unpickled ({error!r}), so each worker "
                        "uses its own; if the client changes it, do that in the initializer", key)
        return own, [own]
    return adopt(key, copy, parts)


class RemoteMain:
    def __init__(self) -> None:
        self.changes = 0
        self.is_initializing = False  # the globals that arrive are the initializer's
        self.after_initializer: list[Callable[[], None]] = []
        self.initialized: set[str] = set()  # the client's later values do not replace these
        self._loaded: dict[str, _Loaded] = {}
        self._last = b"", 0
        self._actor = ""

    def install(self, variables: Iterable[Variable]) -> None:
        known: dict[bytes, _Loaded] = {}
        for variable in variables:
            try:
                if not (self._actor and self._is_actors(variable)):
                    self._load(variable, known)
            except ModuleNotFoundError as error:
                if not (variable.is_for_package and _settings.can_wait(variable.name, error)):
                    raise
        _settings.apply_due()

    def has(self, name: str) -> bool:
        return name in self._loaded or name in script_globals()

    def content_of(self, name: str, value: object) -> int:
        """That of the Variable which has brought this value, or 0."""
        loaded = self._loaded.get(name)
        return loaded.content if loaded and loaded.value is value else 0

    def keeps(self, variable: Variable) -> bool:
        """True if the actor was made with a copy of the same value."""
        loaded = self._loaded.get(variable.name)
        return variable.name in self.initialized and bool(loaded and
                                                          loaded.content == variable.content)

    def keep_for(self, actor: str) -> None:
        """From now on only this process changes the globals that it has, or makes itself."""
        self._actor, self.initialized = actor, set(self._loaded)

    def _is_actors(self, variable: Variable) -> bool:
        name, loaded = variable.name, self._loaded.get(variable.name)
        if not loaded and name in script_globals() and not name.startswith("__"):
            self.initialized.add(name)
        if name.endswith(_settings.SUFFIX):
            return False
        if name in self.initialized and not (loaded and loaded.stamp == variable.stamp):
            _logs.warn_once(f"the actor {self._actor} keeps its own {name.replace(':', '.')}, also "
                            "for an argument that uses the script's newer one; pass the value, or "
                            "make a new actor")
        return name in self.initialized

    def install_pickled(self, data: bytes) -> None:
        if self._last != (data, self.changes):
            self.install(pickle.loads(data))
            self._last = data, self.changes

    def value_of(self, name: str) -> object:
        """The client, which reads a reference back, has the object itself."""
        if name not in self._loaded:
            from ._module_merge import find
            return find(name)
        return self._loaded[name].value

    def _load(self, variable: Variable, known: dict[bytes, _Loaded]) -> _Loaded:
        name, stamp, data, _, content, *_ = variable
        if stamp in known:
            return known[stamp]
        uses = [self._load(used, known) for used in variable.uses]
        loaded = self._loaded.get(name)
        if not loaded or loaded.stamp != stamp or [*map(id, uses)] != [*map(id, loaded.uses)]:
            unpickler = _Unpickler(io.BytesIO(_content(data)))
            unpickler.uses = uses
            value, objects = _of_module(variable, unpickler) if ":" in name else unpickler.load()
            if name == "__file__" and isinstance(value, str):
                value = _folder.into_copy(value)
            loaded = self._loaded[name] = _Loaded(stamp, value, objects, uses, content)
            self.changes += 1
            if isinstance(value, _settings.Settings):
                _settings.receive(value)
                _settings.apply_due()
            elif name not in self.initialized and ":" not in name:
                script_globals()[name] = value
        known[stamp] = loaded
        return loaded


remote_main = RemoteMain()
own_classes: "weakref.WeakSet[type]" = weakref.WeakSet()  # this process has sent them by value


def script_globals() -> Namespace:
    return vars(sys.modules["__main__"])


def install(data: bytes) -> None:
    remote_main.install_pickled(data)


def prefix_calling(function: Callable[[bytes], None], value: object) -> bytes:
    """Put before any pickle, this calls the function with a pickle of the value. It leaves stack
    and memo empty."""
    data = pickle.dumps(value, pickle.HIGHEST_PROTOCOL)
    return b"".join([pickle.GLOBAL, f"{function.__module__}\n{function.__name__}\n".encode(),
                     pickle.BINBYTES8, len(data).to_bytes(8, "little"), data, pickle.TUPLE1,
                     pickle.REDUCE, pickle.POP])


def prefix_for(variables: Variables) -> bytes:
    return prefix_calling(install, variables)


# ---- objects of modules ----

def adopted(key: str) -> object:
    return remote_main.value_of(key)


def own_source(key: str, copy: bytes) -> object:
    """The copy serves if only the client's module has such a generator."""
    from ._module_merge import find, is_source
    own = find(key)
    return own if is_source(own) or not copy else pickle.loads(copy)


# ---- functions and classes by value ----

def make_function(code: CodeType, names: Namespace | None,
                  cells: tuple[CellType, ...] | None) -> FunctionType:
    """Without `names` it is a function of the script."""
    names = script_globals() if names is None else names
    names.setdefault("__builtins__", builtins)
    return FunctionType(code, names, None, None, cells)


def fill_function(function: FunctionType, state: tuple[Any, ...]) -> None:
    attributes, names, _ = state
    function.__globals__.update(names)
    set_attributes(function, attributes)


def make_lazy_import(dotted: str) -> object:
    """For an import that fails in the client, but perhaps not here."""
    module, _, name = dotted.rpartition(".")
    scope: Namespace = {}
    exec(f"lazy from {module} import {name}" if module else f"lazy import {name}", scope)
    return scope[name]


def make_cell() -> CellType:
    return CellType()


def set_attributes(target: object, attributes: Namespace) -> None:
    for name, value in attributes.items():
        setattr(target, name, value)


def make_cached(function: Callable[..., Any], maxsize: int | None, typed: bool) -> object:
    return lru_cache(maxsize, typed)(function)


def fill_dispatcher(function: Any, state: tuple[dict[type, Any], Namespace]) -> None:
    for kind, implementation in state[0].items():
        function.register(kind, implementation)
    set_attributes(function, state[1])


@contextmanager
def _hidden(kind: type, name: str) -> Iterator[None]:
    value = vars(kind)[name]
    type.__delattr__(kind, name)
    try:
        yield
    finally:
        type.__setattr__(kind, name, value)


def make_class(make: Callable[..., type], args: tuple[Any, ...], bases: tuple[type, ...],
               metaclass: type) -> type:
    """Keeps the script's hooks for new classes from running again: what they did comes along."""
    hooks = {(kind, "__init_subclass__") for base in bases for kind in base.__mro__}
    hooks |= {(kind, name) for kind in metaclass.__mro__ for name in ("__new__", "__init__")}
    with ExitStack() as stack:
        for kind, name in hooks:
            if kind.__module__ == "__main__" and name in vars(kind):
                stack.enter_context(_hidden(kind, name))
        made = make(*args)
    return made


def fill_class(kind: type, state: tuple[Any, ...]) -> None:
    """A class that returns to where it came from stays as it is."""
    *_, is_returning, fill, attributes = state
    if not (is_returning and kind in own_classes):
        fill(kind, attributes)


def make_member(kind: Any, value: object, *args: object) -> object:
    member = kind._member_type_.__new__(kind, *args)
    member._value_ = value
    return member


def leave_member(*_: object) -> None:
    """fill_members() does the work of an enum's __init__."""


def fill_members(kind: Any, attributes: dict[str, Namespace]) -> None:
    for name, own in attributes.items():
        vars(kind[name]).update(own)
