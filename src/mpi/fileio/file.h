/* SPDX-License-Identifier: BSD-3-Clause */
/* An open file, as one rank knows it. The first rank of its communicator does the I/O for ranks on
 * other hosts, since even on a shared disk their caches would give stale bytes. */
#ifndef FILEIO_FILE_H
#define FILEIO_FILE_H

#include "fileio/store.h"
#include "fileio/view.h"

struct comm;
struct errhandler;

/* A split collective access, which is complete as soon as it has begun. */
struct split {
    int kind; /* 0 if there is none */
    size_t bytes;
};

struct file {
    struct object object;
    struct errhandler *errhandler;
    struct comm *comm; /* a private duplicate */
    char *name;
    int amode;
    int server, fd; /* the process that has opened it, and its descriptor there */
    int own_fd;     /* in our own store, on the server's host; else -1 */
    struct view view;
    int64_t pointer; /* the individual file pointer, as a position in the view */
    bool is_atomic;
    struct split split;
};

/* Returns a file with the default view and error handler, or NULL without memory. */
struct file *file_new(const char *name, int amode);
/* Where the error handler of |file| is stored. NULL stands for MPI_FILE_NULL, whose handler new
 * files inherit. */
struct errhandler **file_errhandler(struct file *file);
/* Drops a reference, which object_hold() takes. */
void file_release(struct file *file);
/* Stops serving files. No rank may use one any more. */
void fileio_finalize(void);

/* These return an error class. */

/* Describes the errno value |error|, which may be 0. */
int file_error(const char *name, int64_t error);
/* Makes a request without data. |result| gets the number in the reply. */
int file_ask(struct file *file, enum store_verb verb, int64_t number, int64_t *result);
/* Fails for a file that has only a shared file pointer. */
int file_check_seekable(const struct file *file);
int file_check_writable(const struct file *file);

#endif
