# SPDX-License-Identifier: BSD-3-Clause
"""All commands read the forms of pvm_hostfile(5) alike."""
import sys

import pytest

pytestmark = pytest.mark.faults

POOL = "import pvm; pvm.Executor(1, hosts='hosts.txt').shutdown()"
COMMANDS = {"run": "pvm run -H hosts.txt --nonall true", "np": "pvm -H hosts.txt -np 1 true",
            "console": "echo quit | pvm hosts.txt", "check": "pvm check hosts.txt",
            "pool": f'{sys.executable} -c "{POOL}"',
            "python_check": f"{sys.executable} -m pvm check hosts.txt"}
# Each names two hosts on the loopback interface. Their port lets them be on this computer.
FORMS = {
    "list": "\ufeff* port=2222 # all\r\nnorth@127.0.0.2,\u00a0south@127.0.0.3;cpu=2\r\n&east\r\n",
    "parallel": ":\n@big/2/north@127.0.0.2:2222\n1/ssh -p 2222 -lsouth 127.0.0.3\n",
    "labels": "n ip=127.0.0.2,lo=north port=2222 ep='/a b'#c\rssh://south@127.0.0.3:2222#d\r" * 2}
QUICK = ("pool", "list"), ("console", "parallel")


def test_all_refused_hosts_are_listed_and_counted(vm):
    """Their reasons are long, and no login is tried."""
    vm.write("hosts.txt", "".join(f"{'n' * 200}{number} account=a\n" for number in range(1000)))
    for command in COMMANDS["np"], "pvm </dev/null; " + COMMANDS["run"]:
        said = vm.sh(command, status=None, err="1000 hosts were not added").err
        assert said.count("was not added: ") == 1000


def test_invalid_lines_are_counted_and_logged(vm):
    vm.write("hosts.txt", "".join(f"n{number}:4\n" for number in range(100)))
    vm.start().sh("pvm hosts.txt </dev/null", status=None, err="100 lines of hosts.txt are left")
    assert '"n99 slots=4"' in vm.sh("pvm log -0").out


@pytest.mark.parametrize("command, form", [
    pytest.param(command, form, marks=() if (command, form) in QUICK else pytest.mark.full)
    for command in COMMANDS for form in FORMS])
def test_both_hosts_join(vm, hosts, command, form):
    if sys.executable in COMMANDS[command]:
        vm.python("")  # skips the test without the package
    for name in "north", "south":
        hosts.make(name).at_login('echo $login >>"$top/logins"')
    (vm.folder / "hosts.txt").write_bytes(FORMS[form].encode())
    assert "hosts.txt:" not in vm.sh(COMMANDS[command]).err
    assert set((vm.home / "logins").read_text().split()) == {"north", "south"}
