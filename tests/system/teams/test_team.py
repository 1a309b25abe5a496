# SPDX-License-Identifier: BSD-3-Clause
"""A team on four hosts gives the undisturbed bits after losses, or the same error in all members.
The simulator tries the moments of a loss (sim/team.c); this tries the real library and daemons."""
import pathlib
import re
import shutil

import pytest

from computers import VirtualMachine
from pvmtest import size, wait_until

pytestmark = [pytest.mark.sanitize, pytest.mark.newer, pytest.mark.threads, pytest.mark.generic,
              pytest.mark.seconds(20)]

MISMATCH, NO_DATA, DENIED, OUT_OF_RES, NO_TASK = -3, -5, -8, -27, -31
STEPS, KIB = 20, size(40, 9000)


def command(vm, faults="", variables="", options="-K0 -np 4", kib=KIB):
    """The team leaves a mark for each fault that it has made, so the old marks go first."""
    return (f"rm -f ./*:*:*; exec env {variables} pvm {options} {vm.build.helpers}/team 4 {STEPS} "
            f"{kib} {faults}")


def run(vm, *words, status=None, err=None, **more):
    outcome = vm.sh(command(vm, *words, **more), status=status, err=err)
    assert "FAILED" not in outcome.out
    return outcome


def result_of(outcome):
    results = set(re.findall(r"result (\S+)", outcome.out))
    assert len(results) == 1 and outcome.out.count("well") == 4, outcome
    return results.pop()


def expect_error(outcome, code, count, reason, status=137):
    assert re.findall(r"error (\S+)", outcome.out) == [str(code)] * count, outcome
    assert outcome.status == status and re.search(reason, outcome.err), outcome


@pytest.fixture(scope="module")
def alone(build):
    """The undisturbed run on one host."""
    with VirtualMachine(build) as vm:
        return run(vm.start(), status=0)


@pytest.fixture
def bits(alone):
    return result_of(alone)


def test_on_one_host_a_team_warns_once(alone):
    assert alone.err.count("are on one host") == 1


def test_on_four_hosts_it_has_the_same_bits_and_is_silent(four, bits):
    assert result_of(run(four, status=0, err="")) == bits


# ---- recoveries ----

def test_killed_members_are_replaced_also_before_their_first_call(four, bits):
    outcome = run(four, "-1:2:kill 2:1:kill 7:0:kill 12:3:kill 12:1:kill")
    assert result_of(outcome) == bits
    assert re.search(r"\(member 2\) (ended by signal 9|was lost)", outcome.err)
    assert not re.search("recovered.*number|seat|libpvm.*broken", outcome.err)


def test_revoke_takes_all_back_and_only_pvm_says_so(four, bits):
    outcome = run(four, "7:2:revoke", status=0)
    assert result_of(outcome) == bits
    assert re.fullmatch(r"pvm: .* member 2 .* has called pvm_revoke..\n", outcome.err)


def test_revoke_ends_the_waits_of_other_threads(four, bits):
    assert result_of(run(four, "", "TEAM_THREAD=1")) == bits


def test_message_under_way_fails_the_commit_in_all_and_the_recovery_drops_it(four, bits):
    outcome = run(four, "7:2:stray", err="the tag 3 of member 2")
    assert result_of(outcome) == bits
    assert outcome.err.count("pvm_commit(): Parameter mismatch") == 4


def test_each_new_state_earns_further_recoveries(four):
    result_of(run(four, "2:1:kill 7:1:kill 12:0:kill", "PVM_RECOVERIES=1 TEAM_COMMITS_FIRST=1"))


def test_third_copy_survives_the_loss_of_two(four, bits):
    assert result_of(run(four, "5:1:kill 5:2:kill", "PVM_COPIES=3")) == bits


@pytest.mark.faults
def test_host_of_the_master_is_lost(vm, bits):
    vm.start().add("local:3")
    outcome = run(vm, "7:3:host 16:1:kill", f"PVMSOCK={vm.host_folder('h0-1')}/sock",
                  err="was lost with its host")
    assert result_of(outcome) == bits
    assert "h0" not in vm.daemons()


# ---- errors ----

