/* SPDX-License-Identifier: BSD-3-Clause */
/* The part of api_mbox.c that pvm_setopt() uses. */
#ifndef LIBPVM_API_MBOX_H
#define LIBPVM_API_MBOX_H

#include <stdbool.h>

/* Sets whether pvmreset() spares this task. Needs an enrolled task and the lock; may block. Returns
 * 0 or PvmSysErr. */
int mbox_set_noreset(bool on);

#endif
