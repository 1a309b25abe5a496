# SPDX-License-Identifier: BSD-3-Clause
"""The runs that cannot give a copy to a host with another file server at the project's path."""
import pytest

import day

pytestmark = pytest.mark.full


@pytest.mark.parametrize("line, status, words", [
    ("pvm run -S north --no-local --copy-folder --detach --name a true ::: 1", 255,
     "a different file server"),
    ("pvm run -S north --no-local --detach --name a true ::: 1 && pvm runs a wait && "
     "pvm runs a remove", 0, "leave their results there"),
    ("pvm run -S north --no-local true ::: 1", 0, "jobs run in the host's own folder")])
def test_the_user_is_told(vm, hosts, line, status, words):
    day.mount_sshfs(vm, hosts.make("north"))
    vm.sh(line, status=status, err=words)
    assert not list(vm.folder.glob(".pvm-run.*"))
