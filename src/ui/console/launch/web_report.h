/* SPDX-License-Identifier: BSD-3-Clause */
/* Tells `pvm web` about a run of `pvm mpirun`. The calls do nothing for `pvm -np`.
 *
 * The launcher sends its reports unasked, so that the page also shows a run that fails at once. It
 * looks for pvmweb in WEB_MAILBOX once, when the ranks have started. A pvmweb that starts later
 * sends an empty message with WEB_REPORT_TAG to the owners of all tasks.
 *
 * A report is a text of base/report.h, sent as bytes with that tag. Its first record has:
 *
 *   id, name, command, ranks  do not change; the id is hexadecimal
 *   state                     "running"; in the last report "finished", "failed" or "stopped"
 *   elapsed                   in seconds
 *   remark                    the launcher's last lines on the terminal
 *   status                    the exit status, in the last report
 *   culprit, last_lines       the name and output of a rank that has failed, in the last report
 *
 * Each further record has a task, with its rank, world and world_size. */
#ifndef CONSOLE_LAUNCH_WEB_REPORT_H
#define CONSOLE_LAUNCH_WEB_REPORT_H

#define WEB_MAILBOX "###_PVM_WEB_###"

constexpr int WEB_REPORT_TAG = 0x57454231;

struct launch;
struct ranks;

/* Call before the first start. |launch| must live until web_report_end(). */
void web_report_begin(const struct launch *launch);
/* Returns false if the message is not the request of a pvmweb. */
bool web_report_handle(int tag, int source);
/* Call in each turn of the loop. It sends a report if there is news. */
void web_report_update(const struct ranks *ranks);
/* Call before |ranks| is destroyed. */
void web_report_keep_ranks(const struct ranks *ranks);
/* Sends the last report. */
void web_report_end(int status);

#endif
