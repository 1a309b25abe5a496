# SPDX-License-Identifier: BSD-3-Clause
"""A directory on a file server counts as shared only with a proof, whatever its inode."""
import os

import pytest

import day

RUN = "pvm run -S north --no-local"
WAYS = [f"{RUN} ./job ::: 1",
        f"{RUN} --detach --name a ./job ::: 1 >&2 && pvm runs a wait >&2 && pvm runs a fetch && "
        "pvm runs a remove >&2"]


def write_job(vm):
    vm.write("factor", "100\n")
    vm.write("job", """
        #!/bin/sh
        case $PWD in */pvm-run.*) echo copy $(cat factor) ;; *) echo itself $(cat factor) ;; esac
    """)


@pytest.mark.parametrize("line", [
    *WAYS, pytest.param(f"chmod a-w .; {WAYS[0]}; chmod u+w .", marks=pytest.mark.skipif(
        os.geteuid() == 0, reason="root may write any file"))],
    ids=["attached", "detached", "unwritable"])
def test_a_host_with_another_server_at_that_path_gets_a_copy(vm, hosts, line):
    north = hosts.make("north")
    day.mount_sshfs(vm, north)
    write_job(vm)
    north.write("project/factor", "1\n")
    vm.sh(line, "copy 100\n")
    assert not [*vm.folder.glob(".pvm-run.*"), *vm.home.glob(".pvm-run.*")]


@pytest.mark.parametrize("line", WAYS, ids=["attached", "detached"])
def test_a_host_with_the_same_server_works_in_the_directory(vm, hosts, line):
    north = hosts.make("north")
    day.mount_sshfs(vm, north)
    write_job(vm)
    north.at_login(f"cd {vm.folder}")
    north.as_root(f"mount --no-canonicalize --bind . {north.home}/project")
    vm.sh(line, "itself 100\n")
    assert not list(vm.folder.glob(".pvm-run.*"))
