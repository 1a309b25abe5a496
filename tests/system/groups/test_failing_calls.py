# SPDX-License-Identifier: BSD-3-Clause
"""One call of the C library fails, in a member or in a daemon. Each run of failing_members.c must
end with the right result or an error; none may hang, crash, lose a message or give a wrong value.

Runs without a failure record the sites: the calls with their innermost callers. A point is one call
of a site, in one process of one scene, with one errno. `make night` draws a point for each site and
errno, and the checks a sample of these.

PVM_TEST_SAMPLE=0 tries each site once, PVM_TEST_EACH=0 then every call, and PVM_TEST_SEED draws
others."""
import collections
import contextlib
import ctypes
import errno
import mmap
import os
import random
import re
import select
import shutil
import signal
import subprocess
import time
from types import SimpleNamespace as Stub

import pytest

import pvmtest
from planting import planted

pytestmark = [pytest.mark.newer, pytest.mark.generic, pytest.mark.seconds(15)]

SAMPLE, EACH = pvmtest.setting("SAMPLE", pvmtest.size(15, 300, 0)), pvmtest.setting("EACH", 1)
DEPTH = 3  # the callers that tell sites apart
SCENES = ("near", "far", "direct", "spawn", "root", "root-frozen", "all", "all-frozen")
MEMBERS, ROLES, FRAMES, SITES, NAME_BYTES = 4, 6, 24, 8192, 24  # failing.h
OFF, RECORD, FAIL = range(3)
OFFSET_BITS = 28
OBJECTS = ("bin/pvmd", "lib/libpvm3.so.3", "lib/libgpvm3.so.3", "lib/libpvm3seal.so")
NO_TASK = -31
SPARES = 3
# A failure below these functions has once led to a hang or a loss.
MENDED = re.compile("siblings|bufs_grow|export_add|tcp_hide|set_open|msg_arriving|read_LIST_host|"
                    "claim|adopt|hold_view|try_view")
STOPPED, MISSED = "a daemon stops and says why", "not reached"
GOOD = ("right", "error", STOPPED, MISSED)
ERRORS = {name: [getattr(errno, word) for word in words.split()] for names, words in {
    "malloc calloc realloc mmap64 mprotect madvise setsockopt": "ENOMEM",
    "memfd_create open64 fopen64 opendir dup pipe pipe2 eventfd timerfd_create": "EMFILE",
    "epoll_create1 socket socketpair SCM_RIGHTS": "EMFILE",
    "ftruncate64 fallocate64 epoll_ctl": "ENOSPC",
    "epoll_wait": "EINTR",
    "poll recv recvmsg recvmmsg": "ENOMEM EINTR",
    "send sendto sendmsg sendmmsg": "ENOBUFS EINTR",
    "bind listen": "EADDRINUSE",
    "connect": "ENOBUFS",
    "accept accept4": "EMFILE ECONNABORTED",
    "fork clone pthread_create": "EAGAIN"}.items() for name in names.split()}
# A run hangs if all its processes are asleep at so many looks. The product's pauses are shorter.
LOOK_S, LOOKS_ASLEEP = 0.1, 45

INT, NAME = ctypes.c_int32, ctypes.c_char * NAME_BYTES


class Site(ctypes.Structure):
    _fields_ = [("key", ctypes.c_uint64), ("frames", ctypes.c_uint32 * FRAMES), ("role", INT),
                ("calls", INT), ("function", NAME)]


class Role(ctypes.Structure):
    _fields_ = [("pid", INT), ("error", INT), ("is_wrong", INT), ("is_done", INT), ("call", NAME),
                ("failed", NAME)]


class Board(ctypes.Structure):
    _fields_ = [("mode", INT), ("error", INT), ("target", Site), ("roles", Role * ROLES),
                ("tids", INT * MEMBERS), ("depth", INT), ("run", INT),
                ("sites", Site * SITES)]


# One that |is_first| comes only in the first run of a daemon.
Point = collections.namedtuple("Point", "scene site nth error is_first")


