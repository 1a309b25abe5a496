# SPDX-License-Identifier: BSD-3-Clause
"""Finds the libraries and run paths that installed programs and libraries ask of the loader."""
import re
import subprocess

COMPILERS_LIBRARY = r"lib(gcc_s|atomic|gomp|ssp|quadmath|gfortran|stdc\+\+|unwind)\."


def elf_files(directory):
    def is_elf(path):
        with path.open("rb") as file:
            return file.read(4) == b"\x7fELF"

    return [path for path in sorted(directory.rglob("*"))
            if path.is_file() and not path.is_symlink() and is_elf(path)]


def needs_of_the_compiler(files):
    """Pairs of a file's name and a library of the compiler, or a run path that is not relative."""
    found = []
    for path in files:
        dynamic = subprocess.check_output(["readelf", "-dW", path], text=True)
        found += [(path.name, name) for name in re.findall(r"\(NEEDED\).*\[(.*)\]", dynamic)
                  if re.match(COMPILERS_LIBRARY, name)]
        found += [(path.name, entry) for entries in re.findall(r"PATH\).*\[(.+)\]", dynamic)
                  for entry in entries.split(":") if not entry.startswith("$ORIGIN")]
    return found
