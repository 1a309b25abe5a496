/* SPDX-License-Identifier: BSD-3-Clause */
/* Orders the end of a virtual machine before the start of the next one of the same name on this
 * computer, and passes on the reason for a failure (base/logtext.h). main.c calls the waits
 * outside the event loop, because they block. */
#ifndef PVMD_SUCCESSION_H
#define PVMD_SUCCESSION_H

#include "os/dir.h"
#include "os/logfile.h"

/* Before a master takes |dir|: waits until daemons without a socket have ended or made it again,
 * for 5 s at most. */
void succession_await_start(const struct host_dir *dir);
/* Before a new host takes |dir|: sends SUCCESSION_DISOWNED to the daemons of other machines of the
 * same |starter| (wire/holders.h), and waits until they have ended, for 5 s at most. */
#define SUCCESSION_DISOWNED SIGURG /* any other process ignores it */
void succession_disown(const struct host_dir *dir, uint64_t starter, uint64_t machine);
/* Before the exit closes |halter_fd|, the connection of a task in pvm_halt(): waits until the other
 * daemons of this computer have ended or that task has, for 3 s at most. */
void succession_await_end(const struct host_dir *dir, int halter_fd);
/* Ends the log with its last error, and leaves it for consoles and for the next daemon. */
void succession_leave_failure(const struct host_dir *dir, struct logfile *logfile,
                              const char *host);
/* From now on a signal that dumps core does as succession_leave_failure() before it ends this
 * process. The arguments must stay valid. Signals that are ignored or handled stay so. */
void succession_catch_crashes(const struct host_dir *dir, struct logfile *logfile,
                              const char *host);
/* Logs a warning if the previous daemon failed, and sets its log file aside. */
void succession_report_failure(const struct host_dir *dir, const struct log_sink *log);

#endif
