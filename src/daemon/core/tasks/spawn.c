/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends the parts of a spawn to their hosts and collects the results. */
#include "core/tasks/spawn.h"

#include "core/tasks/terminal.h"
#include "base/folder_service.h"
#include "base/each.h"
#include "core/state/reason.h"
#include "core/tasks/child.h"
#include "core/tasks/owner.h"
#include "core/tables/place.h"
#include "core/tasks/programs.h"
#include "core/tasks/start.h"
#include "wire/arch.h"
#include "wire/host_marks.h"

#include <string.h>

static void fill_results(struct wait *wait, uint32_t first, uint32_t count, int32_t result)
{
    for (uint32_t i = 0; i < count; i++)
        wait->tids[first + i] = result;
}

static void add_part(struct node *node, struct wait *wait, const struct host *host, uint32_t first,
                     uint32_t count)
{
    const char *name = arena_format(&wait->arena, "%s", host->info.name);
    struct wait_part *part = name ? wait_expect(wait, host->info.epoch, first, count) : NULL;
    if (!part) {
        fill_results(wait, first, count, STATUS_NO_MEM);
        return;
    }
    part->host_name = name;
    part->is_unsent = true;
}

/* This host's part runs the file that was found for the description. A name without '/' is searched
 * again for compute nodes, which have a search path of their own. */
static void start_own_part(struct node *node, const struct wait *wait,
                           const struct wire_dm_spawn *spawn)
{
    const struct asker asker = {.peer = node->config.epoch, .wait = wait->number};
    const struct program_found *found = &wait->program.found;
    const bool is_found =
        found->path && (!mpp_is_meant(node, spawn->flags) || strchr(spawn->file, '/'));
    start_part(node, asker, spawn, is_found ? found : NULL);
}

/* The sinks of the new tasks: those of the request, or else the registered tracer. */
static void get_sinks(struct node *node, const struct wait *wait, struct wire_sink sinks[2])
{
    const struct wire_sink_list *given = &wait->request.tm_spawn.sinks;
    for (size_t i = 0; i < 2; i++)
        sinks[i] = i < given->count ? given->items[i] : (struct wire_sink){0};
    tracing_default(node, sinks);
}

static void send_part(struct node *node, const struct wait *wait, struct wait_part part)
{
    const struct wire_tm_spawn *request = &wait->request.tm_spawn;
    struct message message = {.type = DM_SPAWN,
                              .dm_spawn = {.wait = wait->number,
                                           .parent = request->flags & SPAWN_NO_PARENT
                                                         ? STATUS_PARENT_NOT_SET
                                                         : wait->parent,
                                           .file = request->file,
                                           .flags = request->flags,
                                           .directory = place_directory(request->where),
                                           .count = part.count,
                                           .argv = request->argv,
                                           .environment = request->environment,
                                           .context = request->context,
                                           .sinks = request->sinks,
                                           .instance = part.first,
                                           .total = (uint32_t)wait->tid_count,
                                           .spawner = (uint32_t)wait->parent,
                                           .program = wait->program.description,
                                           .caller = request->caller,
                                           .vacancy = {wait->spawned != NULL, &wait->vacancy}}};
    if (part.host == node->config.epoch) {
        start_own_part(node, wait, &message.dm_spawn);
        return;
    }
    struct wire_sink sinks[2];
    get_sinks(node, wait, sinks);
    tracing_expect(node, &sinks[SINK_TRACE]);
    message.dm_spawn.caller = owner_withhold_secrets(node, request->caller);
    node_send(node, part.host, &message);
}

static bool is_due(const struct wait_part *part)
{
    return part->is_unsent && !part->is_done;
}

/* Sends the parts that are due, or fails them with |status|. A refusal may add parts meanwhile. */
static void send_parts(struct node *node, struct wait *wait, int32_t status)
{
    const bool was_started = wait->is_started;
    wait->is_started = false; /* the wait must not end in this loop */
    for (size_t i = 0; i < wait->part_count && wait->program.state != PROGRAM_ASKED; i++) {
        struct wait_part *part = &wait->parts[i];
        if (!is_due(part))
            continue;
        part->is_unsent = false;
        if (status == STATUS_OK) {
            send_part(node, wait, *part);
        } else {
            fill_results(wait, part->first, part->count, status);
            wait_answered(node, wait, part);
        }
    }
    wait->is_started = was_started;
}

