/* SPDX-License-Identifier: BSD-3-Clause */
/* The worker's loop. The worker talks only to the gateway, which passes batches of records to and
 * from the controller (run/protocol/protocol.h).
 *
 * The worker sends TAG_JOIN, answers the probe with its hello, takes the setup and the files, and
 * answers the check with RECORD_READY. Jobs then arrive ahead of time and wait in the backlog, so
 * that a slot does not idle for a round trip. Output and results go back in batches. While a window
 * of output is unacknowledged, the worker reads no more from the jobs' pipes; otherwise a slow
 * reader would fill the memory of daemons and controller.
 *
 * If the gateway ends, the worker kills its jobs and exits. Only the worker of a detached run goes
 * on, and waits for a new controller to adopt it. The worker also exits if a cleaner has damaged
 * its scratch folder. Its jobs are then repeated as after any loss, and the next worker gets all
 * files anew. */
#include "run/worker/worker.h"

#include "base/list.h"
#include "base/mem.h"
#include "libpvm/private.h"
#include "os/limits.h"
#include "os/spill.h"
#include "run/files/intake.h"
#include "run/worker/job_locales.h"
#include "run/worker/job_processes.h"
#include "run/worker/job_program.h"
#include "run/protocol/copy_records.h"
#include "run/protocol/machine.h"
#include "run/worker/share.h"
#include "run/worker/slot.h"
#include "run/worker/reattach.h"
#include "run/worker/remains.h"
#include "run/worker/way_out.h"
#include "settings/settings.h"
#include "system/children.h"
#include "system/proctable.h"
#include "wire/msgs.h"

#include <pvm3.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    BATCH_WAIT_US = 20 * US_PER_MS,
    MEMORY_CHECK_US = 100 * US_PER_MS,
    RECOUNT_US = 500 * US_PER_MS,
    DELAYED_LOOK_US = 10 * US_PER_MS,
    QUIT_LOOK_US = 10 * US_PER_MS,
    OWN_FDS = 3 /* in the poll set before those of the slots */
};

enum worker_state { WORKING, DISMISSED, ORPHANED, DISCONNECTED, DAMAGED };

struct waiting_job {
    struct list link;
    struct binding job;
};

struct worker {
    enum worker_state state;
    int gateway;
    int signal_fd;
    struct workplace place;
    struct job_program program;
    struct hello hello;
    struct reattach reattach;
    bool is_ready;
    bool has_said_unfit;
    bool is_making_tree; /* for a job that waits */
    bool has_asked; /* it has called the daemon, and the library may have read messages meanwhile */
    bool has_rung;  /* the doorbell of the grants, or of the share */
    struct worker_limits limits;
    struct share share;
    struct slot *slots; /* with room for SLOTS_MAX, since they must not move */
    uint32_t slot_count, busy_count;
    struct list backlog;
    size_t backlog_count;
    uint32_t next_attempt;
    size_t refill_count; /* with no more than this in the backlog, results are sent at once */
    struct strbuf inbox;
    struct strbuf programs; /* records that wait for the folder, in which they may lie */
    struct outbox outbox;
    uint64_t send_us, memory_check_us, recount_us;
};

#define SLOTS_EACH(each, worker)                                                                   \
    for (struct slot *each = (worker)->slots;                                                      \
         each && each < (worker)->slots + (worker)->slot_count; each++)

/* ---- the backlog ---- */

static void add_to_backlog(struct worker *worker, const struct record *record)
{
    struct waiting_job *waiting = allocate(1, sizeof(*waiting));
    waiting->job = (struct binding){.values = record_text(record), .number = record->number};
    waiting->job.attempt = MAX_OF(worker->next_attempt, 1);
    worker->next_attempt = 0;
    if (waiting->job.attempt > 1 && worker->reattach.locator.id)
        set_add(&worker->reattach.repeated, record->number);
    list_push_back(&worker->backlog, &waiting->link);
    worker->refill_count = ++worker->backlog_count / 2;
}

