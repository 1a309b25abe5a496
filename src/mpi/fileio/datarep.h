/* SPDX-License-Identifier: BSD-3-Clause */
/* The representations of data in files: "native", "internal", "external32", and the program's own.
 * Functions that return an int return an error class. */
#ifndef FILEIO_DATAREP_H
#define FILEIO_DATAREP_H

#include "datatype/datatype.h"

#include "mpi.h"

struct datarep {
    char name[MPI_MAX_DATAREP_STRING];
    /* Only the program's representations have the rest. These two call its functions in their
     * language, and return its error codes. */
    int (*measure)(const struct datarep *datarep, struct datatype *predefined, MPI_Aint *bytes);
    int (*convert)(const struct datarep *datarep, void (*function)(void), void *items,
                   struct datatype *type, int elements, void *stored);
    void (*extent_function)(void);
    void (*read_function)(void), (*write_function)(void); /* NULL if nothing is converted */
    union {
        void *pointer;
        MPI_Aint address;
    } state;
    struct datarep *next;
};

/* Items in memory, which are to be read or written. */
struct file_io {
    bool writes;
    const void *items;
    size_t count;
    struct datatype *type;
};

/* Adds a copy of |model| under |name|. */
int datarep_register(const char *name, const struct datarep *model);
int datarep_find(const char *name, const struct datarep **datarep);

/* Makes |type| as it is laid out in a file. */
int datarep_scale(const struct datarep *datarep, struct datatype *type, struct datatype **scaled);
/* Finds the |bytes| that an item takes in a file. */
int datarep_measure(const struct datarep *datarep, struct datatype *type, size_t *bytes);

/* False if the file has the native stream of the items. */
bool datarep_converts(const struct datarep *datarep, const struct file_io *io);
/* Converts between the items and the |bytes| at |stored|. These may be too few for all items of a
 * read. *|converted| gets the length in the native stream. */
int datarep_convert(const struct datarep *datarep, const struct file_io *io, void *stored,
                    size_t bytes, size_t *converted);

#endif
