# SPDX-License-Identifier: BSD-3-Clause
"""The virtual machine: start it, add and delete hosts, list hosts and tasks, halt it."""
import os
import re
import time
from array import array
from collections.abc import Callable, Iterable
from contextlib import ExitStack, closing, nullcontext, suppress
from typing import NamedTuple, TypeVar

from . import _core, errors, lib
from ._base import _host_marks, _launch, _lifetime, _logs, _process, _reasons, _session
from ._base._reasons import Reason
from ._deploy import _hostfile
from ._deploy._hostfile import Wanted
from .task import Task, attempt


class Host(NamedTuple):
    name: str
    tid: Task
    arch: str
    speed: int


class TaskInfo(NamedTuple):
    task: Task
    parent: Task | None
    host: str
    program: str
    pid: int


Hosts = _hostfile.Hosts
Row = TypeVar("Row", Host, TaskInfo)


class Table(list[Row]):
    """A list of named tuples that shows as a table, in a terminal and in a notebook."""

    def _cells(self) -> list[list[str]]:
        return [list(self[0]._fields), *(list(map(str, row)) for row in self)] if self else []

    def __repr__(self) -> str:
        widths = [max(map(len, column)) for column in zip(*self._cells())]
        return "\n".join("  ".join(map(str.ljust, row, widths)).rstrip() for row in self._cells())

    def _repr_html_(self) -> str:
        from html import escape
        rows = ("".join(("<td>%s</td>" if number else "<th>%s</th>") % escape(cell) for cell in row)
                for number, row in enumerate(self._cells()))
        return "<table>" + "".join(f"<tr>{row}</tr>" for row in rows) + "</table>"


LOOK_S_MAX = 0.5
QUIET_S = 10  # a longer wait for runs is explained
_lines: dict[str, str] = {}  # host name -> the hostfile line that added it
_meant: dict[str, str] = {}  # host name -> the last line of this process that has meant it


def hosts() -> Table[Host]:
    return Table(Host(row.hi_name, Task(row.hi_tid), row.hi_arch, row.hi_speed)
                 for row in _session.host_table())


def tasks() -> Table[TaskInfo]:
    return Table(TaskInfo(Task(row.ti_tid), Task(row.ti_ptid) if row.ti_ptid > 0 else None,
                          _session.host_name(row.ti_host), row.ti_a_out, row.ti_pid)
                 for row in lib.tasks(0))


def warn_of_logout() -> None:
    """For work that is to outlive this process, and has no other computer to go on."""
    if {host.name for host in hosts()} <= set(_session.local_sockets()):
        for record in _session.inquire("host", _session.state.host):
            if "logout" in record:
                _logs.notify(record["logout"])


def start(hosts: Hosts = ()) -> None:
    """Starts a virtual machine that runs until halt(), or joins one. Adds the missing hosts."""
    _lifetime.hold()
    try:
        ensure_hosts(hosts, is_exclusive=False)
        with suppress(errors.NotFound):
            lib.delinfo(_lifetime.TEMPORARY, 0, 0)
        warn_of_logout()
    finally:
        _lifetime.release()


def halt() -> None:
    """Ends all tasks and daemons. This process goes on, unless a daemon started it."""
    _session.join()
    _session.survive_halt()  # the program may have set its own handler meanwhile
    lib.halt()
    _session.release_socket()


class Meaning(NamedTuple):
    """The host that a line means (src/daemon/core/add/identify.h)."""

    name: str  # empty if the master does not know the line
    is_there: bool  # or being added


def meaning_of(wanted: Wanted) -> Meaning:
    if wanted.name in _host_marks.KINDS:
        return Meaning(wanted.name, True)
    records = _session.inquire("line " + wanted.line, 0)
    record = records[0] if records else {}
    return Meaning(record.get("host", ""), "tid" in record or bool(record.get("adding")))


def is_namesake(name: str) -> bool:
    """True if this process has named a host of that name by a line that leads elsewhere. Ask only
    about a host that has left and come back."""
    records = _session.inquire("line " + _meant[name], 0) if name in _meant else []
    return any("tid" not in record or record.get("host") != name for record in records)


