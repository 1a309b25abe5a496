# SPDX-License-Identifier: BSD-3-Clause
"""The services of examples/services work with real daemons. Each is killed with an open request,
and the daemons take over."""
import os
import re
import signal
import subprocess

import pytest

import pvmtest
from pvmtest import wait_until

pytestmark = [pytest.mark.sanitize, pytest.mark.faults]

SCRIPTS = {
    # The hoster's command for each host. It hangs if a file `slow` lies beside it.
    "host": """
        cd "${0%/*}"
        [ -e slow ] && touch begun && exec sleep 600
        echo "$HOST $OPTIONS" >> hosted
        exec env -u PVMEPID -u PVMSOCK sh -c "$COMMAND" # as from afar: a daemon is no task""",
    # Instead of ssh: the last word is the command.
    "rsh": 'for command; do :; done; exec sh -c "$command"',
    "limits": """
        allowed=$(sed -n 's/^Cpus_allowed_list:.//p' /proc/self/status)
        echo "open files $(ulimit -n), core $PVM_CORE is $allowed." """,
    # tail keeps the last line, which is all of it.
    "greedy": 'head -c 300000000 /dev/zero | tail -n 1 >/dev/null || echo "has none"',
    "spinning": "while :; do :; done",
}
ADDRESSES = [f"127.0.0.{number}" for number in range(2, 6)]


@pytest.fixture(autouse=True)
def services(vm):
    """They start with the virtual machine. Its halt leaves nothing, also no orphan of a tasker."""
    def are_registered():
        names = vm.console("names").out
        return all(f"###_PVM_{name}_###" in names for name in ("RM", "TASKER", "HOSTER"))

    for name, text in SCRIPTS.items():
        vm.write(name, f"#!/bin/sh\n{text}\n")
    # A sanitizer's own address space is larger than any limit.
    memory = "" if vm.build.is_sanitized() else "-m 200"
    vm.env.update(PVM_RSH=f"{vm.folder}/rsh", PVM_RM="manager",
                  PVM_TASKER="tasker -f 77 -t 1 " + memory, PVM_HOSTER=f"hoster {vm.folder}/host")
    vm.env["PVM_PATH"] += f":{vm.build.examples}/services:{vm.folder}"
    vm.start("-d0x4", vm.write("hosts", "".join(f"&${address} so=opt\n" for address in ADDRESSES)))
    wait_until(are_registered, "all are registered")
    yield
    vm.halt()
    vm.expect_nothing_left()


def add_two(vm):
    assert "2 successful" in vm.add(*ADDRESSES[:2]).out, vm.log()


def hello(vm):
    return vm.run([vm.build.examples / "hello"]).out


def test_hoster_starts_hosts_by_its_command_and_manager_uses_all(vm):
    add_two(vm)
    assert sorted(vm.read("hosted").split()) == [*ADDRESSES[:2], "opt", "opt"]
    tids = re.findall(r"^t([0-9a-f]+)$", vm.console("spawn -6 limits").out, re.M)
    assert {int(tid, 16) >> 18 for tid in tids} == {1, 2, 3}
    assert "hello, world" in hello(vm)


def test_tasker_starts_tasks_under_its_limits_on_the_cores_of_the_manager(vm):
    cores = sorted(os.sched_getaffinity(0))[:4]
    assert "successful" in vm.console(f"spawn -{len(cores)} -h0 limits").out
    for number, core in enumerate(cores):
        vm.await_log(f"open files 77, core {number} is {core}.")
    if not vm.build.is_sanitized():
        vm.console("spawn -h0 greedy")
        vm.await_log("has none")
    vm.console("spawn -h0 spinning")
    wait_until(lambda: re.search(r'"spinning": ended with signal (9|24) ', vm.log()),
               "it is ended after a second of the processor")


def kill_in_request(vm, service, command, has_begun):
    """Returns the console's output."""
    asking = vm.popen([vm.build.pvm], stdin=subprocess.PIPE, stderr=subprocess.STDOUT, bufsize=0)
    asking.stdin.write(f"{command}\n".encode())
    wait_until(has_begun, "the service is asked")
    assert asking.poll() is None
    pvmtest.end_pid(service)
    return asking.communicate(timeout=pvmtest.STEP_LIMIT_S)[0].decode()


def test_manager_is_killed_in_the_middle_of_a_request(vm):
    def enrolled():
        return len(re.findall(r"task t[0-9a-f]+: enrolled", vm.log()))

    add_two(vm)
    manager, = vm.spawned("manager")
    os.kill(manager, signal.SIGSTOP)
    before = enrolled()
    assert "2 successful" in kill_in_request(vm, manager, "spawn -2 hello_other",
                                             lambda: enrolled() > before)


def test_hoster_is_killed_in_the_middle_of_a_request(vm):
    hoster, = vm.spawned("hoster")
    vm.write("slow", "")
    assert "2 successful" in kill_in_request(vm, hoster, "add " + " ".join(ADDRESSES[2:]),
                                             (vm.folder / "begun").exists), vm.log()


def test_tasks_that_a_killed_tasker_has_not_handed_over_are_said_to_have_ended(vm):
    tasker, = [pid for pid in vm.spawned("tasker") if pvmtest.parent_of(pid) == vm.master.pid]
    tid = re.search(r"^t[0-9a-f]+$", vm.console("spawn -h0 /bin/sleep 600").out, re.M)[0]
    wait_until(lambda: vm.spawned("sleep"), "it runs")
    pvmtest.end_pid(tasker)
    wait_until(lambda: "No such task" in vm.console("pstat " + tid).out, "it has ended")
    assert "hello, world" in hello(vm), "the daemon starts tasks itself"
