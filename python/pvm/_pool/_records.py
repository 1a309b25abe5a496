# SPDX-License-Identifier: BSD-3-Clause
"""The records that a Pool keeps of its hosts and workers."""
import enum
import sys
from typing import TYPE_CHECKING

from .._api import _protocol as p
from .._worker._needs import Needs

if TYPE_CHECKING:
    from ._cluster import Cluster
    from ._mixed_pool import Special


class State(enum.IntEnum):
    """Of two reasons to wind a worker down, the later state counts."""

    STARTING = 1
    READY = 2
    PAUSED = 3  # gets nothing until it is idle, and then starts without a backlog
    OUTDATED = 4  # gets nothing from the queue; when it is idle, renew() decides
    RETIRING = 5  # gets nothing, and ends when it is idle
    ENDING = 6


class End(enum.Enum):
    """Why a worker has ended. Each value follows "new workers take over after"."""

    LOST = "the loss of a worker"
    ABORTED = "a call that was ended with its worker"
    MAX_TASKS = "max_tasks_per_child calls"
    NEW_CODE = "a change of the code"
    OTHER_NEEDS = "calls with other needs"
    GAVE_WAY = "others have given up their host or their resources"


class Host:
    def __init__(self, name: str, place: int) -> None:
        self.name, self.place = name, place
        self.is_present = self.is_leaving = self.is_resting = self.is_pausing = False
        self.cluster: Cluster | None = None  # then `cpus` are the places that Slurm has granted
        self.has_nodes = False  # then `cpus` are the tasks that its compute nodes take
        self.is_login = False  # a cluster's login node, which runs only the calls that name it
        self.is_busy = False  # with other users: _delays.py
        self.problem = ""  # why no worker starts there
        self.is_too_small = False  # for the needs; `problem` says what it has
        self.is_rejected = False  # `problem` is a bad verdict: _verdicts.py
        self.epoch = -1  # of the call for which a worker was last replaced there
        self.room = 0  # for workers with needs; 0 = not known yet
        self.cpus = self.target = self.spawning = self.failures = 0
        self.workers: dict[int, Worker] = {}
        self.bound: set[int] = set()  # calls that must run there
        self.specials: list[Special] = []  # `target`, `spawning` and `room` do not count these
        self.capacity: Needs | None = None  # once a scout has told it
        self.refusals: dict[Needs, str] = {}  # why no special worker with these needs fits

    def usual(self) -> list["Worker"]:
        return [worker for worker in self.workers.values() if not worker.needs]

    def active(self, needs: Needs | None = None) -> list["Worker"]:
        return [worker for worker in self.workers.values()
                if worker.state < State.RETIRING and worker.needs == needs]

    def wanted(self) -> int:
        """The number of workers that it is to have, of all kinds."""
        return self.target + len(self.specials)

    def refusal(self) -> str:
        """Why no call can run there."""
        return self.problem or ("" if self.is_present else
                                f"{self.name} is not in the virtual machine; see pvm.hosts()")

    def takes_calls(self) -> bool:
        return not (self.refusal() or self.is_leaving)

    def is_parked(self) -> bool:
        return bool(self.workers) and all(worker.is_parked for worker in self.workers.values())


class Worker:
    needs: Needs | None = None  # of a special one
    denials = 0  # how often a special one has waited in vain for its grant

    def __init__(self, tid: int, host: Host, index: int) -> None:
        self.tid, self.host, self.index = tid, host, index
        self.results = 0
        self.epochs = range(sys.maxsize)  # of the calls that may fit its code
        self.state = State.STARTING
        self.end: End | None = None  # once it is ready; LOST unless the pool ends it
        self.withdrawn: dict[int, bool] = {}  # the calls to interrupt, and whether that is done
        self.is_parked = self.is_wanted = self.has_grant = False
        self.computer = b""  # of its grant
        self.gpus = ""  # of its grant
        self.delays: dict[p.Delay, str] = {}  # each with its cause
        self.is_overruled = False  # its shortage
        self.actor = ""  # the name of the one that lives in it

    def note_end(self, end: End) -> None:
        if self.end is End.LOST:
            self.end = end

    def must_pause(self) -> bool:
        return bool(self.delays) or ((self.host.is_pausing or self.host.is_login) and
                                     not self.needs)

    def is_coming(self) -> bool:
        return self.state is State.STARTING and (self.is_wanted or not self.is_parked)

    def has_outlived(self, results: int) -> bool:
        """True if it is still there, or has given more than so many results."""
        return self.results > results or self.host.workers.get(self.tid) is self
