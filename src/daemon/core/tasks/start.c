/* SPDX-License-Identifier: BSD-3-Clause */
/* Creates the tasks of one part of a spawn and builds their arguments and environment. */
#include "core/tasks/start.h"

#include "base/each.h"
#include "base/folder_service.h"
#include "base/owner.h"
#include "base/ranks.h"
#include "core/messages/route.h"
#include "core/state/reason.h"
#include "core/tasks/child.h"
#include "core/tasks/life.h"
#include "core/tasks/owner.h"
#include "core/tables/place.h"
#include "core/tasks/programs.h"
#include "core/tasks/spawn.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* A child's mask when the spawner sent none: no trace event is on (CST-21). */
#define TRACE_MASK_NONE "@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@"

/* Every child gets these unless its spawner sets them (API-31). */
static const char *const defaults[] = {("PVMTMASK=" TRACE_MASK_NONE), "PVMTRCBUF=0", "PVMTRCOPT=0"};
/* Makes libfabric over TCP send 64 KiB eagerly and bypass its emulation layer. It reads these once,
 * and all tasks must agree, so they are set before the start. With libfabric 1.17, a limit above
 * the piece size of long messages makes tasks lose their route.
 *
 * USE_SRX gives verbs one receive queue for all connections, as TCP has. Without it ofi_rxm crashes
 * when a message arrives while either side closes: rxm_close_conn() frees the connection's queue,
 * and then posts that message's buffer to it again (1.17 to 2.4; libfabric's issue 11828). */
static const char *const node_defaults[] = {"FI_OFI_RXM_EAGER_LIMIT=131072",
                                            "FI_OFI_RXM_ENABLE_PASSTHRU=1", "FI_OFI_RXM_USE_SRX=1"};
enum {
    OWN_VARIABLES_MAX = ARRAY_LEN(defaults) + ARRAY_LEN(node_defaults) + RANKS_VARIABLES_MAX + 13
};

const char *start_find_variable(const struct wire_texts *environment, const char *prefix)
{
    ARRAY_EACH(variable, environment->items, environment->count) {
        if (str_has_prefix(*variable, prefix))
            return *variable + strlen(prefix);
    }
    return NULL;
}

static bool is_given(const struct wire_texts *environment, const char *variable)
{
    size_t length = strcspn(variable, "=") + 1;
    for (size_t i = 0; i < environment->count; i++) {
        if (strncmp(environment->items[i], variable, length) == 0)
            return true;
    }
    return false;
}

const char *start_require_text(struct node *node, const char *text)
{
    if (!text)
        node_fatal(node, "no memory for an environment");
    return text;
}

/* The value of FOLDER_PROGRAM, or NULL. */
static const char *program_for_entry(const struct wire_dm_spawn *spawn)
{
    const char *folder = start_find_variable(&spawn->environment, FOLDER_VARIABLE "=");
    struct program program;
    if (!folder || !*folder || !program_read(&program, spawn->program.data, spawn->program.length))
        return NULL;
    return program.files[0].name;
}

bool start_is_foreign(const struct node *node, const struct wire_dm_spawn *spawn)
{
    return tid_host_number(spawn->spawner) != node->config.number;
}

const struct wire_caller *start_copy_caller(struct node *node, const struct wire_caller *caller,
                                            bool may_search)
{
    struct wire_caller brief = *caller;
    struct message copy, message = {.type = TM_PROGRAM, .tm_program.caller = {1, &brief}};
    brief.slots.count = brief.computers.count = brief.nodes.count = brief.build.length = 0;
    if (!may_search)
        brief.command = "";
    if (node_copy_message(&node->effects->arena, &copy, &message) == 0)
        return copy.tm_program.caller.items;
    node_fatal(node, "no memory for the record of a spawn");
    return caller_in((struct wire_caller_list){0});
}

