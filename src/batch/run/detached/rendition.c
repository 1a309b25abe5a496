/* SPDX-License-Identifier: BSD-3-Clause */
/* Puts the attempts of a journal together, and commits those with a result. */
#include "run/detached/rendition.h"

#include "base/mem.h"
#include "run/files/returned.h"

#include <inttypes.h>
#include <sys/stat.h>

struct assembly {
    struct job *job;
    uint64_t offset; /* no record of the attempt begins before it */
    char host[256];
};

static void assembly_free(struct rendition *rendition, struct assembly *assembly)
{
    if (!assembly)
        return;
    output_discard(&rendition->output, assembly->job);
    strbuf_fini(&assembly->job->binding.values);
    mem_free(assembly->job);
    mem_free(assembly);
}

static struct assembly *assembly_begin(struct rendition *rendition, uint64_t number,
                                       uint64_t offset)
{
    const struct rd values = catalog_values(rendition->catalog, number);
    assembly_free(rendition, map_remove(&rendition->attempts, number));
    struct assembly *assembly = entry_make(&rendition->attempts, number, sizeof(*assembly));
    assembly->offset = offset;
    assembly->job = allocate(1, sizeof(struct job) + STREAM_COUNT * sizeof(struct job_stream));
    assembly->job->stream_count = STREAM_COUNT;
    assembly->job->binding.number = number;
    text_add(&assembly->job->binding.values, values.at, rd_left(&values));
    return assembly;
}

/* ---- output ---- */

static bool wants_stream(const struct rendition *rendition, uint8_t stream)
{
    if (rendition->kind != RENDITION_FILES)
        return stream < STREAM_FILES;
    return stream == STREAM_FILES || (stream < STREAM_FILES && rendition->spec.options.results);
}

static void take_output(struct rendition *rendition, const struct journal_record *record,
                        uint64_t offset)
{
    struct journal_output output;
    journal_read_output(record->body, &output);
    const struct assembly *assembly = output.position == 0
                                          ? assembly_begin(rendition, record->number, offset)
                                          : map_get(&rendition->attempts, record->number);
    if (!assembly)
        return;
    assembly->job->position += rd_left(&output.bytes);
    if (wants_stream(rendition, output.stream))
        output_take(&rendition->output, assembly->job, output.stream, (const char *)output.bytes.at,
                    rd_left(&output.bytes));
}

/* ---- results ---- */

static void commit(struct rendition *rendition, struct assembly *assembly)
{
    if (assembly && rendition->error->length == 0)
        output_commit(&rendition->output, assembly->job);
    assembly_free(rendition, assembly);
}

/* A job that is retried comes out of turn. */
static void commit_in_order(struct rendition *rendition, struct assembly *assembly)
{
    const uint64_t number = assembly->job->binding.number;
    if (number < rendition->next_job) {
        commit(rendition, assembly);
        return;
    }
    assembly_free(rendition, map_remove(&rendition->held, number));
    need_memory(map_put(&rendition->held, number, assembly) == 0);
    while (map_get(&rendition->held, rendition->next_job))
        commit(rendition, map_remove(&rendition->held, rendition->next_job++));
}

static void fill_in(struct assembly *assembly, const struct journal_result *result)
{
    struct job *job = assembly->job;
    str_format(assembly->host, sizeof(assembly->host), "%.*s", (int)rd_left(&result->host),
               (const char *)result->host.at);
    job->host = assembly->host;
    job->sent_bytes = result->sent_bytes;
    job->binding.slot = result->slot;
    job->streams[STREAM_OUT].total_bytes = result->printed_bytes[STREAM_OUT];
    job->result = (struct result){result->start_us, result->run_us, result->exit_status,
                                  result->signal, .slot = result->slot};
    if (rd_left(&result->reason) > 0)
        text_add(&job->result.reason, result->reason.at, rd_left(&result->reason));
}

