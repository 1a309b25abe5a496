/* SPDX-License-Identifier: BSD-3-Clause */
/* The views that this task holds (libpvm/private.h): at most one of each group, until it leaves.
 * Each group that it has joined has a record. */
#ifndef CLIENT_VIEW_H
#define CLIENT_VIEW_H

#include "base/list.h"
#include "client/client.h"

struct held_view {
    struct list link; /* in client->views */
    char *name;
    uint64_t number;             /* 0 = none */
    struct wire_group_info info; /* its members */
    uint64_t checked;            /* for the shell; 0 in a new view */
};

/* The record of the group |name|, or NULL. */
struct held_view *held_view_find(const struct client *client, const char *name);
/* The same, but it makes an empty one if needed. NULL without memory. */
struct held_view *held_view_make(struct client *client, const char *name);
/* Replaces the view. Returns 0, or PvmNoMem and leaves none. */
int held_view_set(struct held_view *view, const struct wire_tm_viewed *viewed);
void held_view_clear(struct held_view *view);
/* Drops the record of |name|; NULL = all groups. */
void held_view_drop(struct client *client, const char *name);

/* As pvmi_group_spelt(). */
size_t held_view_spelt(const struct client *client, const char *text, size_t size);
/* Frees the queued messages of rootless operations in groups of which this task holds no view.
 * Most are the last parts of members that left at the same time as this task. */
void held_view_sweep(struct client *client);

/* The members in |viewed|, which it points into. */
static inline struct wire_group_info viewed_members(const char *name,
                                                    const struct wire_tm_viewed *viewed)
{
    return (struct wire_group_info){
        .id = viewed->group, .name = name, .state = viewed->state, .tids = viewed->tids};
}

#endif
