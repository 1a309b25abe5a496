/* SPDX-License-Identifier: BSD-3-Clause */
/* The names of the hosts that were removed without being deleted, for the inquiry "lost". Each
 * daemon notes the removals that it has seen itself. A name stays until a host has it again. */
#ifndef CORE_HOSTS_LOSSES_H
#define CORE_HOSTS_LOSSES_H

#include "base/map.h"
#include "base/str.h"

enum { LOSSES_MAX = 64 };

/* A full |losses| drops its oldest. Without memory nothing is noted. */
void losses_note(struct map *losses, const char *name, uint64_t now_ns);
void losses_forget(struct map *losses, const char *name);
void losses_report(const struct map *losses, uint64_t now_ns, struct strbuf *report);

#endif
