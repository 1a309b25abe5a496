/* SPDX-License-Identifier: BSD-3-Clause */
/* The console talks to the members of the job's team, by the messages of base/checkpoint.h.
 *
 * While the team forms, each member fetches the pieces of its seat from the stored checkpoint.
 * Later the console asks all members for one version, which begins a round, and writes their pieces
 * to a draft. The members go on committing meanwhile. If a member answers that it is past that
 * version, the console drops the draft and begins a round for a later version. Answers carry the
 * number of their round; otherwise a late piece would mix two versions in one file.
 *
 * A signal starts a *hurry*: a round begins at once, and a signal that would end the members is
 * held back until the version is stored, or the console gives up. A member that ends by itself
 * waits until its piece of the last version is here.
 *
 * Under --restart the saver outlives the tasks, and serves the next ones as it served the first. */
#include "console/checkpoint/saver.h"

#include "base/checkpoint.h"
#include "base/mem.h"
#include "base/owner.h"
#include "console/checkpoint/holds.h"
#include "console/checkpoint/job_files.h"
#include "console/common/console.h"
#include "console/common/inquire.h"
#include "console/common/out.h"
#include "libpvm/private.h"
#include "publish/host_table.h"
#include "run/util/sync_batch.h"
#include "settings/settings.h"
#include "system/clock.h"
#include "wire/tid.h"

#include <poll.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#pragma weak pvmi_take_arrived /* the original's library lacks it */

enum {
    EVERY_MS = 60000, /* the default pause between checkpoints */
    RESTART_EVERY_MS = 10000,
    PAUSE_FACTOR = 10,  /* the default pause is at least so many times the last checkpoint's time */
    HOLD_FACTOR = 100,  /* and this many times the members' wait for their hosts */
    LEAD_MS = 5000,     /* before a time limit a checkpoint begins, */
    LEAD_FACTOR = 3,    /* and earlier by so many times the last one's time */
    RETRY_MS = 1000,    /* the least pause after a failure */
    SILENCE_MS = 20000, /* without a piece, until a hurry ends; Slurm's SIGKILL comes after 30 s */
    MISSES_MAX = 24,
    COMPARED_COMMITS = 3 /* as in team/member.c */
};

struct saver {
    const struct checkpoint_request *request;
    struct checkpoint_job job;
    struct strbuf build; /* the description of its program */
    struct checkpoint_store store;
    struct job_files files;
    struct holds holds;
    struct map host_names;   /* by the tids of their daemons, since the team was last seated */
    struct sync_batch syncs; /* of the job's results */
    int context;
    const int *tids;     /* NULL until the team has formed */
    int stored, resumed; /* the version on the disk now, and at the last start; 0 = none */
    int64_t stored_ms;   /* about when it was made, but not before the last start */
    /* Sums of the bytes. They do not depend on the order, because a new process may order the same
     * state in another way, as Python does with a set. */
    uint64_t stored_sum, draft_sum;
    int restarts_max, fruitless; /* restarts in a row without a new state */
    int last;                    /* the version at which a member has ended, or 0 */
    struct map at_commit;        /* the seats that have made no step between that and their end */
    struct map ended;            /* the seats that have announced their end */
    int handling;                /* the highest enum checkpoint_handling of the members */
    int round;
    int full_round;  /* the last one whose draft got all its pieces */
    int wanted;      /* the version of this round; 0 = none is under way */
    int misses;      /* rounds in a row in which a member was ahead */
    uint32_t behind; /* members that have nothing newer than |stored| */
    int64_t due_ms, began_ms, heard_ms;
    int64_t limit_ms; /* before which a checkpoint is still to begin; 0 = none */
    int64_t took_ms;  /* by the last one */
    bool is_hurried, is_last;
    bool hurries_next; /* a signal has come while the draft was full */
    bool stops;        /* this hurry does: base/checkpoint.h */
    bool was_hurried, has_advanced;
    bool is_failing, has_refused, has_warned_of_regions;
    uint8_t bytes[CHECKPOINT_PIECE_BYTES];
};

