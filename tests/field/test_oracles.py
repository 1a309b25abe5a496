# SPDX-License-Identifier: BSD-3-Clause
"""The judges of tests/field, tests/lib and tests/guests accept a right outcome, and refuse each
wrong one that is planted here."""
from types import SimpleNamespace as Stub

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


@planted(lost_changed={"sh": "rm $kept/changed/a"}, lost_removed={"sh": "rm $kept/removed/b"},
         new_for_old={"sh": "cp a $kept/changed"}, prepended={"sh": "sed -i 1i0 c"})
def test_old_files(vm, change, is_right):
    vm.sh("echo 1 >a; echo 2 >b; echo 3 >c")
    before = judge.tree_of(vm.folder)
    vm.sh("kept=.pvm-replaced/2020-02-02; mkdir -p $kept/changed $kept/removed; "
          "mv a $kept/changed; mv b $kept/removed; echo 4 | tee a >>c; " + change.get("sh", ":"))
    assert (not judge.unkept(before, judge.tree_of(vm.folder))) == is_right


def test_the_manual_states_each_accepted_difference():
    rules = [*tool_cases.ALWAYS, tool_cases.CLEANED, *test_packages.ACCEPTED,
             *(rule for case in tool_cases.CASES for rule in case.accepted + case.beside)]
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


# ---- tests/guests, which only root can run ----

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
    cuts = load("guests/test_power_cuts")
    tables = {"csv": ["Seq,Stdout\n", *(f'{n},"{cuts.result(n)}"\n' for n in cuts.NUMBERS)],
              "log": ["Seq\n", *(n + "\t0" * 7 + "\n" for n in cuts.NUMBERS)]}

    def read(name, *_):
        right = tables.get(name[-3:]) or list(map(cuts.result, cuts.NUMBERS))
        return "".join(change.get(name, list)(right))

    assert accepts(cuts.Series.check, Stub(read=read), read("printed")) == is_right
