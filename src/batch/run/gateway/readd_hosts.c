/* SPDX-License-Identifier: BSD-3-Clause */
/* Adds missing hosts again, and watches for a suspension of this one. */
#include "run/gateway/readd_hosts.h"

#include "base/each.h"
#include "base/mem.h"
#include "publish/host_table.h"
#include "run/gateway/recruit.h"
#include "run/util/system.h"

#include <pvm3.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

/* A host that never came may be misspelt, so it gets longer pauses. */
enum {
    LOST_PAUSE_US = US_PER_S,
    LOST_PAUSE_US_MAX = 20 * US_PER_S,
    UNSEEN_PAUSE_US = 10 * US_PER_S,
    UNSEEN_PAUSE_US_MAX = 600 * US_PER_S,
    LOOK_US = US_PER_S,
    LAST_CALL_US = 10 * US_PER_S,
    LAST_CALL_POLL_MS = 20
};

struct missing_host {
    const struct listed_host *listed;
    int tid; /* 0 = missing */
    bool was_there, was_tried, has_come;
    uint64_t pause_us, due_us;
};

#define MISSING_EACH(host, readd) ARRAY_EACH(host, (readd)->hosts, (readd)->count)

static void begin_to_wait(struct missing_host *host)
{
    host->pause_us = host->was_there ? LOST_PAUSE_US : UNSEEN_PAUSE_US;
    host->due_us = now_us() + host->pause_us;
}

/* The controller of a detached run does not know which hosts went before its time, and why. */
static bool may_be_deleted(const struct options *options)
{
    struct strbuf tids = {0};
    const bool is_any = options->locator && machine_ask("absent", true, "deleted", &tids) &&
                        strchr(tids.text, 't');
    strbuf_fini(&tids);
    return is_any;
}

void readd_init(struct readd_hosts *readd, struct machine *machine, bool were_there)
{
    const struct host_list *host_list = &machine->options->host_list;
    const bool waits = !may_be_deleted(machine->options);
    *readd = (struct readd_hosts){.machine = machine, .count = host_list->count, .look_us = NEVER};
    readd->hosts = allocate(host_list->count + 1, sizeof(*readd->hosts));
    for (size_t i = 0; i < host_list->count; i++) {
        readd->hosts[i] = (struct missing_host){
            .listed = &host_list->hosts[i], .was_there = were_there, .due_us = NEVER};
        if (host_list_can_return(&host_list->hosts[i]) && !options_pin_jobs(machine->options)) {
            if (waits)
                begin_to_wait(&readd->hosts[i]);
            readd->look_us = now_us() + LOOK_US;
        }
    }
}

void readd_fini(struct readd_hosts *readd)
{
    if (readd->adder && kill(readd->adder, SIGKILL) == 0)
        waitpid(readd->adder, NULL, 0);
    mem_free(readd->hosts);
}

void readd_came(struct readd_hosts *readd, const char *name, int tid)
{
    if (!options_pin_jobs(readd->machine->options)) /* those runs do not wait for a host */
        named_hosts_avoid_namesake(&readd->machine->hosts, name);
    MISSING_EACH(host, readd) {
        if (readd->look_us == NEVER || !host_list_can_return(host->listed) ||
            !str_equal(host->listed->name.text, name))
            continue;
        if (host->was_tried)
            channel_say(readd->machine->channel, RECORD_NOTE, "%s is %s", name,
                        host->was_there ? "back" : "there now");
        if (host->was_tried && !host->was_there)
            words_add(&readd->machine->hosts.added, name);
        *host = (struct missing_host){.listed = host->listed,
                                      .tid = tid,
                                      .was_there = true,
                                      .has_come = true,
                                      .due_us = NEVER};
    }
}

/* If the daemon cannot tell, the host counts as deleted, and is not added again. */
static bool was_deleted(int tid)
{
    char word[16];
    str_format(word, sizeof(word), "t%x", (unsigned)tid);
    return machine_lists("absent", "deleted", word, true);
}

