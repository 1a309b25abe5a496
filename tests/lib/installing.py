# SPDX-License-Identifier: BSD-3-Clause
"""Installs a build for a test, which cannot write in the build folder."""
import pathlib
import subprocess
import tempfile


def install(build, destdir):
    """Returns the prefix below |destdir|. Meson writes a log into the folder that it installs from,
    so it gets one of links."""
    with tempfile.TemporaryDirectory(prefix="pvmt-") as folder:
        links = pathlib.Path(folder)
        for name in "meson-logs", "meson-private":
            (links / name).mkdir()
        for path in [*build.folder.iterdir(), *build.folder.glob("meson-private/*")]:
            if not (link := links / path.relative_to(build.folder)).exists():
                link.symlink_to(path)
        run = subprocess.run(["meson", "install", "-C", links, "--no-rebuild", "--quiet",
                              "--destdir", destdir], stdout=subprocess.PIPE,
                             stderr=subprocess.STDOUT, text=True)
    assert run.returncode == 0, run.stdout
    return next(pathlib.Path(destdir).glob("**/bin/pvmd")).parent.parent


def strip(prefix):
    """Makes what a daemon copies to other hosts a third as large."""
    files = [*prefix.glob("bin/pvmd"), *prefix.glob("bin/pvm-run"), *prefix.rglob("lib*pvm3*.so*")]
    subprocess.run(["strip", "--strip-debug", *{path.resolve() for path in files}], check=True)
