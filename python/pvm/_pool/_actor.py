# SPDX-License-Identifier: BSD-3-Clause
"""The life of an actor in the process that made it: its host, its restarts and its end.

An actor is an engine with one worker and no retries, behind a queue of width one. Its first call,
the *birth*, makes the object. Before each call the queue looks whether the worker that made the
object is still there. Nothing here keeps the actor's handle alive.

A call that waits for a future holds up only the later calls of this process. That future may
itself call the actor, or need a worker that does.
"""
import itertools
import math
import time
from collections.abc import Sequence
from concurrent.futures import CancelledError, Future
from contextlib import suppress
from functools import partial
from typing import Any

from .. import _core, errors
from .._base import _logs
from .._base._process import is_failure
from .._worker import _needs
from ..task import Ended, how_ended
from . import _loop
from ._call import Call, are_done
from ._cluster import actors_on, explain_full
from ._engine import Engine
from ._loop import Broken, log
from ._pending_calls import PendingCalls
from ._records import Host, State, Worker

END_S = 10.0  # with one call at the end, before the user is told or the actor is killed
STAY_S = 0.5  # on a host whose resources are taken; doubled when all hosts have been tried

_serials = itertools.count()


class ActorEngine(Engine):
    life: "Life | None" = None
    login_nodes: frozenset[str] = frozenset()

    def mark_login(self, host: Host, is_login: bool) -> None:
        """All calls of an actor are bound, so Life chooses the host, and the pool need not know."""
        if is_login:
            self.login_nodes |= {host.name}

    def withdraw(self, call: Call, error: BaseException, keeps_worker: bool = False) -> None:
        pool = self.pool
        if self.life and pool.calls.get(call.number) is call and pool.host_of(call.number):
            self.life.cause = str(error)
        super().withdraw(call, error, keeps_worker)

    def wait_again(self, call: Call) -> None:
        assert self.life
        self.life.enter(call, is_first=True)
        self.post(self.life._advance)

    def destroy(self, error: BaseException) -> None:
        """Also ends a worker that has no call, or hangs at its end."""
        self.fail_all(error)
        with self.lock:
            for worker in self.pool.workers.values():
                self.pool.abort(worker)

    def advance(self) -> float:
        return min(super().advance(), self.life.advance() if self.life else math.inf)

    def ended(self) -> None:
        super().ended()
        self.life = None


