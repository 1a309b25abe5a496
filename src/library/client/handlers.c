/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps the table of message handlers and calls them. */
#include "client/handlers.h"

#include "base/each.h"
#include "base/mem.h"
#include "client/bufs.h"
#include "client/hold.h"
#include "client/state.h"

enum { ANY = -1, NO_ROW = -1 };

/* The first ids stand for the library's own control messages. As in PVM 3.4, they conflict with
 * overlapping handlers and can be deleted. Deleting one has no other effect, because the library
 * sees its messages before any handler. */
static const int system_tags[] = {0, 1, 2, 3, 5, 7, 8, 6, 11}; /* from TAG_CONTROL_FIRST */

struct handler {
    int source; /* each -1 = any */
    int tag;
    int context;
    client_handler_f function; /* NULL in a system row or a free one */
    bool is_used;
    int next_free; /* row, NO_ROW = none */
};

void handlers_init(struct handlers *handlers)
{
    *handlers = (struct handlers){.free_row = NO_ROW};
    list_init(&handlers->staged);
}

void handlers_drop_staged(struct handlers *handlers)
{
    LIST_EACH_ENTRY(struct msg, msg, &handlers->staged, link)
        msg_destroy(msg);
}

/* ---- the table ---- */

static int row_add(struct handlers *handlers, const struct handler *handler)
{
    int row = handlers->free_row;
    if (row != NO_ROW) {
        handlers->free_row = handlers->rows[row].next_free;
    } else {
        if (handlers->count == INT32_MAX ||
            MEM_GROW(&handlers->rows, &handlers->capacity, handlers->count + 1) < 0)
            return CLIENT_PvmNoMem;
        row = (int)handlers->count++;
    }
    handlers->rows[row] = *handler;
    handlers->rows[row].is_used = true;
    if (handler->function)
        handlers->live++;
    return row;
}

/* Adds the system rows on first use. Returns 0 or PvmNoMem. */
static int rows_begin(struct handlers *handlers)
{
    if (handlers->rows)
        return 0;
    if (MEM_GROW(&handlers->rows, &handlers->capacity, ARRAY_LEN(system_tags) + 1) < 0)
        return CLIENT_PvmNoMem;
    for (size_t i = 0; i < ARRAY_LEN(system_tags); i++) {
        const struct handler system = {.source = ANY,
                                       .tag = TAG_CONTROL_FIRST + system_tags[i],
                                       .context = TID_CONTEXT_CONTROL};
        row_add(handlers, &system); /* there is room */
    }
    return 0;
}

static bool fields_overlap(int left, int right)
{
    return left == right || left == ANY || right == ANY;
}

static bool handlers_overlap(const struct handler *left, const struct handler *right)
{
    return fields_overlap(left->source, right->source) && fields_overlap(left->tag, right->tag) &&
           fields_overlap(left->context, right->context);
}

/* Takes the unseen messages back from the queue, unless one has overtaken a staged message. */
static void restage_unseen(struct client *client)
{
    struct list *staged = &client->handlers.staged;
    if (client->handlers.is_overtaken)
        return;
    for (struct msg *msg; (msg = queue_take_back(&client->queue));)
        list_push_front(staged, &msg->link);
    client->handlers.is_unsorted = true;
}

int client_add_handler(struct client *client, int source, int tag, int context,
                       client_handler_f function)
{
    struct handlers *handlers = &client->handlers;
    const struct handler wanted = {
        .source = source, .tag = tag, .context = context, .function = function};
    if (!function)
        return CLIENT_PvmBadParam;
    if (rows_begin(handlers) < 0)
        return CLIENT_PvmNoMem;
    for (size_t i = 0; i < handlers->count; i++)
        if (handlers->rows[i].is_used && handlers_overlap(&handlers->rows[i], &wanted))
            return CLIENT_PvmExists;
    const int row = row_add(handlers, &wanted);
    if (row >= 0)
        restage_unseen(client);
    return row;
}

int client_delete_handler(struct client *client, int handler)
{
    struct handlers *handlers = &client->handlers;
    if (handler < 0)
        return CLIENT_PvmBadParam;
    if (rows_begin(handlers) < 0)
        return CLIENT_PvmNoMem;
    if ((size_t)handler >= handlers->count || !handlers->rows[handler].is_used)
        return CLIENT_PvmNotFound;
    if (handlers->rows[handler].function)
        handlers->live--;
    handlers->rows[handler] = (struct handler){.next_free = handlers->free_row};
    handlers->free_row = handler;
    return 0;
}

void client_clear_handlers(struct client *client)
{
    struct handlers *handlers = &client->handlers;
    mem_free(handlers->rows);
    handlers->rows = NULL;
    handlers->count = handlers->capacity = handlers->live = 0;
    handlers->free_row = NO_ROW;
}

int client_handler_fields(const struct client *client, int handler, int *source, int *tag,
                          int *context)
{
    if (handler < 0 || (size_t)handler >= client->handlers.count)
        return CLIENT_PvmNotFound;
    const struct handler *row = &client->handlers.rows[handler];
    *source = row->source;
    *tag = row->tag;
    *context = row->context;
    return row->is_used;
}

bool client_has_handlers(const struct client *client)
{
    return !handlers_are_idle(&client->handlers);
}

bool client_has_staged(const struct client *client)
{
    return !list_is_empty(&client->handlers.staged);
}

/* The handler for |msg|, or NULL. Handlers never overlap. */
static client_handler_f handler_of(const struct handlers *handlers, const struct msg *msg)
{
    ARRAY_EACH(row, handlers->rows, handlers->count) {
        if (row->function && queue_matches(msg, row->source, row->tag, row->context))
            return row->function;
    }
    return NULL;
}

