# SPDX-License-Identifier: BSD-3-Clause
"""How a worker imports the user's own modules: their code always comes from the client.

A package stays in the host's folder if that has the client's data files. Else the worker makes a
private folder with them, which goes when the worker ends, or when the next one is made. A single
module stays in the host's folder, and the user is told if it may find other files there.
The client's later edits reach a private folder; of those to a host's own the user is told.

The code of a module always names a real file with its text. If the host's file has another text or
is missing, that is a private copy. __file__ names the copy too, and links beside it lead to the
host's other files. But links do not lead upwards, and a walk does not follow them. So __file__
stays in the host's folder if the module takes its path apart, for a package, and on the client's
computer. The first is a guess from the module's text, so nothing is destroyed on it: the files that
calls have written into any private folder move out when the worker ends.

If the folder follows the worker, __file__ always leads into that copy. A module that calls have
written there is imported from there.
"""
import _imp
import atexit
import itertools
import os
import re
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from functools import cache, partial
from importlib.machinery import ExtensionFileLoader, ModuleSpec, SourceFileLoader
from importlib.util import decode_source, spec_from_file_location
from types import CodeType, ModuleType
from typing import Any

from .. import _core, errors
from .._api import _hooks
from .._api import _protocol as p
from .._base import _folder, _logs
from .._base._imported import find_on_host, is_installed, top_of
from . import _settings, _sources
from ._module_merge import note_import
from ._modules import FILES_MIB, Listing, folder_of, is_apart, name_some
from ._sources import Source, digest_of_file, imports, mapped_files
from ._versions import Comparison

_Follower = Callable[[list[str]], bool]  # takes edited names; False if it wants no more
_READS_ITSELF = rb"\bopen\(__file__ *[,)]|__file__\)\.read_"
_TAKES_PATH_APART = rb"dirname|\.parent|\.with_|split|\.\.|\.replace|suffix|__file__ *[+[}]"

# The usual ways to go up from __file__, and out of so many folders.
_GOES_UP = (r"(\.parent\b){%(n)d}\.parent\b|parents\[[%(n)d-9]|(dirname\([\w.]*){%(n)d}dirname|"
            r"(['\"/]\.\.(?=['\"/])\W{0,5}){%(n)d}")

_sent: set[str] = set()  # the private files that have the client's bytes
_imported: set[str] = set()  # a call that imports one of these again wants its present file


class _Loader(SourceFileLoader):
    def __init__(self, name: str, path: str, source: Source, real_file: str, hosts: object) -> None:
        """`hosts` is the loader that the worker's path hooks have for the module."""
        super().__init__(name, path)
        self.source, self.real_file, self._hosts = source, real_file, hosts
        self.client_version = self  # stands for a _sources.Version, if a worker has workers

    def is_saved(self) -> bool:
        return False  # the first client tells that

    @_folder.unrecorded
    def file_for_hook(self) -> str:
        if _sources.read_file(self.real_file) != self.source.text:  # there was no room before
            self.real_file = _copy_beside_links(self.path, self.source.text)
        return self.real_file

    def get_source(self, name: str) -> str:
        return decode_source(self.source.text)

    def get_code(self, name: str) -> CodeType:
        import linecache
        with suppress(SyntaxError, UnicodeError):  # for tracebacks, also after the next save
            lines = re.findall(r".*\n|.+", self.get_source(name))
            linecache.cache[self.path] = 0, None, lines, self.path  # without a time, it stays
        code = self.source.compiled() or self.source_to_code(self.source.text, self.real_file)
        getattr(_imp, "_fix_co_filename")(code, self.real_file)  # as for a .pyc that has moved
        return code

    def exec_module(self, module: ModuleType) -> None:
        with _settings.around_import(self.name):
            if hook := _hooks.loader_for(self.name, self.source.hook, self._hosts):
                hook.name, hook.path = self.name, self.file_for_hook()
                hook.exec_module(module)
            else:
                super().exec_module(module)
            _imported.add(self.name)
            note_import(module)
        for warning in self.source.warnings:
            _logs.warn_once(warning)


def _own_libraries() -> set[str]:
    system = ("/usr/", "/lib", *(os.path.realpath(prefix) + "/"
                                 for prefix in (sys.prefix, sys.base_prefix)))
    return {path for path in mapped_files() if not (path.startswith(system) or is_installed(path))}


