/* SPDX-License-Identifier: BSD-3-Clause */
/* A script may hide the status of its MPI program, so each program is watched by pvm_notify(). That
 * notice comes after the program's last message, and so tells whether it has left in order. */
#include "console/launch/ranks.h"

#include "base/each.h"
#include "base/hash.h"
#include "base/mem.h"
#include "base/ranks.h"
#include "base/report.h"
#include "console/common/out.h"
#include "console/launch/mpirun.h"
#include "console/launch/spawning.h"
#include "settings/settings.h"
#include "system/clock.h"
#include "system/rand.h"

#include <signal.h>

enum {
    TAG_GONE = RANKS_TAG_FREE,
    /* The status of a rank, which explains its end better, comes a little after that notice. */
    STATUS_WAIT_MS = 2000,
    LAST_OUTPUT_BYTES = 2000
};

struct rank {
    struct world *world;
    int task_tid; /* of the process that the launcher has started */
    size_t computer, part;
    int appnum, interface;
    int waiting_tid; /* of its program in MPI_Init(), or 0 */
    int running_tid; /* of its program after that call and before MPI_Finalize(), or 0 */
    bool has_left;   /* by that call */
    struct strbuf last_output;
};

/* The ranks of one MPI_COMM_WORLD. */
struct world {
    int number; /* 0 for the first ranks */
    int stamp;
    struct rank *items;
    int count, waiting_count;
    uint32_t first_part;
    const struct launch_part *parts;
    size_t part_count;
    struct spawned spawned;     /* holds the parts of a later world */
    int parent_tid, answer_tag; /* of the program that waits in MPI_Comm_spawn(), or 0 */
};

struct ranks {
    struct owned *owned;
    struct map worlds; /* by number, while they have a rank that has not ended */
    int world_count;   /* so far, like the next */
    uint32_t part_count;
    unsigned version;
    struct map running;  /* the rank of each running program, by its tid */
    struct map guests;   /* the tids of the connected ranks of other launchers */
    char **host_names;   /* by computer; NULL until a rank has joined there */
    struct rank *broken; /* the first whose program has ended too early, or NULL */
    int64_t broken_ms;   /* 0 = there has been none */
};

/* ---- worlds ---- */

static const struct rank_hosts *hosts_of(const struct ranks *ranks)
{
    return &ranks->owned->launch->mpirun->hosts;
}

/* |tids| are those of the first |count| ranks of the parts. */
static struct world *add_world(struct ranks *ranks, const struct launch_part *parts,
                               size_t part_count, const struct mapping *mapping, const int *tids,
                               int count)
{
    struct world *world = entry_make(&ranks->worlds, (uint64_t)ranks->world_count, sizeof(*world));
    *world = (struct world){.number = ranks->world_count++,
                            .items = allocate((size_t)count, sizeof(*world->items)),
                            .count = count,
                            .first_part = ranks->part_count,
                            .parts = parts,
                            .part_count = part_count};
    int rank = 0;
    ranks->version++;
    for (size_t part = 0; part < part_count; part++) {
        for (uint32_t i = 0; i < parts[part].count && rank < count; i++, rank++)
            world->items[rank] = (struct rank){.world = world,
                                               .task_tid = tids[rank],
                                               .computer = mapping->computers[rank],
                                               .part = part,
                                               .appnum = (int)part};
    }
    return world;
}

static void remove_world(struct ranks *ranks, struct world *world)
{
    spawned_fini(&world->spawned);
    ARRAY_EACH(rank, world->items, world->count)
        strbuf_fini(&rank->last_output);
    mem_free(world->items);
    mem_free(map_remove(&ranks->worlds, (uint64_t)world->number));
}

static void keep_output(void *context, const struct owned_task *task, const char *bytes,
                        size_t length)
{
    const struct ranks *ranks = context;
    struct world *world = map_get(&ranks->worlds, (uint64_t)task->world);
    if (world && task->index >= 0 && task->index < world->count)
        lines_keep_last(&world->items[task->index].last_output, bytes, length, LAST_OUTPUT_BYTES);
}

