/* SPDX-License-Identifier: BSD-3-Clause */
/* An empty block of a call with several types needs no valid one. */
#include "calls/blocks.h"

#include "calls/arguments.h"

int check_blocks(const struct blocks *blocks, int count)
{
    if (count == 0)
        return MPI_SUCCESS;
    if (!blocks->is_uneven)
        return check_items(blocks->items, blocks->count, blocks->type);
    if (!blocks->counts.values || !blocks->offsets.values)
        return FAIL(MPI_ERR_ARG, "the array of counts or of displacements is NULL");
    for (int i = 0; i < count; i++) {
        /* NOLINTNEXTLINE(*FixedAddressDereference): |blocks| is never MPI_IN_PLACE */
        const MPI_Count length = counts_at(blocks->counts, i);
        if (blocks->types && length == 0)
            continue;
        /* With a displacement, even MPI_BOTTOM is a place. */
        const void *items = blocks->items ? (const void *)blocks->items : blocks;
        TRY(check_items(items, length, blocks->types ? blocks->types[i] : blocks->type));
    }
    return MPI_SUCCESS;
}

int check_root(int root, const struct comm *comm)
{
    if (comm_is_inter(comm) && (root == MPI_ROOT || root == MPI_PROC_NULL))
        return MPI_SUCCESS;
    if (root < 0 || root >= comm->peers->size)
        return FAIL(MPI_ERR_ROOT, "the root %d is none of the %d ranks", root, comm->peers->size);
    return MPI_SUCCESS;
}
