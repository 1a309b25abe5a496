/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps a message of a direct route until the receiver has acknowledged it. If the route breaks,
 * the message is sent again, although the program may have reused its memory by then.
 *
 * A short body is copied. A long body in the library's buffers is referenced. A long body in the
 * program's own memory is copied just before the send returns, into buffers that were reserved when
 * the send began, so that this copy cannot fail.
 *
 * Over TCP that last copy would take a twelfth of the sender's time. So there the entry keeps the
 * encrypted ("sealed") records instead, and decrypts them in the rare case of a resend. Without
 * sealing it copies in steps, and only until the acknowledgement comes. */
#ifndef DIRECT_UNACKED_H
#define DIRECT_UNACKED_H

#include "base/list.h"
#include "direct/record.h"
#include "wire/msg_desc.h"

#include <stdbool.h>

enum { DIRECT_SHORT_BYTES = 4096 }; /* bodies up to here are copied, and travel with the head */

/* The buffers of the pieces from |first| up to |end| hold encrypted records, not plain bytes. */
struct kept_records {
    struct record_seal seal; /* as before the record of |first|; for record_reopen() alone */
    size_t first, end;
};

struct unacked {
    struct list link;
    struct msg_desc desc; /* its bytes or pieces lie behind this struct */
    uint64_t end;         /* of its last record in the connection; 0 = not all sealed */
    unsigned under_way;   /* fabric sends that still read it */
    size_t copied;        /* pieces, by unacked_copy_some() */
    bool has_begun;
    bool was_diverted; /* diverted to another route */
    bool is_front;     /* its rest has taken another route */
    bool is_orphan; /* free it when |under_way| reaches 0 */
    /* the pieces still point to the program's memory; their buffers are reserved */
    bool is_zero_copy;
    bool is_lent; /* that may last beyond the send: direct_out_lend() */
    struct kept_records *records; /* NULL unless each piece is the payload of one record */
    struct slice pieces[];
};

/* Sends a diverted message by another route. Returns 0 or an error. */
typedef int (*direct_divert_f)(void *context, const struct msg_desc *desc);

/* Returns NULL without memory. |room| allocates the buffers. If it is NULL, a long body in the
 * program's memory is never copied and must not change while the entry lives. */
struct unacked *unacked_create(const struct msg_desc *desc, direct_room_f room);
/* The same for a sender that calls unacked_keep_record(). Records are kept for a body that lies in
 * the program's memory, but for a short first piece. */
struct unacked *unacked_create_sealed(const struct msg_desc *desc, direct_room_f room);
/* The buffer into which |seal| must write its next record, that of piece |index|. NULL if the entry
 * will copy that piece instead. */
struct buf *unacked_keep_record(struct unacked *unacked, size_t index,
                                const struct record_seal *seal);
/* Makes |desc| whole again for a resend; it overwrites the records. Returns -1 without memory, and
 * may then be repeated. */
int unacked_restore(struct unacked *unacked);
/* Makes the deferred copy of the program's memory. Call it before the send returns. */
void unacked_copy(struct unacked *unacked);
/* Makes a part of that copy. Returns true if more is left. */
bool unacked_copy_some(struct unacked *unacked);
/* Makes a restored entry the front of so many |bytes| (wire/halves.h). */
void unacked_keep_front(struct unacked *unacked, size_t bytes);
/* Drops the body. The caller frees the entry with mem_free(). */
void unacked_empty(struct unacked *unacked);

#endif
