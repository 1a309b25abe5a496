/* SPDX-License-Identifier: BSD-3-Clause */
/* Applies the user's orders (pause, resume, cancel, retry) to the queue of a detached run. Each
 * becomes a record of the journal first, whether it comes as a request or from a viewer, so the
 * next controller obeys too. */
#ifndef RUN_CONDUCT_H
#define RUN_CONDUCT_H

#include "run/controller/publication.h"

/* In place of publication_open(). */
void orders_open(struct publication *publication);
/* Once in each turn of the controller. |has_listed| when the gateway has told of old workers. */
void orders_act(struct publication *publication, bool has_listed);
/* The jobs end, because of |failure| unless that is NULL. */
void orders_end(struct publication *publication, const char *failure);

#endif