static void remove_from_backlog(struct worker *worker, struct waiting_job *waiting)
{
    list_remove(&waiting->link);
    worker->backlog_count--;
    mem_free(waiting);
}

/* Job 0 means all. Each goes to the front of the queue, so the last is returned first. */
static void return_backlog(struct worker *worker, uint64_t job)
{
    for (struct list *at = worker->backlog.prev, *before; at != &worker->backlog; at = before) {
        before = at->prev;
        struct waiting_job *waiting = LIST_ENTRY(at, struct waiting_job, link);
        if (job && waiting->job.number != job)
            continue;
        record_put(&worker->outbox.batch, RECORD_RETURNED, waiting->job.number, NULL, 0);
        workplace_release(&worker->place, waiting->job.number);
        grants_return_job(&worker->place.grants);
        strbuf_fini(&waiting->job.values);
        remove_from_backlog(worker, waiting);
        worker->send_us = 0;
    }
}

static void start_backlog(struct worker *worker)
{
    const struct strbuf *problem = &worker->place.problem;
    struct grants *grants = &worker->place.grants;
    const struct headroom *headroom = &grants->admission.headroom;
    const uint32_t shared_count = share_slots(&worker->share);
    const uint32_t allowed = MIN_OF(grants->job_count, shared_count);
    SLOTS_EACH(slot, worker)
    {
        if (worker->backlog_count == 0 || worker->busy_count >= allowed || problem->length > 0 ||
            worker->place.awaits_check)
            break;
        if (slot->job.number)
            continue;
        if (headroom_is_limited(headroom) && headroom_jobs(headroom, NULL) == 0) {
            /* The load may be that of the daemon which has just brought the job. */
            const uint64_t soon_us = now_us() + DELAYED_LOOK_US;
            grants->report_us = MIN_OF(grants->report_us, soon_us);
            break;
        }
        worker->has_asked |= job_program_check(&worker->program);
        if (problem->length > 0)
            break;
        struct waiting_job *waiting = LIST_ENTRY(worker->backlog.next, struct waiting_job, link);
        if (outside_places_await(&worker->place.outside, waiting->job.number))
            break;
        waiting->job.slot = (uint32_t)(slot - worker->slots) + 1;
        worker->is_making_tree = worker->place.copy.scratch &&
                                 !folder_copy_prepare(&worker->place.copy, waiting->job.slot);
        if (worker->is_making_tree || !slot_start(slot, &waiting->job, worker->busy_count > 0))
            break;
        worker->busy_count++;
        remove_from_backlog(worker, waiting);
    }
    if (problem->length == 0 || scratch_is_damaged(&worker->place.scratch))
        return;
    if (!worker->has_said_unfit)
        record_put(&worker->outbox.batch, RECORD_UNFIT, 0, problem->text, problem->length);
    worker->has_said_unfit = true;
    return_backlog(worker, 0);
}

/* ---- memory, and the other users ---- */

static void check_memory(struct worker *worker)
{
    slot_measure_all(worker->slots, worker->slot_count);
    SLOTS_EACH(slot, worker)
    slot_check_memory(slot);
    worker->memory_check_us = now_us() + MEMORY_CHECK_US;
}

/* The count reads the whole table of processes, so it serves for a while. */
static uint64_t measure_needed_memory(void *context)
{
    struct worker *worker = context;
    uint64_t bytes = 0;
    if (now_us() >= worker->recount_us) {
        slot_measure_all(worker->slots, worker->slot_count);
        worker->recount_us = now_us() + RECOUNT_US;
    }
    SLOTS_EACH(slot, worker)
    if (slot->session)
        bytes += MIN_OF(slot->resident_bytes, worker->place.setup.needs.memory_bytes);
    return bytes;
}