static void describe_and_send(struct node *node, struct wait *wait)
{
    bool has_other_hosts = false;
    ARRAY_EACH(part, wait->parts, wait->part_count)
        has_other_hosts |= is_due(part) && part->host != node->config.epoch;
    if (!programs_describe(node, wait, has_other_hosts))
        send_parts(node, wait, STATUS_OK);
}

void spawn_described(struct node *node, struct wait *wait, int32_t status)
{
    send_parts(node, wait, status);
    wait_start(node, wait);
}

static bool has_refused(const struct wait *wait, uint64_t host)
{
    ARRAY_EACH(part, wait->parts, wait->part_count) {
        if (part->is_refused && part->host == host)
            return true;
    }
    return false;
}

static const struct mbox_class *find_box(const struct node *node, const char *prefix,
                                         const struct host *host)
{
    char name[sizeof(HOST_CLAIMS) + HOST_NAME_BYTES_MAX];
    str_format(name, sizeof(name), "%s%s", prefix, host->info.name);
    return mboxes_class(&node->mboxes, name);
}

/* The rule of wire/host_marks.h. */
static bool is_cluster_of_others(const struct node *node, const struct wait *wait,
                                 const struct host *host)
{
    const struct wire_tm_spawn *request = &wait->request.tm_spawn;
    const bool is_named = (request->flags & (SPAWN_HOST | SPAWN_COMPLEMENT)) == SPAWN_HOST;
    if (is_named || !arch_has_nodes(host->info.arch) || host->info.number == node->config.number ||
        !find_box(node, HOST_MARKS, host))
        return false;
    const uint32_t owner = caller_owner(caller_in(request->caller))->tid;
    const struct mbox_class *claims = find_box(node, HOST_CLAIMS, host);
    for (size_t i = 0; claims && i < claims->count; i++) {
        const uint32_t tid = claims->entries[i].owner;
        if (tid == owner || tid == (uint32_t)wait->parent)
            return false;
    }
    return true;
}

/* Takes out of |numbers| the clusters of others, the hosts that have refused, and those known to be
 * dead unless the request names a host or an architecture. Returns the number that remain. */
static size_t drop_unfit_hosts(const struct node *node, const struct wait *wait, uint32_t *numbers,
                               size_t count)
{
    const bool is_named = wait->request.tm_spawn.flags & (SPAWN_HOST | SPAWN_ARCH);
    size_t kept = 0;
    for (size_t i = 0; i < count; i++) {
        const struct host *host = host_by_number(&node->hosts, numbers[i]);
        const uint64_t epoch = host->info.epoch;
        const struct peer *peer = peer_find(node, epoch);
        const bool is_dead = peer && (peer->is_down || peer->is_dead);
        if ((!is_dead || is_named) && !has_refused(wait, epoch) &&
            !is_cluster_of_others(node, wait, host))
            numbers[kept++] = numbers[i];
    }
    return kept;
}

static void tell_no_host(struct node *node, const struct wait *wait)
{
    const struct wire_tm_spawn *request = &wait->request.tm_spawn;
    const char *lack = "has the architecture";

    if (request->flags & SPAWN_COMPLEMENT)
        lack = "is left without";
    else if (request->flags & SPAWN_HOST)
        lack = "has the name";
    reason_tell_wait(node, wait->number,
                     "no host of the virtual machine %s \"%s\"; `pvm conf` lists the hosts, "
                     "`pvm add HOST` adds one", lack, request->where);
    HOSTS_EACH(host, &node->hosts) {
        if (is_cluster_of_others(node, wait, host))
            reason_tell_wait(node, wait->number,
                             "\"%s\" is the cluster of another run; to use it, name it by -H or -S",
                             host->info.name);
    }
}

