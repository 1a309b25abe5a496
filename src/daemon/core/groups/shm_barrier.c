/* SPDX-License-Identifier: BSD-3-Clause */
/* Creates and closes the shared-memory barriers of this host, and invites their participants. */
#include "core/groups/shm_barrier.h"

#include "base/mem.h"
#include "core/state/state.h"

struct shm_barrier_record *shm_barrier_find(const struct node *node, uint64_t group)
{
    LIST_EACH_ENTRY(struct shm_barrier_record, shm_barrier, &node->shm_barriers, link) {
        if (shm_barrier->group == group)
            return shm_barrier;
    }
    return NULL;
}

static void free_record(struct shm_barrier_record *shm_barrier)
{
    list_remove(&shm_barrier->link);
    mem_free(shm_barrier);
}

/* After a handover the record stays until EVENT_SHM_BARRIER_CLOSED brings the count of arrivals. */
static void close_barrier(struct node *node, struct shm_barrier_record *shm_barrier)
{
    if (node->effects && !shm_barrier->is_closing) {
        struct effect *effect = node_effect(node, EFFECT_SHM_BARRIER_CLOSE);
        effect->ticket = shm_barrier->ticket;
        effect->view = shm_barrier->view;
    }
    shm_barrier->is_closing = true;
    if (!node->effects || !shm_barrier->view)
        free_record(shm_barrier);
}

/* Each generation takes one arrival of each seat and one of the daemon. If a member has closed the
 * barrier before the daemon's arrival at the handover, no barrier has passed since. */
static struct shm_barrier_outcome outcome_of(const struct shm_barrier_record *shm_barrier,
                                             uint64_t arrivals)
{
    struct shm_barrier_outcome outcome = {.group = shm_barrier->group, .view = shm_barrier->view};
    const uint64_t generations = arrivals / (shm_barrier->seats + 1);
    if (generations < shm_barrier->generation)
        return outcome;
    outcome.passed = generations - shm_barrier->generation;
    if (arrivals % (shm_barrier->seats + 1) == shm_barrier->seats)
        outcome.awaited = (uint32_t)(generations + 1);
    return outcome;
}

bool shm_barrier_closed(struct node *node, const struct event *event,
                        struct shm_barrier_outcome *outcome)
{
    LIST_EACH_ENTRY(struct shm_barrier_record, shm_barrier, &node->shm_barriers, link) {
        if (shm_barrier->ticket == event->ticket) {
            *outcome = outcome_of(shm_barrier, event->count);
            free_record(shm_barrier);
            return true;
        }
    }
    return false;
}

void shm_barrier_withdraw(struct node *node, uint64_t group)
{
    struct shm_barrier_record *shm_barrier = shm_barrier_find(node, group);
    if (shm_barrier)
        close_barrier(node, shm_barrier);
}

static struct shm_barrier_record *create_barrier(struct node *node, const struct group *group,
                                                 uint32_t seats)
{
    struct shm_barrier_record *shm_barrier = mem_calloc(1, sizeof(*shm_barrier));
    if (!shm_barrier)
        return NULL;
    shm_barrier->ticket = node_ticket(node);
    shm_barrier->group = group->id;
    shm_barrier->changes = group->changes;
    shm_barrier->seats = seats;
    list_push_back(&node->shm_barriers, &shm_barrier->link);
    struct effect *effect = node_effect(node, EFFECT_SHM_BARRIER_MAKE);
    effect->ticket = shm_barrier->ticket;
    effect->count = seats;
    return shm_barrier;
}

void shm_barriers_close_all(struct node *node)
{
    LIST_EACH_ENTRY(struct shm_barrier_record, shm_barrier, &node->shm_barriers, link)
        close_barrier(node, shm_barrier);
}

void shm_barriers_review(struct node *node)
{
    LIST_EACH_ENTRY(struct shm_barrier_record, shm_barrier, &node->shm_barriers, link) {
        const struct group *group = group_by_id(&node->groups, shm_barrier->group);
        if (!group || group->changes != shm_barrier->changes)
            close_barrier(node, shm_barrier);
    }
}

