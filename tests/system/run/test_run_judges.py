# SPDX-License-Identifier: BSD-3-Clause
"""The judges of this folder accept a right outcome, and refuse each wrong one that is planted."""
from types import SimpleNamespace as Stub

import pytest

from drawn_lines import Line, Source, same
from planting import CRASH, accepts, planted
from test_drawn import Judge, Result
from test_run_faults import Sweep

WARNING = "pvm run: the program gets > as an argument\n"


@planted(crash={"line": "echo 1; kill -SEGV $$"}, error={"line": "echo 1; exit 1"},
         repeated_line={"line": "echo 1; echo 1"}, lost_line={"line": ":"},
         message={"line": "echo 1; echo oh >&2"})
def test_line_at_a_desk(desk, change, is_right):
    line = "ulimit -c 0; " + change.get("line", "echo 1")
    assert accepts(desk.sh, line, "1\n", 0, "") == is_right


def is_accepted(line, theirs, ours, said):
    """theirs(line) stands in for GNU parallel."""
    stub = Stub(recorded=theirs, theirs=theirs, briefly=lambda result: result,
                ours=lambda _: (ours, said), recording=Stub(version=lambda: "1"))
    return Judge.verdict(stub, line) != "WRONG"


@planted(lost_file={"files": {}}, stale={"files": {"a": "0"}}, repeated_line={"out": "1\n1\n"},
         lost_message={"err": []},
         crash={"status": CRASH}, crash_after_a_warning={"status": CRASH, "said": WARNING},
         crash_where_gnu_refuses={"status": CRASH, "theirs": 255, "options": [["--pipe", "--bar"]]},
         ordinary_line_that_gnu_refuses={"status": 0, "theirs": 255, "out": ""},
         unexpected_error={"status": 255, "said": "pvm run: no host can run the jobs\n"},
         error_after_a_warning={"status": 255, "said": WARNING},
         failure_after_a_warning={"status": 1, "said": WARNING},
         lost_line_after_a_warning={"out": "", "said": WARNING},
         lost_line_with_results={"out": "", "options": [["--results", "out"], ["-N0"]]},
         failure_with_tags={"status": 1, "options": [["-u"], ["--tag"]]})
def test_drawn_line(change, is_right):
    line = Line(False).but(options=change.get("options", []))
    theirs = Result(change.get("theirs", 0), "1\n", ["E! 1"], {"a": "1"})
    ours = theirs._replace(**{key: change[key] for key in change.keys() & theirs._fields})
    assert is_accepted(line, lambda _: theirs, ours, change.get("said", "")) == is_right


@pytest.mark.parametrize("words, said, meant", [
    ("show | :::: a", "the program gets | as an argument", "show '|' :::: a"),
    ("-IXX show XX {1} :::: a", "columns such as {1} are replaced as well", "show {} {1} :::: a"),
    ("show :::: a,,b", "blank lines are skipped", "show :::: a,b")],
    ids=["word", "string", "blank"])
@planted(lost_file={"files": {}}, failure={"status": 1}, other_output={"out": "show"},
         silence={"said": ""})
def test_line_with_a_warning(words, said, meant, change, is_right):
    """The stand-in for GNU parallel prints its line."""
    *words, mark, values = words.split()
    line = Line(False).but(
        options=[[word] for word in words if word[0] == "-"],
        pieces=same(*(word for word in words if word[0] != "-")),
        sources=[Source(mark, values.split(","))])

    def theirs(line):
        text = " ".join([*line.words(False)[0][:-1], ",".join(line.sources[0].values)])
        return Result(0, text, [], {"a": "1"})

    ours = Result(change.get("status", 0), change.get("out", meant), [],
                  change.get("files", {"a": "1"}))
    assert is_accepted(line, theirs, ours, "pvm run: " + change.get("said", said)) == is_right


@planted(lost_line={"out": "result 1\n"}, repeated_line={"out": "result 1\nresult 2\nresult 2\n"},
         repeated_row={"log": ["1 h0", "2 h0", "2 h1"]}, no_loss={"err": ""})
def test_sweep_under_kills(change, is_right):
    files = {"out": "result 1\nresult 2\n", "err": "back in the queue; connecting again", **change}
    sweep = Stub(desk=Stub(read=files.get, end=id), run=None, given=2,
                 logged=lambda: change.get("log", ["1 h0", "2 h0"]))
    assert accepts(Sweep.expect_results, sweep) == is_right
