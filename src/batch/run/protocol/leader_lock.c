/* SPDX-License-Identifier: BSD-3-Clause */
/* Claims a mailbox entry, and finds its owner. */
#include "run/protocol/leader_lock.h"

#include "base/str.h"
#include "durable/succession.h"

#include <poll.h>
#include <pvm3.h>

enum { PAUSE_MS = 10 };

int leader_lock_owners(const char *name, const int **owners)
{
    struct pvmmboxinfo *classes;
    int count = 0;
    const int status = pvm_getmboxinfo((char *)name, &count, &classes);
    for (int i = 0; status == 0 && i < count; i++) {
        if (str_equal(classes[i].mi_name, name)) {
            *owners = classes[i].mi_owners;
            return classes[i].mi_nentries;
        }
    }
    return status;
}

int leader_lock_holder(const char *lock)
{
    const int *owners = NULL;
    const int count = leader_lock_owners(lock, &owners);
    return count > 0 && owners ? owners[0] : count;
}

int leader_lock_claim(const char *lock, int buffer)
{
    for (;; poll(NULL, 0, PAUSE_MS)) {
        const int put = pvm_putinfo((char *)lock, buffer, PvmMboxDefault);
        const int holder = put == PvmDenied ? leader_lock_holder(lock) : put;
        if (holder < 0)
            return holder;
        const enum succession_claim claim = succession_claim(
            put == 0, holder > 0 && pvm_pstat(holder) == PvmOk);
        if (claim != CLAIM_AGAIN)
            return claim == CLAIM_WON ? 1 : 0;
    }
}
