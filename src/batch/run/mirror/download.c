/* SPDX-License-Identifier: BSD-3-Clause */
/* The files of a round stand in an array: first those that have ended, then those that are wished,
 * then those that are not prepared yet. */
#include "run/mirror/download.h"

#include "base/each.h"
#include "base/mem.h"
#include "run/util/tree.h"
#include "system/file.h"

#include <errno.h>
#include <string.h>

enum { WISHED_BYTES_MAX = 128 << 10, RESTARTS_MAX = 10, BLOCK_BYTES = 4096 };

static bool is_check(const struct mirror_download *download)
{
    return download->offer.kind != MIRROR_OFFER;
}

static void send_message(const struct mirror_download *download, struct mirror_message message,
                         struct strbuf *batch)
{
    if (!is_check(download))
        mirror_message_put(batch, download->shared.offer, message);
}

static void drop_files(struct mirror_download *download)
{
    ARRAY_EACH(file, download->files, download->count)
        incoming_fini(file);
    mem_free(download->files);
    download->files = NULL;
    download->count = download->capacity = download->prepared_count = download->ended_count = 0;
    download->wished_bytes = 0;
    incoming_interrupt(&download->shared);
}

/* The next holder of the turn is to know what has come. */
static void leave_round(struct mirror_download *download, enum download_state next)
{
    drop_files(download);
    if (download->shared.mirror.newly_checked.count > 0)
        mirror_sync_checks(&download->shared.mirror);
    turn_release(&download->turn);
    download->state = next;
}

/* ---- the look ---- */

static void add_if_lacking(struct mirror_download *download, const struct inventory_entry *entry)
{
    char base[PATH_BYTES];
    if (mirror_has(&download->shared.mirror, entry) ||
        !set_add(&download->lacking, mirror_key(entry)))
        return;
    need_memory(MEM_GROW(&download->files, &download->capacity, download->count + 1) == 0);
    struct incoming *file = &download->files[download->count++];
    *file = (struct incoming){.entry = *entry,
                              .takes_any_size = download->is_repeated ||
                                                !digest_is_known(entry->digest)};
    download->progress.total_bytes += entry->size_bytes;
    if (download->has_inventory && !download->is_repeated && download->find_base &&
        download->find_base(download->context, entry, base)) {
        file->base = mem_strdup(base);
        need_memory(file->base != NULL);
    }
}

static void list_lacking(struct mirror_download *download)
{
    const struct inventory_entry inventory = mirror_offered_inventory(&download->offer);
    drop_files(download);
    map_fini(&download->lacking);
    download->progress = (struct transfer_count){0};
    mirror_sync_checks(&download->shared.mirror);
    if (!download->has_inventory) {
        add_if_lacking(download, &inventory);
        return;
    }
    INVENTORY_EACH(entry, &download->inventory)
        if (entry.kind == INVENTORY_FILE &&
            !(download->is_served && download->is_served(download->context, &entry)))
            add_if_lacking(download, &entry);
}

/* A host that may decline needs room for one copy too, below |fallback|. */
static bool make_room(struct mirror_download *download, uint64_t bytes)
{
    struct mirror *mirror = &download->shared.mirror;
    const uint64_t copy_bytes = download->offer.total;
    const unsigned sharing = download->offer.offset
                                 ? tree_try_sharing(mirror->path, download->fallback)
                                 : SHARES_BLOCKS;
    if (!sharing && tree_free_bytes(download->fallback) < copy_bytes)
        text_fail(download->problem,
                  "it needs %s for a copy of this directory in %s; make room, or list parts in "
                  ".pvmignore",
                  size_text(copy_bytes, (char[SIZE_TEXT_BYTES]){0}), download->fallback);
    else
        mirror_make_room(mirror, bytes + (sharing == SHARES_INODES ? copy_bytes : 0),
                         download->problem);
    download->lacks_room = download->problem->length > 0;
    return !download->lacks_room;
}

