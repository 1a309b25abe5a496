/* SPDX-License-Identifier: BSD-3-Clause */
/* Applies the user's orders (pause, resume, cancel, retry) to the queue of a detached run. Each
 * becomes a record of the journal first, whether it comes as a request or from a viewer, so the
 * next controller obeys too. */
#ifndef RUN_CONTROLLER_ORDERS_H
#define RUN_CONTROLLER_ORDERS_H

#include "run/controller/run_status.h"

/* In place of run_status_open(). */
void orders_open(struct run_status *run_status);
/* Once in each turn of the controller. |has_listed| when the gateway has told of old workers. */
void orders_act(struct run_status *run_status, bool has_listed);
/* The jobs end, because of |failure| unless that is NULL. */
void orders_end(struct run_status *run_status, const char *failure);

#endif
