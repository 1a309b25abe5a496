/* SPDX-License-Identifier: BSD-3-Clause */
/* The task table and the transitions of a task's state. */
#include "core/state/task.h"

#include "base/mem.h"
#include "wire/status.h"

/* A BOUND task is a child that enrolled itself; it ends with its process. An UNBOUND task was
 * started by hand, or through a shell or debugger; it ends with its connection. */
enum { UNBOUND, BOUND };
static const uint8_t life[2][TASK_STATES][TASK_EVENTS] = {
#define STAY(state) state, state, state, state, state
    /*                  gets process    enrols          leaves       closes       loses process */
    [BOUND] = {
        [TASK_STARTING] = {TASK_STARTED, TASK_CONNECTED, TASK_STARTING, TASK_STARTING, TASK_ENDED},
        [TASK_STARTED] = {TASK_STARTED, TASK_CONNECTED, TASK_STARTED, TASK_STARTED, TASK_ENDED},
        [TASK_CONNECTED] = {TASK_CONNECTED, TASK_CONNECTED, TASK_LEFT, TASK_LEFT, TASK_CLOSING},
        [TASK_CLOSING] = {TASK_CLOSING, TASK_CLOSING, TASK_ENDED, TASK_ENDED, TASK_CLOSING},
        [TASK_LEFT] = {TASK_LEFT, TASK_LEFT, TASK_LEFT, TASK_LEFT, TASK_ENDED},
        [TASK_ENDED] = {STAY(TASK_ENDED)},
    },
    [UNBOUND] = {
        [TASK_STARTING] = {TASK_STARTED, TASK_CONNECTED, TASK_STARTING, TASK_STARTING, TASK_ENDED},
        [TASK_STARTED] = {TASK_STARTED, TASK_CONNECTED, TASK_STARTED, TASK_STARTED, TASK_ENDED},
        [TASK_CONNECTED] = {TASK_CONNECTED, TASK_CONNECTED, TASK_ENDED, TASK_ENDED, TASK_CONNECTED},
        [TASK_CLOSING] = {TASK_CLOSING, TASK_CLOSING, TASK_ENDED, TASK_ENDED, TASK_CLOSING},
        [TASK_LEFT] = {TASK_LEFT, TASK_LEFT, TASK_LEFT, TASK_LEFT, TASK_ENDED},
        [TASK_ENDED] = {STAY(TASK_ENDED)},
    },
};

enum task_state task_advance(struct task *task, enum task_event event)
{
    int bound = task->child && !task->is_wrapped ? BOUND : UNBOUND;
    task->state = (enum task_state)life[bound][task->state][event];
    return task->state;
}

const char *task_state_name(enum task_state state)
{
    static const char *const names[TASK_STATES] = {"starting", "started", "connected",
                                                   "closing",  "left",    "ended"};
    return state < TASK_STATES ? names[state] : "?";
}

void task_table_init(struct task_table *table, uint32_t host_number, uint32_t tasks_max)
{
    *table = (struct task_table){
        .host_number = host_number, .tid_count = TID_PROCESS_MASK, .tasks_max = tasks_max};
    list_init(&table->tasks);
}

void task_table_fini(struct task_table *table)
{
    TASKS_EACH(task, table)
        task_destroy(table, task);
    map_fini(&table->by_tid);
    map_fini(&table->by_cookie);
}

struct task *task_find(const struct task_table *table, uint32_t tid)
{
    return map_get(&table->by_tid, tid);
}

struct task *task_find_cookie(const struct task_table *table, uint64_t cookie)
{
    return map_get(&table->by_cookie, cookie);
}

int task_set_cookie(struct task_table *table, struct task *task, uint64_t cookie)
{
    map_remove(&table->by_cookie, task->cookie);
    task->cookie = cookie;
    return cookie ? map_put(&table->by_cookie, cookie, task) : 0;
}

/* Round-robin (API-3). */
uint32_t task_next_tid(const struct task_table *table, bool (*is_taken)(void *, uint32_t),
                       void *context)
{
    uint32_t local = table->last_local;
    for (uint32_t step = 0; step < table->tid_count; step++) {
        local = local % table->tid_count + 1;
        uint32_t tid = tid_of_host(table->host_number) | local;
        if (!task_find(table, tid) && !is_taken(context, tid))
            return tid;
    }
    return 0;
}

static void task_free(struct task *task)
{
    sender_destroy(task->sender);
    map_fini(&task->contacts);
    map_fini(&task->told);
    slice_drop(&task->recipe);
    slice_drop(&task->last_cause);
    mem_free(task->name);
    mem_free(task);
}

struct task *task_create(struct task_table *table, uint32_t tid, enum task_state state,
                         const char *name, int32_t *status)
{
    *status = STATUS_OUT_OF_RES;
    if (!tid || (table->tasks_max && table->count >= table->tasks_max))
        return NULL;
    *status = STATUS_NO_MEM;
    struct task *task = mem_calloc(1, sizeof(*task));
    if (!task)
        return NULL;
    task->name = mem_strdup(name);
    task->sender = sender_create(tid);
    if (!task->name || !task->sender || map_put(&table->by_tid, tid, task) < 0) {
        task_free(task);
        return NULL;
    }
    task->tid = tid;
    task->state = state;
    list_init(&task->attaches);
    list_init(&task->service_msgs);
    timer_init(&task->linger, TIMER_LINGER);
    list_push_back(&table->tasks, &task->link);
    table->count++;
    if (!tid_is_node(tid))
        table->last_local = tid & TID_PROCESS_MASK;
    *status = STATUS_OK;
    return task;
}

void task_destroy(struct task_table *table, struct task *task)
{
    CHECK(backlog_is_empty(&task->pending) && !task->watchers.entries &&
          list_is_empty(&task->attaches) && list_is_empty(&task->service_msgs));
    task_set_cookie(table, task, 0);
    map_remove(&table->by_tid, task->tid);
    list_remove(&task->link);
    table->count--;
    task_free(task);
}

uint32_t task_flags(const struct task *task)
{
    bool is_connected = task->state == TASK_CONNECTED || task->state == TASK_CLOSING;
    return (task->was_forked ? TASK_FLAG_FORKED : 0) |
           (is_connected ? TASK_FLAG_CONNECTED : 0);
}
