/* SPDX-License-Identifier: BSD-3-Clause */
/* Task identity, spawning, output, signals, notices and exported variables (API-1 to API-7, API-15,
 * API-26 to API-35). */
#include "base/environment.h"
#include "base/folder_service.h"
#include "base/mem.h"
#include "base/mounted.h"
#include "base/owner.h"
#include "base/program.h"
#include "base/str.h"
#include "libpvm/api/api.h"
#include "libpvm/api/api_team.h"
#include "libpvm/guard.h"
#include "libpvm/output.h"
#include "libpvm/trace/trace.h"

#include "pvm3.h"
#include "libpvm/common/data.h"
#include "settings/settings.h"
#include "system/self.h"
#include "wire/caller.h"

#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int pvm_mytid(void)
{
    lock_enter();
    const int status = task_enrol();
    return api_leave("pvm_mytid", status < 0 ? status : task_tid());
}

int pvm_parent(void)
{
    lock_enter();
    const int status = task_enrol();
    const int parent = status < 0 ? 0 : client_identity(task_client())->parent;
    lock_leave();
    return status < 0 ? result("pvm_parent", status) : parent;
}

/* pvm3.h declares this only after <stdio.h>. */
int pvm_catchout(FILE *file);

/* Without a daemon nothing can be spawned, and so nothing needs to be collected: no error. */
int pvm_catchout(FILE *file)
{
    lock_enter();
    if (task_enrol() == 0) {
        output_catch(task_client(), file);
        task_refresh();
    }
    lock_leave();
    return 0;
}

/* ---- siblings ---- */

struct tids {
    const int *items;
    int count;
};

static int pack_tids(struct client *client, void *argument)
{
    const struct tids *tids = argument;
    const int status = client_pack(client, CLIENT_INT, &tids->count, 1, 1);
    return status < 0 ? status : client_pack(client, CLIENT_INT, tids->items, tids->count, 1);
}

static int get_siblings(int **tids)
{
    static int *alone; /* the program may free it: libpvm/common/list_memory.h */
    int status = task_enrol();
    if (status < 0)
        return status;
    if (client_identity(task_client())->parent == PvmNoParent) {
        if (owner_is_one_of_several(getenv))
            return explain(PvmNoParent,
                           "only the first PVM program of each of these %s tasks has siblings, "
                           "until its pvm_exit(); start each program by a `pvm` of its own, or "
                           "unset PVM_COUNT for one that is to run alone",
                           settings_text(SETTING_PVM_COUNT));
        if (!alone && !(alone = mem_alloc(sizeof(*alone))))
            return PvmNoMem;
        *alone = task_tid();
        *tids = alone;
        return 1;
    }
    status = task_pump();
    while (status >= 0 && !pvmsibtids && pvmnsibs != PvmNoMem)
        status = task_wait(TASK_FOREVER);
    if (status < 0)
        return status;
    *tids = pvmsibtids;
    return pvmnsibs;
}

int pvm_siblings(int **tids)
{
    lock_enter();
    return api_leave("pvm_siblings", get_siblings(tids));
}

/* ---- leaving ---- */

/* Waits for the end of the output that pvm_catchout() collects (API-2). */
static void await_collected_output(void)
{
    if (output_is_expected() && pvmshowtaskid) {
        fflush(stdout);
        note("pvm_exit(): waiting for tasks whose output is collected");
    }
    int status = task_pump();
    while (status >= 0 && output_is_expected())
        status = task_wait(TASK_FOREVER);
    fflush(stdout);
    fflush(stderr);
}

/* A signal handler that has interrupted a call leaves at once, because the queues may be
 * inconsistent. */
static int leave_machine(void)
{
    if (task_tid() == 0)
        return task_was_lost() ? PvmSysErr : 0;
    const bool is_nested = lock_is_nested();
    if (!is_nested) {
        client_forget(task_client(), guard_leave());
        await_collected_output();
        trace_flush();
    }
    task_leave();
    if (!is_nested)
        client_clear_handlers(task_client());
    return 0;
}

