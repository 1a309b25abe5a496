/* SPDX-License-Identifier: BSD-3-Clause */
/* The virtual topology of a communicator. It never changes, so duplicates share it. */
#ifndef RUNTIME_TOPOLOGY_H
#define RUNTIME_TOPOLOGY_H

#include <stdbool.h>

struct neighbours {
    int count;
    int *ranks;   /* on a grid's edge, MPI_PROC_NULL */
    int *weights; /* or NULL */
};

struct topology {
    int references;
    int kind; /* MPI_CART, MPI_GRAPH or MPI_DIST_GRAPH */
    struct neighbours sources, destinations;
    bool is_weighted;
    /* A grid. */
    int dimensions;
    int *lengths, *periods;
    /* A graph, as MPI_Graph_create() describes it. */
    int *ends, *edges;
};

struct topology *topology_new(int kind);
/* |topology| may be NULL in both. */
struct topology *topology_hold(struct topology *topology);
void topology_release(struct topology *topology);

#endif
