# SPDX-License-Identifier: BSD-3-Clause
"""The state that a process inherits from its parent, and so a worker from its client.

An Origin holds secrets. It travels in messages and in the environment, never in a command line or
a job's store.
"""
import os
import resource
import sys
from collections.abc import Mapping
from contextlib import suppress
from typing import NamedTuple

from .. import _core
from .._base import _accounts, _folder, _launch, _memory
from .._base._imported import on_import, own_path
from ._needs import Needs, size_of

# A worker is spawned with each of the client's variables as the value of one of these, and with
# the client's computer, so that it can act on them before it becomes a task.
_BROUGHT, _COMPUTER = b"PVM_BROUGHT_", b"PVM_BROUGHT_FROM"
_NAMED = b"PVM_BROUGHT_NAMES"  # those of env=, with = between them
SUBPROCESS_VARIABLE = "PVM_SUBPROCESS"  # the code that START_LINE of _cache.py runs
# Variables that the loader, the C library or Python read only at the start of a process.
_ACT_AT_START = (b"PYTHON", b"LD_", b"DYLD_", b"LANG", b"LC_", b"LOCPATH", b"GCONV_PATH", b"TZ",
                 b"MALLOC_", b"GLIBC_", b"HOME", b"COVERAGE_")
_SEARCH_PATHS = b"PYTHONPATH", b"LD_LIBRARY_PATH"

Variables = dict[bytes, bytes]


class JobFiles(NamedTuple):
    """The facts of the user's files for a job's workers, since no service outlives her script."""

    address: bytes  # the variable for a host that may lack them
    sharing_hosts: frozenset[str]
    names: frozenset[str]  # in her directory
    home: str
    home_names: frozenset[str]


class Origin(NamedTuple):
    variables: list[bytes]  # NAME=value, for the spawn
    computer: bytes
    pid: int
    folder: str
    flags: list[str]  # of the interpreter
    argv: list[str]
    script: str  # the __file__ of __main__, or empty
    lines: list[str]  # of that file
    umask: int
    priority: int
    limits: dict[int, int]  # the soft ones of resources
    authkey: bytes  # of multiprocessing, as is the next
    start_method: str | None
    needs: Needs | None = None  # of each worker
    allowance: bytes = b""  # its affinity and cgroups
    folder_names: tuple[str, ...] = ()  # if a folder follows the workers: _folder.names_of() it
    is_watched: bool = False  # see _folder.py, also for the next
    is_bare: bool = False
    job_files: JobFiles | None = None
    per_host: tuple[str, ...] = ()
    keeps_packages: bool = False  # the user has chosen the host's Python, by python= or setup=


def this_computer() -> bytes:
    """Equal in two processes of one user that have the same kernel, name and folder of daemons."""
    facts: list[object] = [os.uname().nodename, os.getuid(), _memory.boot_id()]
    with suppress(OSError):
        facts += os.stat(_core.setting("PVM_TMP"))[1:3]
    return os.fsencode(" ".join(map(str, facts)))


def _umask() -> int:
    with suppress(OSError), open("/proc/self/status", "rb") as file:
        for line in file:
            if line.startswith(b"Umask:"):
                return int(line.split()[1], 8)
    mask = os.umask(0o077)  # other threads may create files meanwhile
    os.umask(mask)
    return mask


def of_this_process(changes: Mapping[str, str] = {}, needs: Needs | None = None,
                    is_outlived: bool = False, named: Mapping[str, str] = {}) -> Origin:
    """Workers that outlive this process stay out of its cgroup. Unlike the `changes`, the `named`
    variables hold on every host."""
    import linecache
    import multiprocessing
    import subprocess
    changes = {**changes, **named}
    own = [entry for entry in _core.environment()
           if os.fsdecode(entry.partition(b"=")[0]) not in (*changes, SUBPROCESS_VARIABLE)]
    own += [os.fsencode(f"{name}={value}") for name, value in changes.items()]
    variables = [b"%s%d=%s" % (_BROUGHT, *pair) for pair in enumerate(own)]
    variables += [_NAMED + b"=" + os.fsencode("=".join(named))] if named else []
    variables.append(_accounts.describe([*own_path(), _launch.current_folder() or "/"]))
    computer = this_computer()
    limits = {kind: resource.getrlimit(kind)[0] for name, kind in vars(resource).items()
              if name.startswith("RLIMIT_")}
    script = getattr(sys.modules["__main__"], "__file__", None) or ""
    return Origin([*variables, _COMPUTER + b"=" + computer], computer, os.getpid(),
                  _launch.current_folder(), getattr(subprocess, "_args_from_interpreter_flags")(),
                  list(map(str, sys.argv)), script, linecache.getlines(script),
                  _umask(), os.getpriority(os.PRIO_PROCESS, 0), limits,
                  bytes(multiprocessing.current_process().authkey),
                  multiprocessing.get_start_method(allow_none=True), needs,
                  _core.allowance(not is_outlived))


def without_secrets(origin: Origin) -> Origin:
    """For another computer."""
    named = _by_name(origin.variables).get(_NAMED, b"").split(b"=")

    def withhold(entry: bytes) -> bytes:
        key, _, variable = entry.partition(b"=")
        is_users = key.startswith(_BROUGHT) and key.removeprefix(_BROUGHT).isdigit()
        if not is_users or variable.partition(b"=")[0] in named:
            return entry
        return key + b"=" + _core.withhold(variable)
    return origin._replace(variables=list(map(withhold, origin.variables)))


