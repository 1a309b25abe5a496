/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Commands about tasks: ps, pstat, kill, sig. Starting tasks: cmds_spawn.c. Layout: CON-17, CON-19.
 */
#include "console/commands/cmds.h"

#include "base/check.h"
#include "base/each.h"
#include "base/str.h"
#include "console/commands/syntax.h"
#include "console/common/inquire.h"
#include "publish/host_table.h"

#include <signal.h>
#include <string.h>

/* ---- the table of tasks ---- */

void task_head_print(bool is_long)
{
    out_head("%24s %8s%s   FLAG 0x COMMAND\n", "HOST", "TID", is_long ? "     PTID    PID" : "");
}

/* State as ps prints it: the bits of ti_flag, high bit first (CST-14). */
static void flags_format(int flags, char *text, size_t size_bytes)
{
    static const struct {
        int bit;
        char letter;
    } letters[] = {{0x400, 'T'}, {0x200, 'H'}, {0x100, 'R'}, {0x20, 's'},
                   {0x10, 'o'},  {8, 'a'},     {4, 'c'},     {2, 'f'}};
    size_t used = str_format(text, size_bytes, "%x", (unsigned)flags);
    char separator = '/';
    ARRAY_EACH(row, letters, ARRAY_LEN(letters)) {
        if (flags & row->bit) {
            used += str_format(text + used, size_bytes - used, "%c%c", separator, row->letter);
            separator = ',';
        }
    }
}

void task_row_print(const struct console *console, const struct pvmhostinfo *hosts, int host_count,
                    const struct pvmtaskinfo *task, bool is_long)
{
    char flags[64];
    const char *name = task->ti_a_out && *task->ti_a_out ? task->ti_a_out : "-";
    flags_format(task->ti_flag, flags, sizeof(flags));
    out_row();
    out_text("host", "%24s ", host_name(hosts, host_count, task->ti_host));
    if (out_is_json() || (task->ti_tid != console->tid && task->ti_tid != 0))
        out_tid("tid", "%8x", task->ti_tid);
    else
        out_head("%8s", task->ti_tid ? "(cons)" : "-");
    if (out_is_json() ? task->ti_ptid > 0 : task->ti_ptid && is_long)
        out_tid("parent", " %8x", task->ti_ptid);
    else if (is_long)
        out_head(" %8s", "-");
    if (is_long || out_is_json())
        out_number("pid", " %6d", task->ti_pid);
    out_text("flags", " %9s", flags);
    out_text("name", " %-12s", name);
    out_row_end();
}

/* ---- ps ---- */

struct ps_options {
    int where; /* for pvm_tasks(); if negative, the host of this console */
    bool is_long;
    bool is_everything;
    bool has_ended;
    int status;
};

static void place_option_read(struct ps_options *options, char letter, const char *value)
{
    options->where = letter == 'h' ? tid_read(value) : host_table_tid(value);
    if (options->where == PvmNoHost) {
        out_say("unknown host %s\n", value);
        explain_no_host(value);
    }
    if (options->where < 0)
        options->status = 1;
}

/* Parses one group of flags. The value of h or n is the rest of |word|, or else |next|. Returns
 * true if it consumed |next|. */
static bool letters_read(struct ps_options *options, const char *word, const char *next)
{
    for (const char *letter = word + 1; *letter; letter++) {
        switch (*letter) {
        case 'a':
            options->where = 0;
            break;
        case 'e':
            options->has_ended = true;
            break;
        case 'l':
            options->is_long = true;
            break;
        case 'x':
            options->is_everything = true;
            break;
        case 'h':
        case 'n': {
            const char *value = letter[1] || !next ? letter + 1 : next;
            place_option_read(options, *letter, value);
            return value == next;
        }
        default:
            out_say("unknown flag -%c\n", *letter);
            options->status = 1;
        }
    }
    return false;
}

int command_ps(struct console *console, int argc, char **argv)
{
    struct ps_options options = {.where = -1};
    struct pvmhostinfo *hosts;
    struct pvmtaskinfo *tasks;
    int host_count;
    int task_count;
    for (int i = 1; i < argc; i++) {
        if (argv[i][0] == '-' && argv[i][1] != '-' && letters_read(&options, argv[i], argv[i + 1]))
            i++;
    }
    const int result = pvm_config(&host_count, NULL, &hosts);
    if (result < 0) {
        out_say("ps: %s\n", pvm_text(result));
        return 1;
    }
    if (options.where < 0)
        options.where = pvm_tidtohost(console->tid);
    if (options.has_ended)
        return ended_print(options.where) | options.status;
    if (pvm_tasks(options.where, &task_count, &tasks) < 0)
        return 1;
    task_head_print(options.is_long);
    out_list("tasks");
    ARRAY_EACH(task, tasks, task_count) {
        if (options.is_everything || (task->ti_tid != 0 && task->ti_tid != console->tid))
            task_row_print(console, hosts, host_count, task, options.is_long);
    }
    out_list_end();
    return options.status;
}

