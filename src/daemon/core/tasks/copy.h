/* SPDX-License-Identifier: BSD-3-Clause */
/* Copies a program (base/program.h) into this host's cache, and serves other hosts.
 *
 * Three hosts take part: the reader lacks the program, the origin has described it, and the source
 * sends it. The reader tells the origin which program it wants (DM_COPY_STATE). The origin names a
 * source, perhaps itself (DM_COPY_SOURCE, core/state/sources.h). The reader asks the source for
 * pieces, COPY_WINDOW at a time (DM_COPY_READ, DM_COPY_PIECE). Its shell stores them and checks the
 * whole, and the reader then tells the origin that it can be a source too.
 *
 * A source keeps no state. If it is lost or sends wrong bytes, the reader asks the origin for
 * another source. The copy fails if the origin itself was the source, or is gone. */
#ifndef CORE_TASKS_COPY_H
#define CORE_TASKS_COPY_H

#include "core/state/wait.h"

enum { COPY_WINDOW = 4 };

/* Fetches the files of |description|, unless they are being fetched already, and sets their |id|.
 * programs_fetched() follows, in a later step. Returns false without memory. */
bool copy_begin(struct node *node, struct wire_bytes description, uint64_t origin, uint64_t *id);
void copies_host_gone(struct node *node, uint64_t host);
void copies_fini(struct node *node);

/* DM_COPY_STATE, DM_COPY_SOURCE, DM_COPY_READ, DM_COPY_PIECE. */
peer_handler copy_state_message;
peer_handler copy_source_message;
peer_handler copy_read_message;
peer_handler copy_piece_message;
/* EVENT_PROGRAM_READ, EVENT_PROGRAM_STORED. */
event_handler copy_read;
event_handler copy_stored;

#endif
