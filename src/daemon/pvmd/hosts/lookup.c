/* SPDX-License-Identifier: BSD-3-Clause */
/* Resolves the names of new hosts with the system's resolver and `ssh -G`. */
#include "pvmd/hosts/lookup.h"

#include "base/mem.h"
#include "base/str.h"
#include "os/errand.h"
#include "os/resolve.h"
#include "os/ssh_identities.h"
#include "os/starter_ssh.h"
#include "pvmd/common/address.h"
#include "pvmd/state/supervise.h"
#include "settings/settings.h"
#include "wire/reason.h"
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
    struct starter_target target; /* only where and how to log in */
    struct arena texts;           /* of |route| and |target| */
    struct errand errand;         /* remembers the keys */
    struct strbuf settings, failure;
};

static void lookup_free(struct lookup *lookup)
{
    arena_fini(&lookup->texts);
    strbuf_fini(&lookup->settings);
    strbuf_fini(&lookup->failure);
    mem_free(lookup);
}

static const char *keep_text(struct lookup *lookup, const char *text)
{
    const char *kept = text ? arena_strdup(&lookup->texts, text) : NULL;
    lookup->failure.failed |= text && !kept;
    return kept;
}

/* Returns NULL if out of memory. */
static struct lookup *lookup_create(struct daemon *daemon, uint64_t ticket, const char *name,
                                    const struct host_spec *spec)
{
    struct lookup *lookup = mem_alloc(sizeof(*lookup));
    if (!lookup)
        return NULL;
    *lookup = (struct lookup){.daemon = daemon, .epoch = daemon->epoch, .ticket = ticket};
    str_copy(lookup->name, sizeof(lookup->name), name);
    lookup->target.address = keep_text(lookup, name);
    lookup->target.login = keep_text(lookup, spec->login);
    lookup->target.port = keep_text(lookup, spec->port);
    lookup->target.via = keep_text(lookup, spec->via);
    lookup->target.options = keep_text(lookup, spec->ssh);
    if (!lookup->failure.failed)
        return lookup;
    lookup_free(lookup);
    return NULL;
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
        str_format(words, sizeof(words),
                   "%s: no address for \"%s\"; check the spelling%s, or "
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

static bool ask_ssh(struct lookup *lookup)
{
    struct aliases *aliases = lookup->daemon->aliases;
    if (map_put(&aliases->at_ssh, lookup->ticket, lookup) < 0)
        return false;
    char **argv = starter_ssh_settings_argv(&lookup->target, settings_text(SETTING_PVM_RSH));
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

static void remember_keys(struct errand *errand)
{
    struct lookup *lookup = CONTAINER_OF(errand, struct lookup, errand);
    ssh_identities_remember(&lookup->target, settings_text(SETTING_PVM_RSH), lookup->settings.text,
                            &lookup->failure);
}

static void begin_remembering(struct lookup *lookup, void (*done)(struct errand *errand))
{
    lookup->errand = (struct errand){
        .work = remember_keys, .done = done, .lane = (uintptr_t)lookup};
    errand_submit(lookup->daemon->errands, &lookup->errand);
}

/* A host whose keys are not remembered must not join. Returns true if it has ended its addition by
 * an event of this |kind|. */
static bool refuse_on_failure(const struct lookup *lookup, enum event_kind kind)
{
    struct event event = {.kind = kind,
                          .ticket = lookup->ticket,
                          .status = STATUS_CANT_START,
                          .code = REASON_HOST_NOT_ADDED,
                          .text = lookup->failure.text};
    if (lookup->failure.failed || lookup->settings.failed)
        event.text = "no memory to look for the keys of ssh";
    if (event.text && lookup->epoch == lookup->daemon->epoch)
        daemon_event(lookup->daemon, &event);
    return event.text != NULL;
}

static void keys_remembered(struct errand *errand)
{
    struct lookup *lookup = CONTAINER_OF(errand, struct lookup, errand);
    if (lookup->route.is_renamed)
        str_copy(lookup->name, sizeof(lookup->name), lookup->route.hostname);
    if (refuse_on_failure(lookup, EVENT_RESOLVED))
        lookup_free(lookup);
    else if (lookup->route.is_renamed && lookup->route.proxy) /* that name is for the proxy */
        answer(lookup, NULL, 0);
    else
        ask_resolver(lookup);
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
    take_value(lookup, line, "proxycommand ", &route->proxy);
    strbuf_addf(&lookup->settings, "%s\n", line);
    route->has_control_path |= str_has_prefix(line, "controlpath ");
    return false;
}

/* One text of a proxy can lead to different computers: by %n and %k, which stand for the alias, and
 * by another file of -F, which defines the jump host. */
static void tell_proxies_apart(struct lookup *lookup)
{
    const char *proxy = lookup->route.proxy;
    const char *file = lookup->target.options ? strstr(lookup->target.options, "-F") : NULL;
    const bool has_alias = strstr(proxy, "%n") || strstr(proxy, "%k");
    const char *alias = has_alias ? lookup->name : "";
    if (has_alias || file)
        lookup->route.proxy = arena_format(&lookup->texts, "%s %s %s", proxy, alias,
                                           file ? file : "");
    lookup->failure.failed |= !lookup->route.proxy;
}

static void ssh_ended(void *context, uint64_t ticket, const char *words, bool has_logged_in)
{
    const struct daemon *daemon = context;
    struct lookup *lookup = map_remove(&daemon->aliases->at_ssh, ticket);
    if (lookup->route.proxy)
        tell_proxies_apart(lookup);
    strbuf_add(&lookup->settings, "", 0);
    begin_remembering(lookup, keys_remembered);
}

static void ssh_process(void *context, pid_t pid, bool runs)
{
    supervise_process(context, pid, runs);
}

void perform_resolve(struct daemon *daemon, struct effect *effect)
{
    struct lookup *lookup = lookup_create(daemon, effect->ticket, effect->text, effect->start.spec);
    if (!lookup) {
        struct event event = {.kind = EVENT_RESOLVED,
                              .ticket = effect->ticket,
                              .status = STATUS_NO_HOST,
                              .text = "no memory to look the name up"};
        daemon_event(daemon, &event);
        return;
    }
    if (!ask_ssh(lookup))
        begin_remembering(lookup, keys_remembered);
}

static void gateway_keys_remembered(struct errand *errand)
{
    struct lookup *lookup = CONTAINER_OF(errand, struct lookup, errand);
    struct daemon *daemon = lookup->daemon;
    if (lookup->epoch == daemon->epoch && daemon->starters) {
        if (lookup->failure.length > 0 || lookup->failure.failed)
            starters_cancel(daemon->starters, lookup->ticket);
        starters_hold(daemon->starters, false);
    }
    refuse_on_failure(lookup, EVENT_HOST_STARTED);
    lookup_free(lookup);
}

int lookup_gateway_keys(struct daemon *daemon, uint64_t ticket, const struct host_spec *spec)
{
    struct lookup *lookup = lookup_create(daemon, ticket,
                                          spec->address ? spec->address : spec->name, spec);
    if (!lookup)
        return -1;
    starters_hold(daemon->starters, true);
    begin_remembering(lookup, gateway_keys_remembered);
    return 0;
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
