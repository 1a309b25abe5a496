/* SPDX-License-Identifier: BSD-3-Clause */
/* Mailboxes (API-63 to API-68), and PvmNoReset and pvmreset(), which use them (API-61, API-69). */
#include "base/map.h"
#include "base/str.h"
#include "client/reason.h"
#include "libpvm/api/api.h"
#include "libpvm/api/api_mbox.h"

#include "pvm3.h"
#include "libpvm/common/data.h"

#include <signal.h>

int pvmreset(int mytid, int kill_tasks, char *class_name, int index);

/* Codes that are ordinary answers are kept, not printed (CONV-5). */
enum { QUIET_DENIED = 1, QUIET_NOT_FOUND = 2 };

static int mbox_leave(const char *call, int status, int quiet)
{
    lock_leave();
    if ((status == PvmDenied && (quiet & QUIET_DENIED)) ||
        (status == PvmNotFound && (quiet & QUIET_NOT_FOUND)))
        return result_quiet(status);
    return result(call, status);
}

static int begin_change(void)
{
    const int status = task_enrol();
    return status < 0 ? status : task_before_report();
}

/* ---- messages ---- */

static int put_entry(char *name, int mid, int flags)
{
    const int status = begin_change();
    return status < 0 ? status : task_done(client_putinfo(task_client(), name, mid, flags));
}

int pvm_putinfo(char *name, int mid, int flags)
{
    lock_enter();
    return mbox_leave("pvm_putinfo", put_entry(name, mid, flags), QUIET_DENIED);
}

/* Frees the active receive buffer first, even if no entry is found. */
static int receive_entry(char *name, int index, int flags)
{
    int status = task_enrol();
    if (status < 0)
        return status;
    const int wait = client_recvinfo(task_client(), name, index, flags);
    if (wait < 0)
        return wait;
    client_freebuf(task_client(), client_setrbuf(task_client(), 0));
    struct message answer;
    status = api_success(wait, TM_INFO, &answer);
    return status < 0 ? status : client_take_info(task_client(), &answer.tm_info);
}

int pvm_recvinfo(char *name, int index, int flags)
{
    lock_enter();
    return mbox_leave("pvm_recvinfo", receive_entry(name, index, flags), QUIET_NOT_FOUND);
}

static int delete_entry(char *name, int index, int flags)
{
    const int status = begin_change();
    return status < 0 ? status : task_done(client_delinfo(task_client(), name, index, flags));
}

int pvm_delinfo(char *name, int index, int flags)
{
    lock_enter();
    return mbox_leave("pvm_delinfo", delete_entry(name, index, flags),
                      QUIET_DENIED | QUIET_NOT_FOUND);
}

/* ---- numbers, as in PVM 3.3 ---- */

static int insert_number(char *name, int index, int data)
{
    const int status = begin_change();
    return status < 0 ? status : task_done(client_insert(task_client(), name, index,
                                                         PvmMboxPersistent | PvmMboxMultiInstance,
                                                         data));
}

int pvm_insert(char *name, int index, int data)
{
    lock_enter();
    return mbox_leave("pvm_insert", insert_number(name, index, data), QUIET_DENIED);
}

static int look_up_number(char *name, int index, int *data)
{
    int status = task_enrol();
    if (status < 0)
        return status;
    struct message answer;
    status = api_success(client_lookup(task_client(), name, index), TM_INFO, &answer);
    if (status == 0)
        status = client_info_value(task_client(), &answer.tm_info, data);
    return status < 0 ? status : answer.tm_info.status;
}

int pvm_lookup(char *name, int index, int *data)
{
    lock_enter();
    return mbox_leave("pvm_lookup", look_up_number(name, index, data), QUIET_NOT_FOUND);
}

int pvm_delete(char *name, int index)
{
    lock_enter();
    return mbox_leave("pvm_delete", delete_entry(name, index, PvmMboxDefault), QUIET_NOT_FOUND);
}

/* ---- lists ---- */

static int request_list(const char *pattern, struct message *answer)
{
    const int status = task_enrol();
    return status < 0 ? status
                      : api_success(client_listinfo(task_client(), pattern), TM_INFOLIST, answer);
}

