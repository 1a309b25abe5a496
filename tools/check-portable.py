#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks that only src/common/system knows which system it runs on, and prints TAP.

Other C code in src and python/core may not test the platform, name /proc or /sys, or use a header
or call that only Linux has. Neither may the files of src/common/system/posix name those paths or
use those calls. Comments are free. The processor and the compiler may be tested anywhere.
"""
import argparse
import pathlib
import re
import sys
from collections.abc import Iterator

from points import Points

FOLDERS = "src", "python/core"
LAYER, POSIX = "src/common/system/", "src/common/system/posix/"
COMMENT_OR_LITERAL = re.compile(r"""/\*.*?\*/|//[^\n]*|("(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*')""",
                                re.S)
PLATFORM = (r"\b(PLATFORM_[A-Z]+|__(linux|unix|gnu_linux|APPLE|MACH|CYGWIN|\w+BSD|DragonFly|sun)"
            r"(__)?|__GLIBC\w*|_WIN32|_GNU_SOURCE)\b")
PATHS = r'(["\s]|%s)/(proc|sys)(?![\w.])'
HEADERS = (r"<((linux|asm)/|sys/(auxv|epoll|eventfd|inotify|prctl|random|sendfile|signalfd|"
           r"single_threaded|syscall|sysinfo|timerfd|vfs)\.h|malloc\.h)")
CALLS = (r"(?<![\w.>])(accept4|clone|close_range|dup3|epoll_\w+|eventfd|fallocate|getrandom|"
         r"gettid|madvise|memfd_create|mremap|pipe2|prctl|process_vm_\w+|(recv|send)mmsg|"
         r"sched_([gs]etaffinity|getcpu)|signalfd|splice|syscall|timerfd_\w+|unshare)\(|"
         r"\b(F_[GS]ETPIPE_SZ|O_PATH|SO_PEERCRED)\b")
# The name of the point, the pattern, and whether posix/ is bound by it too.
RULES = [("tests the platform", PLATFORM, False), ("names /proc or /sys", PATHS, True),
         ("includes headers of Linux", HEADERS, True), ("makes calls of Linux", CALLS, True)]


def code_of(root: pathlib.Path) -> Iterator[tuple[str, str]]:
    """The name of each C file, and its text without comments."""
    for path in sorted(path for folder in FOLDERS for path in (root / folder).rglob("*")):
        if path.name.endswith((".c", ".h", ".def", ".h.in")):
            yield path.relative_to(root).as_posix(), COMMENT_OR_LITERAL.sub(
                lambda found: found[1] or "\n" * found[0].count("\n"), path.read_text())


def findings(name: str, code: str, pattern: str) -> Iterator[str]:
    for found in re.finditer(pattern, code):
        line = code.count("\n", 0, found.end()) + 1
        remedy = "move it to linux/" if name.startswith(POSIX) else f"use a header of {LAYER}"
        yield f"{name}:{line}: {found[0].strip()}: {remedy}"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--root", type=pathlib.Path, default=pathlib.Path(__file__).parent.parent)
    files = list(code_of(parser.parse_args().root))
    if not files:
        parser.error("there is no C file in " + " or ".join(FOLDERS))
    points = Points()
    for title, pattern, binds_posix in RULES:
        points.ok((finding for name, code in files
                   if not name.startswith(LAYER) or (binds_posix and name.startswith(POSIX))
                   for finding in findings(name, code, pattern)), f"only {LAYER} {title}")
    return points.done()


if __name__ == "__main__":
    sys.exit(main())
