/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes all that a process can observe into the file FOLDER/NUMBER, a fact in each line, for
 * probing.py. `probe FOLDER read` has the first task copy its input to both streams.
 * `probe FOLDER wait` adds a line for each signal, until SIGUSR2. */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

enum { DESCRIPTORS = 256 };

extern char **environ;

static const char *own_number(void)
{
    static const char *const names[] = {"PVM_INDEX", "OMPI_COMM_WORLD_RANK", "PMI_RANK",
                                        "SLURM_PROCID"};
    for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++) {
        if (getenv(names[i]))
            return getenv(names[i]);
    }
    return "0";
}

static const char *kind_of(int fd, const struct stat *status)
{
    if (S_ISCHR(status->st_mode))
        return isatty(fd) ? "terminal" : "null";
    return S_ISFIFO(status->st_mode) ? "pipe" : S_ISSOCK(status->st_mode) ? "socket" : "file";
}

static void report_descriptors(int report)
{
    struct stat status;
    int more = 0;
    for (int fd = 0; fd < DESCRIPTORS; fd++) {
        if (fd == report || fstat(fd, &status) < 0)
            continue;
        more += fd > 2;
        if (fd <= 2)
            dprintf(report, "descriptor:%d %s%s\n", fd, kind_of(fd, &status),
                    fcntl(fd, F_GETFL) & O_NONBLOCK ? " nonblocking" : "");
    }
    dprintf(report, "descriptor:more %d\n", more);
    const int terminal = open("/dev/tty", O_RDONLY);
    dprintf(report, "terminal %s\n", terminal < 0 ? "none" : "controlling");
}

static void report_status(int report)
{
    static const char *const names[] = {
        "Umask:", "SigBlk:", "SigIgn:", "Cpus_allowed:", "Uid:", "Gid:", "NoNewPrivs:"};
    char line[1024];
    FILE *file = fopen("/proc/self/status", "r");
    while (file && fgets(line, sizeof(line), file)) {
        for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++) {
            if (strncmp(line, names[i], strlen(names[i])) == 0)
                dprintf(report, "%s %s", names[i], line + strlen(names[i]) + 1);
        }
    }
    if (file)
        fclose(file);
}

static void report_process(int report)
{
    char directory[4096] = "";
    struct rlimit limit;
    dprintf(report, "directory %s\n", getcwd(directory, sizeof(directory)) ? directory : "");
    dprintf(report, "nice %d\n", getpriority(PRIO_PROCESS, 0));
    for (int kind = 0; kind < RLIM_NLIMITS && getrlimit(kind, &limit) == 0; kind++)
        dprintf(report, "limit:%d %lld\nhard:%d %lld\n", kind, (long long)limit.rlim_cur, kind,
                (long long)limit.rlim_max);
    for (char **variable = environ; *variable; variable++) {
        const int length = (int)strcspn(*variable, "=");
        dprintf(report, "variable:%.*s ", length, *variable);
        for (const char *at = *variable + length; *at; at += strspn(at, "\n")) {
            const int line = (int)strcspn(at, "\n");
            dprintf(report, "%.*s|", line, at);
            at += line;
        }
        dprintf(report, "\n");
    }
}

static int copy_input(void)
{
    char bytes[4096];
    ssize_t got;
    while ((got = read(0, bytes, sizeof(bytes))) > 0) {
        if (write(1, bytes, (size_t)got) != got || write(2, bytes, (size_t)got) != got)
            return 1;
    }
    return got < 0;
}

static void print_sender(pid_t pid)
{
    char path[64], name[64] = "?\n";
    snprintf(path, sizeof(path), "/proc/%d/comm", (int)pid);
    FILE *file = fopen(path, "r");
    dprintf(2, "sent by %s", file && fgets(name, sizeof(name), file) ? name : "?\n");
    if (file)
        fclose(file);
}

static int wait_for_signals(int report)
{
    static const int numbers[] = {SIGHUP, SIGINT, SIGQUIT, SIGUSR1, SIGUSR2, SIGTERM};
    sigset_t set;
    sigemptyset(&set);
    for (size_t i = 0; i < sizeof(numbers) / sizeof(*numbers); i++)
        sigaddset(&set, numbers[i]);
    sigprocmask(SIG_BLOCK, &set, NULL);
    dprintf(report, "signals ");
    for (siginfo_t got = {0}; got.si_signo != SIGUSR2;) {
        if (sigwaitinfo(&set, &got) < 0)
            continue; /* it was stopped */
        print_sender(got.si_pid);
        dprintf(report, "%d,", got.si_signo);
        dprintf(1, "got %d\n", got.si_signo);
    }
    return 0;
}

int main(int argc, char **argv)
{
    char path[4096];
    if (argc != 3)
        return 2;
    snprintf(path, sizeof(path), "%s/%s", argv[1], own_number());
    const int report = open(path, O_WRONLY | O_CREAT | O_EXCL, 0600);
    if (report < 0)
        return 2;
    report_descriptors(report);
    report_status(report);
    report_process(report);
    if (strcmp(argv[2], "wait") == 0)
        return wait_for_signals(report);
    return strcmp(own_number(), "0") == 0 ? copy_input() : 0;
}
