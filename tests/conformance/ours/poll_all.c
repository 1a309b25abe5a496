/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-52
 * With PVM_POLL=all one poll finds a message behind others. The original has no such setting.
 */
#include "conf.h"

enum { OTHERS = 2000 };

static void run(void)
{
    setenv("PVM_POLL", "all", 1);
    for (int i = 0; i < OTHERS; i++)
        conf_signal(pvm_mytid(), 1);
    conf_signal(pvm_mytid(), 2);
    int polls = 1;
    for (; polls < OTHERS && pvm_nrecv(-1, 2) == 0; polls++)
        conf_pause_ms(5);
    YES(polls < OTHERS);
}

CONF_MAIN(run)
