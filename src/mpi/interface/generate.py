#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Generates headers and sources from the tables. The name of a file says what it is to contain.
Files in a directory named mpich get the binary interface of MPICH, and all others that of Open MPI.

    generate.py FILE...
"""
import pathlib
import sys
from collections.abc import Callable

import entries
import f08
import fortran
import headers
import mpich
import table

WRITERS: dict[str, Callable[[], str]] = {
    "mpi.h": lambda: headers.mpi_h(table.OPEN_MPI),
    "api.h": headers.api_h,
    "predefined.c": lambda: headers.predefined_c(table.OPEN_MPI),
    "c_entries.c": entries.c_entries,
    "rare_entries.c": lambda: entries.rare_entries(table.OPEN_MPI),
    "fortran_entries.c": entries.fortran_entries,
    "mpif.h": fortran.mpif_h,
    "mpi.f90": fortran.module,
    "mpi_f08.f90": f08.module,
    "f08_objects.c": f08.objects_c,
}
MPICH_WRITERS: dict[str, Callable[[], str]] = {
    "mpi.h": lambda: headers.mpi_h(table.MPICH),
    "predefined.c": lambda: headers.predefined_c(table.MPICH),
    "c_entries.c": entries.c_entries,
    "rare_entries.c": lambda: entries.rare_entries(table.MPICH),
    "fortran_entries.c": mpich.fortran_entries,
    "f08_entries.c": mpich.f08_entries,
    "f08_objects.c": mpich.objects_c,
}


def main() -> None:
    for path in map(pathlib.Path, sys.argv[1:]):
        text = (MPICH_WRITERS if path.parent.name == table.MPICH.name else WRITERS)[path.name]()
        # An unchanged file keeps its time, so that nothing is compiled again.
        if not path.exists() or path.read_text() != text:
            path.write_text(text)


if __name__ == "__main__":
    main()
