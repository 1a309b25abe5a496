/* SPDX-License-Identifier: BSD-3-Clause */
/* A task on a compute node, kept for its daemon: see the header. */
#include "pvmd/keeper.h"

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
#include "pvmd/shelf.h"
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
#define LAST_WORDS_NS UINT64_C(5000000000) /* what the program sent may take so long to arrive */

struct keeper {
    struct loop *loop;
    struct pid_watcher *pids;
    struct log_sink log;
    struct direct_secret secret;
    uint64_t dead_after_ns;
    uint32_t calls;
    char doors[1024];
    struct host_dir dir;
    struct dir_watch dir_watch;
    int listener;
    struct loop_watch *listener_watch;
    struct shelf *shelf; /* NULL: tasks of this node share no memory */
    int control;         /* our end of the tunnel to the daemon; -1 = that is over */
    struct loop_watch *control_watch;
    struct loop_timer *last_words;
    struct loop_timer *lease_timer;
    struct freezer *freezer;
    uint64_t lease_until_ns;
    uint8_t lease[KEEPER_LEASE_BYTES]; /* as far as it has come */
    size_t lease_length;
    size_t tunnels;
    char *const *argv;
    pid_t pid; /* of the program; 0 = not started, or reaped */
    struct pid_watch *pid_watch;
    bool has_ended;
    int status; /* ours */
};

/* ---- the report ---- */

void keeper_report_write(uint8_t report[KEEPER_REPORT_BYTES], const struct event *end)
{
    struct wr wr;
    wr_init_fixed(&wr, report, KEEPER_REPORT_BYTES);
    wr_u32(&wr, (uint32_t)end->wait_status);
    wr_u64(&wr, end->usage.user_us);
    wr_u64(&wr, end->usage.system_us);
    wr_u64(&wr, end->usage.memory_kib);
}

void keeper_report_read(const uint8_t report[KEEPER_REPORT_BYTES], struct event *end)
{
    struct rd rd = rd_init(report, KEEPER_REPORT_BYTES);
    end->wait_status = (int32_t)rd_u32(&rd);
    end->usage.user_us = rd_u64(&rd);
    end->usage.system_us = rd_u64(&rd);
    end->usage.memory_kib = rd_u64(&rd);
}

/* ---- calling ---- */

static void say(void *context, enum log_level level, const char *line)
{
    (void)context;
    (void)level;
    fprintf(stderr, "pvmd: %s\n", line);
}

/* A connection to |address|, waited for; -1. */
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

/* Whichever of the daemon's addresses can be reached from here. */
static int dial(const struct keeper *keeper)
{
    char doors[sizeof(keeper->doors)], *rest = NULL;
    int64_t port;
    int fd = -1;
    memcpy(doors, keeper->doors, sizeof(doors));
    const char *first = strtok_r(doors, " ", &rest);
    if (!first || str_to_i64(first, &port) < 0)
        return -1;
    for (const char *address; fd < 0 && (address = strtok_r(NULL, " ", &rest));)
        fd = dial_one(address, (uint16_t)port);
    return fd;
}

static void finish_if_done(struct keeper *keeper);

static void tunnel_ended(void *context, struct tunnel *tunnel, int error)
{
    struct keeper *keeper = context;
    (void)tunnel;
    (void)error;
    keeper->tunnels--;
    finish_if_done(keeper);
}

/* Carries |local| to the daemon. 0, or -1: it is closed. */
static int carry(struct keeper *keeper, int local)
{
    const struct direct_secret secret = tunnel_secret(&keeper->secret, keeper->calls);
    const struct tunnel_handler handler = {.context = keeper, .ended = tunnel_ended};
    uint8_t knock[KNOCK_BYTES];
    const int remote = dial(keeper);
    knock_write(&secret, DIRECT_CALLER, knock);
    if (remote < 0 || send(remote, knock, sizeof(knock), MSG_NOSIGNAL) != sizeof(knock)) {
        if (remote >= 0)
            close(remote);
        close(local);
        return -1;
    }
    keeper->calls++;
    tunnel_prepare(remote, keeper->dead_after_ns);
    if (!tunnel_create(keeper->loop, local, remote, &secret, DIRECT_CALLER, &handler))
        return -1;
    keeper->tunnels++;
    return 0;
}

