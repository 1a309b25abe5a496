/* SPDX-License-Identifier: BSD-3-Clause */
/* Drawn programs on real clients, between which any flow may stand still. Vector clocks judge each
 * receive: it must overtake nothing that is promised, and must not wait without a reason. */
#include "room.h"

#include "base/rng.h"
#include "client/parts.h"
#include "client/seq.h"

#include "pvm3.h"

/* The first tasks send from other hosts; the others share one. */
enum { MEMBER, LEADER, THIRD, FAR, TASKS = FAR + 4 };
enum { MULTICASTS = TASKS, FENCES, FLOWS }; /* of a sender, behind one for each receiver */
enum { TAGS = 3, STEPS = 120, PACKETS_MAX = 8 * STEPS };

static const int tids[TASKS] = {0x80001, 0x80002, 0xc0001, 0x40001, 0x40002, 0x40003, 0x40004};

struct packet {
    struct msg_desc desc;
    uint8_t bytes[256];
    int source;
    unsigned receivers; /* a bit for each */
    uint64_t sequences[TASKS];
};

struct flow {
    struct client_route route;
    int source;
    int receiver;
    int first;
    int end;
    struct packet *packets[PACKETS_MAX];
};

/* A message of the program, which has the number of its step as body. */
struct sent {
    int source;
    int context;
    int tag;
    unsigned untaken; /* a bit for each receiver */
    uint64_t sequences[TASKS];
    int clock[FAR]; /* the last step of each far task from which it follows */
};

static struct {
    struct rng rng;
    uint64_t time;
    int step;
    bool has_reductions; /* whose parts follow from all reports */
    struct client *tasks[TASKS];
    int clocks[TASKS][FAR];
    struct flow flows[TASKS][FLOWS];
    struct sent sent[STEPS + 1];
} world;
static int overtaken, needless, held;

static int draw(int bound)
{
    return (int)rng_below(&world.rng, (uint64_t)bound);
}

static uint64_t next_time(void)
{
    return world.time += 10;
}

/* ---- the network ---- */

static void deliver(struct packet *packet)
{
    packet->desc.time = next_time();
    packet->desc.bytes = packet->bytes;
    for (int i = 0; i < TASKS; i++) {
        packet->desc.sequence = packet->sequences[i];
        if (packet->receivers >> i & 1)
            client_input_desc(world.tasks[i], tids[packet->source], &packet->desc);
    }
    mem_free(packet);
}

static void advance(struct flow *flow, int packets)
{
    while (packets-- > 0 && flow->first < flow->end)
        deliver(flow->packets[flow->first++]);
}

static void post(struct packet *packet, int flow_index)
{
    struct flow *flow = &world.flows[packet->source][flow_index];
    CHECK(flow->end < PACKETS_MAX && packet->desc.length <= sizeof(packet->bytes));
    memcpy(packet->bytes, packet->desc.bytes, packet->desc.length);
    flow->packets[flow->end++] = mem_dup(packet, sizeof(*packet));
    if (packet->source >= FAR || flow_index == LEADER)
        advance(flow, 1);
}

/* Returns the index of |tid|. */
static int address(struct packet *packet, uint32_t tid, uint64_t sequence)
{
    int index = 0;
    while (index < TASKS - 1 && tids[index] != (int)tid)
        index++;
    packet->receivers |= 1U << index;
    packet->sequences[index] = sequence;
    return index;
}

static int send_by_route(struct client_route *route, const struct msg_desc *desc)
{
    const struct flow *flow = CONTAINER_OF(route, struct flow, route);
    struct packet packet = {.desc = *desc, .source = flow->source};
    post(&packet, address(&packet, (uint32_t)tids[flow->receiver], desc->sequence));
    return 1;
}

static void send_by_daemon(int task, const struct frame *frame)
{
    struct rd rd = rd_init(frame->body.data, frame->body.length);
    struct packet packet = {.source = task};
    struct message_head head;
    int flow = MULTICASTS;
    if (frame->kind == FRAME_DATA)
        flow = address(&packet, frame->destination, frame->sequence);
    for (uint32_t left = frame->kind == FRAME_MCAST ? rd_u32(&rd) : 0; left > 0; left--) {
        const uint32_t tid = rd_u32(&rd);
        address(&packet, tid, rd_u64(&rd));
    }
    message_head_read(&rd, &head);
    packet.desc = (struct msg_desc){.tag = head.tag,
                                    .context = head.context,
                                    .encoding = head.encoding,
                                    .wait_id = head.wait_id,
                                    .bytes = rd.at,
                                    .length = rd_left(&rd)};
    post(&packet, flow == MULTICASTS && head.tag == TAG_CONTROL_FENCE ? FENCES : flow);
}

