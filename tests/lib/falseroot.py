# SPDX-License-Identifier: BSD-3-Clause
"""A laptop and two servers behind a false ssh, whose cgroups, logind and boot id are files of the
test (system/daemon/false_root.c)."""
import os

import pytest

import fakessh
import pvmtest

SERVERS = ["north", "south"]
LIMIT_S = 120
CGROUP = "/proc/self/cgroup"
BOOT = "/proc/sys/kernel/random/boot_id"


def require(build):
    if not build.is_linux():
        pytest.skip("it preloads a library into the build for Linux")


class Site:
    def __init__(self, machine):
        self.machine, self.tmp = machine, machine.tmp
        self.write("rsh", fakessh.script(shares_home=True)).chmod(0o755)
        known = self.write("known", fakessh.host_lines(SERVERS, "&"))
        for host in SERVERS:
            self.write(host + ".env", 'export FALSE_ROOT="$top/root-%s"\n' % host)
        machine.env.update(
            PVM_RSH=str(self.tmp / "rsh"), PVMHOSTFILE=str(known),
            FALSE_ROOT=str(self.tmp / "root-laptop"), USER="ann",
            LD_PRELOAD=str(machine.build.helpers / "libfalse_root.so"),
            PATH="%s/bin:%s:%s" % (self.tmp, machine.build.pvm.parent, os.environ["PATH"]))

    def write(self, name, text):
        path = self.tmp / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        pvmtest.give(path, *(folder for folder in path.parents if self.tmp in folder.parents))
        return path

    def put(self, host, path, text):
        return self.write("root-" + host + path, text)

    def get(self, host, path):
        return (self.tmp / ("root-" + host + path)).read_text()

    def sh(self, line, status=0):
        outcome = self.machine.run(["sh", "-c", line], LIMIT_S)
        assert outcome.status == status, outcome
        return outcome.out + outcome.err
