# SPDX-License-Identifier: BSD-3-Clause
"""Loads the client's build of an own compiled module in a worker, and else says so."""
import os
import sys
from collections.abc import Callable
from importlib.machinery import ExtensionFileLoader, ModuleSpec
from types import ModuleType

from .._base import _logs
from .._base._imported import is_installed
from ._sources import digest_of_file, mapped_files


def _own_libraries() -> set[str]:
    system = ("/usr/", "/lib", *(os.path.realpath(prefix) + "/"
                                 for prefix in (sys.prefix, sys.base_prefix)))
    return {path for path in mapped_files() if not (path.startswith(system) or is_installed(path))}


class Loader(ExtensionFileLoader):
    """`path` has the client's bytes, and `hosts` is the host's own build; either may be empty.
    digest_at(path) asks for the digest of a file of the client."""

    name: str
    path: str

    def __init__(self, name: str, path: str, hosts: str, host: str,
                 digest_at: Callable[[str], object]) -> None:
        super().__init__(name, path)
        self._hosts, self._host, self._digest_at = hosts, host, digest_at

    def _create_clients(self, spec: ModuleSpec) -> ModuleType:
        if not self.path:
            raise ImportError("it is too large to send", path=self.path)
        before = _own_libraries()
        module = super().create_module(spec)
        for path in sorted(_own_libraries() - before - {os.path.realpath(self.path)}):
            if (clients := self._digest_at(path)) and clients != digest_of_file(path):
                _logs.warn_once(f"{self.name} uses {path}, which on {self._host} is not the "
                                "client's; copy it there, or into the folder of the package")
        return module

    def create_module(self, spec: ModuleSpec) -> ModuleType:
        try:
            return self._create_clients(spec)
        except ImportError as error:
            if error.path != self.path:  # it has been loaded, and one of its imports has failed
                raise
            problem = f"the client's build of {self.name} does not run on {self._host} ({error})"
        if not self._hosts:
            raise ImportError(f"{problem}; build it there, or leave {self._host} out",
                              name=self.name)
        _logs.warn_once(f"{problem}, so calls there use {self._hosts}; keep that up to date")
        spec.origin = self.path = self._hosts
        return super().create_module(spec)
