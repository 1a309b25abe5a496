/* SPDX-License-Identifier: BSD-3-Clause */
/* A packet has one counter for each site. */
#include "runtime/order.h"

#include "base/hints.h"
#include "base/mem.h"
#include "runtime/port.h"
#include "runtime/processes.h"
#include "runtime/world.h"
#include "system/record_file.h"

#include <stdlib.h>
#include <string.h>

static const _Atomic uint32_t no_version;
static struct open_record *record;
static struct order_lane messages = {.channel = PORT_MESSAGES};

struct order order = {.version = &no_version};

static void make_room(struct order_lane *lane, int process)
{
    const size_t before = lane->capacity;
    if ((size_t)process < before)
        return;
    if (MEM_GROW(&lane->told, &lane->capacity, (size_t)process + 1) < 0)
        world_fail_for_memory();
    memset(lane->told + before, 0, (lane->capacity - before) * sizeof(*lane->told));
}

void order_add(int process)
{
    make_room(&messages, process);
    order.told = messages.told;
}

void order_open(int tag)
{
    const char *path = getenv(OPEN_RECORD_VARIABLE);
    messages.tag = tag;
    record = path ? record_file_map_head(path) : NULL;
    if (record)
        order.version = &record->version;
}

static COLD void send_clock(struct order_lane *lane, int process)
{
    lane->told[process] = record->version;
    if (!port_is_far(process) || !process_is_of_launch(process))
        return;
    for (uint32_t site = 0; site < record->site_count; site++)
        lane->clock[site] = record->clock[site];
    port_send_ahead(process, lane->channel, lane->tag, lane->clock,
                    record->site_count * sizeof(*lane->clock));
}

COLD void order_send(int process)
{
    send_clock(&messages, process);
}

void order_tell_on(struct order_lane *lane, int process)
{
    if (!record)
        return;
    make_room(lane, process);
    if (lane->told[process] != record->version)
        send_clock(lane, process);
}

COLD void order_input(struct packet *packet)
{
    uint32_t tick;
    for (uint32_t site = 0; record && packet->left >= sizeof(tick); site++) {
        port_read(packet, &tick, sizeof(tick));
        open_record_learn(record, site, tick);
    }
    port_drop(packet);
}