/* ---- the program ---- */

static void finish_if_done(struct keeper *keeper)
{
    if (keeper->has_ended && keeper->tunnels == 0)
        loop_stop(keeper->loop);
}

static void give_up(void *context)
{
    struct keeper *keeper = context;
    loop_stop(keeper->loop);
}

static void end_control(struct keeper *keeper)
{
    loop_watch_close(keeper->control_watch);
    keeper->control_watch = NULL;
    if (keeper->control >= 0)
        close(keeper->control);
    keeper->control = -1;
}

static void program_ended(void *context, int wait_status)
{
    struct keeper *keeper = context;
    const struct pid_usage *usage = pid_watch_usage(keeper->pid_watch);
    const struct event end = {.wait_status = wait_status,
                              .usage = {usage->user_us, usage->system_us, usage->memory_kib}};
    uint8_t report[KEEPER_REPORT_BYTES];
    keeper->pid = 0;
    keeper->has_ended = true;
    keeper_report_write(report, &end);
    if (keeper->control >= 0)
        (void)!send(keeper->control, report, sizeof(report), MSG_NOSIGNAL);
    end_control(keeper);
    loop_timer_set(keeper->last_words, clock_now_ns() + LAST_WORDS_NS);
    finish_if_done(keeper);
}

static void start_program(struct keeper *keeper)
{
    static const char *const without[] = {KEEPER_DOORS, KEEPER_KEY, KEEPER_SEAL, NULL};
    char socket[DIR_PATH_BYTES_MAX + 16];
    str_format(socket, sizeof(socket), "PVMSOCK=%s", keeper->dir.sock_path);
    const char *const added[] = {socket, NULL};
    const char *const *const lists[] = {added};
    char **environment = spawn_environment(environ, lists, 1, without);
    const struct spawn_plan plan = {.path = keeper->argv[0],
                                    .argv = keeper->argv,
                                    .environment = environment,
                                    .stdin_fd = -1,
                                    .stdout_fd = fcntl(1, F_DUPFD_CLOEXEC, 3),
                                    .stderr_fd = fcntl(2, F_DUPFD_CLOEXEC, 3),
                                    .new_session = true,
                                    .dies_with_us = true, /* the scheduler may end us at once */
                                    .exec_failure_is_exit = true};
    const int failure = environment ? spawn_process(&plan, &keeper->pid) : ENOMEM;
    mem_free(environment);
    close(plan.stdout_fd);
    close(plan.stderr_fd);
    keeper->pid_watch = failure ? NULL
                                : pid_watch_open(keeper->pids, keeper->pid, program_ended, keeper);
    if (keeper->pid_watch)
        return;
    fprintf(stderr, "pvmd: %s: cannot be started on this node: %s\n", keeper->argv[0],
            strerror(failure ? failure : ENOMEM));
    loop_stop(keeper->loop);
}

/* ---- the daemon's words ---- */

static void hold_to_lease(void *context)
{
    struct keeper *keeper = context;
    char mark[DIR_PATH_BYTES_MAX + 16];
    const _Atomic int32_t pid = keeper->pid;
    if (clock_now_ns() < keeper->lease_until_ns) {
        freezer_release(keeper->freezer, SIGCONT);
        loop_timer_set(keeper->lease_timer, keeper->lease_until_ns);
        return;
    }
    str_format(mark, sizeof(mark), "PVMSOCK=%s", keeper->dir.sock_path);
    freezer_stop(keeper->freezer, &pid, 1, (const char *const[]){mark, "PVMEPID="});
}

