/* SPDX-License-Identifier: BSD-3-Clause */
/* The watchdog process: sleeps until the daemon is gone or the lease expires, then kills or stops
 * the tasks (pvmd/watchdog/watchdog.h). Its memory is static and its essential descriptors are
 * opened at the start, so it still works when the system is out of resources. */
#include "pvmd/watchdog/watchdog_process.h"

#include "base/check.h"
#include "base/str.h"
#include "base/time_units.h"
#include "carry/record.h"
#include "os/clock.h"
#include "os/fds.h"
#include "os/signals.h"
#include "system/alarm.h"
#include "system/descriptors.h"
#include "system/proctable.h"
#include "system/self.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum {
    POLL_MS = 5,
    TERM_WAIT_MS = 1000,    /* between SIGTERM and SIGKILL in an orderly end */
    KILL_WAIT_MS = 1000,    /* for killed processes to disappear */
    KILL_ROUNDS = 10,       /* processes may fork during the search */
    SWEEP_FIRST_MS = 10,    /* between searches for processes that run without a lease; */
    SWEEP_MAX_MS = 10000,   /* twice as long each time, up to this */
    CARRIER_WAIT_MS = 1000, /* for carriers to take the death notices, and again to end */
    SEND_AGAIN_MS = 5
};

/* The watchdog has no log, so failures here are silent. */
static struct {
    struct watchdog_setup setup;
    int fd;                                  /* the socket from the daemon */
    int timer_fd;                            /* -1 = use the timeout of poll() */
    int ipv6_fd, ipv4_fd;                    /* for the death notices */
    char sock_mark[DIR_PATH_BYTES_MAX + 16]; /* PVMSOCK=<our socket> */
    struct watchdog_carrier carriers[WATCHDOG_CARRIERS_MAX];
} self;

static const char *const marks[2] = {self.sock_mark, "PVMEPID="};

static void wait_ms(int ms)
{
    poll(NULL, 0, ms);
}

/* ---- death notices ---- */

static void send_death_notices(void)
{
    const struct watchdog_shared *shared = self.setup.shared;
    const struct death_notice_set *set = &shared->sets[atomic_load(&shared->set_in_use) & 1];
    for (uint32_t i = 0; i < MIN_OF(set->count, (uint32_t)WATCHDOG_DEATH_NOTICES_MAX); i++) {
        const struct watchdog_death_notice *death_notice = &set->items[i];
        struct sockaddr_storage to;
        const bool is_ipv4 = net_address_is_mapped(&death_notice->to);
        size_t length = net_address_to_socket(&death_notice->to, is_ipv4 ? AF_INET : AF_INET6, &to);
        if (death_notice->carrier)
            continue;
        /* sendto() may fail with the ICMP error of an earlier datagram, so try twice. */
        for (int tries = 0; tries < 2; tries++)
            if (sendto(is_ipv4 ? self.ipv4_fd : self.ipv6_fd, death_notice->bytes,
                       MIN_OF(death_notice->length, (uint32_t)WATCHDOG_DEATH_NOTICE_BYTES_MAX),
                       MSG_DONTWAIT, (const struct sockaddr *)&to, (socklen_t)length) >= 0)
                break;
    }
}

/* ---- carriers ---- */

static void carrier_close(struct watchdog_carrier *carrier)
{
    if (carrier->number)
        close(carrier->output);
    carrier->number = 0;
}

/* Returns false if the daemon is gone. */
static bool take_message(void)
{
    struct watchdog_message message;
    int fds[FDS_MAX];
    size_t count = 0;
    const ssize_t got = fds_receive(self.fd, &message, sizeof(message), fds, &count);
    if (got == (ssize_t)sizeof(message) && message.place < WATCHDOG_CARRIERS_MAX) {
        carrier_close(&self.carriers[message.place]);
        if (count)
            self.carriers[message.place] = (struct watchdog_carrier){message.number, fds[0]};
    }
    return got > 0 || (got < 0 && fd_may_retry(errno));
}

/* The zeros complete a record that the daemon may have left unfinished. */
static void carry_death_notice(int output, const struct watchdog_death_notice *death_notice,
                               uint64_t until_ns)
{
    static uint8_t bytes[RECORD_BYTES_MAX + RECORD_HEADER_BYTES + WATCHDOG_DEATH_NOTICE_BYTES_MAX];
    const size_t length = MIN_OF(death_notice->length, (uint32_t)WATCHDOG_DEATH_NOTICE_BYTES_MAX);
    const size_t total = RECORD_BYTES_MAX + RECORD_HEADER_BYTES + length;
    record_header_write(bytes + RECORD_BYTES_MAX, length);
    memcpy(bytes + total - length, death_notice->bytes, length);
    for (size_t done = 0; done < total; wait_ms(done < total ? POLL_MS : 0)) {
        const ssize_t wrote = write(output, bytes + done, total - done);
        if (wrote < 0 && (errno != EAGAIN || clock_now_ns() >= until_ns))
            return;
        done += wrote > 0 ? (size_t)wrote : 0;
    }
}

