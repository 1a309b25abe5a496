/* SPDX-License-Identifier: BSD-3-Clause */
/* Takes each new host from its name to an entry in the host table. */
#include "core/add/add.h"

#include "base/each.h"
#include "base/mem.h"
#include "core/add/add_progress.h"
#include "core/add/addfile.h"
#include "core/add/addjob.h"
#include "core/tables/addresses.h"
#include "core/add/hoster.h"
#include "core/add/identify.h"
#include "core/replicated/replicate.h"
#include "core/state/reason.h"
#include "wire/arch.h"
#include "wire/holders.h"
#include "wire/start_warning.h"

#include <string.h>

/* A ready host of a hostfile waits this long for the others, so that prompt hosts are numbered in
 * the order of the file. */
#define GATHER_NS (2 * NS_PER_S)
/* A daemon that has answered its starter but sends no packet within this time is unreachable. */
#define FIRST_PACKET_NS (8 * NS_PER_S)
/* A ready host waits this long for the batch jobs that were asked for with it. */
#define QUEUE_NS (90 * NS_PER_S)

static const char *const state_names[ADD_STATES] = {
    [ADD_NEW] = "new",           [ADD_RESOLVING] = "resolving", [ADD_STARTING] = "starting",
    [ADD_WELCOMED] = "welcomed", [ADD_READY] = "ready",         [ADD_PROPOSED] = "proposed",
    [ADD_DONE] = "done",         [ADD_FAILED] = "failed",
};

static void set_state(struct node *node, struct add_item *item, enum add_state state)
{
    node_log(node, LOG_LEVEL_DEBUG, "host \"%s\": %s", item->name, state_names[state]);
    item->state = state;
}

void add_item_fail(struct node *node, struct add_item *item, int32_t status, const char *why)
{
    add_item_fail_as(node, item, status, REASON_HOST_NOT_ADDED, why);
}

void add_item_fail_as(struct node *node, struct add_item *item, int32_t status,
                      enum reason_code code, const char *why)
{
    struct add_job *job = item->job;
    enum add_state before = item->state;
    if (add_item_is_over(item))
        return;
    node_log(node, code == REASON_HOST_IS_PRESENT ? LOG_LEVEL_DEBUG : LOG_LEVEL_WARN,
             "host \"%s\": not added, %s", item->name, why);
    item->code = code;
    if (job->kind == ADD_HOSTFILE)
        addfile_host_failed(node, item, why);
    item->failed_step = add_progress_step(node, item);
    set_state(node, item, ADD_FAILED);
    timer_stop(node, &item->timer);
    item->status = status;
    const char *words = arena_strdup(&job->arena, why);
    item->error = words ? words : "";
    if (item->ticket && before >= ADD_STARTING && before <= ADD_WELCOMED)
        node_effect(node, EFFECT_HOST_CANCEL)->ticket = item->ticket;
    if (item->token) {
        peer_remove_later(node, item->token);
        item->token = 0;
    }
    if (item->is_peer) {
        item->is_peer = false;
        peer_remove(node, item->epoch, true);
    }
}

/* Gives the task that has asked for |item| a reason. |text| is NULL without memory. */
void add_item_tell(struct node *node, const struct add_item *item, enum reason_code code,
                   const char *text)
{
    if (text && item->job->kind == ADD_HOSTFILE)
        addfile_tell(node, &item->job->asker, code, text);
    else if (text && item->job->kind == ADD_ASKED)
        reason_tell_adders(node, item->job->id.asker, code, text);
}

/* ---- one host, step by step ---- */

static struct add_item *item_by_ticket(const struct node *node, uint64_t ticket,
                                       enum add_state state)
{
    ADD_ITEMS_EACH(item, node) {
        if (item->ticket == ticket && item->state == state)
            return item;
    }
    return NULL;
}

static struct add_item *item_by_epoch(const struct node *node, uint64_t epoch)
{
    ADD_ITEMS_EACH(item, node) {
        if (item->epoch == epoch)
            return item;
    }
    return NULL;
}

/* Counts the hosts in the table and those being started. */
static size_t hosts_expected(const struct node *node)
{
    size_t count = node->hosts.count;

    ADD_ITEMS_EACH(item, node) {
        if (item->epoch && !add_item_is_over(item))
            count++;
    }
    return count;
}

