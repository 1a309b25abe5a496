# SPDX-License-Identifier: BSD-3-Clause
"""A hostfile with everything that can stand in it, on one computer: PVM_RSH is a script that writes
down how it was called and runs the command here. And what tasks inherit from their daemon."""
import os
import re

import pytest

import pvmtest
from computers import VirtualMachine

RSH = """#!/bin/sh
printf '%s\\n' "$(printf '%s|' "$@")" >> "$CALLS" # in one piece: several hosts start at once
while [ $# -gt 1 ]; do shift; done
exec /bin/sh -c "$1"
"""
# Each line of it is tested below; the lines that cannot be are 11 to 14.
HOSTFILE = """# hosts of a test
* sp=300 ep=%(tmp)s/none
$one ip=127.0.0.1 lo=somebody sp=77 'wd=%(tmp)s/with blank'
$[::1] ep=$HERE:/bin so=pw
*  sp=500
$two ip=127.0.0.1

&$later ip=localhost lo=late sp=9
   # a comment behind blanks

three ip=127.0.0.1 zz=1
four sp=fast
five 'wd=/never ends
one
"""
ERRORS = {11: "unknown option \"zz=1\"", 12: "sp= takes a positive number",
          13: "an unmatched quote", 14: "this host is named above"}


def rows(machine):
    """{name: speed} as conf shows them."""
    return {name: int(speed) for name, speed in
            re.findall(r"^ *(\S+) +[0-9a-f]+ +\w+ +(\d+) 0x", machine.console("conf").out, re.M)}


def output_of(machine, place, script):
    text = machine.run([machine.build.pvm, "spawn", place, "->", "sh", "-c", script], 60).out
    return re.findall(r"^\[1:t[0-9a-f]+\] (.*)$", text, re.M)[:-1]


def calls(machine):
    """Without the logins for a carrier, which a busy computer can cause."""
    return [line.split("|") for line in (machine.tmp / "calls").read_text().splitlines()
            if not line.endswith(" -carry|")]


@pytest.fixture
def machine(build):
    with VirtualMachine(build) as machine:
        (machine.tmp / "with blank").mkdir()
        machine.env.update(PVM_RSH=str(machine.write("rsh", RSH)), HERE="/usr/bin",
                           CALLS=str(machine.tmp / "calls"))
        machine.start(machine.write("hosts", HOSTFILE % {"tmp": machine.tmp}))
        pvmtest.wait_until(lambda: len(rows(machine)) == 4, "four hosts are there")
        yield machine


def test_hosts_have_the_options_that_held_at_their_lines(machine):
    assert rows(machine) == {"h0": 500, "one": 77, "[::1]": 300, "two": 500}
    assert sorted(call[0] for call in calls(machine)) == ["127.0.0.1", "127.0.0.1", "::1"]
    assert ["-l", "somebody"] in [call[1:3] for call in calls(machine)]
    assert "so=pw is left to ssh" in machine.log()
    assert output_of(machine, "-one", "pwd") == [], "ep= of the first default has no sh"
    assert output_of(machine, "--host=[::1]", "echo found") == ["found"]
    assert f"{machine.tmp}/with blank" in machine.sh("pvm spawn -one '->' /bin/pwd").out


def test_each_bad_line_is_named_by_file_and_number_with_the_reason(machine):
    for line, words in ERRORS.items():
        assert re.search(r"hosts:%d: .*%s" % (line, re.escape(words)), machine.log())
    assert len(re.findall(r"hosts:\d+: ", machine.log())) == len(ERRORS), machine.log()


def test_a_host_behind_an_ampersand_has_its_options_when_it_is_added(machine):
    assert "1 successful" in machine.add("later").out
    assert rows(machine)["later"] == 9
    assert calls(machine)[-1][:3] == ["localhost", "-l", "late"]
    # Without $ a second daemon on an address is refused.
    assert re.search("Duplicate host|already", machine.add('"more ip=127.0.0.1"').out)
    machine.halt()
    machine.expect_nothing_left()


def test_tasks_have_the_umask_niceness_and_limits_of_their_daemon(vm):
    vm.env["PVM_PATH"] = "/bin:/usr/bin"
    vm.wrap = ["sh", "-c", 'umask 027; ulimit -c 0; ulimit -s 4096; exec nice -n 3 "$@"', "sh"]
    vm.start()
    vm.wrap = []
    found = output_of(vm, "-1", "umask; nice; ulimit -s; ulimit -c")
    assert found == ["0027", str(min(os.nice(0) + 3, 19)), "4096", "0"]
