/* SPDX-License-Identifier: BSD-3-Clause */
/* Matches workers with the entries of the roster. */
#include "run/controller/presence.h"

#include "base/mem.h"

void presence_init(struct presence *presence, const struct roster *roster)
{
    *presence = (struct presence){roster, allocate(roster->count + 1, sizeof(*presence->states))};
}

void presence_fini(struct presence *presence)
{
    mem_free(presence->states);
}

static bool names_host(const struct roster_host *entry, const char *name, bool is_own)
{
    if (is_own && (entry->kind == ROSTER_HERE || str_equal(entry->name.text, "localhost")))
        return true;
    return entry->kind == ROSTER_NAMED && str_equal(entry->name.text, name);
}

const struct roster_host *presence_came(struct presence *presence, const char *name, bool is_own,
                                        bool is_on_this_computer)
{
    const struct roster *roster = presence->roster;
    size_t found = 0;
    while (found < roster->count && !names_host(&roster->hosts[found], name, is_own))
        found++;
    for (size_t i = 0; i < roster->count && found == roster->count && !is_own; i++)
        if (roster->hosts[i].kind == ROSTER_NAMELESS && presence->states[i] != HOST_WORKS &&
            (is_on_this_computer || str_has_prefix(name, roster->hosts[i].name.text)))
            found = i;
    if (found == roster->count)
        return NULL;
    presence->states[found] = HOST_WORKS;
    return &roster->hosts[found];
}

void presence_went(struct presence *presence, const struct roster_host *entry, bool is_lost)
{
    enum presence_state *state = entry ? &presence->states[entry - presence->roster->hosts] : NULL;
    if (state && *state == HOST_WORKS)
        *state = is_lost && roster_can_return(entry) ? HOST_AWAITED : HOST_WITHOUT_WORKER;
}

const char *presence_awaited(const struct presence *presence)
{
    for (size_t i = 0; i < presence->roster->count; i++)
        if (presence->states[i] == HOST_AWAITED)
            return presence->roster->hosts[i].name.text;
    return NULL;
}
