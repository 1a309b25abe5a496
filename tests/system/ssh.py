#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A virtual machine over hosts that are joined by real sshd: add them by name, work, lose one,
halt. Needs root, for the hosts; the daemons know nothing of that."""
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import pvmtest  # noqa: E402
import sshbed  # noqa: E402

HOSTS = ["north", "south", "east"]


def expect_hosts(machine, hosts):
    pvmtest.eventually(lambda: sorted(machine.host_names()), sorted(hosts), "the hosts", step_s=0.2)


def stories(tap, machine, bed):
    with tap.story("hosts are added by name over ssh"):
        outcome = machine.console("add south east", 90)
        assert "2 successful" in outcome.out, "%s\n%s" % (outcome, machine.log())
        expect_hosts(machine, HOSTS)
    if tap.failed:
        return
    with tap.story("ssh is gone once the daemon runs"):
        pvmtest.wait_until(lambda: not machine.tasks("ssh"), "no ssh is left")
    with tap.story("a program finds all of them"):
        outcome = machine.run([machine.build.examples / "hosts"])
        assert outcome.status == 0 and "3 hosts" in outcome.out, outcome
    with tap.story("messages go to a task there"):
        bed.copy(machine.build.helpers / "across")
        outcome = machine.run([machine.build.helpers / "across", "east", 16, 1 << 20, 1000], 60)
        assert outcome.out.startswith("ok"), outcome
    with tap.story("a host that is deleted leaves nothing"):
        outcome = machine.console("delete east")
        assert "1 successful" in outcome.out, outcome
        bed.await_empty("east")
        expect_hosts(machine, HOSTS[:2])
    with tap.story("a name from ssh's configuration is added, with a login and a port"):
        outcome = machine.console("add %s@sunrise:22\ndelete sunrise" % sshbed.USER, 90)
        assert outcome.out.count("1 successful") == 2, outcome
        bed.await_empty("east")
    with tap.story("a host without an sshd is said to be so, with ssh's last words"):
        bed.stop_server("east")
        outcome = machine.console("add east", 60)
        assert "0 successful" in outcome.out and "refused" in outcome.out, outcome
    with tap.story("after halt nothing is left anywhere"):
        machine.halt()
        bed.await_empty("south")
        machine.expect_nothing_left()


def main():
    pvmtest.end_on_signals()
    build = pvmtest.require_build()
    reason = sshbed.reason_not()
    if reason:
        pvmtest.skip_all(reason)
    tap = pvmtest.Tap()
    # separate_hosts.py copies the daemon in `make check`.
    with (pvmtest.Machine(build, name="north") as machine,
          sshbed.Bed(HOSTS, machine, shares_product=not pvmtest.FULL) as bed):
        stories(tap, machine.start(), bed)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
