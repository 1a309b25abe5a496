# SPDX-License-Identifier: BSD-3-Clause
"""A project within the limit that fits on no host."""
import pytest

from test_mirror import RUN, make_small


@pytest.mark.parametrize("way", ["", pytest.param("--detach --name a", marks=pytest.mark.full)])
def test_jobs_get_what_the_command_names(vm, hosts, way):
    make_small(hosts.make("north"))
    end = " && pvm runs a wait && pvm runs a fetch && pvm runs a remove --force" * bool(way)
    vm.sh(f"truncate -s 201M raw; echo 7 >code; {RUN} {way} 'cat code >{{}}' ::: out{end}")
    assert vm.read("out") == "7\n"
