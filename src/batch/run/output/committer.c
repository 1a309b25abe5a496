/* SPDX-License-Identifier: BSD-3-Clause */
/* The commit of a group of jobs, and the process that gathers them from a pipe. */
#include "run/output/committer.h"

#include "os/fds.h"
#include "os/signals.h"
#include "system/descriptors.h"
#include "system/disk.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    COMMIT_US = US_PER_S,
    NAP_MS = 20 /* lets the pipe fill, so that the process does not wake for each job */
};

/* The records in the pipe. Their number is the size of the guarded output. */
enum {
    NEWS_PRINTING = 1, /* how many bytes will follow (8) */
    NEWS_JOB,          /* paths, renames and lines (texts) */
    NEWS_END
};

static uint64_t output_size(const struct committer *committer)
{
    struct stat status;
    const int fd = committer->log->output_fd;
    return fd >= 0 && fstat(fd, &status) == 0 ? (uint64_t)status.st_size : 0;
}

static int write_pending_file(struct committer *committer)
{
    struct joblog *log = committer->log;
    const int fd = committer->pending_fd;
    if (fd >= 0 && (pending_file_write(&committer->pending, fd, log->fd, &log->lines) < 0 ||
                    disk_sync(fd) < 0))
        return fail_to_write(log->error, log->pending_path);
    return 0;
}

int committer_flush(struct committer *committer)
{
    if (!committer->has_jobs)
        return 0;
    if (sync_batch_commit(&committer->syncs, committer->log->error) < 0 ||
        write_pending_file(committer) < 0 || joblog_flush(committer->log) < 0)
        return -1;
    committer->pending.output_bytes = committer->pending.next_output_bytes;
    committer->has_jobs = false;
    committer->due_us = now_us() + COMMIT_US;
    return 0;
}

/* ---- in the process ---- */

/* --resume truncates the output to output_bytes. With no job pending, advance that mark, so that
 * bytes of other writers survive. */
static void advance_mark(struct committer *committer, uint64_t size)
{
    if (!committer->has_jobs)
        committer->pending.output_bytes = committer->pending.next_output_bytes = size;
}

static void take_news(struct committer *committer, struct record news)
{
    struct strbuf *const texts[] = {&committer->syncs.paths, &committer->syncs.renames,
                                    &committer->log->lines};
    const uint64_t output_bytes = news.number;
    if ((int)news.type == NEWS_PRINTING) {
        if (!committer->is_printing)
            committer->from_bytes = output_bytes;
        advance_mark(committer, committer->from_bytes);
        committer->pending.printed_bytes = output_bytes + rd_u64(&news.body);
        committer->is_printing = true;
        return;
    }
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        const uint32_t length = rd_count(&news.body, 1);
        text_add(texts[i], rd_bytes(&news.body, length), length);
    }
    if (committer->is_printing)
        committer->pending.next_output_bytes = output_bytes;
    committer->is_printing = false;
    committer->has_jobs = true;
}

/* Reads all that is in the pipe. False at its end. */
static bool read_news(struct committer *committer, struct strbuf *unread)
{
    char bytes[CHUNK_BYTES];
    struct record news = {0};
    ssize_t got;
    while ((got = read(committer->jobs_fd, bytes, sizeof(bytes))) > 0)
        text_add(unread, bytes, (size_t)got);
    const bool is_open = got < 0 && errno == EAGAIN;
    struct rd rest = text_reader(unread);
    while (record_next(&rest, &news)) {
        if ((int)news.type == NEWS_END)
            return false;
        take_news(committer, news);
    }
    text_drop(unread, unread->length - rd_left(&rest));
    return is_open;
}

static void serve_run(struct committer *committer)
{
    struct joblog *log = committer->log;
    struct strbuf unread = {0};
    while (read_news(committer, &unread)) {
        if (committer->due_us <= now_us() && committer_flush(committer) < 0)
            return;
        poll(&(struct pollfd){committer->jobs_fd, committer->has_jobs ? 0 : POLLIN, 0}, 1,
             committer->has_jobs ? NAP_MS : -1);
    }
    if (committer_flush(committer) < 0 || committer->pending_fd < 0)
        return;
    if (committer->is_printing) {
        advance_mark(committer, committer->from_bytes);
        write_pending_file(committer);
    } else if (joblog_remove_pending(log) < 0) {
        fail_to_write(log->error, log->path);
    }
}

/* Closes the inherited descriptors, so that the readers of the run's pipes see their end although
 * this process goes on. */
static void close_inherited(const struct committer *committer)
{
    int own[SYNC_BATCH_FDS + 3];
    size_t count = committer->syncs.fd_count;
    memcpy(own, committer->syncs.fds, count * sizeof(*own));
    own[count++] = committer->jobs_fd;
    own[count++] = committer->error_fd;
    if (committer->pending_fd >= 0)
        own[count++] = committer->pending_fd;
    descriptors_close_others(own, count);
}

/* The process writes a NUL to |error_fd| when it holds its lock on the log, and at its end an error
 * or, with the status 0, a warning. */
static void process_main(struct committer *committer)
{
    const struct strbuf *error = committer->log->error;
    setsid();
    for (const int *number = (const int[]){SIGINT, SIGTERM, SIGHUP, SIGPIPE, 0}; *number; number++)
        signal_ignore(*number);
    close_inherited(committer);
    fd_prepare(committer->jobs_fd);
    joblog_hold(committer->log);
    fd_write_all(committer->error_fd, "", 1, NULL);
    serve_run(committer);
    const struct strbuf *text = error->length > 0 ? error : &committer->syncs.warning;
    fd_write_all(committer->error_fd, strbuf_text(text), text->length, NULL);
    _exit(error->length > 0);
}

