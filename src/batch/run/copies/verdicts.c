/* SPDX-License-Identifier: BSD-3-Clause */
/* Under --detach this computer is not the user's, so the judge defers what only hers can decide. */
#include "run/copies/verdicts.h"

#include "os/clock.h"
#include "run/verdict/facts.h"
#include "system/file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

static void fail(struct hub *hub, const char *what, int error, const char *remedy)
{
    struct strbuf text = {0};
    text_addf(&text, "%s: %s; %s", what, strerror(error), remedy);
    hub_answer(hub, FOLDER_FAILURE, nullptr, text.text);
    strbuf_fini(&text);
}

/* The work that shared a file is in no checkpoint, and is judged again when it is repeated. */
static void read_deferred(struct hub *hub)
{
    struct strbuf bytes = {0};
    struct fact fact;
    (void)file_read(hub->evidence_path, SIZE_MAX, &bytes);
    for (struct rd rest = text_reader(&bytes); fact_read(&rest, &fact);)
        if (fact.kind != FACT_SHARED)
            fact_write(&fact, &hub->deferred);
    if (hub->deferred.length < bytes.length)
        (void)file_replace(hub->evidence_path, strbuf_text(&hub->deferred), hub->deferred.length,
                           FILE_SYNCED);
    strbuf_fini(&bytes);
}

static void open_judge_away(struct hub *hub, const char *path)
{
    struct strbuf brief = {0};
    if (file_read(path, SIZE_MAX, &brief) == 0)
        hub->judge = judge_open_away(text_reader(&brief), false);
    if (!hub->judge)
        fail(hub, path, errno ? errno : EINVAL, "start the run again");
    hub->site.witness = hub->judge ? witness_open(text_reader(&brief)) : nullptr;
    hub->site.plan.is_away = true;
    read_deferred(hub);
    strbuf_fini(&brief);
}

static void answer_findings(struct hub *hub, const struct reporter *reporter,
                            const struct findings *findings)
{
    static const char *const subjects[] = {
        [WORK_JOBS] = "job", [WORK_TASKS] = "task", [WORK_RANKS] = "rank", [WORK_CALLS] = "call"};
    const bool is_unfit = reporter->unfit && findings->has_bad_read;
    struct strbuf text = {0};
    if (is_unfit)
        text_cut(reporter->unfit, 0);
    WORDS_EACH(message, &findings->messages) {
        text_cut(&text, 0);
        text_addf(&text, "a %s %s", subjects[hub->judge_plan.work], message);
        hub_answer(hub, is_unfit ? FOLDER_UNFIT : FOLDER_VERDICT,
                   is_unfit ? reporter->host : nullptr, text.text);
        if (is_unfit)
            words_add(reporter->unfit, text.text);
    }
    strbuf_fini(&text);
}

/* The checkpoint of a detached run is resumed on the user's computer. */
static void judge_deferred(struct hub *hub)
{
    struct findings findings = {0};
    read_deferred(hub);
    judge_evidence(hub->judge, "a host of the detached run", text_reader(&hub->deferred),
                   &findings);
    answer_findings(hub, &(struct reporter){0}, &findings);
    findings_fini(&findings);
}

void verdicts_open(struct hub *hub)
{
    struct site *site = &hub->site;
    const char *brief = getenv(FOLDER_BRIEF);
    if (site->plan.site_count == 0 || words_have(&hub->per_host, "*")) {
        site->plan = (struct site_plan){.has_same_path = site->plan.has_same_path,
                                        .may_use_project = site->plan.may_use_project};
        return;
    }
    hub->address.watching = FOLDER_WATCHES_COPIES;
    hub->judge_plan.directory = hub->address.source;
    hub->judge_plan.per_host = &hub->per_host;
    if (brief && hub->evidence_path)
        open_judge_away(hub, brief);
    else
        hub->judge = judge_open(&hub->judge_plan);
    if (!brief && hub->evidence_path)
        judge_deferred(hub);
    site->address = &hub->address;
    site->scene = (struct scene){.kind = SCENE_SHARED};
    const int error = site->plan.has_order ? site_open(site, hub->address.source) : 0;
    if (error)
        fail(hub, "there is no room to record which files the tasks use", error,
             "make room in the temporary directory, or pass --per-host '*'");
}

