/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The job queue of pvmjobs.h. Jobs and workers only move between intrusive lists, so a result or a
 * loss needs no memory, and an assignment takes constant time unless jobs wait for certain workers.
 */
#include "jobs/steering.h"

#include "base/list.h"
#include "base/map.h"
#include "base/mem.h"

enum { PAGE_IDS = 1024 };

struct job {
    struct pvmjobs_status status;
    struct list link;  /* in a list of waiting jobs, of its worker, or of finished jobs */
    struct list order; /* in pvmjobs.all */
    uint64_t start_us;
    bool is_cancelled;
    bool is_recalled;
    bool is_aside;
};

struct worker {
    uint64_t id;
    uint32_t slots;
    bool is_draining, is_delayed;
    bool is_withheld; /* by pvmjobs_withhold(), or because it is delayed */
    struct list *placed; /* the jobs that wait for its place */
    struct list promised; /* the jobs that wait for it alone */
    struct list running, backlog;
    size_t running_count, backlog_count;
    uint32_t ration;  /* of pvmjobs_worker_ration() */
    uint32_t depth;   /* backlog allowed for each slot */
    uint64_t mean_us; /* of its recent jobs */
    size_t room;      /* its part of pvmjobs.room */
    struct list link; /* in pvmjobs.idle or pvmjobs.refill while it has room */
};

struct pvmjobs {
    struct pvmjobs_config config;
    struct pvmjobs_counts counts;
    struct map jobs, workers;
    struct map places;     /* place -> list of waiting jobs; place 0 is |waiting| */
    struct map done_pages; /* id / PAGE_IDS -> bitmap */
    struct list all;       /* jobs in the order added */
    struct list waiting;
    struct list retrying; /* jobs that wait for another worker than the one they failed on */
    struct list finished;
    struct list idle;   /* workers with a free slot; they take turns */
    struct list refill; /* workers whose backlog is being filled */
    size_t room;        /* jobs that the workers of these two lists can take */
    size_t recalled_count;
    size_t retrying_count;
    size_t held_max; /* of pvmjobs_limit() */
    bool is_paused;
    bool (*is_withheld)(const void *context, uint64_t worker);
    const void *withheld_context;
    size_t withheld_count;
    uint64_t (*now_us)(void);
    void (*ended)(void *context, const struct pvmjobs_status *status);
    void *ended_context;
};

static struct job *first_job(const struct list *list)
{
    return LIST_FIRST_ENTRY(struct job, list, link);
}

/* The jobs that wait for |place|. NULL if the place is new and there is no memory. */
static struct list *place_list(struct pvmjobs *queue, uint32_t place)
{
    struct list *list = place ? map_make(&queue->places, place, sizeof(*list)) : &queue->waiting;
    if (list && !list->next)
        list_init(list);
    return list;
}

/* ---- states of a job ---- */

static void job_unlink(struct pvmjobs *queue, struct worker *worker, struct job *job)
{
    list_remove(&job->link);
    if (job->is_recalled)
        queue->recalled_count--;
    job->is_recalled = false;
    if (job->status.state == PVMJOBS_WAITING) {
        queue->counts.waiting--;
        if (job->status.failures > 0)
            queue->retrying_count--;
    } else if (job->status.state == PVMJOBS_BACKLOG) {
        queue->counts.backlog--;
        worker->backlog_count--;
    } else {
        queue->counts.running--;
        worker->running_count--;
    }
}

static void job_finish(struct pvmjobs *queue, struct job *job, enum pvmjobs_state state)
{
    job->status.state = state;
    list_push_back(&queue->finished, &job->link);
    if (state == PVMJOBS_SUCCEEDED)
        queue->counts.succeeded++;
    else if (state == PVMJOBS_FAILED)
        queue->counts.failed++;
    else if (state == PVMJOBS_LOST)
        queue->counts.lost++;
    else
        queue->counts.cancelled++;
    if (queue->ended)
        queue->ended(queue->ended_context, &job->status);
}

static void job_requeue(struct pvmjobs *queue, struct job *job)
{
    if (job->is_cancelled) {
        job_finish(queue, job, PVMJOBS_CANCELLED);
        return;
    }
    job->status.state = PVMJOBS_WAITING;
    queue->counts.waiting++;
    if (job->status.failures > 0)
        queue->retrying_count++;
    if (job->status.failures > 0 && !job->status.job.place)
        list_push_back(&queue->retrying, &job->link);
    else
        list_push_front(place_list(queue, job->status.job.place), &job->link);
}

