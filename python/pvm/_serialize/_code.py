# SPDX-License-Identifier: BSD-3-Clause
"""The user's callables and arguments on their way to the workers, as they are at the call."""
import io
import itertools
import pickle
import weakref
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from functools import cache, cached_property, partial
from importlib import import_module
from types import BuiltinFunctionType, CodeType, FunctionType, ModuleType
from typing import TYPE_CHECKING, Any, NamedTuple

from .. import errors
from .._api import _pickling
from .._api._pickling import ATOMS, PROTOCOL, Names, Parts, is_importable, script_name
from .._api._tables import Table, table_of
from .._base._blob import Blob
from .._base._locks import Lock
from . import _remote_main
from ._object_refs import (LARGE_BYTES, Contents, Copies, Held, JobRefs, ObjectRefs,
                           PartsWithRefs, Pickled, PutContents)
from ._remote_main import Code, Variables
from ._settings import outbox
from ._sharing import objects_in
from ._sources import imports

if TYPE_CHECKING:
    from ._script import Script, Snapshot

CACHED_FUNCTIONS = 16
CACHED_BYTES = 64 << 20
LONG_ITEMS = 64  # of a tuple that is not to be walked at each submit
_IMMUTABLE = ATOMS | {range, ModuleType, CodeType}
_MISSING = range(0)  # the reading of a global that does not exist

_Constants = dict[int, tuple[object, bool]]  # by its id: a tuple, and the answer of _is_constant()


class Reading(NamedTuple):
    """How to read a variable, and the value that it had."""

    read: Callable[[], object]
    value: object


class Function:
    """A pickled Code, and the epoch of its modules. Workers keep it under its key."""

    _keys = itertools.count()
    blobs: Sequence[Blob] = ()

    def __init__(self, name: str, data: bytes, epoch: int) -> None:
        self.name, self.data, self.epoch, self.key = name, data, epoch, next(self._keys)


class _Fixed(NamedTuple):
    """The pickle of a callable, which holds as long as its readings do."""

    fn: object  # keeps its id
    readings: list[Reading]
    function: Function


class Arguments(NamedTuple):
    prefix: bytes  # brings the globals that they need; many calls may share it
    parts: Parts
    refs: ObjectRefs | None = None

    def joined(self) -> Parts:
        parts = (self.prefix + self.parts[0], *self.parts[1:]) if self.prefix else self.parts
        return PartsWithRefs.of(parts, self.refs) if self.refs else parts


@cache
def _late(name: str) -> Any:
    """A module that needs cloudpickle, unlike most workers. An import statement in a function would
    cost a microsecond each time."""
    return import_module("." + name, __package__)


def _names_refused(obj: object, error: Exception) -> bool:
    """True if the object may now be pickled, with parts that go by their names."""
    from ._named_objects import REFUSALS, name_refused
    return isinstance(error, REFUSALS) and name_refused(obj, _late("_by_value").ToWorker)


def name_of(function: object) -> str:
    if isinstance(function, partial):
        return name_of(function.func)
    return str(getattr(function, "__name__", type(function).__name__))


def make_room(sizes: dict[Any, int], size: int) -> list[Any]:
    """Removes the oldest keys of a cache of functions until one more fits, and returns them."""
    keys = []
    while sizes and (len(sizes) >= CACHED_FUNCTIONS or sum(sizes.values()) + size > CACHED_BYTES):
        keys.append(next(iter(sizes)))
        del sizes[keys[-1]]
    return keys


def _is_constant(value: object, known: _Constants) -> bool:
    """True for a tuple of plain data that holds nothing mutable."""
    if (entry := known.get(id(value))) is None:
        if len(known) >= CACHED_FUNCTIONS:
            known.clear()
        entry = known[id(value)] = value, table_of(value) == Table([], [])
    return entry[1]


