#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks the files that repeat the version of meson.build, and prints TAP. Other tools read them
without our build, so they cannot be generated."""
import pathlib
import re
import sys

from points import Points

ROOT = pathlib.Path(__file__).resolve().parent.parent
COPIES = {"CHANGELOG.md": "## %s", "docs/install.md": "pvm-%s-",
          "packaging/clusters/*.eb": "version = '%s'", "packaging/clusters/*.py": 'version("%s"',
          "packaging/conda/recipe.yaml": "version: %s\n", "packaging/debian/changelog": "pvm (%s-",
          "packaging/rpm/pvm.spec": "Version: %s\n", "python/meson.build": "version: '%s'",
          "python/pvm/_base/_launch.py": 'VERSION = "%s"'}


def main() -> int:
    version = re.findall("version: '(.*?)'", (ROOT / "meson.build").read_text())[0]
    points = Points()
    points.ok((f"{name} lacks {form % version!r}" for name, form in COPIES.items()
               if not any(form % version in path.read_text() for path in ROOT.glob(name))),
              f"all packages have the version {version}")
    return points.done()


if __name__ == "__main__":
    sys.exit(main())
