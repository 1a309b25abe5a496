# SPDX-License-Identifier: BSD-3-Clause
"""pvm.actor(): an object that lives in a worker of its own.

_pool/_actor.py has its life, and _pool/_lending.py the calls from other processes.
"""
import concurrent.futures
import dataclasses
import inspect
from collections.abc import Callable
from typing import Any, Concatenate, Generic, TypeVar, overload

from . import errors
from ._base import _folder, _logs
from ._pool import _loop
from ._pool._actor import ActorEngine, Life
from ._pool._call import Call, Future, Options
from ._pool._items import Args
from ._pool._lending import BorrowedCall, Link, Owned
from ._pool._status import NAME_BYTES_MAX
from ._worker import _instance
from ._worker._needs import Size
from .executor import (Deferred, Env, Executor, HostNames, P, Paths, T, _at_least, _host_names,
                       _limited, _shipped)

C = TypeVar("C")


class _Executor(Executor):
    _kind = "actor"


class Method(Generic[P, T]):
    """A method of an actor. Calling it returns a future."""

    def __init__(self, link: Link, name: str, timeout: float | None = None) -> None:
        self._link, self.__name__, self._timeout = link, name, timeout

    def __repr__(self) -> str:
        return f"<method {self.__name__} of pvm.Actor {self._link.name}>"

    def options(self, *, timeout: float) -> "Method[P, T]":
        """The same method with a time limit of its own; see ActorOptions."""
        return Method(self._link, self.__name__, _limited(Options(0), timeout).timeout)

    @overload
    def __call__(self, /, *args: P.args, **kwargs: P.kwargs) -> Future[T]: ...

    @overload
    def __call__(self, first: Deferred, /, *args: Any, **kwargs: Any) -> Future[T]: ...

    @overload
    def __call__(self, first: Any, second: Deferred, /, *args: Any, **kwargs: Any) -> Future[T]: ...

    @overload
    def __call__(self, first: Any, second: Any, third: Deferred, /, *args: Any,
                 **kwargs: Any) -> Future[T]: ...

    def __call__(self, /, *args: Any, **kwargs: Any) -> Future[T]:
        return self._link.submit(self.__name__, args, kwargs, self._timeout)


class Actor(Generic[C]):
    """The result of actor(). It has the methods of its object and no others, so that no name is
    taken. The object ends, after its calls, with its maker's `with` block or with the last
    reference.

    `model[Model.fit]` is `model.fit`, with its parameters and result known to a type checker.
    """

    __iter__ = None  # despite __getitem__

    def __init__(self, link: Link) -> None:
        self.__link = link

    def __setattr__(self, name: str, value: object) -> None:
        if not name.startswith("_Actor__"):
            self.__delattr__(name)
        super().__setattr__(name, value)

    def __delattr__(self, name: str) -> None:
        raise AttributeError(f"an actor has only the methods of its class; change {name!r} in one "
                             "of them")

    def __repr__(self) -> str:
        return f"<pvm.Actor {self.__link.name}>"

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Actor) and self.__link.identity == other.__link.identity

    def __hash__(self) -> int:
        return hash(self.__link.identity)

    def __dir__(self) -> list[str]:
        return self.__link.methods

    def __getattr__(self, name: str) -> "Method[..., Any]":
        if name.startswith(("__", "_Actor__")) or name not in self.__link.methods:
            raise AttributeError(f"an actor has only the methods of its class, and not {name!r}")
        return Method(self.__link, name)

    def __getitem__(self, method: Callable[Concatenate[C, P], T]) -> Method[P, T]:
        if (name := getattr(method, "__name__", "")) not in self.__link.methods:
            raise errors.BadType(f"an actor takes a method of {self.__link.name} in brackets, not "
                                 f"{method!r}", "actor")
        return Method(self.__link, name)

    def __call__(self, /, *args: Any, **kwargs: Any) -> Future[Any]:
        return self.__link.submit("__call__", args, kwargs, None)

    def __reduce__(self) -> tuple[Any, ...]:
        return Actor, (self.__link,)

    def __enter__(self) -> "Actor[C]":
        return self

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        self.__link.end(error)


