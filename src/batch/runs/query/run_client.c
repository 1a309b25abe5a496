/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Looks for a run, and sends it requests.
 *
 * The client first forks a query server on this computer, and sends it REQUEST_FIND. If the run is
 * in no virtual machine here, it forks a visitor too, which brings a query server to each host of
 * the locator. All further requests go to the endpoint with the best answer. When that endpoint
 * ends or answers ANSWER_GONE, the run has moved: the search begins anew, and the request is
 * repeated. So a request must do no harm if it comes twice.
 */
#include "runs/query/run_client.h"

#include "base/each.h"
#include "base/mem.h"
#include "runs/journal/registry.h"
#include "runs/query/query_server.h"

#include <stdio.h>
#include <string.h>

enum { PATIENCE_MS = 2000, LOGIN_PAUSE_MS_MAX = 60000, END_PAUSE_MS = 100, END_TRIES = 30 };
enum { SEARCH_TRIES = 3, RELAUNCHES_MAX = 3 };

static void note_if_ended(struct run_client *client, const struct record *record)
{
    for (size_t i = 0; record->type == RECORD_WORKER_END && i < client->count; i++)
        client->endpoints[i].has_ended |= client->endpoints[i].number == record->number;
}

bool run_client_exchange(struct run_client *client, size_t index, const struct strbuf *request,
                         struct record *answer, struct strbuf *error)
{
    const struct query_endpoint *endpoint = &client->endpoints[index];
    struct record record;
    if (endpoint->has_ended)
        return false;
    record_put(&endpoint->child->channel.out, RECORD_BATCH, endpoint->number, request->text,
               request->length);
    child_channel_excuse(endpoint->child,
                         "waiting for an answer about %s from %s; see `pvm status`",
                         *client->name ? client->name : "its runs",
                         *endpoint->host ? endpoint->host : "this computer or its virtual machine");
    while (child_channel_next(endpoint->child, &record, error)) {
        note_if_ended(client, &record);
        if (record.number != endpoint->number)
            continue;
        if (record.type != RECORD_BATCH)
            return false;
        text_cut(&client->answer, 0);
        text_add_rest(&client->answer, record.body);
        struct rd rest = text_reader(&client->answer);
        return record_next(&rest, answer);
    }
    return false;
}

bool run_client_request(struct run_client *client, size_t index, enum request_type type,
                        uint64_t number, struct record *answer, struct strbuf *error)
{
    struct strbuf request = {0};
    request_put(&request, type, number, NULL, 0);
    const bool has_answer = run_client_exchange(client, index, &request, answer, error);
    strbuf_fini(&request);
    return has_answer;
}

/* ---- finding ---- */

bool run_client_is_live(const struct run_client *client)
{
    return client->found.finding == FOUND_LIVE;
}

bool run_client_is_foreign(const struct run_client *client)
{
    enum daemon_state state = DAEMON_UNKNOWN;
    ARRAY_EACH(endpoint, client->endpoints, client->count)
        state = MAX_OF(state, endpoint->daemon);
    return client->found.finding == FOUND_BUSY && state == DAEMON_FOREIGN;
}

void run_client_explain_foreign(const struct run_client *client, struct strbuf *text)
{
    const char *machine = client->found.locator.machine;
    char choice[PATH_BYTES] = "";
    if (*machine)
        path_format(choice, "PVM_VMID=%s ", machine);
    text_fail(text,
              "%s is in a virtual machine of another release, which takes no orders from this one; "
              "`pvm runs %s wait` and `fetch` still work. To end that machine, run `%spvm "
              "halt` on %s or any other of its hosts; a host without PVM has the command in "
              "~/.local/bin. The run keeps its finished jobs, and you can then resume or remove it "
              "with this release. The halt also interrupts the other runs there, and destroys the "
              "results of Python jobs without store=, so first collect those with the Python "
              "package that started them",
              client->name, client->name, choice, run_client_host(client));
}

static bool is_better(const struct found *a, const struct found *b)
{
    if (a->finding != b->finding)
        return a->finding > b->finding;
    if (a->term != b->term)
        return a->term > b->term;
    return a->length > b->length || !b->locator.id;
}