static void send_words(const struct saver *saver, int tid, int tag, int first, int second)
{
    int words[] = {first, second, saver->stops && !saver->last, (int)saver->holds.kind};
    const int context = pvm_setcontext(saver->context);
    if (pvm_initsend(PvmDataDefault) >= 0 &&
        pvm_pkint(words, tag == CHECKPOINT_TAG_ASK ? 4 : 2, 1) == 0)
        pvm_send(tid, tag);
    pvm_setcontext(context);
}

static void send_to_members(const struct saver *saver, int tag, int first, int second)
{
    for (uint32_t i = 0; saver->tids && i < saver->job.size; i++)
        send_words(saver, saver->tids[i], tag, first, second);
}

/* ---- start and end ---- */

static bool export_variable(struct saver *saver)
{
    char value[STORE_MARK_BYTES];
    saver->context = pvmi_take_arrived ? pvm_newcontext() : PvmNotImpl;
    str_format(value, sizeof(value), "%d %d %d %lld.%ld" CHECKPOINT_ENDS "%s%s", pvm_mytid(),
               saver->context, saver->request->is_forced ? 1 : 0, (long long)time(NULL),
               (long)getpid(), saver->request->restarts ? CHECKPOINT_RESTART : "",
               saver->request->ask_copies ? CHECKPOINT_HOLDS : "");
    if (saver->context >= 0 && setenv(CHECKPOINT_VARIABLE, value, 1) == 0)
        return true;
    out_explain("--checkpoint cannot reach the tasks: %s; it needs the library of this PVM",
                pvm_text(saver->context < 0 ? saver->context : PvmNoMem));
    return false;
}

static void saver_free(struct saver *saver)
{
    store_explain(&saver->store, "");
    store_close(&saver->store);
    map_free_values(&saver->host_names);
    map_fini(&saver->at_commit);
    map_fini(&saver->ended);
    map_fini(&saver->holds.waiting);
    sync_batch_fini(&saver->syncs);
    checkpoint_job_fini(&saver->job);
    strbuf_fini(&saver->build);
    mem_free(saver);
}

struct saver *saver_open(const struct checkpoint_request *request, int size)
{
    struct saver *saver = allocate(1, sizeof(*saver));
    const struct checkpoint *found = &saver->store.found;
    saver->request = request;
    if (store_open(&saver->store, request->folder) < 0 ||
        request_find_earlier_team(&saver->store) || !export_variable(saver) ||
        !request_describe(request, size, &saver->store, &saver->job, &saver->build)) {
        saver_free(saver);
        return NULL;
    }
    if (!job_files_open(&saver->files, &saver->store, request->program, request->arguments,
                        request->is_forced)) {
        job_files_free(&saver->files);
        saver_free(saver);
        return NULL;
    }
    saver->files.per_host = request->per_host;
    saver->holds = (struct holds){.context = saver->context,
                                  .wants_each_commit = request->every_s == 0};
    saver->resumed = saver->stored = (int)found->version;
    saver->stored_ms = clock_monotonic_ms();
    saver->restarts_max = (int)settings_get(SETTING_PVM_RECOVERIES).number;
    if (request->restarts) /* so the first loss ends the team */
        need_memory(setenv("PVM_RECOVERIES", "0", 1) == 0);
    if (found->version)
        text_addf(&saver->job.team, "%s", strbuf_text(&found->job.team));
    saver->syncs.has_job_files = true;
    sync_batch_begin(&saver->syncs, NULL);
    sync_batch_watch(&saver->syncs, STDOUT_FILENO);
    store_explain_start(&saver->store);
    if (*saver->store.mark)
        out_explain(
            "the last pvm in %s has not seen the end of its job; that job was not found, but "
            "only the present hosts were asked",
            request->folder);
    store_mark(&saver->store, getenv(CHECKPOINT_VARIABLE));
    store_explain(&saver->store, "warning: ");
    job_files_begin(&saver->files);
    return saver;
}

/* Flushes the job's results on this computer before the checkpoint is retired. Otherwise a power
 * cut could leave neither results nor a checkpoint. */
static void retire_checkpoint(struct saver *saver)
{
    if (sync_batch_commit(&saver->syncs, &saver->store.error) < 0)
        return;
    if (saver->syncs.warning.length > 0)
        out_explain("warning: %s", saver->syncs.warning.text);
    store_retire(&saver->store);
}

