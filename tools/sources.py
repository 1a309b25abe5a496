# SPDX-License-Identifier: BSD-3-Clause
"""Finds the source files of the tree, committed or not, and tells their language."""
import os
import pathlib
from collections.abc import Iterator

# Recorded or generated data.
SKIPPED_FOLDERS = {".git", "dist", "expected", "corpus", "__pycache__", "golden"}
# A folder with one of these is a build folder, a virtual environment or a conda environment.
MADE_BY_TOOLS = "build.ninja", "pyvenv.cfg", "conda-meta"
LANGUAGES = {".c": "C", ".h": "C", ".def": "table", ".py": "Python", ".pyi": "Python",
             ".sh": "shell", ".bash": "shell", ".build": "Meson"}


def language_of(path: pathlib.Path) -> str | None:
    if path.suffix or not path.is_file():
        return LANGUAGES.get(path.suffix)
    with path.open("rb") as stream:
        first = stream.readline(200)
    if not first.startswith(b"#!") or b"make" in first:
        return None
    return "Python" if b"python" in first else "shell"


def walk(root: pathlib.Path) -> Iterator[tuple[pathlib.Path, str]]:
    """Each source file and its language."""
    for top, folders, names in os.walk(root):
        folders[:] = [name for name in sorted(folders) if name not in SKIPPED_FOLDERS
                      and not (top == str(root) and name.startswith("build"))
                      and not any(os.path.exists(f"{top}/{name}/{m}") for m in MADE_BY_TOOLS)]
        for name in sorted(names):
            path = pathlib.Path(top, name)
            if language := language_of(path):
                yield path, language
