/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Where the locators of detached runs are (durable/locator.h), and how their tasks are started.
 *
 *     ~/.local/state/pvm/runs/NAME.ID/  locator  HOST.journal  HOST.files/  fetched.FOLDER
 *
 * Each host has a journal of its own there, because homes may be shared. The calls that look for a
 * locator take the |id| 0 for the latest run of that name, and locator_fini() follows if they
 * succeed.
 */
#ifndef RUN_JOURNAL_REGISTRY_H
#define RUN_JOURNAL_REGISTRY_H

#include "durable/locator.h"
#include "run/util/system.h"

/* The first argument of pvm-run in each role; the run's name and id follow. */
#define ROLE_CONTROLLER "--controller"
#define ROLE_STANDBY "--standby"
#define ROLE_FETCHER "--courier"
#define ROLE_QUERY_TASK "--visitor"
#define ROLE_WORKER "--worker-of-run"

#define JOURNAL_ENDING ".journal"

enum { ENTRY_BYTES = 64, ID_BYTES = 17 };

/* ---- files ---- */

/* Writes the path of the run's folder, followed by a slash and the two words. Returns |path|. */
const char *registry_path(const struct locator *locator, const char *name, const char *ending,
                          char path[PATH_BYTES]);
/* 0, or -1 with errno. */
int registry_make_folder(const struct locator *locator);
bool registry_load(const char *name, uint64_t id, struct locator *locator);
/* Keeps a higher count of fetched results that the file has. A failure leaves the old file. */
void registry_save(const struct locator *locator);
/* Appends the name of each run with a folder, or with a locator in the machine, to the word
 * list. */
void registry_list(struct strbuf *names, bool has_machine);

/* ---- the virtual machine ---- */

bool registry_get(const char *name, uint64_t id, struct locator *locator);
/* The entry holds a temporary machine until registry_withdraw(). False without a daemon. */
bool registry_put(const struct locator *locator);
void registry_withdraw(const struct locator *locator);
/* The mailboxes of the controller's leader lock, the fetcher's, and the workers. All return
 * |entry|. */
const char *registry_lock(const struct locator *locator, char entry[ENTRY_BYTES]);
const char *registry_fetcher(const struct locator *locator, char entry[ENTRY_BYTES]);
const char *registry_workers(const struct locator *locator, char entry[ENTRY_BYTES]);
/* Writes the name of this task's host; false without a daemon. */
bool registry_own_host(char name[LOCATOR_HOST_BYTES]);
/* Starts pvm-run in |role| on |host|, with a last |word|. Its tid, or a PVM error. */
int registry_spawn(const struct locator *locator, const char *role, const char *host,
                   const char *word);
/* Starts a controller on each holder. False if none is in the virtual machine. */
bool registry_revive(const struct locator *locator);

#endif