void add_item_start(struct node *node, struct add_item *item)
{
    const struct node_config *config = &node->config;
    if (hosts_expected(node) >= HOST_NUMBER_MAX) {
        add_item_fail(node, item, STATUS_OUT_OF_RES, "all host numbers are in use");
        return;
    }
    item->epoch = node_random(node);
    item->ticket = node_ticket(node);
    const uint32_t life_s = host_spec_token_life_s(&item->spec);
    const bool by_token = life_s > 0;
    const bool by_hoster = hoster_wants(node, item);
    uint64_t limit_ns = by_hoster ? HOSTER_ITEM_NS : ADD_ITEM_NS;

    if (by_token) {
        limit_ns = life_s * NS_PER_S;
        item->token = node_random(node);
    }
    item->hoster = by_hoster ? service_tid(node, SERVICE_HOSTER) : 0;
    item->resolved = item->addresses;
    item->command = NULL;
    item->service_msg = 0;
    /* The job may end in this very step, before the shell looks at the effect. */
    const struct host_spec *spec = host_spec_keep(&node->effects->arena, &item->spec);
    if (!spec || timer_set(node, &item->timer, node->now_ns + limit_ns) < 0) {
        add_item_fail(node, item, STATUS_NO_MEM, "no memory");
        return;
    }
    set_state(node, item, ADD_STARTING);
    if (item->spec.by_slurm && item == item->job->items)
        add_item_tell(node, item, REASON_WAITING,
                       WIRE_REASON_WAITING "for Slurm; `squeue --me --start` says why");
    struct effect *effect = node_effect(node, EFFECT_HOST_START);
    effect->ticket = item->ticket;
    effect->start = (struct host_start){
        .starter = by_hoster ? HOST_STARTER_HOSTER : host_spec_starter(&item->spec),
        .spec = spec,
        .addresses = node_addresses(node, item->addresses.items, item->addresses.count),
        .address_count = item->addresses.count,
        .number = hosts_free_number(&node->hosts, node->hosts.last_number),
        .epoch = item->epoch,
        .token = item->token,
        .token_life_s = life_s,
        .master_epoch = config->epoch,
        .master_addresses = node_addresses(node, config->addresses, config->address_count),
        .master_address_count = config->address_count,
        .twins = item->twins && !by_hoster ? node_text(node, item->twins) : NULL,
        .record = item->record ? node_text(node, item->record) : NULL,
        .is_root = item->is_root,
        .may_share = item->may_share,
        .has_proxy = item->has_proxy,
    };
    memcpy(effect->start.master_key, config->public_key, WIRE_KEY_BYTES);
}

static void start_if_new(struct node *node, struct add_item *item)
{
    const bool logs_in = host_spec_starter(&item->spec) == HOST_STARTER_SSH &&
                         !hoster_wants(node, item);
    if (!identify_by_destination(node, item, logs_in))
        return;
    if (item->lookup_error)
        add_item_fail(node, item, STATUS_NO_HOST, item->lookup_error);
    else
        add_item_start(node, item);
}

/* Lines with one name take their turns in order, so that the first keeps the name whichever lookup
 * ends first. */
static void start_namesakes(struct node *node, const struct add_item *looked_up)
{
    ADD_ITEMS_EACH(item, node) {
        if (item->state != ADD_RESOLVING || !identify_are_namesakes(item->name, looked_up->name))
            continue;
        if (!item->is_looked_up)
            return;
        start_if_new(node, item);
    }
}

static void add_item_begin(struct node *node, struct add_item *item)
{
    enum host_starter starter = host_spec_starter(&item->spec);
    if (starter != HOST_STARTER_SSH && starter != HOST_STARTER_MANUAL) { /* they need no address */
        add_item_start(node, item);
        return;
    }
    set_state(node, item, ADD_RESOLVING);
    if (item->spec.via) { /* a gateway has names of its own */
        identify_note_lookup(node, item, NULL);
        start_namesakes(node, item);
        return;
    }
    if (item->spec.options && str_equal(item->spec.options, "pw"))
        node_log(node, LOG_LEVEL_INFO,
                 "host \"%s\": so=pw is left to ssh, which asks for no password here: use a key",
                 item->spec.name);
    const struct host_spec *spec = host_spec_keep(&node->effects->arena, &item->spec);
    if (!spec) {
        add_item_fail(node, item, STATUS_NO_MEM, "no memory");
        return;
    }
    item->ticket = node_ticket(node);
    struct effect *effect = node_effect(node, EFFECT_RESOLVE);
    effect->ticket = item->ticket;
    effect->text = spec->address ? spec->address : spec->name;
    effect->start.spec = spec;
}

