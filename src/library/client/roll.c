/* SPDX-License-Identifier: BSD-3-Clause */
/* Decides a roll call, and remembers what the next one needs. */
#include "client/roll.h"

#include "base/each.h"
#include "base/mem.h"
#include "client/group.h"
#include "client/match.h"
#include "client/request.h"
#include "client/state.h"
#include "client/view.h"
#include "wire/exits.h"

#include <string.h>

/* At least so many ends are remembered. Forgetting one costs an error, never a wrong result. */
enum { TOLD_KEPT = 1024 };
enum { ANY = -1 };

/* ---- looking into messages ---- */

/* A host is named without its daemon's bit. */
static uint32_t key_of(int tid)
{
    return tid_is_task((uint32_t)tid) ? (uint32_t)tid : (uint32_t)tid & TID_HOST;
}

/* The task or host whose end |msg| reports, or 0. No other message of a daemon is one int. */
static uint32_t subject_of(const struct client *client, const struct msg *msg)
{
    const bool is_notice = msg->source == (int)TID_DAEMON && msg->length == sizeof(int);
    return is_notice ? key_of(match_first_int(client, msg)) : 0;
}

static bool has_notice(const struct client *client, const struct list *messages, uint32_t subject)
{
    LIST_EACH_ENTRY(struct msg, msg, messages, link) {
        if (subject_of(client, msg) == subject)
            return true;
    }
    return false;
}

/* ---- ends that the program was told of ---- */

static char told_mark, cancelled_mark; /* only their addresses matter */
static char retired_mark;              /* told, but of a former holder of the tid */

static const char *mark_of(const struct client *client, uint32_t key)
{
    const char *mark = map_get(&client->roll.told[0], key);
    return mark ? mark : map_get(&client->roll.told[1], key);
}

static void set_mark(struct client *client, uint32_t key, char *mark)
{
    struct map *told = client->roll.told;
    if (told[0].count == TOLD_KEPT) {
        map_fini(&told[1]);
        told[1] = told[0];
        map_init(&told[0]);
    }
    map_put(&told[0], key, mark);
}

static bool has_mark(const struct client *client, uint32_t tid)
{
    return mark_of(client, tid) == &told_mark || mark_of(client, tid & TID_HOST) == &told_mark;
}

/* True if the program knows that the task of |seat| has ended. A notice that is still queued or
 * staged does not count. */
static bool is_told(const struct client *client, const struct wire_roll_seat *seat)
{
    const uint32_t keys[] = {seat->tid, seat->tid & TID_HOST};
    for (size_t i = 0; i < ARRAY_LEN(keys) && seat->tid; i++) {
        const char *mark = mark_of(client, keys[i]);
        if ((mark == &told_mark || (mark == &retired_mark && seat->state == WIRE_SEAT_GONE)) &&
            !has_notice(client, &client->queue.messages, keys[i]) &&
            !has_notice(client, &client->handlers.staged, keys[i]))
            return true;
    }
    return false;
}

void roll_tell(struct client *client, int tid)
{
    set_mark(client, key_of(tid), &told_mark);
    client_forget_groups_of(client, key_of(tid));
}

void roll_expect_cancelled(struct client *client, int tid)
{
    if (!mark_of(client, key_of(tid)))
        set_mark(client, key_of(tid), &cancelled_mark);
}

void roll_retire(struct client *client, int tid)
{
    if (mark_of(client, key_of(tid)) == &told_mark)
        set_mark(client, key_of(tid), &retired_mark);
}

static void remove_mark(struct client *client, int tid)
{
    map_remove(&client->roll.told[0], key_of(tid));
    map_remove(&client->roll.told[1], key_of(tid));
}

void roll_notice(struct client *client, const struct msg *msg)
{
    const uint32_t subject = subject_of(client, msg);
    if (subject && mark_of(client, subject) == &cancelled_mark)
        remove_mark(client, (int)subject);
    else if (subject)
        roll_tell(client, (int)subject);
}

/* ---- the root ---- */

bool roll_is_needed(const struct client *client, const int *tids, size_t count)
{
    const bool knows_ends = client->roll.told[0].count || client->roll.told[1].count;
    for (size_t i = 0; i < count; i++) {
        if (!tids[i] || (knows_ends && has_mark(client, (uint32_t)tids[i])))
            return true;
    }
    return false;
}

