#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A laptop works with servers that it reaches by real sshd, and is closed for longer than
PVM_DEAD_AFTER. Only the laptop has the user's key, and nobody can call it. Needs root."""
import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import pvmtest  # noqa: E402
import sshbed  # noqa: E402
from stories_lib import await_voters  # noqa: E402

HOSTS = ["laptop", "south", "east"]
LIMIT_S = 120
JOBS = 12
WALL = """table ip home { chain input { type filter hook input priority 0;
    iifname lo accept; ct state established accept; drop; }; }"""
JOB = "touch began; until test -e go-on; do sleep 0.25; done; echo {}"
POOL = """
import os, pathlib, sys, time, pvm
def job(number):
    pathlib.Path("began").touch()
    while not os.path.exists("go-on"):
        time.sleep(0.1)
    return number
with pvm.Executor(len(sys.argv) - 1, hosts=sys.argv[2:]) as pool:
    print(*pool.map(job, range(1, int(sys.argv[1]) + 1), chunksize=1), sep="\\n")
"""


@contextlib.contextmanager
def laptop(build, **settings):
    with pvmtest.Machine(build, dict(settings, PVM_DEAD_AFTER="3"), name="laptop") as machine:
        # Each story has hosts of its own, so copies would cost `make check` too much.
        with sshbed.Bed(HOSTS, machine, shares_product=not pvmtest.FULL) as bed:
            for host in HOSTS[1:]:
                (bed.home(host) / ".ssh/key").unlink()
            bed.in_network("laptop", "nft", WALL)
            yield machine, bed


