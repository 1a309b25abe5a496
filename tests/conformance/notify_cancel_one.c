/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: NTF-6
 * A cancellation gives out one notice for each tid that it names. Any tid of a host names the host.
 */
#include "conf.h"

static int notices(void)
{
    int count = 0;
    pvm_pstat(pvm_mytid());
    while (pvm_nrecv(-1, 7) > 0)
        count++;
    return count;
}

static void run(void)
{
    int twice[] = {pvm_mytid(), pvm_mytid()}, host = pvm_tidtohost(pvm_mytid());
    CODE(pvm_notify(PvmTaskExit, 7, 2, twice));
    CODE(pvm_notify(PvmHostDelete, 7, 2, twice));
    for (int i = 0; i < 3; i++) {
        CODE(pvm_notify(PvmTaskExit | PvmNotifyCancel, 7, 1, twice));
        NUM(notices());
        CODE(pvm_notify(PvmHostDelete | PvmNotifyCancel, 7, 1, &host));
        NUM(notices());
    }
}

CONF_MAIN(run)
