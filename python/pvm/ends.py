# SPDX-License-Identifier: BSD-3-Clause
"""Notices of tasks that end and of hosts that come and go. They arrive by recv(), as m.event."""
from collections.abc import Iterable, Sequence
from typing import Literal, NamedTuple

from . import _core, lib
from ._base import _session
from .task import Task

NOTICE_TAG = 0x7ffffff0
_watched_hosts: dict[tuple[int, int, int], set[int]] = {}  # by enrolment, context and tag


class Event(NamedTuple):
    kind: Literal["task ended", "host lost", "hosts added"]
    task: Task | None = None
    hosts: tuple[str, ...] = ()


def watch(tasks: int | Iterable[int], tag: int = NOTICE_TAG) -> None:
    """Asks for one notice of each task's end. It comes after the task's last message."""
    tids = [tasks] if isinstance(tasks, int) else list(tasks)
    if tids:
        lib.notify(lib.PvmTaskExit, tag, len(tids), tids)


def watch_hosts(tag: int = NOTICE_TAG) -> None:
    """Asks for a notice whenever hosts are added, and whenever one leaves or fails."""
    _session.join()
    key = _core.enrolment(), lib.getcontext(), tag
    if key not in _watched_hosts:
        _watched_hosts[key] = set()
        lib.notify(lib.PvmHostAdd, tag, -1)
        _watch_more([host.hi_tid for host in _session.host_table()], lib.getcontext(), tag)


def _watch_more(hosts: Sequence[int], context: int, tag: int) -> None:
    watched = _watched_hosts.get((_core.enrolment(), context, tag))
    if watched is not None and (new := list(set(hosts) - watched)):
        watched.update(new)
        with _session.in_context(context):
            lib.notify(lib.PvmHostDelete, tag, len(new), new)


def event_of(numbers: Sequence[int], context: int, tag: int) -> Event | None:
    """Decodes a daemon's message, and extends watch_hosts() to the hosts that it announces."""
    if len(numbers) > 1 and numbers[0] == len(numbers) - 1:
        _session.host_table()
        _watch_more(numbers[1:], context, tag)
        return Event("hosts added", hosts=tuple(map(_session.host_name, numbers[1:])))
    if len(numbers) != 1:
        return None
    if is_daemon(numbers[0]):
        _watched_hosts.get((_core.enrolment(), context, tag), set()).discard(numbers[0])
        return Event("host lost", hosts=(_session.host_name(numbers[0]),))
    _session.state.print_output()
    return Event("task ended", Task(numbers[0]))


def is_daemon(tid: int) -> bool:
    return tid & 0x3ffff == 0
