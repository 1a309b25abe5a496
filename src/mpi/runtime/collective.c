/* SPDX-License-Identifier: BSD-3-Clause */
/* All messages of a call have one tag, and keep their order between two ranks.
 *
 * Making the schedule of a short call takes as long as running it, so those of recent calls are
 * *remembered*. */
#include "runtime/collective.h"

#include "base/check.h"
#include "base/each.h"
#include "base/hints.h"
#include "base/mem.h"
#include "runtime/error.h"
#include "runtime/label.h"
#include "runtime/library.h"
#include "runtime/progress.h"
#include "runtime/world.h"
#include "schedule/reduction.h"

#include <fenv.h>

enum { REMEMBERED_CALLS = 8, REMEMBERED_BYTES_MAX = 4096 };

struct collective;

struct step_transfer {
    struct transfer transfer;
    struct collective *owner;
};

struct collective {
    struct schedule schedule;
    struct chore chore;
    struct comm *comm, *kept;
    bool is_remembered, is_running;
    struct collective_key key;       /* if it is remembered */
    int lane, tag;                   /* the first is added to the contexts */
    struct request *request;         /* NULL while a blocking call waits */
    struct step_transfer *transfers; /* by step */
    size_t capacity;
    size_t next;            /* the first step that has not begun */
    size_t oldest;          /* no earlier step is unfinished */
    size_t sends, receives; /* under way */
    bool is_advancing;
    fenv_t arithmetic;        /* the rounding mode, with which the background reduces too */
    struct transfer mismatch; /* has the sizes of a block that did not fit */
};

/* Most programs have one call at a time, which then allocates nothing. */
static struct collective *spare;
static struct collective *remembered[REMEMBERED_CALLS];
static bool have_cores;

static void resume(struct chore *chore);

struct schedule *collective_begin(struct comm *comm, struct op *op)
{
    struct collective *call = spare ? spare : world_calloc(1, sizeof(*call));
    spare = NULL;
    if (!comm->line.members)
        comm_line_up(comm);
    list_init(&call->chore.link);
    call->chore.run = resume;
    call->comm = comm;
    call->kept = NULL;
    call->is_remembered = false;

    struct schedule *schedule = &call->schedule;
    schedule->line = &comm->line;
    schedule->position = comm->position;
    schedule->rank = comm->group->rank;
    schedule->size = comm->group->size;
    schedule->remote_size = comm_remote_size(comm);
    schedule->has_cores = have_cores && !comm->spans_worlds; /* each world has its own answer */
    schedule->op = op;
    return schedule;
}

void collective_keep(struct schedule *schedule, struct comm *comm)
{
    object_hold(&comm->object);
    CONTAINER_OF(schedule, struct collective, schedule)->kept = comm;
}

/* The program may free the objects of a call before it has ended: those of a blocking call from
 * another thread. */
static void hold_objects(const struct collective *call)
{
    ARRAY_EACH(step, call->schedule.steps, call->schedule.count) {
        object_hold(&step->to.type->object);
        object_hold(&step->from.type->object);
    }
    if (call->schedule.op)
        object_hold(&call->schedule.op->object);
}

static void release_objects(const struct collective *call)
{
    ARRAY_EACH(step, call->schedule.steps, call->schedule.count) {
        datatype_release(step->to.type);
        datatype_release(step->from.type);
    }
    if (call->schedule.op)
        op_release(call->schedule.op);
}

static NOINLINE void free_call(struct collective *call)
{
    if (call->kept)
        comm_release(call->kept);
    schedule_clear(&call->schedule);
    if (!spare) {
        spare = call;
        return;
    }
    mem_free(call->schedule.steps);
    mem_free(call->transfers);
    mem_free(call);
}

static void end_call(struct collective *call)
{
    list_remove(&call->chore.link);
    call->is_running = false;
    if (!call->is_remembered)
        free_call(call);
}

/* ---- remembered calls ---- */

