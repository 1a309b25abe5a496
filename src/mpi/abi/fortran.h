/* SPDX-License-Identifier: BSD-3-Clause */
/* Translates the arguments of Fortran, as gfortran passes them. */
#ifndef ABI_FORTRAN_H
#define ABI_FORTRAN_H

#include "abi/entry.h"

#include <string.h>

#define ALIAS_IDENTIFIER(number) alias_##number
#define ALIAS_NUMBERED(function, symbol, number)                                                   \
    EXPORTED extern __typeof__(function) ALIAS_IDENTIFIER(number) __asm__(symbol)                  \
        __attribute__((weak, alias(#function)))
/* Exports |function| under the string |symbol|, which may be the name of a macro in mpi.h. */
#define ALIAS(function, symbol) ALIAS_NUMBERED(function, symbol, __COUNTER__)

/* Exports |function| as a call of C and of its profiling interface. */
#define C_NAMES(function, symbol)                                                                  \
    ALIAS(function, symbol);                                                                       \
    ALIAS(function, "P" symbol)

/* Exports |function| under each spelling that Fortran compilers give to a name. */
#define FORTRAN_SPELLINGS(function, lower, upper)                                                  \
    ALIAS(function, lower);                                                                        \
    ALIAS(function, lower "_");                                                                    \
    ALIAS(function, lower "__");                                                                   \
    ALIAS(function, upper)

#define FORTRAN_PREFIXED(function, prefix, PREFIX, lower, upper, mixed)                            \
    FORTRAN_SPELLINGS(function, prefix lower, PREFIX upper);                                       \
    ALIAS(function, PREFIX mixed "_f");                                                            \
    ALIAS(function, PREFIX mixed "_f08")
/* Exports |function| as a call of MPI and of the profiling interface. */
#define FORTRAN_NAMES(function, lower, upper, mixed)                                               \
    FORTRAN_PREFIXED(function, "mpi_", "MPI_", #lower, #upper, #mixed);                            \
    FORTRAN_PREFIXED(function, "pmpi_", "PMPI_", #lower, #upper, #mixed)
/* The same for the module mpi_f08, and for one of its predefined callbacks. */
#ifdef PVM_MPICH
#define F08_PROFILED "pmpir_"
#else
#define F08_PROFILED "pmpi_"
#endif
#define F08_NAMES(function, lower)                                                                 \
    ALIAS(function, "mpi_" #lower "_f08_");                                                        \
    ALIAS(function, F08_PROFILED #lower "_f08_")
#define F08_CALLBACK(function, lower) ALIAS(function, "__mpi_f08_callbacks_MOD_mpi_" #lower)

/* gfortran's description of a derived type. */
struct fortran_type {
    int hash;
    size_t bytes;
    void *parent, *initial;
    void (*copy)(const void *from, void *to);
    void *finalize, *deallocate;
};

/* Fortran's special arguments are variables, which are known by their addresses. */
enum fortran_special {
    FORTRAN_BOTTOM,
    FORTRAN_IN_PLACE,
    FORTRAN_STATUS_IGNORE,
    FORTRAN_STATUSES_IGNORE,
    FORTRAN_UNWEIGHTED,
    FORTRAN_WEIGHTS_EMPTY,
    FORTRAN_ERRCODES_IGNORE,
    FORTRAN_ARGV_NULL,
    FORTRAN_ARGVS_NULL,
    FORTRAN_SPECIALS
};

/* Each binary interface has its own file with this function. */
bool fortran_is(const void *address, enum fortran_special special);

/* These translate special arguments such as MPI_IN_PLACE, and return all others unchanged. */
void *fortran_buffer(const void *buffer);
int *fortran_weight(const int *weights);
int *fortran_errcode(int *codes);
/* True for MPI_ARGV_NULL and MPI_ARGVS_NULL. */
bool fortran_lacks_arguments(const char *strings);
/* True for MPI_STATUS_IGNORE and MPI_STATUSES_IGNORE. */
bool fortran_ignores(const MPI_Fint *status);

/* A status has the same bytes in both languages. */
static inline void fortran_copy_statuses(void *to, const void *from, MPI_Count count)
{
    if (count > 0)
        memcpy(to, from, (size_t)count * sizeof(MPI_Status));
}

/* Sets |text| to a copy without the blanks at both ends, which the caller frees. Returns an error
 * class. */
int fortran_read_string(const char *string, int length, char **text);
/* Fills |string| with |text| and blanks. */
void fortran_write_string(char *string, int length, const char *text);

#endif
