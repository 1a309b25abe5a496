/* SPDX-License-Identifier: BSD-3-Clause */
/* The contexts of the MPI library's packets, and how a rank tells `pvm why` what it waits for. */
#ifndef WIRE_PACKET_H
#define WIRE_PACKET_H

#include <stdint.h>

/* One context for each channel. They are system contexts, which no daemon allocates. */
enum { PACKET_CONTEXT_FIRST = 0x7fff6, PACKET_CHANNELS = 3 };

/* A waiting rank reports the other rank's tid and the MPI tag, like any receive. In place of a
 * context it reports these fields in one word, whose highest bit no context has. */
struct packet_wait {
    uint32_t call;       /* an index of packet_call_name() */
    uint32_t rank, peer; /* PACKET_RANK_UNKNOWN if there is none, or it does not fit */
};

enum { PACKET_RANK_BITS = 12, PACKET_RANK_UNKNOWN = (1 << PACKET_RANK_BITS) - 1 };
#define PACKET_WAIT_FLAG 0x80000000u

static inline uint32_t packet_rank_field(int rank)
{
    return rank >= 0 && rank < PACKET_RANK_UNKNOWN ? (uint32_t)rank : PACKET_RANK_UNKNOWN;
}

static inline uint32_t packet_wait_encode(struct packet_wait wait)
{
    return PACKET_WAIT_FLAG | (wait.call << PACKET_RANK_BITS | wait.rank) << PACKET_RANK_BITS |
           wait.peer;
}

static inline struct packet_wait packet_wait_decode(uint32_t word)
{
    return (struct packet_wait){.call = (word & ~PACKET_WAIT_FLAG) >> 2 * PACKET_RANK_BITS,
                                .rank = word >> PACKET_RANK_BITS & PACKET_RANK_UNKNOWN,
                                .peer = word & PACKET_RANK_UNKNOWN};
}

/* Returns the name at |index|, or NULL past the end. The list is part of the protocol, so it only
 * grows. Its first entry stands for all calls that are not listed. */
static inline const char *packet_call_name(uint32_t index)
{
    static const char *const names[] = {"an MPI call",
                                        "MPI_Recv",
                                        "MPI_Wait",
                                        "MPI_Waitall",
                                        "MPI_Allreduce",
                                        "MPI_Barrier",
                                        "MPI_Bcast",
                                        "MPI_Send",
                                        "MPI_Sendrecv",
                                        "MPI_Ssend",
                                        "MPI_Waitany",
                                        "MPI_Waitsome",
                                        "MPI_Probe",
                                        "MPI_Mprobe",
                                        "MPI_Mrecv",
                                        "MPI_Reduce",
                                        "MPI_Gather",
                                        "MPI_Gatherv",
                                        "MPI_Scatter",
                                        "MPI_Scatterv",
                                        "MPI_Allgather",
                                        "MPI_Allgatherv",
                                        "MPI_Alltoall",
                                        "MPI_Alltoallv",
                                        "MPI_Alltoallw",
                                        "MPI_Scan",
                                        "MPI_Exscan",
                                        "MPI_Finalize",
                                        "MPI_Comm_dup",
                                        "MPI_Comm_split",
                                        "MPI_Comm_create",
                                        "MPI_Cart_create",
                                        "MPI_Reduce_scatter",
                                        "MPI_Reduce_scatter_block",
                                        "MPI_Rsend",
                                        "MPI_Sendrecv_replace",
                                        "MPI_Buffer_detach",
                                        "MPI_Comm_split_type",
                                        "MPI_Comm_create_group",
                                        "MPI_Intercomm_create",
                                        "MPI_Intercomm_merge",
                                        "MPI_Neighbor_allgather",
                                        "MPI_Neighbor_alltoall",
                                        "MPI_Neighbor_alltoallv",
                                        "MPI_File_open",
                                        "MPI_File_close",
                                        "MPI_Init",
                                        "MPI_Comm_spawn",
                                        "MPI_Comm_spawn_multiple",
                                        "MPI_Comm_accept",
                                        "MPI_Comm_connect",
                                        "MPI_Comm_disconnect"};
    return index < sizeof(names) / sizeof(*names) ? names[index] : 0;
}

#endif
