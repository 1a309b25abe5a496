/* SPDX-License-Identifier: BSD-3-Clause */
/* Adds missing hosts again, and watches for a suspension of this one. */
#include "run/controller/absence.h"

#include "base/mem.h"
#include "run/controller/recruit.h"
#include "run/util/system.h"

#include <pvm3.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

/* A host that never came may be misspelt, or refuse the login; many tries could get us banned. */
enum {
    LOST_PAUSE_US = US_PER_S,
    LOST_PAUSE_US_MAX = 20 * US_PER_S,
    UNSEEN_PAUSE_US = 10 * US_PER_S,
    UNSEEN_PAUSE_US_MAX = 600 * US_PER_S,
    LOOK_US = US_PER_S,
    LAST_CALL_US = 10 * US_PER_S,
    LAST_CALL_POLL_MS = 20
};

struct absentee {
    int tid; /* 0 = missing */
    bool was_there, was_tried, has_come;
    uint64_t pause_us, due_us;
};

static const struct roster *roster_of(const struct absence *absence)
{
    return &absence->machine->options->roster;
}

static void begin_to_wait(struct absentee *host)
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

void absence_init(struct absence *absence, struct machine *machine, bool were_there)
{
    const struct roster *roster = &machine->options->roster;
    const bool waits = !may_be_deleted(machine->options);
    *absence = (struct absence){.machine = machine, .look_us = NEVER};
    absence->hosts = allocate(roster->count + 1, sizeof(*absence->hosts));
    for (size_t i = 0; i < roster->count; i++) {
        absence->hosts[i] = (struct absentee){.was_there = were_there, .due_us = NEVER};
        if (roster_can_return(&roster->hosts[i]) && !options_pin_jobs(machine->options)) {
            if (waits)
                begin_to_wait(&absence->hosts[i]);
            absence->look_us = now_us() + LOOK_US;
        }
    }
}

void absence_fini(struct absence *absence)
{
    if (absence->adder && kill(absence->adder, SIGKILL) == 0)
        waitpid(absence->adder, NULL, 0);
    mem_free(absence->hosts);
}

void absence_came(struct absence *absence, const char *name, int tid)
{
    const struct roster *roster = roster_of(absence);
    for (size_t i = 0; i < roster->count && absence->look_us != NEVER; i++) {
        struct absentee *host = &absence->hosts[i];
        if (!roster_can_return(&roster->hosts[i]) || !str_equal(roster->hosts[i].name.text, name))
            continue;
        if (host->was_tried)
            channel_say(absence->machine->channel, RECORD_NOTE, "%s is %s", name,
                        host->was_there ? "back" : "there now");
        if (host->was_tried && !host->was_there)
            words_add(&absence->machine->added, name);
        *host = (struct absentee){.tid = tid, .was_there = true, .has_come = true, .due_us = NEVER};
    }
}

/* A daemon that cannot tell is taken to say yes. */
static bool was_deleted(int tid)
{
    char word[16];
    struct strbuf tids = {0};
    str_format(word, sizeof(word), " t%x ", (unsigned)tid);
    const bool is_deleted = !machine_ask("absent", true, "deleted", &tids) ||
                            strstr(tids.text, word);
    strbuf_fini(&tids);
    return is_deleted;
}

void absence_went(struct absence *absence, int tid)
{
    for (size_t i = 0; i < roster_of(absence)->count; i++) {
        struct absentee *host = &absence->hosts[i];
        if (host->tid != tid)
            continue;
        host->tid = 0;
        if (was_deleted(tid))
            record_put(&absence->machine->channel->out, RECORD_DELETED, i, NULL, 0);
        else
            begin_to_wait(host);
    }
}

static void add_due_hosts(struct absence *absence, uint64_t now)
{
    const struct roster *roster = roster_of(absence);
    struct strbuf specs = {0};
    for (size_t i = 0; i < roster->count; i++) {
        struct absentee *host = &absence->hosts[i];
        if (host->due_us > now)
            continue;
        words_add(&specs, roster->hosts[i].spec.text);
        host->was_tried = true;
        /* A server may lack the user's keys. */
        const bool is_safe = host->was_there && !absence->machine->options->locator;
        host->pause_us = MIN_OF(host->pause_us + host->pause_us / 2,
                                is_safe ? LOST_PAUSE_US_MAX : UNSEEN_PAUSE_US_MAX);
        host->due_us = now + host->pause_us;
    }
    if (specs.length > 0)
        absence->adder = recruit_hosts(&specs, absence->machine->channel->fd);
    absence->adder = MAX_OF(absence->adder, 0);
    strbuf_fini(&specs);
}

static void await_adder(struct absence *absence, uint64_t until_us)
{
    while (absence->adder && now_us() < until_us) {
        if (waitpid(absence->adder, NULL, WNOHANG) != 0)
            absence->adder = 0;
        else
            poll(NULL, 0, LAST_CALL_POLL_MS);
    }
}

/* The table is asked, since the notices of new hosts are not read any more. */
static bool is_missed(const struct absence *absence, size_t index)
{
    struct pvmhostinfo *hosts;
    int count = 0;
    if (absence->hosts[index].has_come || absence->hosts[index].due_us == NEVER ||
        pvm_config(&count, NULL, &hosts) < 0)
        return false;
    for (int i = 0; i < count; i++)
        if (str_equal(hosts[i].hi_name, roster_of(absence)->hosts[index].name.text))
            return false;
    return true;
}

void absence_call_last(struct absence *absence)
{
    const struct roster *roster = roster_of(absence);
    const uint64_t until_us = now_us() + LAST_CALL_US;
    await_adder(absence, until_us);
    for (size_t i = 0; i < roster->count; i++)
        absence->hosts[i].due_us = is_missed(absence, i) ? 0 : NEVER;
    if (!absence->adder)
        add_due_hosts(absence, now_us());
    await_adder(absence, until_us);
    for (size_t i = 0; i < roster->count; i++)
        if (is_missed(absence, i))
            channel_say(absence->machine->channel, RECORD_NOTE,
                        "%s does not answer; a pvmd of this run may wait there for a day, and "
                        "`pvm add` then says how to end it",
                        roster->hosts[i].name.text);
}

static void look(struct absence *absence)
{
    struct strbuf value = {0};
    const bool is_cut_off = machine_ask("absent", true, "waits", &value) && strchr(value.text, '1');
    const bool has_pid = is_cut_off && machine_ask("host", true, "pid", &value);
    if (is_cut_off != absence->is_cut_off)
        record_put(&absence->machine->channel->out, RECORD_CUT_OFF,
                   has_pid ? strtoul(value.text, NULL, 10) : 0, NULL, 0);
    absence->is_cut_off = is_cut_off;
    strbuf_fini(&value);
}

void absence_act(struct absence *absence)
{
    if (absence->look_us == NEVER)
        return;
    const uint64_t now = now_us();
    if (absence->adder && waitpid(absence->adder, NULL, WNOHANG) != 0)
        absence->adder = 0;
    /* The end of a suspension wakes the gateway, and the controller may be about to give up. */
    if (now < absence->look_us && !absence->is_cut_off)
        return;
    absence->look_us = now + LOOK_US;
    look(absence);
    if (!absence->adder && !absence->is_cut_off)
        add_due_hosts(absence, now);
}
