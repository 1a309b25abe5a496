# SPDX-License-Identifier: BSD-3-Clause
"""Importing this registers the joblib backend "pvm", which scikit-learn uses too.

parallel_backend("pvm") shares one pvm.Executor() while folder and environment stay the same.
parallel_backend("pvm", executor=ex) uses yours, and ship=True sends your environment.

At most n_jobs calls run at a time. An array above max_nbytes is read once for each run of a
Parallel and travels once to each host; every call gets a private mapping of it. A numpy.memmap that
is open for writing keeps its calls on this host, where their writes reach the file.

Batches that are sized by the clock would differ from run to run, and would share a time limit and
the retries. So with job=, timeout= or retry_on= each call travels alone.
"""
import inspect
import math
import operator
import os
import sys
import time
import warnings
from collections.abc import Callable
from concurrent.futures import Future
from contextlib import suppress
from typing import Any

from joblib import register_parallel_backend  # type: ignore[import]
from joblib._parallel_backends import (AutoBatchingMixin, FallbackToBackend,  # type: ignore[import]
                                       ParallelBackendBase, SequentialBackend)

from . import _core, _memmap, errors
from ._api._digest import digest
from ._base import _logs
from ._base._blob import Blob
from ._pool import _loop
from ._pool._call import Call
from ._pool._engine import Engine
from ._pool._pending_calls import PendingCalls
from ._serialize._object_refs import LARGE_BYTES, JobRefs, ObjectRefs, Copies, array_from
from ._serialize._code import Packer, name_of
from .executor import Executor
from .task import me

Settings = dict[str, Any]  # joblib's options for a backend

# These only choose among backends, or set what joblib itself prints.
_FOR_JOBLIB = {"prefer", "require", "verbose", "context"}
_HONOURED = {"max_nbytes", "mmap_mode", "initializer", "initargs", "ship"}
_WITHOUT_EFFECT = {"temp_folder": "large arrays are shared in memory",
                   "idle_worker_timeout": "workers stay until the executor ends"}


class _RunCopies(Copies):
    """Like joblib's own backend, it reads an array once in each run of a Parallel."""

    def __init__(self) -> None:
        super().__init__()
        self.checked: set[int] = set()

    def blob_of(self, array: Any) -> Blob:
        blob = self.known(array) if id(array) in self.checked else None
        self.checked.add(id(array))
        return blob or super().blob_of(array)


class _BatchRefs(ObjectRefs):
    def __init__(self, copies: Copies | None, options: Settings) -> None:
        """Without `copies` it makes no blobs, as a job needs."""
        super().__init__(copies)
        limit, self._mode = options.get("max_nbytes", LARGE_BYTES), options.get("mmap_mode")
        self.large_bytes = math.inf if limit is None else limit
        self.writes_to_file = False

    def reduce(self, obj: Any) -> Any:
        numpy = sys.modules.get("numpy")
        if (numpy and type(obj) in (numpy.ndarray, numpy.memmap) and obj.nbytes and
                not obj.dtype.hasobject):
            whole = _memmap.mapping_of(obj)
            if whole is not None and whole.mode != "c":
                return self._reduce_mapped(obj, _memmap.span_of(obj, whole))
            if obj.nbytes > self.large_bytes and self._mode in ("r+", "w+"):
                raise errors.BadParam(f"with mmap_mode={self._mode!r} calls would share what they "
                                      "write, which hosts cannot; pass a numpy.memmap", "submit")
            if self.copies and obj.nbytes > self.large_bytes:
                return array_from(obj, self.part(self.copies.blob_of(obj)))
        return super().reduce(obj)

    def _reduce_mapped(self, array: Any, span: _memmap.Span | None) -> Any:
        if array.flags.writeable and (span or self.copies is None):
            self.writes_to_file = True
            return _memmap.load, (span, None)
        if self.copies is None:
            return NotImplemented
        if span is None:  # no worker can reach the file, so writes must fail
            return array_from(array, self.part(self.copies.blob_of(array), is_private=False))
        self.blobs.append(copy := _memmap.LateCopy(array))
        return _memmap.load, (span, (copy.key, "F" if array.flags.fnc else "C"))


class _JobRefs(_BatchRefs, JobRefs):
    pass


def _run_apart(batch: Any, items: list[tuple[Any, ...]]) -> Any:
    batch.items = map(_core.loads, items)
    return batch()


