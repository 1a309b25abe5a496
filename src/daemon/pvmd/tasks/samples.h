/* SPDX-License-Identifier: BSD-3-Clause */
/* Samples the state and resource usage of this host's tasks, for the inquiries "tasks" and
 * "changes" (pvm_inquire(3)). It wakes no task and does nothing between inquiries.
 *
 * Reading /proc for thousands of tasks each second would cost too much. So each record is cached,
 * and that of a waiting task is renewed only if its processor clock has advanced. */
#ifndef PVMD_SAMPLES_H
#define PVMD_SAMPLES_H

#include "pvmd/state/daemon.h"

/* Appends at most |limit| records, or all if it is 0. */
void samples_report(struct daemon *daemon, uint64_t limit, struct strbuf *report);
/* Ends the host's record, and appends the records that have changed after |serial|. */
void samples_report_changes(struct daemon *daemon, uint64_t serial, struct strbuf *report);
void samples_free(struct daemon *daemon);

#endif
