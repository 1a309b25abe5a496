/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The requests of the kernel that the agent has not answered yet. A call goes to the server, or to
 * the agent's own store if its file is one of --per-host.
 *
 * Once the server is lost, calls wait until the launcher ends their processes. So no program goes
 * on without its data, and a restart finds no failure but the loss.
 */
#ifndef FS_DIRECTORY_CALLS_H
#define FS_DIRECTORY_CALLS_H

#include "fs/common/session.h"
#include "fs/directory/store.h"

struct mount {
    char *const *words; /* run/protocol/shared_mount.h */
    struct session session;
    struct peer server;
    struct store own;
    struct list calls;
    struct map sent; /* by number: the calls that await a reply */
    uint64_t last_number, review_us;
    bool is_silent;   /* the holder has waited in vain, and no reply has come since */
    struct map files; /* by handle: struct open_file */
    struct map locks; /* the pairs of a node and an owner that may have locks */
    uint64_t last_handle;
};

struct call;
/* Answers the kernel after a success. Returns false if the request must be sent again later. */
typedef bool call_finish_f(struct call *call, const struct reply *reply);

enum call_state { CALL_KEPT, CALL_SENT, CALL_RESTS };

struct call {
    struct list link;
    struct mount *mount;
    fuse_req_t fuse;       /* without one, |finish| gets the failures too */
    call_finish_f *finish; /* nullptr = the kernel needs only the success */
    struct request request;
    enum call_state state;
    uint64_t began_us, retry_us;
    char names[];
};

/* Returns a call that is kept. Its names are copied, but its data last only until it is sent. */
struct call *calls_make(struct mount *mount, fuse_req_t fuse, const struct request *request,
                        call_finish_f *finish);
/* The call may have ended afterwards. */
void calls_send(struct call *call);
/* Frees a call that was answered. */
void calls_end(struct call *call);
/* Sends a request that gets no reply. */
void calls_tell(struct mount *mount, const struct request *request);
void calls_take_reply(struct mount *mount, const struct reply *reply);
/* Repeats the calls that have rested, and answers those that nobody waits for. */
void calls_review(struct mount *mount);
/* In how many milliseconds that is due, or -1. */
int calls_due_ms(const struct mount *mount);

#endif