/* ---- pstat, kill, sig ---- */

int command_pstat(struct console *console, int argc, char **argv)
{
    int status = 0;
    out_list("tasks");
    for (int i = 1; i < argc; i++) {
        const int tid = tid_read(argv[i]);
        const int result = tid < 0 ? PvmBadParam : pvm_pstat(tid);
        out_row();
        if (tid < 0)
            out_text("tid", "%9s  ", argv[i]);
        else
            out_tid("tid", "t%8x  ", tid);
        out_text(result < 0 ? "error" : "state", "%s", result < 0 ? pvm_text(result) : "run");
        out_row_end();
        if (result < 0)
            status = 1;
    }
    out_list_end();
    return status;
}

/* pvm_sendsig() does not report a missing task, so check first. */
static bool task_exists(int tid)
{
    const int report = pvm_setopt(PvmAutoErr, 0);
    const int result = pvm_pstat(tid);
    pvm_setopt(PvmAutoErr, report);
    return result >= 0;
}

/* Sends signal |number| to the task that |word| names. */
static int signal_send(const struct console *console, const char *word, int number)
{
    const int tid = tid_read(word);
    if (tid < 0)
        return 1;
    if (tid == console->tid) {
        out_say("t%x: that's me.\n", (unsigned)tid);
        return 1;
    }
    return task_exists(tid) ? pvm_sendsig(tid, number) < 0 : explain_no_task(tid);
}

/* `pvm PROGRAM` is the owner of its tasks, but not their parent. */
static int kill_owned_tasks(const struct console *console, int owner, int host, bool *has_any)
{
    int status = 0;
    FACTS_EACH(facts, inquire_quietly("owned", host)) {
        const int tid = facts_tid(&facts, "task");
        if (facts_tid(&facts, "owner") != owner || tid == console->tid)
            continue;
        *has_any = true;
        if (pvm_kill(tid) < 0)
            status = 1;
    }
    return status;
}

static int children_kill(const struct console *console, const char *word)
{
    const int parent = tid_read(word);
    struct pvmtaskinfo *tasks;
    int count;
    int status = 0;
    bool is_known = false;
    if (parent < 0 || pvm_tasks(0, &count, &tasks) < 0)
        return 1;
    ARRAY_EACH(task, tasks, count) {
        is_known |= task->ti_ptid == parent || task->ti_tid == parent;
        if (task->ti_ptid == parent && task->ti_tid > 0 && task->ti_tid != console->tid)
            status |= pvm_kill(task->ti_tid) < 0;
    }
    HOST_TABLE_EACH(host)
        status |= kill_owned_tasks(console, parent, host->hi_tid, &is_known);
    /* A run has printed this command, but the tasks may have ended since. */
    is_known = is_known || strstr(inquire_quietly("owner", parent), "killed 1");
    return is_known ? status : explain_no_task(parent);
}

int command_kill(struct console *console, int argc, char **argv)
{
    const bool children = str_equal(argv[1], "-c");
    if (argv[1][0] == '-' && !children) {
        out_say("unknown flag %s\n", argv[1]);
        out_explain("kill sends SIGTERM; for another signal write `sig KILL TID`");
        return 1;
    }
    if (argc < 2 + children) {
        out_say("incorrect arg count\n");
        syntax_explain_missing(command_find(argv[0]));
        return 1;
    }
    int status = 0;
    for (int i = 1 + children; i < argc; i++)
        status |= children ? children_kill(console, argv[i])
                           : signal_send(console, argv[i], SIGTERM);
    return status;
}

static const struct {
    const char *name;
    int number;
} signals[] = {
#define SIGNAL(name) {#name, SIG##name}
    SIGNAL(HUP),  SIGNAL(INT),  SIGNAL(QUIT), SIGNAL(ABRT), SIGNAL(KILL), SIGNAL(ALRM),
    SIGNAL(TERM), SIGNAL(USR1), SIGNAL(USR2), SIGNAL(STOP), SIGNAL(TSTP), SIGNAL(CONT),
#undef SIGNAL
};

const char *signal_name(int index)
{
    return index < (int)ARRAY_LEN(signals) ? signals[index].name : NULL;
}

/* -1 when |text| is neither a number nor a name known here. */
static int signal_parse(const char *text)
{
    int64_t number;
    if (str_to_i64(text, &number) == 0)
        return number >= 0 && number <= INT32_MAX ? (int)number : -1;
    if (str_has_prefix(text, "SIG"))
        text += 3;
    ARRAY_EACH(known, signals, ARRAY_LEN(signals)) {
        if (str_equal(text, known->name))
            return known->number;
    }
    return -1;
}

int command_sig(struct console *console, int argc, char **argv)
{
    const int number = signal_parse(argv[1]);
    if (number < 0) {
        out_refuse("%s is not a signal; the signal comes first, as a number or a name: "
                   "`sig STOP TID`", argv[1]);
        return 1;
    }
    int status = 0;
    for (int i = 2; i < argc; i++)
        status |= signal_send(console, argv[i], number);
    return status;
}