def _check_options(options: Settings) -> None:
    for name, value in options.items():
        if name in _WITHOUT_EFFECT:
            if value is not None:
                warnings.warn(f'the backend "pvm" does not use {name}: {_WITHOUT_EFFECT[name]}',
                              stacklevel=5)
        elif name not in _FOR_JOBLIB | _HONOURED:
            is_executors = name in inspect.signature(Executor).parameters
            remedy = f"give executor=pvm.Executor({name}=...)" if is_executors else "leave it out"
            raise errors.BadType(f'the backend "pvm" has no option {name}; {remedy}', "joblib")


def _surroundings() -> object:
    """Equal as long as new workers would get the same variables and folder."""
    folder = None
    with suppress(OSError):
        folder = os.getcwd(), os.stat(".").st_ino
    return set(_core.environment()), folder


class _Shared(Executor):
    """The executor for all who bring none. Other settings or surroundings bring a new one."""

    _latest: "_Shared | None" = None
    _thread_variables = "NUMBA_NUM_THREADS",

    def __init__(self, settings: object, variables: dict[str, str], start: tuple[Any, Any],
                 ship: bool) -> None:
        self._settings, self._variables = settings, variables
        super().__init__(initializer=start[0], initargs=start[1], ship=ship)
        self._surroundings = _surroundings()

    def is_outdated(self) -> bool:
        return self._broken or self._surroundings != _surroundings()

    @classmethod
    def get(cls, threads: int | None, options: Settings) -> Executor:
        names = ParallelBackendBase.MAX_NUM_THREADS_VARS
        variables = {} if threads is None else dict.fromkeys(names, str(threads))
        start = options.get("initializer"), tuple(options.get("initargs", ()))
        settings = variables, start[0], digest(start), (ship := options.get("ship", False))
        if cls._latest is None or cls._latest.is_outdated() or cls._latest._settings != settings:
            if start[0] and cls._latest and cls._latest._settings == settings:
                _logs.warn(_loop.explain_new_workers(
                    "a failure, or a change of the directory or the environment"))
            cls._latest = cls(settings, variables, start, ship)
        return cls._latest