/* The login nodes of a cluster share one name and one home. So a holder's name may have led to a
 * computer that sees its journal, but not its processes. On this computer a changed host name is
 * more likely, unless the controller of a run with slurm= was here. */
static void note_elsewhere(struct query_endpoint *endpoint, const struct found *found)
{
    const struct locator *locator = &found->locator;
    const char *holder = endpoint->host;
    *endpoint->elsewhere = '\0';
    if (found->finding != FOUND_BUSY &&
        (found->finding != FOUND_STORED || locator_is_over(locator)))
        return;
    if (!*holder && locator_burden(locator, locator->holders[0]) > 0 &&
        locator_has_cluster(locator))
        holder = locator->holders[0];
    for (size_t i = 0; i + 1 < words_count(&found->elsewhere); i += 2) {
        if (str_equal(words_at(&found->elsewhere, i), holder)) {
            str_copy(endpoint->elsewhere, sizeof(endpoint->elsewhere),
                     words_at(&found->elsewhere, i + 1));
            endpoint->daemon = DAEMON_UNKNOWN;
        }
    }
}

/* False without an answer. */
static bool probe_endpoint(struct run_client *client, size_t index, struct strbuf *error)
{
    struct record answer;
    struct found found = {0};
    const bool has_answer = run_client_request(
        client, index, REQUEST_FIND, client->wants_stored ? FIND_STORED : 0, &answer, error);
    if (has_answer)
        found_read(&answer, &found);
    text_append(&client->sources, &found.sources);
    struct query_endpoint *endpoint = &client->endpoints[index];
    endpoint->daemon = found.daemon;
    endpoint->has_rebooted = found.has_rebooted;
    note_elsewhere(endpoint, &found);
    text_cut(&endpoint->table, 0);
    text_append(&endpoint->table, &found.table);
    text_cut(&endpoint->voters, 0);
    text_append(&endpoint->voters, &found.voters);
    if (found.locator.id && is_better(&found, &client->found)) {
        const struct found worse = client->found;
        client->found = found;
        client->best = index;
        found = worse;
    }
    found_fini(&found);
    return has_answer;
}

static void add_endpoint(struct run_client *client, struct child_channel *child, uint64_t number,
                         struct rd host)
{
    need_memory(MEM_GROW(&client->endpoints, &client->capacity, client->count + 1) == 0);
    struct query_endpoint *endpoint = &client->endpoints[client->count++];
    *endpoint = (struct query_endpoint){.child = child, .number = number};
    string_of_rest(endpoint->host, sizeof(endpoint->host), host);
}

static bool open_near(struct run_client *client, struct strbuf *error)
{
    struct query query = {client->name, client->id, NULL, client->is_local, remote_query_reach};
    if (child_channel_open(&client->near, query_server_main, &query, error) < 0)
        return false;
    add_endpoint(client, &client->near, 0, rd_init("", 0));
    return true;
}

/* True if the visitor is a guest in a virtual machine that runs here already. */
static bool open_far(struct run_client *client, const struct remote_visit *visit,
                     struct strbuf *error)
{
    struct options options = {0};
    struct strbuf names = {0};
    struct record record;
    remote_query_hosts(visit->locator, false, &options);
    const struct host_list *list = &(visit->options ? visit->options : &options)->host_list;
    ARRAY_EACH(host, list->hosts, list->count)
        if (host->kind == LISTED_NAMED)
            text_addf(&names, "%s%s", names.length ? ", " : "", strbuf_text(&host->name));
    if (list->count > 0)
        child_channel_open(&client->far, remote_query, (void *)visit, error);
    client->far.speaker = visit->speaker;
    child_channel_excuse(&client->far, "logging in to %.300s, to look for %s",
                         names.length ? names.text : "its hosts",
                         *client->name ? client->name : "runs");
    strbuf_fini(&names);
    options_fini(&options);
    bool is_guest = client->far.pid > 0;
    while (child_channel_next(&client->far, &record, error) && record.type != RECORD_SETTLED) {
        is_guest &= record.type != RECORD_CONNECTED;
        if (record.type == RECORD_BOUND && visit->options)
            host_list_take_binding(&visit->options->host_list, record.number, record.body);
        if (record.type == RECORD_WORKER_NEW)
            add_endpoint(client, &client->far, record.number, record.body);
        note_if_ended(client, &record);
        if (request_is(&record, ANSWER_REFUSED))
            text_addf(&client->refused, "%.*s%c", (int)rd_left(&record.body),
                      (const char *)record.body.at, 0);
    }
    return is_guest;
}

