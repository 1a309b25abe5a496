# SPDX-License-Identifier: BSD-3-Clause
"""Parallel Virtual Machine: a process pool that survives, and messages between tasks.

>>> import pvm
>>> with pvm.Executor(2) as ex:
...     list(ex.map(lambda x: x ** 2, range(5)))
[0, 1, 4, 9, 16]
"""
import os
import sys
import warnings
from importlib import import_module
from typing import TYPE_CHECKING

if "t" in sys.abiflags:  # free-threaded; or each worker would say it again
    warnings.filterwarnings("ignore", r".*\(GIL\) has been enabled .* 'pvm\._core'", RuntimeWarning)

try:
    import_module("._core", __name__)
except ImportError as refusal:
    if "version `GLIBC_" in refusal.msg:
        import_module("._base._old_libc", __name__).load_core(__path__[0], refusal)

try:
    from ._core import recv, recv_into, send, send_array

    if not getattr(sys, "_is_gil_enabled", lambda: True)():
        raise ImportError("pvm needs the GIL: leave out PYTHON_GIL=0 and -X gil=0", name="pvm")
except ImportError as error:
    if "undefined symbol" in error.msg:  # such as pvmi_protocol_16
        raise ImportError("the libpvm3.so.3 found has another protocol than this package: after an "
                          "upgrade of PVM, run pip install again. If that library is too old, such "
                          "as PVM 3.4's, put the new one's directory in LD_LIBRARY_PATH (for a "
                          "worker, in ~/.pvmprofile of its host)", name="pvm") from error
    if error.msg.startswith(f"{error.path}: cannot open"):  # glibc's words for another processor
        raise ImportError("No module named 'pvm._core' for this computer's processor; install the "
                          "package here", name="pvm") from error
    if "pvm3" in error.msg:
        raise ImportError("libpvm3.so.3 not found: install PVM, or the complete package by pip",
                          name="pvm") from error
    raise

if os.path.isdir(__path__[0] + "/_runtime/site-packages"):  # this copy has travelled: _archive.py
    sys.path.insert(1, __path__[0] + "/_runtime/site-packages")  # the first entry may go soon
    for _folder in os.path.dirname(__path__[0]), sys.prefix, sys.base_prefix:
        import_module("._deploy._cache", __name__).hold(_folder)

from . import _former_names, lib  # noqa: F401
from ._serialize import _sources  # noqa: F401 (it notes the modules as they are imported)
from ._base._launch import VERSION as __version__
from .ends import Event, watch, watch_hosts
from .errors import (Error, HostLost, MachineHalted, NoDaemon, NoProgram, RemoteError, Revoked,
                     TaskEnded, WorkerLost)
from .groups import Group, group
from .machine import Host, add_hosts, delete_hosts, halt, hosts, start, tasks
from .mailboxes import mailbox
from .messages import Message, multicast, probe, try_recv
from .task import Task, attempt, me, parent, spawn, worker_index
from .typed import pack

if TYPE_CHECKING:
    from ._pool._call import Future
    from ._serialize._object_refs import Ref
    from .actors import Actor, ActorOptions, actor, kill
    from .executor import Executor
    from .job import forget
    from .teams import Team, team
else:
    def __getattr__(name):
        """Imports these on first use, so that workers start faster."""
        module = {"Executor": ".executor", "forget": ".job", "Ref": "._serialize._object_refs",
                  "Future": "._pool._call", "Actor": ".actors", "ActorOptions": ".actors",
                  "actor": ".actors", "kill": ".actors", "Team": ".teams",
                  "team": ".teams"}.get(name)
        if not module:
            raise AttributeError(f"module 'pvm' has no attribute {name!r}")
        return getattr(import_module(module, __name__), name)

    def __dir__():
        return __all__

__all__ = [
    "Actor", "ActorOptions", "Error", "Event", "Executor", "Future", "Group", "Host", "HostLost",
    "MachineHalted", "Message", "NoDaemon", "NoProgram", "Ref", "RemoteError", "Revoked", "Task",
    "TaskEnded", "Team", "WorkerLost", "__version__", "actor", "add_hosts", "attempt",
    "delete_hosts", "forget", "group", "halt", "hosts", "kill", "lib", "mailbox", "me", "multicast",
    "pack", "parent", "probe", "recv", "recv_into", "send", "send_array", "spawn", "start", "tasks",
    "team", "try_recv", "watch", "watch_hosts", "worker_index",
]
