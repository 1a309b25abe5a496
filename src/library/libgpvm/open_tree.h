/* SPDX-License-Identifier: BSD-3-Clause */
/* pvm_reduce() in an open group under PVM_REDUCE=tree: the order of a frozen group, in which the
 * member with the lowest tid *collects* the parts of each host but the root's.
 *
 * The members' lists may differ, and only the root's counts. So each member still sends the root
 * one message, and the roll call stays as it is. A member that gives its part to a collector sends
 * the root only the label of that part, with a *ticket* that is new in each call. The collector's
 * label has the sum of the tickets that it has taken. If these do not tally, the root fails.
 *
 * A collector that has gone has no successor, who would wait for parts that went to the old one.
 * Until its seat is taken again, the members of that host give their parts to the root. */
#ifndef LIBGPVM_OPEN_TREE_H
#define LIBGPVM_OPEN_TREE_H

#include "libgpvm/participants.h"

/* One member's call. */
struct reduction {
    const struct transfer *transfer;
    const struct participants *participants;
    const char *name;
    operator_f function;
    void *data;
};

/* For an open group without pvm_fixorder(), after the roll call. False if this member acts as
 * without the tree. */
bool open_tree_concerns(const struct participants *participants);
/* Returns 0 or an error, and changes only the data of a root that succeeds. If the transfer has a
 * failure already, it only passes that on. */
int open_tree_reduce(const struct reduction *reduction);
/* Counts what the tree would have saved the root with parts of |bytes|, and tells the user once. */
void open_tree_advise(const struct participants *participants, size_t bytes);

#endif
