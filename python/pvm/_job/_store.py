# SPDX-License-Identifier: BSD-3-Clause
"""Where a job is kept: two lists of pages that only grow, in the mailboxes or in a folder.

CALLS has a Batch for each map() or submit(), RESULTS is the ledger. A page never changes, and two
writers never get the same page. If a batch or a result is there twice, the first one counts, but
a failure can be withdrawn. A Batch without items changes the needs of the one with its `first`.

A page is a pickle, its CRC-32 and a newline. Those of earlier releases end with the pickle's ".".

A job in the mailboxes also has two entries of doubles for `pvm runs`, which reads no pickle
(src/ui/console/commands/python_jobs.c). Each begins with the number of pages for which it holds.
"""
import os
import pickle
import re
import time
import zlib
from abc import ABC, abstractmethod
from collections import Counter, defaultdict, deque
from collections.abc import Iterator
from contextlib import suppress
from typing import Any, NamedTuple

from .. import _core, errors, lib, mailboxes, typed
from .._api import _protocol as p
from .._api._digest import digest
from .._api._pickling import PROTOCOL, Parts
from .._base import _lifetime
from .._pool._call import Options
from .._serialize._modules import Neighbours, Package
from .._serialize._sources import Source

CALLS, RESULTS = "calls", "results"
MAILBOX_MIB = 256  # half of what all mailboxes hold
SUMMARY, FETCHED = _lifetime.PREFIX + "summary.", _lifetime.PREFIX + "fetched."  # and its name
HOLDERS_NAMED_MAX = 5

# An item's number, whether it succeeded, the parts of its RESULT. None withdraws its failure.
Result = tuple[int, bool | None, Parts]


class Batch(NamedTuple):
    first: int  # the number of its first item in the job
    items: list[bytes]
    items_digest: bytes
    name: str
    function: bytes
    function_digest: bytes
    options: Options
    setup: p.Setup
    modules: dict[str, Source]  # those that differ from the batches before
    packages: dict[str, Package] = {}  # by their folders; an old store lacks this and the rest
    helpers: dict[str, bytes] = {}
    values: dict[str, bytes] = {}
    neighbours: dict[str, Neighbours] = {}  # only in the stores of earlier releases
    is_unordered: bool = False  # a later run finds it by its content, not by its place
    lineage: bytes = b""  # decides among those of equal content

    @property
    def content(self) -> bytes | None:
        """None if its place counts. Earlier releases have not marked the tasks of dask."""
        if not self.is_unordered and self.name != "batch_execute_tasks":
            return None
        return digest((self.items_digest, self.function_digest, self.helpers, self.values))


def enter(ledger: dict[int, Result], result: Result) -> None:
    number, succeeded, _ = result
    if succeeded is not None:
        ledger.setdefault(number, result)
    elif number in ledger and not ledger[number][1]:
        del ledger[number]


class Unclaimed:
    """The stored batches that a run of the script has not asked for yet."""

    def __init__(self) -> None:
        self.end = 0  # the number of the job's next item
        self._queues: dict[bytes | None, deque[Batch]] = defaultdict(deque)

    def add(self, batch: Batch) -> bool:
        """False if another writer has taken its numbers."""
        if batch.first != self.end:
            return False
        self.end += len(batch.items)
        self._queues[batch.content].append(batch)
        return True

    def claim(self, batch: Batch) -> Batch | None:
        """The one that stands for `batch`."""
        queue = self._queues.get(content := batch.content)
        found = None
        if queue:
            index = next((i for i, each in enumerate(queue) if each.lineage == batch.lineage), 0)
            found = queue[index]
            del queue[index]
        if not queue:
            self._queues.pop(content, None)
        return found


def _trailer(data: bytes | memoryview) -> bytes:
    return zlib.crc32(data).to_bytes(4, "big") + b"\n"


def _load(page: bytes) -> Any:
    if not page.endswith(pickle.STOP) and not page.endswith(_trailer(memoryview(page)[:-5])):
        raise ValueError("its checksum is wrong")
    return pickle.loads(page)


