# SPDX-License-Identifier: BSD-3-Clause
"""Uses each part of PVM once, on three local hosts, and needs nothing of Linux."""
import importlib.util
import re
import shutil
import subprocess
import sys
import urllib.request

import pytest

import pvmtest
from anywhere import MachineWithoutProc

pytestmark = [pytest.mark.seconds(10),
              pytest.mark.skipif(not shutil.which("ps"), reason="ps is not installed")]

POOL = "import pvm\nwith pvm.Executor() as ex: print(sum(ex.map(abs, range(-100, 0))))"


@pytest.fixture
def vm(build):
    with MachineWithoutProc(build) as machine:
        machine.start().add("local:2")
        assert sorted(machine.daemons()) == sorted(machine.host_names()), machine.log()
        assert len(machine.daemons()) == 3, machine.log()
        yield machine
        if machine.master.poll() is None:
            machine.halt()
        machine.expect_nothing_left()


def runs(pid):
    """By its pid, because macOS hides the environment of its own programs."""
    state = subprocess.run(["ps", "-o", "stat=", "-p", pid], stdout=subprocess.PIPE).stdout
    return state.strip()[:1] not in (b"", b"Z")


def test_tasks_exchange_messages_and_a_group_adds_up(vm):
    tutorial = vm.build.examples / "tutorial"
    for command in [tutorial / "workers"], [vm.build.pvm, "-np", "6", tutorial / "group"]:
        done = vm.run(command)
        assert done.status == 0 and re.search(r"\b\d+ primes", done.out)


def test_pvm_run_runs_jobs_and_one_of_a_few_mib_stays_within_1_gib(vm):
    done = vm.run([vm.build.pvm, "run", "-k", "--memory", "1G", "echo", ":::", *"abc"])
    assert (done.status, done.out) == (0, "a\nb\nc\n"), done


def test_the_python_pool_maps(vm):
    folder = vm.build.folder / "python"
    if not any(folder.glob("pvm/_core.*so")) or not importlib.util.find_spec("cloudpickle"):
        pytest.skip("the headers of Python or cloudpickle are not installed")
    done = vm.run([sys.executable, "-c", POOL], env=dict(vm.env, PYTHONPATH=str(folder)))
    assert (done.status, done.out) == (0, "5050\n"), done


def test_pvm_web_serves_its_page(vm):
    if not (vm.build.bin / "pvmweb").exists():
        pytest.skip("libmicrohttpd is not installed")
    server = vm.popen([vm.build.pvm, "web", "--no-browser"])
    lines = pvmtest.Lines(server)
    address = pvmtest.wait_until(lambda: re.search(r"http://\S+", lines.next()), "an address")
    browser = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    assert b"<html" in browser.open(address[0], timeout=pvmtest.STEP_LIMIT_S).read()
    server.terminate()
    server.wait(pvmtest.STEP_LIMIT_S)


def test_halt_ends_the_children_of_a_task(vm):
    note = vm.tmp / "child"
    note.touch()
    vm.run([vm.build.pvm, "spawn", "/bin/sh", "-c", f"sleep 600 & echo $! >{note}; wait"])
    child = pvmtest.wait_until(note.read_text, "the child starts").strip()
    assert runs(child)
    vm.halt()
    pvmtest.wait_until(lambda: not runs(child), "the child ends")
