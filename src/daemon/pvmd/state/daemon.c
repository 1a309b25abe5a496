/* SPDX-License-Identifier: BSD-3-Clause */
/* Passes events to the core, one at a time, and has its effects performed. */
#include "pvmd/state/daemon.h"

#include "base/mem.h"
#include "base/names.h"
#include "base/program.h"
#include "base/software.h"
#include "base/str.h"
#include "os/clock.h"
#include "system/clock.h"

#include <stdlib.h>
#include <string.h>

#define FLUSH_EVERY_NS UINT64_C(5000000)

void daemon_withdraw(struct daemon *daemon)
{
    if (!daemon->names.watch.timer)
        return;
    dir_watch_stop(&daemon->names.watch);
    dir_abandon(daemon->dir);
}

bool daemon_owes_flush(const struct daemon *daemon)
{
    return clock_now_ns() - daemon->flushed_ns > FLUSH_EVERY_NS;
}

/* The worker of `pvm run` is also looked for beside this program, because the spawner cannot know
 * where each host has PVM.
 *
 * A local host has the PATH of whoever started the virtual machine, which means nothing. */
struct daemon_search daemon_search(const struct daemon *daemon, const char *file,
                                   const struct wire_caller *caller, bool is_for_node)
{
    static struct strbuf extended;
    const struct config_site *site = &daemon->config->site;
    const char *folders = is_for_node ? daemon->tasks.node_search : daemon->tasks.search;
    const char *self = daemon->own_path, *path = getenv("PATH");
    strbuf_fini(&extended);
    if (file && *caller->command && path &&
        (site->setup || (site->has_own_login && !caller->needs_setup))) {
        if (*file == '/')
            strbuf_addf(&extended, "%s:%.*s", path, (int)(strrchr(file, '/') - file), file);
        else
            strbuf_addf(&extended, "%s:%s", folders, path);
        return (struct daemon_search){caller->command, strbuf_text(&extended)};
    }
    if (!file || !is_one_of(file, NAMES("pvm-run", FS_PROGRAM)) || !strchr(self, '/'))
        return (struct daemon_search){file, folders};
    strbuf_addf(&extended, "%s:%.*s", folders, (int)(strrchr(self, '/') - self), self);
    return (struct daemon_search){file, strbuf_text(&extended)};
}

/* ---- events ---- */

struct posted {
    struct list link;
    struct event event;
    char text[]; /* of the event */
};

static void begin_stop(struct daemon *daemon, int status)
{
    struct effect effect = {.kind = EFFECT_STOP, .status = status};
    daemon->performers[EFFECT_STOP](daemon, &effect);
}

static void post_event(struct daemon *daemon, const struct event *event)
{
    CHECK(!event->bytes.buf && !event->frame.body.buf && event->address_count == 0 &&
          !event->capacities);
    const size_t text_bytes = event->text ? strlen(event->text) + 1 : 0;
    struct posted *posted = mem_alloc(sizeof(*posted) + text_bytes);
    if (!posted) {
        daemon_give_up(daemon, "no memory to remember an event");
        return;
    }
    posted->event = *event;
    if (event->text) {
        memcpy(posted->text, event->text, text_bytes);
        posted->event.text = posted->text;
    }
    list_push_back(&daemon->posted, &posted->link);
}

static void perform_effects(struct daemon *daemon)
{
    /* The socket goes before tasks get SIGTERM: a script may start a new daemon as soon as its task
     * has ended, and must not find this one. */
    if (node_is_halting(daemon->node))
        daemon_withdraw(daemon);
    for (size_t i = 0; i < daemon->effects.count; i++) {
        struct effect *effect = &daemon->effects.items[i];
        daemon->performers[effect->kind](daemon, effect);
    }
    effects_reset(&daemon->effects);
    daemon->steps++;
}

static void step_core(struct daemon *daemon, const struct event *happened)
{
    struct event event = *happened;
    event.now_ns = clock_now_ns();
    event.monotonic_ns = (uint64_t)clock_read_ns(CLOCK_MONOTONIC);
    event.wall_clock_us = clock_wall_us();
    if (event.now_ns >= daemon->lease_until_ns && !daemon->expiry_is_reported) {
        /* The daemon may have been stopped. The core must see the expiry before any other event. */
        daemon->expiry_is_reported = true;
        struct event deadline = {.kind = EVENT_DEADLINE};
        deadline.now_ns = event.now_ns;
        deadline.wall_clock_us = event.wall_clock_us;
        node_step(daemon->node, &deadline, &daemon->effects);
        perform_effects(daemon);
    }
    if (daemon->stopping || daemon->rejoin != REJOIN_NONE)
        return;
    node_step(daemon->node, &event, &daemon->effects);
    perform_effects(daemon);
}

void daemon_forget_posted(struct daemon *daemon)
{
    LIST_EACH_ENTRY(struct posted, posted, &daemon->posted, link) {
        list_remove(&posted->link);
        mem_free(posted);
    }
}

void daemon_event(struct daemon *daemon, const struct event *event)
{
    if (daemon->stopping)
        return; /* the core accepts no more events */
    if (daemon->rejoin != REJOIN_NONE) {
        if (event->kind == EVENT_STOP)
            begin_stop(daemon, 0);
        return;
    }
    if (daemon->stepping) {
        post_event(daemon, event);
        return;
    }
    daemon->stepping = true;
    step_core(daemon, event);
    while (!list_is_empty(&daemon->posted)) {
        struct posted *posted = LIST_ENTRY(list_first(&daemon->posted), struct posted, link);
        list_remove(&posted->link);
        if (!daemon->stopping && daemon->rejoin == REJOIN_NONE)
            step_core(daemon, &posted->event);
        mem_free(posted);
    }
    daemon->stepping = false;
}

void daemon_give_up(struct daemon *daemon, const char *why)
{
    log_line(daemon->log, LOG_LEVEL_ERROR, "cannot continue: %s", why);
    begin_stop(daemon, 1);
}
