/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks for receipts, waits for them, and answers. A request is empty, and an answer has one
 * word. */
#include "client/receipt.h"

#include "base/each.h"
#include "base/mem.h"
#include "base/str.h"
#include "client/send.h"
#include "client/seq.h"
#include "wire/receipts.h"

#define LOOK_NS (RECEIPTS_PATIENCE_NS / 4)

enum { REPEAT_FACTOR = 4 }; /* the age of a wait at each repetition, over that at the one before */

void receipts_clear(struct receipts *receipts)
{
    mem_free(receipts->owed);
    *receipts = (struct receipts){0};
}

void receipt_drop(struct receipts *receipts, const struct receipt *receipt)
{
    if (receipt->is_due)
        receipts->due--;
    if (receipt->awaited > 0)
        receipts->due--;
}

static struct receipt *receipt_of(const struct client *client, int tid)
{
    struct peer *peer = peer_find(client, tid);
    return peer ? &peer->receipt : NULL;
}

static void set_awaited(struct client *client, struct receipt *receipt, uint32_t answers)
{
    if (receipt->awaited > 0)
        client->receipts.due--;
    if (answers > 0)
        client->receipts.due++;
    receipt->awaited = answers;
}

static bool send_receipt_message(struct client *client, int tid, bool is_answer)
{
    static const uint8_t word[4] = {0};
    struct msg *msg = msg_create(&client->pool, ENCODING_XDR);
    const bool is_sent = msg && (!is_answer || msg_append(msg, word, sizeof(word)) == 0) &&
                         send_control(client, msg, tid, TAG_CONTROL_RECEIPT) == 0;
    msg_destroy(msg);
    return is_sent;
}

bool receipts_are_due(const struct client *client)
{
    return client->receipts.due > 0;
}

/* ---- for tokens ---- */

uint64_t receipt_claim(struct client *client, int tid)
{
    struct peer *peer = peer_find(client, tid);
    if (!peer || !(peer->receipt.is_due || peer->receipt.awaited))
        return 0;
    if (peer->receipt.is_due)
        client->receipts.due--;
    peer->receipt.is_due = false;
    return peer->sent;
}

void receipt_give_back(struct client *client, int tid)
{
    struct receipt *receipt = receipt_of(client, tid);
    if (!receipt || receipt->is_due)
        return;
    receipt->is_due = true;
    client->receipts.due++;
}

bool receipt_is_met(const struct client *client, int source, uint64_t sequence)
{
    const struct peer *peer = peer_find(client, source);
    return peer && peer->next > sequence;
}

/* ---- waiting ---- */

/* Returns false without memory. */
static bool ask_for_receipt(struct client *client, struct receipt *receipt, int tid)
{
    const bool may_answer = !receipt->open || receipt->awaited || receipt->has_answered;
    if (may_answer && !send_receipt_message(client, tid, false))
        return false;
    if (may_answer)
        set_awaited(client, receipt, ++receipt->open);
    receipt_claim(client, tid);
    return true;
}

int receipts_ask(struct client *client, struct receipt_wait *wait, const int *tids, size_t count,
                 int64_t now_ns)
{
    wait->began_ns = now_ns;
    wait->deadline_ns = now_ns + RECEIPTS_PATIENCE_NS;
    wait->repeat_ns = now_ns + REPEAT_FACTOR * RECEIPTS_PATIENCE_NS;
    for (size_t i = 0; i < count; i++) {
        struct receipt *receipt = receipt_of(client, tids[i]);
        if (receipt && receipt->is_due && !ask_for_receipt(client, receipt, tids[i]))
            return CLIENT_PvmNoMem;
        if (!receipt || !receipt->awaited)
            continue;
        if (MEM_GROW(&wait->tids, &wait->capacity, wait->left + 1) < 0)
            return CLIENT_PvmNoMem;
        wait->tids[wait->left++] = tids[i];
    }
    return RECEIPTS_FLUSH;
}

static void forget_request(struct client *client, struct receipt_wait *wait)
{
    client_forget(client, wait->request);
    wait->request = 0;
}

void receipts_end(struct client *client, struct receipt_wait *wait)
{
    forget_request(client, wait);
    mem_free(wait->tids);
    *wait = (struct receipt_wait){0};
}

