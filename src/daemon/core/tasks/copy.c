/* SPDX-License-Identifier: BSD-3-Clause */
/* The three parts in a copy: reader, source and origin. */
#include "core/tasks/copy.h"

#include "base/mem.h"
#include "core/tasks/programs.h"

#include <string.h>

struct copy {
    uint64_t id, origin;
    uint64_t source; /* 0 = the origin has not named one yet */
    uint64_t ticket; /* of this attempt; 0 without a source */
    uint64_t size_bytes, asked_bytes, received_bytes;
    uint64_t next_place; /* of the cache, to try if the present place cannot be written */
    char *folder;        /* NULL until the shell has opened the entry */
    size_t length;       /* of |description| */
    uint8_t description[];
};

static struct effect *ask_shell(struct node *node, enum effect_kind kind, uint64_t ticket,
                                struct wire_bytes description)
{
    struct program_query *query = programs_query(node, description);
    struct effect *effect = node_effect(node, kind);
    effect->ticket = ticket;
    effect->query = query;
    return effect;
}

/* ---- the reader ---- */

static struct copy *find_attempt(const struct node *node, uint64_t ticket)
{
    MAP_EACH(struct copy, copy, &node->copies) {
        if (ticket && copy->ticket == ticket)
            return copy;
    }
    return NULL;
}

static struct wire_bytes description_of(const struct copy *copy)
{
    return (struct wire_bytes){copy->description, copy->length};
}

/* EFFECT_PROGRAM_STORE with this |count|. */
static struct effect *ask_to_store(struct node *node, const struct copy *copy, uint64_t count)
{
    struct effect *effect = ask_shell(node, EFFECT_PROGRAM_STORE, copy->ticket,
                                      description_of(copy));

    effect->peer = copy->origin;
    effect->count = count;
    return effect;
}

static void tell_origin(struct node *node, const struct copy *copy, enum copy_state state)
{
    const struct message message = {.type = DM_COPY_STATE,
                                    .dm_copy_state = {copy->id, (uint8_t)state}};
    node_send(node, copy->origin, &message);
}

static void destroy_copy(struct node *node, struct copy *copy)
{
    map_remove2(&node->copies, copy->id, copy->origin);
    mem_free(copy->folder);
    mem_free(copy);
}

/* |cause| is NULL after a success. */
static void finish_copy(struct node *node, struct copy *copy, const char *cause)
{
    const uint64_t id = copy->id, origin = copy->origin;
    tell_origin(node, copy, cause ? COPY_GIVEN_UP : COPY_HELD);
    destroy_copy(node, copy);
    programs_fetched(node, id, origin, cause);
}

static void source_failed(struct node *node, struct copy *copy, const char *cause)
{
    if (copy->source == copy->origin || !host_by_epoch(&node->hosts, copy->origin)) {
        finish_copy(node, copy, cause);
        return;
    }
    copy->source = copy->ticket = 0;
    tell_origin(node, copy, COPY_WANTS_OTHER_SOURCE);
}

static void open_entry(struct node *node, struct copy *copy, uint64_t place)
{
    mem_free(copy->folder);
    copy->folder = NULL;
    copy->asked_bytes = copy->received_bytes = 0;
    copy->ticket = node_ticket(node);
    ask_to_store(node, copy, place);
}

static void ask_source(struct node *node, struct copy *copy, int pieces)
{
    for (; pieces > 0 && copy->asked_bytes < copy->size_bytes; pieces--) {
        const struct message read = {
            .type = DM_COPY_READ,
            .dm_copy_read = {copy->ticket, description_of(copy), copy->asked_bytes}};
        node_send(node, copy->source, &read);
        copy->asked_bytes += PROGRAM_PIECE_BYTES;
    }
}

bool copy_begin(struct node *node, struct wire_bytes description, uint64_t origin, uint64_t *id)
{
    struct program program;
    if (!program_read(&program, description.data, description.length))
        return false;
    *id = program_id(&program);
    if (map_get2(&node->copies, *id, origin))
        return true;
    struct copy *copy = mem_calloc(1, sizeof(*copy) + description.length);
    if (!copy || map_put2(&node->copies, *id, origin, copy) < 0) {
        mem_free(copy);
        return false;
    }
    copy->id = *id;
    copy->origin = origin;
    copy->size_bytes = program_bytes(&program);
    copy->length = description.length;
    memcpy(copy->description, description.data, description.length);
    tell_origin(node, copy, COPY_WANTED);
    return true;
}

