#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Writes DIST/pvm-VERSION-lgpl-sources.tar: Debian's source package of each library under the
LGPL that DIST/SBOM.spdx.json lists, in the version that was linked. It needs the network.

Of conda's glibc only libc_nonshared.a is linked, whose licence demands no source.

    VERSION=... SOURCE_DATE_EPOCH=... lgpl.py DIST
"""
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path


def main(dist: Path) -> None:
    wanted = [f"{part['name']}={part['versionInfo']}"
              for part in json.loads((dist / "SBOM.spdx.json").read_text())["packages"]
              if part["licenseDeclared"].startswith("LGPL")
              and part["externalRefs"][0]["referenceLocator"].startswith("pkg:deb/")]
    with tempfile.TemporaryDirectory() as work:
        folder = Path(work, "lgpl-sources")
        folder.mkdir()
        if subprocess.call(["apt-get", "-q", "source", "--download-only", *wanted], cwd=folder):
            sys.exit(f"lgpl.py: the mirror lacks a source of {', '.join(wanted)}; do not publish "
                     "the binaries without it; try another DEBIAN_SECURITY_MIRROR")
        subprocess.check_call(["tar", "-C", work, "--sort=name", "--owner=0", "--group=0",
                               "--numeric-owner", f"--mtime=@{os.environ['SOURCE_DATE_EPOCH']}",
                               "-cf", dist / f"pvm-{os.environ['VERSION']}-lgpl-sources.tar",
                               folder.name])


if __name__ == "__main__":
    main(Path(sys.argv[1]))
