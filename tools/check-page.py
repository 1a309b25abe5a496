#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs eslint and tsc over the page of `pvm web`, and prints TAP."""
import os
import sys

from points import Points

# Only Debian's own node searches Debian's modules by itself.
os.environ.setdefault("NODE_PATH", "/usr/share/nodejs")
points = Points()
points.run("eslint", "--format=unix", "src/web/page")
points.run("tsc", "-p", "src/web/page")
sys.exit(points.done())
