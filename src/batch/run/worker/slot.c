/* SPDX-License-Identifier: BSD-3-Clause */
/* The life of one job on its host. */
#include "run/worker/slot.h"

#include "base/mem.h"
#include "base/program.h"
#include "os/clock.h"
#include "os/spawn.h"
#include "os/spill.h"
#include "run/files/in_place.h"
#include "run/protocol/launch_job.h"
#include "run/launch/launch_tree.h"
#include "run/worker/job_loading.h"
#include "run/worker/remains.h"
#include "run/worker/way_out.h"
#include "system/descriptors.h"
#include "system/machine.h"
#include "system/proctable.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    EXIT_CANNOT_RUN = 126,
    EXIT_NOT_FOUND = 127,
    EXIT_SIGNAL_BASE = 128,
    PIPE_CHUNKS_MAX = 16, /* a pipe holds at most 1 MiB */
    LINGER_ROUNDS_MAX = 6,
    DYING_US = 5 * US_PER_S, /* a killed process may have much memory to free */
    SAVING_US = 20 * US_PER_S, /* after Slurm's SIGTERM; its SIGKILL usually comes after 30 s */
    RECALL_LOOK_US = 10 * US_PER_MS,
    LOOK_US_MAX = 100 * US_PER_MS,
    /* A host that shuts down kills jobs and worker in any order. The result of a killed job waits
     * this long, so that it is lost with the worker and does not count as a failure. */
    KILLED_WAIT_US = 200 * US_PER_MS
};

/* The kernel's count of processes that it has killed for memory, at most |age_us| old. Most jobs
 * never need the count, so their start does not read it anew. */
static uint64_t oom_kills(uint64_t now, uint64_t age_us)
{
    static uint64_t count, read_us;
    if (!read_us || now >= read_us + age_us) {
        count = machine_oom_kills("");
        read_us = now;
    }
    return count;
}

static struct watched_job watched(struct slot *slot)
{
    return (struct watched_job){&slot->outbox->watcher, &slot->watch, slot->place,
                                &slot->collection, false};
}

static void testify(struct slot *slot)
{
    const struct watched_job job = watched(slot);
    job_watch_testify(&job);
}

/* ---- start ---- */

static void close_end(int *fd)
{
    if (*fd >= 0)
        spill_close(*fd);
    *fd = -1;
}

static void close_pipes(struct slot *slot)
{
    for (int i = 0; i < 4; i++)
        close_end(&slot->pipes[i / 2][i % 2]);
    stdin_pipe_close(&slot->stdin_pipe);
}

static void output_ready(void *context, int events)
{
    slot_read(context, STREAM_OUT);
}

static void errors_ready(void *context, int events)
{
    slot_read(context, STREAM_ERR);
}

/* Makes room for further jobs. If that fails, they wait for want of descriptors. */
static void spill_pipes(struct slot *slot)
{
    for (int stream = 0; stream < 2; stream++) {
        int *ends = slot->pipes[stream];
        if (spill_if_crowded(&ends[0]) == 0 && is_spilled(ends[0]))
            spill_watch(ends[0], SPILL_READABLE,
                        stream == STREAM_OUT ? output_ready : errors_ready, slot);
        spill_if_crowded(&ends[1]);
    }
}

/* In the job's process. Only there can the recorder examine a program of the user's software. */
static void enter_mounts(const void *context, struct spawn_plan *plan)
{
    struct slot *slot = (struct slot *)context;
    struct strbuf error = {0};
    if (workplace_enter(slot->place, slot->job.number, strbuf_text(&slot->collection.folder),
                        &error) < 0) {
        dprintf(STDERR_FILENO, "pvm run: %s\n", error.text);
        _exit(EXIT_CANNOT_RUN);
    }
    plan->directory = nullptr;
    if (slot->place->software.use != SOFTWARE_USES_NONE)
        job_watch_attach(&slot->watch, plan);
}

static int spawn_watched(struct slot *slot, struct spawn_plan plan)
{
    if (slot->place->software.use == SOFTWARE_USES_NONE)
        job_watch_attach(&slot->watch, &plan);
    return job_loading_spawn(slot->place, &plan, &slot->pid);
}

