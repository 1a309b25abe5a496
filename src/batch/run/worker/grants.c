/* SPDX-License-Identifier: BSD-3-Clause */
/* Offers grants to the controller, and gives each job one. */
#include "run/worker/grants.h"

#include "base/mem.h"
#include "os/spawn.h"
#include "run/util/system.h"
#include "settings/settings.h"
#include "system/affinity.h"
#include "accounting/measure.h"

#include <string.h>

extern char **environ;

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

bool grants_open(struct grants *grants, const struct setup *setup, char *const *environment,
                 const char *mark, struct strbuf *batch, struct strbuf *problem)
{
    struct account_client *account_client = &grants->account_client;
    struct capacity *capacity = &account_client->capacity;
    const struct needs *needs = &setup->needs;
    const char *tmp = settings_text(SETTING_PVM_TMP);
    grants->job_count = setup->slots;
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
    return true;
}

/* ---- the account ---- */

/* The oldest grant that no job has. There is one, because the controller sends a job only for an
 * offer. */
static const struct grant *spare_grant(const struct grants *grants)
{
    const struct bidder *own = &grants->account_client.own;
    size_t i = 0;
    while (i < own->grant_count && own->grants[i].leader)
        i++;
    CHECK(i < own->grant_count);
    return &own->grants[i];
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
    if (!grants->is_open || (!has_rung && account_client_wait_ms(account_client) != 0))
        return;
    const size_t before = account_client->own.grant_count;
    if (account_client_settle(account_client) < 0) {
        text_fail(problem, "%s", account_client->error);
        grants_close(grants);
    } else if (account_client->own.grant_count > before) {
        record_put(batch, RECORD_OFFER, account_client->own.grant_count - before, NULL, 0);
    }
}

uint64_t account_due_us(const struct account_client *account_client)
{
    const int wait_ms = account_client_wait_ms(account_client);
    if (wait_ms < 0)
        return NEVER;
    return wait_ms > 0 ? now_us() + (uint64_t)wait_ms * US_PER_MS : 0;
}

uint64_t grants_due_us(const struct grants *grants)
{
    return grants->is_open ? account_due_us(&grants->account_client) : NEVER;
}

int grants_doorbell(const struct grants *grants)
{
    return grants->is_open ? grants->account_client.doorbell_fd : -1;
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

char **grants_enter(struct grants *grants, const struct setup *setup, uint32_t slot,
                    char **environment)
{
    if (!grants->is_open)
        return environment;
    const struct grant *grant = spare_grant(grants);
    grants->by_slot[slot - 1] = grant->number;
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
void grants_release(struct grants *grants, uint32_t slot)
{
    if (!grants->is_open)
        return;
    if (slot && grants->by_slot[slot - 1]) {
        account_client_release(&grants->account_client, grants->by_slot[slot - 1]);
        grants->by_slot[slot - 1] = 0;
    } else {
        release_spares(grants, 1);
    }
}
