#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs ESLint and TypeScript over the page of `pvm web`, and prints TAP.

page-lint/package-lock.json pins their versions, and deps.sh installs these in BUILD/page-lint."""
import os
import pathlib
import shutil
import sys

from lint_scope import Scope
from points import Points
from stamps import Stamps, blob_id

PAGE, LINTERS = "src/ui/web/page", "tools/page-lint"
COMMANDS = ["eslint", f"--config={LINTERS}/eslint.config.cjs", PAGE], ["tsc", "-p", PAGE]


def obstacle(root: pathlib.Path, installed: pathlib.Path) -> str:
    """The reason why the linters cannot run, or ""."""
    pinned = blob_id(str(root / LINTERS / "package-lock.json"))
    if shutil.which("node") and blob_id(str(installed / "installed.json")) == pinned:
        return ""
    return "needs Node.js 26, and the packages that `make lint` installs with npm"


def main() -> int:
    points = Points()
    build = pathlib.Path(os.environ.get("PVM_TEST_BUILD", "build")).resolve()
    modules = build / "page-lint/node_modules"
    os.environ["NODE_PATH"] = str(modules)
    os.environ["PATH"] = f"{modules}/.bin:{os.environ['PATH']}"
    stamps = Stamps(build / "stamps/page.json")
    files = sorted(str(path) for name in (PAGE, LINTERS) for path in (points.root / name).iterdir()
                   if path.is_file())
    scope = Scope(points.root)
    is_in_scope = any(scope.has(os.path.relpath(name, points.root)) for name in files)
    for tool, *words in COMMANDS:
        settings, point = " ".join([*words, *files]), tool + " finds no fault"
        if reason := obstacle(points.root, modules.parent):
            points.skip(point, reason)
        elif not is_in_scope or stamps.holds(tool, settings):
            points.ok([], point)
        elif points.run(tool, *words):
            stamps.add(tool, settings, files)
    stamps.save()
    return points.done()


if __name__ == "__main__":
    sys.exit(main())
