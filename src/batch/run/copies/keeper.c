/* SPDX-License-Identifier: BSD-3-Clause */
/* The copy is one slot's tree of run/files/folder_copy.h, which is never put back. */
#include "run/copies/keeper.h"

#include "base/folder_service.h"
#include "base/report.h"
#include "libpvm/private.h"
#include "os/ignore.h"
#include "os/kept_file.h"
#include "run/copies/invitation.h"
#include "run/protocol/machine.h"
#include "run/util/folder.h"
#include "run/worker/way_out.h"

#include <pvm3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct keeper {
    struct workplace place;
    struct sender sender;
    struct slot_tree *tree; /* NULL until the copy is whole */
    struct strbuf placed;   /* the inventory that the tree has got last */
    struct strbuf failure;  /* of the files that are on their way back */
    uint64_t looked_us;     /* when the host's own folder was searched last */
    bool is_returning;
    bool has_unsafe; /* changes that the user's computer has not stored */
    bool is_over;
};

void keeper_read_invitation(struct strbuf *words, struct strbuf *names)
{
    const char *value = getenv(FOLDER_VARIABLE);
    for (size_t length; value && *value; value += length + (value[length] != '\0')) {
        length = strcspn(value, FOLDER_SEPARATOR);
        text_addf(words_count(words) < INVITATION_NAMES ? words : names, "%.*s%c", (int)length,
                  value, 0);
    }
    if (names->length == 0)
        exit(EXIT_TROUBLE);
}

/* ---- the folder comes ---- */

/* The first answer also goes to the tasks that wait for the copy. */
static void complete_copy(struct keeper *keeper)
{
    struct workplace *place = &keeper->place;
    struct strbuf answer = {0};
    const bool is_first = !keeper->tree;
    if (place->copy.scratch)
        workplace_check_copy(place, &keeper->sender.batch);
    if (place->problem.length == 0 && is_first)
        keeper->tree = folder_copy_furnish(&place->copy, 1, 1);
    else if (place->problem.length == 0)
        folder_copy_update(&place->copy, &keeper->tree->baseline, &keeper->placed);
    text_cut(&keeper->placed, 0);
    text_append(&keeper->placed, &place->copy.inventory);
    text_append(&answer, &place->problem);
    if (answer.length == 0) {
        keeper->tree->baseline.changes = NULL; /* a file may stay open and mapped */
        text_addf(&answer, "%s%s", keeper->tree->baseline.top.text, place->scratch.folder);
    }
    record_put(&keeper->sender.batch, place->problem.length > 0 ? RECORD_UNFIT : RECORD_READY, 0,
               answer.text, answer.length);
    if (is_first) {
        dprintf(STDOUT_FILENO, "%s%s", place->problem.length > 0 ? " " : "", answer.text);
        dup2(STDERR_FILENO, STDOUT_FILENO);
    }
    strbuf_fini(&answer);
}

/* ---- changes go back ---- */

/* A task has left the copy by an absolute path. */
static void search_own_folder(struct keeper *keeper)
{
    char path[PATH_BYTES];
    struct strbuf report = {0};
    struct report_line file;
    if (folder_find(&keeper->place.folders, path))
        kept_file_report(path, (now_us() - keeper->looked_us) * NS_PER_US, &report);
    keeper->looked_us = now_us();
    if (report_next(&(const char *){strbuf_text(&report)}, &file))
        text_fail(&keeper->failure,
                  "%s/%.*s was written outside the copy, and stays there; use relative paths", path,
                  (int)file.length, file.value);
    strbuf_fini(&report);
}

static void return_changes(struct keeper *keeper)
{
    struct workplace *place = &keeper->place;
    struct baseline *baseline = &keeper->tree->baseline;
    struct collection collection = {&place->setup, .scratch = &place->scratch, keeper->tree};
    sender_init(&collection.sender);
    collection_gather(&collection, &keeper->failure);
    WORDS_EACH(name, &baseline->staying)
        if (!strstr(name, "/" IGNORE_PYTHON_CACHE))
            record_put_note(&keeper->sender.batch, "the venv %.200s does not come back", name);
    baseline_accept(baseline);
    sender_take_over(&keeper->sender, &collection.sender);
    collection_fini(&collection);
    keeper->is_returning = keeper->has_unsafe = true;
}

