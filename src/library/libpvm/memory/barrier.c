/* SPDX-License-Identifier: BSD-3-Clause */
/* Maps the shared-memory barriers that the daemon offers, and waits at them: for the other members
 * of this host and the daemon, or for tokens.
 *
 * The daemon sends each member of its host the barrier's page (TM_SHM_BARRIER). Members count their
 * arrivals there. If the group spans hosts, the last sends TM_ALL_HERE, and the daemon arrives for
 * the other hosts; later the members may do that themselves (client/tokens.h). No daemon sees a
 * member that waits in the page, and so none could fail its call. After a second such a member
 * therefore closes the page, and all ask the daemon. */
#include "libpvm/memory/barrier.h"

#include "base/list.h"
#include "base/mem.h"
#include "client/tokens.h"
#include "libpvm/common/clock.h"
#include "libpvm/common/lock.h"
#include "libpvm/common/quota.h"
#include "libpvm/common/state.h"
#include "libpvm/memory/pairs_in.h"
#include "libpvm/wait/budget.h"
#include "libpvm/wait/spin.h"
#include "libpvm/wait/wait.h"
#include "share/barrier.h"
#include "system/machine.h"

#include "pvm3.h"

#include <string.h>
#include <unistd.h>

/* After this long the cost of asking the daemon no longer matters, and `why` can then show the
 * wait. */
#define PATIENCE_NS 1000000000

enum { YIELDS_MAX = 8 };
enum { LOOKS_BETWEEN = 32 }; /* polls between two clock readings */

struct barrier {
    struct list link; /* in barriers */
    char *group;
    uint64_t serial;
    struct share_barrier shared;
    struct shm_participant participant;
    struct spin spin;
    unsigned crowd; /* participants for each processor */
    uint32_t seats; /* members on this host */
    uint32_t size;  /* members on all hosts */
    struct tokens *tokens; /* since TM_ROUNDS */
};

static struct list barriers = {&barriers, &barriers};
static struct barrier *held; /* the barrier at which a call waits; only that call may free it */
static uint64_t last_serial;
static bool has_failed; /* mapping a barrier failed, so accept no more */

const struct shm_participant *barrier_waiter;

void barrier_arm(void)
{
    if (barrier_waiter)
        shm_barrier_arm(barrier_waiter);
}

static struct barrier *find_barrier(const char *group)
{
    LIST_EACH_ENTRY(struct barrier, barrier, &barriers, link) {
        if (strcmp(barrier->group, group) == 0)
            return barrier;
    }
    return NULL;
}

static void destroy_barrier(struct barrier *barrier)
{
    list_remove(&barrier->link);
    wait_remove_doorbell(barrier->shared.doorbell);
    share_barrier_close(&barrier->shared);
    tokens_destroy(barrier->tokens);
    mem_free(barrier->group);
    mem_free(barrier);
}

static void fds_close(const int fds[SHARE_BARRIER_FDS])
{
    for (size_t i = 0; i < SHARE_BARRIER_FDS; i++)
        close(fds[i]);
}

uint64_t barrier_serial(const char *group)
{
    const struct barrier *barrier = find_barrier(group);
    return barrier && !shm_barrier_is_closed(barrier->shared.memory) ? barrier->serial : 0;
}

static bool has_room(void)
{
    size_t count = 0;
    LIST_EACH_ENTRY(struct barrier, barrier, &barriers, link)
        if (!shm_barrier_is_closed(barrier->shared.memory))
            count++;
    return count == 0 || quota_allows(QUOTA_BARRIERS, count);
}

static void destroy_closed(void)
{
    LIST_EACH_ENTRY(struct barrier, barrier, &barriers, link) {
        if (barrier != held && shm_barrier_is_closed(barrier->shared.memory))
            destroy_barrier(barrier);
    }
}

bool barrier_is_possible(void)
{
    return LOCK_ALONE && pairs.index && !has_failed && has_room();
}

static bool is_whole(const struct barrier *barrier)
{
    return barrier->seats == barrier->size;
}

/* ---- offers ---- */

