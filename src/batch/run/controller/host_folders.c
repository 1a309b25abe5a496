/* SPDX-License-Identifier: BSD-3-Clause */
/* Decides the case of each host, sends the files of a copy, and words the warnings. */
#include "run/controller/host_folders.h"

#include "os/clock.h"
#include "os/ssh_keys.h"
#include "run/plan/read_only_advice.h"
#include "run/util/first_names.h"
#include "run/plan/stale.h"
#include "run/storing/result_log.h"
#include "run/util/tree.h"
#include "system/file.h"

#include <string.h>
#include <unistd.h>

enum { RECHECKS_MAX = 2 }; /* a file that still changes then is a log, or the like */
enum { LOOK_US = 200 * US_PER_MS, SILENT_WAIT_US = US_PER_S };

void host_folders_init(struct host_folders *folders, const struct plan *plan,
                       struct display *display)
{
    *folders = (struct host_folders){
        .snapshot = {.plan = plan, .run_us = clock_wall_us(), .jobs_us = NEVER},
        .display = display};
    folders->snapshot.followed = &folders->followed;
    if (!plan->root)
        first_names_list(&folders->snapshot.first_names);
}

/* ---- the case ---- */

/* A compute node does not wait, because its time is paid for. */
static bool awaits_files(struct host_folders *folders, const struct site *site)
{
    if (!site->is_late || site->hello.node || folders->snapshot.plan->root)
        return false;
    if (folders->awaited.length == 0) {
        folders->snapshot.sent = &folders->copies.index;
        folders->awaited_us = clock_wall_us();
        snapshot_list_unfinished(&folders->snapshot, &folders->awaited);
    }
    const char *name = snapshot_find_awaited(&folders->snapshot, &folders->awaited,
                                             folders->awaited_us);
    if (name && !folders->has_told_wait && clock_wall_us() > folders->awaited_us + SILENT_WAIT_US) {
        folders->has_told_wait = true;
        display_say(folders->display,
                    "%s waits up to a minute for the new file %s, because a job on this computer "
                    "may still be writing it",
                    site->name, name);
    }
    return name != NULL;
}

static bool has_changed(const struct host_folders *folders, const struct site *site)
{
    const struct snapshot *snapshot = &folders->snapshot;
    struct stat status;
    INVENTORY_EACH(entry, &folders->copies.inventory)
        if (!inventory_is_current(&entry, entry.name, &status))
            return true;
    return site->is_late && stale_has_new_files(&folders->copies, snapshot->plan, snapshot->run_us);
}

static void list_folder(struct host_folders *folders, struct strbuf *inventory,
                        struct pair_table *stamps)
{
    struct snapshot snapshot = folders->snapshot;
    snapshot.stamps = stamps;
    snapshot.sent = &folders->copies.index;
    snapshot_make(&snapshot, inventory);
}

/* A run that has a whole inventory keeps it rather than go on without a copy. */
static void advance_hashing(struct host_folders *folders)
{
    if (!hashing_advance(&folders->hashing))
        return;
    hashing_end(&folders->hashing);
    if (folders->copies.inventory.length == 0 || !*strbuf_text(&folders->listed))
        renewal_take(&folders->copies, folders->listed);
    else
        strbuf_fini(&folders->listed);
    folders->listed = (struct strbuf){0};
    folders->is_fresh = true;
}

static void read_inventory(struct host_folders *folders)
{
    struct strbuf inventory = {0};
    folders->supplier.read(folders->supplier.files.context, &inventory);
    if (inventory.length > 0)
        renewal_take(&folders->copies, inventory);
    else
        strbuf_fini(&inventory);
    folders->is_outdated = false;
}

