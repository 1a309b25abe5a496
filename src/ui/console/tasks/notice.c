/* SPDX-License-Identifier: BSD-3-Clause */
/* Handles the console's messages: notices about hosts and tasks, and the output of jobs. */
#include "console/common/console.h"

#include "base/mem.h"
#include "console/tasks/ends.h"
#include "publish/host_table.h"
#include "wire/tid.h"
#include "console/tasks/events.h"

#include <stdio.h>

static bool same_host(int tid, int host_tid)
{
    return tid_host_number(tid) == tid_host_number(host_tid);
}

void console_announce(struct console *console, const char *text, size_t length)
{
    if (console->line_hide && !console->line_hidden) {
        console->line_hide(console->editor);
        console->line_hidden = true;
    }
    fwrite(text, 1, length, stdout);
}

void console_announced(struct console *console)
{
    fflush(stdout); /* show it now, not with the next prompt */
    if (!console->line_hidden)
        return;
    console->line_show(console->editor);
    console->line_hidden = false;
}

/* ---- hosts ---- */

/* The name of the host of |tid|, or NULL if the console does not know that host. */
static const char *host_find(const struct console *console, int tid)
{
    return map_get(&console->hosts, tid_host_number(tid));
}

/* If memory runs out the host stays unknown, and may be announced twice. */
static void host_learn(struct console *console, const struct pvmhostinfo *info)
{
    char *name = mem_strdup(info->hi_name);
    if (!name || map_put(&console->hosts, tid_host_number(info->hi_tid), name) < 0) {
        mem_free(name);
        return;
    }
    int tid = info->hi_tid;
    pvm_notify(PvmHostDelete, CONSOLE_TAG_HOST_GONE, 1, &tid);
}

void notice_hosts_known(struct console *console)
{
    HOST_TABLE_EACH(host)
        if (!host_find(console, host->hi_tid))
            host_learn(console, host);
}

void notice_host_deleted(struct console *console, const char *name)
{
    for (size_t i = 0; i < console->hosts.count; i++) {
        if (str_equal(console->hosts.entries[i].value, name)) {
            mem_free(map_remove(&console->hosts, console->hosts.entries[i].key));
            return;
        }
    }
}

void notice_watch_host(struct console *console, int tid)
{
    int host = tid & (int)TID_HOST;
    if (!host_find(console, tid) && !console->is_interactive) /* else hosts_added() learns it */
        notice_hosts_known(console);
    if (!host_find(console, tid))
        pvm_notify(PvmHostDelete, CONSOLE_TAG_HOST_GONE, 1, &host);
}

const char *notice_host_name(const struct console *console, int tid)
{
    const char *name = host_find(console, tid);
    return name ? name : "";
}

void notice_init(struct console *console)
{
    notice_hosts_known(console);
    pvm_notify(PvmHostAdd, CONSOLE_TAG_HOST_ADDED, -1, NULL);
}

void notice_fini(struct console *console)
{
    map_free_values(&console->hosts);
}

/* Announces new hosts (CON-4). It finds them in the host table and ignores the message's list. */
static void hosts_added(struct console *console)
{
    int news = 0;
    struct strbuf rows = {0};
    HOST_TABLE_EACH(host) {
        if (host_find(console, host->hi_tid))
            continue;
        news++;
        strbuf_addf(&rows, "%24s %8x %8s%8d\n", host->hi_name, (unsigned)host->hi_tid,
                    host->hi_arch, host->hi_speed);
        host_learn(console, host);
    }
    if (news > 0) {
        console_announce(console, "", 0); /* takes the typed line off the screen */
        printf("\nConsole: %d new host%s added\n%24s %8s %8s%8s\n%s", news, news == 1 ? "" : "s",
               "HOST", "DTID", "ARCH", "SPEED", strbuf_text(&rows));
    }
    strbuf_fini(&rows);
}

/* Announces the loss on a terminal only. Scripts see no line, as with the original. */
static void host_gone(struct console *console)
{
    int tid;
    if (pvm_upkint(&tid, 1, 1) < 0)
        return;
    const char *name = host_find(console, tid);
    if (name && console->terminal) {
        console_announce(console, "", 0);
        printf("\nConsole: host \"%s\" is gone\n", name);
    }
    job_set_forget(&console->jobs, same_host, tid);
    mem_free(map_remove(&console->hosts, tid_host_number(tid)));
}

/* ---- tasks ---- */

static void task_gone(struct console *console)
{
    int tid;
    if (pvm_upkint(&tid, 1, 1) < 0)
        return;
    for (int i = 0; i < console->awaited_count; i++)
        if (console->awaited[i] == tid)
            console->awaited[i] = 0;
}

/* ---- output ---- */

/* Unpacks the exit status, if any. Returns 0, or -1 if out of memory. */
static int output_apply(struct console *console, struct job *job, int tid, int op,
                        const char *bytes)
{
    if (op == JOB_OUTPUT_EOF)
        return job_task_ended(&console->jobs, job, tid, ends_unpack());
    if (op < 0)
        notice_watch_host(console, tid);
    return job_output(&console->jobs, job, tid, op, bytes);
}

/* The message holds a tid, then a byte count and the bytes, or a TO_* code of pvmproto.h. */
static void output_take(struct console *console, int number)
{
    int tid;
    int op;
    int message_bytes = 0;
    char *bytes = NULL;
    if (pvm_upkint(&tid, 1, 1) < 0 || pvm_upkint(&op, 1, 1) < 0)
        return;
    if (op > 0) {
        pvm_bufinfo(pvm_getrbuf(), &message_bytes, NULL, NULL);
        bytes = op <= message_bytes ? mem_alloc((size_t)op) : NULL;
        if (!bytes || pvm_upkbyte(bytes, op, 1) < 0) {
            mem_free(bytes);
            return;
        }
    }
    struct job *job = job_find(&console->jobs, number);
    if (!job && op > 0) /* late output of a finished job: show it anyway */
        job = job_create(&console->jobs, number, console->jobs.screen);
    if (job && job->events)
        events_output(job->events, tid, op, bytes);
    if (job && output_apply(console, job, tid, op, bytes))
        console_announce(console, "Console: no memory, output is missing\n", 38);
    mem_free(bytes);
}

static void events_take(struct console *console, int number, int source)
{
    struct job *job = job_find(&console->jobs, number);
    int length;
    if (!job || !job->events || pvm_bufinfo(pvm_getrbuf(), &length, NULL, NULL) < 0)
        return;
    char *body = mem_alloc((size_t)length + 1);
    if (body && pvm_upkbyte(body, length, 1) == 0)
        events_message(job->events, source, body, (size_t)length);
    mem_free(body);
    job_settle(&console->jobs, job);
}

void notice_handle(struct console *console, int tag, int source)
{
    if (tag > CONSOLE_TAG_EVENTS)
        events_take(console, tag - CONSOLE_TAG_EVENTS, source);
    if (source > 0 || tag > CONSOLE_TAG_EVENTS)
        return; /* only daemons may send the other tags */
    if (tag == CONSOLE_TAG_HOST_ADDED)
        hosts_added(console);
    else if (tag == CONSOLE_TAG_HOST_GONE)
        host_gone(console);
    else if (tag == CONSOLE_TAG_TASK_GONE)
        task_gone(console);
    else if (tag > CONSOLE_TAG_JOB && tag <= TO_STATUS_LAST)
        output_take(console, tag - CONSOLE_TAG_JOB);
}
