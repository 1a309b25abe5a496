/* SPDX-License-Identifier: BSD-3-Clause */
/* The history of ended children. */
#include "core/tasks/ended.h"

#include "base/mem.h"
#include "core/tasks/child.h"

void ended_init(struct ended_list *ended)
{
    *ended = (struct ended_list){.count = 0};
    list_init(&ended->all);
}

static void drop_last(struct ended_list *list)
{
    struct ended *ended = LIST_ENTRY(list->all.prev, struct ended, link);
    list_remove(&ended->link);
    list->count--;
    mem_free(ended->name);
    mem_free(ended->output);
    mem_free(ended);
}

void ended_fini(struct ended_list *ended)
{
    while (ended->count > 0)
        drop_last(ended);
    map_fini(&ended->killed_owners);
}

const struct ended *ended_find(const struct ended_list *ended, uint32_t tid)
{
    LIST_EACH_ENTRY(struct ended, each, &ended->all, link) {
        if (each->tid == tid)
            return each;
    }
    return NULL;
}

/* The layout of waitpid(2)'s status is the same on all known systems. */
void ended_how(int32_t wait_status, char *text, size_t size_bytes)
{
    const int signal = wait_status & 0x7f;
    if (signal)
        str_format(text, size_bytes, "signal %d", signal);
    else
        str_format(text, size_bytes, "exit %d", wait_status >> 8 & 0xff);
}

static void log_failure(const struct node *node, const struct ended *ended)
{
    char how[32];
    ended_how(ended->wait_status, how, sizeof(how));
    node_log(node, LOG_LEVEL_INFO,
             "task t%x \"%s\": ended with %s after %.3f s, %.3f s user, %.3f s system, %llu KiB",
             ended->tid, ended->name ? ended->name : "", how, (double)ended->ran_ns / 1e9,
             (double)ended->usage.user_us / 1e6, (double)ended->usage.system_us / 1e6,
             (unsigned long long)ended->usage.memory_kib);
}

static char *copy_output(const struct strbuf *tail)
{
    const size_t length = MIN_OF(tail->length, ENDED_OUTPUT_BYTES);
    char *text = length ? mem_calloc(length + 1, 1) : NULL;
    for (size_t i = tail->length - length, used = 0; text && i < tail->length; i++)
        if (tail->text[i])
            text[used++] = tail->text[i];
    return text;
}

void ended_note(struct node *node, const struct child *child, const struct event *event)
{
    struct ended_list *list = &node->ended;
    struct ended *ended = mem_calloc(1, sizeof(*ended));
    list->total++;
    if (!ended)
        return;
    ended->tid = child->tid;
    ended->parent = child->parent;
    ended->name = child->task ? mem_strdup(child->task->name) : NULL;
    ended->wait_status = event->wait_status;
    ended->was_killed = child->is_killed;
    ended->output = event->wait_status ? copy_output(&child->tail) : NULL;
    ended->ran_ns = node->now_ns - child->started_ns;
    ended->at_ns = node->now_ns;
    ended->usage = event->usage;
    list_push_front(&list->all, &ended->link);
    if (++list->count > ENDED_KEPT)
        drop_last(list);
    if (ended->wait_status)
        log_failure(node, ended);
}
