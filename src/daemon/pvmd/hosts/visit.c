/* SPDX-License-Identifier: BSD-3-Clause */
/* A new daemon finds its directory locked by another, the occupant. It forks a child, which enrols
 * at the occupant as a task, and asks for its state, hosts and tasks. By the verdict the child then
 * sends TM_HALT, sends SIGTERM or does nothing, and exits with the verdict as its status. The new
 * daemon does not enrol itself, because a halt sends all tasks SIGTERM. */
#include "pvmd/hosts/visit.h"

#include "base/each.h"
#include "base/facts.h"
#include "base/time_units.h"
#include "os/clock.h"
#include "os/fds.h"
#include "os/unixsock.h"
#include "settings/settings.h"
#include "wire/frame.h"
#include "wire/msgs.h"
#include "wire/tid.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define TASK_NAME "pvmd of a new host"
#define OWN_HOST_NS (10 * NS_PER_S)
#define ALL_HOSTS_NS NS_PER_S
/* A silent host is removed meanwhile, with the usual PVM_DEAD_AFTER. */
#define SETTLE_NS (30 * NS_PER_S)

enum { POLL_MS = 100, FOUNDER = 1 };
enum { WAS_SPAWNED = 2 }; /* in ti_flag, CST-14 */

struct visit {
    int fd;
    bool is_closed;
    bool has_other_protocol;
    const char *adder;
    uint32_t host_tid;
    uint32_t wait;
    struct arena arena;
    struct message answer;
};

/* ---- requests ---- */

static bool read_all(struct visit *visit, uint8_t *bytes, size_t length, uint64_t until_ns)
{
    for (size_t done = 0; done < length;) {
        if (visit->is_closed || clock_now_ns() >= until_ns)
            return false;
        poll(&(struct pollfd){.fd = visit->fd, .events = POLLIN}, 1, POLL_MS);
        const ssize_t got = read(visit->fd, bytes + done, length - done);
        visit->is_closed = got == 0 || (got < 0 && !fd_may_retry(errno));
        done += got > 0 ? (size_t)got : 0;
        if (got > 0) /* the rest of a frame follows, and must not be left for the next one */
            until_ns = clock_now_ns() + OWN_HOST_NS;
    }
    return true;
}

static void send_request(struct visit *visit, const struct message *request)
{
    uint8_t header[FRAME_HEADER_BYTES];
    struct wr body = {0};
    message_encode(&body, request);
    frame_header_encode(&(struct frame){.kind = FRAME_CONTROL, .body.length = body.length}, header);
    visit->is_closed |= fd_write_all(visit->fd, header, sizeof(header), NULL) < 0 ||
                        fd_write_all(visit->fd, body.bytes, body.length, NULL) < 0;
    wr_fini(&body);
}

/* Sends |request|, and returns true once |visit->answer| holds its answer of that |type|. All
 * messages except those of enrolment begin with their wait number, so |tm_done.wait| serves for any
 * type. */
static bool exchange_request(struct visit *visit, struct message request, enum message_type type,
                             uint64_t limit_ns)
{
    const uint64_t until_ns = clock_now_ns() + limit_ns;
    uint8_t bytes[FRAME_HEADER_BYTES];
    struct frame_header header;
    if (request.type != TM_ENROL)
        request.tm_done.wait = ++visit->wait;
    send_request(visit, &request);
    while (read_all(visit, bytes, sizeof(bytes), until_ns) &&
           frame_header_decode(bytes, &header) == 0) {
        uint8_t *body = arena_calloc(&visit->arena, header.length + 1, 1);
        if (!body || !read_all(visit, body, header.length, clock_now_ns() + OWN_HOST_NS))
            return false;
        if (header.kind == FRAME_CONTROL &&
            message_decode(body, header.length, &visit->arena, &visit->answer) == 0 &&
            visit->answer.type == type &&
            (type == TM_ENROLLED || visit->answer.tm_done.wait == visit->wait))
            return true;
    }
    return false;
}

/* It names no data signature, so that the daemon sends no timed frames. */
static bool enrol_visitor(struct visit *visit)
{
    const struct message request = {
        .type = TM_ENROL,
        .tm_enrol = {.version = PROTOCOL_VERSION, .pid = (uint32_t)getpid(), .name = TASK_NAME}};
    if (!exchange_request(visit, request, TM_ENROLLED, OWN_HOST_NS))
        return false;
    visit->host_tid = tid_of_host(tid_host_number(visit->answer.tm_enrolled.tid));
    visit->has_other_protocol = visit->answer.tm_enrolled.version != PROTOCOL_VERSION;
    visit->is_closed = visit->answer.tm_enrolled.status < 0 || visit->has_other_protocol;
    return !visit->is_closed;
}

/* The report of the occupant itself, or NULL. */
static const char *get_report(struct visit *visit, const char *topic)
{
    const struct message request = {.type = TM_INQUIRE,
                                    .tm_inquire = {.topic = topic, .tid = visit->host_tid}};
    const struct wire_tm_report *report = &visit->answer.tm_report;
    return exchange_request(visit, request, TM_REPORT, OWN_HOST_NS) && report->status >= 0
               ? report->text
               : NULL;
}

/* ---- facts ---- */

static bool learn_state(struct visit *visit, struct occupant *occupant)
{
    bool is_told = false;
    FACTS_EACH(facts, get_report(visit, "host")) {
        is_told = facts_number(&facts, "holds_jobs", -1) >= 0;
        occupant->holds_jobs = facts_number(&facts, "holds_jobs", 0) > 0;
        occupant->has_holder_away = facts_number(&facts, "holders_away", 0) > 0;
        occupant->has_majority = !str_equal(facts_text(&facts, "role", ""), "waits");
    }
    return is_told;
}

