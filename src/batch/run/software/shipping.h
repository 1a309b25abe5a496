/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * --ship: a host that does not mount the user's environment gets a copy of it, at another path. The
 * Python package sends it, as for an executor (python/pvm/_deploy/_ship.py).
 *
 * Each holder (run/software/borrowed.h) spawns that sender on her computer, so a late host is
 * served like the first. The host keeps the copy for later runs.
 */
#ifndef RUN_SOFTWARE_SHIPPING_H
#define RUN_SOFTWARE_SHIPPING_H

#include "base/software.h"
#include "run/util/file.h"

/* On her computer: adds the order to the |text| of an offer, or sets |error|. It blocks. */
void shipping_offer(struct strbuf *text, struct strbuf *error);

/* True if the offer has that order, and this is another computer. */
bool shipping_concerns_host(const struct software_offer *offer);
/* Writes the path of this host's |copy|, or sets |error|. The caller is a task. It blocks. */
void shipping_obtain(const struct software_offer *offer, char copy[PATH_BYTES],
                     struct strbuf *error);

/* Appends |text| with the path of the |copy| for each of her environment. False if it has none. */
bool shipping_move(const struct software_offer *offer, const char *copy, const char *text,
                   struct strbuf *moved);
/* Appends the variables that must be set in addition to |environment| to a word list. */
void shipping_list_variables(const struct software_offer *offer, const char *copy,
                             char *const *environment, struct strbuf *variables);

#endif