class _CompiledLoader(ExtensionFileLoader):
    """Loads the client's build of an own compiled module.

    `path` has the client's bytes, and `hosts` is the host's own build; either may be empty.
    reject(problem) leaves the host out, and digest_at(path) asks for the digest
    of a file of the client."""

    name: str
    path: str

    def __init__(self, name: str, path: str, hosts: str, host: str,
                 reject: Callable[[str], object], digest_at: Callable[[str], object]) -> None:
        super().__init__(name, path)
        self._hosts, self._host, self._digest_at = hosts, host, digest_at
        self._reject = reject

    def _create_clients(self, spec: ModuleSpec) -> ModuleType:
        if not self.path:
            raise ImportError("it is too large to send", path=self.path)
        before = _own_libraries()
        module = super().create_module(spec)
        for path in sorted(_own_libraries() - before - {os.path.realpath(self.path)}):
            if (clients := self._digest_at(path)) and clients != digest_of_file(path):
                self._reject(f"{self.name} uses {path}, which on {self._host} is not the client's; "
                             "copy it there, or into the directory of the package")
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
        self._reject(f"{problem}, and {self._hosts} there may be outdated; if it is not, pass "
                     f'per_host="{top_of(self.name)}"')
        spec.origin = self.path = self._hosts
        return super().create_module(spec)


def _private_folder(size: int) -> str:
    from .._deploy import _cache
    try:
        return _cache.private_folder(_core.places(), size)
    except _cache.Unfit as unfit:
        raise ImportError(f"{os.uname().nodename} {unfit}") from None


def _make_path(folder: str, name: str) -> str:
    """Joins the two, and makes the folders that lead there."""
    path = os.path.join(folder, name)
    os.makedirs(os.path.dirname(path), exist_ok=True)
    return path


def _write_files(folder: str, contents: Mapping[str, bytes]) -> None:
    os.makedirs(folder, exist_ok=True)
    for name, data in contents.items():
        with open(path := _make_path(folder, name), "wb") as file:
            file.write(data)
        _sent.add(path)
        if data.startswith((b"#!", b"\x7fELF")):
            os.chmod(path, 0o700)


@cache
def _folder_of_copies() -> str:
    return _private_folder(0)


def _stand_in(private: str, hosts: str) -> str:
    """The path of a new folder below `private`, which ends with the path `hosts`."""
    root, hosts = f"{private}/{os.urandom(8).hex()}", os.path.abspath(hosts)
    atexit.register(_keep_new_files, root, hosts)
    return root + hosts


def _keep_new_files(root: str, hosts: str) -> None:
    """Moves them to their paths without `root`, and replaces no file. If the host lacks the folder
    `hosts`, those paths begin in the current folder."""
    import shutil
    start = "" if _folder.is_in_copy(hosts) or os.access(hosts, os.W_OK) else "."
    for folder, _, names in os.walk(root):
        for file in [f"{folder}/{name}" for name in names]:
            if file in _sent or "__pycache__" in file or os.path.islink(file):
                continue
            try:
                open(target := _make_path("", file.replace(root, start)), "x").close()
            except FileExistsError:
                target += f".{os.getpid()}"
            shutil.move(file, target)
            if not _folder.is_in_copy(os.path.abspath(target)):
                _logs.warn_once(f"calls have written into a private copy of {hosts}; those files "
                                f"were moved on their host, such as to {os.path.abspath(target)}",
                                hosts)


def _copy_beside_links(path: str, text: bytes) -> str:
    """A private file with the text, beside links to the neighbours of `path`."""
    hosts, file = os.path.split(path)
    _write_files(folder := _stand_in(_folder_of_copies(), hosts), {file: text})
    with suppress(OSError):
        for name in set(os.listdir(hosts)) - {file, "__pycache__"}:
            os.symlink(os.path.abspath(f"{hosts}/{name}"), f"{folder}/{name}")
    return f"{folder}/{file}"


def _warn_of_size(clients: str, name: str) -> None:
    _logs.warn_once(f"{clients}/{name} is not sent with its package, which may have {FILES_MIB} "
                    "MiB; copy it to each host")


def _refuse_import(problem: str) -> None:
    raise errors.Error(problem, "submit")