void run_client_visit(struct run_client *client, const struct remote_visit *visit,
                      struct strbuf *error)
{
    if (open_near(client, error))
        open_far(client, visit, error);
}

static void close_endpoints(struct run_client *client)
{
    child_channel_close(&client->near, true);
    child_channel_close(&client->far, false);
    found_fini(&client->found);
    strbuf_fini(&client->sources);
    for (size_t i = 0; i < client->count; i++) {
        strbuf_fini(&client->endpoints[i].table);
        strbuf_fini(&client->endpoints[i].voters);
    }
    client->count = client->best = 0;
}

/* A query server ends if its host loses the majority meanwhile. */
static void search_here(struct run_client *client, struct strbuf *error)
{
    for (int tries = 0; tries < SEARCH_TRIES; tries++) {
        close_endpoints(client);
        if (!open_near(client, error) || probe_endpoint(client, 0, error) || signal_to_end())
            return;
    }
}

/* Has the endpoint log in to the computer that has the run, and pass all requests on. */
static void follow_elsewhere(struct run_client *client, size_t index, struct strbuf *error)
{
    const char *computer = client->endpoints[index].elsewhere;
    struct strbuf request = {0};
    struct record answer;
    if (!*computer || words_have(&client->refused, computer))
        return;
    request_put(&request, REQUEST_FORWARD, 0, computer, strlen(computer));
    if (run_client_exchange(client, index, &request, &answer, error) &&
        request_is(&answer, ANSWER_DONE))
        run_client_probe(client, error);
    else
        words_add(&client->refused, computer);
    strbuf_fini(&request);
}

/* Returns as open_far(). */
static bool search_once(struct run_client *client, const char *speaker, struct strbuf *error)
{
    const struct remote_visit visit = {&client->found.locator, NULL, REMOTE_QUERY_MACHINE, speaker,
                                       &client->refused};
    bool is_guest = false;
    search_here(client, error);
    client->id = client->found.locator.id ? client->found.locator.id : client->id;
    if (client->found.locator.id && client->found.finding < FOUND_LEADERLESS && !client->is_local)
        is_guest = open_far(client, &visit, error);
    for (size_t i = 1; i < client->count && !run_client_is_live(client); i++)
        probe_endpoint(client, i, error);
    for (size_t i = 0; i < client->count && !run_client_is_live(client) && !client->is_local; i++)
        follow_elsewhere(client, i, error);
    return is_guest;
}

/* The machine of a run that has just ended may halt under a guest, which then misses a journal. */
static void search_run(struct run_client *client, const char *speaker, struct strbuf *error)
{
    for (int tries = 0; tries < SEARCH_TRIES; tries++) {
        if (!search_once(client, speaker, error) || !run_client_missing(client) ||
            error->length > 0 || signal_to_end())
            return;
    }
}

static void explain_absence(const struct run_client *client, struct strbuf *text)
{
    const struct found *found = &client->found;
    const char *first = found->locator.holders[0], *second = found->locator.holders[1];
    if (signal_to_end())
        text_fail(text, "interrupted; `pvm runs` shows whether %s still runs", client->name);
    else if (found->finding == FOUND_LEADERLESS)
        text_fail(text,
                  "%s has no controller, because its journal is on %s%s%s, where none can start; "
                  "`pvm add %s` tries that host again, and `pvm runs %s resume --force` resumes "
                  "the run from an older journal",
                  client->name, first, *second ? " and " : "", second, first, client->name);
    else if (found->remark.length > 0)
        text_fail(text, "%s", found->remark.text);
    else if (found->locator.id)
        text_fail(text,
                  "no journal of %s can be reached; it was last on %s%s%s, so check that host, or "
                  "forget the run by `pvm runs %s remove --force`",
                  client->name, first, *second ? " and " : "", second, client->name);
    else
        text_fail(text, "there is no detached run \"%s\"; `pvm runs` lists them", client->name);
}

