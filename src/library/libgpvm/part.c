/* SPDX-License-Identifier: BSD-3-Clause */
/* The message that carries one part. */
#include "libgpvm/plain.h"

#include "base/hints.h"
#include "libgpvm/part.h"
#include "libpvm/private.h"

#include "pvm3.h"

#include <stdlib.h>
#include <string.h>

/* Returns |status|, the result of a message from or to |tid|. */
static int blame(const struct transfer *transfer, int tid, int status)
{
    if (status < 0 && transfer->failure->status == 0)
        *transfer->failure = (struct failure){status, tid, transfer->failure->sees_gap};
    return status;
}

static int begin(const struct transfer *transfer, int encoding, int status)
{
    int head[2] = {transfer->group, status ? status : part_mark(transfer)};
    const int mid = pvm_initsend(encoding);
    return mid < 0 ? mid : pvm_pkint(head, 2, 1);
}

NOINLINE int part_send(const struct transfer *transfer, int tid, int status, void *items)
{
    buffers_save(transfer->around);
    const bool is_raw = status == 0 && pvmi_group_is_near(tid);
    int failed = begin(transfer, is_raw ? PvmDataRaw : PvmDataDefault, status);
    if (failed == 0)
        failed = status == 0 ? items_pack(items, transfer->count, transfer->type)
                             : pvm_pkint(&transfer->failure->tid, 1, 1);
    if (failed < 0) /* packing failed, so send that error instead */
        begin(transfer, PvmDataDefault, failed);
    const int sent = pvm_send(tid, transfer->tag);
    return failed < 0 ? failed : sent;
}

static bool is_of_other_type(const struct transfer *transfer, int mark)
{
    return mark != part_mark(transfer) && mark > 0;
}

static COLD int unpack_other(const struct transfer *transfer, int tid, void *items, int sent_type)
{
    if (!items_are_kindred(transfer->type, sent_type, tid))
        return PvmMismatch;
    if (!items_need_converting(transfer->type, sent_type))
        return items_unpack(items, transfer->count, transfer->type);
    void *sent = calloc((size_t)transfer->count, items_size(sent_type));
    int status = sent ? items_unpack(sent, transfer->count, sent_type) : PvmNoMem;
    if (status == 0)
        status = items_convert(items, (size_t)transfer->count, transfer->type, sent, sent_type);
    free(sent);
    return status;
}

NOINLINE int part_receive(const struct transfer *transfer, int tid, void *items)
{
    int head[2], culprit = 0;
    const struct pvmi_body body = {head, sizeof(head), items, transfer->bytes};
    buffers_save(transfer->around);
    do {
        const int mid = pvmi_group_recv(tid, transfer->tag, transfer->is_lent ? &body : NULL);
        if (mid < 0)
            return mid;
        if (pvmi_group_unpack(head, 2, PVM_INT) < 0)
            return PvmBadMsg;
    } while (head[0] != transfer->group);
    if (head[1] < 0)
        return blame(transfer, pvmi_group_unpack(&culprit, 1, PVM_INT) < 0 ? 0 : culprit, head[1]);
    if (items && is_of_other_type(transfer, head[1]))
        return unpack_other(transfer, tid, items, head[1] - 1);
    return items ? pvmi_group_unpack(items, transfer->count, transfer->type) : PvmNoMem;
}

int part_sign_in(const struct transfer *transfer, int parent, const int *children, int count)
{
    struct failure expected = {.tid = pvm_mytid()};
    struct transfer signs = *transfer;
    signs.failure = &expected;
    int status = parent ? part_send(&signs, parent, PvmMismatch, NULL) : 0;
    for (int i = 0; i < count; i++) {
        const int tid = children[i];
        const bool signs_in = tid && tid != pvm_mytid();
        const int got = signs_in ? part_receive(&signs, tid, NULL) : PvmMismatch;
        if (got != PvmMismatch && status == 0)
            status = blame(transfer, tid, got == PvmNoMem ? PvmMismatch : got);
    }
    return status;
}

/* ---- few items ---- */

/* The same message in native layout, for a member that shares memory. It is copied with memmove(),
 * because GCC turns a memcpy() of bounded length into a slow REP MOVS. */
struct few {
    int head[2];
    char items[FEW_BYTES];
};

static bool are_few(const struct transfer *transfer)
{
    return transfer->bytes <= FEW_BYTES && transfer->tag >= 0;
}

int part_give(const struct transfer *transfer, int tid, int status, void *items)
{
    if (status == 0 && are_few(transfer)) {
        struct few few;
        few.head[0] = transfer->group;
        few.head[1] = part_mark(transfer);
        memmove(few.items, items, transfer->bytes);
        const int given = pvmi_group_give(tid, transfer->tag, &few,
                                          sizeof(few.head) + transfer->bytes);
        if (given != 0)
            return given < 0 ? given : 0;
    }
    return part_send(transfer, tid, status, items);
}

static COLD int take_other(const struct transfer *transfer, int tid, void *items,
                           const struct few *few, size_t length)
{
    const int type = transfer->type, sent_type = few->head[1] - 1;
    const size_t count = (size_t)transfer->count, sent_size = items_size(sent_type);
    if (!sent_size || !items_are_kindred(type, sent_type, tid))
        return PvmMismatch;
    if (items_count_as(type, (length - sizeof(few->head)) / sent_size, sent_type) < count)
        return PvmNoData;
    return items_convert(items, count, type, few->items, sent_type);
}

static int take_items(const struct transfer *transfer, int tid, void *items)
{
    struct few few;
    const size_t room = sizeof(few.head) + transfer->bytes;
    int length;
    do {
        length = are_few(transfer) ? pvmi_group_take(tid, transfer->tag, &few, room) : 0;
        if (length == 0)
            return part_receive(transfer, tid, items);
        if (length < (int)sizeof(few.head))
            return length < 0 ? length : PvmBadMsg;
    } while (few.head[0] != transfer->group);
    if (is_of_other_type(transfer, few.head[1]))
        return take_other(transfer, tid, items, &few, (size_t)length);
    if ((size_t)length < room)
        return PvmNoData;
    memmove(items, few.items, transfer->bytes);
    return 0;
}

int part_take(const struct transfer *transfer, int tid, void *items)
{
    return blame(transfer, tid, take_items(transfer, tid, items));
}
