# SPDX-License-Identifier: BSD-3-Clause
"""A host's cache of archives (_archive.py): CACHE/python/NAME, beside the copies of the daemon.

An archive is unpacked in a folder new.*, which gets its name by one rename. A lock only spares a
second sender the work. This file also runs as the text of `python3 -c`, so it imports no other.
"""
import base64
import fcntl
import hashlib
import io
import json
import os
import re
import shutil
import stat
import sys
import tempfile
import time
import zlib
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress
from typing import Any, BinaryIO

DAY_S = 86400
EXPIRY_S = 30 * DAY_S
STALL_S = 20  # for which another's copy may stand still while this one waits
PIECE_BYTES = 256 * 1024
USED, FILES, DIGEST = ".pvm-used", ".pvm-files", ".pvm-digest"
PIECE_VARIABLE = "PVM_SHIPMENT_%d"
FOLDER, LINK, FILE, PROGRAM, END = range(5)  # the kinds of entries


class Unfit(Exception):
    """Another attempt would fail too. The text follows the host's name."""


def kind() -> str:
    """Equal on two hosts that can run each other's extensions, the C library's age apart."""
    library = "another C library than glibc"
    with suppress(ValueError, OSError):
        library = (os.confstr("CS_GNU_LIBC_VERSION") or "").partition(" ")[0] or library
    return (f"{os.uname().sysname} {os.uname().machine} with {library}"
            f"{'' if sys.maxsize > 2**32 else ', 32 bits'}"
            f"{' and a free-threaded Python' if 't' in sys.abiflags else ''}")


def hold(folder: str) -> None:
    """Keeps an archive from expiring while this process lives. Accepts any other folder."""
    with suppress(OSError):
        used = os.open(f"{folder}/{USED}", os.O_RDWR)
        os.utime(used)
        fcntl.flock(used, fcntl.LOCK_SH | fcntl.LOCK_NB)


# ---- the folder ----

def _refusal(cache: str, is_home: bool) -> str:
    """Prepares the folder. Outside of the home anybody may have made its parent."""
    parent = os.path.dirname(cache)
    try:
        os.makedirs(parent, 0o700, exist_ok=True)
        facts = os.stat(parent, follow_symlinks=is_home)
        if facts.st_uid != os.geteuid() or not is_home and (
                not stat.S_ISDIR(facts.st_mode) or facts.st_mode & 0o22):
            return f"{parent} is not yours alone"
        for folder in cache, cache + "/python":
            os.makedirs(folder, 0o700, exist_ok=True)
        os.utime(cache + "/python")
        is_noexec = os.statvfs(cache + "/python").f_flag & getattr(os, "ST_NOEXEC", 0)
    except OSError as error:
        return str(error.strerror)
    return "programs may not run there" if is_noexec else ""


def _user_folder() -> str:
    """As the scripts of src/daemon/deploy/scripts.h do, which cannot ask libpvm3 for PVM_TMP
    either."""
    return f"{os.environ.get('PVM_TMP') or '/tmp'}/pvm-{os.geteuid()}"


def _choose() -> str:
    home, runtime = os.path.expanduser("~/.cache/pvm"), os.environ.get("XDG_RUNTIME_DIR")
    temporary = _user_folder() + "/agent"
    refusals = []
    for cache in home, *([runtime + "/pvm"] if runtime else []), temporary:
        if not (refusal := _refusal(cache, cache == home)):
            return os.path.abspath(cache + "/python")
        refusals.append(f"{cache}: {refusal}")
    raise Unfit(f"has no folder for Python's files ({'; '.join(refusals)}); repair one")


def _remove(folder: str) -> None:
    """Nobody sees a part of it under its name."""
    draft = f"{os.path.dirname(folder)}/new.{os.urandom(8).hex()}"
    with suppress(OSError):
        os.rename(folder, draft)
        shutil.rmtree(draft)


def _try_lock(descriptor: int) -> bool:
    """Also true where the file system has no locks."""
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except OSError as error:
        return not isinstance(error, BlockingIOError)
    return True


def _expire(cache: str) -> None:
    now = os.stat(cache).st_mtime  # by the file server's clock
    for name in os.listdir(cache):
        path = f"{cache}/{name}"
        with suppress(OSError):
            if name.startswith("new.") and now - os.stat(path).st_mtime > DAY_S:
                _remove(path)
            elif name.endswith(".lock") and now - os.stat(path).st_mtime > DAY_S:
                os.unlink(path)
            elif re.fullmatch("[0-9a-f]{16}", name):
                with open(f"{path}/{USED}", "r+b") as used:
                    is_unused = (now - os.fstat(used.fileno()).st_mtime > EXPIRY_S and
                                 _try_lock(used.fileno()))
                if is_unused:  # NFS cannot remove a folder with an open file
                    _remove(path)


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


@contextmanager
def _turn(folder: str) -> Iterator[Callable[[], None]]:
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
                    _remove(f"{cache}/{name}")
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


