# SPDX-License-Identifier: BSD-3-Clause
"""How _by_value.py pickles what cloudpickle refuses, or makes into something else."""
import dataclasses
import enum
import functools
import io
import marshal
import sys
import typing
from collections.abc import Callable
from contextlib import suppress
from types import (CellType, CodeType, FunctionType, GetSetDescriptorType, MemberDescriptorType,
                   ModuleType)
from typing import Any

from cloudpickle import CloudPickler, cloudpickle  # type: ignore[import]

from .._api import _pickling
from .._api._pickling import Namespace, Reduced, Reduction
from . import _remote_main

# All functions that singledispatch() makes have this code.
DISPATCHER = getattr(functools.singledispatch(abs), "__code__")
# Attributes that wrappers, classes and members of enums make for themselves.
_DERIVED = {"cache_parameters", "register", "dispatch", "registry", "_clear_cache", "__annotate__"}
_CLASS_CACHES = "__slotnames__", "__annotate_func__", "__annotations_cache__", "__annotations__"
_MEMBER_CACHES = "__objclass__", "_inverted_"
_METHODS = FunctionType, property, classmethod, staticmethod, type(None)


def name_in(module: ModuleType, obj: object) -> str:
    return next((name for name, value in vars(module).copy().items() if value is obj), "")


def annotations_of(owner: Any) -> Namespace:
    """From Python 3.14 on they are evaluated late, and may name what does not exist."""
    if sys.version_info < (3, 14):
        is_class = isinstance(owner, type)
        found = vars(owner).get("__annotations__") if is_class else owner.__annotations__
        return found if isinstance(found, dict) else {}
    library = __import__("annotationlib")
    try:
        return dict(library.get_annotations(owner))
    except Exception:
        return dict(library.get_annotations(owner, format=library.Format.STRING))


# ---- classes ----

def _real_slots(kind: type) -> list[str]:
    return [name for name, member in vars(kind).items()
            if type(member) in (MemberDescriptorType, GetSetDescriptorType) and
            member.__objclass__ is kind]


def _skeleton(kind: type, body: Namespace) -> tuple[tuple[type, ...], Namespace]:
    """The bases and the body with which the class is made, before it gets its attributes."""
    bases = vars(kind).get("__orig_bases__", kind.__bases__)
    slots = {"__slots__": _real_slots(kind)} if "__slots__" in vars(kind) else {}
    return (tuple(tuple if base is typing.NamedTuple else base for base in bases),
            body | slots | {"__module__": kind.__module__})


def _repeated(kind: type) -> Namespace:
    """Attributes that a base has too. cloudpickle drops them, though the base's may change."""
    return {name: value for name, value in vars(kind).items() if not name.startswith("__") and
            any(vars(base).get(name, kind) is value for base in kind.__mro__[1:])}


def _enum_members(kind: Any) -> dict[str, object]:
    """The body of a class with these members and aliases, which runs none of the user's code."""
    base, members = kind._member_type_, kind.__members__.items()
    if base is not object and base not in (int, float, str, bytes):
        return {name: member._value_ for name, member in members}
    return {"__new__": _remote_main.make_member, "__init__": _remote_main.leave_member,
            **{name: (member._value_, *getattr(base, "__getnewargs__", lambda _: ())(member))
               for name, member in members}}


def _enum_attributes(kind: Any) -> dict[str, Namespace]:
    return {name: {key: value for key, value in vars(member).items() if key not in _MEMBER_CACHES}
            for name, member in kind.__members__.items()}


def mended_class(kind: type, reduced: Reduction, is_returning: bool) -> Reduction:
    """Improves cloudpickle's reduction of a class. |is_returning| if it goes to the client, which
    keeps its own classes as they are.

    cloudpickle's |args| are (metaclass, name, bases, body, ...), and for an enum (bases, name,
    qualified name, members, ...). Its |state| is (attributes, slots). Unpickling |steps| sets the
    methods before the other attributes, since instances among those may need the methods."""
    make, args, state, _, _, fill = reduced
    members = {name: value for name, value in state[0].items() if name not in _CLASS_CACHES}
    members["__qualname__"] = kind.__qualname__
    if annotations := annotations_of(kind):
        members["__annotations__"] = annotations
    is_enum = issubclass(kind, enum.Enum)
    if is_enum:
        args = *args[:3], _enum_members(kind), *args[4:]
        members = {name: value for name, value in members.items() if name not in args[3] or
                   name in ("__new__", "__init__")}
    else:
        args = *args[:2], *_skeleton(kind, args[3]), *args[4:]
        members |= _repeated(kind)
    methods = {name: members.pop(name) for name in list(members) if type(members[name]) in _METHODS}
    steps = [Reduced(_remote_main.fill_class, kind, (is_returning, fill, (methods, {})))]
    if is_enum:
        steps.append(Reduced(_remote_main.fill_class, kind,
                             (is_returning, _remote_main.fill_members, _enum_attributes(kind))))
    return (_remote_main.make_class, (make, args, kind.__bases__, type(kind)),
            (steps, is_returning, fill, (members, state[1])), None, None, _remote_main.fill_class)


# ---- other things ----

