/* SPDX-License-Identifier: BSD-3-Clause */
/* Parses signals and the milliseconds between them. */
#include "run/util/termseq.h"

#include "base/check.h"
#include "base/each.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum { DEFAULT_WAIT_US = 1000000, WAIT_MS_MAX = 24 * 3600 * 1000 };

/* Only the numbers that all systems agree on are taken; 0 = none. */
static const struct {
    const char *name;
    long number;
    int signal;
} signals[] = {{"HUP", 1, SIGHUP},    {"INT", 2, SIGINT},   {"QUIT", 3, SIGQUIT},
               {"ABRT", 6, SIGABRT},  {"KILL", 9, SIGKILL}, {"ALRM", 14, SIGALRM},
               {"TERM", 15, SIGTERM}, {"USR1", 0, SIGUSR1}, {"USR2", 0, SIGUSR2},
               {"CONT", 0, SIGCONT},  {"STOP", 0, SIGSTOP}, {"TSTP", 0, SIGTSTP},
               {"XCPU", 0, SIGXCPU},  {"PIPE", 13, SIGPIPE}};

/* Reads one and moves *|at| behind it; 0 if there is none. */
static int read_signal(const char **at)
{
    const char *name = *at + (strncasecmp(*at, "SIG", 3) == 0 ? 3 : 0);
    const size_t length = strcspn(name, ",");
    char *end;
    const long number = strtol(name, &end, 10);
    *at = name + length;
    ARRAY_EACH(known, signals, ARRAY_LEN(signals))
        if ((strlen(known->name) == length && !strncasecmp(name, known->name, length)) ||
            (end == *at && number > 0 && number == known->number))
            return known->signal;
    return 0;
}

static bool read_step(const char **at, struct termseq_step *step)
{
    *step = (struct termseq_step){read_signal(at), DEFAULT_WAIT_US};
    if (!step->signal || !**at)
        return step->signal != 0;
    char *end;
    const double wait_ms = strtod(*at + 1, &end);
    if (end == *at + 1 || !(wait_ms >= 0 && wait_ms <= WAIT_MS_MAX) || (*end && *end != ','))
        return false;
    step->wait_us = (uint64_t)(wait_ms * 1000);
    *at = *end == ',' ? end + 1 : end;
    return true;
}

bool termseq_parse(const char *text, struct termseq *sequence)
{
    struct termseq_step step;
    bool has_killed = false;
    *sequence = (struct termseq){0};
    for (const char *at = text && *text ? text : "TERM"; *at;) {
        if (!read_step(&at, &step) || sequence->count == TERMSEQ_STEPS_MAX - 1)
            return false;
        has_killed |= step.signal == SIGKILL;
        if (!has_killed) {
            sequence->steps[sequence->count++] = step;
            sequence->total_us += step.wait_us;
        }
    }
    sequence->steps[sequence->count++] = (struct termseq_step){SIGKILL, 0};
    return true;
}
