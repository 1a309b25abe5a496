/* SPDX-License-Identifier: BSD-3-Clause */
/* Stores watches and sends their notices. */
#include "core/tasks/notify.h"

#include "base/mem.h"
#include "core/messages/contact.h"
#include "core/messages/fences.h"
#include "core/messages/route.h"
#include "core/messages/unknown_host.h"
#include "wire/reserved.h"

/* ---- finding watches ---- */

#define ANY UINT64_MAX /* subject or watcher */

static int index_add(struct node *node, uint64_t subject, uint64_t watcher, struct list *link)
{
    struct list *list = map_get2(&node->watches.lists, subject, watcher);
    list_init(link);
    if (!list) {
        list = mem_alloc(sizeof(*list));
        if (!list || map_put2(&node->watches.lists, subject, watcher, list) < 0) {
            mem_free(list);
            return -1;
        }
        list_init(list);
    }
    list_push_back(list, link);
    return 0;
}

static void index_remove(struct node *node, uint64_t subject, uint64_t watcher, struct list *link)
{
    const struct list *list = map_get2(&node->watches.lists, subject, watcher);
    list_remove(link);
    if (list && list_is_empty(list))
        mem_free(map_remove2(&node->watches.lists, subject, watcher));
}

/* The watch behind |after|, or the oldest after NULL; NULL at the end. */
static struct watch *index_next(const struct node *node, uint64_t subject, uint64_t watcher,
                                struct watch *after)
{
    const struct list *list = map_get2(&node->watches.lists, subject, watcher);
    size_t offset = offsetof(struct watch, of_pair);

    if (subject == ANY)
        offset = offsetof(struct watch, of_watcher);
    else if (watcher == ANY)
        offset = offsetof(struct watch, of_subject);
    const struct list *at = after ? (void *)((char *)after + offset) : list;
    return list && at->next != list ? (void *)((char *)at->next - offset) : NULL;
}

/* Oldest first; |each| may be destroyed. */
#define WATCHES_EACH(each, node, subject, watcher)                                                \
    for (struct watch *each = index_next(node, subject, watcher, NULL), *behind;                  \
         each && (behind = index_next(node, subject, watcher, each), true); each = behind)

/* ---- the watcher's side ---- */

static void watch_destroy(struct node *node, struct watch *watch)
{
    list_remove(&watch->link);
    index_remove(node, watch->subject, ANY, &watch->of_subject);
    index_remove(node, ANY, watch->watcher, &watch->of_watcher);
    index_remove(node, watch->subject, watch->watcher, &watch->of_pair);
    node->watches.count--;
    mem_free(watch);
}

static struct watch *watch_create(struct node *node, const struct task *task, int32_t what,
                                  const struct wire_tm_notify *request, uint32_t subject)
{
    struct watch *watch = mem_calloc(1, sizeof(*watch));
    if (!watch)
        return NULL;
    *watch = (struct watch){.what = what, .watcher = task->tid, .context = request->context,
                            .tag = request->tag, .subject = subject, .left = request->count};
    list_push_back(&node->watches.all, &watch->link);
    node->watches.count++;
    int failed = index_add(node, subject, ANY, &watch->of_subject);
    failed |= index_add(node, ANY, task->tid, &watch->of_watcher);
    failed |= index_add(node, subject, task->tid, &watch->of_pair);
    if (!failed)
        return watch;
    watch_destroy(node, watch);
    return NULL;
}

/* Sends the notice and frees |watch|. */
static void watch_fire(struct node *node, struct watch *watch, uint64_t after)
{
    int32_t subject = (int32_t)watch->subject;
    uint32_t source = watch->what == NOTIFY_TASK_EXIT ? watch->subject : 0;
    struct watch fired = *watch;
    watch_destroy(node, watch);
    route_notice(node, fired.watcher, source, after, fired.context, fired.tag, &subject, 1);
}