static void report_admission(struct worker *worker)
{
    struct grants *grants = &worker->place.grants;
    const struct admitted jobs = {grants->job_count, worker->busy_count, measure_needed_memory,
                                  worker};
    grants_report(grants, &jobs, &worker->outbox.batch);
}

/* ---- messages ---- */

static void warn_without_table(struct worker *worker)
{
    const struct setup *setup = &worker->place.setup;
    struct process own;
    if ((setup->memory_bytes || setup->timeout_us || !worker->place.guard->adopts_orphans) &&
        !proctable_read(getpid(), &own))
        record_put_note(&worker->outbox.batch,
                        "its processes cannot be listed, so --memory, --timeout and --linger miss "
                        "some of a job's; " PROCTABLE_REMEDY);
}

static void grow_slots(struct worker *worker, uint32_t count)
{
    for (; worker->slot_count < count; worker->slot_count++)
        slot_init(&worker->slots[worker->slot_count], &worker->place, &worker->outbox);
    worker->place.setup.slots = worker->slot_count;
}

static bool is_slot_count(uint32_t count)
{
    return count > 0 && count <= SLOTS_MAX;
}

static bool is_setup_valid(const struct setup *setup)
{
    return is_slot_count(setup->slots) && needs_are_valid(&setup->needs) &&
           (setup->template.is_shell || setup->template.words.length > 0);
}

static void take_limits(struct worker *worker, const struct record *record)
{
    if (!worker_limits_read(record->body, &worker->limits) ||
        !is_slot_count(worker->limits.slots)) {
        worker->state = DISMISSED;
        return;
    }
    grants_take_limits(&worker->place.grants, &worker->limits);
    share_take_limits(&worker->share, &worker->limits);
    if (worker->slots)
        grow_slots(worker, worker->limits.slots);
}

static void take_setup(struct worker *worker, const struct record *record)
{
    struct workplace *place = &worker->place;
    if (worker->slots || !setup_read(record->body, &place->setup) ||
        !is_setup_valid(&place->setup)) {
        worker->state = DISMISSED;
        return;
    }
    workplace_prepare(place);
    job_program_borrow(&worker->program);
    place->standby = (struct standby_copy){&place->launch, place->setup.run, &place->scratch,
                                           .batch = place->batch};
    job_locales_provide(place);
    warn_without_table(worker);
    if (!grants_open(&place->grants, &place->setup, place->environment, place->guard->mark,
                     place->batch, &place->problem)) {
        record_put(place->batch, RECORD_MISFIT, 0, place->problem.text, place->problem.length);
        worker->has_said_unfit = true;
    }
    share_open(&worker->share, &worker->limits, place);
    workplace_divide_slurm(place);
    worker->slots = allocate(SLOTS_MAX, sizeof(*worker->slots));
    grow_slots(worker, place->setup.slots);
}

static void say_hello(struct worker *worker, enum record_type type, uint64_t number)
{
    worker->hello.is_allocated = worker->outbox.eviction.hands_back;
    hello_put(&worker->outbox.batch, type, number, &worker->hello);
}

static void take_programs(struct worker *worker)
{
    struct record record;
    if (worker->programs.length == 0 || intake_is_under_way(&worker->place.copy))
        return;
    for (struct rd rest = text_reader(&worker->programs); record_next(&rest, &record);)
        job_program_take(&worker->program, &record);
    strbuf_fini(&worker->programs);
    worker->has_asked = true;
}

static void advance_folder(struct worker *worker)
{
    struct workplace *place = &worker->place;
    const size_t length = place->batch->length;
    intake_advance(&place->copy, &place->scratch, place->batch);
    if (place->batch->length > length)
        worker->send_us = 0;
    take_programs(worker);
}

