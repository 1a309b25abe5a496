/* SPDX-License-Identifier: BSD-3-Clause */
/* Counts the hops, messages and bytes of barriers whose rounds the tasks run. Each beat carries all
 * messages one hop. `pvmsim tokens` has the faults. */
#include "room.h"

#include "client/receipt.h"
#include "client/seq.h"
#include "client/tokens.h"

enum { MEMBERS_MAX = 64, FRAMES_MAX = 512, VIEW = 7, BEATS_MAX = 20, SHORT_BYTES = 200 };

#define HOUR_NS (3600 * TOKENS_PATIENCE_NS)

static struct member {
    struct client *client;
    struct tokens *tokens;
    bool has_passed;
    int sent; /* messages of the library */
} members[MEMBERS_MAX];

static uint32_t tids[MEMBERS_MAX];
static int size, each;
static bool has_page_passed[MEMBERS_MAX]; /* by host */
static size_t longest;                    /* of the library's frames */

static bool take(void *member, int mid, int tag)
{
    tokens_take(((struct member *)member)->tokens);
    return true;
}

static void begin(int hosts, int members_of_each)
{
    each = members_of_each;
    size = hosts * each;
    for (int i = 0; i < size; i++)
        tids[i] = (uint32_t)(ROOM_TID + i / each * 0x40000 + i % each);
    for (int i = 0; i < size; i++) {
        struct member *member = &members[i];
        has_page_passed[i] = false;
        *member = (struct member){.client = task_new((int)tids[i], client_signature_native())};
        member->tokens = tokens_create(member->client,
                                       &(struct wire_tm_rounds){"g", 1, {(size_t)size, tids}});
        client_set_hook(member->client, take, member);
    }
}

static void end(void)
{
    for (int i = 0; i < size; i++) {
        tokens_destroy(members[i].tokens);
        client_destroy(members[i].client);
    }
}

static struct client *client_of(uint32_t tid)
{
    int i = 0;
    while (tids[i] != tid)
        i++;
    return members[i].client;
}

static void step(int i, int64_t now_ns)
{
    struct member *member = &members[i];
    for (int move = TOKENS_FLUSH; move != TOKENS_WAIT && !member->has_passed;) {
        bool *page = &has_page_passed[i / each];
        move = tokens_step(member->tokens, *page ? TOKENS_PAGE_PASSED : TOKENS_PAGE_WAITS, now_ns);
        *page |= move == TOKENS_PASS_PAGE;
        member->has_passed = move == TOKENS_PASSED;
    }
}

static void carry(void)
{
    struct frame frames[FRAMES_MAX];
    size_t count = 0;
    for (int i = 0; i < size; i++) {
        for (; client_pull(members[i].client, &frames[count]) == 1; count++) {
            members[i].sent++;
            longest = MAX_OF(longest, frames[count].body.length);
        }
    }
    for (size_t i = 0; i < count; i++) {
        if (frames[i].kind == FRAME_DATA)
            client_input(client_of(frames[i].destination), &frames[i]);
        frame_drop(&frames[i]);
    }
}

/* Returns the hops until all have passed, or BEATS_MAX. */
static int meet(void)
{
    longest = 0;
    for (int i = 0; i < size; i++) {
        members[i].sent = 0;
        members[i].has_passed = has_page_passed[i] = false;
        tokens_arrive(members[i].tokens, VIEW, 1, 0);
    }
    for (int beat = 0; beat < BEATS_MAX; beat++) {
        int passed = 0;
        for (int i = 0; i < size; i++) {
            step(i, 0);
            passed += members[i].has_passed;
        }
        if (passed == size)
            return beat;
        carry();
    }
    return BEATS_MAX;
}

static void send_to(int from, int to)
{
    client_initsend(members[from].client, 0);
    client_send(members[from].client, (int)tids[to], 1);
}

static void exchange_halos(void)
{
    for (int i = 1; i < size; i++) {
        send_to(i, i - 1);
        send_to(i - 1, i);
    }
    carry();
}

static void costs(void)
{
    static const int rounds_of[][2] = {{2, 1}, {4, 2}, {7, 3}, {8, 3}, {33, 6}, {64, 6}};
    for (size_t i = 0; i < ARRAY_LEN(rounds_of); i++) {
        const int rounds = rounds_of[i][1];
        begin(rounds_of[i][0], 1);
        EQUAL(meet(), rounds, "a barrier takes log n hops");
        exchange_halos();
        EQUAL(meet(), rounds, "and no more after a halo exchange");
        EQUAL(members[1].sent, rounds, "with one message for each");
        OK(longest < SHORT_BYTES, "which has only the marks that go its way");
        OK(!receipts_are_due(members[1].client), "no receipt is left to ask for");
        end();
    }
    begin(4, 3);
    EQUAL(meet(), 2 + 2, "further members of a host add two hops within it");
    EQUAL(members[1].sent, 1, "and send only to their leader");
    end();
}

