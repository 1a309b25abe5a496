# SPDX-License-Identifier: BSD-3-Clause
"""This process as a task: joining a daemon, losing it, and joining another on the same computer.

The extension calls join() whenever a call needs a daemon and the process is no task. While it is
one, PVMSOCK names its daemon, so that the library cannot enrol at another one unnoticed.
"""
import _thread
import os
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import Any, TypeVar

from .. import _core, errors, lib
from ._locks import RLock

T = TypeVar("T")

# Contexts of host 0, which does not exist. core/ uses 0x3fff0.
GROUP_CONTEXT, OUTPUT_CONTEXT, JOB_CONTEXT, EMPTY_CONTEXT = range(0x3fff2, 0x3fff6)
WAKE_TAG = 0
SIGNAL_DELAY_S = 0.02
OUTPUT_INTERVAL_S = 0.25


class _State:
    def __init__(self) -> None:
        self.lock = RLock()
        self.enrolment = 0  # the number of the last enrolment, even if that has ended
        self.lost_enrolment = 0
        self.host = 0
        self.socket = ""  # empty in a task that a daemon started, which ends with its daemon
        self.daemon_pid = 0
        self.print_output: Callable[[], None] = lambda: None  # of spawned tasks
        self.host_names: dict[int, str] = {}
        self.waiting_contexts: list[int] = []  # threads wait there without a time limit


state = _State()
worker_index: int | None = None
to_parent: Any = None  # a worker's channel
os.register_at_fork(after_in_child=lambda: _State.__init__(state))


def inquire(topic: str, tid: int, limit: int = 0) -> list[dict[str, Any]]:
    """The records of pvm_inquire(3)."""
    import json
    return [{name: json.loads(value) for name, _, value in
             (line.partition(" ") for line in record.split("\n") if line)}
            for record in lib.inquire(topic, tid, limit).split("\n\n") if record.strip()]


def host_table() -> list[lib.HostInfo]:
    table = lib.config()[2]
    state.host_names.update((host.hi_tid, host.hi_name) for host in table)
    return table


def host_name(tid: int) -> str:
    """Also knows hosts that have left, if it has seen them."""
    host = lib.tidtohost(tid)
    if host not in state.host_names:
        host_table()
    return state.host_names.get(host, f"t{host:x}")


def local_sockets() -> dict[str, str]:
    """The sockets of this virtual machine's daemons on this computer, by host name."""
    folder = os.path.dirname(os.path.dirname(state.socket))
    try:
        return {name: f"{folder}/{name}/sock" for name in os.listdir(folder)
                if name not in ("here", ".here")}
    except OSError:
        return {}


def was_halted(enrolment: int) -> bool:
    return _core.halted_enrolment() == enrolment > 0


def survive_halt() -> None:
    if state.socket:
        _core.survive_halt(state.daemon_pid, os.fsencode(state.socket))


def release_socket() -> None:
    """Gives PVMSOCK the user's value again. os.environ has not seen our changes."""
    if "PVMSOCK" in os.environ:
        os.putenv("PVMSOCK", os.environ["PVMSOCK"])
    else:
        os.unsetenv("PVMSOCK")


@contextmanager
def _halt_survived() -> Iterator[None]:
    """Covers an enrolment until survive_halt() knows the daemon, which may halt just then."""
    before, daemon_went = state.enrolment, False
    if "PVMEPID" not in os.environ:
        _core.hold_terminate()
    try:
        yield
    except errors.Error as error:
        daemon_went = error.code == lib.PvmSysErr and state.enrolment != before
        raise
    finally:
        _core.release_terminate(daemon_went)


@_halt_survived()
def _enrol() -> None:
    tid = _core.enrol(threading.main_thread().ident)
    state.enrolment, state.host = _core.enrolment(), lib.tidtohost(tid)
    state.host_names = {}
    for context in list(state.waiting_contexts):
        _core.send_parts(state.enrolment, context, tid, WAKE_TAG, (b"",))
    if lib.parent() == lib.PvmNoParent:
        daemon, = inquire("host", tid)
        state.socket, state.daemon_pid = daemon["socket"], daemon["pid"]
        os.putenv("PVMSOCK", state.socket)
        if "SLURM_JOB_ID" not in os.environ:
            os.putenv("PVMNOJOB", "1")  # a job that this process submits is one of its own
        survive_halt()


def _enrol_nearby() -> bool:
    for socket in sorted(local_sockets().values(), key=lambda path: path != state.socket):
        os.putenv("PVMSOCK", socket)
        with suppress(errors.NoDaemon):
            _enrol()
            return True
    return False


def join() -> None:
    with state.lock:
        if _core.enrolment():
            return
        if not state.socket or was_halted(state.enrolment) or not _enrol_nearby():
            release_socket()
            _enrol()
        if state.socket and lib.setopt(lib.PvmNoReset, 1):
            # The option was still set, but its entry has ended with the last enrolment.
            put_mark(lib.PVMNORESETCLASS, lib.PvmMboxMultiInstance)


def put_mark(name: str, flags: int) -> int:
    """Puts an empty mailbox entry, and returns its index."""
    mid = lib.mkbuf(lib.PvmDataDefault)
    try:
        return lib.putinfo(name, mid, flags)
    finally:
        lib.freebuf(mid)


def _make_error(call: str, code: int, text: bytes, reason: bytes) -> errors.Error:
    if code == lib.PvmSysErr and call != "mytid":
        last = state.enrolment
        if last not in (state.lost_enrolment, _core.enrolment()) and not was_halted(last):
            time.sleep(SIGNAL_DELAY_S)  # another thread may be handling the daemon's signal
            state.lost_enrolment = last
        if was_halted(last):
            return halted(call)
    words = os.fsdecode(reason).strip() or f"{call}(): {text.decode()}"
    if code == lib.PvmBadVersion and call == "mytid":
        words += (".\nTo use this virtual machine, upgrade PVM or the Python package so that both "
                  "have one protocol. To work beside it, set PVM_VMID to any new name")
    return errors.from_code(words, call, code)


def halted(call: str) -> errors.Error:
    return errors.MachineHalted("the virtual machine was halted, or this host was deleted from it",
                                call)


@contextmanager
def in_context(context: int) -> Iterator[None]:
    previous = lib.setcontext(context)
    try:
        yield
    finally:
        lib.setcontext(previous)


@contextmanager
def reading(mid: int) -> Iterator[None]:
    """Makes `mid` the active receive buffer for a while; 0 only puts the user's aside."""
    previous = lib.setrbuf(mid)
    try:
        yield
    finally:
        lib.setrbuf(previous)


def interruptibly(call: Callable[[], T]) -> T:
    """Runs a call that ignores signals in another thread, where it goes on after Ctrl-C."""
    join()
    if not state.socket or threading.current_thread() is not threading.main_thread():
        return call()
    results: list[T] = []
    failures: list[Exception] = []
    running = _thread.allocate_lock()

    def run() -> None:
        try:
            results.append(call())
        except Exception as error:
            failures.append(error)
        running.release()

    running.acquire()
    _thread.start_new_thread(run, ())
    while not running.acquire(timeout=OUTPUT_INTERVAL_S):
        state.print_output()
    if failures:
        raise failures.pop()
    return results[0]


_core.register(join=join, error=_make_error)
