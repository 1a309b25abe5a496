# SPDX-License-Identifier: BSD-3-Clause
"""dask with scheduler=ex: values that stay on the hosts, and shuffles that are whole on any hosts,
also when workers are lost.

dask's own scheduler runs in the client. Where a task's value is large and only other tasks need it,
that scheduler gets a Ref in its place, and passes it on to those.

dask shuffles through a partd.File, a folder to which tasks append. Each host would have a folder of
its own, and a task that runs again would append twice. So the file's place is taken by a Store in
the client. The data that a task appends travel with its result, which counts once. It reads by
asking the client.

Older releases of dask deal the keys of a bag by hash(), which differs between workers. They get
stable_hash() in its place.

dask.array.store() writes into its target from the tasks. They get a numpy.memmap as joblib's calls
do, and refuse an array of which they have only a copy.
"""
import os
import pickle
import re
import shutil
import sys
import tempfile
import zlib
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping
from concurrent.futures import Future
from contextlib import suppress
from functools import partial
from numbers import Number
from types import FunctionType, SimpleNamespace
from typing import TYPE_CHECKING, Any, NamedTuple, NoReturn

from . import _memmap, errors
from ._api._digest import digest
from ._api._pickling import ForClient, Reduced, Reduction
from ._base import _blob
from ._base._locks import Lock
from ._objects import _object_cache
from ._pool import _loop
from ._pool._call import Call, Options
from ._serialize._object_refs import JobRefs, ObjectRefs, Ref
from .job import Unordered
from .task import me

if TYPE_CHECKING:
    from .executor import Submitter

Batch = list[tuple[Any, ...]]  # for each task: key, (task, inputs), and dask's helpers
Execute = Callable[[Batch], Batch]  # dask.local.batch_execute_tasks
Appended = list[tuple[int, dict[Any, bytes]]]  # the key of a Store, and data by name

# With these dask itself looks at the values.
_WATCHING_OPTIONS = "cache", "rerun_exceptions_locally", "dumps", "loads", "get_id"
_BLIND_CALLBACKS = "ProgressBar", "Profiler", "TqdmCallback"
# The annotations and options that other schedulers honour.
_REMEDIES = {
    "resources": "give cpus=, gpus= or memory= to the executor or its options()",
    "workers": "use scheduler=ex.options(host=...)",
    "retries": "use scheduler=ex.options(retry_on=Exception, retries=N)",
    "priority": "compute the urgent results first",
    "executor": "each task runs in the main thread of a worker",
    "actors": "use pvm.actor()",
    "num_workers": "give max_workers= to the executor",
    "initializer": "give it to the executor",
    "pool": "leave out either that or scheduler=",
}
_IGNORED_SETTINGS = "num_workers", "multiprocessing.initializer"  # of dask.config
_WRITERS = "store_chunk", "load_store_chunk"  # of dask.array.core
_TOKEN = re.compile("[0-9a-f]{12}")  # in a key; it may be drawn anew in each run

_appended: Appended = []  # by the batch that this worker runs


def _is_partd(value: object) -> bool:
    return "partd" in sys.modules and isinstance(value, sys.modules["partd"].core.Interface)


def _refuse(reason: str) -> NoReturn:
    raise errors.BadParam(f"dask cannot shuffle through the disk {reason}; set its configuration "
                          '"dataframe.shuffle.method" to "tasks"', "submit")


# ---- in the client ----

class Store(_blob.Blob):
    """Lives as long as dask keeps a result that contains the store."""

    def __init__(self) -> None:
        super().__init__()
        folder = sys.modules["dask"].config.get("temporary_directory", None)
        self._file = tempfile.TemporaryFile(dir=folder)
        self._spans: dict[Any, list[tuple[int, int]]] = defaultdict(list)

    def __del__(self) -> None:
        if hasattr(self, "_file"):
            self._file.close()

    def append(self, data: dict[Any, bytes]) -> None:
        for name, value in data.items():
            self._spans[name].append((self._file.tell(), len(value)))
            self._file.write(value)
        self._file.flush()

    def answer(self, question: Any) -> bytes:
        return b"".join(os.pread(self._file.fileno(), size, offset)
                        for offset, size in self._spans.get(question, ()))

    def __reduce__(self) -> Reduction:
        return Remote, (self.key,)


def _store(key: int) -> Any:
    return _blob.by_key[key]


class _Results(Batch):
    """Of a batch, as against the value of a task."""


