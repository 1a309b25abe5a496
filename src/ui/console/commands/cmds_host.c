/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Commands about hosts: add, conf, delete, mstat. The layout of what they print is an interface
 * (CON-7, CON-9, CON-10): scripts read it.
 */
#include "console/commands/cmds.h"

#include "base/each.h"
#include "base/mem.h"
#include "base/str.h"
#include "console/tasks/drain.h"
#include "console/status/reach.h"
#include "console/commands/syntax.h"
#include "console/common/shared_hosts.h"
#include "publish/host_table.h"
#include "hostfile/hostspec.h"
#include "hostfile/ssh_options.h"

#include <poll.h>
#include <string.h>
#include <sys/stat.h>

enum { HOSTS_PER_ADD_MAX = 4095, TURN_PAUSE_MS = 200 };

int command_conf(struct console *console, int argc, char **argv)
{
    struct pvmhostinfo *hosts;
    int host_count;
    int format_count;
    const int result = pvm_config(&host_count, &format_count, &hosts);
    if (result < 0) {
        out_say("conf: %s\n", pvm_text(result));
        return 1;
    }
    out_head("%d host%s, %d data format%s\n", host_count, host_count == 1 ? "" : "s", format_count,
             format_count == 1 ? "" : "s");
    out_head("%24s %8s %8s%8s %10s\n", "HOST", "DTID", "ARCH", "SPEED", "DSIG");
    out_list("hosts");
    ARRAY_EACH(host, hosts, host_count) {
        out_row();
        out_text("host", "%24s", host->hi_name);
        out_tid("tid", " %8x", host->hi_tid);
        out_text("arch", " %8s", host->hi_arch);
        out_number("speed", "%8d", host->hi_speed);
        out_number("dsig", " 0x%08x", host->hi_dsig);
        out_row_end();
    }
    out_list_end();
    return 0;
}

/* ---- add ---- */

/* The host strings of one add command, with local:N written out. */
struct additions {
    struct word_list names;
    int *results; /* by name: the tid of the daemon, or an error */
};

/* How many hosts `local`, `local:N ...`, `slurm` or `slurm:N ...` asks for; 0 for any other name,
 * -1 for a wrong N. */
static int local_count(const char *text)
{
    const size_t length = strcspn(text, " \t");
    char number[16];
    int64_t count;

    if (strcspn(text, ": \t") != 5 ||
        (!str_has_prefix(text, "local") && !str_has_prefix(text, "slurm")))
        return 0;
    if (length == 5)
        return 1;
    str_format(number, sizeof(number), "%.*s", (int)length - 6, text + 6);
    if (length - 6 >= sizeof(number) || str_to_i64(number, &count) || count < 1 ||
        count > HOSTS_PER_ADD_MAX)
        return -1;
    return (int)count;
}

/* One string to the list: `local:3 sp=5` becomes three times `local sp=5`, and so does slurm. */
static int add_host_text(struct additions *list, const char *word)
{
    word += strspn(word, " \t");
    const int locals = local_count(word);
    if (locals < 0) {
        out_say("add: %s: the number of hosts must be 1 to %d\n", word, HOSTS_PER_ADD_MAX);
        return -1;
    }
    if (locals == 0)
        return word_list_add(&list->names, word);
    const char *options = word + strcspn(word, " \t");
    char text[8192]; /* a line that is too long for the daemon stays so */
    str_format(text, sizeof(text), "%.5s%s", word, options);
    for (int i = 0; i < locals; i++) {
        if (word_list_add(&list->names, text))
            return -1;
    }
    return 0;
}

/* The shell has taken the quotes from a value with blanks, unless there were two pairs. */
static void add_option(struct strbuf *host, const char *word)
{
    const bool is_command = str_has_prefix(word, "setup=") || str_has_prefix(word, "python=");
    const bool is_bare = (str_has_prefix(word, "salloc=") && !strpbrk(word, "'\"")) ||
                         (is_command && !strchr("'\"", strchr(word, '=')[1]));
    strbuf_addf(host, " ");
    if (is_bare)
        host_word_format(word, host);
    else
        strbuf_addf(host, "%s", word);
}

