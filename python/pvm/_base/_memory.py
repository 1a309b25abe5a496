# SPDX-License-Identifier: BSD-3-Clause
"""Which processes can share memory, and how much of it is free."""
import math
import os
from contextlib import suppress
from functools import cache


def _read_text(*path: str) -> str:
    """Without pathlib, whose import would be a tenth of a worker's start."""
    with open(os.path.join(*path)) as file:
        return file.read()


def boot_id() -> str:
    """Names this run of the kernel. Empty without a /proc."""
    with suppress(OSError):
        return _read_text("/proc/sys/kernel/random/boot_id").strip()
    return ""


@cache
def computer() -> str:
    """The same for processes that run under one kernel and know each other by the same pids."""
    with suppress(OSError):
        if boot := boot_id():
            return f"{boot} {os.stat('/proc/self/ns/pid').st_ino}"
    return os.uname().nodename


def _read_figures(*path: str) -> dict[str, int]:
    rows = map(str.split, _read_text(*path).splitlines())
    return {words[0]: int(words[1]) for words in rows}


def _room_in_group(folder: str, limit: str, usage: str, prefix: str) -> int:
    figures = _read_figures(folder, "memory.stat")
    cached = figures[prefix + "active_file"] + figures[prefix + "inactive_file"]
    return int(_read_text(folder, limit)) - int(_read_text(folder, usage)) + cached


def free_bytes(root: str = "/") -> float:
    """The memory that this process can take before the kernel kills; infinite if unknown."""
    rooms = [math.inf]
    with suppress(OSError, KeyError):
        figures = _read_figures(root, "proc/meminfo")
        rooms.append((figures["MemAvailable:"] + figures["SwapFree:"]) * 1024)
        for line in _read_text(root, "proc/self/cgroup").splitlines():
            _, controller, path = line.split(":", 2)
            names = (("memory.limit_in_bytes", "memory.usage_in_bytes", "total_") if controller
                     else ("memory.max", "memory.current", ""))
            groups = [group for group in path.split("/") if group]
            for depth in range(len(groups) + 1):
                folder = os.path.join(root, "sys/fs/cgroup", controller, *groups[:depth])
                with suppress(OSError, KeyError, ValueError):  # no limit is set there
                    rooms.append(_room_in_group(folder, *names))
    return max(min(rooms), 0)