class Stage(pvmtest.Machine):
    """Two hosts, and the process that forks the members."""

    def __enter__(self):
        path = self.tmp / "board"
        with open(path, "w+b") as file:
            file.truncate(ctypes.sizeof(Board))
            self.board = Board.from_buffer(mmap.mmap(file.fileno(), 0))
        self.board.depth = DEPTH
        pvmtest.give(path)
        preloaded = [self.build.helpers / "libfailing.so", *os.getenv("LD_PRELOAD", "").split()]
        self.env.update(FAILING_BOARD=str(path), LD_PRELOAD=" ".join(map(str, preloaded)),
                        PVM_SPIN_US="0", PVM_PATIENCE="1")
        self.start().add("local")
        daemons = self.daemons()
        self.hosts = sorted(daemons, key=lambda name: name != self.name)
        for role, name in zip(self.board.roles[MEMBERS:], self.hosts):
            role.pid = daemons[name]
        self.logs.follow()
        sockets = [self.host_folder(name) / "sock" for name in self.hosts]
        self.forker = self.popen([self.build.helpers / "failing_members", *sockets],
                                 stdin=subprocess.PIPE, stderr=subprocess.DEVNULL, bufsize=0)
        return self

    def members(self):
        return [role for role in self.board.roles[:MEMBERS] if role.pid]

    def await_members(self):
        """Their wait statuses, or None if they hang."""
        limit, asleep = time.monotonic() + pvmtest.STEP_LIMIT_S, 0
        while not select.select([self.forker.stdout], [], [], LOOK_S)[0]:
            pids = [role.pid for role in self.board.roles if role.pid]
            asleep += all(pvmtest.is_asleep(pid) or not pvmtest.is_alive(pid) for pid in pids)
            if asleep == LOOKS_ASLEEP or time.monotonic() > limit:
                return None
        return [int(word) for word in os.read(self.forker.stdout.fileno(), 4096).split()]

    def play(self, scene, mode):
        """Returns one of GOOD, or what must not happen."""
        for number in range(MEMBERS):
            self.board.roles[number] = Role()
            self.board.tids[number] = 0
        self.board.run += 1
        self.board.mode = mode
        self.forker.stdin.write(scene.encode() + b"\n")
        statuses = self.await_members()
        self.board.mode = OFF
        errors = {role.error for role in self.members()} - {0}
        if errors and statuses and scene == "spawn":  # the spawner may have left children
            self.board.run += 1  # one that starts from now on ends by itself
            for pid in self.spawned("failing_members"):
                pvmtest.end_pid(pid)
                pvmtest.await_end(pid)
        if any(role.is_wrong for role in self.members()):
            return "a wrong value"
        if statuses is None:
            return "a hang"
        if any(statuses):
            return "a member dies of %s" % signal.Signals(max(statuses) & 0x7f).name
        if errors and any("stopping with status" in line for line in self.logs.follow()):
            return STOPPED
        if errors == {NO_TASK}:
            return "a lost message"
        return "error" if errors else "right"

    def record(self, scene):
        ctypes.memset(self.board.sites, 0, ctypes.sizeof(self.board.sites))
        outcome = self.play(scene, RECORD)
        assert outcome == "right", f"{scene} without a failure: {self.describe(outcome)}"
        return {site.key: Site.from_buffer_copy(site) for site in self.board.sites if site.calls}

    def fail(self, point):
        """As play(). A daemon that has had a failure must also serve the next program."""
        self.board.target, self.board.error = point.site, point.error
        self.board.target.calls = point.nth
        outcome = self.play(point.scene, FAIL)
        if self.board.target.calls > 0:
            return MISSED if outcome == "right" else outcome + " without a failure"
        if point.site.role < MEMBERS or outcome not in ("right", "error"):
            return outcome
        later = self.play("ping", OFF)
        return {"right": outcome, STOPPED: STOPPED}.get(later, later + " in the next run")

    def describe(self, outcome):
        lines = [outcome]
        for number, role in enumerate(self.board.roles[:MEMBERS]):
            if role.pid:
                lines.append("member %d: %s%s" % (
                    number, "done" if role.is_done else "in " + role.call.decode(),
                    ", %d from %s" % (role.error, role.failed.decode()) if role.error else ""))
        return "\n".join(lines + pvmtest.logs.complaints(self.logs.follow())[-4:])


def find_points(build, draw):
    """Draws EACH points for each site and errno, or all. Each comes in a list with some
    to try instead, because the timing decides which calls a process makes."""
    classes = collections.defaultdict(list)
    for scene in SCENES:
        with Stage(build) as stage:
            first, later = stage.record(scene), stage.record(scene)
        for key, site in sorted({**first, **later}.items()):
            is_first = site.role >= MEMBERS and key not in later
            for error in ERRORS[site.function.decode()]:
                classes[site.function, error, tuple(site.frames)] += [
                    Point(scene, site, nth + 1, error, is_first) for nth in range(site.calls)]
    points = []
    for _, members in sorted(classes.items()):
        draw.shuffle(members)
        members.sort(key=lambda point: point.is_first)  # the others need no new machine
        spares = [point for point in members if point.nth == 1][:SPARES]
        points += [[point, *spares] for point in members[:EACH or None]]
    print(sum(map(len, classes.values())), "calls of", len(classes), "sites")
    return points


