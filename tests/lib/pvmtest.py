# SPDX-License-Identifier: BSD-3-Clause
"""Private virtual machines for system tests and the demo.

A Machine has its own PVM_TMP, which also identifies its processes in /proc; no others are ever
signalled. Build locates the files of a build folder. Tests also take the names of
processes.py and waiting.py from here."""
import contextlib
import glob
import json
import os
import pathlib
import re
import select
import shutil
import signal
import subprocess
import sys
import tempfile
import time

import logs
from processes import (Peaks, await_end, await_sleep, can_run, children_of,  # noqa: F401
                       count_descriptors, cpu_ticks, descendants_of, end_pid, executable_of,
                       has_signal, is_alive, is_asleep, is_stopped, number_of, open_files,
                       own_bytes, parent_of, pids, program_of, proportional_bytes, read_proc,
                       snapshot, stat_of, threads_of, variables_of, wakes, words_of)
from waiting import STEP_LIMIT_S, Failure, eventually, wait_until  # noqa: F401

FOLDER_DEPTH_MAX = 2  # of a host's own PVM_TMP, below that of its Machine
FULL = os.environ.get("PVM_TEST_FULL") == "1"
NIGHT = os.environ.get("PVM_TEST_NIGHT") == "1"  # FULL holds then, too
# A PVM_DEAD_AFTER that outlasts every deadline: a host that goes was not removed for silence.
NEVER_SILENT = {"PVM_DEAD_AFTER": "3600"}
VOTERS_MAX = 7
PROCESSES_SHOWN_MAX = 40  # after a hang
PATIENCE = 20  # so no run is silent on a busy computer; a test of such a deadline sets 1
# The user who runs the product. A test with the marker `root` puts AS_USER before each command that
# is not meant for root; Machine does so itself. In `unshare --map-root-user` uid 0 is that user.
IS_MAPPED_USER = read_proc(os.getpid(), "uid_map").split()[2:] == [b"1"]
UID = os.geteuid() or (0 if IS_MAPPED_USER else int(os.environ.get("PVM_TEST_UID", 0)))
AS_USER = [] if UID == os.geteuid() else ["setpriv", f"--reuid={UID}", f"--regid={UID}",
                                          "--clear-groups"]


def size(short, full, night=None):
    """How much a test repeats: |short| in `make check`, |full| in `make check-all`, and |night|,
    if there is one, in `make night`."""
    if NIGHT and night is not None:
        return night
    return full if FULL else short


def setting(name, default):
    """The variable PVM_TEST_|name| as a value of the type of |default|, by which a benchmark or a
    long run changes the size of a test."""
    return type(default)(os.environ.get("PVM_TEST_" + name, default))


def seeds(short, full, night=None):
    """The first seeds, as many as size() says; or those of PVM_TEST_SEEDS=FIRST-LAST."""
    if chosen := setting("SEEDS", ""):
        first, _, last = chosen.partition("-")
        return range(int(first), int(last or first) + 1)
    return range(size(short, full, night))


def protocol_version():
    header = pathlib.Path(__file__).resolve().parents[2] / "src/common/wire/msgs.h"
    return int(re.search(r"#define PROTOCOL_VERSION (\d+)", header.read_text())[1])


def figure(name, value):
    """Prints a measured value. Only bench/faults.py judges it."""
    print("\n# figure %s %g" % (name, value), flush=True)


def give(*paths):
    """Makes UID the owner of what root has made for it, with all below."""
    if AS_USER:
        subprocess.run(["chown", "-hR", f"{UID}:{UID}", *paths], check=True)


class Build:
    """Where the programs of a build folder are."""

    def __init__(self, folder=None):
        self.source = pathlib.Path(__file__).resolve().parent.parent.parent
        self.folder = pathlib.Path(
            folder or os.environ.get("PVM_TEST_BUILD", self.source / "build")).resolve()
        self.stage = self.folder / "stage"  # laid out as an installation
        self.bin, self.lib = self.stage / "bin", self.stage / "lib"
        self.pvmd, self.pvm = self.bin / "pvmd", self.bin / "pvm"
        self.include = self.source / "include"
        self.examples = self.folder / "examples"
        self.helpers = self.folder / "tests" / "system"

    def cache(self):
        """The folder for what a test builds once. Each test that the runner starts has its own."""
        return pathlib.Path(os.environ.get("PVM_TEST_CACHE", self.folder)).resolve()

    def is_sanitized(self):
        """The library needs a sanitizer's: programs without it do not run with it as they are."""
        needs = subprocess.run(["ldd", str(self.lib / "libpvm3.so.3")], capture_output=True,
                               check=False).stdout
        return b"libasan" in needs or b"libtsan" in needs

    def is_plain(self):
        """Neither sanitizers, coverage nor LTO: a test can link against the archives."""
        options = json.loads((self.folder / "meson-info/intro-buildoptions.json").read_text())
        return all(option["value"] in ("none", [], False) for option in options
                   if option["name"] in ("b_sanitize", "b_coverage", "b_lto"))

    def is_linux(self):
        """False for a build without src/common/system/linux."""
        return any(self.folder.glob("src/common/system/*.p/linux_*.o"))

    def missing(self):
        """Words about what is not built, or None."""
        library = "libpvm3.3.dylib" if sys.platform == "darwin" else "libpvm3.so.3"
        for path in (self.pvmd, self.pvm, self.lib / library):
            if not path.exists():
                return "not built: %s" % path.name
        return None