/* A host that joins during the run may log in with a key that was an ordinary file until then. */
static void look_for_new_keys(struct host_folders *folders)
{
    struct ssh_keys keys;
    struct stat status;
    ssh_keys_load(&keys);
    need_memory(!keys.failed);
    if (keys.digests.count != folders->key_count) {
        INVENTORY_EACH(entry, &folders->copies.inventory) {
            if (stat(entry.name, &status) < 0 || !ssh_keys_include(&keys, entry.name, &status))
                continue;
            folders->is_outdated = true;
            display_say(folders->display,
                        "%s is the key of a new host, but earlier hosts may have got it as an "
                        "ordinary file; consider replacing that key",
                        entry.name);
        }
    }
    folders->key_count = keys.digests.count;
    ssh_keys_fini(&keys);
}

/* Makes the inventory current for |site|. Returns false if that takes further turns. */
static bool provide_inventory(struct host_folders *folders, const struct site *site)
{
    const struct plan *plan = folders->snapshot.plan;
    const struct strbuf *old = &folders->copies.inventory;
    if (!folders->supplier.read && !folders->hashing.inventory && !*strbuf_text(old))
        look_for_new_keys(folders);
    const bool is_needed = folders->is_outdated || old->length == 0;
    if (folders->supplier.read) {
        if (is_needed)
            read_inventory(folders);
        return old->length > 0;
    }
    if (!folders->hashing.inventory &&
        (is_needed || (!*old->text && !folders->is_fresh && has_changed(folders, site)))) {
        folders->is_outdated = false;
        struct pair_table stamps = {0};
        result_log_create();
        list_folder(folders, &folders->listed, &stamps);
        hashing_begin(&folders->hashing, plan->folders.text, &folders->listed);
        hashing_take_listed(&folders->hashing, stamps);
        advance_hashing(folders);
    }
    return !folders->hashing.inventory && !folders->is_outdated;
}

/* The inventory of the run becomes bare, since renewal_send() judges all copies by one. */
static void shrink_inventory(struct host_folders *folders)
{
    struct strbuf inventory = {0};
    text_append(&inventory, &folders->copies.inventory);
    snapshot_shrink(&folders->snapshot, &inventory);
    if (!folders->has_jobs_in_copy)
        renewal_fini(&folders->copies);
    renewal_take(&folders->copies, inventory);
}

static void go_without_copy(const struct plan *plan, struct site *site)
{
    const char *reason = plan->is_of_older_release ? "an older release of PVM has started the run"
                                                   : "PVM_COPY is 0";
    if (plan->options->copies_folder) {
        site->is_refused = true;
        text_addf(&site->remark, "this directory cannot be sent, because %s", reason);
    } else {
        text_addf(&site->remark, "this directory is not sent, because %s; %s", reason,
                  plan_uses_scratch(plan, site)
                      ? "only a program of yours is sent, and what --basefile names"
                      : "jobs run in the host's own directory of this name");
    }
}

bool host_folders_decide(struct host_folders *folders, struct site *site)
{
    const struct plan *plan = folders->snapshot.plan;
    const struct strbuf *inventory = &folders->copies.inventory;
    run_outside_follow(plan, site, &folders->outside);
    strbuf_fini(&site->remark);
    if (site->shortage.length > 0) {
        text_append(&site->remark, &site->shortage);
        site->has_copy = false;
    }
    if (site->shortage.length > 0 || !plan_concerns_folder(plan, site))
        return true;
    if (plan->is_of_older_release || !plan_wants_copy(plan)) {
        go_without_copy(plan, site);
        return true;
    }
    if ((!folders->hashing.inventory && !folders->is_fresh && awaits_files(folders, site)) ||
        !provide_inventory(folders, site))
        return false;
    if (site->needs_bare_copy && snapshot_may_shrink(plan, inventory))
        shrink_inventory(folders);
    site->is_late = false;
    site->inventory = inventory;
    site->upload.source = folders->supplier.files;
    site->upload.may_refer = true;
    site->upload.may_be_declined = snapshot_may_shrink(plan, inventory);
    site->is_refused = *inventory->text != '\0';
    site->has_copy = !site->is_refused;
    if (site->is_refused)
        text_addf(&site->remark, "this directory cannot be sent, because %s", inventory->text);
    return true;
}

