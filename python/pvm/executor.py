# SPDX-License-Identifier: BSD-3-Clause
"""pvm.Executor: a concurrent.futures.Executor that survives the loss of any worker or host."""
import concurrent.futures
import itertools
import math
import operator
import os
import sys
import threading
import time
import weakref
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import partial
from typing import TYPE_CHECKING, Any, Literal, ParamSpec, Protocol, TypeVar, overload

from . import _core, _dask, errors, machine
from ._admission import _thresholds
from ._api._failure import class_names
from ._api._protocol import Setup
from ._base import _imported, _logs
from ._base._folder_service import Options as FolderOptions
from ._copies._folder_engine import FolderActorEngine, FolderEngine
from ._deploy import _hostfile
from ._deploy._installer import Installer
from ._pool import _actor, _loop
from ._pool._call import Call, Future, Options
from ._pool._engine import Engine
from ._pool._items import Args, Kwargs
from ._pool._map import Map, Progress, Results
from ._pool._status import check_name
from ._serialize import _code, _versions
from ._serialize._object_refs import MisplacedFuture, ObjectRefs, Ref
from ._worker import _origin
from ._worker._needs import NOTHING, Needs, Size, changed, needs_of
from .job import Client, Unordered

if TYPE_CHECKING:
    from ._deploy._archive import Environment

A = TypeVar("A")
P = ParamSpec("P")
T = TypeVar("T")
# An argument that arrives as something else, so that its type says nothing about the parameter's.
_Awaited = Ref[Any] | concurrent.futures.Future[Any]
Deferred = _Awaited | Iterable[_Awaited] | Mapping[Any, _Awaited]
Env = str | Iterable[str] | Mapping[str, str | os.PathLike[str] | None] | None
HostNames = str | Iterable[str] | None
Exceptions = type[BaseException] | Iterable[type[BaseException]]

_JOBS_FOLDER_REMEDY = ("pass the data as arguments and results, or use a shared disk, since a job "
                       "gets no copy of the directory")

_executors: "weakref.WeakSet[Executor]" = weakref.WeakSet()
_is_exiting = False  # an exception would then not fail the program


def _at_least(least: int, name: str, value: int) -> int:
    if not hasattr(value, "__index__"):
        raise errors.BadType(f"{name} must be an integer, not {value!r}", "Executor")
    if value < least:
        words = "greater than 0" if least else "at least 0"
        raise errors.BadParam(f"{name} must be {words}, not {value}", "Executor")
    return operator.index(value)


def _limited(options: Options, timeout: float | None) -> Options:
    if timeout is not None and not timeout > 0:
        raise errors.BadParam(f"timeout must be greater than 0, not {timeout}", "options")
    return options._replace(timeout=timeout or options.timeout)


def _host_names(host: str | Iterable[str]) -> tuple[str, ...]:
    words = [host] if isinstance(host, str) or not isinstance(host, Iterable) else list(host)
    if not all(isinstance(word, str) for word in words):
        raise errors.BadType(f"host must be a name or several, not {host!r}", "options")
    if not (names := tuple(dict.fromkeys(" ".join(words).replace(",", " ").split()))):
        raise errors.BadParam(f"host={host!r} names no host; None allows all", "options")
    return names


def _exception_names(retry_on: Exceptions) -> frozenset[str]:
    kinds = [retry_on] if isinstance(retry_on, type) or not isinstance(retry_on, Iterable) else [
        *retry_on]
    if not all(isinstance(kind, type) and issubclass(kind, BaseException) for kind in kinds):
        raise errors.BadType("retry_on must be a class of exceptions or several, not "
                             f"{retry_on!r}", "options")
    return frozenset(class_names(kind)[0] for kind in kinds)


Paths = str | os.PathLike[str] | Iterable[str | os.PathLike[str]] | None


def _paths_of(paths: Paths, option: str) -> list[str]:
    if isinstance(paths, (str, bytes, os.PathLike)):
        return [os.fsdecode(paths)]
    try:
        return [os.fsdecode(path) for path in paths or ()]
    except TypeError:
        raise errors.BadType(f'{option}= takes a path or a list of paths, such as "data", not '
                             f"{paths!r}", "Executor") from None


def _check_context(context: Any) -> None:
    if context is not None and not hasattr(context, "get_start_method"):
        raise errors.BadType(f"mp_context must be a context of multiprocessing, not {context!r}; "
                             "name hosts by hosts=", "Executor")
    if context is not None and context.get_start_method() == "fork":
        raise errors.BadParam("workers cannot be forked, since they may run on other hosts; leave "
                              "out mp_context, and set them up by an initializer", "Executor")


