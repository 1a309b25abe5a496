/* SPDX-License-Identifier: BSD-3-Clause */
/* A ring of frames that are written to a socket in batches. */
#include "os/outqueue.h"

#include "base/check.h"
#include "base/mem.h"
#include "os/clock.h"
#include "os/limits.h"
#include "os/spill.h"
#include "system/passing.h"

#include <errno.h>
#include <string.h>
#include <sys/uio.h>

enum { ITEMS_PER_WRITE = 64, CAPACITY_FIRST = 16, WASTE_FACTOR_MAX = 4 };
enum { CAPACITY_KEPT_MAX = 4096 }; /* a larger ring is freed when it is empty */
#define RETRY_NS UINT64_C(2000000)

struct outqueue_item {
    struct slice body;
    struct stream_mark mark;
    struct fds *fds; /* go with its first byte */
    bool is_reported; /* as taken, when it was postponed */
    uint8_t header_bytes;
    uint8_t header[STREAM_HEADER_BYTES_MAX];
};

struct outqueue_postponed {
    struct outqueue_postponed *next;
    struct outqueue_item item;
};

static struct outqueue_item *item_at(const struct outqueue *queue, size_t index)
{
    return &queue->items[(queue->first + index) & (queue->capacity - 1)];
}

static size_t item_bytes(const struct outqueue_item *item)
{
    return item->header_bytes + item->body.length;
}

static void postponed_remove(struct outqueue_postponed **at)
{
    struct outqueue_postponed *postponed = *at;
    *at = postponed->next;
    slice_drop(&postponed->item.body);
    fds_drop(postponed->item.fds);
    mem_free(postponed);
}

void outqueue_drop_postponed(struct outqueue *queue)
{
    while (queue->postponed)
        postponed_remove(&queue->postponed);
}

void outqueue_fini(struct outqueue *queue)
{
    outqueue_drop_postponed(queue);
    for (size_t i = 0; i < queue->count; i++) {
        slice_drop(&item_at(queue, i)->body);
        fds_drop(item_at(queue, i)->fds);
    }
    mem_free(queue->items);
    *queue = (struct outqueue){0};
}

bool outqueue_is_empty(const struct outqueue *queue)
{
    return queue->count == 0;
}

uint64_t outqueue_bytes(const struct outqueue *queue)
{
    return queue->bytes;
}

static int grow_ring(struct outqueue *queue)
{
    size_t capacity = queue->capacity ? queue->capacity * 2 : CAPACITY_FIRST;
    struct outqueue_item *items = mem_calloc(capacity, sizeof(*items));
    if (!items)
        return -1;
    for (size_t i = 0; i < queue->count; i++)
        items[i] = *item_at(queue, i);
    mem_free(queue->items);
    queue->items = items;
    queue->capacity = capacity;
    queue->first = 0;
    return 0;
}

int outqueue_add(struct outqueue *queue, const uint8_t *header, size_t header_bytes,
                 struct slice body, struct fds *fds, struct stream_mark mark)
{
    if (queue->count == queue->capacity && grow_ring(queue) < 0)
        return -1;
    struct outqueue_item *item = item_at(queue, queue->count++);
    item->body = slice_hold(body);
    item->fds = fds_hold(fds);
    item->mark = mark;
    item->is_reported = false;
    item->header_bytes = (uint8_t)header_bytes;
    if (header_bytes)
        memcpy(item->header, header, header_bytes);
    queue->bytes += item_bytes(item);
    return 0;
}

/* ---- reporting ---- */

/* Frames written one after the other with the same mark are reported as one. */
struct report {
    outqueue_taken_f taken;
    void *context;
    uint64_t bytes;
    struct stream_mark mark;
};

static void report_flush(struct report *report)
{
    uint64_t bytes = report->bytes;
    report->bytes = 0;
    if (bytes)
        report->taken(report->context, bytes, report->mark);
}

static void report_item(struct report *report, const struct outqueue_item *item)
{
    if (report->bytes && (report->mark.a != item->mark.a || report->mark.b != item->mark.b))
        report_flush(report);
    report->mark = item->mark;
    report->bytes += item_bytes(item);
}

static void drop_first(struct outqueue *queue, struct report *report)
{
    struct outqueue_item *item = item_at(queue, 0);
    queue->bytes -= item_bytes(item) - queue->written;
    queue->written = 0;
    queue->first = (queue->first + 1) & (queue->capacity - 1);
    queue->count--;
    if (queue->compacted)
        queue->compacted--;
    struct outqueue_item gone = *item; /* reporting may add items and move the ring */
    slice_drop(&item->body);
    fds_drop(item->fds);
    if (queue->count == 0 && queue->capacity > CAPACITY_KEPT_MAX) {
        mem_free(queue->items);
        queue->items = NULL;
        queue->capacity = queue->first = 0;
    }
    if (!gone.is_reported)
        report_item(report, &gone);
}

void outqueue_drop_all(struct outqueue *queue, outqueue_taken_f taken, void *context)
{
    struct report report = {.taken = taken, .context = context};
    outqueue_drop_postponed(queue);
    while (queue->count > 0)
        drop_first(queue, &report);
    report_flush(&report);
}

/* ---- postponed offers ---- */

/* Sets the first item aside. Without memory it is dropped, as an offer may be. */
static void postpone_first(struct outqueue *queue, struct report *report)
{
    struct outqueue_postponed *postponed = mem_alloc(sizeof(*postponed));
    if (postponed) {
        *postponed = (struct outqueue_postponed){queue->postponed, *item_at(queue, 0)};
        postponed->item.body = slice_hold(postponed->item.body);
        fds_hold(postponed->item.fds);
        queue->postponed = postponed;
    }
    queue->retry_ns = clock_now_ns() + RETRY_NS;
    drop_first(queue, report);
}

