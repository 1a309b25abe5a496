/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes and reads PVMMANNER, and chooses the variables that it asks for. */
#include "os/manner.h"

#include "base/environment.h"
#include "base/mem.h"
#include "base/owner.h"
#include "os/spawn.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MANNER "PVMMANNER="

extern char **environ;

void manner_format(struct strbuf *variable, const struct manner *manner)
{
    strbuf_addf(variable, MANNER "%u,", manner->flags);
    traits_format(variable, &manner->traits);
}

const char *manner_find(const char *const *given)
{
    while (given && *given && !str_has_prefix(*given, MANNER))
        given++;
    return given ? *given : NULL;
}

void manner_parse(struct manner *manner, const char *variable)
{
    manner->flags = (unsigned)strtoul(variable + strlen(MANNER), NULL, 10);
    traits_parse(&manner->traits, variable);
}

void manner_tell_once(struct manner *manner, const char *const *given, const char *directory,
                      struct strbuf *told)
{
    struct strbuf key = {0};
    if (!directory || !*directory || access(directory, X_OK) == 0)
        return;
    while (*given && !str_has_prefix(*given, OWNER_VARIABLE "="))
        given++;
    strbuf_addf(&key, "%s %s", *given ? *given : "", directory);
    if (!key.failed && str_equal(strbuf_text(&key), strbuf_text(told)))
        manner->flags &= ~(unsigned)MANNER_TELLS_DIRECTORY;
    strbuf_fini(told);
    *told = key;
}

static bool is_kept(const struct manner *manner, const char *variable)
{
    return !(manner->flags & MANNER_ONLY_GIVEN) || environment_is_of_task(variable) ||
           (manner->flags & MANNER_ON_NODE && environment_is_of_node(variable));
}

char **manner_environment(const struct manner *manner, const char *const *given)
{
    size_t count = 0;
    while (environ[count])
        count++;
    char **own = mem_calloc(count + 1, sizeof(*own));
    if (!own)
        return NULL;
    count = 0;
    for (char **next = environ; *next; next++) {
        if (is_kept(manner, *next))
            own[count++] = *next;
    }
    char **all = spawn_environment(own, &given, 1, NULL);
    mem_free(own);
    for (char **from = all, **to = all; all && (*to = *from); from++)
        to += !str_has_prefix(*from, MANNER);
    return all;
}
