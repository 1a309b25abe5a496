# SPDX-License-Identifier: BSD-3-Clause
"""Executor(cpus=, gpus=, memory=): a worker's grant from the account that `pvm run` uses too.

A worker is *parked* until it has a grant, and asks for one only while calls wait. It keeps the
grant from call to call, because a library that has used a GPU holds the GPU's memory. To give the
grant to another run, the worker ends between two calls, and the pool parks a new worker. An actor's
worker never gives way.

The account lets no worker give way to its own run. But hosts may share a computer, and a call may
be bound to one of them. So a waiting worker sends DENIED, and the pool ends an idle worker.
"""
import math
import numbers
import os
import select
import sys
import time
from collections.abc import Iterable
from contextlib import suppress
from functools import lru_cache
from typing import Any, NamedTuple

from .. import _core, errors
from .._api import _protocol as p
from .._base import _process

IDLE_S = 0.2  # without a call, after which a worker gives way to anybody
DENIED_S = 0.5  # between the reports of a worker that waits
UNSERVED_S = 3.0  # then the user learns why no call starts
LOOK_S = 0.1  # between two looks of a busy worker at the account
SHORTAGE_LOOK_MS = 200
TENURE_S = 0.5  # for which a busy worker keeps its grant at least,
TENURE_STARTS = 4  # and for so many times as long as its initializer took
SCOUT = -1  # the index of a worker that only measures its host
SLACK = 1e-5  # of a GPU; sums of fractions differ by their rounding

Size = int | float | str | None  # of memory: bytes, or as in "8G"


class Needs(NamedTuple):
    cpus: int
    gpus: float
    memory_bytes: int
    gpu_model: str | None = None
    gpu_bytes: int = 0


NOTHING = Needs(0, 0, 0)


def _bytes_of(name: str, memory: Size) -> int:
    if memory is None:
        return 0
    size = memory
    if isinstance(memory, str):
        with suppress(ValueError):
            size = _core.parse_size(memory)
    if not isinstance(size, numbers.Real) or not 2**20 <= float(size) <= 2**60:
        raise errors.BadParam(f'{name} must be a size such as "500M" or "8G", or bytes from 2**20, '
                              f"not {memory!r}", "Executor")
    return int(float(size))


def _check_needs(needs: Needs, problem: str) -> None:
    try:
        _core.describe_needs(needs)
    except (TypeError, ValueError, OverflowError):
        raise errors.BadParam(problem, "Executor") from None


def needs_of(cpus: int, gpus: float | None, memory: Size, gpu_model: str | None,
             gpu_memory: Size) -> Needs | None:
    """None if a call needs nothing."""
    has_kind = gpu_model is not None or gpu_memory is not None
    needs = Needs(min(cpus, 2**31), gpus or int(has_kind), _bytes_of("memory", memory))
    _check_needs(needs, "gpus must be a whole number up to 64, or a part of one GPU such as 0.25, "
                 f"not {gpus!r}")
    needs = needs._replace(gpu_model=gpu_model, gpu_bytes=_bytes_of("gpu_memory", gpu_memory))
    _check_needs(needs, 'gpu_model must be words of a name such as "A100", or several between '
                 f"commas, in 95 bytes, not {gpu_model!r}")
    if (needs.cpus and _core.setting("PVM_CPUS")) or (needs.gpus and _core.setting("PVM_GPUS")):
        raise errors.BadParam("this process has processors or GPUs of its own, and would wait for "
                              "itself; leave out cpus= and gpus= here or outside", "Executor")
    return needs if any(needs) else None


def changed(old: Needs, cpus: int | None, gpus: float | None, memory: Size) -> Needs:
    """None keeps the old amount, and 0 drops it."""
    given = needs_of(cpus or 0, gpus, None if memory == 0 else memory, None, None) or NOTHING
    return old._replace(cpus=old.cpus if cpus is None else given.cpus,
                        gpus=old.gpus if gpus is None else given.gpus,
                        memory_bytes=old.memory_bytes if memory is None else given.memory_bytes)


# ---- comparing; the *capacity* of a host is all that it has, as Needs ----

