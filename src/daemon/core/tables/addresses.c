/* SPDX-License-Identifier: BSD-3-Clause */
/* Compares, merges and describes lists of addresses. */
#include "core/tables/addresses.h"

#include "base/each.h"
#include "core/tables/answer.h"
#include "core/tables/host.h"

#include <string.h>

enum { IP_BYTES = 16, RESOLVED_MAX = ANSWER_ADDRESSES_MAX / 2 };

static bool has_ip(struct wire_address_list list, struct wire_bytes ip)
{
    ARRAY_EACH(address, list.items, list.count) {
        const struct wire_bytes other = address->ip;
        if (other.length == ip.length && memcmp(other.data, ip.data, ip.length) == 0)
            return true;
    }
    return false;
}

static bool is_loopback(struct wire_bytes ip)
{
    static const uint8_t ipv4[] = {[10] = 0xff, 0xff, 127};
    static const uint8_t ipv6[IP_BYTES] = {[IP_BYTES - 1] = 1};
    return ip.length == IP_BYTES &&
           (memcmp(ip.data, ipv4, sizeof(ipv4)) == 0 || memcmp(ip.data, ipv6, sizeof(ipv6)) == 0);
}

bool addresses_overlap(struct wire_address_list a, struct wire_address_list b)
{
    ARRAY_EACH(address, a.items, a.count) {
        if (has_ip(b, address->ip))
            return true;
    }
    return false;
}

bool addresses_are_loopback(struct wire_address_list addresses)
{
    ARRAY_EACH(address, addresses.items, addresses.count)
        if (!is_loopback(address->ip))
            return false;
    return true;
}

/* A resolved loopback address is a tunnel's near end, and means nothing to other hosts. */
int addresses_merge(struct arena *arena, struct wire_address_list *merged,
                    struct wire_address_list resolved, struct wire_address_list reported)
{
    struct wire_address items[ANSWER_ADDRESSES_MAX];
    struct wire_address_list list = {.items = items};
    for (size_t i = 0; i < resolved.count && list.count < RESOLVED_MAX; i++) {
        if (is_loopback(resolved.items[i].ip) || has_ip(list, resolved.items[i].ip))
            continue;
        items[list.count] = resolved.items[i];
        items[list.count++].port = reported.items[0].port;
    }
    ARRAY_EACH(address, reported.items, reported.count) {
        if (has_ip(list, address->ip))
            continue;
        if (list.count < ANSWER_ADDRESSES_MAX)
            items[list.count++] = *address;
        else if (is_loopback(address->ip) && !is_loopback(items[list.count - 1].ip))
            items[list.count - 1] = *address;
    }
    return wire_addresses_copy(arena, merged, items, list.count);
}

void addresses_prefer(struct wire_address *items, size_t count, const struct wire_address *other)
{
    for (size_t i = 1; i < count && other->ip.length == IP_BYTES; i++) {
        const uint8_t *best = items[0].ip.data, *ip = items[i].ip.data, *goal = other->ip.data;
        size_t at = 0;
        if (items[0].ip.length != IP_BYTES || items[i].ip.length != IP_BYTES ||
            is_loopback(items[i].ip))
            continue;
        while (at < IP_BYTES - 1 && ip[at] == best[at])
            at++;
        if ((ip[at] ^ goal[at]) < (best[at] ^ goal[at])) {
            const struct wire_address former = items[0];
            items[0] = items[i];
            items[i] = former;
        }
    }
}

void addresses_describe(struct strbuf *text, struct wire_address_list addresses)
{
    bool is_first = true;
    ARRAY_EACH(address, addresses.items, addresses.count) {
        if (!is_first && is_loopback(address->ip))
            continue;
        strbuf_addf(text, "%s", is_first ? "" : ", ");
        address_write_ip(text, address);
        is_first = false;
    }
}
