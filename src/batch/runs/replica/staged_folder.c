/* SPDX-License-Identifier: BSD-3-Clause */
/* A push advances only with its requests. It keeps its pins until an inventory is read. */
#include "runs/replica/staged_folder.h"

#include "base/mem.h"
#include "runs/journal/stage.h"
#include "system/file.h"

#include <string.h>

enum { SILENT_US = 60 * US_PER_S };

struct received_push {
    struct mirror_download download;
    struct strbuf problem;
    uint64_t next_number, heard_us;
};

static bool is_in_journal(void *context, const struct inventory_entry *entry)
{
    const struct staged_folder *folder = context;
    char name[PATH_BYTES];
    return catalog_stamp(folder->catalog, stage_name_of(entry, name)) != 0;
}

static void prepare_download(struct staged_folder *folder, struct mirror_download *download,
                             struct strbuf *problem)
{
    download->project = folder->project;
    download->fallback = folder->root;
    download->problem = problem;
    download->serves_others = true;
    download->skips_turn = folder->lacks_files;
    download->is_served = is_in_journal;
    download->context = folder;
}

static void hold_files(struct staged_folder *folder, const struct strbuf *inventory)
{
    struct strbuf ignored = {0}; /* a push would tell of a full disk */
    prepare_download(folder, &folder->held, &ignored);
    mirror_download_check(&folder->held, inventory);
    folder->held.problem = NULL;
    folder->lacks_files = false;
    strbuf_fini(&ignored);
}

static void drop_push(struct staged_folder *folder, struct received_push *push)
{
    mirror_download_fini(&push->download);
    strbuf_fini(&push->problem);
    mem_free(map_remove(&folder->pushes, push->next_number));
}

/* Drops the pushes that have ended, or were last heard before |heard_us|. */
static void drop_pushes(struct staged_folder *folder, uint64_t heard_us)
{
    MAP_EACH_BACKWARDS(struct received_push, push, &folder->pushes)
        if (push->heard_us < heard_us || push->download.state == DOWNLOAD_DONE)
            drop_push(folder, push);
}

static uint64_t silent_since_us(void)
{
    return MAX_OF(now_us(), SILENT_US) - SILENT_US;
}

/* ---- for the workers ---- */

static void read_inventory(void *context, struct strbuf *inventory)
{
    struct staged_folder *folder = context;
    char path[PATH_BYTES];
    file_read(path_format(path, "%s" PLAN_STAGED_INVENTORY, folder->root), SIZE_MAX, inventory);
    need_memory(!inventory->failed);
    folder->is_mirrored = str_equal(strbuf_text(inventory), STAGE_MIRRORED);
    folder->lacks_files = false;
    if (folder->is_mirrored) {
        text_drop(inventory, strlen(STAGE_MIRRORED));
        hold_files(folder, inventory);
    }
    if (inventory->length > 0) {
        drop_pushes(folder, silent_since_us());
        strbuf_fini(&folder->progress);
        folder->announced_bytes = 0;
    }
}

static enum file_place locate_file(void *context, const struct inventory_entry *entry,
                                   char path[PATH_BYTES])
{
    struct staged_folder *folder = context;
    struct mirror *mirror = &folder->held.shared.mirror;
    char name[PATH_BYTES];
    if (!folder->is_mirrored || is_in_journal(folder, entry)) {
        path_format(path, "%s%s", folder->root, stage_name_of(entry, name));
        return FILE_MAY_HAVE_GONE;
    }
    if (!folder->lacks_files && !mirror_has(mirror, entry))
        mirror_sync_checks(mirror); /* another process may have fetched it anew */
    mirror_path(mirror, entry, path);
    if (mirror_has(mirror, entry))
        return FILE_IS_THERE;
    folder->lacks_files = true;
    return FILE_IS_AWAITED;
}

struct folder_supplier staged_folder_supplier(struct staged_folder *folder)
{
    return (struct folder_supplier){{locate_file, folder}, read_inventory, &folder->progress};
}

/* ---- from the user's computer ---- */

static bool is_held(const struct staged_folder *folder, const struct strbuf *inventory)
{
    const struct strbuf *held = &folder->held.inventory;
    return held->length == inventory->length &&
           memcmp(strbuf_text(held), strbuf_text(inventory), held->length) == 0;
}

/* Jobs must not go on with other files than the first jobs had, unless the user says so. */
static void end_repair(struct staged_folder *folder, const struct mirror_download *download)
{
    hold_files(folder, &download->inventory);
    INVENTORY_EACH(entry, &download->inventory)
        if (map_get_flags(&download->lacking, mirror_key(&entry)))
            text_fail(&folder->failure,
                      "%s has changed since it was sent, and %s no longer has that version; "
                      "`resume` goes on with the present files",
                      entry.name, folder->host);
}

static enum push_answer judge_push(struct staged_folder *folder, const struct received_push *push,
                                   struct strbuf *body)
{
    const struct mirror_download *download = &push->download;
    if (push->problem.length > 0) {
        text_cut(body, 0);
        text_addf(body, "%s cannot keep the directory: %s", folder->host, push->problem.text);
        if (folder->lacks_files)
            text_fail(&folder->failure, "%s", body->text);
        return PUSH_REFUSED;
    }
    if (download->state != DOWNLOAD_DONE)
        return download->state == DOWNLOAD_WAITING && download->turn.seen_us ? PUSH_WAITS
                                                                             : PUSH_GOES_ON;
    strbuf_fini(&folder->progress);
    if (folder->lacks_files && is_held(folder, &download->inventory))
        end_repair(folder, download);
    return download->lacking.count > 0 ? PUSH_CHANGED : PUSH_DONE;
}

bool staged_folder_is_offer(const struct record *request)
{
    return request->number &&
           mirror_message_read(request_read(request->body).body).kind == MIRROR_OFFER;
}

enum push_answer staged_folder_take(struct staged_folder *folder, const struct record *request,
                                    struct strbuf *body)
{
    struct rd records = request->body;
    if (!request->number) {
        if (rd_left(&request->body) > 0)
            text_cut(&folder->progress, 0);
        text_add_rest(&folder->progress, request->body);
        return catalog_is_over(folder->catalog) ? PUSH_UNNEEDED : PUSH_GOES_ON;
    }
    struct received_push *push = map_remove(&folder->pushes, request->number);
    if (!push &&
        (!staged_folder_is_offer(request) || map_get(&folder->pushes, request->number + 1)))
        return PUSH_AGAIN;
    if (!push) {
        drop_pushes(folder, silent_since_us());
        push = allocate(1, sizeof(*push));
        prepare_download(folder, &push->download, &push->problem);
    }
    push->next_number = request->number + 1;
    push->heard_us = now_us();
    need_memory(map_put(&folder->pushes, push->next_number, push) == 0);
    for (struct record record; record_next(&records, &record);)
        mirror_download_take(&push->download, &record, body);
    mirror_download_advance(&push->download, body);
    return judge_push(folder, push, body);
}

void staged_folder_fini(struct staged_folder *folder)
{
    drop_pushes(folder, NEVER);
    map_fini(&folder->pushes);
    mirror_download_fini(&folder->held);
    strbuf_fini(&folder->failure);
    strbuf_fini(&folder->progress);
}
