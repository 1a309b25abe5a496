# SPDX-License-Identifier: BSD-3-Clause
"""Runs the same programs on two sides: on this product, and on Debian's PVM 3.4.6.

A Side says whose headers, library and daemon are used, and compiles programs for them. A Harness
gives each program the daemon that it asks for, finds what it leaves behind, and replaces a daemon
that it has broken. The fixtures `ours` and `original` of conftest.py are the two sides.
"""
import dataclasses
import os
import pathlib
import select
import shutil
import subprocess
import tempfile
import time

import processes
from pvmtest import STEP_LIMIT_S, Build, Failure, setting

CONFORMANCE = Build().source / "tests/conformance"
HELPERS = sorted(CONFORMANCE.glob("helpers/*.c"))  # a Harness runs these
MODULE = Build().folder / "src/library/libfpvm"  # its pvm3.mod serves Fortran on both sides
IS_RECORDING = setting("RECORD", 0) == 1  # the answers of the original
PRECOMPILE_FROM = 12  # programs
LINKER = ["-fuse-ld=gold"] if shutil.which("ld.gold") else []  # it takes half the time


def holds_nodes(pid):
    """True for the scheduler's scripts and for node agents, which stay for the next program. False
    for the tasks of an agent."""
    first = pid
    while pid > 1:
        words = processes.words_of(pid)
        if words[1:2] == ["-node"]:
            return pid == first
        if "pvm-nodes" in words:
            return True
        pid = processes.parent_of(pid)
    return False


class Side:
    def __init__(self, name, include, lib, pvmd, folder):
        self.name = name
        self.include = pathlib.Path(include).resolve()
        self.lib = pathlib.Path(lib).resolve()
        self.pvmd = pathlib.Path(pvmd).resolve()
        self.bin = pathlib.Path(folder, name).resolve()
        self.group_server = None  # a program that the daemon is to find, where groups need one

    def compiler(self):
        """Without optimisation: compiling costs more than running."""
        return [os.environ.get("CC", "cc"), "-std=gnu11", "-pipe", "-Wall", "-Wextra",
                "-I", str(CONFORMANCE), "-I", str(self.include)]

    def precompile(self):
        """Options with which conf.h is read once for all programs."""
        header = self.bin / "first.h"
        header.write_text('#include "conf.h"\n')
        subprocess.run([*self.compiler(), "-x", "c-header", header, "-o",
                        "%s.gch" % header], check=True)
        return ["-include", str(header)]

    def command(self, source, target):
        """How a program is compiled, as its user would do it."""
        libraries = [*LINKER, "-L%s" % self.lib, "-Wl,-rpath,%s" % self.lib]
        libraries += ["-Wl,--as-needed", "-lgpvm3", "-lpvm3"]
        if source.suffix == ".c":
            return [*self.compiler(), str(source), "-o", str(target), *libraries]
        # Old programs give pvmfpack data of many types, which the compiler takes for a slip.
        words = ["gfortran", "-std=legacy", "-w", str(source), "-o", str(target),
                 "-J", str(target.parent)]
        if source.suffix == ".f90":
            words += ["-I", str(MODULE), str(MODULE / "pvm3_module.o")]
            if self.name != "ours":
                words.append(str(CONFORMANCE / "helpers/no_keep.f90"))
        else:
            words += ["-I", str(self.include)]
        return words + ["-lfpvm3"] + libraries

    def build(self, sources):
        """Compiles each source to a program of the same name; keeps those that are newer."""
        self.bin.mkdir(parents=True, exist_ok=True)
        # The libraries are shared, so a new one needs no new programs.
        inputs = [self.include / "pvm3.h", self.include / "fpvm3.h", *CONFORMANCE.glob("conf*.h"),
                  *MODULE.glob("pvm3_module.o")]
        newest = max(path.stat().st_mtime for path in inputs)
        waiting, first = [], []
        if self.group_server and not (self.bin / "pvmgs").exists():
            (self.bin / "pvmgs").symlink_to(self.group_server)
        for source in sources:
            target = self.bin / source.stem
            if target.exists() and target.stat().st_mtime > max(newest, source.stat().st_mtime):
                continue
            waiting.append(self.command(source, target))
            if source.suffix == ".c" and len(sources) >= PRECOMPILE_FROM:
                first = first or self.precompile()
                waiting[-1] += first
        running = []
        while waiting or running:
            while waiting and len(running) < (os.cpu_count() or 1):
                command = waiting.pop(0)
                running.append((command, subprocess.Popen(command)))
            command, compiler = running.pop(0)
            if compiler.wait() != 0:
                raise Failure("%s: cannot build: %s" % (self.name, " ".join(command)))

    def environment(self, tmp, vmid):
        """The environment of this side, without the caller's PVM settings."""
        keep = {k: v for k, v in os.environ.items()
                if k in ("PATH", "TZ", "USER", "LOGNAME") or k.endswith("SAN_OPTIONS") or
                k.startswith("PVM_TEST_")}
        keep.update(HOME=str(tmp), LANG="C", LC_ALL="C", PVM_TMP=str(tmp), PVM_VMID=vmid,
                    PVM_ALLOW_ROOT="1", PVM_PATH=str(self.bin), PVM_DPATH=str(self.pvmd),
                    LD_LIBRARY_PATH=str(self.lib))
        return keep