void verdicts_watch_here(struct hub *hub)
{
    if (hub->site.watch.record)
        hub->site.plan.wants_hook = hub->site.watch.record->wants_hook = true;
}

void verdicts_watch_all(struct hub *hub)
{
    if (hub->site.watch.record)
        hub->address.watching = FOLDER_WATCHES_ALL;
    verdicts_watch_here(hub);
}

/* The file is whole before the answer, and so before a checkpoint is stored. */
static void store_deferred(struct hub *hub, const struct strbuf *more)
{
    text_append(&hub->deferred, more);
    if (more->length > 0 &&
        file_replace(hub->evidence_path, hub->deferred.text, hub->deferred.length, FILE_SYNCED) < 0)
        fail(hub, hub->evidence_path, errno, "check the disk");
}

void verdicts_answer_shared(struct hub *hub, const char *message)
{
    struct strbuf bytes = {0};
    hub_answer(hub, FOLDER_VERDICT, nullptr, message);
    if (hub->site.plan.is_away)
        fact_write(&(struct fact){.kind = FACT_SHARED, .path = "/", .detail = message}, &bytes);
    store_deferred(hub, &bytes);
    strbuf_fini(&bytes);
}

void verdicts_take_report(struct hub *hub, const struct reporter *reporter, struct rd bytes,
                          uint64_t asked_us)
{
    struct site_report *report = reporter->report;
    struct findings findings = {0};
    struct rd evidence;
    if (!hub->judge || !site_report_take_head(report, &bytes, asked_us, &evidence))
        return;
    usage_take(&hub->usage, report, reporter->place, bytes);
    if (rd_left(&evidence) == 0)
        return;
    judge_evidence_at(hub->judge, reporter->host, evidence,
                      (uint64_t)(report->now_us + report->most_offset_us), &findings);
    answer_findings(hub, reporter, &findings);
    store_deferred(hub, &findings.deferred);
    findings_fini(&findings);
}

void verdicts_take_cause(struct hub *hub, const char *host, struct rd evidence)
{
    struct findings findings = {0};
    judge_evidence(hub->judge, host, evidence, &findings);
    WORDS_EACH(hint, &findings.hints)
        hub_answer(hub, FOLDER_HINT, nullptr, hint);
    findings_fini(&findings);
}

void verdicts_read_own_site(struct hub *hub, bool has_ended)
{
    struct strbuf bytes = {0};
    const uint64_t asked_us = clock_wall_us();
    const struct reporter reporter = {.host = hub->host, .report = &hub->report};
    site_write_report(&hub->site, has_ended, nullptr, &bytes);
    verdicts_take_report(hub, &reporter, text_reader(&bytes), asked_us);
    if (site_fault(&hub->site))
        verdicts_take_fault(hub, hub->host, site_fault(&hub->site), nullptr);
    strbuf_fini(&bytes);
}

void verdicts_take_loss(struct hub *hub, const char *host, const char *clause)
{
    struct strbuf text = {0};
    text_addf(&text, "a %s on %s %s", hub->judge_plan.work == WORK_RANKS ? "rank" : "task", host,
              clause);
    hub_answer(hub, FOLDER_LOST, nullptr, text.text);
    strbuf_fini(&text);
}

void verdicts_take_fault(struct hub *hub, const char *host, const char *clause,
                         struct strbuf *unfit)
{
    struct findings findings = {.has_bad_read = true};
    text_addf(&findings.messages, "on %s %s%c", host, clause, 0);
    answer_findings(hub, &(struct reporter){.host = host, .unfit = unfit}, &findings);
    findings_fini(&findings);
}
