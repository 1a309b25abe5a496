# SPDX-License-Identifier: BSD-3-Clause
"""Starts a temporary virtual machine where none runs, and halts it when its last user is done.

Each Python process that uses a machine owns an entry of the mailbox USERS. A process that wants to
halt puts CLOSING and then reads USERS; a new user puts its entry and then reads CLOSING. Mailbox
operations have one order, so at least one of the two sees the other.

Janitors halt the machine when its users were killed: a shell beside each user waits on a pipe, and
a task on another computer covers the loss of the user's computer.
"""
import atexit
import os
import sys
import threading
import time
from contextlib import suppress

from . import _core, _launch, _session, errors, lib

PREFIX = "pvm."
TEMPORARY, USERS, CLOSING, JOBS = (PREFIX + name
                                   for name in ("temporary", "users", "closing", "job."))
START_ATTEMPTS = 5
REMOTE_JANITORS = 2
REJOIN_S = 10  # a user whose daemon has died may come back through another one
POLL_S = 0.02


class _State:
    def __init__(self) -> None:
        self.lock = threading.RLock()
        self.holds = 0
        self.holds_until_exit = False
        self.enrolment = 0  # that owns the entry of USERS
        self.index = 0
        self.janitor: tuple[int, int] | None = None  # pid and pipe
        self.remote_janitors = 0


_state = _State()


def _after_fork() -> None:
    if _state.janitor:
        os.close(_state.janitor[1])
    _State.__init__(_state)


os.register_at_fork(after_in_child=_after_fork)


def _owners(name: str) -> list[int]:
    return [owner for box in lib.getmboxinfo(name) if box.mi_name.startswith(name)
            for owner in box.mi_owners]


def _start_janitor() -> None:
    if _state.janitor:
        return
    source, pipe = os.pipe()
    command = ["/bin/sh", "-c", 'read -r _ || exec "$0" "$@"', sys.executable,
               *_launch.python_arguments(__name__)]
    streams = [(os.POSIX_SPAWN_OPEN, fd, os.devnull, os.O_WRONLY, 0) for fd in (1, 2)]
    # Its own process group keeps Ctrl-C away. conda's Python has no setsid= here.
    pid = os.posix_spawn(command[0], command, os.environ, setpgroup=0,
                         file_actions=[(os.POSIX_SPAWN_DUP2, source, 0), *streams])
    os.close(source)
    _state.janitor = pid, pipe


def _dismiss_janitor() -> None:
    if _state.janitor:
        (pid, pipe), _state.janitor = _state.janitor, None
        with suppress(OSError):
            os.write(pipe, b"\n")
            os.waitpid(pid, 0)
        os.close(pipe)


def place_janitors(remote_hosts: list[str]) -> None:
    for host in remote_hosts[:REMOTE_JANITORS - _state.remote_janitors] if _state.janitor else ():
        with suppress(errors.Error):
            _launch.spawn(sys.executable, _launch.python_arguments(__name__), host)
            _state.remote_janitors += 1


def _join_or_start() -> bool:
    with suppress(errors.NoDaemon):
        _session.join()
        return False
    if os.geteuid() == 0 and "PVM_ALLOW_ROOT" not in os.environ:
        raise errors.Denied("PVM does not run as root unless PVM_ALLOW_ROOT=1 is set; "
                            "in a container that is fine", "start")
    os.environ.pop("PVMSOCK", None)  # it names a daemon that is gone
    _start_janitor()
    with _session.state.lock:
        lib.start_pvmd(0, None, 1)
        _session.join()
    _session.put_mark(TEMPORARY, lib.PvmMboxPersistent | lib.PvmMboxOverWritable)
    _state.remote_janitors = 0
    return True


def _register() -> bool:
    is_new = _join_or_start()
    enrolment = _core.enrolment()
    if _state.enrolment != enrolment:
        _state.index = _session.put_mark(USERS, lib.PvmMboxMultiInstance)
        while _owners(CLOSING):
            time.sleep(POLL_S)
        _state.enrolment = enrolment
        if _session.state.socket and _owners(TEMPORARY):
            _start_janitor()
    return is_new


def renew() -> bool:
    """Makes this process a user of a running machine. True if it had to start one."""
    with _state.lock:
        for attempt in range(1, START_ATTEMPTS):
            try:
                return _register()
            except errors.Error as error:  # another process starts or halts one just now
                if error.code not in (lib.PvmSysErr, lib.PvmDupHost, lib.PvmCantStart):
                    raise
            time.sleep(attempt * POLL_S)
        return _register()


def hold() -> None:
    with _state.lock:
        _state.holds += 1
        try:
            renew()
        except BaseException:
            release()
            raise


def hold_until_exit(unless_held: bool = False) -> None:
    with _state.lock:
        if _state.holds_until_exit or (unless_held and _state.holds):
            renew()
        elif "PVMEPID" not in os.environ:  # a spawned task does not keep the machine alive
            hold()
            _state.holds_until_exit = True


def release() -> None:
    with _state.lock:
        _state.holds -= 1
        if _state.holds:
            return
        enrolment, _state.enrolment = _state.enrolment, 0
        for _ in range(2):  # the daemon may have died unnoticed, while another lives here
            with suppress(errors.NoDaemon, errors.NotFound):
                if enrolment == _core.enrolment() != 0:
                    lib.delinfo(USERS, _state.index, 0)
                halt_if_unused()
                break
        _dismiss_janitor()


@atexit.register
def _release_at_exit() -> None:
    if _state.holds_until_exit:
        release()


def make_permanent() -> None:
    with suppress(errors.NotFound):
        lib.delinfo(TEMPORARY, 0, 0)


def halt() -> None:
    _session.join()
    _session.survive_halt()  # the program may have set its own handler meanwhile
    lib.halt()
    _session.release_socket()


def halt_if_unused() -> None:
    if _owners(TEMPORARY):
        index = _session.put_mark(CLOSING, lib.PvmMboxMultiInstance)
        if _owners(USERS) or _owners(JOBS):
            lib.delinfo(CLOSING, index, 0)
        else:
            halt()


def main() -> None:
    """A janitor: waits until no user is left, and halts the machine."""
    with suppress(errors.NoDaemon):
        delay_s = POLL_S if lib.parent() == lib.PvmNoParent else REJOIN_S
        while _owners(TEMPORARY) and (users := _owners(USERS)):
            lib.notify(lib.PvmTaskExit, 0, 1, users)
            _core.receive(_core.enrolment(), lib.getcontext(), -1, 0, float("inf"), 1, [])
            time.sleep(delay_s)
        halt_if_unused()
