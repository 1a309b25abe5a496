/* SPDX-License-Identifier: BSD-3-Clause */
/* Prepares a child between its start (system/start.h) and its exec, and finds programs. */
#include "os/spawn.h"

#include "base/arena.h"
#include "base/check.h"
#include "base/mem.h"
#include "base/str.h"
#include "os/limits.h"
#include "system/affinity.h"
#include "system/children.h"
#include "system/descriptors.h"
#include "system/scheduling.h"
#include "system/start.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

extern char **environ;

enum { SIGNALS_MAX = 65 };

/* State that the parent prepares for the child. */
struct launch {
    const struct spawn_plan *plan;
    const sigset_t *mask;    /* of the program */
    const sigset_t *ignored; /* signals to reset to their default */
};

static atomic_bool clone_is_refused;
static atomic_int untold_refusal; /* an errno value */
static sigset_t ignored_signals;

void spawn_tell_refusal(const struct log_sink *log)
{
    const int refusal = atomic_exchange(&untold_refusal, 0);
    if (refusal)
        log_line(log, LOG_LEVEL_WARN, "clone refused (%s): processes are started by fork",
                 strerror(refusal));
}

void spawn_refuse_clone(void)
{
    clone_is_refused = true;
}

/* ---- in the child: async-signal-safe calls only ---- */

/* execve(2) resets handlers, but ignored signals would stay ignored. */
static void child_reset_signals(const struct launch *launch)
{
    struct sigaction standard = {.sa_handler = SIG_DFL};
    for (int number = 1; number < SIGNALS_MAX; number++)
        if (sigismember(launch->ignored, number) == 1)
            sigaction(number, &standard, NULL);
    sigprocmask(SIG_SETMASK, launch->mask, NULL);
}

/* Puts the three descriptors in place and closes all others, without needing a further one: the
 * daemon may have come to its limit. */
static int child_set_files(const struct start *start)
{
    for (int i = 0; i < 3; i++) {
        if (start->files[i] < 0)
            close(i);
        else if (dup2(start->files[i], i) < 0)
            return -1;
    }
    descriptors_close(3, start->keep_fd - 1);
    descriptors_close(MAX_OF(3, start->keep_fd + 1), INT32_MAX);
    for (int i = 0; i < 3; i++) /* open() gives the lowest number that is free: this one */
        if (start->files[i] < 0 && open("/dev/null", i == 0 ? O_RDONLY : O_WRONLY) != i)
            return -1;
    return 0;
}

static void child_print(const char *text)
{
    (void)!write(STDERR_FILENO, text, strlen(text));
}

/* The file exists, so strerror() alone would mislead. */
const char *spawn_exec_hint(int failure)
{
    switch (failure) {
    case ENOENT:
        return " (its interpreter is missing: check its #! line, also for a DOS line end)";
    case ENOEXEC:
        return " (begin a script with #!/bin/sh; compile a program for this kind of host)";
    case EACCES:
        return " (check its mode with `ls -l`, and that its file system is not mounted noexec)";
    default:
        return "";
    }
}

static void child_enter_directory(const struct spawn_plan *plan)
{
    /* API-28: the default directory is used silently. */
    if (!plan->directory || !plan->directory[0] || chdir(plan->directory) == 0 ||
        !plan->attributes || !(plan->attributes->flags & ATTRIBUTES_TELLS_DIRECTORY))
        return;
    struct utsname computer;
    char own[4096];
    child_print("pvm: host ");
    if (plan->host_name)
        child_print(plan->host_name);
    else
        child_print(uname(&computer) < 0 ? "?" : computer.nodename);
    child_print(" has no directory ");
    child_print(plan->directory);
    child_print(", so its tasks read and write relative paths in ");
    child_print(getcwd(own, sizeof(own)) ? own : "that of its daemon");
    child_print(". Use --copy-folder if they read or write files\n");
}

static void child_take_attributes(const struct process_attributes *attributes)
{
    const char *refused = traits_apply(&attributes->traits);
    if (!refused || !(attributes->flags & ATTRIBUTES_TELLS_TRAITS))
        return;
    child_print("pvm: the daemon was started with less, so it cannot give tasks your ");
    child_print(refused);
    child_print("; after `pvm halt` a new one can\n");
}

