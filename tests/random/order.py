# SPDX-License-Identifier: BSD-3-Clause
"""Draws programs whose tasks receive from any sender, and judges by vector clocks that no message
overtakes one that was sent before it. See README.md."""
import collections
import functools
import pathlib
import random
from typing import NamedTuple

import pvmtest
import sides
import thresholds

SEEDS = pvmtest.seeds(4, 4, 40)
SHARE = pvmtest.setting("SHARE", pvmtest.size(4, 1))  # so many seeds share the scales
BYTES_MAX = pvmtest.size(2 << 20, 1 << 30)  # of a message

# As in order.c.
(SEND, PSEND, MCAST, RECV, TRECV, NRECV, PROBE, POLL_ONCE, TAKEN, FINISH, PRECV, BARRIER, ASK,
 SLEEP, POST, WAIT, MEET, LOOK, LINK, STAND, HANDLE) = range(21)
(FLAG, NOTHING, BY_BARRIER, BY_LATE_BARRIER, BY_REDUCE, BY_JOIN, BY_LEAVE, BY_BOX, BY_EXIT,
 CUE) = range(10)
NO_MEMORY_SHARED, DONT_ROUTE, HANDLER, MATCHER, IN_GROUP, ENDS_EARLY = 1, 2, 4, 8, 16, 32
WRONG_BODY, NOT_FOUND = -1, -2
WORD_BYTES = 4

ANY = -1
OTHER_RECEIVES = [TRECV, NRECV, PROBE, PRECV]
OPEN_TAGS, NAMED_TAG = (1, 2), 3  # the first are received from any sender
SUBJECTS = "message", "multicast", "queue"
SCENES = 24
BYTES_PER_PROGRAM = 4 << 20  # beyond it, or one message, bodies have one word
BURSTS_PER_PROGRAM = 3
TURN_US = 5000  # pvm_recv(3) promises the order of arrivals that are a millisecond apart
EXIT_US = 100_000  # pvm_exit() hands its messages to the daemons after half of this


class Step(NamedTuple):
    task: int
    kind: int
    peer: int = 0
    tag: int = 0
    amount: int = 0


class Scale(NamedTuple):
    """The sizes at which a drawn program runs."""
    bytes: int = WORD_BYTES
    messages: int = 1
    requests: int = 0
    barriers: int = 1


def scales(bytes_max):
    """Both sides of each threshold, one at a time."""
    for unit in Scale._fields:
        limits = thresholds.values(unit, *SUBJECTS, "barrier")
        for size in thresholds.both_sides(limits, WORD_BYTES if unit == "bytes" else 1):
            if size <= bytes_max:
                yield Scale(**{unit: size})


class Program:
    """Steps in an order in which they could happen. A receive may get another message than in that
    order, but always one of the same class, so that no run can hang."""

    def __init__(self, seed, scale, hosts, manners):
        self.rng, self.scale = random.Random(seed), scale
        self.hosts, self.manners = hosts, manners
        self.tasks = range(len(hosts))
        self.steps = []
        self.takes_any_tag = set()
        self.owed = [[] for _ in self.tasks]  # the receives that each has yet to make
        self.bytes_left = max(BYTES_PER_PROGRAM, scale.bytes)

    def send(self, task, peers, tag, is_sized=False):
        """|peers| is a task, or a list for a multicast."""
        receivers = peers if isinstance(peers, list) else [peers]
        size = self.scale.bytes if is_sized and self.bytes_left >= self.scale.bytes else WORD_BYTES
        self.bytes_left -= size * len(receivers)
        if isinstance(peers, list):
            self.steps.append(Step(task, MCAST, sum(1 << peer for peer in peers), tag, size))
        else:
            self.steps.append(Step(task, (SEND, PSEND)[len(self.steps) % 2], peers, tag, size))
        for peer in receivers:
            source = task if tag == NAMED_TAG else ANY
            self.owed[peer].append((ANY, ANY) if peer in self.takes_any_tag else (source, tag))

    def receive_all(self, task, kind=RECV):
        self.steps += [Step(task, kind, *wanted) for wanted in self.owed[task]]
        self.owed[task] = []

    def receive_last(self, task, kind=RECV):
        self.steps.append(Step(task, kind, *self.owed[task].pop()))

    def is_ordered_through(self, task, receiver):
        """Does a chain of messages through |task| keep its order at |receiver|?"""
        return True

    def text(self):
        rows = [(len(self.tasks), len(self.steps)), *zip(self.hosts, self.manners), *self.steps]
        return "".join(" ".join(map(str, row)) + "\n" for row in rows)