class Store(ABC):
    folder = ""

    def __init__(self, job: str) -> None:
        if not re.fullmatch(r"\w[\w.+=,@ -]{0,99}", job):
            raise errors.BadParam(f"{job!r} cannot name a job; use up to 100 letters, digits, "
                                  "'.', '_' and '-'", "Executor")
        self.job = job
        self.prefix = f"{_lifetime.JOBS}{job}."
        self.leader_entry = self.prefix + "leader"
        self.rewind()

    def rewind(self) -> None:
        self._next: Counter[str] = Counter()
        self._size_bytes = 0
        self.damaged: list[int] = []  # the pages of RESULTS that new_pages() gave as empty

    def tell(self, kind: str) -> int:
        """The number of the next page to read."""
        return self._next[kind]

    def seek(self, kind: str, number: int) -> None:
        self._next[kind] = number

    def new_pages(self, kind: str) -> Iterator[Any]:
        while (data := self._read(kind, self._next[kind])) is not None:
            try:
                page = _load(data)
            except Exception as error:
                if kind != RESULTS:
                    raise errors.Error(f"{self.name_damage(kind, self._next[kind])} ({error}); "
                                       f"{self.remedy()}") from None
                self.damaged.append(self._next[kind])
                page = []
            self._next[kind] += 1
            self._size_bytes += len(data)
            yield page

    def append(self, kind: str, page: object) -> bool:
        """True if no unread page came before it. new_pages() then skips this one."""
        data = pickle.dumps(page, PROTOCOL)
        data += _trailer(data)
        is_next = self._append(kind, data) == self._next[kind]
        if is_next:
            self._next[kind] += 1
            self._size_bytes += len(data)
        return is_next

    def leader(self) -> int:
        """The task that leads the job, or 0."""
        return int(_core.calls["leader_lock_holder"](self.leader_entry))

    def is_here(self) -> bool:
        """True if this virtual machine has the job. One in a folder may be led from another."""
        return bool(self.leader()) or (not self.folder and self._read(CALLS, 0) is not None)

    def claim(self) -> bool:
        """Makes this task the leader, unless a living one is. Earlier releases read the tid."""
        with typed.buffer_of(_core.dumps(lib.mytid())) as mid:
            return bool(_core.calls["leader_lock_claim"](self.leader_entry, mid))

    def note_end(self, total: int, done: int, failed: int) -> None:
        self._note(SUMMARY, total, done, failed, self._size_bytes, time.time())

    def note_fetched(self) -> None:
        """A client has got all results."""
        self._note(FETCHED)

    def _note(self, entry: str, *numbers: float) -> None:
        if not self.folder and (pages := self._next.total()):
            with suppress(errors.Error):
                mailboxes.mailbox.put(entry + self.job, typed.pack(*map(float, (pages, *numbers))),
                                      persistent=True)

    def name_damage(self, kind: str, number: int) -> str:
        return f"page {kind}.{number} of job {self.job!r} is damaged"

    def remedy(self) -> str:
        store = self.folder and f', store="{self.folder}"'
        return f'choose another name, or pvm.forget("{self.job}"{store})'

    @abstractmethod
    def _read(self, kind: str, index: int) -> bytes | None: ...

    @abstractmethod
    def _append(self, kind: str, data: bytes) -> int: ...

    @abstractmethod
    def remove(self) -> None:
        """Removes the results first: left without their calls, they would pass for a new job's."""


def _sizes_of_jobs() -> Counter[str]:
    """The bytes of each job in the mailboxes."""
    sizes = Counter[str]()
    for box in lib.getmboxinfo(_lifetime.JOBS):
        job, _, kind = box.mi_name.removeprefix(_lifetime.JOBS).rpartition(".")
        if box.mi_name.startswith(_lifetime.JOBS) and kind in (CALLS, RESULTS) and job[:1] != "#":
            with suppress(errors.NotFound):
                sizes[job] += sum(len(mailboxes.read(box.mi_name, i)) for i in box.mi_indices)
    return sizes


