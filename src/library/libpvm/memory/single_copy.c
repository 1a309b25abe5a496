/* SPDX-License-Identifier: BSD-3-Clause */
/* Moves a large message with one copy: the receiver reads it from the sender's memory with
 * process_vm_readv() (shm/pull.h).
 *
 * That copy is slower than memcpy(), and the sender must wait for it. But the receivers of a
 * scatter copy side by side, and a huge body passes through main memory once. So a sender times
 * this way and that of pipeline.c (share/choice.h). One job is all that it sends before its next
 * drain.
 *
 * A PVM send must not depend on its receiver. If no receiver begins within the time that its own
 * copy would take, the sender makes that copy after all. */
#include "libpvm/memory/single_copy.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/str.h"
#include "libpvm/common/lock.h"
#include "libpvm/memory/pipeline.h"
#include "libpvm/wait/budget.h"
#include "settings/settings.h"
#include "share/cache.h"
#include "shm/pull.h"
#include "system/remote.h"

#include "pvm3.h"

#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>

enum {
    TRIED_BYTES_MIN = 1024 * 1024, /* whatever the caches */
    COST_BYTES = 4096,    /* a cost is the ticks for so many bytes */
    JOBS_UNTIMED = 16,    /* fewer would not repay a trial */
    COPYING_PATIENCE = 8, /* times the sender's own copy, for a receiver that has begun */
    /* These bound a wait whose estimate was taken while the task stood still. */
    WAITING_NS_MAX = 10 * 1000 * 1000,
    COPYING_NS_MAX = 1000 * 1000 * 1000
};

enum way { WAY_SHARED, WAY_SINGLE };
enum use { USE_UNREAD, USE_AUTO, USE_NEVER, USE_ALWAYS };

/* An open pull of this task. */
struct pull {
    int tid;
    enum shm_pull_state state;
    struct msg_desc desc; /* its pieces, if it has any, are |body| */
    struct slice body[2];
};

/* The last pull of a peer. It is kept because it often comes just before the receive. */
struct peer_pull {
    struct msg_desc desc;
    struct shm_remote remote;
};

/* Jobs that share a choice. */
struct job_kind {
    struct choice choice;
    unsigned untimed;
};

static struct job {
    struct job_kind *kind; /* NULL between jobs */
    uint64_t began;
    uint64_t bytes;
    struct pull *pulls;
    size_t pull_count, pull_capacity;
} job;

static enum use setting(void)
{
    static enum use known;
    static const enum use uses[] = {USE_NEVER, USE_ALWAYS, USE_AUTO}; /* off, on, auto */
    if (known == USE_UNREAD)
        known = uses[(int)settings_get(SETTING_PVM_SINGLE_COPY).number];
    return known;
}

/* ---- sending ---- */

/* A single receiver gains little while the body fits a core's cache. */
static bool is_long(size_t length)
{
    return length >= TRIED_BYTES_MIN || cache_is_filled(CACHE_OWN, 100, length);
}

static bool may_open(const struct pair *pair, const struct msg_desc *desc)
{
    const bool is_suitable = desc->bytes ? is_long(desc->length) : is_headed(desc);
    return is_suitable && pair->peer.header->pulls && !pair->cannot_pull && LOCK_ALONE &&
           setting() != USE_NEVER &&
           (wait_can_peer_run(pairs_share_processor(pair->tid)) || setting() == USE_ALWAYS);
}

static void join_job(const struct msg_desc *desc)
{
    static struct job_kind kinds[2][COPY_SIZES];
    if (!job.kind) {
        job.kind = &kinds[is_headed(desc)][pipeline_size_index(desc->length)];
        job.began = desc->time;
        routes.unsent++;
    }
    job.bytes += desc->length;
}

/* The segment must have room in case the receivers do not come. */
static bool wants_single(void)
{
    const struct shm_heap_stats stats = shm_heap_stats(pairs.own.heap);
    return (job.kind->choice.way == WAY_SINGLE || setting() == USE_ALWAYS) &&
           stats.used_bytes + 2 * job.bytes <= stats.limit_bytes;
}

bool single_copy_send(struct pair *pair, const struct msg_desc *desc)
{
    if (!may_open(pair, desc))
        return false;
    join_job(desc);
    if (!wants_single() || mem_grow((void **)&job.pulls, &job.pull_capacity, job.pull_count + 1,
                                    sizeof(*job.pulls)) < 0)
        return false;
    const struct slice head = head_of(desc), items = items_of(desc);
    const struct shm_remote remote = {.pid = (uint64_t)pairs.pid,
                                      .head_address = (uintptr_t)head.data,
                                      .head_bytes = (uint32_t)head.length,
                                      .items_address = (uintptr_t)items.data,
                                      .items_bytes = (uint32_t)items.length};
    if (shm_pull_open(pair->shm, desc, remote) != SHM_OK)
        return false;
    job.pulls[job.pull_count++] =
        (struct pull){.tid = pair->tid, .desc = *desc, .body = {head, items}};
    return true;
}

struct progress {
    bool has_changed;
    bool is_in_the_way; /* an unfinished receiver needs this task's processor */
    unsigned waiting, copying;
};

static struct progress look(void)
{
    struct progress progress = {0};
    for (struct pull *pull = job.pulls; pull < job.pulls + job.pull_count; pull++) {
        const struct pair *pair = pull->state < SHM_PULL_DONE ? pair_of_tid(pull->tid) : NULL;
        if (!pair)
            continue;
        const enum shm_pull_state state = shm_pull_state(pair->shm, pull->desc.time);
        progress.has_changed |= state > pull->state;
        pull->state = MAX_OF(pull->state, state); /* so that a faulty peer cannot hold us */
        progress.waiting += pull->state == SHM_PULL_WAITING;
        progress.copying += pull->state == SHM_PULL_COPYING;
        progress.is_in_the_way |= pull->state < SHM_PULL_DONE && pairs_share_processor(pull->tid);
    }
    return progress;
}