int roll_begin(struct roll *roll, const struct wire_tm_rolled *answer, int tag, bool takes_parts)
{
    *roll = (struct roll){.count = answer->seats.count,
                          .has_lost = answer->has_lost != 0,
                          .is_settled = true,
                          .answer = *answer,
                          .tag = tag,
                          .takes_parts = takes_parts};
    if (answer->status < 0 || roll->count == 0)
        return answer->status < 0 ? answer->status : CLIENT_PvmBadMsg;
    roll->tids = mem_calloc(roll->count, sizeof(*roll->tids));
    roll->seats = mem_calloc(roll->count, sizeof(*roll->seats));
    if (!roll->tids || !roll->seats)
        return CLIENT_PvmNoMem;
    for (size_t i = 0; i < roll->count; i++) {
        roll->seats[i] = answer->seats.items[i];
        roll->seats[i].state &= (uint8_t)~WIRE_SEAT_EXITED;
        roll->tids[i] = roll->seats[i].state == WIRE_SEAT_TAKEN ? (int)roll->seats[i].tid : 0;
    }
    return 0;
}

void roll_narrow(struct roll *roll, size_t instance)
{
    for (size_t i = 0; i < roll->count; i++) {
        if (i != instance)
            roll->seats[i].state = WIRE_SEAT_FREE;
    }
    roll->is_settled = false;
}

void roll_narrow_to_host(const struct client *client, struct roll *roll)
{
    ARRAY_EACH(seat, roll->seats, roll->count) {
        if ((seat->tid ^ (uint32_t)client->identity.tid) & TID_HOST)
            seat->state = WIRE_SEAT_FREE;
        else if (!roll->missing || (int)seat->tid < roll->missing)
            roll->missing = (int)seat->tid;
    }
    roll->is_settled = false;
    roll->is_quiet = true;
}

void roll_end(struct roll *roll)
{
    mem_free(roll->tids);
    mem_free(roll->seats);
    *roll = (struct roll){0};
}

bool roll_has_untold(const struct client *client, const struct roll *roll, const int *tids,
                     size_t count)
{
    for (size_t i = 0; i < count && i < roll->count; i++) {
        const struct wire_roll_seat *seat = &roll->seats[i];
        const bool has_gone = seat->state != WIRE_SEAT_TAKEN && seat->state != WIRE_SEAT_FREE;
        if (tids[i] && has_gone && !seat->is_told && !is_told(client, seat))
            return true;
    }
    return false;
}

int roll_find_exited(const struct client *client, const struct roll *roll)
{
    ARRAY_EACH(seat, roll->answer.seats.items, roll->count) {
        if (seat->state & WIRE_SEAT_EXITED && !seat->is_told && !is_told(client, seat))
            return (int)seat->tid;
    }
    return 0;
}

/* As parts_find_tag(). */
static int find_tag(struct client *client, const struct roll *roll, int tid, int tag)
{
    return parts_find_tag(client, tid, tag, (int)(roll->answer.group & INT32_MAX));
}

/* Returns 0 while more may come from the task of |seat|, 1 if all has come, or the error that a
 * receive from it gives. */
static int check_last_message(struct client *client, const struct wire_roll_seat *seat)
{
    const struct peer *peer = map_get(&client->peers, seat->tid);
    const bool is_cut = peer && peer->next == SEQUENCE_CUT;
    if (seat->state == WIRE_SEAT_GONE)
        return CLIENT_PvmNoTask;
    if (seat->state != WIRE_SEAT_LEFT)
        return client_end(client, (int)seat->tid, false);
    if (!seat->sequence || (peer && !is_cut && peer->next > seat->sequence))
        return 1;
    const int end = client_end(client, (int)seat->tid, false);
    return end == CLIENT_PvmNoTask && !is_cut ? 1 : end;
}

/* Returns false while more may come from the seat's task. The daemon may list a member a moment
 * after the program was told of its end, so such a member counts as a former one. If its part has
 * come all the same, a new task may have that tid, and takes part. */
static bool decide_seat(struct client *client, struct roll *roll, size_t instance)
{
    const struct wire_roll_seat *seat = &roll->seats[instance];
    const int tid = (int)seat->tid;
    const bool is_listed = seat->state == WIRE_SEAT_TAKEN;
    const bool is_known = is_told(client, seat);
    if (seat->state == WIRE_SEAT_FREE ||
        (is_listed && (!is_known || !roll->takes_parts || tid == client->identity.tid)))
        return true;
    if (roll->takes_parts && find_tag(client, roll, tid, roll->tag) >= 0) {
        if (is_listed) {
            remove_mark(client, tid);
            remove_mark(client, (int)(seat->tid & TID_HOST));
        }
        roll->tids[instance] = is_listed ? tid : -tid;
        roll->is_settled = false;
        return true;
    }
    const int word = check_last_message(client, seat);
    if (word == 0)
        return false;
    roll->tids[instance] = 0;
    if (roll->is_quiet)
        return true;
    roll->has_lost |= is_listed;
    const int other_tag = find_tag(client, roll, tid, ANY);
    roll->is_settled &= !is_listed && other_tag < 0;
    if (other_tag >= 0 && word > 0 && roll->takes_parts)
        roll->stray = (struct roll_stray){tid, other_tag};
    if (word < 0 && !is_known && !seat->is_told) {
        roll->status = word;
        roll->missing = tid;
        set_mark(client, seat->tid, &told_mark);
    }
    return true;
}

