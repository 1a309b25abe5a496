# SPDX-License-Identifier: BSD-3-Clause
"""pvm.actor(): an object that lives in a worker of its own.

An actor is an executor with one worker and no retries, behind a queue of width one. Before each
call the queue looks whether the worker that made the object is still there.
"""
import itertools
from collections.abc import Callable
from concurrent.futures import Future
from contextlib import suppress
from functools import partial
from typing import Any, NoReturn

from . import _core, errors
from ._pool._call import Call
from ._pool._engine import Engine
from ._pool._pending_calls import PendingCalls
from ._pool._pool import State, Worker
from ._worker import _instance
from .executor import Executor, _at_least, _shipped
from .task import Ended, how_ended

_turns = itertools.count()  # actors go to the hosts in turn


class _Life(PendingCalls):
    """The calls of an actor, and of its successors. It does not keep the executor alive."""

    def __init__(self, engine: Engine, birth: Call, host: str | None, restarts: int) -> None:
        super().__init__(engine)
        self._name, self._host, self._restarts = birth.name, host, restarts
        self._copy_birth: Callable[[], Call] | None = None
        if restarts and birth.function:
            self._copy_birth = partial(Call, birth.function, birth.parts, birth.options, 0)
        self._worker: Worker | None = None
        self.failure: BaseException | None = None
        self.watch_birth(birth)

    def watch_birth(self, birth: Call) -> None:
        self._birth, self._worker = birth, None
        birth.add_done_callback(self._note_worker)

    def _note_worker(self, birth: Future[Any]) -> None:
        if not birth.cancelled() and birth.exception() is None:
            self._worker = self.engine.pool.workers.get(birth.result())

    def _is_alive(self) -> bool:
        worker = self._worker
        return worker is not None and worker.state not in (State.RETIRING, State.ENDING)

    def _describe_loss(self) -> str:
        if self._worker is None:
            return f"could not be made: {self._birth.exception()!r}"
        host, ended = self._worker.host, Ended("host lost")
        if host.is_leaving or not host.is_present:
            return f"was lost with its host {host.name}"
        with suppress(errors.Error):
            ended = how_ended(self._worker.tid)
        return f"was lost on {host.name}: {ended.how}"

    def _restart(self, birth: Call) -> None:
        self._restarts -= 1
        birth.name, birth.host = self._name, self._host
        self.engine.hold(birth, is_accepted=True)
        self.watch_birth(birth)
        self.enter(birth, is_first=True)

    def may_enter_pool(self, call: Call) -> bool:
        if call is self._birth:
            return True
        if self._worker and self._is_alive():
            call.host = self._worker.host.name
            return True
        if self._restarts and self._copy_birth:
            self._restart(self._copy_birth())
            return False
        if self.failure is None:
            self.failure = errors.WorkerLost(f"the actor {self._name} {self._describe_loss()}; "
                                             "make a new one, or raise restarts=", "actor")
            self.engine.close()
        self.engine.withdraw(call, self.failure)
        return False


class Actor:
    """The result of actor(). It has the methods of its object and no others, so that no name is
    taken. The object ends, after its calls, with a `with` block or with the last reference."""

    def __init__(self, kind: Any, executor: Executor, life: _Life) -> None:
        self.__kind, self.__executor, self.__life = kind, executor, life

    def __setattr__(self, name: str, value: object) -> None:
        if not name.startswith("_Actor__"):
            self.__delattr__(name)
        super().__setattr__(name, value)

    def __delattr__(self, name: str) -> None:
        raise AttributeError(f"an actor has only the methods of its class; change {name!r} in one "
                             "of them")

    def __repr__(self) -> str:
        return f"<pvm.Actor {self.__kind.__name__}>"

    def __dir__(self) -> list[str]:
        return [name for name in dir(self.__kind) if callable(getattr(self.__kind, name, None))]

    def __getattr__(self, name: str) -> Callable[..., Future[Any]]:
        if name.startswith(("__", "_Actor__")) or not callable(getattr(self.__kind, name, None)):
            raise AttributeError(f"an actor has only the methods of its class, and not {name!r}")
        return partial(self.__submit, name)

    def __call__(self, /, *args: Any, **kwargs: Any) -> Future[Any]:
        return self.__submit("__call__", *args, **kwargs)

    def __submit(self, name: str, /, *args: Any, **kwargs: Any) -> Future[Any]:
        life = self.__life
        call = self.__executor._call(_instance.call, (name, *args), kwargs)
        call.name = f"{self.__kind.__name__}.{name}"
        try:
            _core.uninterrupted(life.add, call)
        except RuntimeError:
            if life.failure is None:
                raise
            call.fail(life.failure)
        return call

    def __reduce__(self) -> NoReturn:
        raise errors.BadParam("an actor cannot leave the process that made it; pass the futures "
                              "that its methods return", "actor")

    def __enter__(self) -> "Actor":
        return self

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        self.__executor.__exit__(kind, error, traceback)


class _Unlisted(Executor):
    _kind = "actor"


def _next_host(engine: Engine) -> str:
    with engine.lock:
        names = [host.name for host in engine.pool.hosts.values()
                 if host.is_present and not host.problem]
    return names[next(_turns) % len(names)]


def actor(kind: type, /, *args: Any, host: str | None = None, restarts: int = 0,
          **kwargs: Any) -> Any:
    """Makes kind(*args, **kwargs) in a new worker, and returns an Actor when it is made.

    Its methods return futures, and run one at a time in the order of their calls. If the worker is
    lost, the call that runs and all later ones fail with WorkerLost. Up to `restarts` times a new
    object is made from the same arguments instead, and the later calls go to that.
    """
    if not isinstance(kind, type):
        raise errors.BadType(f"actor() takes a class, not {kind!r}", "actor")
    restarts = _at_least(0, "restarts", restarts)
    executor = _Unlisted(1, retries=0, ship=_shipped())
    try:
        engine = executor._loop
        assert isinstance(engine, Engine)
        birth = executor._call(_instance.make, (kind, *args), kwargs)
        birth.name, birth.host = kind.__name__, host or _next_host(engine)
        life = _Life(engine, birth, host, restarts)
        life.add(birth)
        birth.result()
    except BaseException:
        executor._abort()
        raise
    return Actor(kind, executor, life)
