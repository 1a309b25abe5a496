/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the paths from the mesh and from the rules for carriers. */
#include "pvmd/carry/paths.h"

#include "base/report.h"
#include "os/clock.h"
#include "pvmd/carry/carrier.h"
#include "pvmd/common/address.h"

#define UNREACHED_NS UINT64_C(3000000000) /* a relay would have been found by then */

enum { UNREACHED_MAX = 8 };

static bool next_loss(const struct daemon *daemon, size_t *position, struct carry_loss *loss)
{
    return daemon->carriers && carry_next_loss(daemon->carriers->rules, position, loss);
}

static bool is_lost(const struct daemon *daemon, const char *name)
{
    struct carry_loss loss;
    for (size_t position = 0; next_loss(daemon, &position, &loss);) {
        if (str_equal(loss.name, name))
            return true;
    }
    return false;
}

static bool is_in_table(const struct daemon *daemon, const char *name)
{
    for (size_t i = 0; i < daemon->peers.count; i++) {
        const char *known = node_host_name(daemon->node, daemon->peers.entries[i].key);
        if (known && str_equal(known, name))
            return true;
    }
    return false;
}

void paths_report(const struct daemon *daemon, struct strbuf *report)
{
    struct carry_loss loss;
    for (size_t position = 0; next_loss(daemon, &position, &loss);) {
        report_text(report, "host", loss.name);
        report_text(report, "path", "ssh");
        report_us(report, "lost", (clock_now_ns() - loss.since_ns) / 1000);
        report_text(report, "why", loss.why);
        if (!is_in_table(daemon, loss.name))
            report_number(report, "removed", 1);
        report_end(report);
    }
    for (size_t i = 0; i < daemon->peers.count; i++) {
        const uint64_t peer = daemon->peers.entries[i].key;
        const char *name = node_host_name(daemon->node, peer), *through = NULL;
        uint64_t relay;
        if (mesh_peer_relay(daemon->mesh, peer, &relay))
            through = node_host_name(daemon->node, relay);
        if (!name || (!through && !mesh_peer_is_carried(daemon->mesh, peer)) ||
            is_lost(daemon, name))
            continue;
        report_text(report, "host", name);
        report_text(report, "path", through ? "relay" : "ssh");
        if (through)
            report_text(report, "relay", through);
        report_end(report);
    }
}

void paths_report_addresses(const struct daemon *daemon, struct strbuf *report)
{
    for (size_t i = 0; i < daemon->peers.count; i++) {
        const uint64_t peer = daemon->peers.entries[i].key;
        const char *name = node_host_name(daemon->node, peer);
        const struct mesh_address *path = mesh_peer_address(daemon->mesh, peer);
        if (!name || !path)
            continue;
        const struct net_address address = address_from_mesh(path);
        char text[64];
        if (net_address_is_loopback(&address))
            continue;
        net_address_text(&address, text, sizeof(text));
        report_text(report, "host", name);
        report_text(report, "address", text);
        report_end(report);
    }
}

void paths_report_unreached(const struct daemon *daemon, struct strbuf *report)
{
    const uint64_t now_ns = clock_now_ns();
    struct strbuf names = {0};
    size_t count = 0;
    for (size_t i = 0; i < daemon->peers.count && count < UNREACHED_MAX; i++) {
        const uint64_t peer = daemon->peers.entries[i].key;
        const uint64_t asking_ns = mesh_peer_asking_ns(daemon->mesh, peer);
        const char *name = node_host_name(daemon->node, peer);
        if (name && asking_ns && asking_ns + UNREACHED_NS < now_ns)
            strbuf_addf(&names, "%s%s", count++ ? " " : "", name);
    }
    if (count)
        report_text(report, "unreached", strbuf_text(&names));
    strbuf_fini(&names);
}
