/* SPDX-License-Identifier: BSD-3-Clause */
/* Graph topologies, global and distributed. Ranks are never reordered. */
#include "base/mem.h"
#include "calls/api.h"
#include "calls/arguments.h"
#include "runtime/topology.h"
#include "runtime/world.h"

int api_topo_test(struct comm *comm, int *kind)
{
    *kind = comm->topology ? comm->topology->kind : MPI_UNDEFINED;
    return MPI_SUCCESS;
}

static int check_graph(const struct comm *comm, int kind)
{
    if (!comm->topology || comm->topology->kind != kind)
        return FAIL(MPI_ERR_TOPOLOGY, "the communicator has no %s topology",
                    kind == MPI_GRAPH ? "graph" : "distributed graph");
    return MPI_SUCCESS;
}

static int check_ranks(const int *ranks, int count, int size)
{
    TRY(check_array(ranks, count, "neighbours"));
    for (int i = 0; i < count; i++)
        TRY(check_rank(ranks[i], size));
    return MPI_SUCCESS;
}

/* Copies as many of the |count| numbers as the program has |room| for. */
static int give_ints(int *to, int room, const int *from, int count)
{
    TRY(check_array(to, MIN_OF(room, count), "results"));
    for (int i = 0; i < room && i < count; i++)
        to[i] = from[i];
    return MPI_SUCCESS;
}

static struct neighbours neighbours_of(int count, const int *ranks, const int *weights)
{
    return (struct neighbours){count, world_copy_ints(ranks, count),
                               weights ? world_copy_ints(weights, count) : NULL};
}

/* ---- graphs that each rank knows as a whole ---- */

/* The index of the first edge of |rank|. */
static int first_edge(const int *ends, int rank)
{
    return rank > 0 ? ends[rank - 1] : 0;
}

int api_graph_map(struct comm *comm, int nodes, const int ends[], const int edges[], int *rank)
{
    TRY(check_intracomm(comm));
    TRY(check_array(ends, nodes, "nodes"));
    if (nodes > comm->group->size)
        return FAIL(MPI_ERR_ARG, "the graph has %d nodes, but there are only %d ranks", nodes,
                    comm->group->size);
    for (int node = 0; node < nodes; node++) {
        if (ends[node] < first_edge(ends, node))
            return FAIL(MPI_ERR_ARG, "node %d has a negative number of neighbours", node);
    }
    TRY(check_ranks(edges, first_edge(ends, nodes), nodes));
    *rank = comm->group->rank < nodes ? comm->group->rank : MPI_UNDEFINED;
    return MPI_SUCCESS;
}

int api_graph_create(struct comm *parent, int nodes, const int ends[], const int edges[],
                     int reorders, struct comm **result)
{
    int rank;
    TRY(api_graph_map(parent, nodes, ends, edges, &rank));
    TRY(api_comm_split(parent, rank == MPI_UNDEFINED ? MPI_UNDEFINED : 0, rank, result));
    if (rank == MPI_UNDEFINED)
        return MPI_SUCCESS;
    struct topology *graph = (*result)->topology = topology_new(MPI_GRAPH);
    const int first = first_edge(ends, rank);
    graph->ends = world_copy_ints(ends, nodes);
    graph->edges = world_copy_ints(edges, first_edge(ends, nodes));
    graph->sources = neighbours_of(ends[rank] - first, graph->edges + first, NULL);
    graph->destinations = neighbours_of(ends[rank] - first, graph->edges + first, NULL);
    return MPI_SUCCESS;
}

int api_graphdims_get(struct comm *comm, int *nodes, int *edges)
{
    TRY(check_graph(comm, MPI_GRAPH));
    *nodes = comm->group->size;
    *edges = first_edge(comm->topology->ends, *nodes);
    return MPI_SUCCESS;
}

int api_graph_get(struct comm *comm, int node_room, int edge_room, int ends[], int edges[])
{
    int node_count, edge_count;
    TRY(api_graphdims_get(comm, &node_count, &edge_count));
    TRY(give_ints(ends, node_room, comm->topology->ends, node_count));
    return give_ints(edges, edge_room, comm->topology->edges, edge_count);
}