class Life(PendingCalls):
    """The calls of an actor, and of its successors."""

    engine: ActorEngine

    def __init__(self, engine: ActorEngine, birth: Call, hosts: Sequence[str], restarts: int,
                 has_timeout: bool) -> None:
        """Only copies of `birth` run. Empty `hosts` allow every host."""
        super().__init__(engine)
        assert birth.function
        self.name, self.serial = birth.name, next(_serials)
        self.worker: Worker | None = None
        self.failure: BaseException | None = None  # once it is lost for good
        self.cause = ""  # why this process has ended the worker, if it has
        self._hosts, self._restarts, self._has_timeout = hosts, restarts, has_timeout
        self._copy_birth: partial[Call] | None = partial(Call, birth.function, birth.parts,
                                                         birth.options, 0)
        self._birth: Call | None = None
        self._birth_error: BaseException | None = None
        self._moves = 0
        self._move_at = self._look_at = math.inf
        self._is_impatient = self._has_told = False
        self._awaited: object = None  # at the last look
        self._borrowed: dict[Call, None] = {}  # the calls of other processes, in their order
        engine.life = self

    # ---- for other threads ----

    def begin(self) -> None:
        """Returns when the object is made."""
        self.engine.post(self._start_birth)
        self.engine.wait_until(lambda: bool(self.worker or self._birth_error is not None or
                                            self.engine.failure))
        if (error := self.engine.failure or self._birth_error) is not None:
            raise error

    def kill(self, reason: str = "was killed") -> None:
        self.engine.post(self.engine.destroy,
                         errors.WorkerLost(f"the actor {self.name} {reason}", "kill"))

    def calls(self) -> list[Call]:
        with self.engine.lock:
            return self.engine.open_calls()

    def expect_end(self, error: BaseException | None) -> None:
        """The program waits for the actor from now on, perhaps because of an exception."""
        self.engine.post(self._expect_end, error)

    def end(self, error: BaseException | None) -> None:
        """Waits for its calls, and for the end of its worker. Ctrl-C interrupts the calls."""
        try:
            self.expect_end(error)
            self.engine.close()
            self.engine.join()
        except BaseException as cause:
            if not self.calls():
                self.kill()
            self.engine.abort(cause)
            raise

    # ---- its queue ----

    def enter(self, call: Call, is_first: bool = False) -> None:
        if call.is_borrowed:
            self._borrowed[call] = None
        super().enter(call, is_first)

    def _leave(self, call: Call) -> None:
        self._borrowed.pop(call, None)
        super()._leave(call)

    def overtaker(self, first: Call) -> Call | None:
        if first is self._birth or first.is_borrowed:
            return None
        return next((call for call in self._borrowed if not call.done()), None)

    # ---- its host ----

    def _usable_hosts(self) -> list[str]:
        return [name for name, host in self.engine.pool.hosts.items()
                if host.takes_calls() and name in (self._hosts or [name])]

    def _first_choice(self, names: list[str]) -> list[str]:
        """Avoids a login node that was not named. But the actor rather runs there than takes a
        cluster's last allocation, since an executor's calls can run nowhere else."""
        logins = [name for name in names if name in self.engine.login_nodes]
        if self._hosts or self._moves or not logins:
            return names
        others = (self.engine.pool.hosts[name] for name in names if name not in logins)
        return [host.name for host in others if not host.cluster or
                not 0 < host.cluster.size <= len(actors_on(host)) + 1] or logins

    def _start_birth(self) -> None:
        """Actors go to the hosts in turn."""
        if self.engine.failure or not self._copy_birth:
            return
        with self.engine.lock:
            names = self._first_choice(self._usable_hosts()) or self._hosts
        self._birth = birth = self._copy_birth()
        birth.name = self.name
        birth.host = names[(self.serial + self._moves) % len(names)] if names else None
        self.worker, self.cause, self._birth_error, self._move_at = None, "", None, math.inf
        self.engine.hold(birth, is_accepted=True)
        birth.add_done_callback(self._note_birth)
        self.enter(birth, is_first=True)
        self.engine.post(self._advance)

    def _note_birth(self, future: Future[Any]) -> None:
        birth = self._birth
        if birth is None or birth is not future:
            return
        error = CancelledError() if birth.cancelled() else birth.exception()
        if error is None:
            self.worker = self.engine.pool.workers[birth.result()]
            self.worker.actor = self.name
            if birth.host in self.engine.login_nodes and not (self._hosts or "login" in _logs.told):
                _logs.told.add("login")
                _logs.notify(f"the actor {self.name} runs on the login node, since the cluster has "
                             "no allocation to spare; raise slurm=, or choose a host with host=")
            if not self._restarts:
                self._copy_birth = None
            return
        with self.engine.lock:
            usable = self._usable_hosts()
            small = [host.problem for host in self.engine.pool.hosts.values()
                     if host.is_too_small and host.name in self._hosts]
        is_rejected = bool(birth.host and self.engine.pool.hosts[birth.host].is_rejected)
        if (isinstance(error, errors.HostLost) and (is_rejected or not birth.attempt) and
                birth.host not in usable):
            if usable:
                return self._start_birth()
            if small and self.engine.origin.needs:
                error = Broken(_needs.refusal(self.engine.origin.needs, small), "actor")
        self._birth_error = error

    def _seek_resources(self, birth: Call, now: float) -> None:
        """Tries the next host while other runs or actors have the resources of this one."""
        with self.engine.lock:
            count = len(self._usable_hosts()) if self.engine.pool.unserved() else 0
        if count < 2:
            self._move_at = math.inf
        elif self._move_at == math.inf:
            self._move_at = now + STAY_S * 2**(self._moves // count)
        elif now >= self._move_at:
            self._birth = None
            birth.cancel()
            self._moves += 1
            self._start_birth()

    def _leave_full_clusters(self) -> None:
        """The program waits for this actor, and so would never end the others."""
        with self.engine.lock:
            for host in self.engine.pool.hosts.values():
                if host.cluster and host.cluster.queue and (full := explain_full(host)):
                    self.engine.pool.leave_out(host, f"{host.name}: {full}")

    # ---- its loss ----

    def _describe_loss(self) -> str:
        if self.worker is None:
            return f"could not be made: {self._birth_error!r}"
        host, ended = self.worker.host, Ended("host lost")
        if self.cause or host.is_rejected:
            return f"was lost on {host.name}: {self.cause or host.problem}"
        if host.is_leaving or not host.is_present:
            return f"was lost with its host {host.name}"
        with suppress(errors.Error):
            ended = how_ended(self.worker.tid)
        return f"was lost on {host.name}: {ended.how}"

    def may_enter_pool(self, call: Call) -> bool:
        if call is self._birth:
            return True
        if self.worker and self.worker.state < State.RETIRING:
            call.host = self.worker.host.name
            return True
        with self.engine.lock:
            has_host = self._usable_hosts() or not self._hosts
        # One birth looks for a host that has just come back; more would only spend restarts.
        if self._restarts and not self.engine.failure and (has_host or self.worker):
            self._restarts -= 1
            _logs.warn("the actor %s %s; it restarts as a new object, without its state "
                       "(restarts left: %d)", self.name, self._describe_loss(), self._restarts)
            self._start_birth()
            return False
        if self.failure is None:
            remedy = ", or raise restarts=" if has_host else (
                "; restarts= survives the loss of a host only if host= names several hosts, or "
                "none")
            self.failure = self.engine.failure or errors.WorkerLost(
                f"the actor {self.name} {self._describe_loss()}; make a new one{remedy}", "actor")
            self.engine.close()
        self.engine.withdraw(call, self.failure)
        return False

    # ---- its end ----

    def _expect_end(self, error: BaseException | None) -> None:
        if isinstance(error, KeyboardInterrupt):
            self.engine.interrupt_calls(None, error)
        self._is_impatient |= is_failure(error)
        if self._look_at == math.inf:
            self._check_progress(time.monotonic())

    def _check_progress(self, now: float) -> None:
        """Finds a call that has lasted since the last look, or a worker that does not end."""
        self._look_at = now + END_S * int(_core.setting("PVM_PATIENCE"))
        call = min(self.calls(), key=lambda call: call.index, default=None)
        before, self._awaited = self._awaited, call or self.engine.is_closing
        if not before or before is not self._awaited or self.engine.failure:
            return
        subject = f"{call.name}()" if call else "the end of its process"
        if self._is_impatient or (self._has_timeout and not call):
            reason = f"was killed at its end, after a wait of {END_S:g} s for {subject}"
            log.warning("the actor %s %s", self.name, reason)
            self.kill(reason)
        elif not self._has_told:
            self._has_told = True
            log.warning("the actor %s ends when %s has finished; Ctrl-C ends it now, and a program "
                        "can use pvm.kill() or timeout=", self.name, subject)

    def advance(self) -> float:
        """Does the work that is due. Returns how long the thread may sleep."""
        now = time.monotonic()
        if self.worker is None and self._birth and self.engine.origin.needs:
            self._seek_resources(self._birth, now)
        if self.worker is None and self._birth:
            self._leave_full_clusters()
        if now >= self._look_at:
            self._check_progress(now)
        return max(min(self._look_at, math.inf if self.worker else self._move_at) - now, 0)


def lives() -> list[Life]:
    """Of the actors of this process, the youngest first, since those may use the older ones."""
    found = [loop.life for loop in list(_loop.running) if isinstance(loop, ActorEngine)]
    return sorted(filter(None, found), key=lambda life: -life.serial)


def end_all(error: BaseException | None) -> None:
    """The calls that actors still have may call others, so none ends before these are done. Actors
    that call each other for ever are not waited for."""
    for _ in lives():
        if not (busy := [(life, calls) for life in lives() if (calls := life.calls())]):
            break
        for life, calls in busy:
            life.engine.wait_until(partial(are_done, calls))
    for life in lives():
        life.end(error)