def _note_meanings(wanted: Iterable[Wanted]) -> None:
    for host in wanted:
        if host.name not in _host_marks.KINDS and (name := meaning_of(host).name):
            _meant[name] = host.line


def explain_unknown(name: str) -> str:
    remedy = f"; for the hostfile write ./{name}" if os.path.isfile(name) else ""
    return f"{name}: no such host{remedy}"


def _explain_refusal(line: str, code: int, reasons: str) -> str:
    name, *options = line.split()
    found = re.search(rf'^host "{re.escape(name)}":? (.*?)(?=^host "|\Z)', reasons, re.M | re.S)
    reason = (found[1] if found else reasons).strip()
    if code == lib.PvmNoHost:
        return explain_unknown(name)
    if code == lib.PvmBadParam and name != "ssh" and options and "=" not in options[0]:
        return f"{line}: write a list, as in ['h1', 'h2 lo=name'], with no blank around ="
    if refusal := re.search(r"Permission denied \(.*?\)|Host key verification failed", reason):
        return f'{name}: ssh says "{refusal[0]}"; try: ssh {name} pvmd -t'
    return f"{name}: {reason or f'error {code}'}"


def _change_hosts(call: Callable[..., int],
                  lines: list[str]) -> tuple[list[int], list[Reason], errors.Error | None]:
    """Calls addhosts() or delhosts(). Returns a code for each line, the daemon's reasons, and one
    error for all lines that have failed."""
    codes = array("i", [0] * len(lines))

    def ask_daemon() -> list[Reason]:
        call(lines, len(lines), codes)
        return _reasons.of_last_call()
    reasons = _session.interruptibly(ask_daemon) if lines else []
    text = "\n".join(reason.text for reason in reasons)
    occupied = {reason.split()[0] for reason in reasons if reason.code == _reasons.HOST_IS_OCCUPIED}

    def is_harmless(line: str, code: int) -> bool:
        name = line.split()[0]
        return code == lib.PvmDupHost and name not in occupied and (
            call is lib.delhosts or meaning_of(Wanted(name, line, "")).is_there)
    failures, error = {}, None
    for line, code in zip(lines, codes):
        if code < 0 and not is_harmless(line, code):
            failures[_explain_refusal(line, code, text)] = code
    if failures:
        error = errors.from_code("\n".join(failures), call.__name__, min(failures.values()))
    return list(codes), reasons, error


def _check_python(wanted: Iterable[Wanted]) -> None:
    """A host that was there already has kept its options."""
    for host in (host for host in wanted if host.python):
        name, python = meaning_of(host).name, host.python
        if (any(row.name == name and row.tid != _session.state.host for row in hosts())
                and python != _launch.python_option(name)):
            raise errors.BadParam(f"{name} is in the virtual machine without this python=; type "
                                  f"`pvm delete {name}` first", "addhosts")


def _add_hosts(wanted: list[Wanted], job: str | None = None,
               is_exclusive: bool = False) -> Table[Host]:
    """With `is_exclusive` the new hosts get marks (_host_marks.py); otherwise they lose them."""
    _lifetime.hold_until_exit(unless_held=True)
    lines = [host.line for host in wanted]
    for host in wanted:
        _meant.pop(host.name, None)
    with _host_marks.adding({host.name for host in wanted}) if is_exclusive else nullcontext():
        codes, reasons, error = _change_hosts(lib.addhosts, lines)
        added = Table(host for host in hosts() if host.tid in codes)
        new = {host.name for host in added}
        meant = new | {meaning_of(host).name for host, code in zip(wanted, codes) if code < 0}
        if is_exclusive:
            _host_marks.claim(meant - {""}, job)
            _host_marks.put(new - {host.name for host in wanted})
            _host_marks.claim_clusters(meant)
        else:
            _host_marks.remove(meant)
    _note_meanings(wanted)
    _lines.update((host.name, lines[codes.index(host.tid)]) for host in added)
    for reason in reasons:
        name, rest = reason.split()
        other = rest.partition(". It was added beside")[0]
        # If it is the same job, two leaders would spoil the store.
        if job and reason.code == _reasons.HOST_IS_BESIDE_JOB:
            _change_hosts(lib.delhosts, [host.name for host in added])
            raise errors.from_code(f"{name}: {other}. If that is not the job {job}, write "
                                   f'"{name} id=NAME" to begin beside it', "addhosts",
                                   lib.PvmDupHost)
        if reason.code in (_reasons.HOST_IS_BESIDE, _reasons.HOST_IS_BESIDE_JOB):
            _logs.notify(f"{name} was added, although {other}")
        elif reason.code == _reasons.HOST_WARNS:
            _logs.notify(f"{name}: {rest.removeprefix('warning: ')}")
    if error:
        raise error
    _check_python(wanted)
    return added


