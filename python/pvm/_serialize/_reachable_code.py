# SPDX-License-Identifier: BSD-3-Clause
"""Finds the user's code that a job's calls may reach, so that a later run notices a change.

It follows globals, closures, attributes of modules, members of classes and the contents of
objects. It also notes the values of the variables that this code names. These are kept apart, since
they may differ between two runs for good reasons, as a time does.
"""
import gc
import sys
from collections import deque
from collections.abc import Iterable
from contextlib import suppress
from functools import cache
from types import CodeType, FrameType, FunctionType, ModuleType
from typing import Any, NamedTuple

from .._api._digest import digest
from .._api._pickling import ATOMS, CACHED, Names, Namespace, contents_of, resolve_imports
from .._base._imported import top_of
from . import _sources
from ._by_value import names_in
from ._saves import Saves
from ._sources import imports_in

DATA_OBJECTS_MAX = 100_000  # looked into, in search of code

Digests = dict[str, bytes]  # by name


class Reach(NamedTuple):
    helpers: Digests
    values: Digests
    modules: dict[str, _sources.Source]  # all own ones


def _title(module: str, name: str) -> str:
    return name if module == "__main__" else f"{module}.{name}"


def _joined(found: dict[str, set[bytes]]) -> Digests:
    return {name: digest(digests) for name, digests in found.items()}


class _Search:
    def __init__(self, modules: "Code", function_key: int) -> None:
        self._modules, self._function_key = modules, function_key
        self.helpers: dict[str, set[bytes]] = {}
        self.values: dict[str, set[bytes]] = {}
        self._seen: dict[int, object] = {}
        self._code: deque[Any] = deque()
        self._data: deque[object] = deque()
        self._is_own = cache(lambda name: name == "__main__" or name in _sources.imports.history)

    def run(self, *roots: object) -> None:
        self._add(*roots)
        for _ in range(DATA_OBJECTS_MAX):
            while self._code:
                if type(value := self._code.popleft()) is FunctionType:
                    self._enter_function(value)
                else:
                    self._enter_class(value)
            if not self._data:
                break
            value = self._data.popleft()
            self._add(type(value), *gc.get_referents(value))

    def _add(self, *values: object) -> None:
        for value in values:
            kind = type(value)
            if kind not in ATOMS and id(value) not in self._seen:
                self._seen[id(value)] = value
                if kind is FunctionType or issubclass(kind, type):
                    self._code.append(value)
                elif kind is CACHED:
                    self._add(getattr(value, "__wrapped__", None))
                elif not issubclass(kind, (ModuleType, CodeType, FrameType)):
                    self._data.append(value)

    def _note_code(self, module: str, name: str, value: object) -> None:
        self.helpers.setdefault(_title(module, name), set()).add(digest(value))

    def _note_value(self, module: str, name: str, value: object, is_global: bool = False) -> None:
        if not issubclass(type(value), (type, ModuleType)) and not hasattr(type(value), "__get__"):
            # A module's globals do not travel, so only what its import has made of them counts.
            stamp = None if is_global and module != "__main__" else self._function_key
            title = _title(module, name)
            self.values.setdefault(title, set()).add(self._modules.digest_of(title, value, stamp))

    def _enter_class(self, kind: type) -> None:
        if self._is_own(module := str(kind.__module__)):
            methods = {name for name, member in vars(kind).items()
                       if type(member) is FunctionType and not name.startswith("__annotat")}
            self._note_code(module, kind.__qualname__,
                            [[base.__name__ for base in kind.__bases__], methods])
            self._add(*kind.__bases__, *vars(kind).values())
            for name, member in vars(kind).items():
                if not name.startswith("_"):
                    self._note_value(module, f"{kind.__qualname__}.{name}", member, True)

    def _enter_function(self, function: FunctionType) -> None:
        code, scope = function.__code__, function.__globals__
        if self._is_own(str(function.__module__)):  # perhaps a library's wrapper
            self._add(*contents_of(function), *vars(function).values())
        if not self._is_own(module := str(scope.get("__name__"))) or "__annotat" in code.co_name:
            return
        defaults = [*(function.__defaults__ or ()), *(function.__kwdefaults__ or {}).values()]
        self._add(*contents_of(function), *defaults)
        self._note_code(module, code.co_qualname,
                        [code, [v for v in defaults if type(v) in ATOMS]])
        for name, cell in zip(code.co_freevars, function.__closure__ or ()):
            with suppress(ValueError):  # it is empty
                self._note_value(module, f"{name} in {code.co_qualname}", cell.cell_contents)
        if others := [value for value in defaults if type(value) not in ATOMS]:
            self._note_value(module, f"the defaults of {code.co_qualname}", others)
        self._enter_scope(module, scope, names_in(code).used, names_in(code).all, set())
        for name in self._modules.reach(imports_in(code, scope.get("__package__") or "")):
            self._note_code("__main__", f"the module {name}", self._modules.code_of(name))

    def _enter_scope(self, module: str, scope: Namespace, names: Names,
                     attributes: Names, entered: set[str]) -> None:
        resolve_imports(scope, names)
        for name in filter(scope.__contains__, names):
            self._add(value := scope[name])
            self._note_value(module, name, value, True)
            if type(value) is FunctionType:
                self._note_code(module, name, value.__code__)
            elif type(value) is ModuleType and self._is_own(inner := value.__name__):
                if inner not in entered:
                    self._enter_scope(inner, vars(value), attributes, attributes, entered | {inner})


