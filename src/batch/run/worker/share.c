/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps a worker's place in the account of its host. */
#include "run/worker/share.h"

#include "run/util/system.h"
#include "settings/settings.h"

/* The first run of a pipeline stalls again and again, and must not cost a second each time. */
enum { STALL_US = US_PER_S, STALL_AGAIN_US = 10 * US_PER_MS };

static void give_up_sharing(struct share *share, struct strbuf *batch)
{
    record_put_note(batch, "its jobs start without regard to other runs: %s",
                    share->account_client.error);
    share_close(share);
}

void share_open(struct share *share, const struct worker_limits *limits,
                const struct workplace *place)
{
    const struct setup *setup = &place->setup;
    struct account_client *account_client = &share->account_client;
    const char *socket = settings_text(SETTING_PVMSOCK);
    if (!limits->shares || !socket)
        return;
    grants_measure(&place->grants, setup, place->environment, &account_client->capacity);
    if (account_client->capacity.cpu_count < setup->slots)
        return; /* more than an account can hold */
    account_client->capacity.real_count = 0;
    account_client->needs = (struct needs){.cpus = 1};
    account_client->run = setup->run;
    str_copy(account_client->mark, sizeof(account_client->mark), place->guard->mark);
    share->sharer = (struct sharer){.is_wanted = true};
    share->is_open = share->must_tell = true;
    share_take_limits(share, limits);
    if (account_client_open_host(account_client, socket) < 0)
        give_up_sharing(share, place->batch);
}

static void keep_only(struct share *share, size_t count)
{
    const struct bidder *own = &share->account_client.own;
    while (own->grant_count > count)
        account_client_release(&share->account_client, own->grants[own->grant_count - 1].number);
}

void share_close(struct share *share)
{
    if (!share->is_open)
        return;
    keep_only(share, 0);
    account_client_close(&share->account_client);
    share->is_open = false;
    share->must_tell = true;
}

void share_take_limits(struct share *share, const struct worker_limits *limits)
{
    share->sharer.slots = limits->slots;
    share->sharer.has_loan = limits->has_loan;
    account_client_set_priority(&share->account_client, limits->priority);
    if (!limits->shares)
        share_close(share);
}

void share_take_demand(struct share *share, const struct record *record)
{
    struct rd body = record->body;
    share->sharer.is_wanted = rd_u8(&body);
}

void share_begin_anew(struct share *share)
{
    share->sharer.is_wanted = false;
    share->must_tell = share->is_open;
}

/* True if |is_so| has held for |span_us|. */
static bool has_lasted(uint64_t *until_us, bool is_so, uint64_t span_us)
{
    if (!is_so)
        *until_us = 0;
    else if (!*until_us)
        *until_us = now_us() + span_us * (uint64_t)settings_number_or(SETTING_PVM_PATIENCE, 1);
    return is_so && *until_us <= now_us();
}

/* Gives back the grants that the rules do not keep, and asks for the limit. A limit that the grants
 * meet is not lowered, so that a run that is alone does not lock the account for each job. */
static void place_bid(struct share *share)
{
    const struct sharer_bid bid = sharer_bid(&share->sharer);
    keep_only(share, bid.kept);
    if (MAX_OF(bid.limit, share->account_client.own.limit) > bid.kept)
        account_client_set_limit(&share->account_client, bid.limit);
    share->sharer.grants = bid.kept;
    share->sharer.ended = 0;
}

static void update_account(struct share *share, bool has_rung, struct strbuf *batch)
{
    struct account_client *account_client = &share->account_client;
    place_bid(share);
    if (!has_rung && account_client_wait_ms(account_client) != 0)
        return;
    if (account_client_settle(account_client) < 0) {
        give_up_sharing(share, batch);
        return;
    }
    share->sharer.grants = (uint32_t)account_client->own.grant_count;
    share->sharer.is_contended = account_client->is_contended;
    place_bid(share);
}

bool share_settle(struct share *share, bool has_rung, bool is_full, struct strbuf *batch)
{
    struct sharer *sharer = &share->sharer;
    bool forgets = false;
    if (share->is_open) {
        if (sharer->ended > 0)
            share->unused_us = 0;
        sharer->is_blocked = has_lasted(&share->unread_us, is_full,
                                        share->has_given_way ? STALL_AGAIN_US : STALL_US);
        share->has_given_way |= sharer->is_blocked && sharer->is_contended;
        update_account(share, has_rung, batch);
        forgets = has_lasted(&share->unused_us, sharer_withholds(sharer), STALL_US);
    }
    if (forgets && share->is_open) {
        sharer->is_wanted = false;
        share->unused_us = 0;
        update_account(share, false, batch);
    }
    if (!share->must_tell && !forgets &&
        (!share->is_open || share->told_slots == share_slots(share)))
        return false;
    share->must_tell = false;
    share->told_slots = share_slots(share);
    record_put(batch, RECORD_SLOTS, share->told_slots, &(uint8_t){forgets}, 1);
    return true;
}

uint32_t share_slots(const struct share *share)
{
    return share->is_open ? sharer_allowed(&share->sharer) : UINT32_MAX;
}

uint64_t share_due_us(const struct share *share)
{
    if (!share->is_open)
        return NEVER;
    uint64_t due_us = account_due_us(&share->account_client);
    if (share->unused_us)
        due_us = MIN_OF(due_us, share->unused_us);
    return share->unread_us && !share->sharer.is_blocked ? MIN_OF(due_us, share->unread_us)
                                                         : due_us;
}

int share_doorbell(const struct share *share)
{
    return share->is_open ? share->account_client.doorbell_fd : -1;
}
