# SPDX-License-Identifier: BSD-3-Clause
"""Pickles functions and classes that the other side of an executor cannot import.

The picklers build on cloudpickle, which gives each function a copy of its globals. Here the
functions of the script leave the globals out and only note their names, for _script.py.
_remote_main.py has the other half.
"""
import dis
import functools
import pickle
import re
import sys
from collections import ChainMap
from collections.abc import Iterable, Iterator
from concurrent.futures import Executor, Future
from contextlib import suppress
from operator import attrgetter
from types import CellType, CodeType, CoroutineType, FunctionType, ModuleType, SimpleNamespace
from typing import Any, NamedTuple

import cloudpickle  # type: ignore[import]

from .. import errors
from .._api import _pickling
from .._api._pickling import (CACHED, SENTINEL, Lendable, Names, Namespace, Reduced, Reduction,
                              contents_of, script_name)
from .._base._arrays import is_ndarray
from . import _remote_main, _reducers
from ._module_merge import is_source
from ._module_objects import index, is_registered, may_have_state
from ._named_objects import named, stand_in
from ._object_refs import JobRefs, ObjectRefs, is_users
from ._sources import imports

_ATTRIBUTES = "__name__", "__qualname__", "__module__", "__doc__", "__defaults__", "__kwdefaults__"
_MODULE_ATTRIBUTES = "__name__", "__package__", "__path__", "__file__"


class Mentions(NamedTuple):
    """The names in a piece of code, and in the code inside it."""

    used: Names  # globals
    stored: frozenset[str]  # globals that the code sets
    all: Names  # attributes too


def _names_in_queries(code: CodeType) -> list[str]:
    """pandas looks up the LIMIT of query("a > @LIMIT") in its caller's globals."""
    texts = () if {"query", "eval"}.isdisjoint(code.co_names) else code.co_consts
    return [name for text in texts if type(text) is str for name in re.findall(r"@(\w+)", text)]


@functools.lru_cache(4096)
def names_in(code: CodeType) -> Mentions:
    steps = [step for step in dis.get_instructions(code)
             if step.opname.endswith(("_GLOBAL", "_GLOBALS")) or step.opname == "LOAD_NAME"]
    inner = [names_in(value) for value in code.co_consts if isinstance(value, CodeType)]
    stored = frozenset(step.argval for step in steps if step.opname == "STORE_GLOBAL")
    used = {step.argval for step in steps}.union(_names_in_queries(code))
    return Mentions(tuple(sorted(used.union(*(names.used for names in inner)))),
                    stored.union(*(names.stored for names in inner)),
                    tuple(sorted(set(code.co_names).union(*(names.all for names in inner)))))


def _submodules(values: Iterable[object], names: Names) -> Iterator[ModuleType]:
    """Code that says `xml.dom` needs more than `import xml`."""
    for value in values:
        if isinstance(value, ModuleType) and "__path__" in vars(value):
            titles = [f"{value.__name__}.{name}" for name in names]
            for lazy in list(getattr(sys, "lazy_modules", ())):
                if lazy.startswith(tuple(titles)):
                    with suppress(Exception):
                        __import__(lazy)
            found = [*filter(None, map(sys.modules.get, titles))]
            yield from found
            yield from _submodules([m for m in found if m.__name__.startswith(
                value.__name__ + ".")], names)


def _own_module(scope: Namespace) -> ModuleType | None:
    name = scope.get("__name__", "")
    return sys.modules.get(name) if name in imports.history and not is_registered(name) else None


