/* SPDX-License-Identifier: BSD-3-Clause */
/* The program pvmweb (pvmweb(1)). It is a task that asks the daemons, and an HTTP server that the
 * page polls. Its threads meet only in the model (web/model.h):
 *
 *   - The main thread accepts connections, and reads the terminal and signals.
 *   - Each connection has a thread, which answers from the model or runs an action (server.c).
 *   - One thread receives the messages of PVM: output, trace events, MPI's reports and notices.
 *   - The threads of hosts.c, waits.c, runs.c and stored.c ask daemons, tasks, runs and journals.
 *
 * The polls of the page are answered from the model, so a host that hangs does not stop the page.
 * Most questions stop while no page looks, so an idle pvmweb costs little. */
#include "base/mem.h"
#include "base/version.h"
#include "console/launch/web_report.h"
#include "libpvm/private.h"
#include "os/fds.h"
#include "os/unixsock.h"
#include "run/util/spelling.h"
#include "settings/settings.h"
#include "system/descriptors.h"
#include "system/netif.h"
#include "web/address.h"
#include "web/hosts.h"
#include "web/model.h"
#include "web/mpi_runs.h"
#include "web/recorder.h"
#include "web/runs.h"
#include "web/server.h"
#include "web/stored.h"
#include "web/waits.h"
#include "pvm3.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

static const char usage[] =
    "usage: pvmweb [--no-browser] [--port N] [--relay]         (or `pvm web`)\n"
    "Shows the virtual machine in a browser, until Ctrl-C; see pvmweb(1).\n"
    "Options:\n"
    "  --no-browser   print the address without opening it\n"
    "  --port N       listen on this port of 127.0.0.1, even over ssh\n"
    "  --relay        also accept root and unknown peers, for docker-proxy or WSL\n"
    "Example:  pvm web --no-browser --port 8080\n";

static struct {
    bool has_no_browser;
    bool allows_relay;
    int64_t port; /* -1 = not given */
} options = {.port = -1};

static struct address address;
static uint32_t daemon_pid;
static char daemon_folder[sizeof(address.socket) - 8];
static char own_folder[sizeof(daemon_folder)]; /* for the socket, if there was no daemon */

static void explain_option(const char *word)
{
    static const char *const names[] = {"no-browser", "port", "relay", "help", "version"};
    char name[64];
    const char *letters = word + strspn(word, "-");
    str_format(name, sizeof(name), "%.*s", (int)strcspn(letters, "="), letters);
    struct spelling spelling = {.typed = name};
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        spelling_offer(&spelling, names[i]);
    if (spelling.nearest)
        fprintf(stderr, "pvm web: unknown option %s; did you mean --%s?\n", word, spelling.nearest);
    else
        fprintf(stderr, "pvm web: unknown option %s\n%s", word, usage);
}

static void parse_options(char **argv)
{
    for (; *argv; argv++) {
        const char *word = *argv;
        if (str_equal(word, "--help") || str_equal(word, "-h")) {
            exit(fputs(usage, stdout) < 0);
        } else if (str_equal(word, "--version")) {
            exit(puts("pvmweb " PVM_VERSION_WORDS) < 0);
        } else if (str_equal(word, "--no-browser")) {
            options.has_no_browser = true;
        } else if (str_equal(word, "--relay")) {
            options.allows_relay = true;
        } else if (str_equal(word, "--port") || str_has_prefix(word, "--port=")) {
            const char *value = "";
            if (strchr(word, '='))
                value = strchr(word, '=') + 1;
            else if (argv[1])
                value = *++argv;
            if (str_to_i64(value, &options.port) == 0 && (uint64_t)options.port <= UINT16_MAX)
                continue;
            fprintf(stderr, "pvm web: --port \"%s\": write a number up to 65535\n", value);
            exit(1);
        } else {
            explain_option(word);
            exit(1);
        }
    }
}

/* ---- messages ---- */

