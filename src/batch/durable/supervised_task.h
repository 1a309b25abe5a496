/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps one helper task of a controller alive: chooses its host, and says when to try again. */
#ifndef DURABLE_SUPERVISED_TASK_H
#define DURABLE_SUPERVISED_TASK_H

#include "durable/succession.h"

/* Begins as zeros, which is due. */
struct supervised_task {
    int32_t tid;     /* 0 = none */
    uint32_t burden; /* of its host */
    uint64_t due_us; /* of the next supervised_start() */
    struct succession succession;
};

/* |spawn| starts the task on one of the hosts, whose ids are not 0, and returns its tid or 0. */
void supervised_start(struct supervised_task *task, const struct succession_host *hosts,
                      size_t count, uint64_t now_us, int32_t (*spawn)(void *context, int32_t host),
                      void *context);
/* True if |tid| was this task. */
bool supervised_ended(struct supervised_task *task, int32_t tid);
void supervised_host_added(struct supervised_task *task);

#endif