struct ranks *ranks_create(struct owned *owned)
{
    const struct launch *launch = owned->launch;
    if (!launch->has_ranks)
        return nullptr;
    struct ranks *ranks = allocate(1, sizeof(*ranks));
    ranks->owned = owned;
    owned->on_output = keep_output;
    owned->output_context = ranks;
    ranks->host_names = (char **)allocate(hosts_of(ranks)->count, sizeof(*ranks->host_names));
    add_world(ranks, launch->parts, launch->part_count, &hosts_of(ranks)->mapping,
              owned->first_tids, owned->count);
    ranks->part_count = (uint32_t)launch->part_count;
    return ranks;
}

void ranks_destroy(struct ranks *ranks)
{
    if (!ranks)
        return;
    MAP_EACH_BACKWARDS(struct world, world, &ranks->worlds)
        remove_world(ranks, world);
    ARRAY_EACH(name, ranks->host_names, hosts_of(ranks)->count)
        mem_free(*name);
    mem_free((void *)ranks->host_names);
    map_fini(&ranks->worlds);
    map_fini(&ranks->running);
    map_fini(&ranks->guests);
    mem_free(ranks);
}

/* NULL once the task is forgotten. Its tid may then belong to a rank of a later world. */
static const struct owned_task *task_of(const struct ranks *ranks, const struct rank *rank)
{
    const struct owned_task *task = map_get(&ranks->owned->tasks, (uint32_t)rank->task_tid);
    return task && task->world == rank->world->number ? task : nullptr;
}

static bool has_ended(const struct ranks *ranks, const struct rank *rank)
{
    const struct owned_task *task = task_of(ranks, rank);
    return !task || task->has_ended;
}

/* ---- failures ---- */

static bool is_decided(const struct owned *owned)
{
    return owned->is_ending || owned->verdict.culprit_status || owned->launch->has_loss;
}

/* Only the first failure is reported. After a signal from the user, ranks end as they please. */
static void fail_run(struct owned *owned, int tid, const char *name, int status, const char *what)
{
    struct failure failure = {.tid = tid,
                              .how = status * 256, /* as from waitpid() */
                              .is_first = true,
                              .is_culprit = true,
                              .is_told = true};
    if (is_decided(owned))
        return;
    str_copy(failure.name, sizeof(failure.name), name);
    if (!owned->sent_signal)
        out_explain("%s%s", name, what);
    owned->has_lost |= verdict_note(&owned->verdict, &failure) < 0;
}

static void fail_rank(struct ranks *ranks, const struct rank *rank, int status, const char *what)
{
    char name[OWNED_NAME_BYTES];
    const struct owned_task task = {.tid = rank->task_tid,
                                    .index = (int)(rank - rank->world->items),
                                    .world = rank->world->number};
    fail_run(ranks->owned, task.tid, owned_name(ranks->owned, &task, name), status, what);
}

static void check_broken(struct ranks *ranks)
{
    const int64_t wait_ms = (int64_t)STATUS_WAIT_MS * settings_number_or(SETTING_PVM_PATIENCE, 1);
    if (!has_ended(ranks, ranks->broken) && clock_monotonic_ms() < ranks->broken_ms + wait_ms)
        return;
    if (!ranks->owned->sent_signal)
        fail_rank(ranks, ranks->broken, 1,
                  " ended without calling MPI_Finalize; it has crashed behind a script, or has "
                  "left by exit() or return");
    ranks->broken = nullptr;
}

static void check_absent(struct ranks *ranks, const struct world *world)
{
    ARRAY_EACH(rank, world->items, world->count) {
        if (!rank->waiting_tid && has_ended(ranks, rank))
            fail_rank(ranks, rank, 1,
                      " ended without calling MPI_Init, in which other ranks wait for it; every "
                      "rank must run an MPI program");
    }
}

void ranks_check(struct ranks *ranks)
{
    if (!ranks)
        return;
    if (ranks->broken) {
        check_broken(ranks);
        return;
    }
    MAP_EACH(const struct world, world, &ranks->worlds) {
        if ((world->waiting_count > 0 || world->parent_tid) && ranks->owned->has_seen_end)
            check_absent(ranks, world);
    }
}

bool ranks_have_gap(const struct ranks *ranks)
{
    return ranks->broken_ms != 0;
}