static void mark_end(struct saver *saver)
{
    struct wr tails = {0};
    job_files_write_tails(&saver->files, &tails);
    store_mark_end(&saver->store, saver->at_commit.count == saver->job.size ? saver->last : 0,
                   written_reader(&tails));
    wr_fini(&tails);
}

bool saver_close(struct saver *saver, bool is_good, bool may_go_on)
{
    if (!saver)
        return true;
    const char *folder = saver->store.folder;
    const bool is_output_sound = saver->files.doubts.length == 0;
    const bool may_be_early = saver->was_hurried && saver->handling != CHECKPOINT_HANDLING_NONE;
    const bool is_over = is_good && saver->tids && !may_be_early;
    if (!may_go_on)
        job_files_finish(&saver->files);
    if (is_over && saver->stored)
        retire_checkpoint(saver);
    const bool is_kept = store_explain(&saver->store, "") || !is_over;
    if (is_good && !saver->tids)
        out_explain("warning: --checkpoint had no effect, because the program has made no commit; "
                    "see pvm_state(3)");
    else if (is_good && saver->stored && may_be_early)
        out_explain("the program may have stopped early at the signal, so the same command resumes "
                    "from commit %d; if the job has finished, remove %s",
                    saver->stored, saver->store.path);
    else if (saver->stored && is_kept)
        out_explain("the same command resumes from commit %d in %s", saver->stored, folder);
    else if (!is_over && saver->tids)
        out_explain("%s has no checkpoint, so the same command starts from the beginning", folder);
    if (!may_go_on)
        mark_end(saver);
    job_files_close(&saver->files);
    saver_free(saver);
    return is_output_sound;
}

bool saver_has_checkpoint(const struct saver *saver)
{
    return saver->stored != 0;
}

struct job_files *saver_files(struct saver *saver)
{
    return saver ? &saver->files : NULL;
}

bool saver_misses_end(const struct saver *saver)
{
    return saver->request->restarts && saver->tids && saver->stored && !saver->last;
}

bool saver_has_all_ends(const struct saver *saver)
{
    return saver->ended.count == saver->job.size;
}

bool saver_has_advanced(const struct saver *saver)
{
    return saver->has_advanced;
}

bool saver_restart(struct saver *saver, bool is_routine)
{
    char lost[DURATION_BYTES];
    store_drop_draft(&saver->store);
    if (!is_routine && saver->fruitless++ == saver->restarts_max)
        text_fail(&saver->store.error,
                  "the job ends after %d restarts without a new checkpoint; fix the cause, commit "
                  "and store more often (--checkpoint-every), or raise PVM_RECOVERIES",
                  saver->restarts_max);
    else
        store_find(&saver->store);
    if (store_explain(&saver->store, ""))
        return false;
    const int64_t now_ms = clock_monotonic_ms();
    duration_text((double)(now_ms - saver->stored_ms) / 1000, lost);
    saver->resumed = saver->stored = (int)saver->store.found.version;
    saver->stored_ms = now_ms;
    saver->tids = NULL;
    saver->wanted = saver->last = 0;
    map_fini(&saver->at_commit);
    map_fini(&saver->ended);
    map_fini(&saver->holds.waiting);
    saver->is_hurried = saver->stops = saver->has_advanced = false;
    saver->limit_ms = saver->holds.deadline_ms = 0;
    if (is_routine)
        saver->was_hurried = false;
    if (saver->stored)
        out_explain("the job restarts from commit %d, made about %s ago", saver->stored, lost);
    else
        out_explain("the job restarts from the beginning; its last start was %s ago", lost);
    return true;
}

const struct strbuf *saver_build(const struct saver *saver)
{
    return &saver->build;
}

/* ---- the stored state ---- */