def _environment(ship: "bool | Environment") -> "Environment | None":
    if ship is False:
        return None
    from ._deploy._archive import Environment
    if not isinstance(ship, (bool, Environment)):
        raise errors.BadType(f"ship must be True or False, not {ship!r}", "Executor")
    try:
        return ship if isinstance(ship, Environment) else Environment()
    except OSError as error:
        raise errors.BadParam(f"ship=True cannot read {error.filename}: {error.strerror}; repair "
                              "or remove it", "Executor") from error


class _UpgradeCheck:
    """The hosts keep the environment that they have got, but new workers here would not."""

    def __init__(self, environment: "Environment", versions: Mapping[str, str],
                 waivers: tuple[str, ...]) -> None:
        self._environment, self._versions, self._waivers = environment, versions, waivers
        self._imports, self._problem = _versions.OwnImports(), ""

    def __call__(self) -> None:
        if self._environment.has_changed() or self._problem:
            self._problem = self._imports.explain_upgrade(self._versions, self._waivers)
        if self._problem:
            raise errors.Error(self._problem, "submit")


def _variables_of(env: Env) -> dict[str, str]:
    if isinstance(env, Mapping):
        pairs = list(env.items())
    else:
        words = [env] if isinstance(env, str) or not isinstance(env, Iterable) else env
        pairs = [(word, None) for word in words] if env is not None else []
    variables = {}
    for name, value in pairs:
        if not isinstance(name, str) or not isinstance(value, (str, os.PathLike, type(None))):
            wrong = value if isinstance(name, str) else name
            raise errors.BadType('env= takes names, or a dict of texts such as {"MODE": "fast"}, '
                                 f"and not {wrong!r}", "Executor")
        if not name or set(name) & set("=, \0"):
            raise errors.BadParam(f"env= takes one name at a time, not {name.partition('=')[0]!r}"
                                  '; write ["A", "B"], or {"A": "text"}', "Executor")
        if value is None and name not in os.environ:
            raise errors.BadParam(f"env= names {name}, which is not set here", "Executor")
        variables[name] = os.environ[name] if value is None else os.fspath(value)
    return variables


def _shipped() -> "bool | Environment":
    """The environment of an open executor with ship=True, which actors then use too."""
    return next((ex._loop.installer.environment for ex in list(_executors)
                 if ex._loop.installer.environment and not ex._loop.is_closing), False)


def _close(reference: "weakref.ref[Engine | Client]") -> None:
    """A loop that has ended may have an exception whose traceback refers to its executor."""
    if loop := reference():
        loop.close()


class Keeping(Protocol):
    """A Submitter with keep=True, as a type checker sees it."""

    def options(self, *, timeout: float | None = None, retries: int | None = None,
                host: HostNames = None, retry_on: Exceptions | None = None, cpus: int | None = None,
                gpus: float | None = None, memory: Size = None) -> "Keeping": ...

    def submit(self, fn: Callable[..., T], /, *args: Any, **kwargs: Any) -> Future[Ref[T]]: ...

    def map(self, fn: Callable[..., T], *iterables: Iterable[Any], timeout: float | None = None,
            chunksize: int = 1, buffersize: int | None = None,
            progress: bool = False) -> Iterator[Ref[T]]: ...


