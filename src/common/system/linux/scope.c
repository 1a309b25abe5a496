/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks for a scope by busctl(1). systemd-run(1) sends the same request, but would have to execute
 * this program anew, and exits if it is refused. */
#include "system/linux/scope.h"

#include "base/program.h"
#include "base/word_list.h"
#include "system/capture.h"
#include "system/linux/text_file.h"

#include <errno.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define MANAGER "/user.slice/user-*.slice/user@*.service/"

enum { FILE_BYTES = 16384, WORD_BYTES = 256, MOVE_PAUSE_MS = 5, MOVE_PAUSES = 2000 };

/* ---- where this process is ---- */

/* KDE starts its terminals as services. */
static enum scope_kind kind_of(const char *group)
{
    const char *unit = program_last_name(group);
    if (fnmatch("/user.slice/user-*.slice/session-*.scope", group, FNM_PATHNAME) == 0)
        return SCOPE_LOGIN;
    if (fnmatch(MANAGER "*", group, 0) != 0)
        return SCOPE_ELSEWHERE;
    const bool is_nested = strstr(group, ".scope/") ||
                           fnmatch(MANAGER "*.service/*", group, 0) == 0;
    const bool is_application = fnmatch("*.scope", unit, 0) == 0 ||
                                fnmatch("app-*.service", unit, 0) == 0;
    return is_application && !is_nested && !str_has_prefix(unit, "pvm-") ? SCOPE_APPLICATION
                                                                         : SCOPE_KEPT;
}

void scope_read(const char *root, struct scope *scope)
{
    char text[FILE_BYTES];
    char *rest = NULL;
    *scope = (struct scope){0};
    text_file_readf(text, sizeof(text), "%s/proc/self/cgroup", root);
    for (char *line = strtok_r(text, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest)) {
        const char *names = strchr(line, ':'); /* number:controllers:group */
        const char *colon = names ? strchr(names + 1, ':') : NULL;
        if (!colon || str_equal(colon, ":/"))
            continue;
        if (colon == names + 1 || str_has_prefix(names, ":name=systemd:"))
            str_copy(scope->group, sizeof(scope->group), colon + 1);
        else
            scope->is_shared |= !str_has_prefix(colon, ":/user.slice");
    }
    scope->kind = kind_of(scope->group);
}

/* ---- the request ---- */

/* Only the innermost group is left, so only its limits are copied. */
static bool read_limit(const char *root, const struct scope *scope, const char *file,
                       char text[WORD_BYTES])
{
    text_file_readf(text, WORD_BYTES, "%s/sys/fs/cgroup%s/%s", root, scope->group, file);
    return *text && *text != '\n';
}

struct request {
    struct word_list words;
    unsigned count; /* of the properties */
    bool has_failed;
};

static void add_words(struct request *request, const char *const *words)
{
    for (; *words; words++)
        request->has_failed |= word_list_add(&request->words, *words) < 0;
}

static void add_property(struct request *request, const char *name, const char *type,
                         const char *value)
{
    add_words(request, (const char *const[]){name, type, value, NULL});
    request->count++;
}

static void add_number(struct request *request, const char *name, uint64_t number)
{
    char value[WORD_BYTES];
    str_format(value, sizeof(value), "%" PRIu64, number);
    add_property(request, name, "t", value);
}

/* "max" is passed on too, because the manager has a default for TasksMax. */
static void add_limits(struct request *request, const char *root, const struct scope *from)
{
    static const char *const limits[][2] = {{"memory.max", "MemoryMax"},
                                            {"memory.high", "MemoryHigh"},
                                            {"memory.swap.max", "MemorySwapMax"},
                                            {"pids.max", "TasksMax"}};
    char text[WORD_BYTES];
    char *end;
    for (size_t i = 0; i < ARRAY_LEN(limits); i++) {
        if (!read_limit(root, from, limits[i][0], text))
            continue;
        const uint64_t number = strtoull(text, &end, 10);
        add_number(request, limits[i][1], end == text ? UINT64_MAX : number);
    }
    if (!read_limit(root, from, "cpu.max", text))
        return;
    const uint64_t quota_us = strtoull(text, &end, 10);
    const uint64_t period_us = strtoull(end, NULL, 10);
    if (quota_us && period_us)
        add_number(request, "CPUQuotaPerSecUSec", quota_us * 1000000 / period_us);
}