def size_of(needs: Needs) -> tuple[float, int, int]:
    """Its amounts, the scarcest first."""
    return needs.gpus, needs.cpus, needs.memory_bytes


def have_room(all_needs: Iterable[Needs], capacity: Needs) -> bool:
    totals = map(sum, zip(*map(size_of, all_needs)))
    return all(total <= most + SLACK for total, most in zip(totals, size_of(capacity)))


def compete(needs: Needs, other: Needs) -> bool:
    return any(map(min, size_of(needs), size_of(other)))


@lru_cache(4096)
def suits(own: Needs, needs: Needs, capacity: Needs | None, workers_max: int) -> bool:
    """Whether a worker with its `own` resources should take a call. A larger worker does not if
    workers of the call's size would run more calls at once. Where the capacity is unknown, that is
    assumed from twice the size on."""
    if not have_room([needs], own):
        return False
    if not capacity:
        amounts = (size_of(each._replace(cpus=each.cpus or 1)) for each in (own, needs))
        return workers_max == 1 or all(has < 2 * asks for has, asks in zip(*amounts) if has)
    totals = size_of(capacity)

    def room_for(size: Needs) -> int:
        amounts = zip(totals, size_of(size), size_of(needs))
        return min([workers_max,
                    *(math.floor((most + SLACK) / each) for most, each, asks in amounts if asks)])
    return room_for(own) == room_for(needs)


# ---- in words ----

def describe_capacity(capacity: Needs, needs: Needs) -> str:
    """Only the resources of which it has too little."""
    words = []
    if needs.cpus > capacity.cpus:
        words.append(_core.describe_needs(NOTHING._replace(cpus=capacity.cpus)))
    if needs.gpus > capacity.gpus:
        kind = " of that kind" if needs.gpu_model or needs.gpu_bytes else ""
        words.append(f"{capacity.gpus:g} GPU{'' if capacity.gpus == 1 else 's'}{kind}")
    if needs.memory_bytes > capacity.memory_bytes:
        words.append(_core.describe_needs(NOTHING._replace(memory_bytes=capacity.memory_bytes)))
    return " and ".join(words)


def refusal(needs: Needs, problems: list[str], title: str = "a call") -> str:
    return (f"{title} fits no host: it needs {_core.describe_needs(needs)}; {'; '.join(problems)}. "
            "Ask for less, add a host, or correct one by slots= or gpus=")


def unserved_s() -> float:
    return UNSERVED_S * int(_core.setting("PVM_PATIENCE"))


def explain_wait(needs: Needs) -> str:
    return ("calls wait for resources that other runs have; each needs " +
            _core.describe_needs(needs))


# ---- in the worker ----

def _account_client(needs: Needs, allowance: bytes) -> _core.AccountClient:
    return _core.AccountClient(needs, int(_core.setting("PVM_HOST_SLOTS") or -1),
                               int(_core.setting("PVM_HOST_GPUS") or -1), allowance)


def measure(kind: Needs, allowance: bytes) -> Needs:
    """The capacity of this host. Only GPUs of that `kind` count."""
    units = Needs(1, 0, 0), kind._replace(cpus=0, gpus=1, memory_bytes=0), Needs(0, 0, 2**20)
    cpus, gpus, mib = (_account_client(unit, allowance).room()[0] for unit in units)
    return Needs(cpus, gpus, mib * 2**20)


def change_variables(to_set: list[bytes], to_unset: list[bytes]) -> None:
    for name in to_unset:
        os.environb.pop(name, None)
    os.environb.update(variable.partition(b"=")[::2] for variable in to_set)


