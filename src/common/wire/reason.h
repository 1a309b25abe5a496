/* SPDX-License-Identifier: BSD-3-Clause */
/* A reason is a sentence for the user, with a code for programs. Only the code may decide what a
 * program does. */
#ifndef WIRE_REASON_H
#define WIRE_REASON_H

#include "base/str.h"

#include <stdbool.h>

/* The numbers are sent and stored, so they never change. */
enum reason_code {
    REASON_UNCODED = 0, /* only in old journals, and behind the last line of a list */
    REASON_OTHER = 1,
    REASON_WAITING = 2, /* no failure; the library prints it at once */

    REASON_DAEMON_REFUSES = 10, /* an enrolment, for another cause than the next two */
    REASON_DAEMON_HALTS = 11,
    REASON_DAEMON_REJOINS = 12,
    REASON_DAEMON_IS_SILENT = 13,
    REASON_DAEMON_WAS_FASTER = 14, /* than the one that the caller has started */
    REASON_DAEMON_DIFFERS = 15,    /* it has an older protocol than the library */
    REASON_LIBRARY_IS_OLDER = 16,  /* or a newer one */

    REASON_HOST_NOT_ADDED = 19, /* for another cause than the next four */
    REASON_HOST_HAS_NO_LOGIN = 20,
    REASON_HOST_DIFFERS = 21, /* it is there, with another slurm= or setup= */
    REASON_HOST_IS_PRESENT = 22,
    REASON_HOST_IS_OCCUPIED = 23,   /* by another virtual machine */
    REASON_HOST_IS_BESIDE = 24,     /* it was added beside that */
    REASON_HOST_IS_BESIDE_JOB = 25, /* and that may hold a job */
    REASON_HOST_WARNS = 26,
    REASON_HOST_NOTE = 27, /* no fault, such as a C library that was sent */

    REASON_OF_TEAM = 30,      /* the error is the team's, not the call's */
    REASON_TEAM_AT_LOSS = 31, /* it broke and may not recover, as under `pvm --restart` */

    REASON_RUN_CANCELLED = 40,
    REASON_RUN_HALTED = 41, /* by --halt-on-error */
    REASON_JOB_CANCELLED = 42,
    REASON_DROP_FAILED = 43
};

/* Returns the code that a journal has stored with |text|. For REASON_UNCODED it recognises the
 * sentences of old journals; no other function does that. */
enum reason_code reason_code_of(uint64_t code, const char *text);

static inline bool reason_refuses_host(enum reason_code code)
{
    return code >= REASON_HOST_NOT_ADDED && code <= REASON_HOST_IS_OCCUPIED;
}

/* Before a code in decimal, in a line of its own on the standard error of a pvmd that does not
 * start. The library takes that line out. */
#define REASON_LINE "pvm-reason "

/* It begins as zeros. */
struct reason_lines {
    struct strbuf text;  /* each line ends with a newline; no two are equal */
    struct strbuf codes; /* a byte for each line */
};

/* Adds the lines of |text| that are new, while there is room. */
void reason_lines_add(struct reason_lines *lines, enum reason_code code, const char *text);
void reason_lines_add_all(struct reason_lines *lines, const struct reason_lines *more);
/* Lines count from 0. Returns REASON_UNCODED behind the last. */
enum reason_code reason_lines_code(const struct reason_lines *lines, size_t index);
void reason_lines_fini(struct reason_lines *lines);

#endif