static void take_record(struct worker *worker, const struct record *record)
{
    struct workplace *place = &worker->place;
    switch (record->type) {
    case RECORD_ALLOWANCE:
        grants_take_allowance(&place->grants, record, place->batch);
        break;
    case RECORD_PROBE:
        worker->hello = workplace_probe(place, record);
        say_hello(worker, RECORD_HELLO, 0);
        break;
    case RECORD_PROOF:
        workplace_take_proofs(record, &worker->hello);
        say_hello(worker, RECORD_HELLO, 0);
        break;
    case RECORD_SETUP:
        take_setup(worker, record);
        break;
    case RECORD_HOST_THRESHOLDS:
        grants_take_host_thresholds(&place->grants, record, &place->problem);
        break;
    case RECORD_FILE_DATA:
        record_put(place->batch, RECORD_ACK, rd_left(&record->body), NULL, 0);
        scratch_take(&place->scratch, record);
        break;
    case RECORD_FILE_BEGIN:
    case RECORD_FILE_END:
        scratch_take(&place->scratch, record);
        break;
    case RECORD_PROGRAM:
    case RECORD_NAMED_CODE:
        record_put(&worker->programs, record->type, record->number, record->body.at,
                   rd_left(&record->body));
        take_programs(worker);
        break;
    case RECORD_MIRROR:
        workplace_take_folder(place, record);
        break;
    case RECORD_CHECK:
        workplace_check(place, record->number != 0);
        way_out_keep_environments(place);
        worker->is_ready = place->problem.length == 0;
        if (worker->is_ready) {
            report_admission(worker);
            record_put(place->batch, RECORD_READY, place->grants.job_count, NULL, 0);
        }
        break;
    case RECORD_OUTSIDE:
        if (outside_places_take(&place->outside, &place->scratch, record, place->batch))
            place->copy.edition++;
        worker->send_us = 0;
        break;
    case RECORD_READ_ONLY:
        read_only_take(&place->copy.read_only, record->body);
        break;
    case RECORD_BLOCK:
        SLOTS_EACH(slot, worker)
        if (slot->job.number == record->number)
            slot_feed(slot, record);
        break;
    case RECORD_CHANGES:
        worker->outbox.sends_changes = record->number != 0;
        break;
    case RECORD_TAKEN:
        worker->outbox.eviction.hands_back = true;
        break;
    case RECORD_WATCH:
        watcher_take(&worker->outbox.watcher, record);
        break;
    case RECORD_ATTEMPT:
        worker->next_attempt = (uint32_t)record->number;
        break;
    case RECORD_JOB:
        add_to_backlog(worker, record);
        break;
    case RECORD_LIMITS:
        take_limits(worker, record);
        break;
    case RECORD_STANDBY:
        standby_copy_follow(&place->standby, record);
        break;
    case RECORD_DEMAND:
        grants_take_demand(&place->grants, record);
        share_take_demand(&worker->share, record);
        break;
    case RECORD_RECALL:
        return_backlog(worker, record->number);
        break;
    case RECORD_CANCEL:
        return_backlog(worker, record->number);
        SLOTS_EACH(slot, worker)
        if (slot->job.number == record->number)
            slot_cancel(slot);
        break;
    case RECORD_TIMEOUT:
        place->setup.timeout_us = record->number;
        break;
    case RECORD_ACK:
        worker->outbox.unacknowledged_bytes -= record->number;
        break;
    case RECORD_KEPT:
        scratch_drop_results(&place->scratch, record->number);
        break;
    case RECORD_SAFE:
        worker->outbox.unacknowledged_bytes -= reattach_release(&worker->reattach, record->number);
        break;
    default:
        break;
    }
}

static void send_batch(struct worker *worker)
{
    struct strbuf *batch = &worker->outbox.batch;
    if (batch_send(worker->gateway, batch->text, batch->length) < 0)
        worker->state = DISCONNECTED;
    text_cut(batch, 0);
    worker->send_us = NEVER;
}

static bool can_be_adopted(const struct worker *worker)
{
    return worker->reattach.locator.id && worker->is_ready && !worker->has_said_unfit &&
           !worker->outbox.eviction.is_on;
}

