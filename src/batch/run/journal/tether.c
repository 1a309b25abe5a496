/* SPDX-License-Identifier: BSD-3-Clause */
/* Retains a worker's records, and finds it a controller. */
#include "run/journal/tether.h"

#include "run/journal/registry.h"
#include "run/protocol/seat.h"
#include "system/rand.h"

#include <pvm3.h>

enum { LOOK_US = US_PER_S };

int tether_enter(struct tether *tether)
{
    char entry[ENTRY_BYTES];
    if (!tether->card.id)
        return 0;
    return pvm_putinfo((char *)registry_workers(&tether->card, entry), pvm_initsend(PvmDataDefault),
                       PvmMboxMultiInstance);
}

void tether_keep(struct tether *tether, const struct strbuf *batch)
{
    struct rd rest = rd_init(batch->text, tether->card.id ? batch->length : 0);
    struct record record;
    for (const uint8_t *start = rest.at; record_next(&rest, &record); start = rest.at) {
        struct retained item = {
            .job = record.number, .bytes = (void *)start, .length = (size_t)(rest.at - start)};
        struct result result = {0};
        if (record.type == RECORD_OUTPUT) {
            rd_u32(&record.body);
            item.output_bytes = rd_left(&record.body);
        } else if (record.type == RECORD_RESULT) {
            result_read(record.body, &result);
            item.kind = result_is_success(&result) ? RETAINED_SUCCESS : RETAINED_FAILURE;
            strbuf_fini(&result.reason);
        } else {
            continue;
        }
        need_memory(retention_add(&tether->retention, item) == 0);
    }
}

/* The workers look at different times, so that few of them start a controller. */
void tether_loosen(struct tether *tether)
{
    tether->look_us = now_us() + LOOK_US / 2 + rand_u64() % LOOK_US;
}

bool tether_look(struct tether *tether)
{
    char entry[ENTRY_BYTES];
    struct card card;
    if (!registry_get(tether->card.name, tether->card.id, &card))
        return false;
    if (seat_holder(registry_seat(&card, entry)) == 0)
        registry_revive(&card);
    card_fini(&card);
    tether_loosen(tether);
    return true;
}

uint64_t tether_release(struct tether *tether, uint64_t count)
{
    const uint64_t before = tether->retention.output_bytes;
    retention_release(&tether->retention, count);
    return before - tether->retention.output_bytes;
}

bool tether_accept(struct tether *tether, const struct strbuf *batch)
{
    unsigned term = 0;
    if (pvm_upkuint(&term, 1, 1) < 0 || term < tether->card.term)
        return false;
    tether->card.term = term;
    tether->look_us = NEVER;
    tether_keep(tether, batch);
    retention_restart(&tether->retention);
    return true;
}

void tether_claim(const struct tether *tether, uint64_t job, struct strbuf *batch)
{
    struct wr body = {0};
    wr_u64(&body, retention_position(&tether->retention, job));
    record_put_written(batch, RECORD_CLAIM, job, &body);
}

void tether_replay(const struct tether *tether, struct strbuf *batch)
{
    const struct retention *retention = &tether->retention;
    for (size_t i = retention->first; i < retention->end; i++)
        if (retention->items[i].kind == RETAINED_SUCCESS)
            tether_claim(tether, retention->items[i].job, batch);
    for (size_t i = retention->first; i < retention->end; i++)
        text_add(batch, retention->items[i].bytes, retention->items[i].length);
}
