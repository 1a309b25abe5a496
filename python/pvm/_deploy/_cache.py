# SPDX-License-Identifier: BSD-3-Clause
"""A host's cache of archives (_archive.py): PLACE/python/NAME, beside the copies of the daemon.

The places and their rules are those of src/common/settings/places.h; the caller brings the rows.
An archive is unpacked in a folder new.*, which gets its name by one rename. A lock only spares a
second sender the work.

This file also runs as the text of `python3 -c` on a host that has neither the package nor its
extension. So it imports no other file, and cannot call the C code that has the same rules.
"""
import atexit
import base64
import errno
import fcntl
import filecmp
import glob
import hashlib
import io
import json
import mmap
import os
import re
import shutil
import stat
import sys
import tempfile
import time
import zlib
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from typing import Any, BinaryIO, NamedTuple

DAY_S = 86400
EXPIRY_S = 30 * DAY_S
KEPT_BYTES_MAX = 50 << 30  # as for mirrors: src/common/os/cache.h
STALL_S = 20  # a receiver waits so long for another receiver's copy that does not advance
NAME_DIGITS = 16  # of a digest, in the name of its folder
PIECE_BYTES = 256 * 1024
LINKED_BYTES_MIN = 1 << 20
USED, FILES, DIGEST = ".pvm-used", ".pvm-files", ".pvm-digest"
RECORD = ".pvm-record"  # its size and its owner: src/common/os/cache.h
LISTING = "entries"  # in a folder of _mirror.py: the digest, and the archive without the contents
# Begins the name of a folder that one process has for itself. Hosts may share files but no locks.
PRIVATE = f"pvm-package-{os.uname().nodename}."
PLACEHOLDER_BYTES = 255  # the room that conda leaves for a prefix in a binary file
PIECE_VARIABLE = "PVM_SHIPMENT_%d"
# In a copy of an environment, so that a worker's subprocesses get the client's modules. Python runs
# it behind those of editable installs.
START_FILE = "zz-pvm-worker.pth"
START_LINE = 'import os; exec(os.getenv("PVM_SUBPROCESS", ""), {})\n'
FOLDER, LINK, FILE, PROGRAM, END = range(5)  # the kinds of entries


class Unfit(Exception):
    """Another attempt would fail too. The text follows the host's name."""


class Full(Exception):
    """Writing has shown that a place has no room. Its arguments are the place and the reason."""


def kind(processor: str = "") -> str:
    """Equal on two hosts that can run each other's extensions, the C library's age apart."""
    library = "another C library than glibc"
    with suppress(ValueError, OSError):
        library = (os.confstr("CS_GNU_LIBC_VERSION") or "").partition(" ")[0] or library
    return (f"{os.uname().sysname} {processor or os.uname().machine} with {library}"
            f"{'' if sys.maxsize > 2**32 else ', 32 bits'}"
            f"{' and a free-threaded Python' if 't' in sys.abiflags else ''}")


def hold(folder: str) -> None:
    """Keeps an archive from expiring while this process lives. Accepts any other folder."""
    with suppress(OSError):
        used = os.open(f"{folder}/{USED}", os.O_RDWR)
        os.utime(used)
        fcntl.flock(used, fcntl.LOCK_SH | fcntl.LOCK_NB)


# ---- the folder ----

Rows = Sequence[Sequence[str]]  # of places.def


