/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the results of a journal without their output, and looks for their files. */
#include "runs/results/verify.h"

#include "base/mem.h"
#include "run/output/results.h"
#include "run/output/results_table.h"
#include "run/util/tree.h"
#include "runs/journal/outcome.h"

#include <sys/stat.h>

/* Equal inputs and retries share a folder, in which the last result counts. */
static void check_folder(const struct options *options, const struct catalog *catalog, uint64_t job,
                         const struct journal_result *result, bool is_due, struct map *folders)
{
    struct binding binding = outcome_binding(catalog, job, result->slot);
    uint64_t key;
    if (results_are_whole(options, &binding, result->printed_bytes, &key) || !is_due)
        mem_free(map_remove(folders, key));
    else
        *(uint64_t *)entry_make(folders, key, sizeof(job)) = job;
    strbuf_fini(&binding.values);
}

void verify_results(struct run_client *client, const struct options *options,
                    const struct catalog *known, struct map *missing, struct strbuf *error)
{
    struct replay replay = {.client = client, .brief_until = NEVER};
    const uint64_t count = known->result_count;
    struct journal_record record;
    struct journal_result result;
    struct map folders = {0};
    struct stat table;
    uint64_t table_bytes = 0;
    enum replay_step step;
    const bool is_table = results_table_is_named(options);
    while (options->results && count > 0 &&
           (step = replay_next(&replay, &record, error)) < REPLAY_CAUGHT_UP) {
        if (step != REPLAY_RECORD || record.type != JOURNAL_RESULT)
            continue;
        const bool is_due = replay.catalog.result_count <= count;
        journal_read_result(record.body, &result);
        if (result.fate != FATE_COUNTS ||
            map_get_flags(&known->rejections.discarded, replay.catalog.result_count))
            continue;
        if (!is_table)
            check_folder(options, &replay.catalog, record.number, &result, is_due, &folders);
        else if (is_due)
            table_bytes += 1 + result.printed_bytes[STREAM_OUT] + result.printed_bytes[STREAM_ERR];
    }
    if (table_bytes && (stat(options->results, &table) < 0 || table.st_size < (off_t)table_bytes))
        set_add(missing, 0);
    MAP_EACH(const uint64_t, job, &folders)
        set_add(missing, *job);
    map_free_values(&folders);
    replay_fini(&replay, error->length > 0);
}

/* A name that all jobs share may match nothing new. */
static bool lacks_returned(const struct options *options, const struct binding *job)
{
    struct strbuf name = {0}, matches = {0};
    struct stat status;
    bool lacks_any = false;
    WORDS_EACH(pattern, &options->returns) {
        struct template_use use = {0};
        template_scan(&options->template, pattern, &use);
        text_cut(&name, 0);
        template_expand_for(
            &options->template, pattern, job,
            template_names_many(&options->template, pattern, job) ? job->values.text : NULL, &name);
        lacks_any |= use.any && lstat(strbuf_text(&name), &status) < 0 &&
                     tree_match(strbuf_text(&name), &matches) == 0;
    }
    strbuf_fini(&name);
    strbuf_fini(&matches);
    return lacks_any;
}

static bool has_left(const struct catalog *catalog, const struct locator *locator,
                     const struct options *options, uint64_t number,
                     const struct journal_result *result)
{
    char host[LOCATOR_HOST_BYTES];
    string_of_rest(host, sizeof(host), result->host);
    if (options->returns.length == 0)
        return !options->workdir && locator_burden(locator, host) > 0;
    struct binding job = outcome_binding(catalog, number, result->slot);
    const bool lacks_any = lacks_returned(options, &job);
    strbuf_fini(&job.values);
    return lacks_any;
}

struct left verify_left(const struct catalog *catalog, const struct locator *locator,
                        const struct options *options)
{
    struct left left = {0};
    struct journal_result result;
    bool wants_files = options->returns.length > 0;
    for (uint64_t number = 1; number <= catalog->count; number++) {
        if (catalog_job(catalog, number)->state != CATALOG_SUCCEEDED ||
            !catalog_result(catalog, number, &result))
            continue;
        if (result.output_bytes > result.printed_bytes[0] + result.printed_bytes[1])
            wants_files = true;
        else if (has_left(catalog, locator, options, number, &result) && left.count++ == 0)
            left.first_job = number;
    }
    return wants_files ? left : (struct left){0};
}