static void take_task_end(struct worker *worker)
{
    int tid = 0;
    if (pvm_upkint(&tid, 1, 1) < 0)
        return;
    if (tid != worker->gateway)
        standby_copy_take_end(&worker->place.standby, tid);
    else if (can_be_adopted(worker))
        reattach_await(&worker->reattach);
    else
        worker->state = ORPHANED;
}

/* The new controller knows nothing of the backlog, of offers, and of a file on its way. */
static void take_adoption(struct worker *worker, int gateway)
{
    struct strbuf *batch = &worker->outbox.batch;
    if (!can_be_adopted(worker))
        worker->state = ORPHANED;
    if (worker->state != WORKING || !reattach_accept(&worker->reattach, batch))
        return;
    worker->gateway = gateway;
    pvm_notify(PvmTaskExit, TAG_TASK_EXIT, 1, &gateway);
    return_backlog(worker, 0);
    grants_begin_anew(&worker->place.grants);
    share_begin_anew(&worker->share);
    watcher_forget(&worker->outbox.watcher);
    outside_places_begin_anew(&worker->place.outside);
    file_receiver_fini(&worker->place.scratch.receiver);
    text_cut(batch, 0);
    say_hello(worker, RECORD_ADOPTED, worker->place.grants.job_count);
    SLOTS_EACH(slot, worker)
    if (slot->job.number)
        reattach_claim(&worker->reattach, slot->job.number, batch);
    WORDS_EACH(warning, &worker->program.told) /* the last controller may not have stored it */
        record_put_note(batch, "%s", warning);
    standby_copy_report(&worker->place.standby);
    reattach_replay(&worker->reattach, batch);
    send_batch(worker);
    worker->outbox.unacknowledged_bytes = worker->reattach.retention.output_bytes;
}

static void take_wish(struct worker *worker, int tid)
{
    const struct copy_wish wish = copy_wish_unpack();
    SLOTS_EACH(slot, worker)
    if (job_folder_admit(&slot->folder, tid, wish.address_key))
        return;
    job_folder_refuse(&worker->place, tid);
}

static void take_messages(struct worker *worker)
{
    struct record record;
    int message, tag, source;
    while (worker->state == WORKING && (message = pvm_nrecv(-1, -1)) != 0) {
        if (message < 0 || pvm_bufinfo(message, NULL, &tag, &source) < 0) {
            worker->state = DISCONNECTED;
        } else if (tag == TAG_TASK_EXIT && source < 0) {
            take_task_end(worker);
        } else if (tag == TAG_ADOPT) {
            take_adoption(worker, source);
        } else if (tag == TAG_COPY_WANTED) {
            take_wish(worker, source);
        } else if (tag == TAG_STANDBY) {
            standby_copy_take_piece(&worker->place.standby, source);
        } else if (tag == TAG_QUIT && source == worker->gateway) {
            worker->state = DISMISSED;
        } else if (tag == TAG_BATCH && source == worker->gateway) {
            batch_unpack(&worker->inbox);
            struct rd batch = text_reader(&worker->inbox);
            while (worker->state == WORKING && record_next(&batch, &record))
                take_record(worker, &record);
        }
    }
}

/* Results are batched only while the backlog keeps the slots busy. True if it sent. */
static bool send_if_due(struct worker *worker)
{
    struct strbuf *batch = &worker->outbox.batch;
    if (batch->length == 0)
        return false;
    const uint64_t now = now_us();
    worker->send_us = MIN_OF(worker->send_us, now + BATCH_WAIT_US);
    if (worker->backlog_count > worker->refill_count && batch->length < CHUNK_BYTES &&
        now < worker->send_us && !worker->place.setup.has_blocks)
        return false;
    reattach_retain(&worker->reattach, batch);
    send_batch(worker);
    worker->refill_count = MIN_OF(worker->refill_count, worker->backlog_count / 2);
    return true;
}

