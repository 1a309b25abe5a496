/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A message that its sender keeps until the other side has taken it, whatever carries it. A body in
 * buffers is held where it lies; short ones and memory of the program's own are copied.
 */
#ifndef DIRECT_UNACKED_H
#define DIRECT_UNACKED_H

#include "base/list.h"
#include "direct/record.h"
#include "wire/msg_desc.h"

#include <stdbool.h>

enum { DIRECT_SHORT_BYTES = 4096 }; /* bodies up to here are copied, and travel with the head */

struct unacked {
    struct list link;
    struct msg_desc desc; /* its bytes or pieces lie behind this struct */
    uint64_t end;         /* of its last record in the connection; 0 = not all sealed */
    unsigned under_way;   /* sends of a network that still read it */
    bool has_begun;
    bool was_given; /* goes another way */
    bool is_orphan; /* to be freed when nothing is under way */
    bool is_zero_copy; /* the pieces lie in the program's memory, and have room in their buffers */
    struct slice pieces[];
};

/* Takes a message that goes another way. 0, or an error that ends the giving. */
typedef int (*direct_give_f)(void *context, const struct msg_desc *desc);

/* NULL without memory. Without |room| the program's memory is not copied, but for a short
 * body: it has to stay as it is as long as the message is kept. */
struct unacked *unacked_create(const struct msg_desc *desc, direct_room_f room);
/* Copies what still lies in the program's memory: before the program has it back. */
void unacked_copy(struct unacked *unacked);
/* Lets go of the body; mem_free() frees the rest. */
void unacked_empty(struct unacked *unacked);

#endif