class Backend(AutoBatchingMixin, ParallelBackendBase):  # type: ignore[misc]
    """Each Parallel gets one of its own, since joblib does not say for which one it calls."""

    supports_timeout = supports_retrieve_callback = supports_inner_max_num_threads = True
    default_n_jobs = -1
    parallel: Any = None
    _began_ns = 0  # this run of the Parallel
    _pre_dispatch: object = None  # the user's, while a job has all calls dispatched

    def __init__(self, executor: Executor | None = None, nesting_level: int | None = None,
                 inner_max_num_threads: int | None = None, **options: Any) -> None:
        super().__init__(nesting_level=nesting_level, inner_max_num_threads=inner_max_num_threads)
        _check_options(options)
        self._given, self._own_options, self._options = executor, options, options
        self._in_use: Executor | None = None  # from configure() to terminate()
        self._pending_calls: PendingCalls | None = None
        self._copies = _RunCopies()
        self._futures: set[Future[Any]] = set()

    @property
    def _executor(self) -> Executor:
        return self._in_use or self._given or _Shared.get(self.inner_max_num_threads, self._options)

    def _limit(self, n_jobs: int | None) -> float:
        if n_jobs == 0:
            raise ValueError("n_jobs must not be 0; -1 means all workers")
        if n_jobs in (None, -1):
            return math.inf
        assert n_jobs
        return n_jobs if n_jobs > 0 else max(self._executor._max_workers + 1 + n_jobs, 1)

    def effective_n_jobs(self, n_jobs: int | None) -> int:
        if n_jobs is not None and n_jobs > 0:
            return n_jobs
        limit = min(self._limit(n_jobs), self._executor._max_workers)
        return max(int(limit), 2)  # 1 would run here

    def configure(self, n_jobs: int | None = 1, parallel: Any = None, **options: Any) -> int:
        if n_jobs == 1 and hasattr(parallel, "_get_sequential_output"):  # joblib runs them itself
            raise FallbackToBackend(SequentialBackend(nesting_level=self.nesting_level))
        if self.parallel not in (None, parallel):
            raise FallbackToBackend(Backend(self._given, self.nesting_level,
                                            self.inner_max_num_threads, **self._own_options))
        given = options.pop("executor", self._given)
        _check_options(options)
        self.parallel, self._options = parallel, {**self._own_options, **options}
        for name in filter(self._options.get, ("initializer", "ship") if given else ()):
            raise errors.BadParam(f"the workers of your executor have started; give {name}= to "
                                  "pvm.Executor()", "joblib")
        if given and self.inner_max_num_threads is not None:
            raise errors.BadParam("the workers of your executor have started; in place of "
                                  "inner_max_num_threads, set OMP_NUM_THREADS before", "joblib")
        if given and given._options.keep:
            raise errors.BadParam("keep=True does not work with joblib, which reads all results; "
                                  "use map()", "joblib")
        self._in_use = given or _Shared.get(self.inner_max_num_threads, self._options)
        self._width, self._pending_calls = self._limit(n_jobs), None
        return self.effective_n_jobs(n_jobs)

    def start_call(self) -> None:
        self._copies.checked.clear()
        self._began_ns = time.time_ns()
        if type(self._in_use) is _Shared and self._in_use.is_outdated():
            self._in_use = _Shared.get(self.inner_max_num_threads, self._options)
        self._executor._functions.is_look_due = True
        if self._executor._is_job and self.parallel.batch_size in ("auto", 1):
            self._pre_dispatch = self._pre_dispatch or self.parallel.pre_dispatch
            self.parallel.pre_dispatch = "all"  # the job is to go on without this process

    def stop_call(self) -> None:
        if self._pre_dispatch:
            self.parallel.pre_dispatch, self._pre_dispatch = self._pre_dispatch, None

    def compute_batch_size(self) -> int:
        executor = self._executor
        is_apart = executor._is_job or executor._options.timeout or executor._options.retry_on
        return 1 if is_apart else int(super().compute_batch_size())

    def _call_for(self, batch: Any) -> Call:
        """In one pickle the calls of a batch would share a mapping, and see each other's writes."""
        executor, refs = self._executor, _BatchRefs(self._copies, self._options)
        executor._functions.with_futures(refs)
        items = getattr(batch, "items", [])
        try:
            call = executor._call(operator.call, (batch,), {}, refs)
        except errors.Error:
            for function, args, kwargs in items:  # these name the culprit
                executor._call(function, args, kwargs, refs)
            raise
        if refs.blobs and len(items) > 1:
            batch.items = []
            try:
                packer = Packer(executor._functions, _run_apart)
                pickles = [packer.pack(item, True, refs).parts for item in items]
                call = executor._call(_run_apart, (batch, pickles), {}, refs)
            finally:
                batch.items = items
        call.name = name_of(items[0][0] if items else batch)
        if len(items) > 1:
            call.count = len(items)
        if refs.writes_to_file:
            call.host, call.hosts = me().host, ()
        return call

    def _submit(self, batch: Any) -> Future[Any]:
        executor = self._executor
        if not isinstance(executor._loop, Engine):
            return self._submit_to_job(batch)
        if self._pending_calls is None or self._pending_calls.engine is not executor._loop:
            self._pending_calls = PendingCalls(executor._loop, self._width)
        call = self._call_for(batch)
        call.submit_ns = self._began_ns
        executor._loop.run_status.add_bulky(call)
        _core.uninterrupted(self._pending_calls.add, call)
        return call

    def _submit_to_job(self, batch: Any) -> Future[Any]:
        executor, refs = self._executor, _JobRefs(None, self._options)
        if self._width < executor._max_workers:
            raise errors.BadParam("a job runs its calls on all its workers; set max_workers= in "
                                  "place of n_jobs=", "joblib")
        Packer(executor._functions, batch).arguments([batch], {}, refs=refs)
        if refs.writes_to_file:
            raise errors.BadParam("a job's writes into a numpy.memmap would be lost; open it with "
                                  'mode "r", and return the results', "joblib")
        # The thread that stores the call may be in a callback, waiting for joblib's lock.
        return executor._submit_to_job(operator.call, (batch,), {}, wait=False)

    def submit(self, func: Callable[[], Any],
               callback: Callable[[Future[Any]], object] | None = None) -> Future[Any]:
        try:
            future = self._submit(func)
        except Exception as error:  # joblib also submits from callbacks, where it would be lost
            future = Future()
            future.set_exception(error)
        setattr(future, "get", future.result)  # for joblib before 1.3
        self._futures.add(future)
        future.add_done_callback(self._futures.discard)
        if callback:
            future.add_done_callback(callback)
        return future

    apply_async = submit  # its name before joblib 1.5

    def retrieve_result_callback(self, future: Future[Any]) -> Any:
        return future.result()

    def abort_everything(self, ensure_ready: bool = True) -> None:
        if self._in_use and not self._in_use._is_job:
            calls = [future for future in list(self._futures) if isinstance(future, Call)]
            for call in calls:
                call.cancel()
            _loop.interrupt(self._in_use._loop, calls)

    def terminate(self) -> None:
        self.reset_batch_stats()
        self._copies.clear()
        self._in_use = self._pending_calls = None


register_parallel_backend("pvm", Backend)
