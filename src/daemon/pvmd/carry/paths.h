/* SPDX-License-Identifier: BSD-3-Clause */
/* Reports (base/report.h) how this daemon reaches the other hosts. */
#ifndef PVMD_CARRY_PATHS_H
#define PVMD_CARRY_PATHS_H

#include "base/str.h"
#include "pvmd/state/daemon.h"

/* The topic "paths": a record for each host that plain UDP does not reach.
 *
 *     host    its name
 *     path    "ssh", or "relay" and the name of that host in |relay|
 *     lost    the seconds for which ssh has given no answer, and |why|
 *     removed 1 if such a host is not in the host table any more */
void paths_report(const struct daemon *daemon, struct strbuf *report);
/* The topic "addresses": |host| and |address| for each that UDP reaches, except by loopback. */
void paths_report_addresses(const struct daemon *daemon, struct strbuf *report);
/* For the topic "host": |unreached| names hosts that have long owed an answer, if there are any. */
void paths_report_unreached(const struct daemon *daemon, struct strbuf *report);

#endif
