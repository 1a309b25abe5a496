#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Generates headers and sources from the tables. The name of a file says what it is to contain.

    generate.py FILE...
"""
import pathlib
import sys

import entries
import f08
import fortran
import headers

WRITERS = {
    "mpi.h": headers.mpi_h,
    "api.h": headers.api_h,
    "predefined.c": headers.predefined_c,
    "c_entries.c": entries.c_entries,
    "fortran_entries.c": entries.fortran_entries,
    "mpif.h": fortran.mpif_h,
    "mpi.f90": fortran.module,
    "mpi_f08.f90": f08.module,
    "f08_objects.c": f08.objects_c,
}


def main() -> None:
    for path in map(pathlib.Path, sys.argv[1:]):
        text = WRITERS[path.name]()
        # An unchanged file keeps its time, so that nothing is compiled again.
        if not path.exists() or path.read_text() != text:
            path.write_text(text)


if __name__ == "__main__":
    main()