def _commit(results: Batch, appended: Appended) -> Batch:
    for key, data in appended:
        _store(key).append(data)
    return _Results(results)


class DaskRefs(ObjectRefs):
    options: Options | None = None  # of a call that may map the client's files
    has_mapped = False

    def _may_run_here(self) -> bool:
        options, here = self.options, me().host
        return options is not None and here in (options.hosts or [options.host or here])

    def reduce(self, obj: Any) -> Any:
        if (type(obj) is FunctionType and obj.__name__ in _WRITERS and
                obj.__module__ == "dask.array.core"):
            return partial, (write_chunk, obj.__name__)
        if _memmap.writes_through(obj) and self._may_run_here() and (
                span := _memmap.span_of(obj, _memmap.mapping_of(obj))):
            self.has_mapped = True
            return _memmap.load, (span, None)
        if (type(obj) is partial and obj.keywords.get("hash") is hash and
                getattr(obj.func, "__module__", "") == "dask.bag.chunk"):
            return partial(obj, hash=stable_hash).__reduce__()
        if type(obj) is Store:
            self.blobs.append(obj)  # for a task that is computed again
        return super().reduce(obj)


class _JobRefs(DaskRefs, JobRefs):
    pass


def is_batch(fn: object) -> bool:
    """Whether `fn` is the function to which dask gives its tasks."""
    return fn is getattr(sys.modules.get("dask.local"), "batch_execute_tasks", is_batch)


def call_for(executor: "Submitter", runner: Callable[..., object], execute: object,
             batch: Batch) -> Call:
    refs = DaskRefs()
    refs.options = executor._options
    name = sys.modules["dask"].utils.key_split(batch[0][0])
    try:
        call = executor._call(runner, (execute, batch), {}, executor._functions.with_futures(refs))
    except errors.BadType as error:
        _, _, reason = str(error).partition(" cannot be sent: ")
        raise errors.BadType(f"dask's task {name} cannot be sent: {reason or error}. If the task "
                             "writes a file for a library, as in xarray's to_netcdf(), first "
                             "call compute() or load(), and write the result", "submit") from error
    if refs.has_mapped:
        call.host, call.hosts = me().host, ()
        call.options = call.options._replace(host=call.host, hosts=())  # for a repeat
    call.name = name
    return call


def _content(key: object, work: Any) -> bytes:
    """The same for the same task in another run. Each key that may be random counts by what it
    stands for. A task that has no digest is never found again."""
    try:
        inputs = work[1] if type(work) is tuple else {}
        prints = {name: digest(value, aliases={}) for name, value in inputs.items()}
        aliases = {name: b"key" + each for name, each in {key: b"", **prints}.items()
                   if _TOKEN.search(str(name))}
        return digest((work[0] if type(work) is tuple else work, {*prints.items()}), None, aliases)
    except Exception:
        return os.urandom(16)


class _Place(NamedTuple):
    """Tells apart tasks with equal code and inputs, whose results may differ. dask starts them in
    the order of their keys, which it draws anew in each run."""

    lineage: bytes = b""  # a digest of the task and of all that lead to it
    rank: int = 0  # among those with that lineage


def _mentions(work: Any) -> Iterator[object]:
    """All that may be a key in a task, in the order of its arguments."""
    if isinstance(work, (str, bytes, int, float, tuple)):
        yield work
    elif type(work).__module__ == "dask._task_spec":
        work = [getattr(work, name, None) for name in ("key", "target", "args", "kwargs")]
    if type(work) in (list, tuple, dict):
        for part in work.values() if type(work) is dict else work:
            yield from _mentions(part)


def _inputs(graph: Mapping[Any, Any], key: object) -> list[object]:
    needed, ordered = set(sys.modules["dask"].core.get_dependencies(graph, key)), []
    for each in _mentions(graph[key]) if len(needed) > 1 else ():
        with suppress(TypeError, KeyError):
            needed.remove(each)
            ordered.append(each)
    return [each for each in ordered + sorted(needed, key=str) if each in graph]


def _places(graph: Mapping[Any, Any], keys: list[object]) -> dict[object, _Place]:
    """Ranks follow the order of the results that are asked for, and of arguments."""
    places: dict[object, _Place] = {}
    inputs: dict[object, list[object]] = {}
    counts, stack = Counter[bytes](), [key for key in reversed(keys) if key in graph]
    while stack:
        if (key := stack[-1]) not in inputs:
            inputs[key] = _inputs(graph, key)
            stack += reversed(inputs[key])
        elif stack.pop() not in places:
            try:
                aliases = {each: b"%s%d" % places[each] for each in inputs[key]}
                lineage = digest(graph[key], None, {key: b"key", **aliases})
            except Exception:  # as in _content()
                lineage = os.urandom(16)
            places[key] = _Place(lineage, counts[lineage])
            counts[lineage] += 1
    return places