/* A host that only ssh can find has no address yet. */
void add_resolved(struct node *node, const struct event *event)
{
    struct add_item *item = item_by_ticket(node, event->ticket, ADD_RESOLVING);
    if (!item)
        return;
    struct arena *arena = &item->job->arena;
    identify_note_lookup(node, item, event);
    if (event->status < 0)
        item->lookup_error = arena_strdup(arena, event->text ? event->text : "no such host");
    if ((event->status < 0 && !item->lookup_error) ||
        wire_addresses_copy(arena, &item->addresses, event->addresses, event->address_count) < 0)
        add_item_fail(node, item, STATUS_NO_MEM, "no memory");
    start_namesakes(node, item);
}

static void send_welcome(struct node *node, struct add_item *item)
{
    struct message message = {.type = DM_WELCOME};
    message.dm_welcome = (struct wire_dm_welcome){
        .majority_wait_ns = node->config.majority_wait_ns,
        .epoch = item->epoch,
        .path = item->spec.path,
        .directory = item->spec.directory,
        .debugger = item->spec.debugger,
        .slots = item->spec.slots,
        .gpus = item->spec.gpus,
    };
    set_state(node, item, ADD_WELCOMED);
    node_send(node, item->epoch, &message);
}

static int keep_answer(struct add_item *item, const struct host_answer *answer)
{
    struct arena *arena = &item->job->arena;
    item->signature = answer->signature;
    item->arch = arena_strndup(arena, answer->arch, strcspn(answer->arch, " \t"));
    memcpy(item->public_key.bytes, answer->public_key, WIRE_KEY_BYTES);
    const struct wire_address_list reported = {answer->address_count, answer->addresses};
    if (!item->arch)
        return -1;
    return reported.count ? addresses_merge(arena, &item->addresses, item->addresses, reported) : 0;
}

static void begin_link(struct node *node, struct add_item *item)
{
    struct wire_host info = {
        .epoch = item->epoch, .public_key = item->public_key, .addresses = item->addresses};
    struct peer *peer = peer_add_as(node, PEER_JOINER, &info, 0);
    if (!peer) {
        add_item_fail(node, item, STATUS_NO_MEM, "no memory");
        return;
    }
    peer->is_indirect = item->is_indirect;
    item->is_peer = true;
    send_welcome(node, item);
    replicate_announce_voters(node, item->epoch);
}

static void set_limit(struct node *node, struct add_item *item, uint64_t limit_ns)
{
    if (!add_item_is_over(item) && timer_set(node, &item->timer, node->now_ns + limit_ns) < 0)
        add_item_fail(node, item, STATUS_NO_MEM, "no memory");
}

static void admit_daemon(struct node *node, struct add_item *item)
{
    begin_link(node, item);
    set_limit(node, item, item->awaits_link ? FIRST_PACKET_NS : ADD_ITEM_NS);
}

static void refuse_version(struct node *node, struct add_item *item, struct version version)
{
    char theirs[VERSION_WORDS_BYTES], ours[VERSION_WORDS_BYTES], why[LOG_LINE_BYTES_MAX];
    const struct version own = version_own();
    str_format(why, sizeof(why),
               "its pvmd is %s, which cannot join a virtual machine of %s; install PVM %s there, "
               "or name the pvmd of that release with dx=",
               version_words(version, theirs), version_words(own, ours), own.release);
    add_item_fail(node, item, STATUS_BAD_VERSION, why);
}

static void take_answer(struct node *node, struct add_item *item, const struct host_answer *answer)
{
    item->awaits_link = host_spec_starter(&item->spec) != HOST_STARTER_LOCAL;
    if (answer->version.protocol != PROTOCOL_VERSION)
        refuse_version(node, item, answer->version);
    else if (answer->address_count == 0)
        add_item_fail(node, item, STATUS_CANT_START, "its daemon named no address");
    else if (keep_answer(item, answer) < 0)
        add_item_fail(node, item, STATUS_NO_MEM, "no memory");
    else
        admit_daemon(node, item);
}

