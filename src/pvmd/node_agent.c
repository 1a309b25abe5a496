/* SPDX-License-Identifier: BSD-3-Clause */
/* The node agent: runs one task on a compute node and tunnels its connections to the daemon. */
#include "pvmd/node_agent.h"

#include "base/list.h"
#include "base/mem.h"
#include "base/str.h"
#include "crypto/crypto.h"
#include "os/clock.h"
#include "os/dirwatch.h"
#include "os/fds.h"
#include "os/freezer.h"
#include "os/netif.h"
#include "os/signals.h"
#include "os/spawn.h"
#include "os/unixsock.h"
#include "os/watchpid.h"
#include "pvmd/fd_broker.h"
#include "pvmd/tunnel.h"
#include "wire/rw.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

extern char **environ;

enum { DIAL_MS = 2000, EXIT_CANNOT = 126 };
#define DRAIN_LIMIT_NS UINT64_C(5000000000) /* for data still in the tunnels at the exit */

struct agent {
    struct loop *loop;
    struct pid_watcher *pids;
    struct log_sink log;
    struct direct_secret secret;
    uint64_t dead_after_ns;
    uint32_t calls;
    char addresses[1024];
    struct host_dir dir;
    struct dir_watch dir_watch;
    int listener;
    struct loop_watch *listener_watch;
    struct broker *broker; /* NULL: tasks of this node share no memory */
    int control;         /* our end of the control tunnel; -1 = closed */
    struct loop_watch *control_watch;
    struct loop_timer *drain_timer;
    struct loop_timer *lease_timer;
    struct freezer *freezer;
    uint64_t lease_until_ns;
    uint8_t lease[AGENT_LEASE_BYTES]; /* a partly received AGENT_LEASE */
    size_t lease_length;
    size_t tunnels;
    char *const *argv;
    pid_t pid; /* of the program; 0 = not started, or reaped */
    struct pid_watch *pid_watch;
    bool has_ended;
    int status; /* the agent's own */
};

/* ---- the report ---- */

void agent_report_write(uint8_t report[AGENT_REPORT_BYTES], const struct event *end)
{
    struct wr wr;
    wr_init_fixed(&wr, report, AGENT_REPORT_BYTES);
    wr_u32(&wr, (uint32_t)end->wait_status);
    wr_u64(&wr, end->usage.user_us);
    wr_u64(&wr, end->usage.system_us);
    wr_u64(&wr, end->usage.memory_kib);
}

void agent_report_read(const uint8_t report[AGENT_REPORT_BYTES], struct event *end)
{
    struct rd rd = rd_init(report, AGENT_REPORT_BYTES);
    end->wait_status = (int32_t)rd_u32(&rd);
    end->usage.user_us = rd_u64(&rd);
    end->usage.system_us = rd_u64(&rd);
    end->usage.memory_kib = rd_u64(&rd);
}

/* ---- connecting to the daemon ---- */

static void log_to_stderr(void *context, enum log_level level, const char *line)
{
    (void)context;
    (void)level;
    fprintf(stderr, "pvmd: %s\n", line);
}

/* Connects to |address|, blocking for up to DIAL_MS. Returns the socket or -1. */
static int dial_one(const char *address, uint16_t port)
{
    struct sockaddr_in four = {.sin_family = AF_INET, .sin_port = htons(port)};
    struct sockaddr_in6 six = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
    const bool is_four = inet_pton(AF_INET, address, &four.sin_addr) == 1;
    if (!is_four && inet_pton(AF_INET6, address, &six.sin6_addr) != 1)
        return -1;
    const int fd = socket(is_four ? AF_INET : AF_INET6, SOCK_STREAM, 0);
    if (fd < 0)
        return -1;
    fd_prepare(fd);
    const struct sockaddr *to = is_four ? (const struct sockaddr *)&four
                                        : (const struct sockaddr *)&six;
    struct pollfd poller = {.fd = fd, .events = POLLOUT};
    int error = 0;
    socklen_t length = sizeof(error);
    if ((connect(fd, to, is_four ? sizeof(four) : sizeof(six)) == 0 || errno == EINPROGRESS) &&
        poll(&poller, 1, DIAL_MS) == 1 &&
        getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &length) == 0 && !error)
        return fd;
    close(fd);
    return -1;
}