def for_worker(origin: Origin, needs: Needs | None) -> Origin:
    """`needs` are those of a special worker. An empty count of threads hides that of a login."""
    if needs:
        origin = origin._replace(needs=needs if any(size_of(needs)) else None)
    if not (origin.needs and origin.needs.cpus):
        return origin
    own = _by_name([entry.partition(b"=")[2] for entry in origin.variables
                    if entry.startswith(_BROUGHT)])
    return origin._replace(variables=origin.variables + [
        b"%s%s=%s=" % (_BROUGHT, name, name) for name in _core.thread_variables()
        if name not in own])


# ---- in the worker ----

def withheld_names() -> list[str]:
    return sorted(os.fsdecode(entry.partition(b"=")[0]) for entry in _core.environment()
                  if _core.is_withheld(entry))


def is_here(origin: Origin) -> bool:
    return origin.computer == this_computer()


def enter_allowance(origin: Origin) -> tuple[bytes, str]:
    """Returns the allowance that holds here, and what of it cannot be kept. A compute node has that
    of its job. Call it before threads are started."""
    problem = None if "PVM_NODE" in os.environ else _core.enter_allowance(origin.allowance)
    return (b"", "") if problem is None else (origin.allowance, problem)


def _enter_folder(origin: Origin) -> None:
    _folder.adopt(origin.folder_names)
    _folder.enter(origin.folder)


def adopt_settings(origin: Origin) -> None:
    """Must run before threads are started, since each thread has a priority of its own."""
    _folder.is_watched, _folder.is_bare = origin.is_watched, origin.is_bare
    if origin.folder_names and _folder.top():
        _enter_folder(origin)
    sys.argv = [*map(_folder.into_copy, origin.argv[:1]), *origin.argv[1:]]
    main = sys.modules["__main__"] = type(sys)("__main__")  # without the names of the bootstrap
    if origin.script:  # libraries take a process without it for an interactive session
        main.__file__ = script = _folder.into_copy(origin.script)
        on_import("linecache", lambda module: module.cache.update(  # for inspect
            {name: (0, None, origin.lines, name) for name in (origin.script, script)}))
    os.umask(origin.umask)
    if is_here(origin):
        with suppress(OSError):
            os.nice(max(origin.priority - os.nice(0), 0))
        for kind, limit in origin.limits.items():
            with suppress(OSError, ValueError):  # the daemon's hard limit is lower
                resource.setrlimit(kind, (limit, resource.getrlimit(kind)[1]))


def _by_name(variables: list[bytes]) -> Variables:
    pairs = (entry.partition(b"=") for entry in variables)
    return {name: value for name, _, value in pairs if name}


def _merge(brought: list[bytes], is_same_computer: bool) -> Variables:
    merged = _by_name(_core.calls["merge_environment"](brought, is_same_computer))
    clients = _by_name(brought)
    with suppress(KeyError, OSError):
        if os.path.samefile(clients[b"PWD"], "."):
            merged[b"PWD"] = clients[b"PWD"]
    return merged


def _put_first(prefix: bytes, brought: list[bytes], merged: Variables) -> None:
    """Nothing of the host's own comes before a shipped conda environment."""
    for name in [name for name in merged if name.startswith(b"PYTHON")]:
        if name != b"PYTHONNOUSERSITE":
            del merged[name]
    merged.update((name, value) for name, value in _by_name(brought).items()
                  if name.startswith(b"PYTHON") and name not in merged)
    folders = merged.get(b"PATH", os.fsencode(os.defpath)).split(b":")
    folders.sort(key=lambda folder: not folder.startswith(prefix + b"/"))
    merged[b"PATH"] = b":".join(folders)


def _leave_out_foreign(merged: Variables) -> None:
    """Another account's folders must not be on the search path of any new interpreter."""
    for name in merged.keys() & _SEARCH_PATHS:
        merged[name] = b":".join(entry for entry in merged[name].split(b":")
                                 if not _accounts.may_have_foreign(os.fsdecode(entry)))
    if _accounts.may_have_foreign(_launch.current_folder() or "/"):
        merged[b"PYTHONSAFEPATH"] = b"1"


def adopt_environment() -> None:
    """Must run before the process is a task, since it may execute a new interpreter."""
    own = os.environb
    if _COMPUTER not in own:
        return
    # A node's agent gives each task its part of the GPUs, also on the client's own node.
    is_same_computer = own.pop(_COMPUTER) == this_computer() and b"PVM_NODE" not in own
    if is_same_computer:
        del os.environ[_accounts.VARIABLE]
    conda = own.pop(_launch.CONDA_VARIABLE, None)
    named = own.pop(_NAMED, b"").split(b"=")
    brought = [own.pop(name) for name in list(own) if name.startswith(_BROUGHT)]
    at_start = dict(own)
    if sys.flags.utf8_mode and own.get(b"LC_CTYPE") == b"C.UTF-8":
        del own[b"LC_CTYPE"]  # Python's answer to a missing locale; it would hide the client's LANG
    merged = _merge(brought, is_same_computer)
    if conda:
        _put_first(conda, brought, merged)
        at_start = {name: value for name, value in at_start.items() if value or name in merged}
    merged.update((name, value) for name, value in _by_name(brought).items() if name in named)
    _leave_out_foreign(merged)
    if any(name.startswith(_ACT_AT_START) for name, _ in merged.items() ^ at_start.items()):
        os.execve(sys.executable, _launch.with_own_home(sys.orig_argv), merged)
    for name in own.keys() - merged.keys():
        del own[name]
    own.update(merged.items() - own.items())
