/* SPDX-License-Identifier: BSD-3-Clause */
/* Queries about hosts, tasks and clocks (API-9, API-12 to API-14, API-17, API-18). */
#include "base/mem.h"
#include "client/roll.h"
#include "libpvm/api/api.h"
#include "libpvm/route.h"
#include "system/clock.h"
#include "wire/arch.h"

#include "pvm3.h"

#include <string.h>

enum { SOCKETS_SHOWN_MAX = 1024 };

static int request_hosts(struct message *answer)
{
    int status = task_enrol();
    if (status < 0)
        return status;
    struct message request = {.type = TM_CONFIG};
    return api_success(api_request(&request), TM_HOSTS, answer);
}

static int signatures_count(const struct wire_host_list *hosts)
{
    int distinct = 0;
    for (size_t i = 0; i < hosts->count; i++) {
        size_t same = 0;
        while (hosts->items[same].signature != hosts->items[i].signature)
            same++;
        if (same == i)
            distinct++;
    }
    return distinct;
}

static int get_config(int *nhost, int *narch, struct pvmhostinfo **hosts)
{
    struct message answer;
    const int status = request_hosts(&answer);
    if (status < 0)
        return status;
    if (hosts && !(*hosts = api_hosts(LOCK_LIST_CONFIG, &answer.tm_hosts.hosts)))
        return PvmNoMem;
    if (nhost)
        *nhost = (int)answer.tm_hosts.hosts.count;
    if (narch)
        *narch = signatures_count(&answer.tm_hosts.hosts);
    return 0;
}

int pvm_config(int *nhost, int *narch, struct pvmhostinfo **hosts)
{
    lock_enter();
    return api_leave("pvm_config", get_config(nhost, narch, hosts));
}

static int find_signature(const char *arch)
{
    if (!arch)
        return PvmBadParam;
    struct message answer;
    const int status = request_hosts(&answer);
    if (status < 0)
        return status;
    for (size_t i = 0; i < answer.tm_hosts.hosts.count; i++)
        if (arch_runs(answer.tm_hosts.hosts.items[i].arch, arch, strlen(arch)))
            return (int)answer.tm_hosts.hosts.items[i].signature;
    return PvmNotFound;
}

int pvm_archcode(char *arch)
{
    lock_enter();
    return api_leave("pvm_archcode", find_signature(arch));
}

static struct pvmtaskinfo *tasks_keep(const struct wire_task_list *tasks)
{
    struct list_memory *memory = api_list(LOCK_LIST_TASKS);
    struct pvmtaskinfo *infos = list_memory_calloc(memory, tasks->count + 1, sizeof(*infos));
    for (size_t i = 0; infos && i < tasks->count; i++) {
        const struct wire_task *task = &tasks->items[i];
        infos[i] = (struct pvmtaskinfo){
            .ti_tid = (int)task->tid,
            .ti_ptid = task->parent,
            .ti_host = (int)task->host_tid,
            .ti_flag = (int)task->flags,
            .ti_a_out = list_memory_text(memory, task->name),
            .ti_pid = (int)task->pid,
        };
        if (!infos[i].ti_a_out)
            return NULL;
    }
    return infos;
}

static int list_tasks(int where, int *ntask, struct pvmtaskinfo **infos)
{
    int status = task_enrol();
    if (status < 0)
        return status;
    struct message request = {.type = TM_TASKS, .tm_tasks = {.where = (uint32_t)where}}, answer;
    status = api_success(api_request(&request), TM_TASKLIST, &answer);
    if (status < 0)
        return status;
    if (infos && !(*infos = tasks_keep(&answer.tm_tasklist.tasks)))
        return PvmNoMem;
    if (ntask)
        *ntask = (int)answer.tm_tasklist.tasks.count;
    return 0;
}

int pvm_tasks(int where, int *ntask, struct pvmtaskinfo **infos)
{
    lock_enter();
    return api_leave("pvm_tasks", list_tasks(where, ntask, infos));
}

/* |expected| and |expected2| are ordinary answers, so they are neither printed nor stored
 * (CONV-5). */
static int report_status(const char *call, int status, int expected, int expected2)
{
    return status == expected || status == expected2 ? status : result(call, status);
}

int pvm_mstat(char *host)
{
    lock_enter();
    int status = task_enrol();
    if (status == 0)
        status = task_done(client_mstat(task_client(), host));
    lock_leave();
    return report_status("pvm_mstat", status, PvmNoHost, PvmHostFail);
}

int pvm_pstat(int tid)
{
    lock_enter();
    int status = task_enrol();
    if (status == 0)
        status = task_done(client_pstat(task_client(), tid));
    if (status == PvmNoTask)
        roll_tell(task_client(), tid);
    lock_leave();
    return report_status("pvm_pstat", status, PvmNoTask, PvmNoTask);
}