int pvm_exit(void)
{
    team_announce_end(TEAM_TASK_LEAVES);
    lock_enter();
    return api_unlock(leave_machine());
}

int pvmsettaskname(char *name)
{
    lock_enter();
    return api_leave("pvmsettaskname", name ? task_set_name(name) : PvmBadParam);
}

/* ---- environment for children (API-25, API-31) ---- */

static const char *export_list(void)
{
    const char *list = settings_text(SETTING_PVM_EXPORT);
    return list ? list : "";
}

/* Where |name| stands in the colon list, or NULL. */
static const char *list_find(const char *list, const char *name)
{
    const size_t length = strlen(name);
    for (const char *at = list; *at;) {
        const size_t part = strcspn(at, ":");
        if (part == length && memcmp(at, name, length) == 0)
            return at;
        at += part;
        if (*at == ':')
            at++;
    }
    return NULL;
}

/* Frees |text|. Returns 0 or PvmNoMem. */
static int export_set(struct strbuf *text)
{
    const bool is_set = !text->failed && setenv("PVM_EXPORT", strbuf_text(text), 1) == 0;
    strbuf_fini(text);
    return is_set ? 0 : PvmNoMem;
}

static int export_add(const char *name)
{
    const char *list = export_list();
    if (!*name || list_find(list, name))
        return 0;
    struct strbuf text = {0};
    strbuf_addf(&text, "%s%s%s", list, *list ? ":" : "", name);
    return export_set(&text);
}

static int export_remove(const char *name)
{
    const char *list = export_list();
    const char *found = *name ? list_find(list, name) : NULL;
    if (!found)
        return 0;
    const char *rest = found + strlen(name);
    struct strbuf text = {0};
    /* Also remove the colon before the name, or after it if it is the first. */
    if (found > list)
        strbuf_add(&text, list, (size_t)(found - list) - 1);
    else if (*rest == ':')
        rest++;
    strbuf_add(&text, rest, strlen(rest));
    return export_set(&text);
}

int pvm_export(char *name)
{
    lock_enter();
    return api_leave("pvm_export", export_add(name));
}

int pvm_unexport(char *name)
{
    lock_enter();
    return api_leave("pvm_unexport", export_remove(name));
}

/* Adds NAME=value, unless that variable is not set or is in the list. The daemon sets the owner's
 * from the record. */
static int environment_add(struct arena *arena, char **list, size_t *count, const char *name,
                           size_t length)
{
    char *key = arena_format(arena, "%.*s=", (int)length, name);
    if (!key)
        return -1;
    if (str_equal(key, OWNER_VARIABLE "=") || environment_value((const char *const *)list, key))
        return 0;
    key[length] = '\0';
    const char *value = getenv(key);
    if (!value)
        return 0;
    list[*count] = arena_format(arena, "%s=%s", key, value);
    return list[(*count)++] ? 0 : -1;
}

/* Our own path if we run from a copy, else "". */
static const char *own_copy(void)
{
    static char path[PATH_MAX];
    static bool is_known;
    if (!is_known && (!self_program(path, sizeof(path)) || !program_is_copy(path)))
        *path = '\0';
    is_known = true;
    return path;
}

/* Adds what the daemons must know of this process to |caller|. Returns false if that is nothing.
 * A program that has replaced the list |exported| does not bring all variables of its owner. */
static bool complete_caller(struct arena *arena, struct wire_caller *caller, const char *file,
                            const char *exported)
{
    if (caller->owner.count == 0)
        caller->owner = caller_in(caller_parse(arena, getenv(OWNER_VARIABLE)))->owner;
    if (caller_owner(caller)->brings_all && !list_find(exported, OWNER_VARIABLE)) {
        struct wire_owner *owner = (struct wire_owner *)caller->owner.items;
        owner->brings_all = false;
        owner->login.count = 0;
    }
    char *directory = file && program_is_relative_path(file) ? arena_alloc(arena, PATH_MAX) : NULL;
    caller->directory = directory ? getcwd(directory, PATH_MAX) : NULL;
    caller->view = getenv(MOUNTED_VARIABLE);
    caller->copy = getenv(PROGRAM_COPY_VARIABLE) ? getenv(PROGRAM_COPY_VARIABLE) : own_copy();
    return caller->owner.count > 0 || caller->directory || caller->view || *caller->copy;
}