/* Connects to the first reachable address of the daemon. */
static int dial(const struct agent *agent)
{
    char addresses[sizeof(agent->addresses)], *rest = NULL;
    int64_t port;
    int fd = -1;
    memcpy(addresses, agent->addresses, sizeof(addresses));
    const char *first = strtok_r(addresses, " ", &rest);
    if (!first || str_to_i64(first, &port) < 0)
        return -1;
    for (const char *address; fd < 0 && (address = strtok_r(NULL, " ", &rest));)
        fd = dial_one(address, (uint16_t)port);
    return fd;
}

static void finish_if_done(struct agent *agent);

static void tunnel_ended(void *context, struct tunnel *tunnel, int error)
{
    struct agent *agent = context;
    (void)tunnel;
    (void)error;
    agent->tunnels--;
    finish_if_done(agent);
}

/* Tunnels |local| to the daemon. Returns 0, or -1 after closing |local|. */
static int open_tunnel(struct agent *agent, int local)
{
    const struct direct_secret secret = tunnel_secret(&agent->secret, agent->calls);
    const struct tunnel_handler handler = {.context = agent, .ended = tunnel_ended};
    uint8_t preamble[PREAMBLE_BYTES];
    const int remote = dial(agent);
    preamble_write(&secret, DIRECT_CALLER, preamble);
    if (remote < 0 || send(remote, preamble, sizeof(preamble), MSG_NOSIGNAL) != sizeof(preamble)) {
        if (remote >= 0)
            close(remote);
        close(local);
        return -1;
    }
    agent->calls++;
    tunnel_prepare(remote, agent->dead_after_ns);
    if (!tunnel_create(agent->loop, local, remote, &secret, DIRECT_CALLER, &handler))
        return -1;
    agent->tunnels++;
    return 0;
}

/* ---- the program ---- */

static void finish_if_done(struct agent *agent)
{
    if (agent->has_ended && agent->tunnels == 0)
        loop_stop(agent->loop);
}

static void give_up(void *context)
{
    struct agent *agent = context;
    loop_stop(agent->loop);
}

static void end_control(struct agent *agent)
{
    loop_watch_close(agent->control_watch);
    agent->control_watch = NULL;
    if (agent->control >= 0)
        close(agent->control);
    agent->control = -1;
}

static void program_ended(void *context, int wait_status)
{
    struct agent *agent = context;
    const struct pid_usage *usage = pid_watch_usage(agent->pid_watch);
    const struct event end = {.wait_status = wait_status,
                              .usage = {usage->user_us, usage->system_us, usage->memory_kib}};
    uint8_t report[AGENT_REPORT_BYTES];
    agent->pid = 0;
    agent->has_ended = true;
    agent_report_write(report, &end);
    if (agent->control >= 0)
        (void)!send(agent->control, report, sizeof(report), MSG_NOSIGNAL);
    end_control(agent);
    loop_timer_set(agent->drain_timer, clock_now_ns() + DRAIN_LIMIT_NS);
    finish_if_done(agent);
}

static void start_program(struct agent *agent)
{
    static const char *const without[] = {AGENT_LISTENER, AGENT_KEY, AGENT_SEAL, NULL};
    char socket[DIR_PATH_BYTES_MAX + 16];
    str_format(socket, sizeof(socket), "PVMSOCK=%s", agent->dir.sock_path);
    const char *const added[] = {socket, NULL};
    const char *const *const lists[] = {added};
    char **environment = spawn_environment(environ, lists, 1, without);
    const struct spawn_plan plan = {.path = agent->argv[0],
                                    .argv = agent->argv,
                                    .environment = environment,
                                    .stdin_fd = -1,
                                    .stdout_fd = fcntl(1, F_DUPFD_CLOEXEC, 3),
                                    .stderr_fd = fcntl(2, F_DUPFD_CLOEXEC, 3),
                                    .new_session = true,
                                    .dies_with_us = true, /* the scheduler may kill the agent */
                                    .exec_failure_is_exit = true};
    const int failure = environment ? spawn_process(&plan, &agent->pid) : ENOMEM;
    mem_free(environment);
    close(plan.stdout_fd);
    close(plan.stderr_fd);
    agent->pid_watch = failure ? NULL
                                : pid_watch_open(agent->pids, agent->pid, program_ended, agent);
    if (agent->pid_watch)
        return;
    fprintf(stderr, "pvmd: %s: cannot be started on this node: %s\n", agent->argv[0],
            strerror(failure ? failure : ENOMEM));
    loop_stop(agent->loop);
}

