/* SPDX-License-Identifier: BSD-3-Clause */
/* Gives each call with a root the parts that belong to it (libgpvm/part.h).
 *
 * A *channel* is a sender, a tag and a group. Each call sends one message on each of its channels,
 * also if it fails, so the n-th message belongs to the n-th call. That count is not stored, since
 * programs may use a new tag in each step. A channel has a record only while it is out of step:
 *
 * - Parts that stand before those of another group or root are set aside for their own calls. A
 *   member on the way to two roots gets parts for both from one sender, in that sender's order.
 * - A call that ends without its part *forgoes* it, and the part is dropped when it has come.
 *
 * A part begins with the id of its group. It also has a *stamp*, which describes its call. The
 * stamp is the message's wait id. That costs a cache line in shared memory, so it is sent only when
 * it differs from the last one. */
#ifndef CLIENT_PARTS_H
#define CLIENT_PARTS_H

#include "base/map.h"
#include "client/client.h"

/* The bits of a stamp that matter here. */
enum {
    PART_VERDICT = 1,           /* such messages have their own channel */
    PART_COMBINED_BIT = 1 << 6, /* it stands for further members of its host */
    PART_ROOT_SHIFT = 8         /* the rest names the root; 0 passes for any */
};

struct part_id {
    int tid;
    int tag;
    int group;
    uint32_t stamp; /* a receive selects by PART_VERDICT and the root, and then sets all of it */
};

static inline bool parts_have_same_root(uint32_t stamp, uint32_t other_stamp)
{
    const uint32_t root = stamp >> PART_ROOT_SHIFT, other_root = other_stamp >> PART_ROOT_SHIFT;
    return root == other_root || root == 0 || other_root == 0;
}

/* ---- sending ---- */

/* As client_send(). The caller is in the context of groups. */
int parts_send(struct client *client, const struct part_id *part);
/* After this the task can send and receive no part, because it has lost count of a channel. */
void parts_break(struct client *client);

/* ---- receiving ---- */

/* As client_receive(). */
int parts_receive(struct client *client, struct part_id *part);
/* As client_take_near(). */
int parts_take_near(struct client *client, struct part_id *part, void *bytes, size_t room);
/* Forgoes the next part. Returns true if the part had come, and has set its stamp. */
bool parts_forgo(struct client *client, struct part_id *part);
/* The tag of an unreceived part of |tid| in |group|, or -1. Unless |tag| is -1, it must be that. */
int parts_find_tag(struct client *client, int tid, int tag, int group);
/* True if the active receive buffer has more than was unpacked. */
bool parts_have_rest(const struct client *client);

/* ---- inside the client ---- */

struct msg;

/* A part of struct client. */
struct parts {
    struct map channels; /* those that are out of step */
    bool is_broken;
};

static inline bool parts_are_in_step(const struct parts *parts)
{
    return parts->channels.count == 0 && !parts->is_broken;
}

/* Completes the stamp of a message in the context of groups. Call it in the sender's order. Returns
 * false if the message is unwanted: the caller then frees it. */
bool parts_arrive(struct client *client, struct msg *msg);
/* Such a message has waited for handlers, and is in the queue now. It is freed if it is forgone. */
void parts_queued(struct client *client, const struct msg *msg);
/* Nothing more comes from |tid|. Returns true if parts of it are set aside. */
bool parts_retire(struct client *client, int tid);
void parts_clear(struct client *client);

#endif