/* All watches for the end of |subject| that |watcher| has. */
static void fire_task(struct node *node, uint32_t subject, uint32_t watcher, uint64_t after)
{
    WATCHES_EACH(watch, node, subject, watcher) {
        if (watch->what == NOTIFY_TASK_EXIT)
            watch_fire(node, watch, after);
    }
}

static bool is_watched(const struct node *node, uint32_t subject, uint32_t watcher)
{
    WATCHES_EACH(watch, node, subject, watcher) {
        if (watch->what == NOTIFY_TASK_EXIT)
            return true;
    }
    return false;
}

/* The last message of |subject| to |watcher|, which may still be in flight. */
static uint64_t count_of(const struct node *node, uint32_t subject, uint32_t watcher)
{
    const struct sender *sender = map_get(&node->senders, subject);
    return sender ? sender_last(sender, watcher) : 0;
}

static void ask_host(struct node *node, const struct host *host, const struct watch *watch)
{
    struct message ask = {.type = DM_WATCH,
                          .dm_watch = {.subject = watch->subject, .watcher = watch->watcher}};
    node_send(node, host->info.epoch, &ask);
}

/* The log has caught up, so a host that is still unknown does not exist. */
static void host_never_joined(struct node *node, struct command *command, struct message *answer)
{
    struct message barrier;
    if (message_decode(command->body.data, command->body.length, &node->scratch, &barrier) < 0) {
        node_fatal(node, "no memory for a notice");
        return;
    }
    WATCHES_EACH(watch, node, barrier.cmd_barrier.subject, ANY) {
        if (watch->host_is_unknown)
            watch_fire(node, watch, 0);
    }
}

/* Defers a watch until the log has caught up. False if its host cannot appear, or without
 * memory. */
static bool wait_for_host(struct node *node, struct watch *watch)
{
    struct command_ask ask = {.lane = COMMAND_SHORT, .finish = host_never_joined};
    watch->host_is_unknown = unknown_host_may_join(node, watch->subject) &&
                             unknown_host_ask(node, &ask, watch->subject) == 0;
    return watch->host_is_unknown;
}

/* True if DM_WATCH was already sent for this subject and watcher. */
static bool was_asked(const struct node *node, const struct watch *watch)
{
    WATCHES_EACH(other, node, watch->subject, watch->watcher) {
        if (other != watch && !other->host_is_unknown && other->what == NOTIFY_TASK_EXIT)
            return true;
    }
    return false;
}

void notify_unknown_hosts(struct node *node)
{
    LIST_EACH_ENTRY(struct watch, watch, &node->watches.all, link) {
        const struct host *host = host_by_tid(&node->hosts, watch->subject);
        if (!watch->host_is_unknown || (!host && unknown_host_may_join(node, watch->subject)))
            continue;
        if (!host) {
            watch_fire(node, watch, 0);
            continue;
        }
        if (watch->what == NOTIFY_TASK_EXIT && !was_asked(node, watch))
            ask_host(node, host, watch);
        watch->host_is_unknown = false;
    }
}

/* Returns -1 without memory. */
static int watch_task(struct node *node, struct task *task,
                      const struct wire_tm_notify *request, uint32_t subject)
{
    const struct host *host = host_by_tid(&node->hosts, subject);
    bool is_here = node_is_own_tid(node, subject);
    bool is_known = is_here ? task_find(&node->tasks, subject) != NULL : host != NULL;
    bool ask = !is_here && is_known && !is_watched(node, subject, task->tid);
    struct watch *watch = watch_create(node, task, NOTIFY_TASK_EXIT, request, subject);
    if (!watch)
        return -1;
    contact_note(node, task, subject);
    if (is_here && !is_known)
        retire_tid(node, subject);
    if (!tid_is_task(subject) || (!is_known && !wait_for_host(node, watch)))
        watch_fire(node, watch, count_of(node, subject, task->tid));
    else if (ask)
        ask_host(node, host, watch);
    return 0;
}

static int watch_host(struct node *node, const struct task *task,
                      const struct wire_tm_notify *request, uint32_t subject)
{
    struct watch *watch = watch_create(node, task, NOTIFY_HOST_DELETE, request, subject);
    if (!watch)
        return -1;
    if (!host_by_tid(&node->hosts, subject) && !wait_for_host(node, watch))
        watch_fire(node, watch, 0);
    return 0;
}

