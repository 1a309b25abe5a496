/* SPDX-License-Identifier: BSD-3-Clause */
/* Runs the commands that find or copy the daemon of a new host.
 *
 * First `pvmd -bundle list` says which bundles this master can send; all new hosts wait for that
 * list. Then each host runs the find script, which starts a daemon there or asks for a bundle. A
 * host that asks joins the queue of copies, and the store script starts the daemon that it has
 * received. The scripts' lines go to deploy/dialog.h; the answer of the new daemon goes to hosts.c.
 * Each step is reported as progress, or the core would give up a host on a slow line. */
#include "pvmd/hosts/deploy.h"

#include "base/each.h"
#include "base/mem.h"
#include "deploy/dialog.h"
#include "deploy/scripts.h"
#include "os/clock.h"
#include "pvmd/carry/login.h"
#include "pvmd/hosts/bundle_cache.h"
#include "pvmd/state/path_errand.h"
#include "settings/settings.h"
#include "system/rand.h"
#include "wire/start_warning.h"

#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#define LIST_TICKET UINT64_MAX
#define NO_MEMORY "no memory to start a daemon"
#define QUEUE_PERIOD_NS (STARTER_LIMIT_NS / 4)
#define CONTROL_LIFE_NS (10 * NS_PER_S) /* after the last start, for the first carriers */

/* More copies would starve each other on a slow line, and hosts that share a home need only the
 * first. */
enum { COPIES_AT_ONCE_MAX = 4 };
/* ssh adds 17 characters to the path of a socket, which has at most 103 on some systems. */
enum { CONTROL_PATH_BYTES_MAX = 86 };

struct deploy {
    uint64_t ticket;
    uint64_t unique; /* names its temporary files */
    struct arena strings;
    struct starter_target target;
    struct dialog dialog;
    bool is_sending; /* false with a |dialog.bundle|: the host waits in the queue */
};

struct deploys {
    struct map by_ticket;
    struct bundles bundles; /* listed anew when no start is under way, to notice an upgrade */
    bool is_listing;        /* all of |by_ticket| wait for the list */
    bool has_gzip;
    size_t sending_count;
    uint64_t queue_due_ns; /* when the time limits of waiting hosts are renewed next */
    struct loop_timer *queue_timer;
    struct word_list control_paths; /* of shared connections that may still take logins */
    struct loop_timer *control_timer;
    struct loop_timer *renewal; /* set only if this daemon is a bundle */
};

/* ---- commands ---- */

/* Queues |words| followed by |more|, which it frees. Both end with NULL; |more| may be NULL. */
static int queue_command(struct daemon *daemon, uint64_t ticket, const char *host,
                         const char *const *words, char **more)
{
    struct word_list list = {0};
    int result = 0;
    for (; *words; words++)
        result |= word_list_add(&list, *words);
    for (char **at = more; at && *at; at++)
        result |= word_list_add(&list, *at);
    word_list_free(more);
    if (result == 0)
        return starters_add(daemon->starters, ticket, host, list.words);
    word_list_free(list.words);
    return -1;
}

/* The ssh that runs |script| with |arguments|, and then those of the daemon. */
static char **script_argv(struct starter_target target, const char *script,
                          const struct strbuf *arguments)
{
    struct strbuf whole = {0};
    deploy_script(&whole, script);
    struct strbuf command = {.failed = arguments->failed || whole.failed};
    strbuf_addf(&command, "sh -c ");
    shell_quote(&command, strbuf_text(&whole));
    strbuf_addf(&command, " pvmd %s", strbuf_text(arguments));
    target.daemon = command.text;
    char **ssh = command.failed ? NULL : starter_ssh_argv(&target, settings_text(SETTING_PVM_RSH));
    strbuf_fini(&command);
    strbuf_fini(&whole);
    return ssh;
}

/* Runs |script| on the host. The words of |wrapper| precede those of ssh. Frees |arguments|. */
static int run_script(struct daemon *daemon, const struct deploy *deploy,
                      const char *const *wrapper, const char *script, struct strbuf *arguments)
{
    char **ssh = script_argv(deploy->target, script, arguments);
    strbuf_fini(arguments);
    return ssh ? queue_command(daemon, deploy->ticket, deploy->dialog.host, wrapper, ssh) : -1;
}

