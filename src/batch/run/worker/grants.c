/* SPDX-License-Identifier: BSD-3-Clause */
/* Offers grants to the controller, and gives each job one. */
#include "run/worker/grants.h"

#include "base/each.h"
#include "base/mem.h"
#include "os/spawn.h"
#include "run/util/system.h"
#include "settings/settings.h"
#include "system/affinity.h"
#include "accounting/measure.h"

#include <string.h>

extern char **environ;

enum { THRESHOLDS_LOOK_US = 100 * US_PER_MS, NEEDS_LOOK_US = US_PER_S, WORDS_US = US_PER_S };
enum { AT_ONCE_US = 1 };

static const struct admission_report all_admitted = {.allowed = HEADROOM_ANY,
                                                     .advised = HEADROOM_ANY};

void grants_take_allowance(struct grants *grants, const struct record *record, struct strbuf *batch)
{
    struct strbuf text = record_text(record), warning = {0};
    struct allowance caller;
    allowance_parse(&caller, strbuf_text(&text));
    if (!settings_text(SETTING_PVM_NODE) && allowance_enter("", &caller, &warning))
        grants->caller = caller;
    record_put_note(batch, "%s", strbuf_text(&warning));
    strbuf_fini(&warning);
    strbuf_fini(&text);
}

/* The settings of the daemon, unless |processors| is not 0. */
static struct overrides overrides_of(uint32_t processors)
{
    return (struct overrides){processors ? (int32_t)processors
                                         : settings_number_or(SETTING_PVM_HOST_SLOTS, -1),
                              settings_number_or(SETTING_PVM_HOST_GPUS, -1)};
}

uint32_t grants_processors(const struct grants *grants)
{
    struct capacity capacity;
    measure_capacity(&capacity, overrides_of(0), grants ? &grants->caller : &(struct allowance){0},
                     &(struct needs){0}, (const char *const *)environ);
    return capacity.slots;
}

void grants_measure(const struct grants *grants, const struct setup *setup,
                    char *const *environment, struct capacity *capacity)
{
    measure_capacity(capacity, overrides_of(setup->processors), &grants->caller, &setup->needs,
                     (const char *const *)environment);
}

static bool is_on_workstation(void)
{
    return headroom_applies() && !settings_text(SETTING_PVM_NODE);
}

static void choose_gpus(struct grants *grants)
{
    struct admission *admission = &grants->admission;
    const uint64_t resting = admission->verdict.resting;
    admission_choose_gpus(admission, &grants->account_client, now_us() / US_PER_MS);
    if (resting != admission->verdict.resting ||
        (admission->verdict.is_proven && resting & ~admission->told_resting))
        grants->report_us = AT_ONCE_US;
}

bool grants_open(struct grants *grants, const struct setup *setup, char *const *environment,
                 const char *mark, struct strbuf *batch, struct strbuf *problem)
{
    struct account_client *account_client = &grants->account_client;
    struct capacity *capacity = &account_client->capacity;
    const struct needs *needs = &setup->needs;
    const char *tmp = settings_text(SETTING_PVM_TMP);
    grants->job_count = setup->slots;
    grants->told = all_admitted;
    if (is_on_workstation())
        headroom_require(&grants->admission.headroom, &setup->thresholds, setup->processors,
                         problem);
    if (!needs_any(needs))
        return true;
    grants_measure(grants, setup, environment, capacity);
    record_put_note(batch, "%s", capacity->gpus.trouble);
    grants->job_count = MIN_OF(capacity_room(capacity, needs), setup->slots);
    if (grants->job_count == 0) {
        text_cut(problem, 0);
        capacity_describe(capacity, needs, problem);
        return false;
    }
    const char *warning = gpu_set_warning(&capacity->gpus);
    if (needs->gpu_parts && warning)
        record_put_note(batch, "%s", warning);
    grants->threads = job_environment_threads(capacity, needs, grants->job_count,
                                              strbuf_text(&setup->program));
    affinity_get_bits(grants->own_cpus);
    account_client->needs = *needs;
    account_client->run = setup->run;
    str_copy(account_client->mark, sizeof(account_client->mark), mark);
    grants->is_open = account_client_open(account_client, tmp ? tmp : "/tmp") == 0;
    if (!grants->is_open)
        text_fail(problem, "%s", account_client->error);
    else if (is_on_workstation())
        admission_watch_needs(&grants->admission, account_client);
    return true;
}

/* ---- the account ---- */

/* The oldest grant that no job has, if possible without the |unwanted_gpus|. There is one, because
 * the controller sends a job only for an offer. */
