# SPDX-License-Identifier: BSD-3-Clause
"""Answers the questions of _importer.py: the user's own modules, and the files that go with them.

Modules answers from the client's imports and disk. StoredModules answers for a job's leader, from
what the client has put into the store.
"""
import os
import sys
from collections import deque
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from typing import Any, NamedTuple

from .._base import _session
from . import _sources
from ._data_watch import DataWatch, Files
from ._sources import Source, digest_of_file, imports

FILES_MAX = 10_000  # of a package
FILES_MIB = 32  # travel with a package, the smallest files first
NAMED_FILES = 3  # in a warning


class Listing(NamedTuple):
    """The files of a package: size and nanosecond of the last change for each relative path."""

    inode: int
    files: Files

    def vouches(self, folder: str, is_with_client: bool) -> set[str]:
        """The files of `folder` that need no digest. Hosts from one image have equal inodes, so
        only on the client's computer may a file be newer than the listing."""
        found = set()
        if os.path.isdir(folder) and os.stat(folder).st_ino == self.inode:
            for name, facts in self.files.items():
                with suppress(OSError):
                    status = os.stat(os.path.join(folder, name))
                    if ((status.st_size, status.st_mtime_ns) == facts or
                            is_with_client and status.st_mtime_ns >= facts[1]):
                        found.add(name)
        return found


class Package(NamedTuple):
    listing: Listing
    contents: dict[str, bytes]  # of the files that travel


class Neighbours(NamedTuple):
    """The data files in and below the folder of a single module. They do not travel: the folder
    may be a whole home, and what the module writes there must stay."""

    listing: Listing
    digests: dict[str, bytes]  # of the smallest files; the others count by their sizes


def list_files(folder: str) -> Listing:
    files: Files = {}
    waiting, seen = deque([""]), set[tuple[int, int]]()
    while waiting and len(files) + len(seen) < FILES_MAX:
        inner = waiting.popleft()
        with suppress(OSError), os.scandir(os.path.join(folder, inner)) as entries:
            for entry in entries:
                if entry.name.startswith(".") or entry.name == "__pycache__":
                    continue
                with suppress(OSError):
                    status = entry.stat()
                    if entry.is_file():
                        files[inner + entry.name] = status.st_size, status.st_mtime_ns
                    elif entry.is_dir() and (status.st_dev, status.st_ino) not in seen:
                        seen.add((status.st_dev, status.st_ino))
                        waiting.append(f"{inner}{entry.name}/")
    return Listing(os.stat(folder).st_ino if os.path.isdir(folder) else 0, files)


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


def may_read_neighbours(name: str, source: Source) -> bool:
    return (source.is_python and not source.is_package and "." not in name and
            b"__file__" in source.text)


def _list_data(folder: str) -> Listing:
    inode, files = list_files(folder)
    return Listing(inode, {name: facts for name, facts in files.items()
                           if not name.endswith((".py", ".pyc", ".ipynb"))})


def watch_data() -> DataWatch:
    return DataWatch(lambda folder: _list_data(folder).files)


def name_some(names: list[str]) -> str:
    rest = len(names) - NAMED_FILES
    return ", ".join(names[:NAMED_FILES]) + (f" and {rest:,} more" if rest > 0 else "")


def read_neighbours(folder: str) -> Neighbours:
    listing = _list_data(folder)
    return Neighbours(listing, {name: digest_of_file(os.path.join(folder, name))
                                for name in _smallest(listing)})


def other_neighbours(folder: str, clients: Neighbours, text: bytes) -> list[str]:
    """The files in which `folder` differs from the client's; first those that the module's `text`
    names."""
    equal = clients.listing.vouches(folder, False)

    def is_equal(name: str, size: int) -> bool:
        with suppress(OSError):
            path = os.path.join(folder, name)
            return name in equal or os.path.getsize(path) == size and (
                name not in clients.digests or clients.digests[name] == digest_of_file(path))
        return False

    def is_named(name: str) -> bool:
        return os.fsencode(os.path.basename(name)) in text

    names = [name for name, (size, _) in clients.listing.files.items() if not is_equal(name, size)]
    if clients.listing.inode:
        names += filter(is_named, _list_data(folder).files.keys() - clients.listing.files.keys())
    return sorted(names, key=lambda name: (not is_named(name), name))


def folder_of(source: Source) -> str:
    return source.path if source.is_namespace else os.path.dirname(source.path)


def is_apart(source: Source, package: Source | None) -> bool:
    """True unless its folder is inside that of its `package`."""
    return not (package and f"{folder_of(source)}/".startswith(folder_of(package) + "/"))