bool handlers_match(const struct handlers *handlers, int source, uint32_t label)
{
    ARRAY_EACH(row, handlers->rows, handlers->count) {
        if (row->function && fields_overlap(row->source, source) &&
            label_matches(label, row->context, row->tag))
            return true;
    }
    return false;
}

/* ---- delivery ---- */

void handlers_deliver(struct client *client, struct msg *msg)
{
    struct list *staged = &client->handlers.staged;
    if (!list_is_empty(staged) && LIST_ENTRY(staged->prev, struct msg, link)->time > msg->time)
        client->handlers.is_unsorted = true;
    list_push_back(staged, &msg->link);
}

static void sort_staged(struct handlers *handlers)
{
    if (handlers->is_unsorted)
        queue_sort_list(&handlers->staged);
    handlers->is_unsorted = false;
}

bool client_has_older_staged(struct client *client)
{
    const struct list *staged = &client->handlers.staged, *queued = &client->queue.messages;
    if (list_is_empty(staged) || list_is_empty(queued))
        return false;
    sort_staged(&client->handlers);
    queue_sort(&client->queue);
    return LIST_ENTRY(staged->next, struct msg, link)->time <
           LIST_ENTRY(queued->prev, struct msg, link)->time;
}

/* Runs a handler with |msg| as receive buffer, its context and no send buffer. Afterwards it frees
 * the message and the handler's send buffer, and restores the program's buffers. */
static int run_handler(struct client *client, struct msg *msg, client_handler_f function,
                       client_call_f call)
{
    const int mid = bufs_give_mid(client, msg);
    if (mid < 0)
        return mid;
    struct client_thread *thread = client->thread;
    const struct client_thread before = *thread;
    struct list still_here; /* becomes empty if the handler frees the message */
    list_init(&still_here);
    list_move_back(&still_here, &msg->link);
    thread->send_mid = 0;
    thread->receive_mid = mid;
    thread->context = msg->context;
    msg_rewind(msg);
    msg->is_reading = true;
    queue_see_all(&client->queue); /* the queued messages came before |msg| */
    chain_learn(client, msg->cause);
    call(function, mid, msg->context);
    client->thread = thread;
    client_freebuf(client, thread->send_mid);
    if (!list_is_empty(&still_here))
        bufs_release(client, msg);
    thread->context = before.context;
    thread->send_mid = bufs_find(client, before.send_mid) ? before.send_mid : 0;
    thread->receive_mid = bufs_find(client, before.receive_mid) ? before.receive_mid : 0;
    return 0;
}

static void call_plainly(client_handler_f function, int mid, int context)
{
    function(mid);
}

/* Moves a staged message without a handler to the queue. */
static void pass_to_queue(struct client *client, struct msg *msg)
{
    list_remove(&msg->link);
    if (client->handlers.is_overtaken)
        queue_push_late(&client->queue, msg);
    else
        queue_push(&client->queue, msg);
    if (msg->context == TID_CONTEXT_GROUPS)
        parts_queued(client, msg);
}

int client_pass_unhandled(struct client *client)
{
    struct handlers *handlers = &client->handlers;
    bool is_behind = false, is_any = false;
    sort_staged(handlers);
    LIST_EACH_ENTRY(struct msg, msg, &handlers->staged, link) {
        if (handler_of(handlers, msg)) {
            is_behind = true;
            continue;
        }
        pass_to_queue(client, msg);
        handlers->is_overtaken |= is_behind;
        is_any = true;
    }
    return is_any;
}

/* Queues the staged messages that no handler holds up. Returns 1 if there were any. Sets *|next| to
 * the message whose handler is due, or NULL. Behind a held one for a handler, only those stay that
 * are held too (client/hold.h). */
static int pass_plain(struct client *client, struct msg **next)
{
    struct handlers *handlers = &client->handlers;
    bool is_any = false, is_behind = false;
    *next = NULL;
    if (handlers->is_running)
        return client_pass_unhandled(client);
    sort_staged(handlers);
    LIST_EACH_ENTRY(struct msg, msg, &handlers->staged, link) {
        const bool has_handler = handler_of(handlers, msg);
        if ((has_handler || is_behind) && hold_keeps(client, msg)) {
            is_behind = true;
            continue;
        }
        if (has_handler) {
            *next = msg;
            return is_any;
        }
        pass_to_queue(client, msg);
        is_any = true;
    }
    handlers->is_overtaken &= is_behind;
    return is_any;
}

bool client_handler_is_next(struct client *client)
{
    struct msg *next;
    pass_plain(client, &next);
    return next && client->queue.seen == client->queue.arrivals;
}

static int handle_one(struct client *client, client_call_f call)
{
    struct handlers *handlers = &client->handlers;
    struct msg *msg;
    if (pass_plain(client, &msg))
        return 1;
    if (!msg)
        return 0;
    handlers->is_running = true;
    const int status = run_handler(client, msg, handler_of(handlers, msg), call);
    handlers->is_running = false;
    handlers->is_overtaken &= client_has_staged(client);
    return status < 0 ? status : 1;
}

/* A message may have been queued ahead of staged ones while a handler ran. Their handlers must all
 * run before a receive may return that message. */
int client_handle_next(struct client *client, client_call_f call)
{
    const client_call_f caller = call ? call : call_plainly;
    const int first = handle_one(client, caller);
    int status = first;
    while (status > 0 && client->handlers.is_overtaken && !client->handlers.is_running)
        status = handle_one(client, caller);
    return status < 0 ? status : first;
}

int client_run_handlers(struct client *client, client_call_f call)
{
    int status, is_any = 0;
    while ((status = client_handle_next(client, call)) > 0)
        is_any = 1;
    return status < 0 ? status : is_any;
}
