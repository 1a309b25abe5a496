/* SPDX-License-Identifier: BSD-3-Clause */
/* Drives the rules for carriers from the daemon's loop. */
#include "pvmd/carry/carriers.h"

#include "base/each.h"
#include "base/mem.h"
#include "os/clock.h"
#include "pvmd/carry/incoming.h"
#include "pvmd/carry/login.h"
#include "settings/settings.h"

#define GIVE_UP_MIN_NS (UINT64_C(1000000000) * 2 * 86400) /* twice the usual PVM_MAJORITY_WAIT */

enum { ADDRESSES_MAX = 64 };

static void close_carrier(void *context, uint32_t number, bool is_sound)
{
    const struct daemon *daemon = context;
    struct carrier *carrier = map_get(&daemon->carriers->open, number);
    if (carrier)
        carrier->close(carrier, is_sound);
}

static uint64_t hash_addresses(void *context)
{
    struct net_address addresses[ADDRESSES_MAX];
    const size_t count = netif_list(addresses, ARRAY_LEN(addresses));
    uint64_t hash = 0;
    ARRAY_EACH(address, addresses, count) {
        for (size_t j = 0; j < sizeof(address->ip); j++)
            hash = hash * 257 + address->ip[j];
    }
    return hash;
}

bool carriers_are_allowed(const struct config *config)
{
    return settings_is_on(SETTING_PVM_CARRY) && config->seal != SEAL_OFF;
}

int carriers_start(struct daemon *daemon, const int channel[2])
{
    const struct carry_config config = {
        .mesh = daemon->mesh,
        .dead_after_ns = daemon->config->dead_after_ns,
        .give_up_ns = MAX_OF(GIVE_UP_MIN_NS, 2 * daemon->config->majority_wait_ns),
        .log = daemon->log,
        .handler = {daemon, login_begin, close_carrier, login_forget, hash_addresses}};
    if (!carriers_are_allowed(daemon->config))
        return 0;
    struct carriers *carriers = mem_calloc(1, sizeof(*carriers));
    struct carry *rules = carriers ? carry_create(&config) : NULL;
    if (!rules) {
        mem_free(carriers);
        return -1;
    }
    *carriers = (struct carriers){.rules = rules, .listener = -1};
    list_init(&carriers->unflushed);
    list_init(&carriers->logins);
    list_init(&carriers->ungreeted);
    daemon->carriers = carriers;
    incoming_listen(daemon);
    if (channel[0] >= 0)
        incoming_take_channel(daemon, channel[0], channel[1]);
    return 0;
}

void carriers_destroy(struct daemon *daemon)
{
    struct carriers *carriers = daemon->carriers;
    if (!carriers)
        return;
    carriers->is_ending = true;
    carry_destroy(carriers->rules, clock_now_ns());
    logins_destroy(daemon);
    incoming_destroy_all(daemon);
    map_fini(&carriers->open);
    map_fini(&carriers->expected);
    mem_free(carriers);
    daemon->carriers = NULL;
}

static enum carry_stage stage_of(const struct daemon *daemon)
{
    if (daemon->stopping || node_is_halting(daemon->node))
        return CARRY_HALTING;
    return daemon->rejoin == REJOIN_NONE && node_is_member(daemon->node) ? CARRY_MEMBER
                                                                         : CARRY_JOINING;
}

void carriers_step(struct daemon *daemon)
{
    if (!daemon->carriers)
        return;
    const enum carry_stage stage = stage_of(daemon);
    if (daemon->uses_channel && stage == CARRY_MEMBER)
        incoming_drop_silent_channel(daemon);
    carry_run(daemon->carriers->rules, stage, clock_now_ns());
}

uint64_t carriers_deadline(const struct daemon *daemon)
{
    return daemon->carriers ? carry_deadline(daemon->carriers->rules) : UINT64_MAX;
}

/* Reading one carrier may close it or another. */
void carriers_read(struct daemon *daemon)
{
    if (!daemon->carriers)
        return;
    MAP_EACH(const struct carrier, carrier, &daemon->carriers->open) {
        if (carrier->records)
            record_stream_read(carrier->records);
    }
}

void carriers_add(struct daemon *daemon, uint32_t number, const uint8_t *bytes, size_t length)
{
    struct carrier *carrier = map_get(&daemon->carriers->open, number);
    if (!carrier || !carrier->records)
        return;
    record_stream_add(carrier->records, bytes, length);
    if (list_is_empty(&carrier->unflushed))
        list_push_back(&daemon->carriers->unflushed, &carrier->unflushed);
}

void carriers_flush(struct daemon *daemon)
{
    struct list *first;
    while (daemon->carriers && (first = list_first(&daemon->carriers->unflushed))) {
        list_remove(first);
        record_stream_flush(LIST_ENTRY(first, struct carrier, unflushed)->records);
    }
}

void perform_host_wanted(struct daemon *daemon, struct effect *effect)
{
    if (daemon->carriers)
        carry_retry(daemon->carriers->rules, effect->text, clock_now_ns());
}
