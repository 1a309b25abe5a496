# SPDX-License-Identifier: BSD-3-Clause
"""`pvm --restart`, late regions, the last commit, and the places of `pvm -np`. The program is
system/teams/restarts.c; system/teams/test_team_losses.py draws the moments of losses."""
import contextlib
import itertools
import os
import pathlib
import re
import shutil
import signal
import sys

import pytest

import pvmtest

RESTART = "pvm --restart --checkpoint saved --checkpoint-every 0"
STORE = "pvm --checkpoint saved"


def result(members=3, steps=9, length=5):
    """As restarts.c computes it."""
    items = [[0] * length for _ in range(members)]
    for step in range(steps):
        counts = [(step + me) % 4 if step else 0 for me in range(members)]
        total = sum(items[me][step % length] + me + (step + counts[me] - 1 if counts[me] else 1)
                    for me in range(members))
        for own in items:
            own[(step + 1) % length] = total % 1000
    return f"sum {sum(own[steps % length] for own in items)} after {steps}\n"


@pytest.fixture(autouse=True)
def program(vm):
    pvmtest.give(shutil.copy(vm.build.helpers / "restarts", vm.folder))


def stored(vm):
    """The number of the stored commit, by dev/checkpoint.md."""
    path = vm.folder / "saved/pvm.checkpoint"
    return int.from_bytes(path.read_bytes()[17:25], "big") if path.exists() else 0


def await_gate(vm, job, step):
    while (line := job.stdout.readline()) != b"at the gate\n":
        assert line, job.stderr.read()
    job.send_signal(signal.SIGUSR1)
    pvmtest.wait_until(lambda: stored(vm) == step, "the commit is stored")


def finish(vm, job):
    (vm.folder / "gate").unlink()
    out, err = job.communicate(timeout=pvmtest.STEP_LIMIT_S)
    assert job.returncode == 0, err
    return out.decode(), err.decode()


def test_a_restart_has_the_first_input_and_build(vm):
    vm.write("gate", "")
    job = vm.begin(f"exec {RESTART} -np 3 ./restarts gate 4 < <(echo 5 9)")
    await_gate(vm, job, 4)
    victim = vm.tasks("restarts")[0]
    (vm.folder / "restarts").unlink()
    vm.write("restarts", "#!/bin/sh\necho another build\n")
    os.kill(victim, signal.SIGKILL)
    out, err = finish(vm, job)
    assert out == "from 4\n" + result()
    assert re.search(r"by signal 9.*\npvm: the job restarts from commit 4, made about ", err)
    assert "libpvm" not in err


@pytest.mark.faults
def test_a_host_that_has_returned_is_used_again(vm, hosts):
    for name in "north", "south":
        hosts.make(name)
    vm.write("gate", "")
    job = vm.begin(f"exec {RESTART} -S north,south -np 3 ./restarts gate 2 gate 3 gate 4 <<<'5 9'")
    await_gate(vm, job, 2)
    os.kill(vm.daemons()["north"], signal.SIGKILL)
    await_gate(vm, job, 3)
    assert "north" not in vm.host_names()
    os.kill(vm.spawned("restarts", "south")[0], signal.SIGKILL)
    await_gate(vm, job, 4)
    assert len(vm.spawned("restarts", "north")) == 1
    assert finish(vm, job)[0] == result()


@pytest.mark.skipif(sys.byteorder != "little", reason="its state is in little-endian bytes")
def test_the_late_regions_of_a_release_are_filled(vm):
    """4.2.0 has stored it by the same command, with the words `leave 3`."""
    sample = vm.build.source / "tests/system/releases/stored/e3ef5487-late"
    vm.sh(f"cp -r --no-preserve=mode {sample} saved")
    vm.write("start.sh", "#!/bin/sh\nexec ./restarts $(cat words)\n")
    vm.sh(f": >words; echo 5 9 | {RESTART} -np 3 ./start.sh", "from 3\n" + result())


def test_a_loss_after_the_end_of_a_member_gives_no_wrong_sum(vm):
    vm.write("late", "")
    done = vm.sh(f"echo 5 9 | {RESTART} -np 3 ./restarts late 9")
    assert re.findall("sum.*\n", done.out) == [result()] and "restarts from" in done.err