static void drop_withdrawn(struct outqueue *queue)
{
    for (struct outqueue_postponed **at = &queue->postponed; *at;) {
        if ((*at)->item.fds->is_withdrawn)
            postponed_remove(at);
        else
            at = &(*at)->next;
    }
}

static bool is_retry_due(const struct outqueue *queue)
{
    return queue->postponed && clock_now_ns() >= queue->retry_ns;
}

/* Queues one postponed offer again. Returns false if none is left, or without memory. */
static bool retry_postponed(struct outqueue *queue)
{
    while (queue->postponed && queue->postponed->item.fds->is_withdrawn)
        postponed_remove(&queue->postponed);
    const struct outqueue_item *item = queue->postponed ? &queue->postponed->item : NULL;
    if (!item || outqueue_add(queue, item->header, item->header_bytes, item->body, item->fds,
                              item->mark) < 0)
        return false;
    item_at(queue, queue->count - 1)->is_reported = true;
    postponed_remove(&queue->postponed);
    return true;
}

/* ---- writing ---- */

static size_t add_part(struct iovec *parts, size_t count, const uint8_t *bytes, size_t length,
                       size_t *skip)
{
    size_t cut = MIN_OF(*skip, length);
    *skip -= cut;
    if (cut == length)
        return count;
    parts[count] = (struct iovec){(void *)(bytes + cut), length - cut};
    return count + 1;
}

static size_t gather_parts(const struct outqueue *queue, struct iovec parts[2 * ITEMS_PER_WRITE])
{
    size_t count = 0, skip = queue->written;
    for (size_t i = 0; i < queue->count && i < ITEMS_PER_WRITE; i++) {
        const struct outqueue_item *item = item_at(queue, i);
        if (i > 0 && item->fds)
            break; /* descriptors must go with the first byte of a sendmsg() */
        count = add_part(parts, count, item->header, item->header_bytes, &skip);
        count = add_part(parts, count, item->body.data, item->body.length, &skip);
    }
    return count;
}

static void drop_written(struct outqueue *queue, size_t bytes, struct report *report)
{
    while (bytes > 0) {
        size_t left = item_bytes(item_at(queue, 0)) - queue->written;
        if (bytes < left) {
            queue->written += bytes;
            queue->bytes -= bytes;
            return;
        }
        bytes -= left;
        drop_first(queue, report);
    }
}

/* Finds the *|end| of the items from |first| on whose bodies share one buffer. Returns true if they
 * use only a small part of it. A body that lies in the memory of its sender wastes none of ours. */
static bool wastes_buffer(const struct outqueue *queue, size_t first, size_t *end)
{
    const struct buf *buf = item_at(queue, first)->body.buf;
    size_t used = 0;
    for (*end = first; *end < queue->count && item_at(queue, *end)->body.buf == buf; ++*end)
        used += item_at(queue, *end)->body.length;
    return buf && !buf->release && used < buf->capacity / WASTE_FACTOR_MAX;
}

/* Copies small waiting bodies, so that they do not pin large buffers. Stops if out of memory. */
static void compact_bodies(struct outqueue *queue)
{
    for (size_t end; queue->compacted < queue->count; queue->compacted = end) {
        if (!wastes_buffer(queue, queue->compacted, &end))
            continue;
        for (; queue->compacted < end; queue->compacted++) {
            struct slice *body = &item_at(queue, queue->compacted)->body;
            struct slice copy = slice_copy(body->data, body->length);
            if (!copy.buf && body->length)
                return;
            slice_drop(body);
            *body = copy;
        }
    }
}

/* As writev(2). Only an offer fails with ETOOMANYREFS. */
static ssize_t write_some(struct outqueue *queue, int fd)
{
    struct iovec parts[2 * ITEMS_PER_WRITE];
    const size_t count = gather_parts(queue, parts);
    const struct fds *fds = queue->written ? NULL : item_at(queue, 0)->fds;
    if (is_spilled(fd))
        return spill_write(fd, parts, count);
    if (!fds || !fds->is_offer || queue->has_fds_gap) {
        struct msghdr message = {.msg_iov = parts};
        message.msg_iovlen = count;
        return fds_send_next(fd, &message, fds, &queue->has_fds_gap);
    }
    if (!limits_begin_passing()) {
        errno = ETOOMANYREFS;
        return -1;
    }
    const ssize_t sent = passing_send(fd, parts, count, fds->items, fds->count);
    const int error = errno;
    limits_end_passing();
    errno = error;
    return sent;
}

enum outqueue_result outqueue_write(struct outqueue *queue, int fd, size_t bytes_max,
                                    outqueue_taken_f taken, void *context)
{
    struct report report = {.taken = taken, .context = context};
    enum outqueue_result result = OUTQUEUE_OK;
    size_t total = 0;
    if (is_retry_due(queue))
        drop_withdrawn(queue); /* withdrawn offers keep descriptors open */
    while (total < bytes_max && result == OUTQUEUE_OK &&
           (queue->count > 0 || (is_retry_due(queue) && retry_postponed(queue)))) {
        const ssize_t sent = write_some(queue, fd);
        if (sent >= 0) {
            total += (size_t)sent;
            queue->written_total += (uint64_t)sent;
            drop_written(queue, (size_t)sent, &report);
        } else if (errno == EAGAIN || errno == EWOULDBLOCK || errno == ENOBUFS) {
            result = OUTQUEUE_BLOCKED;
        } else if (errno == ETOOMANYREFS) {
            postpone_first(queue, &report);
        } else if (errno != EINTR) {
            result = OUTQUEUE_BROKEN;
        }
    }
    if (result == OUTQUEUE_BLOCKED)
        compact_bodies(queue);
    report_flush(&report);
    return result;
}
