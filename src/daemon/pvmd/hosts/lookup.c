/* SPDX-License-Identifier: BSD-3-Clause */
/* Resolves the names of new hosts with the system's resolver and `ssh -G`. */
#include "pvmd/hosts/lookup.h"

#include "base/mem.h"
#include "base/str.h"
#include "os/resolve.h"
#include "os/starter_ssh.h"
#include "pvmd/common/address.h"
#include "pvmd/state/supervise.h"
#include "settings/settings.h"
#include "wire/status.h"

#include <string.h>
#include <strings.h>

struct aliases {
    struct starters *commands; /* ssh -G */
    struct map at_ssh;         /* ticket -> struct lookup */
};

struct lookup {
    struct daemon *daemon;
    uint64_t epoch; /* of the request; a rejoin discards the result */
    uint64_t ticket;
    char name[HOST_NAME_BYTES_MAX + 1];
    const char *error; /* of the resolver */
    struct ssh_route route;
    struct arena texts; /* of |route| */
};

static void lookup_free(struct lookup *lookup)
{
    arena_fini(&lookup->texts);
    mem_free(lookup);
}

/* Reports the result and frees |lookup|. */
static void answer(struct lookup *lookup, const struct net_address *addresses, size_t count)
{
    struct daemon *daemon = lookup->daemon;
    struct wire_address found[RESOLVE_ADDRESSES_MAX];
    char words[512];
    struct event event = {.kind = EVENT_RESOLVED, .ticket = lookup->ticket, .route = lookup->route};
    for (size_t i = 0; i < count; i++) {
        found[i] = address_to_wire(&addresses[i]);
        event.is_own = event.is_own || netif_is_own(&addresses[i]);
    }
    event.addresses = found;
    event.address_count = count;
    if (count == 0 && !lookup->route.proxy) {
        str_format(words, sizeof(words), "%s: no address for \"%s\"; check the spelling%s, or "
                                         "write ip=ADDRESS after the name",
                   lookup->error, lookup->name,
                   lookup->route.is_renamed ? " in ~/.ssh/config" : "");
        event.status = STATUS_NO_HOST;
        event.text = words;
    }
    if (lookup->epoch == daemon->epoch)
        daemon_event(daemon, &event);
    lookup_free(lookup);
}

static bool ask_ssh(struct lookup *lookup, const struct host_spec *spec)
{
    struct aliases *aliases = lookup->daemon->aliases;
    if (map_put(&aliases->at_ssh, lookup->ticket, lookup) < 0)
        return false;
    const struct starter_target target = {
        .address = lookup->name, .login = spec->login, .port = spec->port, .options = spec->ssh};
    char **argv = starter_ssh_settings_argv(&target, settings_text(SETTING_PVM_RSH));
    if (argv && starters_add(aliases->commands, lookup->ticket, lookup->name, argv) == 0)
        return true;
    map_remove(&aliases->at_ssh, lookup->ticket);
    return false;
}

static void resolved(void *context, const struct net_address *addresses, size_t count,
                     const char *error)
{
    struct lookup *lookup = context;
    lookup->daemon->lookups--;
    lookup->error = error;
    answer(lookup, addresses, count);
}

static void ask_resolver(struct lookup *lookup)
{
    lookup->error = "the name cannot be looked up";
    if (resolve_start(lookup->daemon->loop, lookup->name, resolved, lookup) == 0)
        lookup->daemon->lookups++;
    else
        answer(lookup, NULL, 0);
}

/* If |line| begins with |keyword|, which ends with a blank, stores the rest in |*value|. */
static bool take_value(struct lookup *lookup, const char *line, const char *keyword,
                       const char **value)
{
    if (!str_has_prefix(line, keyword))
        return false;
    *value = arena_strdup(&lookup->texts, line + strlen(keyword));
    return *value != NULL;
}

/* Always returns false, so every command ends in ssh_ended(). */
static bool ssh_line(void *context, uint64_t ticket, const char *line)
{
    const struct daemon *daemon = context;
    struct lookup *lookup = map_get(&daemon->aliases->at_ssh, ticket);
    struct ssh_route *route = &lookup->route;
    take_value(lookup, line, "user ", &route->user);
    take_value(lookup, line, "port ", &route->port);
    take_value(lookup, line, "proxyjump ", &route->proxy);
    if (take_value(lookup, line, "hostname ", &route->hostname))
        route->is_renamed = strcasecmp(route->hostname, lookup->name) != 0;
    /* With %n, one command leads to another computer for each alias. */
    if (take_value(lookup, line, "proxycommand ", &route->proxy) && strstr(line, "%n"))
        route->proxy = arena_format(&lookup->texts, "%s %s", route->proxy, lookup->name);
    route->has_control_path |= str_has_prefix(line, "controlpath ");
    return false;
}

static void ssh_ended(void *context, uint64_t ticket, const char *words, bool has_logged_in)
{
    const struct daemon *daemon = context;
    struct lookup *lookup = map_remove(&daemon->aliases->at_ssh, ticket);
    if (lookup->route.is_renamed)
        str_copy(lookup->name, sizeof(lookup->name), lookup->route.hostname);
    if (lookup->route.is_renamed && lookup->route.proxy) /* that name is for the proxy */
        answer(lookup, NULL, 0);
    else
        ask_resolver(lookup);
}

static void ssh_process(void *context, pid_t pid, bool runs)
{
    supervise_process(context, pid, runs);
}

void perform_resolve(struct daemon *daemon, struct effect *effect)
{
    struct lookup *lookup = mem_alloc(sizeof(*lookup));
    if (!lookup) {
        struct event event = {.kind = EVENT_RESOLVED,
                              .ticket = effect->ticket,
                              .status = STATUS_NO_HOST,
                              .text = "no memory to look the name up"};
        daemon_event(daemon, &event);
        return;
    }
    *lookup = (struct lookup){.daemon = daemon, .epoch = daemon->epoch, .ticket = effect->ticket};
    str_copy(lookup->name, sizeof(lookup->name), effect->text);
    if (!ask_ssh(lookup, effect->start.spec))
        ask_resolver(lookup);
}

int lookups_start(struct daemon *daemon)
{
    const struct starter_handler handler = {
        .context = daemon, .line = ssh_line, .failed = ssh_ended, .process = ssh_process};
    struct aliases *aliases = daemon->aliases = mem_calloc(1, sizeof(*aliases));
    if (!aliases)
        return -1;
    aliases->commands = starters_create(daemon->loop, daemon->pids, NULL, &handler);
    return aliases->commands ? 0 : -1;
}

void lookups_destroy(struct daemon *daemon)
{
    struct aliases *aliases = daemon->aliases;
    if (!aliases)
        return;
    starters_destroy(aliases->commands);
    MAP_EACH(struct lookup, lookup, &aliases->at_ssh)
        lookup_free(lookup);
    map_fini(&aliases->at_ssh);
    mem_free(aliases);
    daemon->aliases = NULL;
}