class Importer:
    """Stands first in sys.meta_path."""

    def __init__(self, client: int, context: int, host: str, epoch: int | None,
                 setup: p.Setup | None = None) -> None:
        """A child of a worker has no `setup`."""
        self.host = host
        self.epoch = epoch  # of the present call; None is that of the executor's start
        self.is_with_client = False  # on its computer
        self.is_written: Callable[[str], bool] = lambda _: False  # by calls, in the copy
        self._client, self._context = client, context
        self._pid = os.getpid() if setup else 0  # of the worker
        self._own_path = setup.path if setup else []
        self.versions = Comparison(setup.versions if setup else {}, host,
                                   partial(self.ask_client, "is_imported"))
        self.reject: Callable[[str], object] = _refuse_import  # takes why this host is unfit
        self._answers: p.Channel | None = None
        self._tags = itertools.count(1)
        self._first_path = set(sys.path)
        self._digests: dict[tuple[str, str], bytes] = {}  # by name and Modules.source()'s folder
        self._packages: dict[str, tuple[Source, str]] = {}  # own ones, with their folders here
        self._followers: dict[tuple[str, str], tuple[int, _Follower]] = {}  # by folder, module
        self._began_s = time.time()
        _hooks.serve_earlier_finders(self, self._spec_for_hook)

    def arguments(self) -> tuple[int, int, str, int | None]:
        """For the Importer of a child that starts now."""
        return self._client, self._context, self.host, self.epoch

    def ask_client(self, *question: object) -> Any:
        """Any thread may ask. So may a forked child, which becomes a task to do so."""
        if self._answers is None or self._answers.enrolment != _core.enrolment():
            self._answers = p.Channel()
        channel, tag = self._answers, next(self._tags)
        channel.send(self._client, p.WANT, (channel.context, tag, question), self._context)
        answer = channel.next_object(self._client, tag)
        if isinstance(answer, ImportError):
            raise answer
        return answer

    def changed_at(self, epoch: int) -> list[str]:
        """The imported modules that the client has in another version at that epoch."""
        if not self._digests:
            return []
        names, warnings = self.ask_client("changed", self._digests, epoch)
        for warning in warnings:
            _logs.warn_once(warning)
        return list(names)

    @_folder.unrecorded
    def move_to(self, epoch: int) -> None:
        """Also takes the client's edits of data files."""
        for key, (since, follower) in list(self._followers.items()):
            serial, names = self.ask_client("edits", key[0], since)
            if not names or follower(names):
                self._followers[key] = serial, follower
            else:
                del self._followers[key]
        self.epoch = epoch

    def find_spec(self, name: str, path: Sequence[str] | None,
                  target: object = None) -> ModuleSpec | None:
        package, top = name.rpartition(".")[0], top_of(name)
        is_in_foreign = bool(package) and package not in self._packages
        if top == "pvm" or name in sys.builtin_module_names or (
                is_in_foreign and top in sys.stdlib_module_names):
            return None
        local = _sources.find_in(name, sys.path if path is None else path)
        place = local and (local.origin or next(iter(local.submodule_search_locations or ()), ""))
        file = imports.names_of(package).get("__file__")
        if (name in sys.stdlib_module_names and (not place or is_installed(place)) or
                os.getpid() != self._pid and place and is_installed(place) or
                is_in_foreign and place and file and place.startswith(os.path.dirname(file))):
            return None
        if local and local.origin and _folder.is_in_copy(local.origin) and self.is_written(
                local.origin):
            return None
        folder = self._added_folder(place) if place and not package else ""
        is_reload = target is not None or name in _imported
        source = self.ask_client("source_to_import", name, self.epoch, folder, is_reload)
        if not isinstance(source, Source):
            if local and place:
                self._check_hosts_own(name, place, bool(local.origin), source)
            return None
        if source.problem:
            raise ImportError(source.problem, name=name, path=source.path)
        self._digests.setdefault((name, folder), source.digest)
        return self._spec(name, source, local, folder)

    def _spec_for_hook(self, name: str, path: Sequence[str] | None,
                       target: object) -> ModuleSpec | None:
        with _hooks.on_host:
            spec = self.find_spec(name, path, target)
        if spec and isinstance(spec.loader, _Loader):
            spec.loader.path = spec.loader.file_for_hook()
        return spec

    def _check_hosts_own(self, name: str, place: str, is_file: bool, has_client: bool) -> None:
        package = name.rpartition(".")[0]
        if has_client:
            if is_file and (problem := self.versions.check(name, place)):
                self.reject(problem)
        elif _folder.is_in_copy(place):
            pass
        elif package in self._packages and place.startswith(self._packages[package][1]):
            raise ModuleNotFoundError(f"No module named {name!r}", name=name)
        elif is_file and os.path.dirname(place.removesuffix("/__init__.py")) in self._own_path:
            self.reject(f"a call has imported {place} on {self.host}, which your computer lacks; "
                        "remove it there")

    def _added_folder(self, place: str) -> str:
        """The entry that a call has added to sys.path, if the module lies there."""
        folder = os.path.dirname(place.removesuffix("/__init__.py"))
        added = {os.path.abspath(entry) for entry in sys.path if entry not in self._first_path}
        return folder if os.path.abspath(folder) in added and not is_installed(folder) else ""

    def _spec(self, name: str, source: Source, local: ModuleSpec | None,
              added: str) -> ModuleSpec | None:
        if not (source.is_python or source.is_compiled or source.is_namespace):
            return self._spec_by_hosts_finder(name, source)
        package, _, last = name.rpartition(".")
        outer, outer_folder = self._packages.get(package, (None, ""))
        others = list(local and local.submodule_search_locations or ())
        path, folders = _folder.into_copy(source.path), None
        if source.is_package:
            if outer and not is_apart(source, outer):
                folder = outer_folder + folder_of(source).removeprefix(folder_of(outer))
            elif name in self._packages:
                _, folder = self._packages[name]
            else:
                folder = self._folder_with_data(last, folder_of(source), others)
            self._packages[name] = source, folder
            if source.is_namespace:
                spec = ModuleSpec(name, None, is_package=True)
                spec.submodule_search_locations = [folder, *(f for f in others if f != folder)]
                return spec
            path, folders = os.path.join(folder, os.path.basename(path)), [folder]
        elif local and local.origin and (package or not (os.path.exists(path) or
                                                         is_installed(local.origin))):
            path = local.origin
        is_at_home = self.is_with_client or (_folder.is_in_copy(path) and not _folder.is_bare)
        depth = min(name.count(".") + (1 if source.is_package else 0), 9)
        if (depth and source.is_python and _folder.COPY in os.environ and
                re.search((_GOES_UP % {"n": depth}).encode(), source.text)):
            path = _folder.into_copy(source.path)  # where the files that it misses are judged
        loader: Any = (self._compiled_loader(name, source, path, added) if source.is_compiled else
                       self._text_loader(name, source, path, is_at_home))
        return spec_from_file_location(name, loader.path, loader=loader,
                                       submodule_search_locations=folders)

    def _text_loader(self, name: str, source: Source, path: str, is_at_home: bool) -> _Loader:
        """`is_at_home`: the files around `path` are the client's."""
        copy = path
        # A cache such as numba's must not keep other code under the name of the user's file.
        if source.has_other_code or _sources.read_file(path) != source.text:
            with suppress(ImportError, OSError):  # a host without room can still import
                copy = _copy_beside_links(path, source.text)
            if not is_at_home:
                self._refuse_if_written_here(name, path, source)
        hosts = _hooks.hosts_loader(name, [path, copy])
        rest, readings = re.subn(_READS_ITSELF, b"", source.text)
        needs_place = is_at_home or (b"__file__" in rest and re.search(_TAKES_PATH_APART, rest))
        if not needs_place and (readings or not source.is_package):
            path = copy
        return _Loader(name, path, source, copy, hosts)

    def _refuse_if_written_here(self, name: str, path: str, source: Source) -> None:
        with suppress(OSError):
            if (path not in _sent and os.stat(path).st_ctime > self._began_s and
                    digest_of_file(path) != self.ask_client(
                        "digests", "/", [source.path]).get(source.path)):
                self.reject(f"{path} was written on {self.host}, but calls there would import the "
                            f"client's {name}; pass its values as arguments")

    # ---- modules that are not Python's text ----

    def _compiled_loader(self, name: str, source: Source, near: str,
                         added: str) -> _CompiledLoader:
        """A file `near` the rest of its package finds the libraries there."""
        equal = next((path for path in (near, _folder.into_copy(source.path))
                      if digest_of_file(path) == source.digest), "")
        if not equal and (data := self.ask_client("source", name, self.epoch, added).text):
            equal = _copy_beside_links(_folder.into_copy(source.path), data)
        specs = (_sources.find_in(name, [os.path.dirname(path)]) for path in (source.path, near))
        hosts = next((spec.origin for spec in specs if spec and spec.origin and
                      spec.origin != equal and source._replace(path=spec.origin).is_compiled), "")
        return _CompiledLoader(name, equal, hosts, self.host, partial(self._reject_for, name),
                               lambda path: self.ask_client("digests", "/", [path]).get(path))

    def _reject_for(self, module: str, problem: str) -> None:
        if not self.versions.is_waived(top_of(module)):
            self.reject(problem)

    def _spec_by_hosts_finder(self, name: str, source: Source) -> ModuleSpec | None:
        """For a file that only an import hook can load, or a .pyc without its text."""
        spec = find_on_host(name, imports.names_of(name.rpartition(".")[0]).get("__path__"))
        if spec and digest_of_file(spec.origin or "") != source.digest:
            self.reject(f"{source.path} cannot be sent, and {self.host} has another {name}; copy "
                        "the file there")
        return spec

    # ---- data files ----

    def _watch(self, clients: str) -> int | None:
        """Has the client note edits in its folder from now on, so it precedes the first listing."""
        return None if self.is_with_client or not self._pid else self.ask_client("watch", clients)

    def _follow(self, clients: str, own: str, serial: int | None, follower: _Follower) -> None:
        if serial is not None:
            self._followers[clients, own] = serial, follower

    def _unequal_edits(self, folder: str, clients: str, names: list[str]) -> list[str]:
        """On a shared disk a file may have been written again meanwhile."""
        inode, files = self.ask_client("listing", clients)
        listing = Listing(inode, {name: files[name] for name in names if name in files})
        for name in names:
            with suppress(OSError):  # NFS then asks for its size and time again
                os.close(os.open(os.path.join(folder, name), os.O_RDONLY | os.O_NONBLOCK))
        equal = listing.equal_files(folder, True, partial(self.ask_client, "digests", clients))
        return [name for name in names if name not in equal and
                (name in files or os.path.exists(os.path.join(folder, name)))]

    def _refuse_edits(self, folder: str, clients: str, names: list[str]) -> bool:
        if names := self._unequal_edits(folder, clients, names):
            self.reject(f"the client has changed {name_some(names)} in {clients}, but {self.host} "
                        "has the old files; create a new executor, which brings the client's")
        return not names

    def _repeat_edits(self, folder: str, clients: str, names: list[str]) -> bool:
        listing, contents = self.ask_client("package", clients, names)
        for name in names:
            with suppress(OSError):  # it may be a link to the host's file, or a loaded library
                os.remove(os.path.join(folder, name))
            if name in listing.files and name not in contents:
                _warn_of_size(clients, name)
        _write_files(folder, contents)
        return True

    def _folder_with_data(self, package: str, clients: str, others: list[str]) -> str:
        own = _folder.into_copy(clients)
        if _folder.is_in_copy(own) and not _folder.is_bare and os.path.isdir(own):
            return own
        serial, listing = self._watch(clients), self.ask_client("listing", clients)
        found: dict[str, str] = {}
        for folder in filter(os.path.isdir, dict.fromkeys([own, *others])):
            equal = listing.equal_files(folder, self.is_with_client,
                                        partial(self.ask_client, "digests", clients))
            if len(equal) == len(listing.files):
                self._follow(clients, package, serial,
                             partial(self._refuse_edits, folder, clients))
                return str(folder)
            found.update((name, os.path.abspath(os.path.join(folder, name))) for name in equal)
        contents = self.ask_client("package", clients).contents
        folder = _stand_in(_private_folder(sum(map(len, contents.values()))), own)
        _write_files(folder, contents)
        for name in listing.files.keys() - contents.keys():
            path = _make_path(folder, name)
            os.symlink(found.get(name, os.path.join(own, name)), path)  # or its use fails
            if name not in found:
                _warn_of_size(clients, name)
        self._follow(clients, package, serial, partial(self._repeat_edits, folder, clients))
        return folder
