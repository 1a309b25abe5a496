# SPDX-License-Identifier: BSD-3-Clause
"""The C extension; its source is in core/."""
from collections.abc import Callable
from typing import Any, TypeAlias, TypeVar

from .messages import Message

_T = TypeVar("_T")
_R = TypeVar("_R")
_Parts: TypeAlias = tuple[Any, ...]  # buffers: a pickle, then its out-of-band data

LARGE_BYTES: int
IN_BAND_BYTES: int
LARGE_PAGE_BYTES: int
LOST: int
calls: dict[str, Callable[..., Any]]  # the rows of core/calls.def

def register(**hooks: object) -> None: ...
def setting(name: str, /) -> str:
    """The value in force in its standard spelling, or "": src/common/base/settings.def."""
def places() -> list[tuple[str, str, str]]:
    """The rows COPIES of src/common/base/places.def."""
def has_ctime(path: bytes, /) -> bool:
    """Whether a digest of the file may be cached: src/common/system/filesystem.h."""
def environment() -> list[bytes]: ...
def withhold(variable: bytes, /) -> bytes:
    """NAME=value, or its stand-in if it is a secret: src/common/base/environment.h."""
def is_withheld(variable: bytes, /) -> bool: ...
def watch_folder(folder: bytes, /) -> None: ...
def watched_paths() -> list[bytes] | None:
    """Those that have changed since the last call. None if the system cannot tell."""
def open_record() -> bool:
    """Maps the record of this process's use of files. False if there is none: core/record.c."""
def record_position() -> tuple[int, int]:
    """Its count of changes, and its tick."""
def record_news(change_count: int, tick: int, /) -> list[tuple[str, int]]:
    """The entries that have changed since that count, each with its uses since that tick."""
def record_has_gap() -> bool: ...
def pause_record(is_paused: bool, /) -> bool:
    """For this thread. Returns the old state."""
def library_path() -> str: ...
def lease(descriptor: int, offset: int, length: int, /) -> None:
    """These four are in src/common/system/memfile.h, and raise OSError."""
def is_leased(descriptor: int, offset: int, length: int, /) -> bool: ...
def punch(descriptor: int, offset: int, length: int, /) -> None: ...
def copy_to_pages(descriptor: int, offset: int, data: memoryview, /) -> bool: ...
def make_large_pages(descriptor: int, offset: int, length: int, /) -> None: ...
def Mapping(descriptor: int, offset: int, length: int, is_private: bool, /) -> Any:
    """A buffer: read-only, or one whose changes nobody else sees. It keeps no descriptor."""
def enrol(main_thread: int | None, /) -> int: ...
def enrolment() -> int:
    """A number that changes whenever the process becomes a new task; 0 while it is none."""

class Received:
    _source: int
    _mid: int
    _parts: _Parts  # None in a typed message
    tag: int
    nbytes: int
    obj: Any

def send(task: int, obj: object, tag: int = 0) -> None: ...
def recv(source: int | None = None, tag: int | None = None,
         timeout: float | None = None) -> Message: ...
def send_array(task: int, array: Any, tag: int = 0) -> None: ...
def recv_into(array: Any, source: int | None = None, tag: int | None = None,
              timeout: float | None = None) -> Message: ...

def items_type(array: Any, /) -> int:
    """The wait number by which a message tells recv_into() the type of its items."""

def dumps(obj: object, /) -> _Parts: ...
def loads(parts: _Parts, first: int = 0, /) -> Any: ...
def send_parts(enrolment: int, context: int, tid: int, tag: int, parts: _Parts, /) -> None: ...
def multicast_parts(tids: Any, tag: int, parts: _Parts, /) -> None: ...
def pack_parts(parts: _Parts, /) -> int: ...
def receive(enrolment: int, context: int, tid: int, tag: int, timeout: float, limit: int,
            messages: list[Message], /) -> list[Message]:
    """Waits for one message, ignoring signals. Appends it and those that have come behind it."""
