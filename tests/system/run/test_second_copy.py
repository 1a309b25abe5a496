# SPDX-License-Identifier: BSD-3-Clause
"""A later run takes over the unchanged files of the last copy, and no others (pvm-files(7))."""
import pytest

import pvmtest

pytestmark = pytest.mark.seconds(3)

RUN = "pvm run --only-hosts -S north"
# A new file often gets the inode of a removed one, but not its time of birth.
BIRTH = "stat -c %i,%w"


@pytest.fixture
def north(vm, hosts):
    host = hosts.make("north")
    vm.sh("head -c 2M /dev/urandom >large; pvm add north")
    if vm.sh("cp --reflink=always large ../clone", status=None).status == 0:
        pytest.skip("this file system has reflinks, so no copy is kept")
    return host


def run_to_end(vm, north, command, **checks):
    """The worker puts its files away after the run has returned."""
    out = vm.sh(f"{RUN} --once '{command}'", **checks).out
    pvmtest.wait_until(lambda: not list(north.home.parent.glob("**/pvm-run.*")), "the worker ends")
    return out


def test_a_second_run_copies_only_what_has_changed(vm, north):
    vm.sh("mkdir closed; for f in edited removed hidden moved closed/f; do echo old >$f; done; "
          "chmod 500 closed")
    first = run_to_end(vm, north, f"{BIRTH} large closed/f")
    run_to_end(vm, north, "echo job >edited; rm removed; t=$(stat -c %y hidden); "
               'echo job >hidden; touch -d "$t" hidden')
    vm.sh("for f in edited removed hidden; do cp -p .pvm-replaced/*/*/$f .; done")
    vm.sh("touch -r moved ../time; echo new >moved; touch -r ../time moved")
    run_to_end(vm, north, f"{BIRTH} large closed/f; cat edited removed hidden moved",
               out=first + "old\nold\nold\nnew\n")


def test_a_file_that_a_job_has_moved_away_stays_there(vm, north):
    vm.sh("mkdir d; mv large d")
    run_to_end(vm, north, "mv d $PVM_TMP/kept; ln -s $PVM_TMP/kept d")
    assert list(north.home.parent.glob("**/kept/large"))


def test_no_kept_file_outlasts_its_line_in_pvmignore_or_pvm_clean(vm, north):
    vm.sh("echo secret >token")
    vm.sh(f"{RUN} -j2 --per-host '~/[12]' "
          "'touch ~/{}; until test -e ~/1 -a -e ~/2; do sleep .02; done' ::: 1 2")
    pvmtest.wait_until(lambda: not list(north.home.parent.glob("**/pvm-run.*")), "the worker ends")
    vm.sh("echo token >.pvmignore")
    run_to_end(vm, north, "true")
    vm.sh("grep -rls ^secret ~/north", "", status=None)
    vm.sh("pvm clean -S north")
    assert not list(north.home.parent.glob("**/pvm-spares-*"))