def _list_file(path: str) -> Files:
    """Each write moves the ctime, so the size adds nothing."""
    with suppress(OSError):
        return {path: (0, os.stat(path).st_ctime_ns)}
    return {}


def _is_being_imported(name: str) -> bool:
    return getattr(imports.names_of(name).get("__spec__"), "_initializing", False)


class Modules:
    def __init__(self) -> None:
        self._first_epoch = imports.epoch()
        # Those that only workers import, each with the last epoch for which it was read.
        self._unimported: dict[tuple[str, str], tuple[int, _sources.Version]] = {}
        self._data, self._texts = watch_data(), DataWatch(_list_file)
        # A worker's import of these has made this executor, and so would that of each new worker.
        self._makers = [*filter(_is_being_imported, [*sys.modules])] if _session.to_parent else []

    def answer(self, question: str, *args: Any) -> Any:
        """`question` names one of the methods below."""
        try:
            return getattr(self, question)(*args)
        except Exception as error:
            return ImportError(f"the client cannot send {args[0]}: {error}")

    def source(self, name: str, epoch: int | None, folder: str = "") -> Source | bool:
        """True for a module that is the host's affair, False for one that the client lacks.
        `folder` is where a call has made the worker look for it."""
        if name in self._makers and _is_being_imported(name):
            raise ImportError("its import makes calls that import it again, in each new worker for "
                              "ever; move the use of the executor or actor into a function, "
                              'or below `if __name__ == "__main__":`')
        epoch = self._first_epoch if epoch is None else epoch
        imports.take_news()
        history = [(since, version) for since, version in imports.history.get(name, ())
                   if version.path.startswith(folder)]
        if earlier := [version for since, version in history if since <= epoch]:
            return earlier[-1].source
        if self._unimported.get((name, folder), [-1])[0] < epoch:
            spec = _sources.find_in(name, [folder]) if folder else _sources.find(name)
            if not (version := history[0][1] if history else _sources.read(name, spec)):
                return spec is not None
            self._unimported[name, folder] = epoch, version
            self._texts.add(version.path)
            imports.follow(self._texts)
        return self._unimported[name, folder][1].source

    def brief_source(self, name: str, epoch: int | None, folder: str) -> Source | bool:
        """Leaves out the bytes of a compiled module, which the host may have."""
        source = self.source(name, epoch, folder)
        return source if isinstance(source, bool) or source.is_python else source._replace(text=b"")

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

    def listing(self, folder: str) -> Listing:
        return list_files(folder)

    def neighbours(self, folder: str) -> Neighbours:
        return read_neighbours(folder)

    def package(self, folder: str, names: list[str] | None = None) -> Package:
        return read_package(folder, names)

    def digests(self, folder: str, names: Iterable[str]) -> dict[str, bytes]:
        """Leaves out the files that it cannot judge."""
        return {name: digest_of_file(os.path.join(folder, name)) for name in names}

    def watch(self, folder: str) -> int | None:
        """Returns the first serial number for edits(), or None if the files never change."""
        imports.follow(self._data)
        return self._data.add(folder)

    def edits(self, folder: str, since: int) -> tuple[int, list[str]]:
        return self._data.edits(folder, since)


class StoredModules(Modules):
    def __init__(self) -> None:
        self.epoch = 0
        self._history: dict[str, list[tuple[int, Source]]] = {}
        self._packages: dict[str, Package] = {}
        self._neighbours: dict[str, Neighbours] = {}

    def add(self, sources: Mapping[str, Any], packages: Mapping[str, Package],
            neighbours: Mapping[str, Neighbours]) -> None:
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
        self._neighbours.update(neighbours)

    def source(self, name: str, epoch: int | None, folder: str = "") -> Source | bool:
        history = [pair for pair in self._history.get(name, ()) if pair[1].path.startswith(folder)]
        earlier = [pair for pair in history if pair[0] <= (epoch or 0)] or history[:1]
        return earlier[-1][1] if earlier else True

    def package(self, folder: str, names: list[str] | None = None) -> Package:
        return self._packages.get(folder) or Package(Listing(0, {}), {})

    def listing(self, folder: str) -> Listing:
        return self.package(folder).listing

    def digests(self, folder: str, names: Iterable[str]) -> dict[str, bytes]:
        from hashlib import sha256
        contents = self.package(folder).contents
        return {name: sha256(contents[name]).digest() for name in names if name in contents}

    def neighbours(self, folder: str) -> Neighbours:
        return self._neighbours.get(folder) or Neighbours(Listing(0, {}), {})

    def watch(self, folder: str) -> None:
        return None
