# SPDX-License-Identifier: BSD-3-Clause
"""The user's own modules as this process has imported them, whatever their files say later.

Python keeps no module's text, so a finder reads each when another has found it. A module
that came before `import pvm` is read then, and compared with what is in memory. Each import,
reload, patch (_patches.py) or edit of a watched data file (_data_watch.py) begins a new epoch, and
a call runs with the modules of the epoch in which it was made. Saving a module begins none, unless
an executor takes the new text (_modules.py).
"""
import marshal
import os
import sys
from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import cache, cached_property, lru_cache
from importlib.machinery import EXTENSION_SUFFIXES, ModuleSpec, PathFinder, SourceFileLoader
from importlib.util import MAGIC_NUMBER, cache_from_source, resolve_name
from time import monotonic, time
from types import CodeType, ModuleType
from typing import Any, NamedTuple, Protocol, TypeVar

from .._api import _first_values, _hooks, _module_state
from .._api._pickling import Names, Namespace
from .._base._imported import find_on_host, is_installed, top_of
from .._base._locks import Lock
from ._data_watch import pay_for_look
from ._patches import Text, Watch, notebook_shell

PYC_HEAD_BYTES = 16
DIGESTS_MAX = 10_000  # of files, that a process remembers
COMPILED_MIB = 64  # the largest compiled module that travels
# For the looks at modules that no doubt has asked for:
LOOK_PAUSE_S = 100e-6  # at least, between two
LOOK_SHARE = 0.01  # of all time
MODULE_S, SLOT_S, CHANGED_SLOT_S = 3e-6, 50e-9, 2e-6  # their costs, by which the share is counted
_namespace = vars(ModuleType)["__dict__"].__get__  # a subclass may import all when it is asked
# A module is passed over if it or its file goes during a look, if another thread changes
# it meanwhile, or if a library has put other things into its spec or its classes than Python does.
_ODD_MODULE = (OSError, ImportError, KeyError, RuntimeError, AttributeError, TypeError, ValueError,
               SyntaxError)

T = TypeVar("T")


def at_epoch(history: list[tuple[int, T]], epoch: int) -> T:
    """Each entry of a history has its first epoch. The first entry also stands for earlier ones."""
    return next((entry for since, entry in reversed(history) if since <= epoch), history[0][1])


class Source(NamedTuple):
    path: str  # of a namespace package its folder
    text: bytes
    is_package: bool
    code: bytes = b""  # Python's magic number, and the marshalled code
    digest: bytes = b""
    problem: str = ""  # why no worker may import it
    # Only the stores of earlier releases fill the next three, for a module that was patched.
    upgrades: bool = False
    base: bytes = b""
    swaps: tuple[object, ...] = ()
    warnings: Names = ()
    has_other_code: bool = False  # than its text: the file was saved before PVM could read it
    hook: _hooks.Hook | None = None  # through which the client imports it

    @property
    def is_python(self) -> bool:
        return self.path.endswith(".py")

    @property
    def is_namespace(self) -> bool:
        return self.is_package and not self.is_python and "/__init__." not in self.path

    @property
    def is_compiled(self) -> bool:
        """Then `text` is the whole file, or empty if that is too large."""
        return self.path.endswith(tuple(EXTENSION_SUFFIXES))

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


def mapped_files() -> set[str]:
    """Empty without a /proc. One that has been replaced since ends with " (deleted)"."""
    with suppress(OSError), open("/proc/self/maps", errors="surrogateescape") as lines:
        return {line[line.index("/"):-1] for line in lines if "xp " in line and "/" in line}
    return set()


def _is_installed_module(name: str, origin: str) -> bool:
    """An editable install may be a link, or keep the compiled parts of its package apart."""
    top = top_of(name)
    if top != name and _has_own_file(top):
        return False
    if is_installed(origin):
        place = origin.removesuffix("/__init__.py")
        return top != name or not os.path.islink(place) or is_installed(os.path.realpath(place))
    root = origin.rpartition(f"/{top}/")[0] or os.path.dirname(origin)
    return top.lower() in _distributions(root)


