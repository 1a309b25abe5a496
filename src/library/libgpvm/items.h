/* SPDX-License-Identifier: BSD-3-Clause */
/* The types of items in collective operations, and the buffers into which they are packed. */
#ifndef LIBGPVM_ITEMS_H
#define LIBGPVM_ITEMS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Returns 0 for an invalid type. */
size_t items_size(int type);
/* The type of PVM 3.4 as which |type| travels. */
int items_packed_type(int type);
/* A direct route would copy a shorter part. */
enum { FAR_BYTES_MIN = 128 * 1024 };
/* As pvm_initsend(), for a head and |bytes| of items to |tid|. They are raw for a member that
 * shares memory. Long ones stay in place for one of the same data format on a direct route. */
int items_begin(int tid, size_t bytes);
/* As the pvm_pk and pvm_upk calls for |type|. */
int items_pack(const void *items, int count, int type);
int items_unpack(void *items, int count, int type);

/* True if items that |tid| has sent as |sent_type| have a meaning as |type|: both are integers, or
 * have the same real parts, or one is bytes in this task's own layout. */
bool items_are_kindred(int type, int sent_type, int tid);
/* True if kindred types differ in the bits of a value, and not just in its name. */
bool items_need_converting(int type, int sent_type);
/* How many items of |type| there are in |count| of a kindred |sent_type|. */
size_t items_count_as(int type, size_t count, int sent_type);
/* Makes |count| |items| from those of a kindred |sent_type|. Returns 0 or PvmOverflow. */
int items_convert(void *items, size_t count, int type, const void *sent, int sent_type);

static inline bool items_overlap(const void *a, size_t a_bytes, const void *b, size_t b_bytes)
{
    return (uintptr_t)a < (uintptr_t)b + b_bytes && (uintptr_t)b < (uintptr_t)a + a_bytes;
}

/* The caller's state, restored at the end of the operation. */
struct surroundings {
    bool is_entered;
    int context;
    int send_mid;
    int receive_mid;
    int (*matcher)(int mid, int tid, int tag);
};

/* Saves that state and enters the context of groups. Call it only once a buffer is needed. */
void buffers_save(struct surroundings *around);
void buffers_restore(const struct surroundings *around);

#endif
