/* SPDX-License-Identifier: BSD-3-Clause */
/* Meeting in memory: see the header. */
#include "libpvm/hall.h"

#include "base/list.h"
#include "base/mem.h"
#include "libpvm/lock.h"
#include "libpvm/pairs_state.h"
#include "libpvm/spin.h"
#include "libpvm/task.h"
#include "libpvm/wait.h"
#include "libpvm/want.h"
#include "share/hall.h"

#include "pvm3.h"

#include <string.h>
#include <unistd.h>

/* Who waits longer does not mind a call of the daemon, which then knows who waits for whom. */
#define PATIENCE_NS 1000000000

enum { LOOKS_BETWEEN = 32 }; /* looks between two looks at the clock */

struct hall {
    struct list link; /* in halls */
    char *group;
    struct share_hall shared;
    struct shm_party party;
    struct spin spin;
    uint32_t seats; /* of members */
    uint32_t size;  /* of the group: more when others are on other hosts */
};

#define HALL_OF(pos) LIST_ENTRY(pos, struct hall, link)

static struct list halls = {&halls, &halls};
static bool has_failed; /* to map one: then there is no use in more */

const struct shm_party *hall_wait;

void hall_doze(void)
{
    if (hall_wait)
        shm_hall_doze(hall_wait);
}

static struct hall *find(const char *group)
{
    LIST_EACH(pos, following, &halls) {
        if (strcmp(HALL_OF(pos)->group, group) == 0)
            return HALL_OF(pos);
    }
    return NULL;
}

static void destroy(struct hall *hall)
{
    list_remove(&hall->link);
    wait_hear_no_more(hall->shared.bell);
    share_hall_close(&hall->shared);
    mem_free(hall->group);
    mem_free(hall);
}

static void fds_close(const int fds[SHARE_HALL_FDS])
{
    for (int i = 0; i < SHARE_HALL_FDS; i++)
        close(fds[i]);
}

bool hall_is_open(const char *group)
{
    const struct hall *hall = find(group);
    return hall && !shm_hall_is_closed(hall->shared.memory);
}

bool hall_is_possible(void)
{
    return LOCK_ALONE && pairs.index && !has_failed;
}

/* Nobody is on another host. */
static bool is_whole(const struct hall *hall)
{
    return hall->seats == hall->size;
}

/* ---- invitations ---- */

/* Sleeping needs the set of wait.h, which comes with the segment. */
static int enter(struct hall *hall, const struct wire_tm_hall *invitation, const int *fds)
{
    hall->seats = invitation->seats;
    hall->size = invitation->size;
    hall->group = mem_strdup(invitation->name);
    if (share_hall_open(&hall->shared, fds) < 0)
        return -1;
    hall->party = (struct shm_party){.hall = hall->shared.memory,
                                     .parties = is_whole(hall) ? hall->seats : hall->seats + 1};
    spin_init(&hall->spin, is_whole(hall) ? wait_moment_ticks(hall->size) : 0, false);
    if (hall->group && own_open() == 0 && wait_hear(hall->shared.bell) == 0)
        return 0;
    share_hall_close(&hall->shared);
    return -1;
}

int hall_control(const struct message *message, struct xport *xport)
{
    const struct wire_tm_hall *invitation = &message->tm_hall;
    int fds[SHARE_HALL_FDS];
    if (message->type != TM_HALL)
        return 0;
    if (invitation->fds != SHARE_HALL_FDS || xport->ops->take(xport, fds, SHARE_HALL_FDS) < 0)
        return 1;
    const struct wire_group_info *kept = client_kept_group(pairs.client, invitation->name);
    if (kept && !client_group_is_frozen(kept)) /* of another hall: it is not who is in this one */
        client_forget_group(pairs.client, invitation->name);
    struct hall *old = find(invitation->name);
    if (old && &old->party == hall_wait) { /* a handler came back to its group */
        fds_close(fds);
        return 1;
    }
    if (old)
        destroy(old);
    struct hall *hall = mem_calloc(1, sizeof(*hall));
    const bool is_good = invitation->seats > 0 && invitation->seats < SHM_HALL_PARTIES_MAX;
    if (hall && is_good && enter(hall, invitation, fds) == 0) {
        list_push_back(&halls, &hall->link);
        return 1;
    }
    has_failed = true;
    if (hall && is_good) {
        mem_free(hall->group);
    } else {
        fds_close(fds);
    }
    mem_free(hall);
    return 1;
}

/* ---- barriers ---- */

/* Nobody passes any more without the daemon: unless all have just come. */
static enum shm_hall_state give_up(struct hall *hall)
{
    shm_hall_close(hall->shared.memory);
    share_bell(hall->shared.bell);
    return shm_hall_look(&hall->party);
}