static int start_search(struct daemon *daemon, const struct deploy *deploy)
{
    const struct bundles *bundles = deploy->dialog.bundles;
    struct strbuf arguments = {0};
    /* If this daemon is a bundle, the script finds that path in the caches, whose owner it
     * checks. */
    shell_quote(&arguments, bundle_cache_is_entered() ? "" : daemon->own_path);
    strbuf_addf(&arguments, " '");
    ARRAY_EACH(at, bundles->items, bundles->count)
        strbuf_addf(&arguments, "%s/%s/%zu ", at->processor, at->hash, bundle_bytes(at));
    strbuf_addf(&arguments, "'");
    /* A later login searches in the same way, and so also finds a daemon that was copied. */
    struct starter_target again = deploy->target;
    again.arguments = LOGIN_ARGUMENTS;
    again.opens_control = false;
    const bool carries = logins_expect(daemon, deploy->ticket, deploy->dialog.host,
                                       script_argv(again, DEPLOY_FIND, &arguments));
    if (run_script(daemon, deploy, (const char *[]){NULL}, DEPLOY_FIND, &arguments) < 0)
        return -1;
    if (carries)
        starters_keep_input(
            daemon->starters, deploy->ticket,
            starter_ssh_probe_argv(&deploy->target, settings_text(SETTING_PVM_RSH)));
    return 0;
}

static const char *step_of(const struct dialog *dialog)
{
    if (dialog->wants_libc)
        return "libc";
    return dialog_has_libc(dialog) ? "first" : "only";
}

static int start_copy(struct daemon *daemon, struct deploy *deploy)
{
    deploy->target.opens_control = true;
    const struct bundle *bundle = deploy->dialog.bundle;
    char pipeline[128];
    struct strbuf arguments = {0};
    const bool compresses = deploy->dialog.has_gzip && daemon->deploys->has_gzip;
    str_format(pipeline, sizeof(pipeline), "\"$0\" -bundle %s | %s\"$@\"",
               deploy->dialog.wants_libc ? "libc" : bundle->processor,
               compresses ? "gzip -1 | " : "");
    strbuf_addf(&arguments, "%s %zu %" PRIx64 " %s '", bundle->hash, bundle_bytes(bundle),
                deploy->unique, compresses ? "gzip" : "plain");
    for (struct bundle_part part = {0}; bundle->need_count && bundle_next_part(bundle, &part);)
        strbuf_addf(&arguments, "%s:%zu:%zu ", part.path, part.offset / BUNDLE_BLOCK_BYTES,
                    part.bytes / BUNDLE_BLOCK_BYTES);
    strbuf_addf(&arguments, "' %zu %s", deploy->dialog.refusal_count, step_of(&deploy->dialog));
    const char *const wrapper[] = {"/bin/sh", "-c", pipeline, daemon->own_path, NULL};
    return run_script(daemon, deploy, wrapper, DEPLOY_STORE, &arguments);
}

static void report_progress(struct daemon *daemon, uint64_t ticket)
{
    daemon_event(daemon, &(struct event){.kind = EVENT_HOST_PROGRESS, .ticket = ticket});
}

/* Begins the copies that have room. The wait does not count against a host's time limit. */
static void serve_queue(void *context)
{
    struct daemon *daemon = context;
    struct deploys *deploys = daemon->deploys;
    const bool renews = clock_now_ns() >= deploys->queue_due_ns;
    if (renews)
        deploys->queue_due_ns = clock_now_ns() + QUEUE_PERIOD_NS;
    MAP_EACH(struct deploy, deploy, &deploys->by_ticket) {
        if (!deploy->dialog.bundle || deploy->is_sending)
            continue;
        if (deploys->sending_count < COPIES_AT_ONCE_MAX && start_copy(daemon, deploy) == 0) {
            deploy->is_sending = true;
            deploys->sending_count++;
        } else {
            loop_timer_set(deploys->queue_timer, deploys->queue_due_ns);
        }
        if (renews || deploy->is_sending)
            report_progress(daemon, deploy->ticket);
    }
}

