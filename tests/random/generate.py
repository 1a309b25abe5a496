# SPDX-License-Identifier: BSD-3-Clause
"""Writes a PVM program from a seed.

A program is a list of scenes, and a scene a list of steps: one call of calls.def by one task. Steps
run one after the other, except those that must overlap, as in a barrier. When a scene ends, no
message is on its way and no task waits. So there is one right outcome, and any scene can be left
out. "Known:" marks where a difference is avoided that pvm-differences(7) names.
"""
import collections
import pathlib
import random
import re

CALLS = dict(re.findall(r"^CALL\((\w+), \w+, (.*)\)$",
                        pathlib.Path(__file__).with_name("calls.def").read_text(), re.M))
ROWS = {name: row for row, name in enumerate(CALLS)}
CALLS_PER_TASK = 20  # without those that only keep the schedule
Step = collections.namedtuple("Step", "task call arguments overlaps", defaults=((), False))

# Arguments as actor.c reads them. A value that is repeated is chosen more often.
ANY, NOBODY, ZERO = -1, 5, 6
SBUF, RBUF = 2, 3
BYTE, INT, FLOAT, DOUBLE, IN_PLACE, CANCEL = 1, 3, 4, 6, 2, 256
BUFFERS = (0, 0, 1, SBUF, SBUF, RBUF, RBUF, RBUF, 4, 5, 6)
ENCODINGS = (0, 0, 0, 0, 1, 1, 1, 3, -1)
TYPES = range(1, 12)
ANY_TYPES = (*TYPES, 0, 12)
SEEDS = range(11)
TAGS = (0, 1, 1, 1, 2, 2, 2, 3)
SEND_TAGS = TAGS * 2 + (-1, 1 << 30)
RECEIVE_TAGS = TAGS + (ANY,) * 8 + (-2,)
CONTEXTS = (0, 0, 0, 1, 1, 2, 7)
NAMES = (0,) * 8 + (1, 1, -1)
INDICES = (0, 0, 0, 0, 1, 2, -1)
PUT_FLAGS = (*range(8), 0, 2, 1 << 10, 2 << 10 | 2, 2 << 10 | 4)
# Known: PvmRouteDirect waits for the receiver; fragment sizes that are no multiple of 8.
OPTIONS = {0: (0,), 1: (0, 1, 2, 4), 3: (0, 1, 1, 7), 4: (0, 5), 5: (0, 5), 6: (0, 5), 7: (0, 5),
           8: (0, 64, -1), 9: range(5), 10: (0, 51, 4096, 8192, 1 << 20, 1 << 21), 13: (0, 5),
           15: (0, 5), 16: (0, 64), 17: range(5), 18: (0, 1, 2), 19: (1,), 20: (1,), 21: (0, 5),
           22: (0, 5), 23: (0,), 24: (0,), 26: (0,)}


