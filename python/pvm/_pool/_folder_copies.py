# SPDX-License-Identifier: BSD-3-Clause
"""Executor(copy_folder=True): the client of src/common/base/folder_service.h."""
import atexit
import os
import sys
from collections.abc import Iterable
from contextlib import suppress

from .. import errors, lib
from .._base import _session
from .._base._locks import Lock

# The failures of executors that have ended, until shutdown() raises them.
untold: dict[object, errors.Error] = {}


class FolderCopies:
    def __init__(self, folder: str) -> None:
        import subprocess
        daemon = _session.inquire("host", lib.tidtohost(lib.mytid()))[0]["program"]
        self._service = subprocess.Popen(
            [os.path.join(os.path.dirname(daemon), "pvm-run"), "--folder-service", ""], bufsize=0,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, cwd=folder)
        self._lock = Lock()
        self._unanswered_count = 0  # Ctrl-C may end the wait for an answer
        if problem := self._read():
            self._service.communicate()
            raise errors.Error(problem, "Executor")
        self.variable = b"PVMFOLDER=" + os.fsencode(self._read())

    def _read(self) -> str:
        assert self._service.stdout
        text = b""
        while (byte := self._service.stdout.read(1)) != b"\0":
            if not byte:
                return "the process that brings back the files of the copies has ended"
            text += byte
        return os.fsdecode(text)

    def _ask(self, verb: str, hosts: Iterable[str]) -> str:
        assert self._service.stdin
        problems = []
        with self._lock:
            with suppress(OSError, ValueError):  # it has left its last answer
                self._service.stdin.write(" ".join([verb, *hosts]).encode() + b"\0")
            self._unanswered_count += 1
            while self._unanswered_count:
                problems.append(self._read())
                self._unanswered_count -= 1
        return ". ".join(filter(None, problems))

    def sync(self, hosts: Iterable[str]) -> None:
        """`hosts` have finished calls since the last sync."""
        if problem := self._ask("sync", hosts):
            raise errors.Error(problem, "sync_folder")

    def end(self, hosts: Iterable[str]) -> None:
        if problem := self._ask("end", hosts):
            untold[self] = errors.Error(problem, "shutdown")
        self._service.communicate()


@atexit.register
def _fail_if_untold() -> None:
    """Python ignores an exception at its exit, but a script that has lost files must fail."""
    if untold:
        with suppress(OSError, ValueError):
            print(*(f"pvm: {error}" for error in untold.values()), sep="\n", file=sys.stderr)
            sys.stdout.flush()
        os._exit(1)


os.register_at_fork(after_in_child=untold.clear)
