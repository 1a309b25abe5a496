/* SPDX-License-Identifier: BSD-3-Clause */
/* Probes and suspicion. Private to this folder; times are in times.h.
 *
 * Each member watches its three successors in a ring of hashed ids, one every PROBE. A voter also
 * watches the leader and the members whose renewals pass it; the leader watches all voters. A
 * member that is silent for FRESH is probed, after PROBE_REPLY also through two others. After
 * SUSPECT and two probes it is reported to the leader, repeatedly, until any sign of life.
 *
 * An answer must echo the probe's number, so a delayed one proves nothing. Suspicions are not
 * gossiped, so SWIM's incarnation numbers are not needed. A member without a lease watches nobody,
 * because the fault may be its own. */
#ifndef DETECT_WATCH_H
#define DETECT_WATCH_H

#include "detect/state.h"

/* Picks the targets after the members changed. */
void watch_ring(struct detect *detect);
/* Runs the timers. */
void watch_run(struct detect *detect);
uint64_t watch_deadline(const struct detect *detect);
/* Probes |member| now unless that is under way. */
void watch_ask(struct detect *detect, struct member *member);
/* Ends probing and suspicion after a sign of life. */
void watch_heard(struct detect *detect, struct member *member);
/* Reports suspects and deaths to the new leader, and updates the watched members. */
void watch_leader_changed(struct detect *detect);
/* Unlinks |member| before it is freed. */
void watch_forget(struct member *member);
/* Handles a death notice. */
void watch_dead(struct detect *detect, struct member *member);
/* Allows more time for answers after this daemon did not run. */
void watch_postpone(struct detect *detect);

void watch_receive_probe(struct detect *detect, uint64_t from, const struct wire_dm_probe *probe);
void watch_receive_probed(struct detect *detect, uint64_t from,
                          const struct wire_dm_probed *probed);

#endif
