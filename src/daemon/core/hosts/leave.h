/* SPDX-License-Identifier: BSD-3-Clause */
/* Orderly removal of hosts that are deleted (API-11) or send DM_GOODBYE. The master first takes
 * them out of the voters, so that the rest keep a majority, and then orders the deleted ones to
 * leave.
 *
 * A removal reports the host's tasks as ended, so they must have stopped. The master therefore
 * removes a host only after its goodbye (core/hosts/halt.h). One that hangs or dies is removed when
 * the detector allows it (core/hosts/master.h). The answer comes when all hosts are gone.
 *
 * A master that must leave first transfers leadership to a voter that stays, and the next master
 * removes it. If no other host stays, its deletion is refused. A host that is leaving ignores a
 * transfer; its goodbye makes the master pick another target. */
#ifndef CORE_HOSTS_LEAVE_H
#define CORE_HOSTS_LEAVE_H

#include "core/replicated/command.h"
#include "core/state/handlers.h"

/* One removal in progress at the master. */
struct leave {
    struct list link;       /* in node->leaving.all */
    struct command_id id;   /* the request; .asker is 0 if no answer is owed */
    int32_t reason;
    uint64_t *epochs;
    size_t count;
    int32_t *results;       /* one for each name of the request */
    size_t result_count;
    uint64_t index;         /* of the last command proposed */
};

/* Starts removing the hosts |epochs|. |results| becomes the answer to request |id|, if it has an
 * asker. Copies both arrays. Returns 0, or -1 without memory. */
int leave_begin(struct node *node, const struct command_id *id, int32_t reason,
                const uint64_t *epochs, size_t count, const int32_t *results, size_t result_count);
/* True if |epoch| is being removed. */
bool leave_includes(const struct node *node, uint64_t epoch);
/* True if a request to delete |epoch| is under way. */
bool leave_deletes(const struct node *node, uint64_t epoch);
/* True if no removal and no transfer is under way. */
bool leave_is_idle(const struct node *node);
/* Begins to transfer leadership to the voter |to|, or returns false. Proposals fail until the
 * transfer has succeeded or failed. */
bool leave_transfer(struct node *node, uint64_t to);
/* Advances all removals. The master calls it in every step. */
void leave_run(struct node *node);
/* Both forget the last leadership transfer, so that another can start. */
timer_handler leave_timer;
void leave_master_began(struct node *node);
void leave_init(struct node *node);
/* Drops all removals, when this daemon stops being the master or ends. */
void leave_fini(struct node *node);

/* ---- at the leaving host (core/hosts/halt.c) ---- */

/* Sends the goodbye, or transfers leadership first. Returns true once the master has dropped the
 * link, or if there is no other host. */
bool leave_is_done(struct node *node);
/* Makes leave_is_done() send the goodbye again, to the new master. */
void leave_master_changed(struct node *node);

#endif
