/* SPDX-License-Identifier: BSD-3-Clause */
/* The search behind the topic `kept` of pvm_inquire(3). A host whose folder only has the name of
 * the user's folder keeps the files that tasks write there. */
#ifndef PVMD_KEPT_FILE_H
#define PVMD_KEPT_FILE_H

#include "base/str.h"

/* Appends to the empty |report| the fields of one of the user's files in or below |folder| that was
 * written in the last |age_ns|, if it finds one. It passes over hidden names, PVM's own files,
 * Python's caches, links and other file systems. It blocks, and any thread may call it. */
void kept_file_report(const char *folder, uint64_t age_ns, struct strbuf *report);

#endif
