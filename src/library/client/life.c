/* SPDX-License-Identifier: BSD-3-Clause */
/* Creates, enrols and destroys a client. Also has the error texts and the data signature. */
#include "client/life.h"

#include "base/mem.h"
#include "client/bufs.h"
#include "client/direct.h"
#include "client/match.h"
#include "client/membership.h"
#include "client/opts.h"
#include "client/out.h"
#include "client/request.h"
#include "client/seq.h"
#include "client/view.h"
#include "wire/signature.h"
#include "wire/version.h"

#include <string.h>

const char *client_error_text(int code)
{
    switch (code) {
#define ERROR_CASE(name, status, number, text)                                                     \
    case number:                                                                                   \
        return text;
        ERROR_TABLE(ERROR_CASE)
        LATER_ERROR_TABLE(ERROR_CASE)
#undef ERROR_CASE
    default:
        return NULL;
    }
}

uint32_t client_signature_native(void)
{
    return signature_native();
}

void client_set_routes(struct client *client, const struct client_routes *routes)
{
    client->config.routes = *routes;
    client->pool.room = routes->room;
    client->pool.copy_out = routes->copy_out;
    client->pool.context = routes->context;
}

struct client *client_create(const struct client_config *config)
{
    struct client *client = mem_calloc(1, sizeof(*client));
    if (!client)
        return NULL;
    client->config = *config;
    client->last_wait = config->last_wait;
    client->sent = &client->own_sent;
    client->thread = &client->main_thread;
    client_set_routes(client, &config->routes);
    queue_init(&client->queue);
    handlers_init(&client->handlers);
    list_init(&client->groups);
    list_init(&client->views);
    client->identity.parent = CLIENT_PvmNoParent;
    client->identity.host_name = "";
    list_init(&client->route_watches);
    list_init(&client->lacking);
    list_init(&client->handed);
    list_init(&client->held_peers);
    list_init(&client->roll.givings);
    opts_init(client);
    return client;
}

static void enrol_forget(struct client *client)
{
    mem_free(client->enrol_error);
    client->enrol_error = NULL;
    client->enrol_status = 0;
    client->enrol_pending = false;
}

void client_own_bodies(struct client *client)
{
    for (size_t mid = 1; mid < client->mid_capacity; mid++) {
        struct msg *msg = client->mids[mid];
        for (size_t i = 0; msg && i < msg->fragment_count; i++) {
            struct slice *slice = &msg->fragments[i].slice;
            if (!slice->buf || !slice->buf->release)
                continue;
            const struct slice copy = slice_copy(slice->data, slice->length);
            if (!copy.buf)
                continue;
            slice_drop(slice);
            *slice = copy;
            msg->fragments[i].kind = FRAGMENT_SHARED;
        }
    }
}

void client_leave(struct client *client)
{
    membership_end(client);
    match_clear(client);
    parts_clear(client);
    handlers_drop_staged(&client->handlers);
    peers_clear(client);
    receipts_clear(&client->receipts);
    direct_clear(client);
    requests_clear(client);
    client_forget_group(client, NULL);
    held_view_drop(client, NULL);
    roll_clear(client);
    out_clear(&client->out);
    enrol_forget(client);
    /* The next daemon may have another clock. */
    client->queue.latest_time = client->queue.seen_time = client->notice_time = 0;
    client->multicasts = 0;
    client->settled = client->relayed;
    client->daemon_route = NULL;
    client->daemon_route_wanted = false;
    client->requests_made = 0;
    client->identity.tid = 0;
    client->identity.daemon_tid = 0;
    client->identity.parent = CLIENT_PvmNoParent;
    client->identity.manager = 0;
    client->identity.is_suspended = false;
    client->identity.tracer = (struct client_tracer){0};
}

void client_destroy(struct client *client)
{
    if (!client)
        return;
    client_leave(client);
    for (size_t mid = 1; mid < client->mid_capacity; mid++)
        client_freebuf(client, (int)mid);
    msg_pool_clear(&client->pool);
    reason_lines_fini(&client->main_thread.reasons.lines);
    mem_free(client->mids);
    mem_free(client->free_mids);
    mem_free(client->out.items);
    mem_free(client->host_name);
    client_clear_handlers(client);
    mem_free(client);
}

int client_enrol(struct client *client, uint32_t pid, uint64_t cookie, const char *name)
{
    const struct message message = {
        .type = TM_ENROL,
        .tm_enrol =
            {
                .version = PROTOCOL_VERSION,
                .signature = client->config.signature,
                .pid = pid,
                .cookie = cookie,
                .name = name ? name : "",
            },
    };
    enrol_forget(client);
    const int status = request_queue(client, &message);
    client->enrol_pending = status == 0;
    return status;
}