/* Gives the first tasks to the hosts of these |slots|. Returns how many it has placed. */
static uint32_t fill_slots(struct node *node, struct wait *wait, struct wire_span_list slots,
                           uint32_t count)
{
    uint32_t placed = 0;
    ARRAY_EACH(span, slots.items, slots.count) {
        const struct host *host = host_by_tid(&node->hosts, span->key);
        const uint32_t part = MIN_OF(span->count, count - placed);
        if (part > 0 && host && !is_cluster_of_others(node, wait, host)) {
            add_part(node, wait, host, placed, part);
            placed += part;
        }
    }
    return placed;
}

/* Places |count| tasks, from index |first|, on the hosts that are eligible now. Returns false if
 * there is none. */
static bool place_tasks(struct node *node, struct wait *wait, uint32_t first, uint32_t count)
{
    const struct wire_tm_spawn *request = &wait->request.tm_spawn;
    size_t hosts = node->hosts.count;
    uint32_t *numbers = arena_calloc(&wait->arena, hosts, sizeof(*numbers));
    struct spawn_part *parts = arena_calloc(&wait->arena, hosts, sizeof(*parts));
    if (!numbers || !parts) {
        fill_results(wait, first, count, STATUS_NO_MEM);
        return true;
    }
    size_t chosen = place_choose(&node->hosts, request->flags, request->where,
                                 node->config.number, numbers);
    chosen = drop_unfit_hosts(node, wait, numbers, chosen);
    size_t part_count = place_divide(numbers, chosen, count, &node->placement_next, parts);
    ARRAY_EACH(part, parts, part_count) {
        const struct host *host = host_by_number(&node->hosts, part->number);
        add_part(node, wait, host, first, part->count);
        first += part->count;
    }
    if (chosen > 0)
        describe_and_send(node, wait);
    return chosen > 0;
}

static void refuse_spawn(struct node *node, struct conn *conn, uint32_t wait, int32_t status)
{
    struct message answer = {.type = TM_SPAWNED, .tm_spawned = {.wait = wait, .status = status}};
    node_answer(node, conn, &answer);
}

void spawn_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct wire_tm_spawn *request = &message->tm_spawn;
    struct asker asker = {.conn = conn, .wait = request->wait};
    if (request->count < 1 || request->count > SPAWN_COUNT_MAX) {
        refuse_spawn(node, conn, request->wait,
                     request->count < 1 ? STATUS_BAD_PARAM : STATUS_OUT_OF_RES);
        return;
    }
    struct wait *wait = wait_create(node, WAIT_SPAWN, asker);
    if (wait)
        wait->tids = arena_calloc(&wait->arena, request->count, sizeof(*wait->tids));
    if (!wait || !wait->tids || wait_keep_request(node, wait) < 0) {
        wait_destroy(node, wait);
        refuse_spawn(node, conn, request->wait, STATUS_NO_MEM);
        return;
    }
    wait->tid_count = request->count;
    wait->parent = (int32_t)conn->task->tid;
    if (request->flags & SPAWN_NO_PARENT) /* each command of a console gets its own warnings */
        map_fini(&conn->task->told);
    const struct wire_caller *caller = caller_in(wait->request.tm_spawn.caller);
    if (caller->is_first) {
        conn->task->is_owner = true;
        node->placement_next = node->config.number; /* its first task runs here */
    }
    wait->program.description = caller->build;
    const uint32_t placed = fill_slots(node, wait, caller->slots, request->count);
    if (!place_tasks(node, wait, placed, request->count - placed)) {
        tell_no_host(node, wait);
        fill_results(wait, 0, request->count, STATUS_NO_HOST);
    }
    wait_start(node, wait);
}

/* Gives |wait| a request for one task like those of the DM_SPAWN |recipe|, of the same build but
 * without its placement. Returns false if there is no recipe, or no memory, or if `pvm --no-local`
 * runs on |host|. */
