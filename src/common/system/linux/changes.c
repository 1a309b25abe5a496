/* SPDX-License-Identifier: BSD-3-Clause */
/* One instance of inotify for all folders, because a user has only 128. */
#include "system/changes.h"

#include "base/mem.h"

#include <string.h>
#include <sys/inotify.h>
#include <unistd.h>

enum {
    EVENTS = IN_CREATE | IN_DELETE | IN_MOVE | IN_MODIFY | IN_ATTRIB | IN_CLOSE_WRITE,
    LIST_BYTES_MAX = 1 << 16,
    OPENED_BYTES_MAX = 4 << 20
};

struct watched {
    struct strbuf *paths, *opened;
    char folder[];
};

static void give_up(struct changes *changes)
{
    if (changes->fd > 0)
        close(changes->fd);
    changes->fd = -1;
}

void changes_watch(struct changes *changes, const char *folder, struct strbuf *paths,
                   struct strbuf *opened)
{
    if (changes->fd == 0)
        changes->fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    const int id = inotify_add_watch(changes->fd, folder, opened ? EVENTS | IN_OPEN : EVENTS);
    const size_t length = strlen(folder);
    mem_free(map_remove(&changes->folders, (uint64_t)id));
    struct watched *watched = id < 0 ? NULL
                                     : map_make(&changes->folders, (uint64_t)id,
                                                sizeof(*watched) + length + 1);
    if (!watched) {
        give_up(changes);
        return;
    }
    watched->paths = paths;
    watched->opened = opened;
    memcpy(watched->folder, folder, length + 1);
}

static void add_path(struct strbuf *list, size_t bytes_max, const char *folder,
                     const struct inotify_event *event)
{
    if (list->length > bytes_max)
        list->failed = 1;
    else if (event->len > 0)
        strbuf_addf(list, "%s/%s%c", folder, event->name, 0);
}

static void mark_incomplete(struct watched *watched)
{
    watched->paths->failed = 1;
    if (watched->opened)
        watched->opened->failed = 1;
}

static void take_event(struct changes *changes, const struct inotify_event *event)
{
    const struct watched *watched = map_get(&changes->folders, (uint64_t)event->wd);
    if (event->mask & IN_Q_OVERFLOW)
        MAP_EACH(struct watched, folder, &changes->folders)
            mark_incomplete(folder);
    else if (event->mask & IN_IGNORED)
        mem_free(map_remove(&changes->folders, (uint64_t)event->wd));
    else if (watched && !(event->mask & IN_OPEN))
        add_path(watched->paths, LIST_BYTES_MAX, watched->folder, event);
    else if (watched)
        add_path(watched->opened, OPENED_BYTES_MAX, watched->folder, event);
}

bool changes_read(struct changes *changes)
{
    _Alignas(struct inotify_event) char bytes[4096];
    for (ssize_t got; changes->fd > 0 && (got = read(changes->fd, bytes, sizeof(bytes))) > 0;) {
        for (const char *at = bytes; at < bytes + got;) {
            const struct inotify_event *event = (const void *)at;
            take_event(changes, event);
            at += sizeof(*event) + event->len;
        }
    }
    return changes->fd > 0;
}
