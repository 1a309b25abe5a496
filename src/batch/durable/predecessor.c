/* SPDX-License-Identifier: BSD-3-Clause */
/* Records, rules and words about the runs that a run waits for. */
#include "durable/predecessor.h"

#include "base/each.h"
#include "base/mem.h"

enum { NAMED_MAX = 4 };

void predecessor_put(struct wr *out, const struct predecessor *predecessor)
{
    struct wr body = {0};
    wr_u8(&body, (uint8_t)predecessor->state);
    wr_u8(&body, predecessor->takes_any);
    journal_put_string(&body, predecessor->name);
    journal_put_written(out, JOURNAL_AFTER, predecessor->id, &body);
}

enum predecessor_verdict predecessor_verdict(const struct predecessor *predecessor)
{
    switch (predecessor->state) {
    case PREDECESSOR_WORKS:
    case PREDECESSOR_ABSENT:
        return PREDECESSOR_AWAITED;
    case PREDECESSOR_SUCCEEDED:
    case PREDECESSOR_WAIVED:
        return PREDECESSOR_MET;
    default:
        return predecessor->takes_any ? PREDECESSOR_MET : PREDECESSOR_BROKEN;
    }
}

void predecessor_explain(const struct predecessor *predecessor, struct strbuf *text)
{
    const char *name = predecessor->name;
    strbuf_addf(text, "it comes after %s, which ", name);
    if (predecessor->state == PREDECESSOR_FAILED)
        strbuf_addf(text, "has failed (`pvm runs %s retry` repeats those jobs)", name);
    else if (predecessor->state == PREDECESSOR_STOPPED)
        strbuf_addf(text, "was cancelled or has stopped (`pvm runs %s` says why)", name);
    else
        strbuf_addf(text, "was removed before its end was seen");
}

int predecessors_apply(struct predecessors *all, struct journal_record record)
{
    const uint8_t state = rd_u8(&record.body);
    struct predecessor seen = {.id = record.number, .takes_any = rd_u8(&record.body)};
    journal_read_string(&record.body, seen.name, sizeof(seen.name));
    if (!rd_ok(&record.body) || state >= PREDECESSOR_STATE_COUNT)
        return 0;
    seen.state = (enum predecessor_state)state;
    ARRAY_EACH(known, all->items, all->count) {
        if (known->id != seen.id || known->takes_any != seen.takes_any)
            continue;
        if (known->state == seen.state || predecessor_verdict(known) == PREDECESSOR_MET)
            return 0;
        known->state = seen.state;
        return 1;
    }
    if (MEM_GROW(&all->items, &all->capacity, all->count + 1) < 0)
        return -1;
    all->items[all->count++] = seen;
    return 1;
}

void predecessors_renew(struct predecessors *all)
{
    ARRAY_EACH(each, all->items, all->count)
        if (predecessor_verdict(each) == PREDECESSOR_BROKEN)
            each->state = PREDECESSOR_WORKS;
}

const struct predecessor *predecessors_find(const struct predecessors *all,
                                            enum predecessor_verdict verdict)
{
    for (size_t i = 0; i < all->count; i++)
        if (predecessor_verdict(&all->items[i]) == verdict)
            return &all->items[i];
    return NULL;
}

void predecessors_describe(const struct predecessors *all, const char *name, struct strbuf *text)
{
    const char *absent = NULL;
    size_t count = 0;
    ARRAY_EACH(each, all->items, all->count) {
        if (predecessor_verdict(each) != PREDECESSOR_AWAITED)
            continue;
        absent = each->state == PREDECESSOR_ABSENT && !absent ? each->name : absent;
        if (count++ < NAMED_MAX)
            strbuf_addf(text, "%s%s has %s", count == 1 ? "its jobs wait until " : " and ",
                        each->name, each->takes_any ? "ended" : "succeeded");
    }
    if (count > NAMED_MAX)
        strbuf_addf(text, ", and for %zu more", count - NAMED_MAX);
    if (absent)
        strbuf_addf(text,
                    "; %s is not in this virtual machine, and `pvm runs %s wait` looks for it",
                    absent, name);
}

void predecessors_fini(struct predecessors *all)
{
    mem_free(all->items);
    *all = (struct predecessors){0};
}
