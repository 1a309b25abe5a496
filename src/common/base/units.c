/* SPDX-License-Identifier: BSD-3-Clause */
/* Rounds, and chooses the unit. */
#include "base/units.h"

#include <inttypes.h>

void units_add_time(struct strbuf *text, double seconds)
{
    const uint64_t whole = (uint64_t)MIN_OF(seconds + 0.5, 1e12);
    if (whole >= 3600)
        strbuf_addf(text, "%" PRIu64 " h %u min", whole / 3600, (unsigned)(whole / 60 % 60));
    else if (whole >= 60)
        strbuf_addf(text, "%u min %u s", (unsigned)(whole / 60), (unsigned)(whole % 60));
    else
        strbuf_addf(text, "%u s", (unsigned)whole);
}

void units_add_rate(struct strbuf *text, double per_second)
{
    const int unit_s = per_second >= 1 ? 1 : per_second * 60 >= 1 ? 60 : 3600;
    const double shown = per_second * unit_s;
    strbuf_addf(text, "%.*f/%s", shown < 10, shown, unit_s == 1 ? "s" : unit_s == 60 ? "min" : "h");
}