/* ---- in the run ---- */

/* If LOG.pending cannot be made, the run goes on without it. */
static int open_pending_file(struct committer *committer)
{
    struct joblog *log = committer->log;
    struct stat output = {0};
    const struct strbuf waiting = log->lines;
    if (!*log->pending_path)
        return 0;
    if (disk_sync(log->fd) < 0 || (log->output_fd >= 0 && (disk_sync(log->output_fd) < 0 ||
                                                           fstat(log->output_fd, &output) < 0)))
        return fail_to_write(log->error, log->path);
    const uint64_t size = (uint64_t)output.st_size;
    committer->pending = (struct pending_file){
        .inode = output.st_ino, .output_bytes = size, .next_output_bytes = size};
    committer->pending_fd = open(log->pending_path, O_WRONLY | O_CREAT | O_CLOEXEC, 0666);
    log->lines = (struct strbuf){0}; /* the first marks announce no line */
    if (write_pending_file(committer) == 0 && disk_sync_name(log->path) < 0)
        fail_to_write(log->error, log->path);
    log->lines = waiting;
    return text_status(log->error);
}

static ssize_t read_answer(const struct committer *committer, char *text, size_t size_bytes)
{
    ssize_t got;
    while ((got = read(committer->error_fd, text, size_bytes)) < 0 && errno == EINTR)
        continue;
    return got;
}

static int start_process(struct committer *committer)
{
    int jobs[2], errors[2];
    char ready;
    if (open_pending_file(committer) < 0)
        return -1;
    if (descriptors_pipe(jobs) < 0 || descriptors_pipe(errors) < 0 ||
        (committer->pid = fork()) < 0) {
        committer->pid = 0;
        return text_fail(committer->log->error, "cannot start a process: %s; see `ulimit -a`",
                         strerror(errno));
    }
    if (committer->pid == 0) {
        committer->jobs_fd = jobs[0];
        committer->error_fd = errors[1];
        strbuf_fini(&committer->syncs.paths); /* paths and lines come by the pipe */
        strbuf_fini(&committer->syncs.renames);
        strbuf_fini(&committer->log->lines);
        process_main(committer); /* closes the other ends, and does not return */
    }
    committer->jobs_fd = jobs[1];
    committer->error_fd = errors[0];
    close(jobs[0]);
    close(errors[1]);
    pipe_widen(committer->jobs_fd, PIPE_BYTES_MAX);
    read_answer(committer, &ready, 1);
    return 0;
}

static void await_end(struct committer *committer)
{
    char text[2 * PATH_BYTES];
    int status = 0;
    close(committer->jobs_fd);
    const ssize_t got = read_answer(committer, text, sizeof(text));
    while (waitpid(committer->pid, &status, 0) < 0 && errno == EINTR)
        continue;
    close(committer->error_fd);
    committer->pid = 0;
    committer->kind = COMMITTER_NONE;
    if (got > 0 && status == 0)
        fprintf(stderr, "pvm run: %.*s\n", (int)got, text);
    else if (got > 0)
        text_fail(committer->log->error, "%.*s", (int)got, text);
    else if (status != 0)
        text_fail(committer->log->error, "the process that logs the jobs was killed; the same "
                                         "command with --resume runs the remaining jobs");
}

/* Frees |body|. */
static int send_news(struct committer *committer, int type, struct wr *body)
{
    struct strbuf news = {0};
    const uint64_t size = committer->is_printing ? output_size(committer) : 0;
    record_put_written(&news, (enum record_type)type, size, body);
    int status = committer->pid ? 0 : start_process(committer);
    if (status == 0 &&
        (status = fd_write_all(committer->jobs_fd, news.text, news.length, NULL)) < 0)
        await_end(committer);
    strbuf_fini(&news);
    return status;
}

int committer_announce(struct committer *committer, size_t length)
{
    struct wr body = {0};
    if (committer->kind != COMMITTER_PROCESS || !*committer->log->pending_path)
        return 0;
    if (!committer->pid && start_process(committer) < 0)
        return -1;
    if (committer->log->output_fd < 0)
        return 0;
    committer->is_printing = true;
    wr_u64(&body, length);
    return send_news(committer, NEWS_PRINTING, &body);
}

int committer_add(struct committer *committer)
{
    struct strbuf *const texts[] = {&committer->syncs.paths, &committer->syncs.renames,
                                    &committer->log->lines};
    struct wr body = {0};
    committer->has_jobs = committer->kind == COMMITTER_CALLED;
    for (size_t i = 0; i < ARRAY_LEN(texts) && !committer->has_jobs; i++) {
        if (committer->kind == COMMITTER_PROCESS) {
            wr_u32(&body, (uint32_t)texts[i]->length);
            wr_bytes(&body, texts[i]->text, texts[i]->length);
        }
        text_cut(texts[i], 0);
    }
    const int status = committer->kind == COMMITTER_PROCESS ? send_news(committer, NEWS_JOB, &body)
                                                            : 0;
    committer->is_printing = false;
    return status;
}

void committer_close(struct committer *committer)
{
    struct joblog *log = committer->log;
    if (committer->kind == COMMITTER_PROCESS && log->lines.length > 0 && log->error->length == 0)
        committer_add(committer); /* a line that was put back */
    if (committer->pid && send_news(committer, NEWS_END, &(struct wr){0}) == 0)
        await_end(committer);
    if (committer->pending_fd >= 0) {
        close(committer->pending_fd);
        joblog_roll_back(log);
    }
    sync_batch_fini(&committer->syncs);
}
