/* SPDX-License-Identifier: BSD-3-Clause */
/* Creates windows, and finds their memory. A call fails in all ranks or in none. */
#include "calls/api.h"

#include "base/each.h"
#include "base/mem.h"
#include "calls/arguments.h"
#include "calls/file_together.h"
#include "runtime/info.h"
#include "runtime/world.h"
#include "window/origin.h"

#include <string.h>
#include <unistd.h>

enum { PAGE_BYTES = 4096, CACHE_LINE_BYTES = 64 };
/* No computer has more, and no sum of such sizes overflows. */
static constexpr MPI_Aint ALLOCATED_BYTES_MAX = (MPI_Aint)1 << 46;

struct wish {
    int flavor;
    void *base; /* of the program's own memory */
    MPI_Aint bytes;
    MPI_Aint unit;
    struct info *hints;
};

static bool is_allocated(int flavor)
{
    return flavor == MPI_WIN_FLAVOR_ALLOCATE || flavor == MPI_WIN_FLAVOR_SHARED;
}

static int computer_of(const struct comm *comm, int rank)
{
    return port_computer(comm->group->members[rank]);
}

static bool is_neighbour(const struct comm *comm, int rank)
{
    return computer_of(comm, rank) == port_computer(world.rank);
}

static int check_wish(const struct wish *wish, const struct comm *comm)
{
    if (wish->bytes < 0)
        return FAIL(MPI_ERR_SIZE, "the size %td is negative", wish->bytes);
    if (wish->unit <= 0 || wish->unit > INT_MAX)
        return FAIL(MPI_ERR_DISP, "the displacement unit %td is not between 1 and %d", wish->unit,
                    INT_MAX);
    if (is_allocated(wish->flavor) && wish->bytes > ALLOCATED_BYTES_MAX)
        return FAIL(MPI_ERR_NO_MEM, "there is not enough memory for %td bytes", wish->bytes);
    if (wish->flavor == MPI_WIN_FLAVOR_CREATE && !wish->base && wish->bytes > 0)
        return FAIL(MPI_ERR_BASE, "the base address is NULL");
    for (int rank = 0; wish->flavor == MPI_WIN_FLAVOR_SHARED && rank < comm->group->size; rank++)
        if (!is_neighbour(comm, rank))
            return FAIL(MPI_ERR_RMA_SHARED,
                        "rank %d is on another host. Use a communicator from MPI_Comm_split_type() "
                        "with MPI_COMM_TYPE_SHARED",
                        rank);
    return MPI_SUCCESS;
}

static void exchange_sizes(struct win *win, const struct wish *wish)
{
    const MPI_Aint own[2] = {wish->bytes, wish->unit};
    MPI_Aint(*all)[2] = world_alloc((size_t)win_size(win) * sizeof(own));
    api_allgather(own, sizeof(own), datatype_byte(), all, sizeof(own), datatype_byte(), win->comm);
    for (int rank = 0; rank < win_size(win); rank++) {
        win->parts[rank].bytes = (size_t)all[rank][0];
        win->parts[rank].unit = (int)all[rank][1];
    }
    mem_free(all);
}

/* ---- memory ---- */

static size_t round_up(size_t bytes, size_t unit)
{
    return (bytes + unit - 1) / unit * unit;
}

static bool is_mapped(const struct win *win, int rank, bool is_shared)
{
    return is_shared ? is_neighbour(win->comm, rank) : rank == win->comm->group->rank;
}

/* A mapping has the controls of its parts, and then their bytes if the library allocates those.
 * Returns its length. If the mapping exists, this also makes its parts near. */
static size_t lay_out(struct win *win, bool is_shared)
{
    size_t count = 0;
    for (int rank = 0; rank < win_size(win); rank++)
        if (is_mapped(win, rank, is_shared))
            count++;
    struct control *control = (void *)win->mapping.base;
    size_t length = round_up(count * sizeof(*control), PAGE_BYTES);
    for (int rank = 0; rank < win_size(win); rank++) {
        struct part *part = &win->parts[rank];
        if (!is_mapped(win, rank, is_shared))
            continue;
        if (control) {
            part->control = control++;
            part->base = win->mapping.base + length;
        }
        if (win->flavor == MPI_WIN_FLAVOR_SHARED)
            length += part->bytes;
        else if (win->flavor == MPI_WIN_FLAVOR_ALLOCATE)
            length += round_up(part->bytes, CACHE_LINE_BYTES);
    }
    return length;
}

/* A spawned rank may be in a namespace of its own, which older ranks can look into but not it into
 * theirs. */
static int youngest_neighbour(const struct comm *comm)
{
    int youngest = comm->group->rank;
    for (int rank = 0; rank < comm->group->size; rank++) {
        if (is_neighbour(comm, rank) &&
            process_follows(comm->group->members[rank], comm->group->members[youngest]))
            youngest = rank;
    }
    return youngest;
}

