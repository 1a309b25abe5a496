# SPDX-License-Identifier: BSD-3-Clause
"""A computer loses power at drawn moments, under five runs at once. After each boot the user types
the same commands. After the last they must end with 0, and have given each result whole and once.
PVM_TEST_SEEDS=0-19 has twenty such series.

Linux may write any file at any time, and so in any order. Here it is asked to, for drawn files."""
import csv
import io
import random
import shlex
import subprocess
import time

import pytest

import guestbed
import pvmtest

CUTS = 5  # of each series
JOBS = 40
NUMBERS = [str(number) for number in range(1, JOBS + 1)]
PADDING = 700  # so that results straddle the blocks of a file

# A job notes that it has begun, and waits until the gate is open: so all runs are at work together.
JOB = ("echo >>/dev/shm/begun/$RUN; : </dev/shm/gate; sleep 0.3; "
       f"printf 'result %s %0{PADDING}d\\n' {{}} 0")
SCRIPT = f"""
import time, pvm
def job(number):
    with open("/dev/shm/begun/python", "a") as begun:
        print(file=begun)
    open("/dev/shm/gate").close()
    time.sleep(0.2)
    return f"result {{number}} {{0:0{PADDING}}}\\n"
with pvm.Executor(1, job="job", store="store") as executor:
    print(*executor.map(job, range(1, {JOBS} + 1)), sep="", end="")
"""

# Opens the gate, and prints a line when so many jobs have begun. It writes drawn files early.
CONDUCTOR = """
cd /dev/shm/begun
until files=(*); [ ${{#files[@]}} = {runs} ]; do sleep 1; done
exec 3<>../gate
RANDOM={seed}
while :; do
    ended=(../ended/*)
    [ $(cat * | wc -l) -lt {jobs} ] && [ ${{#ended[@]}} != {runs} ] || echo
    mapfile -t files < <(find ~/{folder} ~/.local -type f -newer ../gate)
    sync "${{files[RANDOM % (${{#files[@]}} + 1)]}}"
    sleep 0.4
done 2>/dev/null
"""


def result(number):
    return f"result {number} {0:0{PADDING}}\n"


def pvm_run(name, options):
    job = shlex.quote(JOB.replace("$RUN", name))
    return f"pvm run -j2 --log {name}.log {options} {job} ::: {' '.join(NUMBERS)}"


def each_once(found, wanted, what):
    assert sorted(found) == sorted(wanted), "%s lacks %.300r and has also %.300r, %d in all" % (
        what, sorted(set(wanted) - set(found)), sorted(set(found) - set(wanted)), len(found))


class Series:
    """The five runs, in a folder of their own."""

    def __init__(self, guest, name, draw):
        self.guest, self.name, self.draw = guest, name, draw
        self.is_detached = False  # as far as the user has been told
        self.start_s = 0  # about the time until all runs have a job
        guest.user(f"mkdir {name}; cat >{name}/script.py; sync", text=SCRIPT)

    def commands(self):
        resume = f"pvm runs {self.name} resume"
        detach = pvm_run("detached", f"--detach --name {self.name} --results detached")
        begin = resume if self.is_detached else f"{{ {detach} || {resume}; }} && echo detached"
        return {"table": pvm_run("table", "--resume --results table.csv"),
                "folders": pvm_run("folders", "--resume --results folders"),
                "appended": pvm_run("appended", "--resume") + " >>appended",
                "detached": f"{begin}; pvm runs {self.name} wait",
                "python": "python3 script.py"}

    def start(self):
        self.guest.user("cd /dev/shm; mkdir begun ended; mkfifo gate")
        return {name: self.guest.start(
            "user", f"cd {self.name}; export PVM_PATIENCE={pvmtest.PATIENCE}; {command}; "
            f"status=$?; : >>/dev/shm/begun/{name} >/dev/shm/ended/{name}; exit $status",
            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, errors="replace")
            for name, command in self.commands().items()}

    def await_jobs(self, runs, jobs):
        script = CONDUCTOR.format(runs=len(runs), jobs=jobs, folder=self.name,
                                  seed=self.draw.randrange(2**15))
        conductor = self.guest.start("user", script, stdout=subprocess.PIPE)
        pvmtest.Lines(conductor).next(guestbed.LIMIT_S)

    def cut(self):
        """Mostly among the jobs, but also while the runs read and mend what the last cut left."""
        begin, runs = time.monotonic(), self.start()
        if self.start_s and self.draw.random() < 0.25:
            time.sleep(self.draw.random() * self.start_s)
        else:
            self.await_jobs(runs, self.draw.randrange(JOBS))
            self.start_s = (time.monotonic() - begin) / 2
            time.sleep(self.draw.random())
        at_work = [name for name, run in runs.items() if run.poll() is None]
        failed = [name for name, run in runs.items() if run.returncode]
        self.guest.cut_power()
        said = {name: run.communicate() for name, run in runs.items()}
        self.is_detached |= "detached" in said["detached"][0].splitlines()
        self.guest.boot()
        print(f"{self.name}: at work in the cut: {' '.join(at_work)}", flush=True)
        assert not failed, [(name, said[name][1]) for name in failed]

    def finish(self):
        """Returns what the script has printed."""
        runs = self.start()
        gate = self.guest.start("user", "exec cat 3<>/dev/shm/gate", stdin=subprocess.PIPE)
        said = {name: run.communicate(timeout=guestbed.LIMIT_S) for name, run in runs.items()}
        gate.communicate()
        failed = [(name, said[name][1]) for name, run in runs.items() if run.returncode]
        assert not failed, failed
        return said["python"][0]

    def read(self, *paths):
        return self.guest.user(f"cd {self.name}; cat {' '.join(paths)}")

    def check(self, printed):
        results = [result(number) for number in NUMBERS]
        assert printed == "".join(results), "the script has printed %.300r" % printed
        each_once(self.read("appended").splitlines(True), results, "the output")
        rows = csv.DictReader(io.StringIO(self.read("table.csv")))
        each_once([(row["Seq"], row["Stdout"]) for row in rows], list(zip(NUMBERS, results)),
                  "the table")
        for name in ("folders", "detached"):
            found = self.read(*(f"{name}/1/{number}/{file}" for number in NUMBERS
                                for file in ("stdout", "stderr")))
            each_once(found.splitlines(True), results, name)
        for name in ("table", "folders", "appended", "detached"):
            rows = [line.split("\t") for line in self.read(name + ".log").splitlines()[1:]]
            each_once([(row[0], *row[6:8]) for row in rows],
                      [(number, "0", "0") for number in NUMBERS], name + ".log")


@pytest.fixture
def guest(build):
    if not (build.folder / "python" / "pvm").exists():
        pytest.skip("built without the Python package")
    with guestbed.Bed(build) as (made,):
        yield made


@pytest.mark.parametrize("seed", pvmtest.seeds(2, 2, 4))
def test_each_result_is_whole_and_once_after_the_cuts(guest, seed):
    series = Series(guest, f"series{seed}", random.Random(seed))
    for _ in range(CUTS):
        series.cut()
    series.check(series.finish())
