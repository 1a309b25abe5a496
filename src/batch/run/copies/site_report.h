/* SPDX-License-Identifier: BSD-3-Clause */
/* The report of a site (run/copies/site.h) to the service: a head with the evidence for
 * run/verdict/judge.h, and then an item for each path with news. */
#ifndef RUN_COPIES_SITE_REPORT_H
#define RUN_COPIES_SITE_REPORT_H

#include "run/copies/sharing_rule.h"
#include "run/util/text.h"

enum report_item {
    REPORT_END,
    REPORT_USE,
    REPORT_STATE, /* of a path that the site has changed */
    REPORT_FOUND  /* the same for one that a search of the copy has found changed */
};

/* The digest is known for at most |digested_bytes_max|. */
struct path_state path_state_read(const char *path, uint64_t digested_bytes_max);

/* The site has looked at its clock at |now_us| since 1970. */
void site_report_put_head(struct wr *out, const struct open_record *record, uint64_t now_us,
                          const struct strbuf *evidence);
void site_report_put_use(struct wr *out, const char *name, const struct open_record *record,
                         const struct open_entry *entry);
void site_report_put_state(struct wr *out, enum report_item item, const char *name,
                           const struct path_state *state);

/* The head of a site's latest report. Begins as zeros, which mean that there is none. */
struct site_report {
    uint32_t site, site_count;
    uint32_t task_count, lowest_rank;
    uint32_t gap; /* enum open_gap */
    char gap_program[256];
    bool is_hooked, has_messages;
    int64_t now_us; /* by the site's clock */
    /* The bounds of what must be added to that clock, to get ours. */
    int64_t least_offset_us, most_offset_us;
};

/* Takes the head from |bytes|, which were asked for at |asked_us| since 1970. Returns false if it
 * is invalid. */
bool site_report_take_head(struct site_report *report, struct rd *bytes, uint64_t asked_us,
                           struct rd *evidence);
/* Takes the next item. It fills all of |use| but the state and place, or only the state. |clocks|
 * has room for OPEN_CLOCKS times |site_count| counters. */
enum report_item site_report_take_item(const struct site_report *report, struct rd *bytes,
                                       const char **name, struct path_use *use, uint32_t *clocks);

#endif
