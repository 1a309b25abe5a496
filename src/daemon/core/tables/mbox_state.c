/* SPDX-License-Identifier: BSD-3-Clause */
/* Lists, saves and restores the mailboxes. */
#include "core/tables/mbox_state.h"

#include "base/each.h"
#include "base/map.h"

/* ---- lists for tasks ---- */

/* True for a wildcard. As in PVM 3.4, a backslash escapes it unless the backslash begins the
 * part. */
static bool is_wild(const char *part, const char *at)
{
    return *at == '*' && !(at - part >= 2 && at[-1] == '\\');
}

/* If |name| starts with [part, end), returns the end of the match; else NULL. */
static const char *part_matches(const char *part, const char *end, const char *name)
{
    for (const char *at = part; at < end; at++, name++) {
        if (at > part && at[0] == '\\' && at[1] == '*')
            at++;
        if (*name != *at)
            return NULL;
    }
    return name;
}

/* The end of the first such place in |name|, or NULL. */
static const char *part_find(const char *part, const char *end, const char *name)
{
    for (; *name; name++) {
        const char *after = part_matches(part, end, name);
        if (after)
            return after;
    }
    return NULL;
}

bool mbox_pattern_matches(const char *pattern, const char *name)
{
    while (*pattern) {
        const char *end = pattern;
        while (*end && !is_wild(pattern, end))
            end++;
        if (end > pattern)
            name = part_find(pattern, end, name);
        if (!name)
            return false;
        pattern = *end ? end + 1 : end;
    }
    return true;
}

static int list_class(const struct mbox_class *class, struct arena *arena,
                      struct wire_mbox_class *record)
{
    struct wire_mbox_place *places = arena_calloc(arena, class->count, sizeof(*places));
    if (!places)
        return -1;
    for (size_t i = 0; i < class->count; i++) {
        const struct mbox_entry *entry = &class->entries[i];
        places[i] = (struct wire_mbox_place){entry->index, entry->owner, entry->flags};
    }
    record->name = class->name;
    record->places = (struct wire_mbox_place_list){class->count, places};
    return 0;
}

int mboxes_list(const struct mboxes *mboxes, const char *pattern, struct arena *arena,
                struct wire_mbox_class_list *classes)
{
    struct wire_mbox_class *records =
        arena_calloc(arena, list_length(&mboxes->classes), sizeof(*records));
    size_t count = 0;
    if (!records)
        return -1;
    LIST_EACH_ENTRY(const struct mbox_class, class, &mboxes->classes, link) {
        if (mbox_pattern_matches(pattern, class->name) &&
            list_class(class, arena, &records[count++]) < 0)
            return -1;
    }
    *classes = (struct wire_mbox_class_list){count, records};
    return 0;
}

/* ---- to a snapshot ---- */

static int save_bodies(const struct mboxes *mboxes, struct arena *arena,
                       struct wire_mbox_body_list *list)
{
    struct wire_mbox_body *records =
        arena_calloc(arena, list_length(&mboxes->bodies), sizeof(*records));
    if (!records)
        return -1;
    list->items = records;
    LIST_EACH_ENTRY(const struct mbox_body, body, &mboxes->bodies, link) {
        records[list->count++] =
            (struct wire_mbox_body){body->number, (uint32_t)body->length,
                                    (uint32_t)body->pieces.count, body->uploader, body->upload};
    }
    return 0;
}

static int save_class(const struct mbox_class *class, struct arena *arena,
                      struct wire_mbox_box *box)
{
    struct wire_mbox_entry *records = arena_calloc(arena, class->count, sizeof(*records));
    if (!records)
        return -1;
    for (size_t i = 0; i < class->count; i++) {
        const struct mbox_entry *entry = &class->entries[i];
        records[i] = (struct wire_mbox_entry){entry->index, entry->owner, entry->flags,
                                              entry->body->number};
    }
    box->name = class->name;
    box->entries = (struct wire_mbox_entry_list){class->count, records};
    return 0;
}

static int save_classes(const struct mboxes *mboxes, struct arena *arena,
                        struct wire_mbox_box_list *list)
{
    struct wire_mbox_box *records =
        arena_calloc(arena, list_length(&mboxes->classes), sizeof(*records));
    if (!records)
        return -1;
    list->items = records;
    LIST_EACH_ENTRY(struct mbox_class, class, &mboxes->classes, link) {
        if (save_class(class, arena, &records[list->count++]) < 0)
            return -1;
    }
    return 0;
}

static int save_waiters(const struct mboxes *mboxes, struct arena *arena,
                        struct wire_mbox_waiter_list *list)
{
    struct wire_mbox_waiter *records =
        arena_calloc(arena, list_length(&mboxes->waiters), sizeof(*records));
    if (!records)
        return -1;
    list->items = records;
    LIST_EACH_ENTRY(const struct mbox_waiter, waiter, &mboxes->waiters, link) {
        records[list->count++] = (struct wire_mbox_waiter){
            .asker = waiter->asker.epoch,
            .number = waiter->asker.number,
            .tid = waiter->asker.tid,
            .name = waiter->name,
            .index = waiter->index,
            .flags = waiter->flags};
    }
    return 0;
}

