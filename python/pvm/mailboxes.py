# SPDX-License-Identifier: BSD-3-Clause
"""Mailboxes: a dict that all tasks share, and that survives the loss of any host."""
import time
from collections.abc import Iterator, MutableMapping
from contextlib import suppress
from functools import partial
from typing import Any

from . import _core, errors, lib, typed
from ._base import _lifetime, _session

MIB = 1 << 20
ENTRY_MIB = 256


def write(name: str, obj: object, flags: int) -> int:
    content: Any = obj if isinstance(obj, typed.Packed) else _core.dumps(obj)
    if isinstance(content, tuple) and (size_mib := sum(map(len, content)) / MIB) >= ENTRY_MIB:
        raise errors.NoMemory(f"a mailbox entry may have {ENTRY_MIB} MiB, this has {size_mib:.1f}; "
                              "put a file name there", "putinfo")
    with typed.buffer_of(content) as mid:
        return lib.putinfo(name, mid, flags)


def read(name: str, index: int = 0, flags: int = 0) -> Any:
    with _session.reading(0):
        try:
            lib.recvinfo(name, index, flags)
        except errors.NotFound:
            raise errors.NotFound(f"the mailbox has no entry {name!r}", "recvinfo") from None
        message = _core.take()
    return message if message._mid else message.obj


class Mailbox(MutableMapping[str, Any]):
    """An entry ends with the task that put it, unless it is persistent. Any task may replace it.

    An entry that was packed by type is returned as a Message.

    >>> mailbox["port"] = 8080
    >>> mailbox.wait("port"), mailbox.pop("port"), "port" in mailbox
    (8080, 8080, False)
    """

    def put(self, name: str, obj: object, persistent: bool = False) -> None:
        write(name, obj, lib.PvmMboxOverWritable | (lib.PvmMboxPersistent if persistent else 0))

    def wait(self, name: str, timeout: float | None = None) -> Any:
        """Returns the entry as soon as it exists."""
        if timeout is None:
            return _session.interruptibly(partial(read, name, 0, lib.PvmMboxWaitForInfo))
        began = time.monotonic()
        while True:  # the library's wait has no time limit
            with suppress(errors.NotFound):
                return read(name)
            waited_s = time.monotonic() - began
            if waited_s >= timeout:
                raise TimeoutError(f"the mailbox got no entry {name!r} within {timeout} s")
            time.sleep(min(0.001 + waited_s / 4, 0.25, timeout - waited_s))

    def pop(self, name: str, /, *default: Any) -> Any:
        """Takes the entry in one step: of several tasks, only one gets it."""
        try:
            return read(name, 0, lib.PvmMboxReadAndDelete)
        except errors.NotFound:
            if default:
                return default[0]
            raise

    def __getitem__(self, name: str) -> Any:
        return read(name)

    def __setitem__(self, name: str, obj: object) -> None:
        self.put(name, obj)

    def __delitem__(self, name: str) -> None:
        lib.delinfo(name, 0, 0)

    def __iter__(self) -> Iterator[str]:
        return (box.mi_name for box in lib.getmboxinfo(None)
                if 0 in box.mi_indices and not box.mi_name.startswith(("###", _lifetime.PREFIX)))

    def __len__(self) -> int:
        return sum(1 for _ in self)


mailbox = Mailbox()