/* While all can run at once nobody is much later than the others, and is there before any other
 * wait has begun. */
static enum shm_hall_state look_eagerly(struct hall *hall)
{
    const uint64_t ticks = spin_budget(&hall->spin);
    if (!ticks)
        return SHM_HALL_WAITS;
    const uint64_t began = wait_moment();
    enum shm_hall_state state = SHM_HALL_WAITS;
    while (state == SHM_HALL_WAITS && wait_moment() - began < ticks) {
        for (int i = 0; i < LOOKS_BETWEEN && state == SHM_HALL_WAITS; i++)
            state = shm_hall_look(&hall->party);
    }
    if (state == SHM_HALL_WAITS)
        spin_failed(&hall->spin);
    else
        spin_paid(&hall->spin, wait_moment() - began);
    return state;
}

/* What became of the turn; *status is an error when this task left the machine meanwhile. */
static enum shm_hall_state wait_for_others(struct hall *hall, int *status)
{
    static const struct want others = {.tid = -1, .tag = -1, .request = TM_GATE};
    const int64_t deadline_ns = task_now_ns() + PATIENCE_NS;
    const uint64_t began = wait_moment();
    enum shm_hall_state state = SHM_HALL_WAITS;
    int waited = 1;
    hall_wait = &hall->party;
    while (waited > 0 && state == SHM_HALL_WAITS) {
        waited = task_wait_for(&others, deadline_ns);
        state = shm_hall_look(&hall->party);
    }
    want_end();
    spin_slept(&hall->spin, wait_moment() - began);
    const bool is_left = !hall_wait; /* by a signal handler */
    hall_wait = NULL;
    *status = is_left ? PvmSysErr : MIN_OF(waited, 0);
    if (is_left)
        list_push_back(&halls, &hall->link); /* to be destroyed as others are */
    return state == SHM_HALL_WAITS ? give_up(hall) : state;
}

/* The others are on other hosts: the daemon asks for them. */
static int say_all_here(const struct hall *hall)
{
    struct message message = {.type = TM_ALL_HERE};
    message.tm_all_here = (struct wire_tm_all_here){
        .name = hall->group, .turn = hall->party.turn, .grace_ms = task_grace_ms()};
    const int status = client_request(pairs.client, &message);
    return status < 0 ? status : task_flush();
}

/* True: passed, or *status is an error. Else *turn is the one for which this task waited; 0 = the
 * hall was closed before. */
static bool pass(struct hall *hall, uint32_t *turn, int *status)
{
    const struct shm_hall_arrival arrival = shm_hall_arrive(&hall->party);
    enum shm_hall_state state = arrival.state;
    if (arrival.must_ring)
        share_bell(hall->shared.bell);
    if (state == SHM_HALL_WAITS)
        state = look_eagerly(hall);
    if (state == SHM_HALL_PASSED)
        return true;
    *turn = arrival.state == SHM_HALL_CLOSED ? 0 : hall->party.turn;
    if (state == SHM_HALL_WAITS)
        *status = !is_whole(hall) && arrival.missing == 1 ? say_all_here(hall) : 0;
    if (state == SHM_HALL_WAITS && *status == 0)
        state = wait_for_others(hall, status);
    if (state == SHM_HALL_CLOSED || *status < 0)
        destroy(hall);
    return state == SHM_HALL_PASSED || *status < 0;
}

bool hall_barrier(const char *group, int *count, uint32_t *turn, int *status)
{
    /* A message handler may be called in the middle of a wait for another. */
    struct hall *hall = LOCK_ALONE && !hall_wait ? find(group) : NULL;
    *status = 0;
    *turn = 0;
    if (!hall)
        return false;
    if (*count != -1 && *count != (int)hall->size) {
        /* Who is there already has said how many it takes. */
        *status = shm_hall_has_somebody(&hall->party) ? PvmMismatch : 0;
        return *status < 0;
    }
    const int size = (int)hall->size;
    if (pass(hall, turn, status))
        return true;
    if (*turn)
        *count = size;
    return false;
}

/* ---- leaving ---- */

void halls_leave(void)
{
    LIST_EACH(pos, following, &halls) {
        struct hall *hall = HALL_OF(pos);
        if (&hall->party == hall_wait)
            list_remove(pos); /* it is being looked at, below this call */
        else
            destroy(hall);
    }
    hall_wait = NULL;
}

void halls_forked(void)
{
    LIST_EACH(pos, following, &halls)
        close(HALL_OF(pos)->shared.bell);
    list_init(&halls);
    hall_wait = NULL;
}