int host_folders_renew(struct host_folders *folders, struct site *site, const struct binding *job,
                       struct strbuf *problem)
{
    const struct plan *plan = folders->snapshot.plan;
    folders->has_jobs_here |= plan_sees_folder(plan, site);
    folders->has_jobs_away |= plan_uses_scratch(plan, site) || !plan_sees_folder(plan, site);
    run_outside_renew(plan, site, &folders->outside);
    run_outside_offer(plan, site, job);
    if (!site->has_copy || plan->root)
        return 0;
    folders->has_jobs_in_copy = true;
    return renewal_send(&folders->copies, plan, site, job, problem);
}

void host_folders_take_wish(struct host_folders *folders, struct site *site,
                            const struct record *wish, bool is_current)
{
    run_outside_answer(folders->snapshot.plan, site, wish, is_current, &folders->outside);
}

void host_folders_take_opened(struct host_folders *folders, const struct record *record)
{
    struct strbuf names = record_text(record);
    folders->copy_count += record->number;
    WORDS_EACH(name, &names)
        if (set_add(&folders->opened, path_key(name)))
            words_add(&folders->newly_opened, name);
    strbuf_fini(&names);
}

/* ---- the worker's answer ---- */

static void send_check(const struct host_folders *folders, struct site *site)
{
    const bool may_ask = !folders->snapshot.plan->root && site->recheck_count++ < RECHECKS_MAX;
    record_put(sender_tail(&site->sender), RECORD_CHECK, may_ask ? 1 : 0, NULL, 0);
}

static void announce_transfer(struct host_folders *folders, const struct site *site)
{
    const struct options *options = folders->snapshot.plan->options;
    char line[TRANSFER_LINE_BYTES];
    if (!folders->has_announced && !options->copies_folder && !options->is_quiet)
        display_say(folders->display, "%s",
                    transfer_announcement(site->name, site->upload.new_bytes, line));
    folders->has_announced = true;
}

bool host_folders_take(struct host_folders *folders, struct site *site, const struct record *record,
                       struct strbuf *problem)
{
    struct map *followed = folders->snapshot.plan->root ? NULL : &folders->followed;
    const size_t followed_count = folders->followed.count;
    const enum upload_event event = mirror_upload_take(&site->upload, record, &site->sender.batch,
                                                       followed, problem);
    if (event == UPLOAD_DONE)
        send_check(folders, site);
    if (event == UPLOAD_IS_LARGE)
        announce_transfer(folders, site);
    if (event == UPLOAD_DECLINED) {
        text_append(&site->shortage, problem);
        strbuf_fini(problem);
    }
    folders->is_outdated |= folders->followed.count > followed_count;
    return event == UPLOAD_WANTS_LINKS || event == UPLOAD_DECLINED;
}

/* ---- each turn ---- */

bool host_folders_upload(struct host_folders *folders, struct site *site, struct strbuf *error)
{
    mirror_upload_fill(&site->upload, &site->sender.batch, error);
    transfer_describe(&folders->progress, site->name, "has", site->upload.count);
    return mirror_upload_is_due(&site->upload) ||
           (folders->progress.length > 0 && !folders->timer.due_us);
}

static void tell_progress(struct host_folders *folders)
{
    struct strbuf *line = &folders->progress, *shown = folders->supplier.progress;
    hashing_describe(&folders->hashing, line);
    const bool is_due = transfer_timer_tick(&folders->timer, line);
    const bool has_ended = folders->has_long_transfer && line->length == 0;
    if (shown && (is_due || has_ended)) {
        text_cut(shown, 0);
        text_append(shown, line);
    } else if (is_due) {
        display_step(folders->display, line->text);
    }
    if (is_due || has_ended)
        folders->has_long_transfer = is_due;
    text_cut(line, 0);
}

uint64_t host_folders_review(struct host_folders *folders, bool expects_workers, bool is_awaited)
{
    const bool was_long = folders->has_long_transfer;
    folders->has_first_hosts |= !expects_workers;
    folders->is_fresh = false;
    if (!is_awaited)
        strbuf_fini(&folders->awaited);
    host_folders_tell(folders, expects_workers);
    tell_progress(folders);
    if (folders->hashing.inventory) {
        advance_hashing(folders);
        return 0;
    }
    if (folders->awaited.length > 0 || folders->has_long_transfer != was_long)
        return now_us() + LOOK_US;
    return folders->timer.due_us ? folders->timer.due_us : NEVER;
}

