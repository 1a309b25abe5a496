/* SPDX-License-Identifier: BSD-3-Clause */
/* The texts that explain invalid arguments. */
#include "client/refuse.h"

#include "client/client.h"
#include "client/reason.h"

int refuse_tid(struct client *client, int code, int tid)
{
    if (tid == CLIENT_PvmNoParent)
        return reason_give(client, code,
                           "%d is not a task id: pvm_parent() returns it to a program that was not "
                           "spawned; start this one with pvm_spawn()", tid);
    if (tid < -1 && tid >= CLIENT_PvmIPLoopback)
        return reason_give(client, code,
                           "%d is an error code, not a task id; check the result of the call that "
                           "gave it, such as pvm_spawn()", tid);
    return reason_give(client, code,
                       "%d is not a task id%s; use one from pvm_spawn(), pvm_parent() or "
                       "pvm_gettid()",
                       tid, tid == 0 || tid_is_index(tid) ? " (an index or a rank?)" : "");
}

int refuse_tag(struct client *client, int tag)
{
    return reason_give(client, CLIENT_PvmBadParam,
                       "tag %d is negative; use 0 or more (-1 means any tag only in a receive)",
                       tag);
}

int refuse_address(struct client *client, int tid, int tag)
{
    return tid_is_task((uint32_t)tid) ? refuse_tag(client, tag)
                                      : refuse_tid(client, CLIENT_PvmBadParam, tid);
}

int refuse_count(struct client *client, int count)
{
    return reason_give(client, CLIENT_PvmBadParam,
                       "count %d is negative; give the number of items, 0 or more", count);
}

int refuse_type(struct client *client, int type)
{
    return reason_give(client, CLIENT_PvmBadParam,
                       "%d is not a data type; use PVM_INT, PVM_DOUBLE or another of pvm3.h", type);
}

int refuse_encoding(struct client *client, int encoding)
{
    return reason_give(client, CLIENT_PvmBadParam,
                       "%d is not an encoding; use PvmDataDefault, PvmDataRaw or PvmDataInPlace",
                       encoding);
}

int refuse_stride(struct client *client, int stride)
{
    return reason_give(client, CLIENT_PvmNotImpl,
                       "PvmDataInPlace cannot pack with stride %d; use stride 1 or PvmDataRaw",
                       stride);
}