static bool is_same(const struct watch *watch, int32_t what, const struct wire_tm_notify *request)
{
    return watch->what == what && watch->context == request->context && watch->tag == request->tag;
}

static void forget_additions(struct node *node, const struct task *task,
                             const struct wire_tm_notify *request)
{
    WATCHES_EACH(watch, node, 0, task->tid) {
        if (is_same(watch, NOTIFY_HOST_ADD, request))
            watch_destroy(node, watch);
    }
}

/* One registration for each (task, context, tag): a later call takes its place (NTF-4). */
static int watch_additions(struct node *node, const struct task *task,
                           const struct wire_tm_notify *request)
{
    forget_additions(node, task, request);
    if (request->count == 0)
        return 0;
    return watch_create(node, task, NOTIFY_HOST_ADD, request, 0) ? 0 : -1;
}

/* Fires the oldest matching watch. Any tid of a host identifies that host. */
static void cancel_one(struct node *node, const struct task *task, int32_t what,
                       const struct wire_tm_notify *request, uint32_t tid)
{
    const bool is_host = what == NOTIFY_HOST_DELETE;
    const uint32_t mask = is_host ? TID_HOST : UINT32_MAX;
    WATCHES_EACH(watch, node, is_host ? ANY : tid, task->tid) {
        if (is_same(watch, what, request) && (watch->subject & mask) == (tid & mask)) {
            /* The task lives: its notice must not wait for the end of a direct route from it. */
            watch->what |= NOTIFY_CANCEL;
            watch_fire(node, watch, 0);
            return;
        }
    }
}

/* Cancelling fires a watch for an exit or deletion, but only drops one for new hosts (NTF-6). */
static void cancel(struct node *node, const struct task *task, int32_t what,
                   const struct wire_tm_notify *request)
{
    if (what == NOTIFY_HOST_ADD) {
        forget_additions(node, task, request);
        return;
    }
    for (size_t i = 0; i < request->tids.count; i++)
        cancel_one(node, task, what, request, request->tids.items[i]);
}

void notify_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct wire_tm_notify *request = &message->tm_notify;
    struct task *task = conn->task;
    int32_t what = request->what & ~NOTIFY_CANCEL;
    int failed = 0;
    if (request->what & NOTIFY_CANCEL) {
        cancel(node, task, what, request);
        return;
    }
    if (what == NOTIFY_HOST_ADD)
        failed = watch_additions(node, task, request);
    for (size_t i = 0; !failed && i < request->tids.count; i++) {
        if (what == NOTIFY_TASK_EXIT)
            failed = watch_task(node, task, request, request->tids.items[i]);
        else if (what == NOTIFY_HOST_DELETE)
            failed = watch_host(node, task, request, request->tids.items[i]);
    }
    /* Nobody may be left waiting, and TM_NOTIFY has no answer. Closing the connection would drop
     * the rest of the socket, while later messages may have come through shared memory. Their
     * receivers would wait for ever at that gap. */
    if (failed)
        node_fatal(node, "no memory for a watch");
}

void notify_ended(struct node *node, uint64_t peer, const struct message *message)
{
    const struct wire_dm_ended *ended = &message->dm_ended;
    const struct host *host = host_by_tid(&node->hosts, ended->subject);
    if (!host || host->info.epoch != peer)
        return;
    fire_task(node, ended->subject, ended->watcher, ended->after);
    struct sender *watcher = map_get(&node->senders, ended->watcher);
    if (watcher)
        sender_forget(watcher, ended->subject);
}

size_t notify_count(const struct node *node, uint32_t watcher)
{
    size_t count = 0;
    WATCHES_EACH(watch, node, ANY, watcher) {
        if (watch->context != TID_CONTEXT_CONTROL)
            count++;
    }
    return count;
}

