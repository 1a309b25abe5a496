/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the process table from /proc, proc(5). */
#include "system/proctable.h"

#include "system/linux/text_file.h"

#include <dirent.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    STAT_PARENT = 4,
    STAT_STARTED = 22,
    STAT_SIZE = 23,
    STAT_RSS = 24,
    STAT_CODE = 26,
    STAT_ENVIRONMENT = 50,
    STAT_ENVIRONMENT_END = 51
};
enum { EXEC_LOOKS_MAX = 1000 }; /* a millisecond apart */

/* Writes /proc/|pid|/|name|, without snprintf(), which is not safe in a signal handler. */
static char *path_of(char path[PROCTABLE_PATH_BYTES], pid_t pid, const char *name)
{
    char *end = stpcpy(path, "/proc/");
    for (pid_t rest = pid; rest > 0; rest /= 10)
        end++;
    *end = '/';
    memcpy(end + 1, name, strlen(name) + 1);
    for (pid_t rest = pid; rest > 0; rest /= 10)
        *--end = (char)('0' + rest % 10);
    return path;
}

static size_t read_proc(pid_t pid, const char *name, char *text, size_t size_bytes)
{
    char path[PROCTABLE_PATH_BYTES];
    return text_file_read(path_of(path, pid, name), text, size_bytes);
}

/* The number behind |label|, if the file has that whole line; else -1. */
static int64_t labelled_number(const char *path, const char *label)
{
    char text[4096];
    text_file_read(path, text, sizeof(text));
    const char *at = strstr(text, label);
    return at && strchr(at + 1, '\n') ? strtoll(at + strlen(label), NULL, 10) : -1;
}

/* Field |number| of /proc/PID/stat; |at| is the blank before field 3. */
static uint64_t stat_number(const char *at, int number)
{
    for (int field = 3; at && field < number; field++)
        at = strchr(at + 1, ' ');
    return at ? strtoull(at, NULL, 10) : 0;
}

bool proctable_read(pid_t pid, struct process *process)
{
    char text[1024];
    read_proc(pid, "stat", text, sizeof(text));
    *process = (struct process){.pid = pid};
    const char *name = strchr(text, '('), *end = strrchr(text, ')');
    if (!name || !end || end[1] != ' ')
        return false;
    snprintf(process->name, sizeof(process->name), "%.*s", (int)(end - name - 1), name + 1);
    process->state = end[2];
    process->parent = (pid_t)stat_number(end + 1, STAT_PARENT);
    process->started_ticks = stat_number(end + 1, STAT_STARTED);
    process->resident_bytes = stat_number(end + 1, STAT_RSS) * (uint64_t)sysconf(_SC_PAGESIZE);
    return true;
}

bool proctable_name(pid_t pid, char *name, size_t size_bytes)
{
    const size_t length = read_proc(pid, "comm", name, size_bytes);
    name[strcspn(name, "\n")] = '\0';
    return length > 0;
}

enum image { IMAGE_BARE, IMAGE_LOADING, IMAGE_WITH_ENVIRONMENT };

/* An exec gives the process new memory, then the environment, and notes the address of the code
 * last. Zombies and the kernel's threads have no memory. */
static enum image image_of(pid_t pid)
{
    char text[1024];
    read_proc(pid, "stat", text, sizeof(text));
    const char *end = strrchr(text, ')');
    if (!end || stat_number(end + 1, STAT_SIZE) == 0)
        return IMAGE_BARE;
    if (stat_number(end + 1, STAT_CODE) == 0)
        return IMAGE_LOADING;
    return stat_number(end + 1, STAT_ENVIRONMENT) < stat_number(end + 1, STAT_ENVIRONMENT_END)
               ? IMAGE_WITH_ENVIRONMENT
               : IMAGE_BARE;
}

/* Inside an exec the file is empty. An imitation of Linux may show even us as loading. */
size_t proctable_environment(pid_t pid, char *bytes, size_t size_bytes)
{
    for (int look = 0; look < EXEC_LOOKS_MAX; look++) {
        errno = 0;
        const size_t length = read_proc(pid, "environ", bytes, size_bytes);
        if (length > 0 || errno != 0)
            return length;
        const enum image image = image_of(pid);
        if (image == IMAGE_BARE || image_of(getpid()) == IMAGE_LOADING)
            break;
        if (image == IMAGE_LOADING)
            poll(NULL, 0, 1);
    }
    return 0;
}

bool proctable_program(pid_t pid, char link[PROCTABLE_PATH_BYTES])
{
    return path_of(link, pid, "exe");
}

bool proctable_file(pid_t pid, int fd, char link[PROCTABLE_PATH_BYTES])
{
    return snprintf(link, PROCTABLE_PATH_BYTES, "/proc/%ld/fd/%d", (long)pid, fd) > 0;
}

bool proctable_is_traced(pid_t pid)
{
    char path[PROCTABLE_PATH_BYTES];
    return labelled_number(path_of(path, pid, "status"), "\nTracerPid:") > 0;
}

int64_t proctable_proportional_bytes(pid_t pid)
{
    char path[PROCTABLE_PATH_BYTES];
    const int64_t kib = labelled_number(path_of(path, pid, "smaps_rollup"), "\nPss:");
    return kib < 0 ? -1 : kib * 1024;
}

int64_t proctable_own_peak_kib(void)
{
    return labelled_number("/proc/self/status", "\nVmHWM:");
}

static pid_t pid_of(const char *name)
{
    char *end;
    long pid = strtol(name, &end, 10);
    return name[0] >= '1' && name[0] <= '9' && *end == '\0' ? (pid_t)pid : 0;
}

void proctable_each(void (*visit)(void *context, pid_t pid), void *context)
{
    DIR *listing = opendir("/proc");
    const pid_t self = getpid();
    if (!listing)
        return;
    for (const struct dirent *entry; (entry = readdir(listing));) {
        const pid_t pid = pid_of(entry->d_name);
        if (pid && pid != self)
            visit(context, pid);
    }
    closedir(listing);
}

void proctable_each_child(void (*visit)(void *context, pid_t pid), void *context)
{
    char path[PROCTABLE_PATH_BYTES], text[4096];
    snprintf(path, sizeof(path), "/proc/self/task/%ld/children", (long)getpid());
    const size_t length = text_file_read(path, text, sizeof(text));
    if (length == sizeof(text) - 1 || (length == 0 && access(path, R_OK) < 0)) {
        proctable_each(visit, context);
        return;
    }
    char *at = text;
    for (long pid; (pid = strtol(at, &at, 10)) > 0;)
        visit(context, (pid_t)pid);
}
