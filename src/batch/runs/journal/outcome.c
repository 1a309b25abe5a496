/* SPDX-License-Identifier: BSD-3-Clause */
/* The phase and the exit status of a run, and the description of a job. */
#include "runs/journal/outcome.h"

#include "run/controller/controller.h"
#include "run/controller/run_status.h"

/* ---- the run ---- */

enum run_phase outcome_phase(const struct locator *locator)
{
    if (locator_is_over(locator))
        return locator->done == locator->total ? PHASE_FINISHED : PHASE_STOPPED;
    return locator->is_paused ? PHASE_PAUSED : PHASE_WORKING;
}

bool outcome_reaches_halt(const struct catalog *catalog, const struct halt *halt)
{
    const uint64_t count = halt->counts_successes ? catalog->fresh_successes
                                                  : catalog->fresh_failures;
    return halt->count && count >= halt->count;
}

/* A halt at the last job leaves nothing to stop. */
static bool is_halted(const struct catalog *catalog, const struct halt *halt)
{
    if (catalog->is_stopped && catalog->open_count > 0)
        return catalog->stop_code == REASON_RUN_HALTED;
    return catalog->open_count == 0 && outcome_reaches_halt(catalog, halt);
}

struct outcome outcome_of(const struct catalog *catalog, const struct options *options)
{
    struct locator counts = {0};
    locator_update(&counts, catalog);
    struct outcome outcome = {.phase = outcome_phase(&counts),
                              .failed = counts.failed,
                              .is_halted = is_halted(catalog, &options->halt),
                              .exit_status = EXIT_TROUBLE};
    if (outcome.is_halted || outcome.phase == PHASE_FINISHED)
        outcome.exit_status = controller_exit_status(
            outcome.failed, outcome.is_halted ? &options->halt : NULL, catalog->fresh_status);
    return outcome;
}

enum predecessor_state outcome_end(const struct outcome *outcome)
{
    if (outcome->phase < PHASE_FINISHED)
        return PREDECESSOR_WORKS;
    if (outcome->exit_status == 0)
        return PREDECESSOR_SUCCEEDED;
    return outcome->phase == PHASE_FINISHED ? PREDECESSOR_FAILED : PREDECESSOR_STOPPED;
}

/* The evidence of a launch is that of all its hosts. */
enum rejection_kind outcome_rejection(const struct catalog *catalog, enum verdict verdict,
                                      const struct suspect *suspect)
{
    if (verdict == VERDICT_BAD_READ && !catalog->was_launched)
        return suspect->is_in_place ? REJECTS_HOST_IN_PLACE : REJECTS_HOST;
    return verdict == VERDICT_GOOD ? REJECTS_NOTHING : REJECTS_JOB;
}

const struct rejection *outcome_first_rejection(const struct catalog *catalog)
{
    for (uint64_t number = 1; catalog->rejections.count > 0 && number <= catalog->count; number++)
        if (catalog_rejection(catalog, number))
            return catalog_rejection(catalog, number);
    return NULL;
}

/* ---- a job ---- */

static const char *text_of(struct rd bytes, struct arena *arena)
{
    struct strbuf text = {0};
    run_status_add_bytes(&text, bytes);
    const char *kept = arena_strndup(arena, strbuf_text(&text), text.length);
    need_memory(kept != NULL);
    strbuf_fini(&text);
    return kept;
}

struct binding outcome_binding(const struct catalog *catalog, uint64_t number, uint32_t slot)
{
    struct binding binding = {.number = number, .slot = slot};
    text_add_rest(&binding.values, catalog_values(catalog, number));
    return binding;
}

struct run_job outcome_job(const struct catalog *catalog, const struct options *options,
                           uint64_t number, const struct journal_result *result,
                           struct arena *arena)
{
    struct binding binding = outcome_binding(catalog, number, result->slot);
    struct result ended = {.exit_status = result->exit_status, .signal = result->signal};
    struct strbuf command = {0}, status = {0};
    template_show(&options->template, &binding, &command);
    text_add_rest(&ended.reason, result->reason);
    if (!result_is_success(&ended))
        result_describe(&ended, &status);
    const struct run_job job = {.id = number,
                                .count = 1,
                                .outcome = result_is_success(&ended) ? JOB_SUCCEEDED : JOB_FAILED,
                                .start_us = MAX_OF(result->start_us, catalog->id) - catalog->id,
                                .run_us = result->run_us,
                                .host = text_of(result->host, arena),
                                .command = text_of(text_reader(&command), arena),
                                .status = text_of(text_reader(&status), arena),
                                .last_lines = text_of(result->last_lines, arena)};
    strbuf_fini(&binding.values);
    strbuf_fini(&ended.reason);
    strbuf_fini(&command);
    strbuf_fini(&status);
    return job;
}
