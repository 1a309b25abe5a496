/* SPDX-License-Identifier: BSD-3-Clause */
/* Tracks the contacts of tasks, and has their libraries forget them. */
#include "core/messages/contact.h"

#include "core/messages/unknown_host.h"

/* The flags of a contact are its value in task->contacts. */
enum {
    CONTACT_KNOWN = 1,
    CONTACT_ASKED = 2, /* a TM_FORGET is not answered yet */
    CONTACT_USED = 4,  /* since then, so the library may have a new record */
    CONTACT_VOID = 8   /* its host did not exist */
};

static unsigned flags_of(const struct task *task, uint32_t tid)
{
    return map_get_flags(&task->contacts, tid);
}

static void set_flags(struct node *node, struct task *task, uint32_t tid, unsigned flags)
{
    if (map_put_flags(&task->contacts, tid, flags) < 0)
        node_fatal(node, "no memory for a contact");
}

static bool has_contacts(const struct task *task)
{
    return task->conn || task->state == TASK_STARTING || task->state == TASK_STARTED;
}

void contact_note_other(struct node *node, struct task *task, uint32_t tid)
{
    if (!tid_is_task(tid) || tid == task->tid || !has_contacts(task))
        return;
    unsigned flags = flags_of(task, tid) | CONTACT_KNOWN;
    if (flags & CONTACT_ASKED)
        flags |= CONTACT_USED;
    if (!host_by_tid(&node->hosts, tid) && !unknown_host_may_join(node, tid))
        flags |= CONTACT_VOID;
    set_flags(node, task, tid, flags);
    task->recent_contact = tid;
}

/* ---- asking ---- */

/* The tids of one TM_FORGET. */
struct question {
    uint32_t *tids;
    size_t count;
};

static int question_add(struct node *node, struct task *task, struct question *question,
                        uint32_t tid)
{
    if (!task->conn || (flags_of(task, tid) & CONTACT_ASKED))
        return 0;
    if (!question->tids)
        question->tids = arena_calloc(&node->scratch, task->contacts.count, sizeof(uint32_t));
    if (!question->tids)
        return -1;
    question->tids[question->count++] = tid;
    set_flags(node, task, tid, CONTACT_KNOWN | CONTACT_ASKED);
    task->recent_contact = 0;
    return 0;
}

static void question_send(struct node *node, struct task *task, const struct question *question,
                          bool is_urgent)
{
    const struct message forget = {
        .type = TM_FORGET,
        .tm_forget = {.tids = {question->count, question->tids}, .is_urgent = is_urgent}};
    if (question->count > 0)
        node_answer(node, task->conn, &forget);
}

int contacts_release(struct node *node, struct task *task, uint32_t number, const struct map *ended,
                     bool is_urgent, struct map *held)
{
    struct question question = {0};
    int status = 0;
    for (size_t i = 0; has_contacts(task) && status == 0 && i < task->contacts.count; i++) {
        const uint32_t tid = (uint32_t)task->contacts.entries[i].key;
        if (tid_host_number(tid) != number || !map_get(ended, tid))
            continue;
        status = map_put_flags(held, tid, 1) < 0 ? -1 : question_add(node, task, &question, tid);
    }
    question_send(node, task, &question, is_urgent);
    return status;
}

static void take_answers(struct node *node, struct task *task, const struct wire_u32s *tids,
                         bool are_forgotten)
{
    for (size_t i = 0; i < tids->count; i++) {
        const uint32_t tid = tids->items[i];
        const unsigned flags = flags_of(task, tid);
        if (!(flags & CONTACT_ASKED))
            continue;
        if (are_forgotten && !(flags & CONTACT_USED))
            map_remove(&task->contacts, tid);
        else
            set_flags(node, task, tid, flags & (CONTACT_KNOWN | CONTACT_VOID));
    }
}

/* A paused pair may still hold messages that were sent before the answer. */
void forgot_request(struct node *node, struct conn *conn, const struct message *message)
{
    take_answers(node, conn->task, &message->tm_forgot.forgotten, !conn->pair_is_paused);
    take_answers(node, conn->task, &message->tm_forgot.kept, false);
    conn->task->recent_contact = 0;
}

/* ---- hosts ---- */

void contacts_host_gone(struct node *node, uint32_t number)
{
    TASKS_EACH(task, &node->tasks) {
        task->recent_contact = 0;
        for (size_t i = task->contacts.count; i-- > 0;) {
            const uint32_t tid = (uint32_t)task->contacts.entries[i].key;
            if (tid_host_number(tid) == number)
                map_remove(&task->contacts, tid);
        }
    }
}

void contact_is_void(struct node *node, uint32_t task_tid, uint32_t tid)
{
    struct task *task = task_find(&node->tasks, task_tid);
    if (task && flags_of(task, tid))
        set_flags(node, task, tid, flags_of(task, tid) | CONTACT_VOID);
}

static void release_void(struct node *node, struct task *task, uint32_t number)
{
    struct question question = {0};
    for (size_t i = 0; i < task->contacts.count; i++) {
        const uint32_t tid = (uint32_t)task->contacts.entries[i].key;
        if (tid_host_number(tid) != number || !(flags_of(task, tid) & CONTACT_VOID))
            continue;
        sender_forget(task->sender, tid);
        if (question_add(node, task, &question, tid) < 0)
            node_fatal(node, "no memory for a contact");
    }
    question_send(node, task, &question, true);
}

void contacts_host_added(struct node *node, uint32_t number)
{
    TASKS_EACH(task, &node->tasks) {
        if (has_contacts(task))
            release_void(node, task, number);
    }
}