/* The arguments begin at words[1]; words[0] is for the shell that runs a script without #!. */
static int execute_program(struct slot *slot, char *path, char **words)
{
    const struct setup *setup = &slot->place->setup;
    struct grants *grants = &slot->place->grants;
    int block_fd = setup->has_blocks ? stdin_pipe_open(&slot->stdin_pipe, setup->slots) : -1;
    int failure = setup->has_blocks && block_fd < 0 ? errno : 0;
    for (int i = 0; i < 2 && !failure; i++)
        failure = spawn_pipe(&slot->pipes[i][0], &slot->pipes[i][1]);
    struct strbuf moved = {0};
    char **environment = way_out_move_variables(slot->place, slot->collection.folder.text, &moved);
    struct spawn_plan plan = {
        .path = path,
        .argv = words + 1,
        .environment = grants_enter(grants, setup, &slot->job, environment),
        .directory = slot->collection.folder.text,
        .enter = workplace_has_mounts(slot->place, slot->job.number) ? enter_mounts : NULL,
        .context = slot,
        .stdin_fd = block_fd,
        .stdout_fd = slot->pipes[STREAM_OUT][1],
        .stderr_fd = slot->pipes[STREAM_ERR][1],
        .new_session = true,
        .dies_with_us = true,
        .noted_pid = &slot->place->guard->sessions[slot->job.slot - 1]};
    if (!failure && job_loading_look(slot->place, &plan) && slot->collection.slot_tree)
        baseline_forget_opened(&slot->collection.slot_tree->baseline);
    if (!failure)
        failure = spawn_watched(slot, plan);
    if (failure == ENOEXEC && is_text_file(path)) {
        words[1] = path;
        plan.path = words[0];
        plan.argv = words;
        failure = spawn_watched(slot, plan);
    }
    grants_leave(grants, slot->job.slot, slot->pid);
    if (moved.length > 0)
        mem_free((void *)environment);
    strbuf_fini(&moved);
    fd_close(&block_fd);
    if (failure) {
        close_pipes(slot);
        return failure;
    }
    spill_pipes(slot);
    if (setup->has_blocks)
        stdin_pipe_start(&slot->stdin_pipe, slot->job.number, &slot->outbox->batch);
    return 0;
}

/* run/protocol/launch_job.h. Returns 0 or an errno value. */
static int execute_console(struct slot *slot)
{
    const struct workplace *place = slot->place;
    const struct strbuf *command = &place->setup.template.words;
    struct strbuf arguments = {0};
    words_add(&arguments, place->shell);
    launch_add_words(&place->launch, slot->collection.slot_tree != NULL, &arguments);
    WORDS_EACH(word, command)
        words_add(&arguments, word == command->text && *place->program ? place->program : word);
    char **words = words_array(&arguments);
    const int failure = execute_program(slot, words[1], words);
    mem_free(words);
    strbuf_fini(&arguments);
    return failure;
}

/* 0 or an errno value. */
static int launch_job(struct slot *slot)
{
    struct workplace *place = slot->place;
    struct strbuf arguments = {0};
    char path[PATH_BYTES];
    int failure = ENOENT;
    if (place->setup.is_launch)
        return execute_console(slot);
    words_add(&arguments, place->shell);
    if (place->setup.template.is_shell)
        text_addf(&arguments, "%s%c-c%c", place->program, 0, 0);
    template_arguments(&place->setup.template, &slot->job, &arguments);
    char **words = words_array(&arguments);
    const char *name = *place->program ? place->program : words[1];
    if (*place->program == '/')
        failure = execute_program(slot, place->program, words);
    else if (place->mounts_folder && strchr(name, '/'))
        failure = execute_program(slot, path_format(path, "%s", name), words);
    else if (workplace_find(place, strbuf_text(&slot->collection.folder), name, path) == 0)
        failure = execute_program(slot, path, words);
    mem_free(words);
    strbuf_fini(&arguments);
    return failure;
}

static const char *remedy_for(int failure)
{
    switch (failure) {
    case ENOENT: return "check the program and its #! line, also for a DOS line end";
    case ENOEXEC: return "compile it for this kind of host";
    case EACCES: return "check its mode, and that its file system is not mounted noexec";
    case E2BIG: return "pass long inputs in files";
    default: return "see `ulimit -a`, or lower -j";
    }
}

