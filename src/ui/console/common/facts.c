/* SPDX-License-Identifier: BSD-3-Clause */
/* Passes a record on to the console's JSON. */
#include "console/common/facts.h"

#include "base/json.h"
#include "console/common/out.h"

void facts_out(const struct facts *facts)
{
    out_row();
    for (size_t i = 0; i < facts->count && out_is_json(); i++)
        json_insert(out_json(), facts->lines[i].name, facts->lines[i].value, facts->lines[i].length);
    out_row_end();
}
