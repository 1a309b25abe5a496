# SPDX-License-Identifier: BSD-3-Clause
"""Lets the import hooks of libraries load the client's modules in a worker.

A hook has a loader of its own, which changes the code of a text. That loader always gets a real
file with the client's text. It comes in one of three ways:

- The client sends its own, since the script's top level, which may have installed it, does not run.
- A path hook of the worker has found it for the host's file.
- A finder that stands before the Importer asks PathFinder for the file, and replaces the loader.

Stored jobs name Hook and _beartypes_loader().
"""
import os
import pickle
import sys
import threading
from collections.abc import Callable, Sequence
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from typing import Any, NamedTuple, TypeGuard

from .. import errors
from ._pickling import Reduced, plain

Finder = Callable[[str, Sequence[str] | None, Any], ModuleSpec | None]

_MAKE_CODE = "exec_module", "get_code", "get_data", "source_to_code"


class Hook(NamedTuple):
    title: str
    loader: bytes | None  # its pickle, if it has one


def is_hook(loader: object) -> TypeGuard[SourceFileLoader]:
    kind = type(loader)
    return issubclass(kind, SourceFileLoader) and not kind.__module__.startswith("pvm.") and any(
        getattr(kind, name) is not getattr(SourceFileLoader, name) for name in _MAKE_CODE)


# ---- in the client ----

def describe(name: str, loader: object) -> Hook | None:
    if not is_hook(loader):
        return None
    kind = type(loader)
    title = f"{kind.__module__}.{kind.__qualname__}"
    if not title.startswith("beartype."):
        return Hook(title, plain(loader, None))
    # Its loader serves all modules, and looks in a table of the process which of them to check.
    try:
        trie = sys.modules["beartype.claw._package.clawpkgtrie"]
        settings = getattr(loader, "_module_conf") or trie.get_package_conf_or_none(name)
        if settings is None:
            return None
        return Hook(title, plain(Reduced(_beartypes_loader, kind, name, settings.kwargs), None))
    except (KeyError, AttributeError):  # in another release
        return Hook(title, None)


# ---- in a worker ----

def _beartypes_loader(kind: type, name: str, settings: dict[str, object]) -> object:
    beartype = __import__("beartype.claw")
    if not sys.modules["beartype.claw._package.clawpkgtrie"].get_package_conf_or_none(name):
        beartype.claw.beartype_package(name, conf=beartype.BeartypeConf(**settings))
    return kind(name, "")


def hosts_loader(name: str, files: list[str]) -> object:
    """The loader that the path hooks have for the first of the module's files that exists."""
    folders = [os.path.dirname(file.removesuffix("/__init__.py")) for file in files]
    with on_host:
        spec = PathFinder.find_spec(name, folders)
    return spec and spec.loader


def loader_for(name: str, clients: Hook | None, hosts: object) -> SourceFileLoader | None:
    """The caller sets its name and path. `hosts` is from hosts_loader()."""
    loader, problem = hosts, "it cannot be pickled"
    if clients and clients.loader:
        try:
            loader = pickle.loads(clients.loader)
        except (ImportError, AttributeError, KeyError, TypeError) as error:
            problem = str(error)
    if is_hook(loader):
        return loader
    if clients:
        raise errors.Error(f"the client imports {name} through {clients.title}, but a worker "
                           f"cannot: {problem}; install that hook in the initializer", "submit")
    return None


class Search(threading.local):
    """A thread is inside this block while it looks for the host's own files."""

    depth = 0

    def __enter__(self) -> None:
        self.depth += 1

    def __exit__(self, *_: object) -> None:
        self.depth -= 1


on_host = Search()


def serve_earlier_finders(importer: object, find: Finder) -> None:
    """Has PathFinder answer by `find` while a library's finder stands before `importer`."""
    find_hosts: Any = PathFinder.find_spec

    def is_overtaken() -> bool:
        return importer in sys.meta_path and not all(
            finder.__module__.startswith("pvm.")
            for finder in sys.meta_path[:sys.meta_path.index(importer)])  # type: ignore[arg-type]

    def find_spec(kind: type, fullname: str, path: Sequence[str] | None = None,
                  target: object = None) -> Any:
        if not on_host.depth and is_overtaken():
            usual = getattr(sys.modules.get(fullname.rpartition(".")[0]), "__path__", None)
            if path is usual and (spec := find(fullname, path, target)):
                return spec
        return find_hosts.__func__(kind, fullname, path, target)

    setattr(PathFinder, "find_spec", classmethod(find_spec))