/* Sleeping needs the epoll set, which is created with the own segment. */
static int enter_barrier(struct barrier *barrier, const struct wire_tm_shm_barrier *invitation,
                         const int *fds)
{
    barrier->serial = ++last_serial;
    barrier->seats = invitation->seats;
    barrier->size = invitation->size;
    barrier->group = mem_strdup(invitation->name);
    if (share_barrier_open(&barrier->shared, fds) < 0)
        return -1;
    barrier->participant = (struct shm_participant){
        .barrier = barrier->shared.memory,
        .participants = is_whole(barrier) ? barrier->seats : barrier->seats + 1};
    barrier->crowd = wait_tasks_per_processor(barrier->seats);
    spin_init(&barrier->spin, is_whole(barrier) ? barrier->crowd * wait_wake_ns() : 0, false);
    if (barrier->group && pairs_open_segment() == 0 &&
        wait_add_doorbell(barrier->shared.doorbell) == 0)
        return 0;
    share_barrier_close(&barrier->shared);
    return -1;
}

static void take_invitation(const struct wire_tm_shm_barrier *invitation, struct xport *xport)
{
    int fds[SHARE_BARRIER_FDS];
    if (invitation->fds != ARRAY_LEN(fds) || xport_take(xport, fds, ARRAY_LEN(fds)) < 0)
        return;
    const struct wire_group_info *kept = client_cached_group(routes.client, invitation->name);
    /* The cached members belong to an earlier barrier. */
    if (kept && !client_group_is_frozen(kept))
        client_forget_group(routes.client, invitation->name);
    struct barrier *old = find_barrier(invitation->name);
    /* a message handler called the barrier at which we wait */
    if (old && old == held) {
        fds_close(fds);
        return;
    }
    if (old)
        destroy_barrier(old);
    destroy_closed();
    struct barrier *barrier = mem_calloc(1, sizeof(*barrier));
    const bool is_good = invitation->seats > 0 && invitation->seats < SHM_BARRIER_PARTICIPANTS_MAX;
    if (barrier && is_good && enter_barrier(barrier, invitation, fds) == 0) {
        list_push_back(&barriers, &barrier->link);
        client_want_daemon_route(routes.client); /* else each barrier would read the socket */
        return;
    }
    has_failed = true;
    if (barrier && is_good) {
        mem_free(barrier->group);
    } else {
        fds_close(fds);
    }
    mem_free(barrier);
}

static void take_members(const struct wire_tm_rounds *members)
{
    struct barrier *barrier = find_barrier(members->name);
    if (barrier && !barrier->tokens)
        barrier->tokens = tokens_create(routes.client, members);
}

int barrier_control(const struct message *message, struct xport *xport)
{
    if (message->type == TM_SHM_BARRIER)
        take_invitation(&message->tm_shm_barrier, xport);
    else if (message->type == TM_ROUNDS)
        take_members(&message->tm_rounds);
    return message->type == TM_SHM_BARRIER || message->type == TM_ROUNDS;
}

/* ---- barriers ---- */

/* Closes the barrier, so that all ask the daemon. The last member may have arrived just before. */
static enum shm_barrier_state close_barrier(struct barrier *barrier)
{
    shm_barrier_close(barrier->shared.memory);
    doorbell_ring(barrier->shared.doorbell);
    return shm_barrier_poll(&barrier->participant);
}

/* With a core for each member, all arrive within less time than a general wait takes to begin. */
static enum shm_barrier_state look_eagerly(struct barrier *barrier)
{
    const uint64_t budget_ns = spin_budget(&barrier->spin);
    if (!budget_ns)
        return SHM_BARRIER_WAITS;
    const uint64_t began = wait_now_ns();
    for (uint64_t took = 0; took < budget_ns; took = wait_now_ns() - began) {
        for (int i = 0; i < LOOKS_BETWEEN; i++) {
            const enum shm_barrier_state state = shm_barrier_poll(&barrier->participant);
            if (state != SHM_BARRIER_WAITS) {
                spin_paid(&barrier->spin, took);
                return state;
            }
        }
    }
    spin_failed(&barrier->spin);
    return SHM_BARRIER_WAITS;
}

/* With more members than cores, a yield lets the others arrive. The general wait would do the same,
 * but it touches many more pages, and among hundreds of tasks each of them misses the TLB. */
static enum shm_barrier_state yield_to_others(struct barrier *barrier)
{
    const uint64_t began = wait_now_ns(), budget_ns = spin_budget(&barrier->spin);
    enum shm_barrier_state state = SHM_BARRIER_WAITS;
    uint64_t took = 0;
    if (barrier->crowd > CROWD_CACHED_MAX)
        pairs_cool();
    for (int i = 0; i < YIELDS_MAX && took < budget_ns && state == SHM_BARRIER_WAITS; i++) {
        machine_yield();
        state = shm_barrier_poll(&barrier->participant);
        took = wait_now_ns() - began;
    }
    if (state != SHM_BARRIER_WAITS && took < 2 * barrier->spin.most)
        spin_paid(&barrier->spin, took);
    else if (budget_ns)
        spin_failed(&barrier->spin);
    return state;
}

