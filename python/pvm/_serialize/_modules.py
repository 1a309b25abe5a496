# SPDX-License-Identifier: BSD-3-Clause
"""Answers the questions of _importer.py: the user's own modules, and the files that go with them.

Modules answers from the client's imports and disk. StoredModules answers for a job's leader, from
what the client has put into the store.

A module that only calls import is read when the first worker asks for it. It keeps that text for as
long as the executor lives, except between the cells of a notebook. But an executor that asks for
new processes by max_tasks_per_child follows each save. The user is told of a save in either case.
"""
import os
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from typing import Any, NamedTuple

from .._base import _session
from . import _sources
from ._data_watch import DataWatch, Files, files_in
from ._patches import notebook_shell
from ._saves import Saves
from ._sources import Source, Version, at_epoch, digest_of_file, imports
from ._versions import OwnImports

FILES_MIB = 32  # travel with a package, the smallest files first
NAMED_FILES = 3  # in a warning

_first_sent: dict[str, int] = {}  # by path, a hash of each module that only calls have imported


class Listing(NamedTuple):
    """The files of a package: size and nanosecond of the last change for each relative path."""

    inode: int
    files: Files

    def equal_files(self, folder: str, may_be_newer: bool,
                    digests_of: Callable[[list[str]], Mapping[str, bytes]]) -> set[str]:
        """Those that `folder` has too. A module may have any text, since the client sends that. A
        file without a digest counts by its size.

        In a folder with the same inode, a file with the same size and time needs no digest. Hosts
        from one image have equal inodes too, so a newer file passes only with `may_be_newer`."""
        is_same_folder = os.path.isdir(folder) and os.stat(folder).st_ino == self.inode
        equal, doubtful = set(), []
        for name, (size, changed_ns) in self.files.items():
            with suppress(OSError):
                status = os.stat(os.path.join(folder, name))
                is_current = (status.st_mtime_ns >= changed_ns if may_be_newer else
                              (status.st_size, status.st_mtime_ns) == (size, changed_ns))
                if name.endswith(".py") or (is_same_folder and is_current):
                    equal.add(name)
                elif status.st_size == size:
                    doubtful.append(name)
        digests = digests_of(doubtful) if doubtful else {}
        return equal | {name for name in doubtful if name not in digests or
                        digests[name] == digest_of_file(os.path.join(folder, name))}


_NO_FILES = Listing(0, {})


class Package(NamedTuple):
    listing: Listing
    contents: dict[str, bytes]  # of the files that travel


class Neighbours(NamedTuple):
    """Only the stores of earlier releases have these."""

    listing: Listing
    digests: dict[str, bytes]


def list_files(folder: str) -> Listing:
    return Listing(os.stat(folder).st_ino if os.path.isdir(folder) else 0, files_in(folder))


def _smallest(listing: Listing) -> Iterator[str]:
    room = FILES_MIB << 20
    for name in sorted(listing.files, key=listing.files.__getitem__):
        if (room := room - listing.files[name][0]) >= 0:
            yield name


def read_package(folder: str, only: Iterable[str] | None = None) -> Package:
    listing, contents = list_files(folder), {}
    for name in _smallest(listing) if only is None else set(_smallest(listing)).intersection(only):
        with suppress(OSError), open(os.path.join(folder, name), "rb") as file:
            contents[name] = file.read()
    return Package(listing, contents)


def name_some(names: list[str]) -> str:
    rest = len(names) - NAMED_FILES
    return ", ".join(names[:NAMED_FILES]) + (f" and {rest:,} more" if rest > 0 else "")


def digests_in(folder: str, names: Iterable[str]) -> dict[str, bytes]:
    return {name: digest_of_file(os.path.join(folder, name)) for name in names}


def folder_of(source: Source) -> str:
    return source.path if source.is_namespace else os.path.dirname(source.path)


def is_apart(source: Source, package: Source | None) -> bool:
    """True unless its folder is inside that of its `package`."""
    return not (package and f"{folder_of(source)}/".startswith(folder_of(package) + "/"))


def _read(name: str, folder: str) -> Version | bool:
    """The present file of an own module. For any other, whether the client has it."""
    spec = _sources.find_in(name, [folder]) if folder else _sources.find(name)
    return _sources.read(name, spec) or spec is not None


def _is_being_imported(name: str) -> bool:
    return getattr(imports.names_of(name).get("__spec__"), "_initializing", False)


