/* SPDX-License-Identifier: BSD-3-Clause */
/* A window, as one rank knows it.
 *
 * Each rank has a *part*. A part is *near* if it is in this process's memory: its own, and in an
 * allocated or shared window those of the same computer. This process works on near parts itself,
 * and asks the service threads of the others' owners. */
#ifndef WINDOW_WIN_H
#define WINDOW_WIN_H

#include "base/map.h"
#include "runtime/attributes.h"
#include "runtime/comm.h"
#include "runtime/message.h"
#include "window/attached.h"
#include "window/control.h"
#include "window/mapping.h"

/* How this rank has locked a part. HOLD_UNCHECKED is a lock with MPI_MODE_NOCHECK. */
enum hold { HOLD_NONE, HOLD_UNCHECKED, HOLD_SHARED, HOLD_EXCLUSIVE };

struct part {
    size_t bytes;
    int unit;                /* of displacements */
    char *base;              /* if it is near */
    struct control *control; /* NULL unless it is near */

    enum hold hold;
    bool is_started, is_posted; /* its owner is in the group of MPI_Win_start(), MPI_Win_post() */
    struct transfer post, complete; /* receive the owner's word of these two calls */

    /* For window/origin.c. */
    struct list awaited; /* the replies that are to come, in their order */
    uint64_t asked, answered;
    bool is_unconfirmed; /* no reply will show that the last request has been served */
    bool flushes_each;   /* the last flush has followed a single request */
    size_t unflushed;    /* the requests since then */
    size_t ahead_bytes;  /* the weight of the requests since the last wait for all */
};

struct win {
    struct object object;
    struct errhandler *errhandler;
    struct attributes *attributes;
    struct value predefined[5]; /* base, size, unit of displacements, flavor and model */
    char name[MPI_MAX_OBJECT_NAME];
    struct info *hints; /* that the program has set, or NULL */

    struct comm *comm; /* a private one, whose context names the window in requests */
    int flavor;
    bool has_loose_parts; /* by the hint alloc_shared_noncontig, so an empty one has no address */
    struct part *parts;   /* by rank */
    struct mapping mapping;
    struct attached attached;
    bool is_served;     /* it holds the service thread */
    struct list queued; /* the locks for which other ranks wait at that thread */

    /* The epochs. */
    bool is_fenced, is_started, is_posted, is_locked_all;
    int lock_count;
    bool may_be_restored; /* see calls/commits.h */
    int missed_rank;      /* that has not attached the memory of an access, or -1 */
};

/* All windows of this process by their contexts. Reading needs one of two locks: the library's, or
 * the one below. Changing needs both. The same holds for the member |attached|. */
extern struct map wins;
void wins_lock(void);
void wins_unlock(void);

/* Takes over |comm|. The caller fills the parts. */
struct win *win_new(struct comm *comm, int flavor);
/* Drops a reference, which object_hold() takes. */
void win_release(struct win *win);

static inline int win_size(const struct win *win)
{
    return win->comm->group->size;
}

static inline struct part *win_own_part(const struct win *win)
{
    return &win->parts[win->comm->group->rank];
}

#endif
