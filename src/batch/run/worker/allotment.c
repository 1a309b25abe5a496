/* SPDX-License-Identifier: BSD-3-Clause */
/* Offers grants to the controller, and gives each job one. */
#include "run/worker/allotment.h"

#include "base/mem.h"
#include "os/spawn.h"
#include "run/util/system.h"
#include "settings/settings.h"
#include "system/affinity.h"
#include "tenant/measure.h"

#include <string.h>

void allotment_measure(struct capacity *capacity, uint32_t processors, char *const *environment)
{
    const struct overrides overrides = {processors ? (int32_t)processors
                                                   : settings_number_or(SETTING_PVM_HOST_SLOTS, -1),
                                        settings_number_or(SETTING_PVM_HOST_GPUS, -1)};
    measure_capacity(capacity, overrides, (const char *const *)environment);
}

bool allotment_open(struct allotment *allotment, const struct setup *setup,
                    char *const *environment, const char *mark, struct strbuf *problem)
{
    struct tenant *tenant = &allotment->tenant;
    const char *tmp = settings_text(SETTING_PVM_TMP);
    allotment->job_count = setup->slots;
    if (!needs_any(&setup->needs))
        return true;
    allotment_measure(&tenant->capacity, setup->processors, environment);
    allotment->job_count = MIN_OF(capacity_room(&tenant->capacity, &setup->needs), setup->slots);
    if (allotment->job_count == 0) {
        text_cut(problem, 0);
        capacity_describe(&tenant->capacity, &setup->needs, problem);
        return false;
    }
    allotment->threads = terms_threads(&tenant->capacity, &setup->needs, allotment->job_count,
                                       strbuf_text(&setup->program));
    affinity_get_bits(allotment->own_cpus);
    tenant->needs = setup->needs;
    tenant->run = setup->run;
    str_copy(tenant->mark, sizeof(tenant->mark), mark);
    allotment->is_open = tenant_open(tenant, tmp ? tmp : "/tmp") == 0;
    if (!allotment->is_open)
        text_fail(problem, "%s", tenant->error);
    return true;
}

/* ---- the account ---- */

/* The oldest that no job has. The controller sends no job without one. */
static const struct grant *spare_grant(const struct allotment *allotment)
{
    const struct bidder *own = &allotment->tenant.own;
    size_t i = 0;
    while (i < own->grant_count && own->grants[i].leader)
        i++;
    CHECK(i < own->grant_count);
    return &own->grants[i];
}

static void release_spares(struct allotment *allotment, uint64_t count)
{
    const struct bidder *own = &allotment->tenant.own;
    for (size_t i = own->grant_count; i-- > 0 && count > 0;) {
        if (!own->grants[i].leader) {
            tenant_release(&allotment->tenant, own->grants[i].number);
            count--;
        }
    }
}

void allotment_close(struct allotment *allotment)
{
    if (!allotment->is_open)
        return;
    release_spares(allotment, UINT64_MAX);
    tenant_close(&allotment->tenant);
    allotment->is_open = false;
}

void allotment_take_demand(struct allotment *allotment, const struct record *record)
{
    struct rd body = record->body;
    if (!allotment->is_open)
        return;
    release_spares(allotment, record->number);
    tenant_set_limit(&allotment->tenant, rd_u8(&body) ? allotment->job_count : 0);
}

void allotment_settle(struct allotment *allotment, bool has_rung, struct strbuf *batch,
                      struct strbuf *problem)
{
    struct tenant *tenant = &allotment->tenant;
    if (!allotment->is_open || (!has_rung && tenant_wait_ms(tenant) != 0))
        return;
    const size_t before = tenant->own.grant_count;
    if (tenant_settle(tenant) < 0) {
        text_fail(problem, "%s", tenant->error);
        allotment_close(allotment);
    } else if (tenant->own.grant_count > before) {
        record_put(batch, RECORD_OFFER, tenant->own.grant_count - before, NULL, 0);
    }
}

uint64_t allotment_due_us(const struct allotment *allotment)
{
    const int wait_ms = allotment->is_open ? tenant_wait_ms(&allotment->tenant) : -1;
    return wait_ms < 0 ? NEVER : wait_ms ? now_us() + (uint64_t)wait_ms * US_PER_MS : 0;
}

int allotment_doorbell(const struct allotment *allotment)
{
    return allotment->is_open ? allotment->tenant.doorbell_fd : -1;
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

char **allotment_enter(struct allotment *allotment, const struct setup *setup, uint32_t slot,
                       char **environment)
{
    if (!allotment->is_open)
        return environment;
    const struct grant *grant = spare_grant(allotment);
    allotment->grants[slot - 1] = grant->number;
    terms_make(&allotment->terms, &allotment->tenant.capacity, &setup->needs, grant,
               allotment->threads, (const char *const *)environment);
    affinity_set_bits(allotment->terms.cpus);
    allotment->environment = environment_with(&allotment->terms, setup, environment);
    return allotment->environment;
}

void allotment_leave(struct allotment *allotment, uint32_t slot, pid_t pid)
{
    if (!allotment->is_open)
        return;
    affinity_set_bits(allotment->own_cpus);
    terms_fini(&allotment->terms);
    mem_free(allotment->environment);
    if (pid)
        tenant_set_leader(&allotment->tenant, allotment->grants[slot - 1], pid);
    else
        allotment->grants[slot - 1] = 0;
}

/* A job that did not start has left its grant among the spares. */
void allotment_release(struct allotment *allotment, uint32_t slot)
{
    if (!allotment->is_open)
        return;
    if (slot && allotment->grants[slot - 1]) {
        tenant_release(&allotment->tenant, allotment->grants[slot - 1]);
        allotment->grants[slot - 1] = 0;
    } else {
        release_spares(allotment, 1);
    }
}
