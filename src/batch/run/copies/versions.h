/* SPDX-License-Identifier: BSD-3-Clause */
/* The files that several hosts have written. Whichever version arrives first takes the name, and
 * the others are stored beside it (run/copies/arrivals.h). These calls sort that out. An empty file
 * is no version, because a host that only creates or empties a file has not written it. */
#ifndef RUN_COPIES_VERSIONS_H
#define RUN_COPIES_VERSIONS_H

#include "run/copies/fleet.h"

/* At a checkpoint: answers with FOLDER_PIECE for each name that does not have the whole file. */
void versions_answer_pieces(struct fleet *fleet);
/* At the end: gives each name to the host of the lowest rank, removes empty and repeated versions,
 * and gives a verdict (run/copies/sharing.h) and FOLDER_PIECE if different ones remain. */
void versions_settle(struct fleet *fleet);

#endif