/* Moves |job| to a free slot of |worker|, or else to its backlog. */
static void job_give(struct pvmjobs *queue, struct worker *worker, struct job *job)
{
    job_unlink(queue, worker, job);
    job->status.worker = worker->id;
    if (worker->running_count < worker->slots) {
        job->status.state = PVMJOBS_RUNNING;
        job->start_us = queue->now_us ? queue->now_us() : 0;
        list_push_back(&worker->running, &job->link);
        worker->running_count++;
        queue->counts.running++;
    } else {
        job->status.state = PVMJOBS_BACKLOG;
        list_push_back(&worker->backlog, &job->link);
        worker->backlog_count++;
        queue->counts.backlog++;
    }
}

/* ---- workers ---- */

static size_t ration_left(const struct worker *worker)
{
    const size_t held = worker->running_count + worker->backlog_count;
    return worker->ration ? worker->ration - MIN_OF(held, worker->ration) : SIZE_MAX;
}

/* Computes the room of |worker|, and puts it at the end of |idle| or |refill| if it has any. A full
 * backlog gets room again only when half of it is gone, so that jobs travel in batches. */
static void worker_relist(struct pvmjobs *queue, struct worker *worker)
{
    const size_t limit = (size_t)worker->depth * worker->slots;
    const size_t free_slots = worker->slots - MIN_OF(worker->running_count, worker->slots);
    const bool is_due = worker->room > 0 || worker->backlog_count <= limit / 2;
    list_remove(&worker->link);
    queue->room -= worker->room;
    worker->room = 0;
    if (is_due && !worker->is_draining && !worker->is_withheld && worker->backlog_count <= limit)
        worker->room = MIN_OF(free_slots + limit - worker->backlog_count, ration_left(worker));
    queue->room += worker->room;
    if (worker->room > 0)
        list_push_back(free_slots > 0 ? &queue->idle : &queue->refill, &worker->link);
}

/* Sets the depth of the backlog to the jobs that fit into |backlog_us|, by a moving mean of their
 * times. The depth at most doubles, so that one short job does not draw in many long ones. */
static void worker_measure(const struct pvmjobs *queue, struct worker *worker, uint64_t run_us)
{
    run_us = MAX_OF(MIN_OF(run_us, UINT32_MAX), 1);
    worker->mean_us = worker->mean_us ? (3 * worker->mean_us + run_us) / 4 : run_us;
    const uint64_t fits = MIN_OF(queue->config.backlog_us / worker->mean_us,
                                 queue->config.backlog_max);
    worker->depth = (uint32_t)MIN_OF(fits, MAX_OF(2 * (uint64_t)worker->depth, 1));
}

/* Takes |job| from |worker|, whose next job moves up. */
static void worker_release(struct pvmjobs *queue, struct worker *worker, struct job *job)
{
    job_unlink(queue, worker, job);
    if (worker->running_count < worker->slots && worker->backlog_count > 0)
        job_give(queue, worker, first_job(&worker->backlog));
    worker_relist(queue, worker);
}

static bool is_withheld_by_caller(const struct pvmjobs *queue, const struct worker *worker)
{
    return queue->is_withheld && queue->is_withheld(queue->withheld_context, worker->id);
}

static void worker_ask_withheld(struct pvmjobs *queue, struct worker *worker)
{
    if (worker->is_withheld)
        queue->withheld_count--;
    worker->is_withheld = worker->is_delayed || is_withheld_by_caller(queue, worker);
    if (worker->is_withheld)
        queue->withheld_count++;
}

size_t pvmjobs_withhold(struct pvmjobs *queue,
                        bool (*is_meant)(const void *context, uint64_t worker), const void *context)
{
    size_t jobs = 0;
    queue->is_withheld = is_meant;
    queue->withheld_context = context;
    MAP_EACH(struct worker, worker, &queue->workers) {
        worker_ask_withheld(queue, worker);
        worker_relist(queue, worker);
        if (is_withheld_by_caller(queue, worker))
            jobs += worker->running_count + worker->backlog_count;
    }
    return jobs;
}

