/* SPDX-License-Identifier: BSD-3-Clause */
/* Claims a mailbox entry, and finds its owner. */
#include "run/protocol/seat.h"

#include "durable/succession.h"

#include <poll.h>
#include <pvm3.h>
#include <string.h>

enum { PAUSE_MS = 10 };

int seat_owners(const char *name, const int **owners)
{
    struct pvmmboxinfo *classes;
    int count = 0;
    const int status = pvm_getmboxinfo((char *)name, &count, &classes);
    for (int i = 0; status == 0 && i < count; i++) {
        if (strcmp(classes[i].mi_name, name) == 0) {
            *owners = classes[i].mi_owners;
            return classes[i].mi_nentries;
        }
    }
    return status;
}

int seat_holder(const char *seat)
{
    const int *owners = NULL;
    const int count = seat_owners(seat, &owners);
    return count > 0 && owners ? owners[0] : count;
}

int seat_claim(const char *seat, int buffer)
{
    for (;; poll(NULL, 0, PAUSE_MS)) {
        const int put = pvm_putinfo((char *)seat, buffer, PvmMboxDefault);
        const int holder = put == PvmDenied ? seat_holder(seat) : put;
        if (holder < 0)
            return holder;
        const enum succession_claim claim = succession_claim(
            put == 0, holder > 0 && pvm_pstat(holder) == PvmOk);
        if (claim != CLAIM_AGAIN)
            return claim == CLAIM_WON;
    }
}
