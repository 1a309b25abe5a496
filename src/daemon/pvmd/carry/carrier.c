/* SPDX-License-Identifier: BSD-3-Clause */
/* Connects a stream of records to the rules and to the watchdog. */
#include "pvmd/carry/carrier.h"

#include "os/clock.h"

static void got_datagram(void *context, const uint8_t *bytes, size_t length)
{
    const struct carrier *carrier = context;
    carry_receive(carrier->daemon->carriers->rules, carrier->number, bytes, length, clock_now_ns());
}

static void got_end(void *context, bool is_invalid)
{
    struct carrier *carrier = context;
    carrier->ended(carrier, is_invalid);
}

int carrier_open(struct carrier *carrier, uint32_t number)
{
    carrier->number = number;
    list_init(&carrier->unflushed);
    return map_put(&carrier->daemon->carriers->open, number, carrier);
}

int carrier_begin(struct carrier *carrier, int input, int output)
{
    const struct record_handler handler = {carrier, got_datagram, got_end};
    carrier->records = record_stream_create(carrier->daemon->loop, input, output, &handler);
    if (!carrier->records)
        return -1;
    watchdog_share_carrier(carrier->daemon->watchdog, carrier->number, output);
    return 0;
}

void carrier_finish(struct carrier *carrier)
{
    if (!map_remove(&carrier->daemon->carriers->open, carrier->number))
        return;
    list_remove(&carrier->unflushed);
    watchdog_share_carrier(carrier->daemon->watchdog, carrier->number, -1);
    if (carrier->records)
        record_stream_finish(carrier->records);
}