/* Appends what follows ssh in `ssh [OPTIONS] HOST [OPTIONS]`. Returns the number of all words. */
static int add_ssh_words(struct strbuf *host, int count, char **words)
{
    bool has_host = false, is_value = false;
    int taken = 1;
    for (; taken < count && (is_value || *words[taken] == '-' || !has_host); taken++) {
        const char *word = words[taken];
        has_host |= !is_value && *word != '-';
        is_value = !is_value && *word == '-' && ssh_word_needs_value(word);
        strbuf_addf(host, " ");
        host_word_format(word, host);
    }
    return taken;
}

int host_words_join(struct strbuf *host, int count, char **words)
{
    strbuf_addf(host, "%s", words[0]);
    const bool is_ssh_command = str_equal(words[0], "ssh") && count > 1 &&
                                (*words[1] == '-' || !strchr(words[1], '='));
    int taken = is_ssh_command ? add_ssh_words(host, count, words) : 1;
    for (; taken < count && words[taken][strcspn(words[taken], "= \t")] == '='; taken++)
        add_option(host, words[taken]);
    return taken;
}

bool word_is_hostfile(const char *word)
{
    struct stat status;
    return word[strcspn(word, "/= \t")] == '/' ||
           (stat(word, &status) == 0 && S_ISREG(status.st_mode));
}

/* Returns how many words it took, or -1. */
static int add_host_words(struct additions *list, int count, char **words)
{
    struct strbuf host = {0};
    const int taken = host_words_join(&host, count, words);
    const bool failed = host.failed || add_host_text(list, strbuf_text(&host)) < 0;
    strbuf_fini(&host);
    return failed ? -1 : taken;
}

/* The daemon names local hosts, so show that name instead of "local". */
static const char *name_shown(const struct additions *list, int index,
                              const struct pvmhostinfo *hosts, int host_count)
{
    if (local_count(list->names.words[index]) == 0 || list->results[index] < 0)
        return list->names.words[index];
    const char *name = host_name(hosts, host_count, list->results[index]);
    return str_equal(name, "-") ? list->names.words[index] : name;
}

/* Removes the line of |reasons| about the host |name|. */
static void drop_reason(struct strbuf *reasons, const char *name)
{
    char start[300];
    str_format(start, sizeof(start), "host \"%s\"", name);
    char *line = reasons->text ? strstr(reasons->text, start) : NULL;
    if (!line)
        return;
    const char *newline = strchr(line, '\n');
    const size_t length = newline ? (size_t)(newline + 1 - line) : strlen(line);
    memmove(line, line + length, strlen(line + length) + 1);
    reasons->length -= length;
}

/* The master refuses a host that |paths| showed as lost, because it is a duplicate. But the add has
 * renewed the host's login. Waits for each such host, and replaces its result and its line of
 * |reasons|. Returns the number of hosts that are back. */
static int await_lost_hosts(const struct console *console, struct additions *list,
                            const char *paths, struct strbuf *reasons)
{
    int count = 0;
    for (int i = 0; i < list->names.count; i++) {
        char word[256], path[PATH_TEXT_BYTES];
        str_format(word, sizeof(word), "%.*s", (int)strcspn(list->names.words[i], " \t"),
                   list->names.words[i]);
        char *name = strchr(word, '@') ? strrchr(word, '@') + 1 : word;
        if (list->results[i] != PvmDupHost || !reach_is_lost(paths, name))
            continue;
        const int tid = reach_await(console->tid, name, path);
        list->results[i] = tid ? tid : PvmCantStart;
        drop_reason(reasons, name);
        if (tid)
            count++;
        else
            strbuf_addf(reasons, "host \"%s\": it is not back yet (%s); make `ssh %s` work without "
                                 "a prompt, and add it again\n", name, path, name);
    }
    return count;
}

