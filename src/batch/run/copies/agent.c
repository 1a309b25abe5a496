/* SPDX-License-Identifier: BSD-3-Clause */
/* The copy is one slot's tree of run/files/folder_copy.h, which is never put back. */
#include "run/copies/agent.h"

#include "base/folder_service.h"
#include "base/report.h"
#include "libpvm/private.h"
#include "os/ignore.h"
#include "os/kept_file.h"
#include "run/copies/variable.h"
#include "run/protocol/machine.h"
#include "run/util/folder.h"
#include "run/worker/way_out.h"

#include <pvm3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct agent {
    struct workplace place;
    struct sender sender;
    struct slot_tree *tree; /* NULL until the copy is whole */
    struct strbuf gone;     /* word list: the names that the next folder removes */
    struct map spared;      /* path_key() of those that it leaves alone */
    struct strbuf failure;  /* of the files that are on their way back */
    uint64_t looked_us;     /* when the host's own folder was searched last */
    bool is_returning;
    bool has_unsafe; /* changes that the user's computer has not stored */
    bool is_over;
};

void agent_read_variable(struct strbuf *words, struct strbuf *names)
{
    const char *value = getenv(FOLDER_VARIABLE);
    for (const char *end; value && (end = strchr(value, *FOLDER_SEPARATOR)); value = end + 1)
        text_addf(words_count(words) < VARIABLE_NAMES ? words : names, "%.*s%c", (int)(end - value),
                  value, 0);
    if (names->length == 0)
        exit(EXIT_TROUBLE);
}

/* ---- the folder comes ---- */

/* The first answer also goes to the tasks that wait for the copy. */
static void complete_copy(struct agent *agent)
{
    struct workplace *place = &agent->place;
    struct strbuf answer = {0}, in_use = {0};
    const bool is_first = !agent->tree;
    if (place->copy.scratch)
        workplace_check_copy(place, &agent->sender.batch);
    if (place->problem.length == 0 && is_first)
        agent->tree = folder_copy_furnish(&place->copy, 1, 1);
    else if (place->problem.length == 0)
        folder_copy_update(&place->copy, &agent->tree->baseline, &agent->gone, &agent->spared,
                           &in_use);
    if (in_use.length > 0)
        record_put_note(&agent->sender.batch,
                        "%.200s is being written there, so that copy keeps its own version",
                        in_use.text);
    strbuf_fini(&in_use);
    strbuf_fini(&agent->gone);
    map_fini(&agent->spared);
    text_append(&answer, &place->problem);
    if (answer.length == 0) {
        agent->tree->baseline.changes = NULL; /* a file may stay open and mapped */
        text_addf(&answer, "%s%s", agent->tree->baseline.top.text, place->scratch.folder);
    }
    record_put(&agent->sender.batch, place->problem.length > 0 ? RECORD_UNFIT : RECORD_READY, 0,
               answer.text, answer.length);
    if (is_first) {
        dprintf(STDOUT_FILENO, "%s%s", place->problem.length > 0 ? " " : "", answer.text);
        dup2(STDERR_FILENO, STDOUT_FILENO);
    }
    strbuf_fini(&answer);
}

/* ---- changes go back ---- */

/* A task has left the copy by an absolute path. */
static void search_own_folder(struct agent *agent)
{
    char path[PATH_BYTES];
    struct strbuf report = {0};
    struct report_line file;
    if (folder_find(&agent->place.folders, path))
        kept_file_report(path, (now_us() - agent->looked_us) * NS_PER_US, &report);
    agent->looked_us = now_us();
    if (report_next(&(const char *){strbuf_text(&report)}, &file))
        text_fail(&agent->failure,
                  "%s/%.*s was written outside the copy, and stays there; use relative paths", path,
                  (int)file.length, file.value);
    strbuf_fini(&report);
}

static void return_changes(struct agent *agent)
{
    struct workplace *place = &agent->place;
    struct baseline *baseline = &agent->tree->baseline;
    struct collection collection = {&place->setup, .scratch = &place->scratch, agent->tree,
                                    .is_live = true};
    sender_init(&collection.sender);
    collection_gather(&collection, &agent->failure);
    WORDS_EACH(name, &baseline->staying)
        if (!strstr(name, "/" IGNORE_PYTHON_CACHE))
            record_put_note(&agent->sender.batch, "the venv %.200s does not come back", name);
    sender_take_over(&agent->sender, &collection.sender);
    collection_fini(&collection);
    agent->is_returning = agent->has_unsafe = true;
}

