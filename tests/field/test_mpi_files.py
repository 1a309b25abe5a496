# SPDX-License-Identifier: BSD-3-Clause
"""Debian's parallel HDF5 and Parallel netCDF, on hosts with separate homes, beside Open MPI."""
import shutil

import pytest

pytestmark = pytest.mark.full

# These are not files, because clang-tidy would need headers that only `make field` installs.
HDF5 = r"""
/* Four ranks write columns of a matrix with parallel HDF5, in three layouts, and read its rows. */
#include <hdf5.h>

#include <stdio.h>

enum { RANKS = 4, SIDE = 64, PART = SIDE / RANKS };

static const char *const layouts[] = {"contiguous", "chunked", "compressed"};
static int rank;
static hid_t collective;

static hid_t select_part(hid_t set, const hsize_t start[], const hsize_t count[])
{
    const hid_t space = H5Dget_space(set);
    H5Sselect_hyperslab(space, H5S_SELECT_SET, start, NULL, count, NULL);
    return space;
}

static void write_columns(hid_t file, int layout)
{
    double columns[SIDE][PART];
    for (int i = 0; i < SIDE; i++)
        for (int j = 0; j < PART; j++)
            columns[i][j] = i * SIDE + rank * PART + j;
    const hid_t options = H5Pcreate(H5P_DATASET_CREATE);
    if (layout > 0)
        H5Pset_chunk(options, 2, (hsize_t[]){10, 24});
    if (layout > 1)
        H5Pset_deflate(options, 1);
    const hid_t whole = H5Screate_simple(2, (hsize_t[]){SIDE, SIDE}, NULL);
    const hid_t set = H5Dcreate(file, layouts[layout], H5T_NATIVE_DOUBLE, whole, H5P_DEFAULT,
                                options, H5P_DEFAULT);
    const hsize_t shape[] = {SIDE, PART};
    H5Dwrite(set, H5T_NATIVE_DOUBLE, H5Screate_simple(2, shape, NULL),
             select_part(set, (hsize_t[]){0, (hsize_t)rank * PART}, shape), collective, columns);
    H5Dclose(set);
}

static void read_rows(hid_t file, int layout)
{
    double rows[PART * SIDE] = {0};
    const hid_t set = H5Dopen(file, layouts[layout], H5P_DEFAULT);
    const hsize_t shape[] = {PART, SIDE};
    H5Dread(set, H5T_NATIVE_DOUBLE, H5Screate_simple(2, shape, NULL),
            select_part(set, (hsize_t[]){(hsize_t)rank * PART, 0}, shape),
            layout == 0 ? H5P_DEFAULT : collective, rows);
    H5Dclose(set);
    int right = 0, all;
    for (int i = 0; i < PART * SIDE; i++)
        right += rows[i] == rank * PART * SIDE + i;
    MPI_Reduce(&right, &all, 1, MPI_INT, MPI_SUM, 0, MPI_COMM_WORLD);
    if (rank == 0)
        printf("%s: %d\n", layouts[layout], all);
}

int main(int argc, char **argv)
{
    MPI_Init(&argc, &argv);
    MPI_Comm_rank(MPI_COMM_WORLD, &rank);
    const hid_t access = H5Pcreate(H5P_FILE_ACCESS);
    H5Pset_fapl_mpio(access, MPI_COMM_WORLD, MPI_INFO_NULL);
    collective = H5Pcreate(H5P_DATASET_XFER);
    H5Pset_dxpl_mpio(collective, H5FD_MPIO_COLLECTIVE);
    hid_t file = H5Fcreate("matrix", H5F_ACC_TRUNC, H5P_DEFAULT, access);
    for (int layout = 0; layout < 3; layout++)
        write_columns(file, layout);
    H5Fclose(file);
    file = H5Fopen("matrix", H5F_ACC_RDONLY, access);
    for (int layout = 0; layout < 3; layout++)
        read_rows(file, layout);
    H5Fclose(file);
    H5Pclose(access);
    return MPI_Finalize();
}
"""