void notify_forget_watcher(struct node *node, uint32_t watcher)
{
    WATCHES_EACH(watch, node, ANY, watcher)
        watch_destroy(node, watch);
}

/* ---- the subject's side ---- */

/* The removal of a deleted host tells of its tasks, after the host itself (NTF-7). */
static void tell_ended(struct node *node, uint64_t peer, uint32_t subject, uint32_t watcher)
{
    struct message ended = {.type = DM_ENDED,
                            .dm_ended = {.subject = subject, .watcher = watcher,
                                         .after = count_of(node, subject, watcher)}};
    if (!node->halting.is_deleted)
        node_send(node, peer, &ended);
}

void notify_watch(struct node *node, uint64_t peer, const struct message *message)
{
    uint32_t subject = message->dm_watch.subject;
    uint32_t watcher = message->dm_watch.watcher;
    struct task *task = task_find(&node->tasks, subject);
    if (!task) {
        tell_ended(node, peer, subject, watcher);
        if (node_is_own_tid(node, subject))
            retire_tid(node, subject);
        return;
    }
    if (map_put2(&task->watchers, peer, watcher, task) < 0)
        node_fatal(node, "no memory for a watch");
}

void notify_drop_remote(struct task *task)
{
    map_fini(&task->watchers);
}

void notify_task_ended(struct node *node, struct task *task)
{
    WATCHES_EACH(watch, node, task->tid, ANY) {
        if (watch->what != NOTIFY_TASK_EXIT)
            continue;
        fences_before_notice(node, task, watch->watcher);
        watch_fire(node, watch, sender_last(task->sender, watch->watcher));
    }
    for (size_t i = 0; i < task->watchers.count; i++) {
        const struct map_entry *watch = &task->watchers.entries[i];
        tell_ended(node, watch->key, task->tid, (uint32_t)watch->key2);
    }
    notify_drop_remote(task);
}

void notify_own_exit(struct node *node, const struct task *task)
{
    fire_task(node, task->tid, task->tid, sender_last(task->sender, task->tid));
}

void notify_forget_peer(struct node *node, uint64_t peer)
{
    TASKS_EACH(task, &node->tasks) {
        struct map *watchers = &task->watchers;
        for (size_t i = watchers->count; i-- > 0;) {
            if (watchers->entries[i].key == peer)
                map_remove2(watchers, peer, watchers->entries[i].key2);
        }
    }
}

/* ---- hosts ---- */

/* The host first, then its tasks, as the original does (NTF-7). */
void notify_host_gone(struct node *node, const struct host *host)
{
    static const int32_t order[] = {NOTIFY_HOST_DELETE, NOTIFY_TASK_EXIT};
    for (size_t i = 0; i < ARRAY_LEN(order); i++) {
        LIST_EACH_ENTRY(struct watch, watch, &node->watches.all, link) {
            if (watch->what == order[i] && tid_host_number(watch->subject) == host->info.number)
                watch_fire(node, watch, 0);
        }
    }
}

void notify_hosts_added(struct node *node, const struct hosts_change *change)
{
    size_t count = change->added_count;
    size_t filled = 0;
    int32_t *ints = mem_calloc(count + 1, sizeof(*ints));
    if (!ints) {
        node_fatal(node, "no memory for a notice");
        return;
    }
    LIST_EACH_ENTRY(struct host, host, &change->added, added)
        ints[++filled] = (int32_t)tid_of_host(host->info.number);
    ints[0] = (int32_t)filled;
    LIST_EACH_ENTRY(struct watch, watch, &node->watches.all, link) {
        if (watch->what != NOTIFY_HOST_ADD)
            continue;
        route_notice(node, watch->watcher, 0, 0, watch->context, watch->tag, ints, filled + 1);
        if (watch->left > 0 && --watch->left == 0)
            watch_destroy(node, watch);
    }
    mem_free(ints);
}

void notify_fini(struct node *node)
{
    LIST_EACH_ENTRY(struct watch, watch, &node->watches.all, link)
        watch_destroy(node, watch);
    map_fini(&node->watches.lists);
}
