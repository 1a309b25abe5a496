# SPDX-License-Identifier: BSD-3-Clause
"""Builds programs with PVM's MPI library, and with the Open MPI that serves as an oracle."""
import pathlib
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


def copy_sources(vm, *names):
    for name in "expect.h", *names:
        vm.write(name, (HERE / name).read_text())
