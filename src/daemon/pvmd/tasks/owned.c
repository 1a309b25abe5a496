/* SPDX-License-Identifier: BSD-3-Clause */
/* Chooses the paths, the variables and the process attributes of a child that has an owner. */
#include "pvmd/tasks/owned.h"

#include "base/each.h"
#include "base/environment.h"
#include "base/owner.h"
#include "os/process_attributes.h"
#include "pvmd/nodes/pool.h"
#include "pvmd/tasks/folder_entry.h"
#include "system/folder_mark.h"
#include "wire/tid.h"

#include <string.h>
#include <unistd.h>

extern char **environ;

/* A list of variables is built in a strbuf, each string followed by its NUL. */
static void add_variable(struct strbuf *variables, const char *variable)
{
    strbuf_add(variables, variable, strlen(variable) + 1);
}

static void add_variables_of_kind(struct strbuf *variables, const char *const *list,
                                  bool is_of_host)
{
    for (; *list; list++) {
        if (environment_is_of_host(*list) == is_of_host)
            add_variable(variables, *list);
    }
}

/* Frees |variables|. Returns them as a list, or NULL. */
static const char **to_list(struct arena *arena, struct strbuf *variables)
{
    size_t count = 0;
    for (size_t i = 0; i < variables->length; i++) {
        if (variables->text[i] == '\0')
            count++;
    }
    const char **list = variables->failed ? NULL : arena_calloc(arena, count + 1, sizeof(*list));
    const char *next = variables->text;
    for (size_t i = 0; list && i < count; i++, next += strlen(next) + 1) {
        list[i] = arena_strdup(arena, next);
        if (!list[i])
            list = NULL;
    }
    strbuf_fini(variables);
    return list;
}

/* ---- variables: of two with the same name, the later wins ---- */

/* srun gives the agents the values of their own step for these variables, so tasks in the
 * owner's job get the owner's. */
static bool describes_job(const char *variable)
{
    static const char *const names[] = {
        "SLURM_JOB_NAME=", "SLURM_JOB_NODELIST=",   "SLURM_NODELIST=",
        "SLURM_NNODES=",   "SLURM_TASKS_PER_NODE=", NULL};
    return str_has_any_prefix(variable, names);
}

/* Scripts that were written for srun read these. */
static void add_slurm_numbers(struct strbuf *variables, const struct child_start *child)
{
    const char *count = environment_value(child->environment, "PVM_COUNT=");
    strbuf_addf(variables, "SLURM_PROCID=%u%cSLURM_LOCALID=%u%c", child->owned.index, 0,
                child->place.place, 0);
    strbuf_addf(variables, "SLURM_NTASKS=%s%cSLURM_NPROCS=%s%c", count, 0, count, 0);
}

static bool runs_under_slurm(const struct daemon *daemon, bool is_far)
{
    return daemon->config->pool.is_only_node ||
           (is_far && str_equal(daemon->config->pool.provider, "slurm"));
}

static void add_for_same_computer(struct strbuf *variables, const char *const *given,
                                  struct wire_texts login, bool is_far, bool is_own_job)
{
    ARRAY_EACH(each, login.items, login.count) {
        if (!is_far || !environment_is_of_node(*each) || (is_own_job && describes_job(*each)))
            add_variable(variables, *each);
    }
    for (; *given; given++)
        add_variable(variables, *given);
}

/* Variables of a host among |given| are the daemon's additions, or were exported by name. */
static void add_for_other_computer(struct arena *arena, struct strbuf *variables,
                                   const char *const *given, struct wire_texts login)
{
    static const char *const profile[] = {ENVIRONMENT_PROFILE_NAMES "=",
                                          ENVIRONMENT_PROFILE_PATH "=",
                                          ENVIRONMENT_PROFILE_JOINED "="};
    struct strbuf text = {0};
    ARRAY_EACH(each, login.items, login.count) {
        if (environment_is_withheld(*each))
            add_variable(variables, *each);
    }
    add_variables_of_kind(&text, (const char *const *)environ, false);
    for (size_t i = 0; i < ARRAY_LEN(profile); i++) {
        const char *value = environment_value((const char *const *)environ, profile[i]);
        if (value)
            strbuf_addf(&text, "%s%s%c", profile[i], value, 0);
    }
    const char **own = to_list(arena, &text);
    if (own)
        environment_merge(variables, given, own, ENVIRONMENT_PARTIAL);
    variables->failed |= !own;
    add_variables_of_kind(variables, given, true);
}

/* setup= holds on the owner's computer too. */
static void add_of_profile(struct arena *arena, struct strbuf *variables)
{
    const char **given = to_list(arena, variables);
    variables->failed |= !given;
    if (given)
        environment_merge(variables, given, (const char *const *)environ,
                          ENVIRONMENT_SAME_COMPUTER | ENVIRONMENT_ONLY_PROFILE);
}

/* ---- paths ---- */

/* Returns |path| below |directory| if it is relative, else |path|. */
static const char *from_directory(struct arena *arena, const char *directory, const char *path)
{
    if (*path == '/')
        return path;
    const char *rest = path + (str_has_prefix(path, "./") ? 2 : 0);
    return arena_format(arena, "%s%s%s", directory, *rest ? "/" : "", rest);
}

bool owned_has_copies(const struct wire_owner *owner)
{
    return *owner->directory == *FOLDER_SEPARATOR;
}

/* The folder of a host that has no copy. No task can enter it. */
#define NO_COPY "/dev/null/no-copy"

/* A row of the table of an owner. */
struct host_folder {
    char host[PATH_MAX], folder[PATH_MAX];
};