/* ---- warnings ---- */

void host_folders_note(struct host_folders *folders, struct site *site)
{
    if (site->remark.length == 0)
        return;
    display_warn(folders->display, site->name, site->remark.text);
    folders->has_new_warning = true;
}

void host_folders_tell(struct host_folders *folders, bool may_wait)
{
    if (!folders->has_new_warning || may_wait)
        return;
    folders->has_new_warning = false;
    display_release(folders->display);
}

static void advise_read_only(const struct host_folders *folders)
{
    struct strbuf advice = {0};
    read_only_advise(folders->snapshot.plan, &folders->copies.inventory, &folders->opened,
                     folders->copy_count, &advice);
    display_remark(folders->display, strbuf_text(&advice));
    strbuf_fini(&advice);
}

/* These files are complete only now. */
static void log_output(const struct options *options)
{
    struct stat status;
    for (int fd = STDOUT_FILENO; fd <= STDERR_FILENO; fd++)
        if (fstat(fd, &status) == 0 && S_ISREG(status.st_mode))
            result_log_add_inode(&status);
    if (options->log)
        result_log_add_name(options->log);
    if (options->results)
        result_log_add_name(options->results);
}

void host_folders_fini(struct host_folders *folders)
{
    const struct plan *plan = folders->snapshot.plan;
    host_folders_tell(folders, false);
    log_output(plan->options);
    if (folders->has_jobs_away && !plan->root)
        advise_read_only(folders);
    if (!plan->root)
        read_only_note_added(&plan->options->read_only,
                             folders->has_jobs_here ? folders->snapshot.run_us : NEVER,
                             &folders->snapshot.first_names);
    hashing_end(&folders->hashing);
    strbuf_fini(&folders->listed);
    strbuf_fini(&folders->progress);
    map_fini(&folders->followed);
    map_fini(&folders->outside.offered);
    map_fini(&folders->opened);
    strbuf_fini(&folders->awaited);
    strbuf_fini(&folders->newly_opened);
    strbuf_fini(&folders->snapshot.first_names);
    renewal_fini(&folders->copies);
}

static void show_copy(const struct strbuf *inventory, struct display *display)
{
    const char *left_out = inventory_left_out(inventory);
    size_t count = 0;
    uint64_t total_bytes = 0;
    INVENTORY_EACH(entry, inventory) {
        if (entry.kind == INVENTORY_FOLDER || entry.kind == INVENTORY_OUTSIDE)
            continue;
        count++;
        total_bytes += entry.size_bytes;
    }
    const char *gap = inventory_is_bare(inventory) ? " of only what the command names, because "
                                                   : "; the copy lacks ";
    display_say(display, "a host that lacks this directory gets a copy (%zu file%s, %s)%s%s", count,
                count == 1 ? "" : "s", size_text(total_bytes, (char[SIZE_TEXT_BYTES]){0}),
                *left_out ? gap : "", left_out);
    INVENTORY_EACH(entry, inventory)
        display_say(display, "  %s%s", entry.name, entry.kind == INVENTORY_FOLDER ? "/" : "");
}

void host_folders_show(const struct plan *plan, struct display *display)
{
    struct host_folders folders = {.snapshot = {.plan = plan, .run_us = NEVER}, .display = display};
    struct site site = {0};
    if (plan_concerns_folder(plan, &site))
        list_folder(&folders, &folders.copies.inventory, NULL);
    folders.is_fresh = true;
    host_folders_decide(&folders, &site);
    if (site.has_copy)
        show_copy(site.inventory, display);
    else if (site.remark.length > 0)
        display_say(display, "on a host that lacks this directory: %s", site.remark.text);
    strbuf_fini(&site.remark);
    host_folders_fini(&folders);
}
