# SPDX-License-Identifier: BSD-3-Clause
"""The user's code in a worker: loads functions and arguments, calls, and pickles the results.

Each call gets its own copy of the callable and of the arguments, and its result is pickled before
the next call begins. Only the globals of the script and of modules last from call to call.

No import and no initializer runs twice in a process. So the worker gives a call back if that needs
another text of a module that it has imported. An actor runs the call with the text that it has.
"""
import pickle
import sys
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from time import perf_counter_ns
from types import FunctionType
from typing import Any, NamedTuple

from .. import _core, errors
from .._api import _pickling
from .._api import _protocol as p
from .._api._failure import Failure, ValueLost
from .._api._pickling import ATOMS, Namespace, Parts
from .._base import _accounts, _folder, _logs
from .._base._imported import top_of
from .._core import interruptible
from .._serialize._importer import Importer
from .._serialize._remote_main import Code, remote_main, script_globals
from .._serialize._sources import imports
from .._serialize._to_client import failure_of, make_pickler
from ._children import tell_subprocesses
from ._instance import explain_kept_modules

INITIALIZER = -1  # in the place of a call's number
CHUNK_LIMIT_NS = 25_000_000
OFFERED_BYTES = 256 << 10  # a smaller result is sent sooner than the client is asked


class _Chunk(NamedTuple):
    number: int
    values: list[object]  # so far
    items: deque[Any]  # that have not begun


class Function:
    """A callable as it has arrived."""

    def __init__(self, data: bytes, epoch: int) -> None:
        self.epoch = epoch
        self._data = data
        self._code: Code | None = None
        self._changes = -1  # of __main__, at the last install()
        self._reusable: Callable[..., Any] | None = None

    def copy(self) -> Any:
        if self._code is None:
            loaded = pickle.loads(self._data)
            if not isinstance(loaded, Code):
                return _with_initialized(*loaded)
            self._data, self._code = b"", loaded
        if self._changes != remote_main.changes:
            remote_main.install(self._code.variables)
            self._changes, self._reusable = remote_main.changes, None
        if self._reusable is not None:
            return self._reusable
        function = pickle.loads(self._code.data)
        if self._code.is_reusable:
            self._reusable = function
        return function

    def with_arguments(self, args: Any, kwargs: Any, call: Any = None) -> tuple[Any, Any, Any]:
        """Returns all three. The arguments may bring a copy of the callable: _sharing.py."""
        return args, kwargs, self.copy() if call is None else call


def _with_initialized(function: object, probe: FunctionType | None) -> object:
    """A function from an old job's store has its own globals, which the probe shares."""
    if probe:
        probe.__globals__.update({name: value for name, value in script_globals().items()
                                  if name in remote_main.initialized})
    return function


def _fingerprints(names: Namespace) -> dict[str, bytes]:
    from .._serialize._script import fingerprint
    found = {}
    for name, value in names.items():
        with suppress(Exception):
            found[name] = b"" if type(value) in ATOMS else fingerprint(value, [name])
    return found


def _initialize(code: Code) -> None:
    """Notes which globals the initializer sets or changes."""
    remote_main.is_initializing = True
    remote_main.install(code.variables)
    remote_main.is_initializing = False
    initializer, names = pickle.loads(code.data), script_globals()
    before = {variable.name: names[variable.name] for variable in code.variables
              if variable.name in names}
    prints, others = _fingerprints(before) if before else {}, names.keys() - before.keys()
    initializer()
    while remote_main.after_initializer:
        remote_main.after_initializer.pop()()
    same = {name: value for name, value in before.items() if names.get(name, names) is value}
    unchanged = dict(prints.items() & _fingerprints(same).items()) if same else {}
    remote_main.initialized = names.keys() - others - unchanged.keys()


def _initialize_old(initializer: Callable[[], object], probe: FunctionType | None) -> None:
    names = probe.__globals__ if probe else {}
    before = dict(names)
    initializer()
    remote_main.initialized = {name for name, value in names.items()
                               if value is not before.get(name, names) or
                               not isinstance(value, (FunctionType, type, int, float, str))}
    script_globals().update({name: names[name] for name in remote_main.initialized})