static void list_bundles(struct daemon *daemon)
{
    static const char script[] =
        "command -v gzip >/dev/null && echo gzip; exec \"$0\" -bundle list";
    const char *const words[] = {"/bin/sh", "-c", script, daemon->own_path, NULL};
    daemon->deploys->has_gzip = false;
    daemon->deploys->bundles.count = 0;
    *daemon->deploys->bundles.problem = '\0';
    daemon->deploys->is_listing =
        queue_command(daemon, LIST_TICKET, daemon->name, words, NULL) == 0;
}

/* ---- shared connections ---- */

/* Returns NULL if ssh could not use the path: it expands % and $ in it. */
static const char *make_control_path(struct daemon *daemon, struct deploy *deploy)
{
    const char *path = arena_format(&deploy->strings, "%s/ssh-%08" PRIx32, daemon->dir->path,
                                    (uint32_t)deploy->unique);
    if (!path || strlen(path) > CONTROL_PATH_BYTES_MAX || strpbrk(path, "%$\"'\\"))
        return NULL;
    return word_list_add(&daemon->deploys->control_paths, path) == 0 ? path : NULL;
}

/* A later login replaces a carrier that has stalled, so it must not use the same connection. Each
 * ssh ends by itself after its last session. */
static void close_control_paths(void *context)
{
    struct deploys *deploys = context;
    if (deploys->by_ticket.count > 0)
        return;
    for (int i = 0; i < deploys->control_paths.count; i++)
        unlink(deploys->control_paths.words[i]);
    word_list_fini(&deploys->control_paths);
}

/* ---- one host ---- */

static bool keep_strings(struct deploy *deploy)
{
    const char **fields[] = {&deploy->dialog.host, &deploy->target.address, &deploy->target.login,
                             &deploy->target.port, &deploy->target.via, &deploy->target.options,
                             &deploy->target.arguments};
    for (size_t i = 0; i < ARRAY_LEN(fields); i++) {
        const char *text = *fields[i];
        if (text && !(*fields[i] = arena_strdup(&deploy->strings, text)))
            return false;
    }
    return true;
}

int deploy_begin(struct daemon *daemon, uint64_t ticket, const char *host,
                 const struct starter_target *target, bool may_share)
{
    struct deploys *deploys = daemon->deploys;
    if (deploys->by_ticket.count == 0 && !deploys->is_listing)
        list_bundles(daemon);
    struct deploy *deploy = map_make(&deploys->by_ticket, ticket, sizeof(*deploy));
    if (!deploy)
        return -1;
    *deploy = (struct deploy){.ticket = ticket,
                              .unique = rand_u64(),
                              .target = *target,
                              .dialog = {.host = host, .bundles = &deploys->bundles}};
    deploy->target.control_path = may_share ? make_control_path(daemon, deploy) : NULL;
    if (keep_strings(deploy) && (deploys->is_listing || start_search(daemon, deploy) == 0))
        return 0;
    deploy_forget(daemon, ticket);
    return -1;
}

void deploy_forget(struct daemon *daemon, uint64_t ticket)
{
    struct deploy *deploy = map_remove(&daemon->deploys->by_ticket, ticket);
    if (!deploy)
        return;
    if (deploy->is_sending) {
        daemon->deploys->sending_count--;
        loop_timer_set(daemon->deploys->queue_timer, 0);
    }
    if (daemon->deploys->control_paths.count > 0)
        loop_timer_set(daemon->deploys->control_timer, clock_now_ns() + CONTROL_LIFE_NS);
    arena_fini(&deploy->strings);
    mem_free(deploy);
}

static void tell_of_libc(struct daemon *daemon, const struct deploy *deploy)
{
    char text[LOG_LINE_BYTES_MAX];
    str_format(text, sizeof(text),
               START_NOTE "its C library does not suit PVM, so yours was sent too (%.1f MB)",
               (double)deploy->dialog.received_bytes / 1e6);
    daemon_event(daemon, &(struct event){
                             .kind = EVENT_HOST_PROGRESS, .ticket = deploy->ticket, .text = text});
}