static const struct grant *spare_grant(const struct grants *grants, uint64_t unwanted_gpus)
{
    const struct bidder *own = &grants->account_client.own;
    const struct grant *oldest = NULL;
    ARRAY_EACH(grant, own->grants, own->grant_count) {
        if (!grant->leader && !(grant->gpus & unwanted_gpus))
            return grant;
        if (!grant->leader && !oldest)
            oldest = grant;
    }
    CHECK(oldest != NULL);
    return oldest;
}

static void release_spares(struct grants *grants, uint64_t count)
{
    const struct bidder *own = &grants->account_client.own;
    for (size_t i = own->grant_count; i-- > 0 && count > 0;) {
        if (!own->grants[i].leader) {
            account_client_release(&grants->account_client, own->grants[i].number);
            count--;
        }
    }
}

void grants_close(struct grants *grants)
{
    if (!grants->is_open)
        return;
    release_spares(grants, UINT64_MAX);
    account_client_close(&grants->account_client);
    grants->is_open = false;
}

void grants_take_limits(struct grants *grants, const struct worker_limits *limits)
{
    struct account_client *account_client = &grants->account_client;
    grants->job_count = MIN_OF(capacity_room(&account_client->capacity, &account_client->needs),
                               limits->slots);
    account_client_set_priority(account_client, limits->priority);
    if (account_client->own.limit > 0)
        account_client_set_limit(account_client, grants->job_count);
}

void grants_take_demand(struct grants *grants, const struct record *record)
{
    struct rd body = record->body;
    const uint64_t declined_count = record->number;
    if (!grants->is_open)
        return;
    release_spares(grants, declined_count);
    account_client_set_limit(&grants->account_client, rd_u8(&body) ? grants->job_count : 0);
}

void grants_settle(struct grants *grants, bool has_rung, struct strbuf *batch,
                   struct strbuf *problem)
{
    struct account_client *account_client = &grants->account_client;
    if (!grants->is_open || (!has_rung && grants_due_us(grants) != 0))
        return;
    const size_t before = account_client->own.grant_count;
    if (account_client_settle(account_client) < 0) {
        text_fail(problem, "%s", account_client->error);
        grants_close(grants);
        return;
    }
    gpu_watch_advance(&grants->admission.watch, account_client);
    if (account_client->needs.gpu_parts)
        choose_gpus(grants);
    if (account_client->own.grant_count > before) {
        if (has_rung && *grants->told.shortage) /* a job of another run has freed its memory */
            grants->report_us = AT_ONCE_US;
        record_put(batch, RECORD_OFFER, account_client->own.grant_count - before, NULL, 0);
    }
}

static uint64_t due_after(int wait_ms)
{
    if (wait_ms < 0)
        return NEVER;
    return wait_ms > 0 ? now_us() + (uint64_t)wait_ms * US_PER_MS : 0;
}

uint64_t account_due_us(const struct account_client *account_client)
{
    return due_after(account_client_wait_ms(account_client));
}

/* A worker that waits for a grant settles often, and so notices the end of a GPU's rest. */
uint64_t grants_due_us(const struct grants *grants)
{
    if (!grants->is_open)
        return NEVER;
    const uint64_t account_us = account_due_us(&grants->account_client);
    const uint64_t watch_us = due_after(gpu_watch_wait_ms(&grants->admission.watch));
    return MIN_OF(account_us, watch_us);
}

int grants_doorbell(const struct grants *grants)
{
    return grants->is_open ? grants->account_client.doorbell_fd : -1;
}

/* ---- the other users ---- */

void grants_take_host_thresholds(struct grants *grants, const struct record *record,
                                 struct strbuf *problem)
{
    struct strbuf words = record_text(record);
    if (is_on_workstation() && words_count(&words) >= 2) {
        const char *load = words_at(&words, 0), *memfree = words_at(&words, 1);
        headroom_require_of_host(
            &grants->admission.headroom, *load ? load : settings_text(SETTING_PVM_HOST_LOAD),
            *memfree ? memfree : settings_text(SETTING_PVM_HOST_MEMFREE), problem);
    }
    strbuf_fini(&words);
}

static uint64_t next_report_us(const struct admission *admission, uint64_t now)
{
    if (headroom_is_limited(&admission->headroom))
        return now + THRESHOLDS_LOOK_US;
    const bool may_change = admission->needed_bytes || admission->watch.due_ms ||
                            admission->verdict.resting;
    return may_change ? now + NEEDS_LOOK_US : 0;
}