/* Writes the variable of the owner, and those that number its first tasks. Returns how many. */
static size_t add_of_owner(struct node *node, const struct wire_dm_spawn *spawn,
                           const struct child *child, const char **items)
{
    const struct wire_caller *caller = caller_in(spawn->caller);
    struct rank_place place = caller_locate_rank(caller, child->owned.index);
    struct strbuf variables = {0};
    size_t count = 0;
    strbuf_addf(&variables, OWNER_VARIABLE "=");
    caller_format(&variables, &(struct wire_caller){.owner = caller->owner});
    strbuf_add(&variables, "", 1);
    if (child->owned.is_first)
        strbuf_addf(&variables, "PVM_INDEX=%u%cPVM_COUNT=%u%c", child->owned.index, 0,
                    caller->has_ranks ? place.size : spawn->total, 0);
    if (place.local_size == 0) {
        place.local_rank = child->place.place;
        place.local_size = MAX_OF(child->place.together, place.local_rank + 1);
    }
    if (caller->has_ranks)
        ranks_add_variables(&place, &variables);
    for (size_t at = 0; at < variables.length; at += strlen(variables.text + at) + 1)
        items[count++] = arena_strdup(&node->effects->arena, variables.text + at);
    if (variables.failed)
        node_fatal(node, "no memory for an environment");
    strbuf_fini(&variables);
    return count;
}

static const char *const *make_environment(struct node *node, const struct wire_dm_spawn *spawn,
                                           const struct child *child)
{
    struct arena *arena = &node->effects->arena;
    const uint64_t cookie = child->task->cookie;
    const char *fabric = node->config.mpp.fabric;
    size_t count = 0;
    const char **items = arena_calloc(arena, spawn->environment.count + OWN_VARIABLES_MAX + 1,
                                      sizeof(*items));
    if (!items) {
        node_fatal(node, "no memory for an environment");
        return NULL;
    }
    items[count++] = arena_format(arena, "PVMEPID=%" PRIu64, cookie);
    for (size_t i = 0; i < spawn->environment.count; i++) {
        const char *variable = spawn->environment.items[i];
        if (str_has_prefix(variable, "PVM_TID=")) /* pvm_export(3) */
            items[count++] = arena_format(arena, "PVM_TID=%u", child->task->tid);
        else
            items[count++] = node_text(node, variable);
    }
    if (child->owned.owner)
        count += add_of_owner(node, spawn, child, items + count);
    for (size_t i = 0; i < ARRAY_LEN(defaults); i++) {
        if (!is_given(&spawn->environment, defaults[i]))
            items[count++] = defaults[i];
    }
    items[count++] = arena_format(arena, "PVMCTX=0x%" PRIx32, spawn->context);
    if (*spawn->directory)
        items[count++] = arena_format(arena, "PVMSPAWNWD=%s", spawn->directory);
    if (child->is_on_node) {
        const struct pool_node *held = &node->mpp.pool.nodes[child->place.node];
        if (held->cpus)
            items[count++] = arena_format(arena, "PVM_HOST_SLOTS=%u", held->cpus);
        if (held->shares && caller_in(spawn->caller)->demand)
            items[count++] = arena_format(arena, "PVM_HOST_JOBS=%u", held->shares);
        items[count++] = arena_format(arena, "PVM_NODE=%u", child->place.node);
        items[count++] = arena_format(arena, "PVM_ARCH=%s", node->config.arch);
        for (size_t i = 0; i < ARRAY_LEN(node_defaults); i++) {
            if (!is_given(&spawn->environment, node_defaults[i]))
                items[count++] = node_defaults[i];
        }
    }
    const char *program = program_for_entry(spawn);
    if (program)
        items[count++] = arena_format(arena, FOLDER_PROGRAM "=%s", program);
    if (child->proxy)
        items[count++] = "PVMPROXIED=1";
    if (child->is_on_node && fabric)
        items[count++] = arena_format(arena, "PVM_FABRIC=%s", fabric);
    for (size_t i = 0; i < count; i++)
        start_require_text(node, items[i]);
    return items;
}

const char *const *start_list(struct node *node, const struct wire_texts *texts)
{
    const char **items = arena_calloc(&node->effects->arena, texts->count + 1, sizeof(*items));
    if (!items)
        node_fatal(node, "no memory for arguments");
    for (size_t i = 0; items && i < texts->count; i++)
        items[i] = node_text(node, texts->items[i]);
    return items;
}

/* NULL if the shell is to search for the program. */
static const struct program_found *found_for(struct node *node, const struct child *child)
{
    const struct wait *wait = map_get(&node->waits.by_number, child->wait);
    const struct program_found *found = wait ? &wait->program.found : NULL;
    if (!found || !found->path)
        return NULL;
    struct program_found *copy = arena_alloc(&node->effects->arena, sizeof(*copy));
    if (!copy)
        node_fatal(node, "no memory for a path");
    else
        *copy = (struct program_found){node_text(node, found->path),
                                       node_text(node, found->libraries),
                                       node_text(node, found->files), found->stamp};
    return copy;
}

