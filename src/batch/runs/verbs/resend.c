/* SPDX-License-Identifier: BSD-3-Clause */
/* Looks at the files in the run's own folder. */
#include "runs/verbs/resend.h"

#include "runs/journal/outcome.h"
#include "runs/journal/registry.h"
#include "runs/results/fetch.h"
#include "runs/results/judging.h"
#include "runs/verbs/launch.h"
#include "runs/verbs/push.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

struct sending {
    const struct resend *resend;
    bool has_paused;
};

/* Returns a descriptor of the former working directory, or -1 if the folder is not here. */
static int enter_folder(const struct resend *resend)
{
    if (!fetch_is_at_origin(&resend->client->found.locator))
        return -1;
    const int former = open(".", O_RDONLY | O_CLOEXEC);
    if (former >= 0 && chdir(resend->spec->plan.folders.text) < 0) {
        close(former);
        return -1;
    }
    return former;
}

static void leave_folder(const struct resend *resend, int former)
{
    if (fchdir(former) < 0)
        fail_to_write(resend->error, ".");
    close(former);
}

/* A controller that has to be started for these records begins paused, or it would start the open
 * jobs with the old files. */
static int append_files(void *context, struct rd records)
{
    struct sending *sending = context;
    const struct resend *resend = sending->resend;
    const bool pauses = !run_client_is_live(resend->client) && !catalog_is_over(resend->catalog) &&
                        !resend->catalog->is_paused;
    sending->has_paused |= pauses;
    if (launch_again(resend->client, resend->is_forced, pauses, resend->error) < 0)
        return -1;
    return run_client_append(resend->client, records, resend->error);
}

static bool will_run(const struct resend *resend, uint64_t number)
{
    const enum catalog_state state = catalog_job(resend->catalog, number)->state;
    return state == CATALOG_OPEN || (state == CATALOG_FAILED && resend->retries &&
                                     (!resend->retried || resend->retried[number]));
}

static void list_inputs(const struct resend *resend, struct packing *packing, struct strbuf *files)
{
    for (uint64_t number = 1; number <= resend->catalog->count; number++) {
        if (!will_run(resend, number))
            continue;
        struct binding job = outcome_binding(resend->catalog, number, 0);
        plan_list_files(&resend->spec->plan, &job, files);
        if (packing)
            stage_list_outside(packing, &resend->spec->plan, &job, files);
        strbuf_fini(&job.values);
    }
}

static bool may_run_here(const struct options *options)
{
    for (size_t i = 0; i < options->host_list.count; i++)
        if (options->host_list.hosts[i].kind != LISTED_NAMED)
            return !options->no_local;
    return !options->no_local && !options->only_hosts;
}

static void note_added_here(const struct resend *resend)
{
    char path[PATH_BYTES];
    const struct options *options = &resend->spec->options;
    const struct locator *locator = &resend->client->found.locator;
    struct strbuf first_names = {0};
    if (!may_run_here(options))
        return;
    read_file(registry_path(locator, "names", "", path), &first_names);
    read_only_note_added(&options->read_only, locator->id, &first_names);
    strbuf_fini(&first_names);
}

/* The next attempt of a job is to find the files of the last. After a failure it begins anew, and
 * the next fetch names the cause. */
static void store_results(const struct resend *resend)
{
    struct strbuf ignored = {0};
    if (resend->catalog->file_bytes > 0)
        fetch_files(resend->client, resend->spec, resend->catalog, resend->spec->plan.folders.text,
                    FETCH_NEW, &ignored);
    strbuf_fini(&ignored);
}

static void pack_folder(const struct resend *resend, struct packing *packing)
{
    const struct locator *locator = &resend->client->found.locator;
    const bool has_jobs_here = !resend->spec->plan.options->no_local &&
                               !catalog_is_over(resend->catalog);
    struct map returned = {0};
    struct push push = {.client = resend->client, .packing = packing};
    packing->pusher = push_pusher(&push);
    fetch_list_returned(locator, packing->folder, &returned);
    stage_pack_folder(packing, locator,
                      (struct snapshot){.plan = &resend->spec->plan,
                                        .jobs_us = has_jobs_here ? locator->id : NEVER,
                                        .takes_recent = true,
                                        .returned = &returned});
    packing->pusher = (struct pusher){0};
    map_fini(&returned);
}

int resend_changed(const struct resend *resend)
{
    struct run_client *client = resend->client;
    struct sending sending = {.resend = resend};
    struct packing packing = {.folder = resend->spec->plan.folders.text,
                              .take = append_files,
                              .context = &sending,
                              .error = resend->error,
                              .catalog = resend->catalog,
                              .tells = true,
                              .added_paths = resend->added_paths};
    struct strbuf common = {0}, inputs = {0};
    const int former = enter_folder(resend);
    spec_list_common_files(&resend->spec->plan, &common);
    list_inputs(resend, former >= 0 ? &packing : NULL, &inputs);
    if (former >= 0) {
        stage_list_outside(&packing, &resend->spec->plan, NULL, &common);
        store_results(resend);
        note_added_here(resend);
        WORDS_EACH(path, &common)
            stage_pack(&packing, path, true);
        stage_pack_lists(&packing, &resend->spec->plan);
        WORDS_EACH(path, &inputs)
            stage_pack(&packing, path, false);
        if (catalog_stamp(resend->catalog, PLAN_STAGED_INVENTORY))
            pack_folder(resend, &packing);
        struct wr brief = {0};
        judging_renew_brief(&brief, resend->catalog);
        stage_finish(&packing, &brief);
        leave_folder(resend, former);
    } else if (common.length + inputs.length > 0 || stage_has_folder(resend->catalog)) {
        fprintf(stderr,
                "pvm run: the files that %s has sent stay as they were; only a command on %s finds "
                "changes in %s\n",
                client->name, client->found.locator.origin, packing.folder);
    }
    if (sending.has_paused && resend->error->length == 0)
        run_client_order(client, JOURNAL_RESUME, 0, "", resend->error);
    strbuf_fini(&common);
    strbuf_fini(&inputs);
    return text_status(resend->error);
}

void resend_note_added(const struct resend *resend)
{
    const int former = enter_folder(resend);
    if (former < 0)
        return;
    note_added_here(resend);
    leave_folder(resend, former);
}
