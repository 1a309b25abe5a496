/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-52 API-73
 * needs: groups
 * hosts: a barrier may overtake messages between hosts
 * nodes: a barrier may overtake messages between nodes
 * One poll finds a message that was sent before a barrier, whatever waits before it.
 */
#include "conf.h"

enum { ROUNDS = 200 };

static void sender(void)
{
    pvm_joingroup("polls");
    for (int i = 0; i < ROUNDS; i++) {
        for (int tag = 1; tag <= 4; tag++)
            conf_signal(pvm_parent(), tag);
        pvm_barrier("polls", 2);
        conf_take(pvm_parent(), 1);
    }
}

static void run(void)
{
    const int tid = conf_spawn("sender");
    int found = 0;
    pvm_joingroup("polls");
    for (int i = 0; i < ROUNDS; i++) {
        pvm_barrier("polls", 2);
        found += pvm_nrecv(tid, 4) > 0;
        conf_signal(tid, 1);
    }
    NUM(found);
}

CONF_MAIN(run, {"sender", sender})
