/* SPDX-License-Identifier: BSD-3-Clause */
/* Looks at the predecessors of a run from the user's computer. */
#include "runs/verbs/after.h"

#include "base/mem.h"
#include "runs/journal/outcome.h"
#include "runs/results/fetch.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

enum { PAUSE_US_MIN = US_PER_S, PAUSE_US_MAX = 60 * US_PER_S }; /* a look may need logins */

/* ---- one predecessor ---- */

/* A session about a predecessor, whose failure is not that of the verb. */
struct look {
    struct session session;
    struct strbuf error;
};

/* Sets the state of |predecessor|, and its id if that is 0. look_close() follows. */
static void look_open(struct look *look, struct predecessor *predecessor)
{
    struct session *session = &look->session;
    struct run_client *client = &session->client;
    look->error = (struct strbuf){0};
    session_open(session, predecessor->name, predecessor->id, RESTART_JOBS, &look->error);
    const bool is_read = session_read(session) == 0;
    predecessor->id = client->id;
    predecessor->state = client->found.locator.id ? PREDECESSOR_ABSENT : PREDECESSOR_REMOVED;
    if (is_read && run_client_is_live(client)) {
        predecessor->state = locator_end(&client->found.locator);
    } else if (is_read && catalog_is_over(&session->replay.catalog)) {
        const struct outcome outcome = outcome_of(&session->replay.catalog, &session->spec.options);
        predecessor->state = outcome_end(&outcome);
    }
}

/* A predecessor that was taken up just now may wait for others in turn, which are older. */
static void look_close(struct look *look)
{
    if (look->session.restart.was_idle && look->error.length == 0)
        after_update(&look->session);
    session_close(&look->session);
    strbuf_fini(&look->error);
}

/* ---- a new run ---- */

/* The first look. True if its files are still to come. */
static bool find_predecessor(struct predecessor *predecessor, struct strbuf *error)
{
    struct look look;
    look_open(&look, predecessor);
    const struct catalog *catalog = &look.session.replay.catalog;
    const bool owes_files = catalog_is_over(catalog) &&
                            spec_makes_files(&look.session.spec.options, catalog) &&
                            look.session.client.found.locator.fetched < catalog->result_count;
    if (look.error.length > 0)
        text_fail(error, "--after%s: %s", predecessor->takes_any ? "-any" : "", look.error.text);
    look_close(&look);
    return owes_files;
}

/* |wait| brings the files, and for that changes the working directory. */
static void await_predecessor(struct predecessor *predecessor, void (*wait)(const char *name),
                              struct strbuf *error)
{
    struct look look;
    const int folder = open(".", O_RDONLY | O_CLOEXEC);
    wait(predecessor->name);
    if (fchdir(folder) < 0)
        text_fail(error, "cannot return to the working directory; cd to one that you can read");
    close(folder);
    look_open(&look, predecessor);
    if (run_client_is_live(&look.session.client) &&
        look.error.length == 0) { /* |wait| has brought the files */
        const struct outcome outcome = outcome_of(&look.session.replay.catalog,
                                                  &look.session.spec.options);
        predecessor->state = outcome_end(&outcome);
    }
    look_close(&look);
}

static void judge_predecessor(const struct predecessor *predecessor, bool may_wait,
                              struct strbuf *error)
{
    const enum predecessor_verdict verdict = predecessor_verdict(predecessor);
    if (error->length == 0 && verdict == PREDECESSOR_BROKEN) {
        text_addf(error, "no job has started: ");
        predecessor_explain(predecessor, error);
    } else if (verdict == PREDECESSOR_AWAITED && !may_wait) {
        text_fail(error, "no job has started: it comes after %s, which has not ended",
                  predecessor->name);
    }
}

/* A detached run takes the files that its options name along when it is submitted. */
static void refuse_sending(const struct options *options, const char *name, struct strbuf *error)
{
    if (options->transfers.length + options->basefiles.length > 0)
        text_fail(error,
                  "no run was started: --detach sends the files of --%s now, and %s may yet write "
                  "them; start this run after `pvm runs %s wait`, or leave out --detach",
                  options->transfers.length > 0 ? "transfer" : "basefile", name, name);
}

/* All predecessors are found before the wait for any, so that a wrong name is refused at once. */
int after_prepare(const struct options *options, void (*wait)(const char *name), struct wr *records,
                  struct strbuf *error)
{
    const size_t strict_count = words_count(&options->after);
    const size_t count = strict_count + words_count(&options->after_any);
    struct predecessor *all = allocate(count + 1, sizeof(*all));
    bool *owes_files = allocate(count + 1, sizeof(*owes_files));
    bool is_any_awaited = false;
    for (size_t i = 0; i < count && error->length == 0; i++) {
        const char *name = i < strict_count ? words_at(&options->after, i)
                                            : words_at(&options->after_any, i - strict_count);
        all[i].takes_any = i >= strict_count;
        str_copy(all[i].name, sizeof(all[i].name), name);
        if (locator_name_is_valid(name))
            owes_files[i] = find_predecessor(&all[i], error);
        else
            text_fail(error, "--after: \"%s\" is not the name of a detached run", name);
        judge_predecessor(&all[i], true, error);
    }
    for (size_t i = 0; i < count && error->length == 0; i++) {
        const bool waits = !options->detaches &&
                           predecessor_verdict(&all[i]) == PREDECESSOR_AWAITED;
        if (waits && !options->is_quiet)
            fprintf(stderr, "pvm run: the jobs wait until %s has %s\n", all[i].name,
                    all[i].takes_any ? "ended" : "succeeded");
        if (waits || owes_files[i])
            await_predecessor(&all[i], wait, error);
        judge_predecessor(&all[i], options->detaches, error);
        if (predecessor_verdict(&all[i]) == PREDECESSOR_AWAITED) {
            is_any_awaited = true;
            refuse_sending(options, all[i].name, error);
        }
        predecessor_put(records, &all[i]);
    }
    mem_free(all);
    mem_free(owes_files);
    if (error->length > 0)
        return -1;
    return is_any_awaited ? 1 : 0;
}

