# SPDX-License-Identifier: BSD-3-Clause
"""The judge of drawn folders accepts right outcomes, and refuses each planted fault for the right
reason. Job 1 runs in a copy on north, and job 2 on this computer."""
import pytest

import folder_case as lib
import folder_judge as rules
from planting import CRASH

Wrong, HERE, Event = rules.Wrong, lib.HERE, lib.Event

KEPT = ".pvm-replaced/2026-01-01_120000/"
REMOVED = f"pvm run: jobs have removed 1 file; it is in {KEPT}removed\n"
SPLIT = "pvm run: job 1 wrote all.log on north, but ..., so it is stored as all.log.job1\n"
NO_HOST = "pvm run: no host can run the jobs\n"
NO_ROOM = "cannot write out/k1: No space left on device\n"
NO_VENV = "job 1 looked for .venv/bin/python3 on north, whose copy leaves out your active venv\n"
BEFORE = {"thesis": "one", "state/k1": "old", "state/k2": "old", "todo/k1": "work",
          "all.log": "head\n"}
WANTED = {"thesis": "one", "state/k1": "new", "state/k2": "new", "out/k1": "1", "out/k2": "2",
          "all.log": "head\nk1\nk2\n"}


def tree_of(texts):
    """None stands for no file."""
    return {name: lib.Entry("file", text) for name, text in texts.items() if text is not None}


def ran(key, host):
    return [Event("begins", key, host), Event("written", key, host)]


class Run:
    """A right outcome, which but() changes."""

    def __init__(self):
        self.setting = dict(states={"north": "lacks"}, hosts=["north", HERE], keys=["k1", "k2"])
        self.status, self.out, self.said = 0, ["k1 v2", "k2 v2"], REMOVED + SPLIT
        self.events, self.wanted = ran("k1", "north") + ran("k2", HERE), WANTED
        self.files = {**WANTED, "all.log": "head\nk2\n", "all.log.job1": "head\nk1\n",
                      KEPT + "changed/state/k1": "old", KEPT + "removed/todo/k1": "work",
                      ".pvm-replaced/.gitignore": "*\n"}

    def but(self, files={}, setting={}, only=None, **others):
        """|files| change the folder, and |only| replaces it."""
        run = Run()
        vars(run).update(vars(self), **others, setting={**self.setting, **setting},
                         files={**(self.files if only is None else only), **files})
        return run

    def judge(self):
        wanted = lib.Result(0, ["k1 v2", "k2 v2"], "", tree_of(self.wanted), [])
        got = lib.Result(self.status, self.out, self.said, tree_of(self.files), self.events)
        return rules.judge(lib.Setting(**self.setting), tree_of(BEFORE), wanted, got)


PLAIN = Run()
REFUSED = PLAIN.but(setting=dict(hosts=["north"], way_out="venv"), only=BEFORE, status=255,
                    out=[], events=[], said="north gets no jobs: " + NO_VENV + NO_HOST)
FULL_HOST = REFUSED.but(setting=dict(way_out=None, hazard="full host"),
                        said="north gets no jobs: " + NO_ROOM + NO_HOST)
FULL_HERE = REFUSED.but(setting=dict(way_out=None, hazard="full here"), said=NO_ROOM,
                        events=ran("k1", "north"))
FETCHED = PLAIN.but(setting=dict(hazard="full here", way="detached"), said=PLAIN.said + NO_ROOM,
                    events=PLAIN.events + [Event("refused", "255", HERE)])
NO_LOG = REFUSED.but(setting=dict(way_out=None, hazard="full here", way="detached"),
                     said="cannot write run.log: No space left on device")
TIGHT = PLAIN.but(setting=dict(hazard="tight host"),
                  said=PLAIN.said + "north: ..., so it runs only 2 jobs at a time\n")
CLEANED = PLAIN.but(setting=dict(hazard="cleaner"),
                    events=[Event("cleaned", "-", "north")] + PLAIN.events,
                    said=PLAIN.said + "north: a cleaner has removed files\n")
CANCELLED = PLAIN.but(
    {"state/k1.failed1": "new", "out/k1.failed1": "1", "all.log.failed1": "head\nk1\n",
     "state/k1": "new", "out/k1": "1", "todo/k1": None, KEPT + "changed/state/k1": "old",
     KEPT + "removed/todo/k1": "work", ".pvm-replaced/.gitignore": "*\n"},
    dict(hazard="cancel"), BEFORE, status=255, out=[], said="cancelled by `pvm runs`\n",
    events=ran("k1", "north") + [Event("hold", "k1", "north")])
OPEN = PLAIN.but(
    {"state/k1": "old", "state/k1.job1": "new", "todo/k1": "work",
     KEPT + "changed/state/k1": None, KEPT + "removed/todo/k1": None},
    dict(hazard="open", open_names=["state/k1", "todo/k1"]),
    said=SPLIT + "..., so it is stored as state/k1.job1\n"
    "job 1 removed todo/k1 on north, but it stays: it is open\n")
VENV = PLAIN.but(wanted={**WANTED, "k1.env/pyvenv.cfg": "home"},
                 said=PLAIN.said + "north: job 1 has made k1.env, which stays on that host\n")

RIGHT = {"a plain run": PLAIN, "a refusal": REFUSED, "a full host": FULL_HOST, "no log": NO_LOG,
         "a full disk here": FULL_HERE, "a later fetch": FETCHED, "little room": TIGHT,
         "a cleaner": CLEANED, "a cancel": CANCELLED, "open files": OPEN, "a venv": VENV}
