# SPDX-License-Identifier: BSD-3-Clause
"""Warns of an installed package that a worker imports in another version than the client has.

Versions come from the names of the folders of metadata, so nothing is imported for this. Only for
a distribution that differs does a worker read which modules it has.
"""
import os
import re
import sys
from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import NamedTuple

from .._base import _logs
from ._sources import imports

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


class Comparison:
    def __init__(self, clients: Mapping[str, str], host: str) -> None:
        self._clients, self._host = clients, host
        self._others: dict[str, list[Distribution]] = {}  # by the folder that they lie in

    def check(self, module: str, file: str) -> None:
        """For a module that the host has in `file`."""
        folder = file.removesuffix("/__init__.py").rsplit("/", module.count(".") + 1)[0]
        if folder not in self._others:
            found = list(_distributions(folder)) if self._clients else []
            equal = {it.name for it in found if self._clients.get(it.name) in (None, it.version)}
            self._others[folder] = [it for it in found if it.name not in equal]
        is_beside_venv = sys.prefix != sys.base_prefix and not folder.startswith(sys.prefix)
        remedy = ("into the venv itself, since ship=True sends only that" if is_beside_venv else
                  "send your environment by ship=True")
        for other in self._others[folder]:
            if module != "cloudpickle" and _has_module(other, module):  # that one is not the call's
                _logs.warn_once(
                    f"{self._host} has {other.name} {other.version}, and the client has "
                    f"{self._clients[other.name]}, so results may differ; install the same on all "
                    f"hosts, or {remedy}", f"{other.name} {other.version}")
