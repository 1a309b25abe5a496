/* SPDX-License-Identifier: BSD-3-Clause */
/* The roll call, by which the root of a collective operation in an open group decides who takes
 * part. Its result is then exact or an error (pvm_group(7)):
 *
 * - A member takes part.
 * - So does a former member whose part has come. The root first waits for all that it sent.
 * - A lost member without a part is an error, unless the root has been told of the loss.
 *
 * The daemon knows the departures and what barriers have told (core/tables/roll.h). The client
 * remembers what else the program was told. */
#ifndef CLIENT_ROLL_H
#define CLIENT_ROLL_H

#include "base/list.h"
#include "base/map.h"
#include "client/client.h"

/* ---- the root ---- */

struct roll {
    int *tids; /* by instance: a member, the negated tid of a former one that gave, or 0 */
    size_t count;
    int status;      /* 0, or the error of the operation */
    int missing;     /* the tid that |status| is about */
    bool has_lost;   /* a seat is free because of a loss, told or not */
    bool is_settled; /* no former member can take part in a later operation */
    struct roll_stray {
        int tid; /* 0 = none */
        int tag;
    } stray; /* a former member that is left out, though its part with another tag has come */
    /* The rest is private. */
    struct wire_tm_rolled answer;
    struct wire_roll_seat *seats;
    size_t decided;
    int tag;
    bool takes_parts;
    bool is_quiet;
};

/* False if the members |tids|, 0 = free, are all that a roll call would find. */
bool roll_is_needed(const struct client *client, const int *tids, size_t count);
/* Begins with the members in the |answer| to TM_ROLL. |takes_parts|: they send theirs with |tag|.
 * Returns 0 or an error. Either way roll_end() must follow. */
int roll_begin(struct roll *roll, const struct wire_tm_rolled *answer, int tag, bool takes_parts);
/* Leaves all seats but that of |instance| as they are, for a member that waits for its root. */
void roll_narrow(struct roll *roll, size_t instance);
/* For a member that may collect the parts of its host. It leaves out the former members of other
 * hosts, and neither tells nor settles a departure. |missing| gets the lowest tid of this host that
 * has a seat or was the last in one. */
void roll_narrow_to_host(const struct client *client, struct roll *roll);
/* Returns 0 when |roll| is decided, an error, or a tid: call again after input from that task or
 * about it. It may queue requests. */
int roll_step(struct client *client, struct roll *roll);
void roll_end(struct roll *roll);
/* True if one of |tids|, by instance, has gone, and that is neither told nor settled. */
bool roll_has_untold(const struct client *client, const struct roll *roll, const int *tids,
                     size_t count);
/* A member that has called pvm_exit() without pvm_lvgroup(), and of which the program was not told;
 * or 0. The answer must still be valid. */
int roll_find_exited(const struct client *client, const struct roll *roll);

/* Records that the program knows of the end of |tid|, or of all tasks of the host |tid|. */
void roll_tell(struct client *client, int tid);
/* The next notice about |tid| answers a cancellation, and tells nothing. */
void roll_expect_cancelled(struct client *client, int tid);
/* |tid| may go to a new task, of which nothing has been told. */
void roll_retire(struct client *client, int tid);

/* ---- the other members ---- */

/* Records that this task sends parts to |root| in the group |name|. Returns 0 or PvmNoMem. */
int roll_give(struct client *client, const char *name, int root);
/* Records the |size| that the program has been told of its group; 0 if no seat was free. Returns 0
 * or PvmNoMem. */
int roll_note_size(struct client *client, const char *name, int size);
int roll_noted_size(const struct client *client, const char *name);
/* Requests to leave |name|, and tells the roots how much they have to wait for. Returns as
 * client_request(). */
int roll_leave(struct client *client, const char *name);
/* The same for all groups in which it gave, without answers. Call it before TM_EXIT. */
void roll_leave_all(struct client *client);

/* ---- inside the client ---- */

struct msg;

/* A part of struct client. */
struct roll_memory {
    struct map told[2]; /* by tid; when the first is full, it replaces the second */
    struct list givings;
};

/* Looks at a delivered message of the daemon, which may be a notice for the program. */
void roll_notice(struct client *client, const struct msg *msg);
void roll_clear(struct client *client);

#endif
