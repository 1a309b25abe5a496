/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Brings the folder into a host's mirror (run/mirror/download.h), and then gives it to the copy of
 * a worker or an agent. A call that fails sets the problem of the scratch folder.
 */
#ifndef RUN_FILES_INTAKE_H
#define RUN_FILES_INTAKE_H

#include "run/files/folder_copy.h"

/* Takes a RECORD_MIRROR. Answers go into |batch|. */
void intake_take(struct folder_copy *copy, struct scratch *scratch, const struct record *record,
                 struct strbuf *batch);
/* Call it after records, and at mirror_download_due_us(). */
void intake_advance(struct folder_copy *copy, struct scratch *scratch, struct strbuf *batch);
/* True from an offer until the copy has the new folder. */
bool intake_is_under_way(const struct folder_copy *copy);
/* For a RECORD_CHECK. Returns false if some files have changed or gone on the user's computer
 * meanwhile. The copy then has these as they have come. */
bool intake_finish(struct folder_copy *copy);

#endif