static bool is_same_region(const struct region *a, const struct region *b)
{
    return a->items == b->items && a->count == b->count && a->type == b->type;
}

static bool is_same_key(const struct collective_key *a, const struct collective_key *b)
{
    return a->call == b->call && a->root == b->root && a->op == b->op &&
           is_same_region(&a->from, &b->from) && is_same_region(&a->to, &b->to);
}

/* The address of any other type or operation may soon be that of a new one. */
static bool is_memorable(const struct region *region)
{
    return !region->type || (object_is_predefined(&region->type->object) &&
                             region_bytes(*region) <= REMEMBERED_BYTES_MAX);
}

static void forget(struct collective **place)
{
    if (*place && (*place)->is_running)
        (*place)->is_remembered = false;
    else if (*place)
        free_call(*place);
    *place = nullptr;
}

void collectives_forget(void)
{
    ARRAY_EACH(place, remembered, REMEMBERED_CALLS)
        forget(place);
}

/* The new call replaces the oldest. It keeps its communicator, whose address is part of the key. */
static NOINLINE struct schedule *begin_new(struct comm *comm, struct collective_key key)
{
    static unsigned oldest;
    if (!is_memorable(&key.from) || !is_memorable(&key.to) ||
        (key.op && !object_is_predefined(&key.op->object)))
        return collective_begin(comm, key.op);
    struct collective **place = &remembered[oldest++ % REMEMBERED_CALLS];
    forget(place);
    struct schedule *schedule = collective_begin(comm, key.op);
    collective_keep(schedule, comm);
    *place = CONTAINER_OF(schedule, struct collective, schedule);
    (*place)->is_remembered = true;
    (*place)->key = key;
    return schedule;
}

struct schedule *collective_begin_like(struct comm *comm, const struct collective_key *key)
{
    ARRAY_EACH(call, remembered, REMEMBERED_CALLS) {
        if (*call && is_same_key(&(*call)->key, key) && (*call)->comm == comm &&
            !(*call)->is_running && (*call)->schedule.count > 0)
            return &(*call)->schedule;
    }
    return begin_new(comm, *key);
}

/* ---- steps ---- */

static void note_sizes(struct collective *call, size_t length, size_t room)
{
    if (length > room || (length < room && call->schedule.has_bundles)) {
        call->mismatch.length = length;
        call->mismatch.bytes = room;
    }
}

static struct collective *owner_of(struct transfer *transfer)
{
    return CONTAINER_OF(transfer, struct step_transfer, transfer)->owner;
}

static void on_sent(struct transfer *send)
{
    struct collective *call = owner_of(send);
    if (--call->sends == 0 && !call->is_advancing)
        progress_defer(&call->chore);
}

static void on_copy_sent(struct transfer *send)
{
    mem_free(send->items);
    on_sent(send);
}

/* The call waits for the copy as for any send. Otherwise the peer could not go on until this rank's
 * next call, and the copies of a rank that only sends would pile up. */
static NOINLINE void offer_copy(struct collective *call, struct transfer *send)
{
    void *copy = world_alloc(send->bytes);
    datatype_pack(send->type, send->items, 0, copy, send->bytes);
    transfer_init(send, send->entry.envelope, copy, send->bytes, datatype_byte());
    call->sends++;
    send->on_done = on_copy_sent;
    message_offer(send);
}

static void on_received(struct transfer *receive)
{
    struct collective *call = owner_of(receive);
    note_sizes(call, receive->length, receive->bytes);
    if (--call->receives == 0 && !call->is_advancing)
        progress_defer(&call->chore);
}

