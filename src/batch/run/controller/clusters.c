/* SPDX-License-Identifier: BSD-3-Clause */
/* Counts the jobs for each host with slurm=, and watches its workers. */
#include "run/controller/clusters.h"

#include "base/facts.h"
#include "jobs/steering.h"
#include "os/clock.h"
#include "pool/demand.h"
#include "pool/slurm_retry.h"
#include "run/controller/cuts.h"
#include "run/controller/interruption.h"
#include "run/plan/slurm_script.h"
#include "run/util/tree.h"
#include "wire/tid.h"

#include <string.h>

enum {
    PAUSE_US = 60 * US_PER_S, /* a run that is paused for less keeps its nodes and its requests */
    START_S = 10,             /* of a worker, beside --needs-time */
    BLOCKS_AHEAD = 64,        /* each takes room in TMPDIR */
    JOBS_TO_READ = 16,        /* for the scripts that they name */
    SPARE_TRIES = 10          /* useless nodes in a row, after a useful one */
};

struct cluster {
    uint64_t active_until_us;
    int spare_tries;
    uint64_t told_ends;
    uint64_t draining;     /* a worker; 0 = none */
    bool lacked_memory;    /* at the last of these */
    uint32_t suspects_max; /* of one allocation; 0 = no limit */
    bool is_given_up, has_told_wait, has_told_memory, has_told_failure, has_read_scripts;
    bool has_told_extra, has_told_shortage;
    char queue[2048];
};

static struct cluster *cluster_of(struct dispatch *dispatch, uint64_t tid)
{
    return entry_make(&dispatch->clusters.by_host, tid_host_number((uint32_t)tid),
                      sizeof(struct cluster));
}

static void dismiss(struct dispatch *dispatch, struct remote *remote)
{
    remote->is_dismissed = true;
    if (remote->has_failed_long_job && !pvmjobs_count(dispatch->queue).succeeded)
        cluster_of(dispatch, remote->id)->is_given_up = true;
}

/* Returns how many jobs run on the nodes that |host| keeps. */
static size_t watch_workers(struct dispatch *dispatch, uint32_t host, uint32_t life_s,
                            bool has_waiting, struct strbuf *out)
{
    struct cluster *cluster = cluster_of(dispatch, host);
    const uint64_t now = clock_wall_us();
    const enum tenure_use without_jobs = has_waiting ? TENURE_AWAITED : TENURE_UNUSED;
    size_t total = 0;
    MAP_EACH(struct remote, remote, &dispatch->workers) {
        if (tid_host_number((uint32_t)remote->id) != tid_host_number(host) || remote->is_dismissed)
            continue;
        const size_t jobs = pvmjobs_worker_jobs(dispatch->queue, remote->id, NULL, 0);
        const bool is_unfit = remote->state == UNFIT;
        total += remote->cause ? 0 : MIN_OF(jobs, remote->site.slots);
        if (!remote->tenure.began_us)
            remote->tenure = tenure_begin(life_s, now);
        tenure_note(&remote->tenure, jobs > 0 ? TENURE_USED : without_jobs, now);
        if (jobs > 0 && !remote->has_had_jobs) {
            remote->has_had_jobs = true;
            cluster->spare_tries = SPARE_TRIES;
        }
        if (is_unfit && !remote->cause && !remote->has_had_jobs && !remote->receipt.count &&
            !remote->lacks_room)
            cluster->is_given_up |= cluster->spare_tries-- <= 0;
        cluster->is_given_up |= remote->verdict.length > 0; /* its nodes have the same files */
        if (jobs == 0 && (is_unfit || remote->id == cluster->draining ||
                          tenure_is_idle(&remote->tenure, TENURE_IDLE_S_OF_RUN, now))) {
            dismiss(dispatch, remote);
            dispatch_retire(dispatch, remote);
            record_put(out, RECORD_WORKER_END, remote->id, NULL, 0);
        }
    }
    return total;
}

static size_t count_waiting(const struct dispatch *dispatch, struct cluster *cluster)
{
    const struct pvmjobs_counts counts = pvmjobs_count(dispatch->queue);
    const size_t most = dispatch->pacing.limits.max_running;
    if (!dispatch->is_paused)
        cluster->active_until_us = now_us() + PAUSE_US;
    if (now_us() > cluster->active_until_us)
        return 0;
    const size_t waiting = counts.waiting + counts.backlog;
    return most ? MIN_OF(waiting, most - MIN_OF(counts.running, most)) : waiting;
}

/* A node for which the shared disk has no copy of the folder would be paid for in vain. */
static size_t fit_to_disk(const struct dispatch *dispatch, uint32_t host, size_t jobs)
{
    uint64_t room = 0;
    size_t slots_elsewhere = 0;
    MAP_EACH(const struct remote, remote, &dispatch->workers) {
        if (tid_host_number((uint32_t)remote->id) != tid_host_number(host))
            continue;
        if (remote->site.disk)
            room = MAX_OF(room, remote->site.disk_room);
        else if (remote->state == READY)
            slots_elsewhere += remote->site.slots;
    }
    return room && room < jobs ? MIN_OF(jobs, (size_t)room + slots_elsewhere) : jobs;
}

