/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the mailbox of runs, and matches reports to questions. */
#include "publish/viewer.h"

#include "base/mem.h"
#include "base/str.h"
#include "base/time_units.h"
#include "publish/host_table.h"
#include "publish/post.h"
#include "settings/settings.h"

#include <inttypes.h>
#include <pvm3.h>
#include <sys/time.h>

enum { TAG_REPORT = 1, LIST_AGAIN_US = 250000, LAST_REPORT_US = 1000000, NAME_BYTES = 320 };

struct watched {
    struct seen_run seen; /* first, so that pointers to both are the same */
    struct arena entry_texts, report_texts;
    char name[NAME_BYTES];
    int index; /* of its entry */
    bool is_listed;
    bool has_left;     /* its last report has come */
    uint32_t question; /* the last, while it is not answered; else 0 */
    uint64_t asked_us; /* of the first that is not answered */
    uint64_t gone_us;  /* when it has left the list */
    bool has_order;    /* the caller waits for the answer to |question| */
};

static const struct run_report no_report = {
    .reply = "", .command = "", .remark = "", .home = {false, "", ""}, .left_us = RUN_UNKNOWN_US};

static struct watched *watched_at(const struct viewer *viewer, size_t index)
{
    return (struct watched *)viewer->runs[index];
}

static struct watched *watched_of(const struct viewer *viewer, uint64_t id)
{
    for (size_t i = 0; i < viewer->count; i++)
        if (viewer->runs[i]->entry.id == id)
            return watched_at(viewer, i);
    return NULL;
}

/* ---- the list ---- */

static struct watched *add_watched(struct viewer *viewer)
{
    const int status = mem_grow((void **)&viewer->runs, &viewer->capacity, viewer->count + 1,
                                sizeof(struct seen_run *));
    struct watched *run = status == 0 ? mem_calloc(1, sizeof(*run)) : NULL;
    if (!run)
        return NULL;
    run->seen = (struct seen_run){.name = run->name, .contact = CONTACT_GONE, .report = no_report};
    viewer->runs[viewer->count++] = &run->seen;
    return run;
}

/* Takes over |texts| if the entry is news. */
static int take_entry(struct viewer *viewer, int index, const struct run_entry *entry,
                      struct arena *texts, bool is_foreign)
{
    struct watched *run = watched_of(viewer, entry->id);
    if (!run && !(run = add_watched(viewer)))
        return PvmNoMem;
    const struct run_entry *known = &run->seen.entry;
    const bool is_news = run->seen.contact == CONTACT_GONE || known->tid != entry->tid ||
                         known->context != entry->context;
    if (is_news && !run->is_listed) {
        arena_fini(&run->entry_texts);
        run->entry_texts = *texts;
        arena_init(texts);
        run->index = index;
        run->seen.entry = *entry;
        run->seen.tid = entry->tid;
        const char *host = arena_strdup(&run->entry_texts, host_table_name(entry->tid));
        run->seen.host = host ? host : "";
        run->seen.contact = is_foreign ? CONTACT_FOREIGN : CONTACT_ANSWERS;
        run->question = 0;
        run->has_left = false;
    }
    run->is_listed = true;
    return 0;
}

/* True if the entry at |index| is that of a run that answers, which is then marked as listed. Such
 * an entry is not read again, because each read is a command of the replicated log. */
static bool is_known(const struct viewer *viewer, int index, int owner)
{
    for (size_t i = 0; i < viewer->count; i++) {
        struct watched *run = watched_at(viewer, i);
        if (run->index == index && run->seen.tid == owner && !run->question && !run->has_left &&
            run->seen.contact == CONTACT_ANSWERS)
            return run->is_listed = true;
    }
    return false;
}

