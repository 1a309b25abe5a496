/* SPDX-License-Identifier: BSD-3-Clause */
/* Gathers this host's facts for the rule of base/software.h. It blocks. */
#ifndef FS_SOFTWARE_CHOICE_H
#define FS_SOFTWARE_CHOICE_H

#include "base/software.h"

/* Returns what the host is to mount. If it needs more than it may have, |hindrance| says why. */
enum software_use choice_make(const struct software_offer *offer, struct strbuf *hindrance);

#endif
