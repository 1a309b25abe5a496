# SPDX-License-Identifier: BSD-3-Clause
"""The client of src/common/base/folder_service.h.

An executor starts a service. Actors and spawned tasks that begin beside that executor use it too,
and it ends with the last of its users. Any thread may call.
"""
import atexit
import os
import socket
import subprocess
import sys
from collections import defaultdict
from collections.abc import Iterable
from contextlib import suppress
from fnmatch import fnmatchcase
from typing import NamedTuple

from .. import _core, errors, lib
from . import _folder, _launch, _lifetime, _session
from ._locks import RLock

# The codes of an answer.
FAILURE, VALUE, HOST, BARE, UNFIT, VERDICT, BACK, OPEN, CLASH, HINT = list("EVHAITBOCN")
Answer = defaultdict[str, list[str]]  # the texts for each code
Files = list[tuple[str, str]]  # host and name; the user's own folder has the host ""

_ENDED = ("the process that moves the files of the copies has ended; `pvm clean --dry-run` lists "
          "the copies that are left")
_TOO_OLD = "the running daemon is too old for a copy of the directory; end it by `pvm halt`"

_services: list["Service"] = []
untold: dict[object, str] = {}  # the failures at the ends of users, until shutdown() raises them


def pairs(answer: Answer, code: str) -> Files:
    return [(host, rest) for host, _, rest in (text.partition("\x1f") for text in answer[code])]


def _problems(answer: Answer) -> list[str]:
    return [*answer[FAILURE], *(text for _, text in pairs(answer, UNFIT)), *answer[VERDICT]]


def check(answer: Answer, call: str) -> None:
    if problems := _problems(answer):
        raise errors.Error("\n".join(problems), call)


def program() -> str:
    """The daemon may be older than the library, and a package that has travelled has none."""
    daemon = _session.inquire("host", lib.tidtohost(lib.mytid()))[0]["program"]
    return _launch.own_program("pvm-run") or f"{os.path.dirname(daemon)}/pvm-run"


class Options(NamedTuple):
    """The user's."""

    folder: str
    is_copy: bool = False  # or else hosts get bare copies
    same_path: bool = False
    read_only: tuple[str, ...] = ()
    per_host: tuple[str, ...] = ()
    software: str = ""

    def words(self) -> list[str]:
        script = getattr(sys.modules["__main__"], "__file__", None)
        runs = [sys.executable, os.path.realpath(sys.executable), *filter(None, [script])]
        return ["--calls", *([] if self.is_copy else ["--named-only"]),
                *(["--same-path"] if self.same_path else []),
                *(word for path in self.read_only for word in ("--read-only", path)),
                *(word for pattern in self.per_host for word in ("--per-host", pattern)),
                "--software", self.software, *(word for path in runs for word in ("--runs", path))]


def is_waived(name: str, patterns: Iterable[str]) -> bool:
    """As per_host_matches() of src/batch/run/options/per_host.h: a directory stands for all in it,
    and a pattern without a slash matches at any depth."""
    parts = name.split("/")
    return any(fnmatchcase("/".join(parts[:index + 1]) if "/" in pattern else part, pattern)
               for pattern in (os.path.normpath(each) for each in patterns)
               for index, part in enumerate(parts))