def in_false_cgroup(build, folder):
    """The shell's words before a command that is to see a quota of one processor and 100 MiB."""
    for name, text in [("proc/self/cgroup", "0::/small"), ("sys/fs/cgroup/small/cpu.max", "9 9"),
                       ("sys/fs/cgroup/small/memory.high", str(100 << 20))]:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text + "\n")
    return ("exec env FALSE_ROOT=%s FALSE_ROOT_PID=$BASHPID LD_PRELOAD=%s "
            "ASAN_OPTIONS=verify_asan_link_order=0:$ASAN_OPTIONS"
            % (folder, build.helpers / "libfalse_root.so"))


def end_on_signals():
    """SIGTERM and SIGINT become exceptions, so that every `with` cleans up."""
    def leave(number, _frame):
        raise SystemExit(128 + number)
    signal.signal(signal.SIGTERM, leave)
    signal.signal(signal.SIGINT, leave)


class Lines:
    """Lines of a program's stdout, each waited for with a limit."""

    def __init__(self, program):
        self.fd = program.stdout.fileno()
        self.text = b""

    def next(self, limit_s=STEP_LIMIT_S):
        limit = time.monotonic() + limit_s
        while b"\n" not in self.text:
            ready, _, _ = select.select([self.fd], [], [], max(0, limit - time.monotonic()))
            more = os.read(self.fd, 65536) if ready else b""
            if not more:
                raise Failure("%s: %r" % ("end of output" if ready else
                                          "no line within %g s" % limit_s, self.text))
            self.text += more
        line, self.text = self.text.split(b"\n", 1)
        return line.decode(errors="replace").strip()


class Outcome:
    """A program's output and exit status."""

    def __init__(self, status, out, err):
        self.status = status
        self.out = out
        self.err = err

    def __repr__(self):
        return "ended with %s\n%s%s" % (self.status, self.out, self.err)


