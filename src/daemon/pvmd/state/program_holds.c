/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps one descriptor for each held entry, and counts the entry's tasks. */
#include "pvmd/state/program_holds.h"

#include "base/hash.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/program.h"
#include "os/cache.h"
#include "pvmd/state/path_errand.h"

#include <limits.h>
#include <pthread.h>
#include <string.h>
#include <unistd.h>

enum { IDLE_HOLDS_MAX = 4 };

struct hold {
    uint64_t turn; /* of its last use; 0 = |fd| is not open yet */
    int fd;
    size_t task_count;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* never held while blocking */
static struct map holds;                                 /* by the hash of the folder */
static struct map tasks;                                 /* their holds, by ticket */
static uint64_t turns;

/* NULL without memory. */
static struct hold *hold_of(const char *folder)
{
    return map_make(&holds, hash_text(HASH_BEGIN, folder), sizeof(struct hold));
}

/* Takes out the oldest hold without tasks, if there are too many of those. */
static struct hold *remove_surplus(void)
{
    const struct hold *oldest = NULL;
    uint64_t key = 0;
    size_t idle_count = 0;
    pthread_mutex_lock(&lock);
    for (size_t i = 0; i < holds.count; i++) {
        const struct hold *hold = holds.entries[i].value;
        if (hold->task_count > 0)
            continue;
        idle_count++;
        if (!oldest || hold->turn < oldest->turn) {
            oldest = hold;
            key = holds.entries[i].key;
        }
    }
    struct hold *surplus = idle_count > IDLE_HOLDS_MAX ? map_remove(&holds, key) : NULL;
    pthread_mutex_unlock(&lock);
    return surplus;
}

void program_holds_take(const char *folder)
{
    const int fd = cache_hold(folder, false);
    if (fd < 0)
        return;
    int spare_fd = fd;
    pthread_mutex_lock(&lock);
    struct hold *hold = hold_of(folder);
    if (hold) {
        spare_fd = hold->turn ? hold->fd : -1;
        hold->fd = fd;
        hold->turn = ++turns;
    }
    pthread_mutex_unlock(&lock);
    if (spare_fd >= 0)
        close(spare_fd);
    while ((hold = remove_surplus())) {
        if (hold->turn)
            close(hold->fd);
        mem_free(hold);
    }
}

static void take_again(struct path_errand *errand)
{
    program_holds_take(errand->path);
}

/* Other programs may have displaced the entry since the search for this one. */
void program_holds_begin_task(struct daemon *daemon, uint64_t ticket,
                              const struct program_found *found)
{
    char folder[PATH_MAX];
    const char *path = found->path, *libraries = found->libraries ? found->libraries : "";
    if (path && program_is_copy(path))
        str_format(folder, sizeof(folder), "%.*s",
                   (int)(program_last_name(path) - strlen("/bin/") - path), path);
    else
        str_format(folder, sizeof(folder), "%.*s", (int)program_entry_length(libraries), libraries);
    if (!*folder)
        return;
    pthread_mutex_lock(&lock);
    struct hold *hold = hold_of(folder);
    if (hold && map_put(&tasks, ticket, hold) == 0)
        hold->task_count++;
    const bool is_locked = hold && hold->turn;
    pthread_mutex_unlock(&lock);
    if (!is_locked)
        path_errand_submit(daemon, &(struct path_errand){.work = take_again}, folder);
}

void program_holds_end_task(uint64_t ticket)
{
    pthread_mutex_lock(&lock);
    struct hold *hold = map_remove(&tasks, ticket);
    if (hold)
        hold->task_count--;
    pthread_mutex_unlock(&lock);
}
