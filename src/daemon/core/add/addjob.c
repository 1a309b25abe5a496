/* SPDX-License-Identifier: BSD-3-Clause */
/* Builds the items of a job from host names, and its results from the items. */
#include "core/add/addjob.h"

#include "base/each.h"
#include "base/mem.h"
#include "base/report.h"
#include "core/add/add_progress.h"
#include "core/add/identify.h"

#include <string.h>

enum { ERROR_BYTES = 256, ADD_PROGRESS_BYTES_MAX = 128 * 1024 };

struct add_job *addjob_create(struct node *node, enum add_kind kind, const struct command_id *id)
{
    struct add_job *job = mem_calloc(1, sizeof(*job));
    if (!job)
        return NULL;
    job->kind = kind;
    if (id)
        job->id = *id;
    list_push_back(&node->adding.jobs, &job->link);
    return job;
}

struct add_item *add_item_next(const struct node *node, struct add_item *item)
{
    const struct list *jobs = &node->adding.jobs;

    if (item && item + 1 < item->job->items + item->job->count)
        return item + 1;
    for (struct list *pos = item ? item->job->link.next : jobs->next; pos != jobs;
         pos = pos->next) {
        if (ADD_JOB_OF(pos)->count > 0)
            return ADD_JOB_OF(pos)->items;
    }
    return NULL;
}

static void add_progress_keep(struct node *node, const struct add_job *job)
{
    struct strbuf *account = &node->adding.account;
    if (account->failed || account->length > ADD_PROGRESS_BYTES_MAX) {
        strbuf_fini(account);
        report_number(account, "dropped", 1);
        report_end(account);
    }
    add_progress_write(node, job, account);
}

void addjobs_report(const struct node *node, struct strbuf *report)
{
    strbuf_addf(report, "%s", strbuf_text(&node->adding.account));
    report->failed |= node->adding.account.failed;
    ADD_JOBS_EACH(job, node)
        add_progress_write(node, job, report);
}

void addjob_destroy(struct node *node, struct add_job *job)
{
    if (job->is_begun)
        add_progress_keep(node, job);
    list_remove(&job->link);
    ARRAY_EACH(item, job->items, job->count) {
        timer_stop(node, &item->timer);
        host_spec_fini(&item->spec);
    }
    mem_free(job->items);
    arena_fini(&job->arena);
    mem_free(job);
}

/* ---- from names to items ---- */

/* Items may still move: no timer is set before add_begin(). */
static struct add_item *new_item(struct add_job *job)
{
    if (MEM_GROW(&job->items, &job->capacity, job->count + 1) < 0)
        return NULL;
    struct add_item *item = &job->items[job->count++];
    memset(item, 0, sizeof(*item));
    item->job = job;
    item->asked = job->asked_count;
    item->error = "";
    host_spec_init(&item->spec);
    timer_init(&item->timer, TIMER_ADD);
    return item;
}

bool addjob_name_is_taken(const struct node *node, const char *name, const struct add_item *except)
{
    if (host_by_name(&node->hosts, name))
        return true;
    ADD_ITEMS_EACH(item, node) {
        if (item != except && !add_item_is_over(item) && str_equal(item->name, name))
            return true;
    }
    return false;
}

static bool job_has_name(const struct add_job *job, const char *name)
{
    ARRAY_EACH(item, job->items, job->count) {
        if (str_equal(item->name, name))
            return true;
    }
    return false;
}

/* Picks the next free name: <host>-1, <host>-2 for local hosts, slurm-1 and so on for Slurm's. A
 * hostfile reuses the names of existing hosts, so that submitting it twice adds nothing. Returns 0,
 * or -1 without memory. */
static int name_local(const struct node *node, struct add_item *item)
{
    char name[sizeof(item->name)];
    for (uint32_t i = item->job->local_last + 1;; i++) {
        item->job->local_last = i;
        str_format(name, sizeof(name), "%.240s-%u",
                   item->spec.by_slurm ? "slurm" : node->config.name, i);
        if (item->job->kind == ADD_HOSTFILE ? !job_has_name(item->job, name)
                                            : !addjob_name_is_taken(node, name, NULL))
            break;
    }
    char *copy = mem_strdup(name);
    if (!copy)
        return -1;
    mem_free(item->spec.name);
    item->spec.name = copy;
    return 0;
}

