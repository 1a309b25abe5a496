# SPDX-License-Identifier: BSD-3-Clause
"""Consoles and a second pvmd find the virtual machine as long as any of its daemons runs on this
computer, even while another is dying."""
import os
import signal
import socket
import time

import pytest

import pvmtest
from pvmtest import eventually, wait_until

pytestmark = [pytest.mark.generic, pytest.mark.faults]

RACES = 12
OTHERS = ["h0-1", "h0-2"]


def here_of(vm):
    try:
        return os.readlink(vm.host_folder("here"))
    except OSError:
        return ""


def start(vm, count, **variables):
    """Returns the daemons."""
    vm.env.update(variables)
    vm.start().add(f"local:{count - 1}")
    eventually(lambda: len(vm.host_names()), count, "the hosts come")
    vm.await_voters(count)
    return vm.daemons()


def await_hosts(vm, names):
    eventually(lambda: sorted(vm.host_names()), sorted(names), "the console's hosts", step_s=0.1)


def halt(vm):
    vm.console("halt")
    vm.expect_nothing_left()


def test_after_the_masters_death_the_others_are_found(vm):
    daemons = start(vm, 3, **pvmtest.NEVER_SILENT)
    os.kill(daemons.pop("h0"), signal.SIGKILL)
    wait_until(lambda: here_of(vm) in OTHERS, "`here` names one that lives")
    await_hosts(vm, OTHERS)
    eventually(vm.daemons, daemons, "the console has not started another daemon")
    assert "1 successful" in vm.add("local").out
    halt(vm)


def test_they_are_found_when_its_watchdog_died_with_it(vm):
    """Neither of the two gives anything on."""
    start(vm, 3, PVM_DEAD_AFTER="5")
    watchdogs = vm.watchdogs("h0")
    vm.master.send_signal(signal.SIGSTOP)  # or it may start another watchdog
    for pid in [*watchdogs, vm.master.pid]:
        os.kill(pid, signal.SIGKILL)
    await_hosts(vm, OTHERS)
    wait_until(lambda: here_of(vm) in OTHERS, "`here` names one that lives")
    vm.console("halt")
    eventually(vm.processes, [], "all processes end")


def test_consoles_that_begin_as_daemons_die_find_the_others(vm):
    daemons = start(vm, RACES + 2)
    for i in range(RACES):
        os.kill(daemons.pop(here_of(vm)), signal.SIGKILL)
        time.sleep(0.0004 * i)
        assert "DTID" in vm.console("version\nconf").out
        # A killed or refused daemon may take a moment to exit; a separate machine stays.
        wait_until(lambda: vm.daemons().keys() <= daemons.keys(), "no other machine was begun")
        await_hosts(vm, daemons)
    halt(vm)


def test_a_second_master_is_told_of_the_first_machine(vm):
    os.kill(start(vm, 3)["h0"], signal.SIGKILL)
    named = vm.sh("pvmd -nother", status=1, err="already runs here").out.strip()
    if named == vm.socket:  # it counts as living until its watchdog has woken
        wait_until(lambda: not os.path.exists(named), "the watchdog removes the socket")
        named = vm.sh("pvmd -nother", status=1).out.strip()
    assert named in [str(vm.host_folder(name) / "sock") for name in OTHERS]
    wait_until(lambda: not vm.host_folder("other").exists(), "it leaves nothing")
    await_hosts(vm, OTHERS)
    halt(vm)


def test_a_master_that_is_deleted_gives_on_its_name(vm):
    start(vm, 3)
    assert here_of(vm) == "h0"
    vm.console("delete h0")
    wait_until(lambda: here_of(vm) in OTHERS, "`here` goes on")
    await_hosts(vm, OTHERS)
    halt(vm)


@pytest.mark.parametrize("stop", [lambda front: front.stdout.close(), lambda front: front.kill()],
                         ids=["nobody_reads_its_answer", "its_starter_is_killed"])
def test_a_new_host_without_a_master_ends_with_its_starter(vm, stop):
    vm.env.update(pvmtest.NEVER_SILENT)
    with socket.socket(type=socket.SOCK_DGRAM) as wall:
        wall.bind(("127.0.0.1", 0))
        front = vm.popen(["pvmd", "-s", "-w", "-nhx", "-v", vm.vmid, "-j", "2:7",
                          "-m", f"9:{'11' * 32}:[::ffff:127.0.0.1]:{wall.getsockname()[1]}"])
        assert b"ddpro<" in front.stdout.readline()
        assert vm.host_folder("hx").exists()
        time.sleep(0.1)
        assert front.poll() is None
        assert ["-s"] in [pvmtest.words_of(pid)[1:2] for pid in vm.processes()]
        stop(front)
        vm.expect_nothing_left()
        assert not list(vm.tmp.glob("pvm-*"))
        front.wait(60)