void readd_went(struct readd_hosts *readd, int tid)
{
    MISSING_EACH(host, readd) {
        if (host->tid != tid)
            continue;
        host->tid = 0;
        if (was_deleted(tid))
            record_put(&readd->machine->channel->out, RECORD_DELETED,
                       (uint64_t)(host - readd->hosts), NULL, 0);
        else
            begin_to_wait(host);
    }
}

void readd_refused(struct readd_hosts *readd, const char *spec)
{
    MISSING_EACH(host, readd) {
        if (host->due_us == NEVER || !str_equal(host->listed->spec.text, spec))
            continue;
        host->due_us = NEVER;
        if (host->was_there) /* of the other hosts, the user has heard at the start */
            channel_say(readd->machine->channel, RECORD_NOTE,
                        "%s refuses the login, and the run does not try again; when ssh works, "
                        "type `pvm add %s`",
                        host->listed->name.text, spec);
    }
}

static void add_due_hosts(struct readd_hosts *readd, uint64_t now)
{
    struct strbuf specs = {0};
    MISSING_EACH(host, readd) {
        if (host->due_us > now)
            continue;
        words_add(&specs, host->listed->spec.text);
        host->was_tried = true;
        host->pause_us = MIN_OF(host->pause_us + host->pause_us / 2,
                                host->was_there ? LOST_PAUSE_US_MAX : UNSEEN_PAUSE_US_MAX);
        host->due_us = now + host->pause_us;
    }
    if (specs.length > 0)
        readd->adder = recruit_hosts(&specs, readd->machine->channel->fd);
    readd->adder = MAX_OF(readd->adder, 0);
    strbuf_fini(&specs);
}

static void await_adder(struct readd_hosts *readd, uint64_t until_us)
{
    while (readd->adder && now_us() < until_us) {
        if (waitpid(readd->adder, NULL, WNOHANG) != 0)
            readd->adder = 0;
        else
            poll(NULL, 0, LAST_CALL_POLL_MS);
    }
}

/* The table is asked, since the notices of new hosts are not read any more. */
static bool is_missed(const struct missing_host *host)
{
    return !host->has_come && host->due_us != NEVER &&
           host_table_tid(host->listed->name.text) == PvmNoHost;
}

void readd_call_last(struct readd_hosts *readd)
{
    const uint64_t until_us = now_us() + LAST_CALL_US;
    await_adder(readd, until_us);
    MISSING_EACH(host, readd)
        host->due_us = is_missed(host) ? 0 : NEVER;
    if (!readd->adder)
        add_due_hosts(readd, now_us());
    await_adder(readd, until_us);
    MISSING_EACH(host, readd)
        if (is_missed(host))
            channel_say(readd->machine->channel, RECORD_NOTE,
                        "%s does not answer; a pvmd of this run may wait there for a day, and "
                        "`pvm add` then says how to end it",
                        host->listed->name.text);
}

static void report_cut_off(struct readd_hosts *readd)
{
    struct strbuf value = {0};
    const bool is_cut_off = machine_lists("absent", "waits", "1", false);
    const bool has_pid = is_cut_off && machine_ask("host", true, "pid", &value);
    if (is_cut_off != readd->is_cut_off)
        record_put(&readd->machine->channel->out, RECORD_CUT_OFF,
                   has_pid ? strtoul(value.text, NULL, 10) : 0, NULL, 0);
    readd->is_cut_off = is_cut_off;
    strbuf_fini(&value);
}

void readd_act(struct readd_hosts *readd)
{
    if (readd->look_us == NEVER)
        return;
    const uint64_t now = now_us();
    if (readd->adder && waitpid(readd->adder, NULL, WNOHANG) != 0)
        readd->adder = 0;
    /* The end of a suspension wakes the gateway, and the controller may be about to give up. */
    if (now < readd->look_us && !readd->is_cut_off)
        return;
    readd->look_us = now + LOOK_US;
    report_cut_off(readd);
    if (!readd->adder && !readd->is_cut_off)
        add_due_hosts(readd, now);
}
