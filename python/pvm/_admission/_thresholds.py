# SPDX-License-Identifier: BSD-3-Clause
"""The host options load= and memfree=, in a worker."""
import os
import shlex
import time
from collections.abc import Iterable
from contextlib import suppress
from typing import Any

from .. import _core, errors
from .._api import _protocol as p
from .._base import _session

VARIABLE = "PVMTHRESHOLDS"  # a line for each host of hosts=: its name, then the options below
DESTINATION, LIMITS = ("lo=", "ip=", "port=", "via=", "ssh="), ("load=", "memfree=")
VERDICT_S = 0.02  # for which short calls share one measurement
LOOKS, LOOK_S = 4, 0.01  # the load may be that of the daemon which has just brought the call


def variables_for(lines: Iterable[str]) -> list[bytes]:
    """In the client. The daemon of a host that was there already knows nothing of its line."""
    rows = []
    for line in lines:
        if "load=" in line or "memfree=" in line:
            try:
                name, *words = shlex.split(line)
            except ValueError:  # the daemon refuses the line
                continue
            rows.append(shlex.join([name, *(word for word in words
                                            if word.startswith(DESTINATION + LIMITS))]))
    return [os.fsencode(VARIABLE + "=" + "\n".join(rows))] if rows else []


class Thresholds:
    def __init__(self, channel: Any, limits: tuple[int, int]) -> None:
        self._channel, self._limits = channel, limits
        self._cause = ""  # as the pool knows it
        self._met_until = 0.0

    def admit_call(self) -> bool:
        """If it returns False, the pool sends no call until review() has found room."""
        if self._cause:
            return False
        if time.monotonic() < self._met_until:
            return True
        for _ in range(LOOKS):
            if not (cause := _core.unmet_threshold(*self._limits)):
                self._met_until = time.monotonic() + VERDICT_S
                return True
            time.sleep(LOOK_S)
        self._tell(cause)
        return False

    def review(self) -> None:
        if self._cause:
            self._tell(_core.unmet_threshold(*self._limits))

    def _tell(self, cause: str) -> None:
        if cause != self._cause:
            self._cause = cause
            self._channel.tell(p.DELAYED, p.Delay.THRESHOLD, cause)


def _means_host(name: str, words: list[str], host: str, is_clients: bool) -> bool:
    """Several hosts may have a line's name, and only the master knows which one it means."""
    fits = name in (host, host.partition("+")[0]) or (name == "localhost" and is_clients)
    if not fits or (name == "localhost" and is_clients and not words):
        return fits
    with suppress(errors.Error):
        for record in _session.inquire("line " + shlex.join([name, *words]), 0):
            if "host" in record:
                return bool(record["host"] == host)
    return name == host


def of_host(channel: Any, host: str, is_clients: bool) -> Thresholds | None:
    """If they can never be met, it tells the pool, which ends this worker."""
    values = {"load": _core.setting("PVM_HOST_LOAD"), "memfree": _core.setting("PVM_HOST_MEMFREE")}
    for name, *words in map(shlex.split, os.environ.pop(VARIABLE, "").splitlines()):
        destination = [word for word in words if word.startswith(DESTINATION)]
        if _means_host(name, destination, host, is_clients):
            values.update(word.partition("=")[::2] for word in words if word.startswith(LIMITS))
    if not any(values.values()) or "PVM_NODE" in os.environ:
        return None
    load, memfree, problem = _core.thresholds(values["load"] or None, values["memfree"] or None)
    if problem:
        channel.tell(p.UNFIT, problem)
        channel.expect(p.GO)
    return Thresholds(channel, (load, memfree)) if load or memfree else None
