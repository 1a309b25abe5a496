/* SPDX-License-Identifier: BSD-3-Clause */
/* Judges by what the query servers have found, and acts. */
#include "runs/verbs/restart.h"

#include "base/each.h"
#include "durable/majority.h"
#include "runs/results/fetch.h"
#include "runs/verbs/launch.h"

#include <stdio.h>

static bool is_seen_without_daemon(const void *context, const char *host)
{
    const struct run_client *client = context;
    const struct locator *locator = &client->found.locator;
    const bool is_here = locator_burden(locator, host) > 0 && fetch_is_at_origin(locator);
    ARRAY_EACH(endpoint, client->endpoints, client->count)
        if (str_equal(endpoint->host, is_here ? "" : host))
            return endpoint->daemon == DAEMON_NONE;
    return false;
}

/* True if the daemon at |endpoint| can never get a majority. Appends the hosts without a daemon to
 * |gone|. */
static bool waits_in_vain(const struct run_client *client, const struct query_endpoint *endpoint,
                          struct strbuf *gone)
{
    const size_t count = words_count(&endpoint->table);
    size_t left = count;
    WORDS_EACH(host, &endpoint->table) {
        if (is_seen_without_daemon(client, host))
            text_addf(gone, "%s%s", left-- < count ? ", " : "", host);
    }
    return majority_lacks_hosts(left, count) ||
           majority_lacks_votes(strbuf_text(&endpoint->voters), is_seen_without_daemon, client);
}

/* True if any daemon was halted. */
static bool halt_hopeless_daemons(struct run_client *client, struct strbuf *error)
{
    bool has_halted = false;
    for (size_t i = 0; i < client->count; i++) {
        struct query_endpoint *endpoint = &client->endpoints[i];
        struct strbuf gone = {0};
        if (endpoint->daemon == DAEMON_WAITS && waits_in_vain(client, endpoint, &gone)) {
            if (!has_halted)
                fprintf(stderr,
                        "pvm run: the virtual machine of %s has ended on %s, after its work or by "
                        "a reboot; halting the rest of it\n",
                        client->name, gone.text);
            run_client_request(client, i, REQUEST_HALT, 0, &(struct record){0}, error);
            endpoint->daemon = DAEMON_NONE;
            has_halted = true;
        }
        strbuf_fini(&gone);
    }
    return has_halted;
}

static void bring_holders_back(struct restart *restart, struct strbuf *error)
{
    struct run_client *client = restart->client;
    const struct locator *locator = &client->found.locator;
    if (!restart->has_told)
        fprintf(stderr, "pvm run: %s has lost %s%s%s, with its journal; trying to add that again\n",
                client->name, locator->holders[0], *locator->holders[1] ? " and " : "",
                locator->holders[1]);
    restart->has_told = true;
    struct record answer;
    if (!restart->was_refused &&
        run_client_request(client, client->best, REQUEST_RETURN, 0, &answer, error))
        restart->was_refused = request_is(&answer, ANSWER_DONE) && answer.number == 1;
    run_client_probe(client, error);
}

static bool may_go_on(const struct run_client *client, bool has_halted)
{
    const struct locator *locator = &client->found.locator;
    /* Sites kill daemons on login hosts, which leaves no trace. */
    bool has_restarted = has_halted || locator_has_cluster(locator);
    ARRAY_EACH(endpoint, client->endpoints, client->count) {
        if (endpoint->daemon == DAEMON_WAITS || endpoint->daemon == DAEMON_FOREIGN)
            return false;
        has_restarted |= endpoint->has_rebooted;
    }
    return has_restarted && client->found.finding == FOUND_STORED && !run_client_missing(client) &&
           !locator_is_over(locator) && !locator->is_paused;
}

void restart_recover(void *context, struct strbuf *error)
{
    struct restart *restart = context;
    struct run_client *client = restart->client;
    restart->was_idle = true;
    if (restart->aim == RESTART_NOTHING)
        return;
    if (client->found.finding == FOUND_LEADERLESS) {
        if (restart->aim >= RESTART_RETURN)
            bring_holders_back(restart, error);
        return;
    }
    const bool has_halted = halt_hopeless_daemons(client, error);
    restart->has_halted |= has_halted;
    if (has_halted && client->found.finding == FOUND_BUSY &&
        run_client_outwait(client, false, error) < 0)
        return;
    if (restart->aim < RESTART_PAUSED || !may_go_on(client, restart->has_halted))
        return;
    fprintf(stderr, "pvm run: hosts of %s have restarted; resuming it from the journal on %s\n",
            client->name, run_client_host(client));
    restart->has_halted = false;
    launch_again(client, false, restart->aim == RESTART_PAUSED, error);
}