class Pickler(cloudpickle.CloudPickler):  # type: ignore[misc]
    """A definition that the script has under its own name goes by that name."""

    dispatch_table = ChainMap(_reducers.TABLE, *cloudpickle.CloudPickler.dispatch_table.maps)

    def __init__(self, file: Any, buffer_callback: Any = None) -> None:
        super().__init__(file, _pickling.PROTOCOL, buffer_callback=buffer_callback)
        self._namespaces: dict[int, Namespace] = {}

    def goes_by_name(self, name: str) -> bool:
        """`name` is the global that is or contains a function or class."""
        return True

    def leaves_globals(self, function: FunctionType) -> bool:
        return False

    def lent(self, obj: Lendable) -> Any:
        return obj.lend(None)

    def reducer_override(self, obj: Any) -> Any:
        kind = type(obj)
        if kind is object:
            return self._reduce_marker(obj)
        if kind is SENTINEL:
            return self._reduce_sentinel(obj)
        if issubclass(kind, ModuleType):  # cloudpickle knows no module with a class of its own
            return self.dispatch_table[ModuleType](obj)
        if kind is not FunctionType and kind is not CACHED and not issubclass(kind, type):
            return self.lent(obj) if Lendable in kind.__mro__ else NotImplemented
        if (name := script_name(obj)) and self.goes_by_name(name.partition(".")[0]):
            return _pickling._from_main, (name,)
        if kind is CACHED:
            return NotImplemented if _pickling.is_importable(obj) else _reducers.cached(obj)
        if kind is not FunctionType:
            return self.reduce_class(obj)
        if _pickling.is_importable(obj) and not is_registered(obj.__module__):
            return NotImplemented
        is_dispatcher = obj.__code__ is _reducers.DISPATCHER
        return _reducers.dispatcher(obj) if is_dispatcher else self._reduce_plain(obj)

    def _reduce_marker(self, marker: object) -> Any:
        """The only use of a global object() is to be recognised."""
        for module in filter(None, map(sys.modules.get, list(imports.history))):
            if name := _reducers.name_in(module, marker):
                return getattr, (module, name)
        for name, value in _remote_main.script_globals().copy().items():
            if value is marker and self.goes_by_name(name):
                return _pickling._from_main, (name,)
        return NotImplemented

    def _reduce_sentinel(self, it: Any) -> Any:
        """pickle would send only its name, which a worker's copy of the script lacks at first."""
        module, name = it.__module__, it.__name__
        with suppress(AttributeError):
            if attrgetter(name)(sys.modules.get(module)) is it and (
                    module != "__main__" or self.goes_by_name(name.partition(".")[0])):
                return NotImplemented
        if (reduced := self._reduce_marker(it)) is not NotImplemented:
            return reduced
        return functools.partial(SENTINEL, repr=repr(it)), (name,), (None, {"__module__": module})

    def reduce_class(self, kind: type) -> Any:
        reduced = super().reducer_override(kind)
        if reduced is NotImplemented or len(reduced) < 6:
            return reduced
        if type(kind).__name__ == "PyCFuncPtrType":  # its library would arrive with an address
            raise TypeError("cannot pickle a library or a function of ctypes")
        return _reducers.mended_class(kind, reduced, isinstance(self, ToClient))

    def _reduce_plain(self, function: FunctionType) -> Reduction:
        names, scope = names_in(function.__code__), function.__globals__
        _pickling.resolve_imports(scope, names.used)
        values = {name: scope[name] for name in names.used if name in scope}
        if "__file__" in values and (module := _own_module(scope)):
            values["__file__"] = Reduced(getattr, module, "__file__")  # its files may lie elsewhere
        modules = list(_submodules([*values.values(), *contents_of(function)], names.all))
        attributes = {name: getattr(function, name) for name in _ATTRIBUTES}
        attributes.update(vars(function), __annotations__=_reducers.annotations_of(function))
        if parameters := getattr(function, "__type_params__", ()):
            attributes["__type_params__"] = parameters
        if self.leaves_globals(function):
            namespace, values = None, {}
        else:
            namespace = self._namespaces.setdefault(
                id(scope), {name: scope[name] for name in _MODULE_ATTRIBUTES if name in scope})
        return (_remote_main.make_function, (function.__code__, namespace, function.__closure__),
                (attributes, values, modules), None, None, _remote_main.fill_function)


class ToClient(Pickler):
    def reducer_override(self, obj: Any) -> Any:
        if is_ndarray(obj) and not obj.flags.writeable:
            return obj.copy("A").__reduce_ex__(_pickling.PROTOCOL)
        if issubclass(type(obj), Future):
            raise errors.BadType("it holds a future; return its result()", "submit")
        if type(obj) is CoroutineType:
            raise errors.BadType(f"{obj.__qualname__}() is an `async def`, which no worker awaits; "
                                 "call it by asyncio.run() in a plain function", "submit")
        return super().reducer_override(obj)

    def reduce_class(self, kind: type) -> Any:
        if kind in _pickling.main_classes:
            return _pickling._from_main, (_pickling.main_classes[kind],)
        return super().reduce_class(kind)


