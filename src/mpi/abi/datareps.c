/* SPDX-License-Identifier: BSD-3-Clause */
/* Registers the program's data representations, and calls their functions in C and Fortran. */
#include "abi/fortran.h"
#include "calls/api.h"
#include "fileio/datarep.h"

typedef void procedure(void);

static int measure_in_c(const struct datarep *datarep, struct datatype *type, MPI_Aint *bytes)
{
    return ((MPI_Datarep_extent_function *)datarep->extent_function)(HANDLE_OF(type, DATATYPE),
                                                                     bytes, datarep->state.pointer);
}

static int convert_in_c(const struct datarep *datarep, procedure *function, void *items,
                        struct datatype *type, int elements, void *stored)
{
    return ((MPI_Datarep_conversion_function *)function)(items, HANDLE_OF(type, DATATYPE), elements,
                                                         stored, 0, datarep->state.pointer);
}

static int convert_large_in_c(const struct datarep *datarep, procedure *function, void *items,
                              struct datatype *type, int elements, void *stored)
{
    return ((MPI_Datarep_conversion_function_c *)function)(
        items, HANDLE_OF(type, DATATYPE), elements, stored, 0, datarep->state.pointer);
}

static int register_in_c(const char *name, procedure *read, procedure *write,
                         MPI_Datarep_extent_function *extent, void *state, bool is_large)
{
    const struct datarep datarep = {.measure = measure_in_c,
                                    .convert = is_large ? convert_large_in_c : convert_in_c,
                                    .extent_function = (procedure *)extent,
                                    .read_function = read,
                                    .write_function = write,
                                    .state.pointer = state};
    return datarep_register(name, &datarep);
}

int api_register_datarep(const char *name, MPI_Datarep_conversion_function *read,
                         MPI_Datarep_conversion_function *write,
                         MPI_Datarep_extent_function *extent, void *state)
{
    return register_in_c(name, (procedure *)read, (procedure *)write, extent, state, false);
}

int api_register_datarep_c(const char *name, MPI_Datarep_conversion_function_c *read,
                           MPI_Datarep_conversion_function_c *write,
                           MPI_Datarep_extent_function *extent, void *state)
{
    return register_in_c(name, (procedure *)read, (procedure *)write, extent, state, true);
}

static int measure_in_fortran(const struct datarep *datarep, struct datatype *type, MPI_Aint *bytes)
{
    typedef void extent_function(MPI_Fint *, MPI_Aint *, const MPI_Aint *, MPI_Fint *);
    MPI_Fint handle = handle_number(type, OBJECT_DATATYPE), error = MPI_SUCCESS;
    ((extent_function *)datarep->extent_function)(&handle, bytes, &datarep->state.address, &error);
    return error;
}

static int convert_in_fortran(const struct datarep *datarep, procedure *function, void *items,
                              struct datatype *type, int elements, void *stored)
{
    typedef void conversion_function(void *, MPI_Fint *, MPI_Fint *, void *, MPI_Offset *,
                                     const MPI_Aint *, MPI_Fint *);
    MPI_Fint handle = handle_number(type, OBJECT_DATATYPE), error = MPI_SUCCESS;
    MPI_Offset position = 0;
    ((conversion_function *)function)(items, &handle, &elements, stored, &position,
                                      &datarep->state.address, &error);
    return error;
}

/* Fortran's MPI_CONVERSION_FN_NULL. */
static void null_conversion(void)
{
}
FORTRAN_SPELLINGS(null_conversion, "mpi_conversion_fn_null", "MPI_CONVERSION_FN_NULL");
F08_CALLBACK(null_conversion, conversion_fn_null);
F08_CALLBACK(null_conversion, conversion_fn_null_c);

/* An executable that is not position-independent has its own address for that function, which only
 * a reference by the exported name yields. */
__attribute__((visibility("default"))) procedure mpi_conversion_fn_null_;
EXPORTED procedure f08_conversion_fn_null __asm__("__mpi_f08_callbacks_MOD_mpi_conversion_fn_null");

static procedure *conversion_or_null(procedure *function)
{
    const bool is_null = function == null_conversion || function == mpi_conversion_fn_null_ ||
                         function == f08_conversion_fn_null;
    return is_null ? NULL : function;
}

int api_fortran_register_datarep(const char *name, procedure *read, procedure *write,
                                 procedure *extent, MPI_Aint state)
{
    const struct datarep datarep = {.measure = measure_in_fortran,
                                    .convert = convert_in_fortran,
                                    .extent_function = extent,
                                    .read_function = conversion_or_null(read),
                                    .write_function = conversion_or_null(write),
                                    .state.address = state};
    return datarep_register(name, &datarep);
}
