/* SPDX-License-Identifier: BSD-3-Clause */
/* Measures the path, clock and folder of each host for `pvm check`. It runs as a task. */
#ifndef CONSOLE_CHECK_CHECK_FACTS_H
#define CONSOLE_CHECK_CHECK_FACTS_H

#include <stdio.h>

/* For so long a host may lack UDP or a direct route. A link tries UDP again every 5 s. */
enum { CHECK_FACTS_PATIENCE_S = 6 };

/* Writes records (base/report.h) as soon as it has them, each with the name of its |host|: those of
 * the topics "added" and "versions", and then one for each new host with
 *
 *     path      "udp", or as in the topic "paths"
 *     unprobed  why no probe answered; or else the probe's last answer (run/worker/probe.h), and
 *     trip      the shortest round trip, in seconds
 *     ahead     by how many seconds its clock was ahead in that trip
 *     shared    1 if its folder has the identity of ours
 *
 * The names are those of the virtual machines. Returns 0 or a PVM error. */
int check_facts_gather(const char *private_name, const char *usual_name, FILE *output);

#endif
