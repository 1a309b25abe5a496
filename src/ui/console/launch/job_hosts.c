/* SPDX-License-Identifier: BSD-3-Clause */
/* Connects the console to the code with which a run brings in its hosts. */
#include "console/launch/job_hosts.h"

#include "base/each.h"
#include "base/mem.h"
#include "console/common/inquire.h"
#include "console/common/out.h"
#include "libpvm/private.h"
#include "publish/host_table.h"
#include "run/protocol/host_meaning.h"
#include "run/util/text.h"
#include "settings/settings.h"
#include "wire/tid.h"

#include <pvm3.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#pragma weak pvmi_hostfile /* the original's library lacks these */
#pragma weak pvmi_start_temporary

bool job_hosts_are_named(const struct job_hosts *hosts)
{
    return hosts->paths.length > 0 || hosts->names.length > 0;
}

bool job_hosts_name_others(const struct job_hosts *hosts)
{
    ARRAY_EACH(host, hosts->list.hosts, hosts->list.count)
        if (host->kind == LISTED_NAMED)
            return true;
    return false;
}

static void print_complaint(void *context, enum reason_code code, const char *line)
{
    struct job_hosts *hosts = context;
    hosts->has_complained = true;
    hosts->is_refused |= code == REASON_HOST_DIFFERS;
    out_explain("%s", line);
}

bool job_hosts_open(struct job_hosts *hosts)
{
    struct strbuf error = {0};
    hosts->named = (struct named_hosts){
        .list = &hosts->list, .say = print_complaint, .context = hosts};
    if (job_hosts_are_named(hosts) && !pvmi_hostfile)
        text_fail(&error, "-H and -S need the library of this PVM; see `ldd` and LD_LIBRARY_PATH");
    hosts->named.hostfile = hostfiles_open(&hosts->files, &hosts->paths, &hosts->names,
                                           &hosts->list, &error);
    const bool is_read = error.length == 0;
    if (!is_read)
        out_explain("%s", error.text);
    else if (hosts->list.warning.length > 0)
        out_explain("%s", hosts->list.warning.text);
    strbuf_fini(&error);
    return is_read;
}

int job_hosts_start(const struct job_hosts *hosts, int argc, char **argv)
{
    char **words = allocate((size_t)argc + 2, sizeof(*words));
    memcpy(words, argv, (size_t)argc * sizeof(*words));
    if (hosts->named.hostfile)
        words[argc++] = (char *)hosts->named.hostfile;
    const int status = pvmi_start_temporary(argc, words);
    mem_free(words);
    return status;
}

/* A daemon logs in by the PVM_RSH with which it has started, so perhaps as another user. */
static void check_login_command(struct job_hosts *hosts)
{
    const char *own = settings_text(SETTING_PVM_RSH);
    const char *report = own ? inquire_quietly("settings", pvm_tidtohost(pvm_mytid())) : "";
    bool differs = false;
    FACTS_EACH(facts, report)
        differs = !str_equal(own, facts_text(&facts, setting_name(SETTING_PVM_RSH), "ssh"));
    for (size_t i = 0; differs && !hosts->is_refused && i < hosts->list.count; i++) {
        struct host_meaning meaning;
        if (hosts->list.hosts[i].kind != LISTED_NAMED)
            continue;
        host_meaning_ask(&hosts->list, i, &meaning);
        hosts->is_refused = !meaning.tid;
        if (hosts->is_refused)
            out_explain("the running daemon would log in to %s without your PVM_RSH; set PVM_VMID "
                        "to a new name, or unset PVM_RSH and write -S 'ssh OPTIONS HOST'",
                        hosts->list.hosts[i].name.text);
    }
}

void job_hosts_add(struct job_hosts *hosts, bool is_new)
{
    if (!job_hosts_are_named(hosts))
        return;
    const int report = pvm_setopt(PvmAutoErr, 0);
    const bool has_turn = named_hosts_await_turn();
    if (has_turn && !is_new && !hosts->users_host)
        check_login_command(hosts);
    if (has_turn && !hosts->is_refused)
        named_hosts_add(&hosts->named, is_new);
    pvm_setopt(PvmAutoErr, report);
    hostfiles_close(&hosts->files); /* now, or a killed job would leave the temporary file */
    hosts->files.is_temporary = false;
}

/* Compares the list with the hosts that are present, because a listed name may be this host's.
 * Under --detach this host is one of the others. */
