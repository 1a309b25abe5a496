# SPDX-License-Identifier: BSD-3-Clause
"""A private virtual machine whose processes are found by ps, for systems without /proc."""
import os
import re
import subprocess

import pvmtest


class MachineWithoutProc(pvmtest.Machine):
    def table(self):
        """{pid: (parent, text)} of its living processes. The text has arguments and environment,
        in an order that depends on the system."""
        lines = subprocess.run(["ps", "axeww", "-o", "pid,ppid,stat,command"], check=True,
                               stdout=subprocess.PIPE, errors="replace").stdout.split("\n")
        marked = re.compile(r"(^| )PVM_TMP=%s([/ ]|$)" % re.escape(str(self.tmp))).search
        rows = (line.split(None, 3) for line in lines if marked(line))
        return {int(pid): (int(parent), text) for pid, parent, state, text in rows
                if pid.isdigit() and int(pid) != os.getpid() and state[0] != "Z"}

    def processes(self):
        return list(self.table())

    def daemons(self):
        """Each has written its pid into its lock."""
        living = self.table()
        locks = self.host_folder(self.name).parent.glob("*/lock")
        found = {lock.parent.name: re.match(r"\d+", lock.read_text()) for lock in locks
                 if not lock.parent.is_symlink()}
        return {name: int(pid[0]) for name, pid in found.items() if pid and int(pid[0]) in living}