static void read_lease(struct keeper *keeper, uint8_t byte)
{
    keeper->lease[keeper->lease_length++] = byte;
    if (keeper->lease_length < sizeof(keeper->lease))
        return;
    struct rd rd = rd_init(keeper->lease + 1, sizeof(keeper->lease) - 1);
    const uint64_t left_ns = rd_u64(&rd), now_ns = clock_now_ns();
    keeper->lease_length = 0;
    keeper->lease_until_ns = now_ns + MIN_OF(left_ns, UINT64_MAX - now_ns);
    hold_to_lease(keeper);
}

static void obey(struct keeper *keeper, uint8_t word)
{
    if (keeper->lease_length || word == KEEPER_LEASE)
        read_lease(keeper, word);
    else if (word == KEEPER_GO && !keeper->pid && !keeper->has_ended)
        start_program(keeper);
    else if (word != KEEPER_GO && keeper->pid)
        kill(keeper->pid, word);
}

/* Nobody is there any more for whom it could run. */
static void daemon_gone(struct keeper *keeper)
{
    end_control(keeper);
    if (keeper->pid)
        kill(-keeper->pid, SIGKILL);
    else
        loop_stop(keeper->loop);
}

static void control_ready(void *context, int events)
{
    struct keeper *keeper = context;
    uint8_t word;
    (void)events;
    while (keeper->control >= 0) {
        const ssize_t got = recv(keeper->control, &word, 1, 0);
        if (got == 1)
            obey(keeper, word);
        else if (got < 0 && (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR))
            return;
        else
            daemon_gone(keeper);
    }
}

/* ---- the program's connections ---- */

static void listener_ready(void *context, int events)
{
    struct keeper *keeper = context;
    int fd;
    uint32_t pid, uid;
    (void)events;
    while (unixsock_accept(keeper->listener, &fd, &pid, &uid) == UNIXSOCK_ACCEPTED)
        carry(keeper, fd);
}

/* NULL, or why not. */
static const char *listen_anew(struct keeper *keeper, char error[DIR_ERROR_BYTES])
{
    const int listener = unixsock_listen(keeper->dir.path, "sock", error, DIR_ERROR_BYTES);
    if (listener < 0)
        return error;
    loop_watch_close(keeper->listener_watch);
    if (keeper->listener >= 0)
        close(keeper->listener);
    keeper->listener = listener;
    keeper->listener_watch = loop_watch_open(keeper->loop, listener, listener_ready, keeper);
    if (!keeper->listener_watch)
        return "no memory";
    loop_watch_set(keeper->listener_watch, LOOP_READABLE);
    return NULL;
}

/* For os/dirwatch.h. */
static int restore_names(void *context)
{
    struct keeper *keeper = context;
    char error[DIR_ERROR_BYTES];
    int result = dir_restore(&keeper->dir, error);
    if (result >= 0 && dir_lacks(&keeper->dir, "sock"))
        result = listen_anew(keeper, error) ? -1 : 1;
    if (result >= 0 && keeper->shelf && dir_lacks(&keeper->dir, "shelf"))
        result = shelf_listen(keeper->shelf, keeper->dir.path) < 0 ? -1 : 1;
    return result;
}

/* The scheduler ends the step: first it asks. */
static void got_signal(void *context, int number)
{
    struct keeper *keeper = context;
    if (keeper->pid)
        kill(keeper->pid, number);
    else
        loop_stop(keeper->loop);
}

/* ---- life ---- */

static const char *read_token(struct keeper *keeper)
{
    const char *doors = getenv(KEEPER_DOORS);
    const char *key = getenv(KEEPER_KEY), *seal = getenv(KEEPER_SEAL);
    char *rest = NULL;
    if (!doors || !key || !seal || str_copy(keeper->doors, sizeof(keeper->doors), doors) < 0)
        return "this is how a pvmd starts tasks on compute nodes; it cannot be done by hand";
    keeper->secret.crypto = crypto_openssl();
    keeper->secret.id = strtoull(key, &rest, 16);
    if (*rest != ' ' || str_from_hex(keeper->secret.key, SEAL_KEY_BYTES, rest + 1) < 0 ||
        !keeper->secret.crypto)
        return "the token is damaged, or this machine cannot seal";
    keeper->secret.mode = (enum seal_mode)strtol(seal, &rest, 10);
    keeper->dead_after_ns = strtoull(rest, NULL, 10);
    return NULL;
}

