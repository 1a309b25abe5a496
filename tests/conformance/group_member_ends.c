/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: GRP-3
 * needs: groups
 * A task that ends leaves all its groups and frees its instances.
 */
#include "conf_group.h"

/* The original's server hears of an end somewhat later. */
static void wait_size(char *name, int size)
{
    const double limit_s = conf_now_s() + CONF_RECEIVE_LIMIT_S;
    while (pvm_gsize(name) != size && conf_now_s() < limit_s)
        conf_pause_ms(2);
    printf("%s has %d: %s\n", name, size, pvm_gsize(name) == size ? "yes" : "no");
}

static void run(void)
{
    group_start(4);
    for (int i = 0; i < 3; i++) {
        group_do(i, "join", "one", 0);
        group_do(i, "join", "two", 0);
    }
    group_kill(1);
    wait_size("one", 2);
    wait_size("two", 2);
    group_show("one", 3);
    group_do(3, "join", "one", 0);
    group_tell(0, "exit", "", 0);
    wait_size("one", 2);
    wait_size("two", 1);
    group_show("one", 3);
    group_kill(2);
    wait_size("two", PvmNoGroup);
    group_kill(3);
}

CONF_MAIN(run, {"worker", group_worker})
