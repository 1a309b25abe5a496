/* SPDX-License-Identifier: BSD-3-Clause */
/* Each mailbox has one entry, at the index 0. */
#include "runtime/mailbox.h"

#include "runtime/aside.h"
#include "runtime/world.h"

#include <pvm3.h>

static bool conclude(struct aside aside, int status)
{
    aside_end(aside);
    if (status < 0 && status != PvmNotFound && status != PvmDenied && status != PvmNoData)
        world_fail("PVM's mailboxes, which hold ports and names, have failed (error %d)", status);
    return status >= 0;
}

bool mailbox_put(const char *name, const void *bytes, size_t length)
{
    const struct aside aside = aside_begin_waiting();
    int status = pvm_initsend(PvmDataDefault);
    if (status >= 0)
        status = pvm_pkbyte((char *)bytes, (int)length, 1);
    if (status >= 0)
        status = pvm_putinfo((char *)name, pvm_getsbuf(), PvmMboxDefault);
    return conclude(aside, status);
}

bool mailbox_get(const char *name, void *bytes, size_t length)
{
    const struct aside aside = aside_begin_waiting();
    const int buffer = pvm_recvinfo((char *)name, 0, PvmMboxDefault);
    return conclude(aside, buffer < 0 ? buffer : pvm_upkbyte(bytes, (int)length, 1));
}

bool mailbox_remove(const char *name)
{
    const struct aside aside = aside_begin_waiting();
    return conclude(aside, pvm_delinfo((char *)name, 0, PvmMboxDefault));
}
