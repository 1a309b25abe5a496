# SPDX-License-Identifier: BSD-3-Clause
"""The generic build in namespaces: without /proc, so that even ps fails; with little room for
shared memory; and on a network that cuts datagrams above 1500 bytes."""
import os
import re
import signal
import subprocess

import pytest

import pvmtest
from pvmtest import Machine, is_stopped, wait_until

UNSHARE = ["unshare", "-m"] if os.getuid() == 0 else ["unshare", "-rm"]


def after(command, *options):
    """Words before a program, which then runs in new namespaces after |command|."""
    return [*UNSHARE, *options, "sh", "-c", command + ' && exec "$@"', "sh"]


pytestmark = pytest.mark.skipif(subprocess.call(after("ip link set lo up", "-n") + ["true"]) != 0,
                                reason="needs namespaces, and the package iproute2")


def without_proc(build, **environment):
    return Machine(build, environment, wrap=after("mount -t tmpfs none /proc"))


def spawn_families(machine, *options):
    """Returns two processes that tasks have started: one whose task waits, one whose has ended."""
    for name, end in ("waits", "wait"), ("ends", "exit"):
        script = machine.tmp / name
        script.write_text("#!/bin/sh\nsleep 600 >/dev/null 2>&1 &\n%s\n" % end)
        script.chmod(0o755)
        machine.run([machine.build.pvm, "spawn", *options, script])
    wait_until(lambda: len(machine.tasks("sleep")) == 2 and len(machine.tasks("sh")) == 1,
               "two children run, and one task")
    return machine.tasks("sleep")


def test_without_proc_the_console_finds_its_daemon_and_halt_ends_the_children_of_tasks(build):
    with without_proc(build) as machine:
        del machine.env["PVM_DPATH"]
        assert machine.console("quit").status == 0
        spawn_families(machine)
        machine.console("halt")
        machine.expect_nothing_left()


def test_without_proc_a_crash_ends_the_children_of_tasks(build):
    with without_proc(build) as machine:
        spawn_families(machine.start())
        machine.master.kill()
        machine.expect_nothing_left()


def test_without_proc_a_lost_lease_stops_the_children_of_tasks_and_the_removal_ends_them(build):
    with without_proc(build, PVM_DEAD_AFTER="3") as machine:
        machine.start().add("local:3")
        name = machine.host_names()[-1]
        children, daemon = spawn_families(machine, "-" + name), machine.daemons()[name]
        os.kill(daemon, signal.SIGSTOP)
        wait_until(lambda: all(map(is_stopped, children)), "they stop")
        wait_until(lambda: name not in machine.host_names(), "the host is removed")
        os.kill(daemon, signal.SIGCONT)
        wait_until(lambda: not machine.tasks("sleep"), "they end")


def test_without_proc_pvm_run_says_once_that_it_misses_processes(build):
    with without_proc(build) as machine:
        outcome = machine.run([build.pvm, "run", "-k", "--memory", "1G", "echo", ":::", *"abc"])
        assert outcome.status == 0 and outcome.out == "a\nb\nc\n"
        assert outcome.err.count("install ps") == 1


def test_the_daemon_kills_a_task_that_it_has_not_started_though_no_socket_tells_a_pid(build):
    with Machine(build) as machine:
        console = machine.start().popen([build.pvm], stdin=subprocess.PIPE)
        console.stdin.write(b"id\n")
        console.stdin.flush()
        lines = pvmtest.Lines(console)
        words = wait_until(lambda: re.findall(r"\bt4\w+", lines.next()), "its tid")
        machine.run([build.pvm, "sig", int(signal.SIGKILL), words[0]])
        assert console.wait(pvmtest.STEP_LIMIT_S) == -signal.SIGKILL


def talk(machine):
    program = machine.build.helpers / "releases"
    outcome = machine.run([program, "talk", program, program])
    assert outcome.status == 0 and "member done" in outcome.out
    return outcome


@pytest.mark.parametrize("size", ["4k", "64k", "1m"])
def test_tasks_talk_when_shared_memory_runs_out_and_one_of_them_says_so(build, size):
    with Machine(build, wrap=after(f"mount -t tmpfs -o size={size} none /dev/shm")) as machine:
        machine.start()
        said = "".join(run.out + run.err for run in (talk(machine), talk(machine)))
        log = machine.run([build.pvm, "log"]).out
        told, logged = (text.count("enlarge /dev/shm") for text in (said, log))
        assert (told == 1 if size == "4k" else told <= 1) and logged <= 1
        assert "No space" not in said + log
        machine.halt()
        assert not list(machine.tmp.glob("pvm-*/*/*/told-*"))


def test_daemons_send_no_fragments_where_the_mtu_is_1500(build):
    # The daemon keeps its uid, under which the programs outside look for it.
    wrap = ["unshare", "-n", *["--map-current-user", "--keep-caps"] * (os.getuid() != 0),
            "sh", "-c", 'ip link set lo up mtu 1500 && exec "$@"', "sh"]
    with Machine(build, wrap=wrap) as machine:
        machine.start().wrap = []
        machine.add("local:1")
        talk(machine)
        names, values = (line.split() for line in pvmtest.read_proc(
            machine.master.pid, "net/snmp").decode().splitlines()[:2])
        counts = dict(zip(names, values))
        assert int(counts["OutRequests"]) > 100 and counts["FragCreates"] == "0"