def _has_own_file(top: str) -> bool:
    spec = find(top)
    return bool(spec and spec.origin and _own_place(top, spec))


def _own_place(name: str, spec: object) -> str:
    """The file or folder of an own module; empty for all others."""
    top = top_of(name)
    if not isinstance(spec, ModuleSpec) or top in ("pvm", "__main__", "__mp_main__"):
        return ""
    if spec.origin is None:
        return next((f for f in spec.submodule_search_locations or () if not is_installed(f)), "")
    if top in sys.stdlib_module_names and (is_installed(spec.origin) or spec.origin[-3:] != ".py"):
        return ""
    if _is_installed_module(name, spec.origin):
        return ""
    return spec.origin if spec.origin.endswith(".py") or os.path.isfile(spec.origin) else ""


def read_file(path: str) -> bytes | None:
    with suppress(OSError, ImportError):
        if not os.path.exists(path):  # in a zip file
            return bytes(__import__("zipimport").zipimporter(os.path.dirname(path)).get_data(path))
        with open(path, "rb") as file:
            return file.read()
    return None


@lru_cache(DIGESTS_MAX)
def _digest_at(path: str, change_ns: int) -> bytes:
    from hashlib import file_digest  # it loads OpenSSL, which few workers need
    with open(path, "rb") as file:
        return file_digest(file, "sha256").digest()


def digest_of_file(path: str) -> bytes:
    with suppress(OSError):
        return _digest_at(path, os.stat(path).st_ctime_ns)
    return b""


def _changed_ns(path: str) -> int:
    with suppress(OSError):
        return os.stat(path).st_mtime_ns
    return 0


class Version:
    """A module's files at one moment. Making its Source waits until a worker wants it."""

    def __init__(self, name: str, spec: ModuleSpec, path: str) -> None:
        self.name, self.path = name, path
        self.is_package = spec.submodule_search_locations is not None
        self.is_python = path.endswith(".py")
        self.reloads = 0  # each brings new workers, also with the same text
        is_large = not self.is_python and spec.origin and os.path.getsize(path) > COMPILED_MIB << 20
        self.text = b"" if spec.origin is None or is_large else read_file(path)
        self.module: object = None  # set if the files were read after the import
        self._spec, self._pyc, self._is_pyc_used = spec, b"", False
        self._changed_ns = 0 if self.is_python else _changed_ns(path)
        with suppress(OSError, NotImplementedError), open(cache_from_source(path), "rb") as file:
            if (pyc := file.read()).startswith(MAGIC_NUMBER) and not _hooks.is_hook(spec.loader):
                self._pyc, self._is_pyc_used = pyc[PYC_HEAD_BYTES:], self._passes_for_current(pyc)

    def read_again(self) -> bytes | None:
        return read_file(self.path)

    def is_saved(self) -> bool:
        """Whether the file has another text by now."""
        if self.is_python:
            return self.read_again() not in (None, self.text)
        return bool(self._spec.origin) and _changed_ns(self.path) not in (0, self._changed_ns)

    def _passes_for_current(self, pyc: bytes) -> bool:
        flags, seconds, size = (int.from_bytes(pyc[at:at + 4], "little") for at in (4, 8, 12))
        if flags:
            return flags == 1  # has a hash that Python does not check
        status = os.stat(self.path)
        return (seconds, size) == (int(status.st_mtime) & 0xffffffff, status.st_size & 0xffffffff)

    def _choose_code(self, written: CodeType | None) -> tuple[CodeType | None, bool]:
        """The code that was imported, and whether the text or the .pyc has that code."""
        compiled = None
        with suppress(EOFError, ValueError, TypeError):
            compiled = marshal.loads(self._pyc)
        codes = [code for code in ((compiled, written) if self._is_pyc_used else
                                   (written, compiled)) if code]
        if (getattr(self.module, "__spec__", None) is not self._spec or
                type(self._spec.loader) is not SourceFileLoader):
            return compiled if compiled and self._is_pyc_used else written, True
        misfits = [Text(code).misfits(vars(self.module), self.path) for code in codes]
        if not codes or min(misfits)[0]:
            return None, False
        return codes[misfits.index(min(misfits))], True

    def _refuse_changed(self, remedy: str) -> Source:
        return Source(self.path, b"", self.is_package,
                      problem=f"{self.path} has changed since the client imported it; {remedy}")

    def _binary(self) -> Source:
        from hashlib import sha256
        is_gone = self.module or not self.text  # else the text is from before the import
        if is_gone and f"{os.path.realpath(self.path)} (deleted)" in mapped_files():
            return self._refuse_changed("start the client again")
        digest = (sha256(self.text).digest() if self.text else
                  _digest_at(self.path, os.stat(self.path).st_ctime_ns))
        return Source(self.path, self.text or b"", self.is_package, digest=digest)

    @cached_property
    def source(self) -> Source:
        from .._api._digest import digest  # with hashlib, which few importers of pvm need
        if self._spec.origin and not self.is_python:
            return self._binary()
        written, text = None, self.text or b""
        with suppress(SyntaxError, ValueError):  # the worker raises it again
            if self.text is not None:
                written = compile(text, self.path, "exec", dont_inherit=True)
        code, is_known = self._choose_code(written)
        if not is_known or (self.text is None and code is None):
            return self._refuse_changed(f"importlib.reload({self.name}) there, or start it again")
        is_written = code == written
        code = written if is_written else code
        data = MAGIC_NUMBER + marshal.dumps(code) if code else b""
        content = text if is_written else (text, code)
        return Source(self.path, text, self.is_package, data, has_other_code=not is_written,
                      hook=_hooks.describe(self.name, self._spec.loader),
                      digest=digest((content, self.reloads) if self.reloads else content))

    def with_source(self, source: Source) -> "Version":
        patched = object.__new__(Version)
        vars(patched).update(vars(self), source=source, text=source.text)
        return patched


