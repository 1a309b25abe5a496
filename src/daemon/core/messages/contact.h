/* SPDX-License-Identifier: BSD-3-Clause */
/* The contacts of a local task: the tids for which its library may keep a record, with sequence
 * numbers and routes. The first message, notice or offer of shared memory between two tasks always
 * passes their daemons, so these know all contacts.
 *
 * A tid gets a new holder only when it is nobody's contact (core/tasks/retire.h). TM_FORGET asks a
 * library to drop its records, and TM_FORGOT ends the contacts. A contact is asked about once at a
 * time, so little piles up for a task that does not read. */
#ifndef CORE_MESSAGES_CONTACT_H
#define CORE_MESSAGES_CONTACT_H

#include "core/state/state.h"

void contact_note_other(struct node *node, struct task *task, uint32_t tid);
/* Records that |task| sends to |tid|, or gets something from or about it. */
static inline void contact_note(struct node *node, struct task *task, uint32_t tid)
{
    if (tid != task->recent_contact)
        contact_note_other(node, task, tid);
}

/* Asks |task| to forget its contacts among the keys of |ended|, all of host |number|, and adds
 * these contacts to the keys of |held|. |is_urgent|: unread messages are no reason to keep one.
 * Returns 0, or -1 without memory. */
int contacts_release(struct node *node, struct task *task, uint32_t number, const struct map *ended,
                     bool is_urgent, struct map *held);

/* Host numbers come round too. A library drops its records of a lost host by itself. Contacts that
 * it makes there later are void, and it is asked to forget them when the number has a new host. */
void contacts_host_gone(struct node *node, uint32_t number);
void contacts_host_added(struct node *node, uint32_t number);
/* The host of |tid| has turned out not to exist. Does nothing if |task_tid| is no local task. */
void contact_is_void(struct node *node, uint32_t task_tid, uint32_t tid);

/* TM_FORGOT. */
task_handler forgot_request;

#endif
