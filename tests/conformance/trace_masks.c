/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-62 CST-21
 * A task's own mask and that for its children are separate, and children inherit the latter.
 */
#include "conf_trace.h"

static void traced(void)
{
    Pvmtmask mask;
    pvm_mytid();
    pvm_gettmask(PvmTaskSelf, mask);
    conf_send_text(pvm_parent(), 3, mask);
    pvm_gettmask(PvmTaskChild, mask);
    conf_send_text(pvm_parent(), 4, mask);
}

static void run(void)
{
    Pvmtmask mask, other;
    pvm_mytid();
    CODE(pvm_gettmask(PvmTaskSelf, mask));
    printf("%s\n", mask);
    TEV_MASK_SET(mask, TEV_SEND);
    TEV_MASK_SET(mask, TEV_MYTID);
    CODE(pvm_settmask(PvmTaskChild, mask));
    CODE(pvm_gettmask(PvmTaskSelf, other));
    printf("%s\n", other);
    CODE(pvm_gettmask(2, mask));
    CODE(pvm_settmask(-1, mask));
    const int child = conf_spawn("traced");
    printf("%s\n", conf_take_text(child, 3));
    printf("%s\n", conf_take_text(child, 4));
    conf_wait_gone(child);
}

CONF_MAIN(run, {"traced", traced})
