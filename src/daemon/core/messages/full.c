/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds and logs the receiver that fills the daemon. */
#include "core/messages/full.h"

#include "core/messages/flow.h"

struct laggard {
    uint32_t tid;
    uint64_t bytes;
};

static void consider(struct laggard *worst, uint32_t tid, uint64_t bytes)
{
    if (bytes > worst->bytes)
        *worst = (struct laggard){tid, bytes};
}

static uint64_t bytes_for(const struct task *task)
{
    if (!task->conn)
        return backlog_own_bytes(&task->pending);
    return task->conn->untaken_bytes + backlog_own_bytes(&task->conn->backlog);
}

/* A multicast's flow names a daemon, and the frames for unknown hosts name nobody. */
static struct laggard find_worst(const struct node *node)
{
    struct laggard worst = {.bytes = node->unknown_host_bytes};
    TASKS_EACH(task, &node->tasks)
        consider(&worst, task->tid, bytes_for(task));
    MAP_EACH(const struct flow, flow, &node->flows)
        consider(&worst, flow->destination, flow->unacked[FLOW_READ] + flow->unacked[FLOW_SMALL]);
    return worst;
}

void full_log(struct node *node)
{
    if (node->now_ns < node->full_log_ns)
        return;
    node->full_log_ns = node->now_ns + FULL_LOG_EVERY_NS;
    const struct laggard worst = find_worst(node);
    const unsigned long long limit_mib = node->config.queue_bytes_max >> 20;
    if (tid_is_task(worst.tid))
        node_log(node, LOG_LEVEL_WARN,
                 "senders pause: unread messages fill this daemon's %llu MiB, and most are for "
                 "t%x; let it receive, or end it with `pvm kill`",
                 limit_mib, worst.tid);
    else
        node_log(node, LOG_LEVEL_WARN,
                 "senders pause: unread messages for other hosts fill this daemon's %llu MiB; "
                 "`pvm status` shows whether all hosts answer",
                 limit_mib);
}
