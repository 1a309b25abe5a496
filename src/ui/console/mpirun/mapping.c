/* SPDX-License-Identifier: BSD-3-Clause */
/* Each program is placed in two steps: how many of its ranks each computer gets, and then which. */
#include "console/mpirun/mapping.h"

#include "base/each.h"
#include "base/mem.h"

#include <string.h>

/* A computer that the present program may use. */
struct target {
    size_t computer;
    uint32_t slots;
    uint32_t count; /* of the program's ranks */
};

struct targets {
    struct target *items; /* room for all computers */
    size_t count;
};

struct mapper {
    const struct map_policy *policy;
    const struct computer *computers;
    size_t computer_count;
    struct targets all; /* their |count| is of the programs so far */
    struct mapping *mapping;
    struct strbuf *error;
    const struct map_request *first_named; /* the first program that names hosts, or NULL */
};

static struct targets targets_create(const struct mapper *mapper)
{
    return (struct targets){allocate(mapper->computer_count + 1, sizeof(struct target)), 0};
}

static struct target *find_target(const struct targets *targets, size_t computer)
{
    ARRAY_EACH(target, targets->items, targets->count) {
        if (target->computer == computer)
            return target;
    }
    return NULL;
}

/* The user's own computer comes first, wherever it is named. */
static struct target *make_target(const struct mapper *mapper, struct targets *targets,
                                  size_t computer)
{
    struct target *target = find_target(targets, computer);
    if (target)
        return target;
    target = targets->items + targets->count;
    if (mapper->computers[computer].is_local && !mapper->computers[computer].is_node) {
        memmove(targets->items + 1, targets->items, targets->count * sizeof(*target));
        target = targets->items;
    }
    targets->count++;
    *target = (struct target){.computer = computer};
    return target;
}

/* ---- slots ---- */

static uint32_t default_slots(const struct mapper *mapper, size_t index)
{
    const struct map_policy *policy = mapper->policy;
    const struct computer *computer = &mapper->computers[index];
    if (computer->slots > 0)
        return computer->slots;
    if (computer->is_cluster)
        return RANK_COUNT_MAX;
    if (policy->default_slots > 0)
        return policy->default_slots;
    const uint32_t cpus = policy->counts_threads ? computer->threads : computer->cores;
    return MAX_OF(cpus / MAX_OF(policy->cpus, 1U), 1U);
}

static bool is_skipped(const struct mapper *mapper, size_t computer)
{
    return mapper->computers[computer].is_lost ||
           (mapper->policy->skips_local && mapper->computers[computer].is_local);
}

/* A host that is named again gets those slots too, or one more. So only a host that is named once,
 * and without a number, has its default. */
static void add_entries(const struct mapper *mapper, struct targets *targets,
                        const struct host_entries *entries)
{
    ARRAY_EACH(entry, entries->items, entries->count) {
        if (is_skipped(mapper, entry->computer))
            continue;
        const bool is_known = find_target(targets, entry->computer) != NULL;
        struct target *target = make_target(mapper, targets, entry->computer);
        const uint32_t more = is_known ? MAX_OF(entry->slots, 1U) : entry->slots;
        if (is_known)
            target->slots = MAX_OF(target->slots, 1U);
        target->slots = MIN_OF(target->slots + more, (uint32_t)RANK_COUNT_MAX);
    }
    ARRAY_EACH(target, targets->items, targets->count) {
        if (target->slots == 0)
            target->slots = default_slots(mapper, target->computer);
    }
}

static bool names_hosts(const struct map_request *request)
{
    return request->listed.count > 0 || request->of_files.count > 0;
}

static void list_named(const struct mapper *mapper, const struct map_request *request,
                       struct targets *targets)
{
    add_entries(mapper, targets, request->listed.count > 0 ? &request->listed : &request->of_files);
}

