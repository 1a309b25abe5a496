# SPDX-License-Identifier: BSD-3-Clause
"""Daemons run out of disk, descriptors and memory while injection.c checks the promises. Requests
fail with a message, nothing is lost, and all works again afterwards."""
import contextlib
import os
import pathlib
import re
import resource
import select
import shutil
import socket
import subprocess
import sys

import pytest

import injection
import pvmtest

pytestmark = [pytest.mark.faults, pytest.mark.full, pytest.mark.generic]

HOSTS = 3
STEADY_LIMIT_S = 60
CONNECTIONS_MAX = 1500
LIMITED = "h0", "h0-1"  # in their memory


class Work:
    """A machine at work. The job writes into |folder|, and it and the consoles are at |home|."""

    def __init__(self, vm, folder=None, home="h0"):
        self.vm = vm
        self.ended = 0  # tasks that ended because they were to
        vm.env.update(injection.SETTINGS)
        injection.start_hosts(vm, HOSTS).wrap = []
        vm.env["PVMSOCK"] = injection.socket_of(vm, home)
        self.job = injection.Job(vm, 2, folder, pvmtest.size(3, 1))
        self.await_steady(HOSTS)
        self.daemons = vm.daemons()

    def await_steady(self, hosts):
        self.job.wait_until_steady(hosts, self.job.status()[0], STEADY_LIMIT_S)

    def expect_unharmed(self):
        self.await_steady(HOSTS)
        assert self.vm.daemons() == self.daemons
        assert self.job.status().ended <= self.ended

    def exchange(self, *numbers):
        """Of messages between h0 and h0-1, by across.c."""
        return self.vm.run([self.vm.build.helpers / "across", "h0-1", *numbers], 100,
                           env=dict(self.vm.env, PVMSOCK=self.vm.socket))

    def expect_exchange(self, size):
        outcome = self.exchange(4, size, 500)
        assert outcome.out.startswith("ok"), outcome

    def end(self):
        self.job.stop()
        injection.finish(self.vm)


def test_a_full_disk_is_told_and_costs_nothing(vm):
    for unshare in ["unshare", "--mount"], ["unshare", "-Ur", "--mount"]:
        if shutil.which("unshare") and not subprocess.call([*unshare, "mount", "-t", "tmpfs",
                                                            "tmpfs", vm.tmp]):
            subprocess.run([*unshare, sys.executable, "-m", "pytest",
                            pathlib.Path(__file__).with_name("full_disk.py")],
                           env=dict(os.environ, TMPDIR=str(vm.tmp)), timeout=400, check=True)
            return
    pytest.skip("the kernel allows no mounts of our own here")


def test_without_descriptors_new_tasks_wait_or_are_refused_and_work_goes_on(vm):
    vm.wrap = ["sh", "-c", 'ulimit -n 80; exec "$@"', "sh"]
    work = Work(vm)
    with contextlib.ExitStack() as held:
        for _ in range(150):
            one = held.enter_context(socket.socket(socket.AF_UNIX))
            one.settimeout(0.5)
            if one.connect_ex(vm.socket):
                break
        vm.popen([vm.build.pvm])  # it may come in or not: the job must go on
        work.expect_unharmed()
    pvmtest.wait_until(lambda: len(vm.host_names()) == HOSTS, "consoles come in again", step_s=0.3)
    work.expect_exchange(1 << 20)
    work.expect_unharmed()
    work.end()


# ---- little memory ----

@pytest.fixture
def work(vm):
    if vm.build.is_sanitized() or not hasattr(resource, "prlimit"):
        pytest.skip("a sanitizer needs more address space than there would be")
    return Work(vm, home="h0-2")


def limit_memory(pid, extra):
    most = pvmtest.number_of(pid, "VmSize") * 1024 + extra if extra else resource.RLIM_INFINITY
    resource.prlimit(pid, resource.RLIMIT_AS, (most, resource.RLIM_INFINITY))


def has_ended(vm, work):
    """Whether a daemon did: one that has no memory for what it must not lose ends, says so, and is
    a host that went. The others go on, whichever it is."""
    def gone():
        return set(work.daemons) - set(vm.daemons())

    since = work.job.status()[0]
    pvmtest.wait_until(lambda: gone() or work.job.is_steady(HOSTS, since),
                       "the job is steady, or a daemon ends", STEADY_LIMIT_S)
    names = gone()
    for name in names:
        assert re.search("(stopping|cannot continue): no memory", vm.log(name))
    if names:
        pvmtest.eventually(lambda: len(vm.host_names()), HOSTS - len(names), "the rest", step_s=0.2)
        work.await_steady(HOSTS - len(names))
    else:
        work.expect_unharmed()
    return bool(names)


def shortages(work):
    """The lines of the logs that tell of a process or a connection that was refused."""
    return [line for name in work.daemons for line in work.vm.log(name).splitlines()
            if re.search("no memory (for|to|or)|cannot start: .* memory", line)]


def recover(work):
    for name in LIMITED:
        limit_memory(work.daemons[name], 0)
    work.expect_exchange(8 << 20)


def test_without_memory_what_needs_it_is_refused_and_work_goes_on(vm, work):
    """The daemons of two hosts may not grow by more than some MB. That is enough for hundreds of
    tasks; messages that need more are refused or wait, and everything else goes on."""
    for name in LIMITED:
        limit_memory(work.daemons[name], 24 << 20)
    vm.console("spawn -300 hello")
    work.expect_unharmed()
    assert not shortages(work)
    for count, size in pvmtest.size(((2, 32 << 20), (700, 60000), (1, 100 << 20)),
                                    ((4, 32 << 20), (2000, 60000), (1, 100 << 20))):
        print(count, "messages of", size, "bytes", work.exchange(count, size, 100))
        if has_ended(vm, work):
            break
    else:
        recover(work)
    work.end()


def connect_until_refused(path, held):
    """Keeps connections to a daemon open until it closes one."""
    watch = select.poll()
    for _ in range(CONNECTIONS_MAX):
        one = held.enter_context(socket.socket(socket.AF_UNIX))
        one.connect(path)
        watch.register(one, select.POLLHUP)
        if watch.poll(1):
            return
    assert watch.poll(pvmtest.STEP_LIMIT_S * 1000)  # they may all wait in its backlog


def test_new_tasks_do_not_take_the_last_memory_of_a_daemon(vm, work):
    """Connections use up the memory of two of three daemons, whose end would be the end of the
    majority. They refuse new tasks while they still have the memory to serve the old ones."""
    with contextlib.ExitStack() as held:
        for name in LIMITED:
            limit_memory(work.daemons[name], 2 << 20)
            connect_until_refused(injection.socket_of(vm, name), held)
        vm.console("spawn -300 hello")
        work.expect_unharmed()
        assert any("cannot start" in line for line in shortages(work))
    recover(work)
    work.end()