static void leave_machine(void)
{
    model_lock();
    runs_await_ends();
    if (atomic_exchange(&model.is_over, true)) {
        model_unlock();
        return;
    }
    model.over_s = now_s();
    runs_leave();
    model_wake();
    model_unlock();
    if (!*own_folder)
        address_remove(&address);
    pvm_exit();
    printf("The virtual machine has ended. The page stays readable, and shows the next one.\n");
}

static void take_output(char *room, int room_bytes)
{
    int head[2]; /* tid, and the number of bytes */
    if (pvm_upkint(head, 2, 1) < 0 || head[1] < 0 || head[1] > room_bytes ||
        (head[1] > 0 && pvm_upkbyte(room, head[1], 1) < 0))
        return;
    model_lock();
    task_print(task_get(head[0]), room, (size_t)head[1]);
    model_unlock();
}

static void take_message(int mid)
{
    int length, tag, source, gone;
    if (pvm_bufinfo(mid, &length, &tag, &source) < 0)
        return;
    char *body = need(mem_calloc((size_t)length + 1, 1));
    if (tag == TAG_OUTPUT)
        take_output(body, length);
    else if (tag == TAG_TRACE && pvm_upkbyte(body, length, 1) == 0)
        recorder_read(source, body, (size_t)length);
    else if (tag == TAG_ADDRESS)
        address_send(address, source);
    else if (tag == TAG_HOST_GONE && pvm_upkint(&gone, 1, 1) == 0)
        hosts_remove(gone);
    else if (tag == WEB_REPORT_TAG && pvm_upkbyte(body, length, 1) == 0)
        mpi_runs_take(source, body);
    else if (tag == TAG_LAUNCHER_GONE && pvm_upkint(&gone, 1, 1) == 0)
        mpi_runs_take_exit(gone);
    else if (tag == TAG_HOST_ADDED)
        hosts_discover();
    mem_free(body);
}

static void count_tasks(void)
{
    int counts[ACTIVITY_OTHER + 1] = {0};
    char text[96];
    LIST_EACH_ENTRY(struct host, host, &model.hosts, link)
        LIST_EACH_ENTRY(struct task, task, &host->tasks, link)
            counts[task->activity]++;
    journal_add(&model.counts, text,
                str_format(text, sizeof(text), "[%.1f,%d,%d,%d,%llu]", now_s(),
                           counts[ACTIVITY_COMPUTES], counts[ACTIVITY_IN_PVM],
                           counts[ACTIVITY_WAITS], (unsigned long long)runs_running_jobs()));
}

static void *receive_messages(void *unused)
{
    double tick_s = 0;
    for (int mid = 0; mid >= 0 && !model.is_over;) {
        if (mid > 0)
            take_message(mid);
        if (now_s() >= tick_s) {
            tick_s = now_s() + 1;
            recorder_renew();
            model_lock();
            if (model_is_watched())
                count_tasks();
            model_unlock();
        }
        struct timeval left = {.tv_usec = (suseconds_t)(MAX_OF(tick_s - now_s(), 0.001) * 1e6)};
        mid = pvm_trecv(-1, -1, &left);
    }
    leave_machine();
    return unused;
}

/* ---- start ---- */

static void keep_quiet(void)
{
}

/* Returns NULL, or why the daemon of |tid| is of no use. */
static const char *examine_daemon(int tid)
{
    char *report = "";
    struct facts facts = {0};

    if (pvm_inquire("absent", pvm_tidtohost(tid), 0, &report) == 0 && strstr(report, "waits 1"))
        return "this host waits for most of the others; see `pvm status`";
    if (pvm_inquire("host", tid, 0, &report) < 0)
        report = "";
    facts_next(&facts, &(const char *){report});
    daemon_pid = (uint32_t)facts_number(&facts, "pid", 0);
    str_copy(daemon_folder, sizeof(daemon_folder), facts_text(&facts, "socket", ""));
    facts_fini(&facts);
    char *slash = strrchr(daemon_folder, '/');
    if (!slash)
        return "the daemon does not say where its socket is; see `pvm status`";
    *slash = '\0';
    return NULL;
}

