/* SPDX-License-Identifier: BSD-3-Clause */
/* Standing by, taking over, and leading. */
#include "run/detached/steward.h"

#include "run/protocol/machine.h"
#include "run/controller/controller.h"
#include "run/journal/custody.h"
#include "run/journal/registry.h"
#include "run/protocol/seat.h"
#include "run/journal/spec.h"
#include "run/util/tree.h"

#include <poll.h>
#include <pvm3.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

enum { LOCK_TRIES = 100, LOCK_PAUSE_MS = 50, SAVE_US = 10 * US_PER_S };

/* ---- the standby ---- */

/* Each change of the card comes with a new term or before the first request that finds no bytes. */
static void save_card(struct custody *custody)
{
    struct card latest;
    if (registry_get(custody->card.name, custody->card.id, &latest)) {
        card_fini(&custody->card);
        custody->card = latest;
    }
    card_update(&custody->card, &custody->store.catalog);
    registry_save(&custody->card);
}

static int take_answer(struct store *store, struct strbuf *error)
{
    struct strbuf batch = {0};
    struct record answer = {0};
    batch_unpack(&batch);
    struct rd rest = rd_init(batch.text, batch.length);
    record_next(&rest, &answer);
    if (request_is(&answer, ANSWER_CUT)) {
        if (store_cut(store, answer.number) < 0)
            fail_to_write(error, store->path);
    } else if (!request_is(&answer, ANSWER_PIECE) || !rd_u64(&answer.body) ||
               !store_copy(store, answer.body)) {
        text_fail(error, "the controller cannot read its journal; check its disk");
    } else if (store_flush(store) < 0) {
        fail_to_write(error, store->path);
    }
    strbuf_fini(&batch);
    return error->length > 0 ? -1 : 0;
}

/* Copies the journal until the controller ends. 0, or -1 with |error|. */
static int stand_by(struct custody *custody, int controller, struct strbuf *error)
{
    struct store *store = &custody->store;
    struct strbuf request = {0};
    uint64_t save_us = 0;
    int tag = TAG_BATCH, message;
    pvm_notify(PvmTaskExit, TAG_TASK_EXIT, 1, &controller);
    while (tag == TAG_BATCH && error->length == 0) {
        text_cut(&request, 0);
        reading_put(&request, store->length,
                    &(struct reading){.term = catalog_last_term(&store->catalog)});
        batch_send(controller, request.text, request.length);
        if (now_us() >= save_us) {
            save_card(custody);
            save_us = now_us() + SAVE_US;
        }
        message = pvm_trecv(-1, -1, &(struct timeval){.tv_sec = 1});
        if (message == 0) {
            store_flush(store);
            save_card(custody);
            message = pvm_recv(-1, -1);
        }
        if (message < 0 || pvm_bufinfo(message, NULL, &tag, NULL) < 0)
            tag = 0;
        else if (tag == TAG_BATCH)
            take_answer(store, error);
    }
    strbuf_fini(&request);
    return error->length > 0 ? -1 : 0;
}

static void complain(const struct custody *custody, int controller, const char *reason)
{
    struct strbuf text = {0}, request = {0};
    struct wr note = {0};
    text_addf(&text, "%s cannot be the standby: %s", custody->host, reason);
    journal_put(&note, JOURNAL_NOTE, 0, text.text, text.length);
    request_put(&request, REQUEST_APPEND, 0, note.bytes, note.length);
    batch_send(controller, request.text, request.length);
    wr_fini(&note);
    strbuf_fini(&text);
    strbuf_fini(&request);
}

/* ---- the controller ---- */

static void note(void *custody, const char *text)
{
    custody_put(custody, JOURNAL_NOTE, 0, text);
}

/* Returns when the run is over. */
static void run_jobs(struct custody *custody, struct spec *spec)
{
    struct strbuf error = {0};
    struct display display;
    struct feed feed = {.custody = custody};
    struct output output = {.options = &spec->options,
                            .display = &display,
                            .error = &error,
                            .custody = custody,
                            .resume.options = &spec->options};
    display_init(&display, &spec->options);
    display.say = note;
    display.context = custody;
    catalog_untake_all(&custody->store.catalog);
    controller_run(&spec->plan, &feed, &output);
    if (error.length > 0)
        custody_put(custody, JOURNAL_STOP, 0, error.text);
    strbuf_fini(&error);
}