class Machine:
    """One private virtual machine, master and local hosts; use it as a context manager. One that
    |is_calm| has no faults, and its end fails the test if a daemon has complained."""

    def __init__(self, build, environment=None, name="h0", wrap=(), prefix="pvmt-", is_calm=False):
        self.is_calm = is_calm
        self.build = build
        self.name = name
        self.wrap = list(wrap)
        self.as_user = AS_USER  # stands between |wrap| and each command
        self.older = snapshot()  # these processes cannot be the machine's
        self.daemon_pids = []  # as daemons() saw them last
        self.tmp = pathlib.Path(tempfile.mkdtemp(prefix=prefix))
        give(self.tmp)
        self.vmid = "t"
        self.master = None
        self.socket = ""
        self.children = []
        self.logs = logs.Logs(self.tmp)
        keep = {k: v for k, v in os.environ.items()
                if not k.startswith(("PVM", "XDG_", "SLURM", "PREFIX", "DESTDIR")) or
                k.startswith("PVM_TEST")}
        keep.update(
            HOME=str(self.tmp), PVM_TMP=str(self.tmp), PVM_VMID=self.vmid, PVM_ALLOW_ROOT="1",
            PVM_DPATH=str(build.pvmd), LC_ALL="C", PVM_PATIENCE=str(PATIENCE),
            PVM_SCOPE="off", LD_LIBRARY_PATH=str(build.lib),
            PVM_PATH=":".join(str(p) for p in (build.helpers, build.examples)))
        if not build.is_linux():
            keep["PVM_UNWATCHED"] = "1"
        keep.update(environment or {})
        self.env = keep
        self.makes_sessions = True  # one for each program that it starts

    def __enter__(self):
        return self

    def __exit__(self, problem=None, *unused):
        try:
            if self.is_calm and not problem:
                self.expect_no_complaint()
        finally:
            self.logs.close()
            self.clean_up()

    def clean_up(self):
        self.end_all()
        for child in self.children:
            with contextlib.suppress(Exception):
                child.kill()
            child.wait()
            for stream in (child.stdout, child.stderr, child.stdin):
                if stream:
                    stream.close()
        shutil.rmtree(self.tmp, ignore_errors=True)

    # ---- processes ----

    def owns(self, pid):
        """Whether it lives, and has a PVM_TMP at or below this machine's directory."""
        mark = b"\0PVM_TMP=" + os.fsencode(self.tmp)
        entries = b"\0" + read_proc(pid, "environ")
        return (mark + b"\0" in entries or mark + b"/" in entries) and is_alive(pid)

    def processes(self):
        """All that it owns, orphans too. This is the one scan of all processes."""
        return [pid for pid, _ in sorted(snapshot() - self.older) if self.owns(pid)]

    def end_all(self):
        """SIGKILL to everything of this machine, until nothing is left."""
        limit = time.monotonic() + STEP_LIMIT_S
        while time.monotonic() < limit:
            left = self.processes()
            if not left:
                return
            for pid in left:
                end_pid(pid)
            time.sleep(0.02)

    def host_files(self, name, host="*"):
        """The paths of that file of its hosts, also of those with a PVM_TMP further down."""
        patterns = (glob.escape(str(self.tmp)) + "/*" * depth + f"/pvm-*/*/{host}/{name}"
                    for depth in range(FOLDER_DEPTH_MAX + 1))
        return [path for pattern in patterns for path in glob.glob(pattern)
                if not os.path.islink(os.path.dirname(path))]

    def daemons(self):
        """{host name: pid} of its living daemons; one without -n has the machine's name. A daemon
        counts from the moment that its pid is in its lock, until its process ends. If there is none
        such, any pvmd counts, even a watchdog: an empty answer means that all have ended."""
        locking = []
        for lock in self.host_files("lock"):
            with contextlib.suppress(OSError, ValueError):  # it begins or ends just now
                locking.append(int(pathlib.Path(lock).read_text()))
        known = [pid for pid in self.daemon_pids if pid not in locking] + locking
        self.daemon_pids = [pid for pid in known if self.owns(pid)]
        return self.named_daemons(self.daemon_pids) or self.named_daemons(self.processes()[::-1])

    def named_daemons(self, candidates):
        """{host name: pid} of those that run pvmd. Of two with one name the later is taken."""
        found = {}
        for pid in candidates:
            program, *options = words_of(pid) or [""]
            names = [word[2:] for word in options if word.startswith("-n") and word[2:]]
            if os.path.basename(program) == "pvmd":
                found[names[0] if names else self.name] = pid
        return found

    def watchdogs(self, host=None):
        """Pids of the watchdogs of all living daemons, or of that of |host|."""
        daemons = self.daemons()
        return [pid for name, daemon in daemons.items() if host in (None, name)
                for pid in children_of(daemon)
                if program_of(pid) == "pvmd" and pid not in daemons.values()]

    def descendants(self, host=None):
        """Pids below all living daemons, or below that of |host|. Other daemons and what they have
        started do not count: a daemon stays below the master while its login carries its link."""
        daemons = self.daemons()
        return sorted(pid for name, daemon in daemons.items() if host in (None, name)
                      for pid in descendants_of(daemon, without=daemons.values()))

    def spawned(self, program, host=None):
        """Those of descendants() that run |program|. It finds no orphan, so it cannot show that
        nothing is left."""
        return [pid for pid in self.descendants(host) if program_of(pid) == program]

    def tasks(self, program):
        """Pids of all its processes that run |program|, also those without a daemon."""
        return [pid for pid in self.processes() if program_of(pid) == program]

    # ---- steps ----

    def popen(self, command, **more):
        """Starts a program in this machine's surroundings; it is ended with the machine."""
        if self.is_calm:
            self.logs.follow()  # the program may halt a daemon, which removes its log
        options = dict(env=self.env, cwd=str(self.tmp), stdin=subprocess.DEVNULL,
                       stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                       start_new_session=self.makes_sessions)
        options.update(more)
        child = subprocess.Popen([*self.wrap, *self.as_user, *map(str, command)], **options)
        self.children.append(child)
        return child

    def run(self, command, limit_s=STEP_LIMIT_S, text=None, **more):
        """Runs a program to its end; Failure when that does not come in time."""
        child = self.popen(command, stdin=subprocess.PIPE if text else subprocess.DEVNULL, **more)
        return self.communicate(child, command[0], limit_s, text)

    def communicate(self, child, name, limit_s, text=None):
        """Waits for a Popen. If it hangs, the Failure has its output and all processes."""
        try:
            out, err = child.communicate(text.encode() if text else None, timeout=limit_s)
        except subprocess.TimeoutExpired as late:
            lines = [text[-2000:] for text in (late.stdout, late.stderr) if text]
            for pid in self.processes()[:PROCESSES_SHOWN_MAX]:
                lines.append(b"%d, child of %d, %s in %s: %s" % (
                    pid, parent_of(pid), b"".join(stat_of(pid)[:1]), read_proc(pid, "wchan"),
                    read_proc(pid, "cmdline")[:200].replace(b"\0", b" ")))
            child.kill()
            raise Failure("%s: not done after %g s\n%s" % (
                name, limit_s, b"\n".join(lines).decode(errors="replace"))) from None
        return Outcome(child.returncode, out.decode(errors="replace"),
                       err.decode(errors="replace"))

    def start(self, *arguments, limit_s=STEP_LIMIT_S):
        """Starts the master daemon and waits for the line that says where its socket is."""
        errors = open(self.tmp / "master.err", "wb")
        self.master = self.popen([self.build.pvmd, "-n" + self.name] + list(arguments),
                                 stderr=errors)
        errors.close()
        ready, _, _ = select.select([self.master.stdout], [], [], limit_s)
        line = os.read(self.master.stdout.fileno(), 4096).decode() if ready else ""
        if not line.strip():
            raise Failure("the daemon does not start: " + self.master_errors())
        self.socket = line.strip()
        return self

    def master_errors(self):
        return (self.tmp / "master.err").read_text(errors="replace")[-2000:]

    def master_end(self):
        """How the master ended, in words, with what it said; "" while it runs."""
        if self.master.poll() is None:
            return ""
        return "the master ended with %d: %s%s" % (self.master.returncode, self.master_errors(),
                                                   self.log()[-2000:])

    def log(self, host=None):
        """The text of a host's log, "" when there is none."""
        path = self.host_folder(host or self.name) / "log"
        try:
            return path.read_text(errors="replace")
        except (FileNotFoundError, NotADirectoryError):
            return ""

    def await_log(self, words, host=None):
        """Follows a host's log until it has |words|, also if the daemon then removes it."""
        log = logs.Log(lambda: self.host_files("log", glob.escape(host or self.name)))
        with contextlib.closing(log):
            try:
                wait_until(lambda: words in log.read(), "the log has " + words)
            except Failure as failure:
                raise Failure("%s\n%s" % (failure, log.read()[-2000:])) from None

    def expect_no_complaint(self):
        """For a run without faults: the daemons have logged only what is ordinary."""
        found = logs.complaints(self.logs.follow())
        if found:
            raise Failure("complaints, %d in all:\n%s" % (len(found), "\n".join(found[:10])))

    def host_folder(self, host):
        return self.tmp / ("pvm-%d" % UID) / self.vmid / host

    def console(self, commands, limit_s=STEP_LIMIT_S):
        """Feeds lines to a console and returns its Outcome."""
        return self.run([self.build.pvm], limit_s, text=commands.rstrip("\n") + "\n")

    def add(self, *hosts, limit_s=60):
        outcome = self.console("add " + " ".join(hosts), limit_s)
        return outcome

    def host_names(self):
        """Names of the host table as the console shows it."""
        lines = self.console("conf").out.splitlines()
        heads = [i for i, line in enumerate(lines) if re.search(r"\bHOST\s+DTID\b", line)]
        rows = [line.split() for line in lines[heads[-1] + 1:]] if heads else []
        return [row[0] for row in rows if len(row) >= 4 and re.fullmatch(r"[0-9a-f]+", row[1])]

    def await_voters(self, hosts):
        """A new host votes a moment after it was added. `status` calls one voter the master."""
        wait_until(lambda: len(re.findall(r"\bvoter\b", self.console("status").out)) >=
                   min(hosts, VOTERS_MAX) - 1, "the hosts vote", step_s=0.1)

    def halt(self, limit_s=STEP_LIMIT_S):
        """Halts by the console and waits until the master is gone."""
        self.console("halt", limit_s)
        self.wait_for_master(limit_s)

    def wait_for_master(self, limit_s=STEP_LIMIT_S):
        wait_until(lambda: self.master.poll() is not None, "the master ends", limit_s)

    def leftovers(self):
        """Words about everything of this machine that is still there, logs left out."""
        found = ["process %d: %s" % (p, " ".join(words_of(p))) for p in self.processes()]
        for folder, _, files in os.walk(self.tmp):
            found += ["file %s/%s" % (os.path.relpath(folder, self.tmp), name) for name in files
                      if name in ("lock", "sock", "here")]
        return found

    def expect_nothing_left(self, limit_s=STEP_LIMIT_S):
        try:
            wait_until(lambda: not self.leftovers(), "everything is gone", limit_s)
        except Failure:
            found = self.leftovers()
            raise Failure("left behind, %d in all: %s" % (len(found), "; ".join(
                words[:100] for words in found[:6]))) from None
