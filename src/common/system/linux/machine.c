/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the limits of memory and processors. For the files see cgroups(7), and cgroup-v1 and
 * cgroup-v2.rst in Linux's Documentation/admin-guide. */
#include "system/machine.h"

#include "base/check.h"
#include "base/str.h"
#include "system/linux/text_file.h"

#include <sched.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysinfo.h>
#include <unistd.h>

enum { PATH_BYTES = 4096, FILE_BYTES = 16384 };

/* The first number of a file; "max", nothing and below zero are "no limit". */
static uint64_t number_read(const char *folder, const char *file, const char **rest)
{
    static _Thread_local char text[128];
    if (rest)
        *rest = "";
    if (!text_file_readf(text, sizeof(text), "%s/%s", folder, file))
        return UINT64_MAX;
    char *end;
    const long long value = strtoll(text, &end, 10);
    if (rest)
        *rest = end;
    return end == text || value < 0 ? UINT64_MAX : (uint64_t)value;
}

/* ---- the cgroups of this process ---- */

/* |name| is one of the comma list |names| of |length| bytes. */
static bool list_has(const char *names, size_t length, const char *name)
{
    const size_t wanted = strlen(name);
    for (size_t at = 0; at < length;) {
        const char *comma = memchr(names + at, ',', length - at);
        const size_t part = comma ? (size_t)(comma - names) - at : length - at;
        if (part == wanted && memcmp(names + at, name, part) == 0)
            return true;
        at += part + 1;
    }
    return false;
}

/* The lowest limit of the cgroup |group| and its ancestors under |mount|. In a container without a
 * cgroup namespace the path does not exist, and the mount itself is the container's group. */
static uint64_t lowest_above(const char *mount, const char *group,
                             uint64_t (*limit_of)(const char *folder))
{
    char folder[PATH_BYTES];
    if (str_format(folder, sizeof(folder), "%s%s", mount, group) >= sizeof(folder) - 1)
        return UINT64_MAX;
    const size_t top = strlen(mount);
    if (str_equal(group, "/"))
        return limit_of(mount);
    uint64_t lowest = UINT64_MAX;
    for (;;) {
        const uint64_t limit = limit_of(folder);
        lowest = MIN_OF(lowest, limit);
        char *slash = strrchr(folder, '/');
        if (strlen(folder) <= top || !slash)
            return lowest;
        *slash = '\0';
        if (strlen(folder) < top)
            return lowest;
    }
}

/* The lowest limit of |controller| over all hierarchies; |of1| and |of2| read it from a folder of
 * version 1 and 2. The library calls it on the program's threads, whose stacks may be small. */
static uint64_t cgroup_limit(const char *root, const char *controller,
                             uint64_t (*of1)(const char *), uint64_t (*of2)(const char *))
{
    uint64_t lowest = UINT64_MAX;
    char *text = malloc(FILE_BYTES + PATH_BYTES);
    if (!text)
        return lowest;
    char *mount = text + FILE_BYTES, *saved = NULL;
    text_file_readf(text, FILE_BYTES, "%s/proc/self/cgroup", root);
    for (char *line = strtok_r(text, "\n", &saved); line; line = strtok_r(NULL, "\n", &saved)) {
        /* number:controllers:path */
        const char *names = strchr(line, ':');
        const char *group = names ? strchr(names + 1, ':') : NULL;
        if (!group)
            continue;
        names++;
        const size_t length = (size_t)(group - names);
        group++;
        uint64_t limit = UINT64_MAX;
        if (length == 0) {
            str_format(mount, PATH_BYTES, "%s/sys/fs/cgroup", root);
            limit = lowest_above(mount, group, of2);
        } else if (list_has(names, length, controller)) {
            str_format(mount, PATH_BYTES, "%s/sys/fs/cgroup/%s", root, controller);
            limit = lowest_above(mount, group, of1);
        }
        lowest = MIN_OF(lowest, limit);
    }
    free(text);
    return lowest;
}

