# SPDX-License-Identifier: BSD-3-Clause
"""The user's own modules as this process has imported them, whatever their files say later.

Python keeps no module's text, so a finder that finds nothing reads each at its import. A module
that came before `import pvm` is read then, and compared with what is in memory. Each import or
reload begins a new epoch, and a call runs with the modules of the epoch in which it was made.
"""
import marshal
import os
import sys
import threading
from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import cache, cached_property
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from importlib.util import MAGIC_NUMBER, cache_from_source
from types import CodeType, FunctionType
from typing import Any, NamedTuple

PYC_HEAD_BYTES = 16


class Source(NamedTuple):
    path: str  # of a namespace package its folder
    text: bytes
    is_package: bool
    code: bytes = b""  # Python's magic number, and the marshalled code
    digest: bytes = b""
    problem: str = ""  # why no worker may import it

    def compiled(self) -> CodeType | None:
        is_readable = self.code.startswith(MAGIC_NUMBER)
        return marshal.loads(self.code[len(MAGIC_NUMBER):]) if is_readable else None


@cache
def _distributions(folder: str) -> set[str]:
    """The packages that `pip install --target` has put there."""
    with suppress(OSError):
        return {name.partition("-")[0].lower() for name in os.listdir(folder)
                if name.endswith(".dist-info")}
    return set()


def is_installed(path: str) -> bool:
    path += os.sep
    return ("/site-packages/" in path or "/dist-packages/" in path or
            path.startswith(os.path.dirname(os.__file__) + os.sep))


def own_path() -> list[str]:
    return [os.path.abspath(entry) for entry in sys.path if not is_installed(str(entry))]


def _own_place(name: str, spec: object) -> str:
    """The file or folder of an own module; empty for installed and compiled ones."""
    top = name.partition(".")[0]
    if not isinstance(spec, ModuleSpec) or top in ("pvm", "__main__", "__mp_main__"):
        return ""
    if spec.origin is None:
        return next((f for f in spec.submodule_search_locations or () if not is_installed(f)), "")
    if not spec.origin.endswith(".py") or is_installed(spec.origin):
        return ""
    root = spec.origin.rpartition(f"/{top}/")[0] or os.path.dirname(spec.origin)
    return "" if top.lower() in _distributions(root) else spec.origin


def _read(path: str) -> bytes | None:
    with suppress(OSError):
        if not os.path.exists(path):  # in a zip file
            return bytes(__import__("zipimport").zipimporter(os.path.dirname(path)).get_data(path))
        with open(path, "rb") as file:
            return file.read()
    return None


def _codes_in(code: CodeType) -> Iterator[CodeType]:
    for inner in code.co_consts:
        if isinstance(inner, CodeType):
            yield inner
            yield from _codes_in(inner)


def _live_codes(names: dict[str, Any], path: str) -> Iterator[CodeType]:
    values = list(names.values())
    values += [member for kind in values if issubclass(type(kind), type)
               for member in vars(kind).values()]
    return (value.__code__ for value in values
            if type(value) is FunctionType and value.__code__.co_filename == path)


def _misfits(code: CodeType, names: dict[str, Any], path: str) -> tuple[int, int]:
    """How many functions and how many constants of a module's namespace are not from `code`."""
    import dis
    from .._api._digest import digest
    versions: dict[str, set[bytes]] = {}
    for inner in _codes_in(code):
        versions.setdefault(inner.co_qualname, set()).add(digest(inner))
    functions = sum(live.co_qualname in versions and digest(live) not in versions[live.co_qualname]
                    for live in _live_codes(names, path))
    steps = list(dis.get_instructions(code))
    constants = {store.argval: load.argval for load, store in zip(steps, steps[1:])
                 if store.opname == "STORE_NAME" and load.opname in ("LOAD_CONST",
                                                                     "LOAD_SMALL_INT")}
    return functions, sum(type(names.get(name)) is not type(value) or names[name] != value
                          for name, value in constants.items() if type(value) is not tuple)


