/* SPDX-License-Identifier: BSD-3-Clause */
/* Functions over all mailboxes (core/tables/mbox.h): listing and snapshots. */
#ifndef CORE_TABLES_MBOX_STATE_H
#define CORE_TABLES_MBOX_STATE_H

#include "core/tables/mbox.h"

/* The classes whose names match (API-66), pointing into |mboxes| and |arena|. 0, -1 without
 * memory. */
int mboxes_list(const struct mboxes *mboxes, const char *pattern, struct arena *arena,
                struct wire_mbox_class_list *classes);
/* True if |pattern| matches a substring of |name| (API-66). '*' matches anything. "\*" is a literal
 * star, but a backslash and a wildcard at the start or right after a wildcard. "" matches every
 * name. */
bool mbox_pattern_matches(const char *pattern, const char *name);
/* Write and read the mailbox fields of a snapshot. Saved fields point into |mboxes| and |arena|.
 * Restoring replaces the contents of |mboxes|, which a failure leaves incomplete. Both return 0, or
 * -1 without memory or for an invalid snapshot. */
int mboxes_save(const struct mboxes *mboxes, struct arena *arena, struct wire_cmd_state *state);
int mboxes_restore(struct mboxes *mboxes, const struct wire_cmd_state *state,
                   const struct slices *pieces);
/* Appends references to the bytes of all stored messages, which mboxes_save() leaves out and
 * mboxes_restore() needs as |pieces|. 0, -1 without memory. */
int mboxes_save_pieces(const struct mboxes *mboxes, struct slices *pieces);

#endif
