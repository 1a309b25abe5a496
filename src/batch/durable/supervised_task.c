/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts a task again after its end, and pauses when all hosts have failed. */
#include "durable/supervised_task.h"

enum { FORGIVE_US = 60 * 1000 * 1000 }; /* then the hosts on which it has failed are tried again */

void supervised_start(struct supervised_task *task, const struct succession_host *hosts,
                      size_t count, uint64_t now_us, int32_t (*spawn)(void *context, int32_t host),
                      void *context)
{
    const int index = succession_choose(&task->succession, hosts, count, 0);
    if (index < 0) {
        succession_forgive(&task->succession);
        task->due_us = now_us + FORGIVE_US;
    } else if ((task->tid = spawn(context, hosts[index].id)) != 0) {
        succession_started(&task->succession, task->tid);
        task->burden = hosts[index].burden;
        task->due_us = UINT64_MAX;
    } else {
        succession_refused(&task->succession, false);
    }
}

bool supervised_ended(struct supervised_task *task, int32_t tid)
{
    if (tid != task->tid)
        return false;
    if (succession_is_starting(&task->succession, tid))
        succession_refused(&task->succession, false);
    task->tid = 0;
    task->due_us = 0;
    return true;
}

void supervised_host_added(struct supervised_task *task)
{
    if (!task->tid)
        task->due_us = 0;
}
