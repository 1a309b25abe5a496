/* SPDX-License-Identifier: BSD-3-Clause */
/* A folder's users are known by their first environment. */
#include "run/copies/part.h"

#include "base/each.h"
#include "base/hash.h"
#include "base/owner.h"
#include "libpvm/private.h"
#include "os/node_notice.h"
#include "os/revalidate.h"
#include "os/signals.h"
#include "run/protocol/machine.h"
#include "run/util/folder.h"
#include "settings/settings.h"
#include "system/folder_mark.h"
#include "system/proctable.h"

#include <pvm3.h>
#include <signal.h>
#include <stdlib.h>

enum { ROUND_US = 5 * US_PER_S, ROUNDS_MAX = 6, PAUSE_MS_MAX = 100 };

struct users {
    struct process last;
    bool is_busy;
};

/* Slurm's warnings go to all processes of a job, whose last files must still come back. */
void part_prepare(void)
{
    static const char *const inherited[] = {OWNER_VARIABLE, "PVM_EXPORT", "PVMTASK", "PVMCTX"};
    static const int ignored[] = {SIGPIPE, SIGXFSZ, SIGUSR1, SIGUSR2};
    ARRAY_EACH(name, inherited, ARRAY_LEN(inherited))
        unsetenv(*name);
    ARRAY_EACH(number, ignored, ARRAY_LEN(ignored))
        signal_ignore(*number);
    if (node_ordered_warning() != SIGCHLD)
        signal_ignore(node_ordered_warning());
    signals_watch((int[]){SIGTERM, 0});
    if (getenv("SLURM_JOB_ID"))
        signal_ignore(SIGTERM);
}

int part_enrol(void)
{
    part_prepare();
    pvmsettaskname(WORKER_PROGRAM);
    const int tid = pvm_mytid();
    if (tid > 0)
        machine_decline();
    return tid;
}

bool part_wait(int fd, int timeout_ms)
{
    int *fds;
    struct pollfd polls[] = {
        {fd, POLLIN, 0}, {pvm_getfds(&fds) > 0 ? *fds : -1, POLLIN, 0}, {signals_fd(), POLLIN, 0}};
    poll(polls, ARRAY_LEN(polls), timeout_ms);
    signals_drain();
    return polls[0].revents != 0;
}

static bool has_mark(const char *path, const char *wanted)
{
    char mark[FOLDER_MARK_BYTES];
    revalidate_path(path);
    folder_mark(path, mark);
    return *mark && !folder_marks_differ(mark, wanted);
}

bool part_find_source(const struct folder_address *address, char path[PATH_BYTES])
{
    str_copy(path, PATH_BYTES, address->source);
    return has_mark(path, address->mark) ||
           (folder_find(&address->names, path) && has_mark(path, address->mark));
}

uint64_t part_software_key(const struct folder_address *address)
{
    const bool is_on_node = settings_text(SETTING_PVMAGENT); /* each task has its own socket */
    const char *daemon = is_on_node ? "node" : settings_text(SETTING_PVMSOCK);
    return hash_text(folder_address_key(address), daemon ? daemon : "");
}

static void note_user(void *context, pid_t pid)
{
    struct users *users = context;
    proctable_read(pid, &users->last);
    users->is_busy |= users->last.state == 'R' || users->last.state == 'D';
}

static struct users find_users(const char *folder)
{
    struct users users = {0};
    char variable[PATH_BYTES];
    path_format(variable, FOLDER_COPY "=%s", folder);
    proctable_find((const char *const[]){variable, variable}, note_user, &users);
    return users;
}

bool part_has_users(const char *folder)
{
    return find_users(folder).last.pid != 0;
}

const char *part_await_users(const char *folder)
{
    static struct users users;
    uint64_t round_end_us = now_us() + ROUND_US;
    unsigned round = 1;
    for (int pause_ms = 1;; pause_ms = MIN_OF(2 * pause_ms, PAUSE_MS_MAX)) {
        users = find_users(folder);
        if (!users.last.pid)
            return NULL;
        if (now_us() >= round_end_us && (!users.is_busy || round++ == ROUNDS_MAX))
            return *users.last.name ? users.last.name : "a process";
        if (now_us() >= round_end_us)
            round_end_us += ROUND_US;
        poll(NULL, 0, pause_ms);
    }
}
