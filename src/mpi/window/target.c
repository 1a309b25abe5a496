/* SPDX-License-Identifier: BSD-3-Clause */
/* The origin has checked each request, except against the attached memory of a dynamic window. */
#include "window/target.h"

#include "base/each.h"
#include "base/mem.h"
#include "datatype/accumulate.h"
#include "runtime/world.h"

#include <string.h>

struct queued_lock {
    struct list link;
    int rank;
    uint64_t ticket;
    bool is_exclusive;
};

char *scratch_reserve(struct scratch *scratch, size_t bytes)
{
    if (bytes > scratch->capacity) {
        scratch->capacity = bytes + bytes / 2;
        scratch->bytes = mem_realloc(scratch->bytes, scratch->capacity);
        if (!scratch->bytes)
            world_fail_for_memory();
    }
    return scratch->bytes;
}

static bool is_attached(const struct win *win, const struct places *places)
{
    for (size_t i = 0; i < places->count; i++)
        if (!attached_has(&win->attached, &places->strips[i]))
            return false;
    return true;
}

static void update(const struct places *places, const struct win_request *request,
                   const char *operands, char *result)
{
    if (result)
        places_pack(places, result);
    if (request->verb == VERB_ACCUMULATE) {
        if (!accumulate(places, &op_predefined[request->op], &datatype_predefined[request->element],
                        operands))
            world_fail_for_memory();
    } else if (result && memcmp(result, operands + places->bytes, places->bytes) == 0) {
        places_unpack(places, operands);
    }
}

bool target_access(const struct win *win, const struct part *part,
                   const struct win_request *request, const struct strip *strips,
                   const char *operands, char *result)
{
    const struct places places = {part->base, strips, request->strip_count, request->bytes};
    if (win->flavor == MPI_WIN_FLAVOR_DYNAMIC && !is_attached(win, &places))
        return false;
    if (request->verb == VERB_PUT) {
        places_unpack(&places, operands);
    } else if (request->verb == VERB_GET) {
        places_pack(&places, result);
    } else {
        pthread_mutex_lock(&part->control->atomics);
        update(&places, request, operands, result);
        pthread_mutex_unlock(&part->control->atomics);
    }
    return true;
}

/* ---- on the service thread ---- */

/* |bytes| follow |reply| in memory. */
static void send_reply(const struct win *win, int rank, struct win_reply *reply, size_t bytes)
{
    reply->context = win->comm->contexts[rank];
    reply->rank = win->comm->group->rank;
    atomic_thread_fence(memory_order_seq_cst);
    messages_reply(win->comm->group->members[rank], reply, sizeof(*reply) + bytes);
}

static void confirm(const struct win *win, int rank)
{
    send_reply(win, rank, &(struct win_reply){}, 0);
}

static void serve_access(const struct win *win, const struct win_request *request,
                         struct packet *packet)
{
    static struct scratch input, output;
    const char *body = scratch_reserve(&input, packet->left);
    port_read(packet, input.bytes, packet->left);
    const size_t result_bytes = request->wants_reply ? request->bytes : 0;
    struct win_reply *reply = (void *)scratch_reserve(&output, sizeof(*reply) + result_bytes);
    memset(reply, 0, sizeof(*reply));
    const bool is_done = target_access(win, win_own_part(win), request, (const void *)body,
                                       body + request->strip_count * sizeof(struct strip),
                                       request->wants_reply ? reply->end : nullptr);
    if (!is_done)
        send_reply(win, request->rank, &(struct win_reply){.reports_miss = true}, 0);
    if (request->wants_reply || request->wants_confirmation)
        send_reply(win, request->rank, reply, is_done ? result_bytes : 0);
}

/* The queue is in the order of the tickets. */
static void grant_locks(struct win *win)
{
    struct control *control = win_own_part(win)->control;
    while (!list_is_empty(&win->queued)) {
        struct queued_lock *lock = LIST_ENTRY(win->queued.next, struct queued_lock, link);
        if (!control_is_turn(control, lock->ticket, lock->is_exclusive))
            return;
        control->queued--;
        confirm(win, lock->rank);
        list_remove(&lock->link);
        mem_free(lock);
    }
}

/* It is counted before its turn is tested, so a release in between leads to VERB_RETRY. */
static void queue_lock(struct win *win, const struct win_request *request)
{
    struct control *control = win_own_part(win)->control;
    struct queued_lock *lock = world_alloc(sizeof(*lock));
    *lock = (struct queued_lock){.rank = request->rank,
                                 .ticket = control_draw(control, request->is_exclusive),
                                 .is_exclusive = request->is_exclusive};
    control->queued++;
    list_push_back(&win->queued, &lock->link);
}

static void serve(struct win *win, const struct win_request *request, struct packet *packet)
{
    switch (request->verb) {
    case VERB_FLUSH:
        confirm(win, request->rank);
        break;
    case VERB_LOCK:
        queue_lock(win, request);
        grant_locks(win);
        break;
    case VERB_UNLOCK:
        control_release(win_own_part(win)->control, request->is_exclusive);
        grant_locks(win);
        confirm(win, request->rank);
        break;
    case VERB_RETRY:
        grant_locks(win);
        break;
    default:
        serve_access(win, request, packet);
    }
}

/* Nobody waits for VERB_RETRY, so it may come after its window has been freed. */
void target_serve(struct packet *packet)
{
    struct win_request request;
    port_read(packet, &request, sizeof(request));
    wins_lock();
    struct win *win = map_get(&wins, (uint64_t)request.context);
    if (win)
        serve(win, &request, packet);
    wins_unlock();
    port_drop(packet);
}
