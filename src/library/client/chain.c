/* SPDX-License-Identifier: BSD-3-Clause */
/* Learns causes, and tells them to the tasks of this host. */
#include "client/chain.h"

#include "base/hash.h"
#include "base/mem.h"
#include "client/relayed.h"
#include "client/request.h"
#include "client/send.h"
#include "client/seq.h"

enum {
    ANSWER_HEAD_BYTES = 6,       /* its type and its wait number */
    ANSWER_BYTES_MAX = 64 * 1024 /* a longer one is not worth a hash */
};

uint64_t chain_now(const struct client *client)
{
    const uint64_t now = client->config.routes.next_time ? client->config.routes.next_time() : 1;
    return MAX_OF(now, client->queue.latest_time);
}

static void learn_all(struct client *client)
{
    if (cause_add(&client->chain.learnt, CAUSE_ALL, chain_now(client)))
        client->chain.version++;
}

/* ---- the causes of arriving messages ---- */

/* Gives |peer| an empty cause. Without memory it returns NULL, and the task assumes the worst. */
static struct cause *renew_cause(struct client *client, struct peer *peer, bool is_far)
{
    if (!peer->cause || peer->cause->references > 1) {
        shared_cause_drop(peer->cause);
        peer->cause = mem_alloc(sizeof(*peer->cause));
    }
    struct shared_cause *shared = peer->cause;
    if (!shared) {
        client->chain.is_blind = client->chain.has_fences = true;
        learn_all(client);
        return NULL;
    }
    shared->references = 1;
    shared->is_far = is_far;
    shared->is_learnt = false;
    shared->cause.count = 0;
    return &shared->cause;
}

static void take_bytes(struct client *client, struct peer *peer, const uint8_t *bytes,
                       size_t length)
{
    struct rd rd = rd_init(bytes, length);
    struct cause *cause = renew_cause(client, peer, false);
    if (cause)
        cause_read(&rd, cause);
}

void chain_take_note(struct client *client, struct peer *peer, struct msg *note)
{
    uint8_t bytes[CAUSE_BYTES_MAX];
    const size_t length = MIN_OF(note->length, sizeof(bytes));
    msg_read(note, bytes, length);
    take_bytes(client, peer, bytes, length);
    msg_destroy(note);
}

void chain_take_report(struct client *client, struct peer *peer, uint64_t time)
{
    struct cause *cause = renew_cause(client, peer, true);
    if (cause && tid_is_task(peer->tid))
        cause_add(cause, (uint32_t)peer->tid, time);
}

void chain_take_end(struct client *client, struct peer *peer)
{
    if (client->chain.has_fences && !is_on_this_host(client, peer->tid))
        chain_take_report(client, peer, chain_now(client));
}

int chain_take_last(struct client *client, const struct wire_tm_cause *last)
{
    struct peer *peer = peer_get(client, (int)last->tid);
    if (!peer)
        return CLIENT_PvmNoMem;
    take_bytes(client, peer, last->cause.data, last->cause.length);
    return 0;
}

void chain_forget(struct peer *peer)
{
    shared_cause_drop(peer->cause);
    peer->cause = NULL;
}

/* ---- learning ---- */

NOINLINE void chain_learn_cause(struct client *client, struct shared_cause *shared)
{
    struct chain *chain = &client->chain;
    if (shared->is_learnt)
        return;
    shared->is_learnt = true;
    if (cause_join(&chain->learnt, &shared->cause))
        chain->version++;
    if (!shared->is_far)
        cause_join(&chain->heard, &shared->cause);
}

void chain_hear_all(struct client *client)
{
    learn_all(client);
    cause_add(&client->chain.heard, CAUSE_ALL, chain_now(client));
}

void client_barrier_passed(struct client *client, bool has_unread)
{
    if (!has_unread && !client->chain.has_fences)
        return;
    chain_hear_all(client);
    client->chain.heard_time = chain_now(client);
    client->queue.seen_time = MAX_OF(client->queue.seen_time, client->chain.heard_time);
}

