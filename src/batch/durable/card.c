/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes and reads a card. */
#include "durable/card.h"

#include <string.h>

#define ALPHANUMERIC "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

void card_put(struct wr *out, const struct card *card)
{
    const char *const texts[] = {card->name,   card->command,    card->machine,
                                 card->origin, card->holders[0], card->holders[1]};
    const uint64_t numbers[] = {card->term,   card->total,   card->done,
                                card->failed, card->results, card->fetched};
    struct wr body = {0};
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        journal_put_text(&body, texts[i], strlen(texts[i]));
    journal_put_text(&body, card->hosts.text, card->hosts.length);
    for (size_t i = 0; i < ARRAY_LEN(numbers); i++)
        wr_u64(&body, numbers[i]);
    wr_u8(&body, card->is_paused);
    wr_u8(&body, card->is_stopped);
    journal_put_header(out);
    journal_put_written(out, JOURNAL_CARD, card->id, &body);
}

bool card_read(struct rd in, struct card *card)
{
    uint64_t *const numbers[] = {&card->term,   &card->total,   &card->done,
                                 &card->failed, &card->results, &card->fetched};
    struct journal_record record;
    *card = (struct card){0};
    if (journal_read_header(&in) != JOURNAL_VERSION ||
        journal_next(&in, &record) != JOURNAL_WHOLE || record.type != JOURNAL_CARD)
        return false;
    struct rd *body = &record.body;
    card->id = record.number;
    journal_read_string(body, card->name, sizeof(card->name));
    journal_read_string(body, card->command, sizeof(card->command));
    journal_read_string(body, card->machine, sizeof(card->machine));
    journal_read_string(body, card->origin, sizeof(card->origin));
    journal_read_string(body, card->holders[0], sizeof(card->holders[0]));
    journal_read_string(body, card->holders[1], sizeof(card->holders[1]));
    const struct rd hosts = journal_read_text(body);
    strbuf_add(&card->hosts, (const char *)hosts.at, rd_left(&hosts));
    for (size_t i = 0; i < ARRAY_LEN(numbers); i++)
        *numbers[i] = rd_u64(body);
    card->is_paused = rd_u8(body);
    card->is_stopped = rd_u8(body);
    return rd_ok(body) && !card->hosts.failed && card_name_is_valid(card->name);
}

void card_fini(struct card *card)
{
    strbuf_fini(&card->hosts);
}

void card_update(struct card *card, const struct catalog *catalog)
{
    card->total = catalog->count;
    card->done = catalog->count - catalog->open_count;
    card->failed = catalog->failed_count;
    card->results = catalog->result_count;
    card->fetched = MAX_OF(MIN_OF(card->fetched, card->results), catalog->fetched_count);
    card->is_paused = catalog->is_paused;
    card->is_stopped = catalog->is_stopped;
}

bool card_is_over(const struct card *card)
{
    return card->is_stopped || card->done == card->total;
}

bool card_is_holder(const struct card *card, const char *host)
{
    return str_equal(card->holders[0], host) || str_equal(card->holders[1], host);
}

uint32_t card_burden(const struct card *card, const char *host)
{
    if (!str_has_prefix(host, card->origin))
        return 0;
    const char *rest = host + strlen(card->origin);
    if (!*rest)
        return 2;
    return rest[0] == '-' && rest[1] && !rest[1 + strspn(rest + 1, "0123456789")];
}

bool card_name_is_valid(const char *name)
{
    const size_t length = strspn(name, ALPHANUMERIC "._-");
    return strspn(name, ALPHANUMERIC) > 0 && !name[length] && length < CARD_NAME_BYTES;
}
