/* SPDX-License-Identifier: BSD-3-Clause */
/* Looks on this host for the files of an offer (base/software.h). The call blocks, and any thread
 * may make it. */
#ifndef OS_SOFTWARE_FILES_H
#define OS_SOFTWARE_FILES_H

#include "base/software.h"

/* False if the host keeps its own programs, so that nobody needs to ask pvm-fs about them. It does
 * not compare packages. |option| is the host's software=, or nullptr. */
bool software_may_be_taken(const struct software_offer *offer, const char *option);

#endif
