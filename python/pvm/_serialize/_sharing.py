# SPDX-License-Identifier: BSD-3-Clause
"""Tells whether a callable and its arguments have an object in common.

Such a call, as submit(graph.visit, node), must be one pickle, or the worker would get two objects.
"""
import gc
from collections.abc import Iterator
from concurrent.futures import Future
from enum import Enum
from types import BuiltinFunctionType, CodeType, FrameType, FunctionType, MethodType, ModuleType
from typing import Any

from .._api._pickling import ATOMS, Lendable, is_importable, script_name

_NOT_COPIED = type, ModuleType, CodeType, FrameType, Enum, range, Lendable, Future
_MERE_HOLDERS = tuple, frozenset, MethodType, BuiltinFunctionType


def _inside(level: list[Any]) -> list[Any]:
    inner = gc.get_referents(*(obj for obj in level if type(obj) is not FunctionType))
    for function in (obj for obj in level if type(obj) is FunctionType):
        inner += function.__closure__, function.__defaults__, function.__kwdefaults__
    return inner


def _is_copied(obj: object) -> bool:
    kind = type(obj)
    if kind is FunctionType:
        return not (script_name(obj) or is_importable(obj))
    return not issubclass(kind, _NOT_COPIED) and kind.__module__ != "logging"


def objects_in(*roots: object) -> Iterator[object]:
    """Those whose copies a program can tell from them, and some more."""
    seen: dict[int, object] = {}
    level = list(roots)
    while level:
        found = {id(obj): obj for obj in level if type(obj) not in ATOMS}
        level = [obj for key, obj in found.items() if key not in seen and _is_copied(obj)]
        seen.update(found)
        yield from (obj for obj in level if type(obj) not in _MERE_HOLDERS)
        level = _inside(level)