class Talk(Program):
    """Chains of replies, multicasts, bursts and barriers on one host."""

    def __init__(self, seed, scale):
        rng = random.Random(f"tasks {seed}")
        usual = [0] * 5 + [NO_MEMORY_SHARED, HANDLER, MATCHER] if seed % 2 else [0]
        manners = [IN_GROUP | rng.choice(usual) for _ in range(rng.randint(4, 6))]
        super().__init__(seed, scale, [0] * len(manners), manners)
        self.takes_any_tag = {task for task in self.tasks if rng.random() < 0.3}
        self.bursts_left = BURSTS_PER_PROGRAM
        self.steps += [Step(task, ASK) for task in self.tasks[::2] for _ in range(scale.requests)]
        for _ in range(scale.barriers - 1):
            self.meet()
        for _ in range(SCENES):
            self.rng.choice([self.chain] * 3 + [self.pivots] * 2 + [self.send_and_meet])()
        for task in self.tasks:
            self.receive_all(task)

    def draw_receive(self):
        return self.rng.choice([RECV] * 4 + OTHER_RECEIVES)

    def meet(self):
        self.steps += [Step(task, BARRIER) for task in self.tasks]

    def send_first(self, sender, receiver, tag):
        """The messages that must not be overtaken."""
        count = self.scale.messages if self.bursts_left > 0 else 1
        self.bursts_left -= 1
        for _ in range(count - 1):
            self.send(sender, receiver, tag)
        self.send(sender, receiver, tag, is_sized=True)

    def end_scene(self, receiver):
        """The receiver waits for the messages, comes late, or lets them lie."""
        pace, kind = self.rng.randrange(3), self.draw_receive()
        if pace == 1:
            self.steps.append(Step(receiver, SLEEP, amount=1000))
        if pace != 2:
            self.receive_all(receiver, kind)

    def chain(self):
        """The first task sends to the last, which may be itself, and then to it by the others."""
        path = self.rng.sample(self.tasks, self.rng.randint(3, 4))
        tag = self.rng.choice(OPEN_TAGS)
        if self.rng.random() < 0.15:
            path[-1] = path[0]
        self.send_first(path[0], path[-1], tag)
        for sender, peer in zip(path, path[1:-1]):
            self.send(sender, peer, self.rng.choice((tag, NAMED_TAG)))
            self.receive_last(peer, self.draw_receive())
        self.send(path[-2], path[-1], tag)
        self.end_scene(path[-1])

    def pivots(self):
        """Tasks take turns to multicast, each when it has the message before."""
        members = self.rng.sample(self.tasks, self.rng.randint(3, len(self.tasks)))
        tag = self.rng.choice(OPEN_TAGS)
        for turn in range(self.rng.randint(2, 8)):
            sender = members[turn % len(members)]
            others = [task for task in members if task != sender]
            self.send(sender, others, tag, is_sized=turn % 2 == 0)
            for task in others:
                self.receive_all(task)

    def send_and_meet(self):
        early, late, receiver = self.rng.sample(self.tasks, 3)
        tag = self.rng.choice(OPEN_TAGS)
        self.send_first(early, receiver, tag)
        self.meet()
        self.send(late, receiver, tag)
        self.end_scene(receiver)


class Reports(Program):
    """Tasks of several hosts report in turns to task 0, which makes no call meanwhile. A turn ends
    when a second message has reached task 1 on the same host, by the daemons. The workers end
    before task 0 takes their last reports."""

    def __init__(self, seed, scale):
        rng = random.Random(f"tasks {seed}")
        manners = [0, DONT_ROUTE, 0, 0, DONT_ROUTE, *rng.choices([0, NO_MEMORY_SHARED], k=2)]
        manners[2:] = [manner | ENDS_EARLY for manner in manners[2:]]
        super().__init__(seed, scale, [0, 0, 1, 2, 1, 0, 2], manners)
        workers = self.tasks[2:]
        # Routes are open at once in a program that varies the bytes; else they open on the way.
        often = thresholds.value("OFTEN_MESSAGES")
        earlier = scale.messages - 4 if scale.messages > 1 else 3 * often
        for worker in [*workers] * earlier:
            for sender, peer in (0, worker), (worker, 0):
                self.send(sender, peer, NAMED_TAG)
                self.receive_last(peer)
        for pause_us in 0, 0, EXIT_US:
            self.take_turns(self.rng.choices(workers, k=8), pause_us)

    def hand_over(self, task, following):
        flag = len(self.steps)
        self.steps += [Step(task, POST, flag), Step(following, WAIT, flag)]

    def take_turns(self, workers, pause_us):
        for before, worker in zip([0] + [1] * len(workers), workers):
            self.hand_over(before, worker)
            self.send(worker, 0, OPEN_TAGS[0], is_sized=True)
            self.send(worker, 1, NAMED_TAG, is_sized=True)
            self.receive_last(1)
            self.steps.append(Step(1, SLEEP, amount=TURN_US))
        self.steps.append(Step(1, SLEEP, amount=pause_us))
        self.hand_over(1, 0)
        self.receive_all(0, self.rng.choice([RECV, TRECV, NRECV, PRECV]))


