/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A detached run as its virtual machine has it: the mailbox entries by which its controller,
 * standby, fetcher and workers find each other, and the spawn that starts each of them. The caller
 * is a task, and all calls block.
 */
#ifndef RUN_PROTOCOL_LIVE_RUN_H
#define RUN_PROTOCOL_LIVE_RUN_H

#include "durable/locator.h"

/* The first argument of pvm-run in each role; the run's name and id follow. */
#define ROLE_CONTROLLER "--controller"
#define ROLE_STANDBY "--standby"
#define ROLE_FETCHER "--courier"
#define ROLE_PACKER "--packer"
#define ROLE_QUERY_TASK "--visitor"
#define ROLE_WORKER "--worker-of-run"

enum { ENTRY_BYTES = 64, ID_BYTES = 17 };

/* Appends the name of each run in the machine to the word list. */
void live_run_list(struct strbuf *names);
/* Reads the run's locator; the |id| 0 takes any run of that name. After true, locator_fini()
 * follows. */
bool live_run_get(const char *name, uint64_t id, struct locator *locator);
/* Replaces |locator| by the machine's. False, with |locator| unchanged, if that has gone. */
bool live_run_reload(struct locator *locator);
/* The entry holds a temporary machine until live_run_withdraw(). False without a daemon. */
bool live_run_put(const struct locator *locator);
void live_run_withdraw(const struct locator *locator);
/* For --after. A |waiter| that expects the end of the run |id| has an entry until it forgets that
 * run. The awaited run leaves its last locator in each such entry before it withdraws its own, so
 * the waiter sees the end even if the user removes the run at once. */
void live_run_expect_end(const struct locator *waiter, uint64_t id);
bool live_run_get_end(const struct locator *waiter, uint64_t id, struct locator *last);
void live_run_forget_end(const struct locator *waiter, uint64_t id);
void live_run_leave_end(const struct locator *locator);
/* The mailboxes of the controller's leader lock, of the fetcher's, and of the workers. All return
 * |entry|. */
const char *live_run_lock(const struct locator *locator, char entry[ENTRY_BYTES]);
const char *live_run_fetcher(const struct locator *locator, char entry[ENTRY_BYTES]);
const char *live_run_workers(const struct locator *locator, char entry[ENTRY_BYTES]);
/* Writes the name of this task's host; false without a daemon. */
bool live_run_own_host(char name[LOCATOR_HOST_BYTES]);
/* Starts pvm-run in |role| on |host|, with a last |word|. Its tid, or a PVM error. */
int live_run_spawn(const struct locator *locator, const char *role, const char *host,
                   const char *word);
/* Tells live_run_awaits_standby() of the calling standby, until that task ends. */
void live_run_add_standby(const struct locator *locator);
/* True while a standby lives, and may yet take the place of a controller that the caller has missed
 * since |lost_us|. Nobody must revive the run then: on the old host a new controller would be
 * quicker than a slow standby, and would hand over to the next one, again and again. The wait
 * doubles with each term, so that it is short for a standby that hangs. */
bool live_run_awaits_standby(const struct locator *locator, uint64_t lost_us);
/* Starts a controller on each holder. False if none is in the virtual machine. */
bool live_run_revive(const struct locator *locator);

#endif
