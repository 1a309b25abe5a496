# SPDX-License-Identifier: BSD-3-Clause
"""How a worker imports the user's own modules: their code always comes from the client.

A package stays in the host's folder if that has the client's data files. Else the worker makes a
private folder with them, which goes when the worker ends, or when the next one is made. A single
module stays in the host's folder, and the user is told if it may find other files there.
"""
import atexit
import importlib
import itertools
import os
import sys
from collections.abc import Mapping, Sequence
from contextlib import suppress
from importlib.machinery import ModuleSpec, SourceFileLoader
from importlib.util import decode_source, spec_from_file_location
from types import CodeType, ModuleType
from typing import Any, NamedTuple

from .. import _core
from .._api import _protocol as p
from .._base import _logs, _session
from . import _sources
from ._module_merge import note_import
from ._modules import (FILES_MIB, Listing, digest_of_file, folder_of, may_read_neighbours,
                       other_neighbours)
from ._sources import Source, is_installed

FOLDER_PREFIX = "pvm-package-"
NAMED_FILES = 3  # in a warning


class _Version(NamedTuple):
    """Stands for a _sources.Version, if this worker has workers of its own."""

    path: str
    source: Source


class _Loader(SourceFileLoader):
    def __init__(self, name: str, path: str, source: Source) -> None:
        super().__init__(name, path)
        self.client_version = _Version(path, source)

    def get_source(self, name: str) -> str:
        return decode_source(self.client_version.source.text)

    def get_code(self, name: str) -> CodeType:
        source = self.client_version.source
        self._show_in_tracebacks(source)
        return source.compiled() or compile(source.text, source.path, "exec", dont_inherit=True)

    def exec_module(self, module: ModuleType) -> None:
        super().exec_module(module)
        note_import(module)

    def _show_in_tracebacks(self, source: Source) -> None:
        import linecache
        with suppress(SyntaxError, UnicodeError):
            lines = [line + "\n" for line in self.get_source(self.name).split("\n")]
            linecache.cache[source.path] = len(source.text), None, lines, source.path


def _remove_deserted_folders(place: str) -> None:
    import fcntl
    import shutil
    for name in os.listdir(place):
        if name.startswith(FOLDER_PREFIX):
            with suppress(OSError), open(os.path.join(place, name, "lock"), "r+b") as lock:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                shutil.rmtree(os.path.join(place, name))


def _private_folder() -> str:
    """Its lock is held as long as this process lives."""
    import fcntl
    import shutil
    import tempfile
    _remove_deserted_folders(tempfile.gettempdir())
    folder, pid = tempfile.mkdtemp(prefix=FOLDER_PREFIX), os.getpid()
    with suppress(OSError):  # where there are no locks, nobody else removes it
        fcntl.flock(os.open(f"{folder}/new", os.O_CREAT | os.O_RDWR, 0o600), fcntl.LOCK_EX)
        os.rename(f"{folder}/new", f"{folder}/lock")

    @atexit.register
    def remove() -> None:
        if os.getpid() == pid:
            shutil.rmtree(folder, ignore_errors=True)

    return folder


def _write_files(folder: str, contents: Mapping[str, bytes]) -> None:
    os.makedirs(folder)
    for name, data in contents.items():
        os.makedirs(os.path.dirname(path := os.path.join(folder, name)), exist_ok=True)
        with open(path, "wb") as file:
            file.write(data)
        if data.startswith((b"#!", b"\x7fELF")):
            os.chmod(path, 0o700)