static void take_sinks(struct task *task, const struct wire_sink_list *sinks)
{
    for (size_t i = 0; i < ARRAY_LEN(task->sinks) && i < sinks->count; i++)
        task->sinks[i] = sinks->items[i];
}

struct child_start start_parameters(struct node *node, const struct task *task,
                                    const struct wire_dm_spawn *spawn)
{
    const struct child *child = task->child;
    const struct program_found *found = found_for(node, child);
    return (struct child_start){
        .tid = task->tid,
        .compute_node = child->is_on_node ? node_text(node, mpp_node_name(node, child->place))
                                          : NULL,
        .allocation = child->is_on_node ? mpp_allocation(node, child->place) : 0,
        .place = child->place,
        .proxy = child->proxy,
        .owned = child->owned,
        .is_heard = owner_hears(child),
        .found = found,
        .file = found ? found->path : node_text(node, spawn->file),
        .caller = start_copy_caller(node, caller_in(spawn->caller),
                                    !found && start_is_foreign(node, spawn)),
        .directory = node_text(node, spawn->directory),
        .debug = spawn->flags & SPAWN_DEBUG,
        .argv = start_list(node, &spawn->argv),
        .environment = make_environment(node, spawn, child),
    };
}

void start_process(struct node *node, const struct child *child, const struct wire_dm_spawn *spawn)
{
    const struct wait *wait = map_get(&node->waits.by_number, child->wait);
    struct effect *effect = node_effect(node, EFFECT_CHILD_START);
    effect->ticket = child->ticket;
    effect->flag = wait && wait->asker.peer != node->config.epoch;
    effect->child = start_parameters(node, child->task, spawn);
}

bool start_is_for_service(const struct node *node, uint32_t number)
{
    const struct wait *wait = map_get(&node->waits.by_number, number);
    return wait && wait->asker.service;
}

/* A task's position on a compute node. */
struct seat {
    struct pool_place place;
    struct child *proxy; /* NULL = none */
};

/* |seat| NULL: on this machine. */
static struct child *make_child(struct node *node, struct task *task, const struct seat *seat)
{
    struct child *child = child_create(node, task);
    if (!child || !seat)
        return child;
    child->is_on_node = true;
    child->place = seat->place;
    if (seat->proxy) {
        child->proxy = seat->proxy->ticket;
        seat->proxy->proxied++;
    }
    return child;
}

/* As life_begin(), with a cookie. The cookie also fits a signed number. */
static struct task *begin_task(struct node *node, uint32_t tid, const char *name, int32_t *status)
{
    struct task *task = life_begin(node, tid, TASK_STARTING, name, status);
    if (!task || task_set_cookie(&node->tasks, task, node_random(node) >> 2 | 1) == 0)
        return task;
    life_discard(node, task);
    *status = STATUS_NO_MEM;
    return NULL;
}

/* ---- members of teams ---- */

/* Sends a replacement the tids of its team as its siblings, as the library of a spawner would. */
static void tell_siblings(struct node *node, uint32_t tid, const struct team *team)
{
    const struct wire_sink to = {(int32_t)tid, TID_CONTEXT_CONTROL, TAG_CONTROL_SIBLINGS};
    struct wr body = {0};
    wr_u32(&body, team->info.size);
    ARRAY_EACH(seat, team->seats, team->info.size)
        wr_u32(&body, seat->tid ? seat->tid : seat->former);
    if (route_own_message(node, &to, 0, &body) < 0)
        node_fatal(node, "no memory for the siblings of a task");
}

/* The log has decided whether a replacement gets its seat. */
static void seat_decided(struct node *node, struct command *command, struct message *answer)
{
    const struct task *task = task_find(&node->tasks, command->order);
    const struct team *team = team_of_task(&node->teams, command->order, NULL);
    if (!task || !task->child)
        return;
    task->child->is_unwanted = !team;
    if (team)
        tell_siblings(node, task->tid, team);
    launch_queue(node, task->child);
}

/* ---- a part ---- */

