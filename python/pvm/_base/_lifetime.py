# SPDX-License-Identifier: BSD-3-Clause
"""Makes this process a holder of its virtual machine, and starts a temporary one where none runs.

The daemons halt a temporary machine when its last holder has gone. Mailboxes whose names begin with
JOBS hold it too.
"""
import atexit
import os
import time
from contextlib import suppress

from .. import _core, errors, lib
from . import _logs, _session
from ._locks import RLock

PREFIX = "pvm."
TEMPORARY, JOBS = PREFIX + "temporary", PREFIX + "job."
START_ATTEMPTS = 5
REJOIN_S = 60  # for a daemon that runs but takes no tasks, because it joins its machine again
POLL_S = 0.02
GRACE_S = 1  # for spawned tasks that have sent their last result, and are about to end


class _State:
    def __init__(self) -> None:
        self.lock = RLock()
        self.holds = 0
        self.holds_until_exit = False
        self.spawned: set[int] = set()  # by pvm.spawn()
        self.enrolment = 0  # under which this process is a holder
        self.hold = 0  # from pvmi_hold(), for pvmi_release()
        self.starter = os.urandom(8).hex()  # HOLDERS_STARTER of src/common/wire/holders.h


_state = _State()
os.register_at_fork(after_in_child=lambda: _State.__init__(_state))


def _join_or_start() -> bool:
    with suppress(errors.NoDaemon):
        _session.join()
        return False
    if os.geteuid() == 0 and _core.setting("PVM_ALLOW_ROOT") == "off":
        raise errors.Denied("PVM does not run as root unless PVM_ALLOW_ROOT=1 is set; "
                            "in a container that is fine", "start")
    os.environ.pop("PVMSOCK", None)  # it names a daemon that is gone
    with _session.state.lock:
        _core.enrolment()  # notes that the last enrolment has ended
        os.putenv("PVM_STARTER", _state.starter)
        try:
            _core.calls["start_temporary"]()
        finally:
            os.unsetenv("PVM_STARTER")
        _session.join()
    return True


def _become_holder() -> bool:
    is_new = _join_or_start()
    enrolment = _core.enrolment()
    if _state.enrolment != enrolment:
        _state.hold = _core.calls["hold"]()
        _state.enrolment = enrolment
    return is_new


def renew() -> bool:
    """Makes this process a holder of a running machine. True if it had to start one."""
    with _state.lock:
        failures, deadline = 0, time.monotonic() + REJOIN_S
        while True:
            try:
                return _become_holder()
            except errors.Error as error:  # another process may be starting or halting a machine
                if error.code != lib.PvmDupHost:
                    failures += 1
                if (error.code not in (lib.PvmSysErr, lib.PvmDupHost, lib.PvmCantStart)
                        or failures == START_ATTEMPTS or time.monotonic() > deadline):
                    raise
            time.sleep((failures + 1) * POLL_S)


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


def _release_machine() -> None:
    if _session.was_halted(_state.enrolment):
        return
    _session.join()
    if _state.enrolment != _core.enrolment():
        _state.hold = _core.calls["hold"]()  # the machine waits for us to come back
    _session.survive_halt()  # the program may have set its own handler meanwhile
    if _core.calls["release"](_state.hold):
        _core.enrolment()  # notes its end
        _session.release_socket()


def release() -> None:
    with _state.lock:
        _state.holds -= 1
        if _state.holds:
            return
        for _ in range(2):  # the daemon may have died unnoticed, while another lives here
            with suppress(errors.NoDaemon, errors.NotFound):
                _release_machine()
                break
        _state.enrolment = 0


def note_spawn(tids: list[int]) -> None:
    _state.spawned.update(tids)


def count_running_tasks() -> int:
    """The spawned tasks that still run in a temporary machine. Shows their output meanwhile."""
    deadline = time.monotonic() + GRACE_S * int(_core.setting("PVM_PATIENCE"))
    with suppress(errors.Error):
        while _state.spawned and _core.enrolment() and lib.getmboxinfo(TEMPORARY):
            running = _state.spawned.intersection(task.ti_tid for task in lib.tasks(0))
            _session.state.print_output()
            if not running or time.monotonic() > deadline:
                return len(running)
            time.sleep(POLL_S)
    return 0


@atexit.register
def _release_at_exit() -> None:
    if _state.holds_until_exit:
        if count := count_running_tasks():
            _logs.warn(f"this script ends before {count} of its spawned tasks, which are killed "
                       "when the temporary virtual machine halts; wait for them by pvm.watch() and "
                       "pvm.recv(), or call pvm.start() first, so that the machine stays")
        release()
