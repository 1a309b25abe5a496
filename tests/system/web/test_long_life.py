# SPDX-License-Identifier: BSD-3-Clause
"""Weeks of use: one virtual machine and its `pvm web` take 1,000 mixed runs.

Each run gives its result, and `pvm status` beside them raises no alarm for a good one. The costs at
the end are compared with those after the first fifth of the runs. Then a browser looks at the page;
its screenshots go into Build.cache(). PVM_TEST_RUNS sets the number of runs."""
import contextlib
import json
import random
import re
import shutil
import signal
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

import pvmtest
import webbed
from computers import VirtualMachine

pytestmark = [pytest.mark.full, pytest.mark.seconds(600)]

RUNS = pvmtest.setting("RUNS", 1000)
KIB = 1024
DATA_BYTES = 64 * KIB
# (factor, margin): a cost may grow to factor times its early value, plus margin.
BOUNDS = {"memory": (1, 1024 * KIB), "descriptors": (1, 0), "processes": (1, 0),
          "disk": (1, 256 * KIB), "files": (1, 20), "calls": (1.2, 0)}
# These calls wait or carry messages, so their number depends on the timing.
TIMED_CALLS = "/poll|select|futex|sched_yield|sleep|clock|timer|wait|^recv|^send"
POOL = """
    import pvm, sys
    with pvm.Executor(2, name="pool") as pool:
        print(sum(pool.map(abs, [int(sys.argv[1]), -1])))
"""


class Workplace(webbed.Serving, VirtualMachine):
    pass


@pytest.fixture
def vm(build):
    if not shutil.which("strace"):
        pytest.skip("needs strace")
    with Workplace(build) as machine:
        yield machine


# ---- the kinds of run; each gets its number ----

def sweep(vm, number):
    vm.sh(f"pvm run -k echo ::: {number} b c d", f"{number}\nb\nc\nd\n")


def sweep_with_new_data(vm, number):
    data = random.Random(number).randbytes(DATA_BYTES)
    (vm.folder / "data").write_bytes(data)
    vm.sh(f"pvm run --no-local cp data ::: copy{number}")
    assert (vm.folder / f"copy{number}").read_bytes() == data
    (vm.folder / f"copy{number}").unlink()


def sweep_on_further_host(vm, number):
    vm.sh(f"pvm run --only-hosts -S south echo ::: {number}", f"{number}\n")
    vm.sh("pvm delete south")


def detached_sweep(vm, number):
    name = f"night{number}"
    vm.sh(f"pvm run --detach --name {name} -k echo ::: {number} b && pvm runs {name} wait")
    vm.sh(f"pvm runs {name} fetch", f"{number}\nb\n")


def removed_sweep(vm, number):
    detached_sweep(vm, number)
    vm.sh(f"pvm runs night{number} remove")


def failed_sweep(vm, number):
    vm.sh("pvm run --name bad test 1 = ::: 1 2 3", status=2)


def interrupted_sweep(vm, number):
    run = vm.begin("exec pvm run --name bad --line-buffer 'echo on; sleep {}' ::: 3600")
    assert run.stdout.readline() == b"on\n"
    run.send_signal(signal.SIGKILL if number % 2 else signal.SIGTERM)
    assert vm.end(run, status=None).status != 0


def tasks_in_group(vm, number):
    meet = f"{vm.build.helpers}/launched meet group{number} $PVM_INDEX 3"
    assert sorted(vm.sh(f"pvm -np 3 sh -c 'exec {meet}'").out.split()) == ["0", "1", "2"]


def tasks_with_files(vm, number):
    vm.sh(f"pvm -np 2 --copy-folder sh -c 'echo {number} >part$PVM_INDEX'")
    vm.sh("cat part? && rm part?", f"{number}\n" * 2)


def python_pool(vm, number):
    vm.sh(f"{sys.executable} pool.py {number}", f"{number + 1}\n")


SHARES = {sweep: 12, sweep_with_new_data: 8, sweep_on_further_host: 1, removed_sweep: 6,
          failed_sweep: 3, interrupted_sweep: 2, tasks_in_group: 11, tasks_with_files: 5,
          python_pool: 2}
ROUND = [kind for kind, share in SHARES.items() for _ in range(share)]


# ---- alarms ----

def false_alarms(problems):
    return [problem for problem in problems if "run bad" not in problem["title"] + problem["text"]]


def watch_status(vm, has_ended):
    alarms = {}
    while not has_ended.wait(0.2):
        problems = json.loads(vm.sh("pvm status --json").out)["problems"]
        alarms.update((problem["key"], problem) for problem in false_alarms(problems))
    return list(alarms.values())


