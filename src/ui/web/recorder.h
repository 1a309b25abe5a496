/* SPDX-License-Identifier: BSD-3-Clause */
/* Records the calls of the chosen tasks for the Time view (wire/trace_window.h). It writes each
 * event twice: briefly for the page, and for run.json with the writer of `pvm trace`.
 * The thread that receives messages calls these functions, without the lock. */
#ifndef WEB_RECORDER_H
#define WEB_RECORDER_H

#include <stddef.h>

void recorder_init(void);
/* Opens, renews or closes the windows. Call it once a second. */
void recorder_renew(void);
void recorder_read(int source, const void *body, size_t length);

#endif