/* False if the job cannot run; its result or the host's problem says why. */
static bool prepare_job(struct slot *slot)
{
    struct workplace *place = slot->place;
    struct collection *collection = &slot->collection;
    *collection = (struct collection){.setup = &place->setup, .job = &slot->job,
                                      .scratch = &place->scratch};
    sender_init(&collection->sender);
    if (workplace_admit(place, &slot->job, collection) < 0) {
        slot->result.exit_status =
            text_fail(&slot->result.reason, "cannot make or enter %s: %s; check --workdir",
                      collection->folder.text, strerror(errno));
        return false;
    }
    collection_begin(collection);
    remains_take(collection, &place->standby);
    job_folder_offer(&slot->folder, place, collection);
    const struct watched_job job = watched(slot);
    job_watch_begin(&job);
    slot->started_us = now_us(); /* restoring a large file is no part of --timeout */
    return place->problem.length == 0 && !scratch_is_damaged(&place->scratch);
}

/* False if the job is to wait, or to go elsewhere. */
static bool take_failure(struct slot *slot, int failure, bool may_wait)
{
    struct workplace *place = slot->place;
    char path[PATH_BYTES];
    const bool is_lack = failure == EAGAIN || failure == EMFILE || failure == ENOMEM;
    if (is_lack && may_wait)
        return false;
    if (failure == ENOENT && place->copy.scratch && program_is_relative_path(place->program) &&
        workplace_find(place, slot->collection.folder.text, place->program, path) < 0)
        text_fail(&place->problem,
                  "the copy of this directory has no program %s; check its name and mode. A venv "
                  "is never copied with it: activate that, and pass --software mine or --ship",
                  place->program);
    if (is_lack || (*place->program && failure != E2BIG)) {
        text_fail(&place->problem, "cannot start %s: %s; %s",
                  *place->program ? place->program : "jobs", strerror(failure),
                  remedy_for(failure));
        return false;
    }
    text_fail(&slot->result.reason, "cannot start: %s; %s", strerror(failure), remedy_for(failure));
    slot->result.exit_status = failure == ENOENT ? EXIT_NOT_FOUND : EXIT_CANNOT_RUN;
    return true;
}

void slot_init(struct slot *slot, struct workplace *place, struct outbox *outbox)
{
    *slot = (struct slot){.place = place,
                          .outbox = outbox,
                          .watch.watch = slot->watch.watch,
                          .watch.directory = slot->watch.directory,
                          .watch.real = slot->watch.real,
                          .pipes = {{-1, -1}, {-1, -1}},
                          .stdin_pipe = STDIN_PIPE_CLOSED};
    sender_init(&slot->changes);
}

bool slot_start(struct slot *slot, const struct binding *job, bool may_wait)
{
    struct workplace *place = slot->place;
    slot_init(slot, place, slot->outbox);
    slot->job = *job;
    slot->result = (struct result){.start_us = clock_wall_us(), .slot = job->slot};
    slot->started_us = now_us();
    slot->notice_count = slot->outbox->eviction.notice.count;
    slot->oom_kills = oom_kills(slot->started_us, US_PER_S);
    const int failure = prepare_job(slot) ? launch_job(slot) : 0;
    place->guard->sessions[job->slot - 1] = slot->session = slot->pid;
    slot->look_us = slot->pid ? NEVER : 0;
    const bool is_taken = failure ? take_failure(slot, failure, may_wait)
                                  : !place->problem.length && !place->scratch.is_damaged;
    if (!slot->pid)
        job_folder_recall(&slot->folder);
    if (!is_taken) {
        collection_fini(&slot->collection);
        strbuf_fini(&slot->result.reason);
        slot->job.number = 0;
    }
    return is_taken;
}

/* ---- while it runs ---- */

/* |body| begins with room for the number of the stream, and |length| bytes follow. */
static void send_output(struct slot *slot, uint32_t stream, uint8_t *body, size_t length)
{
    struct wr wr;
    wr_init_fixed(&wr, body, sizeof(stream));
    wr_u32(&wr, stream);
    record_put(&slot->outbox->batch, RECORD_OUTPUT, slot->job.number, body, wr.length + length);
    slot->outbox->unacknowledged_bytes += length;
}

bool slot_read(struct slot *slot, int stream)
{
    static uint8_t body[sizeof(uint32_t) + CHUNK_BYTES];
    int *fd = &slot->pipes[stream][0];
    const ssize_t got = *fd >= 0 ? spill_read(*fd, body + sizeof(uint32_t), CHUNK_BYTES) : -1;
    if (got > 0) {
        if (!slot->watch.has_testified)
            testify(slot);
        send_output(slot, (uint32_t)stream, body, (size_t)got);
        slot->has_written = true;
    } else if (got == 0 || (*fd >= 0 && errno == EPIPE)) {
        if (got < 0)
            slot->result.exit_status =
                text_fail(&slot->result.reason, "the process that held its output was killed");
        close_end(fd);
        slot->look_us = slot->pid ? NEVER : 0;
    }
    return got > 0;
}

