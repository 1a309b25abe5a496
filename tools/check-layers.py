#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks every #include of the source against tools/layers.txt, and prints TAP: one point a layer.

A layer may use its own headers, those of the layers in its line, and the public ones of include/.
A pure layer may use nothing of the system but ISO C headers without I/O, clock or signal; the
simulator, which is a program, may print. Exit 1 when any arrow points the wrong way.
"""
import pathlib
import re
import sys

import layers
from points import Points

ROOT = pathlib.Path(__file__).resolve().parent.parent
FOLDERS = layers.folders()
INCLUDE = re.compile(r'^\s*#\s*include\s*([<"])([^>"]+)[>"]')
ISO_C_PURE = {"assert.h", "ctype.h", "errno.h", "float.h", "inttypes.h", "limits.h", "math.h",
              "stdalign.h", "stdarg.h", "stdatomic.h", "stdbool.h", "stdckdint.h", "stddef.h",
              "stdint.h", "stdlib.h", "string.h"}
# These format with vsnprintf, which is declared in stdio.h; the symbol check holds them to that.
STDIO_ALLOWED = {"src/common/base/str.c", "src/common/base/arena.c"}
GENERATED = {"calls/api.h"}
PROGRAM_HEADERS = {"stdio.h", "time.h", "signal.h", "unistd.h", "sys/resource.h",
                   "sys/types.h", "sys/wait.h"}


def folder_of(layer):
    return ROOT / layer if layer == "sim" else FOLDERS[layer]


def problem_of(layer, path, quote, target, allowed, pure, public):
    """The error message for one include, or None."""
    name = path.relative_to(ROOT).as_posix()
    if quote == "<":
        if target in public or layer not in pure or target in ISO_C_PURE or name in STDIO_ALLOWED:
            return None
        if layer == "sim" and target in PROGRAM_HEADERS:
            return None
        return "a pure layer may not use <%s>" % target
    if target in public:
        return None
    if "/" not in target:
        return 'write the directory: "%s/%s"' % (layer, target)
    other = target.split("/", 1)[0]
    if other not in allowed:
        return "unknown layer in \"%s\"" % target
    if not {other, target} & allowed[layer]:
        return "%s may not use %s" % (layer, other)
    is_there = any((folder_of(other).parent / (target + end)).exists() for end in ("", ".in"))
    if not is_there and target not in GENERATED:
        return "no such header: %s" % target
    return None


def check_layer(layer, allowed, pure, public):
    problems = []
    for path in sorted(folder_of(layer).rglob("*")):
        if path.suffix not in (".c", ".h", ".def"):
            continue
        for number, line in enumerate(path.read_text(errors="replace").splitlines(), 1):
            found = INCLUDE.match(line)
            if not found:
                continue
            problem = problem_of(layer, path, found.group(1), found.group(2), allowed, pure, public)
            if problem:
                problems.append("%s:%d: %s" % (path.relative_to(ROOT), number, problem))
    return problems


def main():
    allowed, pure = layers.read()
    public = {p.name for p in (ROOT / "include").glob("*.h")} | {"mpi.h"}
    points = Points()
    points.ok(("%s is in no line" % name for name in sorted(set(FOLDERS) - set(allowed))),
              "every directory of src/ is in tools/layers.txt")
    for layer in allowed:
        points.ok(check_layer(layer, allowed, pure, public), layer + " uses only what it may")
    return points.done()


if __name__ == "__main__":
    sys.exit(main())