def add_hosts(*names: str) -> Table[Host]:
    """Adds hosts, each given as a line of a hostfile: "node1", "me@node2", "local:3", "slurm:8".
    The name of a hostfile, if it has a slash or ends with .txt, stands for its lines.

    Returns the new hosts, and skips those that are there. If some fail, the others stay.
    """
    return _add_hosts(_hostfile.read(names))


def _await_drained(drains: list[_core.Drain]) -> None:
    began, told = time.monotonic(), set[str]()
    while True:
        looks = [drain.look() for drain in drains]
        is_awaited, waited_s = any(count for count, _ in looks), time.monotonic() - began
        if waited_s > QUIET_S or not is_awaited:
            lines = {line for _, text in looks for line in text.splitlines()}
            for line in sorted(lines - told):
                _logs.notify(line)
            told = lines
        if not is_awaited:
            return
        time.sleep(min(waited_s, LOOK_S_MAX))


def delete_hosts(*names: str) -> None:
    """Deletes hosts. All executors and runs first finish the calls and jobs that run there, and
    start no new ones. After Ctrl-C the hosts stay, and take jobs again."""
    table = hosts()
    if {host.name for host in table} <= set(names):
        raise errors.BadParam("the last host cannot be deleted; use pvm.halt()", "delhosts")
    # A job would wait for itself, and so would a callback, which an executor's thread runs.
    own = _session.state.host if attempt() else 0
    may_wait = not _process.is_executor_thread()
    with ExitStack() as stack:
        drains = [stack.enter_context(closing(_core.Drain(host.name))) for host in table
                  if may_wait and host.name in names and host.tid != own]
        _await_drained(drains)
        _, _, error = _change_hosts(lib.delhosts, list(names))
    if error:
        raise error


def other_hosts() -> list[str]:
    """The lines that would add the present hosts, except this one, to a new machine."""
    local = _session.local_sockets()
    return [_lines.get(host.name, "local" if host.name in local else host.name)
            for host in hosts() if host.tid != _session.state.host]


def ensure_hosts(names: Hosts, job: str | None = None, is_exclusive: bool = True) -> None:
    """Adds the missing hosts. local:3 counts the local hosts that are there, as in a hostfile."""
    wanted = _hostfile.read(names)
    others = [host.name for host in hosts() if host.tid != _session.state.host] if wanted else []
    lines = dict(zip(others, other_hosts())) if wanted else {}
    missing: list[Wanted] = []
    present = {host.name for host in wanted} & _host_marks.KINDS
    for host in wanted:
        name = next((name for name, line in lines.items() if line == host.line), None)
        if name and meaning_of(host).name in (name, *_host_marks.KINDS):
            present.add(name)
            del lines[name]
        else:
            missing.append(host)
    if is_exclusive:
        _host_marks.claim(present, job)
    elif present:
        _host_marks.remove(present)
    if missing:
        _add_hosts(missing, job, is_exclusive)


def restore_hosts(lines: list[str]) -> None:
    """Adds a lost machine's hosts. Its daemons may still run there, so ours get another name."""
    name = os.urandom(4).hex()
    add_hosts(*(line if line.split()[0] in ("local", "slurm") else
                re.sub(r"\sid=\S+", "", line) + " id=" + name for line in lines))