static void list_all(struct mapper *mapper, const struct map_request *requests, size_t count)
{
    struct targets named = targets_create(mapper);
    ARRAY_EACH(request, requests, count) {
        if (!mapper->first_named && names_hosts(request))
            mapper->first_named = request;
        named.count = 0;
        list_named(mapper, request, &named);
        ARRAY_EACH(own, named.items, named.count) {
            struct target *target = make_target(mapper, &mapper->all, own->computer);
            target->slots = MAX_OF(target->slots, own->slots);
        }
    }
    for (size_t i = 0; !mapper->first_named && i < mapper->computer_count; i++) {
        if (!is_skipped(mapper, i))
            make_target(mapper, &mapper->all, i)->slots = default_slots(mapper, i);
    }
    mem_free(named.items);
}

/* Lists the computers of a program, with the slots that earlier programs have left. */
static void list_targets(const struct mapper *mapper, const struct map_request *request,
                         struct targets *targets)
{
    if (names_hosts(request)) {
        list_named(mapper, request, targets);
    } else {
        ARRAY_EACH(whole, mapper->all.items, mapper->all.count)
            make_target(mapper, targets, whole->computer)->slots = whole->slots;
    }
    ARRAY_EACH(target, targets->items, targets->count) {
        const struct target *whole = find_target(&mapper->all, target->computer);
        target->slots = MIN_OF(target->slots, whole->slots - MIN_OF(whole->count, whole->slots));
    }
}

static uint64_t sum_slots(const struct targets *targets)
{
    uint64_t sum = 0;
    ARRAY_EACH(target, targets->items, targets->count)
        sum += target->slots;
    return sum;
}

/* ---- how many ranks each computer gets ---- */

/* Returns 0 after setting the error. */
static uint32_t count_objects(const struct mapper *mapper, const struct target *target)
{
    const struct computer *computer = &mapper->computers[target->computer];
    const uint32_t counts[] = {[MAP_SOCKET] = computer->sockets,
                               [MAP_CORE] = computer->cores,
                               [MAP_THREAD] = computer->threads};
    const enum map_object object = mapper->policy->mapping;
    const uint32_t count = object >= MAP_SOCKET && object <= MAP_THREAD ? counts[object] : 1;
    if (count == 0)
        text_fail(mapper->error,
                  "the sockets and cores of %s are unknown here; use --map-by ppr:N:node",
                  computer->name);
    return count;
}

static void spread_evenly(struct targets *targets, uint32_t count)
{
    for (size_t i = 0; i < targets->count; i++)
        targets->items[i].count += count / targets->count + (i < count % targets->count ? 1 : 0);
}

static void fill_in_turn(struct targets *targets, uint32_t count)
{
    ARRAY_EACH(target, targets->items, targets->count) {
        target->count = MIN_OF(target->slots, count);
        count -= target->count;
    }
    spread_evenly(targets, count);
}

/* If the slots do not suffice, they are ignored. */
static void deal_to_nodes(struct targets *targets, uint32_t count)
{
    if (count > sum_slots(targets)) {
        spread_evenly(targets, count);
        return;
    }
    while (count > 0) {
        ARRAY_EACH(target, targets->items, targets->count) {
            if (count > 0 && target->count < target->slots) {
                target->count++;
                count--;
            }
        }
    }
}

/* Gives all sockets or cores equal shares, whatever the slots. */
static void span_objects(const struct mapper *mapper, struct targets *targets, uint32_t count)
{
    uint32_t total = 0;
    ARRAY_EACH(target, targets->items, targets->count)
        total += count_objects(mapper, target);
    if (total == 0)
        return;
    uint32_t extra = count % total;
    ARRAY_EACH(target, targets->items, targets->count) {
        const uint32_t objects = count_objects(mapper, target);
        target->count = objects * (count / total) + MIN_OF(objects, extra);
        extra -= MIN_OF(objects, extra);
    }
}

/* Turns the slots into the limits of ppr. */
static void apply_ppr(const struct mapper *mapper, struct targets *targets, uint32_t count)
{
    ARRAY_EACH(target, targets->items, targets->count) {
        const uint64_t limit = (uint64_t)count_objects(mapper, target) * mapper->policy->per_object;
        target->slots = (uint32_t)MIN_OF(limit, RANK_COUNT_MAX + 1U);
    }
    if (count > sum_slots(targets))
        text_fail(mapper->error,
                  "the hosts take only %u of the %u ranks with this ppr or -N; raise that number, "
                  "or name more hosts",
                  (unsigned)sum_slots(targets), count);
}

