/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds the members that take part in a reduce, gather or scatter, and explains why one fails. In
 * an open group two members may have different lists of the members. So the list of the call's root
 * counts, and a roll call (client/roll.h) tells the root which former members take part. */
#ifndef LIBGPVM_PARTICIPANTS_H
#define LIBGPVM_PARTICIPANTS_H

#include "libgpvm/part.h"
#include "libpvm/private.h"

enum { CHILDREN_MAX = 32 };

/* This task's place in the last group that the thread used. Finding it takes a walk over all
 * members, so without this cache n members would take n * n steps for each operation. */
struct place {
    int version; /* of the members */
    bool is_member;
    bool is_ordered;     /* by pvm_fixorder() */
    bool has_sites;      /* more than one */
    bool may_be_crowded; /* all members share a site, which may have fewer processors */
    bool has_dealt;      /* participants_will_deal() is done */
    int size;            /* PvmNoInst if the instances have a gap */
    int plain_root;      /* the tid of a root for which this view needs no roll call, or 0 */
    int tree_root;       /* the tid for which the rest is valid, or 0 */
    int parent;
    int child_count;
    int children[CHILDREN_MAX];
};

struct participants {
    struct pvmi_group group;
    struct place *place;    /* valid until the first message, whose handler may use another group */
    int root;               /* tid */
    struct roll_call *call; /* or NULL */
};

/* The outcome of a roll call, which replaces the list of the members for one operation. */
struct roll_call {
    struct pvmi_roll roll;
    struct place place;
    int former; /* the tid of a former member that takes part, or 0 */
};

/* Drops the cached place. */
void participants_forget(void);
/* False if a call must be refused for these arguments. */
bool participants_can_pass(int count, int type);
/* Finds the members and the |root|, with the checks of the original. Returns 0 or an error. */
int participants_open(struct participants *participants, const char *name, int root);
/* Returns an error, or 0. If it has set |participants->call|, participants_close() must follow. */
int participants_call_roll(struct participants *participants, struct roll_call *call,
                           const char *name, enum pvmi_role role, int tag);
/* Prepares the first operation of a view with this root. Returns as participants_call_roll(). */
int participants_prepare(struct participants *participants, struct roll_call *call,
                         const char *name, enum pvmi_role role, int tag);
/* Follows PvmNoInst of participants_open() in a scatter, whose root may have dealt and gone.
 * Returns 0 if it has, or an error. The members are not valid afterwards. */
int participants_find_dealer(struct participants *participants, const char *name, int root,
                             int tag);
/* Lets the members of this root's scatter find their parts after it has gone. */
int participants_will_deal(const struct participants *participants, const char *name);
/* True if others may wait for a call that has failed with |status| before its first message. */
bool participants_may_wait(int status);
/* The error with which an operation begins. */
struct failure participants_failure(const struct participants *participants);
/* Returns the result of an operation that has ended with |status|. */
int participants_close(const struct participants *participants, int status);

/* Explains |status| by the member |tid|, which may be unknown, and what happened. */
void explain_member(int status, int tid, const char *name, const char *what, const char *remedy);
/* Explains the error |status| of an operation with |tag|, if |failure| is its cause. */
void explain_failure(const struct participants *participants, const char *name, int tag,
                     const struct failure *failure, int status);
/* Explains the error of a gather or scatter by the free |instance|. */
void explain_gap(const struct participants *participants, const char *name, int instance);

#endif