def _own_attributes(wrapper: object) -> Namespace:
    return {name: value for name, value in vars(wrapper).items() if name not in _DERIVED}


def cached(function: Any) -> Reduction:
    return (_remote_main.make_cached, (function.__wrapped__, *function.cache_parameters().values()),
            _own_attributes(function), None, None, _remote_main.set_attributes)


def dispatcher(function: Any) -> Reduction:
    return (functools.singledispatch, (function.__wrapped__,),
            (dict(function.registry), _own_attributes(function)), None, None,
            _remote_main.fill_dispatcher)


def cell(it: CellType, held: Callable[[object], object] = lambda value: value) -> Reduction:
    """Functions that share a cell share it on the other side too."""
    with suppress(ValueError):  # it is empty
        return (_remote_main.make_cell, (), {"cell_contents": held(it.cell_contents)}, None, None,
                _remote_main.set_attributes)
    return _remote_main.make_cell, ()


def _late_part(it: Any, name: str) -> Any:
    """A part of an alias or a type variable, which is evaluated late and may name what does not
    exist."""
    try:
        return getattr(it, name)
    except NameError:
        return () if name == "__constraints__" else Any


def _leads_to(alias: object, value: Any, seen: list[object]) -> bool:
    """True if the type `value` contains the alias or type variable, also through other aliases."""
    parts = value if type(value) is list else [typing.get_origin(value), *typing.get_args(value)]
    if isinstance(value, type) and type(own := getattr(value, "__type_params__", ())) is tuple:
        parts = list(own)
    elif hasattr(type(value), "__value__") and value not in seen:
        seen.append(value)
        parts = [_late_part(value, "__value__")]
    return value is alias or any(_leads_to(alias, part, seen) for part in parts if part is not None)


def _typing_name(it: Any) -> Any:
    """A type variable, NewType or alias. pickle would send only its name, which a worker's copy of
    the script does not have yet. So it is made again, unless a module other than that has it."""
    kind, name = type(it), it.__name__
    if getattr(sys.modules.get(it.__module__), name, None) is it and it.__module__ != "__main__":
        return name
    if hasattr(kind, "__value__"):  # an alias, which may contain itself
        value = _late_part(it, "__value__")
        return (functools.partial(kind, type_params=it.__type_params__),
                (name, repr(value) if _leads_to(it, value, []) else value))
    options = {"default": _late_part(it, "__default__")} if hasattr(kind, "has_default") else {}
    args = [it.__supertype__] if kind is typing.NewType else []
    if kind is typing.TypeVar:
        args, bound = _late_part(it, "__constraints__"), _late_part(it, "__bound__")
        options.update(bound=Any if _leads_to(it, bound, []) else bound, covariant=it.__covariant__,
                       contravariant=it.__contravariant__, infer_variance=it.__infer_variance__)
    return functools.partial(kind, **options), (name, *args)


def _type_variable(it: Any) -> Any:
    """cloudpickle knows no default and no late bound, but its registry keeps the identity. Only the
    class shows what this Python supports, since typing_extensions adds attributes to instances."""
    kind = type(it)
    if not (hasattr(kind, "__infer_variance__") and it.__infer_variance__ or
            hasattr(kind, "has_default") and it.has_default()):
        return CloudPickler.dispatch_table[kind](it)
    if isinstance(reduced := _typing_name(it), str):
        return reduced
    return cloudpickle._lookup_class_or_track, (cloudpickle._get_or_create_tracker_id(it),
                                                Reduced(reduced[0], *reduced[1]))


def _dataclass_marker(marker: object) -> Reduction:
    return getattr, (dataclasses, name_in(dataclasses, marker))


TABLE: dict[type, Callable[[Any], Any]] = {
    io.TextIOWrapper: _pickling.reduce_file,
    CodeType: lambda code: (marshal.loads, (marshal.dumps(code),)),
    CellType: cell,
    _pickling.LAZY_IMPORT: lambda it: (_remote_main.make_lazy_import, (repr(it).split("'")[1],)),
    typing.TypeVar: _type_variable,
    typing.ParamSpecArgs: lambda it: (getattr, (it.__origin__, "args")),
    typing.ParamSpecKwargs: lambda it: (getattr, (it.__origin__, "kwargs")),
    **{getattr(typing, name): _typing_name for name in
       ("NewType", "ParamSpec", "TypeVarTuple", "TypeAliasType") if hasattr(typing, name)},
    **{type(getattr(dataclasses, name)): _dataclass_marker for name in
       ("MISSING", "KW_ONLY", "_FIELD", "_HAS_DEFAULT_FACTORY") if hasattr(dataclasses, name) and
       type(getattr(dataclasses, name)).__module__ == "dataclasses"},
    functools.partialmethod: lambda it: (object.__new__, (type(it),), vars(it)),
    functools.cached_property: lambda it: (type(it), (it.func,), {"attrname": it.attrname}),
    functools.singledispatchmethod: lambda it: (type(it), (it.func,),
                                                {"dispatcher": it.dispatcher})}
if sys.version_info >= (3, 14):  # it holds all globals of its owner
    TABLE[__import__("annotationlib").ForwardRef] = lambda it: (type(it), (it.__forward_arg__,))
