/* SPDX-License-Identifier: BSD-3-Clause */
/* Tasks enter only while the agent is not busy, so none sees a folder that is half made. */
#include "run/copies/host_copy.h"

#include "base/mem.h"
#include "os/clock.h"
#include "run/copies/verdicts.h"
#include "run/files/named_files.h"
#include "run/protocol/machine.h"
#include "run/util/tree.h"
#include "system/folder_mark.h"

#include <pvm3.h>
#include <stdlib.h>
#include <unistd.h>

enum { LISTINGS_MAX = 3 }; /* a file that still changes then is a log, or the like */

bool host_copy_is_open(const struct host_copy *copy)
{
    return copy->place.length > 0 && !copy->is_closing;
}

/* The service keeps the record of its own directory, so the agent beside it reports only on the
 * copy that it holds for its nodes. */
uint32_t host_copy_place(const struct host_copy *copy)
{
    if (copy->outer)
        return copy->outer->number;
    if (copy->place.length > 0 && copy->host_tid == pvm_tidtohost(copy->hub->tid))
        return copy->number;
    return copy->shared.length > 0 && !copy->is_waived ? 0 : copy->number;
}

void host_copy_discard(struct host_copy *copy)
{
    copy_put(&copy->sender.batch, COPY_QUIT, 1, "");
    mirror_upload_end(&copy->upload);
    strbuf_fini(&copy->failure);
    copy->is_discarded = copy->is_closing = copy->is_home = true;
    copy->is_busy = false;
    copy->awaited_reports = 0;
}

void host_copy_order(struct host_copy *copy, int type)
{
    copy_put(&copy->sender.batch, type, 0, "");
    copy->is_busy = true;
}

/* ---- files from outside go out ---- */

static struct outside_source outside_source_of(const struct hub *hub)
{
    const char *home = getenv("HOME");
    return (struct outside_source){
        .folders = &hub->address.names, .home = home ? home : "", .per_host = &hub->per_host};
}

/* Programs travel by themselves. On another computer than the user's, a file may be that host's. */
static void list_named(const struct hub *hub, struct strbuf *paths)
{
    if (hub->site.plan.is_away || hub->address.is_copy)
        return;
    WORDS_EACH(word, &hub->greeting)
        if (word != hub->greeting.text && (S_ISDIR(file_mode(word)) || access(word, X_OK) < 0))
            named_files_split(word, NAMED_INPUTS, paths);
}

/* Tasks on a host that shares the directory start unasked, unless they are watched or their copies
 * are ordered. */
void host_copy_offer_outside(struct host_copy *copy, enum outside_occasion occasion)
{
    const struct hub *hub = copy->hub;
    if (copy->is_waived || copy->outer)
        return;
    struct strbuf named = {};
    struct outside_source source = outside_source_of(hub);
    source.omits_home = !hub->site.plan.is_away && machine_host_shares_home(copy->host_tid);
    if (copy->shared.length == 0 || !hub->address.is_named_only ||
        hub->address.watching == FOLDER_WATCHES_ALL)
        list_named(hub, &named);
    const struct outside_request request = {&named, &hub->read_only.names, occasion};
    outside_files_offer(&source, request, 0, &copy->offers, &copy->sender);
    copy->is_busy = copy->offers.length > 0;
    if (!copy->is_busy && copy->shared.length > 0 && occasion == OUTSIDE_FIRST) {
        copy_put(sender_tail(&copy->sender), COPY_SUPPLIED, 0, "");
        copy->is_busy = true;
    }
    strbuf_fini(&named);
}

/* The wish comes before the agent's answers about the copy, so RECORD_CHECK follows these files. */
static void take_wish(struct host_copy *copy, const struct record *wish)
{
    const struct outside_source source = outside_source_of(copy->hub);
    outside_files_answer(&source, wish, true, &copy->offers, &copy->sender);
    if (copy->shared.length > 0)
        copy_put(sender_tail(&copy->sender), COPY_SUPPLIED, 0, "");
}

/* ---- the folder goes out ---- */

void host_copy_send_folder(struct host_copy *copy)
{
    struct offer *offer = &copy->hub->origin.offer;
    const uint64_t began_us = clock_wall_us();
    if (!(copy->is_bare ? offer->is_bare_fresh : offer->is_fresh))
        copy->hub->listed_us = began_us;
    const char *refusal = copy->is_bare ? NULL : offer_list(offer);
    copy->is_bare |= refusal && copy->hub->address.is_named_only && copy->place.length == 0;
    if (copy->is_bare)
        refusal = offer_list_bare(offer, copy->is_mount ? &copy->hub->per_host : nullptr);
    copy->listed_us = copy->hub->listed_us;
    copy->is_busy = !refusal;
    if (refusal) {
        text_fail(&copy->failure, "this directory cannot be sent, because %s", refusal);
        if (!copy->is_bare && !inventory_lacks_patterns(&offer->inventory))
            hub_answer(copy->hub, FOLDER_REFUSED, NULL, refusal);
        return;
    }
    copy->listing_count++;
    mirror_upload_begin(&copy->upload, copy->is_bare ? &offer->bare : &offer->inventory,
                        &copy->sender.batch);
}

