/* SPDX-License-Identifier: BSD-3-Clause */
/* The task that `pvm check` spawns on each host. It is a mode of pvm-run, because every host has
 * that program. Its arguments are
 *
 *     --probe PRIVATE USUAL HOST FOLDER ...
 *
 * PRIVATE names the virtual machine of the check, USUAL that of the user, and HOST this host. The
 * rest is a list of run/util/folder.h.
 *
 * The first PROBE_TAG of its parent has descriptions of programs (base/program.h), each behind its
 * length. It answers each PROBE_TAG with a string, a record of base/report.h:
 *
 *     now       the time of day, in seconds
 *     direct    1 once a direct route to the parent is open; the probe invites
 *     taken     1 if a daemon of USUAL serves HOST here
 *     mounts    1 if the host allows --same-path, and else
 *     no_mount  the cause
 *     kind      its system and processor, as in an offer of base/software.h
 *     obstacle  why it cannot use the software of a user of that kind, or nothing
 *     no_share  why it cannot mount the directory of --share-folder, or nothing
 *     libraries a line for each program that this host's loader refuses
 *     folder    the path of the folder, if it exists here,
 *     identity  and its probe_identity() */
#ifndef RUN_WORKER_PROBE_H
#define RUN_WORKER_PROBE_H

#include "base/str.h"

#include <sys/stat.h>
#include <time.h>

#define PROBE_OPTION "--probe"

enum { PROBE_TAG = 1, PROBE_GONE_TAG, PROBE_ARGUMENTS_MIN = 3, PROBE_IDENTITY_BYTES = 64 };

/* The inode and time of the working directory, which a network file system shows to all alike. */
static inline const char *probe_identity(char text[PROBE_IDENTITY_BYTES])
{
    struct stat status = {0};
    (void)stat(".", &status);
    str_format(text, PROBE_IDENTITY_BYTES, "%llu %lld.%ld", (unsigned long long)status.st_ino,
               (long long)status.st_mtim.tv_sec, (long)status.st_mtim.tv_nsec);
    return text;
}

static inline double probe_time_of_day(void)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

/* Takes the arguments behind the option. Returns the exit status when the parent has gone. */
int probe_main(char **arguments);

#endif
