/* SPDX-License-Identifier: BSD-3-Clause */
/* Tells the service's client of the copies that have failed or are lost. |hosts| are the words of
 * its request. */
#ifndef RUN_COPIES_LOSSES_H
#define RUN_COPIES_LOSSES_H

#include "run/copies/fleet.h"

/* After files were fetched: names the places in which others remain. */
void losses_explain_files(struct fleet *fleet, const char *hosts);
/* After |hosts| were judged. A host that has come back has a new copy; if |spares_returned|, its
 * old one is no failure. */
void losses_explain_hosts(struct fleet *fleet, const char *hosts, bool spares_returned);

#endif
