/* SPDX-License-Identifier: BSD-3-Clause */
/* Cuts a file as the host has cut its base, and sends the chunks that the signature lacks. Those
 * are read a second time, so no chunk is ever held in memory. */
#include "run/mirror/upload.h"

#include "run/mirror/mirror.h"
#include "run/util/tree.h"
#include "system/descriptors.h"
#include "system/rand.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void send_message(struct mirror_upload *upload, struct mirror_message message,
                         struct strbuf *batch)
{
    upload->unacknowledged += mirror_message_weight(&message);
    mirror_message_put(batch, upload->offer, message);
}

/* ---- one file ---- */

static void drop_file(struct upload_file *file)
{
    if (file->is_begun)
        fd_close(&file->fd);
    pair_table_fini(&file->base_ends);
    *file = (struct upload_file){0};
}

static bool find_entry(struct mirror_upload *upload, uint64_t key, struct inventory_entry *entry)
{
    if (upload->starts.count == 0) {
        size_t start = 0;
        INVENTORY_EACH(each, &upload->inventory) {
            if (each.kind == INVENTORY_FILE)
                pair_table_add(&upload->starts, mirror_key(&each), 1 + start);
            start = each.end;
        }
        pair_table_sort(&upload->starts);
    }
    const uint64_t found = pair_table_get(&upload->starts, key);
    *entry = (struct inventory_entry){.end = (size_t)found - 1};
    return found && inventory_next(&upload->inventory, entry);
}

static struct mirror_message next_wish(struct mirror_upload *upload)
{
    struct rd rest = text_reader(&upload->wishes);
    struct record record = {0};
    rd_bytes(&rest, upload->answered_bytes);
    record_next(&rest, &record);
    upload->answered_bytes = upload->wishes.length - rd_left(&rest);
    return mirror_message_read(record.body);
}

static void begin_file(struct mirror_upload *upload)
{
    const struct mirror_message wish = next_wish(upload);
    struct upload_file *file = &upload->file;
    *file = (struct upload_file){.is_begun = true,
                                 .is_inventory = wish.key == upload->inventory_key,
                                 .fd = -1,
                                 .sent = wish.offset,
                                 .end = wish.offset + wish.length,
                                 .chunker = chunker_begin(wish.total),
                                 .copy.kind = MIRROR_COPY};
    signature_index(wish.bytes, &file->base_ends);
    file->data_end = file->base_ends.count > 0 ? file->sent : file->end;
    if (file->is_inventory || !find_entry(upload, wish.key, &file->entry))
        file->entry = mirror_offered_inventory(&wish); /* which has no name */
}

enum file_place file_source_locate(const struct file_source *source,
                                   const struct inventory_entry *entry, char path[PATH_BYTES])
{
    if (source->locate)
        return source->locate(source->context, entry, path);
    str_copy(path, PATH_BYTES, entry->name);
    return FILE_MAY_HAVE_GONE;
}

static void open_file(struct upload_file *file, const struct file_source *source)
{
    char path[PATH_BYTES];
    file->place = file_source_locate(source, &file->entry, path);
    if (file->place != FILE_IS_AWAITED)
        file->fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
}

/* Reads at most |length| bytes. Returns their number, or -1 with errno. */
static ssize_t read_at(struct mirror_upload *upload, uint64_t offset, uint64_t length,
                       char bytes[CHUNK_BYTES])
{
    struct upload_file *file = &upload->file;
    length = MIN_OF(MIN_OF(length, file->end - offset), CHUNK_BYTES);
    if (file->is_inventory) {
        offset = MIN_OF(offset, upload->inventory.length);
        length = MIN_OF(length, upload->inventory.length - offset);
        memcpy(bytes, upload->inventory.text + offset, (size_t)length);
        return (ssize_t)length;
    }
    if (length == 0)
        return 0;
    if (file->fd < 0)
        open_file(file, &upload->source);
    return file->fd < 0 ? -1 : pread(file->fd, bytes, (size_t)length, (off_t)offset);
}

static void flush_copy(struct mirror_upload *upload, struct strbuf *batch)
{
    if (upload->file.copy.length > 0)
        send_message(upload, upload->file.copy, batch);
    upload->file.copy.length = 0;
}

static void take_chunk(struct mirror_upload *upload, struct chunk chunk, struct strbuf *batch)
{
    struct upload_file *file = &upload->file;
    struct mirror_message *copy = &file->copy;
    const uint64_t base_end = pair_table_get(&file->base_ends, chunk.hash);
    file->data_end += chunk.length;
    if (base_end != copy->offset + copy->length + chunk.length ||
        copy->length >= MIRROR_SLICE_BYTES)
        flush_copy(upload, batch);
    if (!base_end)
        return;
    copy->length += chunk.length;
    copy->offset = base_end - copy->length;
    file->sent = file->data_end;
}

/* This and the next function return how many bytes they have handled: 0 at the end of the file, or
 * -1 with errno. */
static ssize_t compare_chunks(struct mirror_upload *upload, struct strbuf *batch)
{
    struct upload_file *file = &upload->file;
    struct chunker *chunker = &file->chunker;
    struct chunk chunk;
    char bytes[CHUNK_BYTES];
    const ssize_t got = read_at(upload, file->data_end + chunker->digest.length,
                                2 * chunker->mean_bytes, bytes);
    if (got == 0 && chunker->digest.length > 0) {
        take_chunk(upload, chunker_cut(chunker), batch);
        return 1;
    }
    struct rd rest = rd_init(bytes, (size_t)MAX_OF(got, 0));
    while (file->sent == file->data_end && chunker_next(chunker, &rest, &chunk))
        take_chunk(upload, chunk, batch);
    return got;
}