def find_in(name: str, folders: Sequence[str]) -> ModuleSpec | None:
    """Among the files of these folders."""
    package, _, last = name.rpartition(".")
    with _hooks.on_host:
        spec = PathFinder.find_spec(last, folders)
    if spec and package and spec.origin is None:  # its own list would search sys.path again
        spec.submodule_search_locations = [path for folder in folders
                                           if os.path.isdir(path := os.path.join(folder, last))]
    return spec


def find(name: str) -> ModuleSpec | None:
    """By any finder. Imports nothing, unlike importlib.util.find_spec()."""
    if isinstance(spec := imports.names_of(name).get("__spec__"), ModuleSpec):
        return spec
    package, folders = name.rpartition(".")[0], None
    if package:
        folders = list(imports.names_of(package).get("__path__") or
                       getattr(find(package), "submodule_search_locations", None) or ())
    # A finder may rely on the import of the package.
    with suppress(ImportError, KeyError, AttributeError), _hooks.on_host:
        return find_on_host(name, folders)
    return find_in(name, sys.path if folders is None else folders)


def read(name: str, spec: ModuleSpec | None) -> Version | None:
    """An own module as its files are at present."""
    path = _own_place(name, spec)
    return Version(name, spec, path) if spec and path else None


def imports_in(code: CodeType, package: str) -> Iterator[str]:
    """The modules that its import statements may mean, with their packages."""
    import dis
    steps = [step for step in dis.get_instructions(code) if step.opname != "EXTENDED_ARG"]
    for level, members, step in zip(steps, steps[1:], steps[2:]):
        if step.opname == "IMPORT_NAME":
            with suppress(ImportError, TypeError):
                words = resolve_name("." * level.argval + step.argval, package).split(".")
                yield from (".".join(words[:count + 1]) for count in range(len(words)))
                yield from (".".join([*words, member]) for member in members.argval or ())
    for inner in code.co_consts:
        if isinstance(inner, CodeType):
            yield from imports_in(inner, package)


