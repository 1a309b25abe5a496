# SPDX-License-Identifier: BSD-3-Clause
"""A daemon short of descriptors, memory or names starts or explains why not, and leaves nothing
behind. An idle daemon does no work."""
import re
import select
import shutil
import signal
import subprocess
import time

import pytest

import pvmtest
from pvmtest import eventually, size, wait_until

pytestmark = [pytest.mark.root, pytest.mark.generic, pytest.mark.faults]

LITTLE_MEMORY_KIB, SPAWNS_OF_500 = size(([], 2), ([120 * 1024], 8))
LITTLE_MEMORY_KIB += range(20 * 1024, 12 * 1024, size(-2400, -1200))
IDLE_WATCH_S, WAKEUPS_PER_S_MAX = 3, 5


def start_under(vm, limit, prelude=""):
    """Only the daemon has that ulimit. Its program `sleeper` runs the prelude first."""
    vm.write("sleeper", f"#!/bin/sh\n{prelude}\nexec sleep 600\n")
    vm.env["PVM_PATH"] = str(vm.folder)
    vm.wrap = ["sh", "-c", f'ulimit {limit}; exec "$@"', "sh"]
    vm.start()
    vm.wrap = []


def successes(outcome):
    found = re.search(r"(\d+) successful", outcome.out)
    return found and int(found[1])


def halt(vm):
    vm.halt()
    vm.expect_nothing_left()


@pytest.fixture
def unsanitized(build):
    if build.is_sanitized():
        pytest.skip("a sanitizer takes terabytes")


def test_without_descriptors_a_spawn_is_refused_and_the_others_go_on(vm):
    start_under(vm, "-n 60")
    outcome = vm.console("spawn -60 sleeper")
    assert successes(outcome) in range(1, 60) and "resources" in outcome.out.lower()
    eventually(lambda: len(vm.spawned("sleep")), successes(outcome), "those that started run")
    halt(vm)


def test_the_soft_limit_of_descriptors_is_only_that_of_the_tasks(vm):
    start_under(vm, "-S -n 100", "ulimit -S -n")
    assert successes(vm.console("spawn -150 sleeper")) == 150
    eventually(lambda: vm.log().count("] 100\n"), 150, "all have the limit of the user")
    halt(vm)


def test_pvm_max_tasks_is_a_limit(vm):
    vm.env["PVM_MAX_TASKS"] = "5"
    assert successes(vm.start().console("spawn -9 /bin/sleep 600")) in range(6)
    halt(vm)


def test_an_idle_daemon_sleeps(vm):
    def switches():
        return [pvmtest.number_of(pid, "voluntary_ctxt_switches") for pid in daemons]

    assert successes(vm.start().add("local")) == 1
    daemons = vm.daemons().values()
    assert len(daemons) == 2
    wait_until(lambda: not vm.tasks("pvm"), "the console is gone")
    # Two counts with nothing but time between; the first second is what just ended.
    time.sleep(1)
    began, before = time.monotonic(), switches()
    time.sleep(IDLE_WATCH_S)
    for first, last in zip(before, switches()):
        assert (last - first) / (time.monotonic() - began) <= WAKEUPS_PER_S_MAX
    halt(vm)


def files_left(vm, said):
    """Without the log of a daemon that began and could not go on: that stays (pvmd.8)."""
    places = list(vm.tmp.glob("**/pvm-*"))
    names = [path.name for place in places for path in place.glob("**/*") if not path.is_dir()]
    if "stopping: " in said and sorted(names) == ["@failed.log", "log"]:
        shutil.rmtree(places[0])
        return []
    return places


def starts(vm, prelude=":"):
    """Whether a daemon starts after that line of sh. If not, it must fail in order."""
    print(prelude, *vm.wrap)
    with open(vm.folder / "errors", "wb") as errors:
        daemon = vm.popen(["sh", "-c", prelude + "; exec pvmd -nh0"], stderr=errors, bufsize=0)
    assert select.select([daemon.stdout], [], [], 60)[0], "it neither starts nor ends"
    if socket := daemon.stdout.read(4096).strip():
        # Without a watchdog, of which it warns, nothing cleans up after kill -9.
        daemon.send_signal(signal.SIGTERM if "no watchdog" in vm.read("errors") else signal.SIGKILL)
    status, said = daemon.wait(60), vm.read("errors").strip()
    assert "ended by signal" not in said
    if not socket:
        assert status in (1, 127) and said  # the second is the loader's
    wait_until(lambda: not vm.leftovers() and not files_left(vm, said), f"nothing is left ({said})")
    return bool(socket)


def test_with_few_descriptors_it_starts_or_says_why_not(vm):
    for count in range(3, size(20, 40)):
        starts(vm, f"ulimit -n {count}")
    assert starts(vm, "ulimit -n 64")


def test_with_little_memory_it_starts_or_says_why_not(vm, unsanitized):
    """With less, the kernel kills an unoptimised pvmd before its first instruction."""
    for kib in [*range(4096, size(16000, 40000), 1024), 100000]:
        starts(vm, f"ulimit -v {kib}")
    assert starts(vm, "ulimit -v 200000")


def test_with_room_for_few_names_it_starts_or_says_why_not(vm, mount):
    """It needs directories, lock, log, socket and `here`."""
    vm.env["PVM_TMP"] = str(vm.folder)
    started = []
    for count in range(1, 12):
        mount(f'mount -t tmpfs -o nr_inodes={count} small "$PVM_TMP"')
        started.append(starts(vm))
    assert not started[0] and started[-1]


def test_a_daemon_that_can_have_no_more_memory_serves_on(vm, unsanitized):
    """Tasks until no memory is left to the daemon: an error for who asks. The first tasks print for
    a console that stands still, the others for the log."""
    for kib in LITTLE_MEMORY_KIB:
        start_under(vm, f"-S -v {kib}", "ulimit -v unlimited; seq 2000")
        unread = vm.popen(["pvm"], stdin=subprocess.PIPE, bufsize=0)
        unread.stdin.write(b"spawn -300 -> sleeper\n")
        wait_until(lambda: vm.spawned("sleep") or vm.master_end(), "a task")
        for _ in range(SPAWNS_OF_500):
            if successes(vm.console("spawn -500 sleeper")) != 500:
                break
        running = len(vm.spawned("sleep"))
        print(f"{running} tasks run in {kib} KiB")
        assert not vm.master_end()
        assert "h0" in vm.host_names()
        unread.kill()
        vm.console("reset")
        wait_until(lambda: "sleeper" not in vm.console("ps -a").out, "the tasks are ended")
        halt(vm)
        if running < 280:  # the first spawn has filled it
            break