/* Apart from daemons: whoever looks for one of these must not find a keeper. */
static const char *make_socket(struct keeper *keeper, char error[DIR_ERROR_BYTES])
{
    char name[64], machine[DIR_VMID_BYTES_MAX + 1];
    const char *vmid = getenv("PVM_VMID");
    str_format(name, sizeof(name), "task-%llx", (unsigned long long)keeper->secret.id);
    str_format(machine, sizeof(machine), "%.*s.nodes", DIR_VMID_BYTES_MAX - 6,
               vmid && *vmid ? vmid : "default");
    if (dir_open(&keeper->dir, getenv("PVM_TMP"), machine, name, error) != DIR_OK)
        return error;
    return listen_anew(keeper, error);
}

static const char *call_daemon(struct keeper *keeper)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends) < 0)
        return "no descriptors";
    fd_prepare(ends[0]);
    fd_prepare(ends[1]);
    keeper->control = ends[0];
    return carry(keeper, ends[1]) < 0 ? "the pvmd that started this cannot be reached from here"
                                      : NULL;
}

static const char *watch_all(struct keeper *keeper)
{
    keeper->control_watch = loop_watch_open(keeper->loop, keeper->control, control_ready, keeper);
    keeper->last_words = loop_timer_open(keeper->loop, give_up, keeper);
    keeper->lease_timer = loop_timer_open(keeper->loop, hold_to_lease, keeper);
    if (!keeper->control_watch || !keeper->last_words || !keeper->lease_timer ||
        dir_watch_start(&keeper->dir_watch, keeper->loop, &keeper->dir, restore_names, keeper) ||
        loop_signal(keeper->loop, SIGTERM, got_signal, keeper) < 0)
        return "no memory";
    loop_watch_set(keeper->control_watch, LOOP_READABLE);
    return NULL;
}

static const char *keep(struct keeper *keeper, char error[DIR_ERROR_BYTES])
{
    const char *why = read_token(keeper);
    if (why)
        return why;
    keeper->loop = loop_create();
    keeper->pids = keeper->loop ? pid_watcher_create(keeper->loop, &keeper->log) : NULL;
    keeper->freezer = calloc(1, sizeof(*keeper->freezer)); /* pages are touched only when used */
    if (!keeper->pids || !keeper->freezer)
        return "no memory";
    why = make_socket(keeper, error);
    why = why ? why : call_daemon(keeper);
    why = why ? why : watch_all(keeper);
    if (why)
        return why;
    keeper->shelf = shelf_open(keeper->loop, keeper->dir.path);
    signals_release();
    loop_run(keeper->loop);
    return NULL;
}

int keeper_main(int argc, char **argv)
{
    static struct keeper keeper; /* so that what it still has is no leak */
    keeper = (struct keeper){.log = {.write = say, .level = LOG_LEVEL_WARN},
                             .dir = {.lock_fd = -1},
                             .listener = -1,
                             .control = -1,
                             .argv = argv};
    char error[DIR_ERROR_BYTES];
    const char *why = argc < 1 ? "-node: a program is missing" : keep(&keeper, error);
    if (why)
        fprintf(stderr, "pvmd: %s\n", why);
    if (keeper.pid)
        kill(-keeper.pid, SIGKILL);
    if (keeper.freezer)
        freezer_release(keeper.freezer, SIGKILL);
    dir_watch_stop(&keeper.dir_watch);
    shelf_close(keeper.shelf);
    if (keeper.dir.lock_fd >= 0) {
        dir_remove(&keeper.dir, false);
        dir_close(&keeper.dir);
    }
    return why || !keeper.has_ended ? EXIT_CANNOT : 0; /* the system takes back all the rest */
}
