/* SPDX-License-Identifier: BSD-3-Clause */
/* Follows the eras of a team, and drops what a broken one leaves. */
#include "client/membership.h"

#include "base/mem.h"
#include "client/bufs.h"
#include "client/match.h"
#include "client/seq.h"
#include "client/view.h"

enum { IS_MEMBER = 1, IS_COUNTED = 2 };

int membership_begin(struct client *client)
{
    if (!client->team && !(client->team = mem_calloc(1, sizeof(*client->team))))
        return CLIENT_PvmNoMem;
    return 0;
}

struct membership *membership_of(const struct client *client)
{
    return client->team;
}

const struct wire_team *membership_team(const struct client *client)
{
    return client->team ? client->team->news.team.items : NULL;
}

int membership_first_partner(const struct client *client, const int *tids, int count)
{
    for (int i = 0; i < count; i++) {
        const struct peer *peer = peer_find(client, tids[i]);
        if (peer && tids[i] != client->identity.tid &&
            (peer->sent > 0 || (peer->next > 1 && peer->next != SEQUENCE_CUT)))
            return i;
    }
    return -1;
}

static bool has_group(const struct wire_team *team)
{
    return team->state != TEAM_GATHERING && team->state != TEAM_FAILED;
}

/* ---- broken eras ---- */

/* The id of a part's group is its first int, or under a plan lies in its tag. */
static int context_of_part(const struct client *client, const struct msg *msg)
{
    const bool is_planned = msg->tag >= TAG_VIEW_FIRST && msg->tag < TAG_VIEW_END;
    const int group = is_planned ? msg->tag - TAG_VIEW_FIRST : match_first_int(client, msg);
    return team_context((uint32_t)group, false);
}

static bool is_broken(const struct client *client, int context)
{
    return map_get(&client->team->broken, (uint32_t)context & ~1u);
}

static void note_running(struct client *client)
{
    const int context = client->team->context;
    client->team->is_running = context == team_context(membership_team(client)->group, false) &&
                               !is_broken(client, context);
}

static bool is_stale(const struct client *client, const struct msg *msg)
{
    const bool is_part = msg->context == TID_CONTEXT_GROUPS;
    return is_broken(client, is_part ? context_of_part(client, msg) : msg->context);
}

static void free_stale_in_list(struct client *client, struct list *messages, bool takes_parts)
{
    LIST_EACH_ENTRY(struct msg, msg, messages, link) {
        if (is_stale(client, msg) || (takes_parts && msg->context == TID_CONTEXT_GROUPS))
            bufs_release(client, msg);
    }
}

static void free_stale_messages(struct client *client, bool takes_parts)
{
    free_stale_in_list(client, &client->queue.messages, takes_parts);
    free_stale_in_list(client, &client->handlers.staged, takes_parts);
}

/* A break has taken this task out of all groups, and no call of theirs will be finished. */
static void forget_groups(struct client *client)
{
    free_stale_messages(client, true);
    parts_clear(client);
    client_forget_group(client, NULL);
    held_view_drop(client, NULL);
    roll_clear(client);
}

/* Returns 0 or PvmNoMem. */
static int begin_era(struct client *client, const struct wire_team *team)
{
    struct membership *membership = client->team;
    map_fini(&membership->members);
    for (size_t i = 0; i < team->seats.count; i++) {
        if (map_put_flags(&membership->members, team->seats.items[i].tid, IS_MEMBER) < 0)
            return CLIENT_PvmNoMem;
    }
    membership->sent = membership->delivered = 0;
    if (team->era > 0)
        forget_groups(client);
    client_forget_group(client, team->name);
    held_view_drop(client, team->name);
    return 0;
}

static int follow_news(struct client *client, const struct wire_team *team)
{
    struct membership *membership = client->team;
    const struct wire_team *before = membership_team(client);
    if (team->state == TEAM_RESTORING && (!before || before->group != team->group))
        return begin_era(client, team);
    if (before && before->decisions != team->decisions && team->verdict >= 0)
        membership->has_talked = false;
    if (has_group(team) || !team->group)
        return 0;
    if (map_put_flags(&membership->broken, (uint32_t)team_context(team->group, false), 1) < 0)
        return CLIENT_PvmNoMem;
    free_stale_messages(client, false);
    return 0;
}

int membership_input(struct client *client, const struct slice *body)
{
    struct membership *membership = client->team;
    struct arena memory = {0};
    struct message message;
    if (!membership)
        return 0;
    int status = message_decode(body->data, body->length, &memory, &message) < 0 ? CLIENT_PvmNoMem
                                                                                 : 0;
    const struct wire_tm_team_state *news = &message.tm_team_state;
    const struct wire_team *team = status == 0 && news->team.count == 1 ? news->team.items : NULL;
    const bool is_valid = team && news->seat < team->size && team->copies >= 1 &&
                          team->copies <= TEAM_COPIES_MAX &&
                          (team->state != TEAM_RESTORING || team->seats.count == team->size);
    if (status == 0 && !is_valid)
        client->stats.frames_bad++;
    if (!is_valid || (status = follow_news(client, team)) < 0) {
        arena_fini(&memory);
        return status;
    }
    arena_fini(&membership->memory);
    membership->memory = memory;
    membership->news = *news;
    membership->serial++;
    note_running(client);
    return 0;
}

/* ---- contexts ---- */

static void move_threads(struct client *client, int from, int to)
{
    for (struct client_thread *thread = client->threads; thread; thread = thread->next)
        thread->context = thread->context == from ? to : thread->context;
}