/* One rank of each computer makes the mapping. Returns the highest errno value of a rank. */
static int map_shared(struct win *win)
{
    const size_t bytes = lay_out(win, true);
    const int maker = youngest_neighbour(win->comm);
    int error = 0, highest;
    const bool is_maker = maker == win->comm->group->rank;
    struct mapping_name own = {.fd = -1};
    struct mapping_name *names = world_alloc((size_t)win_size(win) * sizeof(own));
    if (is_maker)
        error = mapping_make_shared(&win->mapping, bytes, &own);
    api_allgather(&own, sizeof(own), datatype_byte(), names, sizeof(own), datatype_byte(),
                  win->comm);
    if (!is_maker && names[maker].fd >= 0)
        error = mapping_join(&win->mapping, bytes, &names[maker]);
    api_allreduce(&error, &highest, 1, datatype_int(), op_max(), win->comm);
    if (own.fd >= 0)
        close(own.fd);
    mem_free(names);
    if (highest)
        mapping_free(&win->mapping);
    return highest;
}

/* Ranks in separate containers cannot share memory. Only MPI_Win_allocate_shared() needs that. */
static int map_parts(struct win *win)
{
    bool is_shared = is_allocated(win->flavor) && win_size(win) > 1;
    const int error = is_shared ? map_shared(win) : 0;
    if (error && win->flavor == MPI_WIN_FLAVOR_SHARED)
        return FAIL(MPI_ERR_RMA_SHARED,
                    "the ranks cannot share %zu bytes of memory (%s). They need that much free "
                    "memory, and must not run in separate containers",
                    lay_out(win, true), strerror(error));
    is_shared = is_shared && !error;
    if (!is_shared && mapping_make_private(&win->mapping, lay_out(win, false)) != 0)
        return FAIL(MPI_ERR_NO_MEM, "there is not enough memory for %zu bytes",
                    lay_out(win, false));
    lay_out(win, is_shared);
    return MPI_SUCCESS;
}

/* ---- creating ---- */

static void set_predefined(struct win *win, const struct part *own)
{
    const struct value values[] = {{.form = VALUE_POINTER, .pointer = own->base},
                                   {.form = VALUE_ADDRESS, .address = (MPI_Aint)own->bytes},
                                   {.form = VALUE_INTEGER, .integer = own->unit},
                                   {.form = VALUE_INTEGER, .integer = win->flavor},
                                   {.form = VALUE_INTEGER, .integer = MPI_WIN_UNIFIED}};
    static_assert(sizeof(values) == sizeof(win->predefined));
    memcpy(win->predefined, values, sizeof(values));
}

static int open_own_part(struct win *win, const struct wish *wish)
{
    TRY(api_win_set_info(win, wish->hints));
    TRY(map_parts(win));
    struct part *own = win_own_part(win);
    if (!is_allocated(win->flavor))
        own->base = wish->base;
    pthread_mutexattr_t shared;
    pthread_mutexattr_init(&shared);
    pthread_mutexattr_setpshared(&shared, PTHREAD_PROCESS_SHARED);
    pthread_mutex_init(&own->control->atomics, &shared);
    pthread_mutexattr_destroy(&shared);
    set_predefined(win, own);
    const int error = origin_open(win);
    if (error)
        return FAIL(MPI_ERR_OTHER, "the thread that serves the window cannot start: %s",
                    strerror(error));
    return MPI_SUCCESS;
}

/* The last agreement also keeps each rank from using a part that is not ready. */
static int create(const struct wish *wish, struct comm *comm, struct win **created)
{
    struct comm *own_comm;
    TRY(check_intracomm(comm));
    TRY(together_check(comm, check_wish(wish, comm)));
    TRY(api_comm_create(comm, comm->group, &own_comm));
    struct win *win = win_new(own_comm, wish->flavor);
    exchange_sizes(win, wish);
    const int error = together_check(own_comm, open_own_part(win, wish));
    if (error)
        win_release(win);
    else
        *created = win;
    return error;
}

static int allocate(const struct wish *wish, struct comm *comm, void *baseptr, struct win **win)
{
    TRY(create(wish, comm, win));
    *(void **)baseptr = win_own_part(*win)->base;
    return MPI_SUCCESS;
}

int api_win_create(void *base, MPI_Aint size, MPI_Aint unit, struct info *info, struct comm *comm,
                   struct win **win)
{
    return create(&(struct wish){MPI_WIN_FLAVOR_CREATE, base, size, unit, info}, comm, win);
}

int api_win_create_dynamic(struct info *info, struct comm *comm, struct win **win)
{
    return create(&(struct wish){MPI_WIN_FLAVOR_DYNAMIC, MPI_BOTTOM, 0, 1, info}, comm, win);
}

int api_win_allocate(MPI_Aint size, MPI_Aint unit, struct info *info, struct comm *comm,
                     void *baseptr, struct win **win)
{
    return allocate(&(struct wish){MPI_WIN_FLAVOR_ALLOCATE, nullptr, size, unit, info}, comm,
                    baseptr, win);
}

int api_win_allocate_shared(MPI_Aint size, MPI_Aint unit, struct info *info, struct comm *comm,
                            void *baseptr, struct win **win)
{
    const char *hint = info_find(info, "alloc_shared_noncontig");
    TRY(allocate(&(struct wish){MPI_WIN_FLAVOR_SHARED, nullptr, size, unit, info}, comm, baseptr,
                 win));
    (*win)->has_loose_parts = hint && str_equal(hint, "true");
    return MPI_SUCCESS;
}
