/* SPDX-License-Identifier: BSD-3-Clause */
/* Puts the attempts of a journal together, and commits those with a result. */
#include "runs/results/render.h"

#include "base/mem.h"
#include "run/output/results.h"
#include "runs/journal/outcome.h"
#include "runs/journal/remarks.h"
#include "runs/results/answer.h"
#include "runs/results/manifest.h"

#include <inttypes.h>
#include <sys/stat.h>

/* An attempt of a job, as far as its records have been read. */
struct assembly {
    struct job *job;
    uint64_t offset; /* no record of the attempt begins before it */
    char host[256];
};

static void assembly_free(struct renderer *renderer, struct assembly *assembly)
{
    if (!assembly)
        return;
    output_discard(&renderer->output, assembly->job);
    strbuf_fini(&assembly->job->result.reason);
    strbuf_fini(&assembly->job->binding.values);
    mem_free(assembly->job);
    mem_free(assembly);
}

static struct assembly *assembly_begin(struct renderer *renderer, uint64_t number, uint64_t offset)
{
    assembly_free(renderer, map_remove(&renderer->attempts, number));
    struct assembly *assembly = entry_make(&renderer->attempts, number, sizeof(*assembly));
    assembly->offset = offset;
    assembly->job = allocate(1, sizeof(struct job));
    assembly->job->binding = outcome_binding(renderer->catalog, number, 0);
    return assembly;
}

/* ---- output ---- */

static bool wants_stream(const struct renderer *renderer, uint8_t stream)
{
    if (renderer->kind != RENDER_FILES)
        return stream < STREAM_FILES;
    return stream == STREAM_FILES || (stream < STREAM_FILES && renderer->spec.options.results);
}

static void store_files(struct renderer *renderer, const struct job *job, enum attempt_fate fate);

/* Returns the verdict by which the run has lost |worker| and its results, or NULL. */
static const struct rejection *find_loss(const struct renderer *renderer, uint32_t worker)
{
    const struct rejections *rejections = &renderer->catalog->rejections;
    for (size_t i = 0; i < rejections->lost_hosts.count; i++) {
        const uint64_t key = rejections->lost_hosts.entries[i].key;
        const struct rejection *item =
            &rejections->items[map_get_flags(&rejections->lost_hosts, key) - 1];
        if (item->kind == REJECTS_HOST && item->worker == worker)
            return item;
    }
    return NULL;
}

/* After a verdict. Discards the output so far of the attempts on a lost host. */
static void drop_lost_attempts(struct renderer *renderer)
{
    for (size_t i = renderer->attempts.count; i-- > 0;) {
        const uint64_t number = renderer->attempts.entries[i].key;
        const struct assembly *assembly = renderer->attempts.entries[i].value;
        if (!find_loss(renderer, assembly->job->worker))
            continue;
        renderer->has_printed_discarded |= assembly->job->is_printed;
        assembly_free(renderer, map_remove(&renderer->attempts, number));
    }
}

static void take_output(struct renderer *renderer, const struct journal_record *record,
                        uint64_t offset)
{
    struct journal_output output;
    const struct assembly *earlier = map_get(&renderer->attempts, record->number);
    journal_read_output(record->body, &output);
    if (find_loss(renderer, output.worker))
        return;
    if (earlier && output.position == 0 &&
        renderer->catalog->result_count >= renderer->stored_count)
        store_files(renderer, earlier->job, FATE_SUPERSEDED);
    const struct assembly *assembly = output.position == 0
                                          ? assembly_begin(renderer, record->number, offset)
                                          : map_get(&renderer->attempts, record->number);
    if (!assembly)
        return;
    assembly->job->worker = output.worker;
    assembly->job->position += rd_left(&output.bytes);
    if (wants_stream(renderer, output.stream))
        output_take(&renderer->output, assembly->job, output.stream, (const char *)output.bytes.at,
                    rd_left(&output.bytes));
}

/* ---- results ---- */

static void commit_job(struct renderer *renderer, struct assembly *assembly)
{
    if (assembly && renderer->error->length == 0)
        output_commit(&renderer->output, assembly->job);
    assembly_free(renderer, assembly);
}

/* A job that is retried comes out of turn. */
static void commit_in_order(struct renderer *renderer, struct assembly *assembly)
{
    const uint64_t number = assembly->job->binding.number;
    if (number < renderer->next_job) {
        commit_job(renderer, assembly);
        return;
    }
    assembly_free(renderer, map_remove(&renderer->held, number));
    need_memory(map_put(&renderer->held, number, assembly) == 0);
    while (map_get(&renderer->held, renderer->next_job))
        commit_job(renderer, map_remove(&renderer->held, renderer->next_job++));
}