static void look_at_mirror(struct mirror_download *download)
{
    const struct inventory_entry inventory = mirror_offered_inventory(&download->offer);
    struct mirror *mirror = &download->shared.mirror;
    if (mirror_open(mirror, download->project, download->offer.total, download->fallback) < 0 ||
        mirror_pin(mirror, &inventory, &download->inventory) < 0)
        fail_to_write(download->problem, mirror->path);
    list_lacking(download);
    if (download->has_inventory && download->count == 0 && download->offer.offset)
        make_room(download, 0);
    const bool needs_turn = download->count > 0 && !is_check(download);
    download->state = needs_turn ? DOWNLOAD_WAITING : DOWNLOAD_FETCHING;
}

static uint64_t needed_bytes(const struct incoming_context *shared,
                             const struct inventory_entry *entry)
{
    char path[PATH_BYTES];
    struct stat status;
    uint64_t bytes = entry->size_bytes;
    if (!mirror_find_part(&shared->mirror, &shared->stock, entry, path))
        mirror_path(&shared->mirror, entry, path);
    if (lstat(path, &status) == 0)
        bytes -= MIN_OF((uint64_t)status.st_size, bytes);
    return (bytes + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES;
}

static void announce_new(const struct mirror_download *download, struct strbuf *batch)
{
    const struct incoming_context *shared = &download->shared;
    char base[PATH_BYTES];
    struct mirror_message large = {.kind = MIRROR_LARGE};
    ARRAY_EACH(file, download->files, download->count)
        if (!file->base && !mirror_find_base(&shared->mirror, &shared->stock, &file->entry, base))
            large.total += file->entry.size_bytes;
    if (large.total > INVENTORY_SMALL.bytes)
        send_message(download, large, batch);
}

/* The last holder of the turn may have brought some files. */
static void begin_fetching(struct mirror_download *download, struct strbuf *batch)
{
    struct incoming_context *shared = &download->shared;
    uint64_t bytes = 0;
    if (download->turn.seen_us)
        list_lacking(download);
    download->state = DOWNLOAD_FETCHING;
    if (download->count == 0)
        return;
    mirror_stock_list(&shared->stock, &shared->mirror);
    ARRAY_EACH(file, download->files, download->count)
        bytes += needed_bytes(shared, &file->entry);
    if (!download->has_inventory || !make_room(download, bytes))
        return;
    if (!inventory_is_bare(&download->inventory))
        mirror_keep_coming(&shared->mirror);
    if (bytes > INVENTORY_SMALL.bytes)
        announce_new(download, batch);
}

/* ---- the files ---- */

static void pass_ended_files(struct mirror_download *download)
{
    for (; download->ended_count < download->prepared_count; download->ended_count++) {
        const struct incoming *file = &download->files[download->ended_count];
        if (file->state == INCOMING_WISHED)
            return;
        if (file->state == INCOMING_DONE)
            map_remove(&download->lacking, mirror_key(&file->entry));
        download->wished_bytes -= file->wish_bytes;
        download->progress.done_bytes += file->entry.size_bytes;
    }
}

static bool can_prepare(const struct mirror_download *download)
{
    return download->prepared_count < download->count && download->wished_bytes < WISHED_BYTES_MAX;
}

static void prepare_files(struct mirror_download *download, struct strbuf *batch)
{
    const enum incoming_state goal = is_check(download) ? INCOMING_ABSENT : INCOMING_WISHED;
    for (int64_t budget_bytes = MIRROR_SLICE_BYTES; budget_bytes > 0 && can_prepare(download);) {
        struct incoming *file = &download->files[download->prepared_count];
        turn_show_progress(&download->turn);
        if (file->state < INCOMING_ABSENT)
            incoming_check(file, &download->shared, &budget_bytes);
        else
            incoming_prepare(file, &download->shared, &budget_bytes, batch);
        if (file->state >= goal) {
            download->prepared_count++;
            download->wished_bytes += file->wish_bytes;
        }
    }
    pass_ended_files(download);
}

static void take_answer(struct mirror_download *download, const struct mirror_message *message,
                        struct strbuf *batch)
{
    turn_show_progress(&download->turn);
    if (incoming_take(&download->files[download->ended_count], &download->shared, message) == 0) {
        pass_ended_files(download);
        return;
    }
    download->lacks_room = errno == ENOSPC || errno == EDQUOT;
    if ((errno != ENOENT && errno != ESTALE) || ++download->restart_count > RESTARTS_MAX)
        fail_to_write(download->problem, download->shared.mirror.path);
    send_message(download, (struct mirror_message){.kind = MIRROR_CANCEL}, batch);
    leave_round(download, DOWNLOAD_CANCELLING);
}

/* ---- the end of a round ---- */

/* |unseen| is as for inventory_choose_links(). */
static void choose_links(struct mirror_download *download, struct strbuf *unseen)
{
    struct strbuf chosen = {0};
    inventory_choose_links(&download->inventory, &chosen, unseen);
    need_memory(!chosen.failed && !unseen->failed);
    if (download->serves_others) {
        strbuf_fini(&chosen);
    } else {
        strbuf_fini(&download->inventory);
        download->inventory = chosen;
    }
    download->has_inventory = true;
    download->is_repeated = false;
}

static void read_inventory(struct mirror_download *download, struct strbuf *batch)
{
    const struct inventory_entry entry = mirror_offered_inventory(&download->offer);
    const struct mirror *mirror = &download->shared.mirror;
    char path[PATH_BYTES];
    struct strbuf unseen = {0};
    strbuf_fini(&download->inventory);
    const int failure = file_read(mirror_path(mirror, &entry, path), SIZE_MAX,
                                  &download->inventory);
    if (failure || download->lacking.count > 0) {
        text_fail(download->problem, "cannot read %s: %s; check that disk", path,
                  strerror(failure ? failure : EIO));
        return;
    }
    choose_links(download, &unseen);
    if (unseen.length > 0) {
        const uint64_t room_bytes = MIN_OF(tree_free_bytes(mirror->path), INT64_MAX) +
                                    walk_bytes(mirror->path);
        send_message(download,
                     (struct mirror_message){
                         .kind = MIRROR_UNSEEN, .total = room_bytes, .bytes = text_reader(&unseen)},
                     batch);
        download->state = DOWNLOAD_IDLE;
    }
    strbuf_fini(&unseen);
}

static void end_round(struct mirror_download *download, struct strbuf *batch)
{
    leave_round(download, DOWNLOAD_LOOKING);
    if (is_check(download)) {
        download->state = DOWNLOAD_DONE;
    } else if (download->lacking.count > 0 && !download->is_repeated) {
        download->is_repeated = true;
    } else if (!download->has_inventory) {
        read_inventory(download, batch);
    } else {
        /* Pruning gets the transfer's time too, so it keeps up with the new versions. */
        mirror_commit(&download->shared.mirror, inventory_is_bare(&download->inventory),
                      now_us() + US_PER_S + (now_us() - download->begun_us));
        send_message(download, (struct mirror_message){.kind = MIRROR_DONE}, batch);
        download->state = DOWNLOAD_DONE;
    }
}

/* ---- the caller's side ---- */

static void begin_download(struct mirror_download *download, uint64_t number,
                           struct mirror_message offer)
{
    leave_round(download, DOWNLOAD_LOOKING);
    download->shared.offer = number;
    download->offer = offer;
    download->has_inventory = download->is_repeated = download->lacks_room = false;
    download->begun_us = now_us();
    download->restart_count = 0;
    download->taken_weight = 0;
}

void mirror_download_take(struct mirror_download *download, const struct record *record,
                          struct strbuf *batch)
{
    const struct mirror_message message = mirror_message_read(record->body);
    if (message.kind == MIRROR_OFFER)
        begin_download(download, record->number, message);
    if (record->number != download->shared.offer)
        return;
    download->taken_weight += mirror_message_weight(&message);
    if (message.kind == MIRROR_CANCELLED && download->state == DOWNLOAD_CANCELLING)
        download->state = DOWNLOAD_LOOKING;
    else if (message.kind >= MIRROR_DATA && message.kind <= MIRROR_GONE &&
             download->ended_count < download->prepared_count)
        take_answer(download, &message, batch);
}

void mirror_download_check(struct mirror_download *download, const struct strbuf *inventory)
{
    struct strbuf unseen = {0};
    begin_download(download, 0, (struct mirror_message){.total = inventory_bytes(inventory)});
    text_cut(&download->inventory, 0);
    text_append(&download->inventory, inventory);
    choose_links(download, &unseen);
    if (unseen.length > 0 && !download->serves_others)
        text_fail(download->problem, MIRROR_UNSEEN_REFUSAL, unseen.text);
    strbuf_fini(&unseen);
    while (mirror_download_due_us(download) != NEVER)
        mirror_download_advance(download, NULL);
}

static void acknowledge(struct mirror_download *download, struct strbuf *batch)
{
    struct mirror_message ack = {.kind = MIRROR_ACK,
                                 .length = download->taken_weight,
                                 .offset = download->progress.done_bytes,
                                 .total = download->progress.total_bytes};
    if (download->ended_count < download->count)
        ack.offset += incoming_bytes(&download->files[download->ended_count]);
    send_message(download, ack, batch);
    download->taken_weight = 0;
}

/* A quota shows only when a write fails. The files that have come by then would keep the home
 * full. */
static void drop_partial_transfer(struct mirror_download *download)
{
    const struct inventory_entry inventory = mirror_offered_inventory(&download->offer);
    mirror_pin(&download->shared.mirror, &inventory, &(struct strbuf){0});
    mirror_commit(&download->shared.mirror, false, NEVER);
}

static void decline_offer(struct mirror_download *download, struct strbuf *batch)
{
    send_message(
        download,
        (struct mirror_message){.kind = MIRROR_DECLINED, .bytes = text_reader(download->problem)},
        batch);
    text_cut(download->problem, 0);
    mirror_close(&download->shared.mirror);
}

static void take_step(struct mirror_download *download, struct strbuf *batch)
{
    if (download->state == DOWNLOAD_LOOKING)
        look_at_mirror(download);
    else if (download->state == DOWNLOAD_FETCHING && download->ended_count == download->count)
        end_round(download, batch);
    else if (download->state == DOWNLOAD_FETCHING)
        prepare_files(download, batch);
    else if (download->skips_turn || turn_take(&download->turn, download->shared.mirror.path))
        begin_fetching(download, batch);
}

bool mirror_download_advance(struct mirror_download *download, struct strbuf *batch)
{
    if (download->state == DOWNLOAD_IDLE || download->state == DOWNLOAD_DONE)
        return false;
    const bool is_due = mirror_download_due_us(download) <= now_us();
    if (is_due && download->problem->length == 0)
        take_step(download, batch);
    if (download->problem->length > 0) {
        send_message(download, (struct mirror_message){.kind = MIRROR_CANCEL}, batch);
        const bool has_begun = download->state == DOWNLOAD_CANCELLING;
        leave_round(download, DOWNLOAD_IDLE);
        if (download->lacks_room && has_begun)
            drop_partial_transfer(download);
        if (download->lacks_room && download->offer.offset)
            decline_offer(download, batch);
    } else if (download->taken_weight > 0 || (is_due && transfer_is_large(download->progress))) {
        acknowledge(download, batch);
    }
    return download->state == DOWNLOAD_DONE;
}

uint64_t mirror_download_due_us(const struct mirror_download *download)
{
    if (download->state == DOWNLOAD_WAITING)
        return download->turn.due_us;
    if (download->state == DOWNLOAD_FETCHING)
        return can_prepare(download) || download->ended_count == download->count ? 0 : NEVER;
    return download->state == DOWNLOAD_LOOKING ? 0 : NEVER;
}

void mirror_download_fini(struct mirror_download *download)
{
    leave_round(download, DOWNLOAD_IDLE);
    mirror_close(&download->shared.mirror);
    strbuf_fini(&download->inventory);
    map_fini(&download->lacking);
}