/* Returns the version to answer with, or an error. */
static int judge_fetch(struct saver *saver, const char *team, int seat, int size)
{
    struct strbuf *own = &saver->job.team;
    const bool is_all = seat >= 0 && seat < size && (uint32_t)size == saver->job.size;
    if (is_all && own->length == 0)
        text_addf(own, "%s", team);
    if (is_all && str_equal(strbuf_text(own), team) && !saver->tids)
        return saver->stored;
    if (!saver->has_refused && is_all)
        out_explain("--checkpoint keeps one team, which in %s is \"%s\", so the new team \"%s\" is "
                    "refused; let the program form only one, or name another directory",
                    saver->store.folder, own->text, team);
    else if (!saver->has_refused)
        out_explain("--checkpoint keeps a team of the %u tasks that pvm starts, so team \"%s\" of "
                    "%d is refused; write -np %d, and let these tasks call pvm_recover()",
                    (unsigned)saver->job.size, team, size, size);
    saver->has_refused = true;
    return PvmMismatch;
}

static void got_fetch(struct saver *saver, int source, int length)
{
    enum { SEAT, SIZE, NUMBER, WORDS };
    int words[WORDS];
    char *team = (char *)saver->bytes;
    struct checkpoint_piece piece = {0};
    int mark = PvmBadParam;
    if (length < CHECKPOINT_PIECE_BYTES && pvm_upkint(words, WORDS, 1) == 0 &&
        pvm_upkstr(team) == 0)
        mark = judge_fetch(saver, team, words[SEAT], words[SIZE]);
    if (mark > 0 && (size_t)words[NUMBER] >= saver->store.found.seats[words[SEAT]].count)
        mark = PvmBadParam;
    if (mark > 0 &&
        store_read(&saver->store, (uint32_t)words[SEAT], (size_t)words[NUMBER], &piece) < 0) {
        store_explain(&saver->store, "");
        piece = (struct checkpoint_piece){0};
        mark = PvmNoData;
    }
    unsigned head[CHECKPOINT_WORDS];
    checkpoint_head(head, (unsigned)mark, piece.total, piece.offset, rd_left(&piece.bytes));
    need_memory(pvm_initsend(PvmDataDefault) >= 0 && pvm_pkuint(head, CHECKPOINT_WORDS, 1) == 0 &&
                pvm_pkbyte((char *)piece.bytes.at, (int)rd_left(&piece.bytes), 1) == 0);
    pvm_send(source, CHECKPOINT_TAG_PIECE);
}

/* ---- rounds ---- */

static enum checkpoint_hold choose_hold(const struct saver *saver)
{
    if (!saver->request->ask_copies)
        return CHECKPOINT_HOLD_NONE;
    const bool is_overdue = holds_is_overdue(&saver->holds) && !saver->stops;
    return saver->last || is_overdue ? CHECKPOINT_HOLD_IN_CALL : CHECKPOINT_HOLD_IN_COMMIT;
}

/* The question precedes the release, so a member that is still in its commit can answer it. */
static void begin_round(struct saver *saver, int version)
{
    if (saver->holds.lacks_member)
        return;
    saver->holds.kind = choose_hold(saver);
    store_drop_draft(&saver->store);
    job_files_begin_draft(&saver->files);
    saver->wanted = version;
    saver->behind = 0;
    saver->draft_sum = 0;
    send_to_members(saver, CHECKPOINT_TAG_ASK, ++saver->round, version);
    holds_release(&saver->holds);
}

static void end_round(struct saver *saver)
{
    store_drop_draft(&saver->store);
    saver->wanted = 0;
    holds_release(&saver->holds);
}

static void begin_checkpoint(struct saver *saver)
{
    const int only = saver->is_hurried ? 0 : saver->request->only_commit;
    if (only && saver->stored >= only)
        return;
    saver->misses = 0;
    saver->began_ms = clock_monotonic_ms();
    begin_round(saver, only ? only : MAX_OF(saver->stored + 1, saver->last));
}

static void begin_checkpoint_if_due(struct saver *saver)
{
    const bool may_hold_in_vain = saver->request->ask_copies && saver->last;
    if (!saver->wanted && !saver->is_last && !may_hold_in_vain &&
        clock_monotonic_ms() >= saver->due_ms)
        begin_checkpoint(saver);
}

static void end_hurry(struct saver *saver)
{
    if (saver->is_hurried)
        send_to_members(saver, CHECKPOINT_TAG_DONE, saver->is_last, 0);
    if (saver->holds.waiting.count > 0)
        end_round(saver);
    saver->is_hurried = saver->stops = false;
}

