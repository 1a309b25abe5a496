/* SPDX-License-Identifier: BSD-3-Clause */
/* The offer is made when the first other computer needs it, or at once for --ship. */
#include "run/plan/run_software.h"

#include "run/software/offer.h"
#include "run/software/shipping.h"

#include <stdlib.h>

static struct strbuf text;

static void make_offer(const struct options *options, const struct strbuf *runs)
{
    const struct software_plan software = {.choice = options->software,
                                           .runs = runs,
                                           .per_host = &options->per_host,
                                           .compares_packages = true,
                                           .ships = options->ships};
    if (text.length == 0)
        offer_make(&software, &text);
}

void run_software_check(const struct options *options, const struct strbuf *runs,
                        struct strbuf *error)
{
    if (options->detaches && software_read_choice(options->software) == SOFTWARE_MINE)
        text_fail(error, SOFTWARE_DETACHED_REFUSAL);
    if (options->detaches && options->ships)
        text_fail(error, SOFTWARE_DETACHED_SHIP_REFUSAL);
    if (!options->ships || error->length > 0)
        return;
    make_offer(options, runs);
    shipping_offer(&text, error);
}

/* --nonall asks about the hosts themselves. */
struct strbuf run_software_offer(const struct options *options, const struct strbuf *runs,
                                 bool is_same_computer)
{
    if (options->locator || (options->is_nonall && !options->software && !options->ships) ||
        (is_same_computer && !getenv(SOFTWARE_VARIABLE)))
        return (struct strbuf){};
    make_offer(options, runs);
    return text;
}
