#!/usr/bin/env python3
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
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import injection  # noqa: E402
import pvmtest  # noqa: E402

INSIDE = "PVM_TEST_FULL_DISK"
HOSTS = 3
STEADY_LIMIT_S = 60
CONNECTIONS_MAX = 1500


class Work:
    """A machine at work; |prepare| is called with it before the first daemon."""

    def __init__(self, build, prepare=None, home=None):
        self.machine = pvmtest.Machine(build, injection.SETTINGS)
        self.prepare = prepare
        self.home = home  # the job and the consoles are there, not at the master
        self.ended = 0  # tasks that ended because they were to

    def __enter__(self):
        machine = self.machine
        try:
            if self.prepare:
                self.prepare(machine)
            machine.start()
            machine.wrap = []
            machine.add("local:%d" % (HOSTS - 1))
            if self.home:
                machine.env["PVMSOCK"] = str(machine.host_folder(self.home) / "sock")
            self.folder = pathlib.Path(tempfile.mkdtemp(prefix="pvmt-job-"))
            self.job = injection.Job(machine, 2, self.folder, pvmtest.size(3, 1))
            self.job.wait_until_steady(HOSTS, 0, STEADY_LIMIT_S)
            self.daemons = machine.daemons()
        except Exception:
            machine.__exit__()
            raise
        return self

    def __exit__(self, kind, *unused):
        if kind:
            injection.print_logs(self.machine, 8)
        self.machine.__exit__()
        shutil.rmtree(self.folder, ignore_errors=True)

    def expect_unharmed(self):
        self.job.wait_until_steady(HOSTS, self.job.status()[0], STEADY_LIMIT_S)
        if self.machine.daemons() != self.daemons:
            raise pvmtest.Failure("daemons %s, then %s" % (self.daemons, self.machine.daemons()))
        if self.job.status()[4] > self.ended:
            raise pvmtest.Failure("%d tasks ended" % self.job.status()[4])

    def end(self):
        self.job.stop()
        self.machine.console("halt")
        self.machine.expect_nothing_left()


def expect(condition, words):
    if not condition:
        raise pvmtest.Failure(str(words))


# ---- a full disk ----

def small_disk(machine):
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=512k,nr_inodes=200,mode=700", "tmpfs",
                    str(machine.tmp)], check=True)


def fill(path):
    with open(path, "wb", buffering=0) as filler:
        try:
            while filler.write(b"x" * 4096):
                pass
        except OSError:
            pass


def inside_full_disk():
    build = pvmtest.require_build()
    with Work(build, small_disk) as work:
        machine = work.machine
        fill(machine.tmp / "filler")
        for _ in range(10):
            machine.console("conf\nspawn no-such-program\nversion")
        work.expect_unharmed()
        outcome = machine.run([build.helpers / "across", "h0-1", 4, 1 << 20, 500], 60)
        expect(outcome.out.startswith("ok"), outcome)
        outcome = machine.add("local")
        words = outcome.out + machine.log()
        if "1 successful" in outcome.out:
            print("# a host still fitted")
            work.ended = 2
            machine.console("delete " + next(n for n in machine.host_names()
                                             if n not in work.daemons))
        else:
            expect(re.search(r"space|disk|ENOSPC|[Cc]an't start", words), words)
        work.expect_unharmed()
        (machine.tmp / "filler").unlink()
        outcome = machine.add("local")
        expect("1 successful" in outcome.out, "with room again: %s" % outcome)
        work.job.wait_until_steady(HOSTS + 1, work.job.status()[0], STEADY_LIMIT_S)
        work.end()
    return 0


def full_disk(tap):
    name = "a full disk under work: refused in words, nothing lost, and well again"
    for words in (["unshare", "--mount"], ["unshare", "-Ur", "--mount"]):
        if not shutil.which("unshare") or subprocess.run(
                words + ["sh", "-c", "mount -t tmpfs tmpfs /mnt"],
                stderr=subprocess.DEVNULL, check=False).returncode != 0:
            continue
        run = subprocess.run(words + [sys.executable, str(pathlib.Path(__file__).resolve())],
                             env=dict(os.environ, **{INSIDE: "1"}), stdout=subprocess.PIPE,
                             stderr=subprocess.STDOUT, text=True, timeout=400, check=False)
        tap.ok(run.returncode == 0, name, run.stdout[-3000:])
        return
    tap.skip(name, "the kernel allows no mounts of our own here")


# ---- no descriptors ----

def few_descriptors(build):
    """With 80 descriptors for each daemon, new tasks are refused and the others stay."""
    def limit(machine):
        machine.wrap = ["sh", "-c", "ulimit -n 80; exec \"$@\"", "sh"]
    with Work(build, limit) as work:
        machine, held = work.machine, []
        try:
            for _ in range(150):
                one = socket.socket(socket.AF_UNIX)
                one.settimeout(0.5)
                try:
                    one.connect(machine.socket)
                except OSError:
                    one.close()
                    break
                held.append(one)
            # A console may come in or not: the job must go on.
            machine.popen([build.pvm])
            work.expect_unharmed()
        finally:
            for one in held:
                one.close()
        pvmtest.wait_until(lambda: len(machine.host_names()) == HOSTS, "consoles come in again", 60,
                           0.3)
        outcome = machine.run([build.helpers / "across", "h0-1", 4, 1 << 20, 500], 60)
        expect(outcome.out.startswith("ok"), outcome)
        work.expect_unharmed()
        work.end()