static uint32_t jobs_of_node_max(struct dispatch *dispatch, struct cluster *cluster)
{
    struct map *suspects = &dispatch->clusters.suspects;
    const uint32_t slots = limits_slots(&dispatch->pacing.limits, dispatch->options, SLOTS_MAX);
    for (size_t i = suspects->count; i-- > 0;) {
        const uint64_t id = suspects->entries[i].key;
        const struct pvmjobs_status *status = pvmjobs_find(dispatch->queue, id);
        if (!status || status->state > PVMJOBS_RUNNING)
            map_remove(suspects, id);
    }
    if (suspects->count == 0)
        cluster->suspects_max = 0;
    if (!cluster->lacked_memory || !cluster->suspects_max)
        return slots;
    return MIN_OF(slots, cluster->suspects_max);
}

static void write_demand(struct dispatch *dispatch, struct cluster *cluster, size_t jobs,
                         struct strbuf *words)
{
    const struct options *options = dispatch->options;
    const struct needs *needs = &options->needs;
    const uint64_t needed_s = options->needed_us ? options->needed_us / US_PER_S + START_S : 0;
    const struct demand_size size = {.jobs = (uint32_t)jobs,
                                     .most = jobs_of_node_max(dispatch, cluster),
                                     .cpus = MAX_OF(needs->cpus, 1),
                                     .gpu_parts = needs->gpu_parts,
                                     .mib = (uint32_t)((needs->memory_bytes + 0xfffff) >> 20),
                                     .minutes = (uint32_t)((needed_s + 59) / 60),
                                     .is_shared = true,
                                     .can_drain = true};
    char text[DEMAND_WORDS_BYTES];
    text_addf(words, "%s", demand_size_write(&size, text));
}

static void tell_end(const struct dispatch *dispatch, struct cluster *cluster, const char *name,
                     struct facts *facts)
{
    const uint64_t ends = (uint64_t)facts_number(facts, "ends", 0);
    if (ends > cluster->told_ends)
        display_say(dispatch->display, "%s: %s", name, facts_text(facts, "end_text", ""));
    cluster->told_ends = ends;
    cluster->lacked_memory = (int)facts_number(facts, "end", 0) == SLURM_END_MEMORY;
}

/* |remedy| follows the |text|. */
static void tell_once(const struct dispatch *dispatch, bool *is_told, const char *name,
                      const char *text, const char *remedy)
{
    if (*text && !*is_told)
        display_say(dispatch->display, "%s%s%s%s", name, *name ? ": " : "", text, remedy);
    *is_told |= *text != '\0';
}

/* |id| is 0 if no worker is to drain. */
static void drain(struct dispatch *dispatch, struct cluster *cluster, uint64_t id)
{
    struct remote *remote = map_get(&dispatch->workers, id);
    const struct remote *before = map_get(&dispatch->workers, cluster->draining);
    if (before && before != remote && before->state == READY) {
        pvmjobs_worker_resume(dispatch->queue, before->id);
        dispatch->due_us = 0;
    }
    if (remote && id != cluster->draining)
        record_put(sender_tail(&remote->site.sender), RECORD_RECALL, 0, NULL, 0);
    pvmjobs_worker_drain(dispatch->queue, id);
    cluster->draining = id;
}

/* Returns false if a script has not come yet, so that a later call may say more. */
static bool warn_of_scripts(struct dispatch *dispatch)
{
    const struct folder_supplier *supplier = &dispatch->folders.supplier;
    struct script_folder folder = {&dispatch->folders.copies.inventory, supplier->files};
    struct strbuf warnings = {0}, inventory = {0};
    if (supplier->read && folder.inventory->length == 0) {
        supplier->read(supplier->files.context, &inventory);
        folder.inventory = &inventory;
    }
    const bool has_read_all = slurm_script_check(dispatch->plan, supplier->read ? &folder : NULL,
                                                 &warnings);
    strbuf_fini(&inventory);
    const struct pvmjobs_counts counts = pvmjobs_count(dispatch->queue);
    const uint64_t first = counts.skipped + counts.succeeded + counts.failed + 1;
    for (uint64_t id = first; id < first + JOBS_TO_READ && warnings.length == 0; id++) {
        const struct pvmjobs_status *status = pvmjobs_find(dispatch->queue, id);
        const struct job *job = status ? status->job.data : NULL;
        if (job)
            slurm_script_check_job(dispatch->plan, &job->binding, &warnings);
    }
    WORDS_EACH(warning, &warnings)
        if (set_add(&dispatch->clusters.told, path_key(warning)))
            display_say(dispatch->display, "%s", warning);
    strbuf_fini(&warnings);
    return has_read_all;
}