static void begin_transfer(struct collective *call, const struct step *step,
                           struct transfer *transfer)
{
    const struct comm *comm = call->comm;
    const int peer = step->peer, process = comm_process_of(comm, peer);
    const int context = step->kind == STEP_RECEIVE ? comm->context : comm->contexts[peer];
    transfer_init(transfer, (struct envelope){context + call->lane, process, call->tag},
                  step->to.items, step->to.count, step->to.type);
    if (step->kind == STEP_RECEIVE) {
        call->receives++;
        transfer->on_done = on_received;
        message_receive(transfer);
    } else if (step->kind == STEP_SEND) {
        call->sends++;
        transfer->on_done = on_sent;
        message_send(transfer);
    } else if (message_try_send(transfer)) {
        transfer->is_done = true;
    } else {
        offer_copy(call, transfer);
    }
}

static void begin_step(struct collective *call, size_t index)
{
    const struct step *step = &call->schedule.steps[index];
    const struct region to = step->to, from = step->from;
    struct step_transfer *own = &call->transfers[index];
    own->owner = call;
    own->transfer.is_done = true;
    if (step->kind == STEP_COPY) {
        note_sizes(call, region_bytes(from), region_bytes(to));
        datatype_copy(to.type, to.items, from.type, from.items,
                      MIN_OF(region_bytes(from), region_bytes(to)));
    } else if (step->kind == STEP_REDUCE) {
        op_apply(call->schedule.op, from.items, to.items, to.count, to.type);
    } else {
        begin_transfer(call, step, &own->transfer);
    }
}

static bool is_finished(const struct collective *call)
{
    return call->next == call->schedule.count && call->sends == 0 && call->receives == 0;
}

static bool may_begin_step(struct collective *call)
{
    const struct schedule *schedule = &call->schedule;
    if (call->next == schedule->count)
        return false;
    const enum step_kind kind = schedule->steps[call->next].kind;
    if (call->receives > 0)
        return kind == STEP_RECEIVE;
    if (kind != STEP_REDUCE || !progress_is_in_background())
        return true;
    if (schedule->op->invoke || !call->request || !call->request->is_in_background) {
        progress_leave_to_program(&call->chore);
        return false;
    }
    fesetenv(&call->arithmetic);
    return true;
}

static void advance(struct collective *call)
{
    call->is_advancing = true;
    while (may_begin_step(call))
        begin_step(call, call->next++);
    call->is_advancing = false;
    struct request *request = call->request;
    if (!request || !is_finished(call))
        return;
    request->transfer.length = call->mismatch.length;
    request->transfer.bytes = call->mismatch.bytes;
    if (request->is_persistent) {
        list_remove(&call->chore.link);
        call->request = nullptr;
    } else {
        release_objects(call);
        end_call(call);
    }
    request_complete(request);
}

static FLATTEN void resume(struct chore *chore)
{
    advance(CONTAINER_OF(chore, struct collective, chore));
}

/* The oldest unfinished receive, or else the oldest unfinished send. */
static struct transfer *find_awaited(struct collective *call)
{
    while (call->transfers[call->oldest].transfer.is_done)
        call->oldest++;
    size_t index = call->oldest;
    while (call->receives > 0 && (call->transfers[index].transfer.is_done ||
                                  call->schedule.steps[index].kind != STEP_RECEIVE))
        index++;
    return &call->transfers[index].transfer;
}

int collective_outcome(const struct transfer *transfer)
{
    if (transfer->length == transfer->bytes)
        return MPI_SUCCESS;
    return FAIL(MPI_ERR_TRUNCATE,
                "the ranks disagree about a count: %zu bytes were sent where this rank expects %zu",
                transfer->length, transfer->bytes);
}

/* A communicator has one blocking call at a time, so those get by with the quick tags. */
static int next_tag(struct comm *comm, bool is_blocking)
{
    const unsigned number = comm->collectives++;
    if (!context_is_plain(comm->context)) /* MPI_Comm_create_group() has the program's tag */
        return (int)number;
    return (int)(is_blocking ? 2 * number % LABEL_SHORT_TAGS : (2 * number + 1) & MESSAGE_TAG_MAX);
}