class Place(NamedTuple):
    path: str
    is_temporary: bool  # it lies where anybody can make names

    def check(self, name: str, makes: bool = False) -> str:
        """Goes down the levels to `name`, and returns its path. Raises OSError."""
        levels = [os.path.dirname(self.path), self.path]
        for part in name.split("/"):
            levels.append(f"{levels[-1]}/{part}")
        for level in levels:
            if makes and not os.path.lexists(level):
                with suppress(FileExistsError):
                    (os.mkdir if self.is_temporary else os.makedirs)(level, 0o700)
            facts = os.stat(level, follow_symlinks=not self.is_temporary and level in levels[:2])
            others = stat.S_IWOTH | (stat.S_IWGRP if facts.st_gid != facts.st_uid else 0)
            is_own = facts.st_uid == os.geteuid() and not stat.S_ISLNK(facts.st_mode)
            if not is_own or facts.st_mode & others:
                raise OSError(errno.EPERM, f"{level} is not yours alone")
        return levels[-1]

    def refusal(self, size: int) -> str:
        """Makes its folder `python`, and tries it."""
        try:
            cache = self.check("python", makes=True)
            with tempfile.TemporaryFile(dir=cache, prefix="new.", buffering=0) as file:
                file.write(b"\n")
            os.utime(cache)
            disk = os.statvfs(cache)
        except OSError as error:
            return str(error.strerror)
        if disk.f_flag & getattr(os, "ST_NOEXEC", 0):
            return "programs may not run there"
        has_room = not disk.f_blocks or disk.f_bavail * disk.f_frsize >= size
        return "" if has_room else f"it has no room for {size // 10**6 + 1:,} MB"


def places(rows: Rows) -> list[Place]:
    found: dict[str, Place] = {}
    for variable, otherwise, below in rows:
        if (top := os.environ.get(variable) or otherwise).startswith("/"):
            path = top.rstrip("/") + below.replace("$uid", str(os.geteuid()))
            found.setdefault(path, Place(path, bool(otherwise)))
    return list(found.values())


def choose(candidates: list[Place], size: int, full: Mapping[str, str] = {}) -> str:
    """The folder `python` of the first place that serves. `full` has reasons, by places."""
    refusals = []
    for place in candidates:
        if not (refusal := full.get(place.path) or place.refusal(size)):
            return place.path + "/python"
        refusals.append(f"{place.path}: {refusal}")
    raise Unfit(f"has no directory for Python's files ({'; '.join(refusals)}); repair one, or name "
                "another by XDG_CACHE_HOME there")


def choose_temporary(rows: Rows, size: int) -> str:
    return choose(sorted(places(rows), key=lambda place: not place.is_temporary), size)


def _remove_private(folder: str) -> None:
    """The file USED goes last, so that remove_deserted() can finish if this process is killed.
    multiprocessing often does that to a child that is ending."""
    for path in *glob.glob(glob.escape(folder) + "/*"), folder:
        shutil.rmtree(path, ignore_errors=True)


def remove_deserted(cache: str) -> None:
    """The private folders of this host's processes that were killed."""
    for folder in glob.glob(glob.escape(f"{cache}/{PRIVATE}") + "*"):
        with suppress(OSError):
            os.rmdir(folder)  # an empty one has no USED; a living owner makes it again
        with suppress(OSError), open(f"{folder}/{USED}", "r+b") as used:
            fcntl.flock(used, fcntl.LOCK_EX | fcntl.LOCK_NB)
            _remove_private(folder)


def private_folder(rows: Rows, size: int) -> str:
    """A new folder that lasts as long as this process, so a temporary place is best."""
    cache = choose_temporary(rows, size)
    remove_deserted(cache)
    folder, pid = tempfile.mkdtemp("", PRIVATE, cache), os.getpid()
    with suppress(OSError):  # where there are no locks, nobody else removes it
        fcntl.flock(os.open(f"{folder}/new", os.O_CREAT | os.O_RDWR, 0o600), fcntl.LOCK_SH)
        os.rename(f"{folder}/new", f"{folder}/{USED}")

    @atexit.register
    def remove() -> None:
        if os.getpid() == pid:
            _remove_private(folder)

    return folder


def _rename_to_draft(folder: str) -> str:
    os.rename(folder, draft := f"{os.path.dirname(folder)}/new.{os.urandom(8).hex()}")
    return draft


