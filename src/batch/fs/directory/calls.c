/* SPDX-License-Identifier: BSD-3-Clause */
/* A call that meets a lock or lease rests for an eighth of the time that it has waited. */
#include "fs/directory/calls.h"

#include "base/mem.h"
#include "base/software.h"
#include "fs/common/holder.h"
#include "run/protocol/shared_mount.h"
#include "run/util/system.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

enum {
    LOOK_US = SESSION_LOOK_MS * US_PER_MS,
    REST_US_MIN = US_PER_MS,
    REST_US_MAX = 50 * US_PER_MS,
    HOLDER_PATIENCE_US = 2 * US_PER_S
};

struct call *calls_make(struct mount *mount, fuse_req_t fuse, const struct request *request,
                        call_finish_f *finish)
{
    const char *name = request->name ? request->name : "";
    const char *other_name = request->other_name ? request->other_name : "";
    const size_t name_bytes = strlen(name) + 1, other_bytes = strlen(other_name) + 1;
    struct call *call = allocate(1, sizeof(*call) + name_bytes + other_bytes);
    *call = (struct call){
        .mount = mount, .fuse = fuse, .finish = finish, .request = *request, .began_us = now_us()};
    call->request.name = memcpy(call->names, name, name_bytes);
    call->request.other_name = memcpy(call->names + name_bytes, other_name, other_bytes);
    list_push_back(&mount->calls, &call->link);
    mount->review_us = MIN_OF(mount->review_us, call->began_us + LOOK_US);
    return call;
}

void calls_end(struct call *call)
{
    map_remove(&call->mount->sent, call->request.number);
    list_remove(&call->link);
    mem_free(call);
}

static void send_request(struct mount *mount, const struct request *request)
{
    struct wr message = {};
    request_put(&message, request);
    peer_send(&mount->server, &message);
}

void calls_tell(struct mount *mount, const struct request *request)
{
    if (request->node & PER_HOST_NODES)
        (void)store_serve(&mount->own, request);
    else
        send_request(mount, request);
}

/* ---- replies ---- */

static void tell_fault(const struct call *call, const struct reply *reply)
{
    const bool is_own = call->request.node & PER_HOST_NODES;
    const char *host = is_own ? "that host" : call->mount->words[MOUNT_HOST];
    const bool is_full = reply->failure == ENOSPC || reply->failure == EDQUOT;
    if (reply->outcome == OUTCOME_HIDDEN)
        holder_tell(FS_FAULT,
                    "could not %s %s, because other hosts do not get your %s; add the line !%s to "
                    ".pvmignore, or pass --per-host '%s' if they can do without it",
                    call->request.verb == VERB_READ ? "read" : "change", reply->text,
                    reply->other_text, reply->other_text, reply->other_text);
    else if (is_full)
        holder_tell(FS_FAULT, "could not write %s: %s; make room on %s", reply->text,
                    strerror(reply->failure), host);
    else
        holder_tell(FS_FAULT, "could not use %s: %s; check the disk and `ulimit -a` on %s",
                    reply->text, strerror(reply->failure), host);
}

static void rest(struct call *call)
{
    const uint64_t now = now_us(), rest_us = (now - call->began_us) / 8;
    call->state = CALL_RESTS;
    call->retry_us = now + MIN_OF(MAX_OF(rest_us, (uint64_t)REST_US_MIN), (uint64_t)REST_US_MAX);
    call->mount->review_us = MIN_OF(call->mount->review_us, call->retry_us);
}

/* A read ahead may fail unnoticed, since nobody may need it. */
static void settle(struct call *call, const struct reply *reply)
{
    const bool is_short_write = call->request.verb == VERB_WRITE && reply->size > 0;
    if (reply->outcome > OUTCOME_FAILED && reply->failure &&
        (call->fuse || call->request.verb != VERB_READ))
        tell_fault(call, reply);
    bool is_over = reply->outcome != OUTCOME_BUSY;
    if (is_over && call->fuse && (!call->finish || (reply->failure && !is_short_write)))
        fuse_reply_err(call->fuse, reply->failure);
    else if (is_over && call->finish)
        is_over = call->finish(call, reply);
    if (is_over)
        calls_end(call);
    else
        rest(call);
}

