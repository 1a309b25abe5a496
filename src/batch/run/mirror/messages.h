/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The messages between an upload (run/mirror/upload.h) and a download (run/mirror/download.h).
 *
 * Each is a RECORD_MIRROR whose number names the offer; those of an earlier offer are passed over.
 * The body is a kind (1), the key (8) or digest (16) of that kind, three varints, and bytes.
 *
 * The host first wishes for the inventory, as for a file, and then for the files that it lacks.
 * Wishes are answered in their order.
 */
#ifndef RUN_MIRROR_MESSAGES_H
#define RUN_MIRROR_MESSAGES_H

#include "os/inventory.h"
#include "run/protocol/protocol.h"

/* No call of this room reads much more than a slice, so the caller's loop stays quick. To open a
 * file counts as reading some bytes. */
enum { MIRROR_SLICE_BYTES = 8 << 20, MIRROR_OPEN_BYTES = 16 << 10 };

#define MIRROR_UNSEEN_REFUSAL                                                                      \
    "it does not see the target of the link %s, and with that the directory is too large for a "   \
    "copy; mount the target there, or leave the host out"

/* Each with the members that it uses. */
enum mirror_kind {
    /* To the host. */
    /* digest, length: of the inventory; total: of its files; offset: 1 if the host may
     * answer MIRROR_DECLINED */
    MIRROR_OFFER = 1,
    MIRROR_DATA, /* bytes: the next of the file */
    MIRROR_COPY, /* offset, length: the next bytes are these of the host's base */
    MIRROR_END,
    MIRROR_GONE, /* instead of the end: there is no such file any more */
    MIRROR_CANCELLED,
    /* From the host. */
    MIRROR_WISH, /* key, offset, length: which bytes; total, bytes: size, signature of the base */
    MIRROR_ACK,  /* length: the weight of the messages that were taken; offset of total is there */
    MIRROR_CANCEL, /* of all wishes */
    MIRROR_UNSEEN, /* bytes: the |unseen| of inventory_choose_links(); total: its room */
    MIRROR_DONE,
    MIRROR_DECLINED, /* bytes: why it has no room; it waits for a smaller offer */
    MIRROR_LARGE,    /* before the wishes; total: of the files of which it has no version */
    /* From a controller to its gateway, which turns it into MIRROR_DATA. */
    MIRROR_REFERENCE /* offset, length: the next bytes are these of the file; bytes: its path */
};

struct mirror_message {
    enum mirror_kind kind;
    struct digest digest;
    uint64_t key, offset, length, total;
    struct rd bytes;
};

void mirror_message_put(struct strbuf *batch, uint64_t offer, struct mirror_message message);
/* Puts a MIRROR_DATA, whose weight is its |length|, and returns the place for its bytes. */
char *mirror_data_put(struct strbuf *batch, uint64_t offer, size_t length);
/* An invalid body gives the kind 0. */
struct mirror_message mirror_message_read(struct rd body);
/* How much of WINDOW_BYTES a message to the host takes. */
uint64_t mirror_message_weight(const struct mirror_message *message);
/* The file as which the inventory of an |offer| travels, and is kept. */
struct inventory_entry mirror_offered_inventory(const struct mirror_message *offer);

#endif