static void flush(int task)
{
    for (struct frame frame; client_pull(world.tasks[task], &frame) == 1; frame_drop(&frame))
        if (frame.kind != FRAME_CONTROL)
            send_by_daemon(task, &frame);
}

/* ---- the program ---- */

static void send_message(int task, unsigned receivers, int context)
{
    struct client *client = world.tasks[task];
    struct sent *sent = &world.sent[world.step];
    int list[TASKS] = {0};
    int count = 0;
    for (int i = FAR; i < TASKS; i++)
        if (receivers >> i & 1)
            list[count++] = tids[i];
    if (task < FAR)
        world.clocks[task][task] = world.step;
    *sent = (struct sent){task, context, draw(TAGS), receivers, {0}, {0}};
    memcpy(sent->clock, world.clocks[task], sizeof(sent->clock));
    client_pass_debts(client);
    flush(task);
    client_tell_cause(client, list, count);
    client_setcontext(client, context);
    client_initsend(client, PvmDataRaw);
    client_pack(client, CLIENT_INT, &world.step, 1, 1);
    if (context == TID_CONTEXT_GROUPS)
        parts_send(client, &(struct part_id){list[0], sent->tag, 0, PART_COMBINED_BIT});
    else if (count == 1)
        client_send(client, list[0], sent->tag);
    else
        client_mcast(client, list, count, sent->tag);
    flush(task);
    for (int i = FAR; i < TASKS; i++)
        sent->sequences[i] = peer_get(client, tids[i])->sent;
}

static void reduce_to(int root)
{
    struct client *member = world.tasks[MEMBER];
    const bool waits = !client_hand_names(member, tids[LEADER], tids[root]) &&
                       client_close_fences(member) > 0;
    flush(MEMBER);
    if (waits)
        advance(&world.flows[MEMBER][FENCES], PACKETS_MAX);
    if (client_forward_names(world.tasks[LEADER], tids[root]) > 0) {
        flush(LEADER);
        advance(&world.flows[LEADER][FENCES], PACKETS_MAX);
    }
    send_message(LEADER, 1U << root, TID_CONTEXT_GROUPS);
    world.sent[world.step].clock[MEMBER] = world.step;
}

/* ---- the judge ---- */

static bool is_match(const struct sent *sent, int task, int tag)
{
    return (sent->untaken >> task & 1) && sent->context == 0 && (tag == -1 || tag == sent->tag);
}

static bool has_come(const struct sent *sent, int task)
{
    return sent->sequences[task] < peer_get(world.tasks[task], tids[sent->source])->next;
}

/* Only a message of this host may wait, and only for a match whose sender it has heard of. */
static bool may_be_held(const struct sent *sent, int task, int tag)
{
    for (const struct sent *other = world.sent; other < sent && sent->source >= FAR; other++)
        if (other->source < FAR && is_match(other, task, tag) && !has_come(other, task) &&
            (sent->clock[other->source] > 0 || world.has_reductions))
            return true;
    return false;
}

static void judge_nothing(int task, int tag)
{
    for (const struct sent *sent = world.sent; sent < world.sent + world.step; sent++) {
        if (!is_match(sent, task, tag) || !has_come(sent, task))
            continue;
        held++;
        if (!may_be_held(sent, task, tag))
            needless++;
    }
}

static void judge_taken(const struct sent *taken, int task, int tag)
{
    for (const struct sent *sent = world.sent; sent < taken && taken->source >= FAR; sent++)
        if (is_match(sent, task, tag) && sent->source < FAR &&
            sent - world.sent <= taken->clock[sent->source])
            overtaken++;
}