void clusters_answer(struct dispatch *dispatch, struct record *record, struct strbuf *out)
{
    const uint32_t host = rd_u32(&record->body);
    struct cluster *cluster = cluster_of(dispatch, host);
    cluster->is_given_up |= rd_u8(&record->body);
    struct strbuf text = record_text(record), words = {0};
    const char *name = text.text, *report = name + strlen(name) + 1;
    struct facts facts = {0};
    const bool has_answer = facts_next(&facts, &report);
    const char *refusal = facts_text(&facts, "refusal", NULL);
    const char *queue = facts_text(&facts, "queue", "");
    const int retry = (int)facts_number(&facts, "retry", SLURM_RETRY_NONE);
    drain(dispatch, cluster, (uint64_t)facts_tid(&facts, "drain"));
    const size_t waiting = count_waiting(dispatch, cluster);
    const size_t running = watch_workers(dispatch, host, (uint32_t)facts_number(&facts, "life", 0),
                                         waiting > 0, out);
    if ((waiting || running) && !cluster->has_read_scripts)
        cluster->has_read_scripts = warn_of_scripts(dispatch);
    tell_end(dispatch, cluster, name, &facts);
    tell_once(dispatch, &cluster->has_told_memory, name, facts_text(&facts, "memory_note", ""),
              "; say what a job needs by --needs-memory");
    *cluster->queue = '\0';
    if (*queue)
        str_format(cluster->queue, sizeof(cluster->queue), "waiting for %s: %s", name, queue);
    if (refusal && !cluster->is_given_up)
        display_say(dispatch->display, "%s gets no jobs: %s", name, refusal);
    else if (!running) /* the first wait, and the first failed submission */
        tell_once(dispatch, retry ? &cluster->has_told_failure : &cluster->has_told_wait, "",
                  cluster->queue, "");
    tell_once(dispatch, running ? &cluster->has_told_shortage : &cluster->has_told_extra, name,
              facts_text(&facts, running ? "shortage" : "extra_queue", ""), "");
    dispatch->clusters.lookahead = options_have_blocks(dispatch->options) ? BLOCKS_AHEAD
                                                                          : SLOTS_MAX;
    cluster->is_given_up |= refusal != NULL;
    dispatch->clusters.is_under_way |= (*queue && retry != SLURM_RETRY_LIMITED) || running ||
                                       (has_answer && !waiting);
    host_states_went(&dispatch->host_states,
                     host_states_came(&dispatch->host_states, name, false, false),
                     !cluster->is_given_up);
    const size_t jobs = waiting && !cluster->is_given_up ? waiting + running : 0;
    if (!cluster->is_given_up || running)
        write_demand(dispatch, cluster, fit_to_disk(dispatch, host, jobs), &words);
    record_put(out, RECORD_CLUSTER, record->number, words.text, words.length);
    facts_fini(&facts);
    strbuf_fini(&text);
    strbuf_fini(&words);
}

/* Slurm's cause for this loss is not known yet, so that of the job's last loss counts. */
static void suspect_jobs(struct dispatch *dispatch, const struct remote *remote,
                         const uint64_t *ids, size_t count)
{
    struct cluster *cluster = map_get(&dispatch->clusters.by_host,
                                      tid_host_number((uint32_t)remote->id));
    if (!cluster || count == 0)
        return;
    if (count == 1 && cluster->lacked_memory && map_get(&dispatch->clusters.suspects, *ids))
        interruption_cancel_job(
            dispatch, *ids, REASON_OTHER,
            "its allocation has exceeded its memory; ask for more by --needs-memory");
    for (size_t i = 0; i < count; i++)
        set_add(&dispatch->clusters.suspects, ids[i]);
    const uint32_t half = (uint32_t)(count + 1) / 2;
    if (!cluster->suspects_max || half < cluster->suspects_max)
        cluster->suspects_max = half;
}

void clusters_take_end(struct dispatch *dispatch, uint64_t id)
{
    static uint64_t ids[SLOTS_MAX];
    struct remote *remote = map_get(&dispatch->workers, id);
    if (!remote || remote->is_dismissed)
        return;
    const size_t count = pvmjobs_worker_jobs(dispatch->queue, remote->id, ids, ARRAY_LEN(ids));
    if (cuts_judge(remote, 0) == TENURE_LOST) {
        suspect_jobs(dispatch, remote, ids, MIN_OF(count, remote->site.slots));
        return;
    }
    for (size_t i = MIN_OF(count, ARRAY_LEN(ids)); i-- > 0;) {
        const struct pvmjobs_status *status = pvmjobs_find(dispatch->queue, ids[i]);
        struct job *job = status->job.data;
        if (status->state != PVMJOBS_RUNNING)
            continue;
        job->result.is_cut = true;
        job->result.exit_status = text_fail(&job->result.reason, CUT_REASON);
        dispatch_end_attempt(dispatch, remote, job);
    }
    dismiss(dispatch, remote);
}

const char *clusters_explain(const struct dispatch *dispatch)
{
    MAP_EACH(const struct cluster, cluster, &dispatch->clusters.by_host)
        if (dispatch->clusters.is_any && *cluster->queue)
            return cluster->queue;
    return NULL;
}
