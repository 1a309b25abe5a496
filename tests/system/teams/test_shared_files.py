# SPDX-License-Identifier: BSD-3-Clause
"""Members that share files between copies of the directory. mpi/test_mpirun_shared_files.py has the
rules themselves."""
import shutil

import pytest

import pvmtest

pytestmark = pytest.mark.faults

CRASH = "if [ $STEP$PVM_INDEX = 20 ] && mkdir ~/crashed; then kill -9 $PPID; fi"


@pytest.fixture
def job(vm, hosts):
    """Returns the command for four steps, each of which runs the script |step| on two hosts."""
    def command(step, options=""):
        vm.write("step", step)
        return (f"pvm --copy-folder {options} --no-local -S north,south -np 2 "
                "./command_team 4 '. ./step' series")

    pvmtest.give(shutil.copy(vm.build.helpers / "command_team", vm.folder))
    hosts.make("north")
    hosts.make("south")
    return command


def test_no_checkpoint_is_stored_after_a_bad_verdict(vm, job):
    step = f"[ $STEP = 0 ] || echo $STEP $PVM_INDEX >>all; {CRASH}"
    options = "--restart --checkpoint saved --checkpoint-every 0"
    for _ in range(2):
        done = vm.sh(job(step, options), status=1, err="all was ")
        assert "--per-host 'all'" in done.err and "from commit 2" not in done.err
    vm.sh(job(step, options + " --per-host all"))


@pytest.mark.full
def test_a_file_that_the_other_host_only_creates_is_no_piece(vm, job):
    step = f": >>one; [ $PVM_INDEX = 0 ] || [ $STEP = 0 ] || echo $STEP >>one; {CRASH}"
    done = vm.sh(job(step, "--restart --checkpoint saved --checkpoint-every 0"))
    assert "several hosts" not in done.err
    assert set(vm.read("one").split()) == {"1", "2", "3"}  # a step may be repeated
    assert not list(vm.folder.glob("one.*"))


@pytest.mark.full
def test_a_stale_read_fails_and_the_check_names_the_file(vm, job):
    step = """
        if [ $STEP$PVM_INDEX = 00 ]; then echo new >deck; fi
        if [ $STEP$PVM_INDEX = 11 ]; then cat deck; fi
    """
    vm.write("deck", "old\n")
    vm.sh(job(step), status=1, err="deck was changed on")
    vm.write("deck", "old\n")
    done = vm.sh(job(step, "--check-restart") + " || echo status")
    assert "deck was changed on" in done.out and "status" in done.out
    assert "variable" not in done.out