# ---- the judge ----

def clocks_of_sends(program, logs, relays):
    """{step: its vector clock} in the run that has left these |logs|. Only the tasks |relays| pass
    on what has happened before the messages that they receive."""
    todo = [collections.deque() for _ in program.tasks]
    for number, step in enumerate(program.steps):
        todo[step.task].append(number)
    received = [collections.deque(log) for log in logs]
    now = [(0,) * len(todo) for _ in todo]
    clocks = {}  # also of the steps that post a flag

    def advance(task):
        number = todo[task][0]
        step, cause = program.steps[number], None
        if RECV <= step.kind <= PRECV or (step.kind == WAIT and step.tag != CUE):
            cause = step.peer if step.kind == WAIT else received[task][0]
        if step.kind == BARRIER or (cause is not None and cause not in clocks):
            return False
        if RECV <= step.kind <= PRECV:
            received[task].popleft()
        known = clocks.get(cause, now[task]) if task in relays else now[task]
        clock = list(map(max, now[task], known))
        clock[task] += 1
        now[task] = clocks[todo[task].popleft()] = tuple(clock)
        return True

    while any(todo):
        moved = False
        for task in program.tasks:
            while todo[task] and advance(task):
                moved = True
        if not moved:
            assert all(steps and program.steps[steps[0]].kind == BARRIER for steps in todo), \
                "a message was received before it was sent"
            now[:] = [tuple(map(max, *now))] * len(now)
            for steps in todo:
                steps.popleft()
    return clocks


def is_for(step, task):
    return bool(step.peer >> task & 1) if step.kind == MCAST else step.peer == task


def judge(program, logs):
    """Fails unless each task has received all its messages whole, once, and in causal order."""
    steps = program.steps
    for task in program.tasks:
        sent = [n for n, step in enumerate(steps) if step.kind <= MCAST and is_for(step, task)]
        assert NOT_FOUND not in logs[task], f"a poll of task {task} has missed an older message"
        assert sorted(logs[task]) == sent, f"task {task} has not got each message whole and once"
    clocks_through = functools.cache(functools.partial(clocks_of_sends, program, logs))
    for task in program.tasks:
        clocks = clocks_through(frozenset(other for other in program.tasks
                                          if program.is_ordered_through(other, task)))
        waiting = collections.defaultdict(collections.deque)  # by sender and tag, oldest first
        for number in sorted(logs[task]):
            waiting[steps[number].task, steps[number].tag].append(number)
        receives = [step for step in steps if step.task == task and RECV <= step.kind <= PRECV]
        for receive, taken in zip(receives, logs[task]):
            for (sender, tag), numbers in waiting.items():
                matches = numbers and receive.peer in (ANY, sender) and receive.tag in (ANY, tag)
                if matches and numbers[0] != taken:
                    assert clocks[numbers[0]][sender] > clocks[taken][sender], (
                        f"task {task} took step {taken} of task {steps[taken].task} before "
                        f"step {numbers[0]} of task {sender}, which happened before it")
            waiting[steps[taken].task, steps[taken].tag].remove(taken)


# ---- running ----

def cases_of(all_scales, share):
    """Each seed at all scales. With a |share| of n, a seed has every nth of them."""
    return [(seed, scale) for seed in SEEDS for scale in all_scales[seed % share::share]]


def play(side, kind, cases, wrap=(), **options):
    """Runs the program of each seed and scale in |cases|, with new tasks and so with new routes."""
    side.build([*sides.HELPERS, pathlib.Path(__file__).with_suffix(".c")])
    # With a high limit each spawn of the original costs many times as much.
    with sides.Harness(side, wrap=[*wrap, "prlimit", "--nofile=1024"], **options) as vm:
        vm.prove_library()
        vm.start_groups()
        for number, (seed, scale) in enumerate(cases):
            print(f"seed {seed}, {scale}")
            program, script = kind(seed, scale), vm.tmp / f"script{number}"
            script.write_text(program.text())
            outcome = vm.call(["order", str(script)], pvmtest.STEP_LIMIT_S)
            assert outcome.status == 0, outcome.stderr
            judge(program, [[*map(int, line.split())] for line in outcome.stdout.splitlines()])
