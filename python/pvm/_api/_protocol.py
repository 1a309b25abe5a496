# SPDX-License-Identifier: BSD-3-Clause
"""The messages between an executor, its workers and a job's leader. All are Python objects.

A worker's message to its engine is a tuple of fields, unless it is a RESULT.

A release that changes any of them raises _launch.REVISION.
"""
import enum
import math
import struct
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple

from .. import _core, errors, lib
from .._base import _session

if TYPE_CHECKING:
    from ..messages import Message

WAKE = _session.WAKE_TAG
# To a worker.
SETUP = 1  # its host's name, its index, threads, Setup, Origin, whether its first call initializes
FUNCTION = 2  # (key, epoch of its modules, keys to forget), the pickle
ITEM = 3  # ITEM_HEAD, then (args, kwargs[, callable]); JOINT has a list of args, CHUNK of items
GO = 5  # end now
INTERRUPT = 32  # the number of an item, as a long of C; its RESULT is the answer
ABORT = 33  # interrupt whatever runs, and end without its RESULT
# From a worker; READY, FAILED, RECORD and TEXT also from a leader.
READY = 6
FAILED = 7  # a Failure that ends the executor
BEGUN = 8  # the number of an item with TIMED
RESULT = 9  # RESULT_HEAD, then the value or a Failure; with CHUNK (values, Failure or None)
RETURNED = 10  # the numbers of the items that waited behind a long one
WANT = 11  # (context and tag for the answer, a question to _modules.Modules, or "tracker")
RECORD = 12  # the Content of _logs.py
TEXT = 13  # (descriptor, bytes)
HALF_IMPORTED = 34  # an interrupt has broken off an import, so the worker must be replaced
HALF_INITIALIZED = 91  # from a worker: the initializer has failed in its first call
CUT = 30  # a chunk has a long item: (number, the values so far, how many items it drops)
# In place of a RESULT, if the item needs other texts of modules that the worker has imported:
OUTDATED = 31  # (the item's number, its epoch, whether that is newer than the worker's, the names)
# From daemons, packed by type.
OUTPUT, TASK_END, HOST_END, HOSTS_ADDED = range(14, 18)
# Between a job's clients and its leader.
HELLO = 18  # (the client's context, its DIALECT, *damaged pages): it has written calls, wants news
BYE = 19
NEWS = 20  # the ledger has grown: the number of the first page of this leader, or None
KILL = 21  # an item's number
FORGET = 22
ORIGIN = 40  # to a new leader or standby: the Origin for the workers, and the count of a Streak
# About a module that a host lacks: _verdicts.py.
LACKS = 41  # from a worker: its name
SEEK = 42  # to other workers: its name
SOUGHT = 43  # their answer: (name, whether the host has it)
VERDICT = 44  # to the worker that sent LACKS: whether it is to end without a result
REJECTED = 45  # from a worker: (why its host is unfit, whether a call has begun): _verdicts.py
# About processors, GPUs and memory: _needs.py.
PARKED = 46  # from a worker: how many fit its host, its processors and resources, a warning
DEMAND = 47  # to a parked one: whether calls wait
LEAVING = 48  # from a worker: it has to give way to another run
GRANTED = 49  # from a parked one, with its computer: it has its resources, and gets ready
DENIED = 78  # from a parked one, with its computer, again and again: it still waits for them
MEASURED = 64  # from a scout: the resources of its host, as Needs
# About the other users of a host: _admission.
DELAYED = 100  # from a worker: (a Delay, its cause in words; or no words, if it is over)
OVERRULE = 101  # to a parked one: it is to ask for its grant in spite of a shortage
UNFIT = 102  # from a worker: why its host can never meet its thresholds
HAS_GPUS = 103  # from a worker, before READY: their names
GPU_OUTCOME = 104  # from it, before a RESULT: whether that is a success; not for a further success
# About shared data: _object_server.py and _object_cache.py.
WANT_DATA = 50  # from a worker: a Want
DATA = 51  # to it: bytes, a Location, an error, None to ask again, or a context to begin keeping
KEEPING = 52  # from an object cache: (place, its context)
FETCH = 53  # to an object cache: (key, size, the source's task and context)
FETCHED = 54  # from it: (place, key, a Location, an error, or None if the source has failed)
DROP = 55  # to an object cache: a key
READ = 56  # to a source: (key, offset, context)
PIECE = 57  # from it, there: the bytes alone
OFFER = 58  # from a worker: an Offer. DATA answers with a Verdict, an error or a context
RESERVE = 59  # to an object cache: (key, size, headroom). FETCHED answers
MISSING = 62  # from a worker, in place of a RESULT: (the item's number, the key of a lost value)
FINGERPRINT = 63  # from a worker, if the Verdict asks for it: (the item's number, a Fingerprint)
# Between _installer.py and the same file on a host.
WANT_SHIPMENT = 60  # one more piece
SHIPMENT = 61  # its bytes
# To the owner of an actor: (context for the answer or 0, number, the actor's serial, *details).
# _lending.py has the details. The tag of the answer is the number, modulo TAGS.
HOLD, RELEASE, CALL, KILL_CALL, KILL_ACTOR = range(71, 76)
OUTCOME = 76  # from it: (the number of a CALL, the value or None, a Failure or None)
DROP_CALL = 77  # to it: the number of a CALL that has failed, and whether that was read
TAGS = 2**30
# About copies of the directory: _copies.
USED = 80  # from a worker, ahead of the values of a call: a Used
SYNCED = 81  # to it: its copy equals the user's directory again
SPAWNED = 82  # from it: the hosts on which a call has spawned tasks
HINTS = 83  # from it: a call may have missed software; to it: a list of notes for the exception
# From `pvm runs` and `pvm web`: bytes for _status.py.
QUESTION = 90