static void prepare(struct custody *custody, struct spec *spec, struct strbuf *error)
{
    struct options *options = &spec->options;
    char folder[PATH_BYTES];
    options->card = &custody->card;
    options->name = custody->card.name;
    options->is_quiet = true;
    options->is_json = options->tells_starts = options->keep_order = false;
    spec_read_hosts(&custody->card.hosts, true, options);
    spec->plan.root = custody->root;
    spec->plan.run = custody->card.id;
    str_format(folder, sizeof(folder), "%s%s", custody->root, spec->plan.folders.text);
    if (tree_make(folder) < 0 || chdir(folder) < 0)
        fail_to_write(error, folder);
}

static void lead(struct custody *custody, struct spec *spec)
{
    struct strbuf error = {0};
    custody->makes_files = spec_makes_files(&spec->options);
    custody_begin(custody);
    prepare(custody, spec, &error);
    while (!custody_is_done(custody)) {
        if (error.length > 0)
            custody_put(custody, JOURNAL_STOP, 0, error.text);
        if (!catalog_is_over(&custody->store.catalog))
            run_jobs(custody, spec);
        custody->has_workers = custody->is_uploading = false;
        custody_dismiss_workers(custody);
        for (custody_act(custody);
             catalog_is_over(&custody->store.catalog) && !custody_is_done(custody);
             custody_act(custody))
            poll(&(struct pollfd){custody_descriptor(), POLLIN, 0}, 1, ms_until(custody->due_us));
    }
    custody_end(custody);
    strbuf_fini(&error);
}

/* ---- the succession ---- */

static bool reload_card(struct custody *custody)
{
    struct card latest;
    if (!registry_get(custody->card.name, custody->card.id, &latest))
        return false;
    card_fini(&custody->card);
    custody->card = latest;
    return true;
}

/* The card may change until the seat is ours. */
static void succeed(struct custody *custody, struct strbuf *error)
{
    char seat[ENTRY_BYTES];
    struct spec spec = {0};
    if (!reload_card(custody))
        return;
    registry_seat(&custody->card, seat);
    if (!card_is_holder(&custody->card, custody->host)) {
        if (seat_holder(seat) == 0)
            registry_revive(&custody->card);
    } else if (spec_read(&custody->store.catalog.spec, &spec, error) == 0 &&
               seat_claim(seat, pvm_initsend(PvmDataDefault)) == 1 && reload_card(custody) &&
               card_is_holder(&custody->card, custody->host)) {
        lead(custody, &spec);
    }
    spec_fini(&spec);
}

/* A candidate that finds the journal in use leaves the seat to that process. A standby waits for a
 * candidate that has lost. */
static bool open_journal(struct custody *custody, bool is_standby, const char *source,
                         struct strbuf *error)
{
    char path[PATH_BYTES], old[PATH_BYTES];
    registry_path(&custody->card, custody->host, JOURNAL_ENDING, path);
    if (registry_make_folder(&custody->card) < 0 ||
        (*source && rename(registry_path(&custody->card, source, JOURNAL_ENDING, old), path) < 0)) {
        fail_to_write(error, path);
        return false;
    }
    for (int tries = is_standby ? LOCK_TRIES : 1; tries > 0; tries--) {
        const enum store_opening opening = store_open(&custody->store, path,
                                                      is_standby ? STORE_MAKE : STORE_WRITE, error);
        if (opening != STORE_BUSY)
            return opening == STORE_OPEN;
        store_close(&custody->store);
        poll(NULL, 0, LOCK_PAUSE_MS);
    }
    return false;
}

int steward_main(const char *name, uint64_t id, bool is_standby, const char *source)
{
    static struct custody custody;
    struct strbuf error = {0};
    const int parent = pvm_parent();
    if (!registry_own_host(custody.host) || !registry_get(name, id, &custody.card))
        return 0;
    custody.begins_paused = *source && custody.card.is_paused;
    if (open_journal(&custody, is_standby, source, &error) &&
        (!is_standby || stand_by(&custody, parent, &error) == 0)) {
        if (is_standby)
            save_card(&custody);
        succeed(&custody, &error);
    } else if (is_standby && error.length > 0) {
        complain(&custody, parent, error.text);
    }
    const int status = error.length > 0 ? EXIT_TROUBLE : 0;
    if (status)
        fprintf(stderr, "pvm run: %s: %s\n", name, error.text);
    store_close(&custody.store);
    card_fini(&custody.card);
    strbuf_fini(&error);
    pvm_exit();
    return status;
}