static void pause_rounds(struct saver *saver, int64_t took_ms)
{
    const double every_s = saver->request->every_s;
    const int64_t least_ms = saver->request->restarts ? RESTART_EVERY_MS : EVERY_MS;
    const int64_t cheap_ms = MAX_OF(PAUSE_FACTOR * took_ms, HOLD_FACTOR * saver->holds.waited_ms);
    const int64_t pause_ms = every_s >= 0 ? (int64_t)(every_s * 1000) : MAX_OF(least_ms, cheap_ms);
    saver->wanted = 0;
    saver->holds.deadline_ms = saver->holds.waited_ms = 0;
    saver->due_ms = clock_monotonic_ms() + MAX_OF(pause_ms, saver->is_failing ? RETRY_MS : 0);
    end_hurry(saver);
}

static void note_stored(struct saver *saver)
{
    /* A program may commit the restored state again and then crash as before. */
    if (saver->draft_sum != saver->stored_sum ||
        saver->wanted > saver->resumed + COMPARED_COMMITS) {
        saver->fruitless = 0;
        saver->has_advanced = true;
    }
    saver->took_ms = clock_monotonic_ms() - saver->began_ms;
    saver->stored = saver->wanted;
    saver->stored_sum = saver->draft_sum;
    saver->stored_ms = saver->began_ms;
    send_words(saver, pvm_tidtohost(pvm_mytid()) | (int)TID_DAEMON, OWNER_TAG_STORED, *saver->tids,
               0);
}

static void report_failure(const struct saver *saver, const char *cause)
{
    struct strbuf text = {0};
    text_addf(&text, "commit %d is not stored: %s", saver->wanted, cause);
    if (saver->request->failures)
        text_addf(saver->request->failures, "pvm: %s%c", text.text, 0);
    else
        out_explain("%s", text.text);
    strbuf_fini(&text);
}

static void note_outcome(struct saver *saver)
{
    struct strbuf *error = &saver->store.error;
    const bool was_failing = saver->is_failing;
    saver->is_failing = error->length > 0;
    if (saver->is_failing && (!was_failing || saver->is_hurried))
        report_failure(saver, error->text);
    strbuf_fini(error);
    if (!saver->is_failing)
        note_stored(saver);
    if (!saver->is_failing && (was_failing || (saver->is_hurried && !saver->is_last)))
        out_explain("commit %d is stored in %s", saver->stored, saver->store.folder);
    pause_rounds(saver, clock_monotonic_ms() - saver->began_ms);
}

/* A member has another version than the wanted one. If it is ahead, the next round asks for a
 * version beyond the member's, by a margin that doubles with each miss. The margin grows only while
 * commits are faster than rounds, so the members soon reach that version. */
static void got_at(struct saver *saver, int source)
{
    enum { ROUND, VERSION, WORDS };
    int words[WORDS];
    if (pvm_upkint(words, WORDS, 1) < 0 || words[ROUND] != saver->round || !saver->wanted)
        return;
    if (words[VERSION] < 0) {
        text_fail(&saver->store.error, "task t%x cannot write its files or send its copy: %s",
                  (unsigned)source, pvm_text(words[VERSION]));
        store_drop_draft(&saver->store);
        note_outcome(saver);
    } else if (words[VERSION] > saver->wanted) {
        const int margin = (1 << saver->misses) / 4;
        if (saver->misses < MISSES_MAX)
            saver->misses++;
        begin_round(saver, words[VERSION] + MIN_OF(margin, INT32_MAX - words[VERSION]));
    } else if (words[VERSION] <= saver->stored && !saver->stops &&
               ++saver->behind == saver->job.size && saver->holds.waiting.count == 0) {
        end_hurry(saver);
    }
}

/* Returns the size of the team if |tid| is not known as a member. */
static uint32_t seat_of(const struct saver *saver, int tid)
{
    uint32_t seat = 0;
    while (seat < saver->job.size && !(saver->tids && saver->tids[seat] == tid))
        seat++;
    return seat;
}