def _is_fixed(value: Any, readings: list[Reading], seen: set[object],
              constants: _Constants) -> bool:
    """True if the pickle of `value` stays the same as long as the readings do."""
    if type(value) in (tuple, frozenset):
        if len(value) > LONG_ITEMS and _is_constant(value, constants):
            return True
        return all(_is_fixed(item, readings, seen, constants) for item in value)
    if not isinstance(value, (FunctionType, BuiltinFunctionType, type)):
        return type(value) in _IMMUTABLE
    if value in seen or is_importable(value):
        return True
    if not isinstance(value, FunctionType) or vars(value):
        return False
    seen.add(value)
    names = *_late("_by_value").names_in(value.__code__).used, *script_name(value).split(".")[:1]
    getters: list[Callable[[], object]] = [
        *(partial(getattr, value, name) for name in ("__code__", "__defaults__")),
        vars(value).__len__,
        *(partial(getattr, cell, "cell_contents") for cell in value.__closure__ or ()),
        *(partial(value.__kwdefaults__.get, name) for name in value.__kwdefaults__ or ()),
        *(partial(value.__globals__.get, name, _MISSING) for name in names)]
    own = [Reading(read, read()) for read in getters]
    readings += own
    return all(_is_fixed(reading.value, readings, seen, constants) for reading in own)


def _is_reusable(fn: object) -> bool:
    """True if it goes by name, or has nothing that a call could change."""
    if script_name(fn) or is_importable(fn):
        return True
    return (type(fn) is FunctionType and fn.__globals__ is _remote_main.script_globals() and
            not (fn.__closure__ or fn.__kwdefaults__ or vars(fn)) and
            all(type(value) in ATOMS for value in fn.__defaults__ or ()))


def _unsendable(subject: str, error: BaseException) -> errors.Error:
    if isinstance(error, errors.Error):  # it has a remedy of its own
        return type(error)(f"{subject} cannot be sent: {error}", "submit")
    reason = str(error).removesuffix(" object")
    verb = "open" if "'_io." in reason or "socket" in reason else "create"
    return errors.BadType(f"{subject} cannot be sent: {reason}; {verb} it inside the function",
                          "submit")


def _refuse_large(buffer: pickle.PickleBuffer) -> bool:
    if buffer.raw().nbytes > LARGE_BYTES:
        raise pickle.PicklingError("it is shared")
    return True