static bool follow_recipe(struct wait *wait, struct slice recipe, const struct host *host)
{
    const uint32_t placement = SPAWN_HOST | SPAWN_ARCH | SPAWN_COMPLEMENT;
    struct message message;
    const struct wire_dm_spawn *spawn = &message.dm_spawn;
    if (!recipe.buf || message_decode(recipe.data, recipe.length, &wait->arena, &message) < 0)
        return false;
    if (spawn->flags & SPAWN_COMPLEMENT && caller_in(spawn->caller)->is_first &&
        tid_host_number(spawn->spawner) == host->info.number)
        return false;
    wait->parent = (int32_t)spawn->spawner;
    wait->program.description = spawn->program;
    wait->request = (struct message){
        .type = TM_SPAWN,
        .tm_spawn = {.file = spawn->file,
                     .flags = spawn->flags & ~placement,
                     .where = arena_format(&wait->arena, ":%s", spawn->directory),
                     .count = 1,
                     .argv = spawn->argv,
                     .environment = spawn->environment,
                     .context = spawn->context,
                     .sinks = spawn->sinks,
                     .caller = spawn->caller}};
    wait->tids = arena_calloc(&wait->arena, 1, sizeof(*wait->tids));
    wait->tid_count = 1;
    return wait->request.tm_spawn.where && wait->tids;
}

bool spawn_again(struct node *node, const struct task *model, const struct host *host,
                 const struct wire_vacancy *vacancy, spawned_f spawned)
{
    struct wait *wait = wait_create(node, WAIT_SPAWN, (struct asker){0});
    if (!wait || !follow_recipe(wait, model->recipe, host) ||
        is_cluster_of_others(node, wait, host)) {
        wait_destroy(node, wait);
        return false;
    }
    wait->vacancy = *vacancy;
    wait->spawned = spawned;
    owner_tell_replacing(node, &wait->request.tm_spawn.sinks, 1);
    add_part(node, wait, host, 0, 1);
    describe_and_send(node, wait);
    wait_start(node, wait);
    return true;
}

void spawn_part_lost(struct node *node, struct wait *wait, struct wait_part *part)
{
    reason_tell_wait(node, wait->number,
                     "host \"%s\" was lost before it answered, and may have started %u of the "
                     "tasks; spawn them again if they may run twice", part->host_name, part->count);
    fill_results(wait, part->first, part->count, STATUS_HOST_FAIL);
}

/* |part| stays open meanwhile, so that the wait cannot end. Returns its new address. */
static struct wait_part *place_again(struct node *node, struct wait *wait, struct wait_part *part)
{
    const ptrdiff_t index = part - wait->parts;
    part->is_refused = true;
    if (place_tasks(node, wait, part->first, part->count))
        return &wait->parts[index];
    reason_tell_wait(node, wait->number,
                     "host \"%s\" starts no tasks: it is leaving the virtual machine, or has no "
                     "memory or no build for its processor; choose another host",
                     part->host_name);
    fill_results(wait, part->first, part->count, STATUS_HOST_FAIL);
    return part;
}

/* As wait_find(), for the part of a spawn that begins with task |first|. */
static struct wait *find_part(const struct node *node, uint32_t number, uint64_t host,
                              uint32_t first, struct wait_part **part)
{
    struct wait *wait = wait_find(node, number, WAIT_SPAWN, host, part);

    for (size_t i = 0; wait && i < wait->part_count; i++) {
        *part = &wait->parts[i];
        if (!(*part)->is_done && (*part)->host == host && (*part)->first == first)
            return wait;
    }
    return NULL;
}

static void take_tids(struct wait *wait, const struct wait_part *part, const struct wire_i32s *tids)
{
    for (uint32_t i = 0; i < part->count; i++)
        wait->tids[part->first + i] = i < tids->count ? tids->items[i] : STATUS_DSYS_ERR;
}

void spawn_part_done(struct node *node, uint32_t number, uint64_t host, uint32_t first,
                     const struct wire_i32s *tids)
{
    struct wait_part *part;
    struct wait *wait = find_part(node, number, host, first, &part);

    if (!wait)
        return;
    if (tids->count == 0) {
        wait_answered(node, wait, place_again(node, wait, part));
        return;
    }
    take_tids(wait, part, tids);
    wait_answered(node, wait, part);
}

void spawn_answer(struct node *node, uint64_t peer, const struct message *message)
{
    const struct wire_dm_spawned *spawned = &message->dm_spawned;
    spawn_part_done(node, spawned->wait, peer, spawned->instance, &spawned->tids);
}

