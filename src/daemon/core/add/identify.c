/* SPDX-License-Identifier: BSD-3-Clause */
/* Compares host lines with the hosts that are present, and names new hosts. */
#include "core/add/identify.h"

#include "base/each.h"
#include "base/hash.h"
#include "base/mem.h"
#include "base/report.h"
#include "core/tables/addresses.h"
#include "wire/arch.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define SAME_NAME "this name is in the virtual machine already"
#define SAME_ADDRESS                                                                               \
    "its address is in the virtual machine already; for a second daemon there, write $ before "    \
    "its name in a hostfile"
#define OTHER_SETUP                                                                                \
    "setup= cannot take effect, because this host is in the virtual machine without it, or with "  \
    "other commands; `pvm delete` it first. For your own computer, write setup='' and type the "   \
    "commands in your shell"

enum { TWINS_MAX = 8, SUFFIX_BYTES = 33, MEANINGS_MAX = 4 * HOST_NUMBER_MAX };

/* ---- names ---- */

static size_t stem_length(const char *name)
{
    return strcspn(name, "+");
}

bool identify_are_namesakes(const char *name, const char *other)
{
    const size_t length = stem_length(name);
    return length == stem_length(other) && memcmp(name, other, length) == 0;
}

/* A host of the same |job| keeps its name even if it fails, so that its line selects no other. */
static bool is_name_taken(const struct node *node, const struct add_job *job, const char *name)
{
    if (host_by_name(&node->hosts, name))
        return true;
    ADD_ITEMS_EACH(other, node)
    {
        const bool counts = !add_item_is_over(other) || other->job == job;
        if (other->is_named && counts && str_equal(other->name, name))
            return true;
    }
    return false;
}

/* The port or login that tells a host from its namesakes, or "". */
static const char *suffix_of(const struct host_spec *spec)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyz0123456789_-.";
    const char *suffix = spec->port ? spec->port : spec->login;
    return suffix && !suffix[strspn(suffix, allowed)] ? suffix : "";
}

/* Writes the name of |item|, or if that is taken, one with |suffix| or a number. */
static void find_free_name(const struct node *node, const struct add_item *item, const char *suffix,
                           char name[HOST_NAME_BYTES_MAX + 1])
{
    const int stem = (int)MIN_OF(stem_length(item->name), 200U);
    str_copy(name, HOST_NAME_BYTES_MAX + 1, item->name);
    if (is_name_taken(node, item->job, name) && *suffix)
        str_format(name, HOST_NAME_BYTES_MAX + 1, "%.*s+%.32s", stem, item->name, suffix);
    for (unsigned number = 2; is_name_taken(node, item->job, name); number++)
        str_format(name, HOST_NAME_BYTES_MAX + 1, "%.*s+%u", stem, item->name, number);
}

/* ---- the meanings of earlier lines ---- */

struct meaning {
    char name[HOST_NAME_BYTES_MAX + 1];
    char suffix[SUFFIX_BYTES];       /* for another name, if a different host gets this one */
    uint64_t destination, addresses; /* of struct host_login; 0 if unknown */
};

static bool leads_to(const struct host_login *login, uint64_t destination, uint64_t addresses)
{
    return login->destination == destination || (addresses && login->addresses == addresses);
}

/* Notes that the line of |item| means the host |name|, which has |login|. Without memory the line
 * stays unknown, and so selects no host. */
static void remember(struct node *node, const struct add_item *item, const char *name,
                     const struct host_login *login)
{
    struct map *meanings = &node->adding.meanings;
    if (meanings->count >= MEANINGS_MAX)
        map_free_values(meanings);
    mem_free(map_remove(meanings, item->login.key));
    struct meaning *meaning = mem_alloc(sizeof(*meaning));
    if (!meaning)
        return;
    *meaning = (struct meaning){.destination = login->destination, .addresses = login->addresses};
    str_copy(meaning->name, sizeof(meaning->name), name);
    str_copy(meaning->suffix, sizeof(meaning->suffix), suffix_of(&item->spec));
    if (map_put(meanings, item->login.key, meaning) < 0)
        mem_free(meaning);
}

/* Gives |item| its name for good. A line that has meant an absent host of this name now means
 * another name, unless it leads to the same destination. */