int pvmjobs_worker_add(struct pvmjobs *queue, uint64_t id, uint32_t slots, uint32_t place)
{
    if (slots == 0 || map_get(&queue->workers, id))
        return PVMJOBS_INVALID;
    struct list *placed = place_list(queue, place);
    struct worker *worker = placed ? map_make(&queue->workers, id, sizeof(*worker)) : NULL;
    if (!worker)
        return PVMJOBS_NO_MEMORY;
    *worker = (struct worker){.id = id, .slots = slots, .placed = placed};
    list_init(&worker->promised);
    list_init(&worker->running);
    list_init(&worker->backlog);
    list_init(&worker->link);
    worker_ask_withheld(queue, worker);
    queue->counts.workers++;
    queue->counts.slots += slots;
    worker_relist(queue, worker);
    return 0;
}

void pvmjobs_worker_drain(struct pvmjobs *queue, uint64_t id)
{
    struct worker *worker = map_get(&queue->workers, id);
    if (!worker || worker->is_draining)
        return;
    worker->is_draining = true;
    queue->counts.workers--;
    queue->counts.slots -= worker->slots;
    list_splice_back(&queue->retrying, &worker->promised);
    worker_relist(queue, worker);
}

void pvmjobs_worker_resume(struct pvmjobs *queue, uint64_t id)
{
    struct worker *worker = map_get(&queue->workers, id);
    if (!worker || !worker->is_draining)
        return;
    worker->is_draining = false;
    queue->counts.workers++;
    queue->counts.slots += worker->slots;
    worker_relist(queue, worker);
}

void pvmjobs_worker_ration(struct pvmjobs *queue, uint64_t id, uint32_t count)
{
    struct worker *worker = map_get(&queue->workers, id);
    if (!worker || worker->ration == count)
        return;
    worker->ration = count;
    worker_relist(queue, worker);
}

void pvmjobs_worker_delay(struct pvmjobs *queue, uint64_t id, bool is_delayed)
{
    struct worker *worker = map_get(&queue->workers, id);
    if (!worker || worker->is_delayed == is_delayed)
        return;
    worker->is_delayed = is_delayed;
    list_splice_back(&queue->retrying, &worker->promised);
    worker_ask_withheld(queue, worker);
    worker_relist(queue, worker);
}

bool pvmjobs_worker_is_withheld(const struct pvmjobs *queue, uint64_t id)
{
    const struct worker *worker = map_get(&queue->workers, id);
    return worker && worker->is_withheld;
}

void pvmjobs_worker_resize(struct pvmjobs *queue, uint64_t id, uint32_t slots)
{
    struct worker *worker = map_get(&queue->workers, id);
    if (!worker || slots == worker->slots)
        return;
    if (!worker->is_draining)
        queue->counts.slots = queue->counts.slots - worker->slots + slots;
    worker->slots = slots;
    while (worker->running_count < slots && worker->backlog_count > 0)
        job_give(queue, worker, first_job(&worker->backlog));
    worker_relist(queue, worker);
}

void pvmjobs_worker_remove(struct pvmjobs *queue, uint64_t id, bool is_loss)
{
    pvmjobs_worker_drain(queue, id);
    struct worker *worker = map_remove(&queue->workers, id);
    if (!worker)
        return;
    if (worker->is_withheld)
        queue->withheld_count--;
    list_splice_back(&worker->running, &worker->backlog);
    while (!list_is_empty(&worker->running)) { /* backwards, so that they keep their order */
        struct job *job = LIST_ENTRY(worker->running.prev, struct job, link);
        const bool was_running = job->status.state == PVMJOBS_RUNNING;
        job_unlink(queue, worker, job);
        if (was_running)
            queue->counts.interrupted++;
        if (was_running && is_loss)
            job->status.losses++;
        if (job->status.losses > job->status.job.loss_retries && !job->is_cancelled)
            job_finish(queue, job, PVMJOBS_LOST);
        else
            job_requeue(queue, job);
    }
    mem_free(worker);
}

size_t pvmjobs_worker_jobs(const struct pvmjobs *queue, uint64_t id, uint64_t *ids, size_t capacity)
{
    const struct worker *worker = map_get(&queue->workers, id);
    if (!worker)
        return 0;
    const struct list *lists[] = {&worker->running, &worker->backlog};
    for (size_t i = 0, count = 0; i < ARRAY_LEN(lists); i++)
        for (struct list *at = lists[i]->next; at != lists[i] && count < capacity; at = at->next)
            ids[count++] = LIST_ENTRY(at, struct job, link)->status.job.id;
    return worker->running_count + worker->backlog_count;
}

