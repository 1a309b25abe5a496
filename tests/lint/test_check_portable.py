# SPDX-License-Identifier: BSD-3-Clause
"""Runs tools/check-portable.py on a small tree."""
import re

import pytest

ALL = '#ifdef __linux__\n#include <sys/epoll.h>\nopen("/proc/self");\neventfd(0, 0);'
# File, text, the lines that the check must report.
CASES = [
    ("src/common/os/all.c", ALL, [1, 2, 3, 4]),
    ("python/core/all.h", ALL, [1, 2, 3, 4]),
    ("src/common/system/linux/all.c", ALL, []),
    ("src/common/system/all.h", ALL, []),
    ("src/common/system/posix/all.c", ALL, [2, 3, 4]),
    ("src/systems/all.c", ALL, [1, 2, 3, 4]),
    ("tests/all.c", ALL, []),
    ("src/tests.c", "#if defined(__FreeBSD__)\n#ifndef PLATFORM_LINUX\n#elif __APPLE__\n"
     "#if __GLIBC_MINOR__ > 30", [1, 2, 3, 4]),
    ("src/paths.c", '"%s/proc/self"\n"/proc"\n"see /sys/fs"\n"// /proc/1"', [1, 2, 3, 4]),
    ("src/comments.c", "/* /proc\n * __linux__ */ // splice(2)\n'\"'; /* /proc */ O_PATH", [3]),
    ("src/innocent.c", '#include "system/proctable.h"\n#include <sys/socket.h>\n"/process"\n'
     "#ifdef __x86_64__\nif (is_shared) list_splice(a->clone(b));", []),
]


@pytest.mark.parametrize("name, text, lines", CASES, ids=[name for name, _, _ in CASES])
def test_lines(run_tool, name, text, lines):
    done = run_tool("check-portable.py", {"src/empty.c": "", name: text})
    assert sorted(map(int, re.findall(rf"^# {name}:(\d+):", done.stdout, re.M))) == lines
    assert done.returncode == bool(lines)


def test_a_tree_without_code_is_an_error(run_tool):
    assert run_tool("check-portable.py", {}).returncode == 2
