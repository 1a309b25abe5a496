/* SPDX-License-Identifier: BSD-3-Clause */
/* The lists of events. */
#include "tracer/mask.h"

#include "base/check.h"
#include "base/each.h"
#include "base/str.h"

#include <string.h>

static const int usual[] = {
    TEV_BARRIER,  TEV_BCAST, TEV_JOINGROUP, TEV_LVGROUP, TEV_MYTID,      TEV_PARENT,
    TEV_SIBLINGS, TEV_SPAWN, TEV_SENDSIG,   TEV_KILL,    TEV_EXIT,       TEV_MCAST,
    TEV_SEND,     TEV_RECV,  TEV_RECVF,     TEV_NRECV,   TEV_PSEND,      TEV_PRECV,
    TEV_TRECV,    TEV_PROBE, TEV_ADDMHF,    TEV_DELMHF,  TEV_MHF_INVOKE, TEV_USER_DEFINED,
};

static const int events[] = {
    TEV_ADDHOSTS, TEV_BARRIER,  TEV_BCAST,     TEV_CONFIG,  TEV_DELHOSTS,   TEV_EXIT,
    TEV_HALT,     TEV_JOINGROUP, TEV_KILL,     TEV_LVGROUP, TEV_MCAST,      TEV_MSTAT,
    TEV_MYTID,    TEV_NOTIFY,   TEV_NRECV,     TEV_PROBE,   TEV_PSTAT,      TEV_RECV,
    TEV_SEND,     TEV_SENDSIG,  TEV_SPAWN,     TEV_TASKS,   TEV_TRECV,      TEV_PRECV,
    TEV_PSEND,    TEV_REDUCE,   TEV_GATHER,    TEV_SCATTER, TEV_PUTINFO,    TEV_GETINFO,
    TEV_DELINFO,  TEV_SIBLINGS, TEV_HOSTSYNC,  TEV_MHF_INVOKE, TEV_USER_DEFINED,
};

void mask_for_xpvm(Pvmtmask mask)
{
    TEV_MASK_INIT(mask);
    for (size_t i = 0; i < ARRAY_LEN(usual); i++)
        TEV_MASK_SET(mask, usual[i]);
}

void mask_for_timeline(Pvmtmask mask)
{
    TEV_MASK_INIT(mask);
    for (size_t i = 0; i < ARRAY_LEN(events); i++)
        TEV_MASK_SET(mask, events[i]);
}

const struct trc_field *event_numbers(const struct trc_event *event, const char *name)
{
    ARRAY_EACH(field, event->fields, event->field_count)
        if (str_equal(field->name, name) && field->ints)
            return field;
    return NULL;
}

bool mask_change(Pvmtmask mask, const char *name, bool is_on)
{
    const char *bare = str_has_prefix(name, "pvm_") ? name + strlen("pvm_") : name;
    bool is_found = false;

    for (int event = 0; event <= TEV_MAX; event++) {
        if (!str_equal(name, "*") && !str_equal(bare, pvmtevinfo[event].name))
            continue;
        is_found = true;
        if (is_on)
            TEV_MASK_SET(mask, event);
        else
            TEV_MASK_UNSET(mask, event);
    }
    return is_found;
}

const char *trace_option_name(int option)
{
    static const char *const names[] = {
        [PvmTraceFull] = "full", [PvmTraceTime] = "time", [PvmTraceCount] = "count"};

    return names[option];
}

int trace_option_parse(const char *word)
{
    for (int option = PvmTraceFull; option <= PvmTraceCount; option++)
        if (str_equal(word, trace_option_name(option)))
            return option;
    return 0;
}
