/* SPDX-License-Identifier: BSD-3-Clause */
/* The offer is made when the first other computer needs it. */
#include "run/plan/run_software.h"

#include "run/software/offer.h"

#include <stdlib.h>

/* --nonall asks about the hosts themselves. */
struct strbuf run_software_offer(const struct options *options, const struct strbuf *runs,
                                 bool is_same_computer)
{
    static struct strbuf text;
    const struct software_plan software = {.choice = options->software,
                                           .runs = runs,
                                           .per_host = &options->per_host,
                                           .compares_packages = true};
    if (options->locator || (options->is_nonall && !options->software) ||
        (is_same_computer && !getenv(SOFTWARE_VARIABLE)))
        return (struct strbuf){};
    if (text.length == 0)
        offer_make(&software, &text);
    return text;
}
