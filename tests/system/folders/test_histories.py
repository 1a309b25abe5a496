# SPDX-License-Identifier: BSD-3-Clause
"""After each step of a drawn history, find sees what it sees after a shell loop with the same
history, and the log is that of one computer. The loop's log is held against PVM's own in the runs
that use only this computer. PVM_TEST_SEEDS=0-499 chooses the histories."""
import contextlib
import subprocess

import pytest

import fakessh
import pvmtest
from computers import Hosts, VirtualMachine, write
from history_drawing import KEYS, Edit, LateHost, Resume, Run, draw_history
from history_judge import LOG, State, faults, found

pytestmark = pytest.mark.seconds(10)

CANCELLED = 255
JOBS = f"--log {LOG} --name day ./job ::: {' '.join(KEYS)}"


class Loop:
    """The history on one computer, without PVM."""

    def __init__(self, folder):
        self.folder, self.log, self.run = folder, [], None
        self.statuses = {}  # of each job's last attempt; None if that was cancelled

    def sh(self, line):
        return subprocess.run(["sh", "-ec", line], cwd=self.folder, umask=0o22,
                              env={"HOME": self.folder.parent, "PATH": "/usr/bin:/bin"}).returncode

    def unfinished(self):
        return [key for key in KEYS if self.statuses[key] != 0]

    def cancelled(self):
        return [key for key in KEYS if self.statuses[key] is None]

    def work(self, keys, held=()):
        for key in keys:
            status = self.sh(" || ".join([f"./job {key}"] * (1 if key in held else self.run.tries)))
            self.statuses[key] = None if key in held else status
            self.log += [(KEYS.index(key) + 1, status)] * (key not in held)
        return keys

    def take(self, step):
        """Returns the keys whose jobs have run."""
        if isinstance(step, Resume):
            return self.work(self.run.is_detached and self.cancelled() or self.unfinished())
        self.log = []
        if isinstance(step, Run):
            self.run = step
            return self.work(KEYS, step.held)
        self.run = Run(None, step.is_detached)
        self.work(KEYS[:1])
        self.sh(step.edit)
        return self.work(KEYS[1:])

    def state(self):
        status = CANCELLED if self.cancelled() else len(self.unfinished())
        return State(found(self.folder), sorted(self.log), status)


class Day:
    """The history with PVM."""

    def __init__(self, vm, folder):
        self.vm, self.folder, self.homes = vm, folder, [vm.home, vm.home / "north/home"]
        self.command, self.is_detached, self.is_cancelled = None, False, False

    def begin(self, line):
        return self.vm.begin(f"umask 22; exec 2>&1; {line}", cwd=self.folder)

    def sh(self, line):
        self.vm.end(self.begin("set -e; " + line))

    def log(self):
        path = self.folder / LOG
        rows = path.read_text().split("\n")[1:-1] if path.exists() else []
        return sorted((int(row.split("\t")[0]), int(row.split("\t")[6])) for row in rows)

    def end(self, child):
        done = self.vm.end(child, status=None)
        if self.is_detached and done.status == 0:
            waited = self.vm.end(self.begin("pvm runs day wait"), status=None)
            done = pvmtest.Outcome(waited.status, done.out + waited.out, "")
        return State(found(self.folder), self.log(), done.status, done.out)

    def forget_run(self):
        if self.is_detached:
            self.sh("pvm runs day remove --force")
        self.is_detached = False
        (self.folder / LOG).unlink(missing_ok=True)

    @contextlib.contextmanager
    def holding(self, options, is_detached, keys):
        """Starts a run, and yields its process when the jobs of |keys| wait."""
        self.forget_run()
        self.command, self.is_detached = "pvm run " + options, is_detached
        holds = [write(home / f".gates/hold.{key}", "") for home in self.homes for key in keys]
        for hold in holds:
            hold.with_stem("came").unlink(missing_ok=True)
        try:
            child = self.begin(f"{self.command} {'--detach' * is_detached} {JOBS}")
            pvmtest.wait_until(lambda: sum(hold.with_stem("came").exists() for hold in holds) ==
                               len(keys), "the jobs wait")
            if is_detached:
                child.wait()
            yield child
        finally:
            for hold in holds:
                hold.unlink()

    def await_results(self, count):
        pvmtest.wait_until(lambda: len(self.log()) == count, "the other jobs are in the log")

    def run(self, step):
        options = f"-j2 --only-hosts -S {step.hosts} --retries {step.tries}"
        self.is_cancelled = bool(step.held)
        with self.holding(options + " -j3" * bool(step.held), step.is_detached, step.held) as child:
            if step.held:
                self.await_results(len(KEYS) - len(step.held))
                self.sh("pvm runs day cancel")
            return self.end(child)

    def add_host(self, step):
        self.forget_run()
        self.sh("pvm delete north")
        with self.holding("-j1", step.is_detached, KEYS[:1]) as child:
            self.sh(step.edit + "; pvm add north")
            self.await_results(len(KEYS) - 1)
        return self.end(child)

    def resume(self, _):
        verb, self.is_cancelled = "resume" if self.is_cancelled else "retry", False
        return self.end(self.begin(f"pvm runs day {verb}" if self.is_detached
                                   else f"{self.command} --resume-failed {JOBS}"))

    def take(self, step):
        return {Run: self.run, LateHost: self.add_host, Resume: self.resume}[type(step)](step)


