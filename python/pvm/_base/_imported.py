# SPDX-License-Identifier: BSD-3-Clause
"""Finds modules without importing them, and adapts one when it is imported, if ever."""
import os
import sys
from collections.abc import Callable
from importlib.machinery import ModuleSpec, PathFinder
from types import ModuleType
from typing import Any

Action = Callable[[Any], object]


class _Watch:
    """A finder and a loader that leave the work to the real ones."""

    def __init__(self, name: str, action: Action) -> None:
        self._name, self._action = name, action

    def find_spec(self, name: str, path: Any, target: Any = None) -> ModuleSpec | None:
        if name == self._name and (spec := find_on_host(name, path)):
            loader: Any = self
            self._loader: Any = spec.loader
            spec.loader = loader
            return spec
        return None

    def __getattr__(self, name: str) -> Any:
        """pkgutil.get_data() asks the loader before the import."""
        if name.startswith(("get_", "is_package")):
            return getattr(self._loader, name)
        raise AttributeError(name)

    def create_module(self, spec: ModuleSpec) -> Any:
        return self._loader.create_module(spec)

    def exec_module(self, module: ModuleType) -> None:
        assert module.__spec__
        module.__loader__ = module.__spec__.loader = self._loader
        self._loader.exec_module(module)
        self._action(module)


def top_of(module: str) -> str:
    return module.partition(".")[0]


def is_installed(path: str) -> bool:
    path += os.sep
    return ("/site-packages/" in path or "/dist-packages/" in path or
            path.startswith(os.path.dirname(os.__file__) + os.sep))


def own_path() -> list[str]:
    return [os.path.abspath(entry) for entry in sys.path if not is_installed(str(entry))]


def find_on_host(name: str, path: Any) -> ModuleSpec | None:
    """Asks all finders but those of this package."""
    for finder in sys.meta_path:
        if not finder.__module__.startswith("pvm.") and hasattr(finder, "find_spec"):
            if spec := finder.find_spec(name, path):
                return spec
    return None


def on_import(name: str, action: Action, is_checked: bool = False) -> None:
    """Calls action(module) when the module has been imported, or at once if it is there. With
    `is_checked`, the finders that compare a host's packages still see that import."""
    if name in sys.modules:
        action(sys.modules[name])
    else:
        finders: list[Any] = sys.meta_path
        finders.insert(finders.index(PathFinder) if is_checked else 0, _Watch(name, action))