@contextlib.contextmanager
def lid_closed(machine, bed):
    asleep = bed.processes("laptop")
    bed.in_network("switch", "ip", "link", "set", "v-laptop", "nomaster")
    for pid in asleep:
        pvmtest.end_pid(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        bed.in_network("switch", "ip", "link", "set", "v-laptop", "master", "br0")
        for pid in asleep + [child.pid for child in machine.children if child.poll() is None]:
            pvmtest.end_pid(pid, signal.SIGCONT)  # nsenter stops with its child


def await_log(bed, host, words):
    pvmtest.wait_until(lambda: words in bed.log(host), "%s logs %s" % (host, words), LIMIT_S)


def have_begun(bed, hosts):
    return all((bed.home(host) / "began").exists() for host in hosts)


def let_go(bed):
    for host in HOSTS:
        (bed.home(host) / "go-on").touch()


def mobile(tap, build):
    with laptop(build, PVM_MOBILE="1") as (machine, bed):
        machine.start()
        with tap.story("one server goes on while a mobile laptop is closed"):
            assert "1 successful" in machine.add("south").out, machine.log()
            await_voters(machine, 2)
            spawned = machine.console("spawn --host=south %s 600" % shutil.which("sleep"))
            assert "1 successful" in spawned.out, spawned
            task, = pvmtest.wait_until(lambda: [
                pid for pid in bed.processes("south") if pvmtest.words_of(pid)[1:] == ["600"]],
                "the task has its words")
            with lid_closed(machine, bed):
                await_log(bed, "south", '"laptop": failed')
                pvmtest.wait_until(lambda: not pvmtest.is_stopped(task), "the task runs")
        with tap.story("the laptop comes back by itself, and the task is still there"):
            pvmtest.wait_until(lambda: machine.log().count('"laptop": ready') == 2,
                               "it is a host again", LIMIT_S, 0.1)
            assert sorted(machine.host_names()) == HOSTS[:2] and pvmtest.is_alive(task)
        with tap.story("it adds a host with its own key, although the server was master"):
            outcome = machine.add("east")
            assert "1 successful" in outcome.out, outcome
            assert "has hosts to add" in bed.log("south")
        with tap.story("a halt leaves nothing"):
            machine.halt()
            bed.await_empty(*HOSTS)


def survives(build, command, servers, words, **settings):
    """Runs |command|, and closes the lid until the first of the |servers| logs |words|."""
    with laptop(build, **settings) as (machine, bed):
        client = machine.popen(command)
        pvmtest.wait_until(lambda: client.poll() is not None or have_begun(bed, servers),
                           "jobs run", LIMIT_S)
        with lid_closed(machine, bed):
            let_go(bed)
            if client.poll() is None:
                await_log(bed, servers[0], words)
        try:
            out, err = client.communicate(timeout=LIMIT_S)
        except subprocess.TimeoutExpired:
            raise pvmtest.Failure("it hangs:\n" + machine.log() + bed.log("south")) from None
        assert client.returncode == 0, err.decode()
        assert out.decode().split() == [str(number + 1) for number in range(JOBS)], (out, err)
        bed.await_empty(*HOSTS)


def outlasts(build, command, walls, is_over):
    """Runs |command|, and takes the laptop's link away until |is_over|(its errors, the bed). With
    |walls| the servers let in only ssh."""
    with laptop(build, PYTHONPATH=str(build.folder / "python")) as (machine, bed):
        for host in HOSTS[1:] if walls else ():
            bed.in_network(host, "nft", WALL.replace("ct state established", "tcp dport 22"))
        errors = bed.home("laptop") / "errors"
        client = machine.popen(["sh", "-c", 'exec "$@" 2>errors', "sh", *command])
        pvmtest.wait_until(lambda: have_begun(bed, HOSTS[1:]), "jobs run", LIMIT_S)
        bed.in_network("switch", "ip", "link", "set", "v-laptop", "nomaster")
        pvmtest.wait_until(lambda: is_over(errors.read_text(), bed), "the outage tells", LIMIT_S)
        bed.in_network("switch", "ip", "link", "set", "v-laptop", "master", "br0")
        let_go(bed)
        out = client.communicate(timeout=LIMIT_S)[0].decode()
        assert client.returncode == 0, errors.read_text()
        assert out.split() == [str(number + 1) for number in range(JOBS)], errors.read_text()
        bed.await_empty(*HOSTS)
        return errors.read_text()


def outages(tap, build, has_pool):
    def run(*options):
        return [build.pvm, "run", "-k", *options, "-j1", "-S", ",".join(HOSTS[1:]), "--shell", JOB,
                ":::", *range(1, JOBS + 1)]

    def is_anew(errors, _):
        return "is started again" in errors

    for title, command, walls in [("hosts that waited", run("--no-local"), True)] + pvmtest.size(
            [], [("hosts that went on", run("--no-local"), False),
                 ("hosts that it needs no more", run(), True)]):
        with tap.story("a run that has started anew ends its old daemons on " + title):
            outlasts(build, command, walls, is_anew)
    if has_pool and pvmtest.FULL:
        with tap.story("Python's pool waits for its hosts, and leaves nothing"):
            outlasts(build, [sys.executable, "-c", POOL, JOBS, *HOSTS[1:]],
                     True, lambda _, bed: "here pause" in bed.log("south"))


def clients(tap, build):
    removed, paused = '"laptop": failed', "the tasks here pause"
    cases = [("two servers remove it", HOSTS[1:], removed, {})] + pvmtest.size([], [
        ("one server waits for it", ["south"], paused, {}),
        ("one server removes it", ["south"], removed, {"PVM_MOBILE": "1"})])
    package = build.folder / "python"
    python = {"PYTHONPATH": str(package)}
    has_pool = subprocess.run([sys.executable, "-c", "import pvm, cloudpickle"], check=False,
                              env=dict(os.environ, **python), capture_output=True).returncode == 0
    for title, servers, words, settings in cases:
        with tap.story("pvm run gives each result once after a closed lid: " + title):
            survives(build, [build.pvm, "run", "-k", "--no-local", "-j1", "-S", ",".join(servers),
                             "--shell", JOB, ":::", *range(1, JOBS + 1)],
                     servers, words, **settings)
        if not has_pool:
            tap.skip("so does Python's pool", "no Python package in this build, or no cloudpickle")
            continue
        with tap.story("so does Python's pool: " + title):
            survives(build, [sys.executable, "-c", POOL, JOBS, *servers], servers, words,
                     **settings, **python)
    outages(tap, build, has_pool)


def main():
    pvmtest.end_on_signals()
    build = pvmtest.require_build()
    reason = sshbed.reason_not() or (None if shutil.which("nft") else "nft is not installed")
    if reason:
        pvmtest.skip_all(reason)
    tap = pvmtest.Tap()
    mobile(tap, build)
    clients(tap, build)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