static int child_search_and_exec(const struct spawn_plan *plan)
{
    char path[4096];
    if (spawn_find(plan->path, plan->search, path, sizeof(path)) < 0)
        return ENOENT;
    execve(path, plan->argv, plan->environment);
    return errno;
}

static int child_exec(const struct start *start)
{
    const struct launch *launch = start->context;
    struct spawn_plan own = *launch->plan, *plan = &own;
    if (plan->dies_with_us)
        children_die_with_parent();
    if (plan->new_session)
        setsid();
    else if (plan->new_group || plan->attributes)
        setpgid(0, 0);
    if (plan->noted_pid)
        *plan->noted_pid = getpid();
    if (child_set_files(start) < 0)
        return errno;
    if (plan->enter)
        plan->enter(plan->context, plan);
    else
        child_enter_directory(plan);
    limits_restore_files();
    scheduling_usual_slices();
    if (plan->cpu_count > 0) /* before exec, so that its first pages are in the right place */
        affinity_set(plan->cpus, plan->cpu_count);
    if (plan->attributes)
        child_take_attributes(plan->attributes);
    child_reset_signals(launch);
    if (plan->search)
        return child_search_and_exec(plan);
    execve(plan->path, plan->argv, plan->environment);
    int failure = errno;
    if (!plan->exec_failure_is_exit || failure == E2BIG)
        return failure;
    child_print(plan->argv[0]);
    child_print(": cannot execute: ");
    child_print(strerror(failure)); /* only a table lookup, as no locale is set */
    child_print(spawn_exec_hint(failure));
    child_print("\n");
    return 0;
}

/* ---- in the parent ---- */

/* The daemon ignores signals only at its start, so query them once. 64 system calls for each child
 * would be a good part of its start. */
static void find_ignored_signals(void)
{
    sigemptyset(&ignored_signals);
    for (int number = 1; number < SIGNALS_MAX; number++) {
        struct sigaction now;
        if (sigaction(number, NULL, &now) == 0 && !(now.sa_flags & SA_SIGINFO) &&
            now.sa_handler == SIG_IGN)
            sigaddset(&ignored_signals, number);
    }
}

static int start_unawaited(const struct start *start, pid_t *pid)
{
    const pid_t child = fork();
    if (child == 0) {
        const int failure = start->exec(start);
        child_print(SPAWN_NOT_STARTED);
        child_print(strerror(failure));
        child_print("\n");
        _exit(127);
    }
    if (child < 0)
        return errno;
    *pid = child;
    return 0;
}

int spawn_process(const struct spawn_plan *plan, pid_t *pid)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, find_ignored_signals);
    /* No handler of ours may run in a child while it shares our memory. */
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    const struct launch launch = {plan, plan->mask ? plan->mask : &before, &ignored_signals};
    const struct start fresh = {.exec = child_exec,
                                .context = &launch,
                                .files = {plan->stdin_fd, plan->stdout_fd, plan->stderr_fd},
                                .keep_fd = -1};
    for (int i = 0; i < 3; i++)
        CHECK(fresh.files[i] < 0 || fresh.files[i] > 2);
    struct start start = fresh;
    start_prepare();
    int failure = -ENOSYS; /* as from a refused clone */
    if (plan->search)
        failure = start_unawaited(&start, pid);
    else if (plan->enter)
        failure = start_by_fork(&start, pid);
    else if (!clone_is_refused)
        failure = start_quickly(&start, pid);
    if (failure < 0) {
        if (!atomic_exchange(&clone_is_refused, true))
            untold_refusal = -failure;
        start = fresh;
        failure = start_by_fork(&start, pid);
    }
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return failure;
}

const char *spawn_limit_hint(int failure)
{
    switch (failure) {
    case EAGAIN:
        return " (no more processes: `ulimit -u`, or the limit of the container)";
    case E2BIG:
        return " (Linux takes less than 128 KiB in one argument, and `getconf ARG_MAX` bytes in "
               "all: pass long data in a file)";
    case EMFILE:
        return " (of this daemon: raise `ulimit -n` where the virtual machine is started, or add "
               "hosts)";
    case ETOOMANYREFS:
        return " (this user's programs have more descriptors waiting in sockets than `ulimit -n` "
               "allows: try again, or raise it where the virtual machine is started)";
    default:
        return "";
    }
}

