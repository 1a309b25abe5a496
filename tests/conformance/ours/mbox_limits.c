/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-63
 * needs: own-vm
 * Mailboxes are on all hosts: a message is shorter than 256 MiB, all together have 512 MiB at most;
 * the original knows no limit but memory.
 */
#include "conf_mbox.h"

static void run(void)
{
    static char bytes[256 * 1024 * 1024];
    int put = 0, status;
    pvm_initsend(PvmDataInPlace);
    pvm_pkbyte(bytes, (int)sizeof bytes, 1);
    CODE(pvm_putinfo("lim", pvm_getsbuf(), 0));
    pvm_initsend(PvmDataInPlace);
    pvm_pkbyte(bytes, 64 * 1024 * 1024, 1);
    while ((status = pvm_putinfo("lim", pvm_getsbuf(), PvmMboxMultiInstance)) >= 0)
        put++;
    printf("%d of 64 MiB, then %s\n", put, conf_name(status));
    NUM(pvm_delinfo("lim", 3, 0));
    NUM(pvm_putinfo("lim", pvm_getsbuf(), PvmMboxMultiInstance));
    box_halt();
}

CONF_MAIN(run)