class Tenancy:
    """Create it before any thread or library of the user's exists."""

    def __init__(self, needs: Needs, channel: Any, client_pid: int, allowance: bytes,
                 is_for_life: bool, computer: bytes) -> None:
        self._channel, self._is_for_life = channel, is_for_life
        self._account = _account_client(needs, allowance)
        self._delays: dict[p.Delay, str] = {}  # as the pool knows them
        self._is_overruled = self._has_succeeded = False
        room, slots, amounts = self._account.room()
        try:
            run = hash((client_pid, channel.parent, channel.context)) % 2**64
            doorbell = self._account.open(os.fsencode(_core.setting("PVM_TMP")), _process.mark(),
                                          run, is_for_life)
            channel.tell(p.PARKED, room, slots, amounts, self._account.warning())
            self._await_grant(doorbell, computer)
            channel.tell(p.GRANTED, computer)
        except OSError as error:
            sys.exit(str(error))
        change_variables(*self._account.take_terms(min(room, slots)))
        self._granted = self._look = time.monotonic()
        self._is_leaving = False
        self._tells_outcomes = bool(needs.gpus) and not is_for_life
        if self._tells_outcomes:
            channel.tell(p.HAS_GPUS, os.environ["PVM_GPUS"])

    def _check_parent(self) -> None:
        """Only a receive without a timeout notices the parent's end by itself."""
        if self._channel.receive(tag=p.TASK_END, timeout=0, limit=1):
            raise errors.TaskEnded("the executor has ended")

    def _report_delays(self, is_waiting: bool) -> bool:
        """Tells the pool what other users have taken. True if it should not ask for its grant."""
        shortage, filled = self._account.look() if is_waiting else ("", "")
        if shortage and self._channel.receive(tag=p.OVERRULE, timeout=0):
            self._is_overruled = True
        if self._is_overruled:
            shortage = ""
        for delay, cause in (p.Delay.SHORTAGE, shortage), (p.Delay.FILLED, filled):
            if cause != self._delays.get(delay, ""):
                self._delays[delay] = cause
                self._channel.tell(p.DELAYED, delay, cause)
        return bool(shortage)

    def _await_grant(self, doorbell: int, computer: bytes) -> None:
        """Asks the account only while the pool's last DEMAND says that calls wait."""
        waiter = select.poll()
        waiter.register(doorbell, select.POLLIN)
        is_wanted, tell_at = False, time.monotonic() + DENIED_S
        has_grant = False
        while True:
            is_short = self._report_delays(is_wanted and not has_grant)
            has_grant, wait_ms = self._account.ask(is_wanted and not is_short)
            if has_grant and wait_ms < 0:
                self._report_delays(False)
                return
            if is_short:
                wait_ms = SHORTAGE_LOOK_MS
            if wait_ms < 0:
                is_wanted = self._channel.receive(self._channel.parent, p.DEMAND)[-1].obj
                tell_at = time.monotonic() + DENIED_S
                continue
            if is_wanted and not has_grant and time.monotonic() >= tell_at:
                tell_at = time.monotonic() + DENIED_S
                self._channel.tell(p.DENIED, computer)
            waiter.poll(wait_ms)
            self._check_parent()
            for message in self._channel.receive(tag=p.DEMAND, timeout=0):
                is_wanted = message.obj

    def begin_work(self) -> None:
        now = time.monotonic()
        self._look = now + max(TENURE_S, TENURE_STARTS * (now - self._granted))

    def tell_outcome(self, has_succeeded: bool) -> None:
        """Call it before a result is sent. After a failure on a GPU the worker gives its backlog
        back, and gets a single call, since the GPU may be about to rest."""
        if not self._tells_outcomes or (has_succeeded and self._has_succeeded):
            return
        self._has_succeeded = has_succeeded
        self._channel.tell(p.GPU_OUTCOME, has_succeeded)
        if not has_succeeded:
            self._channel.tell(p.RETURNED, *self._channel.take_items())

    def offer_back(self, is_idle: bool) -> None:
        """Call it before a result is sent, so that the pool sends no further call."""
        if is_idle:
            self._check_parent()
        if self._is_for_life or self._is_leaving or not (is_idle or time.monotonic() >= self._look):
            return
        self._look = max(self._look, time.monotonic() + LOOK_S)
        with suppress(OSError):  # if the account fails the worker leaves; its successor says why
            self._is_leaving = True
            self._is_leaving = self._account.offer_back(is_idle)
        if self._is_leaving:
            self._channel.tell(p.LEAVING)
