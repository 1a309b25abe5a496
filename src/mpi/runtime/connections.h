/* SPDX-License-Identifier: BSD-3-Clause */
/* This process is *connected* to those of other worlds with which it has a communicator. They count
 * among the ranks that share its processors, and those of another launcher fail with it. */
#ifndef RUNTIME_CONNECTIONS_H
#define RUNTIME_CONNECTIONS_H

/* Call it after a new intercommunicator, and after MPI_Comm_disconnect(). */
void connections_review(void);
/* Waits until those processes have taken all that this one has only offered. */
void connections_close(void);

#endif
