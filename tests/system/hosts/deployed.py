# SPDX-License-Identifier: BSD-3-Clause
"""An installation whose daemon has something to copy, and a host that has nothing."""
import copy
import os
import platform
import re
import shutil
import subprocess

import pvmtest
import sshbed

PROCESSOR = platform.machine()
TRAVELLING = "lib/pvm3/agent"
ROOT = "/run/bare"
SOUTH = "south:2222"


def install(build, prefix):
    """Lays out |prefix| like the release archive, but with dynamic programs."""
    folder = prefix / TRAVELLING
    libraries = folder / ("lib-" + PROCESSOR)
    files = {prefix / "bin" / "pvmd": build.pvmd,
             folder / ("pvmd-" + PROCESSOR): build.pvmd,
             folder / ("pvm-" + PROCESSOR): build.pvm,
             folder / ("pvm-run-" + PROCESSOR): build.bin / "pvm-run",
             libraries / "libpvm3.so.3": build.lib / "libpvm3.so.3",
             libraries / "libgpvm3.so.3": build.lib / "libgpvm3.so.3",
             libraries / "pvm3" / "libpvm3seal.so": build.lib / "pvm3" / "libpvm3seal.so"}
    for target, original in files.items():
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(original, target)
    subprocess.run(["strip", *files], check=True)


def changed(build, **paths):
    other = copy.copy(build)
    vars(other).update(paths)
    return other


def files_below(folder):
    return sorted(str(path.relative_to(folder)) for path in folder.rglob("*") if path.is_file())


class BareHost:
    """A second sshd on the host south, which confines its logins to ROOT."""

    def __init__(self, bed):
        os.umask(0o022)  # sshd refuses a root that others can write
        self.bed = bed
        self.root = bed.path("south", ROOT)
        self.home = bed.path("south", ROOT + sshbed.HOME)
        self.add_program(shutil.which("busybox"))
        self.run("""mkdir -p dev proc .$HOME; chown $USER .$HOME; mkdir -m 1777 tmp
                    touch dev/null; mount --bind /dev/null dev/null; mount -t proc proc proc
                    chroot . /bin/busybox --install -s /bin
                    sed 1s/bash/sh/ /etc/passwd >/run/passwd
                    mount --bind /run/passwd /etc/passwd""")
        bed.start_server("south", "-p", "2222", "-o", "ChrootDirectory=" + ROOT)

    def run(self, script):
        """As root, in ROOT."""
        self.bed.run("south", "sh", "-ec", "cd %s; %s" % (ROOT, script))

    def new_home(self, options=""):
        self.run("mount -t tmpfs -o uid=%d,mode=755,%s tmpfs .$HOME" % (pvmtest.UID, options))

    def put(self, source, path):
        target = self.root / path.lstrip("/")
        target.parent.mkdir(parents=True, exist_ok=True)
        if not target.exists():
            shutil.copy(source, target)

    def add_system_libraries(self, program):
        needs = subprocess.run(["ldd", program], capture_output=True, text=True).stdout
        for path in re.findall(r"(/\S+) \(", needs):
            if "pvm" not in os.path.basename(path):
                self.put(path, path)

    def add_program(self, program):
        self.put(program, "bin/" + os.path.basename(program))
        self.add_system_libraries(program)