def original(folder):
    """Debian's PVM 3.4.6, or None where its packages are not installed."""
    def query(*words):
        return subprocess.run(["dpkg-query", *words], capture_output=True, text=True).stdout

    if not shutil.which("dpkg-query") or not all(
            query("-W", "-f", "${Status} ${Version}", package).startswith(
                "install ok installed 3.4.6") for package in ("pvm", "pvm-dev", "libpvm3")):
        return None
    lib = next(line for line in query("-L", "libpvm3").split() if line.endswith("/libpvm3.so.3"))
    side = Side("original", "/usr/include", pathlib.Path(lib).parent, "/usr/bin/pvmd", folder)
    side.group_server = "/usr/bin/pvmgs"
    return side


def ours(folder):
    """The build, or the installation that PVM_TEST_INCLUDE, PVM_TEST_LIB and PVM_TEST_PVMD name."""
    build = Build()
    side = Side("ours", setting("INCLUDE", build.include), setting("LIB", build.lib),
                setting("PVMD", build.pvmd), folder)
    for path in side.lib / "libpvm3.so.3", side.pvmd:
        if not path.exists():
            raise Failure(f"not built: {path}; PVM_TEST_BUILD names a build directory")
    return side


@dataclasses.dataclass
class Outcome:
    stdout: str
    stderr: str
    status: int | str
    left_behind: int = 0
    daemon_broken: bool = False