static void take_mirror(struct host_copy *copy, const struct record *record)
{
    struct offer *offer = &copy->hub->origin.offer;
    const enum upload_event event = mirror_upload_take(&copy->upload, record, &copy->sender.batch,
                                                       &offer->followed, &copy->failure);
    if (event == UPLOAD_DONE) {
        copy_put(sender_tail(&copy->sender), RECORD_CHECK,
                 copy->listing_count < LISTINGS_MAX ? 1 : 0, "");
    } else if (event == UPLOAD_REFUSED) {
        copy->is_busy = false;
    } else if (event == UPLOAD_WANTS_LINKS) {
        offer_expire(offer);
        host_copy_send_folder(copy);
    }
}

void host_copy_abandon(struct host_copy *copy)
{
    if (!copy->upload.offer || copy->place.length > 0)
        return;
    mirror_upload_end(&copy->upload);
    text_fail(&copy->failure, "the program has ended before the directory was there");
    copy->is_busy = false;
}

/* ---- files come back ---- */

void host_copy_ask_report(struct host_copy *copy, bool has_ended)
{
    if (!copy->hub->judge || copy->is_closing || copy->is_waived ||
        copy->place.length + copy->shared.length == 0)
        return;
    copy_put(&copy->sender.batch, COPY_REPORT, clock_wall_us(), has_ended ? "1" : "");
    copy->awaited_reports++;
}

void host_copy_ask_cause(struct host_copy *copy)
{
    if (!copy->hub->judge || copy->is_closing || copy->is_discarded ||
        copy->place.length + copy->shared.length == 0)
        return;
    copy_put(&copy->sender.batch, COPY_EXPLAIN, 0, "");
    copy->awaited_reports++;
}

static void take_cause(struct host_copy *copy, const struct record *record)
{
    if (copy->awaited_reports > 0)
        copy->awaited_reports--;
    verdicts_take_cause(copy->hub, copy->host, record->body);
}

static void take_report(struct host_copy *copy, const struct record *record)
{
    if (copy->awaited_reports > 0)
        copy->awaited_reports--;
    const struct reporter reporter = {.host = copy->host,
                                      .place = host_copy_place(copy),
                                      .report = &copy->report,
                                      .unfit = &copy->unfit};
    verdicts_take_report(copy->hub, &reporter, record->body, record->number);
}

/* A copy that is recalled only at its end returns whole files, as a job does. */
void host_copy_recall(struct host_copy *copy, unsigned flags)
{
    copy->recall_flags = flags | (copy->recall_flags & RECALL_ENDS);
    if (copy->hub->origin.has_checkpoints)
        copy->recall_flags |= RECALL_ENDS;
    copy->is_closing |= (flags & RECALL_LAST) != 0;
    copy->is_home = false;
    copy->is_busy = true;
    if (copy->hub->judge && !(flags & RECALL_AGAIN))
        copy->awaited_reports++;
    copy_put(&copy->sender.batch, COPY_RECALL, copy->recall_flags, "");
}

void host_copy_close(struct host_copy *copy)
{
    if (host_copy_is_open(copy)) {
        host_copy_recall(copy, RECALL_LAST);
        return;
    }
    host_copy_ask_report(copy, true);
    host_copy_order(copy, COPY_QUIT);
    copy->is_closing = true;
}

static void store_arrivals(struct host_copy *copy)
{
    arrivals_store(&copy->arrivals, copy->is_damaged, &copy->failure);
    WORDS_EACH(name, &copy->arrivals.names) {
        offer_note_result(&copy->hub->origin.offer, name);
        hub_answer(copy->hub, FOLDER_BACK, copy->host, name);
    }
    strbuf_fini(&copy->arrivals.names);
    WORDS_EACH(message, &copy->arrivals.conflicts)
        hub_answer(copy->hub, FOLDER_VERDICT, NULL, message);
    strbuf_fini(&copy->arrivals.conflicts);
}

static void end_recall(struct host_copy *copy)
{
    struct strbuf *batch = &copy->sender.batch;
    struct map *again = &copy->arrivals.again;
    if (again->count > 0 && !copy->has_ended) {
        for (size_t i = 0; i < again->count; i++)
            copy_put(batch, COPY_WHOLE, again->entries[i].key, "");
        map_fini(again);
        host_copy_recall(copy, copy->recall_flags & RECALL_CHECKPOINT ? RECALL_AGAIN
                                                                      : copy->recall_flags);
        return;
    }
    if (again->count > 0)
        text_fail(&copy->failure, "it was lost before all its files had come back");
    if (copy->failure.length == 0)
        copy_put(batch, COPY_STORED, 0, "");
    copy->is_busy = false;
    if (copy->is_closing && !copy->has_ended)
        host_copy_order(copy, COPY_QUIT);
}