uint64_t chain_question(const struct message *request)
{
    const uint64_t hash = request->type;
    switch (request->type) {
    case TM_GROUP:
        return hash_word(hash, request->tm_group.name);
    case TM_RECVINFO:
        return hash_number(hash_word(hash, request->tm_recvinfo.name),
                           (uint64_t)request->tm_recvinfo.index);
    case TM_PUTINFO:
        return hash_number(hash_word(hash, request->tm_putinfo.name),
                           (uint64_t)request->tm_putinfo.index);
    case TM_DELINFO:
        return hash_number(hash_word(hash, request->tm_delinfo.name),
                           (uint64_t)request->tm_delinfo.index);
    case TM_LISTINFO:
        return hash_word(hash, request->tm_listinfo.pattern);
    case TM_TASKS:
        return hash_number(hash, request->tm_tasks.where);
    default:
        return 0;
    }
}

static bool is_new_answer(struct chain *chain, uint64_t question, struct slice bytes)
{
    uint64_t *kept = &chain->answers[question % CHAIN_QUESTIONS];
    const uint64_t before = *kept;
    *kept = 0;
    if (bytes.length < ANSWER_HEAD_BYTES || bytes.length > ANSWER_BYTES_MAX)
        return true;
    *kept = hash_bytes(question, bytes.data + ANSWER_HEAD_BYTES, bytes.length - ANSWER_HEAD_BYTES);
    return *kept != before;
}

static bool may_show_report(enum message_type request, const struct message *answer)
{
    switch (request) {
    case TM_PSTAT:
    case TM_SIGNAL:
        return answer->type != TM_DONE || answer->tm_done.status < 0;
    case TM_JOINGROUP:
    case TM_TEAM:
    case TM_PUTPIECE:
        return true;
    default:
        return false;
    }
}

void chain_learn_answer(struct client *client, enum message_type request, uint64_t question,
                        const struct message *answer, struct slice bytes)
{
    const bool is_news = question ? is_new_answer(&client->chain, question, bytes)
                                  : may_show_report(request, answer);
    if (request == TM_BARRIER)
        client_barrier_passed(client, false);
    else if (is_news && client->chain.has_fences)
        learn_all(client);
}

/* ---- telling ---- */

/* No order is promised between compute nodes, so their network carries no notes. */
static int tell_cause(struct client *client, int tid)
{
    struct peer *peer = peer_get(client, tid);
    if (!peer)
        return CLIENT_PvmNoMem;
    if (peer->told_version == client->chain.version || (peer->route && !peer->is_near))
        return 0;
    uint8_t bytes[CAUSE_BYTES_MAX];
    struct wr wr;
    wr_init_fixed(&wr, bytes, sizeof(bytes));
    cause_write(&wr, &client->chain.learnt);
    if (send_ahead(client, peer, desc_quiet(TAG_CONTROL_NOOP, ENCODING_NOTE, 0, &wr)) < 0)
        return CLIENT_PvmNoMem;
    peer->told_version = client->chain.version;
    return 0;
}

int client_tell_cause(struct client *client, const int *tids, int count)
{
    for (int i = 0; i < count && client->chain.version; i++) {
        const bool is_skipped = count > 1 && tids[i] == client->identity.tid;
        if (tid_is_task(tids[i]) && is_on_this_host(client, tids[i]) && !is_skipped &&
            tell_cause(client, tids[i]) < 0)
            return CLIENT_PvmNoMem;
    }
    return 0;
}

int client_tell_last_cause(struct client *client)
{
    if (!client->chain.version)
        return 0;
    uint8_t bytes[CAUSE_BYTES_MAX];
    struct wr wr;
    wr_init_fixed(&wr, bytes, sizeof(bytes));
    cause_write(&wr, &client->chain.learnt);
    const struct message last = {.type = TM_CAUSE,
                                 .tm_cause = {(uint32_t)client->identity.tid, {bytes, wr.length}}};
    return request_queue(client, &last);
}
