/* SPDX-License-Identifier: BSD-3-Clause */
/* pvm_start_pvmd() (API-19): finds the daemon's program, starts it detached, reads the path of its
 * socket from its first line of output, and enrols. The daemon's error output until then becomes
 * the reason for a failure. */
#include "base/mem.h"
#include "base/str.h"
#include "libpvm/api/api.h"
#include "libpvm/common/find.h"
#include "libpvm/common/xport.h"
#include "settings/settings.h"
#include "system/descriptors.h"
#include "system/file.h"
#include "system/self.h"

#include "pvm3.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    LINE_BYTES = 1024,
    ERRORS_BYTES = 4096,
    START_WAIT_S = 30,
    ASK_FIRST_MS = 20, /* between two questions about the hostfile */
    ASK_LAST_MS = 500,
    PATIENCE_S = 5     /* before a terminal shows the hosts still awaited */
};

/* ---- where the program is ---- */

/* |directory| and |rest| as a path, if a program is there. */
static bool try_path(char *path, const char *directory, const char *rest)
{
    return str_format(path, PATH_MAX, "%s%s", directory, rest) < PATH_MAX - 1 &&
           file_is_executable(path);
}

static bool find_beside(char *path, const char *file)
{
    static const char *const places[] = {"/pvmd", "/../bin/pvmd", "/../../bin/pvmd",
                                         "/../lib/pvmd"};
    char directory[PATH_MAX];
    if (str_copy(directory, sizeof(directory), file) < 0)
        return false;
    char *slash = strrchr(directory, '/');
    if (!slash)
        return false;
    *slash = '\0';
    for (size_t i = 0; i < ARRAY_LEN(places); i++)
        if (try_path(path, directory, places[i]))
            return true;
    return false;
}

static bool find_beside_program(char *path)
{
    char self[PATH_MAX];
    return self_program(self, sizeof(self)) && find_beside(path, self);
}

static bool find_beside_library(char *path)
{
    const char *library = self_library((void *)(uintptr_t)&pvm_start_pvmd);
    char real[PATH_MAX];
    return library && find_beside(path, realpath(library, real) ? real : library);
}

static bool find_in_root(char *path)
{
    const char *root = settings_text(SETTING_PVM_ROOT);
    return root && (try_path(path, root, "/lib/pvmd") || try_path(path, root, "/bin/pvmd"));
}

/* Finds the next pvmd along *|search|, which is the rest of PATH. */
static bool find_in_search_path(char *path, const char **search)
{
    while (*search && **search) {
        const size_t length = strcspn(*search, ":");
        char directory[PATH_MAX];
        str_format(directory, sizeof(directory), "%.*s", (int)length, *search);
        *search += length;
        if (**search == ':')
            ++*search;
        if (length > 0 && try_path(path, directory, "/pvmd"))
            return true;
    }
    return false;
}

/* ---- the start ---- */

struct launch {
    pid_t pid;
    int output[2], errors[2]; /* pipes; -1 = closed */
    char line[LINE_BYTES];    /* the first of its output */
    char said[ERRORS_BYTES];  /* on its standard error */
    bool is_late;
};

/* Runs in the grandchild: writes its pid to the pipe, redirects its streams and executes the
 * daemon. */
static void become_daemon(char **argv, const struct launch *launch)
{
    const pid_t pid = getpid();
    /* A caller without standard streams has the pipes at their numbers. */
    const int output = fcntl(launch->output[1], F_DUPFD_CLOEXEC, 3);
    const int errors = fcntl(launch->errors[1], F_DUPFD_CLOEXEC, 3);
    const int in = open("/dev/null", O_RDONLY | O_CLOEXEC);
    struct sigaction ignore = {.sa_handler = SIG_IGN};
    sigemptyset(&ignore.sa_mask);
    sigaction(SIGINT, &ignore, NULL);
    sigaction(SIGQUIT, &ignore, NULL);
    sigaction(SIGTSTP, &ignore, NULL);
    sigaction(SIGPIPE, &ignore, NULL); /* nobody reads the pipes after the first line */
    if (write(output, &pid, sizeof(pid)) == sizeof(pid) && dup2(in, STDIN_FILENO) >= 0 &&
        dup2(output, STDOUT_FILENO) >= 0 && dup2(errors, STDERR_FILENO) >= 0)
        execv(argv[0], argv);
    _exit(127);
}

