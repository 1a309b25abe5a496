/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps debts, passes them on, and reads those of others. */
#include "client/debt.h"

#include "base/each.h"
#include "base/mem.h"
#include "client/send.h"
#include "client/seq.h"

enum {
    DEBTS_MAX = 4096,
    DEBT_BYTES = 24,
    DEBTS_BEFORE_PAIR = 8 /* to one task through the daemon */
};

struct debt_times {
    uint64_t learnt;   /* when this task read the last name */
    uint64_t reported; /* when that reached this host */
};

/* All for one sender and one receiver. A mark's |last| is the wait id of its closing fence. */
struct debt {
    struct debt_times times;
    uint64_t first_reported;
    struct marks marks;
};

void debts_clear(struct client *client)
{
    map_free_values(&client->debts);
    map_fini(&client->unpaired);
}

/* ---- passing on ---- */

static struct msg_desc encode_debt(uint8_t bytes[DEBT_BYTES], const struct name *name,
                                   struct debt_times times)
{
    struct wr wr;
    wr_init_fixed(&wr, bytes, DEBT_BYTES);
    wr_u32(&wr, name->source);
    wr_u32(&wr, name->wait_id);
    wr_u64(&wr, times.learnt);
    wr_u64(&wr, times.reported);
    return desc_quiet(TAG_CONTROL_FENCE, name->label, 0, &wr);
}

int debt_send_far(struct client *client, uint32_t host, const struct name *name)
{
    uint8_t bytes[DEBT_BYTES];
    const struct debt_times any = {.learnt = UINT64_MAX, .reported = 0};
    return send_closing(client, host | name->receiver, encode_debt(bytes, name, any));
}

/* The neighbours of a neighbour in a stencil get debts in each step, but never a message. */
static void count_unpaired(struct client *client, uint32_t tid)
{
    const struct client_routes *routes = &client->config.routes;
    const unsigned count = map_get_flags(&client->unpaired, tid) + 1;
    if (client->unpaired.count > DEBTS_MAX)
        map_fini(&client->unpaired);
    if (count > DEBTS_BEFORE_PAIR || map_put_flags(&client->unpaired, tid, count) < 0)
        return;
    if (count == DEBTS_BEFORE_PAIR && routes->wanted)
        routes->wanted(routes->context, (int)tid);
}

/* Makes no record of the receiver, which may have retired. Returns 0 or PvmNoMem. */
static int pass_debt(struct client *client, const struct name *name, struct debt_times times)
{
    const uint32_t tid = ((uint32_t)client->identity.tid & TID_HOST) | name->receiver;
    const struct peer *peer = peer_find(client, (int)tid);
    uint8_t bytes[DEBT_BYTES];
    struct msg_desc desc = encode_debt(bytes, name, times);
    if ((int)tid == client->identity.tid) {
        desc.time = times.reported;
        return client_input_desc(client, (int)tid, &desc);
    }
    if (peer && peer->is_near && peer->route->send(peer->route, &desc) == 1)
        return 0;
    count_unpaired(client, tid);
    client->relayed++;
    client->relayed_by = NULL;
    return send_closing(client, tid, desc);
}

int client_pass_debts(struct client *client)
{
    if (client->debts.count == 0)
        return 0;
    ARRAY_EACH(entry, client->debts.entries, client->debts.count) {
        const struct debt *debt = entry->value;
        const uint32_t source = (uint32_t)(entry->key >> 32);
        struct debt_times times = debt->times;
        /* The marks also stand for those of earlier reports, which may be all that the program
         * has. */
        if (!cause_covers(&client->chain.learnt, source, times.reported))
            times.reported = debt->first_reported;
        ARRAY_EACH(mark, debt->marks.items, debt->marks.count) {
            const struct name name = {source, (uint32_t)entry->key, (uint32_t)mark->last,
                                      mark->label};
            if (pass_debt(client, &name, times) < 0)
                return CLIENT_PvmNoMem;
        }
    }
    map_free_values(&client->debts);
    return 0;
}

/* ---- taking ---- */

/* The names that a |sender| was handed are passed on at once. They may be older than those which
 * their own source has sent, and marks_add() needs them in order. */
static void take_name(struct client *client, int sender, const struct name *name,
                      struct debt_times times)
{
    const uint64_t key = (uint64_t)name->source << 32 | name->receiver;
    struct debt *debt = (int)name->source == sender ? map_make(&client->debts, key, sizeof(*debt))
                                                    : NULL;
    if (!debt) {
        pass_debt(client, name, times);
        return;
    }
    if (debt->marks.count == 0 || times.reported < debt->first_reported)
        debt->first_reported = times.reported;
    debt->times = times;
    marks_add(&debt->marks, &(struct mark){.last = name->wait_id, .label = name->label});
}

/* Reads the body in steps, since a delivery must not need memory. */
void debts_take_names(struct client *client, struct msg *opening)
{
    const struct debt_times times = {chain_now(client), opening->time};
    struct name name = {0};
    uint8_t bytes[512];
    struct rd rd = rd_init(bytes, 0);
    for (size_t unread = opening->length;;) {
        const size_t left = rd_left(&rd);
        if (left < NAME_BYTES_MAX && unread > 0) {
            const size_t more = MIN_OF(unread, sizeof(bytes) - left);
            memmove(bytes, rd.at, left);
            msg_read(opening, bytes + left, more);
            unread -= more;
            rd = rd_init(bytes, left + more);
        }
        if (!name_read(&rd, &name))
            break;
        take_name(client, opening->source, &name, times);
    }
    if (client->debts.count > DEBTS_MAX)
        client_pass_debts(client);
}

bool debt_to_closing(const struct client *client, struct msg *debt)
{
    uint8_t bytes[DEBT_BYTES] = {0};
    struct rd rd = rd_init(bytes, sizeof(bytes));
    msg_read(debt, bytes, MIN_OF(debt->length, sizeof(bytes)));
    msg_clear(debt);
    debt->source = (int)rd_u32(&rd);
    debt->wait_id = (int)rd_u32(&rd);
    const uint64_t learnt = rd_u64(&rd);
    debt->reported = rd_u64(&rd);
    const struct peer *peer = peer_find(client, debt->source);
    return peer && peer->opened_time && peer->opened_time <= learnt;
}
