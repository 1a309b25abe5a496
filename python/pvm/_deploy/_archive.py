# SPDX-License-Identifier: BSD-3-Clause
"""Packs this package, or the client's environment, into an archive for a host that lacks it.

An archive is a zlib stream. Each entry is a line of JSON, [kind, path, size or target], and then
a file's bytes. Its digest is the SHA-256 of the inflated stream, so times and owners do not count.
Only one folder's names at each depth are in memory. _cache.py is the other side.

The client caches a digest under the metadata of all files, by the rule for the files of a project
(src/batch/run/mirror/hashing.c), so that it need not read an unchanged environment again.
"""
import hashlib
import json
import os
import re
import stat
import struct
import sys
import sysconfig
import time
import zlib
from collections.abc import Callable, Iterator
from contextlib import suppress
from importlib.machinery import PathFinder
from itertools import chain
from typing import NamedTuple, TextIO

from .. import _core, errors
from .._base._locks import Lock
from . import _cache, _processors
from ._cache import DIGEST, END, FILE, FOLDER, LINK, PIECE_BYTES, PROGRAM

BYTES_MAX = 16 * 10**9
TICK_NS = 2 * 10**9  # of the coarsest file times; a second write within it may not move them
HERE = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
LIBRARIES, MODULES = "_runtime/lib", "_runtime/site-packages"  # of a copy that has travelled
# With the modules that they require. Not every installation has the metadata that would tell.
COMPANIONS: dict[str, list[str]] = {
    "joblib": [],
    "dask": ["click", "fsspec", "importlib_metadata", "locket", "packaging",
             "partd", "tlz", "toolz", "yaml", "zipp"]}


class Entry(NamedTuple):
    kind: int
    path: str
    value: int | str = 0
    source: str | bytes = b""  # a file, or the content
    facts: os.stat_result | None = None  # of that file


class Archive:
    def __init__(self, title: str, entries: Callable[[], Iterator[Entry]],
                 digest: str = "") -> None:
        """An archive that is passed on keeps its `digest`, though its scripts have been adapted."""
        self.title, self.entries, self._digest = title, entries, digest
        self._is_passed_on = bool(digest)
        self._lock = Lock()
        self.size = self.stamp = 0  # the stamp is of the sizes and times of an environment's code
        for entry in entries():
            self.size += entry.value if isinstance(entry.value, int) else 0
            if entry.path.startswith(("bin/", "lib")):
                facts = entry.path, entry.value, entry.facts.st_mtime_ns if entry.facts else 0
                self.stamp = zlib.crc32(ascii(facts).encode(), self.stamp)

    def is_unchanged(self) -> bool:
        now = Archive(self.title, self.entries)
        return (now.size, now.stamp) == (self.size, self.stamp)

    def _error_of_change(self) -> errors.Error:
        return errors.BadParam(f"{self.title} has changed meanwhile; make a new executor")

    def _stream(self) -> Iterator[bytes]:
        for entry in self.entries():
            yield json.dumps(entry[:3]).encode() + b"\n"
            if isinstance(entry.source, bytes):
                yield entry.source
                continue
            with open(entry.source, "rb") as file:
                yield from iter(lambda: file.read(PIECE_BYTES), b"")
                if file.tell() != entry.value:
                    raise self._error_of_change()

    def _metadata(self) -> str:
        """A hash that every later change of the archive alters. Empty if there can be none."""
        hashed, devices, settled_ns = hashlib.sha256(), set(), time.time_ns() - TICK_NS
        for *head, source, facts in self.entries():
            if facts:
                if facts.st_ctime_ns > settled_ns or not (facts.st_dev in devices or
                                                          _core.has_ctime(os.fsencode(source))):
                    return ""
                devices.add(facts.st_dev)
                head += facts.st_ino, facts.st_mtime_ns, facts.st_ctime_ns
            elif source:  # the small package, whose binaries are in memory anyway
                return ""
            hashed.update(ascii(head).encode())
        return hashed.hexdigest()

    def _open_cache(self) -> TextIO:
        """The file marks its directory as a copy, so that `pvm clean` removes it."""
        name = _cache.name_in_mirror(os.uname().nodename + self.title)[:_cache.NAME_DIGITS]
        folder = f"{_cache.choose(_cache.places(_core.places()), 0)}/{name}"
        os.makedirs(folder, 0o700, exist_ok=True)
        return open(f"{folder}/{_cache.USED}", "a+", encoding="latin-1")

    def digest(self, check: Callable[[], None] = lambda: None) -> str:
        """Reads all files, unless the digest is cached. An exception of `check` ends that."""
        with self._lock:
            if not self._digest and (metadata := self._metadata()):
                with suppress(OSError, _cache.Unfit), self._open_cache() as file:
                    file.seek(0)
                    if found := re.match(metadata + r" (\w{64})", file.read()):
                        self._digest = found[1]
            if not self._digest:
                digest = hashlib.sha256()
                for data in self._stream():
                    check()
                    digest.update(data)
                self._digest = digest.hexdigest()
                if metadata and metadata == self._metadata():
                    with suppress(OSError, _cache.Unfit), self._open_cache() as file:
                        file.truncate(0)
                        file.write(f"{metadata} {self._digest}")
            return self._digest

    def pieces(self) -> Iterator[bytes]:
        """Ends the stream only if it has had the archive's digest."""
        digest, deflater, piece = hashlib.sha256(), zlib.compressobj(1), bytearray()
        for data in self._stream():
            digest.update(data)
            piece += deflater.compress(data)
            if len(piece) >= PIECE_BYTES:
                yield bytes(piece)
                piece.clear()
        if not self._is_passed_on and digest.hexdigest() != self.digest():
            raise self._error_of_change()
        yield bytes(piece) + deflater.compress(b'[%d, "", 0]\n' % END) + deflater.flush()


