/* SPDX-License-Identifier: BSD-3-Clause */
/* The table of types, and conversions between them. */
#include "libgpvm/plain.h"

#include "base/check.h"
#include "libgpvm/items.h"
#include "libpvm/private.h"
#include "wire/reserved.h"

#include "pvmall.h"

#include <string.h>

/* X(type, what it is packed as, size of an item). A double travels as 8 bytes in the order of
 * integers, and no bit of it changes. */
#define TYPES(X)                                                                                   \
    X(PVM_STR, byte, sizeof(char))                                                                 \
    X(PVM_BYTE, byte, sizeof(char))                                                                \
    X(PVM_SHORT, short, sizeof(short))                                                             \
    X(PVM_USHORT, ushort, sizeof(short))                                                           \
    X(PVM_INT, int, sizeof(int))                                                                   \
    X(PVM_UINT, uint, sizeof(int))                                                                 \
    X(PVM_LONG, long, sizeof(long))                                                                \
    X(PVM_ULONG, ulong, sizeof(long))                                                              \
    X(PVM_INT64, double, sizeof(int64_t))                                                          \
    X(PVM_UINT64, double, sizeof(int64_t))                                                         \
    X(PVM_FLOAT, float, sizeof(float))                                                             \
    X(PVM_DOUBLE, double, sizeof(double))                                                          \
    X(PVM_CPLX, cplx, 2 * sizeof(float))                                                           \
    X(PVM_DCPLX, dcplx, 2 * sizeof(double))

size_t items_size(int type)
{
#define SIZE_ROW(name, packed, size) [name] = (size),
    static const unsigned char sizes[] = {TYPES(SIZE_ROW)};
    return (size_t)type < sizeof(sizes) ? sizes[type] : 0;
}

/* Raw longs may be twice as long as packed ones, and must still fit into a message. */
int items_begin(int tid, size_t bytes)
{
    if (bytes >= FAR_BYTES_MIN && bytes < INT32_MAX / 2 && pvmi_group_is_alike(tid))
        return pvm_initsend(PvmDataInPlace);
    return pvm_initsend(pvmi_group_is_near(tid) ? PvmDataRaw : PvmDataDefault);
}

int items_pack(const void *items, int count, int type)
{
    void *unchanged = (void *)items;
#define PACK_IF(name, packed, size)                                                                \
    if (type == (name))                                                                            \
        return pvm_pk##packed(unchanged, count, 1);
    TYPES(PACK_IF)
    return PvmBadParam;
}

int items_packed_type(int type)
{
    return type >= PVM_INT64 ? PVM_DOUBLE : type;
}

int items_unpack(void *items, int count, int type)
{
    return pvmi_group_unpack(items, count, items_packed_type(type));
}

/* ---- unequal types ---- */

static bool is_integer(int type)
{
    return type == PVM_SHORT || type == PVM_INT || type == PVM_LONG || type == PVM_INT64;
}

static int scalar_of(int type)
{
    if (type == PVM_STR)
        return PVM_BYTE;
    if (type == PVM_CPLX)
        return PVM_FLOAT;
    return type == PVM_DCPLX ? PVM_DOUBLE : type;
}

bool items_need_converting(int type, int sent_type)
{
    return is_integer(type) && is_integer(sent_type) && type != sent_type;
}

bool items_are_kindred(int type, int sent_type, int tid)
{
    const int own = scalar_of(type), sent = scalar_of(sent_type);
    const bool is_widened = sizeof(long) < sizeof(int64_t) && MAX_OF(own, sent) == PVM_INT64;
    return own == sent || items_need_converting(own, sent) ||
           (MIN_OF(own, sent) == PVM_BYTE && !is_widened && pvmi_group_is_near(tid));
}

size_t items_count_as(int type, size_t count, int sent_type)
{
    const size_t size = items_size(type);
    return items_need_converting(type, sent_type) || !size ? count
                                                           : count * items_size(sent_type) / size;
}

/* An integer of 2, 4 or 8 bytes. It is copied in and out, which allows any alignment. */
union integer {
    int16_t of_2;
    int32_t of_4;
    int64_t of_8;
};

static int64_t value_of(union integer item, size_t size)
{
    if (size == 2)
        return item.of_2;
    return size == 4 ? item.of_4 : item.of_8;
}

static union integer truncate_value(int64_t value, size_t size)
{
    if (size == 2)
        return (union integer){.of_2 = (int16_t)value};
    if (size == 4)
        return (union integer){.of_4 = (int32_t)value};
    return (union integer){.of_8 = value};
}

int items_convert(void *items, size_t count, int type, const void *sent, int sent_type)
{
    const size_t size = items_size(type), sent_size = items_size(sent_type);
    if (!items_need_converting(type, sent_type)) {
        memmove(items, sent, count * size);
        return 0;
    }
    for (size_t i = 0; i < count; i++) {
        union integer item = {0};
        memcpy(&item, (const char *)sent + i * sent_size, sent_size);
        const int64_t value = value_of(item, sent_size);
        item = truncate_value(value, size);
        if (value_of(item, size) != value)
            return PvmOverflow;
        memcpy((char *)items + i * size, &item, size);
    }
    return 0;
}

/* ---- buffers ---- */

void buffers_save(struct surroundings *around)
{
    if (!around->is_entered)
        *around = (struct surroundings){.is_entered = true,
                                        .context = pvm_setcontext(TID_CONTEXT_GROUPS),
                                        .send_mid = pvm_setsbuf(0),
                                        .receive_mid = pvm_setrbuf(0),
                                        .matcher = pvm_recvf(NULL)};
}

static void free_buffer(int mid)
{
    if (mid > 0)
        pvm_freebuf(mid);
}

void buffers_restore(const struct surroundings *around)
{
    if (!around->is_entered)
        return;
    pvm_recvf(around->matcher);
    free_buffer(pvm_setsbuf(around->send_mid));
    free_buffer(pvm_setrbuf(around->receive_mid));
    pvm_setcontext(around->context);
}