class Packer:
    """Pickles for one submit() or map(). Nothing that it returns refers to the caller's memory."""

    _objects: dict[int, object] | None = None  # of the callable, by their ids

    def __init__(self, functions: "Functions", fn: Callable[..., Any],
                 is_initializer: bool = False) -> None:
        self.fn, self._functions, self._is_initializer = fn, functions, is_initializer
        self._prefixes: dict[Names, bytes] = {}

    @cached_property
    def _snapshot(self) -> "Snapshot":
        from ._script import Snapshot
        functions = self._functions
        return Snapshot(functions.script, functions.code_refs, self._is_initializer)

    def _by_value(self, obj: object, keep: Any, refs: ObjectRefs) -> tuple[bytes, Any]:
        """The pickle, and the pickler, which knows the globals that the object needs."""
        file = io.BytesIO()
        pickler = _late("_by_value").ToWorker(file, keep, refs)
        pickler.dump(obj)
        return file.getvalue(), pickler

    def code(self, refs: ObjectRefs) -> Code:
        variables: Variables = ()
        try:
            if (data := _pickling.plain(self.fn, _refuse_large)) is None:
                variables, data = self.apart(self.fn, refs)
            if outbox.values:
                variables = *self._snapshot.settings(), *variables
            if variables:
                refs.blobs += self._snapshot.blobs
            if self._is_initializer:
                data = refs.spilled_pickle(data)
        except _remote_main.Unsendable as error:
            name, cause = error.args
            raise _unsendable(f"the variable {name!r} that {name_of(self.fn)}() uses",
                              cause) from None
        except Exception as error:
            if _names_refused(self.fn, error):
                return self.code(refs)
            raise _unsendable(f"a variable that {name_of(self.fn)}() uses", error) from None
        return Code(variables, data, _is_reusable(self.fn))

    def pack(self, obj: object, is_flat: bool = False, refs: ObjectRefs | None = None) -> Arguments:
        """With `is_flat` there is only one part. If `refs` is given, it sees every object."""
        buffers = _pickling.Copies()
        keep = None if is_flat else buffers.keep
        try:
            if refs is None and (data := _pickling.plain(obj, keep)) is not None:
                return Arguments(b"", (data, *buffers))
            buffers.clear()
            refs = refs or self._functions.argument_refs()
            data, pickler = self._by_value(obj, keep, refs)
        except Exception as error:
            if not _names_refused(obj, error):
                raise
            return self.pack(obj, is_flat, refs)
        if (needs := tuple(pickler.needs)) not in self._prefixes:
            variables = self._snapshot.variables(pickler)
            self._prefixes[needs] = _remote_main.prefix_for(variables) if variables else b""
        refs.blobs += self._snapshot.blobs
        return Arguments(self._prefixes[needs], (data, *buffers), refs if refs.blobs else None)

    def apart(self, obj: object, refs: ObjectRefs,
              keep: Any = None) -> tuple[Variables, bytes]:
        """The globals that the object needs, and its pickle. `keep` is the buffer_callback."""
        data, pickler = self._by_value(obj, keep, refs)
        return self._snapshot.variables(pickler), data

    def contents(self, obj: object, refs: Contents) -> Pickled:
        """For a blob. Unlike the other methods' results, this refers to the caller's memory."""
        buffers: list[memoryview] = []
        variables, data = self.apart(obj, refs, lambda buffer: buffers.append(buffer.raw()))
        return Pickled((data, *buffers), variables, refs.blobs + self._snapshot.blobs,
                       tuple(refs.definitions))

    def arguments(self, args: Sequence[object], kwargs: Mapping[str, object],
                  is_flat: bool = False, refs: ObjectRefs | None = None) -> Arguments:
        try:
            return self.pack(self.with_callable(args, kwargs), is_flat, refs)
        except Exception as error:
            raise self.explain(args, kwargs, error) from None

    def with_callable(self, args: Sequence[object], kwargs: Mapping[str, object]) -> object:
        """The content of a call's pickle: also the callable, if it shares an object with these."""
        if ATOMS.issuperset(map(type, args)) and not kwargs:
            return args, kwargs
        if self._objects is None:
            self._objects = {id(obj): obj for obj in objects_in(self.fn)}
        if self._objects and not self._objects.keys().isdisjoint(
                map(id, objects_in(*args, *kwargs.values()))):
            return args, kwargs, self.fn
        return args, kwargs

    def go_on_with(self, copy: Callable[..., Any]) -> None:
        """Replaces the callable by a copy, which was made together with the further arguments."""
        self.fn, self._objects = copy, None

    def explain(self, args: Sequence[object], kwargs: Mapping[str, object],
                error: Exception) -> errors.Error:
        """Names the argument that could not be pickled."""
        import inspect
        title = f"{name_of(self.fn)}()"
        if isinstance(error, _remote_main.Unsendable):
            variable, reason = error.args
            return _unsendable(f"the variable {variable!r} that an argument of {title} uses",
                               reason)
        named: dict[object, object] = dict(itertools.chain(enumerate(args, 1), kwargs.items()))
        with suppress(TypeError, ValueError):
            named = dict(inspect.signature(self.fn).bind(*args, **kwargs).arguments.items())
        for name, value in named.items():
            try:
                self.pack(value)
            except Exception as cause:
                return _unsendable(f"argument {name!r} of {title}", cause)
        return _unsendable(f"an argument of {title}", error)


