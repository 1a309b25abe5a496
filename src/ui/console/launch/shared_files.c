/* SPDX-License-Identifier: BSD-3-Clause */
/* The names of the files that a checkpoint has in pieces are stored beside it, as a word list, so
 * that a later command knows them too. */
#include "console/launch/shared_files.h"

#include "base/folder_service.h"
#include "base/hash.h"
#include "console/checkpoint/store.h"
#include "console/common/out.h"
#include "console/launch/linked.h"
#include "run/protocol/folder_client.h"
#include "run/options/per_host.h"
#include "system/file.h"
#include "system/mapped_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { SPARE_SITES = 2 }; /* for the service, and for its host */

static struct {
    const struct launch *launch;
    int count;
    struct map told; /* the hashes of the messages */
    struct strbuf fault, doubt;
} run;

void shared_files_begin(const struct launch *launch, int count)
{
    run.launch = launch;
    run.count = count;
    map_fini(&run.told);
    strbuf_fini(&run.fault);
    strbuf_fini(&run.doubt);
}

const char *shared_files_fault(void)
{
    return strbuf_text(&run.fault);
}

const char *shared_files_doubt(void)
{
    return strbuf_text(&run.doubt);
}

static void tell(const struct strbuf *answer, enum folder_answer code, const char *prefix)
{
    WORDS_EACH(word, answer)
        if (*word == (char)code && set_add(&run.told, hash_text(HASH_BEGIN, word)))
            out_explain("%s%s", prefix, word + 1);
}

/* ---- the start ---- */

/* A script under `pvm -np` may start anything, and pass LD_PRELOAD on to other hosts. So may a task
 * whose user has set that variable. */
static bool wants_hook(const struct launch *launch)
{
    if (launch->has_ranks || launch->checks_restart)
        return true;
    struct mapped_file file = mapped_file_open(launch->parts->program);
    const bool is_linked = linked_to_shared_pvm((const uint8_t *)file.bytes, file.length);
    mapped_file_close(&file);
    return is_linked && !getenv("LD_PRELOAD");
}

/* Each computer is a site. Only MPI passes the sites' counters on. */
void shared_files_add_options(struct strbuf *options)
{
    text_addf(options, "--tasks%c%d%c--sites%c%zu%c", 0, run.count, 0, 0,
              run.launch->has_ranks ? run.launch->computer_count + SPARE_SITES : 1, 0);
    if (wants_hook(run.launch))
        words_add(options, "--record-opens");
    WORDS_EACH(pattern, &run.launch->per_host) {
        words_add(options, "--per-host");
        words_add(options, pattern);
    }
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
    tell(answer, FOLDER_DOUBT, "warning: ");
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
                  "the beginning on a shared disk, or pass --per-host '%s' if any version will do",
                  name, name);
        out_explain("the job does not resume from %s: %s", run.launch->checkpoint.folder,
                    run.fault.text);
        is_allowed = false;
    }
    strbuf_fini(&names);
    return is_allowed;
}

/* ---- the end ---- */

/* If the end has no pieces, those of the checkpoint were empty, and its files are whole now. */
bool shared_files_judge(const struct strbuf *answer, int status)
{
    const struct launch *launch = run.launch;
    const char *stale = folder_answer_find(answer, FOLDER_STALE);
    const char *doubt = folder_answer_find(answer, FOLDER_DOUBT);
    const bool fails = launch->policy.needs_single_files &&
                       (*stale || *folder_answer_find(answer, FOLDER_SEVERAL));
    tell(answer, FOLDER_STALE, fails ? "" : "warning: ");
    tell(answer, FOLDER_SEVERAL, fails ? "" : "warning: ");
    tell(answer, FOLDER_DOUBT, "warning: ");
    if (*stale || fails)
        text_fail(&run.fault, "%s", *stale ? stale : folder_answer_find(answer, FOLDER_SEVERAL));
    if (*doubt)
        text_fail(&run.doubt, "%s", doubt);
    if (launch->saver && !*folder_answer_find(answer, FOLDER_PIECE) &&
        !*folder_answer_find(answer, FOLDER_FAILURE))
        shared_files_note_checkpoint(answer);
    if (fails && status == 0 && !launch->end_signal && !launch->has_loss)
        out_explain("the program itself succeeded, and its files have come back");
    return !fails && (!launch->has_loss || shared_files_allow_resume());
}