void slot_feed(struct slot *slot, const struct record *record)
{
    if (record)
        stdin_pipe_take(&slot->stdin_pipe, record, &slot->result.reason);
    else
        stdin_pipe_write(&slot->stdin_pipe, &slot->result.reason);
    if (slot->result.reason.length > 0)
        slot->result.exit_status = -1;
}

static void drain_pipes(struct slot *slot)
{
    for (int stream = 0; stream < 2; stream++)
        for (int i = 0; i <= PIPE_CHUNKS_MAX && slot_read(slot, stream); i++)
            continue;
}

/* The console of a launch needs its helpers and tasks for a last checkpoint. */
static void signal_job(const struct slot *slot, int number)
{
    if (slot->place->setup.is_launch && slot->pid && number != SIGKILL)
        kill(slot->pid, number);
    else
        guard_signal(slot->place->guard, slot->session, slot->job.number, number);
}

/* Takes the next step of --term-seq. */
static void terminate_job(struct slot *slot)
{
    const struct termseq *termseq = &slot->place->termseq;
    const size_t index = slot->signal_count++;
    const struct termseq_step *step = &termseq->steps[MIN_OF(index, termseq->count - 1)];
    signal_job(slot, step->signal);
    slot->signal_us = step->signal == SIGKILL ? NEVER : now_us() + step->wait_us;
    slot->round_end_us = now_us() + step->wait_us + DYING_US;
}

static bool exceeds_memory(struct slot *slot, struct job_processes_memory used)
{
    static const char repeats[] = "; this system counts a shared page for each process, so raise "
                                  "the limit if they share much";
    const uint64_t limit = slot->place->setup.memory_bytes;
    if (!limit || used.bytes <= limit)
        return false;
    slot->result.exit_status =
        text_fail(&slot->result.reason, "used %" PRIu64 " MiB, more than the %" PRIu64
                  " of --memory%s", used.bytes >> 20, limit >> 20,
                  used.repeats_pages ? repeats : "");
    return true;
}

struct slot_array {
    struct slot *slots;
    uint32_t count;
};

static struct slot *slot_of_process(const struct slot_array *all, pid_t pid)
{
    const pid_t session = getsid(pid);
    for (struct slot *slot = all->slots; slot < all->slots + all->count; slot++)
        if (slot->session && slot->session == session)
            return slot;
    const uint64_t job = job_processes_marked_job(all->slots->place->guard, pid);
    for (struct slot *slot = all->slots; slot < all->slots + all->count; slot++)
        if (slot->session && slot->job.number == job)
            return slot;
    return NULL;
}

static void add_memory(void *context, pid_t pid)
{
    struct slot *slot = slot_of_process(context, pid);
    struct process process;
    if (slot && proctable_read(pid, &process))
        slot->resident_bytes += process.resident_bytes;
}

void slot_measure_all(struct slot *slots, uint32_t count)
{
    if (count == 0)
        return;
    for (uint32_t i = 0; i < count; i++)
        slots[i].resident_bytes = 0;
    proctable_each(add_memory, &(struct slot_array){slots, count});
}

/* A job that exceeds its memory gets SIGKILL at once, unless the user has given --term-seq. */
void slot_check_memory(struct slot *slot)
{
    const struct workplace *place = slot->place;
    if (slot->resident_bytes <= place->setup.memory_bytes || slot->signal_count > 0 ||
        !exceeds_memory(slot, job_processes_memory(place->guard, slot->session, slot->job.number)))
        return;
    slot->signal_count = place->setup.term_seq.length > 0 ? 0 : place->termseq.count - 1;
    terminate_job(slot);
}

static uint64_t signal_due_us(const struct slot *slot)
{
    const uint64_t timeout_us = slot->place->setup.timeout_us;
    if (slot->session && slot->signal_count > 0)
        return slot->signal_us;
    return slot->pid && timeout_us ? slot->started_us + timeout_us : NEVER;
}

