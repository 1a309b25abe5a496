/* SPDX-License-Identifier: BSD-3-Clause */
/* Transfers snapshots in parts (section 5.1). The receiver requests each part, so a transfer never
 * occupies a daemon or a link for long. An offset counts the bytes of the state, then the
 * attachments. */
#include "log/state.h"


size_t parts_bytes(const struct log *log)
{
    return log->config.part_bytes ? log->config.part_bytes : LOG_PART_BYTES;
}

static size_t units_of(const struct image *image)
{
    return image->state.length + image->attachments.count;
}

/* ---- sending ---- */

void parts_stop_sending(struct follower *follower)
{
    image_drop(follower->sending.image);
    follower->sending = (struct snapshot){0};
    follower->sending_offset = 0;
}

/* Fills |part| from part->offset on, until it has |full_bytes|. */
static int fill(struct wire_dm_snapshot *part, const struct image *image, size_t full_bytes,
                struct arena *arena)
{
    const struct slices *all = &image->attachments;
    const size_t at = MIN_OF((size_t)part->offset, image->state.length);
    const size_t first = part->offset - at;
    size_t bytes = MIN_OF(image->state.length - at, full_bytes);
    size_t count = 0;
    part->state = (struct wire_bytes){bytes ? image->state.bytes + at : NULL, bytes};
    for (; bytes < full_bytes && first + count < all->count; count++)
        bytes += sizeof(uint32_t) + all->items[first + count].length;
    struct wire_attachment *items = arena_calloc(arena, count, sizeof(*items));
    if (!items)
        return -1;
    for (size_t i = 0; i < count; i++) {
        const struct slice *slice = &all->items[first + i];
        items[i].bytes = (struct wire_bytes){slice->data, slice->length};
    }
    part->attachments = (struct wire_attachment_list){count, items};
    part->left = (uint32_t)(units_of(image) - part->offset - part->state.length - count);
    return 0;
}

/* A transfer that has begun keeps its snapshot while the entries after that are here. */
static const struct snapshot *snapshot_for(const struct log *log, struct follower *follower)
{
    if (follower->sending_offset == 0 || follower->sending.index < log->base_index) {
        parts_stop_sending(follower);
        follower->sending = log->snapshot;
        follower->sending.image->references++;
    }
    return &follower->sending;
}

int parts_next(const struct log *log, struct follower *follower, struct arena *arena,
               struct message *message)
{
    const bool direct = follower->why & FOLLOWS_AS_VOTER;
    const struct snapshot *snapshot = snapshot_for(log, follower);
    struct voter_records *records = arena_alloc(arena, sizeof(*records));
    struct wire_cmd_voters fields;
    follower->sent_index = snapshot->index;
    if (!records)
        return -1;
    follower->load = LOAD_SENT;
    voters_write(&snapshot->voters, records, &fields);
    message->type = DM_SNAPSHOT;
    message->dm_snapshot = (struct wire_dm_snapshot){
        .term = direct ? log->term : log->known_term,
        .leader = direct ? log->config.self : log->known_leader,
        .from_parent = !direct,
        .index = snapshot->index,
        .index_term = snapshot->term,
        .voters_index = snapshot->voters_index,
        .voters = fields.voters,
        .tie = fields.tie,
        .old_voters = fields.old_voters,
        .old_tie = fields.old_tie,
        .offset = (uint32_t)follower->sending_offset,
    };
    return fill(&message->dm_snapshot, snapshot->image, parts_bytes(log), arena);
}

/* Ignores a duplicate request, which would double all later parts. */
int parts_receive_more(struct log *log, uint64_t from, const struct wire_dm_snapshot_more *more)
{
    struct follower *follower = follower_find(log, from);
    if (!follower || !follower->sending.image || more->index != follower->sending.index ||
        more->offset == follower->sending_offset)
        return 0;
    if (more->offset >= units_of(follower->sending.image))
        return -1;
    follower->sending_offset = more->offset;
    follower->load = LOAD_NONE;
    follower_wake(log, follower);
    return 0;
}

/* ---- receiving ---- */

/* One for each sender: two may replicate to this member at a time, with different snapshots. */
static struct image *arriving_from(struct log *log, uint64_t from, uint64_t index)
{
    struct image *image = map_get(&log->arriving, from);
    if (image && image->index == index)
        return image;
    image_drop(map_remove(&log->arriving, from));
    image = image_create(index);
    if (image && map_put(&log->arriving, from, image) == 0)
        return image;
    image_drop(image);
    return NULL;
}

static int append(struct image *image, const struct wire_dm_snapshot *part)
{
    wr_bytes(&image->state, part->state.data, part->state.length);
    for (size_t i = 0; i < part->attachments.count; i++) {
        const struct wire_bytes *bytes = &part->attachments.items[i].bytes;
        if (slices_add_copy(&image->attachments, bytes->data, bytes->length) < 0)
            return -1;
    }
    return image->state.bad ? -1 : 0;
}

struct image *parts_take(struct log *log, uint64_t from, const struct wire_dm_snapshot *part)
{
    struct image *image = arriving_from(log, from, part->index);
    const bool is_next = image && part->offset == units_of(image);
    if (!image || (is_next && append(image, part) < 0)) {
        image_drop(map_remove(&log->arriving, from));
        return NULL;
    }
    if (is_next && part->left == 0)
        return map_remove(&log->arriving, from);
    const struct message more = {.type = DM_SNAPSHOT_MORE,
                                 .dm_snapshot_more = {part->index, (uint32_t)units_of(image)}};
    log_send(log, from, &more);
    return NULL;
}

void parts_forget(struct log *log, uint64_t index)
{
    for (size_t i = log->arriving.count; i-- > 0;) {
        const struct image *image = log->arriving.entries[i].value;
        if (image->index <= index)
            image_drop(map_remove(&log->arriving, log->arriving.entries[i].key));
    }
}
