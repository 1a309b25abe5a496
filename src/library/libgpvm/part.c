/* SPDX-License-Identifier: BSD-3-Clause */
/* The message that carries one part. */
#include "libgpvm/plain.h"

#include "base/check.h"
#include "base/hints.h"
#include "libgpvm/longs.h"
#include "libgpvm/part.h"
#include "libgpvm/wide.h"
#include "libpvm/private.h"

#include "pvm3.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

_Static_assert((int)STAMP_VERDICT == (int)PVMI_VERDICT &&
                   (int)STAMP_ROOT_SHIFT == (int)PVMI_ROOT_SHIFT,
               "libpvm3 knows these bits of a stamp");

/* Records |status| as the failure of the call, caused by |tid|, if it is the call's first error.
 * Returns |status|. */
static int blame_member(const struct transfer *transfer, int tid, int status)
{
    if (status < 0 && transfer->failure->status == 0)
        *transfer->failure = (struct failure){status, tid};
    return status;
}

static struct pvmi_part address_part(const struct transfer *transfer, int tid, unsigned stamp)
{
    return (struct pvmi_part){tid, transfer->tag, transfer->group, stamp};
}

/* ---- sending ---- */

/* Packs the head and the |culprit|, and sends them. */
static int send_note(const struct transfer *transfer, const struct pvmi_part *part, int status,
                     int culprit)
{
    int note[] = {transfer->group, status, culprit};
    buffers_save(transfer->around);
    int failed = pvm_initsend(PvmDataDefault);
    if (failed >= 0)
        failed = pvm_pkint(note, ARRAY_LEN(note), 1);
    return failed < 0 ? failed : pvmi_part_send(part);
}

/* Sends an error in place of a part. If two attempts fail, the partner would take this task's next
 * part for the missing one, so the task sends no parts any more. */
static COLD int send_error(const struct transfer *transfer, int tid, int status, int culprit)
{
    const struct pvmi_part part = address_part(transfer, tid, transfer->stamp);
    if (transfer->tag < 0)
        return PvmBadParam;
    int sent = send_note(transfer, &part, status, culprit);
    if (sent < 0 && (sent = send_note(transfer, &part, status, culprit)) < 0)
        pvmi_part_break();
    return sent;
}

COLD void part_call_off(const struct transfer *transfer, int tid, int status)
{
    send_error(transfer, tid, status, status == PvmNoInst ? transfer->failure->tid : pvm_mytid());
}

/* Follows a part that could not be sent. */
static COLD int send_error_instead(const struct transfer *transfer, int tid, int status)
{
    if (status != PvmSysErr)
        part_call_off(transfer, tid, status);
    return status;
}

enum { HEAD_INTS_MAX = 6 };

/* Returns the length of |head|. */
static int fill_head(const struct transfer *transfer, int head[HEAD_INTS_MAX])
{
    const struct label *label = transfer->label;
    int length = 0;
    head[length++] = transfer->group;
    if (label) {
        head[length++] = PvmMismatch;
        head[length++] = pvm_mytid();
        head[length++] = label->collector;
        head[length++] = (int)label->ticket;
    }
    head[length++] = label && transfer->count == 0 ? 0 : part_mark(transfer);
    return length;
}

NOINLINE int part_send(const struct transfer *transfer, int tid, int status, void *items)
{
    if (status != 0)
        return send_error(transfer, tid, status, transfer->failure->tid);
    const struct pvmi_part part = address_part(transfer, tid, transfer->stamp);
    int head[HEAD_INTS_MAX]; /* it may stay in place until the send */
    buffers_save(transfer->around);
    status = items_begin(tid, transfer->bytes);
    if (status >= 0)
        status = pvm_pkint(head, fill_head(transfer, head), 1);
    if (status >= 0 && transfer->count > 0)
        status = items_pack(items, transfer->count, transfer->type);
    if (status >= 0)
        status = pvmi_part_send(&part);
    return status < 0 ? send_error_instead(transfer, tid, status) : 0;
}

/* ---- verdicts ---- */

COLD void part_send_verdict(const struct transfer *transfer, int tid, int status)
{
    const struct pvmi_part verdict = address_part(transfer, tid, STAMP_VERDICT);
    send_note(transfer, &verdict, status, transfer->failure->tid);
}