static ssize_t send_data(struct mirror_upload *upload, struct strbuf *batch)
{
    struct upload_file *file = &upload->file;
    char bytes[CHUNK_BYTES];
    const ssize_t got = read_at(upload, file->sent, file->data_end - file->sent, bytes);
    if (got <= 0)
        return got;
    send_message(upload,
                 (struct mirror_message){.kind = MIRROR_DATA, .bytes = rd_init(bytes, (size_t)got)},
                 batch);
    file->sent += (uint64_t)got;
    return got;
}

/* |failure| is an errno, or 0. */
static void end_file(struct mirror_upload *upload, int failure, struct strbuf *batch,
                     struct strbuf *error)
{
    const bool has_gone = failure == ENOENT || failure == ENOTDIR || failure == EISDIR;
    if (failure && (upload->file.place == FILE_IS_THERE || !has_gone)) {
        text_fail(error, "cannot send %s: %s; check the path", upload->file.entry.name,
                  strerror(failure));
        mirror_upload_end(upload);
        return;
    }
    flush_copy(upload, batch);
    send_message(upload, (struct mirror_message){.kind = has_gone ? MIRROR_GONE : MIRROR_END},
                 batch);
    drop_file(&upload->file);
}

bool mirror_upload_is_due(const struct mirror_upload *upload)
{
    return (upload->file.is_begun || upload->answered_bytes < upload->wishes.length) &&
           upload->unacknowledged < WINDOW_BYTES && upload->file.place != FILE_IS_AWAITED;
}

void mirror_upload_fill(struct mirror_upload *upload, struct strbuf *batch, struct strbuf *error)
{
    struct upload_file *file = &upload->file;
    file->place = FILE_MAY_HAVE_GONE;
    for (int64_t budget = MIRROR_SLICE_BYTES; budget > 0 && mirror_upload_is_due(upload);) {
        if (!file->is_begun)
            begin_file(upload);
        const ssize_t got = file->sent < file->data_end ? send_data(upload, batch)
                                                        : compare_chunks(upload, batch);
        if (got <= 0 && file->place != FILE_IS_AWAITED)
            end_file(upload, got < 0 ? errno : 0, batch, error);
        budget -= got > 0 ? got : MIRROR_OPEN_BYTES;
    }
    if (file->is_begun)
        fd_close(&file->fd);
    text_drop(&upload->wishes, upload->answered_bytes);
    upload->answered_bytes = 0;
}

/* ---- the offer ---- */

void mirror_upload_begin(struct mirror_upload *upload, const struct strbuf *inventory,
                         struct strbuf *batch)
{
    struct digest digest = digest_begin(inventory->length);
    digest_update(&digest, inventory->text, inventory->length);
    const struct mirror_message offer = {.kind = MIRROR_OFFER,
                                         .key = digest_value(&digest),
                                         .offset = upload->may_be_declined ? 1 : 0,
                                         .length = inventory->length,
                                         .total = inventory_bytes(inventory)};
    const struct inventory_entry entry = mirror_offered_inventory(&offer);
    mirror_upload_end(upload);
    upload->offer = rand_u64() | 1;
    upload->inventory_key = mirror_key(&entry);
    text_append(&upload->inventory, inventory);
    send_message(upload, offer, batch);
}

static enum upload_event follow_links(const struct mirror_message *unseen, struct map *followed,
                                      struct strbuf *refusal)
{
    char real[PATH_BYTES];
    struct strbuf names = {0};
    uint64_t total_bytes = 0;
    text_add_rest(&names, unseen->bytes);
    WORDS_EACH(name, &names) {
        total_bytes += followed && realpath(name, real) ? walk_bytes(real) : 0;
        if (!followed || total_bytes > unseen->total)
            text_fail(refusal, MIRROR_UNSEEN_REFUSAL, name);
    }
    if (refusal->length == 0)
        WORDS_EACH(name, &names)
            set_add(followed, path_key(name));
    strbuf_fini(&names);
    return refusal->length > 0 ? UPLOAD_REFUSED : UPLOAD_WANTS_LINKS;
}

enum upload_event mirror_upload_take(struct mirror_upload *upload, const struct record *record,
                                     struct strbuf *batch, struct map *followed,
                                     struct strbuf *refusal)
{
    const struct mirror_message message = mirror_message_read(record->body);
    if (!upload->offer || record->number != upload->offer)
        return UPLOAD_GOES_ON;
    switch (message.kind) {
    case MIRROR_WISH:
        mirror_message_put(&upload->wishes, 0, message);
        break;
    case MIRROR_ACK:
        upload->unacknowledged -= message.length;
        upload->count = (struct transfer_count){message.offset, message.total};
        break;
    case MIRROR_CANCEL:
        drop_file(&upload->file);
        strbuf_fini(&upload->wishes);
        send_message(upload, (struct mirror_message){.kind = MIRROR_CANCELLED}, batch);
        break;
    case MIRROR_UNSEEN:
        mirror_upload_end(upload);
        return follow_links(&message, followed, refusal);
    case MIRROR_DECLINED:
        text_add_rest(refusal, message.bytes);
        mirror_upload_end(upload);
        return UPLOAD_DECLINED;
    case MIRROR_LARGE:
        upload->new_bytes = message.total;
        return UPLOAD_IS_LARGE;
    case MIRROR_DONE:
        mirror_upload_end(upload);
        return UPLOAD_DONE;
    default:
        break;
    }
    return UPLOAD_GOES_ON;
}

void mirror_upload_end(struct mirror_upload *upload)
{
    drop_file(&upload->file);
    strbuf_fini(&upload->inventory);
    strbuf_fini(&upload->wishes);
    pair_table_fini(&upload->starts);
    *upload = (struct mirror_upload){.source = upload->source,
                                     .may_be_declined = upload->may_be_declined};
}