static void copy_result(struct assembly *assembly, const struct journal_result *result)
{
    struct job *job = assembly->job;
    string_of_rest(assembly->host, sizeof(assembly->host), result->host);
    job->host = assembly->host;
    job->sent_bytes = result->sent_bytes;
    job->binding.slot = result->slot;
    job->streams[STREAM_OUT].total_bytes = result->printed_bytes[STREAM_OUT];
    job->result = (struct result){.start_us = result->start_us,
                                  .run_us = result->run_us,
                                  .exit_status = result->exit_status,
                                  .signal = result->signal,
                                  .slot = result->slot};
    if (rd_left(&result->reason) > 0)
        text_add_rest(&job->result.reason, result->reason);
    job->result.is_cancelled = reason_code_of(result->code, job->result.reason.text) ==
                               REASON_JOB_CANCELLED;
}

/* True if the result has to do without its output. Counts those whose output was wanted. */
static bool is_dropped(struct renderer *renderer, uint64_t job, struct journal_result result)
{
    const struct assembly *assembly = map_get(&renderer->attempts, job);
    const uint64_t result_number = renderer->catalog->result_count;

    if (result_number > renderer->dropped_count || result_number <= renderer->stored_count ||
        result.output_bytes == 0 || (assembly && assembly->job->position == result.output_bytes))
        return false;
    const uint64_t printed = result.printed_bytes[STREAM_OUT] + result.printed_bytes[STREAM_ERR];
    const bool lacks_files = printed < result.output_bytes && renderer->kind == RENDER_FILES;
    if (lacks_files || (printed > 0 && wants_stream(renderer, STREAM_OUT)))
        renderer->lacking_count++;
    return true;
}

static void note_file(void *context, const struct returned_file *file)
{
    struct renderer *renderer = context;
    manifest_add(&renderer->manifest, renderer->catalog->result_count, file);
}

static void store_files(struct renderer *renderer, const struct job *job, enum attempt_fate fate)
{
    const uint64_t number = job->binding.number, result_number = renderer->catalog->result_count;
    struct output *output = &renderer->output;
    struct strbuf conflicts = {0};
    const struct destination to = {.spools = &output->spools,
                                   .syncs = &output->committer.syncs,
                                   .display = output->display,
                                   .error = renderer->error,
                                   .conflicts = &conflicts,
                                   .per_host = &renderer->spec.options.per_host,
                                   .is_resumed = renderer->stored_count > 0,
                                   .fate = fate,
                                   .detached_us = renderer->catalog->id,
                                   .is_own_computer = renderer->is_own_computer,
                                   .is_own_folder = renderer->is_own_folder,
                                   .has_several_jobs = renderer->catalog->count > 1,
                                   .is_rejected = catalog_rejection(renderer->catalog, number),
                                   .note = note_file,
                                   .context = renderer};
    if (renderer->kind == RENDER_FILES && returned_store(&to, job) && renderer->is_own_folder &&
        fate == FATE_COUNTS && result_is_success(&job->result))
        conflicts_reject(&renderer->conflicts, job, result_number);
    conflicts_add(&renderer->conflicts, fate == FATE_COUNTS ? number : 0, result_number,
                  &conflicts);
}

static bool has_newer_folder(struct renderer *renderer, const struct job *job)
{
    static bool is_told;
    const uint64_t end_us = job->result.start_us + job->result.run_us;
    if (!results_are_newer(&renderer->spec.options, &job->binding,
                           MAX_OF(end_us, renderer->catalog->id)))
        return false;
    if (!is_told)
        display_say(&renderer->display,
                    "%s has newer results, first for job %" PRIu64 ", which stay; to get those of "
                    "this run, fetch into another directory",
                    renderer->spec.options.results, job->binding.number);
    is_told = true;
    return true;
}

static void take_result(struct renderer *renderer, const struct journal_record *record)
{
    struct output *output = &renderer->output;
    const bool has_folder = output->resume.has_folder;
    const struct catalog *known = renderer->known;
    const uint64_t result_number = renderer->catalog->result_count;
    const bool is_replaced = known && catalog_has_replaced(known, record->number, result_number);
    struct journal_result result;
    if (map_get_flags(&renderer->catalog->rejections.discarded, result_number) ||
        (known && renderer->kind == RENDER_PRINT &&
         (is_replaced || result_number > known->result_count))) {
        assembly_free(renderer, map_remove(&renderer->attempts, record->number));
        return;
    }
    journal_read_result(record->body, &result);
    if (result.fate != FATE_COUNTS &&
        rejections_find_host(&renderer->catalog->rejections, result.host) &&
        !map_get(&renderer->attempts, record->number))
        return; /* its files are discarded */
    catalog_amend_result(renderer->catalog, record->number, &result);
    const bool lacks_output = is_dropped(renderer, record->number, result);
    if (lacks_output && renderer->kind != RENDER_FILES)
        return;
    const bool is_stored = lacks_output || result_number <= renderer->stored_count;
    if (result.output_bytes == 0 || !map_get(&renderer->attempts, record->number))
        assembly_begin(renderer, record->number, 0);
    struct assembly *assembly = map_remove(&renderer->attempts, record->number);
    struct job *job = assembly->job;
    copy_result(assembly, &result);
    if (!is_stored && job->position != result.output_bytes)
        text_fail(renderer->error,
                  "a part of the output of job %" PRIu64 " is missing; fetch "
                  "again with --all",
                  record->number);
    /* A later attempt has built on these files. But the own folder has had them before a retry. */
    const bool is_outdated = is_replaced && renderer->is_own_folder &&
                             !fate_is_continued(result.fate) &&
                             catalog_job(known, record->number)->state != CATALOG_OPEN;
    if (!is_stored && !is_outdated)
        store_files(renderer, job, (enum attempt_fate)result.fate);
    if (result.fate != FATE_COUNTS) {
        assembly_free(renderer, assembly);
        return;
    }
    spool_clear(&output->spools, &job->streams[STREAM_FILES].spool);
    output->resume.has_folder = has_folder && !is_stored && !has_newer_folder(renderer, job);
    if (renderer->spec.options.keep_order)
        commit_in_order(renderer, assembly);
    else
        commit_job(renderer, assembly);
    output->resume.has_folder = has_folder;
}

