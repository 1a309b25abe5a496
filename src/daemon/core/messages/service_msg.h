/* SPDX-License-Identifier: BSD-3-Clause */
/* Messages between daemons and registered services (core/replicated/service.h). They are ordinary
 * messages, packed with PvmDataDefault, to or from a daemon's tid (CST-1). The service's own daemon
 * reassembles each one, and forwards it as DM_SERVICE_MSG if it is for another daemon. Invalid or
 * oversized messages are logged and dropped. */
#ifndef CORE_MESSAGES_SERVICE_MSG_H
#define CORE_MESSAGES_SERVICE_MSG_H

#include "base/list.h"
#include "core/replicated/service.h"
#include "core/state/handlers.h"
#include "wire/frame.h"
#include "wire/packed.h"
#include "wire/reserved.h"

struct task;

enum {
    SERVICE_MSG_BYTES_MAX = 4 * 1024 * 1024,
    SERVICE_MSGS_OPEN_MAX = 16 /* unfinished messages of one task */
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

/* A received message. |body| is valid only while its handler runs. */
struct service_msg {
    uint32_t source;
    int32_t tag;
    uint32_t wait_id; /* of the message it answers */
    struct rd body;
};

/* The permitted sender and the handler of a tag. The table in core/node.c ends with zeros. */
struct service_rule {
    int32_t tag;
    enum service from; /* SERVICE_COUNT: the handler checks the sender */
    void (*handle)(struct node *node, struct service_msg *service_msg);
};

/* Takes a frame that |task| sent to a daemon, and handles the message when it is complete. */
void service_msg_frame(struct node *node, struct task *task, const struct frame *frame);
/* Frees the unfinished messages of |task|. */
void service_msgs_drop(struct task *task);
/* DM_SERVICE_MSG. */
peer_handler service_msg_message;

/* Sends |body| to the task |tid|, wherever it is, and frees it; context 0. */
void service_msg_send(struct node *node, uint32_t tid, enum service_msg_tag tag, uint32_t wait_id,
                      struct wr *body);

#endif