def tree(root: str, base: str, is_left_out: Callable[[str], object], name: str = "",
         above: tuple[str, ...] = ()) -> Iterator[Entry]:
    """The file or folder `name` below the real path `root`, as it is to lie below `base`.

    A link stays one if it leads to another place of the tree. Otherwise its target travels.
    """
    source, path = f"{root}/{name}".rstrip("/"), f"{base}/{name}".strip("/")
    if is_left_out(name) or name.rpartition("/")[2] == "__pycache__":
        return
    facts = os.lstat(source)
    if stat.S_ISLNK(facts.st_mode):
        real = os.path.realpath(source)
        if not os.path.exists(real) or real in above:
            return
        if real.startswith(root + "/") and not is_left_out(real[len(root) + 1:]):
            yield Entry(LINK, path, os.path.relpath(real, os.path.dirname(source)))
            return
        facts = os.stat(real)
    if stat.S_ISREG(facts.st_mode):
        yield Entry(PROGRAM if facts.st_mode & 0o100 else FILE, path, facts.st_size, source, facts)
    elif stat.S_ISDIR(facts.st_mode):
        if path:
            yield Entry(FOLDER, path)
        above += os.path.realpath(source),
        for inner in sorted(os.listdir(source)):
            yield from tree(root, base, is_left_out, f"{name}/{inner}".lstrip("/"), above)


# ---- this package ----

def stripped(source: str) -> bytes:
    """An ELF file without what the loader does not map: symbols and debugging information."""
    with open(source, "rb") as file:
        data = bytearray(file.read())
    if data.startswith(b"\x7fELF"):
        order = ">" if data[5] == 2 else "<"  # EI_DATA
        word = "Q" if data[4] == 2 else "I"  # EI_CLASS
        header = struct.Struct(f"{order}24x3{word}I6H")
        entry, table, _, flags, own, step, count, *_ = header.unpack_from(data)
        segments = (struct.unpack_from(f"{order}5{word}", data, table + step * number)
                    for number in range(count))
        del data[max(segment[1] + segment[4] for segment in segments):]
        data[24:header.size] = header.pack(entry, table, 0, flags, own, step, count, 0, 0, 0)[24:]
    return bytes(data)


def _stripped_entry(path: str, source: str) -> Entry:
    return Entry(PROGRAM, path, len(data := stripped(source)), data)


def binaries() -> list[Entry]:
    """The extension, and the libraries of PVM where its run path finds them."""
    loaded = os.path.dirname(_core.library_path())
    entries = [_stripped_entry("pvm/" + os.path.basename(_core.__file__), _core.__file__)]
    suffix = ".3.dylib" if sys.platform == "darwin" else ".so.3"
    for name in "libgpvm3" + suffix, "libpvm3" + suffix:
        paths = [f"{folder}/{name}" for folder in (f"{HERE}/{LIBRARIES}", loaded)]
        entries.append(_stripped_entry(f"pvm/{LIBRARIES}/{name}",
                                       next(filter(os.path.exists, paths), paths[1])))
    return entries


def _foreign_binaries(processor: str) -> list[Entry]:
    extension = _processors.extension(processor)
    return [_stripped_entry("pvm/_core.abi3.so", extension),
            *(_stripped_entry(f"pvm/{LIBRARIES}/{name}", f"{os.path.dirname(extension)}/{name}")
              for name in ("libgpvm3.so.3", "libpvm3.so.3"))]


