# SPDX-License-Identifier: BSD-3-Clause
"""The judges of tests/field, tests/lib and tests/system accept a right outcome, and refuse each
wrong one that is planted here."""
import signal
from fractions import Fraction
from types import SimpleNamespace as Stub

import pytest

import judge
import oracle
import pvmtest
import test_packages
import tool_cases
import transcripts
from computers import write
from planting import CRASH, TESTS, accepts, load, planted


# ---- tests/field ----

@planted(lost_file={"sh": "rm a"}, further_file={"sh": "cp a a.job2"}, stale={"sh": "echo 0 >a"},
         mode={"sh": "chmod +x a"}, mode_of_folder={"sh": "chmod 700 d"},
         link_as_file={"sh": "rm link; cp a link"}, other_target={"sh": "ln -sf d link"},
         hard_link_as_file={"sh": "rm hard; cp a hard"}, emptied_log={"sh": ": >x.log"},
         crash={"status": CRASH}, error={"status": 255}, warning={"err": "pvm run: oh\n"},
         lost_line={"out": "1\n"}, repeated_line={"out": "1\n2\n2\n"}, order={"out": "2\n1\n"},
         no_last_end={"out": "1\n2"})
def test_field(vm, change, is_right):
    vm.sh("mkdir d; echo 1 >a; ln a hard; ln -s a link; date >x.log")
    wanted = judge.Result(0, "1\n2\n", "", judge.tree_of(vm.folder, "*.log"))
    vm.sh("echo later >x.log; " + change.get("sh", ":"))
    got = wanted._replace(tree=judge.tree_of(vm.folder, "*.log"),
                          **{key: change[key] for key in change.keys() - {"sh"}})
    assert (not judge.differences(wanted, got, tool_cases.ALWAYS)) == is_right


@planted(lost_file={"sh": "rm hard"}, mode={"sh": "chmod +x hard"}, stale={"sh": "echo 0 >hard"})
def test_hard_link_as_a_separate_file(vm, change, is_right):
    vm.sh("echo 1 >a; ln a hard")
    wanted = judge.Result(0, "", "", judge.tree_of(vm.folder))
    vm.sh("rm hard; cp a hard; " + change.get("sh", ":"))
    got = wanted._replace(tree=judge.tree_of(vm.folder))
    rule = tool_cases.HARD_LINK._replace(unlinked="hard")
    assert (not judge.differences(wanted, got, [rule])) == is_right


@planted(lost_changed={"sh": "rm $kept/changed/a"}, lost_removed={"sh": "rm $kept/removed/b"},
         new_for_old={"sh": "cp a $kept/changed"})
def test_old_files(vm, change, is_right):
    vm.sh("echo 1 >a; echo 2 >b; echo 3 >c")
    before = judge.tree_of(vm.folder)
    vm.sh("kept=.pvm-replaced/2020-02-02; mkdir -p $kept/changed $kept/removed; "
          "mv a $kept/changed; mv b $kept/removed; echo 4 >a; " + change.get("sh", ":"))
    assert (not judge.unkept(before, judge.tree_of(vm.folder))) == is_right


def test_the_manual_states_each_accepted_difference():
    rules = [*tool_cases.ALWAYS, tool_cases.CLEANED, tool_cases.GATED, *test_packages.ACCEPTED,
             *(rule for case in tool_cases.CASES for rule in case.accepted)]
    for rule in rules:
        assert rule.sentence in " ".join((TESTS.parent / "docs" / rule.page).read_text().split())


# ---- tests/lib ----

@planted(lost_line={"printed": ["a 1"]}, repeated_line={"printed": ["a 1", "b 2 s", "b 2 s"]},
         stale={"printed": ["a 0", "b 2 s"]}, error={"printed": ["a 1", "b 2 s", "pvm: failed"]})
def test_transcript(change, is_right):
    printed = change.get("printed", ["a  1", "b 7 s"])
    assert transcripts.is_shown(printed, ["a 1", "b 2 s"]) == is_right


@planted(crash={"line": "echo 1; (exit 139)"}, error={"line": "echo 1; false"})
def test_command_of_a_guide(vm, change, is_right):
    reader = transcripts.Reader(vm, vm.folder)
    line = change.get("line", "echo 1")
    assert accepts(reader.follow_step, line, ["1"], transcripts.Given()) == is_right