int spawn_pipe(int *read_fd, int *write_fd)
{
    int ends[2];
    start_prepare(); /* before the pipes take the low numbers */
    if (descriptors_pipe(ends) < 0)
        return errno;
    fcntl(ends[0], F_SETFL, O_NONBLOCK);
    *read_fd = ends[0];
    *write_fd = ends[1];
    return 0;
}

/* ---- files and environments ---- */

static bool is_program(const char *path)
{
    struct stat st;
    return stat(path, &st) == 0 && S_ISREG(st.st_mode) && (st.st_mode & S_IXUSR);
}

static bool exists(const char *path)
{
    return access(path, F_OK) == 0;
}

static int find_as_given(const char *file, bool (*fits)(const char *), char *path,
                         size_t size_bytes)
{
    char directory[4096];
    size_t length;
    if (file[0] == '/')
        length = str_format(path, size_bytes, "%s", file);
    else if (getcwd(directory, sizeof(directory)))
        length = str_format(path, size_bytes, "%s/%s", directory, file);
    else
        return -1;
    return length + 1 < size_bytes && fits(path) ? 0 : -1;
}

static int find_fitting(const char *file, const char *search, bool (*fits)(const char *),
                        char *path, size_t size_bytes)
{
    if (file[0] == '\0')
        return -1;
    if (strchr(file, '/'))
        return find_as_given(file, fits, path, size_bytes);
    while (*search) {
        size_t length = strcspn(search, ":");
        char candidate[4096];
        size_t written = str_format(candidate, sizeof(candidate), "%.*s/%s", (int)length, search,
                                    file);
        if (length > 0 && written + 1 < sizeof(candidate) &&
            find_as_given(candidate, fits, path, size_bytes) == 0)
            return 0;
        search += length;
        search += strspn(search, ":");
    }
    return -1;
}

int spawn_find(const char *file, const char *search, char *path, size_t size_bytes)
{
    return find_fitting(file, search, is_program, path, size_bytes);
}

int spawn_find_any(const char *file, const char *search, char *path, size_t size_bytes)
{
    return find_fitting(file, search, exists, path, size_bytes);
}

/* Does |entry| (NAME=value or NAME) name the same variable as |other|? */
static bool same_name(const char *entry, const char *other)
{
    size_t i = 0;
    while (entry[i] && entry[i] != '=' && entry[i] == other[i])
        i++;
    return (!entry[i] || entry[i] == '=') && (!other[i] || other[i] == '=');
}

static void environment_set(char **result, size_t *count, const char *entry)
{
    size_t i = 0;
    while (i < *count && !same_name(result[i], entry))
        i++;
    result[i] = (char *)entry; /* execve() takes no const, but changes nothing */
    if (i == *count)
        ++*count;
}

static bool is_named(const char *entry, const char *const *names)
{
    for (; names && *names; names++)
        if (same_name(entry, *names))
            return true;
    return false;
}

void spawn_put_variable(char *variable)
{
    static struct arena lists; /* an earlier one may still be read */
    const size_t length = strcspn(variable, "=") + 1;
    size_t count = 0;
    while (environ[count] && strncmp(environ[count], variable, length) != 0)
        count++;
    char **list = environ[count] ? environ : arena_calloc(&lists, count + 2, sizeof(*list));
    if (!list)
        return;
    if (list != environ)
        memcpy(list, environ, count * sizeof(*list));
    list[count] = variable;
    atomic_thread_fence(memory_order_release);
    environ = list;
}

void spawn_environment_drop(char **environment, const char *prefix)
{
    char **kept = environment;
    for (; *environment; environment++)
        if (!str_has_prefix(*environment, prefix))
            *kept++ = *environment;
    *kept = NULL;
}

char **spawn_environment(char *const *base, const char *const *const *lists, size_t count,
                         const char *const *without)
{
    size_t total = str_list_length((const char *const *)base), used = 0;
    for (size_t i = 0; i < count; i++)
        total += str_list_length(lists[i]);
    char **result = mem_calloc(total + 1, sizeof(*result));
    if (!result)
        return NULL;
    for (; base && *base; base++)
        if (!is_named(*base, without))
            result[used++] = *base;
    for (size_t i = 0; i < count; i++)
        for (const char *const *at = lists[i]; at && *at; at++)
            environment_set(result, &used, *at);
    return result;
}
