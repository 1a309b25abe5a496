/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The folders of detached runs on this computer, with their locators (durable/locator.h).
 *
 *     PLACE/runs/NAME.ID/  card  logins  HOST.journal  HOST.boot  HOST.files/  fetched.FOLDER
 *
 * PLACE is any place for state (settings/places.h). Each host has a journal of its own there,
 * because homes may be shared. The calls that look for a locator take the |id| 0 for the latest run
 * of that name, and locator_fini() follows if they succeed.
 */
#ifndef RUNS_JOURNAL_REGISTRY_H
#define RUNS_JOURNAL_REGISTRY_H

#include "run/protocol/live_run.h"
#include "run/util/system.h"

#define JOURNAL_ENDING ".journal"
#define REGISTRY_RUNS "runs"
#define REGISTRY_PROOF                                                                             \
    "proof" /* a link to one that lies elsewhere: runs/journal/lasting_proofs.h */
#define REGISTRY_FIRST_SOURCE "#first" /* the journal before its controller; no host's name */

/* ---- files ---- */

/* Writes the path of the run's folder, followed by a slash and the two words. Returns |path|. */
const char *registry_path(const struct locator *locator, const char *name, const char *ending,
                          char path[PATH_BYTES]);
bool registry_find_folder(const struct locator *locator, char path[PATH_BYTES]);
/* Makes the run's folder, unless it has one. 0, or -1 with |error|. */
int registry_make_folder(const struct locator *locator, struct strbuf *error);
/* Links the folder into the home, for the tasks of a daemon that has no or another
 * XDG_STATE_HOME. */
void registry_link_folder(const struct locator *locator);
void registry_remove(const struct locator *locator);
/* Visits each run that has a folder. |named| has only its name and id. */
void registry_each_folder(void (*visit)(void *context, const struct locator *named), void *context);
/* Appends the HOST of each journal to the word list. */
void registry_list_journals(const struct locator *locator, struct strbuf *sources);

bool registry_load(const char *name, uint64_t id, struct locator *locator);
/* Keeps a higher count of fetched results that the file has. A failure leaves the old file. */
void registry_save(const struct locator *locator);
/* The hosts (runs/journal/spec.h) by which this computer has found a run that it did not start. */
void registry_save_logins(const struct locator *locator, const struct strbuf *hosts);
void registry_load_logins(const struct locator *locator, struct strbuf *hosts);
/* Notes the present boot of this computer for its |host|; tells if another has begun since. */
void registry_save_boot(const struct locator *locator, const char *host);
bool registry_has_rebooted(const struct locator *locator, const char *host);
/* True if that note is from another computer, whose own name is then written to |computer|. */
bool registry_ran_elsewhere(const struct locator *locator, const char *host,
                            char computer[LOCATOR_HOST_BYTES]);

/* ---- virtual machines ---- */

/* Appends the PVM_VMID of each machine on this computer to the word list. */
void registry_list_machines(struct strbuf *machines);

#endif
