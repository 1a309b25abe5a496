/* SPDX-License-Identifier: BSD-3-Clause */
/* Opens and closes the epochs of windows. Of the assertions, only MPI_MODE_NOSUCCEED and the
 * MPI_MODE_NOCHECK of a lock have an effect. */
#include "calls/api.h"

#include "base/each.h"
#include "calls/arguments.h"
#include "runtime/progress.h"
#include "window/origin.h"

enum { TAG_POST, TAG_COMPLETE }; /* of the empty messages on the window's communicator */
enum { CALLS_PER_POLL = 16 };
enum {
    ASSERTIONS = MPI_MODE_NOCHECK | MPI_MODE_NOPRECEDE | MPI_MODE_NOPUT | MPI_MODE_NOSTORE |
                 MPI_MODE_NOSUCCEED
};

static int check_assertions(int assertions)
{
    if (assertions & ~ASSERTIONS)
        return FAIL(MPI_ERR_ASSERT, "%d is not a set of assertions", assertions);
    return MPI_SUCCESS;
}

static int check_not_started(const struct win *win)
{
    if (win->is_started)
        return FAIL(MPI_ERR_RMA_SYNC, "MPI_Win_start() has not been ended by MPI_Win_complete()");
    return MPI_SUCCESS;
}

static int check_not_posted(const struct win *win)
{
    if (win->is_posted)
        return FAIL(MPI_ERR_RMA_SYNC, "MPI_Win_post() has not been ended by MPI_Win_wait()");
    return MPI_SUCCESS;
}

static int check_no_access_epoch(const struct win *win)
{
    if (win->lock_count > 0 || win->is_locked_all)
        return FAIL(MPI_ERR_RMA_SYNC, "this rank still has a lock on the window");
    return check_not_started(win);
}

static int take_miss(struct win *win)
{
    const int rank = win->missed_rank;
    win->missed_rank = -1;
    if (rank >= 0)
        return FAIL(MPI_ERR_RMA_RANGE, "an access has named memory that rank %d has not attached",
                    rank);
    return MPI_SUCCESS;
}

/* A program may poll near memory with these calls alone, which never wait. Its messages must still
 * move, and the rank that it waits for may need this processor. */
static NOINLINE void make_way(void)
{
    progress_poll();
    progress_relax();
}

static int end_call(struct win *win)
{
    static unsigned calls;
    atomic_thread_fence(memory_order_seq_cst);
    if (++calls % CALLS_PER_POLL == 0)
        make_way();
    return take_miss(win);
}

/* ---- fences ---- */

static int complete_together(struct win *win)
{
    origin_flush_all(win);
    TRY(api_barrier(win->comm));
    atomic_thread_fence(memory_order_seq_cst);
    return take_miss(win);
}

int api_win_fence(int assertions, struct win *win)
{
    TRY(check_assertions(assertions));
    TRY(check_no_access_epoch(win));
    TRY(check_not_posted(win));
    win->is_fenced = !(assertions & MPI_MODE_NOSUCCEED);
    return complete_together(win);
}

int api_win_free(struct win **win)
{
    TRY(check_no_access_epoch(*win));
    TRY(check_not_posted(*win));
    TRY(attributes_delete(&(*win)->object, &(*win)->attributes));
    TRY(complete_together(*win));
    win_release(*win);
    *win = nullptr;
    return MPI_SUCCESS;
}

/* ---- post, start, complete and wait ---- */

static int check_members(const struct win *win, const struct group *group)
{
    for (int i = 0; i < group->size; i++)
        if (group_rank_of(win->comm->group, group->members[i]) == MPI_UNDEFINED)
            return FAIL(MPI_ERR_GROUP, "member %d of the group has no part in the window", i);
    return MPI_SUCCESS;
}

static void expect_word(struct win *win, int rank, int tag, struct transfer *transfer)
{
    const struct posting posting = {REQUEST_RECEIVE, "", 0, datatype_byte(), rank, tag, win->comm};
    posting_start(&posting, transfer, nullptr);
}

static int send_word(struct win *win, int rank, int tag)
{
    return api_send("", 0, datatype_byte(), rank, tag, win->comm);
}

int api_win_post(struct group *group, int assertions, struct win *win)
{
    TRY(check_assertions(assertions));
    TRY(check_not_posted(win));
    TRY(check_members(win, group));
    win->is_posted = true;
    atomic_thread_fence(memory_order_seq_cst);
    for (int i = 0; i < group->size; i++) {
        const int rank = group_rank_of(win->comm->group, group->members[i]);
        win->parts[rank].is_posted = true;
        expect_word(win, rank, TAG_COMPLETE, &win->parts[rank].complete);
        TRY(send_word(win, rank, TAG_POST));
    }
    return MPI_SUCCESS;
}

/* The first access to each target waits for its post, so two ranks may both start first. */
int api_win_start(struct group *group, int assertions, struct win *win)
{
    TRY(check_assertions(assertions));
    TRY(check_no_access_epoch(win));
    TRY(check_members(win, group));
    win->is_started = true;
    for (int i = 0; i < group->size; i++) {
        const int rank = group_rank_of(win->comm->group, group->members[i]);
        win->parts[rank].is_started = true;
        expect_word(win, rank, TAG_POST, &win->parts[rank].post);
    }
    return MPI_SUCCESS;
}