class Version:
    """A module's files at one moment. Making its Source waits until a worker wants it."""

    def __init__(self, name: str, spec: ModuleSpec, path: str) -> None:
        self.name, self.path = name, path
        self.is_package = spec.submodule_search_locations is not None
        self.text = b"" if spec.origin is None else _read(path)
        self.module: object = None  # set if the files were read after the import
        self._spec, self._pyc, self._is_pyc_used = spec, b"", False
        with suppress(OSError, NotImplementedError), open(cache_from_source(path), "rb") as file:
            if (pyc := file.read()).startswith(MAGIC_NUMBER):
                self._pyc, self._is_pyc_used = pyc[PYC_HEAD_BYTES:], self._passes_for_current(pyc)

    def _passes_for_current(self, pyc: bytes) -> bool:
        flags, seconds, size = (int.from_bytes(pyc[at:at + 4], "little") for at in (4, 8, 12))
        if flags:
            return flags == 1  # has a hash that Python does not check
        status = os.stat(self.path)
        return (seconds, size) == (int(status.st_mtime) & 0xffffffff, status.st_size & 0xffffffff)

    def _choose(self, written: CodeType | None) -> tuple[CodeType | None, bool]:
        """The code that was imported, or False if neither text nor .pyc has it."""
        compiled = None
        with suppress(EOFError, ValueError, TypeError):
            compiled = marshal.loads(self._pyc)
        codes = [code for code in ((compiled, written) if self._is_pyc_used else
                                   (written, compiled)) if code]
        if (getattr(self.module, "__spec__", None) is not self._spec or
                type(self._spec.loader) is not SourceFileLoader):
            return compiled if compiled and self._is_pyc_used else written, True
        misfits = [_misfits(code, vars(self.module), self.path) for code in codes]
        if not codes or min(misfits)[0]:
            return None, False
        return codes[misfits.index(min(misfits))], True

    @cached_property
    def source(self) -> Source:
        from .._api._digest import digest  # with hashlib, which few importers of pvm need
        written, text = None, self.text or b""
        with suppress(SyntaxError, ValueError):  # the worker raises it again
            if self.text is not None:
                written = compile(text, self.path, "exec", dont_inherit=True)
        code, is_known = self._choose(written)
        if not is_known or (self.text is None and code is None):
            return Source(self.path, b"", self.is_package, problem=(
                f"{self.path} has changed since the client imported it; "
                f"importlib.reload({self.name}) there, or start it again"))
        is_written = code == written
        data = MAGIC_NUMBER + marshal.dumps(written if is_written else code) if code else b""
        return Source(self.path, text, self.is_package, data,
                      digest(text if is_written else (text, code)))


def find(name: str, folders: Sequence[str] | None = None) -> ModuleSpec | None:
    """Imports nothing, unlike importlib.util.find_spec(). Looks only in `folders`, if given."""
    package, _, last = name.rpartition(".")
    if folders is None:
        if isinstance(spec := getattr(sys.modules.get(name), "__spec__", None), ModuleSpec):
            return spec
        if package:
            folders = list(getattr(sys.modules.get(package), "__path__", None) or
                           getattr(find(package), "submodule_search_locations", None) or ())
    spec = PathFinder.find_spec(last, folders)
    if spec and package and spec.origin is None:  # its own list would search sys.path again
        spec.submodule_search_locations = [path for folder in folders or ()
                                           if os.path.isdir(path := os.path.join(folder, last))]
    return spec


def read(name: str, spec: ModuleSpec | None) -> Version | None:
    """An own module as its files are at present."""
    path = _own_place(name, spec)
    return Version(name, spec, path) if spec and path else None


class Imports:
    """Stands first in sys.meta_path."""

    def __init__(self) -> None:
        self.history: dict[str, list[tuple[int, Version]]] = {}  # each with its first epoch
        self._epoch = self._count = 0
        self._lock = threading.Lock()
        self._specs: dict[str, object] = {}
        self._coming: dict[str, Version] = {}
        self._has_news = True

    def find_spec(self, name: str, path: Sequence[str] | None, target: object = None) -> None:
        self._has_news = True
        if name.partition(".")[0] not in sys.stdlib_module_names and not (
                path and all(is_installed(str(folder)) for folder in path)):
            with suppress(Exception):  # the real finders say what is wrong
                if version := read(name, find(name, sys.path if path is None else path)):
                    self._coming[name] = version

    def epoch(self) -> int:
        if self._has_news or self._count != len(sys.modules):
            with self._lock:
                self._take_news()
        return self._epoch

    def _take_news(self) -> None:
        self._has_news, self._count = False, len(sys.modules)
        for name, module in sys.modules.copy().items():
            with suppress(Exception):
                spec = object.__getattribute__(module, "__dict__").get("__spec__")  # stays lazy
                if spec is not self._specs.get(name):
                    self._specs[name] = spec
                    if spec.name == name:
                        self._note(name, module, spec)

    def _note(self, name: str, module: object, spec: ModuleSpec) -> None:
        version = getattr(spec.loader, "client_version", None) or self._coming.pop(name, None)
        if version is None or spec.origin not in (None, version.path):
            if not (version := read(name, spec)):
                return
            version.module = module
        self._epoch += 1
        self.history.setdefault(name, []).append((self._epoch, version))


imports = Imports()
sys.meta_path.insert(0, imports)
imports.epoch()
os.register_at_fork(after_in_child=lambda: setattr(imports, "_lock", threading.Lock()))
