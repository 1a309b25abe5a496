/* SPDX-License-Identifier: BSD-3-Clause */
/* The line editor: editing, history, completion, and output above the line being typed. edit.c uses
 * libedit. Builds without it use edit_none.c, and the console reads plain lines (reader.h). */
#ifndef CONSOLE_EDIT_EDIT_H
#define CONSOLE_EDIT_EDIT_H

#include "console/common/console.h"

struct editor;

/* Returns NULL without libedit or a suitable terminal. |prompt| is not copied. */
struct editor *editor_create(struct console *console, const char *prompt);
void editor_destroy(struct editor *editor);
/* Prompts and blocks for a line, handling PVM messages meanwhile. WAIT_READABLE sets *line, without
 * newline and valid until the next call. WAIT_IDLE means end of input. Other results are those of
 * console_wait(); WAIT_INTERRUPTED discards the typed text. */
enum wait_result editor_line(struct editor *editor, const char **line);

#endif