void ranks_kill(const struct ranks *ranks)
{
    if (!ranks)
        return;
    MAP_EACH(const struct world, world, &ranks->worlds) {
        ARRAY_EACH(rank, world->items, world->count) {
            if (rank->running_tid || rank->waiting_tid)
                pvm_sendsig(rank->running_tid ? rank->running_tid : rank->waiting_tid, SIGKILL);
        }
    }
}

bool ranks_are_settled(const struct ranks *ranks)
{
    if (!ranks)
        return true;
    const struct owned *owned = ranks->owned;
    if (ranks->running.count > 0 && (owned->is_ending || owned->launch->end_signal))
        return false;
    return is_decided(owned) || (ranks->running.count == 0 && !ranks->broken);
}

/* ---- MPI_Init() ---- */

/* Tasks on one compute node, or else on one host, have the same key. */
static bool pack_row(const struct ranks *ranks, const struct rank *rank)
{
    const struct owned_task *task = task_of(ranks, rank);
    const uint64_t key = hash_text(hash_number(HASH_BEGIN, (uint32_t)pvm_tidtohost(rank->task_tid)),
                                   task && task->node ? task->node : "");
    int row[RANKS_ROW_INTS] = {[RANKS_ROW_TID] = rank->running_tid,
                               [RANKS_ROW_STAMP] = rank->world->stamp,
                               [RANKS_ROW_PART] = (int)(rank->world->first_part + rank->part),
                               [RANKS_ROW_APPNUM] = rank->appnum,
                               [RANKS_ROW_INTERFACE] = rank->interface,
                               [RANKS_ROW_KEY_HIGH] = (int)(key >> 32),
                               [RANKS_ROW_KEY_LOW] = (int)key};
    return pvm_pkint(row, RANKS_ROW_INTS, 1) >= 0;
}

static bool pack_table(const struct ranks *ranks, const struct world *world)
{
    int head[] = {world->count, (int)rank_hosts_universe(hosts_of(ranks)),
                  world->parent_tid ? 1 : 0,
                  ranks->owned->launch->mpirun->command.shares_names ? 1 : 0};
    bool is_packed = pvm_initsend(PvmDataDefault) >= 0 && pvm_pkint(head, ARRAY_LEN(head), 1) >= 0;
    ARRAY_EACH(rank, world->items, world->count)
        is_packed = is_packed && pack_row(ranks, rank);
    return is_packed;
}

static bool answer_parent(const struct ranks *ranks, const struct world *world)
{
    bool is_packed = pvm_initsend(PvmDataDefault) >= 0 && pack_row(ranks, world->items);
    ARRAY_EACH(part, world->parts, world->part_count)
        is_packed = is_packed && pvm_pkint(&(int){(int)part->count}, 1, 1) >= 0;
    return is_packed && pvm_send(world->parent_tid, world->answer_tag) != PvmNoMem;
}

static void release_ranks(struct ranks *ranks, struct world *world)
{
    int *tids = allocate((size_t)world->count, sizeof(*tids));
    world->stamp = (int)rand_u64();
    ranks->version++;
    for (int i = 0; i < world->count; i++) {
        struct rank *rank = &world->items[i];
        rank->running_tid = tids[i] = rank->waiting_tid;
        rank->waiting_tid = 0;
        need_memory(map_put(&ranks->running, (uint32_t)tids[i], rank) == 0);
    }
    ranks->owned->has_lost |= pvm_notify(PvmTaskExit, TAG_GONE, world->count, tids) == PvmNoMem ||
                              !pack_table(ranks, world) ||
                              pvm_mcast(tids, world->count, RANKS_TAG_TABLE) == PvmNoMem ||
                              (world->parent_tid && !answer_parent(ranks, world));
    world->waiting_count = world->parent_tid = 0;
    mem_free(tids);
}

/* NULL for a rank of a spawn that has failed. */
static struct rank *find_rank(const struct ranks *ranks, int number, uint32_t part)
{
    MAP_EACH(struct world, world, &ranks->worlds) {
        if (part >= world->first_part && part - world->first_part < world->part_count)
            return number >= 0 && number < world->count ? &world->items[number] : nullptr;
    }
    return nullptr;
}

