# SPDX-License-Identifier: BSD-3-Clause
"""Lets modules be imported under the names that they had in earlier releases.

Stored jobs are pickles that contain these names.
"""
import sys
from importlib import import_module
from importlib.machinery import ModuleSpec
from types import ModuleType
from typing import Any

# Below pvm: each former name, and today's.
MODULES = {
    "_adoption": "_serialize._module_merge", "_by_value": "_serialize._by_value",
    "_call": "_pool._call", "_cargo": "_serialize._object_refs",
    "_failure": "_api._failure",
    "_logs": "_base._logs", "_mirror": "_serialize._remote_main", "_modules": "_serialize._modules",
    "_origin": "_worker._origin", "_pickling": "_api._pickling",
    "_porter": "_objects._object_cache", "_protocol": "_api._protocol",
    "_reducers": "_serialize._reducers", "_sources": "_serialize._sources", "_store": "_job._store"}


class _Finder:
    def find_spec(self: Any, name: str, *_: object) -> ModuleSpec | None:
        is_former = name.startswith("pvm.") and name[4:] in MODULES
        return ModuleSpec(name, self) if is_former else None

    def create_module(self, _: ModuleSpec) -> None:
        return None

    def exec_module(self, module: ModuleType) -> None:
        sys.modules[module.__name__] = import_module("pvm." + MODULES[module.__name__[4:]])


sys.meta_path.append(_Finder())