void spawn_traced_answer(struct node *node, uint64_t peer, const struct message *message)
{
    const struct wire_dm_spawned_traced *spawned = &message->dm_spawned_traced;
    struct wait_part *part;
    struct wait *wait = find_part(node, spawned->wait, peer, spawned->instance, &part);

    if (!wait)
        return;
    take_tids(wait, part, &spawned->tids);
    part->tracer = spawned->tracer;
    part->after = spawned->after;
    if (!tracing_is_coming(node, peer, part->tracer, part->after) ||
        timer_set(node, &wait->traced, node->now_ns + node->config.dead_after_ns) < 0)
        wait_answered(node, wait, part);
}

/* Closes the answered parts whose events are no longer worth waiting for. May free |wait|. */
static void close_traced(struct node *node, struct wait *wait, bool is_late)
{
    wait->is_started = false; /* the wait must not end in this loop */
    for (size_t i = 0; i < wait->part_count; i++) {
        struct wait_part *part = &wait->parts[i];
        if (part->tracer && !part->is_done &&
            (is_late || !tracing_is_coming(node, part->host, part->tracer, part->after)))
            wait_answered(node, wait, part);
    }
    wait_start(node, wait);
}

void spawn_frame_routed(struct node *node, uint64_t peer, const struct frame *frame)
{
    if (!tracing_routed(node, peer, frame))
        return;
    LIST_EACH_ENTRY(struct wait, wait, &node->waits.all, link) {
        if (wait->kind == WAIT_SPAWN)
            close_traced(node, wait, false);
    }
}

void spawn_traced_timer(struct node *node, struct timer *timer)
{
    close_traced(node, CONTAINER_OF(timer, struct wait, traced), true);
}

/* Tids of those that started first, in the order of the call, then the errors (API-26). */
static void sort_results(struct wait *wait, int32_t *sorted)
{
    size_t at = 0;
    for (int pass = 0; pass < 2; pass++) {
        for (size_t i = 0; i < wait->tid_count; i++) {
            if ((wait->tids[i] > 0) == (pass == 0))
                sorted[at++] = wait->tids[i];
        }
    }
}

/* A host may be lost after its answer, while another host still copies the program. The spawner
 * has heard of the loss already, and would wait for ever for the output of those tasks. */
static void fail_lost_parts(struct node *node, struct wait *wait)
{
    for (size_t i = 0; i < wait->part_count; i++) {
        struct wait_part *part = &wait->parts[i];
        if (!part->is_refused && wait->tids[part->first] > 0 &&
            !host_by_epoch(&node->hosts, part->host))
            spawn_part_lost(node, wait, part);
    }
}

static void announce_tasks(struct node *node, struct wait *wait)
{
    int32_t *sorted = arena_calloc(&wait->arena, wait->tid_count, sizeof(*sorted));
    if (!sorted || wait->status < 0) {
        refuse_spawn(node, wait->asker.conn, wait->asker.wait,
                     sorted ? wait->status : STATUS_NO_MEM);
        return;
    }
    sort_results(wait, sorted);
    struct wire_sink sinks[2];
    get_sinks(node, wait, sinks);
    for (size_t i = 0; i < wait->tid_count && sorted[i] > 0; i++) {
        tracing_spawned(node, &sinks[SINK_TRACE], (uint32_t)sorted[i], wait->parent);
        output_tell(node, &sinks[SINK_OUTPUT], (uint32_t)sorted[i], OUTPUT_SPAWNED, wait->parent);
    }
    struct message answer = {.type = TM_SPAWNED,
                             .tm_spawned = {.wait = wait->asker.wait,
                                            .tids = {.count = wait->tid_count, .items = sorted}}};
    if (wait->asker.conn)
        holders_spawned(node, wait->asker.conn->task, &answer.tm_spawned.tids);
    node_answer(node, wait->asker.conn, &answer);
}

void spawn_finish(struct node *node, struct wait *wait)
{
    fail_lost_parts(node, wait);
    announce_tasks(node, wait);
    if (!wait->spawned)
        return;
    wait->spawned(node, wait, wait->status < 0 ? wait->status : wait->tids[0]);
    owner_tell_replacing(node, &wait->request.tm_spawn.sinks, -1);
}
