/* SPDX-License-Identifier: BSD-3-Clause */
/* Several runs and consoles may add and delete the same hosts at once; they meet only in mailboxes.
 * A run marks a host before it adds the host, so that no other run starts jobs there. At its end it
 * takes the lock, looks for other tasks, and deletes its hosts only if there are none. A new run
 * passes through the lock after it has enrolled. So either the leaving run sees the new run, or the
 * new run waits until the hosts are gone, and adds them again. */
#include "run/protocol/named_hosts.h"

#include "base/each.h"
#include "base/mem.h"
#include "libpvm/private.h"
#include "publish/host_table.h"
#include "run/protocol/ask.h"
#include "run/protocol/host_marks.h"
#include "run/protocol/host_meaning.h"
#include "run/protocol/protocol.h"
#include "wire/holders.h"

#include <poll.h>
#include <pvm3.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The console also starts with the original's library. */
#pragma weak pvm_reason
#pragma weak pvmi_hostfile
#pragma weak pvmi_reason_code

enum { PAUSE_MS = 10, LOCK_TRIES = 1000, ADDING_PAUSE_MS = 50, LINE_BYTES = 4096 };
enum { COUNTED_REFUSALS_MIN = 10 };
enum { QUERY_TASK_TRIES = 20 }; /* a `pvm status` should not keep the machine alive */

static char lock_box[] = "pvm.run.lock";

/* ---- the lock ---- */

/* The lock is a mailbox entry, so it goes when its owner ends. An owner that hangs is passed over
 * after LOCK_TRIES. Returns false without a daemon. */
static bool take_lock(void)
{
    int status, tries = 0;
    const int empty = pvm_initsend(PvmDataDefault);
    while ((status = pvm_putinfo(lock_box, empty, PvmMboxDefault)) == PvmDenied &&
           ++tries < LOCK_TRIES)
        poll(NULL, 0, PAUSE_MS);
    return status != PvmSysErr;
}

static bool release_lock(void)
{
    return pvm_delinfo(lock_box, 0, PvmMboxDefault) != PvmSysErr;
}

bool named_hosts_await_turn(void)
{
    return take_lock() && release_lock();
}

/* ---- reasons ---- */

static PRINTF_LIKE(3, 4) void say_line(const struct named_hosts *hosts, enum reason_code code,
                                       const char *format, ...)
{
    char line[LINE_BYTES];
    va_list arguments;
    va_start(arguments, format);
    str_format_args(line, sizeof(line), format, arguments);
    va_end(arguments);
    hosts->say(hosts->context, code, line);
}

/* If the daemon has got a rewritten hostfile, its reasons name lines of that file. They are
 * translated to the user's files and lines. */
static void say_reason(const struct named_hosts *hosts, enum reason_code code, const char *line,
                       const char *end)
{
    const size_t length = hosts->hostfile ? strlen(hosts->hostfile) : 0;
    if (!hosts->list->is_rewritten || !str_has_prefix(line, hosts->hostfile) ||
        line[length] != ':') {
        say_line(hosts, code, "%.*s", (int)(end - line), line);
        return;
    }
    char *rest;
    size_t number = strtoul(line + length + 1, &rest, 10);
    const char *file = host_list_origin(hosts->list, &number);
    say_line(hosts, code, "%s:%zu%.*s", file, number, (int)(end - rest), rest);
}

void named_hosts_explain(const struct named_hosts *hosts)
{
    int index = 0, refused = 0;
    for (const char *line = pvm_reason(), *end; (end = strchr(line, '\n')); line = end + 1) {
        const enum reason_code code = pvmi_reason_code ? pvmi_reason_code(index++) : REASON_OTHER;
        if (code == REASON_HOST_IS_PRESENT)
            continue;
        say_reason(hosts, code, line, end);
        if (reason_refuses_host(code))
            refused++;
    }
    if (refused >= COUNTED_REFUSALS_MIN)
        say_line(hosts, REASON_OTHER, "%d hosts were not added; each is listed above", refused);
}

/* ---- adding ---- */

/* Appends the names of the hosts, but for those in the word list |known|. */
static void list_hosts(struct strbuf *names, const struct strbuf *known)
{
    HOST_TABLE_EACH(host)
        if (!words_have(known, host->hi_name))
            words_add(names, host->hi_name);
}

/* Such an entry may have a login or port from a line with *, which is meant for other computers. */
static bool is_own_origin(const struct listed_host *host)
{
    return host->is_origin && str_equal(host->name.text, host_table_name(pvm_mytid()));
}

