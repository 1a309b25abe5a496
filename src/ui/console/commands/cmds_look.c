/* SPDX-License-Identifier: BSD-3-Clause */
/* Commands that query the daemons (core/inquiry.h): status, why, stack, log, nodes and ps -e. */
#include "console/commands/cmds.h"
#include "console/common/inquire.h"
#include "console/common/lastlog.h"

#include "base/mem.h"
#include "base/str.h"
#include "console/status/overview.h"
#include "console/status/reach.h"
#include "health/waits.h"
#include "publish/host_table.h"
#include "system/clock.h"

#include <stdlib.h>
#include <string.h>

/* ---- status ---- */

enum {
    STATUS_HOSTS_MAX = 16, /* rows, to fit one screen */
    STATUS_PROGRAMS_MAX = 8,
    STATUS_FAILURES_MAX = 4,
    STATUS_ASKS_S = 2, /* for so long it asks waiting tasks */
    WHY_ASKS_S = 20,
    UP_WIDTH = 13, /* of that column, if PATH follows */
    HOLDERS_TEXT_BYTES = 160
};

/* Tables have task ids without the t. */
static const char *bare_tid(struct facts *facts, const char *name)
{
    const char *tid = facts_text(facts, name, "-");
    return *tid == 't' ? tid + 1 : tid;
}

/* The hosts of |paths| that have not answered. */
static void show_absent_hosts(const char *paths, const char *report)
{
    char path[PATH_TEXT_BYTES];
    out_list("paths");
    FACTS_EACH(facts, paths) {
        const char *name = facts_text(&facts, "host", "-");
        path_describe(&facts, path);
        out_facts(&facts);
        if (!reach_lists(report, name))
            out_head("%24s %8s %7s %6s %4s %6s %7s %8s  %-*s%s\n", name, "-", "-", "-", "-", "-",
                     "-", "-", UP_WIDTH, "-", path);
    }
    out_list_end();
}

/* |paths| may be NULL. */
static void show_hosts(const char *report, const char *paths, int own_host)
{
    char up[DURATION_BYTES], path[PATH_TEXT_BYTES] = "";
    int rows = 0;
    const int up_width = paths ? UP_WIDTH : 0;
    out_head("%24s %8s %7s %6s %4s %6s %7s %8s  %-*s%s\n", "HOST", "DTID", "ROLE", "LOAD", "CPUS",
             "TASKS", "ENDED", "QUEUED", up_width, "UP", paths ? "PATH" : "");
    out_list("hosts");
    FACTS_EACH(facts, report) {
        const int tid = facts_tid(&facts, "tid");
        if (paths && tid != own_host)
            reach_path_of(paths, facts_text(&facts, "host", ""), path);
        else if (paths)
            str_copy(path, sizeof(path), "-");
        out_facts(&facts);
        if (rows++ < STATUS_HOSTS_MAX)
            out_head("%24s %8s %7s %6.2f %4.0f %6.0f %7.0f %7.0fK  %-*s%s\n",
                     facts_text(&facts, "host", "-"), bare_tid(&facts, "tid"),
                     facts_text(&facts, "role", "-"), facts_number(&facts, "load", 0),
                     facts_number(&facts, "cpus", 0), facts_number(&facts, "tasks", 0),
                     facts_number(&facts, "ended", 0),
                     facts_number(&facts, "queued_bytes", 0) / 1024, up_width,
                     duration_text(facts_number(&facts, "up", 0), up), path);
    }
    out_list_end();
    if (paths)
        show_absent_hosts(paths, report);
    if (rows > STATUS_HOSTS_MAX)
        out_head("%24s and %d more hosts: conf lists them\n", "", rows - STATUS_HOSTS_MAX);
}

static void show_addresses(int own_host)
{
    int rows = 0;
    out_list("addresses");
    FACTS_EACH(facts, inquire_quietly("addresses", own_host)) {
        if (out_is_json())
            out_facts(&facts);
        else if (rows++ < STATUS_HOSTS_MAX)
            out_head("%s is reached at %s\n", facts_text(&facts, "host", "-"),
                     facts_text(&facts, "address", "-"));
    }
    out_list_end();
}