def work(vm, numbers, kinds):
    """Returns the false alarms of `pvm status`."""
    has_ended = threading.Event()
    with ThreadPoolExecutor() as threads:
        alarms = threads.submit(watch_status, vm, has_ended)
        try:
            for number in numbers:
                order = random.Random(number // len(kinds)).sample(kinds, len(kinds))
                order[number % len(kinds)](vm, number)
        finally:
            has_ended.set()
    return alarms.result()


# ---- costs ----

def await_rest(vm):
    pvmtest.eventually(lambda: json.loads(vm.sh("pvm status --json").out)["programs"],
                       [{"name": "(not spawned)", "tasks": 1}], "only `pvm web` is left")


@contextlib.contextmanager
def traced(vm, path):
    """Lists the calls of all commands, of the daemons, and of whatever these start."""
    strace = ["strace", "-fy", "-A", "-o", str(path), "-e", "trace=!" + TIMED_CALLS]
    daemons = vm.daemons().values()
    tracer = vm.popen([*strace, *(f"-p{pid}" for pid in daemons)])
    for _ in daemons:
        if b" attached" not in tracer.stderr.readline():
            pytest.skip("strace may not attach to the daemons")
    vm.wrap = strace
    yield
    vm.wrap = []
    tracer.terminate()
    vm.end(tracer, status=None)


def count_calls(vm, kind, number):
    path = vm.home / "calls"
    await_rest(vm)
    with traced(vm, path):
        kind(vm, number)
    # A search in /proc meets the processes of all other tests too.
    count = len(re.findall(rb"(?m)^\d+ +\w+\((?!.*/proc[/>])", path.read_bytes()))
    path.unlink()
    assert count > 100
    return count


def calls_of_runs(vm, number):
    return {("calls", kind.__name__): min(count_calls(vm, kind, number + i) for i in range(3))
            for kind in (sweep_with_new_data, removed_sweep, tasks_in_group, tasks_with_files)}


def holdings(vm):
    await_rest(vm)
    sizes = vm.sh(r"find ~ -ignore_readdir_race -printf '%k\n'").out.split()
    costs = {("disk", "all"): sum(map(int, sizes)) * KIB, ("files", "all"): len(sizes),
             ("processes", "all"): len(vm.processes())}
    for name, pid in {**vm.daemons(), "pvmweb": vm.tasks("pvmweb")[0]}.items():
        costs["memory", name] = pvmtest.own_bytes(pid)
        costs["descriptors", name] = pvmtest.count_descriptors(pid)
    assert all(costs.values())
    return costs


def excesses(early, late):
    found = []
    for (cost, subject), first in early.items():
        last, (factor, margin) = late[cost, subject], BOUNDS[cost]
        print(f"# {cost} of {subject}: {first} at first, {last} at last")
        if last > first * factor + margin:
            found.append(f"{cost} of {subject}: from {first} to {last}")
    return found


@pytest.mark.parametrize("cost, early, late", [
    ("memory", 2000 * KIB, 3600 * KIB), ("descriptors", 20, 21), ("processes", 6, 7),
    ("disk", 900 * KIB, 4100 * KIB), ("files", 90, 190), ("calls", 3000, 3800)])
def test_the_judge_notices_a_leak(cost, early, late):
    assert excesses({(cost, "h0"): early}, {(cost, "h0"): late})
    assert not excesses({(cost, "h0"): early}, {(cost, "h0"): early})


# ---- the views ----

def boxes(browser, selector):
    return browser.script("return [...document.querySelectorAll(arguments[0])]"
                          ".map(node => node.getBoundingClientRect())", selector)


def expect_live_work_in_sight(vm, browser):
    vm.begin("exec pvm run --name today -j2 sleep ::: 0.2 0.4 3600 3600 3600 3600 3600")
    browser.open(vm)
    browser.see("#runs", r"^today.*2 of 7 .*4 running")
    browser.see("#hosts", "h0.*today: sleep.*north.*today: sleep")
    browser.see("#earlier", f"night{RUNS - 1}")
    browser.see("#earlier", r"\A(?!.*unknown)")  # the removed runs have gone
    browser.screenshot("long-life")
    height = browser.script("return innerHeight")
    assert all(0 < box["bottom"] <= height for box in boxes(browser, "#runs, #hosts"))
    for width in 1400, 400:
        browser.resize(width, height)
        lines = boxes(browser, "#earlier .run")
        assert 0 < len(lines) <= 40 and all(box["height"] < 32 for box in lines)
        assert browser.script("return document.documentElement.scrollWidth") <= width
    browser.script("document.getElementById('earlier').scrollIntoView()")
    browser.screenshot("long-life-narrow")
    assert not browser.script_errors()
    assert vm.sh("script -qec 'pvm runs' /dev/null").out.splitlines()[-1].startswith("today ")


def test_a_thousand_runs_leave_the_machine_as_it_was(vm, hosts, chromium):
    """The last tenth are detached runs that nobody removes, so they may take room."""
    hosts.make("north")
    hosts.make("south")
    vm.write("pool.py", POOL)
    vm.start().add("north")
    vm.serve()
    numbers, warm, kept = range(RUNS), max(RUNS // 5, len(ROUND)), RUNS - RUNS // 10
    alarms = work(vm, numbers[:warm], ROUND)
    early = calls_of_runs(vm, RUNS) | holdings(vm)
    alarms += work(vm, numbers[warm:kept], ROUND)
    late = holdings(vm)
    alarms += work(vm, numbers[kept:], [detached_sweep])
    late |= calls_of_runs(vm, 2 * RUNS)
    assert not excesses(early, late) + alarms
    expect_live_work_in_sight(vm, chromium)
    assert not false_alarms(vm.json("/now")["problems"])
