/* SPDX-License-Identifier: BSD-3-Clause */
/* Puts, gets, accumulating calls and atomics, and their forms with a request. */
#include "calls/api.h"

#include "calls/arguments.h"
#include "calls/commits.h"
#include "runtime/progress.h"
#include "window/origin.h"

#include <stdckdint.h>
#include <string.h>

enum { SWAPPED_BYTES_MAX = 16 };

struct target {
    int rank;
    MPI_Aint displacement;
    MPI_Count count;
    struct datatype *type;
};

static size_t bytes_of(MPI_Count count, const struct datatype *type)
{
    return (size_t)count * type->size;
}

static int check_fits(size_t bytes, const char *from, size_t room, const char *to)
{
    if (bytes > room)
        return FAIL(MPI_ERR_TRUNCATE, "the %s has %zu bytes, but the %s has room for %zu", from,
                    bytes, to, room);
    return MPI_SUCCESS;
}

/* ---- the target ---- */

static int check_target(const struct target *target, const struct win *win)
{
    TRY(check_items("", target->count, target->type));
    return target->rank == MPI_PROC_NULL ? MPI_SUCCESS : check_rank(target->rank, win_size(win));
}

static NOINLINE void await_post(struct part *part)
{
    progress_finish(&part->post);
}

/* Waits until the target has exposed its part, if that is necessary. */
static int enter_epoch(struct win *win, int rank)
{
    struct part *part = &win->parts[rank];
    if (part->is_started) {
        await_post(part);
        return MPI_SUCCESS;
    }
    if (part->hold == HOLD_NONE && !win->is_fenced)
        return FAIL(MPI_ERR_RMA_SYNC,
                    "no epoch is open for rank %d. Call MPI_Win_fence(), MPI_Win_start() or "
                    "MPI_Win_lock() first",
                    rank);
    if (win->may_be_restored)
        commits_refuse_early_access();
    return MPI_SUCCESS;
}

/* Sets |at| to the place of the target's items in its part. Only the owner of a dynamic window
 * knows its memory. */
static int locate(const struct target *target, const struct win *win, ptrdiff_t *at)
{
    const struct part *part = &win->parts[target->rank];
    const struct datatype *type = target->type;
    ptrdiff_t reach, first, lowest, end;
    *at = target->displacement;
    if (win->flavor == MPI_WIN_FLAVOR_DYNAMIC)
        return MPI_SUCCESS;
    if (target->displacement < 0)
        return FAIL(MPI_ERR_DISP, "the displacement %td is negative", target->displacement);
    if (ckd_mul(at, target->displacement, part->unit) ||
        ckd_mul(&reach, target->count - 1, type->extent) || ckd_add(&first, *at, type->true_lb) ||
        ckd_add(&lowest, first, MIN_OF(reach, 0)) || ckd_add(&end, first, MAX_OF(reach, 0)) ||
        ckd_add(&end, end, type->true_extent))
        return FAIL(MPI_ERR_RMA_RANGE, "the displacement %td is outside the window of rank %d",
                    target->displacement, target->rank);
    if (lowest < 0 || end > (ptrdiff_t)part->bytes)
        return FAIL(MPI_ERR_RMA_RANGE,
                    "the access covers the bytes %td to %td, but the window of rank %d has %zu",
                    lowest, end - 1, target->rank, part->bytes);
    return MPI_SUCCESS;
}

/* |request| is NULL for a call without one. */
static int carry_out(struct access *access, const struct target *target, struct win *win,
                     struct request **request)
{
    if (target->rank == MPI_PROC_NULL)
        access->bytes = 0;
    else
        TRY(enter_epoch(win, target->rank));
    if (access->bytes > 0)
        TRY(locate(target, win, &access->at));
    access->rank = target->rank;
    access->target_type = target->type;
    if (request) {
        *request = request_new(&(struct posting){.kind = REQUEST_ONE_SIDED});
        request_begin(*request);
    }
    origin_access(win, access, request ? *request : nullptr);
    return MPI_SUCCESS;
}

