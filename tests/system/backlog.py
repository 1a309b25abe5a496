#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Messages for a task that does not read cost a daemon at most twice their bytes, output without
a sink costs it a window, and a sender learns of its limits and of its direct route."""
import contextlib
import os
import pathlib
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import pvmtest  # noqa: E402

COUNT = pvmtest.size(200000, 400000, 2000000)
MESSAGE_BYTES = 64
WINDOWS_BYTES = 12 << 20  # the frames that link and socket hold, with their bookkeeping
LIMIT_S = 300
NO_SHARING = {"PVM_SHM_LIMIT": "0"}


@contextlib.contextmanager
def two_hosts(build, environment=None):
    """The machine, and the names of its hosts."""
    with pvmtest.Machine(build, environment) as machine:
        machine.start()
        machine.add("local:1")
        yield machine, machine.host_names()
        machine.halt()


def begin(machine, host, mode, count, **environment):
    """The sender and its lines, once it has sent."""
    (machine.tmp / "awake").unlink(missing_ok=True)
    sender = machine.popen([machine.build.helpers / "backlog", host, mode, count],
                           env={**machine.env, **environment})
    lines = pvmtest.Lines(sender)
    assert lines.next(LIMIT_S) == "sent"
    return sender, lines


def sleeper(build, host, mode, environment=None):
    with two_hosts(build, environment) as (machine, hosts):
        daemons = machine.daemons()
        with pvmtest.Peaks(daemons.values()) as peaks:
            _, lines = begin(machine, hosts[host], mode, COUNT)
            (machine.tmp / "awake").touch()
            assert lines.next(LIMIT_S) == "ok"
    for name, pid in daemons.items():
        print("# %s grew by %.1f MB for %d messages" % (name, peaks.grown(pid) / 1e6, COUNT))
    grown = max(peaks.grown(pid) for pid in daemons.values())
    assert build.is_sanitized() or grown <= 2 * MESSAGE_BYTES * COUNT + WINDOWS_BYTES, grown


def bytes_written(pid):
    return pvmtest.number_of(pid, "wchar", "io")


def waits_for_good(pid):
    """A condition: the process has written nothing during the last ten looks."""
    seen = []

    def condition():
        seen.append(bytes_written(pid))
        assert pvmtest.is_alive(pid), "it has ended"
        assert seen[-1] - seen[0] < WINDOWS_BYTES, "it goes on printing"
        return len(seen) > 10 and seen[-1] == seen[-11]
    return condition


def chatter(build):
    with two_hosts(build, {"PVM_DEAD_AFTER": "3600"}) as (machine, hosts):
        machine.console("spawn --host=%s /usr/bin/yes %s" % (hosts[1], "x" * 99))
        machine.await_log("x" * 99)
        task, = machine.spawned("yes")
        os.kill(machine.master.pid, signal.SIGSTOP)
        pvmtest.wait_until(waits_for_good(task), "the task pauses", LIMIT_S)
        written = bytes_written(task)
        os.kill(machine.master.pid, signal.SIGCONT)
        pvmtest.wait_until(lambda: bytes_written(task) > written, "the task goes on")


def only_sends(build):
    with two_hosts(build) as (machine, hosts):
        _, lines = begin(machine, hosts[1], "direct", 1000)
        (machine.tmp / "awake").touch()
        assert lines.next(LIMIT_S) == "route"
        assert lines.next(LIMIT_S) == "ok"


def own_limit(build):
    with two_hosts(build) as (machine, hosts):
        sender, lines = begin(machine, hosts[0], "limit", 2000000, PVM_SHM_LIMIT="8m")
        (machine.tmp / "awake").touch()
        assert lines.next(LIMIT_S) == "ok"
        errors = sender.communicate(timeout=LIMIT_S)[1].decode()
        assert "raise PVM_SHM_LIMIT" in errors, errors


def main():
    pvmtest.end_on_signals()
    build = pvmtest.require_build()
    tap = pvmtest.Tap()
    with tap.story("messages for a sleeper of this host, without shared memory"):
        sleeper(build, 0, "enrolled", NO_SHARING)
    with tap.story("messages for a task that has not enrolled"):
        sleeper(build, 0, "late")
    with tap.story("a task that prints pauses while the master does not read"):
        chatter(build)
    with tap.story("messages for a sleeper of another host"):
        sleeper(build, 1, "enrolled")
    with tap.story("a task that only sends opens a direct route that is accepted late"):
        only_sends(build)
    with tap.story("a send beyond the task's shared memory names the setting"):
        own_limit(build)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