void copy_source_message(struct node *node, uint64_t peer, const struct message *message)
{
    struct copy *copy = map_get2(&node->copies, message->dm_copy_source.id, peer);
    if (!copy || copy->source)
        return;
    copy->source = message->dm_copy_source.source;
    if (copy->source != node->config.epoch && host_by_epoch(&node->hosts, copy->source))
        open_entry(node, copy, 0);
    else
        source_failed(node, copy, "its source is unknown here; spawn again");
}

void copy_piece_message(struct node *node, uint64_t peer, const struct message *message)
{
    const struct wire_dm_copy_piece *piece = &message->dm_copy_piece;
    struct copy *copy = find_attempt(node, piece->ticket);
    if (piece->offset >= PROGRAM_OFFSET_OWN_LIBRARIES)
        programs_offered(node, peer, piece);
    if (!copy || copy->source != peer || !copy->folder)
        return;
    const uint64_t due_bytes = MIN_OF(copy->size_bytes - copy->received_bytes,
                                      (uint64_t)PROGRAM_PIECE_BYTES);
    if (piece->offset != copy->received_bytes || piece->bytes.length != due_bytes || !due_bytes) {
        source_failed(node, copy, *piece->error ? piece->error : "a piece was lost; spawn again");
        return;
    }
    struct effect *effect = ask_to_store(node, copy, piece->offset);

    effect->text = node_text(node, copy->folder);
    effect->bytes = slice_copy(piece->bytes.data, piece->bytes.length);
    copy->received_bytes += due_bytes;
    if (!effect->bytes.buf)
        finish_copy(node, copy, "no memory");
}

static void entry_opened(struct node *node, struct copy *copy, const struct event *event)
{
    copy->next_place = event->count;
    copy->folder = mem_strdup(event->text);
    if (copy->folder)
        ask_source(node, copy, COPY_WINDOW);
    else
        finish_copy(node, copy, "no memory");
}

void copy_stored(struct node *node, const struct event *event)
{
    struct copy *copy = find_attempt(node, event->ticket);
    if (!copy)
        return;
    if (event->status == STORED_PART && !copy->folder)
        entry_opened(node, copy, event);
    else if (event->status == STORED_PART)
        ask_source(node, copy, 1);
    else if (event->status == STORED_WRONG)
        source_failed(node, copy, event->text);
    else if (event->status == STORED_UNWRITTEN && copy->folder)
        open_entry(node, copy, copy->next_place);
    else
        finish_copy(node, copy, event->status == STORED_WHOLE ? NULL : event->text);
}

/* ---- the source ---- */

void copy_read_message(struct node *node, uint64_t peer, const struct message *message)
{
    const struct wire_dm_copy_read *read = &message->dm_copy_read;
    if (!node->config.has_files)
        return;
    struct effect *effect = ask_shell(node, EFFECT_PROGRAM_READ, read->ticket, read->program);
    effect->peer = peer;
    effect->count = read->offset;
}

void copy_read(struct node *node, const struct event *event)
{
    const struct message piece = {
        .type = DM_COPY_PIECE,
        .dm_copy_piece = {
            event->ticket, event->count, {event->bytes.data, event->bytes.length}, event->text}};
    node_send(node, event->peer, &piece);
}

/* ---- the origin ---- */

static void name_sources(struct node *node)
{
    for (struct source_choice choice; sources_choose(&node->sources, &choice);) {
        const struct message message = {
            .type = DM_COPY_SOURCE,
            .dm_copy_source = {choice.id, choice.source ? choice.source : node->config.epoch}};
        node_send(node, choice.reader, &message);
    }
}

void copy_state_message(struct node *node, uint64_t peer, const struct message *message)
{
    const struct wire_dm_copy_state *told = &message->dm_copy_state;
    if (told->state > COPY_WANTS_OTHER_SOURCE)
        return;
    if (sources_note(&node->sources, told->id, peer, (enum copy_state)told->state) < 0)
        node_fatal(node, "no memory for a copy of a program");
    name_sources(node);
}

/* ---- all ---- */

void copies_host_gone(struct node *node, uint64_t host)
{
    const char *cause = "the host that had it was lost; spawn again";
    programs_lender_gone(node, host);
    sources_host_gone(&node->sources, host);
    name_sources(node);
    MAP_EACH_BACKWARDS(struct copy, copy, &node->copies) {
        if (copy->origin == host && (!copy->source || copy->source == host))
            finish_copy(node, copy, cause);
        else if (copy->source == host)
            source_failed(node, copy, cause);
    }
}

void copies_fini(struct node *node)
{
    MAP_EACH_BACKWARDS(struct copy, copy, &node->copies)
        destroy_copy(node, copy);
    map_fini(&node->copies);
    sources_fini(&node->sources);
}
