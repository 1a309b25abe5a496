#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs tools/check-portable.py on a small tree."""
import pathlib
import re
import subprocess
import sys
import tempfile

TOOLS = pathlib.Path(__file__).resolve().parents[2] / "tools"
sys.path.insert(0, str(TOOLS))
from points import Points  # noqa: E402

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


def main():
    points = Points()
    with tempfile.TemporaryDirectory() as root:
        def check():
            return subprocess.run([sys.executable, TOOLS / "check-portable.py", "--root", root],
                                  text=True, capture_output=True, check=False)

        def expect(got, wanted, name):
            points.ok([] if got == wanted else [f"got {got}, wanted {wanted}"], name)

        expect(check().returncode, 2, "a tree without code is an error")
        for name, text, lines in sorted(CASES, key=lambda case: bool(case[2])):
            path = pathlib.Path(root, name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
            run = check()
            found = sorted(map(int, re.findall(rf"^# {name}:(\d+):", run.stdout, re.M)))
            expect((found, run.returncode), (lines, int(bool(lines))), name)
    return points.done()


if __name__ == "__main__":
    sys.exit(main())
