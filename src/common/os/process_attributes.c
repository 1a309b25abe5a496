/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes and reads the variable with the attributes, and chooses the variables of a task. */
#include "os/process_attributes.h"

#include "base/environment.h"
#include "base/hash.h"
#include "base/mem.h"
#include "base/owner.h"
#include "os/spawn.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ATTRIBUTES_VARIABLE "PVMMANNER="
#define DIGESTS_VARIABLE "PVMDIGESTS="

enum { DIGEST_BYTES = sizeof(" 0123456789abcdef") };

extern char **environ;

static char *daemons_digests; /* in a node agent */

void attributes_format(struct strbuf *variable, const struct process_attributes *attributes)
{
    strbuf_addf(variable, ATTRIBUTES_VARIABLE "%u,", attributes->flags);
    traits_format(variable, &attributes->traits);
}

const char *attributes_find(const char *const *given)
{
    while (given && *given && !str_has_prefix(*given, ATTRIBUTES_VARIABLE))
        given++;
    return given ? *given : NULL;
}

void attributes_parse(struct process_attributes *attributes, const char *variable)
{
    attributes->flags = (unsigned)strtoul(variable + strlen(ATTRIBUTES_VARIABLE), NULL, 10);
    traits_parse(&attributes->traits, variable);
}

void attributes_tell_once(struct process_attributes *attributes, const char *const *given,
                          const char *directory)
{
    static atomic_uint told;
    while (*given && !str_has_prefix(*given, OWNER_VARIABLE "="))
        given++;
    const uint64_t owner = hash_bytes(HASH_BEGIN, *given, *given ? strlen(*given) : 0);
    const unsigned key = (unsigned)hash_text(owner, directory);
    if (atomic_exchange(&told, key) == key)
        attributes->flags &= ~(unsigned)ATTRIBUTES_TELLS_DIRECTORY;
}

static const char *digest_of(const char *variable, char digest[DIGEST_BYTES])
{
    const unsigned long long hash = hash_text(HASH_BEGIN, variable);
    str_format(digest, DIGEST_BYTES, " %016llx", hash);
    return digest;
}

void attributes_format_digests(struct strbuf *variable)
{
    char digest[DIGEST_BYTES];
    strbuf_addf(variable, DIGESTS_VARIABLE);
    for (char **next = environ; *next; next++)
        strbuf_addf(variable, "%s", digest_of(*next, digest));
}

bool attributes_take_digests(const char *variable)
{
    if (!str_has_prefix(variable, DIGESTS_VARIABLE))
        return false;
    mem_free(daemons_digests);
    daemons_digests = mem_strdup(variable);
    return true;
}

/* A variable whose digest the daemon did not send was set or changed on the way to this node. */
static bool is_of_node(const char *variable)
{
    char digest[DIGEST_BYTES];
    return environment_is_of_node(variable) ||
           (daemons_digests && !strstr(daemons_digests, digest_of(variable, digest)));
}

static bool is_kept(const struct process_attributes *attributes, const char *variable)
{
    return !(attributes->flags & ATTRIBUTES_ONLY_GIVEN) || environment_is_of_task(variable) ||
           (attributes->flags & ATTRIBUTES_ON_NODE && is_of_node(variable));
}

char **attributes_environment(const struct process_attributes *attributes, const char *const *given)
{
    char **own = mem_calloc(str_list_length((const char *const *)environ) + 1, sizeof(*own));
    if (!own)
        return NULL;
    size_t count = 0;
    for (char **next = environ; *next; next++) {
        if (is_kept(attributes, *next))
            own[count++] = *next;
    }
    char **all = spawn_environment(own, &given, 1, NULL);
    mem_free(own);
    if (all)
        spawn_environment_drop(all, ATTRIBUTES_VARIABLE);
    return all;
}
