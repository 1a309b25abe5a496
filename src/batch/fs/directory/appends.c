/* SPDX-License-Identifier: BSD-3-Clause */
/* The kernel locks the file for the whole call, so no other write of this host comes between. */
#include "fs/directory/appends.h"

#include "fs/common/holder.h"
#include "system/fuse_device.h"

#include <errno.h>

enum {
    /* A piece ends after 256 pages, each of which may hold as little as a byte of a writev(). */
    PIECE_BYTES_MIN = 256,
    FULL_PIECE_BYTES = TRANSFER_BYTES_MAX - (64 << 10),
    GATHERED_BYTES_MAX = 64 << 20
};

/* The request's size counts the bytes that the kernel takes for written already. */
static bool finish_append(struct call *call, const struct reply *reply)
{
    if (reply->flags & FLAG_IS_DIVIDED)
        holder_tell(FS_FAULT,
                    "made a long append to %s, which another host's may have divided; lock the "
                    "file with flock() while appending, or give each rank its own",
                    reply->text);
    if (call->fuse && reply->size > call->request.size)
        fuse_reply_write(call->fuse, (size_t)(reply->size - call->request.size));
    else if (call->fuse)
        fuse_reply_err(call->fuse, reply->failure ? reply->failure : EIO);
    return true;
}

static void send_append(struct mount *mount, fuse_req_t fuse, struct append *append,
                        struct request request)
{
    request.verb = VERB_WRITE;
    request.flags = FLAG_APPENDS | (append->may_go_on ? FLAG_CONTINUES : 0);
    request.size = append->gathered.length;
    if (request.size > 0) {
        text_add_rest(&append->gathered, request.data);
        request.data = text_reader(&append->gathered);
    }
    calls_send(calls_make(mount, fuse, &request, finish_append));
    strbuf_fini(&append->gathered);
}

void appends_end(struct mount *mount, struct append *append, struct request request)
{
    request.data = rd_init("", 0);
    if (append->gathered.length > 0)
        send_append(mount, nullptr, append, request);
    *append = (struct append){};
}

void appends_write(struct mount *mount, fuse_req_t fuse, struct append *append,
                   struct request request)
{
    const pid_t thread = fuse_req_ctx(fuse)->pid;
    const size_t length = rd_left(&request.data);
    if (thread != append->thread)
        appends_end(mount, append, request);
    append->thread = thread;
    if (append->awaited_bytes == 0 && length >= PIECE_BYTES_MIN)
        append->awaited_bytes = fuse_device_measure_write(thread);
    const bool is_measured = append->awaited_bytes > 0;
    const bool has_more = append->awaited_bytes > length && length >= PIECE_BYTES_MIN;
    append->awaited_bytes = has_more ? append->awaited_bytes - length : 0;
    if (has_more && append->gathered.length < GATHERED_BYTES_MAX) {
        text_add_rest(&append->gathered, request.data);
        fuse_reply_write(fuse, length);
        return;
    }
    send_append(mount, fuse, append, request);
    append->may_go_on = is_measured ? has_more : length > FULL_PIECE_BYTES;
}