# ---- little memory ----

def limit_memory(pid, extra):
    most = pvmtest.number_of(pid, "VmSize") * 1024 + extra if extra else resource.RLIM_INFINITY
    resource.prlimit(pid, resource.RLIMIT_AS, (most, resource.RLIM_INFINITY))


def has_ended(work):
    """Whether a daemon did: one that has no memory for what it must not lose ends, says so, and is
    a host that went. The others go on, whichever it is."""
    machine, since = work.machine, work.job.status()[0]

    def gone():
        return set(work.daemons) - set(machine.daemons())

    pvmtest.wait_until(lambda: gone() or work.job.is_steady(HOSTS, since),
                       "the job is steady, or a daemon ends", STEADY_LIMIT_S)
    names = gone()
    for name in names:
        expect("stopping: no memory" in machine.log(name) or
               "cannot continue: no memory" in machine.log(name),
               "%s: %s" % (name, machine.log(name)))
        print("# %s ended: no memory" % name)
    if names:
        pvmtest.wait_until(lambda: len(machine.host_names()) == HOSTS - len(names), "it is out", 60,
                           0.2)
        work.job.wait_until_steady(HOSTS - len(names), work.job.status()[0], STEADY_LIMIT_S)
    else:
        work.expect_unharmed()
    return bool(names)


def shortages(work):
    """The lines of the logs that tell of a process or a connection that was refused."""
    return [line for name in work.daemons for line in work.machine.log(name).splitlines()
            if re.search("no memory (for|to|or)|cannot start: .* memory", line)]


def recover(work, limited):
    for pid in limited:
        limit_memory(pid, 0)
    outcome = work.machine.run([work.machine.build.helpers / "across", "h0-1", 4, 8 << 20, 500], 60,
                               env=dict(work.machine.env, PVMSOCK=work.machine.socket))
    expect(outcome.out.startswith("ok"), outcome)


def little_memory(build):
    """The daemons of two hosts may not grow by more than some MB. That is enough for hundreds of
    tasks; messages that need more are refused or wait, and everything else goes on."""
    with Work(build, home="h0-2") as work:
        machine = work.machine
        far = dict(machine.env, PVMSOCK=machine.socket)
        limited = [pid for name, pid in work.daemons.items() if name != work.home]
        for pid in limited:
            limit_memory(pid, 24 << 20)
        machine.console("spawn -300 hello", 60)
        work.expect_unharmed()
        expect(not shortages(work), shortages(work)[:5])
        for count, size in pvmtest.size(((2, 32 << 20), (700, 60000), (1, 100 << 20)),
                                        ((4, 32 << 20), (2000, 60000), (1, 100 << 20))):
            outcome = machine.run([build.helpers / "across", "h0-1", count, size, 100], 100,
                                  env=far)
            print("# %d messages of %d KiB: %s" % (count, size >> 10,
                                                   outcome.out.strip() or outcome.err.strip()))
            if has_ended(work):
                break
        else:
            recover(work, limited)
        work.end()


def connect_until_refused(path, held):
    """Keeps connections to a daemon open until it closes one."""
    watch = select.poll()
    for _ in range(CONNECTIONS_MAX):
        one = held.enter_context(socket.socket(socket.AF_UNIX))
        one.connect(str(path))
        watch.register(one, select.POLLHUP)
        if watch.poll(1):
            return
    expect(watch.poll(pvmtest.STEP_LIMIT_S * 1000),  # they may all wait in its backlog
           "%s takes %d connections" % (path, CONNECTIONS_MAX))


def no_memory_for_tasks(build):
    """Connections use up the memory of two of three daemons, whose end would be the end of the
    majority. They refuse new tasks while they still have the memory to serve the old ones."""
    with Work(build, home="h0-2") as work:
        limited = {name: pid for name, pid in work.daemons.items() if name != work.home}
        with contextlib.ExitStack() as held:
            for name, pid in limited.items():
                limit_memory(pid, 2 << 20)
                connect_until_refused(work.machine.host_folder(name) / "sock", held)
            work.machine.console("spawn -300 hello", 60)
            work.expect_unharmed()
            expect(any("cannot start" in line for line in shortages(work)), "no task was refused")
        recover(work, limited.values())
        work.end()


def main():
    pvmtest.end_on_signals()
    if os.environ.get(INSIDE):
        return inside_full_disk()
    build = pvmtest.require_build()
    tap = pvmtest.Tap()
    full_disk(tap)
    with tap.story("without descriptors new ones wait or are refused, and the work goes on"):
        few_descriptors(build)
    for name, story in (
            ("without memory what needs it is refused, and the work goes on", little_memory),
            ("new tasks do not take a daemon's last memory", no_memory_for_tasks)):
        if build.is_sanitized() or not hasattr(resource, "prlimit"):
            tap.skip(name, "a sanitizer needs more address space than there would be")
            continue
        with tap.story(name):
            story(build)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
