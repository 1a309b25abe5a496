# SPDX-License-Identifier: BSD-3-Clause
"""A project within the limit that fits on no host."""
import pytest

from test_mirror import RUN, make_small


@pytest.mark.parametrize("way", ["", pytest.param("--detach --name a", marks=pytest.mark.full)])
def test_the_copy_is_partial(vm, hosts, way):
    make_small(hosts.make("north"))
    end = " && pvm runs a wait && pvm runs a fetch && pvm runs a remove --force" * bool(way)
    said = vm.sh(f"truncate -s 201M raw; : >code; {RUN} {way} 'echo * >{{}}' ::: out{end}").err
    assert "lacks raw, because there is no room" in said and "Results are wrong if" in said
    assert vm.read("out") == "code\n"