/* Returns 0 or an error. After an error the caller still holds the place of |seat|. */
static int32_t start_one(struct node *node, struct wait *wait, uint32_t instance,
                         const struct wire_dm_spawn *spawn, const struct seat *seat)
{
    int32_t status = STATUS_OUT_OF_RES;
    const uint32_t tid = seat ? mpp_tid(node, seat->place) : 0;
    struct task *task = seat && !tid ? NULL : begin_task(node, tid, spawn->file, &status);
    if (!task && status == STATUS_OUT_OF_RES && node->retiring.is_short)
        reason_tell_wait(node, wait->number,
                         "host \"%s\" has no free tid: %zu tasks run, and %zu that have ended are "
                         "still known to tasks that make no PVM call; try again after these did",
                         node->config.name, node->tasks.count, node->retiring.tids.count);
    if (!task)
        return status;
    task->was_forked = true;
    task->parent = spawn->parent;
    task->spawn_flags = spawn->flags;
    task->recipe = slice_hold(wait->recipe);
    task->origin = wait->asker.peer;
    take_sinks(task, &spawn->sinks);
    tracing_default(node, task->sinks);
    struct child *child = make_child(node, task, seat);
    if (!child || !wait_expect(wait, node->config.epoch, instance, 1)) {
        if (child) {
            child->is_on_node = false;
            child_destroy(node, child);
        }
        life_discard(node, task);
        return STATUS_NO_MEM;
    }
    if (!child->is_on_node && node->children.count == instance + 1) /* no others run here */
        child->place = (struct pool_place){.place = instance, .together = spawn->count};
    if (spawn->vacancy.count)
        child->vacancy = *spawn->vacancy.items;
    owner_adopt(node, child, spawn, spawn->instance + instance);
    child->spawner = spawn->spawner;
    child->is_copy = wait->program.found.path && program_is_copy(wait->program.found.path);
    child->wait = wait->number;
    child->part = (uint32_t)wait->part_count - 1;
    if (child->vacancy.team)
        life_propose_seat(node, task, &child->vacancy, seat_decided);
    else
        launch_queue(node, child);
    return STATUS_OK;
}

static void answer_spawner(struct node *node, const struct asker *asker, uint32_t first,
                           const struct wire_i32s *tids)
{
    if (asker->peer == node->config.epoch) {
        spawn_part_done(node, asker->wait, asker->peer, first, tids);
        return;
    }
    struct message spawned = {
        .type = DM_SPAWNED, .dm_spawned = {.wait = asker->wait, .tids = *tids, .instance = first}};
    asker_answer(node, asker, &spawned);
}

void start_finish(struct node *node, struct wait *wait)
{
    struct wire_i32s tids = {.count = wait->tid_count, .items = wait->tids};
    const struct asker *asker = &wait->asker;
    const uint64_t after = tracing_last_sent(node, asker->peer, wait->tracer);
    const struct message traced = {
        .type = DM_SPAWNED_TRACED,
        .dm_spawned_traced = {asker->wait, tids, wait->first, wait->tracer, after}};
    if (after && asker->peer != node->config.epoch)
        node_send(node, asker->peer, &traced);
    else
        answer_spawner(node, asker, wait->first, &tids);
}

static void begin_part(struct node *node, struct wait *wait, const struct wire_dm_spawn *spawn)
{
    if (mpp_is_meant(node, spawn->flags)) {
        mpp_start(node, wait);
        return;
    }
    /* After one refusal the rest would fail too, and searching for a free tid is slow. */
    for (uint32_t i = 0; i < spawn->count; i++)
        wait->tids[i] = i && wait->tids[i - 1] < 0 ? wait->tids[i - 1]
                                                   : start_one(node, wait, i, spawn, NULL);
    wait_start(node, wait);
}

/* Starts the proxy for a part, as a task of this machine. NULL on failure. */
static struct child *start_proxy(struct node *node, const struct wire_dm_spawn *spawn)
{
    int32_t status;
    const char *name = arena_format(&node->scratch, "%s.host", spawn->file);
    struct task *task = name ? begin_task(node, 0, name, &status) : NULL;
    if (!task)
        return NULL;
    task->was_forked = true;
    task->parent = spawn->parent;
    struct child *child = child_create(node, task);
    if (!child) {
        life_discard(node, task);
        return NULL;
    }
    struct effect *effect = node_effect(node, EFFECT_CHILD_START);
    effect->ticket = child->ticket;
    effect->child = start_parameters(node, task, spawn);
    effect->child.is_proxy = true;
    return child;
}

/* ---- compute nodes ---- */

