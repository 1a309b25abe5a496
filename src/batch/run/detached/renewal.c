/* SPDX-License-Identifier: BSD-3-Clause */
/* Looks at the files in the run's own folder. */
#include "run/detached/renewal.h"

#include "run/detached/fetch.h"
#include "run/detached/launch.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

struct sending {
    const struct renewal *renewal;
    bool has_paused;
};

/* Returns a descriptor of the former working directory, or -1 if the folder is not here. */
static int enter_folder(const struct renewal *renewal)
{
    if (!fetch_is_at_origin(&renewal->access->found.card))
        return -1;
    const int former = open(".", O_RDONLY | O_CLOEXEC);
    if (former >= 0 && chdir(renewal->plan->folders.text) < 0) {
        close(former);
        return -1;
    }
    return former;
}

static void leave_folder(const struct renewal *renewal, int former)
{
    if (fchdir(former) < 0)
        fail_to_write(renewal->access->error, ".");
    close(former);
}

/* A controller that has to be started would begin the open jobs with the old files. */
static int append(void *context, struct rd records)
{
    struct sending *sending = context;
    const struct renewal *renewal = sending->renewal;
    const bool pauses = renewal->access->found.finding != FOUND_LIVE &&
                        !catalog_is_over(renewal->catalog) && !renewal->catalog->is_paused;
    sending->has_paused |= pauses;
    if (launch_again(renewal->access, renewal->is_forced, pauses) < 0)
        return -1;
    return access_append(renewal->access, records);
}

static bool will_run(const struct renewal *renewal, uint64_t number)
{
    const enum catalog_state state = catalog_job(renewal->catalog, number)->state;
    return state == CATALOG_OPEN || (state == CATALOG_FAILED && renewal->retries &&
                                     (!renewal->retried || renewal->retried == number));
}

static void list_inputs(const struct renewal *renewal, struct strbuf *files)
{
    for (uint64_t number = 1; number <= renewal->catalog->count; number++) {
        const struct rd values = catalog_values(renewal->catalog, number);
        struct binding job = {.number = number};
        if (!will_run(renewal, number))
            continue;
        text_add(&job.values, values.at, rd_left(&values));
        plan_list_files(renewal->plan, &job, files);
        strbuf_fini(&job.values);
    }
}

int renewal_send(const struct renewal *renewal)
{
    struct access *access = renewal->access;
    struct sending sending = {.renewal = renewal};
    struct packing packing = {.folder = renewal->plan->folders.text,
                              .take = append,
                              .context = &sending,
                              .error = access->error,
                              .catalog = renewal->catalog,
                              .tells = true};
    struct strbuf common = {0}, inputs = {0};
    const int former = enter_folder(renewal);
    spec_list_common_files(renewal->plan, &common);
    list_inputs(renewal, &inputs);
    if (former >= 0) {
        WORDS_EACH(path, &common)
            stage_pack(&packing, path, true);
        WORDS_EACH(path, &inputs)
            stage_pack(&packing, path, false);
        stage_finish(&packing, &(struct wr){0});
        leave_folder(renewal, former);
    } else if (common.length + inputs.length > 0) {
        fprintf(stderr,
                "pvm run: the files that %s has sent stay as they were; only a command on %s finds "
                "changes in %s\n",
                access->name, access->found.card.origin, packing.folder);
    }
    if (sending.has_paused && access->error->length == 0)
        access_order(access, JOURNAL_RESUME, 0, "");
    strbuf_fini(&common);
    strbuf_fini(&inputs);
    return access->error->length > 0 ? -1 : 0;
}

void renewal_warn(const struct renewal *renewal)
{
    const struct packing packing = {.folder = renewal->plan->folders.text,
                                    .catalog = renewal->catalog};
    struct strbuf common = {0};
    const int former = enter_folder(renewal);
    if (former < 0)
        return;
    spec_list_common_files(renewal->plan, &common);
    WORDS_EACH(path, &common)
        if (stage_differs(&packing, path))
            fprintf(stderr,
                    "pvm run: %s has changed since it was sent; a job in this folder finds the new "
                    "one, and others the old, until add, retry or resume sends it\n",
                    path);
    leave_folder(renewal, former);
    strbuf_fini(&common);
}