static int enrol_refused(struct client *client, int status, const char *error)
{
    char *copy = mem_strdup(error ? error : "");
    if (!copy)
        return CLIENT_PvmNoMem;
    client->enrol_pending = false;
    mem_free(client->enrol_error);
    client->enrol_error = copy;
    client->enrol_status = status;
    return 0;
}

#define ADVICE_TO_RELINK "link the program again, or reinstall the Python package"
#define ADVICE_TO_HALT                                                                             \
    "set PVM_VMID to start a second one beside it, or end it with `pvm halt`.\n"                   \
    "A halt interrupts detached runs, and destroys the results of Python jobs without store=. So " \
    "first wait for the runs with `pvm runs NAME wait`, and collect such results with the "        \
    "Python package that started the jobs"

/* A daemon before 5.0.0 accepts any later library, and does not name its release. */
static int refuse_version(struct client *client, const struct wire_tm_enrolled *answer)
{
    const bool is_older = answer->version > PROTOCOL_VERSION;
    const char *daemon =
        str_has_prefix(answer->error, "PVM ") ? answer->error : "a PVM before 5.0.0";
    char own[VERSION_WORDS_BYTES];
    struct strbuf text = {0};
    strbuf_addf(&text, "this program has the library of %s, and the virtual machine runs %s; %s",
                version_words(version_own(), own), daemon,
                is_older ? ADVICE_TO_RELINK : ADVICE_TO_HALT);
    client->enrol_code = is_older ? REASON_LIBRARY_IS_OLDER : REASON_DAEMON_DIFFERS;
    const int status =
        text.failed ? CLIENT_PvmNoMem : enrol_refused(client, CLIENT_PvmBadVersion, text.text);
    strbuf_fini(&text);
    return status;
}

int life_enrolled(struct client *client, const struct wire_tm_enrolled *answer)
{
    if (!client->enrol_pending) {
        client->stats.frames_bad++;
        return 0;
    }
    if (answer->version != PROTOCOL_VERSION)
        return refuse_version(client, answer);
    client->enrol_code = answer->status < 0 ? answer->share_index : REASON_OTHER;
    if (answer->status < 0)
        return enrol_refused(client, answer->status, answer->error);
    if (!tid_is_task((int)answer->tid))
        return enrol_refused(client, CLIENT_PvmSysErr,
                             "the daemon assigned an invalid task id");
    char *host_name = mem_strdup(answer->host_name ? answer->host_name : "");
    if (!host_name)
        return CLIENT_PvmNoMem;
    mem_free(client->host_name);
    client->host_name = host_name;
    client->enrol_pending = false;
    client->enrol_status = 1;
    struct client_identity *identity = &client->identity;
    identity->tid = (int)answer->tid;
    identity->parent = answer->parent ? answer->parent : CLIENT_PvmNoParent;
    identity->daemon_tid = (int)answer->daemon_tid;
    identity->host_name = host_name;
    const struct wire_sink nowhere = {0};
    identity->output = answer->sinks.count > 0 ? answer->sinks.items[0] : nowhere;
    if (identity->trace.tid >= 0) /* else the program refuses to be traced */
        identity->trace = answer->sinks.count > 1 ? answer->sinks.items[1] : nowhere;
    opts_inherit(client);
    return 0;
}

void life_services(struct client *client, const struct wire_tm_services *services)
{
    struct client_identity *identity = &client->identity;
    identity->manager = (int)services->manager;
    identity->tracer = (struct client_tracer){0};
    if (services->tracer.count == 0)
        return;
    const struct wire_tracer *tracer = &services->tracer.items[0];
    identity->tracer = (struct client_tracer){.tid = (int)tracer->tid,
                                              .trace_context = (int)tracer->trace_context,
                                              .trace_tag = tracer->trace_tag,
                                              .output_context = (int)tracer->output_context,
                                              .output_tag = tracer->output_tag,
                                              .buffer = tracer->buffer,
                                              .options = tracer->options};
    str_copy(identity->tracer.mask, sizeof(identity->tracer.mask), tracer->mask);
}

int client_enrolled(struct client *client, const char **error)
{
    if (error)
        *error = client->enrol_error ? client->enrol_error : "";
    return client->enrol_status;
}

enum reason_code client_refusal(const struct client *client)
{
    return client->enrol_code == REASON_OTHER ? REASON_DAEMON_REFUSES : client->enrol_code;
}

const struct client_identity *client_identity(const struct client *client)
{
    return &client->identity;
}

struct client_stats client_stats(const struct client *client)
{
    struct client_stats stats = client->stats;
    stats.messages_queued = client->queue.count;
    return stats;
}