def _write(path: str, mode: int, stream: BinaryIO, size: int, move: tuple[bytes, bytes]) -> int:
    """Returns the file's size. In a short script it replaces move[0] by move[1]."""
    with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, mode), "wb") as file:
        for done in range(0, size, PIECE_BYTES):
            data = stream.read(min(size - done, PIECE_BYTES))
            is_script = move[0] and len(data) == size and data.startswith(b"#!")
            file.write(data.replace(*move) if is_script else data)
        return file.tell()


def _unpack(stream: BinaryIO, draft: str, prefix: str, folder: str) -> None:
    """The scripts in bin name `prefix`, and are to name `folder`."""
    move = os.fsencode(prefix and prefix + "/"), os.fsencode(folder + "/")
    with open(f"{draft}/{FILES}", "w", encoding="ascii") as files:
        for sort, path, value in map(json.loads, stream):
            if sort == END:
                break
            if sort == FOLDER:
                os.mkdir(f"{draft}/{path}", 0o700)
            elif sort == LINK:
                os.symlink(value, f"{draft}/{path}")
            else:
                size = _write(f"{draft}/{path}", 0o700 if sort == PROGRAM else 0o600, stream, value,
                              move if path.startswith("bin/") else (b"", b""))
                print(json.dumps([path, size]), file=files)
        print(json.dumps(["", 0]), file=files)


def _interpreter() -> str:
    return os.path.realpath(sys.executable)


def _note(path: str, text: str) -> None:
    with open(path, "wb") as file:
        file.write(os.fsencode(text))


def _make_venv(draft: str, setting: str) -> None:
    _note(draft + "/pyvenv.cfg", f"home = {os.path.dirname(_interpreter())}\n{setting}\n")
    for name in "python", "python3", "python%d.%d" % sys.version_info[:2]:
        os.symlink(_interpreter(), f"{draft}/bin/{name}")


class Wanted:
    """`prefix` is the sender's folder of an environment, and `venv` a line for its pyvenv.cfg.
    Hosts that share a cache have a copy of a venv for each of their interpreters."""

    def __init__(self, digest: str, size: int, prefix: str = "", venv: str = "") -> None:
        self._digest, self._size, self._prefix, self._venv = digest, size, prefix, venv
        cache = _choose()
        if venv:
            digest = hashlib.sha256(os.fsencode(digest + venv + _interpreter())).hexdigest()
        self.folder = f"{cache}/{digest[:16]}"
        self.is_there = _is_whole(self.folder)
        _expire(cache)

    def store(self, pieces: Iterable[bytes]) -> None:
        """Reads no piece if another sender has brought the archive meanwhile."""
        cache = os.path.dirname(self.folder)
        need = f"it needs {self._size // 10**6 + 1:,} MB, so make room there"
        try:
            with _turn(self.folder) as show_progress:
                if _is_whole(self.folder):
                    return
                if shutil.disk_usage(cache).free < self._size:
                    raise Unfit(f"has too little space in {cache}; {need}")
                self._receive(io.BufferedReader(_Inflated(pieces, show_progress), PIECE_BYTES))
        except ConnectionError:
            raise
        except OSError as error:
            raise Unfit(f"cannot write to {cache}: {error.strerror}; {need}") from error

    def _receive(self, stream: BinaryIO) -> None:
        draft = tempfile.mkdtemp("", _draft_prefix(self.folder), os.path.dirname(self.folder))
        try:
            _unpack(stream, draft, self._prefix, self.folder)
            _note(f"{draft}/{USED}", "")
            _note(f"{draft}/{DIGEST}", self._digest)
            if self._venv:
                _make_venv(draft, self._venv)
            if os.path.exists(self.folder) and not _is_whole(self.folder):
                _remove(self.folder)
            try:
                os.rename(draft, self.folder)
            except OSError:
                if not _is_whole(self.folder):
                    raise
        finally:
            shutil.rmtree(draft, ignore_errors=True)


def report(obtain: Callable[[], str]) -> None:
    """Prints the outcome for _installer.py: a folder, "" for none, or a problem."""
    try:
        print("pvm-shipment", json.dumps([obtain(), ""]))
    except Unfit as unfit:
        print("pvm-shipment", json.dumps(["", str(unfit)]))


def _obtain_first(senders_kind: str, digest: str, size: str) -> str:
    """The first archive comes in variables, if at all, because this is no task yet."""
    if kind() != senders_kind:
        raise Unfit(f"is a {kind()}, and this package is for {senders_kind}; install the Python "
                    "package pvm there")
    wanted, pieces = Wanted(digest, int(size)), list[bytes]()
    while text := os.environ.get(PIECE_VARIABLE % len(pieces)):
        pieces.append(base64.b64decode(text))
    if pieces and not wanted.is_there:
        wanted.store(pieces)
    return wanted.folder if pieces or wanted.is_there else ""


if __name__ == "__main__":
    report(lambda: _obtain_first(*sys.argv[1:]))
