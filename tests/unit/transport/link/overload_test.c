/* SPDX-License-Identifier: BSD-3-Clause */
/* The retries of a daemon with many peers, beside those of one with few. Node 0 is that daemon, 1
 * is silent, and 2 answers. */
#include "net.h"
#include "tap.h"

enum { FEW = 3, MANY = 65 };

static struct net net;
static unsigned hellos, to_silent;

static bool count_packet(struct net *unused, struct net_packet *packet)
{
    hellos += packet->from == 0 && packet->bytes[0] == 1;
    to_silent += packet->from == 0 && packet->to == 1;
    return packet->to != 1;
}

static void start(unsigned nodes)
{
    net_init(&net, nodes, 1);
    for (unsigned i = 0; i < nodes; i++) {
        struct mesh_config config = net_config(&net, i);
        config.dead_after_ns = 20 * SECOND;
        net_start(&net, i, &config);
        if (i)
            net_join(&net, 0, i);
    }
    net_say(&net, 0, 1, "x");
    net_say(&net, 0, 2, "x");
    net_run(&net, SECOND);
    net.on_packet = count_packet;
    hellos = to_silent = 0;
}

/* Datagrams to the silent peer in 2 s, after an answer of the other that took |answer_ns|. */
static unsigned retries(unsigned nodes, uint64_t answer_ns)
{
    start(nodes);
    net.on_packet = NULL;
    net.socket_bytes = 1 << 20;
    net.nodes[2].stalled_until_ns = net.now_ns + answer_ns;
    net_say(&net, 0, 2, "x");
    net_run(&net, answer_ns + 10 * MS);
    net.on_packet = count_packet;
    net_say(&net, 0, 1, "x");
    net_run(&net, 2 * SECOND);
    printf("# %u datagrams with %u peers\n", to_silent, nodes - 1);
    net_fini(&net);
    return to_silent;
}

static void fewer_retries(void)
{
    const unsigned few = retries(FEW, MS), many = retries(MANY, MS);
    OK(many >= 8 && 2 * many <= few, "in a crowd each retry is one datagram");
    OK(retries(MANY, SECOND) <= 3, "and a late answer of any peer puts it off");
    OK(retries(FEW, SECOND) >= few - 2, "with few peers it does not");
}

static void keys_of_silent_peer(void)
{
    for (int is_bare = 0; is_bare < 2; is_bare++) {
        start(MANY);
        mesh_peer_accept_bare(net.nodes[0].mesh, net_id(1), is_bare);
        for (int second = 1; second <= 16; second++) {
            if (is_bare)
                mesh_send_note(net.nodes[0].mesh, net_id(1), "x", 1, net.now_ns);
            else if (second == 1)
                net_say(&net, 0, 1, "x");
            net_run(&net, SECOND);
            if (second == 8)
                EQUAL(hellos, 0, "a peer that may be busy gets no key exchange");
        }
        OK(hellos > 0, "one that stays silent may have lost its keys");
        net_fini(&net);
    }
}

static void unreachable_host(void)
{
    start(MANY);
    mesh_unreachable(net.nodes[0].mesh, &net.nodes[1].address, net.now_ns);
    net_run(&net, SECOND);
    EQUAL(to_silent, 0, "in a crowd an ICMP error starts no search");
    net_fini(&net);
}

int main(void)
{
    TEST(fewer_retries);
    TEST(keys_of_silent_peer);
    TEST(unreachable_host);
    return tap_done();
}