void add_progressed(struct node *node, const struct event *event)
{
    struct add_item *item = item_by_ticket(node, event->ticket, ADD_STARTING);
    if (!item)
        return;
    if (event->code && !item->occupant)
        item->code = event->code;
    if (event->text && str_has_prefix(event->text, START_WARNING))
        add_item_tell(node, item, REASON_HOST_WARNS,
                      arena_format(&node->scratch, "host \"%s\": warning: %s", item->name,
                                    event->text + strlen(START_WARNING)));
    else if (event->text && str_has_prefix(event->text, START_NOTE))
        add_item_tell(node, item, REASON_HOST_NOTE,
                      arena_format(&node->scratch, "host \"%s\": %s", item->name,
                                    event->text + strlen(START_NOTE)));
    else if (event->text && host_spec_starter(&item->spec) == HOST_STARTER_SSH)
        add_item_tell(node, item, REASON_WAITING,
                      arena_format(&node->scratch,
                                    WIRE_REASON_WAITING "the login to \"%s\" says: %s", item->name,
                                    event->text));
    set_limit(node, item, ADD_ITEM_NS);
}

/* Starts |item| again with the next id=beside-N, so that its daemon runs beside the occupant.
 * Returns false if the master does not log in there by ssh itself, or has tried all these ids. */
static bool start_beside(struct node *node, struct add_item *item, const char *occupant)
{
    char name[sizeof(HOLDERS_BESIDE) + 10];
    if (host_spec_starter(&item->spec) != HOST_STARTER_SSH || item->hoster ||
        item->beside == HOLDERS_BESIDE_MAX)
        return false;
    if (!item->occupant)
        item->occupant = arena_format(&item->job->arena, "%s", occupant);
    if (!item->code) /* an occupant that has said nothing may hold a job */
        item->code = REASON_HOST_IS_BESIDE_JOB;
    str_format(name, sizeof(name), HOLDERS_BESIDE "%u", ++item->beside);
    mem_free(item->spec.vmid);
    item->spec.vmid = mem_strdup(name);
    if (!item->occupant || !item->spec.vmid)
        return false;
    add_item_start(node, item);
    return true;
}

static void tell_of_occupant(struct node *node, const struct add_item *item)
{
    const char *text =
        arena_format(&node->scratch, "host \"%s\": %s. It was added beside that, with PVM_VMID=%s",
                     item->name, item->occupant, item->spec.vmid);
    node_log(node, LOG_LEVEL_INFO, "%s", text ? text : item->occupant);
    add_item_tell(node, item, item->code, text);
}

void add_started(struct node *node, const struct event *event)
{
    struct add_item *item = item_by_ticket(node, event->ticket, ADD_STARTING);
    if (!item)
        return;
    if (event->status >= 0) {
        take_answer(node, item, &event->answer);
        return;
    }
    const char *why = event->text ? event->text : "it did not start";
    item->ticket = 0; /* there is nothing left to cancel */
    if (event->is_twin) {
        identify_as_twin(node, item, why);
    } else if (!event->is_occupied) {
        add_item_fail_as(node, item, event->status,
                         event->code ? event->code : REASON_HOST_NOT_ADDED, why);
    } else if (!start_beside(node, item, why)) {
        const char *text = arena_format(
            &node->scratch, "%s. To start a second virtual machine beside it, write id=NAME after "
                            "the host's name", why);
        add_item_fail_as(node, item, event->status, REASON_HOST_IS_OCCUPIED, text ? text : why);
    }
}

/* ---- join tokens ---- */

void add_token_made(struct node *node, const struct event *event)
{
    struct add_item *item = item_by_ticket(node, event->ticket, ADD_STARTING);
    if (!item || !item->token || peer_find(node, item->token))
        return;
    struct wire_host info = {.epoch = item->token};
    memcpy(info.public_key.bytes, event->answer.public_key, WIRE_KEY_BYTES);
    if (!peer_add_as(node, PEER_TOKEN, &info, 0))
        add_item_fail(node, item, STATUS_NO_MEM, "no memory");
    else
        node_log(node, LOG_LEVEL_INFO,
                 "host \"%s\": can be started within %u s with the token in %s", item->name,
                 host_spec_token_life_s(&item->spec), event->text ? event->text : "?");
}

static struct add_item *item_by_token(const struct node *node, uint64_t token)
{
    ADD_ITEMS_EACH(item, node) {
        if (item->token == token)
            return item;
    }
    return NULL;
}