static void show_slurm_jobs(const char *report)
{
    char left[DURATION_BYTES];
    FACTS_EACH(facts, report) {
        const char *job = facts_text(&facts, "job", NULL);
        const double left_s = facts_number(&facts, "time_left", -1);
        const char *queue = facts_text(&facts, "queue", NULL);
        if (queue)
            out_head("%s: %s\n", facts_text(&facts, "host", ""), queue);
        if (job && left_s >= 0)
            out_head(TIME_LEFT_FORMAT, duration_text(left_s, left), job);
    }
}

/* Detached runs and Python's jobs both count as "holds_jobs", and only the runs are listed. */
static void describe_jobs(struct strbuf *text)
{
    FACTS_EACH(facts, inquire_quietly("absent", pvm_tidtohost(pvm_mytid()))) {
        const char *runs = facts_text(&facts, "runs", "");
        strbuf_addf(text, *runs ? ", detached runs (%s)" : ", Python jobs until pvm.forget()%s",
                    runs);
    }
}

/* Prints them in |format|, if the first host of |report| says that the machine is temporary. */
static void print_holders(const char *report, void (*print)(const char *format, ...),
                          const char *format)
{
    struct facts facts = {0};
    struct strbuf text = {0};

    facts_next(&facts, &report);
    const double tasks = facts_number(&facts, "holders", -1);
    const double away = facts_number(&facts, "holders_away", 0);
    strbuf_addf(&text, "this console");
    if (tasks > 1)
        strbuf_addf(&text, ", %.0f other task%s", tasks - 1, tasks > 2 ? "s" : "");
    if (away > 0)
        strbuf_addf(&text, ", %.0f unreachable host%s", away, away > 1 ? "s" : "");
    if (*facts_text(&facts, "holds_output", ""))
        strbuf_addf(&text, ", a team's output until `pvm halt`");
    else if (tasks >= 0 && facts_number(&facts, "holds_jobs", 0) > 0)
        describe_jobs(&text);
    if (tasks >= 0)
        print(format, HOLDERS_TEXT_BYTES - 1, strbuf_text(&text));
    strbuf_fini(&text);
    facts_fini(&facts);
}

/* Every host has the same list. */
static void show_rescued_output(const char *report)
{
    FACTS_EACH(facts, report) {
        const char *hosts = facts_text(&facts, "holds_output", "");
        if (*hosts)
            out_head("Output: a team has lost its pvm, and `pvm log -0 %s` shows what it has "
                     "printed\n", hosts);
        break;
    }
}

static void show_teams(int own_host)
{
    const char *report = inquire_quietly("teams", own_host);
    out_list("teams");
    FACTS_EACH(facts, report) {
        struct strbuf text = {0};
        team_describe(&facts, &text);
        out_head("Team: %s\n", strbuf_text(&text));
        out_facts(&facts);
        strbuf_fini(&text);
    }
    out_list_end();
}