/* The cleaner may have struck until the last file was read. */
static void end_return(struct agent *agent)
{
    struct scratch *scratch = &agent->place.scratch;
    search_own_folder(agent);
    if (scratch_is_damaged(scratch)) {
        text_cut(&agent->failure, 0);
        text_addf(&agent->failure,
                  "a cleaner has removed files of the copy from %s, so results may be wrong or "
                  "missing; set TMPDIR in ~/.pvmprofile there, and start again",
                  scratch->parent);
    }
    record_put(&agent->sender.batch, RECORD_RESULT, scratch->is_damaged, agent->failure.text,
               agent->failure.length);
    strbuf_fini(&agent->failure);
    agent->is_returning = false;
}

/* ---- the loop ---- */

static void take_record(struct agent *agent, const struct record *record)
{
    struct workplace *place = &agent->place;
    struct strbuf *batch = &agent->sender.batch;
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
        complete_copy(agent);
        break;
    case RECORD_DELETED:
        agent->gone = record_text(record);
        break;
    case RECORD_CLAIM:
        set_add(&agent->spared, record->number);
        break;
    case RECORD_RECALL:
        return_changes(agent);
        break;
    case RECORD_ACK:
        agent->sender.unacknowledged_bytes -= record->number;
        break;
    case RECORD_SAFE:
        agent->has_unsafe = false;
        break;
    default:
        agent->is_over = true;
        break;
    }
}

static void serve(struct agent *agent, int service)
{
    struct sender *sender = &agent->sender;
    struct strbuf inbox = {0};
    struct record record;
    char own[PATH_BYTES];
    int tag;
    record_put(&sender->batch, RECORD_HELLO, 0, NULL, 0);
    if (folder_find(&agent->place.folders, own))
        record_put_note(
            &sender->batch,
            "an absolute path leads to that host's own folder %.200s, and not to the copy", own);
    while (!agent->is_over) {
        for (struct strbuf failure = {0};; strbuf_fini(&failure)) {
            sender_fill(sender, &failure);
            if (failure.length == 0)
                break;
            text_fail(&agent->failure, "%s", failure.text);
        }
        if (agent->is_returning && list_is_empty(&sender->files))
            end_return(agent);
        if (sender->batch.length > 0)
            batch_send(service, sender->batch.text, sender->batch.length);
        text_cut(&sender->batch, 0);
        if (pvm_bufinfo(pvm_recv(-1, -1), NULL, &tag, NULL) < 0 || tag != TAG_BATCH)
            break;
        batch_unpack(&inbox);
        for (struct rd batch = text_reader(&inbox); record_next(&batch, &record);)
            take_record(agent, &record);
    }
    strbuf_fini(&inbox);
}

static bool has_changes(struct agent *agent)
{
    struct baseline *baseline = &agent->tree->baseline;
    baseline_compare(baseline, &agent->failure);
    return agent->has_unsafe || baseline->written.length + agent->failure.length > 0;
}

int agent_main(const char *notice)
{
    static struct agent agent;
    static char path[PATH_BYTES];
    static struct strbuf words;
    struct workplace *place = &agent.place;
    agent_read_variable(&words, &place->folders);
    int service = (int)strtol(words_at(&words, VARIABLE_SERVICE), NULL, 10);
    place->setup.uses_scratch = place->setup.returns_new_files = true;
    place->scratch = (struct scratch){path, place->folders.text, .problem = &place->problem, -1};
    scratch_choose_parent(&place->scratch, 0);
    scratch_furnish(&place->scratch, 0, place->here);
    agent.looked_us = now_us();
    sender_init(&agent.sender);
    pvmsettaskname(WORKER_PROGRAM);
    if (pvm_notify(PvmTaskExit, TAG_TASK_EXIT, 1, &service) == 0) {
        machine_decline();
        serve(&agent, service);
    }
    unlink(notice);
    scratch_close(&place->scratch);
    if (*path && !(agent.tree && has_changes(&agent)))
        scratch_remove(path);
    return pvm_exit() < 0;
}
