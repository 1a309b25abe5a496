/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes and reads a locator. */
#include "durable/locator.h"

#include <string.h>

#define ALPHANUMERIC "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

void locator_put(struct wr *out, const struct locator *locator)
{
    struct wr body = {0};
    journal_put_string(&body, locator->name);
    journal_put_string(&body, locator->command);
    journal_put_string(&body, locator->machine);
    journal_put_string(&body, locator->origin);
    journal_put_string(&body, locator->holders[0]);
    journal_put_string(&body, locator->holders[1]);
    journal_put_text(&body, locator->hosts.text, locator->hosts.length);
    wr_u64(&body, locator->term);
    wr_u64(&body, locator->total);
    wr_u64(&body, locator->done);
    wr_u64(&body, locator->failed);
    wr_u64(&body, locator->results);
    wr_u64(&body, locator->fetched);
    wr_u8(&body, locator->is_paused);
    wr_u8(&body, locator->is_stopped);
    wr_u8(&body, (uint8_t)locator->end);
    journal_put_header(out);
    journal_put_written(out, JOURNAL_LOCATOR, locator->id, &body);
}

/* For the locator of an earlier release. */
static uint8_t end_by_counts(const struct locator *locator)
{
    if (locator->done < locator->total)
        return locator->is_stopped ? PREDECESSOR_STOPPED : PREDECESSOR_WORKS;
    return locator->failed ? PREDECESSOR_FAILED : PREDECESSOR_SUCCEEDED;
}

bool locator_read(struct rd in, struct locator *locator)
{
    struct journal_record record;
    *locator = (struct locator){0};
    if (journal_read_header(&in) != JOURNAL_VERSION ||
        journal_next(&in, &record) != JOURNAL_WHOLE || record.type != JOURNAL_LOCATOR)
        return false;
    struct rd *body = &record.body;
    locator->id = record.number;
    journal_read_string(body, locator->name, sizeof(locator->name));
    journal_read_string(body, locator->command, sizeof(locator->command));
    journal_read_string(body, locator->machine, sizeof(locator->machine));
    journal_read_string(body, locator->origin, sizeof(locator->origin));
    journal_read_string(body, locator->holders[0], sizeof(locator->holders[0]));
    journal_read_string(body, locator->holders[1], sizeof(locator->holders[1]));
    const struct rd hosts = journal_read_text(body);
    strbuf_add(&locator->hosts, (const char *)hosts.at, rd_left(&hosts));
    locator->term = rd_u64(body);
    locator->total = rd_u64(body);
    locator->done = rd_u64(body);
    locator->failed = rd_u64(body);
    locator->results = rd_u64(body);
    locator->fetched = rd_u64(body);
    locator->is_paused = rd_u8(body);
    locator->is_stopped = rd_u8(body);
    const uint8_t end = rd_left(body) > 0 ? rd_u8(body) : end_by_counts(locator);
    locator->end = end < PREDECESSOR_STATE_COUNT ? end : PREDECESSOR_WORKS;
    return rd_ok(body) && !locator->hosts.failed && locator_name_is_valid(locator->name);
}

bool locator_take(struct strbuf *bytes, uint64_t id, struct locator *locator)
{
    const bool is_good = locator_read(rd_init(strbuf_text(bytes), bytes->length), locator) &&
                         (!id || locator->id == id);
    if (!is_good)
        locator_fini(locator);
    strbuf_fini(bytes);
    return is_good;
}

void locator_fini(struct locator *locator)
{
    strbuf_fini(&locator->hosts);
}

void locator_update(struct locator *locator, const struct catalog *catalog)
{
    locator->total = catalog->count;
    locator->done = catalog->count - catalog->open_count;
    locator->failed = catalog->failed_count;
    locator->results = catalog->result_count;
    locator->fetched = MAX_OF(MIN_OF(locator->fetched, locator->results), catalog->fetched_count);
    locator->is_paused = catalog->is_paused;
    locator->is_stopped = catalog->is_stopped;
}

bool locator_is_over(const struct locator *locator)
{
    return locator->is_stopped || locator->done == locator->total;
}

enum predecessor_state locator_end(const struct locator *locator)
{
    return locator_is_over(locator) ? locator->end : PREDECESSOR_WORKS;
}

/* The hosts are texts between binary numbers. */
bool locator_has_cluster(const struct locator *locator)
{
    const char *hosts = strbuf_text(&locator->hosts);
    for (size_t at = 0; at < locator->hosts.length; at += strlen(hosts + at) + 1)
        if (strstr(hosts + at, "slurm="))
            return true;
    return false;
}

bool locator_is_holder(const struct locator *locator, const char *host)
{
    return str_equal(locator->holders[0], host) || str_equal(locator->holders[1], host);
}

uint32_t locator_burden(const struct locator *locator, const char *host)
{
    if (!str_has_prefix(host, locator->origin))
        return 0;
    const char *rest = host + strlen(locator->origin);
    if (!*rest)
        return 2;
    const bool is_numbered = rest[0] == '-' && rest[1] && !rest[1 + strspn(rest + 1, "0123456789")];
    return is_numbered ? 1 : 0; /* ORIGIN-2 is another host on the user's computer */
}

bool locator_name_is_valid(const char *name)
{
    const size_t length = strspn(name, ALPHANUMERIC "._-");
    return strspn(name, ALPHANUMERIC) > 0 && !name[length] && length < LOCATOR_NAME_BYTES;
}