/* |speaker| is that of struct remote_visit. */
static void look_for_run(struct run_client *client, const char *speaker, struct strbuf *error)
{
    void (*const recover)(void *context, struct strbuf *error) = client->recover;
    search_run(client, speaker, error);
    if (!recover || client->is_local || !client->found.locator.id || run_client_is_live(client) ||
        error->length > 0)
        return;
    client->recover = NULL; /* it may look for the run itself, and must not be called again */
    recover(client->context, error);
    client->recover = recover;
}

bool run_client_is_cut_off(const struct run_client *client)
{
    return client->count > 0 && client->endpoints[0].daemon == DAEMON_WAITS;
}

static bool is_awaited(const struct run_client *client, struct strbuf *error)
{
    const struct found *found = &client->found;
    if (!client->is_patient || error->length > 0 || signal_to_end())
        return false;
    return found->finding == FOUND_LEADERLESS ||
           (found->finding != FOUND_LIVE && found->locator.id && run_client_is_cut_off(client) &&
            !locator_is_over(&found->locator) && !run_client_unreached(client));
}

static void tell_wait(const struct run_client *client)
{
    struct strbuf text = {0};
    if (client->found.finding == FOUND_LEADERLESS)
        explain_absence(client, &text);
    else
        text_addf(&text,
                  "%s has no controller that can be reached, and this computer reaches no majority "
                  "of its hosts; check these and the network, or continue without them by `pvm "
                  "runs %s resume --force`",
                  client->name, client->name);
    fprintf(stderr, "pvm run: %s; waiting\n", text.text);
    strbuf_fini(&text);
}

/* Many logins could get us banned, so meanwhile only this computer is asked. */
static void pause_logins(struct run_client *client, int pause_ms, struct strbuf *error)
{
    for (; pause_ms > 0 && is_awaited(client, error); pause_ms -= PATIENCE_MS) {
        poll(NULL, 0, PATIENCE_MS);
        search_here(client, error);
    }
}

int run_client_find(struct run_client *client, struct strbuf *error)
{
    look_for_run(client, "pvm run", error);
    if (is_awaited(client, error))
        tell_wait(client);
    for (int ms = PATIENCE_MS; is_awaited(client, error); ms = MIN_OF(2 * ms, LOGIN_PAUSE_MS_MAX)) {
        pause_logins(client, ms, error);
        look_for_run(client, NULL, error);
    }
    if (client->found.finding == FOUND_NOTHING || client->found.finding == FOUND_LEADERLESS)
        explain_absence(client, error);
    else
        registry_save(&client->found.locator);
    return text_status(error);
}

void run_client_probe(struct run_client *client, struct strbuf *error)
{
    found_fini(&client->found);
    for (size_t i = 0; i < client->count && !run_client_is_live(client); i++)
        probe_endpoint(client, i, error);
}

int run_client_refresh(struct run_client *client, struct strbuf *error)
{
    found_fini(&client->found);
    probe_endpoint(client, client->best, error);
    const bool is_there = run_client_is_live(client) || run_client_is_foreign(client);
    return is_there ? 0 : run_client_find(client, error);
}

void run_client_close(struct run_client *client)
{
    close_endpoints(client);
    mem_free(client->endpoints);
    strbuf_fini(&client->answer);
    strbuf_fini(&client->refused);
    client->endpoints = NULL;
    client->capacity = 0;
}

const char *run_client_host(const struct run_client *client)
{
    const char *host = client->endpoints[client->best].host;
    return *host && !run_client_is_live(client) ? host : client->found.source;
}

const char *run_client_unreached(const struct run_client *client)
{
    const struct locator *locator = &client->found.locator;
    if (run_client_is_live(client))
        return NULL;
    ARRAY_EACH(endpoint, client->endpoints, client->count)
        if (*endpoint->elsewhere)
            return endpoint->elsewhere;
    WORDS_EACH(host, &client->refused)
        if (locator_is_holder(locator, host) && !words_have(&client->sources, host))
            return host;
    return NULL;
}

void run_client_explain_missing(const struct run_client *client, const char *host,
                                struct strbuf *text)
{
    text_fail(text,
              "%s may still run on %s, which cannot be reached; if that host is gone, `pvm runs %s "
              "resume --force` resumes the run from the journal on %s",
              client->name, host, client->name, run_client_host(client));
}