/* Tells the daemon of the departures that |roll| has dealt with, so that later calls skip them. */
static int report_settled(struct client *client, const struct roll *roll)
{
    struct message done = {.type = TM_ROLL_SETTLED};
    bool has_departures = false;
    for (size_t i = 0; i < roll->count; i++)
        has_departures |= roll->seats[i].state != WIRE_SEAT_FREE && !roll->tids[i];
    done.tm_roll_settled = (struct wire_tm_roll_settled){roll->answer.group, roll->answer.clock};
    return roll->is_settled && has_departures ? request_queue(client, &done) : 0;
}

int roll_step(struct client *client, struct roll *roll)
{
    for (; roll->decided < roll->count; roll->decided++) {
        if (decide_seat(client, roll, roll->decided))
            continue;
        const int tid = (int)roll->seats[roll->decided].tid;
        const int status = client_watch(client, tid);
        return status < 0 ? status : tid;
    }
    return report_settled(client, roll);
}

/* ---- the other members ---- */

/* The members to which this task has sent parts in one group. */
struct giving {
    struct list link; /* in roll_memory.givings */
    struct map roots;
    int size; /* roll_note_size() */
    char name[];
};

static struct giving *giving_find(const struct client *client, const char *name)
{
    LIST_EACH_ENTRY(struct giving, giving, &client->roll.givings, link) {
        if (str_equal(giving->name, name))
            return giving;
    }
    return NULL;
}

static void giving_destroy(struct giving *giving)
{
    list_remove(&giving->link);
    map_fini(&giving->roots);
    mem_free(giving);
}

/* NULL without memory. */
static struct giving *giving_make(struct client *client, const char *name)
{
    struct giving *giving = giving_find(client, name);
    const size_t name_bytes = strlen(name) + 1;
    if (giving || !(giving = mem_calloc(1, sizeof(*giving) + name_bytes)))
        return giving;
    memcpy(giving->name, name, name_bytes);
    list_push_back(&client->roll.givings, &giving->link);
    return giving;
}

int roll_give(struct client *client, const char *name, int root)
{
    struct giving *giving = giving_make(client, name);
    return giving && map_put(&giving->roots, (uint32_t)root, giving) == 0 ? 0 : CLIENT_PvmNoMem;
}

int roll_note_size(struct client *client, const char *name, int size)
{
    struct giving *giving = size ? giving_make(client, name) : giving_find(client, name);
    if (giving)
        giving->size = size;
    return giving || !size ? 0 : CLIENT_PvmNoMem;
}

int roll_noted_size(const struct client *client, const char *name)
{
    const struct giving *giving = giving_find(client, name);
    return giving ? giving->size : 0;
}

static int leave_as_giver(struct client *client, struct giving *giving, bool exits)
{
    struct wire_gift *gifts = mem_calloc(giving->roots.count + 1, sizeof(*gifts));
    size_t count = 0;
    if (!gifts)
        return CLIENT_PvmNoMem;
    if (exits)
        gifts[count++].root = WIRE_GIFT_EXITS;
    for (size_t i = 0; i < giving->roots.count; i++) {
        const uint32_t root = (uint32_t)giving->roots.entries[i].key;
        gifts[count++] = (struct wire_gift){root, client_sent_sequence(client, (int)root)};
    }
    struct message request = {.type = TM_GIVER_LEAVES,
                              .tm_giver_leaves = {.name = giving->name, .gifts = {count, gifts}}};
    const int wait = client_request(client, &request);
    mem_free(gifts);
    if (wait > 0)
        giving_destroy(giving);
    return wait;
}

int roll_leave(struct client *client, const char *name)
{
    struct message request = {.type = TM_LVGROUP, .tm_lvgroup = {.name = name}};
    struct giving *giving = giving_find(client, name);
    client_forget_group(client, name);
    held_view_drop(client, name);
    held_view_sweep(client);
    return giving ? leave_as_giver(client, giving, false) : client_request(client, &request);
}

void roll_leave_all(struct client *client)
{
    LIST_EACH_ENTRY(struct giving, giving, &client->roll.givings, link) {
        client_forget(client, leave_as_giver(client, giving, true));
    }
}

void roll_clear(struct client *client)
{
    LIST_EACH_ENTRY(struct giving, giving, &client->roll.givings, link)
        giving_destroy(giving);
    map_fini(&client->roll.told[0]);
    map_fini(&client->roll.told[1]);
}