bool deploy_progress(void *context, uint64_t ticket, const char *line)
{
    struct daemon *daemon = context;
    if (ticket == LIST_TICKET && str_equal(line, "gzip")) {
        daemon->deploys->has_gzip = true;
        return true;
    }
    if (ticket == LIST_TICKET)
        return bundles_add(&daemon->deploys->bundles, line) == 0;
    struct deploy *deploy = map_get(&daemon->deploys->by_ticket, ticket);
    const enum dialog_line kind = deploy ? dialog_line(&deploy->dialog, line) : DIALOG_OTHER;
    if (kind == DIALOG_OTHER)
        return false;
    const struct dialog *dialog = &deploy->dialog;
    if (kind == DIALOG_STORED)
        log_line(daemon->log, LOG_LEVEL_INFO, "host \"%s\": copied pvmd-%s (%zu bytes) to %s",
                 dialog->host, dialog->bundle->processor, bundle_bytes(dialog->bundle),
                 dialog->folder);
    if (kind == DIALOG_STORED && dialog->wants_libc)
        tell_of_libc(daemon, deploy);
    report_progress(daemon, ticket);
    return true;
}

/* A failure is only logged, because an event for it could change |waiting| during this walk. The
 * core's time limit then ends that start. */
static void list_ended(struct daemon *daemon)
{
    daemon->deploys->is_listing = false;
    MAP_EACH(const struct deploy, deploy, &daemon->deploys->by_ticket) {
        if (start_search(daemon, deploy) < 0)
            log_line(daemon->log, LOG_LEVEL_ERROR, NO_MEMORY);
    }
}

bool deploy_is_under_way(const struct daemon *daemon, uint64_t ticket)
{
    const struct deploy *deploy = map_get(&daemon->deploys->by_ticket, ticket);
    return deploy &&
           (deploy->dialog.state == DIALOG_ASKED || deploy->dialog.state == DIALOG_COPYING);
}

const char *deploy_ended(struct daemon *daemon, uint64_t ticket, const char *how,
                         struct strbuf *words)
{
    struct deploy *deploy = map_get(&daemon->deploys->by_ticket, ticket);
    if (ticket == LIST_TICKET) {
        list_ended(daemon);
        return NULL;
    }
    if (!deploy)
        return how;
    if (dialog_ended(&deploy->dialog, how, words)) {
        if (deploy->is_sending)
            daemon->deploys->sending_count--;
        deploy->is_sending = false;
        loop_timer_set(daemon->deploys->queue_timer, 0);
        return NULL;
    }
    deploy_forget(daemon, ticket);
    return words->length ? words->text : NO_MEMORY;
}

/* ---- the daemon ---- */

static void renew_mark(struct path_errand *errand)
{
    bundle_cache_renew();
}

void deploys_renew_bundle(struct daemon *daemon)
{
    loop_timer_set(daemon->deploys->renewal, clock_now_ns() + S_PER_DAY * NS_PER_S);
}

static void renew_own_bundle(void *context)
{
    struct daemon *daemon = context;
    path_errand_submit(daemon, &(struct path_errand){.work = renew_mark}, daemon->own_path);
    deploys_renew_bundle(daemon);
}

int deploys_start(struct daemon *daemon)
{
    struct deploys *deploys = daemon->deploys = mem_calloc(1, sizeof(*deploys));
    if (!deploys)
        return -1;
    deploys->queue_timer = loop_timer_open(daemon->loop, serve_queue, daemon);
    deploys->control_timer = loop_timer_open(daemon->loop, close_control_paths, deploys);
    deploys->renewal = loop_timer_open(daemon->loop, renew_own_bundle, daemon);
    if (!deploys->queue_timer || !deploys->control_timer || !deploys->renewal)
        return -1;
    if (bundle_cache_is_entered())
        deploys_renew_bundle(daemon);
    return 0;
}

void deploys_destroy(struct daemon *daemon)
{
    struct deploys *deploys = daemon->deploys;
    if (!deploys)
        return;
    while (deploys->by_ticket.count > 0)
        deploy_forget(daemon, deploys->by_ticket.entries[0].key);
    close_control_paths(deploys);
    map_fini(&deploys->by_ticket);
    loop_timer_close(deploys->control_timer);
    loop_timer_close(deploys->queue_timer);
    loop_timer_close(deploys->renewal);
    mem_free(deploys);
    daemon->deploys = NULL;
}
