/* SPDX-License-Identifier: BSD-3-Clause */
/* It pins the host's copy before the mount covers that, and never uses a path into the mount. */
#include "fs/directory/agent.h"

#include "base/software.h"
#include "fs/common/holder.h"
#include "fs/directory/anchor.h"
#include "fs/directory/contents.h"
#include "fs/directory/server.h"
#include "run/protocol/shared_mount.h"
#include "run/util/system.h"

#include <pvm3.h>
#include <stdlib.h>

/* Returns false with |error|. */
static bool meet_server(struct mount *mount, struct strbuf *error)
{
    char *const *words = mount->words;
    char *argv[] = {DIRECTORY_SERVER_OPTION, words[MOUNT_ROOT],     words[MOUNT_SINCE],
                    words[MOUNT_RECORD],     words[MOUNT_PER_HOST], nullptr};
    struct rd message = {};
    struct reply greeting;
    if (!peer_spawn_server(&mount->server, (int)strtol(words[MOUNT_ORIGIN], nullptr, 10), argv,
                           error))
        return false;
    while (!peer_receive(&mount->server, &message) && !mount->server.is_lost)
        peer_wait(&mount->server, nullptr, 0, -1);
    if (!reply_read(message, &greeting))
        text_fail(error, FS_PROGRAM " has ended on %s; see `pvm log`", words[MOUNT_HOST]);
    else if (greeting.outcome != OUTCOME_DONE)
        text_fail(error, "%s cannot serve it: %s", words[MOUNT_HOST], greeting.text);
    return error->length == 0;
}

static void ask_to_follow(struct mount *mount)
{
    struct strbuf names = {};
    moves_list_filled(&mount->own.scope, mount->own.nodes.root->pin, &names);
    WORDS_EACH(name, &names)
        calls_tell(mount, &(struct request){.verb = VERB_FOLLOW, .node = ROOT_NODE, .name = name});
    strbuf_fini(&names);
}

static void take_moves(struct mount *mount, const struct reply *reply)
{
    struct strbuf pairs = {}, fault = {};
    text_add_rest(&pairs, reply->data);
    moves_repeat(&mount->own.scope, mount->own.nodes.root->pin, &pairs, &fault);
    if (fault.length > 0)
        holder_tell(FS_FAULT, "%s", fault.text);
    strbuf_fini(&pairs);
    strbuf_fini(&fault);
}

static void take_message(struct mount *mount, struct rd message)
{
    struct reply reply;
    if (!reply_read(message, &reply))
        mount->server.is_lost = true;
    else if (reply.outcome == OUTCOME_RECALL)
        contents_take_recall(mount, &reply);
    else if (reply.outcome == OUTCOME_MOVED)
        take_moves(mount, &reply);
    else
        calls_take_reply(mount, &reply);
}

/* Returns false when the holder lets go, or the mount is gone. */
static bool serve_once(struct mount *mount)
{
    enum { KERNEL, HOLDER, FDS };
    struct pollfd fds[FDS] = {[KERNEL] = {.fd = session_fd(&mount->session), .events = POLLIN},
                              [HOLDER] = {.fd = holder_fd(), .events = POLLIN}};
    calls_review(mount);
    for (struct rd message; peer_receive(&mount->server, &message);)
        take_message(mount, message);
    const int trim_ms = nodes_trim(&mount->own.nodes), due_ms = calls_due_ms(mount);
    peer_wait(&mount->server, fds, FDS, due_ms >= 0 ? due_ms : trim_ms);
    return !signal_to_end() && !fds[HOLDER].revents &&
           (!fds[KERNEL].revents || session_serve(&mount->session));
}

int directory_agent_main(char **words)
{
    static struct mount mount;
    struct directory_anchor anchor = {.fd = -1};
    struct strbuf error = {};
    mount.words = words;
    list_init(&mount.calls);
    if (store_open(&mount.own, words, true, &error) &&
        directory_anchor_start(&anchor, &mount, &error) && meet_server(&mount, &error)) {
        ask_to_follow(&mount);
        holder_tell(FS_SERVES, "%ld", anchor.has_namespace ? (long)anchor.pid : 0L);
        while (serve_once(&mount))
            continue;
    } else {
        holder_tell(FS_DECLINES, "%s", strbuf_text(&error));
    }
    strbuf_fini(&error);
    session_close(&mount.session);
    directory_anchor_stop(&anchor);
    if (mount.server.tid)
        pvm_exit();
    return 0;
}
