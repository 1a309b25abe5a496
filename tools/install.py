#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""`make install`: checks the prefix, builds only the files that are installed, and installs them.

    PREFIX=DIR [DESTDIR=DIR] [JOBS=N] install.py BUILD [meson option...]
"""
import json
import os
import pathlib
import shlex
import subprocess
import sys
from typing import Any

SOURCE = pathlib.Path(__file__).resolve().parent.parent


def objection(destination: pathlib.Path) -> str:
    """The reason why nothing can be installed in |destination|, or ""."""
    if (destination / "include").resolve() == SOURCE / "include":
        return f"installing in {destination} would overwrite the source folder {SOURCE}"
    existing = next(p for p in (destination, *destination.parents) if os.path.exists(p))
    if not existing.is_dir():
        return f"{existing} is not a folder"
    if not any(os.access(p, os.W_OK) for p in (existing, destination / "bin")):
        return f"you may not write to {existing}"
    return ""


def introspect(build: pathlib.Path, topic: str) -> Any:
    return json.loads((build / "meson-info" / f"intro-{topic}.json").read_text())


def configure(build: pathlib.Path, prefix: str, options: list[str]) -> None:
    subprocess.check_call([SOURCE / "tools" / "setup.sh", build, f"--prefix={prefix}", *options])
    if any(o["name"] == "prefix" and o["value"] != prefix
           for o in introspect(build, "buildoptions")):
        subprocess.check_call(["meson", "configure", build, f"-Dprefix={prefix}"])
    # This updates the list of targets. Meson prints some pages, which matter only if it fails.
    subprocess.check_output(["ninja", "-C", build, "build.ninja"], text=True)


def install(build: pathlib.Path) -> None:
    targets = [os.path.relpath(target["filename"][0], build)
               for target in introspect(build, "targets") if target["installed"]]
    jobs = ["-j" + os.environ["JOBS"]] if os.environ.get("JOBS") else []
    subprocess.check_call(["ninja", "--quiet", *jobs, *targets], cwd=build)
    subprocess.check_output(["meson", "install", "-C", build, "--no-rebuild", "--quiet"], text=True)


def main() -> None:
    build = pathlib.Path(sys.argv[1]).resolve()
    # Not every shell expands the ~ of PREFIX=~/folder.
    prefix = os.path.abspath(os.path.expanduser(os.environ.get("PREFIX", "")))
    staging = os.environ.get("DESTDIR", "")
    if staging:
        staging = os.environ["DESTDIR"] = os.path.abspath(os.path.expanduser(staging))
    destination = pathlib.Path(staging + prefix)
    reason = objection(destination) if os.environ.get("PREFIX") else "PREFIX is empty"
    if reason:
        sys.exit(f"make: {reason}; name another folder: make install PREFIX=$HOME/.local")
    print(f"building in {build}", flush=True)
    try:
        configure(build, prefix, sys.argv[2:])
        install(build)
    except subprocess.CalledProcessError as failure:
        sys.exit(f"{failure.output or ''}make: {failure.cmd[0]} failed; its reason is above")
    print(f"installed in {destination}")
    if not (destination / "include" / "pvm3.mod").exists():
        print("for `use pvm3` in Fortran, install gfortran and run `make install` again")
    if not staging and f"{prefix}/bin" not in os.get_exec_path():
        print(f"to use it: export PATH={shlex.quote(prefix + '/bin')}:$PATH")


if __name__ == "__main__":
    main()
