/* SPDX-License-Identifier: BSD-3-Clause */
/* Copies and hashes the fields of a request. */
#include "os/child_request.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/mem.h"
#include "base/str.h"
#include "os/child_find.h"

#include <string.h>

char **child_request_argv(const struct child_request *request, const char *path)
{
    const size_t count = str_list_length(request->argv);
    const char **argv = mem_calloc(count + 3, sizeof(*argv));
    if (!argv)
        return NULL;
    size_t used = 0;
    if (request->debugger)
        argv[used++] = request->debugger;
    argv[used++] = path;
    for (size_t i = 0; i < count; i++)
        argv[used++] = request->argv[i];
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): only drops the const, as for execve() */
    return (char **)argv;
}

/* These two replace their argument by a copy in |arena|, and return false without memory. */
static bool keep_text(struct arena *arena, const char **text)
{
    return !*text || (*text = arena_strdup(arena, *text));
}

static bool keep_list(struct arena *arena, const char *const **list)
{
    const size_t count = str_list_length(*list);
    const char **copy = arena_calloc(arena, count + 1, sizeof(*copy));
    for (size_t i = 0; copy && i < count; i++) {
        copy[i] = (*list)[i];
        if (!keep_text(arena, &copy[i]))
            return false;
    }
    *list = copy;
    return copy != NULL;
}

bool child_request_copy(struct arena *arena, struct child_request *request)
{
    if (request->cpu_count > 0) {
        uint16_t *cpus = arena_calloc(arena, request->cpu_count, sizeof(*cpus));
        if (!cpus)
            return false;
        request->cpus = memcpy(cpus, request->cpus, request->cpu_count * sizeof(*cpus));
    }
    return keep_text(arena, &request->file) && keep_text(arena, &request->search) &&
           keep_text(arena, &request->directory) && keep_text(arena, &request->debugger) &&
           keep_text(arena, &request->found.files) && keep_list(arena, &request->argv) &&
           keep_text(arena, &request->host_name) && keep_list(arena, &request->environment);
}

uint64_t child_request_lane(const struct child_request *request)
{
    const char *const paths[] = {request->file, request->directory, child_script(request)};
    uint64_t lane = HASH_BEGIN;
    for (size_t i = 0; i < ARRAY_LEN(paths); i++)
        lane = hash_word(lane, paths[i] ? paths[i] : "");
    return lane;
}