/* ---- puts and gets ---- */

int api_rput(const void *items, MPI_Count count, struct datatype *type, int rank,
             MPI_Aint displacement, MPI_Count target_count, struct datatype *target_type,
             struct win *win, struct request **request)
{
    const struct target target = {rank, displacement, target_count, target_type};
    TRY(check_items(items, count, type));
    TRY(check_target(&target, win));
    const size_t bytes = bytes_of(count, type);
    if (rank != MPI_PROC_NULL)
        TRY(check_fits(bytes, "origin", bytes_of(target_count, target_type), "target"));
    struct access access = {.verb = VERB_PUT,
                            .element = datatype_byte(),
                            .bytes = bytes,
                            .operands = items,
                            .operand_type = type,
                            .operand_bytes = bytes};
    return carry_out(&access, &target, win, request);
}

FLATTEN int api_put(const void *items, MPI_Count count, struct datatype *type, int rank,
                    MPI_Aint displacement, MPI_Count target_count, struct datatype *target_type,
                    struct win *win)
{
    return api_rput(items, count, type, rank, displacement, target_count, target_type, win,
                    nullptr);
}

int api_rget(void *items, MPI_Count count, struct datatype *type, int rank, MPI_Aint displacement,
             MPI_Count target_count, struct datatype *target_type, struct win *win,
             struct request **request)
{
    const struct target target = {rank, displacement, target_count, target_type};
    TRY(check_items(items, count, type));
    TRY(check_target(&target, win));
    const size_t bytes = bytes_of(target_count, target_type);
    if (rank != MPI_PROC_NULL)
        TRY(check_fits(bytes, "target", bytes_of(count, type), "origin"));
    struct access access = {.verb = VERB_GET,
                            .element = datatype_byte(),
                            .bytes = bytes,
                            .results = items,
                            .result_type = type};
    return carry_out(&access, &target, win, request);
}

FLATTEN int api_get(void *items, MPI_Count count, struct datatype *type, int rank,
                    MPI_Aint displacement, MPI_Count target_count, struct datatype *target_type,
                    struct win *win)
{
    return api_rget(items, count, type, rank, displacement, target_count, target_type, win,
                    nullptr);
}

/* ---- accumulating ---- */

static bool only_copies(const struct op *op)
{
    return op == &op_predefined[OP_REPLACE] || op == &op_predefined[OP_NO_OP];
}

/* MPI_LONG and MPI_INT64_T, for example, are the same numbers. */
static bool are_alike(const struct datatype *a, const struct datatype *b)
{
    return a && b && a->family == b->family && a->numbers == b->numbers && a->size == b->size;
}

static int check_op(const struct op *op, MPI_Count count, const struct datatype *type,
                    const struct datatype *target_type)
{
    if (op->invoke)
        return FAIL(MPI_ERR_OP, "a window accepts only the predefined operations");
    if (only_copies(op) || count == 0 || type->size == 0 || target_type->size == 0)
        return MPI_SUCCESS;
    if (!are_alike(type->alike, target_type->alike))
        return FAIL(MPI_ERR_TYPE, "origin and target must consist of the same predefined datatype");
    if (!op_accepts(op, target_type))
        return FAIL(MPI_ERR_OP, "the operation is not defined for this datatype");
    return MPI_SUCCESS;
}

/* Checks the arguments that all accumulating calls have, and describes them in |access|. */
static int prepare(struct access *access, const void *items, MPI_Count count, struct datatype *type,
                   const struct target *target, struct op *op, const struct win *win)
{
    TRY(check_target(target, win));
    *access = (struct access){.verb = VERB_ACCUMULATE,
                              .op = op,
                              .element = target->type->alike ? target->type->alike
                                                             : datatype_byte()};
    if (op == &op_predefined[OP_NO_OP])
        return MPI_SUCCESS;
    TRY(check_items(items, count, type));
    TRY(check_op(op, count, type, target->type));
    access->operands = items;
    access->operand_type = type;
    access->bytes = access->operand_bytes = bytes_of(count, type);
    if (target->rank == MPI_PROC_NULL)
        return MPI_SUCCESS;
    return check_fits(access->bytes, "origin", bytes_of(target->count, target->type), "target");
}