def name_frames(build, frames):
    """{frame: its function, after those inlined there}, as far as the build has symbols."""
    names = collections.defaultdict(list)
    for number, path in enumerate(OBJECTS, 1):
        own = [frame for frame in set(frames) if frame >> OFFSET_BITS == number]
        if own and shutil.which("addr2line"):
            offsets = ["%x" % (frame % (1 << OFFSET_BITS) - 1) for frame in own]
            text = subprocess.check_output(["addr2line", "-afise", build.stage / path, *offsets])
            for frame, lines in zip(own, re.split(r"(?m)^0x\w+\n", text.decode())[1:]):
                names[frame] = lines.splitlines()[::2]
    return names


def callers(names, site):
    return " < ".join(name for frame in site.frames for name in names[frame])


def draw_sample(build, points, draw):
    """Those of MENDED, and SAMPLE others, of which a daemon has few: it often stops."""
    of_members = [choices for choices in points if choices[0].site.role < MEMBERS]
    of_daemons = [choices for choices in points if choices[0].site.role >= MEMBERS]
    frames = [frame for choices in of_members for frame in choices[0].site.frames]
    names = name_frames(build, frames)
    sample = [choices for choices in of_members if MENDED.search(callers(names, choices[0].site))]
    for some, count in (of_members, SAMPLE), (of_daemons, SAMPLE // 5):
        sample += draw.sample(some, min(count, len(some)))
    return sample


def sweep(build, points):
    """Yields the outcome of each point. One that must not be comes with words about it."""
    with contextlib.ExitStack() as stack:
        outcome = None
        for choices in points:
            for point in choices:
                if outcome not in ("right", "error", MISSED) or point.is_first:
                    stack.close()
                    stage = stack.enter_context(Stage(build))
                outcome = stage.fail(point)
                if outcome != MISSED:
                    break
            site = stage.board.target
            who = f"member {site.role}" if site.role < MEMBERS else f"daemon {site.role - MEMBERS}"
            yield outcome if outcome in GOOD else (
                f"{point.scene}: {site.function.decode()} gives {errno.errorcode[point.error]} in "
                f"{who}, call {point.nth} of {callers(name_frames(build, site.frames), site)}\n"
                + stage.describe(outcome))


def need_failing_calls(build):
    if not (build.helpers / "libfailing.so").exists():
        pytest.skip("it needs Linux and the GNU C library")


def test_a_failed_notify_leaves_no_gap_in_the_messages_of_its_task(build):
    need_failing_calls(build)
    with Stage(build) as stage:
        sites = [site for site in stage.record("overtake").values() if site.role == MEMBERS + 1]
    names = name_frames(build, [frame for site in sites for frame in site.frames])
    sites = [site for site in sites if callers(names, site).startswith("watch_create")]
    if not sites:
        pytest.skip("it needs addr2line and the daemon's symbols")
    points = [[Point("overtake", site, nth + 1, errno.ENOMEM, False)]
              for site in sites for nth in range(site.calls)]
    assert set(sweep(build, points)) <= set(GOOD)


def test_each_run_ends_with_the_right_result_or_an_error(build):
    need_failing_calls(build)
    draw = random.Random(pvmtest.setting("SEED", 1))
    points = find_points(build, draw)
    if SAMPLE:
        points = draw_sample(build, points, draw)
    outcomes = collections.Counter(sweep(build, points))
    print(*(f"{count}: {outcome}" for outcome, count in outcomes.most_common()), sep="\n")
    assert outcomes.keys() <= set(GOOD)
    assert outcomes["right"] and outcomes[MISSED] < len(points) / 2


@planted(wrong_value={"is_wrong": 1}, hang={"statuses": None}, lost_message={"error": NO_TASK},
         crash={"statuses": [0, signal.SIGSEGV]})
def test_judge(change, is_right):
    role = Stub(error=change.get("error", 0), is_wrong=change.get("is_wrong", 0))
    stage = Stub(board=Board(), forker=Stub(stdin=Stub(write=id)), logs=Stub(follow=list),
                 members=lambda: [role], await_members=lambda: change.get("statuses", [0, 0]))
    assert (Stage.play(stage, "near", FAIL) in GOOD) == is_right
