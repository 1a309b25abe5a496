/* SPDX-License-Identifier: BSD-3-Clause */
/* The spawned side of MPI_Comm_spawn(). */
#ifndef CALLS_SPAWN_H
#define CALLS_SPAWN_H

/* Ends MPI_Init(). In a spawned world it makes the intercommunicator with the parents. */
void spawn_meet_parents(void);

#endif