@pytest.fixture(scope="module")
def machine(build):
    if not fakessh.has_namespaces():
        pytest.skip("no user namespaces")
    with VirtualMachine(build) as vm:
        Hosts(vm).make("north")
        vm.start()
        vm.sh("pvm add north")
        yield vm
        vm.sh("pvm halt; chmod -R u+w .")


def lines_max(step):
    """After `retry` or `resume`, `wait` repeats old warnings."""
    if isinstance(step, Resume):
        return None
    return 2 if step.is_detached else 1


@pytest.mark.parametrize("seed", pvmtest.seeds(2, 100, 500))
def test_history(machine, seed):
    job, steps = draw_history(seed)
    loop, day = Loop(machine.folder / f"loop{seed}"), Day(machine, machine.folder / f"day{seed}")
    for each in loop, day:
        write(each.folder / "job", job)
    print(job)
    try:
        for step in steps:
            print(step)
            if isinstance(step, Edit):
                assert loop.sh(step.line) == 0
                day.sh(step.line)
            elif loop.take(step):
                got = day.take(step)
                print(got.said)
                if wrong := faults(loop.state(), got, lines_max(step)):
                    pytest.fail("\n".join(wrong), pytrace=False)
    finally:
        day.forget_run()


FILE, COPY = ("f644", "1\n", "k1.state"), ("f644", "1\n", "k1.state.failed1")
WANTED = State({"k1.state": FILE, "z": FILE}, [(1, 0)], 0)
RIGHT = WANTED._replace(
    tree={**WANTED.tree, ".pvm-replaced/2026-01-01": ("l777", "/elsewhere", "")})


@pytest.mark.parametrize("files, fields", [
    ({"k1.state": None}, {}), ({"k1.state.failed1": COPY}, {}),
    ({"z": ("f644", "1\n", "z")}, {}), ({"z": ("f600", *FILE[1:])}, {}), ({"z.job1": FILE}, {}),
    ({".pvm-replaced/2026-01-01": ("d700", "", "")}, {}), ({}, {"log": [(1, -1), (1, 0)]}),
    ({}, {"status": 1}), ({}, {"said": "one\ntwo\n"})])
def test_the_judge_refuses(files, fields):
    tree = {name: entry for name, entry in {**RIGHT.tree, **files}.items() if entry}
    assert not faults(WANTED, RIGHT, 1)
    assert faults(WANTED, RIGHT._replace(tree=tree, **fields), 1)
