/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes and reads PVMMANNER, and chooses the variables that it asks for. */
#include "os/process_attributes.h"

#include "base/environment.h"
#include "base/mem.h"
#include "base/owner.h"
#include "os/spawn.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MANNER "PVMMANNER="

extern char **environ;

void attributes_format(struct strbuf *variable, const struct process_attributes *attributes)
{
    strbuf_addf(variable, MANNER "%u,", attributes->flags);
    traits_format(variable, &attributes->traits);
}

const char *attributes_find(const char *const *given)
{
    while (given && *given && !str_has_prefix(*given, MANNER))
        given++;
    return given ? *given : NULL;
}

void attributes_parse(struct process_attributes *attributes, const char *variable)
{
    attributes->flags = (unsigned)strtoul(variable + strlen(MANNER), NULL, 10);
    traits_parse(&attributes->traits, variable);
}

void attributes_tell_once(struct process_attributes *attributes, const char *const *given,
                          const char *directory, struct strbuf *told)
{
    struct strbuf key = {0};
    if (!directory || !*directory || access(directory, X_OK) == 0)
        return;
    while (*given && !str_has_prefix(*given, OWNER_VARIABLE "="))
        given++;
    strbuf_addf(&key, "%s %s", *given ? *given : "", directory);
    if (!key.failed && str_equal(strbuf_text(&key), strbuf_text(told)))
        attributes->flags &= ~(unsigned)ATTRIBUTES_TELLS_DIRECTORY;
    strbuf_fini(told);
    *told = key;
}

static bool is_kept(const struct process_attributes *attributes, const char *variable)
{
    return !(attributes->flags & ATTRIBUTES_ONLY_GIVEN) || environment_is_of_task(variable) ||
           (attributes->flags & ATTRIBUTES_ON_NODE && environment_is_of_node(variable));
}

char **attributes_environment(const struct process_attributes *attributes, const char *const *given)
{
    size_t count = 0;
    while (environ[count])
        count++;
    char **own = mem_calloc(count + 1, sizeof(*own));
    if (!own)
        return NULL;
    count = 0;
    for (char **next = environ; *next; next++) {
        if (is_kept(attributes, *next))
            own[count++] = *next;
    }
    char **all = spawn_environment(own, &given, 1, NULL);
    mem_free(own);
    for (char **from = all, **to = all; all && (*to = *from); from++)
        to += !str_has_prefix(*from, MANNER);
    return all;
}
