# SPDX-License-Identifier: BSD-3-Clause
"""Loads the extension on a host whose loader has refused it, because its C library is older.

The host's Python has its own C library, so no other can be sent. But PVM uses hardly anything that
glibc 2.17 lacks: most of the newer versions only tell that a function has moved. So the host loads
copies that do not ask for these versions, and the extension has the few functions that are new
(src/common/system/linux/old_libc/fallbacks.c).
"""
import glob
import os
import re
import struct
import sys
from collections.abc import Iterator
from importlib.machinery import PathFinder
from importlib.util import module_from_spec, spec_from_file_location

LIBRARIES = "_runtime/lib/libpvm3.so.3", "_runtime/lib/libgpvm3.so.3"
COPIES = "_runtime/for-old-libc"
SEAL = "pvm3/libpvm3seal.so"  # without it, messages have no direct routes
OLDEST_MINOR = 17
C23 = b"__isoc23_"  # before strtol and the like, which then read 0b101 too

# Of elf(5), with 64 bits.
LOAD, DYNAMIC = 1, 2
STRTAB, SYMTAB, RPATH, RUNPATH, VERSYM, VERNEED = 5, 6, 15, 29, 0x6ffffff0, 0x6ffffffe
RELOCATIONS = (7, 8), (23, 2)  # the tags of each table, and of its size
WEAK, UNVERSIONED = 2, 1


class _Library:
    def __init__(self, data: bytes) -> None:
        self.data = bytearray(data)
        table, step, count = struct.unpack_from("=32xQ14x2H", data)
        self._segments = [struct.unpack_from("=I4x2Q8xQ", data, table + step * number)
                          for number in range(count)]
        self._entries = {self._read("Q", at): at for kind, start, _, size in self._segments
                         if kind == DYNAMIC for at in range(start, start + size, 16)}

    def _read(self, form: str, at: int) -> int:
        return int(struct.unpack_from(form, self.data, at)[0])

    def _value(self, tag: int) -> int:
        return self._read("Q", self._entries[tag] + 8)

    def _table(self, tag: int) -> int:
        return next(int(start + self._value(tag) - address)
                    for kind, start, address, size in self._segments
                    if kind == LOAD and address <= self._value(tag) < address + size)

    def _text(self, at: int) -> bytes:
        start = self._table(STRTAB) + self._read("I", at)
        return bytes(self.data[start:self.data.index(0, start)])

    def _chain(self, at: int) -> Iterator[int]:
        """The needed files, or the versions of one."""
        yield at
        while step := self._read("I", at + 12):
            yield (at := at + step)

    def _weaken_versions(self) -> Iterator[int]:
        """Yields their indices."""
        for file in self._chain(self._table(VERNEED)):
            for at in self._chain(file + self._read("I", file + 8)):
                found = re.fullmatch(rb"GLIBC_2\.(\d+)", self._text(at + 8))
                if found and int(found[1]) > OLDEST_MINOR:
                    struct.pack_into("H", self.data, at + 4, WEAK)
                    yield self._read("H", at + 6)

    def _used_symbols(self) -> set[int]:
        return {self._read("Q", at + 8) >> 32 for tag, size in RELOCATIONS if tag in self._entries
                for at in range(self._table(tag), self._table(tag) + self._value(size), 24)}

    def drop_new_versions(self) -> None:
        if VERNEED not in self._entries:
            return
        dropped = set(self._weaken_versions())
        for number in self._used_symbols():
            version, name = self._table(VERSYM) + 2 * number, self._table(SYMTAB) + 24 * number
            if self._read("H", version) in dropped:
                struct.pack_into("H", self.data, version, UNVERSIONED)
            if self._text(name).startswith(C23):
                struct.pack_into("I", self.data, name, self._read("I", name) + len(C23))

    def prefer_run_path(self) -> None:
        """LD_LIBRARY_PATH leads to the unchanged libraries of the daemon."""
        if RUNPATH in self._entries:
            struct.pack_into("Q", self.data, self._entries[RUNPATH], RPATH)


def _make_copy(source: str, path: str) -> None:
    with open(source, "rb") as original:
        library = _Library(original.read())
    library.drop_new_versions()
    library.prefer_run_path()
    os.makedirs(os.path.dirname(path), 0o700, exist_ok=True)
    with open(draft := f"{path}.{os.urandom(8).hex()}", "wb") as file:
        file.write(library.data)
        file.flush()
        os.fsync(file.fileno())
    if os.path.exists(path):  # a host that shares the folder may be running it
        os.unlink(draft)
    else:
        os.rename(draft, path)


def _seal_files() -> dict[str, str]:
    """The module and its libraries came with the daemon (src/daemon/deploy/portable.h)."""
    for folder in os.environ.get("LD_LIBRARY_PATH", "").split(":"):
        if os.path.exists(f"{folder}/{SEAL}"):
            names = glob.glob("**/pvm*.so*", root_dir=folder, recursive=True)
            return {f"_runtime/lib/{name}": f"{folder}/{name}" for name in (*names, SEAL)}
    return {}


def load_core(package: str, refusal: ImportError) -> None:
    """Only a `package` that has travelled gets such copies. Any other counts as missing, so that a
    client sends its own."""
    found = PathFinder.find_spec("pvm._core", [package])
    if not (found and found.origin) or sys.maxsize < 2**32:
        raise refusal
    if not os.path.isdir(package + "/_runtime/site-packages"):
        raise ImportError("No module named 'pvm._core' for this computer's older C library; "
                          "install the package here", name="pvm") from refusal
    core = os.path.basename(found.origin)
    sources = {name: f"{package}/{name}" for name in (*LIBRARIES, core)} | _seal_files()
    for name, source in sources.items():
        if not os.path.exists(path := f"{package}/{COPIES}/{name}"):
            _make_copy(source, path)
    spec = spec_from_file_location(found.name, f"{package}/{COPIES}/{core}")
    assert spec and spec.loader
    flags = sys.getdlopenflags()
    sys.setdlopenflags(flags | os.RTLD_GLOBAL)  # OpenSSL needs the new functions too
    try:
        spec.loader.exec_module(module := module_from_spec(spec))
    except ImportError as error:
        raise refusal from error
    finally:
        sys.setdlopenflags(flags)
    module.__file__ = found.origin  # that is passed on to further hosts
    sys.modules[found.name] = module
    setattr(sys.modules["pvm"], "_core", module)
