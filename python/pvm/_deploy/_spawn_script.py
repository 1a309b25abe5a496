# SPDX-License-Identifier: BSD-3-Clause
"""Spawns a script, also on hosts that lack the file or this package.

A script cannot be started again when it turns out that the package is missing, because its caller
has the task ids by then. So each other computer is checked for the package before its first script.
"""
import json
import os
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from itertools import count as numbers

from .. import _core, errors, lib
from .._base import _accounts, _folder, _launch, _session
from ._installer import VARIABLE_BYTES, Place, Installer, is_local

SURVEYS_AT_ONCE_MAX = 16

_installer = Installer()
_surveyed: set[tuple[int, int]] = set()  # our enrolment, and the host's tid
_turns = numbers()
os.register_at_fork(after_in_child=lambda: globals().update(_installer=Installer(),
                                                            _surveyed=set()))


def _survey(host: lib.HostInfo) -> None:
    """A host that fails here fails the spawn too, which says why."""
    _installer.forget(host.hi_name)
    with suppress(errors.Error):
        _installer.survey(host.hi_name)
        _surveyed.add((_core.enrolment(), host.hi_tid))


def _has_special_host(hosts: list[lib.HostInfo]) -> bool:
    """True if one of them needs other words than the rest."""
    if new := [host for host in hosts if (_core.enrolment(), host.hi_tid) not in _surveyed]:
        with ThreadPoolExecutor(SURVEYS_AT_ONCE_MAX) as threads:
            list(threads.map(_survey, new) if new[1:] else map(_survey, new))
    return any(_installer.lacks_package(host.hi_name) or _installer.command_of(host.hi_name)
               for host in hosts)


def _variables(script: str) -> list[bytes]:
    """A script that does not fit into one must be on the hosts."""
    variables = [_accounts.describe([os.path.dirname(script)])]
    with suppress(OSError), open(script, "rb") as file:
        text = file.read(VARIABLE_BYTES + 1)
        if len(text) <= VARIABLE_BYTES and b"\0" not in text:
            variables.append(_launch.SCRIPT_VARIABLE + b"=" + text)
    return variables


def spawn_script(script: str, args: list[str], where: str | None, count: int,
                 sink: _launch.Sink | None, variables: list[bytes]) -> list[int]:
    """Starts all tasks or none."""
    inherited = _folder.top() if os.getenv(_folder.VARIABLE) else ""  # not a job's private one
    top = service.folder if (service := _folder.beside()) else inherited

    def spawn(place: Place, host: str | None, share: int) -> list[int]:
        words = _launch.python_arguments(_launch.__name__, script, *args, python="",
                                         home=place.home, folder="" if top else None)
        return _launch.spawn(*place.call(words), host, share, sink, variables)

    hosts = [host for host in _session.host_table() if not where or host.hi_name == where or
             where.startswith(host.hi_name + ":")]
    if not all(is_local(host.hi_name) for host in hosts):
        variables = variables + _variables(script)
    if top:
        folders = json.dumps([_launch.current_folder(), *_folder.names_of(top)])
        variables = [*variables, f"{_folder.SCRIPTS}={folders}".encode()]
    if not _has_special_host(hosts):
        return spawn(Place(_launch.interpreter()), where, count)
    shares = Counter(hosts[next(_turns) % len(hosts)].hi_name for _ in range(count))
    places = {name: _installer.place(name) or _installer.provide(name) for name in shares}
    tids: list[int] = []
    try:
        for name, share in shares.items():
            tids += spawn(places[name], where or name, share)
    except errors.Error:
        for tid in tids:
            with suppress(errors.Error):
                lib.kill(tid)
        raise
    return tids