static bool needs_request(const struct host_list *list, size_t index)
{
    const struct listed_host *host = &list->hosts[index];
    struct host_meaning meaning;
    if (host->is_of_file || host->kind == LISTED_HERE || is_own_origin(host))
        return false;
    if (host->kind == LISTED_NAMELESS || host_list_has_option(host, "slurm=") ||
        host_list_has_option(host, "setup=")) /* the master compares these */
        return true;
    host_meaning_ask(list, index, &meaning);
    if (meaning.is_by_name)
        return pvm_mstat(meaning.name) != PvmOk;
    return !meaning.is_sure && !meaning.is_adding;
}

/* -S splits "a partition=x,y" into two hosts. */
static void explain_partition_lists(const struct named_hosts *hosts)
{
    for (size_t i = 1; i < hosts->list->count; i++) {
        const struct listed_host *host = &hosts->list->hosts[i], *before = host - 1;
        if (!before->is_of_file && !host->is_of_file && host->kind == LISTED_NAMED &&
            host_list_has_option(before, "partition=") && pvm_mstat(host->name.text) != PvmOk)
            say_line(hosts, REASON_OTHER,
                     "-S took \"%s\" for a host. If it is a partition, write \\, in place of the "
                     "comma before it",
                     host->name.text);
    }
}

static void add_named_hosts(const struct named_hosts *hosts)
{
    struct strbuf names = {0};
    for (size_t i = 0; i < hosts->list->count; i++) {
        if (needs_request(hosts->list, i))
            words_add(&names, hosts->list->hosts[i].spec.text);
    }
    char **array = words_array(&names);
    if (*array) {
        const int count = (int)words_count(&names), added = pvm_addhosts(array, count, NULL);
        named_hosts_explain(hosts);
        if (added < count)
            explain_partition_lists(hosts);
    }
    WORDS_EACH(name, &names)
        if (access(name, R_OK) == 0 && strpbrk(name, "./") && pvm_mstat((char *)name) != PvmOk)
            say_line(hosts, REASON_OTHER, "-S takes names of hosts; for a hostfile write `-H %s`",
                     name);
    mem_free(array);
    strbuf_fini(&names);
}

/* The journal of a detached run knows its hosts by their names, so these cannot change. */
static void refuse_displaced(const struct named_hosts *hosts, const struct listed_host *host,
                             const struct host_meaning *meaning)
{
    const char *name = host->name.text;
    if (host->line.length == 0 && !host_list_is_bare(host) && !str_equal(name, meaning->name) &&
        host_table_tid(name) > 0)
        say_line(hosts, REASON_HOST_DIFFERS,
                 "the run needs \"%s\", but another host has that name now; run `pvm delete %s` "
                 "first",
                 host->spec.text, name);
}

/* Another run, or a console, may have asked for the same host a moment before us. */
static void bind_host(const struct named_hosts *hosts, size_t index)
{
    struct host_meaning meaning;
    host_meaning_ask(hosts->list, index, &meaning);
    const bool was_adding = meaning.is_adding;
    while (meaning.is_adding) {
        poll(NULL, 0, ADDING_PAUSE_MS);
        host_meaning_ask(hosts->list, index, &meaning);
    }
    if (was_adding && !meaning.tid)
        say_line(hosts, REASON_OTHER,
                 "host \"%s\" was being added, but has not joined; see `pvm log`", meaning.name);
    refuse_displaced(hosts, &hosts->list->hosts[index], &meaning);
    if (host_meaning_bind(hosts->list, index, &meaning) && hosts->bound)
        hosts->bound(hosts->context, index, hosts->list->hosts[index].name.text, meaning.line);
}

/* Appends to |marked| the hosts of the list that are not |present|. */
static void mark_named(const struct host_list *list, const struct strbuf *present,
                       struct strbuf *marked)
{
    ARRAY_EACH(host, list->hosts, list->count) {
        const char *name = host->name.text;
        if (host->kind == LISTED_NAMED && !words_have(present, name)) {
            host_mark_put(name);
            words_add(marked, name);
        }
    }
}

/* Marks the hosts that are not |known|, but only those of |list|: the user may have added other
 * hosts meanwhile. */
static void mark_new(const struct host_list *list, const struct strbuf *known)
{
    struct strbuf names = {0};
    list_hosts(&names, known);
    const struct host_choice choice = {
        .list = list, .origin = host_table_name(pvm_mytid()), .is_only = true};
    WORDS_EACH(name, &names)
        if (host_choice_uses(&choice, name))
            host_mark_put(name);
    strbuf_fini(&names);
}

/* False for a host that somebody else has added at the same time. */
static bool may_be_ours(const struct host_list *list, const char *name)
{
    ARRAY_EACH(host, list->hosts, list->count) {
        if (host->kind == LISTED_NAMELESS || str_equal(host->name.text, name))
            return true;
    }
    return false;
}

