# SPDX-License-Identifier: BSD-3-Clause
"""Hands wrong outcomes to the judges in the folder `generated`."""
import concurrent.futures
import json
import os
import random
import sys
from types import SimpleNamespace as Stub

import pytest

import pvmtest
from planting import CRASH, accepts, load, planted

pytestmark = pytest.mark.full


def generator(name):
    return load("python/generated/" + name)


@planted(lost_program={"results": None}, lost_value={"results": [[1]]}, stale={"results": [[1, 1]]},
         repeated_value={"results": [[1, 2, 2]]}, unexpected_error={"results": [[1, "WorkerLost"]]},
         crash_at_the_end={"status": CRASH}, failure_on_both_sides={"fails": True})
def test_python_program(tmp_path, monkeypatch, change, is_right):
    def run(words, _):
        mine = change if "pvm" in words else {}
        results = mine.get("results", [[1, 2]])
        if "fails" in change:
            results = ["the program has failed", words[2], ["NameError"]]
        return pvmtest.Outcome(mine.get("status", 0), json.dumps(["p0", results]), "")

    compare = generator("compare")
    (tmp_path / "script.pyc").touch()
    bench = compare.Bench(Stub(tmp=tmp_path, fake_nodes=int, env={}, run=run,
                               view_of=lambda *_: tmp_path / "there"))
    monkeypatch.setattr(bench, "_compile", id)
    assert (bench.differences([compare.programs.program_of(0)]) == [None]) == is_right


@planted(stale={"there": 1}, unexpected_value={"there": OSError()})
def test_session(monkeypatch, change, is_right):
    sessions = generator("sessions")
    monkeypatch.setattr(sessions, "here", 2, raising=False)
    monkeypatch.setattr(sessions, "there", change.get("there", 2), raising=False)
    session = Stub(chance=lambda _: False, run=id, draw=Stub(choice=min), note=lambda value: value)
    assert accepts(sessions.Session.call, session) == is_right


@planted(lost_line={"lines": "line\n"}, repeated_line={"lines": "line\n" * 3},
         seeded_again={"seed": [0.1, 0.1]}, taken_twice={"queue": [0, 1]},
         needless_process={"processes": {7, 8}})
def test_effects_of_a_session(tmp_path, monkeypatch, change, is_right):
    monkeypatch.setattr(sys, "argv", [None] * 4 + [tmp_path])
    (tmp_path / "file.7.lines").write_text(change.get("lines", "line\n" * 2))
    right = {"file": [None, None], "seed": [0.1, 0.8], "queue": [0, 0], "registry": [None, None]}
    session = Stub(processes=change.get("processes", {7}), processes_max=1,
                   marks={(name, 7): change.get(name, marks) for name, marks in right.items()})
    assert accepts(generator("sessions").Session.check_effects, session) == is_right


@pytest.mark.parametrize("kind", ["file", "seed", "queue", "registry"])
@planted(twice_in_a_process={"times": 2})
def test_effect_shows_a_second_time(tmp_path, monkeypatch, kind, change, is_right):
    sessions, marks = generator("sessions"), {}
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(sys, "argv", [None] * 4 + [tmp_path])

    def play():
        seen = []
        for _ in range(change.get("times", 1)):
            exec(sessions.EFFECTS[kind], dict(NAME=kind, os=os, random=random, marks=marks))
            seen += [marks[kind](), marks[kind]()]
        sessions.Session.check_effects(
            Stub(processes=[], processes_max=1, marks={(kind, os.getpid()): seen}))

    assert accepts(play) == is_right


@planted(readers_disagree={"log": [("a", "b", 7), ("a", "c", 8)], "serial": None},
         stale={"log": [("a", "b", 8)]}, unexpected_error={"error": OSError("worker lost")},
         needless_refusal={"error": OSError("of unsteady(): pass a seed, or call it with a seed")})
def test_graph(change, is_right):
    graphs = generator("loss_graphs")
    program, future = graphs.Program(0, None, None, None), concurrent.futures.Future()
    program.all["a"] = node = graphs.Node("a", future, change.get("serial", 7))
    if "error" in change:
        future.set_exception(change["error"])
        program.read(node, future)
    assert (not program.fault(change.get("log", [("a", "b", 7), ("a", "c", 7)]))) == is_right


@planted(lost_row={"rows": [(1, 0.5)]}, repeated_row={"rows": [(1, 0.5), (2, 1.5), (2, 1.5)]},
         stale={"rows": [(1, 0.5), (2, 1.501)]})
@pytest.mark.parametrize("kind", ["frame", "array"])
def test_dask(kind, change, is_right):
    pandas, _ = map(pytest.importorskip, ["pandas", "dask"])
    right = [(1, 0.5), (2, 1.5)]
    frames = [pandas.DataFrame(rows, columns=["id", "x"])
              for rows in (change.get("rows", right), right)]
    values = [frame.to_numpy() if kind == "array" else frame for frame in frames]
    assert accepts(generator("loss_dask").require_same, *values) == is_right


ROWS = "sample a 0.32383276483316237\ncleanup 0\nsample b 0.15084917392450192\n"


@planted(lost_row={"files": [ROWS.rpartition("sample")[0]]}, lost_file={"parts": []},
         no_cleanup={"files": [ROWS.replace("cleanup 0\n", "")]}, new_worker={"files": [ROWS, ""]},
         repeated_sample={"samples": dict.fromkeys("ab", 0.32383276483316237)},
         warning={"warnings": ["the initializer runs again"]})
def test_interrupts(change, is_right):
    interrupts, numbers = generator("interrupts"), random.Random(7)
    right = dict(files=[ROWS], samples={label: numbers.random() for label in "ab"}, parts=["0"])
    got = {name: change.get(name, value) for name, value in right.items()}
    assert accepts(interrupts.judge, interrupts.summary(**right), interrupts.summary(**got),
                   change.get("warnings")) == is_right
