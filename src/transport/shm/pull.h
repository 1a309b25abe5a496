/* SPDX-License-Identifier: BSD-3-Clause */
/* Lets the reader of a pair fetch a message from the sender's private memory, with a single copy.
 * The copying itself is the caller's job.
 *
 *     sender                               reader
 *     shm_pull_open()                      gets SHM_GOT_PULL
 *     polls shm_pull_state()               shm_pull_begin(), copies, shm_pull_is_open()
 *     shm_pull_close()                     shm_pull_report()
 *
 * Neither depends on the other. The reader may ignore a pull, and the sender may close it at any
 * time and then change the body. So a copy counts only if the pull is still open after it. A sender
 * that has not seen SHM_PULL_DONE sends the message again with the same sequence number, and the
 * reader drops a duplicate. Each direction has at most one open pull; |time| names it. */
#ifndef SHM_PULL_H
#define SHM_PULL_H

#include "shm/pair.h"

enum shm_pull_state { SHM_PULL_WAITING, SHM_PULL_COPYING, SHM_PULL_DONE, SHM_PULL_FAILED };

/* ---- the sender ---- */

/* Publishes the head of |desc| and the place of its body; it sets remote.proof_address. desc->time
 * must be new and not 0. Returns as shm_pair_send(), or SHM_NONE while another pull is open. */
enum shm_result shm_pull_open(struct shm_pair *pair, const struct msg_desc *desc,
                              struct shm_remote remote);
enum shm_pull_state shm_pull_state(const struct shm_pair *pair, uint64_t time);
void shm_pull_close(struct shm_pair *pair);

/* ---- the reader ---- */

/* Reports SHM_PULL_COPYING, or returns false if the pull is closed. */
bool shm_pull_begin(struct shm_pair *pair, uint64_t time);
/* True if all that was copied before this call is valid. */
bool shm_pull_is_open(const struct shm_pair *pair, uint64_t time);
void shm_pull_report(struct shm_pair *pair, uint64_t time, enum shm_pull_state state);

#endif
