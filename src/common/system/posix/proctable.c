/* SPDX-License-Identifier: BSD-3-Clause */
/* POSIX has no call that describes another process, so this runs ps(1), with options that the BSDs,
 * macOS and Linux share. That takes milliseconds, and its table serves for a while. Only one thread
 * may ask. */
#include "system/proctable.h"

#include "base/str.h"
#include "system/capture.h"
#include "system/clock.h"

#include <ctype.h>
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { FRESH_MS = 100, START_WORDS = 5, COMMAND_READS_MAX = 3 };

struct row {
    struct process process;
    bool is_traced;
    const char *command; /* with the environment behind it, in |table.commands|; or NULL */
};

static struct {
    struct row *rows; /* by pid */
    size_t count;
    int64_t stale_ms;
    unsigned walks; /* the rows stay as they are during a walk */
    unsigned command_reads;
    struct strbuf commands;
} table;

/* With no variable of ours, ps writes alike for all and is not taken for a task's descendant. */
#define PS "/usr/bin/env", "-i", "TZ=UTC0", "PATH=/bin:/usr/bin", "ps"

static void run(char *const *argv, struct strbuf *output)
{
    capture_run(&(struct capture){.argv = argv, .is_detached = true, .output = output});
}

/* Ends the line at *|at| with a NUL, and moves on to the next. NULL after the last. */
static char *take_line(char **at)
{
    char *line = *at, *end = line ? strchr(line, '\n') : NULL;
    if (!end)
        return NULL;
    *end = '\0';
    *at = end + 1;
    return line;
}

static char *skip_word(char *at)
{
    at += strcspn(at, " ");
    return at + strspn(at, " ");
}

/* The time of the start only has to differ, so it is the hash of its words. */
static struct row parse(char *at)
{
    struct row row = {0};
    row.process.pid = (pid_t)strtol(at, &at, 10);
    row.process.parent = (pid_t)strtol(at, &at, 10);
    row.process.resident_bytes = strtoull(at, &at, 10) * 1024;
    at += strspn(at, " ");
    row.process.state = *at == 'U' ? 'D' : *at;
    row.is_traced = *at == 't' || memchr(at, 'X', strcspn(at, " "));
    const char *start = at = skip_word(at);
    for (int i = 0; i < START_WORDS; i++)
        at = skip_word(at);
    for (; start < at; start++)
        if (*start != ' ')
            row.process.started_ticks = row.process.started_ticks * 131 + (uint8_t)*start;
    size_t length = strlen(at);
    while (length > 0 && at[length - 1] == ' ')
        length--;
    str_format(row.process.name, sizeof(row.process.name), "%.*s", (int)length, at);
    return row;
}

static int by_pid(const void *one, const void *other)
{
    const pid_t a = ((const struct row *)one)->process.pid;
    const pid_t b = ((const struct row *)other)->process.pid;
    if (a == b)
        return 0;
    return a < b ? -1 : 1;
}

static void refresh(void)
{
    char *const argv[] = {PS,   "axww",  "-o", "pid=",    "-o", "ppid=",  "-o", "rss=",
                          "-o", "stat=", "-o", "lstart=", "-o", "ucomm=", NULL};
    struct strbuf output = {0};
    size_t line_count = 0;
    run(argv, &output);
    for (size_t i = 0; i < output.length; i++)
        if (output.text[i] == '\n')
            line_count++;
    free(table.rows);
    table.rows = calloc(line_count + 1, sizeof(*table.rows));
    table.count = 0;
    table.command_reads = 0;
    for (char *at = output.text, *line; table.rows && (line = take_line(&at));)
        table.rows[table.count++] = parse(line);
    if (table.rows)
        qsort(table.rows, table.count, sizeof(*table.rows), by_pid);
    strbuf_fini(&output);
    table.stale_ms = clock_monotonic_ms() + FRESH_MS;
}

static struct row *row_of(pid_t pid)
{
    const struct row key = {.process.pid = pid};
    return table.count ? bsearch(&key, table.rows, table.count, sizeof(key), by_pid) : NULL;
}

static const struct row *current_row_of(pid_t pid)
{
    if (pid <= 0 || (kill(pid, 0) < 0 && errno == ESRCH))
        return NULL;
    if (!table.walks && (clock_monotonic_ms() >= table.stale_ms || (table.count && !row_of(pid))))
        refresh();
    return row_of(pid);
}

bool proctable_read(pid_t pid, struct process *process)
{
    const struct row *row = current_row_of(pid);
    *process = row ? row->process : (struct process){.pid = pid};
    return row;
}

bool proctable_name(pid_t pid, char *name, size_t size_bytes)
{
    return false;
}

static void read_commands(void)
{
    for (size_t i = 0; i < table.count; i++)
        table.rows[i].command = NULL;
    strbuf_fini(&table.commands);
    run((char *const[]){PS, "xeww", "-o", "pid=", "-o", "command=", NULL}, &table.commands);
    for (char *at = table.commands.text, *line; (line = take_line(&at));) {
        struct row *row = row_of((pid_t)strtol(line, &line, 10));
        if (row)
            row->command = line;
    }
    table.command_reads++;
}

/* Inside an exec a process shows no variables. */
static bool may_be_in_exec(const struct row *row)
{
    return (row->process.state == 'R' || row->process.state == 'D') && row->command &&
           !strchr(row->command, '=');
}

static bool is_variable(const char *word)
{
    const char *end = word;
    while (isalnum((unsigned char)*end) || *end == '_')
        end++;
    return end > word && *end == '=';
}

/* ps parts the arguments and variables by blanks, so a variable ends where another may begin. */
size_t proctable_environment(pid_t pid, char *bytes, size_t size_bytes)
{
    const struct row *row = current_row_of(pid);
    while (row && (table.command_reads == 0 ||
                   (table.command_reads < COMMAND_READS_MAX && may_be_in_exec(row))))
        read_commands();
    if (!row || !row->command)
        return 0;
    size_t length = 0;
    for (const char *at = row->command; *at && length + 1 < size_bytes; at++)
        bytes[length++] = *at == ' ' && is_variable(at + 1) ? '\0' : *at;
    bytes[length] = '\0';
    return length + 1;
}

bool proctable_is_traced(pid_t pid)
{
    const struct row *row = current_row_of(pid);
    return row && row->is_traced;
}

int64_t proctable_proportional_bytes(pid_t pid)
{
    return -1;
}

void proctable_each(void (*visit)(void *context, pid_t pid), void *context)
{
    const pid_t self = getpid();
    if (table.walks++ == 0)
        refresh();
    for (size_t i = 0; i < table.count; i++)
        if (table.rows[i].process.pid != self && table.rows[i].process.pid > 0)
            visit(context, table.rows[i].process.pid);
    table.walks--;
}