def _with_keys(keys: list[object], results: object) -> object:
    """A stored result has the keys of the run that has made it."""
    if type(results) is not list:  # a failure
        return results
    return [(key, *result[1:]) for key, result in zip(keys, results)]


def submit_to_job(executor: "Submitter", execute: object, batch: Batch,
                  places: Mapping[object, _Place] = {}) -> Call:
    if any(_is_partd(value) for _, work, *_ in batch if type(work) is tuple
           for value in work[1].values()):
        _refuse("with job=")
    keys = [task[0] for task in batch]
    lineages, ranks = zip(*(places.get(key, _Place()) for key in keys))
    content = digest([ranks, *((_content(*task[:2]), task[2:]) for task in batch)])
    unordered = Unordered(content, b"".join(lineages), _JobRefs(), partial(_with_keys, keys))
    return executor._submit_to_job(run_in_job, (execute, batch), {}, False, unordered)


class _Intermediate:
    """The future of run_alone(), with what dask uses of one."""

    def __init__(self, key: object, call: Future[Any]) -> None:
        self._key, self._call = key, call

    def add_done_callback(self, fn: Callable[["_Intermediate"], object]) -> None:
        self._call.add_done_callback(lambda _: fn(self))

    def result(self) -> Batch:
        value: object = self._call.result()
        if isinstance(value, _Results):
            return value
        if type(value) is Ref:
            value._is_private = True
        return [(self._key, (value, None), False)]


def _are_values_watched(options: dict[str, Any]) -> bool:
    dask = sys.modules["dask"]
    if any(value is not None and value is not False for name in _WATCHING_OPTIONS
           for value in (options.get(name), dask.config.get(name, None))):
        return True
    callbacks = options.get("callbacks") or dask.callbacks.Callback.active
    return any(type(getattr(hook, "__self__", None)).__name__ not in _BLIND_CALLBACKS
               for hooks in list(callbacks) for hook in hooks[2:4] if hook)  # around each task


def _annotations_of(graph: Any) -> Iterator[tuple[str, object]]:
    if hasattr(graph, "__dask_annotations__"):
        yield from graph.__dask_annotations__().items()
    for layer in graph.layers.values() if hasattr(type(graph), "get_all_dependencies") else ():
        yield from (layer.annotations or {}).items()


def warn_of_ignored(executor: "Submitter", graph: Any, options: dict[str, Any],
                    collections: Iterable[Any]) -> None:
    """dask's optimizer drops the annotations of arrays, which only the `collections` still have."""
    dask = __import__("dask")
    asked = [*options.items(), *getattr(dask, "get_annotations", dict)().items(),
             *((key.rpartition(".")[2], dask.config.get(key, None)) for key in _IGNORED_SETTINGS)]
    for each in graph, *(getattr(it, "dask", None) for it in collections
                         if not hasattr(type(it), "expr")):
        asked += _annotations_of(each)
    for name, value in asked:
        if name in _REMEDIES and value and not (name == "retries" and executor._options.retry_on):
            executor._loop.notify_once(name,
                                       f"dask's {name}= has no effect here; {_REMEDIES[name]}")


class _Finder(pickle.Pickler):
    has_found = False

    def reducer_override(self, obj: Any) -> Any:
        is_deferred = issubclass(type(obj), (Ref, Future))
        self.has_found |= is_deferred
        is_code = obj is not int and issubclass(type(obj), (FunctionType, type))
        return (int, ()) if is_deferred or is_code else NotImplemented


def _holds_deferred(value: object) -> bool:
    """Whether a reference or a future lies anywhere in it."""
    finder = _Finder(SimpleNamespace(write=id), 5, buffer_callback=lambda _: False)
    with suppress(Exception):
        finder.dump(value)
    return finder.has_found


