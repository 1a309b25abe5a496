/* SPDX-License-Identifier: BSD-3-Clause */
/* From records or the controller's file into a pipe. */
#include "run/worker/inlet.h"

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
static ssize_t write_range(const struct inlet *inlet)
{
    static char bytes[CHUNK_BYTES];
    const size_t length = (size_t)MIN_OF(inlet->range.length, PIPE_BYTES_MAX);
    const ssize_t moved = descriptors_fill_pipe(inlet->pipe_fd, inlet->file_fd, inlet->range.offset,
                                                length);
    if (moved >= 0 || errno == EAGAIN || errno == EPIPE)
        return moved;
    const ssize_t got = pread(inlet->file_fd, bytes, MIN_OF(length, sizeof(bytes)),
                              (off_t)inlet->range.offset);
    return got <= 0 ? got : write(inlet->pipe_fd, bytes, (size_t)got);
}

/* ---- the pipe ---- */

int inlet_open(struct inlet *inlet, uint32_t slots)
{
    int ends[2];
    if (descriptors_pipe(ends) < 0)
        return -1;
    fd_prepare(ends[1]);
    pipe_widen(ends[1], ALL_PIPES_BYTES / slots);
    inlet->pipe_fd = ends[1];
    inlet->window_bytes = MAX_OF(MIN_OF(WINDOW_BYTES / slots, WANT_BYTES_MAX), CHUNK_BYTES);
    return ends[0];
}

void inlet_close(struct inlet *inlet)
{
    if (inlet->pipe_fd > 0)
        close(inlet->pipe_fd);
    if (inlet->file_fd > 0)
        close(inlet->file_fd);
    strbuf_fini(&inlet->ranges);
    strbuf_fini(&inlet->bytes);
    *inlet = (struct inlet){0};
}

static void ask(struct inlet *inlet)
{
    const struct want want = {inlet->received_bytes, inlet->window_bytes, computer_to_tell()};
    want_put(inlet->batch, inlet->job, &want);
    inlet->is_waiting = true;
}

void inlet_start(struct inlet *inlet, uint64_t job, struct strbuf *batch)
{
    inlet->job = job;
    inlet->batch = batch;
    ask(inlet);
}

static bool has_bytes(const struct inlet *inlet)
{
    return inlet->range.length > 0 || inlet->ranges_done < inlet->ranges.length ||
           inlet->bytes_done < inlet->bytes.length;
}

int inlet_descriptor(const struct inlet *inlet)
{
    return has_bytes(inlet) ? inlet->pipe_fd : -1;
}

static struct range range_read(struct rd *ranges)
{
    const uint64_t offset = rd_u64(ranges);
    return (struct range){offset, rd_u64(ranges)};
}

/* Returns as write_range() does. */
static ssize_t write_some(struct inlet *inlet)
{
    if (inlet->range.length == 0 && inlet->ranges_done < inlet->ranges.length) {
        struct rd rest = rd_init(inlet->ranges.text + inlet->ranges_done,
                                 inlet->ranges.length - inlet->ranges_done);
        inlet->range = range_read(&rest);
        inlet->ranges_done = inlet->ranges.length - rd_left(&rest);
    }
    const bool is_filed = inlet->range.length > 0;
    const ssize_t written = is_filed ? write_range(inlet)
                                     : write(inlet->pipe_fd, inlet->bytes.text + inlet->bytes_done,
                                             inlet->bytes.length - inlet->bytes_done);
    const size_t done = (size_t)MAX_OF(written, 0);
    if (is_filed)
        inlet->range = (struct range){inlet->range.offset + done, inlet->range.length - done};
    else
        inlet->bytes_done += done;
    return written;
}

void inlet_write(struct inlet *inlet, struct strbuf *problem)
{
    ssize_t written = 1;
    for (size_t total = 0; written > 0 && total <= PIPE_BYTES_MAX && has_bytes(inlet);
         total += (size_t)written)
        written = write_some(inlet);
    const bool has_ended = written == 0 || (written < 0 && errno != EAGAIN && errno != EINTR);
    if (written == 0)
        text_fail(problem, "the file of its block has become shorter");
    else if (has_ended && errno != EPIPE)
        text_fail(problem, "cannot read its block: %s", strerror(errno));
    const bool has_all = inlet->received_bytes == inlet->block_length && !inlet->is_waiting;
    if (has_ended || (has_all && !has_bytes(inlet)))
        inlet_close(inlet);
    else if (!has_all && !inlet->is_waiting &&
             inlet->bytes.length - inlet->bytes_done <= inlet->window_bytes)
        ask(inlet);
}

/* An answer to an earlier attempt of the job is as good as any, if it is for this place. */
void inlet_take(struct inlet *inlet, const struct record *record, struct strbuf *problem)
{
    struct delivery delivery;
    if (!inlet->is_waiting || !delivery_read(record->body, &delivery) ||
        delivery.offset != inlet->received_bytes)
        return;
    if (rd_left(&delivery.ranges) > 0 &&
        (delivery.offset > 0 || (inlet->file_fd = open_file(&delivery)) < 0)) {
        ask(inlet);
        return;
    }
    inlet->is_waiting = false;
    inlet->block_length = delivery.block_length;
    text_add(&inlet->ranges, delivery.ranges.at, rd_left(&delivery.ranges));
    while (rd_left(&delivery.ranges) > 0)
        inlet->received_bytes += range_read(&delivery.ranges).length;
    text_drop(&inlet->bytes, inlet->bytes_done);
    inlet->bytes_done = 0;
    text_add(&inlet->bytes, delivery.bytes.at, rd_left(&delivery.bytes));
    inlet->received_bytes += rd_left(&delivery.bytes);
    inlet_write(inlet, problem);
}