def _module(name: str) -> Iterator[Entry]:
    if (spec := PathFinder.find_spec(name)) and spec.origin and os.path.isfile(spec.origin):
        place = os.path.dirname(spec.origin) if spec.submodule_search_locations else spec.origin
        yield from tree(os.path.realpath(place), f"pvm/{MODULES}/{os.path.basename(place)}",
                        re.compile(r"(.*/)?tests?(/.*)?").fullmatch)


def companions() -> list[str]:
    """The modules that calls of joblib and dask need, if this process or its client uses those."""
    return sorted({name for user, names in COMPANIONS.items() for name in (user, *names)
                   if user in sys.modules or os.path.isdir(f"{HERE}/{MODULES}/{user}")})


def package(modules: list[str], processor: str = "") -> Archive:
    """With cloudpickle and `modules`. The same whether or not this copy has travelled itself."""
    compiled = _foreign_binaries(processor) if processor else binaries()
    folders = [Entry(FOLDER, "pvm/" + name) for name in ("_runtime", LIBRARIES, MODULES)]
    is_other = re.compile(r"_runtime|.*\.(so|so\.p|pyi|build)").fullmatch
    return Archive("the package pvm", lambda: chain(
        tree(os.path.realpath(HERE), "pvm", is_other), folders, compiled,
        chain.from_iterable(map(_module, ["cloudpickle", *modules]))))


# ---- the environment ----

def interpreter_mark() -> str:
    """The name of a file in each copy that has this interpreter."""
    return f".pvm-python{zlib.crc32(sys.version.encode()):08x}"


def digest_of_copy(folder: str) -> str:
    """Empty unless the folder has travelled."""
    with suppress(FileNotFoundError), open(f"{folder}/{DIGEST}", "rb") as file:
        return file.read().decode()
    return ""


def _environment_at(prefix: str) -> Iterator[Entry]:
    is_venv = os.path.isfile(prefix + "/pyvenv.cfg")
    interpreters = r"bin/(python[\d.]*t?|\U0001d70bthon)"  # Python 3.14 also spells it with pi
    left_out = rf"pyvenv\.cfg|{interpreters}" if is_venv else (
        r"(pkgs|envs|conda-bld)(/.*)?|var/cache/fontconfig/.*")
    yield Entry(FILE, ".pvm-format2")  # so no copy of an earlier release has the same digest
    if not is_venv:
        yield Entry(FILE, interpreter_mark())
    yield from tree(os.path.realpath(prefix), "", re.compile(left_out + r"|\.pvm-\w+").fullmatch)


class Mark(NamedTuple):
    """Tells whether a host sees the client's very environment, or an unchanged image of it."""

    prefix: str
    packages: str
    identity: list[int]
    stamp: int

    def is_here(self) -> bool:
        with suppress(OSError):
            return (_identity(self.packages) == self.identity and
                    os.access(self.prefix + "/bin/python", os.X_OK) and
                    Archive("", lambda: _environment_at(self.prefix)).stamp == self.stamp)
        return False


def _identity(folder: str) -> list[int]:
    facts = os.stat(folder)
    return [facts.st_ino, facts.st_ctime_ns]


class Environment(Archive):
    """This interpreter's venv, without the interpreter, or its whole conda environment.

    A job's leader gives the `mark` of its client.
    """

    def __init__(self, mark: Mark | None = None) -> None:
        title, self.venv = f"the environment {sys.prefix}", ""
        if os.path.isfile(sys.prefix + "/pyvenv.cfg"):
            with open(sys.prefix + "/pyvenv.cfg", "rb") as file:
                has_system = re.search(rb"(?mi)^include-system-site-packages *= *true", file.read())
            self.venv = f"include-system-site-packages = {'true' if has_system else 'false'}"
        elif not os.path.isdir(sys.prefix + "/conda-meta"):
            raise errors.BadParam(
                f"ship=True sends a venv or a conda environment, and {sys.executable} is in none; "
                "make one by `python3 -m venv`, or install the packages on the hosts", "Executor")
        super().__init__(title, lambda: _environment_at(sys.prefix), digest_of_copy(sys.prefix))
        if self.size > BYTES_MAX:
            raise errors.BadParam(
                f"{title} has {self.size / 10**9:.1f} GB, and ship=True sends at most "
                f"{BYTES_MAX // 10**9}; make a smaller one, or install it on the hosts", "Executor")
        packages = sysconfig.get_path("purelib")
        self.mark = mark or Mark(sys.prefix, packages, _identity(packages), self.stamp)
        self._packages, self._identity = packages, _identity(packages)

    def has_changed(self) -> bool:
        """True if packages may have been installed or removed since the last call."""
        with suppress(OSError):  # an installer is at work, and the next look tells
            before, self._identity = self._identity, _identity(self._packages)
            return before != self._identity
        return False