ITEM_HEAD = struct.Struct("<QQBI")  # number, function's key, flags, attempt
# Number, microseconds, succeeded. After a failure a line follows for each class of the exception.
# In a job, the pickled Inputs of _in_job.py may follow a success.
RESULT_HEAD = struct.Struct("<QQ?")
TIMED, CHUNK, JOINT = 1, 2, 4
MAY_STAY = 8  # a large result is offered first, and its RESULT may then have only the head

Address = tuple[int, int]  # task and context


class Delay(enum.Enum):
    """Why a worker takes no call."""

    THRESHOLD = 1  # load= or memfree=
    SHORTAGE = 2  # it is parked, and others have the memory or all the GPUs of its host
    FILLED = 3  # it is parked, and others have some of the GPUs
    FAILURES = 4  # on its GPU; only the pool knows


class Setup(NamedTuple):
    path: list[str]  # the user's own entries of sys.path
    log_levels: dict[str, int]
    output: bool
    initializer: bytes | None
    max_tasks: int | None = None  # for each worker
    versions: dict[str, str] = {}  # of the client's installed packages
    is_actor: bool = False
    thread_variables: tuple[str, ...] = ()  # default to the worker's share of the processors
    imported: frozenset[str] = frozenset()  # for a job: the modules that the user's code imports


Reads = dict[str, tuple[int, ...]]  # by name: the _folder.version_of() each file in the copy
Listings = dict[str, list[str] | None]  # by the name of a directory: its entries in the copy


class Used(NamedTuple):
    """A call's use of the copy of a host. Names are relative to its top."""

    host: str
    host_tid: int  # a host that has come back has another
    number: int
    reads: Reads  # also of the files that it has only looked for
    listings: Listings
    written: list[str]
    needs_service: bool  # to judge new uses, or to bring files home
    holds_files: bool  # the worker has some open for writing
    is_recorded: bool


class Channel:
    """A context of one enrolment. When that has ended, every use raises NoDaemon."""

    def __init__(self, context: int | None = None) -> None:
        self.tid = lib.mytid()
        self.enrolment = _core.enrolment()
        self.context = lib.newcontext() if context is None else context
        self.send_parts = partial(_core.send_parts, self.enrolment, self.context)

    def check(self) -> None:
        if _core.enrolment() != self.enrolment or _session.was_halted(self.enrolment):
            raise errors.NoDaemon("the daemon is gone")

    def send(self, tid: int, tag: int, obj: object = None, context: int | None = None) -> None:
        _core.send_parts(self.enrolment, context or self.context, tid, tag, _core.dumps(obj))

    def send_to(self, address: Address, tag: int, obj: object = None) -> None:
        tid, context = address
        self.send(tid, tag, obj, context)

    def receive(self, tid: int = -1, tag: int = -1, timeout: float = math.inf,
                limit: int = 256) -> "list[Message]":
        """Waits for a message. Returns it, and those that have come behind it."""
        messages: list[Message] = []
        try:
            _core.receive(self.enrolment, self.context, tid, tag, timeout, limit, messages)
        except (errors.TaskEnded, errors.HostLost):
            if tid > 0:  # else a sender ended within a split object, and its notice follows
                raise
        return messages

    def next_object(self, tid: int, tag: int) -> Any:
        return self.receive(tid, tag, limit=1)[0].obj

    def notify(self, what: int, tag: int, tids: list[int]) -> None:
        self.check()
        with _session.in_context(self.context):
            lib.notify(what, tag, -1 if what == lib.PvmHostAdd else len(tids), tids)

    def watch(self, tid: int) -> None:
        self.notify(lib.PvmTaskExit, TASK_END, [tid])

    def wake(self) -> None:
        """Ends a receive() of another thread. Takes no lock, so a finalizer may call this."""
        with suppress(errors.NoDaemon):
            self.send(self.tid, WAKE)

    @contextmanager
    def waiting(self) -> Iterator[None]:
        """For a thread that receives without a time limit: a new enrolment wakes that thread."""
        _session.state.waiting_contexts.append(self.context)
        try:
            yield
        finally:
            _session.state.waiting_contexts.remove(self.context)

    def close(self) -> None:
        """Frees the context, and the messages that have come there."""
        self.check()
        lib.freecontext(self.context)
        while self.receive(timeout=0):
            pass

    def kill(self, tid: int) -> None:
        self.check()
        lib.sendsig(tid, 9)
