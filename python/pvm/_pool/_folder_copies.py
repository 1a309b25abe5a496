# SPDX-License-Identifier: BSD-3-Clause
"""Executor(copy_folder=True): a child process holds the copies (run/controller/hold.h)."""
import atexit
import os
import socket
import subprocess
import sys
from contextlib import suppress

from .. import _core, errors, lib
from .._base import _host_marks, _session

_FAILURE = "not all files of copy_folder=True have come back; standard error says where they are"
failed: set["FolderCopies"] = set()  # until shutdown() raises that


class FolderCopies:
    """Gives each present host a copy, unless it shares the current folder."""

    def __init__(self) -> None:
        daemon = _session.inquire("host", lib.tidtohost(lib.mytid()))[0]["program"]
        self._socket, theirs = socket.socketpair()
        self._socket.setblocking(True)  # despite socket.setdefaulttimeout()
        with theirs:
            self._holder = subprocess.Popen(
                [os.path.dirname(daemon) + "/pvm-run", "--hold", "-S",
                 ",".join(row.hi_name for row in _host_marks.usable())],
                stdin=theirs.fileno(), stdout=theirs.fileno())
        words = os.fsdecode(self._socket.makefile("rb").read()).split("\x1f")
        self.folders = dict(zip(words[1::2], words[2::2]))  # by host
        if not self.folders:
            self._socket.close()
            self._holder.wait()
            raise errors.Error("a host gets no copy of this folder; standard error has the cause",
                               "Executor")
        _session.folder_copies.add(self)

    def close(self) -> None:
        """Brings the changes back."""
        _session.folder_copies.remove(self)
        with self._socket, suppress(OSError):
            self._socket.shutdown(socket.SHUT_WR)  # a forked child may have the socket too
        if self._holder.wait():
            failed.add(self)

    def check(self) -> None:
        if self in failed:
            failed.remove(self)
            raise errors.Error(_FAILURE, "Executor")


@atexit.register
def _exit_if_failed() -> None:
    """Python ignores an exception at its exit, but a script that has lost files must fail."""
    if failed:
        _core.fail_at_exit()
        print("pvm:", _FAILURE, file=sys.stderr)


os.register_at_fork(after_in_child=failed.clear)
