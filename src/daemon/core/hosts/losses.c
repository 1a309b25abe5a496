/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps the losses by a hash of their names. */
#include "core/hosts/losses.h"

#include "base/mem.h"
#include "base/name_map.h"
#include "base/report.h"

#include <string.h>

struct loss {
    uint64_t at_ns;
    char name[];
};

void losses_forget(struct map *losses, const char *name)
{
    mem_free(map_remove(losses, name_map_key(name)));
}

static void forget_oldest(struct map *losses)
{
    const struct loss *oldest = losses->entries[0].value;
    for (size_t i = 1; i < losses->count; i++) {
        const struct loss *loss = losses->entries[i].value;
        oldest = loss->at_ns < oldest->at_ns ? loss : oldest;
    }
    losses_forget(losses, oldest->name);
}

void losses_note(struct map *losses, const char *name, uint64_t now_ns)
{
    const size_t size_bytes = strlen(name) + 1;
    losses_forget(losses, name);
    if (losses->count == LOSSES_MAX)
        forget_oldest(losses);
    struct loss *loss = map_make(losses, name_map_key(name), sizeof(*loss) + size_bytes);
    if (!loss)
        return;
    loss->at_ns = now_ns;
    memcpy(loss->name, name, size_bytes);
}

void losses_report(const struct map *losses, uint64_t now_ns, struct strbuf *report)
{
    MAP_EACH(const struct loss, loss, losses) {
        report_text(report, "host", loss->name);
        report_us(report, "ago", (now_ns - loss->at_ns) / 1000);
        report_end(report);
    }
}