def recv_slice(tid: int, tag: int, slice_s: float, waited_s: float, /) -> Message:
    """recv() for one slice of an endless wait, whose former slices took `waited_s`."""
def wait(tid: int, tag: int, timeout: float | None = None, /) -> int:
    """pvm_trecv() that Ctrl-C can end."""
def take() -> Message:
    """Turns the active receive buffer into a Message."""

def survive_halt(daemon_pid: int, socket: bytes, /) -> None: ...
def hold_terminate() -> None: ...
def release_terminate(daemon_went: bool, /) -> None: ...
def halted_enrolment() -> int:
    """The last enrolment that a halt has ended."""
def uninterrupted(function: Callable[[_T], _R], argument: _T, /) -> _R:
    """Calls the function, and delays Ctrl-C until it has returned."""
def hold_the_same(containers: list[Any], contents: list[tuple[object, ...]], /) -> bool:
    """See _api/_tables.py."""
def toggle_busy() -> None:
    """A worker calls this before and after each call."""
def await_long_call(interval_ms: int, /) -> None: ...
def interruptible(number: int, function: Callable[..., _R], args: tuple[Any, ...],
                  kwargs: dict[str, Any] = ..., /) -> _R:
    """Calls the function. Raises KeyboardInterrupt if the call `number` is withdrawn or the worker
    aborted, unless the function raises something else."""
def watch_until_abort(context: int, interrupt_tag: int, abort_tag: int, end_tag: int,
                      interval_ms: int, exit_after_s: int, /) -> None:
    """Obeys these messages during long calls, even those that hold the GIL. After one of the last
    two it returns, and the process has `exit_after_s` left."""
def was_interrupted() -> bool:
    """For the last function that interruptible() has called."""
def note_abort() -> None:
    """For an ABORT that the main thread has received."""
def is_aborted() -> bool: ...
def fail_at_exit() -> None:
    """Makes the status 1, after the other exit handlers have run and the files are closed."""

def allowance(may_be_joined: bool, /) -> bytes:
    """Of this thread: src/common/system/allowance.h."""
def allowed_processors(caller: bytes, daemon: str, /) -> int: ...
def enter_allowance(caller: bytes, /) -> str | None:
    """A warning, which may be empty; None on another computer."""

def divide_slurm(needs: object, /) -> tuple[list[bytes], list[bytes]]:
    """The variables to set and to unset, so that a worker under slurm= sees its own size."""


def thread_variables() -> list[bytes]:
    """The names of the variables that give libraries their number of threads."""


def parse_size(text: str, /) -> float:
    """The bytes of a size such as "8G", in powers of 1024. ValueError if it is no size."""


def describe_needs(needs: tuple[int, float, int, str | None, int], /) -> str:
    """Processors, GPUs and bytes in words. ValueError if they are invalid."""

class AccountClient:
    """src/compute/accounting/account_client.h, for one grant. Raises OSError. It lasts as long as
    the process."""
    def __init__(self, needs: tuple[int, float, int, str | None, int], slots: int, gpus: int,
                 allowance: bytes, /) -> None:
        """Measures this host; -1 for a size that is not given."""
    def warning(self) -> str:
        """About the GPUs, or empty."""
    def room(self) -> tuple[int, int, str]:
        """How many workers fit, the processors, and the resources in words."""
    def open(self, tmp: bytes, mark: str, run: int, is_for_life: bool, /) -> int:
        """Returns the doorbell."""
    def look(self) -> tuple[str, str]:
        """Makes the next grant avoid filled GPUs. Returns, each in words or empty, what the host
        lacks for a call, and the GPUs that are avoided."""
    def ask(self, is_wanted: bool, /) -> tuple[bool, int]:
        """Whether it has the grant, and the milliseconds until it must ask again, or -1."""
    def take_terms(self, worker_count: int, /) -> tuple[list[bytes], list[bytes]]:
        """Binds this thread. Returns the variables to set, and the names of those to remove."""
    def offer_back(self, is_idle: bool, /) -> bool: ...