/* ---- the control connection ---- */

static void enforce_lease(void *context)
{
    struct agent *agent = context;
    char mark[DIR_PATH_BYTES_MAX + 16];
    const _Atomic int32_t pid = agent->pid;
    if (clock_now_ns() < agent->lease_until_ns) {
        freezer_release(agent->freezer, SIGCONT);
        loop_timer_set(agent->lease_timer, agent->lease_until_ns);
        return;
    }
    str_format(mark, sizeof(mark), "PVMSOCK=%s", agent->dir.sock_path);
    freezer_stop(agent->freezer, &pid, 1, (const char *const[]){mark, "PVMEPID="});
}

static void read_lease(struct agent *agent, uint8_t byte)
{
    agent->lease[agent->lease_length++] = byte;
    if (agent->lease_length < sizeof(agent->lease))
        return;
    struct rd rd = rd_init(agent->lease + 1, sizeof(agent->lease) - 1);
    const uint64_t left_ns = rd_u64(&rd), now_ns = clock_now_ns();
    agent->lease_length = 0;
    agent->lease_until_ns = now_ns + MIN_OF(left_ns, UINT64_MAX - now_ns);
    enforce_lease(agent);
}

static void handle_control_byte(struct agent *agent, uint8_t word)
{
    if (agent->lease_length || word == AGENT_LEASE)
        read_lease(agent, word);
    else if (word == AGENT_GO && !agent->pid && !agent->has_ended)
        start_program(agent);
    else if (word != AGENT_GO && agent->pid)
        kill(agent->pid, word);
}

/* A task must not outlive its daemon. */
static void daemon_gone(struct agent *agent)
{
    end_control(agent);
    if (agent->pid)
        kill(-agent->pid, SIGKILL);
    else
        loop_stop(agent->loop);
}

static void control_ready(void *context, int events)
{
    struct agent *agent = context;
    uint8_t word;
    (void)events;
    while (agent->control >= 0) {
        const ssize_t got = recv(agent->control, &word, 1, 0);
        if (got == 1)
            handle_control_byte(agent, word);
        else if (got < 0 && (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR))
            return;
        else
            daemon_gone(agent);
    }
}

/* ---- the program's connections ---- */

static void listener_ready(void *context, int events)
{
    struct agent *agent = context;
    int fd;
    uint32_t pid, uid;
    (void)events;
    while (unixsock_accept(agent->listener, &fd, &pid, &uid) == UNIXSOCK_ACCEPTED)
        open_tunnel(agent, fd);
}

/* Returns NULL, or the reason for the failure. */
static const char *reopen_listener(struct agent *agent, char error[DIR_ERROR_BYTES])
{
    const int listener = unixsock_listen(agent->dir.path, "sock", error, DIR_ERROR_BYTES);
    if (listener < 0)
        return error;
    loop_watch_close(agent->listener_watch);
    if (agent->listener >= 0)
        close(agent->listener);
    agent->listener = listener;
    agent->listener_watch = loop_watch_open(agent->loop, listener, listener_ready, agent);
    if (!agent->listener_watch)
        return "no memory";
    loop_watch_set(agent->listener_watch, LOOP_READABLE);
    return NULL;
}

/* For os/dirwatch.h. */
static int restore_names(void *context)
{
    struct agent *agent = context;
    char error[DIR_ERROR_BYTES];
    int result = dir_restore(&agent->dir, error);
    if (result >= 0 && dir_lacks(&agent->dir, "sock"))
        result = reopen_listener(agent, error) ? -1 : 1;
    if (result >= 0 && agent->broker && dir_lacks(&agent->dir, "shelf"))
        result = broker_listen(agent->broker, agent->dir.path) < 0 ? -1 : 1;
    return result;
}

/* The scheduler sends SIGTERM before it kills the step. Pass it on. */
static void got_signal(void *context, int number)
{
    struct agent *agent = context;
    if (agent->pid)
        kill(agent->pid, number);
    else
        loop_stop(agent->loop);
}

/* ---- start and end ---- */