static int fill_answer(struct host_answer *answer, const struct wire_dm_arrived *arrived)
{
    *answer = (struct host_answer){.version.protocol = arrived->version,
                                   .signature = arrived->signature,
                                   .addresses = arrived->addresses.items,
                                   .address_count = arrived->addresses.count};
    memcpy(answer->public_key, arrived->public_key.bytes, WIRE_KEY_BYTES);
    return *arrived->arch ? str_copy(answer->arch, sizeof(answer->arch), arrived->arch) : -1;
}

void version_message(struct node *node, uint64_t peer, const struct message *message)
{
    struct add_item *item = item_by_token(node, peer);
    if (item)
        item->version = version_of_message(message);
}

/* A token works once, even if the attempt fails: its file is removed and its key revoked. */
void arrived_message(struct node *node, uint64_t peer, const struct message *message)
{
    const struct wire_dm_arrived *arrived = &message->dm_arrived;
    struct message answer = {.type = DM_REJOINED};
    struct add_item *item = item_by_token(node, peer);
    struct host_answer host;
    if (!item || item->state != ADD_STARTING)
        return;
    if (arrived->epoch != item->epoch || fill_answer(&host, arrived) < 0) {
        add_item_fail(node, item, STATUS_CANT_START, "its daemon came with a damaged token");
    } else {
        node_effect(node, EFFECT_HOST_CANCEL)->ticket = item->ticket;
        if (item->version.protocol)
            host.version = item->version;
        take_answer(node, item, &host);
    }
    answer.dm_rejoined = (struct wire_dm_rejoined){
        .status = item->status, .error = item->error, .public_key = arrived->public_key};
    item->token = 0;
    node_send(node, peer, &answer);
    peer_remove_later(node, peer);
}

void ready_message(struct node *node, uint64_t peer, const struct message *message)
{
    const struct wire_dm_ready *ready = &message->dm_ready;
    struct add_item *item = item_by_epoch(node, peer);
    if (host_by_epoch(&node->hosts, peer))
        replicate_announce_parents(node, &peer, 1);
    if (!item || item->state != ADD_WELCOMED)
        return; /* DM_READY is repeated */
    if (ready->status < 0) {
        add_item_fail(node, item, ready->status, ready->error);
        return;
    }
    set_state(node, item, ADD_READY);
    timer_stop(node, &item->timer);
    if (item->occupant)
        tell_of_occupant(node, item);
    if (item->job->kind == ADD_HOSTFILE)
        set_limit(node, item, GATHER_NS);
    ADD_ITEMS_EACH(other, node)
    {
        if (other->job == item->job && other->spec.by_slurm && other->state == ADD_STARTING)
            set_limit(node, other, QUEUE_NS);
    }
}

static bool is_cut_off(const struct node *node, const struct add_item *item)
{
    const struct peer *peer = peer_find(node, item->epoch);
    return item->state == ADD_WELCOMED && item->awaits_link && peer && !peer->was_up;
}

static void fail_cut_off(struct node *node, struct add_item *item)
{
    const struct node_config *config = &node->config;
    if (addresses_are_loopback(
            (struct wire_address_list){config->address_count, config->addresses})) {
        add_item_fail(
            node, item, STATUS_CANT_START,
            "no other computer can reach this virtual machine, which listens only on "
            "loopback. PVM_SEAL=off does that, since it protects nothing; after `pvm "
            "halt` start without it, or with off-forced if nobody else is on the network");
        return;
    }
    const unsigned port = item->addresses.items[0].port;
    const unsigned own_port = config->addresses[0].port;
    struct strbuf words = {0};
    strbuf_addf(&words, "its pvmd started, but no UDP packet of it arrived, neither by itself nor "
                        "in answer to ours. Tried: ");
    addresses_describe(&words, item->addresses);
    strbuf_addf(&words,
                ". Open UDP port %u there or %u on \"%s\" if a firewall lies between, or name "
                "another address by ip=; to have the same ports every time, set "
                "PVM_PORTS=FIRST-LAST before the virtual machine starts",
                port, own_port, config->name);
    add_item_fail(node, item, STATUS_CANT_START, strbuf_text(&words));
    strbuf_fini(&words);
}