/* Sets model.tid and returns NULL, or returns why not; "" means that there is no daemon. */
static const char *enrol_task(void)
{
    pvm_setopt(PvmAutoErr, 0);
    pvm_setopt(PvmResvTids, 1);
    pvm_setopt(PvmRoute, PvmDontRoute);
    pvm_setopt(PvmSelfTraceTid, -1);
    pvmi_on_suspension(keep_quiet);
    const int tid = pvm_mytid();
    const char *obstacle = tid < 0 ? "" : examine_daemon(tid);
    if (obstacle && tid > 0)
        pvm_exit();
    pvmi_on_suspension(NULL);
    if (obstacle)
        return obstacle;
    pvm_setopt(PvmSelfTraceTid, -1);
    pvm_setopt(PvmNoReset, 1);
    pvm_setopt(PvmOutputTid, tid);
    pvm_setopt(PvmOutputCode, TAG_OUTPUT);
    model_lock();
    model.tid = tid;
    model_unlock();
    return NULL;
}

static int explain_obstacle(const char *obstacle)
{
    if (*obstacle)
        fprintf(stderr, "pvm web: %s\n", obstacle);
    else
        pvm_perror("pvm web");
    return 1;
}

static void watch_machine(void)
{
    model_lock();
    hosts_end_all();
    model.is_over = false;
    model.over_s = 0;
    model.joined_s = now_s();
    model_unlock();
    recorder_init();
    pvm_notify(PvmHostAdd, TAG_HOST_ADDED, -1, NULL);
    hosts_recall_lost();
    hosts_discover();
    waits_start();
    runs_start();
    machine_thread_start(receive_messages, NULL);
}

/* Listens in the daemon's private directory, or else in a new one. */
static int listen_unix(void)
{
    char error[2048];
    const char *tmp = settings_text(SETTING_PVM_TMP);
    if (!model.tid) {
        str_format(own_folder, sizeof(own_folder), "%s/pvm-web.XXXXXX", tmp ? tmp : "/tmp");
        if (!mkdtemp(own_folder)) {
            fprintf(stderr, "pvm web: %s: %s; set PVM_TMP to another directory\n", own_folder,
                    strerror(errno));
            exit(1);
        }
    }
    const char *folder = model.tid ? daemon_folder : own_folder;
    str_format(address.socket, sizeof(address.socket), "%s/web", folder);
    unlink(address.socket);
    const int fd = unixsock_listen(folder, "web", error, sizeof(error));
    if (fd >= 0)
        return fd;
    fprintf(stderr, "pvm web: %s\n", error);
    exit(1);
}

static int listen_tcp(uint16_t port)
{
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    fd_prepare(fd);
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    const bool listens = netif_bind(fd, "127.0.0.1", port) == 0 && listen(fd, SOMAXCONN) == 0;
    const uint16_t bound = listens ? netif_bound_port(fd) : 0;
    if (bound) {
        str_format(address.port, sizeof(address.port), "%u", bound);
        return fd;
    }
    fprintf(stderr, "pvm web: port %u: %s; using %s\n", port, strerror(errno),
            port ? "another" : "the UNIX socket alone");
    close(fd);
    return port ? listen_tcp(0) : -1;
}

/* With SIGTTIN blocked, a read in the background fails and does not stop the process. */
static int open_signals(void)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGINT);
    sigaddset(&set, SIGTERM);
    const int fd = descriptors_for_signals(&set);
    sigaddset(&set, SIGPIPE);
    sigaddset(&set, SIGTTIN);
    sigprocmask(SIG_BLOCK, &set, NULL);
    return fd;
}

static void show_new_address(bool opens_browser)
{
    struct address fresh = address;
    access_make_token(fresh.token);
    address_show(&fresh, opens_browser);
    printf("The address is valid once, within %d s. Enter makes a new address; Ctrl-C ends.\n",
           TOKEN_LIFE_S);
}

enum { FD_SIGNALS, FD_TERMINAL, FD_UNIX, FD_TCP, FDS };
enum { JOIN_EVERY_MS = 1000, HALT_S = 2 /* until a daemon that halts has killed its tasks */ };