/* The host has a directory of the shared one only once a file of its own is made there. */
static void turn_to_own_store(struct call *call, const struct reply *reply)
{
    struct store *own = &call->mount->own;
    struct request *request = &call->request;
    const enum verb verb = request->verb;
    const uint64_t shared[] = {request->node, request->other_node};
    const uint64_t other = verb == VERB_RENAME ? store_find_directory(own, reply->other_text, true)
                                               : 0;
    const uint64_t node = store_find_directory(own, reply->text,
                                               verb >= VERB_CREATE && verb <= VERB_LINK);
    struct reply result = {.outcome = OUTCOME_FAILED, .failure = errno};
    request->node = node;
    request->other_node = other ? other : request->other_node;
    if (node)
        result = store_serve(own, request);
    if (result.outcome == OUTCOME_BUSY) {
        request->node = shared[0];
        request->other_node = shared[1];
    }
    settle(call, &result);
    nodes_forget(&own->nodes, node, 1);
    nodes_forget(&own->nodes, other, 1);
}

void calls_take_reply(struct mount *mount, const struct reply *reply)
{
    struct call *call = map_remove(&mount->sent, reply->number);
    mount->is_silent = false;
    if (call && reply->outcome == OUTCOME_PER_HOST && call->request.verb < FIRST_NODE_VERB)
        turn_to_own_store(call, reply);
    else if (call)
        settle(call, reply);
}

/* ---- waiting ---- */

/* The holder looks at the files for its reports, and must live to report a loss. */
static bool is_of_holder(const struct call *call)
{
    return call->fuse && fuse_req_ctx(call->fuse)->pid == getppid();
}

/* The server may yet open the file. */
static void abandon(struct call *call, int failure)
{
    const struct request *request = &call->request;
    if (request->verb == VERB_OPEN || request->verb == VERB_CREATE)
        calls_tell(call->mount, &(struct request){.verb = VERB_RELEASE,
                                                  .node = request->node,
                                                  .handle = request->handle});
    fuse_reply_err(call->fuse, failure);
    calls_end(call);
}

void calls_send(struct call *call)
{
    struct mount *mount = call->mount;
    if (call->request.node & PER_HOST_NODES) {
        const struct reply reply = store_serve(&mount->own, &call->request);
        settle(call, &reply);
    } else if ((mount->is_silent || mount->server.is_lost) && is_of_holder(call)) {
        abandon(call, mount->server.is_lost ? EIO : ETIMEDOUT);
    } else {
        call->state = CALL_SENT;
        call->request.number = ++mount->last_number;
        need_memory(map_put(&mount->sent, call->request.number, call) == 0);
        send_request(mount, &call->request);
        call->request.data = (struct rd){};
    }
}

static void review_call(struct call *call, uint64_t now)
{
    struct mount *mount = call->mount;
    const uint64_t age_us = now - MIN_OF(call->began_us, now);
    const bool awaits_lock = call->state == CALL_RESTS && call->request.flags & FLAG_WAITS;
    if (!call->fuse)
        return;
    if (mount->server.is_lost && !is_of_holder(call))
        holder_tell(FS_LOST,
                    "has lost the shared directory, since " FS_PROGRAM
                    " on %s has ended or cannot be reached; start again",
                    mount->words[MOUNT_HOST]);
    if (age_us >= HOLDER_PATIENCE_US && is_of_holder(call)) {
        mount->is_silent = true;
        abandon(call, ETIMEDOUT);
    } else if ((awaits_lock && fuse_req_interrupted(call->fuse)) ||
               (age_us >= LOOK_US && session_is_abandoned(call->fuse))) {
        abandon(call, EINTR);
    } else if (call->state == CALL_RESTS && call->retry_us <= now) {
        calls_send(call);
    } else if (call->state == CALL_RESTS) {
        mount->review_us = MIN_OF(mount->review_us, call->retry_us);
    }
}

void calls_review(struct mount *mount)
{
    const uint64_t now = now_us();
    if (now < mount->review_us)
        return;
    mount->review_us = list_is_empty(&mount->calls) ? NEVER : now + LOOK_US;
    LIST_EACH_ENTRY(struct call, call, &mount->calls, link)
        review_call(call, now);
}

int calls_due_ms(const struct mount *mount)
{
    return list_is_empty(&mount->calls) ? -1 : ms_until(mount->review_us);
}