/* Appends a line to |present| for each host of |list| that is in the virtual machine now. */
static void print_added(const struct additions *list, int added, const char *reasons,
                        struct strbuf *present)
{
    struct pvmhostinfo *hosts = NULL;
    int host_count = 0;
    pvm_config(&host_count, NULL, &hosts);
    out_number("successful", "%d successful\n", added);
    out_head("%24s %8s\n", "HOST", "DTID");
    out_list("hosts");
    for (int i = 0; i < list->names.count; i++) {
        const char *name = name_shown(list, i, hosts, host_count);
        if (list->results[i] > 0 || list->results[i] == PvmDupHost)
            strbuf_addf(present, "%s\n", name);
        out_row();
        out_text("host", "%24s ", name);
        if (list->results[i] < 0)
            out_text("error", "%s", pvm_text(list->results[i]));
        else
            out_tid("tid", "%8x", list->results[i]);
        out_row_end();
    }
    out_list_end();
    if (*reasons)
        out_say("%s", reasons);
}

/* Gives advice for the first host that was not found or did not start. */
static void suggest_check(const struct additions *list)
{
    for (int i = 0; i < list->names.count; i++) {
        const char *name = list->names.words[i];
        const bool is_unreached = list->results[i] == PvmNoHost || list->results[i] == PvmCantStart;
        if (list->results[i] < 0 && list->results[i] != PvmDupHost && word_is_hostfile(name)) {
            out_explain("add takes names of hosts; `pvm %s </dev/null` adds the hosts of a file",
                        name);
            return;
        }
        if (is_unreached && local_count(name) == 0 && !strstr(name, " so=")) {
            const char *quote = str_has_prefix(name, "ssh ") ? "'" : "";
            out_explain("`pvm check %s%s%s` shows which steps work", quote, name, quote);
            return;
        }
    }
}

/* Another task may be trying the same hosts, and PVM 3.4's master takes one request at a time. */
static int add_in_turn(const struct additions *list)
{
    int added = pvm_addhosts(list->names.words, list->names.count, list->results);
    if (added == PvmAlready)
        out_explain("another task is adding hosts; waiting for that");
    while (added == PvmAlready && poll(NULL, 0, TURN_PAUSE_MS) == 0)
        added = pvm_addhosts(list->names.words, list->names.count, list->results);
    return added;
}

int command_add(struct console *console, int argc, char **argv)
{
    struct additions list = {0};
    int status = 1;
    int taken = 0;
    for (int i = 1; i < argc && taken >= 0; i += taken)
        taken = add_host_words(&list, argc - i, argv + i);
    if (taken >= 0)
        list.results = mem_calloc((size_t)list.names.count, sizeof(*list.results));
    if (list.results) {
        const int report = pvm_setopt(PvmAutoErr, 0); /* the reasons follow the table */
        char *paths = reach_paths(console->tid);
        struct strbuf reasons = {0}, present = {0};
        int added = add_in_turn(&list);
        pvm_setopt(PvmAutoErr, report);
        if (added < 0) {
            out_say("add: %s\n%s", pvm_text(added), reason_lines());
        } else {
            strbuf_addf(&reasons, "%s", reason_lines());
            added += await_lost_hosts(console, &list, paths, &reasons);
            print_added(&list, added, strbuf_text(&reasons), &present);
            suggest_check(&list);
            hosts_share(strbuf_text(&present)); /* also those that a run has added for itself */
            status = added == list.names.count ? 0 : 1;
        }
        notice_hosts_known(console);
        strbuf_fini(&reasons);
        strbuf_fini(&present);
        mem_free(paths);
    }
    word_list_fini(&list.names);
    mem_free(list.results);
    return status;
}

/* ---- delete, mstat ---- */

static void print_host_status(const char *name, int result, const char *good)
{
    out_row();
    out_text("host", "%24s  ", name);
    out_text(result < 0 ? "error" : "state", "%s", result < 0 ? pvm_text(result) : good);
    out_row_end();
    if (result == PvmNoHost)
        explain_no_host(name);
}

/* The first of |names| that is the host of this console; |count| if none is. */
static int find_own_host(const struct console *console, char **names, int count)
{
    const char *own = host_table_name(console->tid);
    int i = 0;
    while (i < count && !str_equal(names[i], own))
        i++;
    return i;
}

