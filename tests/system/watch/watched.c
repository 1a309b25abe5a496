/* SPDX-License-Identifier: BSD-3-Clause */
/* watched SITES REPORT COMMAND... [';' COMMAND...]...
 *
 * Runs each command as a job under one watch, and appends its record to REPORT: a line "job", one
 * with the gap, and one with the words and the name of each entry. Exits as the last command. */
#include "base/str.h"
#include "run/watch/watch.h"
#include "system/open_hook.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

extern char **environ;

static void print_entry(FILE *report, const struct open_record *record,
                        const struct open_entry *entry)
{
    static const char *const words[] = {
        "existed",      "directory",      "link",          "special",         "read",
        "read-first",   "read-old",       "executed",      "looked",          "looked-first",
        "missed",       "missed-earlier", "found-nothing", "removed-nothing", "locked",
        "locked-alone", "excluded",       "listed",        "walked",          "searched",
        "new",          "created",        "emptied",       "written",         "appended",
        "overwritten",  "replaced",       "made",          "removed",         "renamed",
        "mode",         "measured"};
    for (size_t bit = 0; bit < sizeof(words) / sizeof(*words); bit++) {
        if (entry->flags & 1U << bit)
            fprintf(report, "%s ", words[bit]);
    }
    fprintf(report, "readers=%u writers=%u size=%ju last-read=%u\t%s\n", entry->reader_count,
            entry->writer_count, (uintmax_t)entry->first.size_bytes,
            entry->moments[OPEN_LAST_READ].tick, open_entry_name(record, entry));
}

static void print_record(const char *path, const struct open_record *record)
{
    struct strbuf gap = {};
    FILE *report = fopen(path, "ae");
    if (!report)
        exit(2);
    if (record->gap != OPEN_GAP_NONE)
        watch_explain_gap(record->gap, record->gap_program, &gap);
    fprintf(report, "job\n%s\n", strbuf_text(&gap));
    for (const struct open_entry *entry = nullptr; (entry = open_record_next(record, entry));)
        print_entry(report, record, entry);
    fclose(report);
    strbuf_fini(&gap);
}

static int run_job(struct watch *watch, char **command)
{
    struct spawn_plan plan = {.path = *command, .argv = command, .environment = environ};
    int status = 0;
    watch_attach(watch, &plan);
    const pid_t child = fork();
    if (child == 0) {
        execve(plan.path, plan.argv, plan.environment);
        _exit(127);
    }
    waitpid(child, &status, 0);
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

int main(int argc, char **argv)
{
    static struct watch watch;
    int status = 2;
    if (argc > 5 && str_equal(argv[1], OPEN_HOOK_OPTION))
        return open_hook_main(argv + 2);
    if (argc < 4 || watch_open(&watch, &(struct watch_plan){
                                           .directory = ".",
                                           .site_count = (uint32_t)strtoul(argv[1], nullptr, 10)}))
        return 2;
    for (char **command = argv + 3, **end; command < argv + argc; command = end + 1) {
        for (end = command; *end && !str_equal(*end, ";");)
            end++;
        *end = nullptr;
        status = run_job(&watch, command);
        print_record(argv[2], watch_read(&watch));
        if (end + 1 < argv + argc && watch_empty(&watch, ".", nullptr) != 0)
            return 2;
    }
    watch_close(&watch);
    return status;
}