static void take_name(struct node *node, struct add_item *item)
{
    struct map *meanings = &node->adding.meanings;
    item->is_named = true;
    for (size_t i = meanings->count; i-- > 0;) {
        struct meaning *meaning = meanings->entries[i].value;
        if (!str_equal(meaning->name, item->name))
            continue;
        if (!meaning->destination || !item->login.destination)
            mem_free(map_remove(meanings, meanings->entries[i].key));
        else if (!leads_to(&item->login, meaning->destination, meaning->addresses))
            find_free_name(node, item, meaning->suffix, meaning->name);
    }
    remember(node, item, item->name, &item->login);
}

/* ---- a line that means a present host ---- */

static struct host *own_host(const struct node *node)
{
    return host_by_epoch(&node->hosts, node->config.epoch);
}

/* A master knows its own setup=, and that of the hosts that it has added. Of others it warns. */
static bool check_setup(struct node *node, const struct add_item *item, const struct host *present)
{
    const char *wanted = host_spec_setup(&item->spec);
    if (!wanted)
        return true;
    const bool is_own = present == own_host(node);
    const uint64_t known = is_own ? host_setup_hash(node->config.setup) : present->setup_hash;
    if (!known)
        add_item_tell(node, item, REASON_HOST_WARNS,
                      arena_format(&node->scratch,
                                   "host \"%s\": warning: it keeps the setup= with which it was "
                                   "added; if you have changed that, `pvm delete` the host first",
                                   item->name));
    return !known || known == host_setup_hash(wanted);
}

static bool has_wanted_nodes(const struct add_item *item, const struct host *present)
{
    if (!item->spec.nodes)
        return true;
    return present->slurm_hash ? present->slurm_hash == host_spec_slurm_hash(&item->spec)
                               : arch_has_nodes(present->info.arch);
}

/* A hostfile may list a present host again, and the master under any name. */
static void mean_host(struct node *node, struct add_item *item, const struct host *present)
{
    const bool is_namesake = identify_are_namesakes(item->name, present->info.name);
    remember(node, item, present->info.name, &present->login);
    if (!has_wanted_nodes(item, present))
        add_item_fail_as(node, item, STATUS_BAD_PARAM, REASON_HOST_DIFFERS, HOST_LACKS_NODES);
    else if (!check_setup(node, item, present))
        add_item_fail_as(node, item, STATUS_BAD_PARAM, REASON_HOST_DIFFERS, OTHER_SETUP);
    else if (item->job->kind == ADD_HOSTFILE && (is_namesake || present == own_host(node)))
        item->state = ADD_DONE;
    else
        add_item_fail_as(node, item, STATUS_DUP_HOST, REASON_HOST_IS_PRESENT,
                         is_namesake ? SAME_NAME : SAME_ADDRESS);
}

static void mean_coming_host(struct node *node, struct add_item *item, const char *name,
                             const struct host_login *login)
{
    remember(node, item, name, login);
    if (item->job->kind == ADD_HOSTFILE && identify_are_namesakes(item->name, name))
        item->state = ADD_DONE;
    else
        add_item_fail_as(node, item, STATUS_DUP_HOST, REASON_HOST_IS_PRESENT,
                         "it is being added already; see `pvm conf`");
}

void identify_as_twin(struct node *node, struct add_item *item, const char *name)
{
    const struct host *twin = host_by_name(&node->hosts, name);
    if (!twin) {
        add_item_fail(node, item, STATUS_CANT_START, "its daemon is just leaving; add it again");
        return;
    }
    MAP_EACH(struct meaning, meaning, &node->adding.meanings) {
        if (!str_equal(meaning->name, item->name))
            continue;
        str_copy(meaning->name, sizeof(meaning->name), name);
        meaning->destination = twin->login.destination;
        meaning->addresses = twin->login.addresses;
    }
    timer_stop(node, &item->timer);
    item->epoch = 0;
    mean_host(node, item, twin);
}

/* ---- by name ---- */

/* Counts the hosts that the bare |name| fits, and points |*found| at one. A host that was added by
 * this very name is the only one, since ssh goes there. "localhost" is left to the lookup, or it
 * could select a container that was added as localhost:2222. */
