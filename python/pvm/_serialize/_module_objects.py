# SPDX-License-Identifier: BSD-3-Clause
"""Finds the module that an object belongs to: params, for P after `from params import P`.

Such an object has the key "params:P". It travels like a global of that name, and a worker uses its
own module's object for it (_module_merge.py).
"""
import sys
from types import BuiltinFunctionType, FunctionType, MethodType, ModuleType

from .._api._pickling import ATOMS, LAZY_IMPORT, is_importable
from .._base._imported import top_of
from ._sources import imports

_NO_STATE = ATOMS | {tuple, frozenset, FunctionType, BuiltinFunctionType, MethodType, LAZY_IMPORT}
_NO_OWNERS = "__main__", "__mp_main__", "builtins", "pvm"


def may_have_state(name: object, value: object) -> bool:
    return not (type(value) in _NO_STATE or issubclass(type(value), (type, ModuleType)) or
                str(name).startswith("__"))


def value_of(key: str, default: object = None) -> object:
    module, _, name = key.partition(":")
    return imports.names_of(module).get(name, default)


def is_registered(module: str) -> bool:
    """True if the user has told cloudpickle to send the module's definitions by value."""
    return any(f"{module}.".startswith(f"{name}.")
               for name in sys.modules["cloudpickle"].list_registry_pickle_by_value())


class Index:
    """Reads a module when it is new, and the user's own again after each import. Of several that
    have an object, the first in sys.modules has made it."""

    def __init__(self) -> None:
        self._installed: dict[int, str] = {}  # keys, by the ids of their objects
        self._own: dict[int, str] = {}
        self._read: set[str] = set()
        self._state: object = None

    def expire(self) -> None:
        self._state = None

    def _refresh(self) -> None:
        own: dict[int, str] = {}
        for title in sys.modules.copy():
            is_own = title in imports.history
            if top_of(title) in _NO_OWNERS or (title in self._read and not is_own):
                continue
            self._read.add(title)
            names = imports.names_of(title).copy()
            for name in ("argv", "path") if title == "sys" else names:
                if may_have_state(name, names[name]) and (is_own or str(name)[:1] != "_"):
                    (own if is_own else self._installed).setdefault(id(names[name]),
                                                                    f"{title}:{name}")
        self._own = own

    def update(self) -> None:
        if self._state != (state := (imports.epoch(), len(sys.modules))):
            self._refresh()
            self._state = state

    def key_of(self, obj: object) -> str:
        """Empty if the object belongs to no module, or to one that is still being imported."""
        for key in self._installed.get(id(obj)), self._own.get(id(obj)):
            if key and value_of(key) is obj and not is_importable(obj):
                title = key.partition(":")[0]
                spec = getattr(sys.modules[title], "__spec__", None)
                if not (getattr(spec, "_initializing", False) or is_registered(title)):
                    return key
        return ""

    def is_installed(self, obj: object) -> bool:
        return id(obj) in self._installed

    def key_of_source(self, obj: object) -> str:
        """For an object of _module_merge.is_source(), whose name in its module may be private."""
        title = type(obj).__module__
        if title not in _NO_OWNERS and not is_registered(title):
            for name, value in imports.names_of(title).copy().items():
                if value is obj:
                    return f"{title}:{name}"
        self.update()
        return self.key_of(obj)


index = Index()
