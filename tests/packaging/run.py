#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Tests each form of a release in a fresh Debian root. Needs root, Debian's mirror and conda-forge.

This file prepares the roots and counts. Inside run linters.py and, offline, forms.py for each form.
"""
import argparse
import json
import multiprocessing.pool
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time

import forms
from computer import SOURCE, pvmtest

LIMIT_S = 1200
NOBODY = 65534  # root would make a /var/tmp on the bare host, and copy there
INSTALLED = ("gcc libc6-dev pkgconf python3 openssh-client pvm pvm-dev pvm-examples tablix2 "
             "slang-pvm slsh netpipe-pvm").split()
# Only downloaded, so that a form which needs one of them and does not say so fails.
DOWNLOADED = " ".join([*forms.TOOLS.values(), "libuv1 libmicrohttpd12"]).split()


def output_of(*command):
    done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, errors="replace", timeout=LIMIT_S)
    assert done.returncode == 0, "%s:\n%s" % (" ".join(map(str, command)), done.stdout[-6000:])
    return done.stdout


def root(*words):
    return output_of(SOURCE / "packaging/root.sh", *words)


def prepare_conda(dist, folder):
    """Fills the folder with micromamba and an environment of the package's dependencies."""
    assert shutil.which("micromamba"), "micromamba is not in PATH"
    micromamba = shutil.copy(shutil.which("micromamba"), folder)
    output_of(micromamba, "package", "extract", *dist.glob("pvm-*.conda"), folder / "package")
    depends = json.loads((folder / "package/info/index.json").read_text())["depends"]
    output_of(micromamba, "create", "-qy", "--always-copy", "-p", folder / "env",
              "--override-channels", "-c", "conda-forge", *depends)


def copy_points(tap, name, said):
    """Adds the TAP of another program to ours."""
    first = tap.count
    for line in said.splitlines():
        if point := re.match(r"(ok|not ok) \d+ - (.*)", line):
            tap.ok(point[1] == "ok" and "# SKIP" not in line, f"{name}: {point[2]}")
        elif line.startswith("#"):
            print(line)
    assert f"\n1..{tap.count - first}\n" in said, said


def test_form(form, dist):
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        folder.chmod(0o755)
        if form == "conda":
            prepare_conda(dist, folder)
        return root("run", "-b", f"{dist}:/srv/dist", "-b", f"{SOURCE}:/srv/source",
                    "-b", f"{folder}:/opt/conda", "user",
                    "python3", "-B", "/srv/source/tests/packaging/forms.py", form)


def run_test(name, dist, base):
    """The TAP of one test, and its time."""
    begin = time.monotonic()
    if name == "linters":
        root("make", "linters", "lintian", "piuparts", "systemd")
        said = root("fetch", "-b", f"{dist}:/srv/dist", "-b", f"{SOURCE}:/srv/source",
                    "-b", f"{base}:/srv/base", "linters",
                    "python3", "-B", "/srv/source/tests/packaging/linters.py")
    elif name == "busybox":
        said = output_of("env", f"PVM_TEST_UID={NOBODY}", SOURCE / "tests/system/bare_host.py",
                         *dist.glob(f"pvm-*-linux-{forms.MACHINE}.tar.gz"))
    else:
        said = test_form(name, dist)
    return f"{said}# {name}: {time.monotonic() - begin:.0f} s\n"


def main():
    names = ["linters", *forms.FORMS, "busybox"]
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("dist", type=pathlib.Path, help="the files of the release")
    parser.add_argument("base", type=pathlib.Path, help="an untouched root, for piuparts")
    parser.add_argument("--only", nargs="+", choices=names, default=names)
    options = parser.parse_args()
    pvmtest.end_on_signals()
    root("make", "user", *INSTALLED)
    root("fetch", "user", "apt-get", "-qy", "--download-only", "install", *DOWNLOADED)
    tap = pvmtest.Tap()
    folders = options.dist.resolve(), options.base.resolve()
    with multiprocessing.pool.ThreadPool() as pool:
        tests = {name: pool.apply_async(run_test, (name, *folders)) for name in options.only}
        for name, test in tests.items():
            with tap.story(name + ": its test ran to the end"):
                copy_points(tap, name, test.get())
    status = tap.done()
    print(f"{tap.count - tap.failed} passed, {tap.failed} failed, 0 skipped")
    return status


if __name__ == "__main__":
    sys.exit(main())