COLD int part_await_verdict(const struct transfer *transfer, int tid, int otherwise)
{
    struct pvmi_part verdict = address_part(transfer, tid, STAMP_VERDICT);
    int note[3];
    buffers_save(transfer->around);
    const int mid = pvmi_part_recv(&verdict);
    if (mid <= 0)
        pvmi_part_forgo(&verdict);
    if (mid <= 0 || pvmi_group_unpack(note, ARRAY_LEN(note), PVM_INT) < 0)
        return mid == PvmSysErr ? mid : otherwise;
    return blame_member(transfer, note[2], note[1]);
}

/* ---- receiving ---- */

COLD bool part_forgo(const struct transfer *transfer, int tid)
{
    struct pvmi_part part = address_part(transfer, tid, transfer->stamp);
    return transfer->tag >= 0 && (!pvmi_part_forgo(&part) || part.stamp & STAMP_ASKS);
}

/* Follows a receive that has ended with the error |status|, and without its part. */
static COLD int go_without_part(const struct transfer *transfer, int tid, int status)
{
    if (status != PvmNoTask && status != PvmHostFail)
        part_forgo(transfer, tid);
    return status;
}

/* For a part whose |stamp| differs from the call's. Answers its question, if it has one. Returns 0
 * if the call may use the part. */
static COLD int judge_stamp(const struct transfer *transfer, int tid, unsigned stamp)
{
    if (stamp & STAMP_ASKS)
        part_send_verdict(transfer, tid, 0);
    return stamps_agree(transfer->stamp, stamp) ? 0 : PvmMismatch;
}

static bool is_of_other_type(const struct transfer *transfer, int mark)
{
    return mark != part_mark(transfer) && mark > 0;
}

static const char *name_operation(unsigned stamp)
{
    if ((stamp & STAMP_OPERATION) == STAMP_REDUCE)
        return "reduce";
    return (stamp & STAMP_OPERATION) == STAMP_GATHER ? "gather" : "scatter";
}

/* PVM 3.4 drops the rest of a longer part too, and returns 0. */
static COLD void warn_of_rest(const struct transfer *transfer, int tid)
{
    static atomic_flag has_warned = ATOMIC_FLAG_INIT;
    char text[REASON_BYTES];
    if (atomic_flag_test_and_set(&has_warned))
        return;
    snprintf(text, sizeof(text),
             "pvm_%s(): the part of t%x has more items than this task's count of %d, so the rest "
             "is dropped; all members must pass the same type and count",
             name_operation(transfer->stamp), (unsigned)tid, transfer->count);
    pvmi_group_warn(text);
}

static int unpack_items(const struct transfer *transfer, int tid, void *items, int type)
{
    const int status = pvmi_part_unpack(items, transfer->count, items_packed_type(type));
    if (status > 0)
        warn_of_rest(transfer, tid);
    return MIN_OF(status, 0);
}

/* Combines the items where they have arrived, or else while their copy is in the nearest cache. */
static int combine_items(const struct transfer *transfer, int tid, void *spare)
{
    enum { CHUNK_ITEMS = 1024 };
    int type = transfer->type, status = 0;
    const size_t size = items_size(type);
    for (int done = 0, count; done < transfer->count && status >= 0; done += count) {
        count = MIN_OF(transfer->count - done, CHUNK_ITEMS);
        void *items = (void *)pvmi_group_items((size_t)count * size);
        if (items || (status = items_unpack(spare, count, type)) == 0)
            transfer->combine(&type, transfer->combined + (size_t)done * size,
                              items ? items : spare, &count, &status);
    }
    if (status == 0 && pvmi_part_unpack(spare, 0, PVM_BYTE) > 0)
        warn_of_rest(transfer, tid);
    return status < 0 ? status : PART_COMBINED;
}

static COLD int unpack_other_type(const struct transfer *transfer, int tid, void *items,
                                  int sent_type)
{
    if (!items_are_kindred(transfer->type, sent_type, tid))
        return PvmMismatch;
    if (!items_need_converting(transfer->type, sent_type))
        return unpack_items(transfer, tid, items, transfer->type);
    void *sent = calloc((size_t)transfer->count, items_size(sent_type));
    int status = sent ? unpack_items(transfer, tid, sent, sent_type) : PvmNoMem;
    if (status == 0)
        status = items_convert(items, (size_t)transfer->count, transfer->type, sent, sent_type);
    free(sent);
    return status;
}

