/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Messages that tasks send to daemons: what registered services answer and ask
 * (core/replicated/service.h). They are ordinary messages of the program, packed with
 * PvmDataDefault, to a tid with the S bit (CST-1). The daemon of the sender puts each together; one
 * for another daemon goes there whole, as DM_SERVICE_MSG. The other way a daemon writes to a task
 * as anybody does: service_msg_send().
 */
#ifndef CORE_MESSAGES_SERVICE_MSG_H
#define CORE_MESSAGES_SERVICE_MSG_H

#include "base/list.h"
#include "wire/frame.h"
#include "wire/packed.h"
#include "wire/reserved.h"

struct node;
struct task;

enum {
    SERVICE_MSG_BYTES_MAX = 4 * 1024 * 1024,
    SERVICE_MSGS_OPEN_MAX = 16 /* of one task: begun and not finished */
};

/* CST-17: the numbers of SM_SPAWN and so on, from 0x80040001 on. */
enum service_msg_tag {
    SM_SPAWN = TAG_SERVICE_FIRST,
    SM_EXEC,
    SM_EXECACK,
    SM_TASK,
    SM_CONFIG,
    SM_ADDHOST,
    SM_DELHOST,
    SM_ADD,
    SM_ADDACK,
    SM_NOTIFY,
    SM_TASKX,
    SM_HOSTX,
    SM_HANDOFF,
    SM_SCHED,
    SM_STHOST,
    SM_STHOSTACK,
    SM_STTASK
};

/* One that came. */
struct service_msg {
    uint32_t source;
    int32_t tag;
    uint32_t wait_id; /* of the message it answers */
    struct rd body;
};

/* A frame of |task| to a daemon. */
void service_msg_frame(struct node *node, struct task *task, const struct frame *frame);
/* |task| will finish none. */
void service_msgs_drop(struct task *task);
/* DM_SERVICE_MSG. */
void service_msg_message(struct node *node, uint64_t peer, const struct message *message);

/* Sends |body| to the task |tid|, wherever it is, and frees it; context 0. */
void service_msg_send(struct node *node, uint32_t tid, enum service_msg_tag tag, uint32_t wait_id,
                      struct wr *body);

#endif
