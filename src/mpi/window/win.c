/* SPDX-License-Identifier: BSD-3-Clause */
/* Creates and frees windows, and keeps the table in which requests and replies find them. */
#include "window/win.h"

#include "base/each.h"
#include "base/mem.h"
#include "runtime/error.h"
#include "runtime/info.h"
#include "runtime/service.h"
#include "runtime/world.h"

struct map wins;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;

void wins_lock(void)
{
    pthread_mutex_lock(&mutex);
}

void wins_unlock(void)
{
    pthread_mutex_unlock(&mutex);
}

struct win *win_new(struct comm *comm, int flavor)
{
    struct win *win = world_alloc(sizeof(*win));
    *win = (struct win){.errhandler = errhandler_fatal(),
                        .comm = comm,
                        .flavor = flavor,
                        .parts = world_calloc((size_t)comm->group->size, sizeof(struct part)),
                        .missed_rank = -1};
    object_init(&win->object, OBJECT_WIN);
    list_init(&win->queued);
    ARRAY_EACH(part, win->parts, win_size(win))
        list_init(&part->awaited);
    wins_lock();
    if (map_put(&wins, (uint64_t)comm->context, win) < 0)
        world_fail_for_memory();
    wins_unlock();
    return win;
}

void win_release(struct win *win)
{
    if (!object_release(&win->object))
        return;
    wins_lock();
    map_remove(&wins, (uint64_t)win->comm->context);
    wins_unlock();
    if (win->is_served)
        service_release();
    mapping_free(&win->mapping);
    errhandler_release(win->errhandler);
    info_release(win->hints);
    comm_release(win->comm);
    mem_free(win->attached.ranges);
    mem_free(win->parts);
    mem_free(win);
}