class Service:
    def __init__(self, user: object, options: Options) -> None:
        self.folder, self.options = options.folder or "/", options
        self.users = [user]
        # The hosts whose loss would lose files: those with open files, and those with tasks.
        self.unfinished: set[str] = set()
        self.with_tasks: set[str] = set()
        self.tasks: list[int] = []  # of pvm.spawn()
        self.paths: dict[str, str] = {}  # of the folder, by host; empty for a host with wd=
        self.bare: set[str] = set()  # the hosts whose copies have begun empty
        self.lock = RLock()
        self._socket, theirs = socket.socketpair()
        self._socket.setblocking(True)  # despite socket.setdefaulttimeout()
        try:
            with theirs:
                self._process = subprocess.Popen(
                    [program(), "--folder-service", *options.words(), "--"],
                    stdin=theirs.fileno(), stdout=theirs.fileno(), cwd=self.folder)
        except OSError as error:
            self._socket.close()
            raise errors.Error(f"cannot start pvm-run in {self.folder}: {error}; it moves the "
                               "files of other hosts, and must be installed beside pvmd",
                               "Executor") from None
        try:
            check(answer := self._read(_TOO_OLD), "Executor")
        except BaseException:
            self._close()
            raise
        self.variable: bytes = os.fsencode(f"{_folder.VARIABLE}={answer[VALUE][0]}")
        _services.append(self)

    def _read(self, if_ended: str) -> Answer:
        answer, data = Answer(list), b"\0"
        with suppress(OSError):
            while not data.endswith(b"\0\0") and (more := self._socket.recv(1 << 16)):
                data += more
        for text in os.fsdecode(data).split("\0"):
            answer[text[:1]].append(text[1:])
        if not data.endswith(b"\0\0"):
            answer[FAILURE].append(if_ended)
        return answer

    def _close(self) -> None:
        with self._socket, suppress(OSError):
            self._socket.shutdown(socket.SHUT_WR)  # a forked child may have the socket too
        self._process.wait()

    def ask(self, *words: str) -> Answer:
        """Ctrl-C must not end this call, or the next one would get its answer."""
        with self.lock:
            with suppress(OSError):  # it may have left a last answer
                self._socket.sendall(os.fsencode(" ".join(words)) + b"\0")
            return self._read(_ENDED)

    def is_waived(self, name: str) -> bool:
        return bool(self.options.per_host) and is_waived(name, self.options.per_host)

    def note_failure(self, user: object, text: str) -> None:
        """shutdown() raises it."""
        untold[user] = "\n".join(dict.fromkeys(filter(None, [untold.get(user), text])))

    def prepare(self, hosts: Iterable[str], call: str) -> None:
        """Makes the copies of these hosts, and notes their `paths`."""
        if new := [host for host in hosts if host not in self.paths]:
            answer = _session.interruptibly(lambda: self.ask("prepare", *new))
            self.paths.update(pairs(answer, HOST))
            self.bare = self.bare.difference(new).union(answer[BARE])
            check(answer, call)
            self.paths.update((host, "") for host in new if host not in self.paths)

    def move(self, verb: str) -> Answer:
        """For fetch, sync and end."""
        mark = "" if self.options.is_copy else "?"
        return self.ask(verb, "+", *self.unfinished, *(mark + host for host in self.with_tasks))

    def join(self, user: object) -> bool:
        """False if it has ended."""
        with self.lock:
            if self in _services:
                self.users.append(user)
            return self in _services

    def note_tasks(self, tids: list[int]) -> None:
        self.tasks += tids
        self.with_tasks.update(map(_session.host_name, tids))

    def _has_tasks(self) -> bool:
        with suppress(errors.Error):
            return any(lib.pstat(tid) == lib.PvmOk for tid in self.tasks)
        return False

    def leave(self, user: object, fetches: bool) -> None:
        """The files come back at the end of the last user, and of one that `fetches`."""
        with self.lock:
            self.users.remove(user)
            if not self.users and not self._has_tasks():
                self.end(user)
            elif fetches or not self.users:
                self._bring_back("fetch", user)

    def _bring_back(self, verb: str, user: object) -> None:
        answer = self.move(verb)
        if answer[FAILURE]:
            answer[FAILURE][0] = "not all files of the copies have come back: " + answer[FAILURE][0]
        for problem in _problems(answer):
            self.note_failure(user, problem)

    def abandon(self) -> None:
        """Before any task has started. Another thread may still wait for an answer."""
        _services.remove(self)
        self._close()

    def end(self, user: object) -> None:
        _services.remove(self)
        self._bring_back("end", user)
        self._close()


@atexit.register
def _end_all() -> None:
    """Python ignores an exception at its exit, but a script that has lost files must fail."""
    for service in _services.copy():
        _lifetime.count_running_tasks()
        service.end(service)
    for failure in dict.fromkeys(untold.values()):
        _core.fail_at_exit()
        print("pvm:", failure, file=sys.stderr)


os.register_at_fork(after_in_child=untold.clear)
os.register_at_fork(after_in_child=_services.clear)