ERRORS = {  # the faults and variables, and the arguments of expect_error()
    "a member that exits is not replaced":
        ("7:1:exit", "", NO_TASK, 3, "member 1 .* has exited with status 3", 3),
    "a member that gets pvm_kill() is not replaced":
        ("-1:3:term", "", NO_TASK, 3, "member 3 .* was ended by signal 15", 143),
    "a crash that repeats ends the team":
        ("7:1:always", "PVM_RECOVERIES=1", OUT_OF_RES, 3,
         "member 1 .* after 1 recoveries without a new state"),
    "the loss of both copies is told":
        ("5:1:kill 5:2:kill", "", NO_DATA, 4,
         "State of the team is lost\n.* 1 of member 1 is gone"),
    "regions that differ are refused":
        ("2:1:more 7:1:kill", "", MISMATCH, 4, "member 1 keeps 3 regions"),
}


@pytest.mark.parametrize("case", ERRORS)
def test_all_get_the_error(four, case):
    expect_error(run(four, *ERRORS[case][:2]), *ERRORS[case][2:])


@pytest.mark.parametrize("fault", ["7:0:always", "2:1:always"])
def test_repeated_crash_ends_a_team_that_commits_the_restored_state_again(four, fault):
    outcome = run(four, fault, "PVM_RECOVERIES=2 TEAM_COMMITS_FIRST=1")
    expect_error(outcome, OUT_OF_RES, 3, "member . .* 2 recoveries without a new state")
    assert outcome.err.count("has recovered") == 2


def test_sizes_that_differ_are_refused(four):
    expect_error(run(four, options="-K0 -np 3"), MISMATCH, 3, "asks for 4 members, but 3 tasks", 1)


def test_task_from_a_shell_joins_no_team(four):
    expect_error(four.run([four.build.helpers / "team", 1, 1, 0]), DENIED, 1, "pvm -np", 1)


# ---- waits ----

@pytest.mark.parametrize("way", ["message", "barrier"])
def test_communication_before_the_first_recovery_gives_one_warning(four, way):
    outcome = run(four, "", f"TEAM_EARLY={way}", status=0)
    assert result_of(outcome)
    assert re.fullmatch(r".*member 0 has communicated before .*\n", outcome.err)


def test_death_is_reported_though_the_replacement_waits_for_an_early_message(four):
    """pvm then names the waits, and ends the tasks."""
    line = command(four, "8:1:kill", "TEAM_EARLY=message PVM_PATIENCE=1", "-np 4", kib=0)
    _, death, later = four.sh(line, status=137).err.partition("(member 1) ended by signal 9")
    assert death and "must reach pvm_recover()" in later
    assert later.count("waits in pvm_commit or pvm_recover for t") == 3


def test_pvm_ends_a_team_of_which_one_commits_and_the_others_wait_for_their_halos(four):
    job = four.begin(command(four, "8:2:commit", options="-np 4", kib=0))
    wait_until(lambda: "deadlock" in four.run([four.build.pvm, "why"]).out.lower(),
               "pvm why finds them", step_s=0.5)
    said = four.end(job, status=1, err="wait for each other for ever").err
    assert "(member 2) waits in pvm_commit" in said
    assert re.search(r"\(member 3\) waits for a message from t\w+, tag 1\n", said)


# ---- Fortran ----

FORTRAN = pathlib.Path(__file__).resolve().with_name("team_fortran.f90")


@pytest.fixture
def gfortran(build):
    modules = build.folder / "src/library/libfpvm"
    if not (modules / "pvm3.mod").exists() or not shutil.which("gfortran") or build.is_sanitized():
        pytest.skip("built without gfortran")
    return f"{shutil.which('gfortran')} -O2 -I {modules}"


def test_fortran_keeps_its_state_and_a_file_through_a_kill_and_a_revoke(four, gfortran):
    four.sh(f"{gfortran} {FORTRAN} -L {four.build.lib} -lfpvm3 -lgpvm3 -lpvm3")
    four.sh("pvm -np 2 ./a.out", "abcdef 3 2202 3\n" * 2)
    assert set(four.read("steps").split()) == set("123456")


def test_fortran_compiler_refuses_to_keep_a_section_with_gaps(four, gfortran):
    four.write("gaps.f90", FORTRAN.read_text().replace("', grid, info", "', grid(1, :), info"))
    four.sh(f"{gfortran} -fsyntax-only gaps.f90", status=1, err="grid(1, :)")
