# SPDX-License-Identifier: BSD-3-Clause
"""Under --copy-folder, a simulation that swaps and grows its arrays, and writes netCDF-4 and
SQLite, ends with the right files, while the user reads them and drawn losses strike.

PVM_TEST_SEEDS=0-199 is the long run.

The members run on hosts with their own disks. Whenever a command has ended, the user's files must
be readable, and have all steps of the checkpoint."""
import contextlib
import random
import re
import shutil
import signal
import sqlite3
import subprocess
import tempfile
import time

import pytest

import pvmtest
from planting import accepts, planted
from seated import version_in, without_named_bytes

pytestmark = [pytest.mark.faults]

PROGRAM, SIZE, PERIOD, HOSTS = "team_stores", 2, 3, ["north", "south"]
RESTARTING = ["member", "host"]
ENDING = {"time limit": signal.SIGTERM, "Ctrl-C": signal.SIGINT, "power": signal.SIGKILL}


def true_digests(steps, grows):
    """For each member, those of all steps."""
    arrays, digests = [[0] * 4] * SIZE, []
    for _ in range(steps):
        total = sum(array[0] % 1000 for array in arrays)
        arrays = [[(item * 31 + total + me + i + 1) % 2**32
                   for i, item in enumerate(array + [0] * grows)]
                  for me, array in enumerate(arrays)]
        digests.append([sum(array) % 2**32 for array in arrays])
    return list(zip(*digests))


def rows_of_database(path):
    """It opens a copy, because SQLite would repair the files."""
    with tempfile.TemporaryDirectory() as folder:
        for part in path.parent.glob(path.name + "*"):
            shutil.copy(part, folder)
        with contextlib.closing(sqlite3.connect(f"{folder}/{path.name}")) as database:
            assert database.execute("pragma integrity_check").fetchall() == [("ok",)]
            return ["%d %d" % row for row in database.execute("select step, digest from steps")]


def rows_of_field(path):
    dump = subprocess.run(["ncdump", path], check=True, capture_output=True, text=True).stdout
    return ["%d %s" % row for row in enumerate(re.findall(r"\d+|_", dump.split("data:")[1]), 1)]


def judge(files, printed, digests, steps, is_finished):
    """|files| has the rows of each file of one member, and |printed| those of its output."""
    rows = ["%d %d" % row for row in enumerate(digests, 1)]
    for name, found in files.items():
        assert (found if is_finished else found[:steps]) == rows[:steps], name
    assert set(printed) <= set(rows), "a false line in the output"


