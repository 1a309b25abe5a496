# SPDX-License-Identifier: BSD-3-Clause
"""Records the file operations of runs, builds the states that a power cut may leave at drawn
points (lib/powercut.py), goes on from each as a user would, and compares with the undisturbed
result. PVM_TEST_SEED=N draws other states."""
import csv
import random
import re
import sys
from types import SimpleNamespace as Stub
from typing import NamedTuple

import pytest

import pvmtest
from detached_runs import expect_no_process
from planting import CRASH, planted
from powercut import NO_RECORDER, Recording, difference, frozen, read_tree, recorder

pytestmark = [pytest.mark.sanitize, pytest.mark.newer, pytest.mark.generic, pytest.mark.seconds(30)]

FACTOR = pvmtest.size(1, 2, 8)  # times the states of `make check`
SEED = pvmtest.setting("SEED", pvmtest.size(1, random.randrange(1 << 30)))
INPUTS = " ::: 1 2 3 4 5 6"
# While it is recorded, job 5 lets a commit pass. The output of a job is longer than a sector.
JOB = """[ $1 = 5 ] && [ "$DISK_TRACE" ] && sleep 1.1
seq ${1}000 ${1}150; echo $1 >&2; [ -z "$2" ] || echo "$(seq $1 200)" >$2; [ $1 != 3 ]"""
NO_RESULTS = ".pvm-run.", "log.", "draft.", ".pvm-replaced"  # the last has the torn files
RUN = "pvm run --quiet -j2 --resume "
DETACH = "pvm run --detach --name s -j2 --log log --results out "
IN_TREES = "--tmpdir ${TMPDIR:-/tmp} --workdir ... "  # a worker's disk is not the recorded one
RETURNS = IN_TREES + "--return {}.back $JOB {} {}.back"
APPENDS = "--return lines 'seq 200 >>lines; $JOB {}'"
PYTHON = """import pvm
with pvm.Executor(1, job="j", store="store") as pool:
    results = [pool.submit(pow, 7, n).result() for n in range(4)]
    print(results)
"""


class Case(NamedTuple):
    """Lines of the shell. The file `said` is made when the user was told that all is done."""
    what: str
    weight: int  # states in `make check`
    recorded: str
    again: str = ""  # after the cut; by default the same
    before: str = ":"
    is_detached: bool = False
    by_files: bool = False


CASES = {
    "printed": Case("a log, appended output, and files that the jobs write", 10,
                    RUN + "-k --log log $JOB {} {}.own" + INPUTS + " >>out"),
    "table": Case("a log and a table", 6, RUN + "--log log --results t.csv $JOB" + INPUTS),
    "folder": Case("a folder of results alone", 6, RUN + "--results out $JOB" + INPUTS),
    "replaced": Case(
        "results that replace those of an earlier run", 5,
        RUN.replace("--resume", "") + "--results out $JOB" + INPUTS,
        RUN + "--results out $JOB" + INPUTS, RUN + "--results out $JOB" + INPUTS),
    "returned": Case("a log, a folder and returned files", 6,
                     RUN + "--log log --results out " + IN_TREES + "$JOB {} {}.back" + INPUTS),
    "by_files": Case("the same where no call synchronises a whole disk", 5,
                     RUN + "--log log --results out " + IN_TREES + "$JOB {} {}.back" + INPUTS,
                     by_files=True),
    "appended": Case("lines that jobs append in their trees", 6,
                     RUN + "-k --log log " + IN_TREES + APPENDS + INPUTS + " >>out"),
    "joined": Case("the same lines, by a fetch", 4, "pvm runs s fetch new",
                   "pvm runs s fetch new; :", DETACH + IN_TREES + APPENDS + INPUTS +
                   "; pvm runs s wait", True),
    "detached": Case(
        "a detached run", 3, DETACH + RETURNS + INPUTS + " && >started; pvm runs s wait",
        "pvm runs s resume; pvm runs s >/dev/null || [ $STARTED ] || " + DETACH + RETURNS + INPUTS +
        "; pvm runs s wait", is_detached=True),
    "fetched": Case(
        "a fetch, another of all, and the removal", 4,
        "pvm runs s fetch new; pvm runs s fetch --all new && pvm runs s remove",
        "pvm runs s fetch new; :", DETACH + "$JOB" + INPUTS + "; pvm runs s wait", True),
    "dropped": Case(
        "a drop of fetched output", 2, "pvm runs s drop >/dev/null",
        "{ pvm runs s drop >/dev/null && pvm runs s jobs | cmp - jobs; } || exit 9",
        DETACH + "$JOB" + INPUTS + "; pvm runs s wait; pvm runs s jobs >jobs", True),
    "python": Case("a job of Python with a store", 1, "$PYTHON $SCRIPT >printed", is_detached=True),
}


# By case, a sync without which the test must find a wrong state.
OMISSIONS = {
    "folder": lambda step: step.kind == "syncfs",  # of the results before their numbers
    "printed": lambda step: step.path.endswith("log.pending"),
    "table": lambda step: step.path.endswith("/log"),
    "fetched": lambda step: step.kind == "syncfs",  # of the results before the cursor
    "appended": lambda step: step.path.endswith(".appends"),  # the intention before its lines
    "joined": lambda step: "/writes." in step.path,
    "detached": lambda step: step.path.endswith(".journal"),
    "dropped": lambda step: step.path.endswith(".journal-new"),  # before it gets its name
    "python": lambda step: "/draft." in step.path,  # the pages of a store
}


