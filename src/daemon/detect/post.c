/* SPDX-License-Identifier: BSD-3-Clause */
/* The output queues: notes for detect_pull(), findings for detect_next(). */
#include "base/mem.h"
#include "detect/state.h"

struct outgoing_note *post(struct detect *detect, uint64_t to, enum message_type type)
{
    if (mem_grow((void **)&detect->notes, &detect->note_capacity, detect->note_count + 1,
                 sizeof(*detect->notes)))
        return NULL;
    struct outgoing_note *note = &detect->notes[detect->note_count++];
    *note = (struct outgoing_note){.to = to, .type = type};
    return note;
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
    for (size_t i = 0; i < renewal->piggyback_count; i++) {
        const struct piggyback *piggyback = &renewal->piggybacks[i];
        piggybacks[i] = (struct wire_piggyback){.hop = piggyback->hop,
                                        .round = piggyback->round,
                                        .seen = piggyback->seen};
    }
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

static bool note_write(const struct outgoing_note *note, struct arena *arena,
                       struct message *message)
{
    *message = (struct message){.type = note->type};
    switch (note->type) {
    case DM_RENEWAL:
        return renewal_write(note->renewal, arena, &message->dm_renewal);
    case DM_PROBE:
        message->dm_probe = (struct wire_dm_probe){note->about, note->origin, note->round};
        return true;
    case DM_PROBED:
        message->dm_probed = (struct wire_dm_probed){note->about, note->origin, note->round};
        return true;
    case DM_SUSPECTED:
        message->dm_suspected = (struct wire_dm_suspected){note->about, note->silent_ns};
        return true;
    case DM_ASK_HEARD:
        message->dm_ask_heard = (struct wire_dm_ask_heard){note->about, note->round};
        return true;
    case DM_LAST_HEARD:
        message->dm_last_heard = (struct wire_dm_last_heard){note->about, note->round,
                                                             note->silent_ns,
                                                             note->voters_index};
        return true;
    case DM_DEAD:
        message->dm_dead = (struct wire_dm_dead){note->about};
        return true;
    default:
        CHECK(!"a note of another layer");
        return false;
    }
}

bool detect_pull(struct detect *detect, struct arena *arena, uint64_t *to, struct message *message)
{
    bool is_written = false;
    while (!is_written && detect->note_head < detect->note_count) {
        struct outgoing_note *note = &detect->notes[detect->note_head++];
        *to = note->to;
        /* Without memory it is lost, as notes may be. */
        is_written = note_write(note, arena, message);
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
    for (size_t i = 0; i < ARRAY_LEN(news_order); i++) {
        if (!(member->news & news_order[i].bit))
            continue;
        member->news &= (uint8_t)~news_order[i].bit;
        *news = (struct detect_news){.kind = news_order[i].kind, .id = member->id};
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
        struct member *member =
            LIST_ENTRY(list_first(&detect->newsworthy), struct member, news_node);
        if (next_of_member(member, news))
            return true;
        list_remove(&member->news_node);
    }
    return false;
}
