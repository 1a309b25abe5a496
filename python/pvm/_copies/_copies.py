# SPDX-License-Identifier: BSD-3-Clause
"""A service of the user's directory, with the verdicts on the calls that work in its copies."""
import time
from contextlib import suppress
from typing import NamedTuple

from .. import errors, lib
from .._api import _protocol as p
from .._base import _folder_service, _session
from .._base._folder_service import (BACK, CLASH, FAILURE, HINT, UNFIT, VERDICT, Answer, Files,
                                     Service, pairs)
from .._serialize._modules import name_some
from ._stale import Copy

CLOCK_STEP_NS = 10_000_000  # the time of a file may be this much too early


class Outcome(NamedTuple):
    """Of a host at which something is wrong."""

    unfit: str = ""  # a bad verdict on what was read there
    failure: str = ""  # any other
    is_discarded: bool = False  # the files of its unfinished calls never come back
    is_lost: bool = False


def name_files(files: Files) -> str:
    hosts = sorted({host or "this computer" for host, _ in files})
    return f"{name_some(sorted({name for _, name in files}))} on {name_some(hosts)}"


def explain_clashes(clashes: Files) -> str:
    return (f"another computer has also written {name_files(clashes)}, so each version may have "
            "only a part; give each call a file of its own")


def _is_lost(host: str, tids: set[int], has_settled: bool) -> bool:
    """With the files of calls that ran under the daemons `tids`. The service says nothing of the
    old copy of a host that has come back."""
    with suppress(errors.Error):
        present = {row.hi_tid for row in _session.host_table() if row.hi_name == host}
        if present and present != tids:
            return True
        return not has_settled and lib.mstat(host) != lib.PvmOk
    return not has_settled


class Copies(Service):
    def __init__(self, user: object, options: _folder_service.Options) -> None:
        self._made_ns = time.time_ns() - CLOCK_STEP_NS
        self._copies: dict[str, Copy] = {}  # by host
        self._unfit: dict[str, Outcome] = {}
        self._hints: dict[str, list[str]] = {}  # by host
        super().__init__(user, options)

    def _copy_on(self, host: str) -> Copy:
        if host not in self._copies:
            self._copies[host] = Copy(self.folder, self._made_ns, host in self.bare)
        return self._copies[host]

    def forget_host(self, host: str) -> None:
        """It has left, and may come back."""
        self.paths.pop(host, None)
        self._copies.pop(host, None)
        self._unfit.pop(host, None)

    def note_sync(self, began_ns: int) -> None:
        self._made_ns, self._copies = began_ns - CLOCK_STEP_NS, {}

    def find_stale(self, used: p.Used, submit_ns: int) -> str:
        """A message, or ""."""
        (copy := self._copy_on(used.host)).unsettled.update(used.written)
        name = copy.find_stale(used._replace(
            reads={name: version for name, version in used.reads.items()
                   if not self.is_waived(name)}), submit_ns)
        if not name or self.is_waived(name):
            return ""
        if self.options.is_copy:
            cause, remedy = "an older state of", "call ex.sync_folder() before such calls"
        else:
            cause, remedy = "not got your", ("pass copy_folder=True, and call ex.sync_folder() "
                                             "after a file has changed")
        return (f"a call has used {name} on {used.host}, which has {cause} {name}; {remedy}, or "
                f'pass per_host="{name}"')

    def _reject(self, host: str, message: str) -> None:
        """If finished calls or tasks still have files there, nothing can be thrown away."""
        if host not in self._unfit:
            is_discarded = host not in self.unfinished | self.with_tasks
            if is_discarded:
                self.ask("discard", host)
            self._unfit[host] = Outcome(message, is_discarded=is_discarded)

    def _take_answer(self, answer: Answer, hosts: dict[str, set[int]]) -> dict[str, Outcome]:
        """Each host has the tids of its reports. A message that names no host concerns all."""
        for host, message in pairs(answer, UNFIT):
            self._reject(host, message)
        clashes, messages = pairs(answer, CLASH), answer[FAILURE] + answer[VERDICT]
        outcomes = {}
        for host, tids in hosts.items():
            own = [text for text in messages
                   if host in text or not any(other in text for other in hosts)]
            if mine := [pair for pair in clashes if pair[0] == host]:
                own.append(explain_clashes(mine))
            back = [name for there, name in pairs(answer, BACK) if there == host]
            if _is_lost(host, tids, bool(back) and not answer[FAILURE]):
                outcomes[host] = Outcome(failure=f"{host} was lost with the files of a call",
                                         is_lost=True)
            elif own:
                outcomes[host] = Outcome(failure="\n".join(own))
            self._copy_on(host).note_settled(back)
        return outcomes

    def explain(self, host: str) -> list[str]:
        """Blocks. Returns all hints on the software of `host`; the service gives each only once."""
        with self.lock:
            self._take_answer(answer := self.ask("explain", host), {})
            self._hints.setdefault(host, []).extend(answer[HINT])
            return self._hints[host]

    def settle(self, reports: list[tuple[p.Used, int]]) -> dict[str, Outcome]:
        """Blocks. Each report has the time of its call's submit."""
        with self.lock:
            for used, submit_ns in reports:
                if used.host not in self._unfit and (message := self.find_stale(used, submit_ns)):
                    self._reject(used.host, message)
            hosts: dict[str, set[int]] = {}
            for used, _ in reports:
                if used.needs_service and used.host not in self._unfit:
                    hosts.setdefault(used.host, set()).add(used.host_tid)
            outcomes = self._take_answer(self.ask("settle", *hosts), hosts) if hosts else {}
            self.unfinished.update(used.host for used, _ in reports
                                   if used.holds_files and used.host not in self._unfit)
            return outcomes | self._unfit