def results_in(tree):
    """All but times, hosts, the order of lines, and files that are no results."""
    found = {}
    for name, content in tree.items():
        if name.startswith(NO_RESULTS) or name in ("said", "started"):
            continue
        if name in ("log", "t.csv"):
            rows = csv.reader(content.decode().replace("\0", "?").splitlines(keepends=True),
                              delimiter="\t" if name == "log" else ",")
            content = sorted(row[:1] + row[4:] for row in rows)
        found[name] = results_in(content) if isinstance(content, dict) else content
    return found


class Trial:
    def __init__(self, desk, case):
        self.desk, self.case, self.root = desk, case, desk.tmp / "disk"
        (self.root / "work").mkdir(parents=True)
        desk.script("job", JOB)
        (desk.tmp / "script.py").write_text(PYTHON)
        (desk.tmp / "trace").touch()
        desk.env.update(HOME=str(self.root), JOB=str(desk.tmp / "job"), PYTHON=sys.executable,
                        SCRIPT=str(desk.tmp / "script.py"), XDG_CACHE_HOME=str(desk.tmp / "cache"))
        if not case.is_detached:
            desk.start()
        self.run(case.before)
        self.settle()
        self.recording = Recording(self.root)
        more = dict(LD_PRELOAD=recorder(desk.build),
                    DISK_ROOT=str(self.root), DISK_TRACE=str(desk.tmp / "trace"))
        more.update({"DISK_BY_FILES": "1"} if case.by_files else {})
        self.first = self.run(case.recorded + "; status=$?; >said; exit $status", **more)
        assert self.first.status in (0, 1), self.first
        self.settle()
        self.recording.read(desk.tmp / "trace")
        self.expected = self.results(read_tree(self.root))
        assert re.search("6149|343", repr(self.expected)), self.first  # of the last job
        self.tried = set()

    def settle(self):
        if self.case.is_detached:
            expect_no_process(self.desk)

    def run(self, line, **more):
        settings = ["%s=%s" % item for item in more.items()]
        return self.desk.run(["env", *settings, "bash", "-c", "cd disk/work; " + line], 120)

    def results(self, tree):
        found = results_in(tree.get("work", {}))
        if self.case is CASES["python"]:
            found.pop("store", None)
        return found

    def promised(self, tree):
        """The files that are there without a further command, once the user was told."""
        if self.case is CASES["python"]:
            return results_in(tree["work"].get("store", {}))
        return self.results(tree)

    def judge(self, point, state):
        """The fault of this state, or ""."""
        recording = self.recording
        if point >= recording.point_of("said"):
            whole = self.promised(recording.tree(recording.nodes))
            if fault := difference(self.promised(recording.tree(state)), whole):
                return "all was done, but " + fault
        has_started = "started" in self.case.recorded and point >= recording.point_of("started")
        recording.restore(state)
        ended = self.run(self.case.again or self.case.recorded, STARTED="1" * has_started)
        if self.case.is_detached:
            self.desk.end_all()
        if ended.status not in (0, 1) or "check that disk" in ended.err:
            return str(ended)
        fault = difference(self.results(read_tree(self.root)), self.expected)
        return fault and "%s; %s" % (fault, ended.err)

    def find_fault(self, count, draw, is_omitted=lambda step: False):
        """Tries up to |count| new states. The points take turns, beginning with the last."""
        steps, goal = self.recording.steps, len(self.tried) + count
        points = [len(steps)] + draw.sample(range(1, len(steps)), len(steps) - 1)
        for point in points * 50:
            state = self.recording.cut(point, draw, is_omitted)
            key = frozen(self.recording.tree(state)), point == len(steps)
            if len(self.tried) < goal and key not in self.tried:
                self.tried.add(key)
                if fault := self.judge(point, state):
                    return "after step %d, %s %s: %s" % (point, *steps[point - 1][:2], fault)
            if len(self.tried) == goal:
                break
        return ""


@pytest.mark.parametrize("name", CASES)
def test_each_result_is_there_whole_and_once(desk, name):
    if not recorder(desk.build):
        pytest.skip(NO_RECORDER)
    if name == "python" and not (desk.build.folder / "python/pvm").is_dir():
        pytest.skip("the Python package is not built")
    print(CASES[name].what, "with seed", SEED)
    trial, draw = Trial(desk, CASES[name]), random.Random(SEED)
    assert trial.find_fault(CASES[name].weight * FACTOR, draw) == ""
    if name in OMISSIONS and (FACTOR > 1 or name == "folder"):
        assert trial.find_fault(500, draw, OMISSIONS[name]), "the omitted sync is not noticed"


@planted(lost_file={"out": {}}, stale={"out": {"1": b"0"}}, crash={"status": CRASH},
         unexpected_error={"status": 255}, repeated_row={"log": b"1\ta\tb\tc\t0\n" * 2})
def test_the_judge(monkeypatch, change, is_right):
    tree = {"out": {"1": b"1"}, "log": b"1\ta\tb\tc\t0\n"}
    found = {key: change.get(key, tree[key]) for key in tree}
    monkeypatch.setitem(globals(), "read_tree", lambda _: found)
    trial = Stub(recording=Stub(point_of=lambda _: 9, restore=id), root="", case=CASES["table"],
                 run=lambda *_, **__: pvmtest.Outcome(change.get("status", 1), "", ""),
                 results=results_in, expected=results_in(tree))
    assert (not Trial.judge(trial, 1, None)) == is_right