@planted(stale={"answer": "new"})
def test_recording(tmp_path, monkeypatch, change, is_right):
    monkeypatch.setattr(pvmtest, "FULL", True)
    path = write(tmp_path / "answers", f"# tool\n{oracle._digest('case')} \"old\"\n")
    recording = oracle.Recording(path, "tool", lambda: "1")
    assert accepts(recording.answer, "case", lambda: change.get("answer", "old")) == is_right


# ---- `pvm run` ----

@planted(crash={"line": "echo 1; kill -SEGV $$"}, error={"line": "echo 1; exit 1"},
         repeated_line={"line": "echo 1; echo 1"}, lost_line={"line": ":"},
         message={"line": "echo 1; echo oh >&2"})
def test_line_at_a_desk(build, change, is_right):
    """The oracle of run_pipe.py, run_resume.py and the tables of lines."""
    with load("system/run_lib").Desk(build) as desk:
        line = "ulimit -c 0; " + change.get("line", "echo 1")
        assert accepts(desk.sh, line, "1\n", 0, "") == is_right


OWN_FOLDER = "pvm run: south: jobs run in the host's own folder of this name\n"
WARNING = "pvm run: the program gets > as an argument\n"


@planted(lost_file={"files": {}}, stale={"files": {"a": "0"}}, repeated_line={"out": "1\n1\n"},
         lost_line_on_a_host={"out": "", "said": OWN_FOLDER}, lost_message={"err": []},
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
    generated = load("system/run_generated")
    line = load("system/run_draw_lib").Line(False).but(options=change.get("options", []))
    theirs = generated.Result(change.get("theirs", 0), "1\n", ["E! 1"], {"a": "1"})
    ours = theirs._replace(**{key: change[key] for key in change.keys() & theirs._fields})
    stub = Stub(recorded=lambda _: theirs, theirs=lambda _: theirs, briefly=lambda result: result,
                ours=lambda _: (ours, change.get("said", "")), recording=Stub(version=lambda: "1"))
    assert (generated.Judge.verdict(stub, line) != "WRONG") == is_right


@pytest.mark.parametrize("words, said, meant", [
    ("show | :::: a", "the program gets | as an argument", "show '|' :::: a"),
    ("-IXX show XX {1} :::: a", "columns such as {1} are replaced as well", "show {} {1} :::: a"),
    ("show :::: a,,b", "blank lines are skipped", "show :::: a,b")],
    ids=["word", "string", "blank"])
@planted(lost_file={"files": {}}, failure={"status": 1}, other_output={"out": "show"},
         silence={"said": ""})
def test_line_with_a_warning(words, said, meant, change, is_right):
    """The stand-in for GNU parallel prints its line."""
    generated, drawing = load("system/run_generated"), load("system/run_draw_lib")
    *words, mark, values = words.split()
    line = drawing.Line(False).but(
        options=[[word] for word in words if word[0] == "-"],
        pieces=drawing.same(*(word for word in words if word[0] != "-")),
        sources=[drawing.Source(mark, values.split(","))])

    def theirs(line):
        text = " ".join([*line.words(False)[0][:-1], ",".join(line.sources[0].values)])
        return generated.Result(0, text, [], {"a": "1"})

    ours = generated.Result(change.get("status", 0), change.get("out", meant), [],
                            change.get("files", {"a": "1"}))
    stub = Stub(recorded=theirs, theirs=theirs, briefly=lambda result: result,
                ours=lambda _: (ours, "pvm run: " + change.get("said", said)),
                recording=Stub(version=lambda: "1"))
    assert (generated.Judge.verdict(stub, line) != "WRONG") == is_right


LOG = "Seq\tHost\tExitval\n1\th0\t0\n2\th0\t7\n"
PRINTED = "begin 1-b\nend 1-b\nbegin 2-a\nend 2-a\n"


@planted(lost_file={"r1.dat": None}, stale={"r1.dat": "1-a"}, crash={"status": CRASH},
         no_failure={"status": 0}, untold_failure={"err": ""},
         unexpected_error={"err": "job 1 failed on h0 (exit status 9)"},
         repeated_row={"log": LOG + "2\th0\t7\n"}, other_host={"log": LOG.replace("h0", "h1")},
         repeated_line={"printed": PRINTED + "begin 2-a\nend 2-a\n"},
         stale_line={"printed": PRINTED.replace("1-b", "1-a")})
def test_ledger(tmp_path, change, is_right):
    ledger = load("system/run_ledger")
    files = {"log": LOG, "r1.dat": "1-b",
             "1": "end 1-a h0 7\nend 1-b h0 0\n", "2": "end 2-a h0 7\n"}
    for name in files:
        if text := change.get(name, files[name]):
            write(tmp_path / name, text)
    run = ledger.Run.__new__(ledger.Run)
    vars(run).update(
        name="near", is_detached=False, folder=tmp_path, ledger=tmp_path, repeated=[], status=1,
        desk=Stub(process=None), printed=PRINTED, err="job 2 failed on h0 (exit status 7)",
        line=Stub(habits=["flaky", "bad"], halts=False, results="", keeps_order=True))
    vars(run).update(change)
    assert accepts(ledger.compare, run) == is_right


@planted(lost_line={"out": "result 1\n"}, repeated_line={"out": "result 1\nresult 2\nresult 2\n"},
         repeated_row={"log": ["1 h0", "2 h0", "2 h1"]}, no_loss={"err": ""})
def test_sweep_under_kills(tmp_path, change, is_right):
    write(tmp_path / "out", change.get("out", "result 1\nresult 2\n"))
    write(tmp_path / "err", change.get("err", "back in the queue; connecting again"))
    sweep = Stub(desk=Stub(tmp=tmp_path, end=id), run=None, given=2,
                 logged=lambda: change.get("log", ["1 h0", "2 h0"]))
    assert accepts(load("system/run_faults").Sweep.expect_results, sweep) == is_right


@planted(lost={"found": [1]}, repeated={"found": [1, 2, 2]}, other={"found": [1, 3]})
def test_detached_under_kills(change, is_right):
    expect = load("system/run_detach_kills").expect_each_once
    assert accepts(expect, "the log", change.get("found", [2, 1]), [1, 2]) == is_right


@planted(lost_file={"out": {}}, stale={"out": {"1": b"0"}}, crash={"status": CRASH},
         unexpected_error={"status": 255}, repeated_row={"log": b"1\ta\tb\tc\t0\n" * 2})
def test_state_after_a_power_cut(monkeypatch, change, is_right):
    cuts = load("system/run_power_cut")
    tree = {"out": {"1": b"1"}, "log": b"1\ta\tb\tc\t0\n"}
    found = {key: change.get(key, tree[key]) for key in tree}
    monkeypatch.setattr(cuts, "read_tree", lambda _: found)
    trial = Stub(recording=Stub(point_of=lambda _: 9, restore=id), root="",
                 case=cuts.CASES["table"],
                 run=lambda *_, **__: pvmtest.Outcome(change.get("status", 1), "", ""),
                 results=cuts.results_in, expected=cuts.results_in(tree))
    assert (not cuts.Trial.judge(trial, 1, None)) == is_right


@planted(lost_line={"appended": lambda lines: lines[1:]},
         repeated_line={"appended": lambda lines: lines + lines[:1]},
         cut_result={"folders/1/1/stdout": lambda lines: [lines[0][:512], *lines[1:]]},
         stale={"detached/1/1/stdout": lambda lines: lines[1:2] + lines[1:]},
         lost_row={"table.csv": lambda lines: lines[:-1]},
         repeated_row={"table.csv": lambda lines: lines + lines[-1:]},
         lost_row_of_log={"table.log": lambda lines: lines[:-1]},
         repeated_row_of_log={"detached.log": lambda lines: lines + lines[-1:]},
         failed_job={"folders.log": lambda lines: [*lines[:-1], lines[-1].replace("0\n", "9\n")]},
         repeated_value={"printed": lambda lines: lines + lines[-1:]})
def test_guest_after_power_cuts(change, is_right):
    cuts = load("guests/power_cuts")
    tables = {"csv": ["Seq,Stdout\n", *(f'{n},"{cuts.result(n)}"\n' for n in cuts.NUMBERS)],
              "log": ["Seq\n", *(n + "\t0" * 7 + "\n" for n in cuts.NUMBERS)]}

    def read(name, *_):
        right = tables.get(name[-3:]) or list(map(cuts.result, cuts.NUMBERS))
        return "".join(change.get(name, list)(right))

    assert accepts(cuts.Series.check, Stub(read=read), read("printed")) == is_right


ROW = {"seq": 1, "out": "a", "start": 1.7e9, "seconds": 0.5}


@planted(lost_row={"rows": []}, lost_field={"rows": [{"seq": 1, "out": "a", "start": 1.7e9}]},
         stale={"rows": [{**ROW, "out": "b"}]}, other_type={"rows": [{**ROW, "seconds": "1"}]},
         other_unit={"rows": [{**ROW, "start": 1.7e12}]})
def test_stored_output(change, is_right):
    rows = change.get("rows", [{**ROW, "start": 1.8e9, "seconds": 2, "more": 1}])
    assert (not list(load("system/stored_outputs").differences([ROW], rows))) == is_right


@planted(given_twice={"begin": "2 a two 0 0 1"}, absent_gpu={"begin": "2 a two 0 2 1"},
         two_for_one={"begin": "2 a two 0 0,1 2"}, idle={"mark": "two 1"})
def test_sharing(change, is_right):
    sharing = load("system/run_sharing")
    lines = ["begin 1 a two 0 0 1", "begin " + change.get("begin", "2 a two 0 1 1") + ",2",
             "mark " + change.get("mark", "two 1 2")]
    assert accepts(sharing.check, lines, {"a": sharing.Needs(0, Fraction(1))}, False) == is_right


# ---- programs on other hosts ----

RESULTS = [("here", "new"), ("north", "new"), ("south", "new")]
LOST = 'host "south" was lost'


@planted(stale={"results": [*RESULTS[:2], ("south", "old")]}, lost_line={"results": RESULTS[:2]},
         repeated_line={"results": RESULTS * 2, "fault": "host killed"}, crash={"status": CRASH},
         crash_after_a_loss={"status": CRASH, "fault": "host killed", "said": LOST},
         loss_in_silence={"results": RESULTS[:2], "fault": "host killed"},
         loss_with_status_0={"results": RESULTS[:2], "fault": "host killed", "said": LOST},
         unexpected_error={"status": 1, "fault": "compiled again", "said": "out of memory"},
         needless_warning={"said": "it differs"})
def test_travel(change, is_right):
    outcome = change.get("status", 0), change.get("results", RESULTS), change.get("said", "")
    assert accepts(load("system/travel").judge, outcome, "", {"north": "absent"},
                   change.get("fault"), "new") == is_right


@planted(stale={"loaded": ["<a>", "<old>"]}, lost_line={"loaded": ["<a>"]},
         repeated_line={"loaded": ["<a>", "<b>", "<b>"]},
         other_account={"loaded": ["<a>", "<bob>"], "said": "north: it uses its own b"},
         crash={"status": CRASH, "said": "north gets no jobs"},
         unexpected_error={"status": 255, "said": "out of memory"})
def test_travelling_libraries(change, is_right):
    results = [(True, name) for name in change.get("loaded", ["<a>", "<b>"])]
    ended = change.get("status", 0), results, change.get("said", "")
    assert accepts(load("system/travel_projects").judge, ended, [(False, "<a>"), (False, "<b>")],
                   "", "", "empty", "") == is_right


# ---- tasks and teams ----

STEPS = [f"{member} {step} {step * 7};" for step in range(1, 8) for member in range(4)]
CUT_OFF = {"home": "south", "errors": "the connection to the daemon is lost"}


@planted(lost_line={"lines": STEPS[1:]}, lost_line_of_file={"series": STEPS[1:]},
         stale={"series": [*STEPS[:-1], "3 7 42;"]}, joined_lines={"lines": ["0 1 0 1 7;", *STEPS]},
         repeated_commit={"lines": STEPS * 2}, crash={"status": CRASH}, error={"status": 1},
         crash_with_its_host={**CUT_OFF, "status": CRASH}, silent_loss={**CUT_OFF, "status": 0},
         unexpected_error={**CUT_OFF, "status": 1, "errors": "out of memory"})
def test_team(tmp_path, change, is_right):
    judge_team(tmp_path, change, is_right)


RESTARTED = "the job starts from the beginning\nthe job restarts from commit 1"


@planted(lost_line={"lines": STEPS[1:]}, lost_line_of_file={"series": STEPS[1:]},
         stale={"series": [*STEPS[:-1], "3 7 42;"]}, error={"status": 1},
         repeated_checkpoint={"lines": STEPS + STEPS[8:]}, twice={"series": STEPS + STEPS[12:] * 2},
         no_restart={"errors": "the job starts from the beginning", "lines": STEPS})
def test_restarted_team(tmp_path, change, is_right):
    judge_team(tmp_path, {"errors": RESTARTED, "lines": STEPS + STEPS[12:], **change}, is_right,
               restarts=True)


def judge_team(tmp_path, change, is_right, restarts=False):
    files = {"series": "\n".join(change.get("series", STEPS)),
             "members": "member 0 pid 1\nmember 0 pid 2\n" + "finished\n" * 4}
    run = Stub(folder=tmp_path, read=files.get, reader=Stub(join=int), kib=0, faults=[],
               job=Stub(wait=lambda _: change.get("status", 0)), pvm=lambda *_: "\n".join(STEPS),
               machine=Stub(build=Stub(helpers=tmp_path)), lines=change.get("lines", STEPS),
               errors=lambda: change.get("errors", "has recovered"), first_home="north",
               home=change.get("home", "north"), restarts=restarts)
    assert accepts(load("system/team_losses").Run.check, run) == is_right


MEMBERS = "seat 0 index 0 pid 7 version 3\nseat 1 index 1 pid 8 version 3\n"
WRONG_ENDS = dict(lost_line={"out": MEMBERS}, repeated_line={"out": MEMBERS + "{0}\n{0}\n"},
                  longer_value={"out": MEMBERS + "{0}0\n"}, crash={"status": CRASH},
                  unexpected_error={"status": 1}, from_the_beginning={"err": "no checkpoint yet"},
                  older_checkpoint={"err": "resumes from commit 2 in saved"})


def end_of_a_restart(change):
    result = load("system/seats_lib").result_of(2)
    return pvmtest.Outcome(change.get("status", 0),
                           change.get("out", MEMBERS + "{0}\n").format(result),
                           change.get("err", "resumes from commit 3 in saved"))


@planted(**WRONG_ENDS, stale_member={"out": MEMBERS.replace("3", "2", 1) + "{0}\n"},
         one_member_twice={"out": MEMBERS.replace("1", "0") + "{0}\n"})
def test_restart_from_a_checkpoint(change, is_right):
    judge_restart = load("system/checkpoints").judge_restart
    assert accepts(judge_restart, end_of_a_restart(change), 3, 2) == is_right


@planted(**WRONG_ENDS)
def test_checkpoint_after_a_power_cut(change, is_right):
    assert load("system/checkpoints").has_gone_on(end_of_a_restart(change), 3) == is_right


FACTS = {"status": 0, "exact": True, "Umask:": "0027"}


@planted(lost_task={"ours": [FACTS]}, stale={"ours": [FACTS, {**FACTS, "Umask:": "0022"}]},
         further_variable={"ours": [FACTS, {**FACTS, "variable:STALE": "1"}]},
         crash_of_both={"both": {"status": CRASH}}, lost_input_of_both={"both": {"exact": False}})
def test_launch(change, is_right):
    theirs = [{**FACTS, **change.get("both", {})}] * 2
    ours = change.get("ours", [{**facts, "variable:PVM_COUNT": "2"} for facts in theirs])
    assert accepts(load("system/launch_lib").expect_same, ours, theirs,
                   "variable:PVM.*") == is_right


@planted(lost_line={"text": "0 0\n2 7\n"}, repeated_line={"text": "0 0\n1 1\n1 1\n2 7\n"},
         stale={"text": "0 0\n1 1\n2 1\n"})
def test_farm(tmp_path, change, is_right):
    farm = Stub(file=write(tmp_path / "results", change.get("text", "0 0\n1 1\n2 7\n")),
                options=Stub(items=3))
    assert accepts(load("system/farm").Farm.check, farm) == is_right


@planted(wrong_value={"is_wrong": 1}, hang={"statuses": None}, lost_message={"error": -31},
         crash={"statuses": [0, signal.SIGSEGV]})
def test_failing_call(change, is_right):
    failing = load("system/failing_calls")
    role = Stub(error=change.get("error", 0), is_wrong=change.get("is_wrong", 0))
    stage = Stub(board=failing.Board(), forker=Stub(stdin=Stub(write=id)), logs=Stub(follow=list),
                 members=lambda: [role], await_members=lambda: change.get("statuses", [0, 0]))
    assert (failing.Stage.play(stage, "near", failing.FAIL) in failing.GOOD) == is_right