static int read_entry(struct viewer *viewer, int index, int owner)
{
    struct wr bytes = {0};
    struct arena texts = {0};
    struct run_entry entry;
    if (is_known(viewer, index, owner))
        return 0;
    const int message = pvm_recvinfo(RUNS_MAILBOX, index, PvmMboxDefault);
    int status = message < 0 ? message : post_unpack(message, &bytes);
    const enum run_reading reading = run_entry_read(rd_init(bytes.bytes, bytes.length), &texts,
                                                    &entry);
    if (reading == READ_OTHER_VERSION)
        entry = (struct run_entry){.id = (uint64_t)owner << 32 | (uint32_t)index,
                                   .tid = owner,
                                   .name = "unknown",
                                   .kind = ""};
    if (status == 0 && reading != READ_INVALID)
        status = take_entry(viewer, index, &entry, &texts, reading != READ_OK);
    arena_fini(&texts);
    wr_fini(&bytes);
    return status == PvmNotFound ? 0 : status;
}

static void give_names(const struct viewer *viewer)
{
    for (size_t i = 0; i < viewer->count; i++) {
        struct watched *run = watched_at(viewer, i);
        bool has_twin = false;
        for (size_t k = 0; k < viewer->count && !has_twin; k++)
            has_twin = k != i && viewer->runs[k]->contact != CONTACT_GONE &&
                       str_equal(viewer->runs[k]->entry.name, run->seen.entry.name);
        const size_t length = str_format(run->name, NAME_BYTES, "%s", run->seen.entry.name);
        if (has_twin)
            str_format(run->name + length, NAME_BYTES - length, "@%06" PRIx64,
                       run->seen.entry.id >> 40);
    }
}

static int list_runs(struct viewer *viewer)
{
    struct pvmmboxinfo *classes;
    int count = 0;
    int status = pvm_getmboxinfo(RUNS_MAILBOX, &count, &classes);
    for (size_t i = 0; i < viewer->count; i++)
        watched_at(viewer, i)->is_listed = false;
    for (int i = 0; i < count && status >= 0; i++)
        for (int k = 0; k < classes[i].mi_nentries && status >= 0; k++)
            if (str_equal(classes[i].mi_name, RUNS_MAILBOX))
                status = read_entry(viewer, classes[i].mi_indices[k], classes[i].mi_owners[k]);
    for (size_t i = 0; i < viewer->count && status >= 0; i++) {
        struct watched *run = watched_at(viewer, i);
        if (run->is_listed || run->seen.contact == CONTACT_GONE)
            continue;
        run->seen.contact = CONTACT_GONE;
        run->gone_us = post_now_us();
    }
    give_names(viewer);
    return MIN_OF(status, 0);
}

/* ---- questions and reports ---- */

static int send_question(struct viewer *viewer, struct watched *run, struct run_question question)
{
    const struct run_entry *entry = &run->seen.entry;
    if (run->has_left)
        return 0;
    viewer->last_number = viewer->last_number % UINT32_MAX + 1;
    question.context = viewer->context;
    question.tag = TAG_REPORT;
    question.drainer = pvm_mytid();
    question.number = viewer->last_number;
    const struct address to = {entry->tid, entry->context, entry->tag};
    const int status = post_question(&to, question);
    if (!run->question)
        run->asked_us = post_now_us();
    run->question = question.number;
    return status == PvmSysErr || status == PvmNoMem ? status : 0; /* else the run is about to go */
}

static void take_report(const struct viewer *viewer, int message)
{
    struct wr bytes = {0};
    struct arena texts = {0};
    struct run_report report;
    const bool is_valid = post_unpack(message, &bytes) == 0 &&
                          run_report_read(rd_init(bytes.bytes, bytes.length), &texts, &report) ==
                              READ_OK;
    struct watched *run = is_valid ? watched_of(viewer, report.id) : NULL;
    wr_fini(&bytes);
    if (!run) {
        arena_fini(&texts);
        return;
    }
    arena_fini(&run->report_texts);
    run->report_texts = texts;
    run->seen.report = report;
    if (!run->seen.has_report)
        run->seen.started_us = post_wall_us() - report.elapsed_us;
    run->seen.has_report = true;
    run->has_order &= report.number != run->question;
    run->has_left = report.number == 0;
    if (report.number == run->question || run->has_left)
        run->question = 0;
    if (run->seen.contact == CONTACT_SILENT)
        run->seen.contact = CONTACT_ANSWERS;
}

