/* SPDX-License-Identifier: BSD-3-Clause */
/* The record of the tasks of one computer (run/watch/watch.h). The service or an agent makes it,
 * the entries of the tasks join it, and its maker turns it into reports for the service. */
#ifndef RUN_COPIES_SITE_H
#define RUN_COPIES_SITE_H

#include "base/folder_service.h"
#include "run/copies/site_report.h"
#include "run/files/baseline.h"
#include "run/protocol/copy_records.h"
#include "run/software/borrowed.h"
#include "run/verdict/witness.h"
#include "run/watch/watch.h"

/* Begins as zeros. The caller sets the first five members before site_open(). */
struct site {
    struct site_plan plan;
    const struct folder_address *address;
    struct witness *witness;   /* nullptr if the computer shares all her files */
    struct borrowed *software; /* an agent's; else nullptr */
    struct scene scene;
    struct watch watch;
    char directory[PATH_BYTES]; /* real */
    uint32_t reported_count;    /* the record's |change_count| at the last report */
    struct strbuf fault;
};

enum { SITE_KEY_BYTES = 24 };

/* The tasks work in |directory|. It does nothing if |site| is open, if the plan has no record, or
 * if another host on this computer has that record. 0, or an errno value. */
[[nodiscard]] int site_open(struct site *site, const char *directory);
/* Appends what is new since the last report; nothing without a record. The tasks' work |has_ended|
 * as for witness_testify(). |compared| is the copy's baseline just after its changes were gathered,
 * or nullptr. */
void site_write_report(struct site *site, bool has_ended, const struct baseline *compared,
                       struct strbuf *bytes);
/* Returns a clause with cause and remedy if tasks on the host that serves the directory of
 * --share-folder have met a full disk; else nullptr. */
const char *site_fault(struct site *site);
/* For an agent, after its tasks have failed: appends the evidence for run/verdict/hints.h. */
void site_explain(struct site *site, struct strbuf *evidence);
void site_close(struct site *site);

/* True if the service or a host's agent keeps a record for |directory| on this computer. */
bool site_exists(const struct folder_address *address, const char *directory);
/* Writes and returns the key of that record, for watch_join(). */
const char *site_key(const struct folder_address *address, const char *directory,
                     char key[SITE_KEY_BYTES]);
/* For an entry: joins the record, and signs its task in. Returns false if there is none. */
bool site_enter(struct watch *watch, const struct folder_address *address, const char *directory);

#endif