void add_peer_down(struct node *node, uint64_t peer)
{
    struct add_item *item = item_by_epoch(node, peer);
    if (item && is_cut_off(node, item))
        fail_cut_off(node, item);
    else if (item && item->is_peer && item->state != ADD_PROPOSED)
        add_item_fail(node, item, STATUS_CANT_START, "the link to its daemon was lost");
}

/* ---- all hosts of the request ---- */

static struct wire_host_list ready_hosts(struct node *node, const struct add_job *job)
{
    struct wire_host *hosts = arena_calloc(&node->scratch, job->count, sizeof(*hosts));
    size_t count = 0;
    ARRAY_EACH(item, job->items, job->count) {
        if (hosts && item->state == ADD_READY)
            hosts[count++] = (struct wire_host){
                .epoch = item->epoch, .name = item->name, .arch = item->arch,
                .speed = item->spec.speed, .signature = item->signature,
                .public_key = item->public_key, .addresses = item->addresses};
    }
    return (struct wire_host_list){.count = count, .items = hosts};
}

/* For a task's request the entry also carries the answer, even if no host is ready. */
static uint64_t append_entry(struct node *node, struct add_job *job, struct wire_host_list hosts,
                             const struct wire_added *results)
{
    struct message command = {.type = CMD_HOSTS_ADD};
    struct message answer = {.type = TM_ADDED};
    command.cmd_hosts_add.hosts = hosts;
    if (job->kind != ADD_ASKED)
        return hosts.count ? command_propose(node, &command) : 0;
    struct wire_added_list list = {.count = job->asked_count, .items = results};
    if (hosts.count) {
        command.cmd_hosts_add.results = list;
        return command_append(node, &job->id, &command, NULL);
    }
    answer.tm_added.hosts = list;
    return command_append(node, &job->id, NULL, &answer);
}

/* Completes |item|, or fails it if it is not in the table. True if it has just been added. */
static bool complete_item(struct node *node, struct add_item *item, const char *why)
{
    struct host *host = host_by_epoch(&node->hosts, item->epoch);
    if (!host)
        add_item_fail(node, item, STATUS_CANT_START, why);
    if (!host || add_item_is_over(item))
        return false;
    if (item->job->kind != ADD_REJOIN) { /* whose spec has only the defaults */
        host->slurm_hash = host_spec_slurm_hash(&item->spec);
        host->setup_hash = host_setup_hash(item->spec.setup);
        host->login = (struct host_login){0}; /* the host may have sent it first */
        identify_keep_record(host, item->record, false);
    }
    set_state(node, item, ADD_DONE);
    item->job->added_count++;
    return true;
}

static void finish_job(struct node *node, struct add_job *job, const char *why)
{
    ARRAY_EACH(item, job->items, job->count)
        complete_item(node, item, why);
    if (job->kind == ADD_HOSTFILE)
        addfile_answer(node, &job->asker, job->added_count);
    addjob_destroy(node, job);
}

/* For a lack of memory or leadership. The requester asks again. */
static void abandon_job(struct node *node, struct add_job *job)
{
    finish_job(node, job, "this host is no longer the master");
}

static void propose_job(struct node *node, struct add_job *job)
{
    struct wire_host_list hosts = ready_hosts(node, job);
    const struct wire_added *results = addjob_results(job, &node->scratch);
    ARRAY_EACH(item, job->items, job->count) {
        if (item->state != ADD_READY)
            continue;
        timer_stop(node, &item->timer);
        set_state(node, item, ADD_PROPOSED);
    }
    job->is_due = false;
    job->is_proposed = true;
    job->term = log_term(node->log);
    job->index = hosts.items && results ? append_entry(node, job, hosts, results) : 0;
    if (!job->index)
        abandon_job(node, job);
}

static bool should_propose(const struct add_job *job)
{
    bool has_ready = false, has_coming = false;
    ARRAY_EACH(item, job->items, job->count) {
        has_ready |= item->state == ADD_READY;
        has_coming |= item->state < ADD_READY;
    }
    return job->is_begun && !job->is_proposed && (!has_coming || (job->is_due && has_ready));
}

void add_begin(struct node *node, struct add_job *job)
{
    ARRAY_EACH(item, job->items, job->count) {
        if (item->state == ADD_NEW)
            add_item_begin(node, item);
    }
    job->is_begun = true;
    node->master_has_work = true;
}

