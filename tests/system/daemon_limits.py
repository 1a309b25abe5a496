#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A daemon short of descriptors, memory or path length starts or explains why not, and leaves
nothing behind. An idle daemon does no work."""
import os
import pathlib
import re
import select
import shutil
import signal
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
from pvmtest import (Failure, Machine, Tap, become_user, end_on_signals, number_of, require_build,
                     size, wait_until)

LITTLE_MEMORY_KIB, SPAWNS_OF_500 = size(([], 2), ([120 * 1024], 8))
LITTLE_MEMORY_KIB += range(20 * 1024, 12 * 1024, size(-2400, -1200))
IDLE_WATCH_S, WAKEUPS_PER_S_MAX = 3, 5


def expect(condition, words):
    if not condition:
        raise Failure(words)


def script(machine, name, text):
    path = machine.tmp / "bin" / name
    path.parent.mkdir(exist_ok=True)
    path.write_text(text)
    path.chmod(0o755)
    machine.env["PVM_PATH"] = str(path.parent)


def few_descriptors(build):
    """Tasks beyond what the daemon can watch are refused with an error; the others and it go on."""
    with Machine(build) as machine:
        script(machine, "sleeper", "#!/bin/sh\nexec sleep 600\n")
        machine.wrap = ["sh", "-c", "ulimit -n 60; exec \"$@\"", "sh"]
        machine.start()
        machine.wrap = []
        outcome = machine.console("spawn -60 sleeper", 60)
        found = re.search(r"(\d+) successful", outcome.out)
        expect(found and 0 < int(found.group(1)) < 60, "some start, some do not: %s" % outcome)
        expect("resources" in outcome.out.lower(), "they are out of resources: %s" % outcome)
        started = int(found.group(1))
        wait_until(lambda: len(machine.spawned("sleep")) == started, "those that started run")
        machine.halt()
        machine.expect_nothing_left()


def soft_limit(build):
    """The daemon takes what it may have; its tasks get what it was given."""
    with Machine(build) as machine:
        script(machine, "sleeper", "#!/bin/sh\nulimit -S -n\nexec sleep 600\n")
        machine.wrap = ["sh", "-c", "ulimit -S -n 100; exec \"$@\"", "sh"]
        machine.start()
        machine.wrap = []
        outcome = machine.console("spawn -150 sleeper", 60)
        expect("150 successful" in outcome.out, "more than the soft limit start: %s" % outcome)
        wait_until(lambda: machine.log().count("] 100\n") == 150, "all have the limit of the user")
        machine.halt()
        machine.expect_nothing_left()


def few_tasks(build):
    with Machine(build) as machine:
        script(machine, "sleeper", "#!/bin/sh\nexec sleep 600\n")
        machine.env["PVM_MAX_TASKS"] = "5"
        machine.start()
        outcome = machine.console("spawn -9 sleeper", 60)
        found = re.search(r"(\d+) successful", outcome.out)
        expect(found and int(found.group(1)) <= 5, "PVM_MAX_TASKS holds: %s" % outcome)
        machine.halt()
        machine.expect_nothing_left()


def switches(pid):
    return number_of(pid, "voluntary_ctxt_switches")


def idle(build):
    with Machine(build) as machine:
        machine.start()
        expect("1 successful" in machine.add("local").out, "a second host")
        daemons = machine.daemons()
        expect(len(daemons) == 2, "two daemons: %s" % daemons)
        wait_until(lambda: not machine.tasks("pvm"), "the console is gone")
        # Two counts with nothing but time between; the first second is what just ended.
        time.sleep(1)
        began = time.monotonic()
        before = {pid: switches(pid) for pid in daemons.values()}
        time.sleep(IDLE_WATCH_S)
        for name, pid in daemons.items():
            rate = (switches(pid) - before[pid]) / (time.monotonic() - began)
            expect(rate <= WAKEUPS_PER_S_MAX, "%s wakes up %.1f times a s" % (name, rate))
        machine.halt()
        machine.expect_nothing_left()


def files_left(machine, words):
    """Without the log of a daemon that began and could not go on: that stays (pvmd.8)."""
    places = list(machine.tmp.glob("**/pvm-*"))
    names = [path.name for place in places for path in place.glob("**/*") if not path.is_dir()]
    if "stopping: " in words and sorted(names) == ["@failed.log", "log"]:
        shutil.rmtree(places[0])
        return []
    return places


def start_or_words(machine, what):
    """Starts a daemon that may fail, but in order; ends it with kill -9. True = it started."""
    with open(machine.tmp / "tight.err", "wb") as errors:
        daemon = machine.popen([machine.build.pvmd, "-nh0"], stderr=errors)
    ready, _, _ = select.select([daemon.stdout], [], [], 60)
    expect(ready, "%s: it starts or ends" % what)
    line = os.read(daemon.stdout.fileno(), 4096).decode().strip()
    if line:  # without a watchdog, of which it warns, nothing cleans up after kill -9
        is_alone = b"no watchdog" in (machine.tmp / "tight.err").read_bytes()
        os.kill(daemon.pid, signal.SIGTERM if is_alone else signal.SIGKILL)
    status = daemon.wait(60)
    words = (machine.tmp / "tight.err").read_text(errors="replace").strip()
    expect("ended by signal" not in words, "%s: no crash: %s" % (what, words))
    if not line:
        expect(status in (1, 127),  # the second is the loader's
               "%s: no crash: status %d, %s" % (what, status, words))
        expect(words, "%s: it says why" % what)
    wait_until(lambda: not machine.leftovers() and not files_left(machine, words),
               "%s: nothing is left (%s)" % (what, words))
    daemon.stdout.close()
    machine.children.remove(daemon)
    return bool(line)


def tight(build, option, values):
    """From far too little to enough: at first it does not start, at last it does."""
    started = []
    with Machine(build) as machine:
        for value in values:
            machine.wrap = ["sh", "-c", "ulimit -%s %d; exec \"$@\"" % (option, value), "sh"]
            started.append(start_or_words(machine, "ulimit -%s %d" % (option, value)))
    expect(started[-1], "with %d it starts" % values[-1])
    print("# ulimit -%s: starts from %d on" % (option, values[started.index(True)]))


def few_names(build):
    """A file system with room for so many names: directories, lock, log, socket, `here`."""
    started = []
    root = [] if os.geteuid() == 0 else ["--user", "--map-root-user"]
    with Machine(build) as machine:
        small = machine.tmp / "small"
        small.mkdir()
        machine.env["PVM_TMP"] = str(small)
        for count in range(1, 12):
            script = ("mount -t tmpfs -o nr_inodes=%d small \"$PVM_TMP\" || exit 77; "
                      "exec \"$@\"" % count)
            machine.wrap = ["unshare"] + root + ["--mount", "sh", "-c", script, "sh"]
            started.append(start_or_words(machine, "room for %d names" % count))
    expect(not started[0] and started[-1], "it needs some and not many: %s" % started)


def busy_in_little_memory(build, kib):
    """Tasks until no memory is left to the daemon: an error for who asks, and it serves on. The
    first tasks print for a console that stands still, the others for the log. Returns the number
    of tasks that ran."""
    with Machine(build) as machine:
        script(machine, "sleeper", "#!/bin/sh\nulimit -v unlimited\nseq 2000\nexec sleep 600\n")
        machine.wrap = ["sh", "-c", "ulimit -S -v %d; exec \"$@\"" % kib, "sh"]
        machine.start()
        machine.wrap = []
        unread = machine.popen([build.pvm], stdin=subprocess.PIPE)
        unread.stdin.write(b"spawn -300 -> sleeper\n")
        unread.stdin.flush()
        wait_until(lambda: machine.spawned("sleep") or machine.master.poll() is not None, "a task")
        for _ in range(SPAWNS_OF_500):
            outcome = machine.console("spawn -500 sleeper", 60)
            found = re.search(r"(\d+) successful", outcome.out)
            if not found or int(found.group(1)) < 500:
                break
        running = len(machine.spawned("sleep"))
        print("# %d tasks run in %d KiB" % (running, kib))
        expect(machine.master.poll() is None, "the daemon lives: %s" % machine.master_end())
        expect("h0" in machine.host_names(), "it answers")
        unread.kill()
        machine.console("reset")
        wait_until(lambda: "sleeper" not in machine.console("ps -a").out, "the tasks are ended")
        machine.halt()
        machine.expect_nothing_left()
    return running


def by_hand(build):
    """so=ms: the command that is asked for, typed by this test, joins the host."""
    with Machine(build) as machine:
        hostfile = machine.tmp / "hosts"
        hostfile.write_text("$byhand ip=127.0.0.1 so=ms\n")
        machine.master = machine.popen([build.pvmd, "-nh0", hostfile], stdin=-1)
        os.set_blocking(machine.master.stderr.fileno(), False)
        said = []

        def question():
            said.append((machine.master.stderr.read() or b"").decode())
            return "Type response" in "".join(said)
        wait_until(question, "the question")
        text = "".join(said)
        expect("*** Manual startup ***" in text and "127.0.0.1" in text, "what to do: " + text)
        command = [line for line in text.splitlines() if " -S " in line][0]
        outcome = machine.run(["sh", "-c", command])
        expect("ddpro<" in outcome.out, "the new daemon answers: %s" % outcome)
        machine.master.stdin.write(outcome.out.encode())
        machine.master.stdin.flush()
        wait_until(lambda: "byhand" in machine.host_names(), "the host joins", 60, 0.3)
        machine.halt()
        machine.expect_nothing_left()


def main():
    build = require_build()
    end_on_signals()
    tap = Tap()
    root = [] if os.geteuid() == 0 else ["--user", "--map-root-user"]
    if shutil.which("unshare") and subprocess.run(["unshare"] + root + ["--mount", "true"],
                                                  stderr=subprocess.DEVNULL).returncode == 0:
        with tap.story("no room for names: it starts or says why not"):
            few_names(build)
    else:
        tap.skip("no room for names: it starts or says why not", "no mounts of our own here")
    become_user()
    for name, story in (("without descriptors a spawn is refused", few_descriptors),
                        ("the soft limit of descriptors is the tasks'", soft_limit),
                        ("PVM_MAX_TASKS is a limit", few_tasks),
                        ("few descriptors: it starts or says why not",
                         lambda build: tight(build, "n", list(range(3, size(20, 40))) + [64])),
                        ("an idle daemon sleeps", idle),
                        ("a host is started by hand", by_hand)):
        with tap.story(name):
            story(build)
    if build.is_sanitized():
        tap.skip("little memory: it starts or says why not", "a sanitizer takes terabytes")
    else:
        with tap.story("little memory: it starts or says why not"):
            tight(build, "v", list(range(3072, size(16000, 40000), 1024)) + [100000, 200000])
        with tap.story("a daemon that can have no more memory serves on"):
            for kib in LITTLE_MEMORY_KIB:  # down to where the first spawn fills it
                if busy_in_little_memory(build, kib) < 280:
                    break
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