/* Starts the program in a grandchild, so that it leaves no zombie. Returns 0 or an errno value. */
static int launch_begin(struct launch *launch, char **argv)
{
    *launch = (struct launch){.output = {-1, -1}, .errors = {-1, -1}};
    const bool has_pipes = descriptors_pipe(launch->output) == 0 &&
                           descriptors_pipe(launch->errors) == 0;
    const pid_t child = has_pipes ? fork() : -1;
    const int failure = errno;
    if (child == 0) {
        if (fork() == 0)
            become_daemon(argv, launch);
        _exit(0);
    }
    fd_close(&launch->output[1]);
    fd_close(&launch->errors[1]);
    if (child < 0)
        return failure;
    while (waitpid(child, NULL, 0) < 0 && errno == EINTR)
        continue;
    ssize_t got;
    do
        got = read(launch->output[0], &launch->pid, sizeof(launch->pid));
    while (got < 0 && errno == EINTR);
    return got == sizeof(launch->pid) ? 0 : EAGAIN;
}

/* Appends the pipe's next bytes to |text|, as far as they fit. Closes the pipe at its end. */
static void read_more(int *end, char *text, size_t size_bytes)
{
    char bytes[ERRORS_BYTES];
    const size_t length = strlen(text);
    const ssize_t got = read(*end, bytes, sizeof(bytes));
    if (got > 0)
        str_format(text + length, size_bytes - length, "%.*s", (int)got, bytes);
    else if (got == 0 || errno != EINTR)
        fd_close(end);
}

/* Reads until the first line of output is whole, or cannot come. */
static void launch_listen(struct launch *launch)
{
    const int64_t deadline_ns = task_now_ns() + (int64_t)START_WAIT_S * 1000000000;
    while (launch->output[0] >= 0 && !strchr(launch->line, '\n') && !launch->is_late) {
        struct pollfd pipes[] = {{.fd = launch->output[0], .events = POLLIN},
                                 {.fd = launch->errors[0], .events = POLLIN}};
        poll(pipes, ARRAY_LEN(pipes), task_timeout_ms(deadline_ns));
        if (pipes[0].revents)
            read_more(&launch->output[0], launch->line, sizeof(launch->line));
        if (pipes[1].revents)
            read_more(&launch->errors[0], launch->said, sizeof(launch->said));
        launch->is_late = task_now_ns() >= deadline_ns;
    }
    launch->line[strcspn(launch->line, "\n")] = '\0';
}

/* Recognises the daemon of PVM 3.4 by its address or its error message. */
static bool is_foreign(const struct launch *launch)
{
    const char *name = strrchr(launch->line, '/');
    if (*launch->line)
        return !name || !str_equal(name, "/sock");
    return strstr(launch->said, "pvmbailout") != NULL;
}

/* Skips log lines, which begin with a bracket, because the daemon sends those as reasons. */
static void explain_warnings(const char *said, enum reason_code code)
{
    for (const char *end; (end = strchr(said, '\n')); said = end + 1) {
        if (*said != '[')
            explain_as(0, code, "%.*s", (int)(end - said), said);
    }
}

/* Removes the REASON_LINE from |said|, and returns its code. */
static enum reason_code take_code(char *said)
{
    char *line = strstr(said, REASON_LINE), *rest;
    if (!line)
        return REASON_OTHER;
    const unsigned long code = strtoul(line + strlen(REASON_LINE), &rest, 10);
    rest += strspn(rest, "\n");
    memmove(line, rest, strlen(rest) + 1);
    return (enum reason_code)code;
}

/* Starts argv[0] and points PVMSOCK to it. Returns 0 or an error; PvmBadVersion means that it was
 * another PVM's daemon and has been stopped. */
static int try_program(char **argv)
{
    struct launch launch;
    const int failure = launch_begin(&launch, argv);
    if (!failure)
        launch_listen(&launch);
    fd_close(&launch.output[0]);
    fd_close(&launch.errors[0]);
    if (failure)
        return explain(PvmCantStart, "%s cannot be started: %s; see `ulimit -a`", argv[0],
                       strerror(failure));
    if (is_foreign(&launch)) {
        if (*launch.line)
            kill(launch.pid, SIGTERM);
        return PvmBadVersion;
    }
    const enum reason_code code = take_code(launch.said);
    if (*launch.line) {
        explain_warnings(launch.said, code);
        return find_set_daemon(launch.line) < 0 ? PvmNoMem : 0;
    }
    if (*launch.said && !launch.is_late)
        return explain_as(PvmCantStart, code, "%s", launch.said);
    return explain(PvmCantStart, "%s\n%s %s; run it by hand to see why", launch.said, argv[0],
                   launch.is_late ? "did not get ready in time" : "exited without a message");
}