/* Microseconds are 0..999999 even for negative times: -1 us is (-1, 999999). */
static struct timeval timeval_of(int64_t us)
{
    int64_t seconds = us / 1000000, rest = us % 1000000;
    if (rest < 0) {
        rest += 1000000;
        seconds--;
    }
    return (struct timeval){.tv_sec = (time_t)seconds, .tv_usec = (suseconds_t)rest};
}

static int read_host_clock(int host, struct timeval *clock, struct timeval *delta)
{
    int status = task_enrol();
    if (status < 0)
        return status;
    struct message request = {.type = TM_HOSTSYNC, .tm_hostsync = {.host_tid = (uint32_t)host}},
                   answer;
    const int64_t asked = clock_read_ns(CLOCK_REALTIME) / NS_PER_US;
    status = task_answer(api_request(&request), &answer);
    const int64_t answered = clock_read_ns(CLOCK_REALTIME) / NS_PER_US;
    if (status < 0)
        return status;
    /* A daemon may answer a failure without contents. */
    if (answer.type == TM_DONE && answer.tm_done.status < 0)
        return answer.tm_done.status;
    if (answer.type != TM_CLOCK)
        return PvmBadMsg;
    if (answer.tm_clock.status < 0)
        return answer.tm_clock.status;
    const int64_t remote = (int64_t)answer.tm_clock.seconds * 1000000 +
                           answer.tm_clock.microseconds;
    if (clock)
        *clock = timeval_of(remote);
    /* A remote time between request and answer is consistent with equal clocks. */
    const bool is_equal = asked <= remote && remote <= answered;
    if (delta)
        *delta = timeval_of(is_equal ? 0 : (asked + answered) / 2 - remote);
    return 0;
}

int pvm_hostsync(int host, struct timeval *clock, struct timeval *delta)
{
    lock_enter();
    return api_leave("pvm_host_sync", read_host_clock(host, clock, delta));
}

enum { TICKLE_INTS_MAX = 10 };

static int tickle_daemon(int narg, int *args, int *nresp, int *resp)
{
    int status = task_enrol();
    if (status < 0)
        return status;
    if (narg < 1 || narg > TICKLE_INTS_MAX || !args)
        return PvmBadParam;
    struct message request = {.type = TM_TICKLE,
                              .tm_tickle = {.args = {.count = (size_t)narg, .items = args}}};
    struct message answer;
    status = api_success(api_request(&request), TM_TICKLED, &answer);
    if (status < 0)
        return status;
    const size_t count = MIN_OF(answer.tm_tickled.results.count, TICKLE_INTS_MAX);
    if (nresp)
        *nresp = (int)count;
    for (size_t i = 0; resp && i < count; i++)
        resp[i] = answer.tm_tickled.results.items[i];
    return 0;
}

int pvm_tickle(int narg, int *args, int *nresp, int *resp)
{
    lock_enter();
    return api_leave("pvm_tickle", tickle_daemon(narg, args, nresp, resp));
}

static int ask_for_report(const char *topic, int tid, int limit, char **text)
{
    const int status = task_enrol();
    if (status < 0)
        return status;
    if (!topic || limit < 0)
        return PvmBadParam;
    struct message request = {.type = TM_INQUIRE}, answer;
    request.tm_inquire = (struct wire_tm_inquire){
        .topic = topic, .tid = (uint32_t)tid, .limit = (uint32_t)limit};
    const int answered = api_answer(api_request(&request), TM_REPORT, &answer);
    if (answered < 0)
        return answered;
    const char *report = answer.tm_report.text;
    if (text && !(*text = arena_strdup(api_memory(LOCK_RESULT_INQUIRY), report)))
        return PvmNoMem;
    return answer.tm_report.status;
}

int pvm_inquire(char *topic, int tid, int limit, char **text)
{
    lock_enter();
    const int status = ask_for_report(topic, tid, limit, text);
    lock_leave();
    return report_status("pvm_inquire", status, PvmNoTask, PvmNoHost);
}

int pvm_getfds(int **fds)
{
    static int *descriptors; /* the program may free them: libpvm/common/list_memory.h */
    int count = 1;
    lock_enter();
    if (!descriptors)
        descriptors = mem_calloc(1 + SOCKETS_SHOWN_MAX, sizeof(*descriptors));
    const int status = descriptors ? task_enrol() : PvmNoMem;
    if (status == 0) {
        descriptors[0] = task_descriptor();
        count += routes_descriptors(descriptors + 1, SOCKETS_SHOWN_MAX);
    }
    lock_leave();
    if (status < 0)
        return result("pvm_getfds", status);
    if (fds)
        *fds = descriptors;
    return count;
}

int pvm_tidtohost(int tid)
{
    return tid & (int)TID_HOST;
}

char *pvm_version(void)
{
    static char version[] = PVM_VER;
    return version;
}
