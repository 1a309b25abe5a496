/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A fixed number of processes that send each other messages. patterns.c uses only this interface,
 * so the same code measures PVM (world_pvm.c) and MPI (world_mpi.c). A call that fails prints the
 * error and ends the process.
 */
#ifndef BENCH_WORLD_H
#define BENCH_WORLD_H

#include <stddef.h>

enum { WORLD_ANY = -1, WORLD_MAX = 4096 };

/*
 * Becomes one of |size| processes and returns its rank; rank 0 is the one the user started. All of
 * them get the same arguments. With |is_bound| each is bound to a core before its library starts.
 *
 * |mode| selects the calls of PVM: psend, xdr, raw or inplace; getfds, which is xdr after one call
 * of pvm_getfds(); or poll, which also waits in poll() as an event loop does.
 */
int world_open(int argc, char **argv, int size, const char *mode, int is_bound);
void world_set_mode(const char *mode);
void world_close(void);

/* |bytes| is aligned for int and |size| a multiple of 4. */
void world_put(int to, int tag, const void *bytes, size_t size);
/* From one rank or WORLD_ANY; returns the sender's rank. */
int world_get(int from, int tag, void *bytes, size_t size);

/* |count| messages of the same bytes, the fastest way the library offers. */
void world_put_many(int to, int tag, const void *bytes, size_t size, int count);
void world_get_many(int from, int tag, void *bytes, size_t size, int count);

/* Collective operations, with rank 0 as the root. Every rank calls world_form_group() first. */
void world_form_group(int size);
void world_barrier(void);
void world_sum(double *value);
/* |size| is that of one rank's part. Only the root needs |whole|. */
void world_gather(void *whole, void *part, size_t size);
void world_scatter(void *part, void *whole, size_t size);
void world_broadcast(void *bytes, size_t size);

#endif
