/* SPDX-License-Identifier: BSD-3-Clause */
/* Short questions to the virtual machine. They block. */
#ifndef RUN_PROTOCOL_ASK_H
#define RUN_PROTOCOL_ASK_H

#include "run/util/text.h"
#include "system/folder_mark.h"

/* Replaces |value| by |field| of a report on |topic|, with a blank on each side and without quotes.
 * It asks our |own| host, or else whom the topic names. False without an answer. */
bool machine_ask(const char *topic, bool own, const char *field, struct strbuf *value);
/* True if |word| is in |field| of our host's report on |topic|; |fallback| without an answer. */
bool machine_lists(const char *topic, const char *field, const char *word, bool fallback);
/* Appends to a word list the name of each mailbox that begins with |prefix|, without |prefix|. */
void machine_list_boxes(const char *prefix, struct strbuf *names);
/* True if the mailbox |box| has an entry. */
bool machine_has_entry(const char *box);
/* True if |host| is proved to see the very folder that has these |names| (run/util/folder.h). */
bool machine_host_shares(int host, const struct strbuf *names);
/* The same for a host whose home is the user's. */
bool machine_host_shares_home(int host);
/* Writes the mark of the working directory (system/folder_mark.h), or FOLDER_MARK_APART if |host|
 * would take a folder for it without a proof. The |host| 0 means any. */
void machine_mark_folder(int host, char mark[FOLDER_MARK_BYTES]);

#endif