/* The new hosts are in the table, but do not know it yet. */
static void complete_applied_items(struct node *node, struct add_job *job)
{
    uint64_t *epochs = arena_calloc(&node->scratch, job->count, sizeof(*epochs));
    size_t count = 0;
    bool has_more = false;
    ARRAY_EACH(item, job->items, job->count) {
        if (item->state == ADD_PROPOSED &&
            complete_item(node, item, "the requester is gone, or the name is in use") && epochs)
            epochs[count++] = item->epoch;
        has_more |= !add_item_is_over(item);
    }
    replicate_announce_parents(node, epochs, count); /* without memory: at the next DM_READY */
    job->is_proposed = false;
    if (has_more && node_is_master(node))
        node->master_has_work = true;
    else
        abandon_job(node, job);
}

void add_run(struct node *node)
{
    ADD_JOBS_EACH(job, node) {
        /* A proposal that fails would make the requester start the same daemons again. */
        if (should_propose(job) && !log_is_transferring(node->log))
            propose_job(node, job);
        else if (job->is_proposed && log_applied_index(node->log) >= job->index)
            complete_applied_items(node, job);
    }
    hoster_run(node);
}

/* Proposed jobs stay, because the next master may still commit them. */
void add_master_ended(struct node *node)
{
    ADD_JOBS_EACH(job, node) {
        if (!job->is_proposed)
            abandon_job(node, job);
    }
}

void add_term_began(struct node *node)
{
    ADD_JOBS_EACH(job, node) {
        if (job->is_proposed && job->term < node->master_term)
            abandon_job(node, job);
    }
}

void add_timer(struct node *node, struct timer *timer)
{
    struct add_item *item = CONTAINER_OF(timer, struct add_item, timer);
    if (item->state == ADD_READY) {
        item->job->is_due = true;
    } else if (is_cut_off(node, item)) {
        fail_cut_off(node, item);
    } else if (item->awaits_link) {
        item->awaits_link = false;
        set_limit(node, item, ADD_ITEM_NS);
    } else if (item->token) {
        add_item_fail(node, item, STATUS_CANT_START, "its join token expired unused");
    } else {
        add_item_fail(node, item, STATUS_CANT_START,
                      item->hoster ? "the hoster did not start it in time"
                                   : "its daemon did not join in time");
    }
}

void add_cancel(struct node *node)
{
    ADD_JOBS_EACH(job, node)
        finish_job(node, job, "this host is halting");
}

/* ---- rejoining hosts ---- */

static int fill_rejoined(struct node *node, struct add_job *job,
                         const struct wire_dm_rejoin *request, const struct wire_key *key)
{
    struct host_spec spec;
    const struct host_spec *known = hostfile_own(&node->hostfile, request->name);
    if (host_spec_copy(&spec, known) < 0)
        return -1;
    mem_free(spec.name);
    spec.name = mem_strdup(request->name);
    spec.local_count = 0;
    spec.speed = request->speed;
    int failed = !spec.name || addjob_add_spec(node, job, &spec) < 0;
    host_spec_fini(&spec);
    if (failed)
        return -1;
    struct add_item *item = &job->items[0];
    item->epoch = request->epoch;
    item->signature = request->signature;
    item->public_key = *key;
    item->arch = arena_strdup(&job->arena, request->arch);
    return item->arch ? wire_addresses_copy(&job->arena, &item->addresses,
                                            request->addresses.items, request->addresses.count)
                      : -1;
}

int32_t add_rejoined(struct node *node, const struct wire_dm_rejoin *request,
                     const struct wire_key *key, const char **why)
{
    if (item_by_epoch(node, request->epoch))
        return STATUS_OK; /* it asked twice */
    if (host_by_epoch(&node->hosts, request->epoch) || peer_find(node, request->epoch))
        return STATUS_BAD_PARAM;
    if (addjob_name_is_taken(node, request->name, NULL)) {
        *why = "another host has its name now";
        return STATUS_DUP_HOST;
    }
    struct add_job *job = addjob_create(node, ADD_REJOIN, NULL);
    if (!job || fill_rejoined(node, job, request, key) < 0) {
        if (job)
            addjob_destroy(node, job);
        *why = "the master has no memory";
        return STATUS_NO_MEM;
    }
    struct add_item *item = &job->items[0];
    admit_daemon(node, item);
    job->is_begun = true;
    *why = item->error;
    return item->status;
}