/* No commit can follow the end of a member, so its version is the one to store. */
static void got_ends(struct saver *saver, int source)
{
    int version = 0, is_at_commit = 0;
    const uint32_t seat = seat_of(saver, source);
    bool may_end = seat < saver->job.size;
    pvm_upkint(&version, 1, 1);
    if (may_end)
        set_add(&saver->ended, seat);
    if (may_end && pvm_upkint(&is_at_commit, 1, 1) == 0 && is_at_commit)
        set_add(&saver->at_commit, seat);
    if (may_end && version > saver->last) {
        saver->last = version;
        if (version > saver->stored &&
            (version != saver->wanted || saver->holds.kind != choose_hold(saver)))
            begin_checkpoint(saver);
    }
    const struct checkpoint_seat *seats = saver->store.draft.seats;
    if (may_end && saver->wanted == version)
        may_end = seats && seats[seat].count > 0 && seats[seat].filled == seats[seat].total;
    send_words(saver, source, CHECKPOINT_TAG_MAY_END, may_end, 0);
}

/* A member may make its first commit before the console has heard that the team is whole. */
static void got_waits(struct saver *saver, int source)
{
    int round = 0;
    pvm_upkint(&round, 1, 1);
    if (!saver->tids || (saver->wanted && round == saver->round)) {
        holds_add(&saver->holds, source);
        return;
    }
    begin_checkpoint_if_due(saver);
    holds_pass(&saver->holds, source);
}

static void got_gone(struct saver *saver)
{
    int tid = 0;
    if (pvm_upkint(&tid, 1, 1) < 0 || seat_of(saver, tid) == saver->job.size)
        return;
    saver->holds.lacks_member = true;
    end_round(saver);
}

static void got_unsafe(struct saver *saver, int source, int length)
{
    char *text = (char *)saver->bytes;
    if (saver->has_warned_of_regions || length >= CHECKPOINT_PIECE_BYTES || pvm_upkstr(text) < 0)
        return;
    saver->has_warned_of_regions = true;
    out_explain("warning: task t%x %s", (unsigned)source, text);
}

static void got_files(struct saver *saver, int source, int length)
{
    enum { ROUND, TIME, LENGTH = 3, WORDS };
    unsigned head[WORDS];
    if (pvm_upkuint(head, WORDS, 1) < 0 || !saver->wanted ||
        head[ROUND] != (unsigned)saver->round || head[LENGTH] > (unsigned)length)
        return;
    const char *host = map_get(&saver->host_names, (uint32_t)pvm_tidtohost(source));
    char *list = allocate(head[LENGTH], 1);
    if (pvm_upkbyte(list, (int)head[LENGTH], 1) == 0)
        job_files_take_list(&saver->files, host ? host : "a lost host",
                            checkpoint_number(head + TIME), rd_init(list, head[LENGTH]));
    mem_free(list);
}

/* A restart does not repeat the work before the commit, so its files must be here first. They
 * replace those of the last checkpoint only when all else has arrived and is on the disk. */
static void bring_files_home(struct saver *saver)
{
    const struct checkpoint_request *request = saver->request;
    struct strbuf *error = &saver->store.error;
    const bool all_wait = saver->holds.waiting.count == saver->job.size;
    if (all_wait && saver->holds.kind == CHECKPOINT_HOLD_IN_COMMIT)
        job_files_note_hold(&saver->files);
    const bool goes_on = !saver->last && !saver->is_last && !saver->stops;
    const int64_t asked_ms = clock_monotonic_ms();
    const bool is_held = request->ask_copies(goes_on ? "hold *" : "take *", error);
    saver->holds.waited_ms = clock_monotonic_ms() - asked_ms;
    if (goes_on)
        holds_release(&saver->holds);
    if (is_held && request->ask_copies("fetch *", error) && store_sync_draft(&saver->store) == 0 &&
        request->ask_copies("store", error))
        job_files_bring_home(&saver->files, request->returned, request->waived);
}

static void complete_draft(struct saver *saver)
{
    struct wr files = {0};
    if (saver->wanted == 1 && saver->request->first_pause_ms)
        poll(NULL, 0, saver->request->first_pause_ms);
    saver->request->ask_uses(&saver->store.error);
    if (saver->request->ask_copies)
        bring_files_home(saver);
    if (saver->store.error.length > 0) {
        store_drop_draft(&saver->store);
        return;
    }
    job_files_end_draft(&saver->files, saver->job.size, &files);
    if (store_complete(&saver->store, written_reader(&files)) == 0 && saver->request->ask_copies)
        saver->request->ask_copies("complete", &saver->store.error);
    wr_fini(&files);
}

