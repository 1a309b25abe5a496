/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds a program (API-30) and starts it, reporting a failed exec to the caller. */
#ifndef OS_SPAWN_H
#define OS_SPAWN_H

#include "base/log.h"
#include "os/process_attributes.h"

#include <signal.h>
#include <sys/types.h>

struct spawn_plan {
    const char *path;         /* file to execute, no search */
    char *const *argv;        /* argv[0] included, NULL-terminated */
    char *const *environment; /* whole environment, NULL-terminated */
    const char *directory;    /* NULL = ours, as also if it cannot be entered */
    const char *host_name;    /* for the warning of that; NULL = the computer's */
    int stdin_fd;             /* -1 = /dev/null; else above 2 */
    int stdout_fd;            /* -1 = /dev/null */
    int stderr_fd;
    bool new_session; /* setsid(): no terminal */
    bool new_group;   /* it leads a process group, even without a new session */
    /* The child gets SIGKILL when the calling thread ends. Linux only. */
    bool dies_with_us;
    /* Not NULL: shared memory in which the child notes its pid before the exec, for a process that
     * cleans up if the caller dies during the start. */
    pid_t *noted_pid;
    /* If exec fails, the start still succeeds: the child prints the reason on its stderr and exits
     * with 127. E2BIG remains a failure of the start. */
    bool exec_failure_is_exit;
    /* Not NULL: the child takes on these traits, and leads a process group. */
    const struct process_attributes *attributes;
    const uint16_t *cpus; /* to bind the child to, if |cpu_count| is not 0 */
    uint32_t cpu_count;
    const sigset_t *mask; /* of the child's signals; NULL = the calling thread's */
    /* Not NULL: the child looks for |path| as spawn_find() does, and the caller does not wait for
     * that or for the exec. After a failure the child prints SPAWN_NOT_STARTED and strerror(), and
     * exits with 127. It takes a fork(), whose cost grows with the caller's size. */
    const char *search;
    /* Not NULL: the child calls this instead of entering |directory|, and it may change the
     * child's copy of the plan. It takes a fork() too. */
    void (*enter)(const void *context, struct spawn_plan *plan);
    const void *context;
};

#define SPAWN_NOT_STARTED "cannot be started: "

/* Starts a process and blocks until its exec. Returns 0 and sets *pid, or returns an errno value.
 * The plan's descriptors must be above 2 and remain the caller's; our own 0 to 2 must be open. The
 * child gets no other descriptor, the daemon's original limit of open files, and the default action
 * for signals that we ignored at the first call. Several threads may call this at once. */
int spawn_process(const struct spawn_plan *plan, pid_t *pid);

/* Words to follow strerror() of a failed start: which limit was hit, and where it is set. Or "". */
const char *spawn_limit_hint(int failure);
/* The same for a file that exists and cannot be executed. */
const char *spawn_exec_hint(int failure);

/* Logs, once, that clone(2) was refused and fork() is used. Call it after a start. */
void spawn_tell_refusal(const struct log_sink *log);
/* For tests: use fork() from now on. */
void spawn_refuse_clone(void);

/* A pipe whose ends are close-on-exec; the read end non-blocking. 0 or errno. */
int spawn_pipe(int *read_fd, int *write_fd);

/* Writes the absolute path of |file|, which must be a regular file that its owner may execute. A
 * name without '/' is searched in the ':'-separated |search|. Returns 0, or -1 if not found. */
int spawn_find(const char *file, const char *search, char *path, size_t size_bytes);

/* The same for any file of that name, to say why spawn_find() did not take it. */
int spawn_find_any(const char *file, const char *search, char *path, size_t size_bytes);

/* Returns |base| minus the variables in |without| (NULL-terminated, may be NULL), overridden by the
 * NAME=value entries of |count| |lists|. Free the array with mem_free(); the strings are not
 * copied. Returns NULL if out of memory. */
char **spawn_environment(char *const *base, const char *const *const *lists, size_t count,
                         const char *const *without);
/* As putenv(), but it moves and frees nothing, so other threads may be in getenv(). */
void spawn_put_variable(char *variable);
/* Removes the variables that begin with |prefix| from such a list. */
void spawn_environment_drop(char **environment, const char *prefix);

#endif