def thresholds(load: str | None, memfree: str | None, /) -> tuple[int, int, str]:
    """The load and the bytes that hold here, or zeros; and why they can never be met, or empty."""
def unmet_threshold(load_limit: int, memfree_bytes: int, /) -> str:
    """Why no call may start now, or empty."""

class GpuHealth:
    """src/compute/resources/gpu_health.h, for calls that need one of its places."""
    def take(self, gpus: int, has_succeeded: bool, /) -> None: ...
    def await_retry(self, gpus: int, number: int, /) -> None: ...
    def begin_retry(self, number: int, /) -> None: ...
    def judge(self, usable: int, /) -> tuple[int, int, bool]:
        """The resting places, the avoided places, and whether calls succeed on another."""

class Succession:
    """Chooses the hosts of leaders and standbys; src/batch/durable/succession.h is the manual."""
    def choose(self, hosts: list[tuple[int, int]], own: int, /) -> int: ...
    def started(self, task: int, /) -> None: ...
    def refused(self, for_good: bool, /) -> None: ...
    def proved(self, task: int, /) -> None: ...
    def is_starting(self, task: int, /) -> bool: ...

TENURE_UNUSED: int
TENURE_AWAITED: int
TENURE_USED: int
TENURE_LOST: int
TENURE_TOO_LONG: int

class Tenure:
    """A worker's time in an allocation; src/batch/jobs/tenure.h is the manual."""
    def __init__(self, life_s: int, now: float, /) -> None: ...
    def note(self, use: int, now: float, /) -> None: ...
    def is_idle(self, now: float, /) -> bool: ...
    def limit(self) -> float: ...
    def judge(self, cause: int, is_first: bool, job_began: float, now: float, /) -> int: ...

def node_notice(task_socket: bytes, /) -> tuple[int, int]:
    """How many signals Slurm has sent to this compute node, and the last of them."""

def demand_words(jobs: int, most: int, cpus: int, gpu_parts: int, mib: int,
                 can_drain: bool) -> str:
    """The words of a demand for compute nodes; src/compute/pool/demand.h explains the fields."""

class Queue:
    """libpvmjobs; pvmjobs.h is the manual. Jobs and workers count from 1; 0 is none."""
    def __init__(self, backlog_us: int, backlog_max: int, /) -> None: ...
    def add(self, job: int, place: int, loss_retries: int, /) -> None: ...
    def assign(self, worker: int, job: int, /) -> bool: ...
    def next(self) -> tuple[int, int, int] | None:
        """State, job and worker. A state below LOST is an assignment, one above it cancelled."""
    def worker_of(self, job: int, /) -> int: ...
    def result(self, worker: int, job: int, run_us: int, /) -> bool: ...
    def returned(self, worker: int, job: int, /) -> None: ...
    def cancel(self, job: int, /) -> bool: ...
    def worker_add(self, worker: int, place: int, /) -> None: ...
    def worker_drain(self, worker: int, /) -> None: ...
    def worker_remove(self, worker: int, is_loss: bool, /) -> None: ...
    def running_on(self, worker: int, /) -> int: ...

class Drain:
    """The draining of pvmjobs.h, for one host."""
    def __init__(self, host: str, /) -> None: ...
    def look(self) -> tuple[int, str]: ...
    def close(self) -> None: ...

class Run:
    """The publishing of pvmjobs.h. `owner` is a _status.RunStatus."""
    def __init__(self, queue: Queue, kind: str, name: str, command: str, id: int, /) -> None: ...
    def announce(self, tag: int, /) -> None: ...
    def serve(self, owner: object, mid: int, /) -> None: ...
    def withdraw(self, owner: object, /) -> None: ...
    def note(self, job: int, count: int, run_us: int, host: str, command: str = ...,
             failure: str = ..., last_lines: str = ..., /) -> None: ...
    def is_watched(self) -> bool: ...
