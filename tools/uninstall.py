#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""`make uninstall`: removes the files of the last `make install` from this build folder, and the
folders that it made if they are empty.

    [PREFIX=DIR] [DESTDIR=DIR] uninstall.py BUILD

With PREFIX or DESTDIR it refuses to remove an installation that is somewhere else.
"""
import contextlib
import os
import pathlib
import sys


def folder_in(variable: str) -> str:
    named = os.environ.get(variable, "")
    return named and os.path.abspath(os.path.expanduser(named))


def is_meant(header: pathlib.Path) -> bool:
    """Whether the installed |header| is where the user said."""
    staging, prefix = folder_in("DESTDIR"), folder_in("PREFIX")
    if prefix:
        return header.parent.parent.resolve() == pathlib.Path(staging + prefix).resolve()
    return header.is_relative_to(staging or "/")


def remove(path: pathlib.Path) -> str:
    """The reason why the file stays, or ""."""
    if path.is_dir() and not path.is_symlink():
        with contextlib.suppress(OSError):  # it has files of others
            path.rmdir()
        return ""
    try:
        path.unlink(missing_ok=True)
    except OSError as error:
        return f"{path}: {error.strerror}"
    return ""


def main() -> None:
    log = pathlib.Path(sys.argv[1], "meson-logs", "install-log.txt")
    remedy = "`make install` with that PREFIX lists its files again, for `make uninstall`"
    lines = log.read_text().splitlines() if log.exists() else []
    paths = [pathlib.Path(line) for line in lines if not line.startswith("#")]
    header = next((path for path in paths if path.name == "pvm3.h"), None)
    if not header:
        sys.exit(f"make: {sys.argv[1]} knows of no installation; if there is one, {remedy}")
    if not is_meant(header):
        sys.exit(f"make: the last installation is in {header.parent.parent}, not where you said, "
                 f"so nothing was removed; for another one, {remedy}")
    reasons = [reason for reason in map(remove, paths) if reason]
    if reasons:
        sys.exit(f"make: {len(reasons)} files stay, such as {reasons[0]}; "
                 "run it again as their owner")
    log.unlink()
    print(f"removed from {header.parent.parent}")


if __name__ == "__main__":
    main()
