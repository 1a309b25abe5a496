/* SPDX-License-Identifier: BSD-3-Clause */
/* This host as a lender (core/state/lenders.h). All of it blocks, and any thread may call it.
 *
 * An offer has the form of a description, with the files of fitted_list_libraries(). The user's own
 * libraries only keep their place in the order: they have their private names, and no source. It
 * |is_complete| if the lender's loader has no complaint at all. */
#ifndef PVMD_PROGRAM_LEND_H
#define PVMD_PROGRAM_LEND_H

#include "pvmd/tasks/program_question.h"

/* As the origin: notes the spawner's LD_LIBRARY_PATH, which a later question does not bring. */
void program_lend_remember(const struct program_question *question, const struct program *program);
/* Writes this host's offer into the empty |offer|, if it has one. With |takes_borrowed| that may be
 * the offer that it has stored. */
void program_lend_offer(const struct program_question *question, const struct program *program,
                        bool takes_borrowed, struct strbuf *offer);
/* Stores a lender's |offer| in the program's entry |folder|, in case that host goes. */
void program_lend_store(const char *folder, const struct strbuf *offer);

#endif
