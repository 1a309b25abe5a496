/* SPDX-License-Identifier: BSD-3-Clause */
/* Orders this computer's addresses by its routes and by the login of ssh. */
#include "pvmd/hosts/own_addresses.h"

#include "base/each.h"
#include "pvmd/common/address.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { IP_TEXT_BYTES = 64 };

struct choice {
    struct net_address *addresses;
    size_t count;
};

/* The last place is kept for loopback, which always connects two daemons of one computer. */
static void offer(struct choice *choice, const struct net_address *address)
{
    if (choice->count >= ANSWER_ADDRESSES_MAX - (net_address_is_loopback(address) ? 0U : 1U))
        return;
    ARRAY_EACH(known, choice->addresses, choice->count) {
        if (memcmp(known->ip, address->ip, sizeof(address->ip)) == 0)
            return;
    }
    choice->addresses[choice->count++] = *address;
}

/* Another computer may have one of our addresses, such as that of a container bridge. */
static void offer_sources(struct choice *choice, const struct wire_address *peers, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct mesh_address peer;
        struct net_address source;
        if (address_from_wire(&peers[i], &peer) < 0)
            continue;
        const struct net_address to = address_from_mesh(&peer);
        if (!netif_is_own(&to) && netif_source(&to, &source) == 0)
            offer(choice, &source);
    }
}

/* SSH_CONNECTION holds the address and port of the client, then those of the server. */
static void offer_login(struct choice *choice)
{
    const char *connection = getenv("SSH_CONNECTION");
    char text[IP_TEXT_BYTES];
    struct net_address address;
    if (connection && sscanf(connection, "%*s %*s %63s", text) == 1 &&
        net_address_parse(&address, text) == 0 && !net_address_is_loopback(&address) &&
        netif_is_own(&address))
        offer(choice, &address);
}

/* No network has a route of its own to an address for documentation (RFC 5737). */
static void offer_default_route(struct choice *choice)
{
    struct net_address anywhere;
    struct net_address source;
    if (net_address_parse(&anywhere, "203.0.113.1") == 0 && netif_source(&anywhere, &source) == 0)
        offer(choice, &source);
}

size_t own_addresses(const struct config *config, const char *name,
                     struct net_address addresses[ANSWER_ADDRESSES_MAX])
{
    struct choice choice = {.addresses = addresses};
    struct net_address named;
    struct net_address all[ANSWER_ADDRESSES_MAX];
    if (!config->loopback_only && net_address_parse(&named, name) == 0 && netif_is_own(&named))
        offer(&choice, &named);
    if (!config->loopback_only && config->is_new_host) {
        offer_login(&choice);
        offer_sources(&choice, config->join.master_addresses, config->join.master_address_count);
    }
    const size_t count = netif_list(all, ARRAY_LEN(all));
    if (!config->loopback_only && count == ARRAY_LEN(all))
        offer_default_route(&choice);
    ARRAY_EACH(address, all, count) {
        if (!config->loopback_only || net_address_is_loopback(address))
            offer(&choice, address);
    }
    return choice.count;
}

void own_addresses_facing(const struct host_start *start, struct facing *facing)
{
    struct choice choice = {.addresses = facing->addresses};
    offer_sources(&choice, start->addresses, start->address_count);
    for (size_t i = 0; i < start->master_address_count; i++) {
        struct mesh_address own;
        if (address_from_wire(&start->master_addresses[i], &own) == 0) {
            const struct net_address address = address_from_mesh(&own);
            offer(&choice, &address);
        }
    }
    facing->count = start->master_address_count ? choice.count : 0;
    for (size_t i = 0; i < facing->count; i++) {
        facing->addresses[i].port = start->master_addresses[0].port;
        facing->wire[i] = address_to_wire(&facing->addresses[i]);
    }
}
