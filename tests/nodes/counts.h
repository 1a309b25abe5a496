/* SPDX-License-Identifier: BSD-3-Clause */
/* The fabric counters that the library of tests/nodes exports for tests. */
#ifndef TESTS_NODES_COUNTS_H
#define TESTS_NODES_COUNTS_H

struct nodes_counts {
    long sends;   /* datagrams: heads, fragments and words */
    long forced;  /* messages that had to wait for earlier ones */
    long refused; /* sends for which the network had no handle */
    long taken;   /* messages of others */
    long placed;  /* of these, landed in memory of the program */
    long routes;  /* tasks that are sent to this way */
};

/* Of this task since ever; moves nothing. */
void nodes_counts(struct nodes_counts *counts);

#endif