class Submitter(concurrent.futures.Executor):
    """submit() and map() of an executor, with certain options."""

    def __init__(self, loop: Engine | Client, functions: _code.Functions, options: Options) -> None:
        self._loop, self._functions, self._options = loop, functions, options
        self._indices = itertools.count()
        self._unread_maps: set[Map] = set()
        if isinstance(loop, Engine):
            loop.run_status.sources = self._unread_maps
            loop.results.pack = functions.contents

    @property
    def _max_workers(self) -> int:
        """dask and others read this of any executor."""
        return self._loop.size

    @overload
    def options(self, *, timeout: float | None = None, retries: int | None = None,
                host: HostNames = None, retry_on: Exceptions | None = None,
                cpus: int | None = None, gpus: float | None = None, memory: Size = None,
                keep: Literal[False] | None = None) -> "Submitter": ...

    @overload
    def options(self, *, timeout: float | None = None, retries: int | None = None,
                host: HostNames = None, retry_on: Exceptions | None = None,
                cpus: int | None = None, gpus: float | None = None, memory: Size = None,
                keep: Literal[True]) -> Keeping: ...

    @overload
    def options(self, *, timeout: float | None = None, retries: int | None = None,
                host: HostNames = None, retry_on: Exceptions | None = None,
                cpus: int | None = None, gpus: float | None = None, memory: Size = None,
                keep: bool) -> Any: ...

    def options(self, *, timeout: float | None = None, retries: int | None = None,
                host: HostNames = None, retry_on: Exceptions | None = None,
                cpus: int | None = None, gpus: float | None = None, memory: Size = None,
                keep: bool | None = None) -> Any:
        """The same executor with other options for its calls.

        A call that runs for more than `timeout` seconds fails with TimeoutError, and its worker
        is ended. With `host`, a name or several, calls run only there. A call that fails with an
        exception of `retry_on` runs again, up to `retries` times. With `keep`, a result stays on
        its host, and its future or map() yields a Ref. Each of `cpus`, `gpus` and `memory`
        replaces that need of the executor, and 0 drops it.
        """
        new = _limited(self._options, timeout)
        if retries is not None:
            new = new._replace(retries=_at_least(0, "retries", retries))
        if host is not None and host != "":
            names = _host_names(host)
            new = (new._replace(host=None, hosts=names) if names[1:] else
                   new._replace(host=names[0], hosts=()))
        if retry_on is not None:
            new = new._replace(retry_on=_exception_names(retry_on))
        if retry_on and not new.retries:
            raise errors.BadParam("retry_on= repeats nothing with retries=0; give retries= too",
                                  "options")
        if keep and self._is_job:
            raise errors.BadParam("keep=True does not work with job=, whose results remain after "
                                  "this process ends; write large results to files", "options")
        if keep is not None:
            new = new._replace(keep=bool(keep))
        if any(amount is not None for amount in (cpus, gpus, memory)):
            new = new._replace(needs=self._own_needs(cpus, gpus, memory))
        other = object.__new__(Submitter)
        vars(other).update(vars(self), _options=new, _keeps_alive=self)
        return other

    def _own_needs(self, cpus: int | None, gpus: float | None, memory: Size) -> Needs | None:
        usual = self._loop.origin.needs or NOTHING
        needs = changed(self._options.needs or usual,
                        None if cpus is None else _at_least(0, "cpus", cpus), gpus, memory)
        if needs == usual:
            return None
        if isinstance(self._loop, Engine):
            self._loop.allow_needs()
        return needs

    @overload
    def submit(self, fn: Callable[..., T], first: Deferred, /, *args: Any,
               **kwargs: Any) -> Future[T]: ...

    @overload
    def submit(self, fn: Callable[..., T], first: Any, second: Deferred, /, *args: Any,
               **kwargs: Any) -> Future[T]: ...

    @overload
    def submit(self, fn: Callable[..., T], first: Any, second: Any, third: Deferred, /, *args: Any,
               **kwargs: Any) -> Future[T]: ...

    @overload
    def submit(self, fn: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> Future[T]: ...

    def submit(self, fn: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Future[Any]:
        """Runs fn(*args, **kwargs) on a worker, with copies that are taken at once.

        A future among the arguments arrives as its value, when it has one.
        """
        loop = self._loop
        if type(loop) is Client:
            if _dask.is_batch(fn):
                return _dask.submit_to_job(self, fn, *args)
            return self._submit_to_job(fn, args, kwargs)
        call = (_dask.call_for(self, _dask.run, fn, *args) if _dask.is_batch(fn) else
                self._call(fn, args, kwargs))
        if self._unread_maps:
            self._keep_order()
        future = call.handle()
        _core.uninterrupted(loop.submit, call)
        return future

    def __call__(self, graph: Any, keys: Any, **options: Any) -> Any:
        """dask calls this for scheduler=ex."""
        caller = sys._getframe(1)
        is_dasks = caller.f_globals.get("__name__") == "dask.base"
        _dask.warn_of_ignored(self, graph, options,
                              caller.f_locals.get("collections", ()) if is_dasks else ())
        if (copies := self._loop.copies) and copies.options.same_path:
            self._loop.check_open()
            with copies.around_graph():
                return _dask.compute(self, graph, keys, options)
        return _dask.compute(self, graph, keys, options)

    @property
    def _is_job(self) -> bool:
        return isinstance(self._loop, Client)

    def _submit_to_job(self, fn: Callable[..., Any], args: Args, kwargs: Kwargs,
                       wait: bool = True, unordered: Unordered | None = None) -> Call:
        assert isinstance(self._loop, Client)
        packer = _code.Packer(self._functions, fn)
        return self._loop.submit(packer, self._functions.get(packer), [(args, kwargs)],
                                 self._options, wait, unordered)[0]

    def _submit_task(self, call: Call, may_stay: bool) -> Call:
        """For dask. The result is a Ref if it has stayed on its host."""
        assert isinstance(self._loop, Engine)
        if may_stay:
            call.keep_if_large()
        else:
            self._keep_order()
        future = call if may_stay else call.handle()
        _core.uninterrupted(self._loop.submit, call)
        return future

    def _keep_order(self) -> None:
        for earlier in list(self._unread_maps) if self._loop.size == 1 else ():
            earlier.make_way()

    def _call(self, fn: Callable[..., Any], args: Args, kwargs: Kwargs,
              refs: ObjectRefs | None = None) -> Call:
        packer, function, first = self._function_for(fn)
        return Call(function, packer.arguments((*first, *args), kwargs, False, refs).joined(),
                    self._options, next(self._indices))

    def _function_for(self, fn: Callable[..., Any]) -> tuple[_code.Packer, _code.Function, Args]:
        """With the arguments that come first: a callable that holds a future travels as one."""
        packer = _code.Packer(self._functions, fn)
        try:
            return packer, self._functions.get(packer), ()
        except MisplacedFuture as error:
            try:
                packer.pack(fn)
            except Exception:
                raise error from None
        packer = _code.Packer(self._functions, operator.call)
        plain = self._functions.get(packer)
        return packer, _code.Function(_code.name_of(fn), plain.data, plain.epoch), (fn,)

    def put(self, obj: T) -> Ref[T]:
        """Takes a copy that travels once to each host that needs it. In a call's arguments the
        reference arrives as the object, whose arrays all workers of a host share read-only."""
        if isinstance(self._loop, Client):
            raise errors.BadParam("put() does not work with job=, whose calls continue after this "
                                  "process ends; pass the data in initargs=", "put")
        self._loop.check_open()
        return Ref.to_copy(self._functions.put(obj))

    @overload
    def map(self, fn: Callable[[A], T], items: Iterable[A], /, *, timeout: float | None = None,
            chunksize: int = 1, buffersize: int | None = None,
            progress: bool = False) -> Iterator[T]: ...

    @overload
    def map(self, fn: Callable[..., T], *iterables: Iterable[Any], timeout: float | None = None,
            chunksize: int = 1, buffersize: int | None = None,
            progress: bool = False) -> Iterator[T]: ...

    def map(self, fn: Callable[..., T], *iterables: Iterable[Any], timeout: float | None = None,
            chunksize: int = 1, buffersize: int | None = None,
            progress: bool = False) -> Iterator[T]:
        """Like the built-in map(). Takes its input at once, or only `buffersize` items ahead.

        Short items travel in chunks without `chunksize`. Ctrl-C interrupts the map's calls.
        """
        deadline = math.inf if timeout is None else time.monotonic() + timeout
        _at_least(1, "chunksize", chunksize)
        _at_least(1, "buffersize", 1 if buffersize is None else buffersize)
        self._functions.is_look_due = True
        loop, (packer, function, first) = self._loop, self._function_for(fn)
        if first and iterables:
            iterables = itertools.repeat(*first), *iterables
        loop.check_open()
        if isinstance(loop, Client):
            if buffersize or chunksize > 1:
                loop.notify_once("map", (
                    "buffersize= and chunksize= have no effect with job=, which stores all items "
                    "at once and runs each by itself; leave them out"))
            calls = loop.submit(packer, function, ((args, {}) for args in zip(*iterables)),
                                self._options)
            results = Results(calls, len(calls))
        else:
            self._keep_order()
            results = Map(loop, packer, function, iterables, self._options, chunksize, buffersize,
                          self._unread_maps)
        try:
            results.start()
        except BaseException as error:
            results.abandon(error)
            raise
        line = Progress(function.name, results.total, loop) if progress else None
        return results.iterate(deadline, line, self)


class Executor(Submitter):
    """Runs calls on all hosts of the virtual machine, and starts a temporary one if none runs.

    max_workers: by default one for each processor of each host, also of hosts that join later.
    cpus, gpus, memory: what each worker has to itself, such as 4, 0.5 and "8G". A host gets as many
        workers as fit, and they take turns with those of other executors and of `pvm run`.
    gpu_model, gpu_memory: the kind of GPU, such as "A100,H100" and at least "24G"; see pvm-run(1).
    hosts: names or a hostfile, added unless they are there; see add_hosts(). Runs and other
        programs' executors use those that it adds only if they name them too.
    retries: how often a call runs again after its worker was lost. Then it fails with WorkerLost.
    initializer, initargs: called in each worker before its first call.
    mp_context: as for ProcessPoolExecutor, but workers are always spawned.
    max_tasks_per_child: after so many calls a worker ends, and a new one takes its place.
    output: whether the workers' output is printed here.
    job: a name under which calls and results outlive this process; see pvm.job.
    store: a folder for the job that all hosts see; by default the mailboxes hold it.
    retry_failed: whether the job's calls that have failed in earlier runs run again.
    stored_values: whether the job goes on although its variables or input files have changed.
        Its stored calls and results stay as they are.
    name: under which `pvm runs` and `pvm web` show it; by default the script's, or the job's.
    ship: whether hosts get a copy of this venv or conda environment, which they keep. A host that
        lacks this version of Python gets the interpreter too.
    copy_folder: whether a host that does not share this folder works in a copy of it. Otherwise
        it works in an empty one. Either way a call's files come back before its result.
    same_path: the same, and the copy lies at this folder's own path, so that absolute paths work.
    read_only: files or folders in this folder that calls only read, so that a host has them only
        once. It implies copy_folder.
    per_host: patterns for the files, and names of the packages, in which hosts may differ.
    software: "mine" or "host" decides whose Python and programs other hosts use; see pvm-fs(1).
    env: variables for the workers on all hosts, as names or as a dict. Other computers get a secret
        such as AWS_SECRET_ACCESS_KEY only if it is named here.
    """

    _variables: Mapping[str, str] = {}  # for the workers, in place of this process's
    _thread_variables: tuple[str, ...] = ()  # that workers limit besides OpenMP's
    _kind = "executor"

    def __init__(self, max_workers: int | None = None, mp_context: Any = None,
                 initializer: Callable[..., object] | None = None, initargs: Iterable[Any] = (), *,
                 max_tasks_per_child: int | None = None, hosts: machine.Hosts = (),
                 retries: int = 2, output: bool = True, job: str | None = None,
                 store: str | os.PathLike[str] | None = None, retry_failed: bool = False,
                 ship: "bool | Environment" = False, name: str | None = None,
                 cpus: int | None = None, gpus: float | None = None,
                 memory: Size = None, gpu_model: str | None = None,
                 gpu_memory: Size = None, copy_folder: bool = False,
                 same_path: bool = False, read_only: Paths = (), per_host: Paths = (),
                 env: Env = (), stored_values: bool = False,
                 software: Literal["mine", "host"] | None = None) -> None:
        needs = needs_of(0 if cpus is None else _at_least(1, "cpus", cpus), gpus, memory,
                         gpu_model, gpu_memory)
        if max_workers is not None:
            max_workers = _at_least(1, "max_workers", max_workers)
        if max_tasks_per_child is not None:
            max_tasks_per_child = _at_least(1, "max_tasks_per_child", max_tasks_per_child)
        _check_context(mp_context)
        if initializer is not None and not callable(initializer):
            raise errors.BadType("initializer must be a callable", "Executor")
        if store is not None and job is None:
            raise errors.BadParam('store= needs the name of a job, as in job="sweep"', "Executor")
        if retry_failed and job is None:
            raise errors.BadParam("retry_failed= repeats the calls of an earlier run, so it needs "
                                  "job=; within a run, use options(retry_on=)", "Executor")
        if stored_values and job is None:
            raise errors.BadParam("stored_values= resumes an earlier run, so it needs job=",
                                  "Executor")
        if name is not None and job is not None:
            raise errors.BadParam("a job is shown under its own name; leave out name=", "Executor")
        data = [os.path.expanduser(path) for path in _paths_of(read_only, "read_only")]
        copying = {"same_path": same_path, "read_only": data, "copy_folder": copy_folder}
        copy_option = next(filter(copying.get, copying), None)
        if copy_option and job is not None:
            raise errors.BadParam(f"{copy_option}= does not work with job=, whose calls continue "
                                  "after this process ends; use `pvm run --detach`", "Executor")
        if software not in (None, "mine", "host"):
            raise errors.BadParam(f'software= takes "mine" or "host", not {software!r}', "Executor")
        if software == "mine" and job is not None:
            raise errors.BadParam("a job cannot use your software, because its calls continue "
                                  "after this process ends; give ship=True", "Executor")
        name = "" if name is None else check_name(name)
        functions = _code.Functions(is_job=job is not None)
        initargs = tuple(initargs) if initializer else ()
        start, blobs = (functions.initializer(partial(initializer, *initargs)) if initializer
                        else (None, []))
        setup = Setup(_imported.own_path(), _logs.levels(), output, start, max_tasks_per_child,
                      _versions.installed(), self._kind == "actor", self._thread_variables,
                      frozenset() if job is None else _versions.OwnImports().find())
        origin = _origin.of_this_process(self._variables, needs, job is not None,
                                         _variables_of(env))._replace(
            per_host=tuple(_paths_of(per_host, "per_host")))
        wanted = _hostfile.read(hosts)
        origin.variables.extend(_thresholds.variables_for(host.line for host in wanted))
        installer = Installer(_environment(ship))
        if installer.environment:
            functions.check = _UpgradeCheck(installer.environment, setup.versions, origin.per_host)
        loop: Engine | Client
        if job is not None:
            loop = Client(job, store, max_workers, setup, origin, initializer, initargs, installer,
                          retry_failed, stored_values)
        else:
            make = FolderActorEngine if setup.is_actor else FolderEngine
            loop = make(max_workers, setup, origin, installer, name, kind=self._kind)
            loop.folder_options = FolderOptions(origin.folder, bool(copy_option), bool(same_path),
                                                tuple(data), origin.per_host,
                                                software or ("host" if ship else ""))
        super().__init__(loop, functions, Options(_at_least(0, "retries", retries)))
        loop.blobs = blobs
        loop.start(wanted, job)
        _executors.add(self)
        weakref.finalize(self, _close, weakref.ref(loop))
        try:
            if isinstance(loop, Engine):
                loop.await_start(bool(hosts))
            else:
                machine.warn_of_logout()
        except BaseException:
            self._abort()
            raise

    @property
    def _broken(self) -> bool:
        return self._loop.failure is not None

    def kill(self, future: concurrent.futures.Future[Any]) -> None:
        """Cancels the call. If it has begun, ends its worker; it then fails with WorkerLost."""
        if not isinstance(future, Call):
            raise errors.BadType("kill() takes a future that submit() has returned", "kill")
        _loop.kill(future)

    def sync_folder(self) -> None:
        """Waits for the calls so far, also those of the actors that share the copies, and then
        gives all hosts the present state of the directory. It leaves out files that are open for
        writing."""
        if not (self._loop.copies and self._loop.copies.options.is_copy):
            remedy = _JOBS_FOLDER_REMEDY if self._is_job else "pass copy_folder=True"
            raise errors.BadParam(f"this executor has made no copies of the directory; {remedy}",
                                  "sync_folder")
        self._loop.check_open()
        self._loop.copies.sync(self._unread_maps)

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        self._finish_maps(cancel_futures)
        self._loop.close()
        if cancel_futures:
            self._loop.post(self._loop.cancel_all)
        if wait:
            self._loop.join()
            self._functions.clear()
            if not _is_exiting:
                self._loop.check_end()

    def kill_workers(self) -> None:
        """Shuts down without waiting. Calls that run fail with WorkerLost, the others are
        cancelled."""
        self.shutdown(wait=False, cancel_futures=True)
        self._loop.installer.stop()
        self._loop.post(self._loop.kill_workers, False)

    terminate_workers = kill_workers

    def _finish_maps(self, cancel: bool) -> None:
        for unread in list(self._unread_maps):
            unread.finish_reading(cancel or self._broken)

    def _abort(self) -> None:
        self.shutdown(wait=False, cancel_futures=True)
        self._loop.abort(sys.exception())

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        """Waits for the calls. Ctrl-C, before or meanwhile, interrupts them."""
        try:
            if not isinstance(error, KeyboardInterrupt):
                self._finish_maps(cancel=error is not None)
                self.shutdown()
        finally:
            self._abort()


def _finish_all() -> None:
    """The actors end last, since the calls of executors may use them."""
    global _is_exiting
    _is_exiting = True
    error = None if hasattr(sys, "ps1") else getattr(sys, "last_value", None)
    for life in _actor.lives():
        life.expect_end(error)
    for executor in list(_executors):
        if executor._kind != "actor":
            executor.__exit__(None, error, None)
    for loop in list(_loop.running):
        if not isinstance(loop, _actor.ActorEngine):
            loop.join()
    _actor.end_all(error)


# As concurrent.futures does: this runs before the functions of atexit.
getattr(threading, "_register_atexit")(_finish_all)
os.register_at_fork(after_in_child=_executors.clear)