static const char *read_token(struct agent *agent)
{
    const char *addresses = getenv(AGENT_LISTENER);
    const char *key = getenv(AGENT_KEY), *seal = getenv(AGENT_SEAL);
    char *rest = NULL;
    if (!addresses || !key || !seal ||
        str_copy(agent->addresses, sizeof(agent->addresses), addresses) < 0)
        return "this is how a pvmd starts tasks on compute nodes; it cannot be done by hand";
    agent->secret.crypto = crypto_openssl();
    agent->secret.id = strtoull(key, &rest, 16);
    if (*rest != ' ' || str_from_hex(agent->secret.key, SEAL_KEY_BYTES, rest + 1) < 0 ||
        !agent->secret.crypto)
        return "the token is damaged, or this machine cannot encrypt";
    agent->secret.mode = (enum seal_mode)strtol(seal, &rest, 10);
    agent->dead_after_ns = strtoull(rest, NULL, 10);
    return NULL;
}

/* Uses <vmid>.nodes, so that a program that looks for a daemon does not find a node agent. */
static const char *make_socket(struct agent *agent, char error[DIR_ERROR_BYTES])
{
    char name[64], machine[DIR_VMID_BYTES_MAX + 1];
    const char *vmid = getenv("PVM_VMID");
    str_format(name, sizeof(name), "task-%llx", (unsigned long long)agent->secret.id);
    str_format(machine, sizeof(machine), "%.*s.nodes", DIR_VMID_BYTES_MAX - 6,
               vmid && *vmid ? vmid : "default");
    if (dir_open(&agent->dir, getenv("PVM_TMP"), machine, name, error) != DIR_OK)
        return error;
    return reopen_listener(agent, error);
}

static const char *connect_daemon(struct agent *agent)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends) < 0)
        return "no descriptors";
    fd_prepare(ends[0]);
    fd_prepare(ends[1]);
    agent->control = ends[0];
    return open_tunnel(agent, ends[1]) < 0
               ? "the pvmd that started this cannot be reached from here"
               : NULL;
}

static const char *watch_all(struct agent *agent)
{
    agent->control_watch = loop_watch_open(agent->loop, agent->control, control_ready, agent);
    agent->drain_timer = loop_timer_open(agent->loop, give_up, agent);
    agent->lease_timer = loop_timer_open(agent->loop, enforce_lease, agent);
    if (!agent->control_watch || !agent->drain_timer || !agent->lease_timer ||
        dir_watch_start(&agent->dir_watch, agent->loop, &agent->dir, restore_names, agent) ||
        loop_signal(agent->loop, SIGTERM, got_signal, agent) < 0)
        return "no memory";
    loop_watch_set(agent->control_watch, LOOP_READABLE);
    return NULL;
}

static const char *run_agent(struct agent *agent, char error[DIR_ERROR_BYTES])
{
    const char *why = read_token(agent);
    if (why)
        return why;
    agent->loop = loop_create();
    agent->pids = agent->loop ? pid_watcher_create(agent->loop, &agent->log) : NULL;
    agent->freezer = calloc(1, sizeof(*agent->freezer)); /* pages are touched only when used */
    if (!agent->pids || !agent->freezer)
        return "no memory";
    why = make_socket(agent, error);
    why = why ? why : connect_daemon(agent);
    why = why ? why : watch_all(agent);
    if (why)
        return why;
    agent->broker = broker_open(agent->loop, agent->dir.path);
    signals_release();
    loop_run(agent->loop);
    return NULL;
}

int agent_main(int argc, char **argv)
{
    static struct agent agent; /* static, so that leak checkers see its memory as reachable */
    agent = (struct agent){.log = {.write = log_to_stderr, .level = LOG_LEVEL_WARN},
                             .dir = {.lock_fd = -1},
                             .listener = -1,
                             .control = -1,
                             .argv = argv};
    char error[DIR_ERROR_BYTES];
    const char *why = argc < 1 ? "-node: a program is missing" : run_agent(&agent, error);
    if (why)
        fprintf(stderr, "pvmd: %s\n", why);
    if (agent.pid)
        kill(-agent.pid, SIGKILL);
    if (agent.freezer)
        freezer_release(agent.freezer, SIGKILL);
    dir_watch_stop(&agent.dir_watch);
    broker_close(agent.broker);
    if (agent.dir.lock_fd >= 0) {
        dir_remove(&agent.dir, false);
        dir_close(&agent.dir);
    }
    return why || !agent.has_ended ? EXIT_CANNOT : 0; /* the exit frees everything else */
}