static size_t find_by_bare_name(const struct node *node, const char *name,
                                const struct host **found)
{
    const uint64_t key = host_spec_key(&(struct host_spec){.name = (char *)name});
    size_t count = 0;
    char exact[HOST_NAME_BYTES_MAX + 1];
    const bool has_empty_suffix = str_equal(name + stem_length(name), "+");
    str_format(exact, sizeof(exact), "%.*s", (int)stem_length(name), name);
    *found = host_by_name(&node->hosts, has_empty_suffix ? exact : name);
    if (name[stem_length(name)] || (*found && (*found)->login.key == key))
        return *found ? 1 : 0;
    if (str_equal(name, "localhost"))
        return 0;
    HOSTS_EACH(host, &node->hosts) {
        if (!identify_are_namesakes(host->info.name, name))
            continue;
        *found = host;
        if (host->login.key == key)
            return 1;
        count++;
    }
    return count;
}

static void refuse_ambiguous(struct node *node, struct add_item *item)
{
    struct strbuf text = {0};
    char name[sizeof(item->name)];
    strbuf_addf(&text, "several hosts have this name:");
    const char *separator = "";
    HOSTS_EACH(host, &node->hosts) {
        if (!identify_are_namesakes(host->info.name, item->name))
            continue;
        strbuf_addf(&text, "%s \"%s\"", separator,
                    host->login.line ? host->login.line : host->info.name);
        separator = ",";
    }
    strbuf_addf(&text, ". Write the login, port or gateway of the one that you mean");
    find_free_name(node, item, suffix_of(&item->spec), name);
    remember(node, item, name, &item->login);
    add_item_fail_as(node, item, STATUS_BAD_PARAM, REASON_HOST_DIFFERS, strbuf_text(&text));
    strbuf_fini(&text);
}

/* This master may lack the keys and the ssh configuration with which another has added the host. */
static const struct host *find_by_heard_line(const struct node *node, uint64_t key)
{
    HOSTS_EACH(host, &node->hosts) {
        if (host->login.is_heard && host->login.key == key)
            return host;
    }
    return NULL;
}

const struct host *identify_surely(const struct node *node, const struct host_spec *spec)
{
    const struct host *found;
    /* A master that was added as box:2201 has no better claim to "box" than its namesakes. */
    const bool may_be_namesake = node->config.login_record && host_spec_is_bare(spec) &&
                                 !str_equal(spec->name, "localhost");
    if (spec->is_plain && !may_be_namesake && str_equal(spec->name, node->config.name))
        return own_host(node);
    if (!host_spec_is_bare(spec))
        return find_by_heard_line(node, host_spec_key(spec));
    return find_by_bare_name(node, spec->name, &found) == 1 ? found : NULL;
}

static const char *keep_line(struct add_item *item, const struct host_spec *asked)
{
    struct strbuf line = {0};
    host_spec_format_destination(asked, &line);
    const char *kept = line.failed ? NULL : arena_strdup(&item->job->arena, line.text);
    strbuf_fini(&line);
    return kept;
}

void identify_by_name(struct node *node, struct add_item *item, const struct host_spec *asked)
{
    const bool has_login = host_spec_starter(&item->spec) == HOST_STARTER_SSH;
    const struct host *present = has_login ? identify_surely(node, asked)
                                           : host_by_name(&node->hosts, item->name);
    item->login.key = host_spec_key(asked->local_count ? &item->spec : asked);
    item->login.line = keep_line(item, asked);
    if (!item->login.line) {
        add_item_fail(node, item, STATUS_NO_MEM, "no memory");
    } else if (present) {
        mean_host(node, item, present);
    } else if (has_login) {
        if (host_spec_is_bare(asked) && find_by_bare_name(node, item->name, &present) > 1)
            refuse_ambiguous(node, item);
    } else if (addjob_name_is_taken(node, item->name, item)) {
        mean_coming_host(node, item, item->name, &item->login);
    } else {
        take_name(node, item);
    }
}

/* ---- by destination ---- */

static const char *first_of(const char *preferred, const char *otherwise)
{
    return preferred && *preferred ? preferred : otherwise;
}

static uint64_t hash_addresses(uint64_t account, const struct event *lookup)
{
    uint64_t sum = 0; /* the resolver's order may vary */
    ARRAY_EACH(address, lookup->addresses, lookup->address_count)
        sum += hash_bytes(account, address->ip.data, address->ip.length);
    return sum;
}

