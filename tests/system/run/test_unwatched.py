# SPDX-License-Identifier: BSD-3-Clause
"""On a system without a recorder, a host that lacks the user's files works only if she agrees."""
import pytest

pytestmark = pytest.mark.generic


@pytest.mark.parametrize("line", ["pvm run --no-local -S north cat ::: in",
                                  "pvm --no-local -S north -np 1 cat in"])
def test_a_host_that_cannot_be_watched_is_refused(vm, hosts, line):
    hosts.make("north")
    vm.write("in", "7\n")
    done = vm.sh(f"env -u PVM_UNWATCHED {line}", status=None)
    if vm.build.is_linux():
        assert (done.status, done.out) == (0, "7\n")
    else:
        assert done.status and "PVM_UNWATCHED=1" in done.err, done
        vm.sh(f"PVM_UNWATCHED=1 {line}", "7\n")


def test_tasks_on_accepted_hosts_may_write_their_own_files(vm, hosts):
    hosts.make("north")
    vm.sh("PVM_UNWATCHED=1 pvm -S 1/localhost,1/north --copy-folder -np 2 "
          "sh -c 'echo $PVM_INDEX >$PVM_INDEX.out' && cat *.out", "0\n1\n")
