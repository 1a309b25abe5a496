/* SPDX-License-Identifier: BSD-3-Clause */
/* Warnings about hosts, for the user. Each is told once, though a host may have many workers. */
#ifndef RUN_CONTROLLER_NOTES_H
#define RUN_CONTROLLER_NOTES_H

#include "run/protocol/display.h"

/* Begins as zeros. */
struct notes {
    struct strbuf told; /* word list */
};

void notes_tell(struct notes *notes, struct display *display, const char *host, struct rd text);
void notes_fini(struct notes *notes);

#endif