static bool learn_hosts(struct visit *visit, struct occupant *occupant)
{
    FACTS_EACH(facts, get_report(visit, "lost")) {
        occupant->has_lost_founder = true;
        occupant->knows_adder |= str_equal(facts_text(&facts, "host", ""), visit->adder);
    }
    if (!exchange_request(visit, (struct message){.type = TM_CONFIG}, TM_HOSTS, OWN_HOST_NS))
        return false;
    const struct wire_host_list hosts = visit->answer.tm_hosts.hosts;
    ARRAY_EACH(host, hosts.items, hosts.count) {
        occupant->has_lost_founder &= host->number != FOUNDER;
        occupant->knows_adder |= str_equal(host->name, visit->adder);
    }
    return hosts.count > 0;
}

/* |where| is a host, or 0 for all. Other new hosts may be visiting too. */
static bool learn_tasks(struct visit *visit, uint32_t where, struct occupant *occupant)
{
    const struct message request = {.type = TM_TASKS, .tm_tasks.where = where};
    const struct wire_tm_tasklist *list = &visit->answer.tm_tasklist;
    if (!exchange_request(visit, request, TM_TASKLIST, where ? OWN_HOST_NS : ALL_HOSTS_NS) ||
        list->status < 0)
        return false;
    ARRAY_EACH(task, list->tasks.items, list->tasks.count) {
        if (!tid_is_task(task->tid) || str_equal(task->name, TASK_NAME))
            continue;
        occupant->has_tasks = true;
        occupant->has_shell_tasks |= !(task->flags & WAS_SPAWNED);
    }
    return true;
}

/* Only a verdict to halt needs the tasks of the other hosts. If one of them is silent, the
 * questions are repeated until the occupant has removed that host or lost its majority. The silent
 * host may be the founder, whose loss changes the verdict. */
static enum occupant_verdict judge_occupant(struct visit *visit)
{
    const uint64_t until_ns = clock_now_ns() + SETTLE_NS;
    for (; clock_now_ns() < until_ns; poll(NULL, 0, POLL_MS)) {
        struct occupant occupant = {0};
        if (!learn_state(visit, &occupant) || !learn_hosts(visit, &occupant) ||
            !learn_tasks(visit, visit->host_tid, &occupant))
            break;
        if (!occupant.has_majority || occupant.holds_jobs || occupant.has_shell_tasks ||
            (occupant.has_tasks && !occupant.knows_adder) ||
            (learn_tasks(visit, 0, &occupant) && learn_hosts(visit, &occupant)))
            return occupant_judge(&occupant);
    }
    return OCCUPANT_IS_SILENT;
}

static enum occupant_verdict visit_run(const struct host_dir *dir, const char *adder)
{
    struct visit visit = {.fd = unixsock_connect(dir->sock_path), .adder = adder};
    const long pid = dir_owner(dir);
    visit.is_closed = visit.fd < 0;
    const enum occupant_verdict verdict = enrol_visitor(&visit) ? judge_occupant(&visit)
                                                                : OCCUPANT_IS_SILENT;
    if (visit.has_other_protocol)
        return OCCUPANT_DIFFERS;
    if (visit.is_closed)
        return OCCUPANT_IS_ENDING;
    if (verdict == OCCUPANT_HALTS) /* it answers by closing */
        (void)exchange_request(&visit, (struct message){.type = TM_HALT}, TM_DONE, OWN_HOST_NS);
    else if (verdict == OCCUPANT_LEAVES && pid > 0)
        kill((pid_t)pid, SIGTERM);
    return verdict;
}

/* A daemon that another computer or container runs in a shared PVM_TMP has no owner here. */
static bool serves_master(const struct host_dir *dir, uint64_t master_epoch)
{
    if (dir_owner(dir) <= 0)
        return false;
    struct visit visit = {.fd = unixsock_connect(dir->sock_path)};
    bool has_master = false;
    visit.is_closed = visit.fd < 0;
    if (enrol_visitor(&visit) &&
        exchange_request(&visit, (struct message){.type = TM_CONFIG}, TM_HOSTS, OWN_HOST_NS)) {
        const struct wire_host_list hosts = visit.answer.tm_hosts.hosts;
        ARRAY_EACH(host, hosts.items, hosts.count)
            has_master |= host->epoch == master_epoch;
    }
    fd_close(&visit.fd);
    arena_fini(&visit.arena);
    return has_master;
}

bool visit_find_twin(const struct config *config, char name[HOST_NAME_BYTES_MAX + 1])
{
    const char *tmp = settings_text(SETTING_PVM_TMP);
    char error[DIR_ERROR_BYTES];
    struct host_dir dir;
    for (const char *at = config->twins; at && *(at += strspn(at, " ")); at += strcspn(at, " ")) {
        str_format(name, HOST_NAME_BYTES_MAX + 1, "%.*s", (int)strcspn(at, " "), at);
        if (dir_locate(&dir, tmp, config->machine, name, error) == 0 &&
            serves_master(&dir, config->join.master_epoch))
            return true;
    }
    return false;
}

enum occupant_verdict visit_occupant(const struct host_dir *dir, const char *adder)
{
    int status = 0;
    const pid_t child = fork();
    if (child == 0)
        _exit((int)visit_run(dir, adder));
    pid_t ended = -1;
    while (child > 0 && (ended = waitpid(child, &status, 0)) < 0 && errno == EINTR)
        continue;
    if (ended < 0 || !WIFEXITED(status) || WEXITSTATUS(status) >= OCCUPANT_VERDICTS)
        return OCCUPANT_IS_SILENT;
    return (enum occupant_verdict)WEXITSTATUS(status);
}