void identify_note_lookup(const struct node *node, struct add_item *item,
                          const struct event *lookup)
{
    const struct host_spec *spec = &item->spec;
    const struct ssh_route route = lookup ? lookup->route : (struct ssh_route){0};
    const char *own_user = first_of(node->config.user, "");
    const char *address = first_of(spec->address, spec->name);
    const char *user = first_of(route.user, first_of(spec->login, spec->via ? "" : own_user));
    const char *port = first_of(route.port, first_of(spec->port, "22"));
    const char *hostname = first_of(route.hostname, address);
    /* Options that ssh has not explained may lead anywhere. */
    const char *options = route.user ? "" : first_of(spec->ssh, "");
    const char *gateway = first_of(spec->via, first_of(route.proxy, ""));
    const bool has_gateway = *gateway || *options;

    item->account = hash_word(hash_word(HASH_BEGIN, user), port);
    item->login.destination = hash_word(hash_word(hash_word(item->account, hostname), gateway),
                                        options);
    item->login.addresses = lookup && !has_gateway ? hash_addresses(item->account, lookup) : 0;
    item->is_indirect = has_gateway || !str_equal(port, "22");
    item->is_root = str_equal(user, "root");
    item->may_share = route.user && !route.has_control_path;
    item->has_proxy = has_gateway;

    /* A site may configure a user, a port or a proxy for all hosts, this one included. */
    const bool is_as_written = spec->is_plain && !route.is_renamed && !spec->via &&
                               str_equal(first_of(spec->port, "22"), "22");
    const bool is_here = lookup && (lookup->is_own || str_equal(hostname, node->config.name));
    item->is_own = is_here && (is_as_written || (!item->is_indirect && str_equal(user, own_user)));
    item->is_looked_up = true;
}

/* With $ a line only looks for the daemon that it has started before. */
static bool is_same_login(const struct add_item *item, const struct host_login *login,
                          const char *name)
{
    if (item->spec.duplicate_allowed && !identify_are_namesakes(item->name, name))
        return false;
    return leads_to(&item->login, login->destination, login->addresses);
}

static const struct host *find_by_destination(const struct node *node, const struct add_item *item)
{
    const struct host *found = NULL;
    if (item->is_own && !item->spec.duplicate_allowed)
        return own_host(node);
    HOSTS_EACH(host, &node->hosts) {
        if (is_same_login(item, &host->login, host->info.name) &&
            (!found || identify_are_namesakes(item->name, host->info.name)))
            found = host;
    }
    return found;
}

static const struct add_item *find_coming(const struct node *node, const struct add_item *item)
{
    ADD_ITEMS_EACH(other, node)
    {
        if (other != item && other->is_named && !add_item_is_over(other) &&
            is_same_login(item, &other->login, other->name))
            return other;
    }
    return NULL;
}

static bool shares_address(const struct node *node, const struct add_item *item,
                           const struct host *host)
{
    const struct peer *peer = peer_find(node, host->info.epoch);
    return !item->spec.duplicate_allowed && !item->is_indirect && !(peer && peer->is_indirect) &&
           addresses_overlap(item->addresses, host->info.addresses);
}

/* True if |item| may be another host under a second name, and no login can tell: that host has no
 * daemon yet, or the master does not log in itself. */
static bool is_doubtful(const struct node *node, const struct add_item *item, bool logs_in)
{
    HOSTS_EACH(host, &node->hosts) {
        if (!logs_in && shares_address(node, item, host))
            return true;
    }
    ADD_ITEMS_EACH(other, node)
    {
        if (other != item && other->is_named && !add_item_is_over(other) &&
            !item->spec.duplicate_allowed && !item->is_indirect && !other->is_indirect &&
            other->account == item->account && addresses_overlap(item->addresses, other->addresses))
            return true;
    }
    return false;
}

/* Returns the names between blanks, or NULL without memory. */
static const char *list_twins(const struct node *node, struct add_item *item)
{
    const char *twins = item->spec.duplicate_allowed ? "" : node->config.name;
    size_t count = 1;
    HOSTS_EACH(host, &node->hosts) {
        const bool is_unknown_namesake = !host->login.destination &&
                                         identify_are_namesakes(item->name, host->info.name);
        if (twins && host != own_host(node) &&
            (is_unknown_namesake || shares_address(node, item, host)) && count++ < TWINS_MAX)
            twins = arena_format(&item->job->arena, "%s %s", twins, host->info.name);
    }
    return twins;
}