/* Returns 0 or an error. On success the daemon sends SIGTERM and disconnects, pvm_delhosts(3). */
static int delete_own_host(struct console *console, char *name)
{
    int result = 0;
    const int report = pvm_setopt(PvmAutoErr, 0);
    signals_expect_end(true);
    const int deleted = pvm_delhosts(&name, 1, &result);
    pvm_setopt(PvmAutoErr, report);
    console->leaving = deleted == 1 || (deleted == PvmSysErr && signal_pending());
    if (console->leaving)
        return 0;
    signals_expect_end(false);
    return deleted < 0 ? deleted : result;
}

static int delete_other_hosts(char **names, int count, int *results)
{
    signals_explain_delay("pvm: delete waits until the tasks there have stopped, which takes about "
                          "PVM_DEAD_AFTER if a daemon hangs; killing that pvmd shortens it\n");
    const int deleted = pvm_delhosts(names, count, results);
    signals_explain_delay(NULL);
    return deleted;
}

/* As pvm_delhosts(), but our own host goes last: no result comes back after that. */
static int delete_hosts(struct console *console, char **names, int count, int *results)
{
    const int own = find_own_host(console, names, count);
    if (own == count)
        return delete_other_hosts(names, count, results);
    int deleted = 0;
    for (int i = 0; i < count; i++) {
        results[i] = PvmDupHost;
        const int one = str_equal(names[i], names[own])
                            ? 0
                            : delete_other_hosts(names + i, 1, results + i);
        if (one < 0)
            return one;
        deleted += one;
    }
    results[own] = delete_own_host(console, names[own]);
    return results[own] == 0 ? deleted + 1 : deleted;
}

static void explain_deletion(const char *name, int result)
{
    if (result == PvmBadParam && str_equal(name, "."))
        out_explain("delete does not take \".\"; write the name that `conf` shows");
    else if (result == PvmBadParam)
        out_explain("%s is the last host; `halt` ends the virtual machine", name);
}

static int delete_now(struct console *console, int argc, char **argv)
{
    int *results = mem_calloc((size_t)argc, sizeof(*results));
    if (!results) {
        out_say("delete: no memory\n");
        return 1;
    }
    const int deleted = delete_hosts(console, argv + 1, argc - 1, results);
    if (deleted < 0) {
        out_say("delete: %s\n", pvm_text(deleted));
    } else {
        out_number("successful", "%d successful\n", deleted);
        out_head("%24s  STATUS\n", "HOST");
        out_list("hosts");
        for (int i = 1; i < argc; i++) {
            print_host_status(argv[i], results[i - 1], "deleted");
            explain_deletion(argv[i], results[i - 1]);
            if (results[i - 1] >= 0)
                notice_host_deleted(console, argv[i]);
        }
        out_list_end();
    }
    if (console->leaving)
        out_explain("this console ends with its host; the other hosts keep running");
    mem_free(results);
    return deleted != argc - 1;
}

int command_delete(struct console *console, int argc, char **argv)
{
    int count = 1;
    for (int i = 1; i < argc; i++) { /* by swaps, because the words may be owned */
        char *word = argv[i];
        if (str_equal(word, "--drain"))
            continue;
        argv[i] = argv[count];
        argv[count++] = word;
    }
    if (count == argc)
        return delete_now(console, argc, argv);
    if (count == 1)
        syntax_explain_missing(command_find(argv[0]));
    struct pvmjobs_drain *drain = count > 1 ? drain_hosts(console, argv + 1, count - 1) : NULL;
    const int status = drain ? delete_now(console, count, argv) : 1;
    if (!console->leaving) /* else its daemon is gone */
        pvmjobs_drain_close(drain);
    return status;
}

int command_mstat(struct console *console, int argc, char **argv)
{
    int status = 0;
    out_list("hosts");
    for (int i = 1; i < argc; i++) {
        const int result = pvm_mstat(argv[i]);
        print_host_status(argv[i], result, "ok");
        if (result < 0)
            status = 1;
    }
    out_list_end();
    return status;
}