static void time_out(struct slot *slot)
{
    text_fail(&slot->result.reason, "ran longer than the %g s of --timeout",
              (double)slot->place->setup.timeout_us / US_PER_S);
    terminate_job(slot);
}

void slot_cancel(struct slot *slot)
{
    if (!slot->session || slot->signal_count > 0)
        return;
    slot->result.is_cancelled = slot->result.reason.length == 0;
    slot->result.exit_status = text_fail(&slot->result.reason, CANCELLED_REASON);
    terminate_job(slot);
}

void slot_heed_eviction(struct slot *slot)
{
    const struct eviction *eviction = &slot->outbox->eviction;
    const struct node_notice *notice = &eviction->notice;
    const struct termseq *termseq = &slot->place->termseq;
    if (!slot->session || slot->signal_count > 0 || slot->notice_count == notice->count)
        return;
    slot->notice_count = notice->count;
    if (!slot->result.is_cut)
        remains_leave(&slot->collection);
    slot->result.is_cut = true;
    slot->result.exit_status = text_fail(&slot->result.reason, CUT_REASON);
    if (notice->signal == SIGTERM && !eviction->hands_back)
        return; /* the worker ends, by --term-seq */
    if (notice->is_missed)
        signal_job(slot, notice->signal);
    if (notice->signal != SIGTERM)
        return;
    slot->signal_count = termseq->count; /* only SIGKILL is left */
    slot->signal_us = now_us() + MAX_OF(termseq->total_us, SAVING_US);
    slot->round_end_us = slot->signal_us + DYING_US;
}

static void look_for_eviction(struct slot *slot)
{
    eviction_look(&slot->outbox->eviction, &slot->outbox->batch);
    slot_heed_eviction(slot);
}

/* ---- after the first process ---- */

static void begin_round(struct slot *slot)
{
    const struct setup *setup = &slot->place->setup;
    slot->has_written = false;
    slot->round_count++;
    slot->round_end_us = now_us() + MAX_OF(setup->linger_us, slot->result.is_cut ? SAVING_US : 0);
    if (setup->timeout_us)
        slot->round_end_us = MIN_OF(slot->round_end_us, slot->started_us + setup->timeout_us);
}

void slot_ended(struct slot *slot, int wait_status, const struct rusage *usage)
{
    struct result *result = &slot->result;
    slot->peak_bytes = proctable_peak_kib(usage) * 1024;
    exceeds_memory(slot, (struct job_processes_memory){.bytes = slot->peak_bytes});
    result->run_us = now_us() - slot->started_us;
    result->signal = WIFSIGNALED(wait_status) ? (uint32_t)WTERMSIG(wait_status) : 0;
    result->exit_status = result->reason.length ? -1 : WEXITSTATUS(wait_status);
    if (result->signal) /* a script may have died of the signal at which its program saves */
        look_for_eviction(slot);
    if (slot->signal_count == 0 && !result->is_cut && (result->signal || result->reason.length))
        signal_job(slot, SIGKILL);
    slot->pid = 0;
    slot->look_us = 0;
    for (int stream = 0; stream < 2; stream++)
        close_end(&slot->pipes[stream][1]);
    drain_pipes(slot);
    if (slot->signal_count == 0)
        begin_round(slot);
}

bool slot_has_processes(const struct slot *slot)
{
    return slot->session && (slot->pid || job_processes_count(slot->session).count > 0);
}

/* Frees |error|, which becomes the result of a job that has succeeded so far. */
static void take_file_error(struct slot *slot, struct strbuf *error)
{
    if (error->length > 0 && result_is_success(&slot->result))
        slot->result.exit_status = text_fail(&slot->result.reason, "%s", error->text);
    strbuf_fini(error);
}

/* The job may have ignored the error, and the next would get it too. */
static void check_software(struct slot *slot)
{
    struct workplace *place = slot->place;
    const char *fault = borrowed_fault(&place->software);
    if (!fault)
        return;
    slot->result.exit_status = text_fail(&slot->result.reason, "%s", fault);
    text_fail(&place->problem, "a job %s", fault);
}