PNETCDF = r"""
/* Four ranks write columns of records with Parallel netCDF, enlarge the header, which moves the
 * data, and read rows. */
#include <pnetcdf.h>

#include <stdio.h>

enum { RANKS = 4, SIDE = 64, PART = SIDE / RANKS, RECORDS = 3 };

static int rank;

static void check(int code)
{
    if (code == NC_NOERR)
        return;
    fprintf(stderr, "%s\n", ncmpi_strerror(code));
    MPI_Abort(MPI_COMM_WORLD, 1);
}

static void write_records(void)
{
    static int columns[RECORDS][SIDE * PART];
    int file, dimensions[3], variable;
    check(ncmpi_create(MPI_COMM_WORLD, "matrix", NC_64BIT_DATA, MPI_INFO_NULL, &file));
    check(ncmpi_def_dim(file, "time", NC_UNLIMITED, &dimensions[0]));
    check(ncmpi_def_dim(file, "y", SIDE, &dimensions[1]));
    check(ncmpi_def_dim(file, "x", SIDE, &dimensions[2]));
    check(ncmpi_def_var(file, "field", NC_DOUBLE, 3, dimensions, &variable));
    check(ncmpi_enddef(file));
    for (int record = 0; record < RECORDS; record++) {
        const MPI_Offset start[] = {record, 0, (MPI_Offset)rank * PART}, count[] = {1, SIDE, PART};
        for (int i = 0; i < SIDE * PART; i++)
            columns[record][i] = (record * SIDE + i / PART) * SIDE + rank * PART + i % PART;
        if (record == 0)
            check(ncmpi_put_vara_int_all(file, variable, start, count, columns[record]));
        else
            check(ncmpi_iput_vara_int(file, variable, start, count, columns[record], NULL));
    }
    check(ncmpi_wait_all(file, NC_REQ_ALL, NULL, NULL));
    check(ncmpi_redef(file));
    check(ncmpi_put_att_int(file, NC_GLOBAL, "padding", NC_INT, 2000, (int[2000]){0}));
    check(ncmpi_enddef(file));
    check(ncmpi_close(file));
}

static void read_records(void)
{
    int file, rows[PART * SIDE];
    check(ncmpi_open(MPI_COMM_WORLD, "matrix", NC_NOWRITE, MPI_INFO_NULL, &file));
    for (int record = 0; record < RECORDS; record++) {
        const MPI_Offset start[] = {record, (MPI_Offset)rank * PART, 0}, count[] = {1, PART, SIDE};
        check(ncmpi_get_vara_int_all(file, 0, start, count, rows));
        int right = 0, all;
        for (int i = 0; i < PART * SIDE; i++)
            right += rows[i] == (record * SIDE + rank * PART) * SIDE + i;
        MPI_Reduce(&right, &all, 1, MPI_INT, MPI_SUM, 0, MPI_COMM_WORLD);
        if (rank == 0)
            printf("record %d: %d\n", record, all);
    }
    check(ncmpi_close(file));
}

int main(int argc, char **argv)
{
    MPI_Init(&argc, &argv);
    MPI_Comm_rank(MPI_COMM_WORLD, &rank);
    write_records();
    read_records();
    return MPI_Finalize();
}
"""


@pytest.mark.parametrize("source, module, dump",
                         [(HDF5, "hdf5-openmpi", "h5dump"), (PNETCDF, "pnetcdf", "ncmpidump")],
                         ids=["hdf5", "pnetcdf"])
def test_ranks_write_and_read_one_file(vm, hosts, source, module, dump):
    if not (vm.build.lib / "pvm3/mpi").is_dir() or vm.build.is_sanitized():
        pytest.skip("the MPI library needs 64-bit Linux and a build without sanitizers")
    flags = vm.sh(f"pkg-config --cflags --libs {module} || true").out.strip()
    for name, is_present in (module, flags), (dump, shutil.which(dump)):
        if not is_present:
            pytest.skip(f"{name} is not installed")
    vm.write("program.c", source)
    vm.sh(f"mpicc.openmpi program.c {flags} -o program")
    output = vm.sh("mpirun.openmpi --allow-run-as-root --oversubscribe -n 4 ./program").out
    assert output.count(": 4096\n") == 3
    content = vm.sh(f"{dump} matrix && rm matrix").out
    hosts.make("north")
    hosts.make("south")
    vm.sh("pvm mpirun --host north:2,south,localhost ./program", out=output)
    vm.sh(f"{dump} matrix", out=content)