/* The page shows the first daemon that comes, after a retry or a halt. A socket in the directory of
 * the earlier daemon has gone with that. */
static void join_late(struct pollfd *fds)
{
    if ((model.tid && now_s() < model.over_s + HALT_S) || !machine_threads_have_ended() ||
        enrol_task() != NULL)
        return;
    (void)address_claim(&(struct address){0});
    if (!*own_folder) {
        close(fds[FD_UNIX].fd);
        fds[FD_UNIX].fd = listen_unix();
    }
    watch_machine();
}

/* A daemon that halts sends SIGTERM to all its tasks. The page outlives that. */
static void serve_until_signal(struct pollfd *fds)
{
    uint32_t sender;
    char line[256];
    for (;;) {
        if (model.is_over)
            join_late(fds);
        if (poll(fds, FDS, JOIN_EVERY_MS) < 0)
            continue;
        const int number = fds[FD_SIGNALS].revents
                               ? descriptors_take_signal(fds[FD_SIGNALS].fd, &sender)
                               : 0;
        if (number) {
            if (number != SIGTERM || sender != daemon_pid)
                return;
            leave_machine();
        }
        if (fds[FD_TERMINAL].revents && read(STDIN_FILENO, line, sizeof(line)) > 0)
            show_new_address(false);
        else if (fds[FD_TERMINAL].revents)
            fds[FD_TERMINAL].fd = -1;
        for (int i = FD_UNIX; i <= FD_TCP; i++)
            if (fds[i].revents)
                server_accept(fds[i].fd);
    }
}

int main(int argc, char **argv)
{
    setvbuf(stdout, NULL, _IOLBF, 0);
    parse_options(argv + 1);
    if (fcntl(STDIN_FILENO, F_GETFD) < 0) /* no socket may take the place of the terminal */
        (void)!open("/dev/null", O_RDONLY);
    model_init();
    model.is_over = true;
    model.over_s = now_s();
    vm_name(model.name, settings_text(SETTING_PVM_VMID), getenv);
    const char *obstacle = enrol_task();
    const int claim = model.tid ? address_claim(&address) : 0;
    if (claim > 0) {
        address_show(&address, !options.has_no_browser);
        printf("pvm web already runs. The address is valid once, within %d s.\n", TOKEN_LIFE_S);
    }
    if (claim != 0)
        return claim < 0 ? 1 : 0;
    const int signals = open_signals();
    if (!stored_start() && obstacle)
        return explain_obstacle(obstacle);
    const bool has_tcp = options.port >= 0 || !address_is_over_ssh();
    struct pollfd fds[FDS] = {
        [FD_SIGNALS] = {signals, POLLIN, 0},
        [FD_TERMINAL] = {STDIN_FILENO, POLLIN, 0},
        [FD_UNIX] = {listen_unix(), POLLIN, 0},
        [FD_TCP] = {has_tcp ? listen_tcp((uint16_t)MAX_OF(options.port, 0)) : -1, POLLIN, 0}};
    gethostname(address.computer, sizeof(address.computer) - 1);
    access_init(options.allows_relay);
    address.admits_strangers = access_admits_strangers();
    if (fds[FD_SIGNALS].fd < 0 || server_start() < 0)
        need(NULL);
    if (obstacle)
        printf("The page shows only detached runs: %s.\n",
               *obstacle ? obstacle : "no daemon is running");
    else
        watch_machine();
    if (options.allows_relay)
        printf("A relay may pass on connections of strangers, so only the key protects you now.\n");
    else if (has_tcp && getenv("WSL_DISTRO_NAME"))
        printf("If a browser of Windows is refused, start again with `pvm web --relay`.\n");
    show_new_address(!options.has_no_browser);
    serve_until_signal(fds);
    if (!model.is_over || *own_folder)
        address_remove(&address);
    if (*own_folder)
        rmdir(own_folder);
    _exit(0); /* other threads may be inside the library */
}
