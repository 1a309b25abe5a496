# SPDX-License-Identifier: BSD-3-Clause
"""Looks at processes by their pid. Any of them may end during the look, which is no error. Tests
read /proc through these functions; pvmtest.Machine finds the pids."""
import contextlib
import glob
import os
import pathlib
import re
import select
import signal
import threading
import time

from waiting import STEP_LIMIT_S, Failure, wait_until

EXEC_LOOKS = 200
HAS_CHILDREN_FILES = os.path.exists("/proc/thread-self/children")


def snapshot():
    """(pid, a number that tells it from a later holder of that pid) of all processes of this
    computer; none without /proc."""
    entries = os.scandir("/proc") if os.path.isdir("/proc") else []
    return {(int(entry.name), entry.inode()) for entry in entries if entry.name.isdigit()}


def pids():
    return {pid for pid, _ in snapshot()}


def environment(pid):
    """Empty for a zombie. Inside an exec it reads as empty too, so that is waited for."""
    for _ in range(EXEC_LOOKS):
        try:
            if entries := pathlib.Path(f"/proc/{pid}/environ").read_bytes():
                return entries
            fields = pathlib.Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()
        except OSError:
            break
        size, code, start, end = fields[20], fields[23], fields[47], fields[48]
        if size == b"0" or (code != b"0" and start == end):  # an exec notes the code last
            break
        time.sleep(0.01)
    return b""


def read_proc(pid, name):
    if name == "environ":
        return environment(pid)
    try:
        with open("/proc/%d/%s" % (pid, name), "rb", buffering=0) as file:
            return file.read()
    except OSError:
        return b""


def open_files(pid):
    """(name, os.stat_result) of what the process has open. It may close any of them meanwhile."""
    found = []
    for link in glob.glob("/proc/%d/fd/*" % pid):
        with contextlib.suppress(OSError):
            found.append((os.readlink(link), os.stat(link)))
    return found


def count_descriptors(pid):
    try:
        return len(os.listdir("/proc/%d/fd" % pid))
    except OSError:
        return 0


def stat_of(pid):
    """The fields of its stat from the state on; none if it has gone."""
    return read_proc(pid, "stat").rpartition(b")")[2].split()


def number_of(pid, field, name="status", base=10):
    """The number in the line "|field|: NUMBER" of that file of the process, or 0."""
    found = re.search(rb"(?m)^%s:\s*(\w+)" % field.encode(), read_proc(pid, name))
    return int(found[1], base) if found else 0


def is_alive(pid):
    """False for the dead and for those that only wait to be collected."""
    return stat_of(pid)[:1] not in ([], [b"Z"], [b"X"])


def can_run(pid):
    """False already while the kernel takes the process apart. PVM counts it as ended then."""
    exiting = 4  # PF_EXITING
    return any(not int(flags) & exiting for flags in stat_of(pid)[6:7])


def is_stopped(pid):
    return stat_of(pid)[:1] == [b"T"]


def is_asleep(pid):
    return stat_of(pid)[:1] == [b"S"]


def has_signal(pid, field, number):
    """Whether a mask of its status has the signal: SigCgt, SigIgn, ShdPnd and so on."""
    return bool(number_of(pid, field, base=16) >> (number - 1) & 1)


def parent_of(pid):
    return sum(map(int, stat_of(pid)[1:2]))


def cpu_ticks(pid):
    return sum(map(int, stat_of(pid)[11:13]))


def wakes(*pids):
    """How often their threads have gone to sleep by themselves, in all."""
    return sum(number_of(pid, "voluntary_ctxt_switches", "task/%d/status" % thread)
               for pid in pids for thread in threads_of(pid))


def words_of(pid):
    return [w.decode(errors="replace") for w in read_proc(pid, "cmdline").split(b"\0") if w]


def program_of(pid):
    return os.path.basename((words_of(pid) or [""])[0])


def executable_of(pid):
    return os.readlink("/proc/%d/exe" % pid)


def variables_of(pid):
    entries = os.fsdecode(environment(pid)).split("\0")
    return dict(entry.split("=", 1) for entry in entries if "=" in entry)


def threads_of(pid):
    try:
        return [int(name) for name in os.listdir("/proc/%d/task" % pid)]
    except OSError:
        return []


def children_of(pid):
    """One may be missed while another ends."""
    if not HAS_CHILDREN_FILES:
        return [other for other in sorted(pids()) if parent_of(other) == pid]
    return [int(word) for thread in threads_of(pid)
            for word in read_proc(pid, "task/%d/children" % thread).split()]


def descendants_of(pid, without=()):
    return [found for child in children_of(pid) if child not in without
            for found in [child, *descendants_of(child, without)]]


def own_bytes(pid):
    """Memory of the process itself, or 0: what it sees of the memory of tasks does not count."""
    return number_of(pid, "RssAnon") * 1024


def proportional_bytes(pid):
    """Its private memory, and its fraction of what it shares."""
    return number_of(pid, "Pss", "smaps_rollup") * 1024


class Peaks:
    """The most own memory that processes were seen to have; `with Peaks(pids) as peaks:`."""

    def __init__(self, pids):
        self.first = {pid: own_bytes(pid) for pid in pids}
        self.most = dict(self.first)
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self._watch)

    def _watch(self):
        while not self.ended.wait(0.02):
            for pid in self.most:
                self.most[pid] = max(self.most[pid], own_bytes(pid))

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *unused):
        self.ended.set()
        self.thread.join()

    def grown(self, pid):
        return self.most[pid] - self.first[pid]


def end_pid(pid, number=signal.SIGKILL):
    try:
        os.kill(pid, number)
    except ProcessLookupError:
        pass


def await_sleep(pids):
    """A process that spins counts no wake-ups, but it is never seen asleep."""
    for pid in pids:
        wait_until(lambda: is_asleep(pid), "%s sleeps" % words_of(pid))


def await_end(*pids, limit_s=STEP_LIMIT_S):
    """Waits until each is dead or only waits to be collected."""
    for pid in pids:
        what = "the end of %d, %s" % (pid, words_of(pid))
        try:
            handle = os.pidfd_open(pid)
        except (AttributeError, OSError):  # it has gone, or this system has no such call
            wait_until(lambda: not is_alive(pid), what, limit_s)
            continue
        try:
            ended = select.poll()
            ended.register(handle, select.POLLIN)
            if not ended.poll(limit_s * 1000):
                raise Failure("not within %g s: %s" % (limit_s, what))
        finally:
            os.close(handle)