int membership_resume(struct client *client)
{
    struct membership *membership = client->team;
    const int context = team_context(membership_team(client)->group, false);
    if (!membership->context) {
        membership->first_context = client->thread->context;
        move_threads(client, membership->first_context, context);
    }
    membership->context = context;
    note_running(client);
    return context;
}

int membership_follow(const struct client *client, int context)
{
    const struct membership *membership = client->team;
    const bool is_former = membership && membership->context && !(context & 1) &&
                           is_broken(client, context);
    return is_former ? membership->context : context;
}

bool membership_covers(const struct client *client, int context)
{
    const struct wire_team *team = membership_team(client);
    if (context == TID_CONTEXT_GROUPS)
        return team && client->team->context;
    return team &&
           ((context & ~1) == team_context(team->group, false) || is_broken(client, context));
}

int membership_check(struct client *client, int context)
{
    const struct wire_team *team = membership_team(client);
    if (!membership_covers(client, context))
        return 0;
    const bool is_own = context == team_context(team->group, true);
    if (!is_broken(client, context == TID_CONTEXT_GROUPS ? client->team->context : context) &&
        !(is_own && team->state == TEAM_CLOSED))
        return 0;
    return reason_give(client, CLIENT_PvmRevoked, "team \"%.200s\": %s%s", team->name, team->reason,
                       team_is_over(team) ? "" : "; call pvm_recover()");
}

bool membership_runs_in(const struct client *client, int context)
{
    const struct membership *membership = client->team;
    return membership && membership->is_running &&
           (context == membership->context || context == TID_CONTEXT_GROUPS);
}

bool membership_awaits_word(const struct client *client, int tid)
{
    const struct wire_team *team = membership_team(client);
    return team && has_group(team) && !team_is_over(team) &&
           map_get(&client->team->members, (uint32_t)tid);
}

/* ---- counting ---- */

static bool is_of_members(const struct client *client, int tid, int context)
{
    const struct wire_team *team = membership_team(client);
    return team && context == team_context(team->group, false) &&
           map_get(&client->team->members, (uint32_t)tid);
}

static void count_sent(struct membership *membership, int64_t count)
{
    membership->last_sent = count;
    membership->sent += count;
    membership->has_talked |= count > 0;
}

void membership_send(struct client *client, int tid)
{
    count_sent(client->team, is_of_members(client, tid, client->thread->context) ? 1 : 0);
}

/* IS_COUNTED marks a receiver during the call, so that a duplicate counts once. Changing the flags
 * of a member needs no memory. */
void membership_multicast(struct client *client, const int *tids, int count)
{
    struct map *members = &client->team->members;
    int64_t receivers = 0;
    for (int i = 0; i < count; i++) {
        if (!is_of_members(client, tids[i], client->thread->context) ||
            tids[i] == client->identity.tid ||
            map_get_flags(members, (uint32_t)tids[i]) == IS_COUNTED)
            continue;
        map_put_flags(members, (uint32_t)tids[i], IS_COUNTED);
        receivers++;
    }
    for (int i = 0; i < count; i++) {
        if (map_get(members, (uint32_t)tids[i]))
            map_put_flags(members, (uint32_t)tids[i], IS_MEMBER);
    }
    count_sent(client->team, receivers);
}

void membership_unsend(struct client *client)
{
    client->team->sent -= client->team->last_sent;
    client->team->last_sent = 0;
}

NOINLINE void membership_bypass(struct client *client, int source, int context)
{
    client->team->has_talked = true;
    if (is_of_members(client, source, context))
        client->team->delivered++;
}

bool membership_admits(struct client *client, const struct msg *msg)
{
    if (is_of_members(client, msg->source, msg->context))
        client->team->delivered++;
    return client->team->broken.count == 0 || !is_stale(client, msg);
}

/* Counts the |messages| from members. The first becomes |*oldest|, if that is still NULL. */
static int64_t count_unread(const struct client *client, const struct list *messages,
                            const struct msg **oldest)
{
    int64_t count = 0;
    LIST_EACH_ENTRY(const struct msg, msg, messages, link) {
        if (!is_of_members(client, msg->source, msg->context))
            continue;
        *oldest = *oldest ? *oldest : msg;
        count++;
    }
    return count;
}

int64_t membership_balance(const struct client *client, int *tid, int *tag)
{
    const struct msg *oldest = NULL;
    int64_t unread = count_unread(client, &client->queue.messages, &oldest);
    unread += count_unread(client, &client->handlers.staged, &oldest);
    *tid = oldest ? oldest->source : 0;
    *tag = oldest ? oldest->tag : 0;
    return client->team->sent - client->team->delivered + unread;
}

/* ---- the end ---- */

int membership_leave(struct client *client)
{
    struct membership *membership = client->team;
    const struct wire_team *team = membership_team(client);
    const struct wire_team_call call = {.kind = TEAM_LEAVE,
                                        .status = membership->has_talked ? CLIENT_PvmNoTask : 0};
    struct message request = {.type = TM_TEAM, .tm_team.call = {1, &call}};
    if (team && team->group && !has_group(team))
        forget_groups(client);
    if (membership->context)
        move_threads(client, membership->context, membership->first_context);
    membership_end(client);
    return client_request(client, &request);
}

void membership_end(struct client *client)
{
    struct membership *membership = client->team;
    if (!membership)
        return;
    arena_fini(&membership->memory);
    map_fini(&membership->members);
    map_fini(&membership->broken);
    mem_free(membership);
    client->team = NULL;
}