def _explain_full(job: str) -> str:
    others = [f"{name!r} ({size / 2**20:.1f} MiB)" for name, size in _sizes_of_jobs().most_common()
              if name != job]
    if not others:
        return "which are full (`pvm names` lists their entries);"
    if (more := len(others) - HOLDERS_NAMED_MAX) > 0:
        others[HOLDERS_NAMED_MAX:] = [f"and {more} more"]
    return f"where other jobs hold the room: {', '.join(others)}; use `pvm runs NAME remove`, or"


class MailboxStore(Store):
    def _read(self, kind: str, index: int) -> bytes | None:
        with suppress(errors.NotFound):
            return bytes(mailboxes.read(self.prefix + kind, index))
        return None

    def _append(self, kind: str, data: bytes) -> int:
        flags = lib.PvmMboxPersistent | lib.PvmMboxOverWritable | lib.PvmMboxMultiInstance
        cause = f"where it may have {MAILBOX_MIB} MiB;"
        if self._size_bytes + len(data) < MAILBOX_MIB << 20:
            with suppress(errors.NoMemory):
                return mailboxes.write(self.prefix + kind, data,
                                       flags | lib.PvmMboxDirectIndex(self._next[kind]))
            cause = _explain_full(self.job)
        raise errors.NoMemory(f"job {self.job!r} does not fit the mailboxes, {cause} give store=, "
                              "a directory that all hosts see", "putinfo")

    def remove(self) -> None:
        indices = {box.mi_name: box.mi_indices for box in lib.getmboxinfo(self.job)}
        for name in (self.prefix + RESULTS, self.prefix + CALLS, SUMMARY + self.job,
                     FETCHED + self.job):
            for index in reversed(indices.get(name, [])):
                with suppress(errors.NotFound):
                    lib.delinfo(name, index, 0)


def _link(draft: str, path: str) -> bool:
    """False if the name is taken. On NFS link() may fail although it was done, link(2)."""
    try:
        os.link(draft, path)
    except OSError as error:
        with suppress(OSError):
            if os.path.samefile(draft, path):
                return True
        if isinstance(error, FileExistsError):
            return False
        raise
    return True


class FolderStore(Store):
    """A page is on the disk before its name, and that before anybody hears of it."""

    def __init__(self, job: str, folder: str) -> None:
        super().__init__(job)
        self.folder = folder
        self._path = os.path.join(folder, job)

    def _read(self, kind: str, index: int) -> bytes | None:
        with suppress(FileNotFoundError, NotADirectoryError):
            os.close(os.open(self._path, os.O_RDONLY))  # makes NFS look for new names
            with open(f"{self._path}/{kind}.{index}", "rb") as file:
                return file.read()
        return None

    def _append(self, kind: str, data: bytes) -> int:
        draft, index = f"{self._path}/draft.{int.from_bytes(os.urandom(8))}", self._next[kind]
        try:
            os.makedirs(self._path, exist_ok=True)
            with open(draft, "wb") as file:
                file.write(data)
                file.flush()
                _core.calls["disk_sync"](file.fileno())
            while not _link(draft, f"{self._path}/{kind}.{index}"):
                index += 1
            # With the first page the folders that lead here may be new too.
            _core.calls["disk_sync_name" if index else "disk_sync_path"](draft)
            return index
        except OSError as error:
            raise errors.Error(f"job {self.job!r} cannot write to {self._path}: {error.strerror}; "
                               "fix that, and run the job again") from None
        finally:
            with suppress(OSError):
                os.unlink(draft)

    def remove(self) -> None:
        with suppress(FileNotFoundError):
            for name in sorted(os.listdir(self._path), reverse=True):
                if re.fullmatch(rf"({CALLS}|{RESULTS}|draft)\.\d+", name):
                    os.unlink(f"{self._path}/{name}")
            _core.calls["disk_sync_name"](f"{self._path}/{CALLS}.0")
            if not os.listdir(self._path):
                os.rmdir(self._path)


def open_store(job: str, folder: str | os.PathLike[str] | None) -> Store:
    if not folder:
        return MailboxStore(job)
    return FolderStore(job, os.path.abspath(os.path.expanduser(folder)))