/* Hosts, members of each, sender and receiver. These are no partners in the rounds, whose token
 * would wait behind the message. */
static void slow_message(void)
{
    static const int cases[][4] = {{8, 1, 0, 7}, {7, 1, 5, 1}, {3, 2, 1, 5}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        const int from = cases[i][2], to = cases[i][3];
        struct frame slow;
        begin(cases[i][0], cases[i][1]);
        send_to(from, to);
        client_pull(members[from].client, &slow);
        EQUAL(meet(), BEATS_MAX, "a barrier does not overtake a message");
        OK(members[from].has_passed && !members[to].has_passed, "only its receiver waits");
        step(to, TOKENS_PATIENCE_NS - 1);
        OK(client_out_is_empty(members[to].client), "which costs no packet for a second");
        step(to, HOUR_NS);
        OK(!members[to].has_passed, "and has no limit");
        if (i == 0)
            client_input(members[to].client, &slow);
        else
            peer_ended(members[to].client, (int)tids[from]);
        step(to, HOUR_NS);
        OK(members[to].has_passed, "until the message has come, or its sender has ended");
        frame_drop(&slow);
        end();
    }
}

/* Returns how many others have passed after the verdict, with a second between two beats. */
static int pass_without(int gone, bool has_ended, int64_t *now_ns)
{
    int passed = 0;
    for (int beat = 0; beat < BEATS_MAX; beat++) {
        *now_ns += TOKENS_PATIENCE_NS;
        carry();
        passed = 0;
        for (int i = 0; i < size; i++) {
            has_page_passed[i / each] = true;
            if (has_ended)
                peer_ended(members[i].client, (int)tids[gone]);
            if (i != gone)
                step(i, *now_ns);
            passed += members[i].has_passed;
        }
    }
    return passed;
}

/* A leader sends its first token, and then stands still. Others need its later ones. */
static void leader_goes(void)
{
    for (int has_ended = 0; has_ended < 2; has_ended++) {
        int64_t now_ns = 0;
        begin(7, 2);
        for (int i = 0; i < size; i++)
            tokens_arrive(members[i].tokens, VIEW, 1, 0);
        carry();
        step(0, 0);
        OK(pass_without(0, false, &now_ns) < size - 2, "members wait for the tokens of a leader");
        if (!has_ended)
            tokens_quit(members[0].tokens);
        EQUAL(pass_without(0, has_ended, &now_ns), size - 1, "until it ends, or its call fails");
        end();
    }
}

static void undecided(void)
{
    begin(2, 1);
    struct member *member = &members[0];
    send_to(0, 1);
    tokens_arrive(member->tokens, VIEW, 1, 0);
    step(0, 0);
    EQUAL(tokens_step(member->tokens, TOKENS_PAGE_WAITS, TOKENS_PATIENCE_NS), TOKENS_CLOSE_PAGE,
          "a member waits for a second");
    OK(!receipts_are_due(member->client), "its token has the receipt");
    tokens_destroy(member->tokens);
    member->tokens = NULL;
    OK(receipts_are_due(member->client), "which is due again if the barrier has not passed");
    end();
}

/* Messages of any length and content, with the right group, view and barrier or without. */
static void nonsense(void)
{
    begin(4, 2);
    client_setopt(members[2].client, 11 /* PvmResvTids */, 1, NULL);
    client_setcontext(members[2].client, TID_CONTEXT_CONTROL);
    for (int i = 0; i < 1024; i++) {
        uint8_t bytes[100] = {
            [7] = 1, [15] = VIEW, [23] = (uint8_t)(i % 4), [24] = (uint8_t)(i / 4)};
        for (size_t at = 25; at < sizeof(bytes); at++)
            bytes[at] = (uint8_t)((size_t)i * at * 37 % 251);
        client_psend(members[2].client, (int)tids[0], TAG_CONTROL_TOKEN, bytes, i % 101, 1);
        carry();
    }
    meet();
    EQUAL(client_stats(members[0].client).messages_queued, 0,
          "invalid tokens crash nothing, and do not reach the program");
    end();
}

int main(void)
{
    TEST(costs);
    TEST(slow_message);
    TEST(leader_goes);
    TEST(undecided);
    TEST(nonsense);
    return tap_done();
}