static void add_all(struct named_hosts *hosts, bool is_new)
{
    struct strbuf before = {0}, came = {0};
    list_hosts(&before, &hosts->added);
    if (hosts->hostfile && !is_new) {
        pvmi_hostfile(hosts->hostfile);
        named_hosts_explain(hosts);
    }
    add_named_hosts(hosts);
    list_hosts(&came, &before);
    for (size_t i = 0; i < hosts->list->count; i++) {
        if (hosts->list->hosts[i].kind == LISTED_NAMED && !is_own_origin(&hosts->list->hosts[i]))
            bind_host(hosts, i);
    }
    WORDS_EACH(name, &came) {
        if (may_be_ours(hosts->list, name))
            words_add(&hosts->added, name);
    }
    strbuf_fini(&came);
    strbuf_fini(&before);
}

static void add_exclusively(struct named_hosts *hosts, bool is_new)
{
    struct strbuf before = {0}, known = {0};
    if (is_new)
        words_add(&before, host_table_name(pvm_mytid()));
    else
        list_hosts(&before, &known);
    int entries[HOST_MARK_KINDS];
    host_marks_put_kinds(hosts->list, entries);
    mark_named(hosts->list, &before, &known);
    add_all(hosts, is_new);
    text_append(&known, &before);
    mark_new(hosts->list, &known);
    host_marks_remove_kinds(entries);
    strbuf_fini(&before);
    strbuf_fini(&known);
}

static bool has_cluster(const struct host_list *list)
{
    ARRAY_EACH(host, list->hosts, list->count)
        if (host_list_has_option(host, "slurm="))
            return true;
    return false;
}

void named_hosts_add(struct named_hosts *hosts, bool is_new)
{
    if (hosts->is_exclusive || has_cluster(hosts->list))
        add_exclusively(hosts, is_new);
    else
        add_all(hosts, is_new);
    if (!hosts->is_exclusive)
        host_marks_keep_clusters(hosts->list);
}

static void rename_added(struct named_hosts *hosts, const char *name, const char *new_name)
{
    struct strbuf added = {0};
    WORDS_EACH(word, &hosts->added)
        words_add(&added, str_equal(word, name) ? new_name : word);
    strbuf_fini(&hosts->added);
    hosts->added = added;
}

void named_hosts_avoid_namesake(struct named_hosts *hosts, const char *name)
{
    char new_name[HOST_NAME_BYTES_MAX + 1];
    for (size_t i = 0; i < hosts->list->count; i++) {
        const struct listed_host *host = &hosts->list->hosts[i];
        if (host->kind != LISTED_NAMED || !str_equal(host->name.text, name) ||
            !host_meaning_is_renamed(hosts->list, i, new_name))
            continue;
        host_list_bind(hosts->list, i, new_name, "");
        rename_added(hosts, name, new_name);
        if (hosts->is_exclusive)
            host_mark_put(new_name);
        if (hosts->bound)
            hosts->bound(hosts->context, i, new_name, "");
    }
}

/* ---- deleting ---- */

enum users { USERS_NONE, USERS_TASKS, USERS_RUNS };

/* Workers do not count: without their gateway they are about to end. */
static enum users other_users(void)
{
    enum users users = USERS_NONE;
    struct pvmtaskinfo *tasks;
    int count = 0;
    const int self = pvm_mytid();
    pvm_tasks(0, &count, &tasks);
    ARRAY_EACH(task, tasks, count) {
        const char *name = task->ti_a_out;
        if (task->ti_tid <= 0 || task->ti_tid == self || strstr(name, WORKER_PROGRAM))
            continue;
        users = MAX_OF(users, str_equal(name, RUN_TASK_NAME) ? USERS_RUNS : USERS_TASKS);
    }
    return users;
}

/* Returns true if tasks that belong to no run keep the hosts in use. */
static bool free_hosts(const struct named_hosts *hosts)
{
    const struct strbuf *added = &hosts->added;
    enum users users;
    if (added->length == 0 || !take_lock())
        return false;
    for (int tries = 0; (users = other_users()) == USERS_TASKS && tries < QUERY_TASK_TRIES; tries++)
        poll(NULL, 0, PAUSE_MS);
    if (users == USERS_NONE) {
        char **names = words_array(added);
        pvm_delhosts(names, (int)words_count(added), NULL);
        mem_free(names);
        WORDS_EACH(name, added)
            if (hosts->is_exclusive || has_cluster(hosts->list))
                host_mark_remove(name);
    }
    return users == USERS_TASKS;
}

void named_hosts_release(const struct named_hosts *hosts)
{
    if (!machine_has_entry(HOLDERS_TEMPORARY) && free_hosts(hosts))
        say_line(hosts, REASON_OTHER,
                 "the hosts stay in the virtual machine, because other tasks use it "
                 "(`pvm ps -a`); `pvm halt` ends it");
}
