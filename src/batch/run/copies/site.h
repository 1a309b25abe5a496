/* SPDX-License-Identifier: BSD-3-Clause */
/* The life of a record of base/open_record.h. The service or an agent makes it for its computer,
 * the entries of the tasks find it, and its maker turns it into a report for the service. A task on
 * a computer without either of these has no record. */
#ifndef RUN_COPIES_SITE_H
#define RUN_COPIES_SITE_H

#include "run/copies/stale_rule.h"
#include "run/protocol/copy_records.h"
#include "run/watch/watch.h"

/* Begins as zeros. */
struct site {
    struct watch watch;
};

/* |address| is the value of FOLDER_VARIABLE, and the tasks work in |directory|. It does nothing if
 * |site| is open, or if another host on this computer has that record. */
void site_open(struct site *site, struct site_plan plan, const char *address,
               const char *directory);
/* Appends the bytes of a report, or nothing without a record. */
void site_write_report(struct site *site, struct strbuf *bytes);
void site_close(struct site *site);

/* For an entry: signs its task in, sets its variables, and returns the command to execute. */
char **site_enter(const char *address, const char *directory, char **command);

/* Begins as zeros, which mean that there is none. */
struct site_report {
    uint32_t site, site_count;
    uint32_t task_count, lowest_rank;
    bool is_complete; /* it has the opens of all these tasks */
    int64_t now_us;   /* by the site's clock */
    int64_t asked_us, received_us;
    struct strbuf uses;
};

/* Replaces |report| unless |bytes| are invalid. They were asked for at |asked_us| since 1970. */
void site_report_take(struct site_report *report, struct rd bytes, uint64_t asked_us);
/* Takes the next file from |uses|, a reader of that member, and returns its name; NULL at the end.
 * |clocks| has room for OPEN_CLOCKS times |site_count| counters. */
const char *site_report_next(const struct site_report *report, struct rd *uses,
                             struct file_use *use, uint32_t *clocks);

#endif