void temporary_explain(const struct console *console)
{
    print_holders(inquire_quietly("host", pvm_tidtohost(console->tid)), out_explain,
                  "this virtual machine is temporary, and halts when its holders have gone: %.*s");
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static void print_program(const char *name, int task_count, int row)
{
    if (row > STATUS_PROGRAMS_MAX && !out_is_json())
        return;
    out_row();
    out_text("name", row == 1 ? "Tasks: %s" : "       %s", *name ? name : "(not spawned)");
    out_number("tasks", "  x %d", task_count);
    out_row_end();
}

/* How many tasks there are of each program, in the order of their names. */
static void show_programs(const struct map *tasks)
{
    int name_count = 0;
    int rows = 0;
    const char **names = mem_calloc(tasks->count + 1, sizeof(*names));
    if (!names)
        return;
    for (size_t i = 0; i < tasks->count; i++) {
        const struct overview_task *task = tasks->entries[i].value;
        if (task->spawned_as)
            names[name_count++] = task->spawned_as;
    }
    qsort(names, (size_t)name_count, sizeof(*names), compare_names);
    out_list("programs");
    for (int i = 0, first = 0; i < name_count; i++) {
        if (i + 1 < name_count && strcmp(names[i], names[i + 1]) == 0)
            continue;
        print_program(names[first], i + 1 - first, ++rows);
        first = i + 1;
    }
    out_list_end();
    if (rows > STATUS_PROGRAMS_MAX)
        out_head("       and %d more programs: ps -a lists the tasks\n",
                 rows - STATUS_PROGRAMS_MAX);
    mem_free(names);
}

static void show_failures(const char *report)
{
    char ago[DURATION_BYTES];
    int rows = 0;
    out_list("failures");
    FACTS_EACH(facts, report) {
        const char *how = failure_words(&facts);
        if (!how || (++rows > STATUS_FAILURES_MAX && !out_is_json()))
            continue;
        out_facts(&facts);
        out_head("%s%s \"%s\" on %s: %s, %s ago\n", rows == 1 ? "Failed: " : "        ",
                 facts_text(&facts, "task", "-"), facts_text(&facts, "name", ""),
                 facts_text(&facts, "host", "-"), how,
                 duration_text(facts_number(&facts, "ago", 0), ago));
    }
    out_list_end();
}

int command_status(struct console *console, int argc, char **argv)
{
    struct overview overview;
    const int own_host = pvm_tidtohost(console->tid);
    char *paths = reach_paths(own_host);
    /* Programs take a host without a row for removed. One whose ssh is lost gets a row anyway. */
    char *report = overview_begin(&overview, argv[0], out_is_json() && !paths);
    if (report)
        show_hosts(report, paths, own_host);
    mem_free(paths);
    if (!report)
        return 1;
    show_slurm_jobs(report);
    print_holders(report, out_head, "Temporary: halts when its holders have gone: %.*s\n");
    show_rescued_output(report);
    reach_explain_pairs(report);
    const int status = overview_take(&overview, console, report, STATUS_ASKS_S);
    if (status == 0) {
        show_addresses(own_host);
        show_programs(&overview.tasks);
        show_teams(own_host);
        show_failures(strbuf_text(&overview.ended));
        overview_show(&overview);
    }
    overview_fini(&overview);
    mem_free(report);
    return status;
}

/* ---- tasks that ended ---- */

int ended_print(int where)
{
    char ago[DURATION_BYTES];
    const char *report = inquire("ps", "ended", where, 0, "");
    if (!report)
        return 1;
    out_head("%24s %8s %10s %12s %9s %9s %9s COMMAND\n", "HOST", "TID", "HOW", "AGO", "USER s",
             "SYSTEM s", "KIB");
    bool lacks_memory = false;
    out_list("ended");
    FACTS_EACH(facts, report) {
        lacks_memory |= facts_number(&facts, "memory_kib", 0) < 1;
        out_facts(&facts);
        out_head("%24s %8s %10s %12s %9.2f %9.2f %9.0f %s\n", facts_text(&facts, "host", "-"),
                 bare_tid(&facts, "task"), facts_text(&facts, "how", "-"),
                 duration_text(facts_number(&facts, "ago", 0), ago),
                 facts_number(&facts, "user", 0), facts_number(&facts, "system", 0),
                 facts_number(&facts, "memory_kib", 0), facts_text(&facts, "name", "-"));
    }
    out_list_end();
    if (lacks_memory && !out_is_json())
        out_explain("0 KIB means unknown: the task used no more than its daemon once did");
    return 0;
}

/* ---- why ---- */

enum { GROUP_BYTES = 4097 }; /* the longest name of a group */

/* The first of the |missing| members that waits for one task or in another call of a group, or
 * 0. */
static int first_blocked(const char *missing, const char *call)
{
    struct facts facts = {0};
    int tid;
    while ((tid = facts_next_tid(&missing))) {
        const char *report = inquire_quietly("wait", tid);
        if (!facts_next(&facts, &report) || !str_equal(facts_text(&facts, "state", ""), "waits")) {
            tid = 0; /* each question to a task that runs takes half a second */
            break;
        }
        if (facts_tid(&facts, "from") || !str_equal(facts_text(&facts, "call", call), call))
            break;
    }
    facts_fini(&facts);
    return tid;
}

/* Prints the members of |group| that have not reached |call|. If the call needs all members,
 * returns the only missing member, or a missing member that is blocked itself. Else returns 0. */
static int print_missing(const char *command, const char *group, const char *call)
{
    int alone = 0;
    const char *report = inquire(command, "gates", 0, 0, "");
    FACTS_EACH(facts, report) {
        if (strcmp(facts_text(&facts, "group", ""), group) != 0 ||
            strcmp(facts_text(&facts, "call", ""), call) != 0)
            continue;
        const char *missing = facts_text(&facts, "missing", "");
        const double count = facts_number(&facts, "count", 0);
        const double came = facts_number(&facts, "came", 0);
        const double members = facts_number(&facts, "members", 0);
        out_facts(&facts);
        out_head("    %.0f of %.0f have arrived%s%s", came, count, *missing ? ", not yet " : "",
                 missing);
        if (count > members)
            out_head("; %.0f more must join", count - members);
        out_head("\n");
        if (members == count)
            alone = came + 1 == count ? tid_parse(missing) : first_blocked(missing, call);
        break; /* first_blocked() may have replaced the report */
    }
    return MAX_OF(alone, 0);
}

static void print_unread(struct facts *facts)
{
    const double count = facts_number(facts, "unread", 0);
    if (count > 0)
        out_head("; %s wait%s unread", facts_text(facts, "unread_kinds", ""), count > 1 ? "" : "s");
}

/* Prints the state of |task|. Returns the one task that it waits for without a time limit, 0 if
 * there is no such task, or -1 if the inquiry failed. |age_s| is that of the wait, or -1. */
static int print_wait(const char *command, struct seen_task *task, double *age_s)
{
    char text[512];
    char since[DURATION_BYTES];
    char shown[16];
    int from = 0, rows = 0;
    char group[GROUP_BYTES] = "", call[32] = "";
    str_format(shown, sizeof(shown), "t%x", (unsigned)task->tid);
    const char *report = inquire(command, "wait", task->tid, 0, shown);
    if (!report)
        return -1;
    waits_take(&(struct map){0}, task, report, 0);
    FACTS_EACH(facts, report) {
        const char *sender = facts_text(&facts, "from", NULL);
        const double seconds = facts_number(&facts, "for", -1);
        const double left = facts_number(&facts, "left", -1);
        *age_s = seconds;
        from = ++rows == 1 && sender && left < 0 ? tid_parse(sender) : 0;
        str_copy(group, sizeof(group), facts_text(&facts, "group", ""));
        str_copy(call, sizeof(call), facts_text(&facts, "call", ""));
        out_facts(&facts);
        state_describe(&facts, text, sizeof(text));
        out_head("%s \"%s\" on %s ", facts_text(&facts, "task", shown),
                 facts_text(&facts, "name", ""), facts_text(&facts, "host", "-"));
        if (facts_number(&facts, "member", -1) >= 0)
            out_head("(member %.0f) ", facts_number(&facts, "member", 0));
        out_head("%s", text);
        if (seconds >= 0)
            out_head(", for %s", duration_text(seconds, since));
        if (left >= 0)
            out_head(" and %s more at most", duration_text(left, since));
        print_unread(&facts);
        out_head("\n");
    }
    return *group ? print_missing(command, group, call) : from;
}

enum { CHAIN_MAX = 32 };

/* Each task was asked separately since |began_ms|, so a cycle is a deadlock only if its waits
 * overlap (health/waits.h). */
static void print_cycle(const struct seen_task *cycle, const double *ages_s, int count,
                        int64_t began_ms)
{
    const double needed_s = (double)(clock_monotonic_ms() - began_ms) / 1000 + WAITS_OVERLAP_S;
    bool is_proven = true;
    for (int i = 0; i < count; i++) {
        if (waits_is_under_way(&cycle[(i + 1) % count], &cycle[i])) {
            out_say("A message of t%x is on its way to t%x.\n",
                    (unsigned)cycle[(i + 1) % count].tid, (unsigned)cycle[i].tid);
            return;
        }
        is_proven &= ages_s[i] < 0 || ages_s[i] > needed_s;
    }
    out_say(is_proven ? "These wait for each other: none of them can continue.\n"
                      : "These waits have just begun, and a message may be on its way.\n");
}

/* Follows the chain of waiting tasks until it ends or forms a cycle. */
static int print_chain(const char *command, int tid)
{
    const int64_t began_ms = clock_monotonic_ms();
    struct seen_task chain[CHAIN_MAX] = {0};
    double ages_s[CHAIN_MAX] = {0};
    int count = 0;
    while (tid > 0 && count < CHAIN_MAX) {
        int i = 0;
        while (i < count && chain[i].tid != tid)
            i++;
        if (i < count) {
            print_cycle(chain + i, ages_s + i, count - i, began_ms);
            break;
        }
        chain[count].tid = tid;
        tid = print_wait(command, &chain[count], &ages_s[count]);
        count++;
    }
    for (int i = 0; i < count; i++)
        mem_free(chain[i].tallies);
    return tid < 0 && count == 1 ? 1 : 0;
}

static int explain_machine(const struct console *console, const char *command)
{
    struct overview overview;
    char *hosts = overview_begin(&overview, command, false);
    if (!hosts)
        return 1;
    reach_explain_pairs(hosts);
    const int status = overview_take(&overview, console, hosts, WHY_ASKS_S);
    if (status == 0)
        overview_explain(&overview);
    overview_fini(&overview);
    mem_free(hosts);
    return status;
}

int command_why(struct console *console, int argc, char **argv)
{
    int status = 0;
    if (argc == 1)
        return explain_machine(console, argv[0]);
    reach_explain();
    out_list("tasks");
    for (int i = 1; i < argc; i++) {
        const int tid = tid_read(argv[i]);
        if (tid < 0 || print_chain(argv[0], tid) != 0)
            status = 1;
    }
    out_list_end();
    return status;
}

/* ---- stack, log ---- */

static void print_text(const char *name, const char *shown, const char *text)
{
    out_row();
    out_text(name, "", shown);
    out_text("text", "%s", text);
    if (out_is_json())
        out_row_end();
}

int command_stack(struct console *console, int argc, char **argv)
{
    int status = 0;
    out_list("tasks");
    for (int i = 1; i < argc; i++) {
        const int tid = tid_read(argv[i]);
        const char *text = tid < 0 ? NULL : inquire(argv[0], "stack", tid, 0, argv[i]);
        if (text)
            print_text("task", argv[i], text);
        else
            status = 1;
    }
    out_list_end();
    return status;
}

enum { LOG_LINES = 20 };

/* Without a daemon there is one log, whichever hosts were named. */
static int print_last_log(uint64_t lines)
{
    const char *text = lastlog_text(lines);
    out_list("hosts");
    if (text)
        print_text("host", ".", text);
    out_list_end();
    return text ? 0 : 1;
}

int command_log(struct console *console, int argc, char **argv)
{
    char *standard[] = {".", NULL};
    int64_t lines = LOG_LINES;
    int status = 0;
    char **names = argv + 1;
    if (argc > 1 && argv[1][0] == '-') {
        if (!number_option_read(argv[1], 0, INT32_MAX, &lines))
            return 1;
        names++;
    }
    if (console->tid <= 0)
        return print_last_log((uint64_t)lines);
    out_list("hosts");
    for (char **name = *names ? names : standard; *name; name++) {
        const int tid = str_equal(*name, ".") ? pvm_tidtohost(console->tid) : host_table_tid(*name);
        const char *text = tid < 0 ? NULL : inquire(argv[0], "log", tid, (int)lines, *name);
        if (tid < 0)
            explain_no_host(*name);
        if (text)
            print_text("host", *name, text);
        else
            status = 1;
    }
    out_list_end();
    return status;
}

/* ---- nodes ---- */

int command_nodes(struct console *console, int argc, char **argv)
{
    int rows = 0;
    const char *report = inquire(argv[0], "nodes", 0, 0, "");
    if (!report)
        return 1;
    out_list("nodes");
    FACTS_EACH(facts, report) {
        out_facts(&facts);
        if (rows++ == 0)
            out_head("%24s %5s %5s  %-16s %s\n", "HOST", "NODE", "STATE", "NAME", "TASKS");
        out_head("%24s %5.0f %5s  %-16s %s\n", facts_text(&facts, "host", "-"),
                 facts_number(&facts, "node", 0), facts_text(&facts, "state", "-"),
                 facts_text(&facts, "name", "-"), facts_text(&facts, "tasks", ""));
    }
    out_list_end();
    if (!rows)
        out_head("no compute nodes are held\n");
    return 0;
}
