/* SPDX-License-Identifier: BSD-3-Clause */
/* Adds the bytes that a job has appended in its copy to the file here. The file keeps its inode and
 * gets them in one write, so jobs in the directory itself can append at the same time. */
#ifndef RUN_STORING_APPENDING_H
#define RUN_STORING_APPENDING_H

#include "run/storing/unpacking.h"

enum appended {
    APPENDED_NOT = -1, /* with errno */
    APPENDED_AMONG_OTHERS,
    APPENDED_ALONE /* the file now equals the job's */
};

/* For the draft in |receiver|. Does nothing if run/storing/write_log.h has this append already. */
enum appended appending_join(const struct unpacking *unpacking);

#endif
