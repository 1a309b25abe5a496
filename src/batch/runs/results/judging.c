/* SPDX-License-Identifier: BSD-3-Clause */
/* Turns the findings of the judge into records. */
#include "runs/results/judging.h"

#include "run/controller/verdicts.h"
#include "runs/journal/outcome.h"

/* ---- the brief ---- */

static enum work_kind work_of(const struct options *options)
{
    if (!options->launch)
        return WORK_JOBS;
    return options->description.has_ranks ? WORK_RANKS : WORK_TASKS;
}

static void put_brief(struct wr *records, struct judge *judge)
{
    const struct strbuf *brief = judge_brief(judge);
    journal_put(records, JOURNAL_BRIEF, 0, brief->text, brief->length);
}

void judging_put_brief(struct wr *records, const struct plan *plan)
{
    struct judge *judge = judge_open(&(struct judge_plan){.work = work_of(plan->options),
                                                          .directory = plan->folders.text,
                                                          .per_host = &plan->options->per_host,
                                                          .is_detached = true});
    put_brief(records, judge);
    judge_close(judge);
}

/* After a bad verdict the user may have changed .pvmignore, which all judges then read again. */
void judging_renew_brief(struct wr *records, const struct catalog *catalog)
{
    struct judge *judge = judge_open_away(text_reader(&catalog->brief), true);
    if (judge && (judge_list_again(judge) || catalog->rejections.count > 0))
        put_brief(records, judge);
    judge_close(judge);
}

static int open_judge(struct judging *judging, const struct catalog *catalog, struct strbuf *error)
{
    if (judging->judge && judging->brief_count == catalog->brief_count)
        return 0;
    judge_close(judging->judge);
    judging->judge = judge_open_away(text_reader(&catalog->brief), true);
    judging->brief_count = catalog->brief_count;
    if (!judging->judge)
        return text_fail(error, "this PVM cannot tell whether the jobs have used the right files; "
                                "use the release that has started the run");
    return 0;
}

/* ---- verdicts ---- */

static void apply_verdict(struct catalog *catalog, uint64_t number,
                          const struct journal_verdict *verdict)
{
    struct wr bytes = {};
    struct journal_record record;
    journal_put_verdict(&bytes, number, verdict);
    struct rd in = written_reader(&bytes);
    need_memory(journal_next(&in, &record) == JOURNAL_WHOLE &&
                catalog_apply(catalog, &record, 0) != CATALOG_NO_MEMORY);
    wr_fini(&bytes);
}

static void recall_verdict(const struct judging *judging, struct catalog *catalog, uint64_t number,
                           const struct suspect *suspect)
{
    const struct rejection *known = rejections_find_evidence(&judging->known->rejections, number);
    struct journal_verdict verdict = {.suspect = *suspect};
    if (known) {
        verdict.kind = known->kind;
        verdict.text = text_reader(&known->text);
    }
    apply_verdict(catalog, number, &verdict);
}

/* The rest of a lost host's evidence concerns results that are rejected anyway. */
static void find_verdict(struct judging *judging, struct catalog *catalog, uint64_t number,
                         const struct journal_evidence *evidence)
{
    const struct suspect *suspect = &evidence->suspect;
    char host[LOCATOR_HOST_BYTES];
    struct findings findings = {};
    struct strbuf text = {};
    enum verdict found = VERDICT_GOOD;
    string_of_rest(host, sizeof(host), suspect->host);
    if (!catalog_rejects_results(catalog, suspect))
        found = judge_evidence(judging->judge, host, evidence->bytes, &findings);
    verdicts_describe(suspect->job, &findings, &text);
    const struct journal_verdict verdict = {outcome_rejection(catalog, found, suspect), *suspect,
                                            text_reader(&text)};
    if (found != VERDICT_GOOD)
        journal_put_verdict(&judging->verdicts, number, &verdict);
    judging->count = number;
    apply_verdict(catalog, number, &verdict);
    findings_fini(&findings);
    strbuf_fini(&text);
}

int judging_advance(struct judging *judging, struct catalog *catalog, struct strbuf *error)
{
    struct journal_evidence evidence;
    while (rejections_next_evidence(&catalog->rejections, &evidence)) {
        const uint64_t number = catalog->rejections.judged_count + 1;
        if (judging->known && number <= judging->known->rejections.judged_count)
            recall_verdict(judging, catalog, number, &evidence.suspect);
        else if (open_judge(judging, catalog, error) == 0)
            find_verdict(judging, catalog, number, &evidence);
        else
            return -1;
    }
    return 0;
}

static int fail_with_first(const struct judging *judging, struct strbuf *error)
{
    struct rd records = written_reader(&judging->verdicts);
    struct journal_record record;
    struct journal_verdict verdict = {};
    need_memory(journal_next(&records, &record) == JOURNAL_WHOLE &&
                journal_read_verdict(record.body, &verdict));
    return text_fail(error, "%.*s", (int)rd_left(&verdict.text), (const char *)verdict.text.at);
}

int judging_submit(struct judging *judging, struct run_client *client, struct strbuf *error)
{
    const bool is_bad = judging->verdicts.length > 0;
    struct strbuf failure = {}; /* the next reader will judge again */
    int status = 0;
    if (judging->count == 0)
        return 0;
    journal_put_verdict(&judging->verdicts, judging->count, &(struct journal_verdict){});
    const bool is_stored = run_client_is_live(client) &&
                           run_client_append(client, written_reader(&judging->verdicts),
                                             &failure) == 0;
    if (is_bad && !is_stored)
        status = fail_with_first(judging, error);
    wr_fini(&judging->verdicts);
    judging->count = 0;
    strbuf_fini(&failure);
    return status;
}

void judging_fini(struct judging *judging)
{
    judge_close(judging->judge);
    wr_fini(&judging->verdicts);
    *judging = (struct judging){};
}
