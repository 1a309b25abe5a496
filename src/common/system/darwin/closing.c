/* SPDX-License-Identifier: BSD-3-Clause */
/* macOS cannot close a range, but lists the open descriptors in one system call. */
#include "system/descriptors.h"

#include <errno.h>
#include <libproc.h>
#include <unistd.h>

enum { LISTED_MAX = 1024 };

/* The list begins with the lowest, so the rest appears as those are closed. */
int descriptors_close_at_once(int first, int last)
{
    struct proc_fdinfo list[LISTED_MAX];
    for (;;) {
        const int bytes = proc_pidinfo(getpid(), PROC_PIDLISTFDS, 0, list, sizeof(list));
        const int count = bytes / (int)sizeof(*list);
        int closed_count = 0;
        for (int i = 0; i < count; i++)
            if (list[i].proc_fd >= first && list[i].proc_fd <= last)
                closed_count += close(list[i].proc_fd) == 0;
        if (count > 0 && (count < LISTED_MAX || list[count - 1].proc_fd >= last))
            return 0;
        if (closed_count == 0) {
            errno = ENOSYS;
            return -1;
        }
    }
}
