# SPDX-License-Identifier: BSD-3-Clause
"""Runs one test, counts its CPU seconds, and ends every process that it started.

The caller is a process that serves this test alone. It adopts the test's orphans, so daemons stay
its descendants, and the kernel adds up their time. Descendants are killed at the deadline and after
the test; a test that leaves one fails. Systems other than Linux let the orphans go."""
import collections
import contextlib
import ctypes
import os
import pathlib
import re
import resource
import signal
import subprocess
import sys
import tempfile
import time

from runner import account
from runner.listing import Test
from runner.result import Result

SOURCE = pathlib.Path(__file__).resolve().parents[2]
ENDING_S = 20.0  # for processes that were told to end
PR_SET_CHILD_SUBREAPER = 36
STOPS = signal.SIGHUP, signal.SIGINT, signal.SIGTERM


def read_proc(pid: int, name: str) -> bytes:
    try:
        return pathlib.Path(f"/proc/{pid}/{name}").read_bytes()
    except OSError:
        return b""


def descendants() -> list[int]:
    children = collections.defaultdict(list)
    for name in os.listdir("/proc") if os.path.isdir("/proc") else []:
        if name.isdigit() and (stat := read_proc(int(name), "stat")):
            children[int(stat.rpartition(b")")[2].split()[1])].append(int(name))
    found = [os.getpid()]
    for pid in found:
        found += children[pid]
    return found[1:]


class Family:
    """A test's first process and all that descend from it."""

    def __init__(self, first: subprocess.Popen[bytes]) -> None:
        self.first = first

    def _reap(self) -> bool:
        """Collects the dead, and returns whether any process is left."""
        try:
            while (ended := os.waitpid(-1, os.WNOHANG))[0]:
                if ended[0] == self.first.pid:
                    self.first.returncode = os.waitstatus_to_exitcode(ended[1])
        except ChildProcessError:
            return False
        return True

    def wait(self, limit_s: float, for_all: bool) -> bool:
        """Whether the first process, or all, ended in time. A signal to stop ends only the wait
        for the first, so that the others can clean up."""
        signal.setitimer(signal.ITIMER_REAL, limit_s)
        events = [signal.SIGCHLD, signal.SIGALRM, *(() if for_all else STOPS)]
        while self._reap() and (for_all or self.first.returncode is None):
            if signal.sigwait(events) != signal.SIGCHLD:
                return False
        signal.setitimer(signal.ITIMER_REAL, 0)
        if signal.SIGALRM in signal.sigpending():
            signal.sigwait([signal.SIGALRM])
        return True

    def signal_all(self, number: int) -> None:
        for pid in descendants() or [self.first.pid] * (self.first.returncode is None):
            with contextlib.suppress(OSError):
                os.kill(pid, number)

    def kill(self) -> list[str]:
        """Describes the processes that it had to kill."""
        commands = {pid: read_proc(pid, "cmdline").replace(b"\0", b" ") for pid in descendants()}
        while self._reap():
            self.signal_all(signal.SIGKILL)
            self.wait(0.05, for_all=True)
        return [f"left process {pid}: {words[:100].decode(errors='replace')}"
                for pid, words in commands.items()]


def default_signals() -> None:
    """A child would inherit the mask, and the signals that `nohup`, `&` or a profiler ignores."""
    for number in signal.valid_signals() - {signal.SIGKILL, signal.SIGSTOP}:
        signal.signal(number, signal.SIG_DFL)
    signal.pthread_sigmask(signal.SIG_SETMASK, [])


def adopt_orphans() -> None:
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGCHLD, signal.SIGALRM, *STOPS])
    signal.signal(signal.SIGCHLD, lambda *_: None)  # the BSDs drop a signal that has no handler
    if sys.platform == "linux":
        ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, ctypes.c_ulong(1))


class Starter:
    """Runs the tests of |build|. Their output goes to files in |logs|."""

    def __init__(self, build: pathlib.Path, logs: pathlib.Path, environment: dict[str, str],
                 patience: float, pytest_options: list[str]) -> None:
        self.trees = [SOURCE, build, pathlib.Path(sys.base_prefix).resolve()]
        self.logs = logs
        self.environment = environment
        self.patience = patience
        self.pytest_options = pytest_options

    def run(self, test: Test) -> Result:
        result = Result(test, self.logs / (re.sub(r"[^\w.-]", "-", test.title) + ".log"))
        adopt_orphans()
        begin = time.monotonic()
        try:
            if "caller" in test.tags:
                self._run_as(None, result)
            else:
                account.take_usual_limits()
                with account.ordinary(self.trees) as user:
                    result.lacked_account = not user and os.geteuid() == 0
                    self._run_as(user, result)
        except (OSError, subprocess.SubprocessError) as error:
            result.log.touch()
            result.failed.append(f"it does not start: {error}")
        result.seconds = time.monotonic() - begin
        used = map(resource.getrusage, (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN))
        result.cpu_seconds = sum(part.ru_utime + part.ru_stime for part in used)
        return result

    def _run_as(self, user: account.Account | None, result: Result) -> None:
        test, cache = result.test, result.cache
        environment = user.environment(self.environment) if user else self.environment

        def prepare() -> None:
            default_signals()
            if user and "root" not in test.tags:
                user.become()

        cache.mkdir(parents=True, exist_ok=True)
        result.report.unlink(missing_ok=True)
        with (result.log.open("wb") as log,
              tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as scratch,
              account.lent([result.log, cache, pathlib.Path(scratch)], user)):
            options = [*self.pytest_options, f"--junitxml={result.report}",
                       f"--basetemp={scratch}/tmp"] if test.is_pytest else []
            self._watch(Family(subprocess.Popen(
                test.command + options, cwd=test.folder, stdin=subprocess.DEVNULL, stdout=log,
                stderr=subprocess.STDOUT, start_new_session=True, preexec_fn=prepare,
                env={**environment, **test.environment, "PVM_TEST_CACHE": str(cache)})), result)

    def _watch(self, family: Family, result: Result) -> None:
        deadline_s = result.test.deadline_s * self.patience
        if not family.wait(deadline_s, for_all=False):
            result.failed.append(f"not done after {deadline_s:.0f} s")
            family.signal_all(signal.SIGTERM)
        left = [] if family.wait(ENDING_S * self.patience, for_all=True) else family.kill()
        result.judge(family.first.wait())
        result.failed += left
