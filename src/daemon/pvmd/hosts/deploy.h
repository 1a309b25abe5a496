/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts a host by ssh or PVM_RSH, and copies a bundle (deploy/bundle.h) there if it has no daemon.
 * Each step is a command of the daemon's starters, so the loop never reads, hashes or sends a file:
 *
 *   pvmd -bundle list                             once for all hosts that start together
 *   ssh HOST find-script
 *   pvmd -bundle PROCESSOR | gzip | ssh HOST store-script         if the host asks for it, and
 *                                                                 again after a full disk
 *   pvmd -bundle libc | gzip | ssh HOST store-script              if its loader refuses that
 *
 * deploy/dialog.h has the rules. These logins and that of the first carrier share one connection
 * where they can, because a firewall may limit the rate of connections. */
#ifndef PVMD_DEPLOY_H
#define PVMD_DEPLOY_H

#include "os/starter_ssh.h"
#include "pvmd/state/daemon.h"

int deploys_start(struct daemon *daemon);
void deploys_destroy(struct daemon *daemon);
/* From now on, marks this daemon's bundle as used once a day. */
void deploys_renew_bundle(struct daemon *daemon);
/* Begins the start of |host|. Copies its arguments. |may_share|: ssh has no ControlPath for this
 * host. Returns 0, or -1 if out of memory. */
int deploy_begin(struct daemon *daemon, uint64_t ticket, const char *host,
                 const struct starter_target *target, bool may_share);
/* Call it when |ticket| is answered or cancelled. It accepts any ticket, as do the next two. */
void deploy_forget(struct daemon *daemon, uint64_t ticket);
/* The callback |progress| of the starters; |context| is the daemon. */
bool deploy_progress(void *context, uint64_t ticket, const char *line);
/* A command ended without an answer, as |how| says. Returns NULL if another step follows, else
 * the message of the failure, which may lie in |words|. */
const char *deploy_ended(struct daemon *daemon, uint64_t ticket, const char *how,
                         struct strbuf *words);
/* True if the host has asked for a copy, which it does not have yet. */
bool deploy_is_under_way(const struct daemon *daemon, uint64_t ticket);

#endif