void render_take(struct renderer *renderer, const struct journal_record *record, uint64_t offset)
{
    const bool tells_notes = renderer->kind == RENDER_LIVE && !renderer->known;
    const bool is_wanted = !renderer->only_job || record->number == renderer->only_job;
    if (record->type == JOURNAL_OUTPUT && is_wanted)
        take_output(renderer, record, offset);
    else if (record->type == JOURNAL_RESULT && is_wanted)
        take_result(renderer, record);
    else if (record->type == JOURNAL_EVIDENCE || record->type == JOURNAL_VERDICT)
        drop_lost_attempts(renderer);
    else if (record->type == JOURNAL_NOTE && tells_notes && record->number == 1)
        remarks_add(strbuf_text(&renderer->catalog->note));
    else if (record->type == JOURNAL_NOTE && tells_notes)
        display_say(&renderer->display, "%s", strbuf_text(&renderer->catalog->note));
}

void render_flush(struct renderer *renderer)
{
    while (renderer->held.count > 0)
        commit_job(renderer, map_remove(&renderer->held, renderer->next_job++));
}

uint64_t render_needs(const struct renderer *renderer, uint64_t end)
{
    MAP_EACH(const struct assembly, attempt, &renderer->attempts)
        end = MIN_OF(end, attempt->offset);
    return renderer->output.table.printer ? 0 : end;
}

/* ---- begin and end ---- */

int render_open(struct renderer *renderer)
{
    struct options *options = &renderer->spec.options;
    struct output *output = &renderer->output;
    *output = (struct output){
        .options = options, .display = &renderer->display, .error = renderer->error};
    renderer->next_job = 1;
    if (spec_read(&renderer->catalog->spec, &renderer->spec, renderer->error) < 0)
        return -1;
    options->tells_starts = false;
    options->is_json |= answer_is_json();
    options->keep_order &= renderer->kind != RENDER_LIVE || options->is_json;
    options->is_live = renderer->kind == RENDER_LIVE;
    if (renderer->kind == RENDER_FILES) {
        options->is_quiet = output->rewrites = true;
        options->is_json = options->prints_commands = false;
        umask(renderer->spec.plan.umask & 0777);
    } else {
        options->results = options->log = NULL;
    }
    display_init(&renderer->display, options);
    renderer->display.say = renderer->say;
    renderer->display.context = renderer->context;
    if (output_open(output) < 0)
        return -1;
    output->printer.tags_after_cr = options->is_live;
    options->keep_order &= renderer->kind != RENDER_FILES || output->table.printer;
    return 0;
}

/* The next fetch names missing folders of --results again; for other files a warning stays. */
static void tell_lacking(struct renderer *renderer)
{
    char text[256];
    str_format(text, sizeof(text),
               "%" PRIu64 " of the results were dropped after an earlier fetch, "
               "and are only where that has put them; copy them from there, or start a new run",
               renderer->lacking_count);
    if (renderer->kind != RENDER_FILES || !renderer->spec.options.results)
        display_say(&renderer->display, "%s", text);
    if (renderer->kind == RENDER_FILES)
        text_fail(renderer->error, "%s", text);
}

static void drop_assemblies(struct renderer *renderer, struct map *assemblies)
{
    MAP_EACH(struct assembly, assembly, assemblies)
        assembly_free(renderer, assembly);
    map_fini(assemblies);
}

void render_close(struct renderer *renderer)
{
    if (renderer->lacking_count > 0)
        tell_lacking(renderer);
    drop_assemblies(renderer, &renderer->attempts);
    drop_assemblies(renderer, &renderer->held);
    if (renderer->kind == RENDER_FILES && renderer->is_own_folder)
        read_only_note_added(&renderer->spec.options.read_only, NEVER, &(struct strbuf){0});
    output_close(&renderer->output);
    spec_fini(&renderer->spec);
    judging_fini(&renderer->judging);
    strbuf_fini(&renderer->manifest);
    conflicts_fini(&renderer->conflicts);
}