static void receive(int task, int source, int tag, int context)
{
    struct client *client = world.tasks[task];
    int step = 0;
    client_setcontext(client, context);
    if (client_receive(client, source, tag) <= 0) {
        if (source == -1)
            judge_nothing(task, tag);
        return;
    }
    client_unpack(client, CLIENT_INT, &step, 1, 1);
    struct sent *taken = &world.sent[step];
    taken->untaken &= ~(1U << task);
    if (source == -1)
        judge_taken(taken, task, tag);
    for (int i = 0; i < FAR; i++)
        world.clocks[task][i] = MAX_OF(world.clocks[task][i], taken->clock[i]);
}

/* ---- runs ---- */

static void open_route(int source, int receiver)
{
    struct flow *flow = &world.flows[source][receiver];
    flow->route = (struct client_route){.send = send_by_route};
    flow->source = source;
    flow->receiver = receiver;
    if (source >= FAR) {
        client_set_route(world.tasks[source], tids[receiver], &flow->route);
        return;
    }
    client_set_direct(world.tasks[source], tids[receiver], &flow->route);
    client_direct_opened(world.tasks[receiver], tids[source]);
}

static void set_up(uint64_t seed)
{
    memset(&world, 0, sizeof(world));
    rng_seed(&world.rng, seed);
    world.has_reductions = draw(3) == 0;
    for (int i = 0; i < TASKS; i++) {
        world.tasks[i] = task_new(tids[i], client_signature_native());
        client_set_routes(world.tasks[i], &(struct client_routes){.next_time = next_time});
    }
    const int gaps = draw(3);
    for (int source = 0; source < TASKS; source++)
        for (int receiver = FAR; receiver < TASKS; receiver++)
            if (source != receiver && draw(4) >= gaps)
                open_route(source, receiver);
}

static int draw_near(void)
{
    return FAR + draw(TASKS - FAR);
}

static void take_step(void)
{
    const int sender = draw(TASKS);
    unsigned receivers = 1U << draw_near();
    while (draw(4) == 0)
        receivers |= 1U << draw_near();
    receivers &= ~(1U << sender);
    if (world.has_reductions && draw(8) == 0)
        reduce_to(draw_near());
    else if (receivers)
        send_message(sender, receivers, 0);
    for (int i = 0; i < 3; i++) {
        const int source = draw(FAR);
        advance(&world.flows[source][FAR + draw(FLOWS - FAR)], draw(8));
        const int task = draw_near();
        receive(task, tids[LEADER], -1, TID_CONTEXT_GROUPS);
        const int tid = draw(4) ? -1 : tids[draw(TASKS)];
        receive(task, tid, draw(TAGS + 1) - 1, 0);
    }
}

static void play(uint64_t seed)
{
    set_up(seed);
    for (world.step = 1; world.step < STEPS; world.step++)
        take_step();
    for (int source = 0; source < FAR; source++)
        for (int flow = 0; flow < FLOWS; flow++)
            advance(&world.flows[source][flow], PACKETS_MAX);
    for (int task = FAR; task < TASKS; task++)
        for (int i = 0; i < STEPS; i++)
            receive(task, -1, -1, 0);
    for (int i = 0; i < TASKS; i++)
        client_destroy(world.tasks[i]);
}

static void test_drawn_programs(void)
{
    uint64_t seed = 0;
    while (seed < (uint64_t)tap_size(300, 20000) && !overtaken && !needless)
        play(++seed);
    printf("# the last seed was %llu\n", (unsigned long long)seed);
    EQUAL(overtaken, 0, "no message overtakes one that was sent before its report");
    EQUAL(needless, 0, "none is held without a reason");
    OK(held > 0, "and some are held");
}

static void test_causes(void)
{
    struct cause cause = {0};
    for (uint32_t i = 1; i <= 100; i++)
        cause_add(&cause, tid_of_host(2) + i, i);
    OK(cause_covers(&cause, tid_of_host(2) + 1, 1) && !cause_covers(&cause, tid_of_host(3) + 1, 1),
       "many tasks of one host cover none of another");
    for (uint32_t i = 3; i <= 100; i++)
        cause_add(&cause, tid_of_host(i) + 1, i);
    bool covers_all = true;
    for (uint32_t i = 3; i <= 100; i++)
        covers_all &= cause_covers(&cause, tid_of_host(i) + 1, i);
    OK(covers_all && !cause_covers(&cause, tid_of_host(2) + 1, 101), "many hosts lose no report");
}

int main(void)
{
    TEST(test_drawn_programs);
    TEST(test_causes);
    return tap_done();
}