const char *run_client_missing(const struct run_client *client)
{
    const struct locator *locator = &client->found.locator;
    ARRAY_EACH(endpoint, client->endpoints, client->count)
        if (*endpoint->elsewhere)
            return run_client_unreached(client);
    if (str_equal(client->found.source, REGISTRY_FIRST_SOURCE))
        return NULL; /* a power cut came before its first controller */
    for (size_t i = 0; i < ARRAY_LEN(locator->holders) && !run_client_is_live(client); i++)
        if (*locator->holders[i] && !words_have(&client->sources, locator->holders[i]))
            return locator->holders[i];
    return NULL;
}

static bool has_reached(const struct run_client *client, const char *host)
{
    for (size_t i = 0; i < client->count; i++)
        if (str_equal(client->endpoints[i].host, host))
            return true;
    return words_have(&client->sources, host);
}

const char *run_client_missing_copy(const struct run_client *client, const struct catalog *catalog)
{
    WORDS_EACH(host, &catalog->holders)
        if (locator_burden(&client->found.locator, host) == 0 && !has_reached(client, host))
            return host;
    return NULL;
}

/* ---- requests ---- */

int run_client_ask(struct run_client *client, struct strbuf *request, struct record *answer,
                   struct strbuf *error)
{
    const uint8_t type = (uint8_t)request->text[0];
    const bool needs_controller = type == REQUEST_APPEND || type == REQUEST_PUSH;
    int relaunches = 0;
    while (error->length == 0 &&
           (!run_client_exchange(client, client->best, request, answer, error) ||
            request_is(answer, ANSWER_GONE))) {
        if (run_client_find(client, error) < 0 || !needs_controller || run_client_is_live(client))
            continue;
        if (client->relaunch && locator_is_over(&client->found.locator) &&
            relaunches++ < RELAUNCHES_MAX)
            client->relaunch(client, error);
        else
            text_fail(error, "%s has ended meanwhile; repeat the command", client->name);
    }
    strbuf_fini(request);
    if (error->length == 0 && request_is(answer, ANSWER_FAILED))
        text_fail(error, "%s: %.*s", run_client_host(client), (int)rd_left(&answer->body),
                  (const char *)answer->body.at);
    return text_status(error);
}

int run_client_append(struct run_client *client, struct rd records, struct strbuf *error)
{
    struct strbuf request = {0};
    struct record answer;
    request_put(&request, REQUEST_APPEND, 0, records.at, rd_left(&records));
    return run_client_ask(client, &request, &answer, error);
}

int run_client_order(struct run_client *client, enum journal_type type, uint64_t number,
                     const char *text, struct strbuf *error)
{
    struct wr record = {0};
    journal_put(&record, type, number, text, strlen(text));
    const int status = run_client_append(client, written_reader(&record), error);
    wr_fini(&record);
    return status;
}

void run_client_tell_all(struct run_client *client, enum request_type type, struct strbuf *error)
{
    struct record answer;

    for (size_t i = client->count; i-- > 0;)
        run_client_request(client, i, type, 0, &answer, error);
}

static void unlock_journal(struct run_client *client, struct strbuf *error)
{
    struct record answer;
    if (*client->endpoints[client->best].elsewhere &&
        run_client_request(client, client->best, REQUEST_UNLOCK, 0, &answer, error) &&
        request_is(&answer, ANSWER_FAILED))
        text_fail(error, "%.*s", (int)rd_left(&answer.body), (const char *)answer.body.at);
}

/* A standby also has its journal for a moment after the end of the run. */
int run_client_outwait(struct run_client *client, bool halts, struct strbuf *error)
{
    if (halts && client->found.finding == FOUND_BUSY) {
        unlock_journal(client, error);
        run_client_tell_all(client, REQUEST_HALT, error);
    }
    for (int tries = 0; client->found.finding == FOUND_BUSY && tries < END_TRIES; tries++) {
        poll(NULL, 0, END_PAUSE_MS);
        run_client_probe(client, error);
    }
    return client->found.finding == FOUND_NOTHING ? run_client_find(client, error) : 0;
}