/* The daemon that was installed with this library comes first: PVM_ROOT, and the folder of an
 * interpreter such as /usr/bin/python3, often hold the one of PVM 3.4. */
static int start_found(char **argv)
{
    static bool (*const places[])(char *path) = {find_beside_library, find_beside_program,
                                                 find_in_root};
    const char *search = getenv("PATH");
    int status = PvmBadVersion;
    for (size_t i = 0; status == PvmBadVersion && i < ARRAY_LEN(places); i++) {
        if (places[i](argv[0]))
            status = try_program(argv);
    }
    while (status == PvmBadVersion && find_in_search_path(argv[0], &search))
        status = try_program(argv);
    if (status != PvmBadVersion)
        return status;
    return explain(PvmCantStart, "the pvmd of this PVM is neither beside the library or the "
                                 "program, nor in PVM_ROOT or PATH; add its directory to PATH");
}

/* PVM 3.4 reads PVM_DPATH only for other hosts, so an old setting must not prevent a start here. */
static int start_named(char **argv, const char *named)
{
    str_copy(argv[0], PATH_MAX, named);
    const int status = file_is_executable(argv[0]) ? try_program(argv) : PvmNoFile;
    if (status != PvmNoFile && status != PvmBadVersion)
        return status;
    explain(0,
            "PVM_DPATH=%s is %s, so it counts only for other hosts; if it is old, type "
            "`unset PVM_DPATH`, and remove its line from your shell's start-up file, such as "
            "~/.bashrc",
            named, status == PvmNoFile ? "no program here" : "not the pvmd of this PVM");
    return start_found(argv);
}

static int start_program(int argc, char **argv)
{
    char program[PATH_MAX];
    const char *named = settings_text(SETTING_PVM_DPATH);
    char **args = mem_calloc((size_t)argc + 2, sizeof(*args));
    if (!args)
        return PvmNoMem;
    args[0] = program;
    for (int i = 0; i < argc; i++)
        args[i + 1] = argv[i];
    const int status = named ? start_named(args, named) : start_found(args);
    mem_free(args);
    return status;
}

/* ---- the call ---- */

/* Tests by connecting, because a killed daemon leaves its socket behind. */
static bool is_daemon_running(void)
{
    struct find find;
    find_daemon(&find);
    for (size_t i = 0; i < find.count; i++) {
        struct xport *xport = xport_connect(find.paths[i]);
        if (xport) {
            xport_close(xport);
            return true;
        }
    }
    return false;
}

/* The number of hosts of the hostfile that are still starting. */
static int starting_count(void)
{
    struct message request = {.type = TM_STARTING};
    return task_done(api_request(&request));
}

/* Keeps receiving while it waits. */
static int wait_for_hosts(void)
{
    const int64_t tell_at_ns = task_now_ns() + (int64_t)PATIENCE_S * 1000000000;
    bool is_to_tell = isatty(STDERR_FILENO);
    int pause_ms = ASK_FIRST_MS, status;
    while ((status = starting_count()) > 0) {
        const int64_t deadline_ns = task_now_ns() + (int64_t)pause_ms * 1000000;
        if (is_to_tell && deadline_ns > tell_at_ns) {
            fprintf(stderr, "libpvm: waiting for %d of the hostfile's hosts; the others can be "
                            "used from another terminal\n", status);
            is_to_tell = false;
        }
        do
            status = task_wait(deadline_ns);
        while (status > 0);
        if (status < 0)
            return status;
        pause_ms = MIN_OF(pause_ms * 2, ASK_LAST_MS);
    }
    return status;
}

static int start_pvmd(int argc, char **argv, int block)
{
    if (argc < 0 || (argc > 0 && !argv))
        return PvmBadParam;
    if (is_daemon_running())
        return PvmDupHost;
    int status = start_program(argc, argv);
    if (status < 0)
        return status;
    status = task_enrol();
    if (status < 0)
        return status;
    return block ? wait_for_hosts() : 0;
}

int pvm_start_pvmd(int argc, char **argv, int block)
{
    lock_enter();
    return api_leave_parts("pvm_start_pvmd", start_pvmd(argc, argv, block));
}
