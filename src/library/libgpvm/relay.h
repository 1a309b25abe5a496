/* SPDX-License-Identifier: BSD-3-Clause */
/* Passes long parts of a frozen group's reduction between the leaders of its hosts.
 *
 * In the tree of every release a leader takes the parts of up to 16 others over its one link. In a
 * *relay* it forms a binomial tree with these, so that it takes at most 5. Leaders then wait that
 * would only have given, so the relay is on only if all members have begun the same call. If it is
 * off, the parent combines the parts in the same order itself. The result has the same bits.
 * Its gain is in docs/dev/datapath.md. */
#ifndef LIBGPVM_RELAY_H
#define LIBGPVM_RELAY_H

#include "libgpvm/participants.h"
#include "libgpvm/planned.h"

/* A leader, and then its children in the tree of width TREE_FAN. */
struct family {
    int tids[1 + TREE_FAN];
    int count;
};

struct relay {
    struct family own, parents; /* the second is empty in the root */
    int position;               /* among |parents| */
    bool is_on;
};

/* Finds the families of leader number |own|. */
void relay_init(struct relay *relay, const int *leaders, int count, int own);
/* Adds the parts of other hosts to |sum| and passes that on. It deals with all partners even if
 * |status| is an error, and returns the first error. */
int relay_run(const struct relay *relay, const struct transfer *transfer, operator_f operator,
              void * sum, int status);

#endif