def _remove_folder(folder: str) -> None:
    """Renames the folder first, so that nobody finds a half-removed archive."""
    with suppress(OSError):
        shutil.rmtree(_rename_to_draft(folder))


def _try_lock(descriptor: int) -> bool:
    """Also true where the file system has no locks."""
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except OSError as error:
        return not isinstance(error, BlockingIOError)
    return True


def _remove_unused(folder: str, used_before: float) -> bool:
    with open(f"{folder}/{USED}", "r+b") as used:
        if not (os.fstat(used.fileno()).st_mtime < used_before and _try_lock(used.fileno())):
            return False
        draft = _rename_to_draft(folder)  # under the lock: src/common/os/cache.h
    shutil.rmtree(draft)  # NFS cannot remove a folder with an open file
    return True


def _copies_in(cache: str) -> list[str]:
    return glob.glob(glob.escape(cache) + "/" + "[0-9a-f]" * NAME_DIGITS)


def _make_room(cache: str, needed: int) -> None:
    """Removes the least recently used archives, until they take no more than stays free."""
    kept = []
    for folder in _copies_in(cache):
        with suppress(OSError, ValueError), open(f"{folder}/{RECORD}", "rb") as record:
            kept.append((os.stat(f"{folder}/{USED}").st_mtime, int(record.readline()), folder))
    disk, total = os.statvfs(cache), sum(size for _, size, _ in kept)
    free = disk.f_bavail * disk.f_frsize if disk.f_blocks else 2 * KEPT_BYTES_MAX
    limit = min(KEPT_BYTES_MAX, (free + total - needed) // 2)
    for used, size, folder in sorted(kept):
        if total > limit and _remove_unused(folder, used + 1):
            total -= size


def _remove_expired(cache: str) -> None:
    now = os.stat(cache).st_mtime  # by the file server's clock
    for name in os.listdir(cache):
        path = f"{cache}/{name}"
        with suppress(OSError):
            if name.startswith("new.") and now - os.stat(f"{path}/{USED}").st_mtime > DAY_S:
                _remove_folder(path)
            elif (name.endswith(".lock") and not os.path.getsize(path) and
                  now - os.stat(path).st_mtime > DAY_S):
                os.unlink(path)
            elif re.fullmatch("[0-9a-f]" * NAME_DIGITS, name):
                _remove_unused(path, now - EXPIRY_S)


def _is_whole(folder: str) -> bool:
    """A crash may have emptied files, or a cleaner of old ones removed them."""
    try:
        with open(f"{folder}/{FILES}", "rb") as lines:
            for path, size in map(json.loads, lines):
                if not path:
                    os.utime(f"{folder}/{USED}")
                    return True
                if os.stat(f"{folder}/{path}").st_size != size:
                    break
    except (FileNotFoundError, NotADirectoryError, ValueError):
        pass
    return False


def _whole_or_empty(place: Place, name: str) -> str:
    """Removes a copy that others could have changed."""
    try:
        folder = place.check("python/" + name)
    except OSError:
        _remove_folder(folder := f"{place.path}/python/{name}")
        if os.path.lexists(folder):
            raise Unfit(f"has a directory {folder} that is not yours alone; remove it") from None
    return folder if _is_whole(folder) else ""


@contextmanager
def _await_turn(folder: str) -> Iterator[Callable[[], None]]:
    """Waits while another copy of the archive advances. Gives a way to show progress."""
    with open(folder + ".lock", "ab") as lock:
        seen, deadline = 0, 0.0
        while not _try_lock(lock.fileno()):
            if seen != (seen := os.fstat(lock.fileno()).st_mtime_ns):
                deadline = time.monotonic() + STALL_S
            if time.monotonic() > deadline:
                break
            time.sleep(0.05)
        else:
            for name in os.listdir(cache := os.path.dirname(folder)):
                if name.startswith(_draft_prefix(folder)):  # of a receiver that was killed
                    _remove_folder(f"{cache}/{name}")
        yield lambda: os.utime(lock.fileno())


def _draft_prefix(folder: str) -> str:
    """Has the host's name, since hosts may share files but no locks."""
    return f"new.{os.path.basename(folder)}.{os.uname().nodename}."


# ---- unpacking ----

class _Inflated(io.RawIOBase):
    def __init__(self, pieces: Iterable[bytes], on_piece: Callable[[], None]) -> None:
        self._pieces, self._on_piece = iter(pieces), on_piece
        self._inflater = zlib.decompressobj()

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        data = self._inflater.decompress(self._inflater.unconsumed_tail, len(buffer))
        while not data:
            if (piece := next(self._pieces, None)) is None:
                raise EOFError("the shipment ends too early")
            self._on_piece()
            data = self._inflater.decompress(piece, len(buffer))
        buffer[:len(data)] = data
        return len(data)


class _Move:
    """Writes the folder of the copy where files name the sender's, as conda does when it
    installs."""

    def __init__(self, prefix: str, folder: str) -> None:
        self.old, self._new = os.fsencode(prefix), os.fsencode(folder)
        is_short = prefix.count("/") == 1  # so it may well mean something else
        self._pattern = re.compile(
            rb"%s(?:(?<![\w.-]%s)|(?<=-[BIL]%s))" % ((re.escape(self.old),) * 3) +
            (rb"(?=/(?:bin|etc|include|lib|share|ssl))" if is_short else rb"(?![\w.+@-])"))

    def _moved(self, data: Any) -> tuple[bytes, int]:
        return self._pattern.subn(lambda _: self._new, data)

    def _in_binary(self, data: mmap.mmap) -> None:
        """Only in strings behind which conda has left room."""
        end = 0
        while (found := self._pattern.search(data, end)) and (
                end := data.find(b"\0", start := found.start())) > 0:
            text, count = self._moved(data[start:end])
            room = count * (PLACEHOLDER_BYTES - len(self.old))
            if room > 0 and data[end:end + room + 1] == bytes(room + 1):
                if len(self._new) > PLACEHOLDER_BYTES:
                    raise Unfit(f"has too long a path for conda, {os.fsdecode(self._new)}; name a "
                                "shorter one by XDG_CACHE_HOME there")
                data[start:end + room] = text.ljust(end + room - start, b"\0")

    def apply(self, file: BinaryIO) -> None:
        file.flush()
        with mmap.mmap(file.fileno(), 0) as data:
            if data.find(b"\0") >= 0:
                return None if sys.platform == "darwin" else self._in_binary(data)  # it is signed
            text = self._moved(data)[0]
        file.seek(0)
        file.write(text)
        file.truncate()


def _write(path: str, mode: int, stream: BinaryIO, size: int, move: _Move | None) -> int:
    """Returns the file's size."""
    has_prefix, tail = False, b""
    with open(os.open(path, os.O_RDWR | os.O_CREAT | os.O_EXCL, mode), "wb") as file:
        for done in range(0, size, PIECE_BYTES):
            file.write(data := stream.read(min(size - done, PIECE_BYTES)))
            if move and not has_prefix:
                has_prefix, tail = move.old in tail + data, data[-len(move.old):]
        if move and has_prefix:
            move.apply(file)
        return file.tell()


def name_in_mirror(path: str) -> str:
    return hashlib.sha256(os.fsencode(path)).hexdigest()[:24]


def _take(path: str, mode: int, source: str, size: int, move: _Move | None, twin: str = "") -> int:
    """As _write(), from a mirror's file. That is read-only, so it only gets a further name if it is
    compiled or large; any other may be a template, whose copies must be writable. These are linked
    to their `twin` in an earlier copy instead, if that has the same bytes."""
    may_link = size >= LINKED_BYTES_MIN or re.search(r"\.(pyc|a|dylib|so[.\d]*)$", path)
    with open(source, "rb") as file:
        if (facts := os.fstat(file.fileno())).st_size != size:
            raise FileNotFoundError(source)
        with suppress(OSError), mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as data:
            if may_link and not (facts.st_mode & 0o222 or move and data.find(move.old) >= 0):
                os.link(os.path.realpath(source), path)
                return size
        with suppress(OSError):
            if os.lstat(twin).st_mode == stat.S_IFREG | mode and filecmp.cmp(source, twin, False):
                os.link(twin, path)
                return size
        return _write(path, mode, file, size, move)


def _latest_copy(cache: str, prefix: str) -> str:
    """The last one that was made of the sender's folder `prefix`, or ""."""
    copies = [(0.0, "")]
    for folder in _copies_in(cache):
        with suppress(OSError), open(f"{folder}/{RECORD}", "rb") as record:
            if record.read().partition(b"\n")[2] == os.fsencode(prefix):
                copies.append((os.fstat(record.fileno()).st_mtime, folder))
    return max(copies)[1]


def _unpack(stream: BinaryIO, mirror: str, draft: str, move: _Move | None, movable: str,
            earlier: str) -> None:
    """The contents are in the folder `mirror`, or else in the stream. `move` is for the paths that
    begin with `movable`. Unchanged files are shared with the copy `earlier`, if there is one."""
    with open(f"{draft}/{FILES}", "w", encoding="ascii") as files:
        for sort, path, value in map(json.loads, stream):
            if sort == END:
                break
            if sort == FOLDER:
                os.mkdir(f"{draft}/{path}", 0o700)
            elif sort == LINK:
                os.symlink(value, f"{draft}/{path}")
            else:
                target, mode = f"{draft}/{path}", 0o700 if sort == PROGRAM else 0o600
                its_move = move if path.startswith(movable) else None
                size = (_take(target, mode, f"{mirror}/{name_in_mirror(path)}", value, its_move,
                              earlier and f"{earlier}/{path}")
                        if mirror and value else _write(target, mode, stream, value, its_move))
                print(json.dumps([path, size]), file=files)
        print(json.dumps(["", 0]), file=files)


def _interpreter() -> str:
    return os.path.realpath(sys.executable)


def _write_text(path: str, text: str) -> None:
    with suppress(FileNotFoundError):
        os.unlink(path)  # it may be a mirror's file
    with open(path, "wb") as file:
        file.write(os.fsencode(text))


def _sync_tree(folder: str, early: int) -> None:
    """A power cut can leave a file with its size, but with zeros (docs/dev/disk.md). `early` was
    opened before the writing, so syncfs reports every loss, but those of other accounts too."""
    with suppress(ImportError, AttributeError):
        import ctypes
        if ctypes.CDLL(None).syncfs(early) == 0:
            return
    for parent, _, names in os.walk(folder):
        for name in names:
            if not os.path.islink(path := os.path.join(parent, name)):
                with open(path, "rb") as file:
                    os.fsync(file.fileno())


def _make_venv(draft: str, setting: str) -> None:
    _write_text(draft + "/pyvenv.cfg",
                f"home = {os.path.dirname(_interpreter())}\n{setting}\n")
    for name in "python", "python3", "python%d.%d" % sys.version_info[:2]:
        os.symlink(_interpreter(), f"{draft}/bin/{name}")


class Wanted:
    """`where` is the JSON of the rows, and of the `full` of choose(). `prefix` is the sender's
    folder of an environment, and `venv` a line for its pyvenv.cfg. Hosts that share a cache have a
    copy of a venv for each of their interpreters."""

    def __init__(self, where: str, digest: str, size: int, prefix: str = "",
                 venv: str = "") -> None:
        self._digest, self._size, self._prefix, self._venv = digest, size, prefix, venv
        rows, full = json.loads(where)
        if venv:
            digest = hashlib.sha256(os.fsencode(digest + venv + _interpreter())).hexdigest()
        self.folder, name = "", digest[:NAME_DIGITS]
        for place in places(rows):
            with suppress(OSError):
                cache = place.check("python")
                if not self.folder and os.path.lexists(f"{cache}/{name}"):
                    self.folder = _whole_or_empty(place, name)
                os.utime(cache)
                _remove_expired(cache)
        self.is_there = bool(self.folder)
        for place in [] if self.is_there else places(rows):
            with suppress(OSError):
                _make_room(place.check("python"), size)
        self.folder = self.folder or f"{choose(places(rows), size, full)}/{name}"

    def store(self, pieces: Iterable[bytes]) -> None:
        """Reads no piece if another sender has brought the archive meanwhile."""
        try:
            with _await_turn(self.folder) as show_progress:
                if not _is_whole(self.folder):
                    self._receive(io.BufferedReader(_Inflated(pieces, show_progress), PIECE_BYTES))
        except ConnectionError:
            raise
        except OSError as error:
            raise Full(self.folder.rsplit("/", 2)[0], error.strerror or str(error)) from error

    def store_from(self, mirror: str) -> bool:
        """Takes a folder of _mirror.py. False if that has another version, or if room runs out."""
        with suppress(OSError), open(f"{mirror}/{LISTING}", "rb") as listing:
            is_wanted = listing.readline().decode().strip() == self._digest
            with _await_turn(self.folder):
                if is_wanted and not _is_whole(self.folder):
                    self._receive(listing, mirror)
        return _is_whole(self.folder)

    def _receive(self, stream: BinaryIO, mirror: str = "") -> None:
        draft = tempfile.mkdtemp("", _draft_prefix(self.folder), os.path.dirname(self.folder))
        early = os.open(draft, os.O_RDONLY)
        try:
            _write_text(f"{draft}/{USED}", "")  # first, since it marks the folder as PVM's
            move = _Move(self._prefix, self.folder) if self._prefix else None
            _unpack(stream, mirror, draft, move, "bin/" if self._venv else "",
                    _latest_copy(os.path.dirname(self.folder), self._prefix))
            _write_text(f"{draft}/{RECORD}", f"{self._size}\n{self._prefix}")
            _write_text(f"{draft}/{DIGEST}", self._digest)
            for folder in glob.glob(glob.escape(draft) + "/lib/python*/site-packages"):
                _write_text(f"{folder}/{START_FILE}", START_LINE)
            if self._venv:
                _make_venv(draft, self._venv)
            _sync_tree(draft, early)
            if os.path.exists(self.folder) and not _is_whole(self.folder):
                _remove_folder(self.folder)
            try:
                os.rename(draft, self.folder)
            except OSError:
                if not _is_whole(self.folder):
                    raise
        finally:
            os.close(early)
            shutil.rmtree(draft, ignore_errors=True)


def report(obtain: Callable[[], str]) -> None:
    """Prints the outcome for _installer.py: a folder or "" for none, a problem, a full place."""
    try:
        outcome: list[object] = [obtain(), "", {}]
    except Unfit as unfit:
        outcome = ["", str(unfit), {}]
    except Full as full:
        outcome = ["", "", {full.args[0]: full.args[1]}]
    print("pvm-shipment", json.dumps(outcome))


def _obtain_first(senders_kind: str, where: str, digest: str, size: str) -> str:
    """The first archive comes in variables, if at all, because this is no task yet."""
    if kind() != senders_kind:
        raise Unfit(f"is a {kind()}, and this package is for {senders_kind}; install the Python "
                    "package pvm there")
    wanted, pieces = Wanted(where, digest, int(size)), list[bytes]()
    while text := os.environ.get(PIECE_VARIABLE % len(pieces)):
        pieces.append(base64.b64decode(text))
    if pieces and not wanted.is_there:
        wanted.store(pieces)
    return wanted.folder if pieces or wanted.is_there else ""


if __name__ == "__main__":
    report(lambda: _obtain_first(*sys.argv[1:]))