/* Ends a wait. Returns |status|, or PvmSysErr if the task has left meanwhile. */
static int end_wait(struct barrier *barrier, int status)
{
    const bool is_left = !held;
    held = NULL;
    barrier_waiter = NULL;
    want_end();
    if (is_left)
        list_push_back(&barriers, &barrier->link); /* so that destroy_barrier() can unlink it */
    return is_left ? PvmSysErr : MIN_OF(status, 0);
}

/* Reports the local arrivals to the daemon, which waits for the other hosts. */
static NOINLINE int report_all_here(const struct barrier *barrier)
{
    struct message message = {.type = TM_ALL_HERE,
                              .tm_all_here = {.name = barrier->group,
                                              .generation = barrier->participant.generation,
                                              .grace_ms = task_grace_ms()}};
    const int status = client_request(routes.client, &message);
    return status < 0 ? status : task_calls.flush();
}

/* Returns the outcome of the generation. *status is an error if the task left meanwhile. */
static enum shm_barrier_state wait_for_others(struct barrier *barrier, bool is_last, int *status)
{
    const bool has_yielded = is_whole(barrier) && barrier->crowd > CROWD_CACHED_MAX;
    const struct want others = {
        .tid = -1, .tag = -1, .request = TM_BARRIER, .has_yielded = has_yielded};
    const int64_t deadline_ns = task_now_ns() + PATIENCE_NS;
    const uint64_t began = wait_now_ns();
    enum shm_barrier_state state = SHM_BARRIER_WAITS;
    held = barrier;
    const int told = is_last ? report_all_here(barrier) : 0;
    int waited = told < 0 ? told : 1;
    barrier_waiter = &barrier->participant;
    while (waited > 0 && state == SHM_BARRIER_WAITS) {
        waited = task_calls.wait_for(&others, deadline_ns);
        state = shm_barrier_poll(&barrier->participant);
    }
    spin_slept(&barrier->spin, wait_now_ns() - began);
    *status = end_wait(barrier, waited);
    return state == SHM_BARRIER_WAITS ? close_barrier(barrier) : state;
}

/* Returns true if the barrier is passed or *status is an error. Else *generation is the one that
 * this task waited for, or 0 if the barrier was already closed. */
static HOT bool pass_barrier(struct barrier *barrier, uint32_t *generation, int *status)
{
    const struct shm_barrier_arrival arrival = shm_barrier_arrive(&barrier->participant);
    enum shm_barrier_state state = arrival.state;
    if (arrival.must_ring)
        doorbell_ring(barrier->shared.doorbell);
    if (barrier->crowd > 1)
        wait_expect_crowd(barrier->crowd);
    if (state == SHM_BARRIER_WAITS)
        state = barrier->crowd > 1 ? yield_to_others(barrier) : look_eagerly(barrier);
    if (state == SHM_BARRIER_PASSED)
        return true;
    *generation = arrival.state == SHM_BARRIER_CLOSED ? 0 : barrier->participant.generation;
    if (state == SHM_BARRIER_WAITS)
        state = wait_for_others(barrier, !is_whole(barrier) && arrival.missing == 1, status);
    if (state == SHM_BARRIER_CLOSED || *status < 0)
        destroy_barrier(barrier);
    return state == SHM_BARRIER_PASSED || *status < 0;
}

/* ---- rounds among the tasks ---- */

_Static_assert((int)SHM_BARRIER_WAITS == TOKENS_PAGE_WAITS &&
                   (int)SHM_BARRIER_PASSED == TOKENS_PAGE_PASSED &&
                   (int)SHM_BARRIER_CLOSED == TOKENS_PAGE_CLOSED,
               "the same states");

bool barrier_has_tokens(const char *group)
{
    const struct barrier *barrier = find_barrier(group);
    return barrier && shm_barrier_view(barrier->shared.memory);
}

void barriers_take_token(void)
{
    LIST_EACH_ENTRY(struct barrier, barrier, &barriers, link) {
        if (barrier->tokens)
            tokens_take(barrier->tokens);
    }
}