class _NameFinder(ToClient):
    def __init__(self) -> None:
        super().__init__(SimpleNamespace(write=len), lambda _: False)
        self.names: dict[str, None] = {}
        self.has_code = False

    def goes_by_name(self, name: str) -> bool:
        self.names["__main__:" + name] = None
        return True

    def reducer_override(self, obj: Any) -> Any:
        if is_users(obj):
            self.names[f"{obj.__module__}:{obj.__qualname__}"] = None
        return super().reducer_override(obj)

    def _reduce_plain(self, function: FunctionType) -> Reduction:
        self.has_code |= function.__globals__ is _remote_main.script_globals()
        return super()._reduce_plain(function)

    def reduce_class(self, kind: type) -> Any:
        self.has_code |= kind.__module__ == "__main__"
        return super().reduce_class(kind)


def script_names(result: object) -> Names | None:
    """The names of an Offer for this result. None if code of the script goes by value in it, which
    only the client can send so that it shares the script's globals."""
    finder = _NameFinder()
    finder.dump(result)
    return None if finder.has_code else tuple(finder.names)


class _EndOfFunction:
    """The last thing in the pickle of a function."""


class ToWorker(Pickler):
    """Notes the globals of the script that the pickle needs, and those that its code sets.

    A module's object that a function holds stays the module's. As an argument it is copied, unless
    pickle refuses it and the module is an installed one (_named_objects.py).
    """

    depth = 0  # the functions and globals around the present object
    sends_names = True  # of the objects that pickle refuses

    def __init__(self, file: Any, buffer_callback: Any = None,
                 refs: ObjectRefs | None = None) -> None:
        super().__init__(file, buffer_callback)
        self.refs = refs or ObjectRefs()
        self.needs = self.refs.needs
        self.stored: set[str] = set()

    def reducer_override(self, obj: Any) -> Any:
        kind: type = type(obj)
        if kind is _EndOfFunction:
            self.depth -= 1
            return tuple, ()
        if kind is CellType:
            return _reducers.cell(obj, self.held)
        if (named and id(obj) in named and self.sends_names and
                (self.depth or index.is_installed(obj))):
            return stand_in(obj).__reduce__()
        if self.depth and is_source(obj) and (key := index.key_of_source(obj)):
            return _remote_main.own_source, (key, self.spare_copy(obj, key))
        if Executor in kind.__mro__ and kind.__module__.startswith(("pvm.", "concurrent.")):
            raise errors.BadType("an executor works only in the process that made it; submit from "
                                 "there, or make another inside the function", "submit")
        reduced = self.refs.reduce(obj)
        return super().reducer_override(obj) if reduced is NotImplemented else reduced

    def lent(self, obj: Lendable) -> Any:
        return NotImplemented if isinstance(self.refs, JobRefs) else obj.lend(self.refs.blobs)

    def spare_copy(self, source: object, key: str) -> bytes:
        with suppress(Exception):
            if not key.startswith(("os:", "random:", "numpy.")):
                return pickle.dumps(source, _pickling.PROTOCOL)
        return b""

    def held(self, value: object) -> object:
        """The thing to pickle for a function's global, default or cell."""
        if may_have_state("", value):
            index.update()
            if key := index.key_of(value):
                self.needs[key] = None
                return Reduced(_remote_main.adopted, key)
        return value

    def _reduce_plain(self, function: FunctionType) -> Reduction:
        make, args, (attributes, values, modules), *rest = super()._reduce_plain(function)
        if defaults := function.__defaults__:
            attributes["__defaults__"] = tuple(map(self.held, defaults))
        if keywords := function.__kwdefaults__:
            attributes["__kwdefaults__"] = dict(zip(keywords, map(self.held, keywords.values())))
        values = dict(zip(values, map(self.held, values.values())))
        self.depth += 1
        return make, args, (attributes, values, [*modules, _EndOfFunction()]), *rest

    def goes_by_name(self, name: str) -> bool:
        self.needs[name] = None
        return True

    def leaves_globals(self, function: FunctionType) -> bool:
        if function.__globals__ is not _remote_main.script_globals():
            return False
        names = names_in(function.__code__)
        self.needs.update(dict.fromkeys(names.used))
        if function.__globals__.get("__package__"):  # for relative imports
            self.needs["__package__"] = None
        self.stored |= names.stored
        return True

    def reduce_class(self, kind: type) -> Any:
        reduced = super().reduce_class(kind)
        if reduced is not NotImplemented and len(reduced) > 2:
            _remote_main.own_classes.add(kind)
        return reduced
