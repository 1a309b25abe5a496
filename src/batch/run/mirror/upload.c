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

enum { DATA_BYTES = WINDOW_BYTES / 4 }; /* in one message */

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
    else
        file->is_checked = digest_is_known(file->entry.digest) &&
                           file->end == file->entry.size_bytes;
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
static ssize_t read_at(struct mirror_upload *upload, uint64_t offset, uint64_t length, char *bytes)
{
    struct upload_file *file = &upload->file;
    length = MIN_OF(length, file->end - offset);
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
    const ssize_t got = read_at(upload, file->data_end + chunker->hasher.length,
                                MIN_OF(2 * chunker->mean_bytes, sizeof(bytes)), bytes);
    if (got == 0 && chunker->hasher.length > 0) {
        take_chunk(upload, chunker_cut(chunker), batch);
        return 1;
    }
    struct rd rest = rd_init(bytes, (size_t)MAX_OF(got, 0));
    while (file->sent == file->data_end && chunker_next(chunker, &rest, &chunk))
        take_chunk(upload, chunk, batch);
    return got;
}

/* Sends |length| bytes as a MIRROR_REFERENCE, if the file has them. The gateway cannot report a
 * failure, so this takes a host that checks the digest, and then wishes for the file unchecked. */
static bool refer_to_data(struct mirror_upload *upload, size_t length, struct strbuf *batch)
{
    struct upload_file *file = &upload->file;
    char path[PATH_BYTES];
    struct stat status;
    if (!upload->may_refer || !file->is_checked || length < CHUNK_BYTES ||
        file_source_locate(&upload->source, &file->entry, path) == FILE_IS_AWAITED ||
        stat(path, &status) < 0 || (uint64_t)status.st_size < file->sent + length)
        return false;
    send_message(upload,
                 (struct mirror_message){.kind = MIRROR_REFERENCE,
                                         .offset = file->sent,
                                         .length = length,
                                         .bytes = rd_init(path, strlen(path))},
                 batch);
    file->sent += length;
    return true;
}

/* Reads straight into the message. If the file ends early, a shorter one takes its place. */
static ssize_t send_data(struct mirror_upload *upload, struct strbuf *batch)
{
    struct upload_file *file = &upload->file;
    const size_t start = batch->length;
    ssize_t got = (ssize_t)MIN_OF(file->data_end - file->sent, DATA_BYTES);
    if (refer_to_data(upload, (size_t)got, batch))
        return got;
    while (got > 0) {
        const size_t length = (size_t)got;
        got = read_at(upload, file->sent, length, mirror_data_put(batch, upload->offer, length));
        if (got == (ssize_t)length) {
            upload->unacknowledged += length;
            file->sent += length;
            break;
        }
        text_cut(batch, start);
    }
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

/* ---- references ---- */

static bool is_reference(const struct record *record)
{
    return record->type == RECORD_MIRROR &&
           mirror_message_read(record->body).kind == MIRROR_REFERENCE;
}

/* Zeros stand for what cannot be read, and spoil the digest. */
static void put_referred_data(const struct record *record, struct strbuf *batch)
{
    const struct mirror_message reference = mirror_message_read(record->body);
    const size_t length = (size_t)reference.length;
    char path[PATH_BYTES], *bytes = mirror_data_put(batch, record->number, length);
    string_of_rest(path, sizeof(path), reference.bytes);
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    const ssize_t got = fd < 0 ? 0 : pread(fd, bytes, length, (off_t)reference.offset);
    memset(bytes + MAX_OF(got, 0), 0, length - (size_t)MAX_OF(got, 0));
    fd_close(&fd);
}

struct rd mirror_resolve_references(struct rd batch, struct strbuf *room)
{
    struct record record;
    bool has_any = false;
    for (struct rd rest = batch; !has_any && record_next(&rest, &record);)
        has_any = is_reference(&record);
    if (!has_any)
        return batch;
    text_cut(room, 0);
    while (record_next(&batch, &record)) {
        if (is_reference(&record))
            put_referred_data(&record, room);
        else
            record_put(room, record.type, record.number, record.body.at, rd_left(&record.body));
    }
    return text_reader(room);
}

/* ---- the offer ---- */

void mirror_upload_begin(struct mirror_upload *upload, const struct strbuf *inventory,
                         struct strbuf *batch)
{
    const struct mirror_message offer = {
        .kind = MIRROR_OFFER,
        .digest = digest_of_bytes(inventory->text, inventory->length),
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
                                     .may_be_declined = upload->may_be_declined,
                                     .may_refer = upload->may_refer};
}