def running_script() -> list[tuple[CodeType, int]]:
    """The code of the script that this thread is in, with the offsets that it has reached."""
    found, frame = [], sys._getframe().f_back
    while frame:
        if frame.f_globals.get("__name__") == "__main__":
            found.append((frame.f_code, frame.f_lasti))
        frame = frame.f_back
    return found


class FileWatch(Protocol):
    @property
    def due_s(self) -> float:
        """The time of its next look, unless there is a doubt."""

    def look(self, is_in_doubt: bool, next_epoch: int, is_between_cells: bool, /) -> bool:
        """True if calls are to see an edit from `next_epoch` on."""


class Imports:
    """Stands first in sys.meta_path.

    Looking for patches takes time in proportion to the own code. So it is certain only after
    doubt(), as when a function's code has ended or a notebook begins a cell. Otherwise a dense
    series of calls has only as many looks as LOOK_SHARE allows.
    """

    def __init__(self) -> None:
        self.history: dict[str, list[tuple[int, Version]]] = {}  # each with its first epoch
        self.file_watches: set[FileWatch] = set()  # of executors, until they end
        self.began_s = time()
        # The modules whose state right after the import is unknown, with running_script().
        self.unseen: list[tuple[_module_state.State, list[tuple[CodeType, int]]]] = []
        self._epoch = 0
        self._count = 0  # of sys.modules at the last take_news(); 0 once an import has begun
        self._lock = Lock()
        self._specs: dict[str, object] = {}
        self._coming: dict[str, Version] = {}
        self._watches: dict[str, Watch] = {}
        self._is_in_doubt = False
        self._look_at = self._edits_at = self._paid_until_s = 0.0
        self._shell: Any = None

    @staticmethod
    def names_of(name: str) -> Namespace:
        """Of an imported module. A lazy one stays lazy."""
        try:
            names: Namespace = _namespace(sys.modules[name])
        except (KeyError, TypeError):
            return {}
        return names

    def find_spec(self, name: str, path: Sequence[str] | None,
                  target: Any = None) -> ModuleSpec | None:
        """Asks the finders behind it itself, since one may answer only once."""
        if target is not None:  # a reload
            self.take_news()
        self._count = 0
        later = sys.meta_path[sys.meta_path.index(self) + 1:] if self in sys.meta_path else []
        for finder in () if top_of(name) in sys.stdlib_module_names else later:
            if not hasattr(finder, "find_spec"):
                break
            if spec := finder.find_spec(name, path, target):
                with suppress(*_ODD_MODULE):
                    if version := read(name, spec):
                        self._coming[name] = version
                        _first_values.note_after_import(spec)
                return spec
        return None

    def follow(self, watch: FileWatch) -> None:
        with self._lock:
            self.file_watches.add(watch)
            self._edits_at = 0

    def doubt(self, *_: object) -> None:
        """The next epoch() looks at all modules. Takes no lock."""
        self._is_in_doubt = True

    def epoch(self) -> int:
        """That of a call which is made now."""
        if self._count != len(sys.modules):
            self.take_news()
        if self._is_in_doubt:
            self._look_at_all(is_between_cells=False)
        if self._watches and monotonic() > self._look_at:
            with self._lock:
                self._look_for_patches(False)
        if self.file_watches and monotonic() >= self._edits_at:
            with self._lock:
                self._look_for_edits(False, False)
        return self._epoch

    def changed_since(self, epoch: int) -> list[str]:
        """The modules that had been imported by then, and have other code now."""
        return [name for name, history in self.history.copy().items()
                if history[0][0] <= epoch < history[-1][0] and history[-1][1].source.digest !=
                at_epoch(history, epoch).source.digest]

    def _look_at_all(self, is_between_cells: bool) -> None:
        with self._lock:
            self._is_in_doubt = False
            self._look_for_patches(True)
            self._look_for_edits(True, is_between_cells)

    def _look_for_edits(self, is_in_doubt: bool, is_between_cells: bool) -> None:
        for watch in self.file_watches.copy():
            if watch.look(is_in_doubt, self._epoch + 1, is_between_cells):
                self._epoch += 1
        self._edits_at = min((watch.due_s for watch in self.file_watches.copy()), default=0)

    def _look_for_patches(self, is_in_doubt: bool) -> None:
        cost_s, names = 0.0, []
        for name, watch in self._watches.items():
            cost_s += MODULE_S + len(watch.ids) * SLOT_S
            if is_in_doubt or watch.may_have_changed():
                cost_s += 0 if is_in_doubt else len(watch.ids) * CHANGED_SLOT_S
                names.append(name)
        if names:
            self._note_imports(names)  # a finder before this one hides a reload
            self._look(names)
        self._paid_until_s = pay_for_look(self._paid_until_s, cost_s / LOOK_SHARE)
        self._look_at = max(self._paid_until_s, monotonic() + LOOK_PAUSE_S)

    def take_news(self) -> None:
        """Notes the imports and reloads since the last call."""
        with self._lock:
            if self._count != len(sys.modules):
                self._count = len(sys.modules)
                self._look(self._note_imports(list(sys.modules.copy())))

    def _note_imports(self, names: list[str]) -> list[str]:
        """Returns those that are new."""
        new = []
        for name in names:
            if (spec := self.names_of(name).get("__spec__")) is not self._specs.get(name):
                self._specs[name] = spec
                if isinstance(spec, ModuleSpec) and spec.name == name:
                    with suppress(*_ODD_MODULE):
                        self._note_import(name, sys.modules[name], spec)
                        new.append(name)
        return new

    def _note_import(self, name: str, module: object, spec: ModuleSpec) -> None:
        brought = getattr(spec.loader, "client_version", None)
        version = brought or self._coming.pop(name, None)
        self._watches.pop(name, None)
        if version is None or spec.origin not in (None, version.path):
            if not (version := read(name, spec)):
                return
            version.module = module
        if name in self.history and not version.path.endswith(".py") and (
                self.history[name][-1][1].path == version.path):
            return  # a process loads a compiled module only once
        if name in self.history and not brought:
            version.reloads = len(self.history[name])
        self._add(name, version)
        if not brought and getattr(spec, "_initializing", False):
            _first_values.note_after_import(spec)
        elif not brought and (state := _module_state.adopt(name)):
            self.unseen.append((state, running_script()))
        if not brought and isinstance(spec.loader, SourceFileLoader) and version.is_python:
            self._watches[name] = Watch(version, self.names_of(name), self.doubt)

    def _add(self, name: str, version: Version) -> None:
        if name in self.history:
            for other, watch in self._watches.items():
                if other != name:
                    watch.note_change_of(name)
        self._epoch += 1
        self.history.setdefault(name, []).append((self._epoch, version))

    def _follow_notebook(self) -> None:
        if (shell := notebook_shell()) and shell is not self._shell:
            self._shell = shell
            shell.events.register("pre_run_cell", self._look_at_cell)
            shell.events.register("post_run_cell", self._end_cell)

    def _look_at_cell(self, *_: object) -> None:
        """Reads what %autoreload has just taken in, before the user edits the file again."""
        self.take_news()
        self._look_at_all(is_between_cells=True)

    def _end_cell(self, *_: object) -> None:
        """The cell may have loaded %autoreload, whose callback must precede ours."""
        self._shell.events.unregister("pre_run_cell", self._look_at_cell)
        self._shell.events.register("pre_run_cell", self._look_at_cell)
        self._look_at_cell()

    def _look(self, names: list[str]) -> None:
        self._follow_notebook()
        self._look_at_each([name for name in names if name in self._watches])
        # A changed module can make others due.
        while due := [name for name, watch in self._watches.items() if watch.is_due]:
            self._look_at_each(due)

    def _look_at_each(self, names: list[str]) -> None:
        for name in names:
            with suppress(*_ODD_MODULE):
                if source := self._watches[name].look():
                    self._add(name, self.history[name][-1][1].with_source(source))


imports = Imports()
sys.meta_path.insert(0, imports)
imports.take_news()
os.register_at_fork(after_in_child=lambda: setattr(imports, "_lock", Lock()))
