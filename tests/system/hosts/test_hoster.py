# SPDX-License-Identifier: BSD-3-Clause
"""As in PVM 3.4.6, no word of a hoster's command needs quotes."""
import shlex

import pytest

from pvmtest import wait_until

HOSTER = """#!/bin/sh
echo "$COMMAND" >"${0%%/*}/command"
unset PVMEPID PVMSOCK
%s
"""


def start(vm, way):
    vm.env.update(PVM_DPATH="", PVM_HOSTER=f"hoster {vm.write('host', HOSTER % way)}")
    vm.env["PVM_PATH"] += f":{vm.build.examples}/services"
    vm.start(vm.write("hosts", "&$north ip=127.0.0.2 lo=ann setup='export NOTE=\"50%41 a;b\"'\n"))
    wait_until(lambda: "HOSTER" in vm.console("names").out, "the hoster registers")


@pytest.mark.parametrize("way", ["exec $COMMAND", 'eval sh -c "\'$COMMAND\'"'],
                         ids=["split at blanks", "quoted for a second shell"])
def test_the_command_works_however_the_hoster_passes_it_on(vm, way):
    start(vm, way)
    assert "1 successful" in vm.sh("pvm add north").out
    assert all(shlex.quote(word) == word for word in vm.read("command").split())
    assert "50%41 a;b" in vm.sh("pvm spawn -north --follow /usr/bin/printenv NOTE").out


@pytest.mark.faults
def test_a_host_without_this_release_is_told_to_get_it(vm):
    start(vm, "exit 127")
    release = vm.sh("pvmd --version").out.split()[1].rstrip(",")
    assert f"needs PVM {release} at the same path" in str(vm.sh("pvm add north", status=1))