/* ---- jobs that run ---- */

static void reap_children(struct worker *worker)
{
    struct rusage usage;
    int status;
    signals_drain();
    for (pid_t pid; (pid = wait4(-1, &status, WNOHANG, &usage)) > 0;)
        SLOTS_EACH(slot, worker)
    if (slot->pid == pid)
        slot_ended(slot, status, &usage);
}

static bool has_window(const struct worker *worker)
{
    return worker->outbox.unacknowledged_bytes < WINDOW_BYTES;
}

static uint64_t memory_due_us(const struct worker *worker)
{
    return worker->place.setup.memory_bytes && worker->busy_count ? worker->memory_check_us : NEVER;
}

static void vacate_node(struct worker *worker)
{
    SLOTS_EACH(slot, worker)
    slot_heed_eviction(slot);
    if (worker->outbox.eviction.hands_back)
        return_backlog(worker, 0);
    else if (worker->busy_count == 0)
        worker->state = DISMISSED;
}

static void advance_jobs(struct worker *worker)
{
    const uint64_t now = now_us();
    const uint32_t busy_count = worker->busy_count;
    struct sharer *sharer = &worker->share.sharer;
    SLOTS_EACH(slot, worker)
    {
        if (slot->pid && slot_due_us(slot, true) <= now)
            reap_children(worker); /* it may have ended in time while we waited for a file system */
        if (slot_due_us(slot, !has_window(worker)) <= now &&
            slot_advance(slot, worker->backlog_count > 0))
            worker->busy_count--;
    }
    const bool has_ended = worker->busy_count < busy_count;
    if (memory_due_us(worker) <= now)
        check_memory(worker);
    grants_settle(&worker->place.grants, worker->has_rung, &worker->outbox.batch,
                  &worker->place.problem);
    if (worker->place.grants.report_us && worker->place.grants.report_us <= now)
        report_admission(worker);
    sharer->running = worker->busy_count;
    sharer->backlog = (uint32_t)worker->backlog_count;
    sharer->ended = busy_count - worker->busy_count;
    if (share_settle(&worker->share, worker->has_rung, !has_window(worker), &worker->outbox.batch))
        worker->send_us = 0;
    worker->has_rung = worker->is_making_tree = false;
    if (worker->outbox.eviction.is_on)
        vacate_node(worker);
    else
        start_backlog(worker);
    if (has_ended)
        job_program_review(&worker->program);
}

/* MIN_OF() would call a function twice. */
static uint64_t earlier_of(uint64_t one_us, uint64_t other_us)
{
    return MIN_OF(one_us, other_us);
}