bool job_hosts_check(const struct job_hosts *hosts)
{
    struct pvmhostinfo *present;
    int count = 0;
    bool wants_any = false;
    if (!hosts->has_complained || hosts->is_refused || hosts->users_host ||
        pvm_config(&count, NULL, &present) < 0)
        return !hosts->is_refused;
    const int own = pvm_tidtohost(pvm_mytid());
    ARRAY_EACH(host, hosts->list.hosts, hosts->list.count) {
        bool is_own = host->kind == LISTED_HERE;
        for (int j = 0; j < count; j++) {
            const bool is_named = strcasecmp(present[j].hi_name, host->name.text) == 0;
            if (present[j].hi_tid != own && (is_named || host->kind == LISTED_NAMELESS))
                return true;
            is_own |= is_named;
        }
        wants_any |= !is_own;
    }
    if (wants_any)
        out_explain("none of the other hosts has joined, so nothing is started; `pvm check HOST` "
                    "finds the cause, and without -H and -S the program runs here");
    return !wants_any;
}

/* Returns an entry without any values if the list lacks that name. */
static struct listed_host find_listed(const struct host_list *list, const char *name)
{
    ARRAY_EACH(host, list->hosts, list->count) {
        if (strcasecmp(host->name.text, name) == 0)
            return *host;
    }
    return (struct listed_host){0};
}

/* Returns a word list. */
static struct strbuf list_lost_specs(const struct job_hosts *hosts)
{
    struct strbuf specs = {0};
    const char *report = inquire_quietly("lost", pvm_tidtohost(pvm_mytid()));
    FACTS_EACH(facts, report) {
        const struct listed_host host = find_listed(&hosts->list, facts_text(&facts, "host", ""));
        if (host_list_can_return(&host))
            words_add(&specs, host.spec.text);
    }
    return specs;
}

void job_hosts_note_lost(struct job_hosts *hosts)
{
    strbuf_fini(&hosts->lost);
    hosts->lost = list_lost_specs(hosts);
}

void job_hosts_readd(const struct job_hosts *hosts)
{
    struct strbuf still_lost = list_lost_specs(hosts), specs = {0};
    WORDS_EACH(spec, &still_lost) {
        if (words_have(&hosts->lost, spec))
            words_add(&specs, spec);
    }
    strbuf_fini(&still_lost);
    char **array = words_array(&specs);
    if (*array) {
        pvm_addhosts(array, (int)words_count(&specs), NULL);
        named_hosts_explain(&hosts->named);
    }
    mem_free(array);
    strbuf_fini(&specs);
}

const char *job_hosts_left_out(const struct job_hosts *hosts)
{
    if (!hosts->users_host)
        return hosts->no_local ? "." : NULL;
    HOST_TABLE_EACH(host)
        if (str_equal(host->hi_name, hosts->users_host))
            return hosts->users_host;
    return NULL;
}

static uint32_t find_own_slots(const struct host_list *list)
{
    uint32_t slots = 0;
    ARRAY_EACH(host, list->hosts, list->count) {
        if (host_list_is_here(host))
            slots = MAX_OF(slots, host->slots);
    }
    return slots;
}

/* The slots= of the host that |facts| describe, or 0. The list counts before the daemon, which may
 * be older than the list. */
static uint32_t find_slots(const struct host_list *list, struct facts *facts, bool is_own)
{
    uint32_t slots = find_listed(list, facts_text(facts, "host", "")).slots;
    if (is_own && !slots)
        slots = find_own_slots(list);
    return slots ? slots : (uint32_t)facts_number(facts, "slots_given", 0);
}

/* This host comes first, with at least the first task, which so finds the user's files. */
void job_hosts_list_slots(const struct job_hosts *hosts, struct spans *slots)
{
    struct spans others = {0};
    int count = 0;
    bool is_given = false;
    const int own = pvm_tidtohost(pvm_mytid());
    slots->count = 0;
    pvm_config(&count, NULL, NULL);
    const char *report = count > 1 ? inquire_quietly("versions", 0) : "";
    FACTS_EACH(facts, report) {
        const int host = facts_tid(&facts, "tid") & (int)TID_HOST;
        const uint32_t given = find_slots(&hosts->list, &facts, host == own);
        if (hosts->users_host && str_equal(facts_text(&facts, "host", ""), hosts->users_host))
            continue;
        is_given |= given > 0;
        if (host != own || hosts->users_host)
            spans_add(&others, (uint32_t)host,
                      given ? given : (uint32_t)facts_number(&facts, "slots", 1));
        else if (!hosts->no_local)
            spans_add(slots, (uint32_t)host, MAX_OF(given, 1));
    }
    ARRAY_EACH(span, others.items, others.count)
        spans_add(slots, span->key, span->count);
    if (!is_given)
        slots->count = 0;
    mem_free(others.items);
}

void job_hosts_release(const struct job_hosts *hosts)
{
    if (hosts->named.added.length > 0)
        named_hosts_release(&hosts->named);
}

void job_hosts_fini(struct job_hosts *hosts)
{
    hostfiles_close(&hosts->files);
    host_list_fini(&hosts->list);
    strbuf_fini(&hosts->named.added);
    strbuf_fini(&hosts->paths);
    strbuf_fini(&hosts->names);
    strbuf_fini(&hosts->lost);
}