class Run:
    def __init__(self, vm, seed):
        self.vm, self.random = vm, random.Random(seed)
        stores = ["netcdf sqlite", "sqlite wal", "netcdf", "sqlite", ""][seed % 5]
        self.habits = " ".join([stores, *self.random.sample(["swap", "grow", ""], 2)])
        self.readers = self.random.sample(["tail", "viewer", "query"], self.random.randint(0, 3))
        self.faults = [*self.random.sample([*RESTARTING, *ENDING], self.random.randint(1, 2)),
                       self.random.choice(list(ENDING))]
        self.every_s = self.random.choice([0, 0.02, 0.1])
        self.job, self.open_files = None, contextlib.ExitStack()

    def __str__(self):
        return f"{self.habits}; every {self.every_s} s; readers {self.readers}; {self.faults}"

    def start(self, variables=""):
        self.job = self.vm.begin(
            f"{variables} exec pvm --copy-folder --restart --checkpoint saved --checkpoint-every "
            f"{self.every_s} --no-local -S {','.join(HOSTS)} -np {SIZE} "
            f"{self.vm.build.helpers / PROGRAM} '{self.habits}' >>../out 2>>../err")

    def errors(self):
        return self.vm.read("../err")

    def stored(self):
        path = self.vm.folder / "saved/pvm.checkpoint"
        return version_in(path) if path.exists() else 0

    def wait_until(self, condition, what):
        pvmtest.wait_until(lambda: condition() or self.job.poll() is not None, what)
        assert self.job.poll() is None, "pvm has ended"

    def await_checkpoint(self):
        before = self.stored()
        self.wait_until(lambda: self.stored() > before, "a checkpoint")

    def begin_reading(self):
        """A query opens its database for writing too. test_copy_checkpoints.py has the query that
        folds a write-ahead log into its database."""
        for reader, pattern, mode in (("tail", "series?", "rb"), ("viewer", "*?.[nd][cb]", "rb"),
                                      ("query", "steps?.db", "r+b")):
            for path in self.vm.folder.glob(pattern) if reader in self.readers else ():
                self.open_files.enter_context(open(path, mode))

    def strike(self, fault):
        restarts = self.errors().count("the job restarts")
        if fault == "member":
            pvmtest.end_pid(self.random.choice(self.vm.spawned(PROGRAM)))
        elif fault == "host":
            busy = [host for host in HOSTS if self.vm.spawned(PROGRAM, host)]
            pvmtest.end_pid(self.vm.daemons()[self.random.choice(busy)])
        else:
            self.job.send_signal(ENDING[fault])
            assert self.job.wait(pvmtest.STEP_LIMIT_S) == -ENDING[fault]
            self.vm.end_all()
            return self.check(self.stored() * PERIOD, is_finished=False)
        self.wait_until(lambda: self.errors().count("the job restarts") > restarts, "it restarts")

    def printed(self, me):
        lines = self.vm.read("../out").splitlines()
        assert all(re.fullmatch(r"\d \d+ \d+", line) for line in lines), "a half line"
        return [line[2:] for line in lines if line[0] == str(me)]

    def reach(self):
        return max(self.stored() * PERIOD, *(
            int(row.split()[0]) for me in range(SIZE) for row in self.printed(me)))

    def check(self, steps, is_finished):
        """The power may fail while the files of a checkpoint are put in place. The next pvm then
        names the new bytes of a series (pvm-checkpoint(5))."""
        folder, doubts = self.vm.folder, self.errors() * ("power" in self.faults)
        assert not list(folder.glob("*.job*")), "a file has lost its name"
        for me, digests in enumerate(true_digests(self.reach(), "grow" in self.habits)):
            name = f"series{me}"
            files = {name: without_named_bytes(self.vm.read(name), name, doubts).splitlines()}
            if "netcdf" in self.habits:
                files["the field"] = rows_of_field(folder / f"field{me}.nc")
            if "sqlite" in self.habits:
                files["the database"] = rows_of_database(folder / f"steps{me}.db")
            judge(files, self.printed(me), digests, steps, is_finished)

    def suffer(self):
        for fault in self.faults:
            if not self.job or self.job.poll() is not None:
                self.start()
            self.await_checkpoint()
            self.begin_reading()
            self.await_checkpoint()
            time.sleep(self.random.uniform(0, 0.05))
            self.strike(fault)
        steps = (self.reach() // PERIOD + 3) * PERIOD
        self.start(f"STEPS={steps}")
        status = self.vm.end(self.job, status=None).status
        assert status == ("power" in self.faults and "counts as failed" in self.errors())
        self.check(steps, is_finished=True)


@pytest.mark.parametrize("seed", pvmtest.seeds(1, 10, 40))
def test_files_in_copies_end_as_without_losses(vm, hosts, seed):
    if not (vm.build.helpers / PROGRAM).exists() or not shutil.which("ncdump"):
        pytest.skip("it needs libnetcdf-dev, netcdf-bin and libsqlite3-dev")
    for name in HOSTS:
        hosts.make(name)
    run = Run(vm, seed)
    print(run)
    with run.open_files:
        try:
            run.suffer()
        finally:
            print(run.errors())


@planted(lost_row={"file": ["1 7"]}, stale_value={"file": ["1 7", "2 7"]},
         repeated_row={"file": ["1 7", "2 81", "2 81"]}, cut_number={"printed": ["1 7", "2 8"]})
def test_judge(change, is_right):
    rows = {"file": ["1 7", "2 81"], "printed": ["1 7", "2 81", "2 81"], **change}
    assert accepts(judge, {"file": rows["file"]}, rows["printed"], [7, 81], 2, True) == is_right