static void carry_death_notices(void)
{
    const struct watchdog_shared *shared = self.setup.shared;
    const struct death_notice_set *set = &shared->sets[atomic_load(&shared->set_in_use) & 1];
    const uint64_t until_ns = clock_now_ns() + CARRIER_WAIT_MS * NS_PER_MS;
    for (uint32_t i = 0; i < MIN_OF(set->count, (uint32_t)WATCHDOG_DEATH_NOTICES_MAX); i++) {
        for (size_t place = 0; set->items[i].carrier && place < WATCHDOG_CARRIERS_MAX; place++) {
            if (self.carriers[place].number == set->items[i].carrier)
                carry_death_notice(self.carriers[place].output, &set->items[i], until_ns);
        }
    }
}

/* The command of a carrier exits when the other side has read all its input. Without a network that
 * never happens, so it is killed after CARRIER_WAIT_MS. */
static void end_carriers(void)
{
    const uint64_t until_ns = clock_now_ns() + CARRIER_WAIT_MS * NS_PER_MS;
    for (size_t place = 0; place < WATCHDOG_CARRIERS_MAX; place++)
        carrier_close(&self.carriers[place]);
    for (size_t i = 0; i < WATCHDOG_CARRIERS_MAX; i++) {
        const int32_t pid = atomic_load(&self.setup.shared->carrier_pids[i]);
        while (pid > 1 && proctable_runs(pid) && clock_now_ns() < until_ns)
            wait_ms(POLL_MS);
        if (pid > 1)
            kill(-pid, SIGKILL);
    }
}

/* ---- processes ---- */

/* Returns true if the group counts as running. kill() also succeeds for a group of zombies, so
 * where there is a process table, a test with signal 0 goes by the leader; signal_found() finds the
 * rest. */
static bool signal_group(pid_t leader, int number)
{
    struct process own;
    return kill(-leader, number) == 0 &&
           (number || !proctable_read(getpid(), &own) || proctable_runs(leader));
}

/* Signals the processes that the daemon has listed, and returns how many run. |number| 0 only
 * counts. */
static size_t signal_known(int number)
{
    const struct watchdog_shared *shared = self.setup.shared;
    uint32_t count = MIN_OF(atomic_load(&shared->pid_count), (uint32_t)WATCHDOG_PIDS_MAX);
    size_t running = 0;
    for (uint32_t i = 0; i < count; i++) {
        int32_t pid = atomic_load(&shared->pids[i]);
        if (pid < -1 && signal_group(-pid, number))
            running++;
        if (pid <= 1 || !proctable_runs(pid))
            continue;
        running++;
        if (number)
            kill(pid, number);
    }
    return running;
}

static void signal_one(void *context, pid_t pid)
{
    int number = *(const int *)context;
    if (number)
        kill(pid, number);
}

/* Signals every process that has the environment of one of the daemon's tasks. */
static size_t signal_found(int number)
{
    return proctable_find(marks, signal_one, &number);
}

/* Waits for the tasks and their descendants to end. Returns how many are left. */
static size_t wait_for_ends(uint32_t limit_ms)
{
    uint64_t until_ns = clock_now_ns() + limit_ms * NS_PER_MS;
    for (;;) {
        size_t running = signal_known(0);
        if (running == 0)
            running = signal_found(0);
        if (running == 0 || clock_now_ns() >= until_ns)
            return running;
        wait_ms(POLL_MS);
    }
}

static void kill_all(void)
{
    for (int round = 0; round < KILL_ROUNDS; round++) {
        size_t running = signal_known(SIGKILL) + signal_found(SIGKILL);
        if (running == 0 || wait_for_ends(KILL_WAIT_MS) == 0)
            return;
    }
}

/* ---- orderly end and crash ---- */

static void announce_death(void)
{
    send_death_notices();
    send_death_notices();
    wait_ms(SEND_AGAIN_MS);
    send_death_notices();
    carry_death_notices();
}

/* The grace ends with the lease, because the others may not know that this host is leaving. */
static void end_tasks_in_order(void)
{
    if (signal_known(SIGTERM) + signal_found(SIGTERM) == 0)
        return;
    const uint64_t until_ns = atomic_load(&self.setup.shared->lease_until_ns);
    const uint64_t now_ns = clock_now_ns();
    const uint64_t left_ms = until_ns > now_ns ? (until_ns - now_ns) / NS_PER_MS : 0;
    if (wait_for_ends((uint32_t)MIN_OF(left_ms, (uint64_t)TERM_WAIT_MS)) > 0)
        kill_all();
}