int api_win_complete(struct win *win)
{
    if (!win->is_started)
        return FAIL(MPI_ERR_RMA_SYNC, "MPI_Win_start() has not been called");
    origin_flush_all(win);
    for (int rank = 0; rank < win_size(win); rank++)
        if (win->parts[rank].is_started)
            TRY(send_word(win, rank, TAG_COMPLETE));
    ARRAY_EACH(part, win->parts, win_size(win)) {
        if (part->is_started)
            progress_finish(&part->post);
        part->is_started = false;
    }
    win->is_started = false;
    return take_miss(win);
}

static int check_posted(const struct win *win)
{
    return win->is_posted ? MPI_SUCCESS
                          : FAIL(MPI_ERR_RMA_SYNC, "MPI_Win_post() has not been called");
}

int api_win_wait(struct win *win)
{
    TRY(check_posted(win));
    ARRAY_EACH(part, win->parts, win_size(win)) {
        if (part->is_posted)
            progress_finish(&part->complete);
        part->is_posted = false;
    }
    win->is_posted = false;
    atomic_thread_fence(memory_order_seq_cst);
    return MPI_SUCCESS;
}

int api_win_test(struct win *win, int *flag)
{
    TRY(check_posted(win));
    progress_poll();
    *flag = true;
    ARRAY_EACH(part, win->parts, win_size(win))
        if (part->is_posted && !part->complete.is_done)
            *flag = false;
    if (*flag)
        return api_win_wait(win);
    progress_relax();
    return MPI_SUCCESS;
}

/* ---- locks ---- */

static enum hold hold_for(int type, int assertions)
{
    if (assertions & MPI_MODE_NOCHECK)
        return HOLD_UNCHECKED;
    return type == MPI_LOCK_EXCLUSIVE ? HOLD_EXCLUSIVE : HOLD_SHARED;
}

static int check_locked(const struct win *win, int rank)
{
    TRY(check_rank(rank, win_size(win)));
    if (win->parts[rank].hold == HOLD_NONE)
        return FAIL(MPI_ERR_RMA_SYNC, "this rank has no lock on rank %d", rank);
    return MPI_SUCCESS;
}

static int check_any_locked(const struct win *win)
{
    if (win->lock_count == 0 && !win->is_locked_all)
        return FAIL(MPI_ERR_RMA_SYNC, "this rank has no lock on the window");
    return MPI_SUCCESS;
}

int api_win_lock(int type, int rank, int assertions, struct win *win)
{
    if (type != MPI_LOCK_EXCLUSIVE && type != MPI_LOCK_SHARED)
        return FAIL(MPI_ERR_LOCKTYPE, "%d is not a type of lock", type);
    TRY(check_assertions(assertions));
    if (rank == MPI_PROC_NULL)
        return MPI_SUCCESS;
    TRY(check_rank(rank, win_size(win)));
    TRY(check_not_started(win));
    if (win->parts[rank].hold != HOLD_NONE)
        return FAIL(MPI_ERR_RMA_SYNC, "this rank has a lock on rank %d already", rank);
    win->is_fenced = false; /* the last fence has begun no epoch after all */
    win->lock_count++;
    origin_lock(win, rank, hold_for(type, assertions));
    return MPI_SUCCESS;
}

int api_win_unlock(int rank, struct win *win)
{
    if (rank == MPI_PROC_NULL)
        return MPI_SUCCESS;
    TRY(check_locked(win, rank));
    if (win->is_locked_all)
        return FAIL(MPI_ERR_RMA_SYNC, "only MPI_Win_unlock_all() ends MPI_Win_lock_all()");
    origin_begin_unlock(win, rank);
    origin_await(win, rank);
    win->lock_count--;
    return end_call(win);
}

/* All ranks take the locks in one order. Otherwise two of them could each wait behind a writer that
 * waits for the other. */
int api_win_lock_all(int assertions, struct win *win)
{
    TRY(check_assertions(assertions));
    TRY(check_no_access_epoch(win));
    win->is_fenced = false;
    win->is_locked_all = true;
    for (int rank = 0; rank < win_size(win); rank++)
        origin_lock(win, rank, hold_for(MPI_LOCK_SHARED, assertions));
    return MPI_SUCCESS;
}

int api_win_unlock_all(struct win *win)
{
    if (!win->is_locked_all)
        return FAIL(MPI_ERR_RMA_SYNC, "MPI_Win_lock_all() has not been called");
    for (int rank = 0; rank < win_size(win); rank++)
        origin_begin_unlock(win, rank);
    origin_flush_all(win);
    win->is_locked_all = false;
    return end_call(win);
}

FLATTEN int api_win_flush(int rank, struct win *win)
{
    if (rank == MPI_PROC_NULL)
        return MPI_SUCCESS;
    TRY(check_locked(win, rank));
    origin_begin_flush(win, rank);
    origin_await(win, rank);
    return end_call(win);
}

int api_win_flush_all(struct win *win)
{
    TRY(check_any_locked(win));
    origin_flush_all(win);
    return end_call(win);
}

FLATTEN int api_win_flush_local(int rank, struct win *win)
{
    if (rank == MPI_PROC_NULL)
        return MPI_SUCCESS;
    TRY(check_locked(win, rank));
    origin_await(win, rank);
    return end_call(win);
}

int api_win_flush_local_all(struct win *win)
{
    TRY(check_any_locked(win));
    for (int rank = 0; rank < win_size(win); rank++)
        origin_await(win, rank);
    return end_call(win);
}

/* Programs with shared windows call it outside of any epoch, and other MPIs allow that. */
int api_win_sync(struct win *win)
{
    return end_call(win);
}
