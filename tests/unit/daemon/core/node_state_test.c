/* SPDX-License-Identifier: BSD-3-Clause */
/* The table of a daemon's states, and the lines that its moves leave in the log. */
#include "core/state/state.h"
#include "fake.h"

#include "tap.h"

static void test_only_listed_moves_are_made(void)
{
    /* From the row to the column, both in the order of enum node_state. */
    static const char *const moves[] = {".xxx.x", "..xx.x", "...xxx", ".....x", ".....x", "......"};
    static struct node node;
    for (enum node_state from = NODE_CREATED; from <= NODE_STOPPED; from++) {
        char made[] = "......";
        for (enum node_state to = NODE_CREATED; to <= NODE_STOPPED; to++) {
            node.state = from;
            if (node_move(&node, to))
                made[to] = node.state == to ? 'x' : '?';
            else if (node.state != from)
                made[to] = '?';
        }
        SAME_TEXT(made, moves[from], "a state has its moves, and a refused one changes nothing");
    }
}

static void test_each_move_is_logged(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *task = fake_machine(fake, 2);
    OK(fake_logged(fake, "daemon: CREATED -> RUNNING"), "the founder runs at once");
    OK(fake_logged(fake, "daemon: CREATED -> JOINING"), "a new host first joins");
    OK(fake_logged(fake, "daemon: JOINING -> RUNNING"), "a host that has joined runs");
    OK(!node_move(fake->nodes[0].node, NODE_JOINING) && !fake_logged(fake, "RUNNING -> "),
       "a refused move is not logged");
    fake_request(fake, task, &(struct message){.type = TM_HALT});
    OK(fake_logged(fake, "daemon: RUNNING -> HALTING"), "a halt is logged when it begins");
    OK(fake_logged(fake, "daemon: HALTING -> STOPPED"), "a halt is logged when it ends");
    fake_destroy(fake);
}

int main(void)
{
    test_only_listed_moves_are_made();
    test_each_move_is_logged();
    return tap_done();
}