void host_copy_store_pending(struct host_copy *copy)
{
    copy->pending = PENDING_NONE;
    store_arrivals(copy);
    end_recall(copy);
}

/* A node's own copy comes back as soon as its tasks end. Only the launcher's next request tells
 * whether they were killed, so until then that copy must not overwrite the checkpoint's files. */
static void take_recalled(struct host_copy *copy, bool is_damaged, const char *failure)
{
    const bool is_last = (copy->recall_flags & RECALL_LAST) != 0;
    text_fail(&copy->failure, "%s", failure);
    copy->is_damaged = is_damaged;
    copy->is_busy = false;
    copy->is_home = is_last;
    copy->has_changed &= !copy->hub->address.is_named_only;
    if (copy->recall_flags & RECALL_CHECKPOINT ||
        (is_last && copy->hub->origin.has_checkpoints && copy->arrivals.overwrites))
        copy->pending = PENDING_HERE;
    else
        host_copy_store_pending(copy);
}

/* ---- messages ---- */

static void take_text(struct host_copy *copy, const struct record *record,
                      const struct strbuf *body)
{
    const char *text = strbuf_text(body);
    switch ((int)record->type) {
    case COPY_WAIVED:
    case COPY_PLACE:
        text_append(&copy->shared, body);
        copy->is_waived = (int)record->type == COPY_WAIVED;
        copy->is_bare = copy->is_mount || (copy->hub->address.is_named_only && record->number == 0);
        copy->is_busy = false;
        host_copy_offer_outside(copy, OUTSIDE_FIRST);
        if (!*text)
            host_copy_send_folder(copy);
        break;
    case COPY_SUPPLIED:
        copy->is_busy = false;
        break;
    case COPY_READY:
        if ((copy->hub->watches_copies || copy->hub->address.is_named_only) &&
            copy->place.length == 0 && !copy->is_served) /* a rerun needs nothing of that */
            copy_put(&copy->sender.batch, COPY_WATCH, 0, "");
        copy->has_same_path = record->number % 2 != 0;
        copy->anchor = (pid_t)(record->number / 2);
        text_fail(&copy->place, "%s", text);
        copy->listing_count = 0;
        copy->is_busy = false;
        break;
    case RECORD_UNFIT:
        mirror_upload_end(&copy->upload);
        text_fail(&copy->failure, "%s", text);
        copy->is_busy = false;
        break;
    case COPY_RECALLED:
        take_recalled(copy, record->number != 0, text);
        break;
    case COPY_HELD:
        copy->pending = PENDING_ON_HOST;
        copy->is_busy = false;
        break;
    case COPY_NAME:
        hub_answer(copy->hub, (enum folder_answer)record->number, copy->host, text);
        break;
    case COPY_FAULT:
        verdicts_take_fault(copy->hub, copy->host, text, &copy->unfit);
        break;
    case COPY_LOST:
        verdicts_take_loss(copy->hub, copy->host, text);
        break;
    case RECORD_NOTE:
        display_warn(&copy->hub->origin.display, copy->host, text);
        break;
    default:
        break;
    }
}

static void note_change(struct host_copy *copy)
{
    copy->has_changed = true;
    if (copy->hub->has_told_change || !copy->hub->watches_copies)
        return;
    struct strbuf text = {0};
    text_addf(&text,
              "ranks write files in a copy of the directory there, so --restart does not cover "
              "the loss of that host. %s a shared disk, or %s",
              copy->is_mount ? "Use" : "Pass --share-folder, use",
              copy->hub->is_detached ? "leave out --detach and write files only on your computer"
                                     : "write files only on this computer");
    display_warn(&copy->hub->origin.display, copy->host, text.text);
    strbuf_fini(&text);
}