class Functions:
    """Pickles each function once. A function that refers to mutable data is looked at for each
    use, so that the call sees the present values, and is sent again only if they differ."""

    def __init__(self, is_job: bool = False) -> None:
        imports.doubt()
        self._is_job, self._copies = is_job, Copies()
        self._held: Held = weakref.WeakKeyDictionary()
        self._lock = Lock()
        self._fixed: dict[int, _Fixed] = {}  # by the callable's id
        self._constants: _Constants = {}
        self._known: dict[object, Function] = {}
        self._sizes: dict[object, int] = {}
        # Only their calls keep these functions alive, so that the blobs are freed with the calls.
        self._with_blobs = weakref.WeakValueDictionary[object, Function]()
        self._script: "Script | None" = None
        self.check: Callable[[], None] | None = None  # raises if no call may be made
        self.is_look_due = True  # a thorough one, at the state of the user's modules

    @property
    def script(self) -> "Script":
        with self._lock:
            if self._script is None:
                from ._script import Script  # with cloudpickle, which most workers never need
                self._script = Script()
            return self._script

    def clear(self) -> None:
        """Frees the copies of large data, after the last call."""
        with self._lock:
            self._copies.clear()
            self._held.clear()
            self._fixed, self._constants, self._script = {}, {}, None

    def code_refs(self) -> ObjectRefs:
        return JobRefs() if self._is_job else ObjectRefs(self._copies)

    def argument_refs(self) -> ObjectRefs:
        return JobRefs() if self._is_job else self.with_futures(ObjectRefs())

    def with_futures(self, refs: ObjectRefs) -> ObjectRefs:
        refs.pack, refs.held = self.contents, self._held
        return refs

    def contents(self, obj: object) -> Pickled:
        return Packer(self, type(obj)).contents(obj, Contents())

    def put(self, obj: object) -> Pickled:
        imports.take_news()
        return Packer(self, type(obj)).contents(obj, PutContents())

    def _can_send(self, obj: object) -> bool:
        try:
            Packer(self, type(obj)).apart(obj, self.code_refs())
        except Exception:
            return False
        return True

    def get(self, packer: Packer) -> Function:
        if self.check:
            self.check()
        outbox.update(self.is_look_due, self._can_send)
        fn, epoch, self.is_look_due = packer.fn, imports.epoch(), False
        if (fixed := self._fixed.get(id(fn))) and fixed.function.epoch == epoch:
            for read, value in fixed.readings:
                if read() is not value:
                    break
            else:
                return fixed.function
        readings = [Reading(partial(getattr, outbox, "values"), outbox.values)]
        try:
            is_fixed = not outbox.uses_script and _is_fixed(fn, readings, set(), self._constants)
        except ValueError:  # an empty cell
            is_fixed = False
        code = packer.code(refs := self.code_refs())
        key = epoch, code.data, *(variable.stamp for variable in code.variables)
        with self._lock:
            if (function := self._known.get(key) or self._with_blobs.get(key)) is None:
                function = Function(name_of(fn), pickle.dumps(code, PROTOCOL), epoch)
                function.blobs = refs.blobs
                self._cache_function(key, function)
            if len(self._fixed) >= CACHED_FUNCTIONS:
                self._fixed.clear()
            if is_fixed:
                self._fixed[id(fn)] = _Fixed(fn, readings, function)
        return function

    def _cache_function(self, key: object, function: Function) -> None:
        if function.blobs:
            self._with_blobs[key] = function
        else:
            for old in make_room(self._sizes, len(function.data)):
                del self._known[old]
            self._known[key], self._sizes[key] = function, len(function.data)

    def initializer(self, fn: Callable[[], object]) -> tuple[bytes, list[Blob]]:
        outbox.update(True, self._can_send)
        refs = self.code_refs()
        code = Packer(self, fn, is_initializer=True).code(refs)
        return pickle.dumps(code, PROTOCOL), refs.blobs
