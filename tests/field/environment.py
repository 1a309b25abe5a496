#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Installs the cases' packages of conda-forge in BUILD/field, where they stay.

    environment.py BUILD

With OFFLINE=1, or without micromamba, it installs nothing. A package that is then missing is a skip
of its case. Remove the folder to get newer versions. tools/deps.sh has the packages of Debian."""
import os
import pathlib
import shutil
import subprocess
import sys

import package_cases
import tool_cases

BASE = ["python=3.12", "cloudpickle"]
RECIPES = {"conda", "uv"}  # for test_recipes.py
DAILY = {"beartype", "typeguard", "ipykernel", "loguru"}  # for test_daily_python.py
SAME_PATH = {"dask-core", "netcdf4", "pyarrow", "xarray", "zarr"}  # for test_same_path_tools.py
LIMIT_S = 1800


def folder_in(build):
    return pathlib.Path(build, "field").resolve()


def missing(folder, packages):
    installed = {path.name.rsplit("-", 2)[0] for path in folder.glob("conda-meta/*.json")}
    return [package for package in packages if package.partition("=")[0] not in installed]


def install(folder, packages):
    verb = "install" if (folder / "conda-meta").exists() else "create"
    try:
        return not subprocess.call(["micromamba", verb, "-qy", "-p", folder, "--override-channels",
                                    "-c", "conda-forge", *BASE, *packages],
                                   stdin=subprocess.DEVNULL, timeout=LIMIT_S, umask=0o022)
    except subprocess.TimeoutExpired:
        return False


def make_roots():
    """Those of tests/lib/systems.py."""
    source = pathlib.Path(__file__).resolve().parents[2]
    if os.geteuid() == 0 and os.environ.get("OFFLINE") != "1":
        for suite in "bullseye", "bookworm", "trixie":
            subprocess.call([source / "packaging/root.sh", "base", suite])


def main():
    make_roots()
    folder = folder_in(sys.argv[1])
    cases = [*package_cases.CASES, *tool_cases.CASES]
    wanted = sorted({package for case in cases for package in case.conda.split()} | RECIPES |
                    DAILY | SAME_PATH | {"sysroot_linux-64=2.17"})
    absent = missing(folder, wanted)
    if absent and os.environ.get("OFFLINE") != "1" and shutil.which("micromamba"):
        print(f"field: installing {len(absent)} packages of conda-forge in {folder}", flush=True)
        if not install(folder, absent) and install(folder, []):
            for package in absent:
                install(folder, [package])
    if absent := missing(folder, wanted):
        print("field: left out, for want of micromamba or of the package:", *absent)
    if not missing(folder, BASE):  # no test can write into the build folder
        subprocess.run([folder / "bin/python", "-m", "compileall", "-q",
                        pathlib.Path(sys.argv[1], "python")], check=True)


if __name__ == "__main__":
    main()
