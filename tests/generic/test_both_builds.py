# SPDX-License-Identifier: BSD-3-Clause
"""Daemons of the generic build and of the Linux build in one virtual machine, each as master, and
the tasks of both libraries under both."""
import pytest

import pvmtest

LINUX = pvmtest.setting("LINUX_BUILD", "")


@pytest.mark.skipif(not LINUX, reason="`make generic` sets PVM_TEST_LINUX_BUILD")
@pytest.mark.parametrize("order", [("", LINUX), (LINUX, "")], ids=["generic", "Linux"])
def test_all_tasks_talk_directly_and_in_a_group(order):
    master, other = map(pvmtest.Build, order)
    with pvmtest.Machine(master, {"RELEASES_DIRECT": "1"}) as machine:
        del machine.env["LD_LIBRARY_PATH"]  # each program finds the libraries of its own build
        machine.env.pop("LD_PRELOAD", None)  # it would hide /proc from the Linux build
        rsh = machine.tmp / "rsh"
        rsh.write_text('#!/bin/sh\nshift\nsh -c "$*"\n')
        rsh.chmod(0o755)
        machine.env["PVM_RSH"] = str(rsh)
        (machine.tmp / "hosts").write_text("&$h1 ip=127.0.0.1 dx=%s\n" % other.pvmd)
        machine.start(str(machine.tmp / "hosts")).add("h1")
        assert machine.host_names() == ["h0", "h1"], machine.log()
        assert pvmtest.words_of(machine.daemons()["h1"])[0] == str(other.pvmd)
        programs = [build.helpers / "releases" for build in (master, other)]
        for host in "h0", "h1":
            for program in programs:
                env = dict(machine.env, PVMSOCK=str(machine.host_folder(host) / "sock"))
                outcome = machine.run([program, "talk", *programs], env=env)
                assert outcome.status == 0 and outcome.out.count("member done") == 4
        machine.halt()
        machine.expect_nothing_left()