int api_raccumulate(const void *items, MPI_Count count, struct datatype *type, int rank,
                    MPI_Aint displacement, MPI_Count target_count, struct datatype *target_type,
                    struct op *op, struct win *win, struct request **request)
{
    const struct target target = {rank, displacement, target_count, target_type};
    struct access access;
    TRY(prepare(&access, items, count, type, &target, op, win));
    return carry_out(&access, &target, win, request);
}

FLATTEN int api_accumulate(const void *items, MPI_Count count, struct datatype *type, int rank,
                           MPI_Aint displacement, MPI_Count target_count,
                           struct datatype *target_type, struct op *op, struct win *win)
{
    return api_raccumulate(items, count, type, rank, displacement, target_count, target_type, op,
                           win, nullptr);
}

int api_rget_accumulate(const void *items, MPI_Count count, struct datatype *type, void *results,
                        MPI_Count result_count, struct datatype *result_type, int rank,
                        MPI_Aint displacement, MPI_Count target_count, struct datatype *target_type,
                        struct op *op, struct win *win, struct request **request)
{
    const struct target target = {rank, displacement, target_count, target_type};
    struct access access;
    TRY(prepare(&access, items, count, type, &target, op, win));
    TRY(check_items(results, result_count, result_type));
    access.bytes = bytes_of(target_count, target_type);
    access.results = results;
    access.result_type = result_type;
    if (rank != MPI_PROC_NULL)
        TRY(check_fits(access.bytes, "target", bytes_of(result_count, result_type), "result"));
    return carry_out(&access, &target, win, request);
}

int api_get_accumulate(const void *items, MPI_Count count, struct datatype *type, void *results,
                       MPI_Count result_count, struct datatype *result_type, int rank,
                       MPI_Aint displacement, MPI_Count target_count, struct datatype *target_type,
                       struct op *op, struct win *win)
{
    return api_rget_accumulate(items, count, type, results, result_count, result_type, rank,
                               displacement, target_count, target_type, op, win, nullptr);
}

FLATTEN int api_fetch_and_op(const void *item, void *result, struct datatype *type, int rank,
                             MPI_Aint displacement, struct op *op, struct win *win)
{
    return api_get_accumulate(item, 1, type, result, 1, type, rank, displacement, 1, type, op, win);
}

static bool is_swappable(const struct datatype *type)
{
#ifdef PVM_MPICH /* Open MPI compares the bits of a floating-point number. */
    if (type->family == FAMILY_REAL || type->family == FAMILY_EXTENDED)
        return false;
#endif
    return type->family != FAMILY_NONE && type->size <= SWAPPED_BYTES_MAX;
}

FLATTEN int api_compare_and_swap(const void *item, const void *compared, void *result,
                                 struct datatype *type, int rank, MPI_Aint displacement,
                                 struct win *win)
{
    const struct target target = {rank, displacement, 1, type};
    char operands[2 * SWAPPED_BYTES_MAX];
    TRY(check_target(&target, win));
    if (!is_swappable(type))
        return FAIL(MPI_ERR_TYPE, "it needs a predefined datatype of integers or truth values");
    if (rank == MPI_PROC_NULL)
        return MPI_SUCCESS;
    TRY(check_items(item, 1, type));
    TRY(check_items(compared, 1, type));
    TRY(check_items(result, 1, type));
    memcpy(operands, item, type->size);
    memcpy(operands + type->size, compared, type->size);
    struct access access = {.verb = VERB_SWAP,
                            .element = type,
                            .bytes = type->size,
                            .operands = operands,
                            .operand_type = type,
                            .operand_bytes = 2 * type->size,
                            .results = result,
                            .result_type = type};
    return carry_out(&access, &target, win, nullptr);
}