/* The node of each task of |wait|, or NULL unless the spawner has named this host's nodes. */
static const char *const *named_nodes(const struct wait *wait)
{
    const struct wire_dm_spawn *spawn = &wait->request.dm_spawn;
    const struct wire_texts *nodes = &caller_in(spawn->caller)->nodes;
    if ((size_t)spawn->instance + spawn->count > nodes->count || !*nodes->items[spawn->instance])
        return NULL;
    return nodes->items + spawn->instance;
}

/* Returns the number of the held node with this |name|, or POOL_ANY. */
static uint32_t find_node(const struct mpp *mpp, const char *name)
{
    for (uint32_t i = 0; i < mpp->pool.count; i++) {
        if (mpp->pool.nodes[i].state == POOL_NODE_HELD && str_equal(mpp->nodes[i].name, name))
            return i;
    }
    return POOL_ANY;
}

bool start_wants_nodes(const struct node *node, const struct wait *wait, struct pool_want *want)
{
    const char *const *names = named_nodes(wait);
    bool lacks_one = false;
    for (size_t i = 0; names && i < wait->tid_count && !lacks_one; i++)
        lacks_one = find_node(&node->mpp, names[i]) == POOL_ANY;
    *want = (struct pool_want){.first = POOL_ANY};
    POOL_NODES_EACH(each, &node->mpp.pool) {
        if (each->state == POOL_NODE_AWAY)
            want->count++;
    }
    return lacks_one && want->count > 0;
}

static int compare_places(const void *first, const void *second)
{
    const struct pool_place *a = first, *b = second;
    if (a->node != b->node)
        return a->node < b->node ? -1 : 1;
    return (int)a->place - (int)b->place;
}

/* Ranks go to the nodes that `pvm mpirun` has named, or else fill one node after the other. Returns
 * their places, or NULL after freeing |given|. */
static const struct pool_place *place_ranks(struct node *node, const struct wait *wait,
                                            const struct pool_place *given, uint32_t count)
{
    const char *const *names = named_nodes(wait);
    struct pool_place *places = arena_calloc(&node->scratch, count, sizeof(*places));
    uint32_t *numbers = arena_calloc(&node->scratch, count, sizeof(*numbers));
    bool is_placed = places && numbers;
    if (is_placed)
        qsort(memcpy(places, given, count * sizeof(*places)), count, sizeof(*places),
              compare_places);
    for (uint32_t i = 0; names && is_placed && i < count; i++)
        is_placed = (numbers[i] = find_node(&node->mpp, names[i])) != POOL_ANY;
    if (is_placed && (!names || pool_move(&node->mpp.pool, numbers, count, places)))
        return places;
    reason_tell_wait(node, wait->number,
                     "host \"%s\": a compute node is lost, or has no room for its ranks; `pvm "
                     "nodes` shows them, and PVM_NODE_TASKS sets their limit",
                     node->config.name);
    ARRAY_EACH(place, given, count)
        mpp_leave(node, *place);
    return NULL;
}

void start_on_nodes(struct node *node, struct wait *wait, const struct pool_place *places,
                    uint32_t placed, int32_t shortage)
{
    const struct wire_dm_spawn *spawn = &wait->request.dm_spawn;
    if (placed > 0 && caller_in(spawn->caller)->has_ranks)
        places = place_ranks(node, wait, places, placed);
    if (!places)
        placed = 0;
    const bool has_proxy = placed && node->config.mpp.policy->has_proxy;
    struct seat seat = {.proxy = has_proxy ? start_proxy(node, spawn) : NULL};
    for (uint32_t i = 0; i < spawn->count; i++) {
        wait->tids[i] = shortage;
        if (i >= placed)
            continue;
        seat.place = places[i];
        if (!has_proxy || seat.proxy)
            wait->tids[i] = start_one(node, wait, i, spawn, &seat);
        if (wait->tids[i] < 0)
            mpp_leave(node, places[i]);
    }
    wait_start(node, wait);
}

/* Keeps a copy of |spawn| for later. Any task with siblings may become a member of a team, and then
 * the model of a replacement, so it gets a recipe. Returns 0, or -1 without memory. */
static int keep_request(struct wait *wait, const struct wire_dm_spawn *spawn)
{
    struct message message = {.type = DM_SPAWN, .dm_spawn = *spawn};
    if (spawn->vacancy.count) { /* a replacement has the place of the lost task in its spawn */
        message.dm_spawn.instance = spawn->vacancy.items->seat;
        message.dm_spawn.total = spawn->vacancy.items->size;
    }
    if (message.dm_spawn.total > 1)
        wait->recipe = node_encode(&message);
    return node_copy_message(&wait->arena, &wait->request, &message);
}

