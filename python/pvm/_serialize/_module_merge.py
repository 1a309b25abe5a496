# SPDX-License-Identifier: BSD-3-Clause
"""Applies the client's changes to a global of a module, and keeps those of the worker.

The client sends a copy of the object (_module_objects.py). To see what has changed there, the
worker compares it with a mark, a fingerprint of the previous copy or of the object as imported.
The mark of a dict or a plain instance is a dict of marks; that of another
object is a hash. An object that is too large to hash always counts as changed.
"""
import copyreg
import importlib
import math
import pickle
import re
import zlib
from array import array
from collections import OrderedDict, defaultdict, deque
from contextlib import suppress
from functools import lru_cache
from types import FunctionType, ModuleType, SimpleNamespace
from typing import Any

from .. import errors
from .._api._pickling import ATOMS, PROTOCOL, contents_of, resolve_imports
from .._base._arrays import is_array
from .._base._imported import top_of
from ._module_objects import may_have_state

MARK_BYTES = 1 << 20  # are read for the mark of one object
_ENTRY_BYTES = 200  # the weight of each part
_SOURCES = {("random", "Random"), ("numpy", "RandomState"), ("numpy", "Generator"),
            ("numpy", "BitGenerator"), ("torch", "Generator"), ("os", "_Environ")}
_DICTS = dict, OrderedDict, defaultdict
_MISSING = object()

_imported: dict[str, object] = {}  # by their keys, the objects as their modules made them
_marks: dict[int, tuple[object, object]] = {}  # by its id, an object and its mark
_lent: dict[str, list[object]] = {}  # by an object's key, those of other globals inside it


@lru_cache(1024)
def _makes_sources(kind: type) -> bool:
    return any((top_of(str(base.__module__)), base.__name__) in _SOURCES
               for base in kind.__mro__)


def is_source(obj: object) -> bool:
    """True for generators of random numbers and os.environ, which are each process's own."""
    kind: Any = type(obj)
    return type(kind).__hash__ is not None and _makes_sources(kind)


def _inherits(kind: type, *names: str) -> bool:
    return all(getattr(kind, name, None) is getattr(object, name, None) for name in names)


def _entries(obj: Any) -> dict[Any, Any] | None:
    """The dict that is all of an object's content, if there is one."""
    kind: Any = type(obj)
    if kind in _DICTS:
        return obj  # type: ignore[no-any-return]
    is_plain = (_inherits(kind, "__reduce_ex__", "__reduce__", "__getstate__", "__setstate__",
                          "__new__") and
                not any(vars(base).get("__slots__") for base in kind.__mro__))
    return getattr(obj, "__dict__", None) if is_plain or kind is SimpleNamespace else None


class _MarkPickler(pickle.Pickler):
    """With `is_tree` it does not matter which parts are identical, and a cycle raises."""

    def __init__(self, room: float, is_tree: bool) -> None:
        from .._api._digest import Hasher  # it loads OpenSSL, which few workers need
        self.hasher = Hasher(room)
        super().__init__(self.hasher, PROTOCOL, buffer_callback=self.hasher.write)
        self.fast = is_tree

    def reducer_override(self, obj: Any) -> Any:
        kind: Any = type(obj)
        if kind is FunctionType and obj.__module__ != "__main__":
            return tuple, (obj.__module__, obj.__qualname__, obj.__code__.co_firstlineno,
                           obj.__defaults__, *contents_of(obj))
        if hasattr(kind, "nbytes") and obj.nbytes > self.hasher.room:
            raise OverflowError
        if is_array(obj):
            return tuple, (str(obj.dtype), obj.shape, pickle.PickleBuffer(obj.ravel().view("u1")))
        return (tuple, ()) if is_source(obj) else NotImplemented


class _Marker:
    def __init__(self, room: float = MARK_BYTES) -> None:
        self._room = room

    def hash(self, obj: Any) -> object:
        for is_tree in True, False:
            pickler = _MarkPickler(self._room, is_tree)
            try:
                is_set = type(obj) is set and len(obj) < self._room
                pickler.dump({"set": sorted(obj, key=repr)} if is_set else obj)
                return pickler.hasher.hash.digest()
            except (RecursionError, ValueError):
                continue
            except Exception:
                break
            finally:
                self._room = pickler.hasher.room
        return object()

    def mark(self, obj: object, around: tuple[int, ...] = ()) -> object:
        self._room -= _ENTRY_BYTES
        if self._room < 0 or id(obj) in around or len(around) > 20:
            return object()
        if type(obj) in ATOMS and type(obj) not in (str, bytes):
            return type(obj), obj if obj == obj else "nan"
        if (entries := _entries(obj)) is None or len(entries) * _ENTRY_BYTES > self._room:
            return self.hash(obj)
        return {key: self.mark(value, (*around, id(obj))) for key, value in list(entries.items())}


def mark_of(obj: object) -> object:
    return _Marker().mark(obj)


def last_mark(own: object) -> object:
    """That of the client's previous copy, or of the object as it was imported, or None."""
    return _marks.get(id(own), (own, None))[1]


def set_mark(own: object, mark: object) -> None:
    _marks[id(own)] = own, mark


def checksum_of(mark: object) -> int:
    """Equal in two processes. It leaves out the parts that have no hash."""
    return zlib.crc32(re.sub(r" at 0x\w+", "", ascii(mark)).encode())


def note_import(module: ModuleType) -> None:
    """Marks the objects of an own module that has just been run."""
    for name, value in vars(module).copy().items():
        if may_have_state(name, value):
            _imported[f"{module.__name__}:{name}"] = value
            if id(value) not in _marks:
                with suppress(Exception):
                    set_mark(value, mark_of(value))