class Importer:
    """Stands first in sys.meta_path."""

    def __init__(self, channel: Any, is_child: bool = False) -> None:
        self.epoch: int | None = None  # of the present call; None is that of the executor's start
        self.is_with_client = False  # on its computer
        self._client, self._context = channel.parent, channel.context
        self._pid = 0 if is_child else os.getpid()  # of the worker
        self._answers: p.Channel | None = None
        self._tags = itertools.count(1)
        self._first_path = set(sys.path)
        self._digests: dict[tuple[str, str], bytes] = {}  # by name and Modules.source()'s folder
        self._folders: dict[str, str] = {}  # of own packages, on this host

    def _ask(self, *question: object) -> Any:
        """Any thread may ask, and a forked child, which becomes a task for that."""
        if self._answers is None or self._answers.enrolment != _core.enrolment():
            self._answers = p.Channel()
        channel, tag = self._answers, next(self._tags)
        channel.send(self._client, p.WANT, (channel.context, tag, question), self._context)
        answer = channel.receive(self._client, tag, limit=1)[0].obj
        if isinstance(answer, ImportError):
            raise answer
        return answer

    def move_to(self, epoch: int) -> None:
        """Loads again what the client has loaded again."""
        self.epoch = epoch
        try:
            for name in self._ask("changed", self._digests, epoch) if self._digests else ():
                if name in sys.modules:
                    importlib.reload(sys.modules[name])
        except BaseException:
            self.epoch = None  # the next call tries again
            self._digests = dict.fromkeys(self._digests, b"")
            raise

    def find_spec(self, name: str, path: Sequence[str] | None,
                  target: object = None) -> ModuleSpec | None:
        package = name.rpartition(".")[0]
        if (package and package not in self._folders) or name in sys.builtin_module_names:
            return None
        local = _sources.find(name, sys.path if path is None else path)
        place = local and (local.origin or next(iter(local.submodule_search_locations or ()), ""))
        if (name in sys.stdlib_module_names and (not place or is_installed(place)) or
                os.getpid() != self._pid and place and is_installed(place)):
            return None
        folder = self._added_folder(place) if place and not package else ""
        source = self._ask("source", name, self.epoch, folder)
        if source is False and package and place and place.startswith(self._folders[package]):
            raise ModuleNotFoundError(f"No module named {name!r}", name=name)
        if not isinstance(source, Source):
            return None
        if source.problem:
            raise ImportError(source.problem, name=name, path=source.path)
        self._digests[name, folder] = source.digest
        return self._spec(name, source, local)

    def _added_folder(self, place: str) -> str:
        """The entry that a call has added to sys.path, if the module lies there."""
        folder = os.path.dirname(place.removesuffix("/__init__.py"))
        added = {os.path.abspath(entry) for entry in sys.path if entry not in self._first_path}
        return folder if os.path.abspath(folder) in added and not is_installed(folder) else ""

    def _spec(self, name: str, source: Source, local: ModuleSpec | None) -> ModuleSpec | None:
        package = name.rpartition(".")[0]
        others = list(local and local.submodule_search_locations or ())
        path, folders = source.path, None
        if source.is_package:
            if package:
                folder = os.path.join(self._folders[package], name.rpartition(".")[2])
            else:
                folder = self._folder_with_data(name, folder_of(source), others)
            self._folders[name] = folder
            if folder_of(source) == source.path:
                spec = ModuleSpec(name, None, is_package=True)
                spec.submodule_search_locations = [folder, *(f for f in others if f != folder)]
                return spec
            path, folders = os.path.join(folder, os.path.basename(path)), [folder]
        elif local and local.origin and (package or not (os.path.exists(path) or
                                                         is_installed(local.origin))):
            path = local.origin
        if may_read_neighbours(name, source) and not self.is_with_client:
            self._compare_neighbours(path, source)
        return spec_from_file_location(name, path, loader=_Loader(name, path, source),
                                       submodule_search_locations=folders)

    # ---- data files ----

    def _compare_neighbours(self, path: str, source: Source) -> None:
        folder, clients = os.path.dirname(path), self._ask("neighbours", folder_of(source))
        if self._answers and (names := other_neighbours(folder, clients, source.text)):
            host, rest = _session.host_name(self._answers.tid), len(names) - NAMED_FILES
            files = ", ".join(names[:NAMED_FILES]) + (f" and {rest:,} more" if rest > 0 else "")
            _logs.warn_once(
                f"{os.path.basename(path)} uses __file__, and on {host} these files of {folder} "
                f"are missing or not the client's: {files}; if it reads them, copy them there, or "
                "make it a package, whose files travel")

    def _equal_files(self, folder: str, clients: str, listing: Listing) -> set[str]:
        """In the client's own folder a file may be newer than the listing."""
        equal, doubtful = set(), []
        is_clients = os.stat(folder).st_ino == listing.inode
        for name, (size, changed_ns) in listing.files.items():
            with suppress(OSError):
                status = os.stat(os.path.join(folder, name))
                if name.endswith(".py") or is_clients and status.st_mtime_ns >= changed_ns:
                    equal.add(name)
                elif status.st_size == size:
                    doubtful.append(name)
        digests = self._ask("digests", clients, doubtful) if doubtful else {}
        return equal | {name for name in doubtful if name not in digests or
                        digests[name] == digest_of_file(os.path.join(folder, name))}

    def _folder_with_data(self, package: str, clients: str, others: list[str]) -> str:
        listing = self._ask("listing", clients)
        found: dict[str, str] = {}
        for folder in filter(os.path.isdir, dict.fromkeys([clients, *others])):
            equal = self._equal_files(folder, clients, listing)
            if len(equal) == len(listing.files):
                return str(folder)
            found.update((name, os.path.abspath(os.path.join(folder, name))) for name in equal)
        folder, contents = os.path.join(_private_folder(), package), self._ask("contents", clients)
        _write_files(folder, contents)
        for name in listing.files.keys() - contents.keys():
            os.makedirs(os.path.dirname(path := os.path.join(folder, name)), exist_ok=True)
            if name in found:
                os.symlink(found[name], path)
            else:
                _logs.warn_once(f"{clients}/{name} does not travel with its package, which may "
                                f"bring {FILES_MIB} MiB; copy it to each host")
        return folder