/* Reads what follows the error |status|. Returns that error, or the mark of a part with a label. */
static int unpack_error(const struct transfer *transfer, int status)
{
    int culprit = 0, rest[3];
    if (pvmi_group_unpack(&culprit, 1, PVM_INT) < 0 || !transfer->label ||
        pvmi_group_unpack(rest, ARRAY_LEN(rest), PVM_INT) < 0)
        return blame_member(transfer, culprit, status);
    *transfer->label = (struct label){rest[0], (unsigned)rest[1]};
    return rest[2];
}

NOINLINE int part_receive(const struct transfer *transfer, int tid, void *items)
{
    struct pvmi_part part = address_part(transfer, tid, transfer->stamp);
    int head[2];
    buffers_save(transfer->around);
    const int mid = pvmi_part_recv(&part);
    if (mid < 0)
        return go_without_part(transfer, tid, mid);
    if (pvmi_group_unpack(head, 2, PVM_INT) < 0)
        return PvmBadMsg;
    if (head[1] < 0 && (head[1] = unpack_error(transfer, head[1])) < 0)
        return head[1];
    if (head[1] == 0 && transfer->label && transfer->label->collector)
        return PART_LABEL_ALONE;
    if (part.stamp != transfer->stamp && judge_stamp(transfer, tid, part.stamp) < 0)
        return PvmMismatch;
    if (items && is_of_other_type(transfer, head[1]))
        return unpack_other_type(transfer, tid, items, head[1] - 1);
    if (items && transfer->combine)
        return combine_items(transfer, tid, items);
    return items ? unpack_items(transfer, tid, items, transfer->type) : PvmNoMem;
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
    return transfer->bytes <= FEW_BYTES && transfer->tag >= 0 && !transfer->label;
}

int part_give(const struct transfer *transfer, int tid, int status, void *items)
{
    if (status == 0 && are_few(transfer)) {
        struct few few;
        few.head[0] = transfer->group;
        few.head[1] = part_mark(transfer);
        memmove(few.items, items, transfer->bytes);
        const int given = pvmi_part_give(tid, transfer->tag, transfer->stamp, &few,
                                         sizeof(few.head) + transfer->bytes);
        if (given != 0)
            return given < 0 ? send_error_instead(transfer, tid, given) : 0;
    }
    return part_send(transfer, tid, status, items);
}

static COLD int take_other_type(const struct transfer *transfer, int tid, void *items,
                                const struct few *few, size_t length)
{
    const int type = transfer->type, sent_type = few->head[1] - 1;
    const size_t count = (size_t)transfer->count, sent_size = items_size(sent_type);
    if (!sent_size || !items_are_kindred(type, sent_type, tid))
        return PvmMismatch;
    const size_t sent = items_count_as(type, (length - sizeof(few->head)) / sent_size, sent_type);
    if (sent < count)
        return PvmNoData;
    if (sent > count)
        warn_of_rest(transfer, tid);
    return items_convert(items, count, type, few->items, sent_type);
}

static int take_items(const struct transfer *transfer, int tid, void *items)
{
    struct few few;
    const size_t room = sizeof(few.head) + transfer->bytes;
    unsigned stamp = transfer->stamp;
    const int length = are_few(transfer)
                           ? pvmi_part_take(tid, transfer->tag, transfer->group, &few, room, &stamp)
                           : 0;
    if (length == 0)
        return part_receive(transfer, tid, items);
    if (length < (int)sizeof(few.head))
        return length < 0 ? go_without_part(transfer, tid, length) : PvmBadMsg;
    if (stamp != transfer->stamp && judge_stamp(transfer, tid, stamp) < 0)
        return PvmMismatch;
    if (is_of_other_type(transfer, few.head[1]))
        return take_other_type(transfer, tid, items, &few, (size_t)length);
    if ((size_t)length < room)
        return PvmNoData;
    memmove(items, few.items, transfer->bytes);
    return 0;
}

int part_take(const struct transfer *transfer, int tid, void *items)
{
    return blame_member(transfer, tid, take_items(transfer, tid, items));
}

int part_combine(const struct transfer *transfer, operator_f function, void *x, void *y)
{
    int type = transfer->type, count = transfer->count, info = 0;
    if (longs_are_narrow(PVM_LONG) && type == PVM_INT64)
        wide_combine(function, type, x, y, (size_t)count);
    else if (function)
        function(&type, x, y, &count, &info);
    return info;
}
