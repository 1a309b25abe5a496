/* SPDX-License-Identifier: BSD-3-Clause */
/* Allocates and frees topologies. */
#include "runtime/topology.h"

#include "base/mem.h"
#include "runtime/world.h"

struct topology *topology_new(int kind)
{
    struct topology *topology = world_alloc(sizeof(*topology));
    *topology = (struct topology){.references = 1, .kind = kind};
    return topology;
}

struct topology *topology_hold(struct topology *topology)
{
    if (topology)
        topology->references++;
    return topology;
}

void topology_release(struct topology *topology)
{
    if (!topology || --topology->references > 0)
        return;
    mem_free(topology->sources.ranks);
    mem_free(topology->sources.weights);
    mem_free(topology->destinations.ranks);
    mem_free(topology->destinations.weights);
    mem_free(topology->lengths);
    mem_free(topology->periods);
    mem_free(topology->ends);
    mem_free(topology->edges);
    mem_free(topology);
}