class Modules:
    # The questions about files.
    listing: Callable[..., Listing] = staticmethod(list_files)
    package: Callable[..., Package] = staticmethod(read_package)
    digests: Callable[..., object] = staticmethod(digests_in)

    def __init__(self, follows_saves: bool) -> None:
        self._first_epoch, self._follows_saves = imports.epoch(), follows_saves
        # The histories of the modules that only calls import, by name and folder.
        self._unimported: dict[tuple[str, str], list[tuple[int, Version]]] = {}
        self._data, self._saves = DataWatch(), Saves()
        self._own_imports = OwnImports()
        self.edits = self._data.edits  # a question too
        # A worker's import of these has made this executor, and so would that of each new worker.
        self._makers = [*filter(_is_being_imported, [*sys.modules])] if _session.to_parent else []

    def close(self) -> None:
        imports.file_watches -= {self, self._data}

    def answer(self, question: str, *args: Any) -> Any:
        """`question` names one of the methods below."""
        try:
            return getattr(self, question)(*args)
        except Exception as error:
            return ImportError(f"the client cannot send {args[0]}: {error}")

    def source(self, name: str, epoch: int | None, folder: str,
               is_reload: bool = False) -> Source | bool:
        """True for a module that is the host's affair, False for one that the client lacks.
        `folder` is where a call has made the worker look for it, or empty. A call that reloads a
        module asks for its present file."""
        if name in self._makers and _is_being_imported(name):
            raise ImportError("its import makes calls that import it again, in each new worker for "
                              "ever; move the use of the executor or actor into a function, "
                              'or below `if __name__ == "__main__":`')
        epoch = self._first_epoch if epoch is None else epoch
        imports.take_news()
        history = [(since, version) for since, version in imports.history.get(name, ())
                   if version.path.startswith(folder)]
        if is_reload and isinstance(version := _read(name, folder), Version):
            return version.source
        if history and history[0][0] <= epoch:
            return at_epoch(history, epoch).source
        if (name, folder) not in self._unimported or (self._follows_saves and not history):
            if isinstance(version := history[0][1] if history else _read(name, folder), bool):
                return version
            self._unimported.setdefault((name, folder), [(epoch, version)])
            imports.follow(self)
            mark = hash(version.text)
            if _first_sent.setdefault(version.path, mark) != mark and not notebook_shell():
                self._saves.warn(version, "was saved after earlier calls had imported it, and new "
                                 "workers run the new text; to keep one text, import the module in "
                                 "the script")
            return version.source
        return at_epoch(self._unimported[name, folder], epoch).source

    @property
    def due_s(self) -> float:
        return self._saves.due_s

    def look(self, is_in_doubt: bool, next_epoch: int, is_between_cells: bool) -> bool:
        """At the files of _unimported, as a _sources.FileWatch."""
        if not (is_in_doubt or self._saves.is_due(self._unimported)):
            return False
        has_taken = False
        for (name, folder), history in self._unimported.copy().items():
            _, last = history[-1]
            if (name in imports.history and not folder) or not last.is_saved():
                continue
            if not (self._follows_saves or is_between_cells):
                self._saves.warn_if_old(last)
            elif isinstance(version := _read(name, folder), Version):
                history.append((next_epoch, version))
                has_taken = True
        return has_taken

    def source_to_import(self, name: str, epoch: int | None, folder: str,
                         is_reload: bool) -> Source | bool:
        """Leaves out the bytes of a compiled module, which the host may have. A call from before
        a reload gets its older text without a warning."""
        if isinstance(source := self.source(name, epoch, folder, is_reload), bool):
            return source
        for history in imports.history.get(name), self._unimported.get((name, folder)):
            if history and history[-1][1].source is source and not source.problem:
                self._saves.warn_if_old(history[-1][1])
        return source if source.is_python else source._replace(text=b"")

    def changed(self, digests: Mapping[tuple[str, str], bytes],
                epoch: int) -> tuple[list[str], list[str]]:
        """Which of a worker's modules have another digest now, and the warnings about all."""
        names, warnings = [], list[str]()
        for (name, folder), known in digests.items():
            if isinstance(source := self.source(name, epoch, folder), Source):
                warnings += source.warnings
                if source.digest != known:
                    names.append(name)
        return names, warnings

    def is_imported(self, module: str) -> bool:
        """By the user's own code."""
        return module in self._own_imports.find()

    def watch(self, folder: str) -> int | None:
        """Returns the first serial number for edits(), or None if the files never change."""
        imports.follow(self._data)
        return self._data.add(folder)


class StoredModules(Modules):
    def __init__(self) -> None:
        super().__init__(follows_saves=False)
        self.epoch = 0
        self.imported: set[str] = set()
        self._history: dict[str, list[tuple[int, Source]]] = {}
        self._packages: dict[str, Package] = {}

    def add(self, sources: Mapping[str, Any], packages: Mapping[str, Package]) -> None:
        """Takes a batch's modules and files. An old store has only three fields of a Source."""
        if sources:
            self.epoch += 1
        for name, fields in sources.items():
            if (source := Source(*fields)).swaps:
                source = source._replace(warnings=(
                    f"the job was started with {name} patched in memory, and its other calls run "
                    "the stored text of the file; if that matters, choose another name for the "
                    "job",))
            self._history.setdefault(name, []).append((self.epoch, source))
        self._packages.update(packages)

    def source(self, name: str, epoch: int | None, folder: str, *_: object) -> Source | bool:
        history = [pair for pair in self._history.get(name, ()) if pair[1].path.startswith(folder)]
        return at_epoch(history, epoch or 0) if history else True

    def package(self, folder: str, *_: object) -> Package:
        return self._packages.get(folder) or Package(_NO_FILES, {})

    def listing(self, folder: str) -> Listing:
        return self.package(folder).listing

    def digests(self, folder: str, names: Iterable[str]) -> dict[str, bytes]:
        from hashlib import sha256
        contents = self.package(folder).contents
        return {name: sha256(contents[name]).digest() for name in names if name in contents}

    def is_imported(self, module: str) -> bool:
        return module in self.imported

    def watch(self, folder: str) -> None:
        return None
