# SPDX-License-Identifier: BSD-3-Clause
"""Reads hosts and hostfiles, by the parser that all commands use (src/common/hostfile)."""
import os
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from .. import _core, errors
from .._base import _logs


class Wanted(NamedTuple):
    """One host; local:3 gives three."""

    name: str  # or its kind, local or slurm
    line: str  # for pvm_addhosts()
    python: str  # of python=


Hosts = str | os.PathLike[str] | Iterable[str | Wanted]


def _of_file(path: str) -> Iterator[Wanted]:
    with open(path, "rb") as file:
        data = file.read()
    if fault := _core.calls["hostfile_fault"](data, len(data)):
        raise errors.BadParam(f"the hostfile {path}: {fault}", "addhosts")
    for number, name, line, python, error in _core.calls["read_hosts"](os.fsdecode(data)):
        if not error:
            yield Wanted(name, line, python)
        elif line.lstrip().startswith("&"):  # it adds no host
            _logs.warn(f"{path}:{number}: {error}")
        else:
            raise errors.BadParam(f"{path}:{number}: {error}", "addhosts")


def _of_string(text: str) -> Iterator[Wanted]:
    """The daemon refuses a wrong string, and adds the other hosts."""
    rows = _core.calls["read_hosts"](text)
    if text.startswith(("*", "&", "#")) or any(row[-1] for row in rows):
        yield Wanted(text.split()[0], text, "")
    else:
        yield from (Wanted(*row[1:4]) for row in rows)


def read(hosts: Hosts) -> list[Wanted]:
    """A string is a path only with a slash or .txt, since a file may be named after a host."""
    wanted: list[Wanted] = []
    for host in [hosts] if isinstance(hosts, (str, os.PathLike)) else hosts:
        if isinstance(host, Wanted):
            wanted.append(host)
            continue
        text = os.path.expanduser(os.fspath(host).strip())
        is_file = (not isinstance(host, str) or
                   ("/" in text or text.endswith(".txt")) and os.path.exists(text))
        wanted += _of_file(text) if is_file else _of_string(text)
    return wanted