static void gather_files(struct slot *slot)
{
    struct watched_job job = watched(slot);
    struct strbuf error = {0};
    job.has_failed = !result_is_success(&slot->result) && slot->signal_count == 0;
    check_software(slot);
    slot->collection.record = job_watch_end(&job, slot->started_us);
    if (slot->collection.slot_tree && !scratch_is_damaged(&slot->place->scratch))
        folder_copy_tell_opened(&slot->place->copy, slot->collection.slot_tree,
                                &slot->outbox->batch);
    if (slot->place->setup.is_launch && slot->collection.slot_tree)
        launch_tree_gather(&slot->collection, slot->result.exit_status > 0, &error);
    else
        collection_gather(&slot->collection, &error);
    if (!slot->result.is_cut) /* the worker would not hear that they are stored */
        collection_keep(&slot->collection, &slot->outbox->batch);
    job_watch_check_returns(&job, &error);
    take_file_error(slot, &error);
    collection_warn(&slot->collection, &slot->outbox->told_of_files, &slot->outbox->batch);
    if (!result_is_success(&slot->result) && slot->outbox->sends_changes)
        in_place_send(&slot->changes, slot->result.start_us);
    slot->result.is_traceless = result_lacks_program(&slot->result) &&
                                in_place_is_traceless(".", &slot->job, slot->result.start_us);
    slot->result.has_written_outside =
        !result_is_success(&slot->result) &&
        (slot->place->setup.uses_scratch || result_lacks_program(&slot->result)) &&
        way_out_has_changed(slot->place, &slot->job, &slot->result);
}

/* The kernel counts a victim before it sends the signal. Status and signal stay as they are. */
static void blame_memory(struct slot *slot)
{
    if (oom_kills(now_us(), 0) > slot->oom_kills)
        text_fail(&slot->result.reason,
                  "killed by the kernel when memory ran out, at %" PRIu64 " MiB; lower -j, or set "
                  "memory aside by --needs-memory",
                  slot->peak_bytes >> 20);
}

static void conclude_job(struct slot *slot)
{
    look_for_eviction(slot);
    const struct result *result = &slot->result;
    const int cause = result->signal ? (int)result->signal : result->exit_status - EXIT_SIGNAL_BASE;
    const bool was_killed = !result->reason.length && (cause == SIGKILL || cause == SIGTERM);
    if (was_killed && cause == SIGKILL)
        blame_memory(slot);
    if (slot->signal_count > 0 || result->is_cut)
        signal_job(slot, SIGKILL);
    close_pipes(slot);
    slot->place->guard->sessions[slot->job.slot - 1] = slot->session = 0;
    slot->look_us = was_killed ? now_us() + KILLED_WAIT_US : 0;
    if (!job_folder_recall(&slot->folder))
        gather_files(slot);
}

static void await_files_of_tasks(struct slot *slot)
{
    struct strbuf error = {0};
    if (!job_folder_finish(&slot->folder, slot->place, &error)) {
        slot->look_us = now_us() + RECALL_LOOK_US;
        return;
    }
    take_file_error(slot, &error);
    gather_files(slot);
}

static void give_up_waiting(struct slot *slot, const struct job_processes *processes,
                            bool is_detached)
{
    const char *name = *processes->name ? processes->name : "a process";
    drain_pipes(slot);
    if (is_detached)
        record_put_note(&slot->outbox->batch,
                        "a job has detached %s; it ends with the virtual machine, and --linger "
                        "TIME sets the wait for it",
                        name);
    else if (slot->place->setup.linger_us > 0 && result_is_success(&slot->result))
        slot->result.exit_status =
            text_fail(&slot->result.reason,
                      "it has left %s running, whose further output would be lost; end the job "
                      "with `wait`, raise --linger TIME, or pass --linger 0 for a mere helper",
                      name);
    slot->outbox->has_given_up = true;
    conclude_job(slot);
}

/* The session of a process that some job has detached, or 0. The search is made only while no other
 * job runs, because it would find that job's processes too. */
static pid_t detached_session(const struct slot *slot)
{
    const struct guard *guard = slot->place->guard;
    for (uint32_t i = 0; i < slot->place->setup.slots; i++)
        if (guard->sessions[i] && guard->sessions[i] != slot->session)
            return 0;
    if (slot->outbox->has_given_up)
        return 0;
    const struct strbuf *of_tasks = &slot->folder.variable;
    const pid_t session = job_processes_detached_session(guard);
    return session || of_tasks->length == 0 ? session : job_processes_session_with(of_tasks->text);
}