static void got_piece(struct saver *saver, int source)
{
    unsigned head[CHECKPOINT_WORDS];
    const uint32_t seat = seat_of(saver, source);
    if (pvm_upkuint(head, CHECKPOINT_WORDS, 1) < 0 || !saver->wanted ||
        head[CHECKPOINT_MARK] != (unsigned)saver->round || seat == saver->job.size ||
        head[CHECKPOINT_LENGTH] > CHECKPOINT_PIECE_BYTES ||
        pvm_upkbyte((char *)saver->bytes, (int)head[CHECKPOINT_LENGTH], 1) < 0)
        return;
    const struct checkpoint_piece piece = {.seat = seat,
                                           .total = checkpoint_number(head + CHECKPOINT_TOTAL),
                                           .offset = checkpoint_number(head + CHECKPOINT_OFFSET),
                                           .bytes = rd_init(saver->bytes, head[CHECKPOINT_LENGTH])};
    if (!saver->store.draft.seats)
        saver->began_ms = clock_monotonic_ms();
    for (size_t i = 0; i < head[CHECKPOINT_LENGTH]; i++)
        saver->draft_sum += (uint64_t)(saver->bytes[i] * saver->bytes[i] + 1);
    const int status = store_add(&saver->store, &saver->job, (uint64_t)saver->wanted, &piece);
    if (status > 0) {
        saver->full_round = saver->round;
        saver->hurries_next = false;
    } else if (status < 0) {
        note_outcome(saver);
    }
    saver->heard_ms = clock_monotonic_ms();
}

bool saver_has_full_draft(const struct saver *saver)
{
    return saver && saver->wanted && saver->full_round == saver->round;
}

/* The members may have gone on while the draft waited, so a signal that came meanwhile gets a round
 * of its own. */
void saver_store_draft(struct saver *saver)
{
    const int context = pvm_setcontext(saver->context);
    const bool hurries_next = saver->is_hurried && saver->hurries_next;
    if (hurries_next)
        saver->is_hurried = false;
    complete_draft(saver);
    note_outcome(saver);
    if (hurries_next)
        saver_hurry(saver, false);
    saver->heard_ms = clock_monotonic_ms();
    pvm_setcontext(context);
}

static void got_warned(struct saver *saver)
{
    int stops = 0;
    pvm_upkint(&stops, 1, 1);
    saver->stops |= stops && saver->request->restarts && saver->tids;
    saver_hurry(saver, false);
}

int saver_take_messages(struct saver *saver)
{
    int count = 0, length, tag, source, handling;
    if (!saver)
        return 0;
    const int context = pvm_setcontext(saver->context);
    for (int mid; !saver_has_full_draft(saver) && (mid = pvmi_take_arrived()) > 0; count++) {
        if (pvm_bufinfo(mid, &length, &tag, &source) < 0)
            tag = 0;
        if (tag == CHECKPOINT_TAG_FETCH)
            got_fetch(saver, source, length);
        else if (tag == CHECKPOINT_TAG_AT)
            got_at(saver, source);
        else if (tag == CHECKPOINT_TAG_PIECE)
            got_piece(saver, source);
        else if (tag == CHECKPOINT_TAG_FILES)
            got_files(saver, source, length);
        else if (tag == CHECKPOINT_TAG_UNSAFE)
            got_unsafe(saver, source, length);
        else if (tag == CHECKPOINT_TAG_WAITS)
            got_waits(saver, source);
        else if (tag == CHECKPOINT_TAG_GONE)
            got_gone(saver);
        else if (tag == CHECKPOINT_TAG_ENDS)
            got_ends(saver, source);
        else if (tag == CHECKPOINT_TAG_HANDLES && pvm_upkint(&handling, 1, 1) == 0)
            saver->handling = MAX_OF(saver->handling, handling);
        else if (tag == CHECKPOINT_TAG_WARNED && !saver->is_last)
            got_warned(saver);
        else if (tag == CHECKPOINT_TAG_WARNED && !saver->is_hurried)
            send_words(saver, source, CHECKPOINT_TAG_DONE, true, 0);
        pvm_freebuf(mid);
    }
    pvm_setcontext(context);
    return count;
}