/* The cleaner may have struck until the last file was read. */
static void end_return(struct keeper *keeper)
{
    struct scratch *scratch = &keeper->place.scratch;
    search_own_folder(keeper);
    if (scratch_is_damaged(scratch)) {
        text_cut(&keeper->failure, 0);
        text_addf(&keeper->failure,
                  "a cleaner has removed files of the copy from %s, so results may be wrong or "
                  "missing; set TMPDIR in ~/.pvmprofile there, and start again",
                  scratch->parent);
    }
    record_put(&keeper->sender.batch, RECORD_RESULT, scratch->is_damaged, keeper->failure.text,
               keeper->failure.length);
    strbuf_fini(&keeper->failure);
    keeper->is_returning = false;
}

/* ---- the loop ---- */

static void take_record(struct keeper *keeper, const struct record *record)
{
    struct workplace *place = &keeper->place;
    struct strbuf *batch = &keeper->sender.batch;
    switch (record->type) {
    case RECORD_FATAL:
        place->problem = record_text(record);
        break;
    case RECORD_JOB:
        place->setup.template.words = record_text(record);
        break;
    case RECORD_FOLDER:
        workplace_take_inventory(place, record, batch);
        break;
    case RECORD_FILE_DATA:
        record_put(batch, RECORD_ACK, rd_left(&record->body), NULL, 0);
        scratch_take(&place->scratch, record);
        break;
    case RECORD_FILE_BEGIN:
    case RECORD_FILE_END:
        scratch_take(&place->scratch, record);
        break;
    case RECORD_CHECK:
        way_out_check_values(place, &place->setup.template.words, batch);
        complete_copy(keeper);
        break;
    case RECORD_RECALL:
        return_changes(keeper);
        break;
    case RECORD_ACK:
        keeper->sender.unacknowledged_bytes -= record->number;
        break;
    case RECORD_SAFE:
        keeper->has_unsafe = false;
        break;
    default:
        keeper->is_over = true;
        break;
    }
}

static void serve(struct keeper *keeper, int service)
{
    struct sender *sender = &keeper->sender;
    struct strbuf inbox = {0};
    struct record record;
    char own[PATH_BYTES];
    int tag;
    record_put(&sender->batch, RECORD_HELLO, 0, NULL, 0);
    if (folder_find(&keeper->place.folders, own))
        record_put_note(
            &sender->batch,
            "an absolute path leads to that host's own folder %.200s, and not to the copy", own);
    while (!keeper->is_over) {
        for (struct strbuf failure = {0};; strbuf_fini(&failure)) {
            sender_fill(sender, &failure);
            if (failure.length == 0)
                break;
            text_fail(&keeper->failure, "%s", failure.text);
        }
        if (keeper->is_returning && list_is_empty(&sender->files))
            end_return(keeper);
        if (sender->batch.length > 0)
            batch_send(service, sender->batch.text, sender->batch.length);
        text_cut(&sender->batch, 0);
        if (pvm_bufinfo(pvm_recv(-1, -1), NULL, &tag, NULL) < 0 || tag != TAG_BATCH)
            break;
        batch_unpack(&inbox);
        for (struct rd batch = text_reader(&inbox); record_next(&batch, &record);)
            take_record(keeper, &record);
    }
    strbuf_fini(&inbox);
}

static bool has_changes(struct keeper *keeper)
{
    struct baseline *baseline = &keeper->tree->baseline;
    baseline_compare(baseline, &keeper->failure);
    return keeper->has_unsafe || baseline->written.length + keeper->failure.length > 0;
}

int keeper_main(const char *notice)
{
    static struct keeper keeper;
    static char path[PATH_BYTES];
    static struct strbuf words;
    struct workplace *place = &keeper.place;
    keeper_read_invitation(&words, &place->folders);
    int service = (int)strtol(words_at(&words, INVITATION_SERVICE), NULL, 10);
    place->setup.uses_scratch = place->setup.returns_new_files = true;
    place->scratch = (struct scratch){path, place->folders.text, .problem = &place->problem, -1};
    scratch_choose_parent(&place->scratch, 0);
    scratch_furnish(&place->scratch, 0, place->here);
    keeper.looked_us = now_us();
    sender_init(&keeper.sender);
    pvmsettaskname(WORKER_PROGRAM);
    if (pvm_notify(PvmTaskExit, TAG_TASK_EXIT, 1, &service) == 0) {
        machine_decline();
        serve(&keeper, service);
    }
    unlink(notice);
    scratch_close(&place->scratch);
    if (*path && !(keeper.tree && has_changes(&keeper)))
        scratch_remove(path);
    return pvm_exit() < 0;
}