static void take_join(struct ranks *ranks, int number, int tid)
{
    char name[RANKS_NAME_BYTES] = "";
    int part, interface;
    if (pvm_upkint(&part, 1, 1) < 0 || pvm_upkint(&interface, 1, 1) < 0 ||
        pvm_upkbyte(name, sizeof(name), 1) < 0)
        return;
    struct rank *rank = find_rank(ranks, number, (uint32_t)part);
    if (!rank)
        return;
    if (rank->waiting_tid || rank->running_tid) {
        fail_rank(ranks, rank, 1,
                  " started another MPI program before the first had called MPI_Finalize; run "
                  "them one after the other, or set " RANKS_VARIABLE "= for one that is to run "
                  "alone");
        return;
    }
    if (!ranks->host_names[rank->computer])
        ranks->host_names[rank->computer] = mem_strndup(name, strnlen(name, sizeof(name)));
    rank->waiting_tid = tid;
    rank->interface = interface;
    rank->has_left = false;
    if (++rank->world->waiting_count == rank->world->count && !ranks->broken)
        release_ranks(ranks, rank->world);
}

/* ---- MPI_Comm_spawn() ---- */

/* Counts the ranks that still need their slots, and forgets the worlds that are over. */
static void count_busy(struct ranks *ranks, uint32_t *busy)
{
    MAP_EACH_BACKWARDS(struct world, world, &ranks->worlds) {
        bool is_over = !world->parent_tid;
        ARRAY_EACH(rank, world->items, world->count) {
            if (has_ended(ranks, rank) && !rank->running_tid && !rank->waiting_tid)
                continue;
            is_over = false;
            busy[rank->computer] += rank->has_left ? 0 : 1;
        }
        if (is_over)
            remove_world(ranks, world);
    }
}

/* Returns NULL after printing why no rank runs. */
static struct world *spawn_world(struct ranks *ranks, const struct rank *asker,
                                 const struct strbuf *words)
{
    const struct spawning spawning = {.words = words,
                                      .asker = &asker->world->parts[asker->part],
                                      .computer = asker->computer,
                                      .busy = allocate(hosts_of(ranks)->count, sizeof(uint32_t)),
                                      .host_names = ranks->host_names,
                                      .first_part = ranks->part_count};
    struct spawned spawned;
    struct world *world = nullptr;
    count_busy(ranks, spawning.busy);
    if (spawning_start(ranks->owned, &spawning, &spawned))
        world = add_world(ranks, spawned.parts, spawned.part_count, &spawned.mapping, spawned.tids,
                          (int)spawned.mapping.size);
    ranks->part_count += (uint32_t)spawned.part_count;
    mem_free(spawning.busy);
    if (!world) {
        spawned_fini(&spawned);
        return nullptr;
    }
    world->spawned = spawned;
    ARRAY_EACH(rank, world->items, world->count)
        rank->appnum = (int)spawned.appnums[rank->part];
    owned_add(ranks->owned, world->number, spawned.tids, world->count);
    return world;
}

/* Ranks that start after a failure or a signal would miss the order to end. */
static void take_spawn(struct ranks *ranks, const struct rank *asker)
{
    enum { ANSWER_TAG, LENGTH, INTS };
    const struct owned *owned = ranks->owned;
    struct strbuf words = {0};
    int head[INTS];
    if (ranks->broken || is_decided(owned) || pvm_upkint(head, INTS, 1) < 0 || head[LENGTH] < 0)
        return;
    struct world *world = nullptr;
    if (owned->launch->end_signal)
        out_explain("MPI_Comm_spawn: no rank is started after a signal");
    else if (pvm_upkbyte(text_extend(&words, (size_t)head[LENGTH]), head[LENGTH], 1) == 0)
        world = spawn_world(ranks, asker, &words);
    if (world) {
        world->parent_tid = asker->running_tid;
        world->answer_tag = head[ANSWER_TAG];
    } else if (pvm_initsend(PvmDataDefault) >= 0) {
        pvm_send(asker->running_tid, head[ANSWER_TAG]);
    }
    strbuf_fini(&words);
}

/* ---- ends ---- */

/* Returns the rank whose running program is |tid|, or NULL. */
static struct rank *stop_running(struct ranks *ranks, int tid)
{
    struct rank *rank = map_remove(&ranks->running, (uint32_t)tid);
    if (rank)
        rank->running_tid = 0;
    return rank;
}

static void take_leave(struct ranks *ranks, int tid)
{
    struct rank *rank = stop_running(ranks, tid);
    if (rank)
        rank->has_left = true;
    map_remove(&ranks->guests, (uint32_t)tid);
}