void after_bring_files(const struct session *session, void (*wait)(const char *name))
{
    const struct predecessors *all = &session->replay.catalog.predecessors;
    for (size_t i = 0; i < all->count; i++) {
        struct predecessor seen = all->items[i];
        struct strbuf ignored = {0}; /* the user may have removed that run */
        if (find_predecessor(&seen, &ignored))
            wait(seen.name);
        strbuf_fini(&ignored);
    }
}

void after_warn_of_program(const struct plan *plan)
{
    struct strbuf files = {0};
    plan_list_program(plan, &files);
    if (files.length > 0)
        fprintf(stderr,
                "pvm run: %s%s is sent as it is now, but jobs in this directory or in a copy may "
                "find a later edit; if an earlier run builds it, start this one after the end of "
                "that\n",
                files.text, words_count(&files) > 1 ? ", with what it needs," : "");
    strbuf_fini(&files);
}

/* ---- a run that waits ---- */

static int append_records(struct session *session, struct wr *records)
{
    const struct rd all = written_reader(records);
    const int status = records->length > 0 ? session_append(session, all) : 0;

    wr_fini(records);
    return status;
}

/* Only the computer that has started a run is sure to know its predecessors. Elsewhere, one that is
 * not found counts as absent and not as removed. */
void after_update(struct session *session)
{
    const struct predecessors *all = &session->replay.catalog.predecessors;
    struct wr records = {0};
    if (run_client_is_foreign(&session->client))
        return;
    for (size_t i = 0; i < all->count && replay_goes_on(&session->replay); i++) {
        struct predecessor seen = all->items[i];
        struct look look;
        if (predecessor_verdict(&seen) != PREDECESSOR_AWAITED)
            continue;
        look_open(&look, &seen);
        if (seen.state == PREDECESSOR_REMOVED &&
            !fetch_is_at_origin(&session->client.found.locator))
            seen.state = PREDECESSOR_ABSENT;
        if (seen.state == PREDECESSOR_ABSENT && !session->after_pause_us && look.error.length > 0)
            fprintf(stderr, "pvm run: %s\n", look.error.text);
        else if (seen.state == PREDECESSOR_ABSENT && !session->after_pause_us)
            fprintf(stderr,
                    "pvm run: %s waits for %s, which does not run; `pvm runs %s resume` resumes "
                    "that run\n",
                    session->client.name, seen.name, seen.name);
        if (predecessor_verdict(&seen) != PREDECESSOR_AWAITED)
            predecessor_put(&records, &seen);
        look_close(&look);
    }
    append_records(session, &records);
}

int after_check(struct session *session)
{
    const struct predecessors *all = &session->replay.catalog.predecessors;
    struct strbuf *error = session->error;
    for (size_t i = 0; i < all->count && error->length == 0; i++) {
        struct predecessor seen = all->items[i];
        struct look look;
        if (predecessor_verdict(&seen) != PREDECESSOR_BROKEN)
            continue;
        look_open(&look, &seen);
        look_close(&look);
        if (predecessor_verdict(&seen) != PREDECESSOR_BROKEN ||
            (seen.state == PREDECESSOR_REMOVED &&
             !fetch_is_at_origin(&session->client.found.locator)))
            continue;
        text_addf(error, "%s cannot continue: ", session->client.name);
        predecessor_explain(&seen, error);
        text_addf(error, ", unless `pvm runs %s set --no-after` drops that", session->client.name);
    }
    return text_status(error);
}

void after_update_new(const struct locator *locator)
{
    struct predecessor run = {.id = locator->id};
    struct look look;
    str_copy(run.name, sizeof(run.name), locator->name);
    look_open(&look, &run);
    look.session.restart.was_idle = true; /* so that look_close() updates it */
    look_close(&look);
}

void after_attend(struct session *session)
{
    const struct predecessors *all = &session->replay.catalog.predecessors;
    size_t i = 0;
    while (i < all->count && all->items[i].state != PREDECESSOR_ABSENT)
        i++;
    if (i == all->count || now_us() < session->after_us)
        return;
    after_update(session);
    session->after_pause_us = MIN_OF(2 * session->after_pause_us + PAUSE_US_MIN, PAUSE_US_MAX);
    session->after_us = now_us() + session->after_pause_us;
}

int after_waive(struct session *session)
{
    const struct predecessors *all = &session->replay.catalog.predecessors;
    struct wr records = {0};
    for (size_t i = 0; i < all->count; i++) {
        struct predecessor waived = all->items[i];
        waived.state = PREDECESSOR_WAIVED;
        predecessor_put(&records, &waived);
    }
    return append_records(session, &records);
}
