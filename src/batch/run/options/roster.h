/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The hosts that the options of a run name. It reads as much of pvm_hostfile(5) as tells their
 * names; the daemon judges the rest. GNU parallel's forms are put into the daemon's:
 *
 *     4/host    the host counts as having four processors
 *     :         this computer
 *     ssh -p 2222 -l login host
 *
 * It begins as zeros. No I/O.
 */
#ifndef RUN_OPTIONS_ROSTER_H
#define RUN_OPTIONS_ROSTER_H

#include "run/util/text.h"

enum roster_kind {
    ROSTER_HERE,
    ROSTER_NAMELESS, /* local or slurm: the daemon gives it a name */
    ROSTER_NAMED
};

struct roster_host {
    enum roster_kind kind;
    struct strbuf name;  /* in the virtual machine */
    struct strbuf login; /* as the user wrote it, without the processors */
    struct strbuf spec;  /* for pvm_addhosts(); empty if that cannot bring it */
    uint32_t processors; /* 0 = not given */
    bool is_of_file;
};

struct roster {
    struct roster_host *hosts;
    size_t count, capacity;
    struct strbuf text;    /* the files as one hostfile for the daemon, line for line */
    struct strbuf origins; /* word list: the name of each file, and its first line in |text| */
    size_t line_count;
    bool is_rewritten; /* else |text| says what the only file does */
};

void roster_fini(struct roster *roster);
/* One host of -S, or several on lines of their own. */
void roster_add_list(struct roster *roster, const char *text);
void roster_add_file(struct roster *roster, const char *name, const char *text);
/* True if pvm_addhosts() can bring it back under its name. */
bool roster_can_return(const struct roster_host *host);
/* The file from which *|line| of |text| comes; *|line| becomes the line there. */
const char *roster_origin(const struct roster *roster, size_t *line);

#endif