static int rename_item(struct add_item *item, const char *name)
{
    char *copy = mem_strdup(name);
    if (!copy)
        return -1;
    if (item->spec.address)
        mem_free(item->spec.name);
    else
        item->spec.address = item->spec.name;
    item->spec.name = copy;
    str_copy(item->name, sizeof(item->name), name);
    return 0;
}

static int name_new_host(struct node *node, struct add_item *item)
{
    const struct host_login *login = &item->login;
    char name[sizeof(item->name)];
    item->is_named = false; /* a host without a login has reserved its name already */
    find_free_name(node, item, suffix_of(&item->spec), name);
    item->twins = list_twins(node, item);
    item->record = arena_format(&item->job->arena, "%" PRIx64 " %" PRIx64 " %" PRIx64 " %s",
                                login->key, login->destination, login->addresses, login->line);
    if (!item->twins || !item->record ||
        (!str_equal(name, item->name) && rename_item(item, name) < 0))
        return -1;
    take_name(node, item);
    return 0;
}

bool identify_by_destination(struct node *node, struct add_item *item, bool logs_in)
{
    const struct host *present = find_by_destination(node, item);
    const struct add_item *coming = find_coming(node, item);
    if (present)
        mean_host(node, item, present);
    else if (coming)
        mean_coming_host(node, item, coming->name, &coming->login);
    else if (name_new_host(node, item) < 0)
        add_item_fail(node, item, STATUS_NO_MEM, "no memory");
    else if (is_doubtful(node, item, logs_in))
        add_item_fail(node, item, STATUS_DUP_HOST, SAME_ADDRESS);
    return !add_item_is_over(item);
}

/* ---- the topic "line" ---- */

void identify_report(const struct node *node, const char *line, struct strbuf *report)
{
    struct host_spec spec;
    char error[HOSTFILE_ERROR_BYTES];
    if (host_spec_parse(line, &spec, error, sizeof(error)) < 0)
        return;
    const struct host *sure = identify_surely(node, &spec);
    const uint64_t key = host_spec_key(&spec);
    const struct meaning *meaning = map_get(&node->adding.meanings, key);
    const char *remembered = meaning ? meaning->name : NULL;
    const char *name = sure ? sure->info.name : remembered;
    const char *awaited = !name && host_spec_is_bare(&spec) ? spec.name : name;
    bool is_adding = awaited && !host_by_name(&node->hosts, awaited) &&
                     addjob_name_is_taken(node, awaited, NULL);
    ADD_ITEMS_EACH(item, node)
    is_adding |= !sure && !add_item_is_over(item) && item->login.key == key;
    host_spec_fini(&spec);

    const struct host *host = name ? host_by_name(&node->hosts, name) : NULL;
    if (name)
        report_text(report, "host", name);
    if (host)
        report_tid(report, "tid", tid_of_host(host->info.number));
    if (host && host->login.line)
        report_text(report, "line", host->login.line);
    report_number(report, "adding", is_adding ? 1 : 0);
    report_number(report, "sure", sure ? 1 : 0);
    report_end(report);
}

/* ---- the records of logins ---- */

void identify_keep_record(struct host *host, const char *record, bool is_heard)
{
    struct host_login login = {.is_heard = is_heard};
    char *rest;
    if (!host || !record || host->login.line)
        return;
    login.key = strtoull(record, &rest, 16);
    login.destination = strtoull(rest, &rest, 16);
    login.addresses = strtoull(rest, &rest, 16);
    login.line = *rest == ' ' ? arena_strdup(&host->arena, rest + 1) : NULL;
    if (login.line)
        host->login = login;
}

void identify_tell_again(struct node *node)
{
    node->adding.told_term = 0;
}

void identify_tell_master(struct node *node)
{
    const uint64_t master = node_master(node);
    const char *record = node->config.login_record;
    if (!record || !master || node->state != NODE_RUNNING ||
        node->adding.told_term == node->master_term)
        return;
    node->adding.told_term = node->master_term;
    if (master == node->config.epoch)
        identify_keep_record(own_host(node), record, true);
    else
        node_send(node, master, &(struct message){.type = DM_REPORT, .dm_report.text = record});
}