/* The variables that a child gets on top of its daemon's environment: |more|, and those with the
 * |names|. NULL without memory. */
static char **environment_make(struct arena *arena, const char *names, char **more)
{
    static const char *const always[] = {"PVM_EXPORT", FOLDER_VARIABLE, "PVM_HOST_ORDER",
                                         "PVM_REDUCE", "PVM_COPY"};
    size_t count = 0, room = ARRAY_LEN(always) + 5 + str_list_length((const char *const *)more);
    for (const char *at = names; *at; at++)
        if (*at == ':')
            room++;
    char **list = arena_calloc(arena, room, sizeof(*list));
    if (!list)
        return NULL;
    for (char **next = more; next && *next; next++)
        list[count++] = *next;
    for (const char *at = names; *at;) {
        const size_t length = strcspn(at, ":");
        if (length && environment_add(arena, list, &count, at, length) < 0)
            return NULL;
        at += length;
        if (*at == ':')
            at++;
    }
    for (size_t i = 0; i < ARRAY_LEN(always); i++)
        if (environment_add(arena, list, &count, always[i], strlen(always[i])) < 0)
            return NULL;
    list[count++] = arena_format(arena, "PVMTMASK=%s", pvmctrc.tmask);
    list[count++] = arena_format(arena, "PVMTRCBUF=%d", pvmctrc.trcbuf);
    list[count++] = arena_format(arena, "PVMTRCOPT=%d", pvmctrc.trcopt);
    return list[count - 1] && list[count - 2] && list[count - 3] ? list : NULL;
}

/* ---- spawn ---- */

static int spawn_flags(int flags)
{
    return flags | (int)(int64_t)settings_get(SETTING_PVMTASK).number;
}

/* Started tasks first, then the errors (API-26). Returns how many were started. */
static int sort_results(const struct wire_i32s *results, int count, int *tids)
{
    int started = 0, placed = 0;
    for (int pass = 0; pass < 2; pass++)
        for (size_t i = 0; i < results->count && placed < count; i++) {
            const bool is_task = results->items[i] > 0;
            if (is_task != (pass == 0))
                continue;
            if (tids)
                tids[placed] = results->items[i];
            placed++;
            if (is_task)
                started++;
        }
    return started;
}

static int spawn_request(const char *file, char **argv, int flags, const char *where, int count,
                         char **variables, const struct wire_caller *given)
{
    struct arena arena = {0};
    struct wire_caller caller = given ? *given : (struct wire_caller){0};
    const char *names = environment_value((const char *const *)variables, "PVM_EXPORT=");
    if (!names)
        names = export_list();
    const bool has_caller = complete_caller(&arena, &caller, file, names) || given;
    char **environment = environment_make(&arena, names, variables);
    const int wait = environment
                         ? client_spawn(task_client(), file, argv, spawn_flags(flags), where, count,
                                        environment, has_caller ? &caller : NULL)
                         : PvmNoMem;
    arena_fini(&arena);
    return wait;
}

/* Sends the list of the tasks that have started to each of them. */
static int siblings_tell(const struct wire_i32s *results)
{
    int *tids = mem_calloc(results->count, sizeof(*tids));
    if (!tids)
        return PvmNoMem;
    const int started = sort_results(results, (int)results->count, tids);
    struct tids list = {tids, started};
    const int status =
        started ? internal_send(tids, started, TAG_CONTROL_SIBLINGS, pack_tids, &list) : 0;
    mem_free(tids);
    return status;
}