static void read_host_names(struct saver *saver)
{
    map_free_values(&saver->host_names);
    HOST_TABLE_EACH(host) {
        char *name = mem_strdup(host->hi_name);
        need_memory(name && map_put(&saver->host_names, (uint32_t)host->hi_tid, name) == 0);
    }
}

void saver_seated(struct saver *saver, const int *tids)
{
    if (!saver)
        return;
    const bool is_first = !saver->tids;
    saver->tids = tids;
    if (saver->request->ask_copies)
        holds_watch(&saver->holds, tids, saver->job.size);
    read_host_names(saver);
    store_forget_found(&saver->store);
    /* --restart stores its first commit at once. After a restart that would pass for progress, and
     * a crash would be repeated once for each commit before it. */
    if (is_first && (!saver->request->restarts || saver->fruitless > 0))
        pause_rounds(saver, 0);
    else if (is_first || saver->wanted || saver->is_hurried)
        begin_checkpoint(saver);
}

static int64_t silence_ms(void)
{
    return (int64_t)(SILENCE_MS * settings_get(SETTING_PVM_PATIENCE).number);
}

void saver_expect_end(struct saver *saver, int64_t left_ms)
{
    const int64_t limit_ms = clock_monotonic_ms() + left_ms;
    if (saver && (!saver->limit_ms || limit_ms < saver->limit_ms))
        saver->limit_ms = limit_ms;
}

void saver_tick(struct saver *saver)
{
    if (!saver || !saver->tids)
        return;
    if (!saver->is_hurried && !saver->is_last)
        job_files_tick(&saver->files);
    const bool awaits_commit = saver->wanted && saver->holds.kind == CHECKPOINT_HOLD_IN_COMMIT &&
                               saver->holds.waiting.count == 0;
    if ((!saver->wanted || awaits_commit) && saver->limit_ms &&
        clock_monotonic_ms() + LEAD_MS + LEAD_FACTOR * saver->took_ms >= saver->limit_ms) {
        saver->due_ms = saver->limit_ms = 0;
        holds_hurry(&saver->holds);
    }
    if (awaits_commit && choose_hold(saver) == CHECKPOINT_HOLD_IN_CALL)
        begin_checkpoint(saver);
    begin_checkpoint_if_due(saver);
    if (saver->is_hurried && clock_monotonic_ms() > saver->heard_ms + silence_ms()) {
        out_explain("the last commit is not stored, because a member has not answered for %d s; it "
                    "answers in its next call of PVM",
                    (int)(silence_ms() / 1000));
        end_hurry(saver);
    }
}

/* ---- signals ---- */

void saver_hurry(struct saver *saver, bool is_last)
{
    if (!saver)
        return;
    saver->was_hurried = true;
    saver->is_last |= is_last;
    saver->hurries_next = saver_has_full_draft(saver);
    if (saver->is_hurried || !saver->tids)
        return;
    saver->is_hurried = true;
    saver->heard_ms = clock_monotonic_ms();
    holds_hurry(&saver->holds);
    if (!saver->store.draft.seats &&
        saver->holds.waiting.count == 0) /* else its pieces are coming */
        begin_checkpoint(saver);
}

bool saver_note_warning(struct saver *saver)
{
    saver->was_hurried = true;
    return saver->handling != CHECKPOINT_HANDLING_NONE;
}

bool saver_pass_signal(const struct saver *saver, int number)
{
    const bool is_urgent = saver->handling == CHECKPOINT_HANDLING_OWN ||
                           saver->handling == CHECKPOINT_HANDLING_UNKNOWN;
    for (uint32_t i = 0; saver->tids && i < saver->job.size; i++) {
        if (is_urgent)
            pvm_sendsig(saver->tids[i], number);
        else
            send_words(saver, saver->tids[i], CHECKPOINT_TAG_SIGNAL, number, 0);
    }
    return saver->tids != NULL;
}

bool saver_is_hurried(const struct saver *saver)
{
    return saver && saver->is_hurried;
}

void saver_give_up(struct saver *saver)
{
    if (saver)
        end_hurry(saver);
}
