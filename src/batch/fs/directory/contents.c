/* SPDX-License-Identifier: BSD-3-Clause */
/* A read carries the generation of its file as its owner, so a reply from before a recall or a seek
 * is not kept. */
#include "fs/directory/contents.h"

#include "base/mem.h"
#include "fs/common/holder.h"
#include "run/util/system.h"

#include <errno.h>
#include <fnmatch.h>

enum {
    AHEAD_BYTES_MIN = 128 << 10,
    AHEAD_BYTES_MAX = 8 << 20,
    ALL_AHEAD_BYTES = 256 << 20,
    MAP_PATIENCE_US = 3 * US_PER_S, /* close() returns before the server knows of it */
    DRAINED_MAX = 256
};

struct open_file *contents_open(struct mount *mount, uint64_t handle, uint64_t node)
{
    struct open_file *file = entry_make(&mount->files, handle, sizeof(*file));
    *file = (struct open_file){.handle = handle, .node = node, .next_offset = UINT64_MAX};
    return file;
}

void contents_close(struct mount *mount, uint64_t handle)
{
    struct open_file *file = map_remove(&mount->files, handle);
    if (file)
        strbuf_fini(&file->bytes);
    mem_free(file);
}

static void drop_bytes(struct open_file *file)
{
    strbuf_fini(&file->bytes);
    file->generation++;
    file->sequential_bytes = 0;
    file->reads_ahead = file->has_end = false;
}

/* Returns nullptr if the reply to |call| must not be kept. */
static struct open_file *current_file(const struct call *call)
{
    struct open_file *file = map_get(&call->mount->files, call->request.handle);
    return file && file->generation == call->request.owner ? file : nullptr;
}

/* ---- reading ahead ---- */

static void advance_read(struct call *call, struct open_file *file);

static void advance_kept_reads(struct mount *mount, struct open_file *file)
{
    LIST_EACH_ENTRY(struct call, call, &mount->calls, link)
        if (call->state == CALL_KEPT && call->request.handle == file->handle)
            advance_read(call, file);
}

static bool finish_ahead(struct call *call, const struct reply *reply)
{
    struct open_file *file = current_file(call);
    if (!file || file->has_end)
        return true;
    if (reply->failure || !(reply->flags & FLAG_LEASE) ||
        call->request.offset != file->begin + file->bytes.length) {
        drop_bytes(file);
    } else {
        text_add_rest(&file->bytes, reply->data);
        file->has_end = rd_left(&reply->data) < call->request.size;
    }
    advance_kept_reads(call->mount, file);
    return true;
}

/* The distance grows with what the program has read in sequence. */
static void ask_ahead(struct mount *mount, struct open_file *file, uint64_t needed_end)
{
    const uint64_t most = MIN_OF(ALL_AHEAD_BYTES / mount->files.count, (size_t)AHEAD_BYTES_MAX);
    const uint64_t distance = MAX_OF(MIN_OF(2 * file->sequential_bytes, most),
                                     (uint64_t)AHEAD_BYTES_MIN);
    const uint64_t size = MIN_OF(distance / 2, (uint64_t)TRANSFER_BYTES_MAX);
    for (; !file->has_end && file->asked_end + size <= needed_end + distance;
         file->asked_end += size)
        calls_send(calls_make(mount, nullptr,
                              &(struct request){.verb = VERB_READ,
                                                .flags = FLAG_LEASE,
                                                .node = file->node,
                                                .handle = file->handle,
                                                .owner = file->generation,
                                                .offset = file->asked_end,
                                                .size = size},
                              finish_ahead));
}

/* The bytes before |offset| go when moving the others costs no more than reading them did. */
static void answer_from_bytes(struct call *call, struct open_file *file)
{
    const size_t skipped = (size_t)MIN_OF(call->request.offset - file->begin, file->bytes.length);
    const size_t length = (size_t)MIN_OF(call->request.size, file->bytes.length - skipped);
    fuse_reply_buf(call->fuse, strbuf_text(&file->bytes) + skipped, length);
    calls_end(call);
    file->sequential_bytes += length;
    if (skipped >= AHEAD_BYTES_MIN && skipped >= file->bytes.length - skipped) {
        text_drop(&file->bytes, skipped);
        file->begin += skipped;
    }
}