/* Returns 1 if a report came in time, 0 if none did, or an error. */
static int receive_report(const struct viewer *viewer, uint64_t wait_us)
{
    struct timeval wait = {(time_t)(wait_us / US_PER_S), (suseconds_t)(wait_us % US_PER_S)};
    const int message = pvm_trecv(-1, TAG_REPORT, &wait);
    if (message > 0)
        take_report(viewer, message);
    return MIN_OF(message, 1);
}

static bool owes_answer(const struct watched *run)
{
    return run->question && run->seen.contact == CONTACT_ANSWERS;
}

static bool is_awaited(const struct viewer *viewer, const struct watched *only)
{
    for (size_t i = 0; i < viewer->count; i++)
        if ((!only || only == watched_at(viewer, i)) && owes_answer(watched_at(viewer, i)))
            return true;
    return false;
}

/* A run sends its last report before it leaves the list, but the report may take longer to come.
 * Without this wait, a run that has ended well would seem to be lost. */
static int await_last_report(const struct viewer *viewer, const struct watched *run)
{
    const uint64_t end_us = run->gone_us + LAST_REPORT_US;
    int status = run->seen.contact == CONTACT_GONE && run->seen.has_report ? 1 : 0;
    while (status > 0 && !run->has_left) {
        const uint64_t now_us = post_now_us();
        status = receive_report(viewer, end_us - MIN_OF(now_us, end_us));
    }
    return status;
}

/* Waits for |only|, or for all. A run that ends never answers, so the list is read again. */
static int await_answers(struct viewer *viewer, const struct watched *only, uint64_t wait_us)
{
    const uint64_t patience = (uint64_t)settings_get(SETTING_PVM_PATIENCE).number;
    const uint64_t end_us = post_now_us() + wait_us * patience;
    int status = 0;
    for (uint64_t now; status >= 0 && is_awaited(viewer, only) && (now = post_now_us()) < end_us;)
        if ((status = receive_report(viewer, MIN_OF(end_us - now, LIST_AGAIN_US))) == 0)
            status = list_runs(viewer);
    for (size_t i = 0; i < viewer->count && status >= 0; i++)
        status = await_last_report(viewer, watched_at(viewer, i));
    for (size_t i = 0; i < viewer->count; i++) {
        struct watched *run = watched_at(viewer, i);
        if (owes_answer(run))
            run->seen.contact = CONTACT_SILENT;
        run->seen.silent_us = run->seen.contact == CONTACT_SILENT ? post_now_us() - run->asked_us
                                                                  : 0;
    }
    return MIN_OF(status, 0);
}

/* ---- the calls ---- */

/* The caller's context and receive buffer, which are restored at the end of each call. */
struct outside {
    int context, buffer;
};

static int enter_context(struct viewer *viewer, struct outside *outside)
{
    if (viewer->context <= 0) {
        viewer->context = pvm_newcontext();
        viewer->last_number = (uint32_t)post_new_id(); /* the context may have been another's */
    }
    if (viewer->context < 0)
        return viewer->context;
    *outside = (struct outside){pvm_setcontext(viewer->context), pvm_setrbuf(0)};
    return 0;
}

static int leave_context(const struct outside *outside, int status)
{
    const int ours = pvm_setrbuf(MAX_OF(outside->buffer, 0));
    if (ours > 0)
        pvm_freebuf(ours);
    pvm_setcontext(MAX_OF(outside->context, 0));
    return status;
}

int viewer_listen(struct viewer *viewer, uint64_t wait_us)
{
    struct outside outside;
    int status = enter_context(viewer, &outside);
    if (status < 0)
        return status;
    status = receive_report(viewer, wait_us);
    return leave_context(&outside, MIN_OF(status, 0));
}