static int class_keep(struct list_memory *memory, const struct wire_mbox_class *class,
                      struct pvmmboxinfo *info)
{
    const size_t count = class->places.count;
    info->mi_name = list_memory_text(memory, class->name);
    info->mi_nentries = (int)count;
    info->mi_indices = list_memory_calloc(memory, count, sizeof(int));
    info->mi_owners = list_memory_calloc(memory, count, sizeof(int));
    info->mi_flags = list_memory_calloc(memory, count, sizeof(int));
    if (!info->mi_name || !info->mi_indices || !info->mi_owners || !info->mi_flags)
        return PvmNoMem;
    for (size_t i = 0; i < count; i++) {
        info->mi_indices[i] = class->places.items[i].index;
        info->mi_owners[i] = (int)class->places.items[i].owner;
        info->mi_flags[i] = (int)class->places.items[i].flags;
    }
    return 0;
}

static int list_classes(char *pattern, int *nclass, struct pvmmboxinfo **classes)
{
    struct message answer;
    int status = request_list(pattern, &answer);
    if (status < 0)
        return status;
    const struct wire_mbox_class_list *found = &answer.tm_infolist.classes;
    struct list_memory *memory = api_list(LOCK_LIST_MBOXES);
    struct pvmmboxinfo *infos = list_memory_calloc(memory, found->count + 1, sizeof(*infos));
    status = infos ? 0 : PvmNoMem;
    for (size_t i = 0; i < found->count && status == 0; i++)
        status = class_keep(memory, &found->items[i], &infos[i]);
    if (status < 0)
        return status;
    if (nclass)
        *nclass = (int)found->count;
    if (classes)
        *classes = infos;
    return 0;
}

int pvm_getmboxinfo(char *pattern, int *nclass, struct pvmmboxinfo **classes)
{
    lock_enter();
    return api_leave("pvm_getmboxinfo", list_classes(pattern, nclass, classes));
}

/* ---- tasks that a reset leaves alone ---- */

#define NORESET_WAIT_NS INT64_C(1000000000)

static int noreset_wait; /* of the request that puts this task on the list, while it is under way */

/* Waits until |deadline_ns| for the answer to noreset_wait. Returns 0, also if no answer has come
 * by then, or an error. */
static int noreset_settle(int64_t deadline_ns)
{
    struct arena arena = {0};
    struct message answer;
    int status = task_flush();
    while (status >= 0 && !(status = client_answer(task_client(), noreset_wait, &arena, &answer)) &&
           task_now_ns() < deadline_ns)
        status = task_wait(deadline_ns);
    arena_fini(&arena);
    task_update_fd();
    if (status == 0)
        return 0;
    noreset_wait = 0;
    if (status < 0 || answer.tm_done.status < 0)
        return PvmSysErr;
    pvmnoresetindex = answer.tm_done.status;
    return 0;
}

/* Remembers the entry's index; PVM 3.4 deletes entry 0 instead (QRK-14). The wait is bounded
 * because every console calls this, even on a host without a majority. The entry is then made
 * later. */
int mbox_set_noreset(bool on)
{
    struct client *client = task_client();
    if (on) {
        noreset_wait = client_insert(client, PVMNORESETCLASS, -1, PvmMboxMultiInstance, task_tid());
        return noreset_settle(task_now_ns() + NORESET_WAIT_NS);
    }
    if ((noreset_wait && noreset_settle(TASK_FOREVER) < 0) ||
        task_done(client_delinfo(client, PVMNORESETCLASS, pvmnoresetindex, 0)) < 0)
        return PvmSysErr;
    pvmnoresetindex = 0;
    return 0;
}

/* The tasks that a reset spares, in |memory|. 0 or an error. */
static int find_spared(struct list_memory *memory, int **tids, int *count)
{
    struct message answer;
    const int status = request_list(PVMNORESETCLASS, &answer);
    if (status < 0)
        return status;
    const struct wire_mbox_class_list *found = &answer.tm_infolist.classes;
    size_t at = 0;
    while (at < found->count && !str_equal(found->items[at].name, PVMNORESETCLASS))
        at++;
    const size_t owners = at < found->count ? found->items[at].places.count : 0;
    *tids = list_memory_calloc(memory, owners + 1, sizeof(**tids));
    if (!*tids)
        return PvmNoMem;
    for (size_t i = 0; i < owners; i++)
        (*tids)[i] = (int)found->items[at].places.items[i].owner;
    *count = (int)owners;
    return 0;
}

static int list_noresets(int **tids, int *count)
{
    int *found;
    int found_count;
    struct list_memory *memory = api_list(LOCK_LIST_NORESETS);
    const int status = find_spared(memory, &found, &found_count);
    if (status < 0)
        return status;
    if (tids)
        *tids = found;
    if (count)
        *count = found_count;
    return 0;
}