size_t pvmjobs_running(const struct pvmjobs *queue, struct pvmjobs_start *jobs, size_t capacity)
{
    size_t count = 0;
    MAP_EACH(const struct worker, worker, &queue->workers)
        LIST_EACH_ENTRY(struct job, job, &worker->running, link)
            if (count < capacity)
                jobs[count++] = (struct pvmjobs_start){job->status.job.id, worker->id,
                                                       job->start_us};
    return count;
}

/* ---- jobs ---- */

int pvmjobs_mark_done(struct pvmjobs *queue, uint64_t id)
{
    uint8_t *page = map_make(&queue->done_pages, id / PAGE_IDS, PAGE_IDS / 8);
    if (!page)
        return PVMJOBS_NO_MEMORY;
    page[id % PAGE_IDS / 8] |= (uint8_t)(1u << id % 8);
    return 0;
}

int pvmjobs_add(struct pvmjobs *queue, const struct pvmjobs_job *given)
{
    const uint8_t *page = map_get(&queue->done_pages, given->id / PAGE_IDS);
    if (page && page[given->id % PAGE_IDS / 8] & 1u << given->id % 8) {
        queue->counts.skipped++;
        return 0;
    }
    if (map_get(&queue->jobs, given->id))
        return PVMJOBS_INVALID;
    struct list *waiting = place_list(queue, given->place);
    struct job *job = waiting ? map_make(&queue->jobs, given->id, sizeof(*job)) : NULL;
    if (!job)
        return PVMJOBS_NO_MEMORY;
    job->status = (struct pvmjobs_status){.job = *given, .state = PVMJOBS_WAITING};
    list_push_back(waiting, &job->link);
    list_push_back(&queue->all, &job->order);
    queue->counts.waiting++;
    return 1;
}

const struct pvmjobs_status *pvmjobs_find(const struct pvmjobs *queue, uint64_t id)
{
    const struct job *job = map_get(&queue->jobs, id);
    return job ? &job->status : NULL;
}

static struct job *job_held_by(const struct pvmjobs *queue, uint64_t worker, uint64_t id)
{
    struct job *job = map_get(&queue->jobs, id);
    if (!job || job->status.worker != worker)
        return NULL;
    const enum pvmjobs_state state = job->status.state;
    return state == PVMJOBS_RUNNING || state == PVMJOBS_BACKLOG ? job : NULL;
}

bool pvmjobs_result(struct pvmjobs *queue, uint64_t worker_id, uint64_t id, bool succeeded,
                    uint64_t run_us)
{
    struct job *job = job_held_by(queue, worker_id, id);
    if (!job)
        return false;
    struct worker *worker = map_get(&queue->workers, worker_id);
    worker_measure(queue, worker, run_us);
    worker_release(queue, worker, job);
    if (!succeeded)
        job->status.failures++;
    if (!succeeded && !job->is_cancelled && job->status.failures <= job->status.job.retries) {
        job_requeue(queue, job);
        return false;
    }
    job_finish(queue, job, succeeded ? PVMJOBS_SUCCEEDED : PVMJOBS_FAILED);
    return true;
}

void pvmjobs_returned(struct pvmjobs *queue, uint64_t worker_id, uint64_t id)
{
    struct job *job = job_held_by(queue, worker_id, id);
    if (!job)
        return;
    worker_release(queue, map_get(&queue->workers, worker_id), job);
    job_requeue(queue, job);
}

bool pvmjobs_adopt(struct pvmjobs *queue, uint64_t worker_id, uint64_t id)
{
    struct job *job = map_get(&queue->jobs, id);
    struct worker *worker = map_get(&queue->workers, worker_id);
    if (!job || !worker || job->status.state != PVMJOBS_WAITING || job->is_aside)
        return false;
    job_give(queue, worker, job);
    worker_relist(queue, worker);
    return true;
}

bool pvmjobs_assign(struct pvmjobs *queue, uint64_t worker_id, uint64_t id)
{
    const struct job *job = map_get(&queue->jobs, id);
    const struct worker *worker = map_get(&queue->workers, worker_id);
    if (!job || !worker || queue->is_paused || worker->room == 0 ||
        worker->running_count == worker->slots)
        return false;
    const uint32_t place = job->status.job.place;
    return (!place || map_get(&queue->places, place) == worker->placed) &&
           pvmjobs_adopt(queue, worker_id, id);
}