static void distribute(const struct mapper *mapper, struct targets *targets, uint32_t count)
{
    const struct map_policy *policy = mapper->policy;
    if (policy->per_object == 0 && policy->mapping == MAP_NODE)
        deal_to_nodes(targets, count);
    else if (policy->per_object == 0 && policy->spans && policy->mapping > MAP_NODE)
        span_objects(mapper, targets, count);
    else
        fill_in_turn(targets, count);
}

/* ---- which ranks ---- */

static bool ranks_by_node(const struct map_policy *policy)
{
    if (policy->ranking != MAP_DEFAULT)
        return policy->ranking == MAP_NODE;
    return policy->mapping == MAP_NODE && policy->per_object == 0;
}

static void make_room(struct mapping *mapping, uint32_t rank_count)
{
    size_t *computers = allocate(rank_count, sizeof(*computers));
    for (uint32_t rank = 0; rank < mapping->size; rank++)
        computers[rank] = mapping->computers[rank];
    mem_free(mapping->computers);
    mapping->computers = computers;
}

static void number_ranks(struct mapper *mapper, struct targets *targets, uint32_t count)
{
    struct mapping *mapping = mapper->mapping;
    const uint32_t end = mapping->size + count;
    const uint32_t at_once = ranks_by_node(mapper->policy) ? 1 : count;
    make_room(mapping, end);
    while (mapping->size < end) {
        ARRAY_EACH(target, targets->items, targets->count) {
            for (uint32_t i = 0; i < at_once && target->count > 0; i++, target->count--)
                mapping->computers[mapping->size++] = target->computer;
        }
    }
}

/* ---- programs ---- */

/* Nothing is known about the nodes of a cluster before the ranks start. */
static void check_clusters(const struct mapper *mapper, const struct targets *targets,
                           uint32_t count)
{
    const struct map_policy *policy = mapper->policy;
    ARRAY_EACH(target, targets->items, targets->count) {
        const struct computer *computer = &mapper->computers[target->computer];
        if (!computer->is_cluster)
            continue;
        if (policy->per_object > 0 || policy->block > 0 || policy->cpus > 1)
            text_fail(
                mapper->error,
                "Slurm chooses the nodes of %s, so ppr, -N, -ppn and PE= cannot apply; use -n, "
                "and ask for their shape with the host option salloc=",
                computer->name);
        if (count == 0 && target->slots == RANK_COUNT_MAX)
            text_fail(mapper->error, "%s has no fixed number of slots; use -n", computer->name);
    }
}

static void note_use(struct mapper *mapper, const struct targets *targets)
{
    ARRAY_EACH(target, targets->items, targets->count) {
        struct target *whole = find_target(&mapper->all, target->computer);
        whole->count += target->count;
        if (mapper->policy->forbids_oversubscription && whole->count > whole->slots)
            text_fail(mapper->error,
                      "%s would get %u ranks, but has only %u slots; start fewer ranks, or allow "
                      "oversubscription",
                      mapper->computers[target->computer].name, whole->count, whole->slots);
    }
}

/* Returns the blocks of one turn. A program without hosts has those of the first that names any. */
static struct targets list_blocks(const struct mapper *mapper, const struct map_request *request)
{
    const struct host_entries *entries = request->listed.count > 0 ? &request->listed
                                                                   : &request->of_files;
    struct targets blocks = {
        allocate(entries->count + mapper->all.count + 1, sizeof(struct target)), 0};
    ARRAY_EACH(entry, entries->items, entries->count) {
        const struct computer *computer = &mapper->computers[entry->computer];
        const uint32_t slots = entry->slots > 0 ? entry->slots : MAX_OF(computer->slots, 1U);
        if (!is_skipped(mapper, entry->computer))
            blocks.items[blocks.count++] = (struct target){entry->computer, slots, 0};
    }
    for (size_t i = 0; entries->count == 0 && i < mapper->all.count; i++)
        blocks.items[blocks.count++] = mapper->all.items[i];
    for (size_t i = 0; mapper->policy->block > 0 && i < blocks.count; i++)
        blocks.items[i].slots = mapper->policy->block;
    return blocks;
}

