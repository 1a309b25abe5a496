/* SPDX-License-Identifier: BSD-3-Clause */
/* Detects removed files with F_NOTIFY and a timer. */
#include "os/dirwatch.h"

#include "base/check.h"
#include "os/clock.h"
#include "os/fds.h"
#include "os/revalidate.h"
#include "system/filesystem.h"

#include <fcntl.h>
#include <signal.h>

#define SETTLE_NS UINT64_C(50000000) /* `rm -r` fails if names come back before it is done */
#define POLL_NS UINT64_C(5000000000)
#define POLL_WITH_REPORTS_NS UINT64_C(60000000000)

static void end_subscription(struct dir_watch *watch)
{
    for (size_t i = 0; i < ARRAY_LEN(watch->fds); i++)
        fd_close(&watch->fds[i]);
}

/* Asks for one report from each directory. False: the system will not report. */
static bool subscribe_to_removals(struct dir_watch *watch)
{
    end_subscription(watch);
#ifdef F_NOTIFY
    const char *const paths[] = {watch->dir->path, watch->dir->vm_path};
    for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
        watch->fds[i] = open(paths[i], O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        if (watch->fds[i] < 0 || fcntl(watch->fds[i], F_NOTIFY, DN_DELETE) < 0)
            return false;
    }
    return true;
#else
    return false;
#endif
}

/* Subscribes first, so that no removal falls between the check and the subscription. */
static void restore_and_rearm(struct dir_watch *watch)
{
    const bool has_reports = subscribe_to_removals(watch);
    const int result = watch->restore(watch->context);
    uint64_t wait_ns = has_reports && result == 0 ? POLL_WITH_REPORTS_NS : POLL_NS;
    if (result > 0)
        wait_ns = SETTLE_NS; /* to subscribe to the new directories */
    loop_timer_set(watch->timer, clock_now_ns() + wait_ns);
}

/* The errand that asks the file server. It is static, because its thread may outlive the watch. */
static struct {
    struct errand errand;
    struct dir_watch *watch;
} prober;

static void probe_server(struct errand *errand)
{
    revalidate_path(errand->path);
}

static void finish_probe(struct errand *errand)
{
    struct dir_watch *watch = prober.watch;
    watch->is_probing = false;
    if (watch->timer)
        restore_and_rearm(watch);
}

static void check_is_due(void *context)
{
    struct dir_watch *watch = context;
    if (!watch->errands) {
        restore_and_rearm(watch);
    } else if (!watch->is_probing) {
        watch->is_probing = true;
        errand_submit(watch->errands, &prober.errand);
    }
}

static void got_report(void *context, int number)
{
    struct dir_watch *watch = context;
    if (watch->timer)
        loop_timer_set(watch->timer, clock_now_ns() + SETTLE_NS);
}

int dir_watch_start(struct dir_watch *watch, struct loop *loop, struct errands *errands,
                    const struct host_dir *dir, int (*restore)(void *context), void *context)
{
    *watch = (struct dir_watch){
        .dir = dir, .restore = restore, .context = context, .fds = {-1, -1}};
    watch->errands = filesystem_kind(dir->path) == FILESYSTEM_REMOTE ? errands : NULL;
    prober.watch = watch;
    prober.errand = (struct errand){
        .work = probe_server, .done = finish_probe, .path = dir->path};
    watch->timer = loop_timer_open(loop, check_is_due, watch);
    if (!watch->timer || loop_signal(loop, SIGIO, got_report, watch) < 0)
        return -1;
    restore_and_rearm(watch);
    return 0;
}

void dir_watch_stop(struct dir_watch *watch)
{
    if (!watch->timer)
        return;
    end_subscription(watch);
    loop_timer_close(watch->timer);
    watch->timer = NULL;
}
