# SPDX-License-Identifier: BSD-3-Clause
"""Tasks: start them, ask about them, end them."""
import atexit
import os
import sys
from contextlib import suppress
from typing import NamedTuple, TextIO

from . import _core, errors, lib
from ._api._protocol import SPAWNED
from ._base import _folder, _launch, _lifetime, _session


class Ended(NamedTuple):
    how: str  # "exit 0", "signal 9", "host lost", or "unknown" if the daemon has no record
    seconds: float = 0.0
    memory_bytes: int = 0  # the most that it had


class Task(int):
    """A task id.

    >>> Task(0x40002)
    t40002
    """

    __slots__ = ()

    def __repr__(self) -> str:
        return f"t{self:x}"

    def send(self, obj: object, tag: int = 0) -> None:
        _core.send(self, obj, tag)

    def kill(self) -> None:
        """Sends SIGTERM."""
        lib.kill(self)

    def signal(self, number: int) -> None:
        lib.sendsig(self, number)

    @property
    def alive(self) -> bool:
        return lib.pstat(self) == lib.PvmOk

    @property
    def host(self) -> str:
        return _session.host_name(self)

    @property
    def ended(self) -> Ended | None:
        """How the task ended; None while it runs."""
        return None if self.alive else how_ended(self)


def how_ended(tid: int) -> Ended:
    try:
        records = _session.inquire("ended", lib.tidtohost(tid))
    except errors.Error as error:
        if error.code in (lib.PvmNoHost, lib.PvmHostFail):
            return Ended("host lost")
        raise
    return next((Ended(record["how"], record["ran"], record["memory_kib"] * 1024)
                 for record in records if record["task"] == f"t{tid:x}"), Ended("unknown"))


def me() -> Task:
    return Task(lib.mytid())


def attempt() -> int | None:
    """In a call of an executor or a job of `pvm run`: 1 unless it may have been started before, and
    one more each time that it runs again. None elsewhere."""
    text = os.getenv("PVM_ATTEMPT", "")
    return int(text) if text.isdecimal() else None


def worker_index() -> int | None:
    """In a worker of an executor, a number from 0 on that none of its other workers has. A worker
    that replaces another gets the lowest free one. None in any other process."""
    return _session.worker_index


def parent() -> Task | None:
    """The task that has spawned this one. A process that was started by hand needs no daemon."""
    tid = lib.parent() if "PVMEPID" in os.environ else 0
    return Task(tid) if tid > 0 else None


_output = _launch.Output()


def write_output(stream: TextIO | None, output: str | bytes) -> None:
    """Text goes through the stream itself, which may be a notebook's; other bytes below it."""
    data = output.encode(errors="surrogateescape") if isinstance(output, str) else output
    if stream is None:
        return
    try:
        stream.write(data.decode())
    except UnicodeError:
        if hasattr(stream, "buffer"):
            stream.flush()
            stream.buffer.write(data)
        else:
            stream.write(data.decode(errors="replace"))
    stream.flush()


def _print_output() -> None:
    if enrolment := _core.enrolment():
        for message in _core.receive(enrolment, _session.OUTPUT_CONTEXT, -1, -1, 0, 1 << 16, []):
            write_output(sys.stdout, _output.read(message._mid)[1])


def _own_sink() -> _launch.Sink:
    if _session.state.print_output is not _print_output:
        _session.state.print_output = _print_output
        _core.register(output=_print_output)
        atexit.register(_print_last_output)
    return _session.OUTPUT_CONTEXT, 0


def _print_last_output() -> None:
    with suppress(errors.NoDaemon):
        if _core.enrolment():
            lib.tasks(_session.state.host)  # the answer comes after the output that the daemon has
            _print_output()


def _path_advice(program: str) -> str:
    from shutil import which
    found = None if "/" in program else which(program)
    return f"; spawn() does not search PATH, so write {found!r}" if found else ""


def spawn(program: str | os.PathLike[str], *args: object, count: int = 1, where: str | None = None,
          output: bool = True) -> list[Task]:
    """Starts `count` tasks, all or none, on the host `where` or on the hosts in turn.

    A .py file runs under this interpreter, and travels with this package to a host that lacks them.
    Another program is looked for in the current folder, then in the hosts' search path. The tasks'
    output goes to sys.stdout while this process receives or waits, and at its end; or with
    output=False to the log. Beside or below an executor with copy_folder=True, they work in its
    copies of the folder.
    """
    if count < 1:
        raise errors.BadParam(f"count must be at least 1, not {count}", "spawn")
    path = os.path.expanduser(program)
    words = [os.fsdecode(arg) if isinstance(arg, bytes) else str(arg) for arg in args]
    is_script = path.endswith(".py")
    if is_script and not os.path.isfile(path):
        raise errors.NoProgram(f"{os.path.abspath(path)}: no such file{_path_advice(path)}",
                               "spawn")
    if is_script or os.path.isfile(path) and os.access(path, os.X_OK):
        path = os.path.abspath(path)
    service = _folder.beside()
    variables = [service.variable] if service else []
    _lifetime.hold_until_exit()
    sink = _own_sink() if output and lib.parent() == lib.PvmNoParent else None
    if is_script:
        from ._deploy._spawn_script import spawn_script
        tids = spawn_script(path, words, where, count, sink, variables)
    else:
        try:
            tids = _launch.spawn(path, words, where, count, sink, variables)
        except errors.NoProgram as error:
            raise errors.NoProgram(f"{error}{_path_advice(path)}", "spawn") from None
    _lifetime.note_spawn(tids)
    if service:
        service.note_tasks(tids)
    elif _folder.is_watched:
        _session.to_parent.tell(SPAWNED, *set(map(_session.host_name, tids)))
    return list(map(Task, tids))