class Code:
    """Knows the own modules that the client has imported, and those that import statements name."""

    def __init__(self, initializer: object, initargs: tuple[object, ...]) -> None:
        self._initializer = initializer
        self._digests: dict[str, tuple[object, int | None, bytes]] = {}
        self._initargs = self.digest_of("initargs", initargs, None)
        self._modules: dict[str, _sources.Source] = {}
        self._state = -1, 0  # the epoch and the size of _unimported when _modules was made
        self._unimported: dict[str, _sources.Version | None] = {}
        self._saves = Saves()
        self._imports = cache(self._imports_of)

    def digest_of(self, title: str, value: object, stamp: int | None) -> bytes:
        """Looks into the same object again only with another stamp. Empty if it has no pickle."""
        known = self._digests.get(title)
        if known is None or known[0] is not value or known[1] != stamp:
            known = self._digests[title] = value, stamp, b""
            with suppress(Exception):
                known = self._digests[title] = value, stamp, digest([value])
        return known[2]

    def _version(self, name: str) -> _sources.Version | None:
        if history := _sources.imports.history.get(name):
            return history[-1][1]
        if name not in self._unimported:
            is_foreign = top_of(name) in sys.stdlib_module_names
            self._unimported[name] = None if is_foreign else _sources.read(name,
                                                                           _sources.find(name))
        return self._unimported[name]

    def code_of(self, name: str) -> CodeType | None:
        version = self._version(name)
        return version.source.compiled() if version else None

    def _imports_of(self, version: _sources.Version) -> list[str]:
        package = version.name if version.is_package else version.name.rpartition(".")[0]
        code = version.source.compiled()
        return list(imports_in(code, package)) if code else []

    def reach(self, names: Iterable[str]) -> dict[str, _sources.Source]:
        """Those of `names` that are own modules, and the own modules that these import."""
        found, waiting = {}, list(names)
        while waiting:
            if (name := waiting.pop()) not in found and (version := self._version(name)):
                found[name] = version.source
                waiting += self._imports(version)
        return found

    def of(self, function_key: int, *roots: object) -> Reach:
        """For a function and its items. The key changes with the data that travel with it."""
        epoch = _sources.imports.epoch()
        search = _Search(self, function_key)
        search.run(self._initializer, *roots)
        if self._state != (epoch, len(self._unimported)):
            self._modules = self.reach([*_sources.imports.history, *self._unimported])
            self._state = epoch, len(self._unimported)
        if self._saves.is_due(self._modules):
            for version in filter(None, map(self._version, self._modules)):
                self._saves.warn_if_old(version)
        return Reach(_joined(search.helpers), _joined(search.values) | {"initargs": self._initargs},
                     self._modules)
