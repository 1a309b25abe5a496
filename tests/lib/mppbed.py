# SPDX-License-Identifier: BSD-3-Clause
"""A virtual machine with compute nodes, and a task that the test controls (system/nodes/node.c).

The nodes are `local`, or `far`: three scripts act as a scheduler, log their calls, and start tasks
that connect through the node listener."""
import os

import pvmtest

ALLOC = ('f() { echo "allocate $*" >> "$PVM_TMP/trace"; [ ! -e "$PVM_TMP/busy" ] || '
         '{ echo "others have them" >&2; return 1; }; echo "job$$"; '
         'i=0; if [ $# -gt 1 ]; then shift; for n; do echo "$n"; done; '
         'else while [ $i -lt $1 ]; do echo "c$i"; i=$((i+1)); done; fi; }; f')
LOAD = 'f() { echo "load $2" >> "$PVM_TMP/trace"; shift 2; exec "$@"; }; f'
FREE = 'f() { echo "free" >> "$PVM_TMP/trace"; }; f'
OUT_OF_RES = "-27"


class Leader:
    """A task on the service node; each order is a line, and so is its answer."""

    def __init__(self, machine, **more):
        self.process = machine.popen([machine.build.helpers / "node"],
                                     stdin=pvmtest.subprocess.PIPE, **more)
        self.lines = pvmtest.Lines(self.process)

    def order(self, *words):
        """The answer is the next of |lines|."""
        self.process.stdin.write((" ".join(str(w) for w in words) + "\n").encode())
        self.process.stdin.flush()

    def ask(self, *words, limit_s=pvmtest.STEP_LIMIT_S):
        self.order(*words)
        return self.lines.next(limit_s)

    def spawn(self, count, *how):
        """Tids as text and error codes, in the order of the call."""
        return self.ask("spawn", count, *how).split()[1:]

    def who(self, tid):
        """A worker's report about itself, as a dictionary."""
        words = self.ask("who", tid).split()
        return dict(zip(["tid"] + words[1::2], [words[0]] + words[2::2]))

    def end(self, tids):
        """Lets workers go, and waits until each is known to be gone."""
        for tid in tids:
            self.ask("watch", tid)
        self.ask("leave", *tids)
        return sorted(self.ask("ended") for _ in tids)


def for_libfabric(*libraries):
    """Variables that preload |libraries|. In a check, but not in a benchmark, they also let
    libfabric start with less work."""
    own = pvmtest.Build().helpers / "libno_kallsyms.so"
    spares = "PVM_TEST_CACHE" in os.environ and own.exists()
    paths = [*os.environ.get("LD_PRELOAD", "").split(), *[own] * spares, *libraries]
    return {"LD_PRELOAD": " ".join(map(str, paths))}


def environment(kind, **settings):
    """The daemon's environment for such nodes; |settings| become PVM_POLICY and so on."""
    variables = {"PVM_" + name.upper(): str(value) for name, value in settings.items()}
    variables["PVM_POOL"] = "command" if kind == "far" else kind
    if kind == "far":
        variables.update(PVM_ALLOC=ALLOC, PVM_LOAD=LOAD, PVM_FREE=FREE)
        variables.update({} if settings.get("fabric") == "off" else for_libfabric())
    return variables


class Multiprocessor(pvmtest.Machine):
    """|kind| is "local" or "far"."""

    def __init__(self, build, kind="local", arguments=(), **settings):
        super().__init__(build, environment(kind, **settings), prefix="pvmn-")
        self.arguments = arguments

    def __enter__(self):
        self.start(*self.arguments)
        self.leader = Leader(self)
        return self

    def trace(self, word):
        """The scheduler's calls that begin with |word|."""
        path = self.tmp / "trace"
        lines = path.read_text().splitlines() if path.exists() else []
        return [line for line in lines if line.startswith(word)]


def node_of(tid):
    """The node field of a tid, without how often its place was used (nodes < 2**bits)."""
    return int(tid[1:], 16) & 0x3fff


def place_of(tid):
    return int(tid[1:], 16) >> 14 & 7


def is_on_node(tid):
    return bool(int(tid[1:], 16) & 0x20000)
