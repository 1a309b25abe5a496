/* SPDX-License-Identifier: BSD-3-Clause */
/* Two files are stored beside a checkpoint, so that a later command or a standby knows them too:
 * the word list of the files that it has only in pieces, and the evidence of a detached run. */
#include "console/launch/shared_files.h"

#include "base/folder_service.h"
#include "base/hash.h"
#include "console/checkpoint/store.h"
#include "console/common/out.h"
#include "console/tasks/linked.h"
#include "publish/host_table.h"
#include "run/protocol/folder_client.h"
#include "run/protocol/host_marks.h"
#include "run/options/per_host.h"
#include "system/clock.h"
#include "system/file.h"
#include "system/mapped_file.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { SPARE_SITES = 2 }; /* for the service, and for its host */

static struct {
    const struct launch *launch;
    struct map told; /* the hashes of the messages */
    struct strbuf fault;
    char evidence[PATH_BYTES];
    int64_t began_us; /* since 1970 */
    bool is_lost;     /* FOLDER_LOST, in this start */
} run;

void shared_files_begin(const struct launch *launch)
{
    run.launch = launch;
    run.began_us = clock_read_ns(CLOCK_REALTIME) / NS_PER_US;
    map_fini(&run.told);
    strbuf_fini(&run.fault);
}

const char *shared_files_fault(void)
{
    return strbuf_text(&run.fault);
}

bool shared_files_are_lost(void)
{
    return run.is_lost;
}

static void tell(const char *message)
{
    text_fail(&run.fault, "%s", message);
    if (set_add(&run.told, hash_text(HASH_BEGIN, message)))
        out_explain("%s", message);
}

/* The members keep still for their files only if the first hosts have needed that. */
static void tell_of_late_host(const char *host)
{
    struct strbuf text = {0};
    text_addf(&text,
              "%s was added later and does not share this directory, so the checkpoints would lack "
              "the files that tasks have written there; run the command again with that host",
              host);
    tell(text.text);
    strbuf_fini(&text);
}

static void take_loss(const char *message)
{
    if (!run.launch->checkpoint.restarts) {
        tell(message);
        return;
    }
    if (!run.is_lost)
        out_explain("%s", message);
    run.is_lost = true;
}

bool shared_files_take(const struct strbuf *answer)
{
    WORDS_EACH(word, answer) {
        if (*word == FOLDER_VERDICT || *word == FOLDER_UNFIT)
            tell(folder_answer_problem(word));
        else if (*word == FOLDER_LOST)
            take_loss(word + 1);
        else if (*word == FOLDER_WRITTEN && run.launch->saver && !run.launch->checkpoint.ask_copies)
            tell_of_late_host(word + 1);
    }
    return run.fault.length == 0;
}

/* ---- the start ---- */

/* Such a program may start tasks on a host that joins later, and its uses must be known then. */
static bool may_use_late_hosts(const struct launch *launch)
{
    if (launch->has_ranks || is_text_file(launch->parts->program))
        return true;
    struct mapped_file file = mapped_file_open(launch->parts->program);
    const bool is_linked = linked_to_pvm((const uint8_t *)file.bytes, file.length);
    mapped_file_close(&file);
    return is_linked;
}

static void add_evidence_option(struct strbuf *options)
{
    const struct launch *launch = run.launch;
    if (!*run.evidence && launch->saver) {
        path_format(run.evidence, "%s/" STORE_NAME ".evidence", launch->checkpoint.folder);
        if (!saver_has_checkpoint(launch->saver))
            unlink(run.evidence);
    }
    if (!getenv(FOLDER_EVIDENCE) && access(run.evidence, F_OK) < 0)
        return;
    words_add(options, "--evidence");
    words_add(options, launch->saver ? run.evidence : getenv(FOLDER_EVIDENCE));
}

/* The daemons place the tasks of `pvm -np`, and begin with this computer unless it is left out. */
static void add_serving_host(struct strbuf *options)
{
    const struct launch *launch = run.launch;
    const char *left_out = launch->has_ranks ? nullptr : job_hosts_left_out(&launch->hosts);
    char host[256];
    struct strbuf others = {0};
    str_copy(host, sizeof(host),
             host_table_name(launch->has_ranks ? launch->serving_host : pvm_mytid()));
    if (left_out && str_equal(left_out, "."))
        host_marks_list_usable(&launch->hosts.list, host, &others);
    if (others.length > 0)
        str_format(host, sizeof(host), "%.*s", (int)strcspn(others.text + 1, " "), others.text + 1);
    text_addf(options, "--share%c%s%c--since%c%" PRId64 "%c", 0, host, 0, 0, run.began_us, 0);
    strbuf_fini(&others);
}