void host_copy_take(struct host_copy *copy, const struct record *record)
{
    struct strbuf body = {0};
    if (copy->is_discarded)
        return;
    switch ((int)record->type) {
    case RECORD_FILE_DATA:
        copy_put(&copy->sender.batch, RECORD_ACK, rd_left(&record->body), "");
        arrivals_take(&copy->arrivals, record, &copy->failure);
        break;
    case RECORD_FILE_BEGIN:
    case RECORD_FILE_END:
        arrivals_take(&copy->arrivals, record, &copy->failure);
        break;
    case RECORD_ACK:
        copy->sender.unacknowledged_bytes -= record->number;
        break;
    case RECORD_MIRROR:
        take_mirror(copy, record);
        break;
    case RECORD_OUTSIDE:
        take_wish(copy, record);
        break;
    case COPY_AGAIN:
        offer_expire(&copy->hub->origin.offer);
        host_copy_send_folder(copy);
        break;
    case COPY_REPORT:
        take_report(copy, record);
        break;
    case COPY_EXPLAIN:
        take_cause(copy, record);
        break;
    case COPY_ENDED:
        copy->ended_count = record->number;
        break;
    case COPY_CHANGED:
        note_change(copy);
        break;
    case COPY_UNCHANGED:
        if (record->number == copy->user_count && !copy->is_served)
            copy->is_entered = copy->has_unwatched = false;
        break;
    case COPY_IDLE:
        if (copy->computer && record->number == copy->user_count && !copy->is_busy &&
            !copy->is_closing && copy->pending == PENDING_NONE)
            host_copy_close(copy);
        break;
    default:
        text_add_rest(&body, record->body);
        take_text(copy, record, &body);
        strbuf_fini(&body);
        break;
    }
}

void host_copy_take_end(struct host_copy *copy)
{
    mirror_upload_end(&copy->upload);
    copy->has_ended = copy->is_closing = true;
    copy->awaited_reports = 0;
    copy->is_busy = false;
}

static bool needs_no_copy(const struct host_copy *copy, const struct copy_wish *wish)
{
    return copy->shared.length > 0 && (copy->is_waived || copy->outer || wish->sees_source);
}

static void answer_sharer(struct host_copy *copy, const struct copy_waiter *waiter)
{
    const bool stays = copy->is_waived && copy->hub->address.is_named_only;
    if (copy->computer) {
        copy->user_count++;
        copy_put(&copy->sender.batch, COPY_USER, waiter->wish.pid, "");
    }
    copy_wish_answer(waiter->tid, stays ? COPY_WAIVED : COPY_PLACE,
                     copy->outer && copy->outer->has_same_path ? 1 : 0, copy->shared.text);
}

static void answer_waiter(struct host_copy *copy, const struct copy_waiter *waiter)
{
    if (!host_copy_is_open(copy) || copy->failure.length > 0) {
        copy->has_refused |= copy->failure.length > 0 && !waiter->wish.is_watched;
        copy_wish_answer(waiter->tid, RECORD_UNFIT, 0,
                         copy->failure.length > 0
                             ? copy->failure.text
                             : "the process that holds its copy has ended; see `pvm log`");
        return;
    }
    copy->is_entered = copy->hub->has_used_copy = true;
    copy->has_unwatched |= !waiter->wish.is_watched;
    if (copy->computer || !waiter->wish.is_watched) {
        copy->user_count++;
        if (copy->computer || !waiter->wish.is_on_node) /* else the agent cannot see its end */
            copy_put(&copy->sender.batch, COPY_USER, waiter->wish.pid, "");
    }
    copy_wish_answer(waiter->tid, COPY_PLACE,
                     2 * (uint64_t)copy->anchor + (copy->has_same_path ? 1 : 0), copy->place.text);
}

/* A host that shares the folder needs a copy after all, if its nodes do not. */
static void serve_waiters(struct host_copy *copy)
{
    MAP_EACH_BACKWARDS(struct copy_waiter, waiter, &copy->waiters) {
        if (!needs_no_copy(copy, &waiter->wish))
            continue;
        answer_sharer(copy, waiter);
        mem_free(map_remove(&copy->waiters, (uint32_t)waiter->tid));
    }
    if (copy->waiters.count > 0 && copy->place.length + copy->failure.length == 0 &&
        !copy->is_closing)
        host_copy_send_folder(copy);
    if (copy->is_busy)
        return;
    MAP_EACH(const struct copy_waiter, waiter, &copy->waiters)
        answer_waiter(copy, waiter);
    map_free_values(&copy->waiters);
}

void host_copy_advance(struct host_copy *copy)
{
    struct sender *sender = &copy->sender;
    struct strbuf error = {0};
    if (!copy->has_ended)
        sender_fill(sender, &error);
    mirror_upload_fill(&copy->upload, &sender->batch, &error);
    if (error.length > 0) {
        struct sender dropped;
        sender_init(&dropped);
        sender_take_over(&dropped, sender);
        sender_fini(&dropped);
        text_fail(&copy->failure, "%s", error.text);
        copy->is_busy = false;
    }
    strbuf_fini(&error);
    if (copy->waiters.count > 0 && !copy->is_busy)
        serve_waiters(copy);
    if (sender->batch.length > 0 && !copy->has_ended)
        batch_send(copy->tid, sender->batch.text, sender->batch.length);
    text_cut(&sender->batch, 0);
}