static void await_leftovers(struct slot *slot, bool has_backlog)
{
    const uint64_t now = now_us();
    const bool is_open = slot->pipes[STREAM_OUT][0] >= 0 || slot->pipes[STREAM_ERR][0] >= 0;
    const bool may_have_more = slot->signal_count > 0 || kill(-slot->session, 0) == 0;
    const bool is_over = !is_open && !(may_have_more && slot_has_processes(slot));
    const pid_t detached = is_over && !has_backlog ? detached_session(slot) : 0;
    if (is_over && !detached) {
        conclude_job(slot);
        return;
    }
    if (now >= slot->round_end_us) {
        const struct job_processes processes =
            job_processes_count(detached ? detached : slot->session);
        const bool is_at_work = processes.count > 0 && (processes.is_busy || slot->has_written);
        if (!is_at_work || slot->round_count >= LINGER_ROUNDS_MAX) {
            give_up_waiting(slot, &processes, detached != 0);
            return;
        }
        begin_round(slot);
    }
    const uint64_t late_us = now - slot->started_us - slot->result.run_us;
    const uint64_t again_us = now + MIN_OF(late_us / 4 + US_PER_MS, LOOK_US_MAX);
    slot->look_us = is_open ? slot->round_end_us : MIN_OF(slot->round_end_us, again_us);
}

/* ---- the result ---- */

static void send_files(struct slot *slot)
{
    struct sender *sender = &slot->collection.sender;
    struct strbuf error = {0};
    text_add(&sender->batch, &(uint32_t){0}, sizeof(uint32_t));
    sender->unacknowledged_bytes = slot->outbox->unacknowledged_bytes;
    sender_fill(sender, &error);
    send_output(slot, STREAM_FILES, (uint8_t *)sender->batch.text,
                sender->batch.length - sizeof(uint32_t));
    text_cut(&sender->batch, 0);
    take_file_error(slot, &error);
}

/* After a failure the stream lacks its end, and so does not count. */
static void send_changes(struct slot *slot)
{
    struct sender *sender = &slot->changes;
    struct strbuf body = {0}, error = {0};
    sender->unacknowledged_bytes = slot->outbox->unacknowledged_bytes;
    sender_fill(sender, &error);
    text_add(&body, &(uint32_t){0}, sizeof(uint32_t));
    text_append(&body, &sender->batch);
    send_output(slot, STREAM_CHANGES, (uint8_t *)body.text, sender->batch.length);
    strbuf_fini(&sender->batch);
    if (error.length > 0)
        sender_fini(sender);
    strbuf_fini(&error);
    strbuf_fini(&body);
}

static void send_result(struct slot *slot)
{
    const bool is_wanted = !slot->result.is_cut || slot->outbox->eviction.hands_back;
    if (is_wanted) {
        result_put(&slot->outbox->batch, RECORD_RESULT, slot->job.number, &slot->result);
        workplace_release(slot->place, slot->job.number);
    }
    grants_end_job(&slot->place->grants, &slot->place->setup, &slot->job, &slot->result);
    if (result_is_success(&slot->result))
        collection_settle(&slot->collection);
    collection_fini(&slot->collection);
    strbuf_fini(&slot->result.reason);
    strbuf_fini(&slot->job.values);
    sender_fini(&slot->changes);
    slot->job.number = 0;
}

uint64_t slot_due_us(const struct slot *slot, bool is_full)
{
    if (!slot->job.number)
        return NEVER;
    const uint64_t watch_us = slot->session ? job_watch_due_us(&slot->watch) : NEVER;
    const uint64_t step_us = is_full ? NEVER : MIN_OF(slot->look_us, watch_us);
    return MIN_OF(signal_due_us(slot), step_us);
}

bool slot_advance(struct slot *slot, bool has_backlog)
{
    if (signal_due_us(slot) != NEVER && signal_due_us(slot) <= now_us()) {
        time_out(slot);
        return false;
    }
    if (slot->session && job_watch_due_us(&slot->watch) <= now_us()) {
        testify(slot);
        return false;
    }
    if (slot->session)
        await_leftovers(slot, has_backlog);
    if (slot->session || (slot->look_us && slot->look_us > now_us()) ||
        scratch_is_damaged(&slot->place->scratch))
        return false;
    if (slot->folder.client.pid)
        await_files_of_tasks(slot);
    else if (!list_is_empty(&slot->collection.sender.files))
        send_files(slot);
    else if (!list_is_empty(&slot->changes.files) || slot->changes.batch.length > 0)
        send_changes(slot);
    else
        send_result(slot);
    return slot->job.number == 0;
}
