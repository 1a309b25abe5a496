/* SPDX-License-Identifier: BSD-3-Clause */
/* The runs of each request ascend, so a heap yields those of all in the order of the file. */
#include "fileio/merge.h"

#include "base/check.h"
#include "base/heap.h"
#include "base/mem.h"
#include "datatype/strips.h"
#include "fileio/server.h"

#include <errno.h>
#include <string.h>

/* The next run of one request. */
struct cursor {
    struct heap_node node; /* first; its key is the run's place */
    const struct strip *strip, *end;
    size_t run;
    const char *data;
};

/* It fits the second cache. */
enum { MERGED_BYTES = 512 * 1024 };

struct merged {
    const struct file *file;
    struct store_request request;
    int64_t error;
    struct strip strips[STORE_STRIPS_MAX];
    char data[MERGED_BYTES];
};

static void flush(struct merged *merged)
{
    if (!merged->error)
        merged->error =
            server_call(merged->file->server, &merged->request, merged->strips, merged->data).error;
    merged->request.number = 0;
    merged->request.strip_count = 0;
}

static void add_run(struct merged *merged, ptrdiff_t at, const char *data, size_t bytes)
{
    struct store_request *request = &merged->request;
    for (size_t piece; bytes > 0; bytes -= piece, data += piece, at += (ptrdiff_t)piece) {
        struct strip *next = merged->strips + request->strip_count;
        piece = MIN_OF(bytes, (size_t)(MERGED_BYTES - request->number));
        if (request->strip_count > 0 && next[-1].at + (ptrdiff_t)next[-1].bytes == at) {
            next[-1].bytes += piece;
        } else {
            *next = (struct strip){.at = at, .bytes = piece, .count = 1};
            request->strip_count++;
        }
        memcpy(merged->data + request->number, data, piece);
        request->number += (int64_t)piece;
        if (request->number == MERGED_BYTES || request->strip_count == STORE_STRIPS_MAX)
            flush(merged);
    }
}

/* Returns false without memory. */
static bool queue_run(struct heap *heap, struct cursor *cursor)
{
    if (cursor->strip == cursor->end) {
        heap_remove(heap, &cursor->node);
        return true;
    }
    const ptrdiff_t at = cursor->strip->at + (ptrdiff_t)cursor->run * cursor->strip->stride;
    return heap_set(heap, &cursor->node, (uint64_t)at) == 0;
}

static bool begin(struct heap *heap, struct cursor *cursor, const char *bytes)
{
    const struct store_request *request = (const struct store_request *)bytes;
    heap_node_init(&cursor->node);
    cursor->strip = (const struct strip *)(request + 1);
    cursor->end = cursor->strip + request->strip_count;
    cursor->data = (const char *)cursor->end;
    return queue_run(heap, cursor);
}

static void take_all(struct heap *heap, struct merged *merged)
{
    for (struct cursor *cursor; (cursor = (struct cursor *)heap_first(heap));) {
        add_run(merged, (ptrdiff_t)cursor->node.key, cursor->data, cursor->strip->bytes);
        cursor->data += cursor->strip->bytes;
        if (++cursor->run == cursor->strip->count) {
            cursor->run = 0;
            cursor->strip++;
        }
        queue_run(heap, cursor);
    }
    flush(merged);
}

int64_t merge_write(const struct file *file, const char *bytes, const int *offsets, int count)
{
    struct cursor *cursors = mem_calloc((size_t)count, sizeof(*cursors));
    struct merged *merged = mem_alloc(sizeof(*merged));
    struct heap heap = {0};
    bool has_memory = cursors && merged;
    int64_t error = ENOMEM;
    for (int i = 0; i < count && has_memory; i++)
        has_memory = offsets[i + 1] == offsets[i] || begin(&heap, &cursors[i], bytes + offsets[i]);
    if (has_memory) {
        merged->file = file;
        merged->request = (struct store_request){.verb = STORE_WRITE, .fd = file->fd};
        merged->error = 0;
        take_all(&heap, merged);
        error = merged->error;
    }
    heap_fini(&heap);
    mem_free(merged);
    mem_free(cursors);
    return error;
}