class Harness:
    """A context manager. It knows its processes by the private folder in their environment."""

    def __init__(self, side, host_name="localhost", environment=None, hosts=1, wrap=()):
        """|hosts| is their number, all on this computer, or a list of the others' names. The words
        |wrap| stand before the daemon and each program."""
        self.wrap = wrap
        self.side = side
        self.hosts = hosts
        self.more_environment = environment or {}
        self.host_name = host_name
        self.daemon = None
        self.starts = 0
        self.has_groups = False
        self.tmp = None
        self.baseline = set()

    def __enter__(self):
        self.older = processes.snapshot()  # these processes cannot be the machine's
        self.tmp = pathlib.Path(tempfile.mkdtemp(prefix="pvmc-", dir="/tmp"))
        self.env = self.side.environment(self.tmp, self.tmp.name[-6:])
        self.env.update(self.more_environment)
        return self

    def __exit__(self, *unused):
        self.forget_daemon()
        shutil.rmtree(self.tmp, ignore_errors=True)

    def processes(self):
        """Pids whose environment names this machine's directory, or one inside it."""
        mark = b"PVM_TMP=" + str(self.tmp).encode()
        return [pid for pid, _ in processes.snapshot() - self.older
                if mark in processes.environment(pid) and processes.is_alive(pid)]

    def start(self):
        self.starts += 1
        self.log = open(self.tmp / ("daemon-%d.err" % self.starts), "wb")
        self.daemon = subprocess.Popen([*self.wrap, self.side.pvmd, "-n" + self.host_name],
                                       env=self.env, cwd=self.tmp, stdin=subprocess.DEVNULL,
                                       stdout=subprocess.PIPE, stderr=self.log,
                                       start_new_session=True)
        self.log.close()
        ready, _, _ = select.select([self.daemon.stdout], [], [], STEP_LIMIT_S)
        line = os.read(self.daemon.stdout.fileno(), 4096) if ready else b""
        if not line.strip():
            raise Failure("%s: the daemon does not start: %s" %
                          (self.side.name, self.daemon_errors()))
        if not self.ping():
            raise Failure("%s: the daemon does not answer: %s" %
                          (self.side.name, self.daemon_errors()))
        others = self.hosts if isinstance(self.hosts, list) else ["local"] * (self.hosts - 1)
        if others:
            added = self.call(["conf_hosts", *others], STEP_LIMIT_S)
            if added.status != 0:
                raise Failure("%s: cannot add hosts: %s%s" %
                              (self.side.name, added.stdout, added.stderr))
        self.baseline = set(self.processes())

    def daemon_errors(self):
        return (self.tmp / ("daemon-%d.err" % self.starts)).read_text(errors="replace")[-2000:]

    def call(self, command, limit_s, typed=""):
        """Runs one program of this side and returns its outcome; it is ended at its limit."""
        process = subprocess.Popen([*self.wrap, self.side.bin / command[0], *command[1:]],
                                   env=self.env, cwd=self.tmp, stdin=subprocess.PIPE,
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                   start_new_session=True)
        try:
            out, err = process.communicate(typed.encode(), timeout=limit_s)
            status = process.returncode
        except subprocess.TimeoutExpired:
            process.kill()
            try:
                out, err = process.communicate(timeout=2)
            except subprocess.TimeoutExpired:
                out, err = b"", b""
                process.stdout.close()
                process.stderr.close()
            status = "its time limit"
        return Outcome(out.decode(errors="replace"), err.decode(errors="replace"), status)

    def ping(self):
        return self.call(["conf_ping"], STEP_LIMIT_S).status == 0

    def prove_library(self):
        """Fails unless a task and its child run the library of this side."""
        self.ready()
        outcome = self.call(["conf_ping", "maps"], STEP_LIMIT_S)
        paths = [line.split(" runs ", 1)[1] for line in outcome.stdout.splitlines()
                 if " runs " in line]
        real = [str(pathlib.Path(path).resolve().parent) for path in paths]
        if outcome.status != 0 or real != [str(self.side.lib)] * 2:
            raise Failure("%s: tasks do not run the library in %s:\n%s%s" %
                          (self.side.name, self.side.lib, outcome.stdout, outcome.stderr))

    def ready(self):
        if self.daemon is None:
            self.start()

    def start_groups(self):
        """The original starts a server when groups are first used, and it stays."""
        started = self.call(["conf_groups"], STEP_LIMIT_S)
        if started.status != 0:
            raise Failure("%s: no groups: %s" % (self.side.name, started.stderr))
        self.has_groups = True
        self.baseline = set(self.processes())

    def surround(self, needs):
        """Makes a machine for a program that |needs| "vm", "own-vm", "groups" or "no-vm"."""
        if needs in ("no-vm", "own-vm") or self.has_groups != (needs == "groups"):
            self.stop()
        if needs != "no-vm":
            self.ready()
        if needs == "groups" and not self.has_groups:
            self.start_groups()

    def run(self, program):
        """Runs one program in the surroundings it asks for."""
        self.surround(program.needs)
        outcome = self.call([program.name], program.limit_s)
        if program.needs in ("no-vm", "own-vm"):
            outcome.left_behind = len(self.wait_for_end(set()))
            self.forget_daemon()
            return outcome
        outcome.left_behind = len(self.wait_for_end(self.baseline))
        if self.daemon.poll() is not None or not self.ping():
            outcome.daemon_broken = True
            self.forget_daemon()
        return outcome

    def wait_for_end(self, allowed):
        """Processes beyond the allowed ones that do not end by themselves; they are ended."""
        limit = time.monotonic() + STEP_LIMIT_S
        while True:
            rest = [pid for pid in self.processes()
                    if pid not in allowed and not (allowed and holds_nodes(pid))]
            if self.daemon and not allowed:
                self.daemon.poll()
            if not rest or time.monotonic() > limit:
                break
            time.sleep(0.01)
        for pid in rest:
            processes.end_pid(pid)
        return rest

    def forget_daemon(self):
        """Removes what a daemon that is gone or broken left, so that a new one can start."""
        while left := self.processes():  # a watchdog would still remove files
            for pid in left:
                processes.end_pid(pid)
            time.sleep(0.01)
        if self.daemon:
            self.daemon.wait()
            self.daemon.stdout.close()
        self.daemon = None
        self.has_groups = False
        for path in self.tmp.iterdir():
            if path.name.startswith("pvm"):
                shutil.rmtree(path) if path.is_dir() and not path.is_symlink() else path.unlink()

    def stop(self):
        """Halts the virtual machine; lines of trouble if anything of it remains."""
        if self.daemon is None:
            return []
        trouble = []
        self.call(["conf_halt"], STEP_LIMIT_S)
        limit = time.monotonic() + STEP_LIMIT_S
        while (self.daemon.poll() is None or self.processes()) and time.monotonic() < limit:
            time.sleep(0.01)
        if self.daemon.poll() is None:
            trouble.append("the daemon does not end after pvm_halt")
        rest = [pid for pid in self.processes() if pid != self.daemon.pid]
        if rest:
            trouble.append("%d process(es) remain after pvm_halt" % len(rest))
        self.forget_daemon()
        return trouble
