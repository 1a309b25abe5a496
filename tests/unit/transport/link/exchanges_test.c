/* SPDX-License-Identifier: BSD-3-Clause */
/* The pace of key exchanges (link/exchanges.h). Node 0 knows all others, and has no keys yet. */
#include "net.h"
#include "tap.h"

enum { PEERS = 200, OPEN_MAX = 33, PER_PERIOD = 8 };

static struct net net;
static bool was_called[PEERS + 1];
static unsigned called;

static bool count_call(struct net *unused, struct net_packet *packet)
{
    if (packet->from == 0 && packet->bytes[0] == 1 && !was_called[packet->to]) {
        was_called[packet->to] = true;
        called++;
    }
    return true;
}

static void start(uint64_t trip_ns)
{
    net_init(&net, PEERS + 1, 1);
    net_start_all(&net);
    for (unsigned i = 1; i <= PEERS; i++)
        net_join(&net, 0, i);
    net.delay_ns = trip_ns / 2;
    net.on_packet = count_call;
    memset(was_called, 0, sizeof(was_called));
    called = 0;
}

static void say_to_all(void)
{
    for (unsigned i = 1; i <= PEERS; i++)
        net_say(&net, 0, i, "x");
}

static unsigned count_reached(void)
{
    unsigned count = 0;
    for (unsigned i = 1; i <= PEERS; i++)
        count += net.nodes[i].controls > 0;
    return count;
}

static void lone_call(void)
{
    start(MS);
    unsigned prompt = 0;
    for (unsigned i = 1; i <= 20; i++) {
        net_say(&net, 0, i, "x");
        prompt += net_await(&net, &net.nodes[i].controls, 1, 2 * MS);
        net_run(&net, 10 * MS);
    }
    EQUAL(prompt, 20, "a lone call begins at once, into either half of the ring");
    net_fini(&net);
}

static void distant_peers(void)
{
    start(80 * MS);
    say_to_all();
    net_run(&net, 79 * MS);
    EQUAL(called, OPEN_MAX, "a bounded number of calls is open");
    unsigned last = PEERS;
    while (was_called[last])
        last--;
    mesh_send_note(net.nodes[0].mesh, net_id(last), "!", 1, net.now_ns);
    net_pump_all(&net);
    OK(was_called[last], "a call for a note does not wait");
    while (was_called[last])
        last--;
    net_say(&net, 0, last, "vote");
    mesh_peer_hurry(net.nodes[0].mesh, net_id(last));
    net_pump_all(&net);
    OK(was_called[last], "nor does the call of a hurried link");
    net_run(&net, 800 * MS);
    EQUAL(count_reached(), PEERS, "distance is not taken for overload");
    net_fini(&net);
}

static void dead_peers(void)
{
    start(MS);
    for (unsigned i = 11; i <= PEERS; i++)
        net.nodes[i].cut = true;
    say_to_all();
    net_run(&net, SECOND);
    EQUAL(count_reached(), 10, "calls to dead peers give up their places");
    net_fini(&net);
}

static void late_timer(void)
{
    start(MS);
    say_to_all();
    net_pump_all(&net);
    net.nodes[0].asleep = true;
    net_run(&net, 3 * MS);
    net.now_ns += 30 * SECOND;
    net.nodes[0].asleep = false;
    net_run(&net, 3 * SECOND);
    EQUAL(count_reached(), PEERS, "one long stop of the daemon brings no long rest");
    net_fini(&net);
}

static uint64_t multiplications_at_note;

static void count_at_note(struct net *unused, struct net_node *node, struct mesh_event *event)
{
    if (event->kind == MESH_NOTE)
        multiplications_at_note = toycrypto_multiplications(node->crypto);
}

static void note_behind_hellos(void)
{
    start(MS);
    net_say(&net, 1, 0, "x");
    net_run(&net, SECOND);
    const uint64_t before = toycrypto_multiplications(net.nodes[0].crypto);
    net.on_event = count_at_note;
    for (unsigned i = 2; i <= PEERS; i++)
        net_say(&net, i, 0, "x");
    net_pump_all(&net);
    mesh_send_note(net.nodes[1].mesh, net_id(0), "!", 1, net.now_ns);
    OK(net_await(&net, &net.nodes[0].notes, 1, SECOND) &&
           multiplications_at_note - before <= 2 * PER_PERIOD * TOYCRYPTO_PER_EXCHANGE / 2,
       "a note overtakes the HELLOs that came before it");
    OK(net_await(&net, &net.nodes[0].controls, PEERS, 150 * MS), "and those are all answered");
    net_fini(&net);
}

static void idle_links(void)
{
    unsigned wakes = 0;
    start(MS);
    say_to_all();
    net_run(&net, 10 * SECOND);
    for (; mesh_deadline(net.nodes[0].mesh) != UINT64_MAX; wakes++)
        net_run(&net, mesh_deadline(net.nodes[0].mesh) - net.now_ns);
    OK(wakes <= 2, "links that were made one after another go dormant together");
    net_fini(&net);
}

int main(void)
{
    TEST(lone_call);
    TEST(distant_peers);
    TEST(dead_peers);
    TEST(late_timer);
    TEST(note_behind_hellos);
    TEST(idle_links);
    return tap_done();
}
