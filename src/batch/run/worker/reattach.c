/* SPDX-License-Identifier: BSD-3-Clause */
/* Retains a worker's records, and finds it a controller. */
#include "run/worker/reattach.h"

#include "run/protocol/live_run.h"
#include "run/protocol/leader_lock.h"
#include "run/util/system.h"
#include "system/rand.h"

#include <pvm3.h>

enum { LOOK_US = US_PER_S };

int reattach_register(struct reattach *reattach)
{
    char entry[ENTRY_BYTES];
    if (!reattach->locator.id)
        return 0;
    return pvm_putinfo((char *)live_run_workers(&reattach->locator, entry),
                       pvm_initsend(PvmDataDefault), PvmMboxMultiInstance);
}

void reattach_retain(struct reattach *reattach, const struct strbuf *batch)
{
    struct rd rest = rd_init(batch->text, reattach->locator.id ? batch->length : 0);
    struct record record;
    for (const uint8_t *start = rest.at; record_next(&rest, &record); start = rest.at) {
        struct retained item = {
            .job = record.number, .bytes = (void *)start, .length = (size_t)(rest.at - start)};
        struct result result = {0};
        if (!record_is_retained(&record))
            continue;
        if (record.type == RECORD_OUTPUT) {
            rd_u32(&record.body);
            item.output_bytes = rd_left(&record.body);
        } else if (record.type == RECORD_RESULT) {
            result_read(record.body, &result);
            item.kind = result_is_success(&result) ? RETAINED_SUCCESS : RETAINED_FAILURE;
            strbuf_fini(&result.reason);
        } else {
            item.job = 0; /* later jobs rely on it, also if its own attempt is forgotten */
        }
        need_memory(retention_add(&reattach->retention, item) == 0);
    }
}

/* The workers look at different times, so that few of them start a controller. */
static void plan_look(struct reattach *reattach)
{
    reattach->look_us = now_us() + LOOK_US / 2 + rand_u64() % LOOK_US;
}

void reattach_await(struct reattach *reattach)
{
    reattach->lost_us = now_us();
    plan_look(reattach);
}

bool reattach_look(struct reattach *reattach)
{
    char entry[ENTRY_BYTES];
    struct locator locator;
    if (!live_run_get(reattach->locator.name, reattach->locator.id, &locator))
        return false;
    if (leader_lock_holder(live_run_lock(&locator, entry)) == 0 &&
        !live_run_awaits_standby(&locator, reattach->lost_us))
        live_run_revive(&locator);
    locator_fini(&locator);
    plan_look(reattach);
    return true;
}

uint64_t reattach_release(struct reattach *reattach, uint64_t count)
{
    const uint64_t before = reattach->retention.output_bytes;
    retention_release(&reattach->retention, count);
    return before - reattach->retention.output_bytes;
}

bool reattach_accept(struct reattach *reattach, const struct strbuf *batch)
{
    unsigned term = 0;
    if (pvm_upkuint(&term, 1, 1) < 0 || term < reattach->locator.term)
        return false;
    reattach->locator.term = term;
    reattach->look_us = NEVER;
    reattach_retain(reattach, batch);
    retention_restart(&reattach->retention);
    return true;
}

void reattach_claim(const struct reattach *reattach, uint64_t job, struct strbuf *batch)
{
    struct wr body = {0};
    wr_u64(&body, retention_position(&reattach->retention, job));
    wr_u8(&body, map_get_flags(&reattach->repeated, job) ? 1 : 0);
    record_put_written(batch, RECORD_CLAIM, job, &body);
}

void reattach_replay(const struct reattach *reattach, struct strbuf *batch)
{
    const struct retention *retention = &reattach->retention;
    for (size_t i = retention->first; i < retention->end; i++)
        if (retention->items[i].kind == RETAINED_SUCCESS)
            reattach_claim(reattach, retention->items[i].job, batch);
    for (size_t i = retention->first; i < retention->end; i++)
        text_add(batch, retention->items[i].bytes, retention->items[i].length);
}