static void wait_for_events(struct worker *worker, int message_fd)
{
    static struct pollfd ready[OWN_FDS + 3 * SLOTS_MAX + SPILL_HELPERS_MAX];
    static struct slot *owners[OWN_FDS + 3 * SLOTS_MAX];
    const size_t helper_count = has_window(worker) ? spill_helper_count() : 0;
    uint64_t due_us = worker->is_making_tree ? 0 : MIN_OF(worker->send_us, memory_due_us(worker));
    size_t count = OWN_FDS;
    due_us = MIN_OF(due_us, worker->reattach.look_us);
    due_us = earlier_of(due_us, mirror_download_due_us(&worker->place.copy.download));
    due_us = earlier_of(due_us, grants_due_us(&worker->place.grants));
    due_us = earlier_of(due_us, share_due_us(&worker->share));
    if (worker->place.grants.report_us)
        due_us = earlier_of(due_us, worker->place.grants.report_us);
    ready[0] = (struct pollfd){worker->signal_fd, POLLIN, 0};
    ready[1] = (struct pollfd){message_fd, POLLIN, 0};
    ready[2] = (struct pollfd){
        MAX_OF(grants_doorbell(&worker->place.grants), share_doorbell(&worker->share)), POLLIN, 0};
    SLOTS_EACH(slot, worker)
    {
        due_us = earlier_of(due_us, slot_due_us(slot, !has_window(worker)));
        const int stdin_fd = stdin_pipe_descriptor(&slot->stdin_pipe);
        if (stdin_fd >= 0) {
            owners[count] = slot;
            ready[count++] = (struct pollfd){stdin_fd, POLLOUT, 0};
        }
        for (int stream = 0; stream < 2 && slot->session && has_window(worker); stream++) {
            const int fd = slot->pipes[stream][0];
            if (fd < 0 || is_spilled(fd))
                continue;
            owners[count] = slot;
            ready[count++] = (struct pollfd){fd, POLLIN, 0};
        }
    }
    struct pollfd *helpers = ready + count;
    for (size_t i = 0; i < helper_count; i++)
        helpers[i] = (struct pollfd){spill_arm(i), POLLIN, 0};
    const bool was_interrupted = poll(ready, count + helper_count, ms_until(due_us)) < 0;
    for (size_t i = OWN_FDS; i < count; i++) {
        struct slot *slot = owners[i];
        if (!ready[i].revents)
            continue;
        if (ready[i].events == POLLOUT)
            slot_feed(slot, NULL);
        else
            slot_read(slot, ready[i].fd == slot->pipes[STREAM_ERR][0] ? STREAM_ERR : STREAM_OUT);
    }
    for (size_t i = 0; i < helper_count; i++)
        if (helpers[i].revents)
            spill_dispatch(i);
    worker->has_rung = ready[2].revents != 0;
    if (was_interrupted || ready[0].revents)
        reap_children(worker);
    if (ready[1].revents)
        take_messages(worker);
}

/* ---- start and end ---- */

static int join_gateway(int gateway, bool is_of_copy, struct reattach *reattach)
{
    char cookie[32] = "";
    int64_t spawned = 0;
    if (is_of_copy && settings_text(SETTING_PVMEPID) && settings_text(SETTING_PVM_TID)) {
        str_copy(cookie, sizeof(cookie), settings_text(SETTING_PVMEPID));
        str_to_i64(settings_text(SETTING_PVM_TID), &spawned);
        unsetenv("PVMEPID");
    }
    pvmsettaskname(WORKER_PROGRAM);
    const int tid = pvm_mytid();
    if (tid < 0 || reattach_register(reattach) < 0 ||
        (is_of_copy && (!spawned || setenv("PVMEPID", cookie, 1) < 0)))
        return -1;
    pvm_notify(PvmTaskExit, TAG_TASK_EXIT, 1, &gateway);
    pvm_initsend(PvmDataDefault);
    pvm_pkint((int[]){is_of_copy ? (int)spawned : tid, PROTOCOL_VERSION}, 2, 1);
    return pvm_send(gateway, TAG_JOIN);
}

static void sleep_until(const struct worker *worker, uint64_t deadline_us)
{
    poll(&(struct pollfd){worker->signal_fd, POLLIN, 0}, 1, ms_until(deadline_us));
    signals_drain();
}

/* Returns true if all jobs have ended by the deadline. Their output is read and dropped, so that
 * they do not block on a full pipe. */
static bool await_jobs(struct worker *worker, uint64_t deadline_us)
{
    struct slot *left = worker->slots, *end = left ? left + worker->slot_count : NULL;
    for (;; sleep_until(worker, MIN_OF(deadline_us, now_us() + QUIT_LOOK_US))) {
        reap_children(worker);
        SLOTS_EACH(slot, worker)
        for (int stream = 0; stream < 2; stream++)
            slot_read(slot, stream);
        text_cut(&worker->outbox.batch, 0);
        while (left != end && !slot_has_processes(left))
            left++;
        if (left == end || now_us() >= deadline_us)
            return left == end;
    }
}