class Writer:
    """Each method that SCENES names writes one scene, in which |task| acts first."""

    def __init__(self, seed):
        self.random = random.Random(seed).random  # the one method that all Pythons keep the same
        self.total = self.pick((2, 2, 2, 2, 3, 3, 3, 4, 5))
        self.born, self.alive = 1, [0]
        self.targets = (*range(self.total),) * 5 + (NOBODY, ZERO, ANY)
        self.sources = self.targets + (ANY,) * 30
        self.scenes, self.calls = [], 0

    def pick(self, values):
        return values if isinstance(values, int) else values[int(self.random() * len(values))]

    def call(self, task, name, *choices, overlaps=False):
        arguments = tuple(map(self.pick, choices))
        self.scenes[-1].append(Step(task, name, arguments, overlaps))
        self.calls += name != "handled"
        return arguments

    def one_of(self, task, *calls):
        self.call(task, *self.pick(calls))

    def settle(self, sender, receivers=()):
        tasks = [sender] + [task for task in self.alive if task in receivers and task != sender]
        self.scenes[-1] += [Step(task, "settle") for task in tasks]

    def other(self, task):
        return self.pick([other for other in self.alive if other != task])

    def private(self):
        """A tag or a name that no other scene has."""
        return 100 + len(self.scenes)

    def same_context(self, *tasks):
        context = self.pick(CONTEXTS)
        for task in tasks:
            self.call(task, "setcontext", context)
        return context

    def write(self):
        # Each program leaves out some kinds of scenes, so that the others meet more often.
        share = self.pick((0.15, 0.3, 0.6))
        kinds = [kind for kind, weight in SCENES.items()
                 if kind in ("send", "receive") or self.random() < share
                 for _ in range(weight)]
        task = 0
        while self.calls < CALLS_PER_TASK * self.total or self.born < self.total:
            if task not in self.alive or self.random() < 0.4:
                task = self.pick(self.alive)
            spawns = self.born < self.total and self.random() < 0.5
            kind = "spawn" if spawns else self.pick(kinds)
            if len(self.alive) > 1 or kind not in NEED_TWO:
                self.scenes.append([])
                getattr(self, kind)(task)
        return self.scenes

    def buffers(self, task):
        self.one_of(task, ("initsend", ENCODINGS), ("mkbuf", (0, 1), ENCODINGS),
                    ("freebuf", BUFFERS), ("setsbuf", BUFFERS), ("setrbuf", BUFFERS),
                    ("bufinfo", BUFFERS), ("getminfo", BUFFERS),
                    ("setminfo", BUFFERS, TAGS, (0, 9)))

    def pack(self, task):
        kind = self.pick(TYPES)
        # Known: the padding behind bytes, which an unpacking of another type would show.
        counts = (0, 4, 8, -1) if kind == BYTE else (0, 1, 1, 2, 3, 9, -1)
        self.call(task, "pack", kind, counts, (1, 1, 1, 2, 0), SEEDS)

    def unpack(self, task):
        self.call(task, "unpack", TYPES, (0, 1, 1, 1, 2, 3, -1), (1, 1, 1, 2, 0))

    def fill(self, task):
        if self.random() < 0.7:
            self.call(task, "initsend", (0, 1))
            self.pack(task)

    def send(self, task):
        way = self.pick(("send", "send", "mcast", "psend"))
        if way == "psend":
            to = self.call(task, way, self.targets, SEND_TAGS, ANY_TYPES, (0, 1, 3, 8, -1), SEEDS)
        else:
            self.fill(task)
            more = (self.targets, self.targets, (3, 3, 3, 2, 1, 0, -1)) if way == "mcast" else ()
            to = self.call(task, way, self.targets, *more, SEND_TAGS)
        self.settle(task, to[:3 if way == "mcast" else 1])

    def receive(self, task):
        what = self.sources, RECEIVE_TAGS
        self.one_of(task, ("nrecv", *what), ("probe", *what), ("recv_if_there", *what),
                    ("trecv", *what, 0, 0), ("precv_if_there", *what, ANY_TYPES, (0, 1, 4, 40)))
        if self.random() < 0.3:
            self.unpack(task)

    def poll(self, task):
        """Polls meet messages that have come, but that no call has looked at."""
        sender = self.other(task)
        for _ in range(self.pick((2, 3, 4))):
            self.call(sender, "psend", task, TAGS, INT, (1, 2, 3), SEEDS)
        self.settle(sender)
        self.settle(sender)  # a daemon may answer before it writes to the receiver
        for _ in range(self.pick((2, 3, 5))):
            self.call(task, self.pick(("nrecv", "nrecv", "probe", "trecv", "recv_if_there")),
                      (ANY, sender), TAGS)
            self.call(task, "handled")
        self.settle(task)

    def changes(self, task):
        """Handlers and the matcher change between messages that no call has looked at."""
        sender, mark = self.other(task), self.private()
        context = self.same_context(task, sender)
        tags = [self.pick((*TAGS, mark, mark, mark)) for _ in range(self.pick((3, 5, 8)))]
        for tag in tags:
            self.call(sender, "psend", task, tag, INT, (1, 2, 3), SEEDS)
        self.settle(sender)
        self.settle(sender)
        self.call(task, "recvf", (0, 0, 1))
        # While a message with |mark| is left, only a receive that waits for one can take it.
        for left in reversed(range(tags.count(mark) + 1)):
            # Known: a handler for all contexts takes the answers of the original's group server.
            add = "addmhf", (ANY, sender), TAGS, context, range(4)
            poll = (ANY, sender), TAGS if left else RECEIVE_TAGS
            for _ in range(self.pick((1, 2, 4))):
                self.one_of(task, add, add, add, ("delmhf", (9, 9, 10, 11)),
                            ("recvf", range(2 if left else 6)), ("nrecv", *poll), ("probe", *poll),
                            ("trecv", *poll, 0, 0))
                self.call(task, "handled")
            if left:
                what = (ANY, sender), mark
                self.one_of(task, ("recv", *what), ("trecv", *what, 100), ("precv", *what, INT, 3))
                self.call(task, "handled")
        self.settle(task)

    def piece(self, task, encoding):
        """Packs something, and returns the call that unpacks it."""
        way = "pack" if encoding == IN_PLACE else self.pick(("pack", "pack", "pkstr", "packf"))
        if way == "pkstr":
            return "upkstr", *self.call(task, way, (0, 1, 3, 4, 127, 5000))
        if way == "packf":
            return "unpackf", self.call(task, way, SEEDS, (0, 1, 5), (1, 2))[1]
        kind, count, *_ = self.call(task, way, TYPES, (0, 1, 2, 3, 5, 31, 33, 129, 1021, 4099),
                                    1 if encoding == IN_PLACE else (1, 1, 2), SEEDS)
        return "unpack", kind, count, (1, 1, 2)

    def transfer(self, task):
        """A message of any size goes to a task that waits for it, and is unpacked as packed."""
        to, tag = self.other(task), self.private()
        self.same_context(task, to)
        encoding, = self.call(task, "initsend", (0, 1, IN_PLACE))
        unpacking = [self.piece(task, encoding) for _ in range(self.pick((1, 2, 3)))]
        # Known: a packed message is longer in the original when it is empty or long.
        is_short = all(max(step.arguments) < 50 for step in self.scenes[-1])
        if encoding != IN_PLACE and is_short and self.random() < 0.5:
            self.call(task, "pkstr", 3)
            self.call(task, "setsbuf", 4)
            self.call(task, "initsend", (0, 1))
            self.call(task, "pkmesg", 0)
            self.call(task, "freebuf", 0)
            unpacking[:0] = ("upkmesg", 0), ("freebuf", RBUF), ("setrbuf", 0)
        by_tag, = self.call(to, "recvf", (0, 0, 1))
        source = self.targets if by_tag else (ANY, task)
        self.call(to, *self.pick((("recv", source, tag), ("trecv", source, tag, 100))),
                  overlaps=True)
        self.call(task, "send", to, tag)
        self.call(task, "freebuf", SBUF)
        for call in *unpacking, ("freebuf", RBUF):
            self.call(to, *call)

    def transfer_array(self, task):
        to, tag, counts = self.other(task), self.private(), (0, 1, 7, 300, 5000)
        self.same_context(task, to)
        self.call(to, "recvf", (0, 0, 1))
        self.call(to, "precv", (ANY, task), tag, TYPES, counts, overlaps=True)
        self.call(task, "psend", to, tag, TYPES, counts, SEEDS)
        self.settle(to)

    def matcher(self, task):
        self.call(task, "recvf", range(6))

    def handlers(self, task):
        add = "addmhf", self.sources, TAGS, CONTEXTS, (0, 1)
        self.one_of(task, add, add, ("delmhf", (9, 9, 10, 11, 500, -1)))

    def contexts(self, task):
        self.one_of(task, ("newcontext", (0, 1)), ("freecontext", CONTEXTS),
                    ("setcontext", CONTEXTS + (ANY,)), ("getcontext",))

    def options(self, task):
        option = self.pick(tuple(OPTIONS))
        self.one_of(task, ("setopt", option, OPTIONS[option]), ("getopt", range(27)))

    def groups(self, task):
        self.one_of(task, *[("joingroup", NAMES)] * 4, ("lvgroup", NAMES), ("gsize", NAMES),
                    ("getinst", NAMES, self.targets), ("gettid", NAMES, INDICES),
                    ("barrier", NAMES, 1))

    def broadcast(self, task):
        self.fill(task)
        self.call(task, "bcast", NAMES, SEND_TAGS)
        self.settle(task, self.alive)

    def collective(self, task):
        """Calls in one or two groups, which share |task| and the tag. Members may leave between."""
        groups = {self.private() + 1000 * number:
                  [task] + [other for other in self.alive if other != task and self.random() < 0.7]
                  for number in range(self.pick((1, 2, 2)))}
        self.same_context(*sorted(set().union(*groups.values())))
        for group, members in groups.items():
            for member in members:
                self.call(member, "joingroup", group)
        frozen = set()
        for _ in range(self.pick((1, 2, 4))):
            group, members = self.pick(tuple(groups.items()))
            size = len(members)
            data = (*range(2, 9), FLOAT, DOUBLE), (1, 1, 2, 40, 40, 0), range(size)
            name, *choices = self.pick((("barrier", (size, -1)), ("freezegroup", size),
                                        *[("reduce", *data, range(4))] * 2, ("gather", *data),
                                        ("scatter", *data)))
            arguments = [self.pick(choice) for choice in choices]
            for member in members:
                self.call(member, name, group, *arguments, overlaps=True)
            self.settle(task, members)
            if name == "freezegroup":
                frozen.add(group)
            elif size > 1 and group not in frozen and self.random() < 0.3:
                self.call(members.pop(), "lvgroup", group)

    def mailboxes(self, task):
        if self.random() < 0.3:
            self.fill(task)
            self.call(task, "putinfo", NAMES, (SBUF, SBUF, SBUF, RBUF, 0), PUT_FLAGS)
            return
        # Known: pvm_lookup of a message without a number. So those calls have a name of their own.
        self.one_of(task, *[("recvinfo", NAMES, INDICES, (0, 0, 8, 16, 24))] * 2,
                    ("delinfo", NAMES, INDICES), ("getmboxinfo", (-2, -2, 0)),
                    ("insert", 2, INDICES, SEEDS), ("lookup", 2, INDICES), ("delete", 2, INDICES))

    def mailbox_wait(self, task):
        reader = self.other(task)
        self.call(reader, "recvinfo", self.private(), 0, (32, 40, 48), overlaps=True)
        self.call(task, "initsend", (0, 1))
        self.pack(task)
        self.call(task, "putinfo", self.private(), SBUF, range(4, 8))
        self.unpack(reader)

    def notify(self, task):
        kind, tag = self.pick((1, 1, 1, 1, 2, 2, 3, 0)), self.pick(SEND_TAGS)
        # Known: the notice for a host that never existed may come after later ones.
        targets = self.targets[:-1] if kind == 2 else self.targets
        for what in self.pick(((kind,), (kind,), (kind, kind | CANCEL), (kind | CANCEL,))):
            self.call(task, "notify", what, tag, (1, 1, 2, 2, 2, 0, -1), targets, targets)
            self.settle(task)

    def ask(self, task):
        self.one_of(task, ("pstat", self.targets), ("parent",), ("tasks", range(NOBODY + 1)),
                    ("sendsig", self.targets, 0), ("kill", (NOBODY, ZERO, ANY)),
                    ("spawn_absent", (0, 1, 2, 33), (1, 2, 0, -1)))

    def spawn(self, task):
        if self.random() < 0.3:  # else stage.c starts it, which is cheaper
            self.call(task, "spawn", self.born, (0, 0, 1, 64))
            # In the original a spawned task gets a hidden message, which would use up a poll.
            self.settle(task)
        self.settle(self.born)
        self.call(self.born, "mytid")
        self.alive.append(self.born)
        self.born += 1

    def end(self, task):
        victim = self.other(task)
        self.alive.remove(victim)
        self.call(*self.pick(((task, "kill", victim), (victim, "exit"))))
        self.call(task, "await_end", victim)
        self.settle(task, self.alive)


