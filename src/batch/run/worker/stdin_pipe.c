/* SPDX-License-Identifier: BSD-3-Clause */
/* The worker asks the controller for a window of the block (RECORD_WANT), and writes the answer
 * (RECORD_BLOCK) into the job's pipe. It asks again only when at most one window is left to write,
 * so a job that reads slowly does not fill the worker's memory.
 *
 * On the controller's computer the answer names ranges of the controller's open file instead, which
 * the worker opens itself. If that fails, the worker asks for bytes from then on. */
#include "run/worker/stdin_pipe.h"

#include "os/fds.h"
#include "system/descriptors.h"
#include "system/proctable.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    WANT_BYTES_MAX = 512 << 10,
    /* A user whose pipes hold more than 64 MiB in all gets tiny ones. */
    ALL_PIPES_BYTES = 16 << 20
};

/* ---- the controller's file ---- */

static bool is_shut_out; /* from the files of the controller */

static uint64_t computer_to_tell(void)
{
    static uint64_t own;
    if (!own)
        own = computer_identity();
    return is_shut_out ? 0 : own;
}

static int open_file(const struct delivery *delivery)
{
    char path[PROCTABLE_PATH_BYTES];
    struct stat status;
    const bool is_it = proctable_file((pid_t)delivery->pid, (int)delivery->fd, path) &&
                       stat(path, &status) == 0 && status.st_ino == delivery->inode;
    const int fd = is_it ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    is_shut_out |= fd < 0;
    return fd;
}

/* Returns as write() does, and 0 at the end of the file. */
static ssize_t write_range(const struct stdin_pipe *stdin_pipe)
{
    static char bytes[CHUNK_BYTES];
    const size_t length = (size_t)MIN_OF(stdin_pipe->range.length, PIPE_BYTES_MAX);
    const ssize_t moved = descriptors_fill_pipe(stdin_pipe->pipe_fd, stdin_pipe->file_fd,
                                                stdin_pipe->range.offset, length);
    if (moved >= 0 || errno == EAGAIN || errno == EPIPE)
        return moved;
    const ssize_t got = pread(stdin_pipe->file_fd, bytes, MIN_OF(length, sizeof(bytes)),
                              (off_t)stdin_pipe->range.offset);
    return got <= 0 ? got : write(stdin_pipe->pipe_fd, bytes, (size_t)got);
}

/* ---- the pipe ---- */

int stdin_pipe_open(struct stdin_pipe *stdin_pipe, uint32_t slots)
{
    int ends[2];
    if (descriptors_pipe(ends) < 0)
        return -1;
    fd_prepare(ends[1]);
    pipe_widen(ends[1], ALL_PIPES_BYTES / slots);
    stdin_pipe->pipe_fd = ends[1];
    stdin_pipe->window_bytes = MAX_OF(MIN_OF(WINDOW_BYTES / slots, WANT_BYTES_MAX), CHUNK_BYTES);
    return ends[0];
}

void stdin_pipe_close(struct stdin_pipe *stdin_pipe)
{
    fd_close(&stdin_pipe->pipe_fd);
    fd_close(&stdin_pipe->file_fd);
    strbuf_fini(&stdin_pipe->ranges);
    strbuf_fini(&stdin_pipe->bytes);
    *stdin_pipe = STDIN_PIPE_CLOSED;
}

static void ask_for_bytes(struct stdin_pipe *stdin_pipe)
{
    const struct want want = {stdin_pipe->received_bytes, stdin_pipe->window_bytes,
                              computer_to_tell()};
    want_put(stdin_pipe->batch, RECORD_WANT, stdin_pipe->job, &want);
    stdin_pipe->is_waiting = true;
}

void stdin_pipe_start(struct stdin_pipe *stdin_pipe, uint64_t job, struct strbuf *batch)
{
    stdin_pipe->job = job;
    stdin_pipe->batch = batch;
    ask_for_bytes(stdin_pipe);
}

static bool has_bytes(const struct stdin_pipe *stdin_pipe)
{
    return stdin_pipe->range.length > 0 || stdin_pipe->ranges_done < stdin_pipe->ranges.length ||
           stdin_pipe->bytes_done < stdin_pipe->bytes.length;
}

