# SPDX-License-Identifier: BSD-3-Clause
"""Eight real hosts: everybody who asked is told that a daemon was killed, that one is silent, that
a task has ended; the master's too. A kill is told without waiting for silence.

The full measure of docs/dev/reliability.md has PVM_TEST_KILLS=20 PVM_TEST_STOPS=5
PVM_TEST_DEAD_AFTERS=5,1 and pytest's -s. Times are from the signal to the notice in the task.
"""
import os
import signal
import statistics
import subprocess
import time

import pytest

from injection import finish, master_of, socket_of, start_hosts
from pvmtest import NEVER_SILENT, Lines, end_pid, figure, setting, size, wait_until

pytestmark = [pytest.mark.faults, pytest.mark.sanitize, pytest.mark.generic]

HOSTS, PER_HOST = 8, 4


def show(name, values):
    figure(name, max(values))
    print(f"{name}: median {statistics.median(values):.3g} of {len(values)} notices")


class Job:
    """The program scale.c, enrolled at |host|, with tasks on all hosts."""

    def __init__(self, vm, host):
        env = dict(vm.env, PVMSOCK=socket_of(vm, host))
        wait_until(lambda: vm.run([vm.build.pvm, "conf"], env=env).out.startswith(f"{HOSTS} hosts"),
                   f"{host} knows all hosts", step_s=0.2)
        self.process = vm.popen([vm.build.helpers / "scale", HOSTS * PER_HOST], env=env,
                                stdin=subprocess.PIPE, bufsize=0)
        self.lines = Lines(self.process)
        assert self.lines.next() == "waiting"

    def say(self, line):
        self.process.stdin.write(line.encode() + b"\n")

    def end_with(self, line):
        """The words of each line of the answer."""
        self.say(line)
        answer = [each.split() for each in iter(self.lines.next, "done")]
        self.process.stdin.close()
        self.process.wait(60)
        return answer


def make_whole(vm):
    missing = wait_until(lambda: HOSTS - len(vm.host_names()), "the host is out", step_s=0.2)
    outcome = vm.add(f"local:{missing}")
    wait_until(lambda: len(vm.host_names()) == HOSTS, f"all hosts again: {outcome}", step_s=0.2)
    vm.await_voters(HOSTS)


def lose(vm, victim, number):
    """Signals the daemon of |victim|; milliseconds until a task on each other host was told."""
    job = Job(vm, max(set(vm.host_names()) - {victim}))
    job.say("host " + victim)
    assert job.lines.next() == f"asked {HOSTS - 1}"
    pid = vm.daemons()[victim]
    began_ms = time.time() * 1000
    os.kill(pid, number)
    times_ms = [float(at_us) / 1000 - began_ms for at_us, in job.end_with("told")]
    assert len(times_ms) == HOSTS - 1
    end_pid(pid)
    return times_ms


def test_kills_and_ends_of_tasks_are_told_without_silence(vm):
    """The second kill is the master's, and then every fourth."""
    vm.env.update(NEVER_SILENT)
    start_hosts(vm, HOSTS).await_voters(HOSTS)
    times_ms = {}
    for turn in range(setting("KILLS", size(2, 4))):
        master = master_of(vm)
        others = sorted(set(vm.host_names()) - {master})
        victim = master if turn % 4 == 1 else others[turn * 3 % len(others)]
        name = "master_ms" if victim == master else "daemon_ms"
        times_ms.setdefault(name, []).extend(lose(vm, victim, signal.SIGKILL))
        make_whole(vm)
    notices = Job(vm, min(vm.host_names())).end_with("notify 20")
    assert [words[0] for words in notices] == ["0"] * 20
    times_ms["task_ms"] = [int(words[1]) / 1000 for words in notices]
    for name, values in times_ms.items():
        show(name, values)
    finish(vm)


@pytest.mark.parametrize("dead_after_s", setting("DEAD_AFTERS", "5").split(","))
def test_a_silent_host_is_removed_and_all_are_told(vm, dead_after_s):
    vm.env["PVM_DEAD_AFTER"] = dead_after_s
    start_hosts(vm, HOSTS).await_voters(HOSTS)
    times_ms = []
    for turn in range(setting("STOPS", 1)):
        if turn:
            make_whole(vm)
        others = sorted(set(vm.daemons()) - {master_of(vm)})
        victim = others[turn % len(others)]
        times_ms += lose(vm, victim, signal.SIGSTOP)
        assert f'"{victim}": silent for too long' in vm.log(master_of(vm))
    show("silent", [each / 1000 / float(dead_after_s) for each in times_ms])
    finish(vm)
