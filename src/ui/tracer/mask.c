/* SPDX-License-Identifier: BSD-3-Clause */
/* Selects the calls that communicate or may block. */
#include "tracer/mask.h"

#include "base/check.h"

static const int events[] = {
    TEV_ADDHOSTS, TEV_BARRIER,  TEV_BCAST,     TEV_CONFIG,  TEV_DELHOSTS,   TEV_EXIT,
    TEV_HALT,     TEV_JOINGROUP, TEV_KILL,     TEV_LVGROUP, TEV_MCAST,      TEV_MSTAT,
    TEV_MYTID,    TEV_NOTIFY,   TEV_NRECV,     TEV_PROBE,   TEV_PSTAT,      TEV_RECV,
    TEV_SEND,     TEV_SENDSIG,  TEV_SPAWN,     TEV_TASKS,   TEV_TRECV,      TEV_PRECV,
    TEV_PSEND,    TEV_REDUCE,   TEV_GATHER,    TEV_SCATTER, TEV_PUTINFO,    TEV_GETINFO,
    TEV_DELINFO,  TEV_SIBLINGS, TEV_HOSTSYNC,  TEV_MHF_INVOKE, TEV_USER_DEFINED,
};

void mask_for_timeline(Pvmtmask mask)
{
    TEV_MASK_INIT(mask);
    for (size_t i = 0; i < ARRAY_LEN(events); i++)
        TEV_MASK_SET(mask, events[i]);
}