/* Gives the jobs the time of --term-seq. After a loss they get none: they run again at once. */
static void terminate_jobs(struct worker *worker)
{
    const struct termseq *termseq = &worker->place.termseq;
    SLOTS_EACH(slot, worker)
    slot->signal_count = 1; /* the end of its first process does not kill the others */
    for (size_t i = 0; i + 1 < termseq->count; i++) {
        guard_signal(worker->place.guard, 0, 0, termseq->steps[i].signal);
        if (await_jobs(worker, now_us() + termseq->steps[i].wait_us))
            break;
    }
}

static void give_up_scratch(struct worker *worker)
{
    scratch_avoid_cleaner(worker->place.setup.run);
    record_put_note(&worker->outbox.batch,
                    "a cleaner has removed files of the jobs from %s, so they start again in a new "
                    "copy; to prevent this, set %s in ~/.pvmprofile there",
                    worker->place.scratch.parent,
                    worker->place.tree_place == TREES_ON_SHARED_DISK ? "XDG_STATE_HOME" : "TMPDIR");
    worker->send_us = 0;
    send_if_due(worker);
    worker->state = DAMAGED;
}

static void finish_worker(struct worker *worker)
{
    SLOTS_EACH(slot, worker)
    if (slot->job.number && worker->state == WORKING && worker->hello.node)
        remains_leave(&slot->collection);
    if (worker->state == WORKING || worker->state == DISMISSED)
        terminate_jobs(worker);
    if (worker->busy_count == 0 && !worker->place.scratch.has_left && !worker->outbox.has_given_up)
        folder_copy_keep(&worker->place.copy);
    SLOTS_EACH(slot, worker)
    job_watch_fini(&slot->watch);
    mirror_download_fini(&worker->place.copy.download);
    scratch_close(&worker->place.scratch);
    borrowed_close(&worker->place.software);
    guard_clean(worker->place.guard);
    grants_close(&worker->place.grants);
    share_close(&worker->share);
}

int worker_main(int gateway, bool is_of_copy, const struct locator *locator)
{
    static struct worker worker;
    int *fds;
    worker = (struct worker){.gateway = gateway, .place.guard = guard_start(), .send_us = NEVER};
    worker.signal_fd = signals_watch((int[]){SIGCHLD, SIGTERM, SIGHUP, 0});
    eviction_open(&worker.outbox.eviction);
    worker.reattach.look_us = NEVER;
    if (locator)
        worker.reattach.locator = *locator;
    worker.place.scratch.lock_fd = -1;
    worker.place.batch = &worker.outbox.batch;
    job_program_init(&worker.program, &worker.place, &worker.gateway);
    list_init(&worker.backlog);
    limits_raise_files();
    if (!worker.place.guard || join_gateway(gateway, is_of_copy, &worker.reattach) < 0 ||
        pvm_getfds(&fds) < 1) {
        pvm_perror(WORKER_PROGRAM ": the worker cannot start");
        return EXIT_TROUBLE;
    }
    const int message_fd = fds[0];
    worker.place.guard->adopts_orphans = children_adopt_orphans();
    if (!worker.outbox.eviction.is_on)
        take_messages(&worker);
    while (worker.state == WORKING &&
           !eviction_take_signals(&worker.outbox.eviction, &worker.outbox.batch)) {
        advance_folder(&worker);
        advance_jobs(&worker);
        if (worker.place.scratch.is_damaged) {
            give_up_scratch(&worker);
            break;
        }
        const bool looks = worker.reattach.look_us != NEVER && worker.reattach.look_us <= now_us();
        if (looks && !reattach_look(&worker.reattach))
            worker.state = DISMISSED;
        const bool has_asked = worker.has_asked;
        worker.has_asked = false;
        if (send_if_due(&worker) || looks || has_asked)
            take_messages(&worker); /* a send may have read some */
        else if (worker.state == WORKING)
            wait_for_events(&worker, message_fd);
    }
    finish_worker(&worker);
    return 0;
}