SCENES = {"send": 8, "receive": 12, "buffers": 12, "pack": 3, "unpack": 4, "poll": 2, "transfer": 2,
          "transfer_array": 1, "matcher": 3, "handlers": 4, "contexts": 5, "options": 5,
          "groups": 12, "broadcast": 2, "collective": 2, "mailboxes": 14, "mailbox_wait": 1,
          "notify": 5, "ask": 3, "end": 2, "changes": 3}
NEED_TWO = {"poll", "changes", "transfer", "transfer_array", "mailbox_wait", "end"}


def scenes_of(seed):
    return Writer(seed).write()


def steps_of(scenes):
    """The steps of the scenes whose tasks exist. At the end all list their messages and leave."""
    steps, alive = [], {0}
    for scene in scenes:
        cast = alive | {scene[-1].task} if scene[-1].call == "mytid" else alive
        if all(step.task in cast or step.call == "settle" for step in scene):
            steps += [step for step in scene if step.task in cast]
            alive = cast - {step.arguments[0] for step in scene if step.call == "await_end"}
    return steps + [Step(task, call) for call in ("drain", "exit") for task in sorted(alive)]


def padded(step):
    return (step.arguments + (0,) * 5)[:5]


def as_numbers(steps):
    """The steps as stage.c reads them."""
    return "".join("%d %d %d %d %d %d %d %d\n" % (s.task, s.overlaps, ROWS[s.call], *padded(s))
                   for s in steps)


def as_c(step):
    values = dict(zip("ABCDE", padded(step)))
    call = re.sub(r"\b[A-E]\b", lambda letter: str(values[letter[0]]), CALLS[step.call])
    return "task%d: %s;%s" % (step.task, call, " /* overlaps */" if step.overlaps else "")
