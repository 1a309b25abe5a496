/* SPDX-License-Identifier: BSD-3-Clause */
/* Functions over all mailboxes (core/replicated/mbox.h): listing, snapshots and the hash. */
#ifndef CORE_REPLICATED_MBOX_STATE_H
#define CORE_REPLICATED_MBOX_STATE_H

#include "core/replicated/mbox.h"

#define MBOX_CLASS_OF(pos) LIST_ENTRY(pos, struct mbox_class, link)
#define MBOX_BODY_OF(pos) LIST_ENTRY(pos, struct mbox_body, link)
#define MBOX_WAITER_OF(pos) LIST_ENTRY(pos, struct mbox_waiter, link)
#define MBOX_TAKEN_OF(pos) LIST_ENTRY(pos, struct mbox_taken, link)

/* An empty body with one reference, the caller's. |number| must exceed all others. */
struct mbox_body *mbox_body_create(struct mboxes *mboxes, uint64_t number, size_t length);
/* The rest of |body| is to come from |tid|. Takes a reference of its own. */
int mbox_upload_begin(struct mboxes *mboxes, struct mbox_body *body, uint32_t tid, uint32_t upload);
void mbox_body_drop(struct mboxes *mboxes, struct mbox_body *body);
/* Appends an empty class. */
struct mbox_class *mbox_class_create(struct mboxes *mboxes, const char *name);
/* Takes over the reference to the body. */
int mbox_entry_insert(struct mboxes *mboxes, struct mbox_class *class,
                      const struct mbox_entry *entry);
struct mbox_waiter *mbox_waiter_create(struct mboxes *mboxes, const struct mbox_asker *asker,
                                       const char *name, int32_t index, uint32_t flags);
void mbox_waiter_destroy(struct mboxes *mboxes, struct mbox_waiter *waiter);
/* Takes a reference of its own to |body|. */
struct mbox_taken *mbox_taken_create(struct mboxes *mboxes, uint64_t epoch, uint64_t number,
                                     int32_t status, struct mbox_body *body);

#endif
