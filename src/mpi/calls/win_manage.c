/* SPDX-License-Identifier: BSD-3-Clause */
/* The calls that describe and name windows, and attach memory to them.
 * A window remembers the hints of the standard, but works the same with any values. */
#include "calls/api.h"

#include "base/each.h"
#include "base/str.h"
#include "calls/arguments.h"
#include "runtime/info.h"
#include "window/win.h"

static const struct hint {
    const char *key, *default_value;
} hints[] = {{"no_locks", "false"},
             {"accumulate_ordering", "rar,raw,war,waw"},
             {"accumulate_ops", "same_op_no_op"},
             {"same_size", "false"},
             {"same_disp_unit", "false"},
             {"alloc_shared_noncontig", "false"}};

static int check_flavor(const struct win *win, int flavor, const char *creator)
{
    if (win->flavor != flavor)
        return FAIL(MPI_ERR_RMA_FLAVOR, "it needs a window from %s()", creator);
    return MPI_SUCCESS;
}

int api_win_shared_query(struct win *win, int rank, MPI_Aint *size, MPI_Aint *unit, void *baseptr)
{
    TRY(check_flavor(win, MPI_WIN_FLAVOR_SHARED, "MPI_Win_allocate_shared"));
    if (rank == MPI_PROC_NULL) { /* stands for the first part that is not empty */
        rank = 0;
        while (rank < win_size(win) - 1 && win->parts[rank].bytes == 0)
            rank++;
    }
    TRY(check_rank(rank, win_size(win)));
    const struct part *part = &win->parts[rank];
    *size = (MPI_Aint)part->bytes;
    *unit = part->unit;
    *(void **)baseptr = win->has_loose_parts && part->bytes == 0 ? nullptr : part->base;
#ifdef PVM_MPICH /* in which an empty part has no address */
    if (part->bytes == 0)
        *(void **)baseptr = nullptr;
#endif
    return MPI_SUCCESS;
}

int api_win_attach(struct win *win, void *base, MPI_Aint size)
{
    TRY(check_flavor(win, MPI_WIN_FLAVOR_DYNAMIC, "MPI_Win_create_dynamic"));
    if (size < 0)
        return FAIL(MPI_ERR_SIZE, "the size %td is negative", size);
    wins_lock();
    const bool is_added = attached_add(&win->attached, (uintptr_t)base, (size_t)size);
    wins_unlock();
    return is_added ? MPI_SUCCESS
                    : FAIL(MPI_ERR_RMA_ATTACH, "some of this memory is attached already");
}

int api_win_detach(struct win *win, const void *base)
{
    TRY(check_flavor(win, MPI_WIN_FLAVOR_DYNAMIC, "MPI_Win_create_dynamic"));
    wins_lock();
    const bool is_removed = attached_remove(&win->attached, (uintptr_t)base);
    wins_unlock();
    return is_removed ? MPI_SUCCESS : FAIL(MPI_ERR_BASE, "no memory was attached at this address");
}

int api_win_get_group(struct win *win, struct group **group)
{
    return api_comm_group(win->comm, group);
}

int api_win_set_info(struct win *win, struct info *info)
{
    ARRAY_EACH(hint, hints, ARRAY_LEN(hints)) {
        const char *value = info_find(info, hint->key);
        if (value && !win->hints)
            TRY(api_info_create(&win->hints));
        if (value)
            TRY(info_put(win->hints, hint->key, value));
    }
    return MPI_SUCCESS;
}

int api_win_get_info(struct win *win, struct info **info)
{
    TRY(api_info_create(info));
    ARRAY_EACH(hint, hints, ARRAY_LEN(hints)) {
        const char *value = info_find(win->hints, hint->key);
        TRY(info_put(*info, hint->key, value ? value : hint->default_value));
    }
    return MPI_SUCCESS;
}

int api_win_set_name(struct win *win, const char *name)
{
    str_copy(win->name, sizeof(win->name), name);
    return MPI_SUCCESS;
}

int api_win_get_name(struct win *win, char *name, int *length)
{
    *length = (int)str_format(name, sizeof(win->name), "%s", win->name);
    return MPI_SUCCESS;
}
