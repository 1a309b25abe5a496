/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What libgpvm3 needs of libpvm3 beside the public calls: exported, and declared nowhere else.
 * Names of groups may be NULL. Results are as those of the public calls; an error is kept for
 * pvm_errno and not printed: the original prints none of these.
 */
#ifndef LIBPVM_GROUP_H
#define LIBPVM_GROUP_H

#include <stddef.h>

enum pvmi_group_call { PVMI_BARRIER, PVMI_FREEZE };

struct pvmi_group {
    int id;            /* no other group of the machine ever had it */
    int is_frozen;
    const int *tids;   /* by instance; 0 = nobody */
    int count;         /* of them */
    int self;          /* the caller's tid */
    /* Of pvmi_groups() alone: */
    const char *name;
    int barrier_count; /* callers that the barrier takes; -1 = nobody has called */
    const int *waiting; /* those who have */
    int waiting_count;
};

/* The instance, or an error. */
int pvmi_group_join(const char *name);
int pvmi_group_leave(const char *name);
/* Waits until |count| members have called, -1 = all: 0, or of a freeze the size. */
int pvmi_group_gate(const char *name, enum pvmi_group_call call, int count);
/* Who is in |name|: 0 or an error. Valid until the same thread's next call. */
int pvmi_group_members(const char *name, struct pvmi_group *group);
/* All groups, as above: how many, or an error. */
int pvmi_groups(struct pvmi_group **groups);

/* What members say to each other in collective calls is in this context. */
enum { PVMI_CONTEXT = 0x7fffc };
/* For members that share memory: as pvm_send() of a message packed raw, in that context, and
 * without a buffer. 1; 0 = memory is not shared, nothing was sent; or an error, reported. */
int pvmi_group_give(int tid, int tag, const void *bytes, size_t length);
/* Waits as pvm_recv() does. The length of what is in |bytes|; 0 = what came is longer than |room|
 * or packed otherwise, and still to be received; or an error, reported. */
int pvmi_group_take(int tid, int tag, void *bytes, size_t room);

/* An error found by the caller is kept. Returns it. */
int pvmi_group_error(int status);

#endif