static uint64_t patience_ticks(const struct progress *progress)
{
    if (setting() == USE_ALWAYS)
        return wait_ticks_of(COPYING_NS_MAX);
    const uint64_t own_copy = choice_cost(&job.kind->choice, WAY_SHARED) * (job.bytes / COST_BYTES);
    if (progress->copying)
        return MIN_OF(COPYING_PATIENCE * own_copy, wait_ticks_of(COPYING_NS_MAX));
    return MIN_OF(own_copy, wait_ticks_of(WAITING_NS_MAX));
}

static void wait_for_receivers(void)
{
    for (uint64_t changed_at = share_ticks();;) {
        const uint64_t now = share_ticks();
        const struct progress progress = look();
        if (progress.has_changed)
            changed_at = now;
        if (!(progress.waiting | progress.copying) || now > changed_at + patience_ticks(&progress))
            return;
        wait_step_aside(progress.is_in_the_way);
    }
}

/* Sends the message again unless it was fetched. Returns 0 or PvmNoMem. */
static int close_pull(struct pull *pull)
{
    struct pair *pair = pair_of_tid(pull->tid);
    pull->desc.pieces = pull->body;
    if (pair) {
        shm_pull_close(pair->shm);
        const enum shm_pull_state state = shm_pull_state(pair->shm, pull->desc.time);
        if (state == SHM_PULL_DONE)
            return 0;
        pair->cannot_pull = state == SHM_PULL_FAILED;
    }
    if (!pair || !pair->has_route || pipeline_send(pair, &pull->desc) != SHM_OK)
        return client_send_again(routes.client, pull->tid, &pull->desc);
    pair_ring(pair);
    return 0;
}

int single_copy_drain(bool is_leaving)
{
    int status = 0;
    (void)is_leaving;
    if (!job.kind)
        return 0;
    if (job.pull_count > 0)
        wait_for_receivers();
    for (size_t i = 0; i < job.pull_count; i++)
        if (close_pull(&job.pulls[i]) < 0)
            status = PvmNoMem;
    if (job.kind->untimed < JOBS_UNTIMED)
        job.kind->untimed++;
    else
        choice_learn(&job.kind->choice, (share_ticks() - job.began) * COST_BYTES / job.bytes, 1);
    routes.unsent--;
    single_copy_forget();
    return status;
}

void single_copy_forget(void)
{
    mem_free(job.pulls);
    job = (struct job){0};
}

/* ---- receiving ---- */

static struct iovec remote_range(uint64_t address, size_t length)
{
    return (struct iovec){(void *)(uintptr_t)address, length};
}

/* The proof shows that the pid is the sender's: it may have died, or have a namespace of its
 * own. */
static bool fetch(const struct peer_pull *pull, const struct want *want)
{
    const struct shm_remote *remote = &pull->remote;
    uint64_t proof = 0;
    const struct iovec to[] = {{&proof, sizeof(proof)},
                               {want->head, remote->head_bytes},
                               {want->memory, remote->items_bytes}};
    const struct iovec from[] = {remote_range(remote->proof_address, sizeof(proof)),
                                 remote_range(remote->head_address, remote->head_bytes),
                                 remote_range(remote->items_address, remote->items_bytes)};
    const ssize_t got = remote_read((pid_t)remote->pid, to, from, ARRAY_LEN(to));
    return got == (ssize_t)(sizeof(proof) + pull->desc.length) && proof == pull->desc.time;
}

/* Returns true if the pull of |pair| has become the message of the posted receive. */
static bool deliver(struct pair *pair)
{
    const struct peer_pull *pull = pair->pull;
    const struct want *want = routes.posted;
    if (!pull || !pairs.own.header->pulls ||
        !pair_is_posted(pair, &pull->desc, pull->remote.head_bytes, pull->remote.items_bytes) ||
        !shm_pull_begin(pair->shm, pull->desc.time))
        return false;
    const struct slice body[] = {{.data = want->head, .length = want->head_bytes},
                                 {.data = want->memory, .length = pull->remote.items_bytes}};
    struct msg_desc desc = pull->desc;
    desc.pieces = body;
    desc.piece_count = ARRAY_LEN(body);
    const bool is_fetched = fetch(pull, want);
    if (!shm_pull_is_open(pair->shm, desc.time))
        return false;
    const bool is_done = is_fetched && client_input_desc(routes.client, pair->tid, &desc) == 0;
    shm_pull_report(pair->shm, desc.time, is_done ? SHM_PULL_DONE : SHM_PULL_FAILED);
    return is_done;
}

bool single_copy_receive(struct pair *pair)
{
    if (!pair->pull)
        pair->pull = mem_alloc(sizeof(*pair->pull));
    struct peer_pull *pull = pair->pull;
    if (pull) {
        memcpy(&pull->remote, pair->desc.bytes, sizeof(pull->remote));
        pull->desc = pair->desc;
        pull->desc.bytes = NULL;
        pull->desc.length = (size_t)pull->remote.head_bytes + pull->remote.items_bytes;
    }
    shm_pair_taken(pair->shm);
    return deliver(pair);
}

void single_copy_post(struct pair *pair)
{
    if (!pairs.own.header->pulls && setting() != USE_NEVER)
        pairs.own.header->pulls = 1;
    deliver(pair);
}