int pvm_getnoresets(int **tids, int *count)
{
    lock_enter();
    return api_leave("pvm_getnoresets", list_noresets(tids, count));
}

enum { RESET_PAUSE_MAX_MS = 2048 }; /* a reset waits twice as long in all for tasks to end */

static bool is_among(int tid, const int *tids, int count)
{
    for (int i = 0; i < count; i++) {
        if (tids[i] == tid)
            return true;
    }
    return false;
}

/* The list is valid until the next answer. */
static int list_tasks(struct wire_task_list *tasks)
{
    struct message request = {.type = TM_TASKS};
    struct message answer;
    const int status = api_success(api_request(&request), TM_TASKLIST, &answer);
    if (status == 0)
        *tasks = answer.tm_tasklist.tasks;
    return status;
}

/* The tasks that a reset has signalled. The first |ended| of them are known to be gone. */
struct victims {
    int *tids;
    int count;
    int ended;
};

/* Sends SIGTERM to every task but |mytid| and those with PvmNoReset. */
static int signal_tasks(int mytid, struct list_memory *memory, struct victims *victims)
{
    int *spared;
    int spared_count;
    struct wire_task_list tasks;
    int status = find_spared(memory, &spared, &spared_count);
    if (status < 0 || (status = list_tasks(&tasks)) < 0)
        return status;
    victims->tids = list_memory_calloc(memory, tasks.count + 1, sizeof(*victims->tids));
    if (!victims->tids)
        return PvmNoMem;
    for (size_t i = 0; i < tasks.count && status == 0; i++) {
        const int tid = (int)tasks.items[i].tid;
        if (tid == 0 || tid == mytid || is_among(tid, spared, spared_count))
            continue;
        victims->tids[victims->count++] = tid;
        status = client_sendsig(task_client(), tid, SIGTERM);
    }
    return status < 0 ? status : task_flush();
}

/* Moves the victims that have ended to the front. */
static int find_ended(struct victims *victims)
{
    struct wire_task_list tasks;
    struct map living = {0};
    int status = list_tasks(&tasks);
    for (size_t i = 0; status == 0 && i < tasks.count; i++)
        status = map_put(&living, tasks.items[i].tid, victims) < 0 ? PvmNoMem : 0;
    for (int i = victims->ended; status == 0 && i < victims->count; i++) {
        const int tid = victims->tids[i];
        if (map_get(&living, (uint64_t)tid))
            continue;
        victims->tids[i] = victims->tids[victims->ended];
        victims->tids[victims->ended++] = tid;
    }
    map_fini(&living);
    return status;
}

/* Polls the list of tasks, because exit notices would land in the program's queue. */
static int await_ends(struct victims *victims)
{
    int status = 0;
    for (int64_t pause_ms = 1; pause_ms <= RESET_PAUSE_MAX_MS; pause_ms *= 2) {
        if (status < 0 || victims->ended == victims->count)
            break;
        const int64_t until_ns = task_now_ns() + pause_ms * 1000000;
        do
            status = task_wait(until_ns);
        while (status > 0 && task_now_ns() < until_ns);
        if (status >= 0)
            status = find_ended(victims);
    }
    return status;
}

/* A task that survives the signal keeps its entries, which may be locks. */
static int reset_machine(int mytid, bool kill_tasks, const char *class, int index)
{
    struct list_memory memory = {0};
    struct victims victims = {0};
    int status = task_enrol();
    if (status < 0)
        return status;
    if (kill_tasks)
        status = signal_tasks(mytid, &memory, &victims);
    if (status == 0)
        status = await_ends(&victims);
    if (status == 0)
        status = task_done(
            client_resetinfo(task_client(), class, index, victims.tids, (size_t)victims.ended));
    if (status == 0 && victims.ended < victims.count)
        status = reason_give(task_client(), PvmDenied,
                             "%d of the tasks, such as t%x, survived SIGTERM and keep their "
                             "mailbox entries; end them with `pvm sig 9 TID`, and reset again",
                             victims.count - victims.ended, (unsigned)victims.tids[victims.ended]);
    list_memory_free(&memory);
    return status;
}

int pvmreset(int mytid, int kill_tasks, char *class_name, int index)
{
    lock_enter();
    return api_leave("pvmreset", reset_machine(mytid, kill_tasks, class_name, index));
}