/* The turns go on from one program to the next. */
static void deal_blocks(struct mapper *mapper, struct map_request *request,
                        const struct targets *blocks, struct targets *targets)
{
    struct mapping *mapping = mapper->mapping;
    const uint64_t turn = sum_slots(blocks), count = request->count > 0 ? request->count : turn;
    if (mapping->size + count > RANK_COUNT_MAX)
        text_fail(mapper->error, "a run may have at most %d ranks; start fewer", RANK_COUNT_MAX);
    if (mapper->error->length > 0 || turn == 0)
        return;
    request->count = (uint32_t)count;
    const uint32_t end = mapping->size + request->count;
    make_room(mapping, end);
    uint64_t block_end = mapping->size - mapping->size % turn;
    while (mapping->size < end) {
        ARRAY_EACH(block, blocks->items, blocks->count) {
            for (block_end += block->slots; mapping->size < MIN_OF(block_end, end);) {
                mapping->computers[mapping->size++] = block->computer;
                make_target(mapper, targets, block->computer)->count++;
            }
        }
    }
    note_use(mapper, targets);
}

static bool follows_mpich(const struct map_policy *policy)
{
    return policy->deals_blocks && policy->per_object == 0 && policy->mapping != MAP_NODE;
}

static void map_program(struct mapper *mapper, struct map_request *request, struct targets *targets)
{
    list_targets(mapper, request, targets);
    if (targets->count == 0)
        text_fail(mapper->error, "%s; name another with --host",
                  mapper->policy->skips_local ? "--nolocal leaves no host" : "all hosts are lost");
    check_clusters(mapper, targets, request->count);
    if (follows_mpich(mapper->policy)) {
        const bool borrows = !names_hosts(request) && mapper->first_named;
        const struct targets blocks = list_blocks(mapper, borrows ? mapper->first_named : request);
        deal_blocks(mapper, request, &blocks, targets);
        mem_free(blocks.items);
        return;
    }
    if (mapper->policy->per_object > 0)
        apply_ppr(mapper, targets, request->count);
    const uint64_t count = request->count > 0 ? request->count : sum_slots(targets);
    if (mapper->mapping->size + count > RANK_COUNT_MAX)
        text_fail(mapper->error, "a run may have at most %d ranks; start fewer", RANK_COUNT_MAX);
    if (mapper->error->length > 0)
        return;
    request->count = (uint32_t)count;
    distribute(mapper, targets, request->count);
    note_use(mapper, targets);
    if (mapper->error->length == 0)
        number_ranks(mapper, targets, request->count);
}

int mapping_make(struct mapping *mapping, const struct map_policy *policy,
                 struct map_request *requests, size_t request_count,
                 const struct computer *computers, size_t computer_count, struct strbuf *error)
{
    struct mapper mapper = {policy, computers, computer_count, {0}, mapping, error, NULL};
    struct targets targets = targets_create(&mapper);
    mapper.all = targets_create(&mapper);
    *mapping = (struct mapping){0};
    list_all(&mapper, requests, request_count);
    for (size_t i = 0; i < request_count && error->length == 0; i++) {
        targets.count = 0;
        map_program(&mapper, &requests[i], &targets);
    }
    mem_free(targets.items);
    mem_free(mapper.all.items);
    return text_status(error);
}

void mapping_count_slots(uint32_t *slots, const struct map_policy *policy,
                         const struct map_request *requests, size_t request_count,
                         const struct computer *computers, size_t computer_count)
{
    struct mapper mapper = {
        .policy = policy, .computers = computers, .computer_count = computer_count};
    mapper.all = targets_create(&mapper);
    list_all(&mapper, requests, request_count);
    memset(slots, 0, computer_count * sizeof(*slots));
    ARRAY_EACH(target, mapper.all.items, mapper.all.count)
        slots[target->computer] = target->slots;
    mem_free(mapper.all.items);
}
