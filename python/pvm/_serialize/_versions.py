# SPDX-License-Identifier: BSD-3-Clause
"""Finds a host that has another release of a package than the client.

Only the first two numbers of a version count, and only the packages that the user's own code
imports, since their dependencies differ between almost any two computers.

Versions come from the names of the folders of metadata, so nothing is imported for this. Only for
a distribution that differs does a worker read which modules it has.
"""
import os
import re
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from fnmatch import fnmatchcase
from types import CodeType, FrameType, FunctionType, ModuleType
from typing import NamedTuple

from .._base._imported import top_of
from ._sources import imports, imports_in, running_script

_METADATA = re.compile(r"([^-]+)(?:-([^-]+))?.*\.(?:dist|egg)-info")


class Distribution(NamedTuple):
    name: str
    version: str
    folder: str  # of its metadata


def _lines(path: str) -> list[str]:
    with suppress(OSError), open(path, encoding="utf-8", errors="replace") as file:
        return file.read().splitlines()
    return []


def _distributions(folder: str) -> Iterator[Distribution]:
    names: list[str] = []
    with suppress(OSError):
        names = sorted(os.listdir(folder))
    for found in filter(None, map(_METADATA.fullmatch, names)):
        path = os.path.join(folder, found[0])
        version = found[2] or next((line.partition(":")[2].strip()
                                    for line in _lines(path + "/PKG-INFO")
                                    if line.startswith("Version:")), "")
        yield Distribution(re.sub(r"[_.]+", "_", found[1]).lower(), version, path)


def installed() -> dict[str, str]:
    """By the distributions' names. One that was upgraded under this process has the version of the
    module in memory."""
    versions: dict[str, str] = {}
    for entry in sys.path:
        for name, version, folder in _distributions(str(entry) or "."):
            loaded = imports.names_of(name).get("__version__")
            with suppress(OSError):
                if type(loaded) is str and os.stat(folder).st_ctime > imports.began_s:
                    version = loaded
            versions.setdefault(name, version)
    return versions


def _has_module(distribution: Distribution, module: str) -> bool:
    starts = tuple(module.replace(".", "/") + end for end in "/.")
    if files := _lines(distribution.folder + "/RECORD"):
        return any(line.startswith(starts) for line in files)
    return (distribution.name == module.lower().replace(".", "_") or
            module in _lines(distribution.folder + "/top_level.txt"))


def _release(version: str) -> list[int | str]:
    """1 and 1.0.3 are the same release."""
    found = re.match(r"(?:\d+!)?v?(\d+)(?:\.(\d+))?", version)
    return [int(found[1]), int(found[2] or 0)] if found else [version]


def _differs(distribution: Distribution, clients: Mapping[str, str]) -> bool:
    return _release(clients.get(distribution.name) or distribution.version) != _release(
        distribution.version)


def _matches(patterns: Sequence[str], *names: str) -> bool:
    return any(fnmatchcase(name, pattern) for name in names for pattern in patterns)


class OwnImports:
    """The modules that the script and the user's modules import, in the client."""

    def __init__(self) -> None:
        self._script = {code for code, _ in running_script()}

    def find(self) -> frozenset[str]:
        """A notebook keeps no code of its cells, so the script's globals count too."""
        imports.take_news()
        found, codes = set[str](), [(code, "") for code in self._script]
        for value in imports.names_of("__main__").copy().values():
            if type(value) is FunctionType and value.__module__ == "__main__":
                codes.append((value.__code__, ""))
            elif type(value) is ModuleType:
                found.add(value.__name__)
            elif type(value) is FunctionType or issubclass(type(value), type):
                found.add(str(value.__module__))
        for name, history in imports.history.copy().items():
            version = history[-1][1]
            if isinstance(code := version.source.compiled(), CodeType):
                codes.append((code, name if version.is_package else name.rpartition(".")[0]))
        found.update(name for code, package in codes for name in imports_in(code, package))
        return frozenset(found | set(map(top_of, found)))

    def explain_upgrade(self, before: Mapping[str, str], waivers: Sequence[str]) -> str:
        """Empty unless one of them is installed in another release than `before`."""
        seen = set[str]()
        for other in (it for entry in sys.path for it in _distributions(str(entry) or ".")):
            if other.name not in seen and _differs(other, before) and any(
                    _has_module(other, module) for module in self.find()
                    if not _matches(waivers, other.name, top_of(module))):
                return (f"{other.name} has changed from {before[other.name]} to {other.version} "
                        "since this executor sent your environment; create a new executor, or "
                        f'accept both versions with per_host="{other.name}"')
            seen.add(other.name)
        return ""


def _is_import_by_user() -> bool:
    """Also finds importlib.import_module(name), which no text shows."""
    frame: FrameType | None = sys._getframe()
    while frame and top_of(frame.f_globals.get("__name__", "")) in ("pvm", "importlib",
                                                                    "_frozen_importlib"):
        frame = frame.f_back
    names = frame.f_globals if frame else {}
    return hasattr(names.get("__loader__"), "client_version") or (
        names is imports.names_of("__main__"))


class Comparison:
    """In a worker."""

    def __init__(self, clients: Mapping[str, str], host: str,
                 is_imported: Callable[[str], bool]) -> None:
        """is_imported(module) asks the client for its OwnImports."""
        self._clients, self._host, self._is_imported = clients, host, is_imported
        self.waivers: Sequence[str] = ()  # patterns for the names of packages
        self._others: dict[str, list[Distribution]] = {}  # by the folder that they lie in

    def is_waived(self, *names: str) -> bool:
        return _matches(self.waivers, *names)

    def check(self, module: str, file: str) -> str:
        """For a module that the host has in `file`. Returns why the host is unfit, or ""."""
        folder = file.removesuffix("/__init__.py").rsplit("/", module.count(".") + 1)[0]
        if folder not in self._others:
            found = list(_distributions(folder)) if self._clients else []
            equal = {it.name for it in found if not _differs(it, self._clients)}
            self._others[folder] = [it for it in found if it.name not in equal]
        is_beside_venv = sys.prefix != sys.base_prefix and not folder.startswith(sys.prefix)
        remedy = ("install it into the venv itself, since ship=True sends only that"
                  if is_beside_venv else "send your environment with ship=True")
        for other in self._others[folder]:
            if (module != "cloudpickle" and _has_module(other, module) and  # PVM imports that one
                    not self.is_waived(other.name, top_of(module)) and
                    (_is_import_by_user() or self._is_imported(module))):
                return (f"{self._host} has {other.name} {other.version}, but your program was "
                        f"started with {self._clients[other.name]}; {remedy}, install the same "
                        f'version there, or accept it with per_host="{top_of(module)}"')
        return ""