/* ---- reads ---- */

static bool finish_read(struct call *call, const struct reply *reply)
{
    const struct request *request = &call->request;
    struct open_file *file = current_file(call);
    const size_t length = (size_t)MIN_OF(rd_left(&reply->data), request->size);
    fuse_reply_buf(call->fuse, (const char *)reply->data.at, length);
    if (!file || file->reads_ahead)
        return true;
    file->next_offset = length == request->size ? request->offset + length : UINT64_MAX;
    if (reply->flags & FLAG_LEASE) {
        file->reads_ahead = true;
        file->has_end = length < request->size;
        file->begin = file->asked_end = request->offset + length;
        file->sequential_bytes = length;
        ask_ahead(call->mount, file, file->begin);
    }
    return true;
}

static void advance_read(struct call *call, struct open_file *file)
{
    struct mount *mount = call->mount;
    struct request *request = &call->request;
    const uint64_t end = request->offset + request->size;
    if (!file->reads_ahead || request->offset < file->begin || request->offset > file->asked_end) {
        request->owner = file->generation;
        request->flags = request->offset == file->next_offset ? FLAG_LEASE : 0;
        calls_send(call);
        return;
    }
    if (file->has_end || end <= file->begin + file->bytes.length)
        answer_from_bytes(call, file);
    ask_ahead(mount, file, end);
}

void contents_read(struct mount *mount, fuse_req_t fuse, const struct request *request)
{
    struct open_file *file = map_get(&mount->files, request->handle);
    if (!file) { /* the kernel caches the host's own files */
        calls_send(calls_make(mount, fuse, request, finish_read));
        return;
    }
    if (file->reads_ahead && (request->offset < file->begin || request->offset > file->asked_end)) {
        drop_bytes(file);
        advance_kept_reads(mount, file);
    }
    advance_read(calls_make(mount, fuse, request, finish_read), file);
}

/* ---- maps and recalls ---- */

/* Processes coordinate their changes by such a map, so with one for each host they lose data. */
static const char *map_remedy(const char *name)
{
    return fnmatch("*-shm", name, 0) == 0
               ? "SQLite's WAL mode needs one, so set `PRAGMA journal_mode=DELETE`, or run on one "
                 "host"
               : "run on one host; --per-host is only for a file that each host keeps for itself, "
                 "and that guards no shared one";
}

static bool finish_map(struct call *call, const struct reply *reply)
{
    struct open_file *file = map_get(&call->mount->files, call->request.handle);
    const bool writes = call->request.flags & FLAG_WRITES;
    if (file && !writes && reply->flags & FLAG_LEASE) {
        file->is_mapped = true;
        fuse_reply_ioctl(call->fuse, 0, nullptr, 0);
        return true;
    }
    if (!writes && now_us() < call->began_us + MAP_PATIENCE_US)
        return false;
    holder_tell(FS_FAULT,
                "could not map %s, because a shared directory allows no shared map of a file that "
                "%s; %s",
                reply->text, writes ? "is written" : "is open for writing or is not yours",
                map_remedy(reply->text));
    fuse_reply_err(call->fuse, ENODEV);
    return true;
}

void contents_map(struct mount *mount, fuse_req_t fuse, const struct request *request)
{
    calls_send(calls_make(mount, fuse, request, finish_map));
}

/* The end of a map may wait among the kernel's requests. */
static void drain_requests(struct mount *mount)
{
    struct pollfd kernel = {.fd = session_fd(&mount->session), .events = POLLIN};
    for (int i = 0; i < DRAINED_MAX && poll(&kernel, 1, 0) > 0; i++)
        session_serve(&mount->session);
}

void contents_take_recall(struct mount *mount, const struct reply *recall)
{
    const uint64_t handle = recall->node;
    drain_requests(mount);
    struct open_file *file = map_get(&mount->files, handle);
    if (file && file->is_mapped)
        holder_tell(FS_FAULT,
                    "had mapped %s when it was opened for writing, and a map of a shared directory "
                    "shows no changes; %s",
                    recall->text, map_remedy(recall->text));
    if (file)
        drop_bytes(file);
    calls_tell(mount, &(struct request){.verb = VERB_END_LEASE, .handle = handle});
    if (file)
        advance_kept_reads(mount, file);
}
