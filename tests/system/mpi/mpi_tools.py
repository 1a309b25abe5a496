# SPDX-License-Identifier: BSD-3-Clause
"""Builds programs with PVM's MPI library, and with the other MPIs that serve as oracles."""
import pathlib
import re
import shutil

import pytest

HERE = pathlib.Path(__file__).resolve().parent


def library_of(build):
    """The directory of the staged library."""
    directory = build.lib / "pvm3/mpi"
    if not directory.is_dir() or build.is_sanitized():
        pytest.skip("the MPI library needs 64-bit Linux and a build without sanitizers")
    return directory


def need(*programs):
    for program in programs:
        if not shutil.which(program):
            pytest.skip(f"{program} is not installed")


def open_mpi_library(vm):
    """The directory of Open MPI's libraries."""
    need("mpicc.openmpi")
    directory = pathlib.Path(vm.sh("mpicc.openmpi --showme:libdirs").out.split()[0])
    if not (directory / "libmpi.so").exists():
        pytest.skip("libopenmpi-dev is not installed")
    return directory


def mpich_library(vm):
    """The directory of MPICH's libraries."""
    need("mpicc.mpich")
    directory = pathlib.Path(re.search(r"-L(\S+) -lmpich", vm.sh("mpicc.mpich -show").out)[1])
    if not (directory / "libmpich.so").exists():
        pytest.skip("libmpich-dev is not installed")
    return directory


def symbols_of(vm, *libraries):
    """The size of each exported object, and 0 for each function."""
    lines = vm.sh(f"nm -DP --defined-only {' '.join(map(str, libraries))}").out.splitlines()
    rows = [line.split() for line in lines if not line.endswith(":")]
    return {row[0]: 0 if row[1] in "TW" else int(row[3], 16) for row in rows if len(row) == 4}


def copy_sources(vm, *names):
    for name in "expect.h", *names:
        vm.write(name, (HERE / name).read_text())
