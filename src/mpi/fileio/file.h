/* SPDX-License-Identifier: BSD-3-Clause */
/* What the rest of the library needs of MPI-IO. A file begins with its struct object. */
#ifndef FILEIO_FILE_H
#define FILEIO_FILE_H

struct errhandler;
struct file;

/* Where the error handler of |file| is stored. NULL stands for MPI_FILE_NULL, whose handler new
 * files inherit. */
struct errhandler **file_errhandler(struct file *file);
/* Drops a reference, which object_hold() takes. */
void file_release(struct file *file);
/* Stops serving files. No rank may use one any more. */
void fileio_finalize(void);

#endif