/* Returns true if this barrier takes the tokens. */
static NOINLINE bool prepare_tokens(struct barrier *barrier)
{
    const bool is_handed_over = shm_barrier_view(barrier->shared.memory);
    const bool is_able = !client_has_handlers(routes.client);
    if (is_able && !is_handed_over)
        tokens_prepare(barrier->tokens);
    else if (!is_able && is_handed_over)
        close_barrier(barrier);
    return is_able && is_handed_over;
}

static int wait_for_token(struct barrier *barrier, enum shm_barrier_state state)
{
    const struct want token = {
        .tid = tokens_awaited(barrier->tokens), .tag = -1, .request = TM_BARRIER};
    barrier_waiter = state == SHM_BARRIER_WAITS ? &barrier->participant : NULL;
    const int status = task_calls.wait_for(&token, tokens_deadline(barrier->tokens));
    barrier_waiter = NULL;
    return status;
}

/* |others| stands for the other hosts. Returns the last move or an error. */
static int follow_tokens(struct barrier *barrier, struct shm_participant *others)
{
    for (;;) {
        const enum shm_barrier_state state = shm_barrier_poll(&barrier->participant);
        const int move = tokens_step(barrier->tokens, (enum tokens_page)state, task_now_ns());
        int status = 0;
        if (move == TOKENS_PASS_PAGE)
            shm_barrier_arrive(others);
        else if (move == TOKENS_CLOSE_PAGE)
            close_barrier(barrier);
        else if (move == TOKENS_FLUSH)
            status = task_calls.flush();
        else if (move == TOKENS_WAIT)
            status = wait_for_token(barrier, state);
        else
            return move;
        if (status < 0 || !held)
            return status;
    }
}

/* As pass_barrier(). The daemon has no call of this task if it returns false. */
static NOINLINE bool pass_by_tokens(struct barrier *barrier, int *count, int *status)
{
    struct shm_participant others = barrier->participant;
    int move = TOKENS_UNDECIDED;
    if (shm_barrier_arrive(&barrier->participant).state != SHM_BARRIER_CLOSED) {
        *count = (int)barrier->size;
        if (barrier->crowd > 1)
            wait_expect_crowd(barrier->crowd);
        held = barrier;
        tokens_arrive(barrier->tokens, shm_barrier_view(barrier->shared.memory),
                      barrier->participant.generation, task_now_ns());
        move = follow_tokens(barrier, &others);
        if (move < 0 && held) {
            tokens_quit(barrier->tokens);
            task_calls.flush();
        }
        *status = end_wait(barrier, move);
    }
    if (*status < 0)
        close_barrier(barrier);
    if (shm_barrier_is_closed(barrier->shared.memory))
        destroy_barrier(barrier);
    return move == TOKENS_PASSED || *status < 0;
}

/* ---- a call ---- */

bool barrier_in_memory(const char *group, int *count, uint32_t *generation, int *status)
{
    /* A message handler may call a barrier while the program waits at another. */
    struct barrier *barrier = LOCK_ALONE && !held ? find_barrier(group) : NULL;
    *status = 0;
    *generation = 0;
    if (!barrier)
        return false;
    if (*count != -1 && *count != (int)barrier->size) {
        /* A member that is already waiting has fixed the count. */
        *status = shm_barrier_has_waiter(&barrier->participant) ? PvmMismatch : 0;
        return *status < 0;
    }
    if (UNLIKELY(barrier->tokens) && prepare_tokens(barrier))
        return pass_by_tokens(barrier, count, status);
    const int size = (int)barrier->size;
    if (pass_barrier(barrier, generation, status))
        return true;
    if (*generation)
        *count = size;
    return false;
}

/* ---- leaving ---- */

void barrier_drop(const char *group)
{
    struct barrier *barrier = find_barrier(group);
    if (barrier && barrier != held)
        destroy_barrier(barrier);
}

void barriers_leave(void)
{
    LIST_EACH_ENTRY(struct barrier, barrier, &barriers, link) {
        if (barrier == held)
            list_remove(&barrier->link); /* the interrupted wait still reads it */
        else
            destroy_barrier(barrier);
    }
    held = NULL;
    barrier_waiter = NULL;
}

void barriers_forked(void)
{
    LIST_EACH_ENTRY(struct barrier, barrier, &barriers, link)
        close(barrier->shared.doorbell);
    list_init(&barriers);
    held = NULL;
    barrier_waiter = NULL;
}