static void add_slice(struct request *request, const struct scope *from)
{
    char parent[SCOPE_PATH_BYTES];
    str_format(parent, sizeof(parent), "%.*s",
               (int)(program_last_name(from->group) - from->group) - 1, from->group);
    if (from->kind == SCOPE_APPLICATION && fnmatch("*.slice", parent, 0) == 0)
        add_property(request, "Slice", "s", program_last_name(parent));
}

static void write_request(struct request *call, const char *root, const struct scope *from,
                          const char *unit, bool has_policy)
{
    char pid[WORD_BYTES];
    char count[WORD_BYTES];
    struct request properties = {0};
    add_property(&properties, "Description", "s", "Parallel virtual machine");
    add_property(&properties, "CollectMode", "s", "inactive-or-failed");
    if (has_policy)
        add_property(&properties, "OOMPolicy", "s", "continue");
    add_slice(&properties, from);
    add_limits(&properties, root, from);
    str_format(pid, sizeof(pid), "%ld", (long)getpid());
    str_format(count, sizeof(count), "%u", properties.count + 1);
    add_words(call, (const char *const[]){"busctl", "--user", "--timeout=8", "call",
                                          "org.freedesktop.systemd1", "/org/freedesktop/systemd1",
                                          "org.freedesktop.systemd1.Manager", "StartTransientUnit",
                                          "ssa(sv)a(sa(sv))", unit, "fail", count, "PIDs", "au",
                                          "1", pid, NULL});
    call->has_failed |= properties.has_failed ||
                        word_list_add_all(&call->words, properties.words.words,
                                          properties.words.count) < 0;
    add_words(call, (const char *const[]){"0", NULL});
    word_list_fini(&properties.words);
}

/* Returns false, and writes the |refusal|, if the manager has not taken the request. */
static bool request_scope(const char *root, const struct scope *from, const char *unit,
                          bool has_policy, char refusal[WORD_BYTES])
{
    struct request call = {0};
    struct strbuf said = {0};
    write_request(&call, root, from, unit, has_policy);
    struct capture capture = {
        .argv = call.words.words, .is_detached = true, .output = &said, .errors = &said};
    const int failure = call.has_failed ? ENOMEM : capture_run(&capture);
    const char *text = failure ? strerror(failure) : strbuf_text(&said);
    str_format(refusal, WORD_BYTES, "busctl: %.*s", (int)strcspn(text, "\n"), text);
    word_list_fini(&call.words);
    strbuf_fini(&said);
    return !failure && capture.wait_status <= 0; /* unknown if SIGCHLD is ignored */
}

/* The answer only says that the manager has queued the move. */
static bool await_move(const char *root, const char *unit)
{
    struct scope now;
    for (int pauses = 0; pauses < MOVE_PAUSES; pauses++) {
        scope_read(root, &now);
        if (str_equal(program_last_name(now.group), unit))
            return true;
        poll(NULL, 0, MOVE_PAUSE_MS);
    }
    return false;
}

/* Returns the file of a limit that a move would lose, or NULL. A user's manager does not get the
 * controllers cpuset and io. */
static const char *limit_of_system(const char *root, const struct scope *from)
{
    static const char *const files[] = {"cpuset.cpus", "cpuset.mems", "io.max"};
    char text[WORD_BYTES];
    for (size_t i = 0; i < ARRAY_LEN(files); i++)
        if (read_limit(root, from, files[i], text))
            return files[i];
    return NULL;
}

bool scope_leave(const char *root, const struct scope *from, struct strbuf *obstacle)
{
    char unit[WORD_BYTES];
    char refusal[WORD_BYTES];
    const char *limit = limit_of_system(root, from);
    str_format(unit, sizeof(unit), "pvm-%ld-%llx.scope", (long)getpid(), (long long)time(NULL));
    if (from->is_shared)
        strbuf_addf(obstacle, "it would also leave the cgroup of a job");
    else if (limit)
        strbuf_addf(obstacle, "it would lose the limit %s", limit);
    /* Before systemd 252 scopes have no OOMPolicy, and need none. */
    else if (!request_scope(root, from, unit, true, refusal) &&
             !(strstr(refusal, "OOMPolicy") && request_scope(root, from, unit, false, refusal)))
        strbuf_addf(obstacle, "%s", refusal);
    else if (!await_move(root, unit))
        strbuf_addf(obstacle, "systemd has not moved it to %s", unit);
    else
        return true;
    return false;
}