@pytest.mark.parametrize("words, cause", [("crash 4", "signal 9"), ("again 4 crash 4", "signal 9"),
                                          ("revoke 4", "has called pvm_revoke")])
def test_a_fault_that_repeats_ends_the_job(vm, words, cause):
    done = vm.sh(f"echo 5 9 | PVM_RECOVERIES=1 {RESTART} -np 3 ./restarts {words}", status=None)
    assert done.status != 0 and "sum" not in done.out and cause in done.err
    assert "the job restarts from" in done.err and "ends after 1 restarts without" in done.err


def test_a_crash_far_behind_the_checkpoint_is_not_approached_commit_by_commit(vm):
    done = vm.sh(f"echo 5 99 | {STORE} --restart --checkpoint-every 1h -np 3 ./restarts crash 90",
                 status=None)
    assert done.status != 0 and done.err.count("the job restarts") == 3


def test_no_checkpoint_passes_over_lost_output(vm):
    vm.write("gate", "")
    done = vm.sh(f"echo 5 9 | {RESTART} -np 3 ./restarts gate 4 >/dev/full", status=1)
    assert "standard output could not be written" in done.err and stored(vm) == 0


@contextlib.contextmanager
def falling_behind(vm, step):
    """Stops pvm after commit 2 until the team has reached |step|. A line of standard output then
    waits before commit 3, behind more messages than pvm takes in one turn."""
    vm.write("gate", "")
    job = vm.begin(f"exec {RESTART} -np 20 ./restarts gate 2 print 2 stay {step} <<<'5 9'")
    await_gate(vm, job, 2)
    job.send_signal(signal.SIGSTOP)
    try:
        (vm.folder / "gate").unlink()
        pvmtest.wait_until((vm.folder / "stays").exists, "the team has made its commits")
        yield job
    finally:
        job.send_signal(signal.SIGCONT)


def test_no_checkpoint_overtakes_output(vm):
    with falling_behind(vm, 3) as job:
        job.stdout.close()
    job.stderr.read()
    assert job.wait(timeout=pvmtest.STEP_LIMIT_S) == -signal.SIGPIPE and stored(vm) == 2


def test_a_signal_stores_the_last_commit_while_an_earlier_one_waits_for_the_reader(vm):
    with falling_behind(vm, 4) as job:
        with open(f"/proc/{job.pid}/fd/1", "wb", buffering=0) as pipe:
            os.set_blocking(pipe.fileno(), False)
            while pipe.write(bytes(4096)):
                pass
    notes = (line for line in job.stderr if line == b"a note\n")
    assert len(list(itertools.islice(notes, 20))) == 20
    job.terminate()
    status = pathlib.Path(f"/proc/{job.pid}/status")
    pvmtest.wait_until(lambda: re.search(r"ShdPnd:\s+0+\n", status.read_text()),
                       "pvm has caught the signal")
    out, _ = job.communicate(timeout=pvmtest.STEP_LIMIT_S)
    assert out.endswith(b"a result\n") and stored(vm) == 4


def test_a_wrapper_does_not_hide_the_loss_of_all_members(vm):
    vm.write("gate", "")
    job = vm.begin(f"exec {RESTART} -np 2 sh -c './restarts gate 4 | cat' <<<'5 9'")
    await_gate(vm, job, 4)
    members = vm.tasks("restarts")
    for number in signal.SIGSTOP, signal.SIGKILL:  # so that none sees the other end
        for pid in members:
            os.kill(pid, number)
    assert finish(vm, job)[0] == "from 4\n" + result(members=2)


def test_a_member_that_ends_on_purpose_is_not_restarted(vm):
    done = vm.sh(f"echo 5 9 | {RESTART} -np 3 ./restarts quit 4", status=1)
    assert "member 1 " in done.err and "restarts from" not in done.err and "sum" not in done.out