static void take_guest(struct ranks *ranks, int tid)
{
    if (set_add(&ranks->guests, (uint32_t)tid))
        ranks->owned->has_lost |= pvm_notify(PvmTaskExit, TAG_GONE, 1, &tid) == PvmNoMem;
}

static void take_gone(struct ranks *ranks, int tid)
{
    if (map_remove(&ranks->guests, (uint32_t)tid) && ranks->running.count > 0)
        fail_run(ranks->owned, tid, "a rank of another `pvm mpirun`", 1,
                 " ended without calling MPI_Comm_disconnect or MPI_Finalize while it was "
                 "connected to this run; that command has printed the cause");
    struct rank *rank = stop_running(ranks, tid);
    if (!rank || ranks->broken)
        return;
    ranks->broken = rank;
    ranks->broken_ms = clock_monotonic_ms();
}

/* An abort after another rank's end is probably its effect, and waits for the end of the run. */
static void take_abort(struct ranks *ranks, const struct rank *rank)
{
    char cause[RANKS_CAUSE_BYTES] = "";
    struct strbuf what = {0};
    int code = 1;
    if (ranks->broken)
        return;
    if (pvm_upkint(&code, 1, 1) == 0)
        (void)pvm_upkbyte(cause, sizeof(cause) - 1, 1);
    if (*cause)
        text_addf(&what, ": %s", cause);
    else
        text_addf(&what, " called MPI_Abort with code %d", code);
    fail_rank(ranks, rank, ranks_abort_status(code), what.text);
    strbuf_fini(&what);
    pvm_initsend(PvmDataDefault);
    pvm_send(rank->running_tid, RANKS_TAG_ABORT);
}

bool ranks_handle(struct ranks *ranks, int tag, int source)
{
    int number;
    if (!ranks || tag < RANKS_TAG_JOIN || tag > TAG_GONE || pvm_upkint(&number, 1, 1) < 0)
        return false;
    const struct rank *sender = map_get(&ranks->running, (uint32_t)source);
    if (tag == TAG_GONE)
        take_gone(ranks, number);
    else if (tag == RANKS_TAG_LEAVE)
        take_leave(ranks, source);
    else if (tag == RANKS_TAG_JOIN)
        take_join(ranks, number, source);
    else if (tag == RANKS_TAG_GUEST)
        take_guest(ranks, source);
    else if (tag == RANKS_TAG_ABORT && sender)
        take_abort(ranks, sender);
    else if (tag == RANKS_TAG_SPAWN && sender)
        take_spawn(ranks, sender);
    return true;
}

/* ---- for `pvm web` ---- */

unsigned ranks_version(const struct ranks *ranks)
{
    return ranks->version;
}

static void report_task(const struct rank *rank, int tid, struct strbuf *report)
{
    report_tid(report, "task", (uint32_t)tid);
    report_number(report, "rank", rank - rank->world->items);
    report_number(report, "world", rank->world->number);
    report_number(report, "world_size", rank->world->count);
    report_end(report);
}

void ranks_report_tasks(const struct ranks *ranks, struct strbuf *report)
{
    MAP_EACH(const struct world, world, &ranks->worlds) {
        ARRAY_EACH(rank, world->items, world->count) {
            report_task(rank, rank->task_tid, report);
            if (rank->running_tid && rank->running_tid != rank->task_tid)
                report_task(rank, rank->running_tid, report);
        }
    }
}

static const struct failure *find_culprit(const struct verdict *verdict)
{
    ARRAY_EACH(failure, verdict->failures, verdict->count) {
        if (failure->is_culprit)
            return failure;
    }
    return nullptr;
}

void ranks_report_culprit(const struct ranks *ranks, struct strbuf *report)
{
    const struct failure *culprit = find_culprit(&ranks->owned->verdict);
    if (!culprit)
        return;
    MAP_EACH(const struct world, world, &ranks->worlds) {
        ARRAY_EACH(rank, world->items, world->count) {
            if (rank->task_tid != culprit->tid)
                continue;
            report_text(report, "culprit", culprit->name);
            report_text(report, "last_lines", strbuf_text(&rank->last_output));
            return;
        }
    }
}
