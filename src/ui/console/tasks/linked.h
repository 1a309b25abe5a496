/* SPDX-License-Identifier: BSD-3-Clause */
/* Tells an MPI program by the libraries that its file names. This file does no I/O. */
#ifndef CONSOLE_TASKS_LINKED_H
#define CONSOLE_TASKS_LINKED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* True if |bytes| are an ELF program that is linked to MPI and not to PVM, statically or not. Any
 * bytes are safe. MPI behind a script or inside another library is not seen. */
bool linked_to_mpi_alone(const uint8_t *bytes, size_t length);
/* True if they are an ELF program that is linked to PVM, statically or not. */
bool linked_to_pvm(const uint8_t *bytes, size_t length);

#endif
