/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads, writes and takes on the traits of a process. */
#include "system/traits.h"

#include "system/self.h"

#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

static const struct {
    const char *name, *title;
    int resource;
    bool is_of_hardware;
} kinds[] = {
    {"AS", "limit RLIMIT_AS", RLIMIT_AS, false},
    {"CORE", "limit RLIMIT_CORE", RLIMIT_CORE, false},
    {"CPU", "limit RLIMIT_CPU", RLIMIT_CPU, false},
    {"DATA", "limit RLIMIT_DATA", RLIMIT_DATA, false},
    {"FSIZE", "limit RLIMIT_FSIZE", RLIMIT_FSIZE, false},
    {"NOFILE", "limit RLIMIT_NOFILE", RLIMIT_NOFILE, false},
    {"STACK", "limit RLIMIT_STACK", RLIMIT_STACK, false},
#ifdef PLATFORM_LINUX
    {"RSS", "limit RLIMIT_RSS", RLIMIT_RSS, false},
    {"LOCKS", "limit RLIMIT_LOCKS", RLIMIT_LOCKS, false},
    {"MEMLOCK", "limit RLIMIT_MEMLOCK", RLIMIT_MEMLOCK, true},
    {"MSGQUEUE", "limit RLIMIT_MSGQUEUE", RLIMIT_MSGQUEUE, true},
    {"NPROC", "limit RLIMIT_NPROC", RLIMIT_NPROC, true},
    {"SIGPENDING", "limit RLIMIT_SIGPENDING", RLIMIT_SIGPENDING, true},
    {"RTPRIO", "limit RLIMIT_RTPRIO", RLIMIT_RTPRIO, true},
    {"RTTIME", "limit RLIMIT_RTTIME", RLIMIT_RTTIME, true},
    {"NICE", "limit RLIMIT_NICE", RLIMIT_NICE, true},
#endif
};
_Static_assert(ARRAY_LEN(kinds) <= TRAITS_LIMITS_MAX, "a place for each limit");

/* A hard limit that stays as it is. */
enum { HARD_KEPT = -2 };

static int64_t from_system(rlim_t value)
{
    return value == RLIM_INFINITY ? TRAITS_UNLIMITED : (int64_t)value;
}

static rlim_t to_system(int64_t value)
{
    return value < 0 || (uint64_t)value >= RLIM_INFINITY ? RLIM_INFINITY : (rlim_t)value;
}

static struct traits_limit read_limit(size_t kind)
{
    struct rlimit limit = {0};
    const bool is_set = getrlimit(kinds[kind].resource, &limit) == 0;
    return (struct traits_limit){is_set, from_system(limit.rlim_cur), from_system(limit.rlim_max)};
}

/* ---- text ---- */

void traits_read(struct traits *traits)
{
    *traits = (struct traits){.umask = (int)umask(077), .nice = getpriority(PRIO_PROCESS, 0)};
    umask((mode_t)traits->umask);
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
        traits->limits[i] = read_limit(i);
    affinity_get_bits(traits->cpus);
}

void traits_format(struct strbuf *text, const struct traits *traits)
{
    char cpus[2 * sizeof(traits->cpus) + 1];
    size_t used = sizeof(traits->cpus);
    strbuf_addf(text, "umask=%d,nice=%d", traits->umask, traits->nice);
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        const struct traits_limit *limit = &traits->limits[i];
        if (limit->is_set)
            strbuf_addf(text, ",%s=%lld/%lld", kinds[i].name, (long long)limit->soft,
                        (long long)limit->hard);
    }
    while (used > 0 && !traits->cpus[used - 1])
        used--;
    str_to_hex(cpus, traits->cpus, used);
    strbuf_addf(text, ",cpus=%s", cpus);
}

static const char *value_of(const char *text, const char *name)
{
    for (; *text; text += strspn(text, ",")) {
        if (str_has_prefix(text, name) && text[strlen(name)] == '=')
            return text + strlen(name) + 1;
        text += strcspn(text, ",");
    }
    return NULL;
}

static int number_of(const char *text, const char *name, int otherwise)
{
    const char *value = value_of(text, name);
    return value ? (int)strtol(value, NULL, 10) : otherwise;
}

void traits_parse(struct traits *traits, const char *text)
{
    const char *cpus = value_of(text, "cpus");
    *traits = (struct traits){.umask = number_of(text, "umask", 077),
                              .nice = number_of(text, "nice", 0)};
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        const char *value = value_of(text, kinds[i].name);
        char *end = NULL;
        const int64_t soft = value ? strtoll(value, &end, 10) : 0;
        if (end && *end == '/')
            traits->limits[i] = (struct traits_limit){true, soft, strtoll(end + 1, NULL, 10)};
    }
    if (cpus)
        (void)str_from_hex(traits->cpus, MIN_OF(strcspn(cpus, ",") / 2, sizeof(traits->cpus)),
                           cpus);
}

/* ---- use ---- */

void traits_make_portable(struct traits *traits)
{
    memset(traits->cpus, 0, sizeof(traits->cpus));
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        traits->limits[i].is_set &= !kinds[i].is_of_hardware;
        traits->limits[i].hard = HARD_KEPT;
    }
}

void traits_drop_own(struct traits *traits)
{
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        /* A daemon has raised its limit of files. */
        if (kinds[i].resource != RLIMIT_NOFILE && read_limit(i).soft == traits->limits[i].soft)
            traits->limits[i].is_set = false;
    }
}

/* Returns false if the soft limit had to be lower. */
static bool apply_limit(int resource, const struct traits_limit *wanted)
{
    struct rlimit limit = {to_system(wanted->soft), to_system(wanted->hard)};
    if (wanted->hard != HARD_KEPT && setrlimit(resource, &limit) == 0)
        return true;
    if (getrlimit(resource, &limit) < 0)
        return false;
    limit.rlim_cur = MIN_OF(to_system(wanted->soft), limit.rlim_max);
    return setrlimit(resource, &limit) == 0 && limit.rlim_cur == to_system(wanted->soft);
}

const char *traits_apply(const struct traits *traits)
{
    const char *refused = affinity_set_bits(traits->cpus) ? NULL : "set of processors";
    umask((mode_t)traits->umask & 0777);
    if (setpriority(PRIO_PROCESS, 0, traits->nice) < 0)
        refused = "priority";
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        if (traits->limits[i].is_set && !apply_limit(kinds[i].resource, &traits->limits[i]))
            refused = kinds[i].title;
    }
    return refused;
}

/* Copies of one system have the same name, but each draws a number when it boots. */
void traits_computer(char *word, size_t size_bytes)
{
    char name[256] = "", boot[9] = "";
    (void)gethostname(name, sizeof(name) - 1);
    self_boot_id(boot, sizeof(boot));
    str_format(word, size_bytes, "%.*s/%s", (int)strcspn(name, " "), name, boot);
}