void grants_report(struct grants *grants, const struct admitted *jobs, struct strbuf *batch)
{
    struct admission *admission = &grants->admission;
    const struct admission_report *told = &grants->told;
    const struct admission_report report = admission_measure(admission, &grants->account_client,
                                                             jobs);
    const uint64_t now = now_us();
    struct strbuf news = {0};
    admission_take_news(admission, &grants->account_client, &news);
    record_put_note(batch, "%s", strbuf_text(&news));
    strbuf_fini(&news);
    grants->report_us = next_report_us(admission, now);
    const bool has_new_words = !str_equal(report.delay, told->delay) ||
                               !str_equal(report.shortage, told->shortage);
    const bool are_words_due = has_new_words && (now >= grants->words_us || !grants->report_us);
    if (report.allowed == told->allowed && report.advised == told->advised && !are_words_due)
        return;
    admission_report_put(batch, RECORD_ADMISSION, 0, &report);
    grants->told = report;
    grants->words_us = now + WORDS_US;
}

void grants_begin_anew(struct grants *grants)
{
    grants_take_demand(grants, &(struct record){.number = UINT64_MAX});
    grants->told = all_admitted;
    grants->report_us = AT_ONCE_US;
}

/* ---- jobs ---- */

/* The thread counts that --env names win. */
static char **environment_with(const struct job_environment *job_environment,
                               const struct setup *setup, char **environment)
{
    char **set = words_array(&job_environment->set), **unset = words_array(&job_environment->unset);
    char **named = words_array(&setup->named_variables), **end = named;
    for (char **variable = named; *variable; variable++)
        if (strstr(*variable, "_THREADS="))
            *end++ = *variable;
    *end = NULL;
    const char *const *const lists[] = {(const char *const *)set, (const char *const *)named};
    char **result = spawn_environment(environment, lists, 2, (const char *const *)unset);
    need_memory(result && !job_environment->set.failed && !job_environment->unset.failed);
    mem_free(set);
    mem_free(unset);
    mem_free(named);
    return result;
}

/* Retries are first in the queue. So if a grant that is younger than the last failure goes to a new
 * job, the retry has gone to another host. */
static const struct grant *take_grant(struct grants *grants, const struct binding *job)
{
    struct gpu_health *health = &grants->admission.health;
    if (!health->failed)
        return spare_grant(grants, 0);
    const struct grant *grant = spare_grant(grants, gpu_health_begin_retry(health, job->number));
    if (job->attempt == 1 && grant->number > grants->failure_grant)
        gpu_health_begin_retry(health, 0);
    choose_gpus(grants);
    return grant;
}

char **grants_enter(struct grants *grants, const struct setup *setup, const struct binding *job,
                    char **environment)
{
    if (!grants->is_open)
        return environment;
    const struct grant *grant = take_grant(grants, job);
    grants->by_slot[job->slot - 1] = grant->number;
    job_environment_make(&grants->job_environment, &grants->account_client.capacity, &setup->needs,
                         grant, grants->threads, (const char *const *)environment);
    affinity_set_bits(grants->job_environment.cpus);
    grants->environment = environment_with(&grants->job_environment, setup, environment);
    return grants->environment;
}

void grants_leave(struct grants *grants, uint32_t slot, pid_t pid)
{
    if (!grants->is_open)
        return;
    affinity_set_bits(grants->own_cpus);
    job_environment_fini(&grants->job_environment);
    mem_free(grants->environment);
    if (pid)
        account_client_set_leader(&grants->account_client, grants->by_slot[slot - 1], pid);
    else
        grants->by_slot[slot - 1] = 0;
}

/* A job that did not start has left its grant among the spares. */
void grants_end_job(struct grants *grants, const struct setup *setup, const struct binding *job,
                    const struct result *result)
{
    if (!grants->is_open)
        return;
    struct account_client *account_client = &grants->account_client;
    struct gpu_health *health = &grants->admission.health;
    const struct grant *grant = bidder_grant(&account_client->own, grants->by_slot[job->slot - 1]);
    if (!grant) {
        release_spares(grants, 1);
        return;
    }
    if (grant->gpus && !result->is_cancelled && !result->is_cut) {
        const uint64_t now_ms = now_us() / US_PER_MS;
        gpu_health_take(health, grant->gpus, result_is_success(result), now_ms);
        if (!result_is_success(result) && job->attempt < setup->tries) {
            gpu_health_await_retry(health, grant->gpus, job->number, now_ms);
            grants->failure_grant = account_client->last_number;
        }
        choose_gpus(grants);
    }
    account_client_release(account_client, grant->number);
    grants->by_slot[job->slot - 1] = 0;
}

void grants_return_job(struct grants *grants)
{
    if (grants->is_open)
        release_spares(grants, 1);
}