static void take_result(struct rendition *rendition, const struct journal_record *record)
{
    struct output *output = &rendition->output;
    const bool is_stored = rendition->catalog->result_count <= rendition->stored_count;
    const bool has_folder = output->resume.has_folder;
    struct journal_result result;
    journal_read_result(record->body, &result);
    if (result.output_bytes == 0 || !map_get(&rendition->attempts, record->number))
        assembly_begin(rendition, record->number, 0);
    struct assembly *assembly = map_remove(&rendition->attempts, record->number);
    struct job *job = assembly->job;
    fill_in(assembly, &result);
    if (!is_stored && job->position != result.output_bytes)
        text_fail(rendition->error,
                  "a part of the output of job %" PRIu64 " is missing; fetch "
                  "again with --all",
                  record->number);
    if (!is_stored)
        returned_store(&output->spools, job, rendition->stored_count > 0, rendition->catalog->id,
                       output->display, rendition->error);
    spool_clear(&output->spools, &job->streams[STREAM_FILES].spool);
    output->resume.has_folder = has_folder && !is_stored;
    if (rendition->spec.options.keep_order)
        commit_in_order(rendition, assembly);
    else
        commit(rendition, assembly);
    output->resume.has_folder = has_folder;
}

void rendition_take(struct rendition *rendition, const struct journal_record *record,
                    uint64_t offset)
{
    const bool is_wanted = !rendition->only_job || record->number == rendition->only_job;
    if (record->type == JOURNAL_OUTPUT && is_wanted)
        take_output(rendition, record, offset);
    else if (record->type == JOURNAL_RESULT && is_wanted)
        take_result(rendition, record);
    else if (record->type == JOURNAL_NOTE && rendition->kind == RENDITION_LIVE)
        display_say(&rendition->display, "%s", strbuf_text(&rendition->catalog->note));
}

void rendition_flush(struct rendition *rendition)
{
    while (rendition->held.count > 0)
        commit(rendition, map_remove(&rendition->held, rendition->next_job++));
}

uint64_t rendition_needs(const struct rendition *rendition, uint64_t end)
{
    for (size_t i = 0; i < rendition->attempts.count; i++)
        end = MIN_OF(end, ((const struct assembly *)rendition->attempts.entries[i].value)->offset);
    return rendition->output.sheet.printer ? 0 : end;
}

/* ---- begin and end ---- */

int rendition_open(struct rendition *rendition)
{
    struct options *options = &rendition->spec.options;
    struct output *output = &rendition->output;
    *output = (struct output){
        .options = options, .display = &rendition->display, .error = rendition->error};
    rendition->next_job = 1;
    if (spec_read(&rendition->catalog->spec, &rendition->spec, rendition->error) < 0)
        return -1;
    options->tells_starts = false;
    options->keep_order &= rendition->kind != RENDITION_LIVE || options->is_json;
    options->is_live = rendition->kind == RENDITION_LIVE;
    if (rendition->kind == RENDITION_FILES) {
        options->is_quiet = output->rewrites = true;
        options->is_json = options->prints_commands = false;
        umask(rendition->spec.plan.umask & 0777);
    } else {
        options->results = options->log = NULL;
    }
    display_init(&rendition->display, options);
    rendition->display.say = rendition->say;
    rendition->display.context = rendition->context;
    if (output_open(output) < 0)
        return -1;
    output->printer.tags_after_cr = options->is_live;
    options->keep_order &= rendition->kind != RENDITION_FILES || output->sheet.printer;
    return 0;
}

void rendition_close(struct rendition *rendition)
{
    struct map *const maps[] = {&rendition->attempts, &rendition->held};
    for (size_t i = 0; i < ARRAY_LEN(maps); i++) {
        for (size_t k = 0; k < maps[i]->count; k++)
            assembly_free(rendition, maps[i]->entries[k].value);
        map_fini(maps[i]);
    }
    if (rendition->output.options)
        output_close(&rendition->output);
    spec_fini(&rendition->spec);
}