/* |spec| is |asked| with the options that it inherits. */
static int add_one(struct node *node, struct add_job *job, const struct host_spec *asked,
                   const struct host_spec *spec)
{
    struct add_item *item = new_item(job);
    if (!item || host_spec_copy(&item->spec, spec) < 0)
        return -1;
    if (spec->local_count) {
        item->spec.local_count = 1;
        if (name_local(node, item) < 0)
            return -1;
    }
    str_copy(item->name, sizeof(item->name), item->spec.name);
    if (host_spec_setup(spec) && host_spec_token_life_s(spec) && job->kind != ADD_REJOIN)
        add_item_fail(node, item, STATUS_BAD_PARAM,
                      "setup= needs a login; for so=tk and slurm:N, put the commands into "
                      "~/.pvmprofile");
    else if (spec->nodes && host_spec_token_life_s(spec))
        add_item_fail(node, item, STATUS_BAD_PARAM, "slurm= needs a login; leave out so=tk");
    else if (!spec->nodes && (spec->partition || spec->account || spec->time || spec->salloc))
        add_item_fail(node, item, STATUS_BAD_PARAM,
                      "partition=, account=, time= and salloc= need slurm=N; add it, or leave them "
                      "out for this host");
    else if (job->kind != ADD_REJOIN)
        identify_by_name(node, item, asked);
    item->is_named |= job->kind == ADD_REJOIN;
    return 0;
}

void addjob_list_open(const struct node *node, struct strbuf *names)
{
    ADD_ITEMS_EACH(item, node) {
        if (!add_item_is_over(item))
            strbuf_addf(names, "%s%s", names->length ? " " : "", item->name);
    }
}

static int add_all(struct node *node, struct add_job *job, const struct host_spec *asked,
                   const struct host_spec *spec)
{
    int failed = 0;
    for (uint32_t i = 0; !failed && i < MAX_OF(spec->local_count, 1u); i++)
        failed = add_one(node, job, asked, spec);
    job->asked_count++;
    return failed;
}

/* A host may replace that of a line in the founder's hostfile, and then takes the line's options.
 * Beside that host it is another one, and must not get its login or port. */
static int complete_spec(const struct node *node, struct host_spec *spec)
{
    const struct host_spec *namesake = hostfile_find_namesake(&node->hostfile, spec);
    HOSTS_EACH(host, &node->hosts) {
        if (namesake && host->login.key == host_spec_key(namesake))
            return host_spec_inherit(spec, &node->hostfile.defaults);
    }
    return hostfile_complete(&node->hostfile, spec);
}

int addjob_add_spec(struct node *node, struct add_job *job, const struct host_spec *spec)
{
    return add_all(node, job, spec, spec);
}

int addjob_add_name(struct node *node, struct add_job *job, const char *text)
{
    struct host_spec asked, spec;
    char error[ERROR_BYTES];
    if (host_spec_parse(text, &asked, error, sizeof(error)) < 0) {
        struct add_item *item = new_item(job);
        if (!item)
            return -1;
        str_format(item->name, sizeof(item->name), "%.*s", (int)strcspn(text, " \t"), text);
        add_item_fail(node, item, STATUS_BAD_PARAM, error);
        job->asked_count++;
        return 0;
    }
    const bool failed = host_spec_copy(&spec, &asked) < 0 || complete_spec(node, &spec) < 0 ||
                        add_all(node, job, &asked, &spec) < 0;
    host_spec_fini(&asked);
    host_spec_fini(&spec);
    return failed ? -1 : 0;
}

/* ---- the answer ---- */

const struct wire_added *addjob_results(const struct add_job *job, struct arena *arena)
{
    struct wire_added *results = arena_calloc(arena, job->asked_count, sizeof(*results));
    for (size_t i = job->count; results && i-- > 0;) {
        const struct add_item *item = &job->items[i];
        struct wire_added *result = &results[item->asked];
        if (item->state != ADD_READY && result->result > 0)
            continue;
        *result = (struct wire_added){.result = item->state == ADD_READY ? 1 : item->status,
                                      .name = item->name, .arch = item->arch,
                                      .speed = item->spec.speed,
                                      .signature = item->signature, .error = item->error,
                                      .code = item->code};
    }
    return results;
}

void addjobs_init(struct node *node)
{
    list_init(&node->adding.jobs);
}

bool addjobs_are_idle(const struct node *node)
{
    return list_is_empty(&node->adding.jobs);
}

void addjobs_fini(struct node *node)
{
    reason_lines_fini(&node->adding.reasons);
    ADD_JOBS_EACH(job, node) {
        job->is_begun = false; /* nobody will read its account */
        addjob_destroy(node, job);
    }
    strbuf_fini(&node->adding.account);
    map_free_values(&node->adding.meanings);
}
