/* SPDX-License-Identifier: BSD-3-Clause */
/* Waits for the daemons of an ending virtual machine, and preserves the log of a failure. */
#include "pvmd/succession.h"

#include "base/each.h"
#include "base/logtext.h"
#include "os/clock.h"
#include "os/presence.h"
#include "os/unixsock.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { POLL_MS = 2, DISOWN_POLL_MS = 20, PATH_BYTES = DIR_PATH_BYTES_MAX + 32 };
#define START_WAIT_NS UINT64_C(5000000000)
#define END_WAIT_NS UINT64_C(3000000000)

enum { CRASH_STACK_BYTES = 128 * 1024, CRASH_LIMIT_S = 2 };

static const struct {
    int number;
    const char *name;
} crash_signals[] = {{SIGSEGV, "SIGSEGV"}, {SIGBUS, "SIGBUS"},   {SIGABRT, "SIGABRT"},
                     {SIGILL, "SIGILL"},   {SIGFPE, "SIGFPE"},   {SIGSYS, "SIGSYS"},
                     {SIGTRAP, "SIGTRAP"}, {SIGQUIT, "SIGQUIT"}, {SIGXCPU, "SIGXCPU"}};

static struct {
    pid_t pid; /* children inherit the handler; 0 once the log is left */
    const struct host_dir *dir;
    struct logfile *logfile;
    const char *host;
} crash;

/* The socket has its name a moment before it listens, so only a connection proves that it does. */
static bool is_listening(const struct host_dir *dir)
{
    const int fd = unixsock_connect(dir->sock_path);
    if (fd >= 0)
        close(fd);
    return fd >= 0;
}

void succession_await_start(const struct host_dir *dir)
{
    char path[DIR_PATH_BYTES_MAX];
    const uint64_t until_ns = clock_now_ns() + START_WAIT_NS;
    while (presence_of_others(dir) && !dir_find_living(dir, path) && !is_listening(dir) &&
           clock_now_ns() < until_ns)
        poll(NULL, 0, POLL_MS);
}

void succession_disown(const struct host_dir *dir, uint64_t starter, uint64_t machine)
{
    const uint64_t until_ns = clock_now_ns() + START_WAIT_NS;
    long pid, told = 0;
    while ((pid = dir_find_forerunner(dir, starter, machine)) != 0 && clock_now_ns() < until_ns) {
        if (pid > 0 && pid != told)
            kill((pid_t)pid, SUCCESSION_DISOWNED);
        told = pid;
        poll(NULL, 0, DISOWN_POLL_MS);
    }
}

void succession_await_end(const struct host_dir *dir, int halter_fd)
{
    struct pollfd hangup = {.fd = halter_fd, .events = POLLHUP};
    const uint64_t until_ns = clock_now_ns() + END_WAIT_NS;
    presence_withdraw();
    while (presence_of_others(dir) && clock_now_ns() < until_ns)
        if (poll(&hangup, 1, POLL_MS) > 0)
            return;
}

void succession_leave_failure(const struct host_dir *dir, struct logfile *logfile, const char *host)
{
    char own[PATH_BYTES], failed[PATH_BYTES];
    crash.pid = 0;
    logfile->echo = false;
    logfile_stop_deferring(logfile);
    log_line(&logfile->sink, LOG_LEVEL_WARN, "host \"%s\" gave up: %s", host,
             logfile->last_error[0] ? logfile->last_error : "the log has the reason");
    str_format(own, sizeof(own), "%s/log", dir->path);
    str_format(failed, sizeof(failed), "%s/" LOGTEXT_FAILED, dir->vm_path);
    unlink(failed);
    if (link(own, failed) < 0)
        rename(own, failed); /* a file system without hard links */
}

/* The heap may be broken, so the log is not shortened. The alarm ends a wait for a lock of the C
 * library that the interrupted code holds. */
static void handle_crash(int number)
{
    for (size_t i = 0; i < ARRAY_LEN(crash_signals); i++) {
        if (crash_signals[i].number != number || crash.pid != getpid())
            continue;
        alarm(CRASH_LIMIT_S);
        crash.logfile->bytes_max = UINT64_MAX;
        logfile_stop_deferring(crash.logfile);
        log_line(&crash.logfile->sink, LOG_LEVEL_ERROR, "ended by signal %d (%s)", number,
                 crash_signals[i].name);
        succession_leave_failure(crash.dir, crash.logfile, crash.host);
    }
    raise(number);
}

void succession_catch_crashes(const struct host_dir *dir, struct logfile *logfile, const char *host)
{
    static char stack[CRASH_STACK_BYTES]; /* the usual one may have overflowed */
    const struct sigaction action = {.sa_handler = handle_crash,
                                     .sa_flags = SA_RESETHAND | SA_ONSTACK};
    stack_t present;
    crash.pid = getpid();
    crash.dir = dir;
    crash.logfile = logfile;
    crash.host = host;
    if (sigaltstack(NULL, &present) == 0 && (present.ss_flags & SS_DISABLE))
        sigaltstack(&(stack_t){.ss_sp = stack, .ss_size = sizeof(stack)}, NULL);
    ARRAY_EACH(row, crash_signals, ARRAY_LEN(crash_signals)) {
        struct sigaction now;
        if (sigaction(row->number, NULL, &now) == 0 && now.sa_handler == SIG_DFL)
            sigaction(row->number, &action, NULL);
    }
}

void succession_report_failure(const struct host_dir *dir, const struct log_sink *log)
{
    char failed[PATH_BYTES], previous[PATH_BYTES];
    struct strbuf line = {0};
    str_format(failed, sizeof(failed), "%s/" LOGTEXT_FAILED, dir->vm_path);
    str_format(previous, sizeof(previous), "%s/" LOGTEXT_PREVIOUS, dir->vm_path);
    if (rename(failed, previous) < 0)
        return;
    (void)logfile_tail(previous, 1, 2 * LOG_LINE_BYTES_MAX, &line);
    const char *why = logtext_without_tid(strbuf_text(&line));
    log_line(log, LOG_LEVEL_WARN, "the last daemon failed (%.*s); its log is %s",
             (int)strcspn(why, "\n"), why, previous);
    strbuf_fini(&line);
}