def note_replaced(key: str) -> None:
    """The client has put another object under that name: _settings.py."""
    _imported.pop(key, None)


def find(key: str) -> object:
    """Returns _MISSING if this process has none under the key."""
    title, _, name = key.partition(":")
    try:
        module = importlib.import_module(title)
    except Exception:  # so there is no module from which a copy could be cut off
        return _MISSING
    resolve_imports(vars(module), [name])
    return _imported.get(key, vars(module).get(name, _MISSING))


def _is_alias(key: str, own: object) -> bool:
    """The client takes a module's first name for an object, so there the two have parted."""
    start = key.partition(":")[0] + ":"
    return key != next((other for other, value in list(_imported.items())
                        if value is own and other.startswith(start)), key)


def _is_equal(one: object, other: object) -> bool:
    return _Marker(math.inf).hash(one) == _Marker(math.inf).hash(other)


class _Merger:
    def __init__(self, root: object, copies: list[object], lent: list[object]) -> None:
        self._root, self._copies = root, set(map(id, copies))
        self._taken = set(map(id, lent))  # own objects that stand for something else
        self.lent: list[object] = []
        self.places: dict[int, object] = {}  # by the id of a copy, what stands for it

    def merge(self, own: Any, copy: Any, before: object, mark: object) -> Any:
        """Returns the object to use. `before` marks the previous copy, and `mark` this copy."""
        if id(copy) not in self._copies and may_have_state("", copy):
            self.lent.append(copy)
        if own is copy or id(copy) in self.places:
            return self.places.get(id(copy), own)
        is_same = before == mark
        if type(own) is not type(copy):
            return own if is_same else copy
        if is_source(own):
            return self.places.setdefault(id(copy), own)
        if id(copy) not in self._copies:  # it is a value, or a global of the script has it
            return own if is_same and type(copy) not in (dict, list, set) else copy
        if copy is not self._root and (id(own) in _marks or id(own) in self._taken):
            return own if is_same else copy  # the client has put another in its place
        self._taken.add(id(own))
        self.places[id(copy)] = own
        if not self._fill(own, copy, before, mark) and not is_same:
            self.places[id(copy)] = copy
        return self.places[id(copy)]

    def _fill(self, own: Any, copy: Any, before: object, mark: object) -> bool:
        """False if `own` differs and cannot be changed."""
        if (entries := _entries(own)) is not None:
            if before != mark or isinstance(mark, dict):
                self._fill_entries(entries, _entries(copy) or {}, before, mark)
        elif before == mark:
            if isinstance(own, list):
                self.places.update((id(part), mine) for mine, part in zip(own, copy)
                                   if id(part) in self._copies and type(mine) is type(part))
        elif type(own) is list and len(own) == len(copy):
            own[:] = [self.merge(mine, part, None, object()) for mine, part in zip(own, copy)]
        else:
            return _is_equal(own, copy) or _overwrite(own, copy)
        return True

    def _fill_entries(self, own: dict[Any, Any], copy: dict[Any, Any], before: Any,
                      mark: Any) -> None:
        if not (isinstance(before, dict) and isinstance(mark, dict)):
            before, mark = dict.fromkeys(own), {}
        for key in before.keys() - copy.keys():
            own.pop(key, None)
        for key, part in copy.items():
            mine = own.get(key, _MISSING)
            if (kept := self.merge(mine, part, before.get(key), mark.get(key, 0))) is not mine:
                own[key] = kept
        if list(before) != list(copy) and own.keys() == copy.keys():
            for key in copy:  # the client's order
                own[key] = own.pop(key)


def _refill(own: Any, copy: Any) -> None:
    if isinstance(own, dict):
        for key in own.keys() - copy.keys():
            del own[key]
        for key, value in dict.items(copy):
            own[key] = value
    else:
        own.clear()
        (own.update if isinstance(own, set) else own.extend)(copy)


def _overwrite(own: Any, copy: Any) -> bool:
    if is_array(own):
        if not own.flags.writeable or (own.shape, own.dtype) != (copy.shape, copy.dtype):
            return False
        own[...] = copy
    elif isinstance(own, array) and own.typecode == copy.typecode:
        own[:] = copy
    elif isinstance(own, (dict, set, list, deque, bytearray)):
        _refill(own, copy)
        getattr(own, "__dict__", {}).update(getattr(copy, "__dict__", {}))
    elif not _inherits(type(own), "__reduce_ex__", "__reduce__", "__new__"):
        return False
    elif hasattr(own, "__setstate__"):
        own.__setstate__(copy.__getstate__())
    else:
        for name in *getattr(copyreg, "_slotnames")(type(own)), *getattr(copy, "__dict__", ()):
            if hasattr(copy, name) and not is_source(getattr(own, name, None)):
                object.__setattr__(own, name, getattr(copy, name))
    return True


def adopt(key: str, copy: object, parts: list[object]) -> tuple[object, list[object]]:
    """`parts` are the objects in the copy that no other global has. Returns what stands for each
    of the two."""
    if (own := find(key)) is copy:  # it has come by its name
        return own, parts
    if type(own) is not type(copy) or _is_alias(key, own):  # the client has put it into the module
        return copy, parts
    merger, mark = _Merger(copy, parts, _lent.get(key, [])), mark_of(copy)
    before = mark if key == "sys:path" else last_mark(own)
    set_mark(own, mark)
    if (value := merger.merge(own, copy, before, mark)) is not own:
        raise errors.BadType(f"{key.replace(':', '.')} differs in the client, and its content "
                             "cannot be written into the worker's; set it in the initializer",
                             "submit")
    _lent[key] = merger.lent
    return value, [merger.places.get(id(part), part) for part in parts]