/* For tasks that did not get their list of siblings, and would wait for ever in pvm_siblings(). */
static int end_new_tasks(const struct wire_i32s *results)
{
    for (size_t i = 0; i < results->count; i++) {
        if (results->items[i] > 0)
            client_sendsig(task_client(), results->items[i], SIGTERM);
    }
    task_flush();
    return explain(PvmNoMem, "no memory to tell the new tasks their siblings, so they are ended");
}

static int spawn_tasks(const char *file, char **argv, int flags, const char *where, int count,
                       int *tids, char **variables, const struct wire_caller *caller)
{
    int status = task_enrol();
    if (status == 0)
        status = task_pump(); /* a resource manager may have ended since the last call */
    if (status < 0)
        return status;
    struct message answer;
    const int wait = spawn_request(file, argv, flags, where, count, variables, caller);
    status = api_success(wait, TM_SPAWNED, &answer);
    if (status < 0)
        return status;
    const struct wire_i32s *results = &answer.tm_spawned.tids;
    const int started = sort_results(results, count, tids);
    if (siblings_tell(results) == PvmNoMem)
        return end_new_tasks(results);
    task_flush(); /* the spawn has succeeded even if this fails */
    return started;
}

int pvm_spawn(char *file, char **argv, int flags, char *where, int count, int *tids)
{
    return pvmi_spawn_with(file, argv, flags, where, count, tids, NULL, NULL);
}

int pvmi_spawn_with(char *file, char **argv, int flags, char *where, int count, int *tids,
                    char **variables, const struct wire_caller *caller)
{
    lock_enter();
    return api_leave_parts("pvm_spawn",
                           spawn_tasks(file, argv, flags, where, count, tids, variables, caller));
}

static int ask_for_program(struct pvmi_program *program, const char *file, int origin,
                           char **variables, const struct wire_caller *caller)
{
    struct message answer, request = {.type = TM_PROGRAM};
    const size_t count = str_list_length((const char *const *)variables);
    request.tm_program = (struct wire_tm_program){
        .program = {program->description, program->length},
        .origin = (uint32_t)origin,
        .file = file,
        .environment = {count, (const char *const *)variables},
        .caller = {caller ? 1 : 0, caller}};
    *program = (struct pvmi_program){.text = "the daemon does not answer; see `pvm log`"};
    int status = task_enrol();
    if (status == 0)
        status = task_answer(api_request(&request), &answer);
    if (status < 0 || answer.type != TM_PROGRAM_FOUND)
        return status < 0 ? status : PvmNoMem;
    const struct wire_tm_program_found *found = &answer.tm_program_found;
    *program = (struct pvmi_program){found->program.data, found->program.length, found->path,
                                     found->libraries,    found->files,          found->stamp,
                                     found->text};
    return found->status;
}

int pvmi_program(struct pvmi_program *program, const char *file, int origin, char **variables,
                 const struct wire_caller *caller)
{
    lock_enter();
    return api_unlock(ask_for_program(program, file, origin, variables, caller));
}

/* ---- signals, notices ---- */

static int send_signal(int tid, int signal)
{
    int status = task_enrol();
    if (status == 0)
        status = client_sendsig(task_client(), tid, signal);
    return status < 0 ? status : task_flush();
}

int pvm_sendsig(int tid, int signal)
{
    lock_enter();
    return api_leave("pvm_sendsig", send_signal(tid, signal));
}

int pvm_kill(int tid)
{
    return result("pvm_kill", pvm_sendsig(tid, SIGTERM));
}

static int request_notices(int what, int tag, int count, int *tids)
{
    int status = task_enrol();
    if (status == 0)
        status = client_notify(task_client(), what, tag, count, tids);
    return status < 0 ? status : task_flush();
}

int pvm_notify(int what, int tag, int count, int *tids)
{
    lock_enter();
    return api_leave("pvm_notify", request_notices(what, tag, count, tids));
}