PLANTED = {
    "a lost result": (PLAIN.but({"out/k1": None}), "a job's file is lost"),
    "a lost result of this computer": (PLAIN.but({"out/k2": None}), "other files"),
    "a lost file of the user's": (PLAIN.but({"thesis": None}), "an old content is lost"),
    "a file that is put away without cause": (
        PLAIN.but({"thesis": None, KEPT + "removed/thesis": "one"}), "other files"),
    "a changed file is not kept": (
        PLAIN.but({KEPT + "changed/state/k1": None}), "an old content is lost"),
    "a removed file is not kept": (
        PLAIN.but({KEPT + "removed/todo/k1": None}), "an old content is lost"),
    "a kept file is cut": (PLAIN.but({KEPT + "changed/state/k1": "o"}), "an old content is lost"),
    "a removal in silence": (PLAIN.but(said=SPLIT), "the number of removed files"),
    "no .gitignore": (PLAIN.but({".pvm-replaced/.gitignore": None}), "Git would see"),
    "a stale file": (PLAIN.but({"state/k1": "old"}), "a job's file is lost"),
    "a stale file beside the result": (
        PLAIN.but({"state/k1": "old", "state/k1.job1": "new"}), "other files"),
    "a stale value": (PLAIN.but(out=["k1 v1", "k2 v2"]), "another output"),
    "a repeated line of output": (PLAIN.but(out=["k1 v2", "k1 v2", "k2 v2"]), "another output"),
    "a repeated line in a file": (PLAIN.but({"all.log": "head\nk2\nk2\n"}), "repeated line"),
    "a lost line of this computer": (PLAIN.but({"all.log": "head\n"}), "lines of a common file"),
    "a lost heading": (PLAIN.but({"all.log": "k2\n", "all.log.job1": "k1\n"}), "old lines"),
    "a file that is split in silence": (PLAIN.but(said=REMOVED), "differs in silence"),
    "a needless second version": (PLAIN.but({"out/k1.job1": "1"}), "other files"),
    "a draft that is left": (PLAIN.but({".pvm-run.x": ""}), "neither an old one nor a result"),
    "a copy that has too much": (
        PLAIN.but(events=PLAIN.events + [Event("sees", "k1", "north")]), "sees what is left out"),
    "an unexpected error": (PLAIN.but(status=255, said=PLAIN.said + "oops"), "unexpected failure"),
    "a failed job in a copy": (
        PLAIN.but(status=1, said=PLAIN.said + "job 1 failed on north (exit status 1)"),
        "unexpected failure"),
    "a refusal without cause": (REFUSED.but(setting=dict(way_out=None)), "a cause that it has not"),
    "a refusal for another cause": (REFUSED.but(said=FULL_HOST.said), "a cause that it has not"),
    "a refusal although a host is left": (
        REFUSED.but(setting=dict(hosts=["north", HERE])), "unexpected failure"),
    "a refusal that leaves a file": (REFUSED.but({"out/k1": "1"}), "has done something"),
    "a result that a full disk has cut": (FULL_HERE.but({"out/k1": ""}), "nor a result"),
    "a full disk that `wait` hides": (FETCHED.but(events=PLAIN.events), "does not fail"),
    "a result that no fetch brings": (FETCHED.but({"out/k1": None}), "a job's file is lost"),
    "little room in silence": (TIGHT.but(said=PLAIN.said), "not announced"),
    "a cleaner in silence": (CLEANED.but(said=PLAIN.said), "not announced"),
    "a lost checkpoint": (CANCELLED.but({"out/k1.failed1": None, "out/k1": None}), "job's file is"),
    "a checkpoint without its name": (CANCELLED.but({"out/k1": None}), "lack their names"),
    "an open file is replaced": (
        OPEN.but(events=OPEN.events + [Event("gone", "state/k1", HERE)]), "taken from its name"),
    "an open file stays in silence": (OPEN.but(said=SPLIT), "not announced"),
    "a venv comes back": (VENV.but({"k1.env/pyvenv.cfg": "home"}), "other files"),
    "a venv stays in silence": (VENV.but(said=PLAIN.said), "in silence")}
FAILURES = [name for name, run in RIGHT.items() if run.status]


@pytest.mark.parametrize("name", RIGHT)
def test_it_accepts(name):
    RIGHT[name].judge()


@pytest.mark.parametrize("name", PLANTED)
def test_it_refuses(name):
    run, reason = PLANTED[name]
    with pytest.raises(Wrong, match=reason):
        run.judge()


@pytest.mark.parametrize("name", RIGHT)
def test_it_refuses_an_emptied_folder(name):
    for status in RIGHT[name].status, CRASH:
        with pytest.raises(Wrong, match="an old content is lost"):
            RIGHT[name].but(only={}, status=status).judge()


@pytest.mark.parametrize("name", RIGHT)
def test_it_refuses_another_status(name):
    for status in {0, 1, 2, CRASH, 255} - {RIGHT[name].status}:
        with pytest.raises(Wrong):
            RIGHT[name].but(status=status).judge()


@pytest.mark.parametrize("name", FAILURES)
def test_it_refuses_a_failure_with_another_message(name):
    with pytest.raises(Wrong):
        RIGHT[name].but(said="Segmentation fault\n").judge()