void pvmjobs_set_aside(struct pvmjobs *queue, uint64_t worker_id, uint64_t id, uint64_t run_us)
{
    struct job *job = job_held_by(queue, worker_id, id);
    if (!job)
        return;
    struct worker *worker = map_get(&queue->workers, worker_id);
    worker_measure(queue, worker, run_us);
    worker_release(queue, worker, job);
    job->status.state = PVMJOBS_WAITING;
    job->is_aside = true;
    if (job->is_cancelled)
        pvmjobs_settle(queue, id);
}

void pvmjobs_settle(struct pvmjobs *queue, uint64_t id)
{
    struct job *job = map_get(&queue->jobs, id);
    if (!job || !job->is_aside)
        return;
    job->is_aside = false;
    job->status.failures++;
    job_finish(queue, job, PVMJOBS_FAILED);
}

bool pvmjobs_repeat(struct pvmjobs *queue, uint64_t id, uint64_t worker_id)
{
    struct job *job = map_get(&queue->jobs, id);
    struct worker *worker = map_get(&queue->workers, worker_id);
    if (!job || !job->is_aside)
        return false;
    job->is_aside = false;
    job_requeue(queue, job);
    if (worker && !worker->is_draining && !worker->is_delayed) {
        list_move_back(&worker->promised, &job->link);
    }
    return true;
}

bool pvmjobs_cancel(struct pvmjobs *queue, uint64_t id)
{
    struct job *job = map_get(&queue->jobs, id);
    if (!job)
        return false;
    job->is_cancelled = true;
    pvmjobs_settle(queue, id);
    if (job->status.state != PVMJOBS_WAITING)
        return false;
    job_unlink(queue, NULL, job);
    job_finish(queue, job, PVMJOBS_CANCELLED);
    return true;
}

void pvmjobs_cancel_all(struct pvmjobs *queue)
{
    LIST_EACH_ENTRY(struct job, job, &queue->all, order)
        pvmjobs_cancel(queue, job->status.job.id);
}

/* ---- actions ---- */

/* The waiting job that |worker| should get next, or NULL. */
static struct job *job_for(const struct pvmjobs *queue, const struct worker *worker)
{
    if (!list_is_empty(&worker->promised))
        return first_job(&worker->promised);
    LIST_EACH_ENTRY(struct job, job, &queue->retrying, link) {
        if (job->status.worker != worker->id || queue->counts.workers <= queue->withheld_count + 1)
            return job;
    }
    struct job *placed = first_job(worker->placed);
    return placed ? placed : first_job(&queue->waiting);
}

static bool is_at_limit(const struct pvmjobs *queue)
{
    return queue->held_max && queue->counts.running + queue->counts.backlog >= queue->held_max;
}

bool pvmjobs_has_job_for(const struct pvmjobs *queue, uint64_t id)
{
    const struct worker *worker = map_get(&queue->workers, id);
    return worker && !worker->is_draining && !worker->is_withheld && !queue->is_paused &&
           !is_at_limit(queue) && ration_left(worker) > 0 && job_for(queue, worker);
}

static struct job *assign_among(struct pvmjobs *queue, struct list *workers)
{
    LIST_EACH_ENTRY(struct worker, worker, workers, link) {
        struct job *job = job_for(queue, worker);
        if (!job || (workers == &queue->refill && job->status.job.loss_retries == 0))
            continue;
        job_give(queue, worker, job);
        worker_relist(queue, worker);
        return job;
    }
    return NULL;
}

static struct job *next_assigned(struct pvmjobs *queue)
{
    if (queue->counts.waiting == 0 || is_at_limit(queue))
        return NULL;
    struct job *job = assign_among(queue, &queue->idle);
    return job || queue->held_max ? job : assign_among(queue, &queue->refill);
}

static struct job *next_withheld(struct pvmjobs *queue)
{
    if (queue->withheld_count == 0)
        return NULL;
    MAP_EACH(const struct worker, worker, &queue->workers) {
        const struct list *backlog = &worker->backlog;
        for (struct list *at = backlog->prev; worker->is_withheld && at != backlog; at = at->prev) {
            struct job *job = LIST_ENTRY(at, struct job, link);
            if (!job->is_recalled)
                return job;
        }
    }
    return NULL;
}