int api_graph_neighbors_count(struct comm *comm, int rank, int *count)
{
    TRY(check_graph(comm, MPI_GRAPH));
    TRY(check_rank(rank, comm->group->size));
    *count = comm->topology->ends[rank] - first_edge(comm->topology->ends, rank);
    return MPI_SUCCESS;
}

int api_graph_neighbors(struct comm *comm, int rank, int room, int ranks[])
{
    int count;
    TRY(api_graph_neighbors_count(comm, rank, &count));
    const struct topology *graph = comm->topology;
    return give_ints(ranks, room, graph->edges + first_edge(graph->ends, rank), count);
}

/* ---- distributed graphs ---- */

static bool are_weights(const int *weights)
{
    return weights && weights != MPI_UNWEIGHTED && weights != MPI_WEIGHTS_EMPTY;
}

static int check_weights(const int *weights, int count)
{
    if (count > 0 && weights != MPI_UNWEIGHTED && !are_weights(weights))
        return FAIL(MPI_ERR_ARG, "the edges have no weights; pass MPI_UNWEIGHTED");
    return MPI_SUCCESS;
}

static int create_distributed(struct comm *parent, struct topology *graph, struct comm **result)
{
    const int error = api_comm_split(parent, 0, 0, result);
    if (error == MPI_SUCCESS)
        (*result)->topology = graph;
    else
        topology_release(graph);
    return error;
}

int api_dist_graph_create_adjacent(struct comm *parent, int in_count, const int sources[],
                                   const int *in_weights, int out_count, const int destinations[],
                                   const int *out_weights, struct info *info, int reorders,
                                   struct comm **result)
{
    TRY(check_intracomm(parent));
    TRY(check_ranks(sources, in_count, parent->group->size));
    TRY(check_ranks(destinations, out_count, parent->group->size));
    TRY(check_weights(in_weights, in_count));
    TRY(check_weights(out_weights, out_count));
    struct topology *graph = topology_new(MPI_DIST_GRAPH);
    graph->is_weighted = in_weights != MPI_UNWEIGHTED && out_weights != MPI_UNWEIGHTED;
    graph->sources = neighbours_of(in_count, sources, are_weights(in_weights) ? in_weights : NULL);
    graph->destinations = neighbours_of(out_count, destinations,
                                        are_weights(out_weights) ? out_weights : NULL);
    return create_distributed(parent, graph, result);
}

/* An edge, as one of its two ends sees it. */
struct edge_end {
    int rank;  /* of this end */
    int other; /* of the other end */
    int weight;
    int is_source;
};

enum { END_INTS = sizeof(struct edge_end) / sizeof(int) };

/* Ends of edges, with those for or from each rank side by side. Counts and offsets are in ints. */
struct mail {
    struct edge_end *ends;
    int *counts, *offsets;
    int total;
};

/* Allocates the ends for the counts. */
static void make_room(struct mail *mail, int size)
{
    mail->offsets = world_calloc((size_t)size, sizeof(int));
    for (int rank = 0; rank < size; rank++) {
        mail->offsets[rank] = mail->total * END_INTS;
        mail->total += mail->counts[rank] / END_INTS;
    }
    mail->ends = world_calloc((size_t)mail->total, sizeof(*mail->ends));
}

static void free_mail(struct mail *mail)
{
    mem_free(mail->ends);
    mem_free(mail->counts);
    mem_free(mail->offsets);
}

static struct mail sort_by_rank(const struct edge_end *ends, int count, int size)
{
    struct mail mail = {.counts = world_calloc((size_t)size, sizeof(int))};
    for (int i = 0; i < count; i++)
        mail.counts[ends[i].rank] += END_INTS;
    make_room(&mail, size);
    int *next = world_copy_ints(mail.offsets, size);
    for (int i = 0; i < count; i++) {
        mail.ends[next[ends[i].rank] / END_INTS] = ends[i];
        next[ends[i].rank] += END_INTS;
    }
    mem_free(next);
    return mail;
}

