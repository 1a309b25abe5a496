/* SPDX-License-Identifier: BSD-3-Clause */
/* pvm-run takes the debugger's place, so the program is searched and checked as for any task. */
#include "pvmd/tasks/folder_entry.h"

#include "base/command_words.h"
#include "base/environment.h"
#include "base/folder_service.h"
#include "pvmd/hosts/bundle_cache.h"
#include "pvmd/nodes/pool.h"
#include "pvmd/tasks/users_software.h"

#include <stdlib.h>
#include <limits.h>
#include <string.h>

const char *folder_entry_address(const struct child_start *child)
{
    const char *value = environment_value(child->environment, FOLDER_VARIABLE "=");
    return value && *value && !child->is_proxy ? value : NULL;
}

/* pvm-run must not load the task's libraries, among which may be another release's libpvm3. */
static const char *hide_from_loader(struct arena *arena, const char *variable)
{
    struct strbuf extended = {0};
    if (!str_has_prefix(variable, LOADER_PATH) && !str_has_prefix(variable, LOADER_PRELOAD))
        return variable;
    const char *whole = bundle_cache_library_path((const char *const[]){variable, NULL}, &extended);
    const char *hidden = arena_format(arena, FOLDER_HIDDEN "%s", whole ? whole : variable);
    strbuf_fini(&extended);
    return hidden;
}

/* NULL without memory. */
static const char *const *make_environment(struct arena *arena, const struct child_request *request)
{
    const char *const *given = request->environment;
    const char *own_path = getenv("LD_LIBRARY_PATH");
    const char **list = arena_calloc(arena, str_list_length(given) + 3, sizeof(*list));
    size_t count = 0;
    if (!list)
        return NULL;
    list[count++] = arena_format(arena, FOLDER_ENTRY "=%s",
                                 request->debugger ? request->debugger : "");
    if (own_path && environment_value(given, LOADER_PATH))
        list[count++] = arena_format(arena, LOADER_PATH "%s", own_path);
    for (; *given; given++)
        list[count++] = hide_from_loader(arena, *given);
    return str_list_length(list) == count ? list : NULL;
}

/* A node may see a program of the folder, or one of --ship, only once it has its copy, so the entry
 * looks for it. */
static int pass_as_argument(struct arena *arena, struct child_request *request)
{
    const size_t count = str_list_length(request->argv);
    const char **argv = arena_calloc(arena, count + 2, sizeof(*argv));
    if (!argv)
        return -1;
    argv[0] = request->file;
    for (size_t i = 0; i < count; i++)
        argv[i + 1] = request->argv[i];
    request->argv = argv;
    request->file = request->debugger;
    request->debugger = NULL;
    request->found = (struct program_found){0};
    return 0;
}

static bool find_in_software(const struct child_request *request, char *path, size_t size_bytes)
{
    return users_software_find(environment_value(request->environment, FOLDER_VARIABLE "="),
                               request->file, false, path, size_bytes);
}

int folder_entry_prepare(struct daemon *daemon, struct child_start *child,
                         struct child_request *request)
{
    char path[PATH_MAX];
    struct arena *arena = &daemon->effects.arena;
    const char *address = folder_entry_address(child), *self = daemon->own_path;
    if (!address)
        return 0;
    request->environment = child->environment = make_environment(arena, request);
    request->debugger = arena_format(arena, "%.*spvm-run", (int)(program_last_name(self) - self),
                                     self);
    if (!request->environment || !request->debugger)
        return -1;
    const bool is_far = child->compute_node && pool_is_far(daemon);
    if (!child->compute_node)
        request->find_elsewhere = find_in_software;
    const bool is_shipped = child->compute_node &&
                            users_software_find(address, request->file, true, path, sizeof(path));
    if ((is_shipped || (is_far && folder_address_rest(address, request->file))) &&
        pass_as_argument(arena, request) < 0)
        return -1;
    child->argv = request->argv;
    return 0;
}