def compute(executor: "Submitter", graph: Any, keys: Any, options: dict[str, Any]) -> Any:
    """A failure or Ctrl-C interrupts the tasks that run, except in a job."""
    dask = __import__("dask.local")
    executor, wanted = executor.options(keep=False), dict.fromkeys(dask.core.flatten([keys]))
    options.pop("num_workers", None)
    places = {}
    if executor._is_job:
        graph = dict(graph if isinstance(graph, Mapping) else graph.__dask_graph__())
        places = _places(graph, list(wanted))
    literals = set(wanted)  # dask returns these as they are in the graph, without a task
    may_stay = not (executor._is_job or _are_values_watched(options))
    running: set[Any] = set()  # of Calls

    def submit(execute: Execute, batch: Batch) -> Future[Any] | _Intermediate:
        stays = may_stay and len(batch) == 1 and batch[0][0] not in wanted
        if executor._is_job:
            future = submit_to_job(executor, execute, batch, places)
        else:
            call = call_for(executor, run_alone if stays else run, execute, batch)
            future = executor._submit_task(call, stays)
        literals.difference_update(task[0] for task in batch)
        running.add(future)
        future.add_done_callback(running.discard)
        return _Intermediate(batch[0][0], future) if stays else future

    def resolved(key: Any, value: Any) -> Any:
        if isinstance(key, list):
            return tuple(map(resolved, key, value))
        if key not in literals or not _holds_deferred(value):
            return value
        running.add(future := executor.submit(_same, value))
        return future.result()

    try:
        return resolved(keys, dask.local.get_async(submit, executor._max_workers, graph, keys,
                                                   **options))
    except BaseException:
        _loop.interrupt(executor._loop, running.copy())
        raise


# ---- in a worker ----

def _same(value: object) -> object:
    return value


class Remote:
    """A Store, with what dask uses of a partd.File."""

    lock = Lock()

    def __init__(self, key: int) -> None:
        self._key = key

    def append(self, data: dict[Any, bytes], **options: object) -> None:
        _appended.append((self._key, data))

    def _get(self, names: list[Any], **options: object) -> list[bytes]:
        return [_object_cache.ask(self._key, name) for name in names]

    def drop(self) -> None:
        """After an error, which ends the computation and so the store."""

    def __reduce__(self) -> Reduction:
        return _store, (self._key,)


def _replace_file(partd: Any) -> None:
    while _is_partd(getattr(partd, "partd", None)) and not hasattr(partd.partd, "path"):
        partd = partd.partd
    inner = getattr(partd, "partd", None)
    if isinstance(inner, sys.modules["partd"].File) and os.listdir(inner.path) in ([], [".lock"]):
        shutil.rmtree(inner.path)
        partd.partd = Reduced(Store)
    elif not isinstance(inner, Remote):
        _refuse(f"with a {type(partd).__name__}")


def stable_hash(key: Any) -> int:
    """Equal for equal keys in all processes, unlike hash() of text and of None."""
    if isinstance(key, (str, bytes)):
        return zlib.crc32(key.encode(errors="surrogatepass") if isinstance(key, str) else key)
    if isinstance(key, (tuple, frozenset)):
        return sum(map(stable_hash, key))
    if isinstance(key, Number) and key == key:
        return hash(key)
    return stable_hash(sys.modules["dask"].base.tokenize(key))


def write_chunk(writer: str, chunk: Any, target: Any, *args: Any, **kwargs: Any) -> Any:
    if (isinstance(target, __import__("numpy").ndarray) and target.size and
            not _memmap.writes_through(target)):
        raise errors.Denied("dask.array.store() would write into a copy of its target; use "
                            "compute(), or a numpy.memmap that is open for writing, without job= "
                            "and without a host= that leaves out the client's", "submit")
    return getattr(__import__("dask.array").array.core, writer)(chunk, target, *args, **kwargs)


def run_in_job(execute: Execute, batch: Batch) -> Batch:
    """Stored jobs name this function. The other runners build on it."""
    _appended.clear()
    if "dask.bag.core" in sys.modules:
        setattr(sys.modules["dask.bag.core"], "hash", stable_hash)
    return execute(batch)


def _for_client(results: Batch) -> ForClient:
    for _, outcome, has_failed in results:
        if not has_failed and _is_partd(outcome[0]):
            _replace_file(outcome[0])
    return ForClient(_commit, results, [_appended.pop(0) for _ in range(len(_appended))])


def run(execute: Execute, batch: Batch) -> ForClient:
    """Arrives as execute(batch)."""
    return _for_client(run_in_job(execute, batch))


def run_alone(execute: Execute, batch: Batch) -> object:
    """The value of the only task. As run() if the client has a part in it."""
    (_, outcome, has_failed), = results = run_in_job(execute, batch)
    return _for_client(results) if has_failed or _appended or _is_partd(outcome[0]) else outcome[0]