static void rewind_call(struct collective *call)
{
    call->next = call->oldest = call->sends = call->receives = 0;
    call->mismatch.length = call->mismatch.bytes = 0;
}

/* A rank whose own steps stay within its computer counts too, since the others depend on it. */
static bool suits_background(const struct collective *call)
{
    size_t sent = 0, received = 0;
    if (call->comm->line.sites == 1 && !(comm_is_inter(call->comm) && port_spans_computers()))
        return false;
    ARRAY_EACH(step, call->schedule.steps, call->schedule.count) {
        if (step->kind == STEP_RECEIVE)
            received += region_bytes(step->to);
        else if (step->kind == STEP_SEND || step->kind == STEP_SEND_COPY)
            sent += region_bytes(step->to);
    }
    return MAX_OF(sent, received) > MESSAGE_EAGER_BYTES;
}

static NOINLINE void start_nonblocking(struct collective *call, struct request *request)
{
    call->request = request;
    request_begin(request);
    if (suits_background(call)) {
        fegetenv(&call->arithmetic);
        request_overlap(request);
    }
    resume(&call->chore);
}

/* ---- persistent calls ---- */

struct request collective_to_persist;

static int free_persistent(const struct request_hooks *hooks)
{
    release_objects(hooks->state);
    end_call(hooks->state);
    return MPI_SUCCESS;
}

/* Ranks may start persistent calls in different orders, so each keeps the tag of its creation. */
static NOINLINE struct request *make_persistent(struct collective *call)
{
    struct request *request = request_new(
        &(struct posting){.kind = REQUEST_COLLECTIVE, .comm = call->comm});
    ARRAY_EACH(place, remembered, REMEMBERED_CALLS) {
        if (*place == call)
            forget(place);
    }
    call->lane = CONTEXT_PERSISTENT;
    call->tag = (int)(call->comm->persistents++ & MESSAGE_TAG_MAX);
    hold_objects(call);
    request->is_persistent = true;
    request->hooks = world_alloc(sizeof(*request->hooks));
    *request->hooks = (struct request_hooks){.release = free_persistent, .state = call};
    return request;
}

void collective_start(struct request *request)
{
    struct collective *call = request->hooks->state;
    rewind_call(call);
    start_nonblocking(call, request);
}

/* ---- all calls ---- */

FLATTEN int collective_run(struct schedule *schedule, struct request **request)
{
    struct collective *call = CONTAINER_OF(schedule, struct collective, schedule);
    if (schedule->has_failed || (schedule->count > call->capacity &&
                                 MEM_GROW(&call->transfers, &call->capacity, schedule->count) < 0))
        world_fail_for_memory();
    call->is_running = true;
    call->request = NULL;
    if (request && *request == &collective_to_persist) {
        *request = make_persistent(call);
        return MPI_SUCCESS;
    }
    call->lane = CONTEXT_COLLECTIVE;
    call->tag = next_tag(call->comm, !request);
    rewind_call(call);
    if (request) {
        *request = request_new(&(struct posting){.kind = REQUEST_COLLECTIVE, .comm = call->comm});
        hold_objects(call);
        start_nonblocking(call, *request);
        return MPI_SUCCESS;
    }
    if (library.has_lock)
        hold_objects(call);
    for (advance(call); !is_finished(call);)
        progress_await(find_awaited(call));
    if (library.has_lock)
        release_objects(call);
    const int status = collective_outcome(&call->mismatch);
    end_call(call);
    return status;
}

/* Only plans for several computers depend on the answer. */
void collectives_open(void)
{
    if (!port_spans_computers())
        return;
    int is_crowded = port_is_crowded() ? 1 : 0;
    const struct region flag = {(char *)&is_crowded, 1, datatype_int()};
    struct schedule *schedule = collective_begin(&comm_world, op_max());
    schedule_allreduce(schedule, flag, flag);
    collective_run(schedule, NULL);
    have_cores = !is_crowded;
}
