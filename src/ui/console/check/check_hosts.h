/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tries hosts for `pvm check`, by adding them to a private virtual machine that then halts.
 *
 * Library calls may block, and the console may be a task of the user's machine. So three children
 * make the calls, and the console only reads their reports (base/report.h) until a deadline:
 *
 *     holder    starts the machine, and halts it when the console closes a pipe or dies
 *     adder     adds the hosts
 *     examiner  asks the daemons and the probes (console/check/check_facts.h) */
#ifndef CONSOLE_CHECK_CHECK_HOSTS_H
#define CONSOLE_CHECK_CHECK_HOSTS_H

#include "base/str.h"

struct check_plan {
    const char **hostfiles;
    int hostfile_count;
    char **hosts; /* as for pvm_addhosts() */
    int host_count;
    const char *options_file; /* a hostfile whose hosts are not started; or NULL */
    int limit_s;              /* for adding */
};

/* Appends the records of the examiner to |report|, and some with only the field |problem| for what
 * concerns no single host. Returns 0, or the signal that has interrupted it; the caller raises it.
 * Either way the private machine has ended. */
int check_hosts_run(const struct check_plan *plan, struct strbuf *report);

#endif