/* Each computer is a site. Only MPI passes the sites' counters on. */
void shared_files_add_options(struct strbuf *options)
{
    const struct launch *launch = run.launch;
    run.is_lost = false;
    if (launch->shares_folder)
        add_serving_host(options);
    if (launch->has_ranks)
        text_addf(options, "--ranks%c%zu%c", 0, launch->computer_count + SPARE_SITES, 0);
    else
        words_add(options, "--tasks");
    if (may_use_late_hosts(launch))
        words_add(options, "--watch-early");
    WORDS_EACH(pattern, &launch->per_host) {
        words_add(options, "--per-host");
        words_add(options, pattern);
    }
    add_evidence_option(options);
}

/* ---- pieces ---- */

static const char *pieces_path(char path[PATH_BYTES])
{
    return path_format(path, "%s/" STORE_NAME ".pieces", run.launch->checkpoint.folder);
}

void shared_files_note_checkpoint(const struct strbuf *answer)
{
    char path[PATH_BYTES];
    struct strbuf names = {0};
    WORDS_EACH(word, answer)
        if (*word == FOLDER_PIECE)
            words_add(&names, word + 1);
    if (names.length == 0)
        unlink(pieces_path(path));
    else if (file_replace(pieces_path(path), names.text, names.length, FILE_SYNCED) < 0)
        out_explain("cannot write %s: %s; check the disk", path, strerror(errno));
    strbuf_fini(&names);
}

bool shared_files_allow_resume(void)
{
    char path[PATH_BYTES];
    struct strbuf names = {0};
    bool is_allowed = true;
    if (!run.launch->saver || !saver_has_checkpoint(run.launch->saver))
        return true;
    file_read(pieces_path(path), SIZE_MAX, &names);
    WORDS_EACH(name, &names) {
        if (!is_allowed || per_host_matches(&run.launch->per_host, name))
            continue;
        text_fail(&run.fault,
                  "several hosts wrote %s, and the checkpoint has only one piece of it. Start from "
                  "the beginning with --share-folder or on a shared disk, or pass --per-host '%s' "
                  "if any version will do",
                  name, name);
        out_explain("the job does not resume from %s: %s", run.launch->checkpoint.folder,
                    run.fault.text);
        is_allowed = false;
    }
    strbuf_fini(&names);
    return is_allowed;
}

/* ---- the end ---- */

/* Returns false after printing why the user's computer will not get the evidence. */
static bool hand_over_evidence(bool has_succeeded)
{
    struct strbuf bytes = {0};
    const char *path = getenv(FOLDER_EVIDENCE);
    if (!*run.evidence || file_read(run.evidence, SIZE_MAX, &bytes) < 0)
        return true;
    const bool is_stored = !path || file_replace(path, bytes.text, bytes.length, FILE_SYNCED) == 0;
    if (!is_stored)
        out_explain("cannot write %s: %s; check the disk", path, strerror(errno));
    else if (has_succeeded)
        unlink(run.evidence);
    strbuf_fini(&bytes);
    return is_stored;
}

/* If the end has no pieces, those of the checkpoint were empty, and its files are whole now. */
bool shared_files_end(const struct strbuf *answer, int status)
{
    const struct launch *launch = run.launch;
    const bool has_succeeded = status == 0 && !launch->end_signal && !launch->has_loss;
    const bool is_right = shared_files_take(answer) && (!run.is_lost || launch->has_loss);
    const bool is_whole = !*folder_answer_find(answer, FOLDER_FAILURE);
    if (launch->saver && !*folder_answer_find(answer, FOLDER_PIECE) && is_whole)
        shared_files_note_checkpoint(answer);
    if (!is_right && has_succeeded && is_whole)
        out_explain("the program itself succeeded, and its files have come back");
    return hand_over_evidence(has_succeeded && is_right && is_whole) && is_right &&
           (!launch->has_loss || shared_files_allow_resume());
}