class Runner:
    def __init__(self, channel: Any, setup: p.Setup, host: str) -> None:
        self.channel, self.setup = channel, setup
        self.place = f"in task t{channel.tid:x} on {host}"
        self.report: Callable[[int], object] = int  # on a call's files, ahead of its values
        self._functions: dict[int, Function] = {}
        self._chunk: _Chunk | None = None  # while it runs
        self._is_initialized = False
        self.has_begun = False  # the function of the present call
        _accounts.guard()
        sys.path[:0] = map(_folder.into_copy, setup.path)
        self.importer = Importer(channel.parent, channel.context, host, None, setup)
        sys.meta_path.insert(0, self.importer)

    def take_function(self, parts: Parts) -> None:
        """Takes the parts of a FUNCTION."""
        key, epoch, old_keys = pickle.loads(parts[0])
        self._functions[key] = Function(bytes(parts[1]), epoch)
        for key in old_keys:
            del self._functions[key]

    def initialize(self) -> None:
        if self.setup.initializer:
            loaded = pickle.loads(self.setup.initializer)
            if isinstance(loaded, Code):
                interruptible(INITIALIZER, _initialize, (loaded,))
            else:
                interruptible(INITIALIZER, _initialize_old, tuple(loaded))
        self._is_initialized = True

    def _move_to(self, epoch: int, number: int) -> bool:
        """False if it has given the call `number` back."""
        if changed := self.importer.changed_at(epoch):
            if not self.setup.is_actor:
                is_newer = epoch > (self.importer.epoch or 0)
                self.channel.tell(p.OUTDATED, number, epoch, is_newer, changed)
                return False
            _logs.warn_once(explain_kept_modules(changed))
        self.importer.move_to(epoch)
        tell_subprocesses(self.importer)
        if not self._is_initialized:
            try:
                self.initialize()
            except BaseException:  # the call fails, and the next one gets a new worker
                self.channel.tell(p.HALF_INITIALIZED)
                raise
        return True

    def failure(self, error: BaseException) -> Failure:
        """Leaves out the frames of this package that lead to the user's."""
        if type(error).__name__ == "UndefinedVariableError":  # of pandas
            error.add_note("a worker has only the globals that code names; pass the variable as "
                           "an argument, or in local_dict=")
        frames = error.__traceback__
        while frames and top_of(str(frames.tb_frame.f_globals.get("__package__"))) == "pvm":
            frames = frames.tb_next
        return failure_of(BaseException.with_traceback(error, frames), self.place)

    def run(self, parts: Parts, number: int, key: int, flags: int) -> Parts | None:
        """Runs an ITEM and returns its pickled result, or raises what it has raised. None if it has
        given the item back, because the item needs other code or a value that was lost."""
        function, self.has_begun = self._functions[key], False
        try:
            if function.epoch != self.importer.epoch and not self._move_to(function.epoch, number):
                return None
            if flags & p.CHUNK:
                return _pickled(self._run_chunk(function, number, _core.loads(parts, 1)))
            args, kwargs, call = function.with_arguments(*_core.loads(parts, 1))
        except ValueLost as lost:
            self.channel.tell(p.MISSING, number, lost.key)
            return None
        self.has_begun = True
        if flags & p.TIMED:
            self.channel.tell(p.BEGUN, number)
        if flags & p.JOINT:
            value = [interruptible(number, call, tuple(item)) for item in args]
        else:
            value = interruptible(number, call, tuple(args), kwargs)
        result = _pickled(value)
        if flags & p.MAY_STAY and sum(map(len, result)) >= OFFERED_BYTES:
            del call, args, kwargs
            return result if _must_send(number, value, result) else ()
        return result

    def _run_chunk(self, function: Function, number: int, items: deque[Any]) -> object:
        """Stops early if the items are slower than expected; the client spreads the rest."""
        values: list[object] = []
        deadline_ns = perf_counter_ns() + CHUNK_LIMIT_NS
        self._chunk = _Chunk(number, values, items)
        try:
            while (item := _pop(items.popleft)) is not None:
                if type(item) is tuple:
                    value = interruptible(number, function.copy(), item)
                else:
                    args, _, call = function.with_arguments(*pickle.loads(b"".join(item)))
                    value = interruptible(number, call, tuple(args))
                values.append(value if type(value) in ATOMS else _pickled(value, copy=True))
                if perf_counter_ns() > deadline_ns:
                    break
        except BaseException as error:
            if (type(error) is ValueLost and not values) or _core.is_aborted():
                raise
            return values, self.failure(error)
        finally:
            self._chunk = None
        return values, None

    def give_back(self) -> None:
        """Called by another thread while a call takes long: frees the rest of its chunk."""
        chunk, self._chunk = self._chunk, None
        if chunk:
            count = 0
            while _pop(chunk.items.pop) is not None:
                count += 1
            values = chunk.values.copy()
            self.report(chunk.number)
            self.channel.tell(p.CUT, chunk.number, values, count)


def _pop(take: Callable[[], Any]) -> Any:
    try:
        return take()
    except IndexError:
        return None


def _must_send(number: int, value: object, result: Parts) -> bool:
    from .._objects._object_cache import offer
    imports.take_news()
    if type(value) is _pickling.ForClient or b"pvm._pool._lending" in result[0]:  # holds an actor
        return True
    tops = {"__main__", *map(top_of, imports.history)}
    if not any(top.encode() in result[0] for top in tops):
        return offer(number, value, result, ())
    from .._serialize._by_value import script_names
    return (names := script_names(value)) is None or offer(number, value, result, names)


def _pickled(value: object, copy: bool = False) -> Parts:
    try:
        return _pickling.dumps(value, copy, make_pickler)
    except Exception as error:
        remedy = "" if isinstance(error, errors.BadType) else "; return plain data"
        raise errors.BadType(f"the result cannot be sent: {error}{remedy}", "submit") from None
