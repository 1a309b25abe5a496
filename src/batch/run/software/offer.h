/* SPDX-License-Identifier: BSD-3-Clause */
/* Makes the offer of base/software.h on the user's computer. */
#ifndef RUN_SOFTWARE_OFFER_H
#define RUN_SOFTWARE_OFFER_H

#include "base/software.h"
#include "run/util/file.h"

struct software_plan {
    const char *choice; /* the value of --software, or nullptr */
    /* Word lists: the programs and scripts of the command, as paths or as names in PATH; the
     * patterns of --per-host. */
    const struct strbuf *runs, *per_host;
    bool has_ranks;
    bool compares_packages; /* which starts her Python */
    bool ships;             /* shipping_offer() will follow */
};

/* Appends the offer to the empty |text|, but for its SOFTWARE_ORIGIN. It may stay empty. */
void offer_make(const struct software_plan *plan, struct strbuf *text);
/* Adds the SOFTWARE_ORIGIN to an offer that lacks one. */
void offer_set_origin(struct strbuf *text, int tid);
/* False on her own computer, in a job of Slurm, and wherever the choice is the host's software. */
bool offer_concerns_host(const struct software_offer *offer);
bool offer_is_of_this_computer(const struct software_offer *offer);
/* A host has her |command| if it has her path, or that name in the PATH of its login. */
bool offer_find_own(const char *command, char path[PATH_BYTES]);
/* Writes and returns this computer's SOFTWARE_KIND. */
const char *offer_own_kind(char kind[PATH_BYTES]);

#endif
