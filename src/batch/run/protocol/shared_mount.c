/* SPDX-License-Identifier: BSD-3-Clause */
/* The holder's half. */
#include "run/protocol/shared_mount.h"

#include "run/util/system.h"
#include "system/private_mount.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/statvfs.h>

enum { SETTLE_US = 60 * US_PER_S, SETTLE_LOOK_MS = 50 };

void shared_mount_open(struct shared_mount *mount, const char *place, const char *seen,
                       pid_t software, struct strbuf *error)
{
    struct strbuf arguments = {}, answer = {};
    words_add(&arguments, DIRECTORY_AGENT_OPTION);
    text_append(&arguments, &mount->words);
    text_addf(&arguments, "%s%c%s%c%ld%c", place, 0, seen, 0, (long)software, 0);
    if (fs_child_start(&mount->agent, &arguments, &answer) == FS_SERVES)
        mount->anchor = (pid_t)strtol(strbuf_text(&answer), nullptr, 10);
    else
        text_fail(error, "it cannot mount the directory for --share-folder: %s",
                  strbuf_text(&answer));
    if (mount->anchor)
        private_mount_reach(mount->anchor, place, mount->reach, sizeof(mount->reach));
    else
        str_copy(mount->reach, sizeof(mount->reach), place);
    strbuf_fini(&arguments);
    strbuf_fini(&answer);
}

/* The agent lets a call of its holder time out while the server is silent. */
void shared_mount_settle(struct shared_mount *mount, struct strbuf *error)
{
    const uint64_t end_us = now_us() + SETTLE_US;
    while (mount->agent.pid && statvfs(mount->reach, &(struct statvfs){}) < 0 &&
           errno == ETIMEDOUT) {
        if (now_us() >= end_us || signal_to_end()) {
            text_fail(error, "the shared directory on %s does not answer; start again",
                      words_at(&mount->words, MOUNT_HOST));
            return;
        }
        poll(nullptr, 0, SETTLE_LOOK_MS);
    }
}

bool shared_mount_covers_copy(const struct shared_mount *mount)
{
    return mount->agent.pid && !mount->anchor;
}

void shared_mount_close(struct shared_mount *mount)
{
    fs_child_close(&mount->agent);
}