void machine_cgroup(const char *root, char *group, size_t size_bytes)
{
    char text[FILE_BYTES] = "\n";
    text_file_readf(text + 1, sizeof(text) - 1, "%s/proc/self/cgroup", root);
    const char *line = strstr(text, "\n0::");
    const char *name = line ? line + 4 : "";
    const size_t length = strcspn(name, "\n");
    str_format(group, size_bytes, "%.*s", length < size_bytes ? (int)length : 0, name);
}

void machine_join_cgroup(const char *root, const char *group)
{
    char path[PATH_BYTES];
    str_format(path, sizeof(path), "%s/sys/fs/cgroup%s/cgroup.procs", root, group);
    const int fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd >= 0) {
        (void)!write(fd, "0", 1); /* stands for the writer */
        close(fd);
    }
}

/* ---- memory ---- */

static uint64_t memory_of1(const char *folder)
{
    return number_read(folder, "memory.limit_in_bytes", NULL);
}

static uint64_t memory_of2(const char *folder)
{
    const uint64_t high = number_read(folder, "memory.high", NULL);
    const uint64_t max = number_read(folder, "memory.max", NULL);
    return MIN_OF(high, max);
}

uint64_t machine_memory_bytes(const char *root)
{
    struct sysinfo info;
    const uint64_t all = sysinfo(&info) == 0 ? (uint64_t)info.totalram * info.mem_unit
                                             : UINT64_C(1) << 30;
    const uint64_t limit = cgroup_limit(root, "memory", memory_of1, memory_of2);
    return MIN_OF(all, limit);
}

struct memory_use machine_memory_use(const char *root)
{
    char text[FILE_BYTES];
    if (!text_file_readf(text, sizeof(text), "%s/proc/meminfo", root))
        return (struct memory_use){0};
    const char *total = strstr(text, "MemTotal:"), *available = strstr(text, "MemAvailable:");
    if (!total || !available)
        return (struct memory_use){0};
    const uint64_t total_kib = strtoull(strchr(total, ':') + 1, NULL, 10);
    const uint64_t available_kib = strtoull(strchr(available, ':') + 1, NULL, 10);
    return (struct memory_use){total_kib * 1024,
                               (total_kib - MIN_OF(available_kib, total_kib)) * 1024};
}

/* The number after |key| in |text|, or 0. */
static uint64_t number_after(const char *text, const char *key)
{
    const char *line = strstr(text, key);
    return line ? strtoull(line + strlen(key), NULL, 10) : 0;
}

/* The kernel drops the cache of files before it kills. Shared memory is not on those two lists. */
static uint64_t room_in(const char *folder, uint64_t limit, const char *usage_file,
                        const char *active_key, const char *inactive_key)
{
    char text[FILE_BYTES];
    const uint64_t usage = limit == UINT64_MAX ? limit : number_read(folder, usage_file, NULL);
    if (usage == UINT64_MAX)
        return limit;
    text_file_readf(text, sizeof(text), "%s/memory.stat", folder);
    const uint64_t cache = number_after(text, active_key) + number_after(text, inactive_key);
    const uint64_t used = usage - MIN_OF(cache, usage);
    return limit - MIN_OF(used, limit);
}

static uint64_t room_of1(const char *folder)
{
    return room_in(folder, memory_of1(folder), "memory.usage_in_bytes", "\ntotal_active_file ",
                   "\ntotal_inactive_file ");
}

static uint64_t room_of2(const char *folder)
{
    return room_in(folder, memory_of2(folder), "memory.current", "\nactive_file ",
                   "\ninactive_file ");
}

uint64_t machine_memory_room(const char *root)
{
    const struct memory_use use = machine_memory_use(root);
    const uint64_t of_computer = use.total_bytes ? use.total_bytes - use.used_bytes
                                                 : machine_memory_bytes(root);
    const uint64_t of_groups = cgroup_limit(root, "memory", room_of1, room_of2);
    return MIN_OF(of_computer, of_groups);
}

