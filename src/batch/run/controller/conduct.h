/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Makes the queue and the publication of a detached run follow its journal. Each order becomes a
 * record first, whether it comes as a request or from a viewer, so the next controller obeys too.
 */
#ifndef RUN_CONDUCT_H
#define RUN_CONDUCT_H

#include "run/controller/publication.h"

/* In place of publication_open(). */
void conduct_open(struct publication *publication);
/* Once in each turn of the controller. |has_listed| when the gateway has told of old workers. */
void conduct_act(struct publication *publication, bool has_listed);
/* The jobs end, because of |failure| unless that is NULL. */
void conduct_end(struct publication *publication, const char *failure);

#endif
