# SPDX-License-Identifier: BSD-3-Clause
"""The user's computer and her hosts, as the fixtures of conftest.py give them to a test."""
import os
import re
import shlex
import sys
import textwrap

import fakessh
import logs
import pvmtest

LINE_LIMIT_S = 180
SYSTEM_PATH = "/usr/local/bin:/usr/bin:/bin"
if OTHER_PYTHON := pvmtest.setting("PYTHON", ""):
    SYSTEM_PATH = f"{os.path.dirname(OTHER_PYTHON)}:{SYSTEM_PATH}"
# A login gets none of the caller's variables, but for these, which make the test's surroundings.
OF_THE_TEST = ("PVM", "HOME", "USER", "LOGNAME", "LD_", "PYTHON", "ASAN_", "LSAN_", "UBSAN_",
               "TSAN_")


def write(path, text):
    """Makes the folders too. The text loses its common indent; with `#!` it is executable."""
    text = textwrap.dedent(text).lstrip("\n")
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    if text.startswith("#!"):
        path.chmod(0o755)
    return path


def checked(outcome, out=None, status=0, err=None):
    """|out| is the whole output, and |err| a part of the messages, or "" for none. None allows
    anything."""
    __tracebackhide__ = True
    assert status in (None, outcome.status), f"expected {status}, but it {outcome}"
    assert out in (None, outcome.out), f"expected {out!r}, got {outcome.out!r}\n{outcome.err}"
    if err is not None:
        is_told = err in outcome.err if err else not outcome.err
        assert is_told, f"expected the message {err!r}, but it {outcome}"
    return outcome


class VirtualMachine(pvmtest.Machine):
    """The host h0. Commands run in |folder|, which is ~/project, and find `pvm` in PATH."""

    def __init__(self, build, environment=None, folder="project", **options):
        super().__init__(build, **options)
        self.ordinary = []  # patterns of further lines that the daemons may log
        self.home = self.tmp
        self.folder = self.home / folder
        self.folder.mkdir(exist_ok=True)
        pvmtest.give(self.folder)
        self.env.update(PATH=f"{build.bin}:{SYSTEM_PATH}", PYTHONPATH=str(build.folder / "python"),
                        OPENBLAS_NUM_THREADS="1")
        self.env.update(environment or {})

    def popen(self, command, **options):
        return super().popen(command, **{"cwd": self.folder, **options})

    def expect_no_complaint(self):
        found = [line for line in logs.complaints(self.logs.follow())
                 if not any(re.match(pattern, line) for pattern in self.ordinary)]
        assert not found, "\n".join(["the daemons complain:", *found[:10]])

    def write(self, name, text):
        return write(self.folder / name, text)

    def read(self, name):
        return (self.folder / name).read_text()

    def sh(self, line, out=None, status=0, err=None, limit_s=LINE_LIMIT_S, **options):
        """Runs a line of bash, and returns its Outcome, which must pass checked()."""
        __tracebackhide__ = True
        return checked(self.run(["bash", "-c", line], limit_s, **options), out, status, err)

    def begin(self, line, **options):
        """Starts a line of bash, and returns its Popen."""
        return self.popen(["bash", "-c", line], **options)

    def end(self, child, out=None, status=0, err=None):
        """Waits for a Popen, and returns its Outcome, which must pass checked()."""
        __tracebackhide__ = True
        return checked(self.communicate(child, child.args[-1], LINE_LIMIT_S), out, status, err)

    def python(self, text, status=0, interpreter=sys.executable, **options):
        """Runs the text as the script main.py, which can import pvm."""
        __tracebackhide__ = True
        if not (self.build.folder / "python/pvm/_core.abi3.so").exists():
            import pytest  # the benchmark does without
            pytest.skip("the Python package needs Python's headers and a build without sanitizers")
        self.write("main.py", text)
        return checked(self.run([interpreter, "main.py"], **options), status=status)


class Host:
    """It has the system's software, and its own name, home, /tmp and /dev/shm. |home| and |tmp| are
    those folders as the test sees them."""

    def __init__(self, vm, name):
        self.vm, self.name = vm, name
        self.home, self.tmp = vm.home / name / "home", vm.home / name / "tmp"
        self.home.mkdir(parents=True)
        self.tmp.mkdir()
        names = write(self.tmp.parent / "names", f"127.0.0.1 localhost {os.uname()[1]} {name}\n")
        self.as_root(f"hostname {name}; mount --bind {names} /etc/hosts")

    def write(self, name, text):
        return write(self.home / name, text)

    def sh(self, line, status=0):
        """Runs a line of sh in a login there."""
        __tracebackhide__ = True
        return checked(self.vm.run([self.vm.env["PVM_RSH"], self.name, line]), status=status)

    def at_login(self, line):
        """Each later login begins with this line of sh, which may set variables, print or exit."""
        with open(self.vm.home / f"{self.name}.env", "a") as file:
            print(line, file=file)

    def allow_fuse(self):
        """Without this call it is like a container that lacks /dev/fuse."""
        if not os.access("/dev/fuse", os.R_OK | os.W_OK):
            import pytest
            pytest.skip("needs /dev/fuse")
        self.at_login("export has_fuse=1")

    def as_root(self, line):
        """Each later login has a mount namespace in which root has run this line."""
        self.at_login(f'setup="$setup"{shlex.quote(os.linesep + line)}')


class Hosts(dict):
    """The hosts by their names. `-S NAME`, `pvm add NAME` or `hosts=[NAME]` brings one in."""

    def __init__(self, vm):
        self.vm = vm
        kept = [f"{name}={value}" for name, value in vm.env.items() if name.startswith(OF_THE_TEST)]
        login = write(vm.home / "login", fakessh.script(has_own_name=True))
        words = shlex.join(["env", "-i", f"PATH={SYSTEM_PATH}", *kept, str(login)])
        vm.env.update(PVM_RSH=str(write(vm.home / "ssh", f'#!/bin/sh\nexec {words} "$@"\n')),
                      PVMHOSTFILE=str(write(vm.home / "addresses", "")))

    def make(self, name):
        """Call it before the virtual machine starts, which reads the addresses."""
        self[name] = Host(self.vm, name)
        write(self.vm.home / "addresses", fakessh.host_lines(self, "&"))
        return self[name]