static bool take_field(const char **at, char field[PATH_MAX])
{
    if (**at != *FOLDER_SEPARATOR)
        return false;
    const size_t length = strcspn(*at + 1, FOLDER_SEPARATOR);
    str_format(field, PATH_MAX, "%.*s", (int)length, *at + 1);
    *at += 1 + length;
    return true;
}

static bool take_row(const char **at, struct host_folder *row)
{
    return take_field(at, row->host) && take_field(at, row->folder);
}

const char *owned_directory(const struct daemon *daemon, const struct wire_owner *owner,
                            char copy[PATH_MAX])
{
    if (!owned_has_copies(owner))
        return daemon->tasks.has_directory || *owner->directory != '/' ? NULL : owner->directory;
    struct host_folder row;
    for (const char *at = owner->directory; take_row(&at, &row);) {
        if (str_equal(row.host, daemon->name)) {
            str_copy(copy, PATH_MAX, row.folder);
            return copy;
        }
    }
    return NO_COPY;
}

/* True if |directory| is that of the tasks on some host. A spawner may pass on its own. */
static bool is_in_table(const struct wire_owner *owner, const char *directory)
{
    struct host_folder row;
    for (const char *at = owner->directory; take_row(&at, &row);)
        if (str_equal(row.folder, directory))
            return true;
    return false;
}

static int choose_paths(struct daemon *daemon, struct child_start *child,
                        const struct wire_owner *owner)
{
    struct arena *arena = &daemon->effects.arena;
    char copy[PATH_MAX];
    const char *directory = owned_directory(daemon, owner, copy);
    if (!directory)
        return 0;
    if (is_in_table(owner, child->directory))
        child->directory = "";
    if (strchr(child->file, '/'))
        child->file = from_directory(arena, directory, child->file);
    child->directory = from_directory(arena, directory, child->directory);
    return child->file && child->directory ? 0 : -1;
}

/* ---- process attributes ---- */

static bool is_own_computer(const struct wire_owner *owner)
{
    static char own[OWNER_WORD_BYTES];
    if (!*own)
        traits_computer(own, sizeof(own));
    return str_equal(own, owner->computer);
}

static void choose_traits(const struct daemon *daemon, const struct child_start *child,
                          const struct wire_owner *owner, struct traits *traits)
{
    const bool is_far = child->compute_node && pool_is_far(daemon);
    traits_parse(traits, owner->traits);
    if (is_far || !is_own_computer(owner))
        traits_make_portable(traits);
    if (is_far)
        traits_drop_own(traits);
    if (daemon->config->pool.is_only_node) /* pvmd/common/bound_child.h chooses */
        memset(traits->cpus, 0, sizeof(traits->cpus));
}

/* The owner itself asks each other host for its folder, and names them all in one line. */
static unsigned choose_flags(const struct daemon *daemon, const struct child_start *child,
                             const struct wire_owner *owner, bool is_far)
{
    const bool is_here = is_own_computer(owner);
    const bool is_whole = is_here && owner->brings_all;
    const bool is_away = tid_host_number(node_daemon_tid(daemon->node)) !=
                         tid_host_number(owner->tid);
    const bool is_asked = is_away && !is_far && str_equal(child->directory, owner->directory);
    const bool has_entry = folder_entry_address(child) != NULL; /* which finds the directory */
    const bool speaks_for_all = child->owned.is_first && child->owned.index == 0;
    return (child->owned.has_input ? ATTRIBUTES_INPUT : 0) |
           (child->is_heard && owner->parts_streams ? ATTRIBUTES_ERRORS : 0) |
           (is_whole ? ATTRIBUTES_ONLY_GIVEN : 0) | (is_far ? ATTRIBUTES_ON_NODE : 0) |
           (owned_has_copies(owner) && !has_entry ? ATTRIBUTES_NEEDS_DIRECTORY : 0) |
           (is_asked || has_entry ? 0 : ATTRIBUTES_TELLS_DIRECTORY) |
           (speaks_for_all && is_here && !is_far ? ATTRIBUTES_TELLS_TRAITS : 0);
}

int owned_prepare(struct daemon *daemon, struct child_start *child)
{
    const struct wire_owner *owner = caller_owner(child->caller);
    struct strbuf variables = {0};
    const char *const *given = child->environment;
    if (!child->owned.owner)
        return 0;
    if (choose_paths(daemon, child, owner) < 0)
        return -1;
    const bool is_far = child->compute_node && pool_is_far(daemon);
    struct process_attributes attributes = {.flags = choose_flags(daemon, child, owner, is_far)};
    choose_traits(daemon, child, owner, &attributes.traits);
    if (owner->brings_all && !is_own_computer(owner))
        add_for_other_computer(&daemon->effects.arena, &variables, given, owner->login);
    else
        add_for_same_computer(&variables, given, owner->login, is_far,
                              daemon->config->pool.is_given);
    if (owner->brings_all && is_own_computer(owner) && daemon->config->site.setup)
        add_of_profile(&daemon->effects.arena, &variables);
    if (child->owned.is_first && runs_under_slurm(daemon, is_far))
        add_slurm_numbers(&variables, child);
    if (*child->directory == '/') /* os/child.c drops it if there is no such directory */
        strbuf_addf(&variables, "PWD=%s%c", child->directory, 0);
    attributes_format(&variables, &attributes);
    strbuf_add(&variables, "", 1);
    child->environment = to_list(&daemon->effects.arena, &variables);
    return child->environment ? 0 : -1;
}