/* The next job to take back from a backlog. One is recalled for each free slot of any worker, since
 * a long job would otherwise hold up the jobs behind it. */
static struct job *next_recalled(struct pvmjobs *queue)
{
    size_t free_slots = 0;
    if (!queue->config.recall || queue->counts.backlog == queue->recalled_count)
        return NULL;
    struct job *withheld = next_withheld(queue);
    if (withheld)
        return withheld;
    LIST_EACH_ENTRY(const struct worker, worker, &queue->idle, link)
        free_slots += worker->slots - worker->running_count;
    if (queue->recalled_count >= free_slots)
        return NULL;
    MAP_EACH(const struct worker, worker, &queue->workers) {
        for (struct list *at = worker->backlog.prev; at != &worker->backlog; at = at->prev) {
            struct job *job = LIST_ENTRY(at, struct job, link);
            if (!job->is_recalled && !job->status.job.place && job->status.failures == 0)
                return job;
        }
    }
    return NULL;
}

static struct job *next_done(const struct pvmjobs *queue)
{
    if (!queue->config.keep_order || list_is_empty(&queue->all))
        return first_job(&queue->finished);
    struct job *oldest = LIST_ENTRY(queue->all.next, struct job, order);
    return oldest->status.state >= PVMJOBS_SUCCEEDED ? oldest : NULL;
}

bool pvmjobs_next(struct pvmjobs *queue, enum pvmjobs_action *action, struct pvmjobs_status *status)
{
    struct job *job;
    if ((job = next_done(queue)))
        *action = PVMJOBS_DONE;
    else if (queue->is_paused)
        return false;
    else if ((job = next_assigned(queue)))
        *action = PVMJOBS_ASSIGN;
    else if ((job = next_recalled(queue)))
        *action = PVMJOBS_RECALL;
    else
        return false;
    *status = job->status;
    if (*action == PVMJOBS_RECALL) {
        job->is_recalled = true;
        queue->recalled_count++;
    } else if (*action == PVMJOBS_DONE) {
        list_remove(&job->link);
        list_remove(&job->order);
        mem_free(map_remove(&queue->jobs, status->job.id));
    }
    return true;
}

/* ---- the queue ---- */

void pvmjobs_pause(struct pvmjobs *queue, bool is_paused)
{
    queue->is_paused = is_paused;
}

void pvmjobs_limit(struct pvmjobs *queue, size_t count)
{
    queue->held_max = count;
}

void pvmjobs_use_clock(struct pvmjobs *queue, uint64_t (*now_us)(void))
{
    queue->now_us = now_us;
}

void pvmjobs_observe(struct pvmjobs *queue,
                     void (*ended)(void *context, const struct pvmjobs_status *status),
                     void *context)
{
    queue->ended = ended;
    queue->ended_context = context;
}

struct pvmjobs_counts pvmjobs_count(const struct pvmjobs *queue)
{
    struct pvmjobs_counts counts = queue->counts;
    /* A retry that waits for another worker should not keep this one idle. More than one for each
     * slot do, so that a worker on which every job fails does not draw in the whole input. */
    const size_t supply = counts.waiting - MIN_OF(queue->retrying_count, counts.slots);
    counts.jobs = queue->jobs.count;
    counts.wanted = queue->room > supply ? queue->room - supply : 0;
    return counts;
}

struct pvmjobs *pvmjobs_create(const struct pvmjobs_config *config)
{
    struct pvmjobs *queue = mem_calloc(1, sizeof(*queue));
    if (!queue)
        return NULL;
    queue->config = *config;
    list_init(&queue->all);
    list_init(&queue->waiting);
    list_init(&queue->retrying);
    list_init(&queue->finished);
    list_init(&queue->idle);
    list_init(&queue->refill);
    return queue;
}

void pvmjobs_destroy(struct pvmjobs *queue, void (*release)(void *data))
{
    if (!queue)
        return;
    LIST_EACH_ENTRY(struct job, job, &queue->all, order)
        if (release)
            release(job->status.job.data);
    map_free_values(&queue->jobs);
    map_free_values(&queue->workers);
    map_free_values(&queue->places);
    map_free_values(&queue->done_pages);
    mem_free(queue);
}
