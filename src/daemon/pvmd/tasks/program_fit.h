/* SPDX-License-Identifier: BSD-3-Clause */
/* Makes the fitted copy (base/loader.h) of a program that this host's loader refuses.
 *
 * It gets the system's libraries of a lender, and the first C library with which the loader accepts
 * it: the host's, the one that came with this daemon, or the lender's. The lender's libraries and
 * its C library are fetched as two entries of the cache, so other programs and builds share them.
 *
 * The fitted copy has an entry of its own, since hosts that share the cache may need different
 * ones. That has the files of the program's entry (pvmd/tasks/program_cache.h), and the folders
 * PROGRAM_BORROWED and LOADER_LIBC_FOLDER. All but the program are hard links. */
#ifndef PVMD_PROGRAM_FIT_H
#define PVMD_PROGRAM_FIT_H

#include "pvmd/tasks/program_question.h"
#include "settings/places.h"

/* |answer| has the file that would run, and the loader's report on it. Returns true with the entry
 * |folder| that is to run instead, and if that is new, with a text on what was sent. Otherwise the
 * answer stays, asks the core for the next step, or refuses. It blocks. */
bool program_fit(const struct program_question *question, const struct program *program,
                 char folder[PLACE_PATH_BYTES], struct program_answer *answer);

#endif
