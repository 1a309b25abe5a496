# SPDX-License-Identifier: BSD-3-Clause
"""The user's code on its way to the workers: functions, arguments and modules."""
import itertools
import os
import sys
import threading
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import partial
from importlib.machinery import ModuleSpec, PathFinder
from types import BuiltinFunctionType, CodeType, FunctionType, ModuleType
from typing import Any

from . import _core, _pickling, errors
from ._protocol import Source

CACHED_FUNCTIONS = 16
CACHED_BYTES = 64 << 20
_IMMUTABLE = int, float, complex, bool, str, bytes, range, type(None), ModuleType, CodeType

Reading = tuple[Callable[[], object], object]  # how to read a variable, and its value


class Function:
    """A pickled callable. Workers keep it under its key."""

    _keys = itertools.count()

    def __init__(self, name: str, data: bytes) -> None:
        self.name, self.data, self.key = name, data, next(self._keys)


def name_of(function: object) -> str:
    if isinstance(function, partial):
        return name_of(function.func)
    return str(getattr(function, "__name__", type(function).__name__))


def make_room(sizes: dict[Any, int], size: int) -> list[Any]:
    """Removes the oldest keys of a cache of functions until one more fits, and returns them."""
    keys = []
    while sizes and (len(sizes) >= CACHED_FUNCTIONS or sum(sizes.values()) + size > CACHED_BYTES):
        keys.append(next(iter(sizes)))
        del sizes[keys[-1]]
    return keys


def _global_names(code: CodeType) -> Iterator[str]:
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _global_names(constant)


def _is_importable(value: Any) -> bool:
    module = sys.modules.get(value.__module__) if value.__module__ != "__main__" else None
    return getattr(module, value.__qualname__, None) is value


def _is_fixed(value: Any, readings: list[Reading], seen: set[object]) -> bool:
    """True if the pickle of `value` stays the same as long as the readings do."""
    if type(value) in (tuple, frozenset):
        return all(_is_fixed(item, readings, seen) for item in value)
    if not isinstance(value, (FunctionType, BuiltinFunctionType, type)):
        return type(value) in _IMMUTABLE
    if value in seen or _is_importable(value):
        return True
    if not isinstance(value, FunctionType) or vars(value):
        return False
    seen.add(value)
    getters: list[Callable[[], object]] = [
        *(partial(getattr, value, name) for name in ("__code__", "__defaults__")),
        *(partial(getattr, cell, "cell_contents") for cell in value.__closure__ or ()),
        *(partial(value.__kwdefaults__.get, name) for name in value.__kwdefaults__ or ()),
        *(partial(value.__globals__.get, name) for name in set(_global_names(value.__code__)))]
    own = [(get, get()) for get in getters]
    readings += own
    return all(_is_fixed(item, readings, seen) for _, item in own)


def _unsendable(subject: str, error: Exception) -> errors.Error:
    reason = str(error).removesuffix(" object")
    verb = "open" if "'_io." in reason or "socket" in reason else "create"
    return errors.BadType(f"{subject} cannot be sent: {reason}; {verb} it inside the function",
                          "submit")


class Functions:
    """Pickles each function once. One that refers to mutable data is pickled for each use, so
    that the call sees the present values, and is sent again only if the pickle differs."""

    def __init__(self, has_initializer: bool) -> None:
        self._has_initializer = has_initializer
        self._lock = threading.Lock()
        self._fixed: dict[int, tuple[object, list[Reading], Function]] = {}
        self._sizes: dict[Function, int] = {}

    def get(self, fn: Callable[..., Any]) -> Function:
        if entry := self._fixed.get(id(fn)):
            for read, value in entry[1]:
                if read() is not value:
                    break
            else:
                return entry[2]
        readings: list[Reading] = []
        try:
            is_fixed = _is_fixed(fn, readings, set())
        except ValueError:  # an empty cell
            is_fixed = False
        data = self.pickle(fn)
        with self._lock:
            function = next((known for known in self._sizes if known.data == data), None)
            if function is None:
                function = Function(name_of(fn), data)
                make_room(self._sizes, len(data))
                self._sizes[function] = len(data)
            if len(self._fixed) >= CACHED_FUNCTIONS:
                self._fixed.clear()
            if is_fixed:
                self._fixed[id(fn)] = fn, readings, function
        return function

    def pickle(self, fn: Callable[..., Any]) -> bytes:
        """The probe is an empty function by which a worker reaches the globals of __main__."""
        try:
            data = _pickling.flat((fn, None))
            if self._has_initializer and b"__main__" in data:
                probe = FunctionType((lambda: None).__code__, vars(sys.modules["__main__"]))
                data = _pickling.flat((fn, probe))
            return data
        except Exception as error:
            raise _unsendable(f"a variable that {name_of(fn)}() uses", error) from None


def explain_arguments(fn: Callable[..., Any], args: Sequence[object], kwargs: Mapping[str, object],
                      error: Exception) -> errors.Error:
    """Names the argument that could not be pickled."""
    import inspect
    named: dict[object, object] = dict(itertools.chain(enumerate(args, 1), kwargs.items()))
    with suppress(TypeError, ValueError):
        named = dict(inspect.signature(fn).bind(*args, **kwargs).arguments.items())
    for name, value in named.items():
        try:
            _core.dumps(value)
        except Exception as cause:
            return _unsendable(f"argument {name!r} of {name_of(fn)}()", cause)
    return _unsendable(f"an argument of {name_of(fn)}()", error)


def _is_installed(path: str) -> bool:
    path += os.sep
    return ("/site-packages/" in path or "/dist-packages/" in path or
            path.startswith(os.path.dirname(os.__file__) + os.sep))


def own_path() -> list[str]:
    return [os.path.abspath(entry) for entry in sys.path if not _is_installed(str(entry))]


def _find(name: str) -> ModuleSpec | None:
    """Imports nothing, unlike importlib.util.find_spec()."""
    spec = getattr(sys.modules.get(name), "__spec__", None)
    if isinstance(spec, ModuleSpec):
        return spec
    package, _, last = name.rpartition(".")
    if not package:
        return PathFinder.find_spec(name)
    parent = _find(package)
    return parent and PathFinder.find_spec(last, list(parent.submodule_search_locations or ()))


def source_of(name: str) -> Source | None:
    """One of the user's own modules; None for installed and compiled ones."""
    spec = _find(name)
    if spec is None:
        return None
    folders = list(spec.submodule_search_locations or ())
    if spec.origin is None:  # a namespace package
        return (folders[0], b"", True) if folders and not _is_installed(folders[0]) else None
    if spec.origin.endswith(".py") and not _is_installed(spec.origin):
        with suppress(OSError), open(spec.origin, "rb") as file:
            return spec.origin, file.read(), bool(folders)
    return None