void shm_barrier_open(struct node *node, const struct shm_barrier_record *shm_barrier)
{
    struct effect *effect = node_effect(node, EFFECT_SHM_BARRIER_OPEN);
    effect->ticket = shm_barrier->ticket;
    effect->count = shm_barrier->generation;
    effect->view = shm_barrier->view;
}

/* The connections of the local members. Sets |*count| to 0 unless all can take part. */
static struct conn **members_of(struct node *node, const struct group *group,
                                shm_barrier_member_f member, void *context, uint32_t *count)
{
    struct conn **conns = arena_calloc(&node->scratch, group->size, sizeof(struct conn *));
    *count = 0;
    for (size_t i = 0; conns && i < group->seat_count; i++) {
        const uint32_t tid = group->seats[i].tid;
        if (!tid || !node_is_own_tid(node, tid))
            continue;
        conns[*count] = member(context, tid);
        if (!conns[*count] || !conn_shares_here(conns[*count])) {
            *count = 0;
            return NULL;
        }
        ++*count;
    }
    return conns;
}

/* True if a group with one local member is to get a barrier. While that is open, the member need
 * not ask the daemon for the list of members. But each barrier costs descriptors. */
static bool pays_for_one(const struct node *node, const struct group *group)
{
    enum { BARRIERS_MAX = 32 };
    return group->view.state == VIEW_OPEN && group->size >= 2 &&
           list_length(&node->shm_barriers) < BARRIERS_MAX;
}

void shm_barrier_offer(struct node *node, const struct group *group, shm_barrier_member_f member,
                       void *context)
{
    if (shm_barrier_find(node, group->id))
        return;
    uint32_t count;
    struct conn **conns = members_of(node, group, member, context, &count);
    if (count == 0 || count > SHM_BARRIER_SEATS_MAX || (count == 1 && !pays_for_one(node, group)))
        return;
    const struct shm_barrier_record *shm_barrier = create_barrier(node, group, count);
    if (!shm_barrier)
        return;
    const struct message invitation = {
        .type = TM_SHM_BARRIER,
        .tm_shm_barrier = {.name = group->name,
                           .seats = count,
                           .size = (uint32_t)group->size,
                           .fds = SHM_BARRIER_FDS_COUNT}};
    for (uint32_t i = 0; i < count; i++)
        conn_send_fds(node, conns[i], &invitation, EFFECT_FDS_SHM_BARRIER | shm_barrier->ticket);
}

/* A shm_barrier_member_f. */
static struct conn *conn_of_member(void *node, uint32_t tid)
{
    const struct task *task = task_find(&((struct node *)node)->tasks, tid);
    return task ? task->conn : NULL;
}

void shm_barrier_invite(struct node *node, const struct group *group,
                        const struct shm_barrier_record *shm_barrier)
{
    enum {
        GENERATION = 8, /* direct routes cost milliseconds, which a few barriers do not repay */
        SEATS_MAX = 64  /* the leader wakes each member by itself, the daemon all at once */
    };
    /* Without |since| the view does not list the present members. */
    if (shm_barrier->generation != GENERATION || shm_barrier->seats > SEATS_MAX ||
        !group->view.since)
        return;
    uint32_t count;
    struct conn **conns = members_of(node, group, conn_of_member, node, &count);
    const struct message members = {
        .type = TM_ROUNDS,
        .tm_rounds = {group->name, group->id, {group->view.count, group->view.tids}}};
    for (uint32_t i = 0; i < count; i++)
        conn_send_fds(node, conns[i], &members, 0);
}

void rounds_ready_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct group *group =
        teams_find_group(&node->teams, conn->task->tid, message->tm_rounds_ready.name);
    struct shm_barrier_record *shm_barrier = group ? shm_barrier_find(node, group->id) : NULL;
    if (shm_barrier && group_instance(group, conn->task->tid) >= 0)
        shm_barrier->ready++;
}