int viewer_look(struct viewer *viewer, bool wants_jobs, uint64_t wait_us)
{
    const struct run_question question = {.wants_jobs = wants_jobs, .job = RUN_ALL_JOBS};
    struct outside outside;
    int status = enter_context(viewer, &outside);
    if (status < 0)
        return status;
    while ((status = receive_report(viewer, 0)) > 0)
        continue;
    status = status < 0 ? status : list_runs(viewer);
    for (size_t i = 0; i < viewer->count && status == 0; i++)
        if (viewer->runs[i]->contact == CONTACT_ANSWERS && !watched_at(viewer, i)->question)
            status = send_question(viewer, watched_at(viewer, i), question);
    return leave_context(&outside, status < 0 ? status : await_answers(viewer, NULL, wait_us));
}

static int give_order(struct viewer *viewer, struct seen_run *run, struct run_question question,
                      uint64_t wait_us)
{
    struct watched *watched = (struct watched *)run;
    struct outside outside;
    int status = enter_context(viewer, &outside);
    if (status < 0)
        return status;
    watched->has_order = true;
    if (run->contact == CONTACT_ANSWERS || run->contact == CONTACT_SILENT) {
        run->contact = CONTACT_ANSWERS;
        status = send_question(viewer, watched, question);
        status = status < 0 ? status : await_answers(viewer, watched, wait_us);
    }
    if (watched->has_order && run->contact != CONTACT_SILENT) {
        run->report.is_refused = true;
        run->report.reply = run->contact == CONTACT_FOREIGN
                                ? "it runs another release; use the pvm of that release"
                                : "it has ended";
    }
    return leave_context(&outside, status);
}

int viewer_order(struct viewer *viewer, struct seen_run *run, enum run_order order, uint64_t job,
                 uint64_t wait_us)
{
    return give_order(viewer, run,
                      (struct run_question){.wants_jobs = true, .order = order, .job = job},
                      wait_us);
}

int viewer_set(struct viewer *viewer, struct seen_run *run, const char *words, uint64_t wait_us)
{
    struct run_question question = {.order = ORDER_SET, .job = RUN_ALL_JOBS};
    return str_copy(question.words, sizeof(question.words), words) == 0
               ? give_order(viewer, run, question, wait_us)
               : PvmBadParam;
}

struct seen_run *viewer_find(const struct viewer *viewer, const char *name)
{
    struct seen_run *found = NULL;
    char tid[16];
    for (size_t i = 0; i < viewer->count; i++) {
        struct seen_run *run = viewer->runs[i];
        str_format(tid, sizeof(tid), "t%x", (unsigned)run->tid);
        if ((str_equal(run->name, name) || str_equal(tid, name)) &&
            (!found || found->contact == CONTACT_GONE))
            found = run;
    }
    return found;
}

void viewer_forget(struct viewer *viewer, struct seen_run *run)
{
    struct watched *watched = (struct watched *)run;
    size_t kept = 0;
    for (size_t i = 0; i < viewer->count; i++)
        if (viewer->runs[i] != run)
            viewer->runs[kept++] = viewer->runs[i];
    viewer->count = kept;
    arena_fini(&watched->entry_texts);
    arena_fini(&watched->report_texts);
    mem_free(watched);
}

void viewer_forget_gone(struct viewer *viewer)
{
    for (size_t i = viewer->count; i-- > 0;)
        if (viewer->runs[i]->contact == CONTACT_GONE)
            viewer_forget(viewer, viewer->runs[i]);
}

void viewer_close(struct viewer *viewer)
{
    while (viewer->count > 0)
        viewer_forget(viewer, viewer->runs[viewer->count - 1]);
    mem_free(viewer->runs);
    if (viewer->context > 0)
        pvm_freecontext(viewer->context);
    *viewer = (struct viewer){0};
}