static uint64_t oom_kills_in(const char *folder, const char *file)
{
    static const char key[] = "\noom_kill ";
    char text[FILE_BYTES];
    text_file_readf(text, sizeof(text), "%s/%s", folder, file);
    const char *line = strstr(text, key);
    return line ? strtoull(line + strlen(key), NULL, 10) : UINT64_MAX;
}

/* Version 1 does not count the kills in the groups below, so its count is not used. */
static uint64_t oom_kills_of1(const char *folder)
{
    return UINT64_MAX;
}

static uint64_t oom_kills_of2(const char *folder)
{
    return oom_kills_in(folder, "memory.events");
}

/* The lowest count is that of the innermost group that has one. */
uint64_t machine_oom_kills(const char *root)
{
    uint64_t count = cgroup_limit(root, "memory", oom_kills_of1, oom_kills_of2);
    if (count == UINT64_MAX)
        count = oom_kills_in(root, "proc/vmstat");
    return count == UINT64_MAX ? 0 : count;
}

/* ---- processors ---- */

/* The file grows with processors and interrupts, and has these counts near its end. */
int machine_load(const char *root)
{
    char text[PATH_BYTES];
    int count = 0;
    str_format(text, sizeof(text), "%s/proc/stat", root);
    FILE *file = fopen(text, "re");
    if (!file)
        return -1;
    while (fgets(text, sizeof(text), file))
        if (str_has_prefix(text, "procs_running ") || str_has_prefix(text, "procs_blocked "))
            count += (int)strtol(strchr(text, ' '), NULL, 10);
    fclose(file);
    return count - 1;
}

unsigned machine_cpus_affine(void)
{
    cpu_set_t set;
    if (sched_getaffinity(0, sizeof(set), &set) == 0)
        return (unsigned)MAX_OF(CPU_COUNT(&set), 1);
    return machine_cpus_online(); /* more than 1024 of them do not fit the set */
}

static uint64_t quota_of(uint64_t quota_us, uint64_t period_us)
{
    if (quota_us == UINT64_MAX || period_us == UINT64_MAX || period_us == 0)
        return UINT64_MAX;
    const uint64_t whole = quota_us / period_us;
    return MAX_OF(whole, UINT64_C(1));
}

static uint64_t quota_of1(const char *folder)
{
    const uint64_t quota_us = number_read(folder, "cpu.cfs_quota_us", NULL);
    if (quota_us == UINT64_MAX)
        return UINT64_MAX;
    return quota_of(quota_us, number_read(folder, "cpu.cfs_period_us", NULL));
}

static uint64_t quota_of2(const char *folder)
{
    const char *rest;
    const uint64_t quota_us = number_read(folder, "cpu.max", &rest);
    const long long period_us = strtoll(rest, NULL, 10);
    return quota_of(quota_us, period_us > 0 ? (uint64_t)period_us : UINT64_MAX);
}

unsigned machine_cpus_quota(const char *root)
{
    const uint64_t lowest = cgroup_limit(root, "cpu", quota_of1, quota_of2);
    return (unsigned)MIN_OF(lowest, (uint64_t)UINT32_MAX);
}

int machine_processor(void)
{
    return sched_getcpu();
}

void machine_leave_processor(void)
{
    cpu_set_t allowed, others, now;
    const int processor = sched_getcpu();
    if (processor < 0 || sched_getaffinity(0, sizeof(allowed), &allowed) < 0)
        return;
    others = allowed;
    CPU_CLR(processor, &others);
    /* The move can take a time slice, in which the user may have set a new affinity. */
    if (sched_setaffinity(0, sizeof(others), &others) == 0 &&
        sched_getaffinity(0, sizeof(now), &now) == 0 && CPU_EQUAL(&now, &others))
        sched_setaffinity(0, sizeof(allowed), &allowed);
}

bool machine_has_emulator(const char *name)
{
    char path[PATH_BYTES];
    str_format(path, sizeof(path), "/proc/sys/fs/binfmt_misc/%s", name);
    return access(path, F_OK) == 0;
}
