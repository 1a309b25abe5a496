/* SPDX-License-Identifier: BSD-3-Clause */
/* The life of one job on its host. */
#include "run/slot.h"

#include "base/mem.h"
#include "os/clock.h"
#include "os/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    EXIT_CANNOT_RUN = 126,
    EXIT_NOT_FOUND = 127,
    EXIT_SIGNAL_BASE = 128,
    PIPE_CHUNKS_MAX = 16, /* a pipe holds at most 1 MiB */
    KILL_AFTER_US = US_PER_S,
    /* A host that shuts down kills jobs and worker in any order. The result of a killed job waits
     * this long, so that it is lost with the worker and does not count as a failure. */
    KILLED_WAIT_US = 200 * US_PER_MS
};

/* ---- start ---- */

static void pipes_close(struct slot *slot)
{
    for (int i = 0; i < 4; i++)
        if (slot->pipes[i / 2][i % 2])
            close(slot->pipes[i / 2][i % 2]);
    memset(slot->pipes, 0, sizeof(slot->pipes));
}

static bool is_text_file(const char *path)
{
    char start[64];
    const int fd = open(path, O_RDONLY);
    const ssize_t got = read(fd, start, sizeof(start));
    close(fd);
    return got >= 0 && !memchr(start, '\0', (size_t)got);
}

/* The arguments begin at words[1]; words[0] is for the shell that runs a script without #!. */
static int execute(struct slot *slot, char *path, char **words)
{
    int failure = 0;
    for (int i = 0; i < 2 && !failure; i++)
        failure = spawn_pipe(&slot->pipes[i][0], &slot->pipes[i][1]);
    struct spawn_plan plan = {.path = path,
                              .argv = words + 1,
                              .environment = slot->place->environment,
                              .stdin_fd = -1,
                              .stdout_fd = slot->pipes[STREAM_OUT][1],
                              .stderr_fd = slot->pipes[STREAM_ERR][1],
                              .new_session = true,
                              .dies_with_us = true};
    if (!failure)
        failure = spawn_process(&plan, &slot->pid);
    if (failure == ENOEXEC && is_text_file(path)) {
        words[1] = path;
        plan.path = words[0];
        plan.argv = words;
        failure = spawn_process(&plan, &slot->pid);
    }
    if (failure)
        pipes_close(slot);
    return failure;
}

/* 0 or an errno value. */
static int launch(struct slot *slot)
{
    struct workplace *place = slot->place;
    struct strbuf arguments = {0};
    char path[PATH_BYTES];
    int failure = ENOENT;
    words_add(&arguments, "/bin/sh");
    if (place->setup.template.is_shell)
        text_addf(&arguments, "%s%c-c%c", place->program, 0, 0);
    template_arguments(&place->setup.template, &slot->job, &arguments);
    str_format(place->job_variable, sizeof(place->job_variable), "PVM_JOB=%" PRIu64,
               slot->job.number);
    str_format(place->slot_variable, sizeof(place->slot_variable), "PVM_SLOT=%u", slot->job.slot);
    char **words = words_array(&arguments);
    if (*place->program)
        failure = execute(slot, place->program, words);
    else if (workplace_find(place, words[1], path) == 0)
        failure = execute(slot, path, words);
    mem_free(words);
    strbuf_fini(&arguments);
    return failure;
}

static const char *remedy(int failure)
{
    switch (failure) {
    case ENOENT: return "check the program and its #! line, also for a DOS line end";
    case ENOEXEC: return "compile it for this kind of host";
    case EACCES: return "check its mode, and that its file system is not mounted noexec";
    case E2BIG: return "pass long inputs in files";
    default: return "see `ulimit -a`, or lower -j";
    }
}

static void make_return_folders(const struct slot *slot)
{
    WORDS_EACH(pattern, &slot->place->setup.returns) {
        struct strbuf name = {0};
        template_expand(&slot->place->setup.template, pattern, &slot->job, &name);
        make_parents(name.text);
        strbuf_fini(&name);
    }
}

bool slot_start(struct slot *slot, bool may_wait)
{
    struct workplace *place = slot->place;
    make_return_folders(slot);
    slot->result = (struct result){.start_us = clock_wall_us(), .slot = slot->job.slot};
    slot->started_us = now_us();
    slot->returned_count = 0;
    const int failure = launch(slot);
    place->guard->sessions[slot->job.slot - 1] = slot->pid;
    slot->due_us = place->setup.timeout_us ? slot->started_us + place->setup.timeout_us : NEVER;
    if (!failure)
        return true;
    const bool is_lack = failure == EAGAIN || failure == EMFILE || failure == ENOMEM;
    if (is_lack && may_wait)
        return false;
    if (is_lack || (*place->program && failure != E2BIG)) {
        text_fail(&place->problem, "cannot start %s: %s; %s",
                  *place->program ? place->program : "jobs", strerror(failure), remedy(failure));
        return false;
    }
    text_fail(&slot->result.reason, "cannot start: %s; %s", strerror(failure), remedy(failure));
    slot->result.exit_status = failure == ENOENT ? EXIT_NOT_FOUND : EXIT_CANNOT_RUN;
    slot->due_us = 0;
    return true;
}