void start_held(struct node *node)
{
    LIST_EACH_ENTRY(struct wait, wait, &node->waits.all, link) {
        if (wait->kind == WAIT_START && !wait->is_started && !wait->wants_nodes &&
            wait->program.state == PROGRAM_KNOWN && node->state == NODE_RUNNING)
            begin_part(node, wait, &wait->request.dm_spawn);
    }
}

void start_provided(struct node *node, struct wait *wait, int32_t status)
{
    const struct wire_dm_spawn *spawn = &wait->request.dm_spawn;
    wait->program.state = PROGRAM_KNOWN;
    if (status == STATUS_OK && node->state != NODE_RUNNING) {
        wait->tid_count = 0; /* a refusal, so that other hosts take the tasks */
        wait_start(node, wait);
    } else if (status < 0 || (wait->program.is_cancelled && mpp_is_meant(node, spawn->flags))) {
        start_on_nodes(node, wait, NULL, 0, status < 0 ? status : STATUS_OUT_OF_RES);
    } else if (node_may_act(node)) {
        begin_part(node, wait, spawn);
    }
}

void start_part(struct node *node, struct asker asker, const struct wire_dm_spawn *spawn,
                const struct program_found *found)
{
    struct wire_i32s nothing = {0};
    bool is_refused = spawn->count < 1 || spawn->count > SPAWN_COUNT_MAX ||
                      node->state != NODE_RUNNING;
    struct wait *wait = is_refused ? NULL : wait_create(node, WAIT_START, asker);
    if (wait)
        wait->tids = arena_calloc(&wait->arena, spawn->count, sizeof(*wait->tids));
    if (!wait || !wait->tids || keep_request(wait, spawn) < 0 ||
        (found && !programs_keep(wait, found))) {
        wait_destroy(node, wait);
        answer_spawner(node, &asker, spawn->instance, &nothing);
        return;
    }
    wait->tid_count = spawn->count;
    wait->first = spawn->instance;
    if (!programs_provide(node, wait))
        start_provided(node, wait, STATUS_OK);
}

void start_request(struct node *node, uint64_t peer, const struct message *message)
{
    struct asker asker = {.peer = peer, .wait = message->dm_spawn.wait};
    start_part(node, asker, &message->dm_spawn, NULL);
}

void start_resolved(struct node *node, uint32_t number, uint32_t part, int32_t result)
{
    struct wait *wait = map_get(&node->waits.by_number, number);
    if (!wait || wait->kind != WAIT_START || part >= wait->part_count || wait->parts[part].is_done)
        return;
    const struct task *task = result > 0 ? task_find(&node->tasks, (uint32_t)result) : NULL;
    if (task)
        wait->tracer = (uint32_t)task->sinks[SINK_TRACE].tid;
    wait->tids[wait->parts[part].first] = result;
    launch_resolved(node, wait);
    wait_answered(node, wait, &wait->parts[part]);
}

/* ---- configured services ---- */

/* Splits a copy of |line| into words. The list is empty without memory. */
static struct wire_texts split_words(struct arena *arena, const char *line)
{
    char *at = arena_strdup(arena, line);
    const char **words = arena_calloc(arena, strlen(line) / 2 + 1, sizeof(*words));
    size_t count = 0;
    while (at && words && *(at += strspn(at, " \t"))) {
        words[count++] = at;
        at += strcspn(at, " \t");
        if (*at)
            *at++ = '\0';
    }
    return (struct wire_texts){count, words};
}

void start_services(struct node *node)
{
    struct asker nobody = {.peer = node->config.epoch};
    for (size_t i = 0; i < node->config.service_count; i++) {
        const struct wire_texts words = split_words(&node->scratch, node->config.services[i]);
        struct wire_dm_spawn spawn = {.parent = STATUS_PARENT_NOT_SET,
                                      .flags = SPAWN_FRONT,
                                      .directory = "",
                                      .count = 1,
                                      .total = 1};
        if (words.count == 0)
            continue;
        spawn.file = words.items[0];
        spawn.argv = (struct wire_texts){words.count - 1, words.items + 1};
        node_log(node, LOG_LEVEL_INFO, "service \"%s\": starting", node->config.services[i]);
        start_part(node, nobody, &spawn, NULL);
    }
}