/* Drops the receivers that have answered. Returns the receipt of the next, or NULL. */
static struct receipt *next_awaited(struct client *client, struct receipt_wait *wait,
                                    int64_t now_ns)
{
    for (; wait->left; wait->left--) {
        struct receipt *receipt = receipt_of(client, wait->tids[wait->left - 1]);
        if (receipt && receipt->awaited)
            return receipt;
        if (wait->request)
            wait->deadline_ns = now_ns;
        forget_request(client, wait);
    }
    return NULL;
}

static int ask_daemon(struct client *client, struct receipt_wait *wait, struct message *question)
{
    const int request = client_request(client, question);
    wait->request = MAX_OF(request, 0);
    wait->deadline_ns = INT64_MAX;
    return request < 0 ? request : RECEIPTS_FLUSH;
}

static int check_on_receiver(struct client *client, struct receipt_wait *wait,
                             struct receipt *receipt, int64_t now_ns)
{
    const int tid = wait->tids[wait->left - 1];
    if (tid == wait->needed && now_ns >= wait->repeat_ns) {
        wait->repeat_ns = wait->began_ns + REPEAT_FACTOR * (now_ns - wait->began_ns);
        if (send_receipt_message(client, tid, false))
            receipt->open++;
        return ask_daemon(client, wait,
                          &(struct message){.type = TM_GROUP, .tm_group = {.name = ""}});
    }
    struct message question = {.type = TM_VIEW,
                               .tm_view = {.name = wait->group,
                                           .kind = WIRE_VIEW_NEEDS,
                                           .number = (uint64_t)wait->count << 32 | (uint32_t)tid}};
    return ask_daemon(client, wait, &question);
}

static bool has_other_count(const struct receipt_wait *wait, const struct wire_tm_groupinfo *all)
{
    ARRAY_EACH(info, all->groups.items, all->groups.count) {
        if (str_equal(info->name, wait->group))
            return info->barrier_count != -1 && info->barrier_count != wait->count;
    }
    return false;
}

/* An error in the answer comes again, with its reason, when the caller asks for the barrier. */
static int take_answer(struct client *client, struct receipt_wait *wait, struct receipt *receipt,
                       const struct message *answer, int64_t now_ns)
{
    wait->request = 0;
    wait->deadline_ns = now_ns + LOOK_NS;
    if (answer->type == TM_GROUPINFO)
        return has_other_count(wait, &answer->tm_groupinfo) ? RECEIPTS_DONE : RECEIPTS_WAIT;
    if (answer->type != TM_DONE || answer->tm_done.status < 0)
        return RECEIPTS_DONE;
    if (answer->tm_done.status > 0) {
        wait->needed = wait->tids[wait->left - 1];
        return RECEIPTS_WAIT;
    }
    set_awaited(client, receipt, 0);
    wait->deadline_ns = now_ns;
    return RECEIPTS_FLUSH;
}

int receipts_step(struct client *client, struct receipt_wait *wait, int64_t now_ns)
{
    struct receipt *receipt = next_awaited(client, wait, now_ns);
    if (!receipt)
        return RECEIPTS_DONE;
    if (!wait->request)
        return now_ns < wait->deadline_ns ? RECEIPTS_WAIT
                                          : check_on_receiver(client, wait, receipt, now_ns);
    struct arena arena = {0};
    struct message answer;
    int move = client_answer(client, wait->request, &arena, &answer);
    if (move >= 0)
        move = move ? take_answer(client, wait, receipt, &answer, now_ns) : RECEIPTS_WAIT;
    arena_fini(&arena);
    return move;
}

/* ---- answering ---- */

bool receipts_take(struct client *client, int source, size_t length)
{
    struct receipts *receipts = &client->receipts;
    struct receipt *receipt = receipt_of(client, source);
    if (length == 0 &&
        MEM_GROW(&receipts->owed, &receipts->owed_capacity, receipts->owed_count + 1) == 0) {
        receipts->owed[receipts->owed_count++] = source;
    } else if (length && receipt && receipt->open) {
        receipt->has_answered = true;
        receipt->open--;
        if (receipt->awaited > 0)
            set_awaited(client, receipt, receipt->awaited - 1);
    }
    return receipts->owed_count > 0;
}

/* Without memory the rest waits for the next request. */
void receipts_answer(struct client *client)
{
    struct receipts *receipts = &client->receipts;
    while (receipts->owed_count &&
           send_receipt_message(client, receipts->owed[receipts->owed_count - 1], true))
        receipts->owed_count--;
}
