/* SPDX-License-Identifier: BSD-3-Clause */
/* Offers grants to the controller, and gives each job one. */
#include "run/worker/grants.h"

#include "base/mem.h"
#include "os/spawn.h"
#include "run/util/system.h"
#include "settings/settings.h"
#include "system/affinity.h"
#include "tenant/measure.h"

#include <string.h>

void grants_measure(struct capacity *capacity, uint32_t processors, char *const *environment)
{
    const struct overrides overrides = {processors ? (int32_t)processors
                                                   : settings_number_or(SETTING_PVM_HOST_SLOTS, -1),
                                        settings_number_or(SETTING_PVM_HOST_GPUS, -1)};
    measure_capacity(capacity, overrides, (const char *const *)environment);
}

bool grants_open(struct grants *grants, const struct setup *setup, char *const *environment,
                 const char *mark, struct strbuf *problem)
{
    struct tenant *tenant = &grants->tenant;
    const char *tmp = settings_text(SETTING_PVM_TMP);
    grants->job_count = setup->slots;
    if (!needs_any(&setup->needs))
        return true;
    grants_measure(&tenant->capacity, setup->processors, environment);
    grants->job_count = MIN_OF(capacity_room(&tenant->capacity, &setup->needs), setup->slots);
    if (grants->job_count == 0) {
        text_cut(problem, 0);
        capacity_describe(&tenant->capacity, &setup->needs, problem);
        return false;
    }
    grants->threads = terms_threads(&tenant->capacity, &setup->needs, grants->job_count,
                                    strbuf_text(&setup->program));
    affinity_get_bits(grants->own_cpus);
    tenant->needs = setup->needs;
    tenant->run = setup->run;
    str_copy(tenant->mark, sizeof(tenant->mark), mark);
    grants->is_open = tenant_open(tenant, tmp ? tmp : "/tmp") == 0;
    if (!grants->is_open)
        text_fail(problem, "%s", tenant->error);
    return true;
}

/* ---- the account ---- */

/* The oldest that no job has. The controller sends no job without one. */
static const struct grant *spare_grant(const struct grants *grants)
{
    const struct bidder *own = &grants->tenant.own;
    size_t i = 0;
    while (i < own->grant_count && own->grants[i].leader)
        i++;
    CHECK(i < own->grant_count);
    return &own->grants[i];
}

static void release_spares(struct grants *grants, uint64_t count)
{
    const struct bidder *own = &grants->tenant.own;
    for (size_t i = own->grant_count; i-- > 0 && count > 0;) {
        if (!own->grants[i].leader) {
            tenant_release(&grants->tenant, own->grants[i].number);
            count--;
        }
    }
}

void grants_close(struct grants *grants)
{
    if (!grants->is_open)
        return;
    release_spares(grants, UINT64_MAX);
    tenant_close(&grants->tenant);
    grants->is_open = false;
}

void grants_take_demand(struct grants *grants, const struct record *record)
{
    struct rd body = record->body;
    if (!grants->is_open)
        return;
    release_spares(grants, record->number);
    tenant_set_limit(&grants->tenant, rd_u8(&body) ? grants->job_count : 0);
}

void grants_settle(struct grants *grants, bool has_rung, struct strbuf *batch,
                   struct strbuf *problem)
{
    struct tenant *tenant = &grants->tenant;
    if (!grants->is_open || (!has_rung && tenant_wait_ms(tenant) != 0))
        return;
    const size_t before = tenant->own.grant_count;
    if (tenant_settle(tenant) < 0) {
        text_fail(problem, "%s", tenant->error);
        grants_close(grants);
    } else if (tenant->own.grant_count > before) {
        record_put(batch, RECORD_OFFER, tenant->own.grant_count - before, NULL, 0);
    }
}

uint64_t grants_due_us(const struct grants *grants)
{
    const int wait_ms = grants->is_open ? tenant_wait_ms(&grants->tenant) : -1;
    return wait_ms < 0 ? NEVER : wait_ms ? now_us() + (uint64_t)wait_ms * US_PER_MS : 0;
}

int grants_doorbell(const struct grants *grants)
{
    return grants->is_open ? grants->tenant.doorbell_fd : -1;
}

/* ---- jobs ---- */

/* The thread counts that --env names win. */
static char **environment_with(const struct terms *terms, const struct setup *setup,
                               char **environment)
{
    char **set = words_array(&terms->set), **unset = words_array(&terms->unset);
    char **named = words_array(&setup->named_variables), **end = named;
    for (char **variable = named; *variable; variable++)
        if (strstr(*variable, "_THREADS="))
            *end++ = *variable;
    *end = NULL;
    const char *const *const lists[] = {(const char *const *)set, (const char *const *)named};
    char **result = spawn_environment(environment, lists, 2, (const char *const *)unset);
    need_memory(result && !terms->set.failed && !terms->unset.failed);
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
    terms_make(&grants->terms, &grants->tenant.capacity, &setup->needs, grant, grants->threads,
               (const char *const *)environment);
    affinity_set_bits(grants->terms.cpus);
    grants->environment = environment_with(&grants->terms, setup, environment);
    return grants->environment;
}

void grants_leave(struct grants *grants, uint32_t slot, pid_t pid)
{
    if (!grants->is_open)
        return;
    affinity_set_bits(grants->own_cpus);
    terms_fini(&grants->terms);
    mem_free(grants->environment);
    if (pid)
        tenant_set_leader(&grants->tenant, grants->by_slot[slot - 1], pid);
    else
        grants->by_slot[slot - 1] = 0;
}

/* A job that did not start has left its grant among the spares. */
void grants_release(struct grants *grants, uint32_t slot)
{
    if (!grants->is_open)
        return;
    if (slot && grants->by_slot[slot - 1]) {
        tenant_release(&grants->tenant, grants->by_slot[slot - 1]);
        grants->by_slot[slot - 1] = 0;
    } else {
        release_spares(grants, 1);
    }
}