/* Sends each end to its rank, and adds those that arrive to |graph|. */
static int deliver_ends(struct comm *comm, const struct edge_end *ends, int count,
                        struct topology *graph)
{
    const int size = comm->group->size;
    struct datatype *type = datatype_int();
    struct mail out = sort_by_rank(ends, count, size);
    struct mail in = {.counts = world_calloc((size_t)size, sizeof(int))};
    int error = api_alltoall(out.counts, 1, type, in.counts, 1, type, comm);
    make_room(&in, size);
    if (error == MPI_SUCCESS)
        error = api_alltoallv(out.ends, counts_of_ints(out.counts), counts_of_ints(out.offsets),
                              type, in.ends, counts_of_ints(in.counts), counts_of_ints(in.offsets),
                              type, comm);
    struct neighbours *sides[] = {&graph->sources, &graph->destinations};
    for (size_t i = 0; i < ARRAY_LEN(sides); i++) {
        sides[i]->ranks = world_calloc((size_t)in.total, sizeof(int));
        sides[i]->weights = graph->is_weighted ? world_calloc((size_t)in.total, sizeof(int)) : NULL;
    }
    for (int i = 0; i < in.total; i++) {
        struct neighbours *side = in.ends[i].is_source ? &graph->destinations : &graph->sources;
        if (side->weights)
            side->weights[side->count] = in.ends[i].weight;
        side->ranks[side->count++] = in.ends[i].other;
    }
    free_mail(&out);
    free_mail(&in);
    return error;
}

int api_dist_graph_create(struct comm *parent, int count, const int sources[], const int degrees[],
                          const int destinations[], const int *weights, struct info *info,
                          int reorders, struct comm **result)
{
    int edges = 0;
    TRY(check_intracomm(parent));
    TRY(check_ranks(sources, count, parent->group->size));
    TRY(check_array(degrees, count, "degrees"));
    for (int i = 0; i < count; i++) {
        TRY(check_array(destinations, degrees[i], "neighbours"));
        edges += degrees[i];
    }
    TRY(check_ranks(destinations, edges, parent->group->size));
    TRY(check_weights(weights, edges));
    struct edge_end *ends = world_calloc(2 * (size_t)edges, sizeof(*ends)), *end = ends;
    for (int i = 0, edge = 0; i < count; i++) {
        for (const int last = edge + degrees[i]; edge < last; edge++) {
            const int weight = are_weights(weights) ? weights[edge] : 0;
            *end++ = (struct edge_end){sources[i], destinations[edge], weight, 1};
            *end++ = (struct edge_end){destinations[edge], sources[i], weight, 0};
        }
    }
    struct topology *graph = topology_new(MPI_DIST_GRAPH);
    graph->is_weighted = weights != MPI_UNWEIGHTED;
    const int error = deliver_ends(parent, ends, 2 * edges, graph);
    mem_free(ends);
    if (error == MPI_SUCCESS)
        return create_distributed(parent, graph, result);
    topology_release(graph);
    return error;
}

int api_dist_graph_neighbors_count(struct comm *comm, int *in_count, int *out_count,
                                   int *is_weighted)
{
    TRY(check_graph(comm, MPI_DIST_GRAPH));
    *in_count = comm->topology->sources.count;
    *out_count = comm->topology->destinations.count;
    *is_weighted = comm->topology->is_weighted;
    return MPI_SUCCESS;
}

static int give_neighbours(const struct neighbours *side, int room, int *ranks, int *weights)
{
    TRY(give_ints(ranks, room, side->ranks, side->count));
    if (side->weights && are_weights(weights))
        TRY(give_ints(weights, room, side->weights, side->count));
    return MPI_SUCCESS;
}

int api_dist_graph_neighbors(struct comm *comm, int in_room, int sources[], int *in_weights,
                             int out_room, int destinations[], int *out_weights)
{
    TRY(check_graph(comm, MPI_DIST_GRAPH));
    TRY(give_neighbours(&comm->topology->sources, in_room, sources, in_weights));
    return give_neighbours(&comm->topology->destinations, out_room, destinations, out_weights);
}