@dataclasses.dataclass(frozen=True, kw_only=True)
class ActorOptions:
    """How actors are to run, apart from the arguments of their class:

        model = pvm.ActorOptions(gpus=1, restarts=2).actor(Model, path)

    host: a name or several; by default actors go to all hosts in turn.
    restarts: how often a lost object is made again from the same arguments, for the later calls.
    timeout: a call that runs for more seconds fails with TimeoutError, and the object is lost.
        The constructor has no limit.
    cpus, gpus, memory, gpu_model, gpu_memory: as for Executor, but it keeps them while it is idle.
    name: under which `pvm runs` and `pvm web` show it; by default that of its class.
    ship: as for Executor. While such an executor is open, actors use its environment anyway.
    per_host, env: as for Executor.
    copy_folder, same_path, read_only: as for Executor; the changes come back at its end. Beside an
        executor with such an option, an actor shares the copies of that executor anyway.
    """

    host: HostNames = None
    restarts: int = 0
    timeout: float | None = None
    cpus: int | None = None
    gpus: float | None = None
    memory: Size = None
    gpu_model: str | None = None
    gpu_memory: Size = None
    name: str | None = None
    ship: bool = False
    copy_folder: bool = False
    same_path: bool = False
    read_only: Paths = ()
    per_host: Paths = ()
    env: Env = ()

    def __post_init__(self) -> None:
        _at_least(0, "restarts", self.restarts)
        _limited(Options(0), self.timeout)
        if self.host is not None and self.host != "":
            object.__setattr__(self, "host", _host_names(self.host))

    def actor(self, kind: type[C], /, *args: Any, **kwargs: Any) -> Actor[C]:
        """Like pvm.actor(), but all arguments are for the class."""
        if not isinstance(kind, type):
            raise errors.BadType(f"actor() takes a class, not {kind!r}", "actor")
        name = kind.__name__.encode()[:NAME_BYTES_MAX].decode(errors="ignore")
        executor = _Executor(1, retries=0, ship=_shipped() or self.ship, name=self.name or name,
                             cpus=self.cpus, gpus=self.gpus, memory=self.memory,
                             gpu_model=self.gpu_model,
                             gpu_memory=self.gpu_memory, same_path=self.same_path,
                             read_only=self.read_only, per_host=self.per_host, env=self.env,
                             copy_folder=self.copy_folder or bool(_folder.beside()))
        try:
            assert isinstance(executor._loop, ActorEngine)
            birth = executor._call(_instance.make, (kind, *args), kwargs)
            birth.name = kind.__name__
            life = Life(executor._loop, birth, tuple(self.host or ()), self.restarts,
                        bool(self.timeout))
            life.begin()
        except BaseException:
            executor._abort()
            raise
        return Actor(Owned(kind, executor, life, self.timeout))


def _takes(kind: type, args: Args, name: str) -> bool:
    """Whether the class may accept this keyword after these arguments."""
    try:
        inspect.signature(kind).bind_partial(*args, **{name: None})
    except (TypeError, ValueError) as error:
        return isinstance(error, ValueError)  # it has no signature
    return True


def _requires(kind: type, name: str) -> bool:
    try:
        parameter = inspect.signature(kind).parameters[name]
    except (KeyError, ValueError):
        return False
    return parameter.default is parameter.empty and parameter.kind in (
        parameter.POSITIONAL_OR_KEYWORD, parameter.KEYWORD_ONLY)


def actor(kind: type[C], /, *args: Any, **kwargs: Any) -> Actor[C]:
    """Makes kind(*args, **kwargs) in a new worker, and returns an Actor when it is made.

    Its methods return futures, and run one at a time in the order of their calls. If the worker is
    lost, the call that runs and all later ones fail with WorkerLost.

    Options go to ActorOptions. `host=` and `restarts=` count as options here too, unless the class
    requires them; if it could take them, the logger `pvm` warns.
    """
    options = {}
    for name in [name for name in ("host", "restarts") if name in kwargs]:
        is_taken = isinstance(kind, type) and _takes(kind, args, name)
        if is_taken and _requires(kind, name):
            continue
        options[name] = kwargs.pop(name)
        if is_taken:
            _logs.warn_once(f"pvm.actor() takes {name}= as its own option, so {kind.__name__}() "
                            "does not get it; write pvm.ActorOptions(OPTIONS).actor("
                            f"{kind.__name__}, ARGUMENTS)")
    try:
        return ActorOptions(**options).actor(kind, *args, **kwargs)
    except TypeError as error:
        for field in dataclasses.fields(ActorOptions):
            if field.name in kwargs and not _takes(kind, (), field.name):
                error.add_note(f"as an option of the actor, {field.name}= goes to pvm.ActorOptions")
        raise


def kill(target: Actor[Any] | concurrent.futures.Future[Any]) -> None:
    """Ends an actor at once and for good; its calls fail with WorkerLost. Or ends the call of a
    future, as Executor.kill() does. An actor that runs this call is lost, and may restart."""
    if isinstance(target, Actor):
        vars(target)["_Actor__link"].kill(wait=True)
    elif isinstance(target, BorrowedCall):
        target.kill()
    elif isinstance(target, Call):
        _loop.kill(target)
    else:
        raise errors.BadType("kill() takes an actor, or a future of an actor or executor, not "
                             f"{target!r}", "kill")