@pytest.mark.parametrize("command", [STORE, STORE + " --restart"])
def test_the_last_commit_is_stored_and_a_finished_run_is_extended(vm, command):
    vm.sh(f"echo 5 7 | {command} -np 3 ./restarts leave 3", status=75)
    assert stored(vm) == 3
    done = vm.sh(f"echo 5 7 | {command} --checkpoint-force -np 3 ./restarts")
    assert done.out == "from 3\n" + result(steps=7)
    assert done.err.count("can be replaced; run with `pvm --restart") == (command == STORE)
    vm.sh("mv saved/pvm.checkpoint.ended saved/pvm.checkpoint")
    for length in 4, 5, 6:
        vm.sh(f"echo {length} 9 | {command} -np 3 ./restarts", "", 1, "a change of standard input")
    vm.sh(f"echo 5 9 | {command} --checkpoint-force -np 3 ./restarts", "from 7\n" + result())


def test_a_team_without_regions_and_commits_ends_as_an_mpi_program(vm):
    vm.write("ranks.c", """
        #include <pvmteam.h>
        #include <stdio.h>
        int main(void)
        {
            int *tids, size = pvm_siblings(&tids), me = pvm_recover("all", size, NULL);
            if (me == 1)
                return pvm_psend(tids[0], 1, &me, 1, PVM_INT) < 0 || pvm_exit();
            pvm_setopt(PvmAutoErr, 0);
            pvm_recv(tids[1], 2); /* it fails when that member has ended */
            return pvm_recv(tids[1], 1) < 0 || putchar(getchar()) < 0 || pvm_exit();
        }
    """)
    stage, include = vm.build.bin.parent, vm.build.source / "include"
    if vm.build.is_sanitized():
        pytest.skip("the program is compiled without sanitizers")
    vm.sh(f"cc ranks.c -o ranks -I{include} -L{stage}/lib -Wl,-rpath,{stage}/lib -lgpvm3 -lpvm3")
    done = vm.sh("echo x | pvm -np 2 ./ranks")
    assert (done.out, done.err) == ("x", "")


def test_a_python_team_restarts_but_not_for_an_exception(vm):
    vm.python("import pvm")
    vm.write("walk.py", """
        import os, sys, pvm
        team = pvm.team("walk")
        def solve(state):
            step, total = state
            while step < 6:
                step, total = step + 1, total + team.reduce(step + team.rank)
                team.commit((step, total))
                if step == 3 and team.rank == 1 and os.path.exists("fault"):
                    os.remove("fault")
                    os.kill(os.getpid(), 9) if sys.argv[1] == "kill" else 1 / 0
            if team.rank == 0:
                print(total)
        team.run(solve, (0, 0))
    """)
    done = vm.sh(f"touch fault; {RESTART} -np 2 python3 walk.py kill")
    assert done.out == "36\n" and "restarts from" in done.err
    done = vm.sh(f"touch fault; {RESTART} -np 2 python3 walk.py raise", status=1)
    assert "ZeroDivisionError" in done.err and "restarts from" not in done.err


def test_slots_are_filled_in_order(vm, hosts):
    for name in "north", "south":
        hosts.make(name)
    vm.write("even", "north\nsouth\n")
    vm.write("hosts", "localhost slots=1\nnorth max_slots=9 slots=6\nsouth slots=1\n")
    vm.start()
    vm.sh("pvm add north && pvm add south")

    def places(options):
        out = vm.sh(f"pvm -l {options} hostname").out
        names = dict(line.split(": ") for line in out.splitlines())
        return "".join({"north": "n", "south": "s"}.get(names[key], ".") for key in sorted(names))
    assert places("-H hosts -np 8") == ".nnnnnns"
    assert places("-H hosts -np 3") == ".nn"
    assert places("-H hosts -np 9 --no-local") == "nnnnnnsns"
    assert places("-H even -np 4") == "..ns"
    assert places("-np 2 --no-local") == "ns"


@pytest.mark.faults
def test_no_replacement_starts_on_an_excluded_host(vm):
    vm.start()
    assert "no host" in vm.sh("pvm --no-local -np 1 true", status=1).err
    vm.sh("pvm add local")
    job = vm.begin(f"GATE=wait exec pvm --no-local -np 2 {vm.build.helpers}/seats")
    while b"gate" not in (line := job.stdout.readline()):
        assert line, job.stderr.read()
    os.kill(vm.tasks("seats")[0], signal.SIGKILL)
    vm.sh("pvm put go 1 1")
    err = job.communicate(timeout=pvmtest.STEP_LIMIT_S)[1].decode()
    assert job.returncode == 0 and re.search(r"is replaced by t8\w+ on", err), err