int stdin_pipe_descriptor(const struct stdin_pipe *stdin_pipe)
{
    return has_bytes(stdin_pipe) ? stdin_pipe->pipe_fd : -1;
}

static struct range read_range(struct rd *ranges)
{
    const uint64_t offset = rd_u64(ranges);
    return (struct range){offset, rd_u64(ranges)};
}

/* Returns as write_range() does. */
static ssize_t write_some(struct stdin_pipe *stdin_pipe)
{
    if (stdin_pipe->range.length == 0 && stdin_pipe->ranges_done < stdin_pipe->ranges.length) {
        struct rd rest = rd_init(stdin_pipe->ranges.text + stdin_pipe->ranges_done,
                                 stdin_pipe->ranges.length - stdin_pipe->ranges_done);
        stdin_pipe->range = read_range(&rest);
        stdin_pipe->ranges_done = stdin_pipe->ranges.length - rd_left(&rest);
    }
    const bool is_filed = stdin_pipe->range.length > 0;
    const ssize_t written = is_filed ? write_range(stdin_pipe)
                                     : write(stdin_pipe->pipe_fd,
                                             stdin_pipe->bytes.text + stdin_pipe->bytes_done,
                                             stdin_pipe->bytes.length - stdin_pipe->bytes_done);
    const size_t done = (size_t)MAX_OF(written, 0);
    if (is_filed)
        stdin_pipe->range = (struct range){stdin_pipe->range.offset + done,
                                           stdin_pipe->range.length - done};
    else
        stdin_pipe->bytes_done += done;
    return written;
}

void stdin_pipe_write(struct stdin_pipe *stdin_pipe, struct strbuf *problem)
{
    ssize_t written = 1;
    for (size_t total = 0; written > 0 && total <= PIPE_BYTES_MAX && has_bytes(stdin_pipe);
         total += (size_t)written)
        written = write_some(stdin_pipe);
    const bool has_ended = written == 0 || (written < 0 && errno != EAGAIN && errno != EINTR);
    if (written == 0)
        text_fail(problem, "the file of its block has become shorter");
    else if (has_ended && errno != EPIPE)
        text_fail(problem, "cannot read its block: %s", strerror(errno));
    const bool has_all = stdin_pipe->received_bytes == stdin_pipe->block_length &&
                         !stdin_pipe->is_waiting;
    if (has_ended || (has_all && !has_bytes(stdin_pipe)))
        stdin_pipe_close(stdin_pipe);
    else if (!has_all && !stdin_pipe->is_waiting &&
             stdin_pipe->bytes.length - stdin_pipe->bytes_done <= stdin_pipe->window_bytes)
        ask_for_bytes(stdin_pipe);
}

/* An answer to an earlier attempt of the job is as good as any, if it has the right offset. */
void stdin_pipe_take(struct stdin_pipe *stdin_pipe, const struct record *record,
                     struct strbuf *problem)
{
    struct delivery delivery;
    if (!stdin_pipe->is_waiting || !delivery_read(record->body, &delivery) ||
        delivery.offset != stdin_pipe->received_bytes)
        return;
    if (rd_left(&delivery.ranges) > 0 &&
        (delivery.offset > 0 || (stdin_pipe->file_fd = open_file(&delivery)) < 0)) {
        ask_for_bytes(stdin_pipe);
        return;
    }
    stdin_pipe->is_waiting = false;
    stdin_pipe->block_length = delivery.block_length;
    text_add_rest(&stdin_pipe->ranges, delivery.ranges);
    while (rd_left(&delivery.ranges) > 0)
        stdin_pipe->received_bytes += read_range(&delivery.ranges).length;
    text_drop(&stdin_pipe->bytes, stdin_pipe->bytes_done);
    stdin_pipe->bytes_done = 0;
    text_add_rest(&stdin_pipe->bytes, delivery.bytes);
    stdin_pipe->received_bytes += rd_left(&delivery.bytes);
    stdin_pipe_write(stdin_pipe, problem);
}
