/* SPDX-License-Identifier: BSD-3-Clause */
/* Turns Fortran's arrays of strings, in which each has |length| characters, into those of a spawn
 * in C. The results end with NULL. */
#ifndef ABI_FORTRAN_STRINGS_H
#define ABI_FORTRAN_STRINGS_H

/* The standard removes the blanks at both ends of an argument, and MPICH's mpi_f08 only those at
 * its end. */
enum trim { TRIM_BOTH, TRIM_END };

char **fortran_read_strings(const char *strings, int length, int count);
/* A blank string ends the arguments. Both return NULL for MPI_ARGV_NULL or MPI_ARGVS_NULL. */
char **fortran_read_argv(const char *strings, int length, enum trim trim);
/* |strings| has a row for each of |count| programs. */
char ***fortran_read_arguments(const char *strings, int length, int count, enum trim trim);

/* These accept NULL. */
void fortran_free_strings(char **strings);
void fortran_free_arguments(char ***arguments);

#endif