/* A daemon that has given up says no goodbye, so the others would wait out its silence. */
static void end_in_order(void)
{
    end_tasks_in_order();
    if (atomic_load(&self.setup.shared->has_failed) && wait_for_ends(0) == 0)
        announce_death();
}

static void end_after_crash(void)
{
    signal_known(SIGKILL);
    dir_abandon(self.setup.dir);
    signal_found(SIGKILL); /* a task that a script has started is among these */
    announce_death();
    kill_all();
}

/* ---- the main loop ---- */

/* Sleeps until |until_ns| or until the daemon writes. Returns true if the daemon is gone. Unlike
 * poll(), the timer keeps counting while the machine is suspended. */
static bool sleep_once(uint64_t until_ns)
{
    struct pollfd polled[2] = {{.fd = self.fd, .events = POLLIN},
                               {.fd = self.timer_fd, .events = POLLIN}};
    int timeout_ms = -1;
    if (self.timer_fd >= 0)
        alarm_set(self.timer_fd, until_ns);
    if (self.timer_fd < 0 && until_ns != UINT64_MAX) {
        uint64_t now_ns = clock_now_ns();
        uint64_t wait_ns = until_ns > now_ns ? until_ns - now_ns : 0;
        timeout_ms = (int)MIN_OF(wait_ns / NS_PER_MS + 1, UINT64_C(3600000));
    }
    if (poll(polled, self.timer_fd >= 0 ? 2 : 1, timeout_ms) <= 0)
        return false;
    if (polled[0].revents == 0)
        return false;
    return !take_message();
}

/* Returns when the daemon is gone. */
static void enforce_lease(void)
{
    struct watchdog_shared *shared = self.setup.shared;
    uint64_t until_ns, sweep_ms = SWEEP_FIRST_MS;
    do {
        until_ns = atomic_load(&shared->lease_until_ns);
        if (clock_now_ns() < until_ns) {
            const bool was_removed = atomic_exchange(&shared->was_removed, 0);
            freezer_release(&shared->freezer, was_removed ? SIGKILL : SIGCONT);
            sweep_ms = SWEEP_FIRST_MS;
        } else {
            freezer_stop(&shared->freezer, shared->pids, atomic_load(&shared->pid_count), marks);
            until_ns = clock_now_ns() + sweep_ms * NS_PER_MS;
            sweep_ms = MIN_OF(2 * sweep_ms, (uint64_t)SWEEP_MAX_MS);
        }
    } while (!sleep_once(until_ns));
    freezer_release(&shared->freezer, SIGKILL);
}

static void detach_from_daemon(void)
{
    static const int ignored[] = {SIGHUP,  SIGINT,  SIGQUIT, SIGTERM, SIGPIPE, SIGTSTP, SIGTTIN,
                                  SIGTTOU, SIGUSR1, SIGUSR2, SIGALRM, SIGXCPU, SIGXFSZ};
    static const int standard[] = {SIGCHLD, SIGCONT};
    sigset_t none;
    for (size_t i = 0; i < ARRAY_LEN(ignored); i++)
        signal_ignore(ignored[i]);
    for (size_t i = 0; i < ARRAY_LEN(standard); i++)
        sigaction(standard[i], &(struct sigaction){.sa_handler = SIG_DFL}, NULL);
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    setsid();
    descriptors_close_others((int[]){self.fd, self.setup.dir->lock_fd}, 2);
    for (int fd = open("/dev/null", O_RDWR); fd >= 0 && fd < 2;)
        fd = dup(fd);
    (void)!chdir("/"); /* no file system is kept busy */
    self_set_name("pvmd-guardian");
}

_Noreturn void watchdog_process_run(const struct watchdog_setup *setup, int fd)
{
    self.setup = *setup;
    self.fd = fd;
    str_format(self.sock_mark, sizeof(self.sock_mark), "PVMSOCK=%s", setup->dir->sock_path);
    detach_from_daemon();
    self.ipv6_fd = socket(AF_INET6, SOCK_DGRAM, 0);
    self.ipv4_fd = socket(AF_INET, SOCK_DGRAM, 0);
    self.timer_fd = alarm_open((clockid_t)clock_id());
    fcntl(fd, F_SETFL, O_NONBLOCK);
    enforce_lease();
    if (atomic_load(&self.setup.shared->in_order))
        end_in_order();
    else
        end_after_crash();
    end_carriers();
    dir_remove(setup->dir, setup->keep_log || atomic_load(&setup->shared->has_failed));
    _exit(0);
}
