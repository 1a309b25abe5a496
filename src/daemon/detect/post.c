/* SPDX-License-Identifier: BSD-3-Clause */
/* The output queues: notes for detect_pull(), findings for detect_next(). */
#include "base/mem.h"
#include "base/each.h"
#include "detect/state.h"

static void add_note(struct detect *detect, const struct outgoing_note *note)
{
    if (MEM_GROW(&detect->notes, &detect->note_capacity, detect->note_count + 1) == 0)
        detect->notes[detect->note_count++] = *note;
    else
        mem_free(note->renewal);
}

void post(struct detect *detect, uint64_t to, struct message message)
{
    add_note(detect, &(struct outgoing_note){.to = to, .message = message});
}

void post_renewal(struct detect *detect, const struct renewal *renewal)
{
    const struct outgoing_note note = {.to = renewal->hops[renewal->next],
                                       .message.type = DM_RENEWAL,
                                       .renewal = mem_dup(renewal, sizeof(*renewal))};
    if (note.renewal)
        add_note(detect, &note);
}

void post_clear(struct detect *detect)
{
    for (size_t i = detect->note_head; i < detect->note_count; i++)
        mem_free(detect->notes[i].renewal);
    detect->note_head = detect->note_count = 0;
}

static bool renewal_write(const struct renewal *renewal, struct arena *arena,
                          struct wire_dm_renewal *out)
{
    struct wire_voter *hops = arena_calloc(arena, renewal->hop_count, sizeof(*hops));
    struct wire_piggyback *piggybacks = arena_calloc(arena, renewal->piggyback_count,
                                                     sizeof(*piggybacks));
    if (!hops || !piggybacks)
        return false;
    for (size_t i = 0; i < renewal->hop_count; i++)
        hops[i].id = renewal->hops[i];
    for (size_t i = 0; i < renewal->piggyback_count; i++)
        piggybacks[i] = renewal->piggybacks[i];
    *out = (struct wire_dm_renewal){
        .forwards = renewal->forwards,
        .next = renewal->next,
        .leader = renewal->leader,
        .follows = renewal->follows,
        .term = renewal->term,
        .voters_index = renewal->voters_index,
        .applied = renewal->applied,
        .hops = {.count = renewal->hop_count, .items = hops},
        .piggybacks = {.count = renewal->piggyback_count, .items = piggybacks}};
    return true;
}

bool detect_pull(struct detect *detect, struct arena *arena, uint64_t *to, struct message *message)
{
    bool is_written = false;
    while (!is_written && detect->note_head < detect->note_count) {
        struct outgoing_note *note = &detect->notes[detect->note_head++];
        *to = note->to;
        *message = note->message;
        /* Without memory it is lost, as notes may be. */
        is_written = !note->renewal || renewal_write(note->renewal, arena, &message->dm_renewal);
        mem_free(note->renewal);
        note->renewal = NULL;
    }
    if (!is_written)
        detect->note_head = detect->note_count = 0;
    return is_written;
}

static const struct {
    unsigned bit;
    enum detect_news_kind kind;
} news_order[] = {
    {NEWS_VOTER_HEARD, DETECT_VOTER_HEARD}, {NEWS_DEAD, DETECT_DEAD},
    {NEWS_SUSPECTED, DETECT_SUSPECTED},     {NEWS_REFUTED, DETECT_REFUTED},
    {NEWS_REMOVE, DETECT_REMOVE},           {NEWS_BEHIND, DETECT_BEHIND},
};

static bool next_of_member(struct member *member, struct detect_news *news)
{
    ARRAY_EACH(row, news_order, ARRAY_LEN(news_order)) {
        if (!(member->news & row->bit))
            continue;
        member->news &= (uint8_t)~row->bit;
        *news = (struct detect_news){.kind = row->kind, .id = member->id};
        if (news->kind == DETECT_VOTER_HEARD)
            news->at_ns = member->voter_heard_ns;
        return true;
    }
    return false;
}

bool detect_next(struct detect *detect, struct detect_news *news)
{
    if (detect->has_loss_news) {
        detect->has_loss_news = false;
        *news = (struct detect_news){.kind = DETECT_LEASE_LOST, .id = detect->self};
        return true;
    }
    if (detect->has_leader_news) {
        detect->has_leader_news = false;
        *news = detect->leader_news;
        return true;
    }
    while (!list_is_empty(&detect->newsworthy)) {
        struct member *member = LIST_FIRST_ENTRY(struct member, &detect->newsworthy, news_node);
        if (next_of_member(member, news))
            return true;
        list_remove(&member->news_node);
    }
    return false;
}