static int save_taken(const struct mboxes *mboxes, struct arena *arena,
                      struct wire_mbox_taken_list *list)
{
    struct wire_mbox_taken *records =
        arena_calloc(arena, list_length(&mboxes->taken), sizeof(*records));
    if (!records)
        return -1;
    list->items = records;
    LIST_EACH_ENTRY(const struct mbox_taken, taken, &mboxes->taken, link) {
        records[list->count++] = (struct wire_mbox_taken){
            taken->epoch, taken->number, taken->status, taken->body ? taken->body->number : 0};
    }
    return 0;
}

int mboxes_save(const struct mboxes *mboxes, struct arena *arena, struct wire_cmd_state *state)
{
    state->mbox_last_body = mboxes->last_body;
    return save_bodies(mboxes, arena, &state->mbox_bodies) < 0 ||
                   save_classes(mboxes, arena, &state->mboxes) < 0 ||
                   save_waiters(mboxes, arena, &state->mbox_waiters) < 0 ||
                   save_taken(mboxes, arena, &state->mbox_taken) < 0
               ? -1
               : 0;
}

int mboxes_save_pieces(const struct mboxes *mboxes, struct slices *pieces)
{
    LIST_EACH_ENTRY(struct mbox_body, body, &mboxes->bodies, link) {
        const struct slices *own = &body->pieces;
        if (slices_add(pieces, own->items, own->count) < 0)
            return -1;
    }
    return 0;
}

/* ---- from a snapshot ---- */

static int restore_pieces(struct mboxes *mboxes, struct mbox_body *body,
                          const struct wire_mbox_body *record, const struct slices *pieces,
                          size_t used)
{
    if (record->pieces == 0 || record->pieces > pieces->count - used ||
        slices_add(&body->pieces, pieces->items + used, record->pieces) < 0)
        return -1;
    if (record->tid && body->pieces.bytes < body->length)
        return mbox_upload_begin(mboxes, body, record->tid, record->upload);
    return body->pieces.bytes == body->length ? 0 : -1;
}

static int restore_bodies(struct mboxes *mboxes, const struct wire_mbox_body_list *list,
                          const struct slices *pieces, struct map *bodies)
{
    size_t used = 0;
    ARRAY_EACH(record, list->items, list->count) {
        if (record->number == 0 || map_get(bodies, record->number))
            return -1;
        struct mbox_body *body = mbox_body_create(mboxes, record->number, record->length);
        if (!body)
            return -1;
        if (map_put(bodies, record->number, body) < 0) {
            mbox_body_drop(mboxes, body);
            return -1;
        }
        if (restore_pieces(mboxes, body, record, pieces, used) < 0)
            return -1;
        used += record->pieces;
    }
    return 0;
}

static int restore_entry(struct mboxes *mboxes, struct mbox_class *class,
                         const struct wire_mbox_entry *record, const struct map *bodies)
{
    struct mbox_entry entry = {record->index, record->owner, record->flags,
                               map_get(bodies, record->body)};
    bool ascends = class->count == 0 || class->entries[class->count - 1].index < record->index;
    if (!entry.body || entry.body->references > 1 || record->index < 0 || !ascends ||
        mbox_entry_insert(mboxes, class, &entry) < 0)
        return -1;
    entry.body->references++;
    return 0;
}

static int restore_classes(struct mboxes *mboxes, const struct wire_mbox_box_list *list,
                           const struct map *bodies)
{
    ARRAY_EACH(box, list->items, list->count) {
        struct mbox_class *class = box->entries.count ? mbox_class_create(mboxes, box->name) : NULL;
        if (!class)
            return -1;
        for (size_t k = 0; k < box->entries.count; k++) {
            if (restore_entry(mboxes, class, &box->entries.items[k], bodies) < 0)
                return -1;
        }
    }
    return 0;
}

static int restore_askers(struct mboxes *mboxes, const struct wire_cmd_state *state,
                          const struct map *bodies)
{
    ARRAY_EACH(record, state->mbox_waiters.items, state->mbox_waiters.count) {
        struct mbox_asker asker = {record->asker, record->number, record->tid};
        if (!mbox_waiter_create(mboxes, &asker, record->name, record->index, record->flags))
            return -1;
    }
    ARRAY_EACH(record, state->mbox_taken.items, state->mbox_taken.count) {
        struct mbox_body *body = record->body ? map_get(bodies, record->body) : NULL;
        if ((record->body && (!body || body->uploader)) ||
            !mbox_taken_create(mboxes, record->asker, record->number, record->status, body))
            return -1;
    }
    return 0;
}

/* |bodies| holds a reference to each body meanwhile, so success and failure clean up alike. */
int mboxes_restore(struct mboxes *mboxes, const struct wire_cmd_state *state,
                   const struct slices *pieces)
{
    struct map bodies = {0};
    mboxes_fini(mboxes);
    mboxes->last_body = state->mbox_last_body;
    int failed = restore_bodies(mboxes, &state->mbox_bodies, pieces, &bodies);
    if (failed == 0)
        failed = restore_classes(mboxes, &state->mboxes, &bodies);
    if (failed == 0)
        failed = restore_askers(mboxes, state, &bodies);
    MAP_EACH(struct mbox_body, body, &bodies)
        mbox_body_drop(mboxes, body);
    map_fini(&bodies);
    return failed;
}