/* ---- while it runs ---- */

/* Sends the next bytes of |fd|, for a file even if there are none. Returns as read() does. */
static ssize_t forward(struct slot *slot, int fd, uint32_t stream, uint32_t mode)
{
    static uint8_t body[2 * sizeof(uint32_t) + CHUNK_BYTES];
    struct wr wr;
    wr_init_fixed(&wr, body, sizeof(body));
    wr_u32(&wr, stream);
    wr_u32(&wr, mode);
    const ssize_t got = read(fd, body + wr.length, CHUNK_BYTES);
    if (got >= 0) {
        record_put(&slot->outbox->batch, RECORD_OUTPUT, slot->job.number, body,
                   wr.length + (size_t)got);
        slot->outbox->unacknowledged_bytes += (size_t)got;
    }
    return got;
}

bool slot_read(struct slot *slot, int stream)
{
    return forward(slot, slot->pipes[stream][0], (uint32_t)stream, 0) == CHUNK_BYTES;
}

static void slot_signal(const struct slot *slot, int number)
{
    guard_signal(slot->place->guard, slot->pid, slot->job.number, number);
}

void slot_check_memory(struct slot *slot)
{
    const uint64_t limit = slot->place->setup.memory_bytes;
    if (!limit || slot->resident_bytes <= limit)
        return;
    text_fail(&slot->result.reason, "used %" PRIu64 " MiB, more than the %" PRIu64 " of --memory",
              slot->resident_bytes >> 20, limit >> 20);
    slot_signal(slot, SIGKILL);
}

static void time_out(struct slot *slot)
{
    slot_signal(slot, slot->result.reason.length > 0 ? SIGKILL : SIGTERM);
    text_fail(&slot->result.reason, "ran longer than the %g s of --timeout",
              (double)slot->place->setup.timeout_us / US_PER_S);
    slot->due_us = now_us() + KILL_AFTER_US;
}

/* ---- end ---- */

void slot_ended(struct slot *slot, int wait_status, const struct rusage *usage)
{
    struct result *result = &slot->result;
    slot->resident_bytes = (uint64_t)usage->ru_maxrss * 1024;
    slot_check_memory(slot);
    result->run_us = now_us() - slot->started_us;
    result->signal = WIFSIGNALED(wait_status) ? (uint32_t)WTERMSIG(wait_status) : 0;
    result->exit_status = result->reason.length ? -1 : WEXITSTATUS(wait_status);
    if (result->signal || result->reason.length)
        slot_signal(slot, SIGKILL);
    const int cause = result->signal ? (int)result->signal : result->exit_status - EXIT_SIGNAL_BASE;
    const bool was_killed = !result->reason.length && (cause == SIGKILL || cause == SIGTERM);
    slot->due_us = was_killed ? now_us() + KILLED_WAIT_US : 0;
    slot->place->guard->sessions[slot->job.slot - 1] = slot->pid = 0;
    for (int stream = 0; stream < 2; stream++)
        for (int i = 0; i < PIPE_CHUNKS_MAX && slot_read(slot, stream); i++)
            continue;
    pipes_close(slot);
}

/* Sends one more chunk of the file of --return |pattern|. */
static void return_file(struct slot *slot, const char *pattern)
{
    const struct setup *setup = &slot->place->setup;
    const uint32_t stream = STREAM_FILES + (uint32_t)slot->returned_count;
    struct strbuf name = {0};
    struct stat status;
    ssize_t got = -1;
    template_expand(&setup->template, pattern, &slot->job, &name);
    if (!slot->return_fd)
        slot->return_fd = open(name.text, O_RDONLY | O_NONBLOCK);
    if (slot->return_fd > 0 && fstat(slot->return_fd, &status) == 0)
        got = setup->shares_folder ? read(slot->return_fd, &status, 0)
                                   : forward(slot, slot->return_fd, stream, status.st_mode);
    if (got < 0 && result_is_success(&slot->result))
        slot->result.exit_status = text_fail(&slot->result.reason, "cannot return %s: %s; --return "
                                             "names a file that the job writes", name.text,
                                             strerror(errno));
    if (got <= 0) {
        close(slot->return_fd);
        slot->return_fd = 0;
        slot->returned_count++;
        if (setup->uses_scratch && path_is_inside(name.text))
            unlink(name.text);
    }
    strbuf_fini(&name);
}

bool slot_advance(struct slot *slot)
{
    const char *pattern = words_at(&slot->place->setup.returns, slot->returned_count);
    if (slot->pid) {
        time_out(slot);
    } else if (pattern) {
        return_file(slot, pattern);
    } else {
        result_put(&slot->outbox->batch, slot->job.number, &slot->result);
        workplace_release(slot->place, &slot->job);
        strbuf_fini(&slot->result.reason);
        strbuf_fini(&slot->job.values);
        slot->job.number = 0;
    }
    return slot->job.number == 0;
}
