/* SPDX-License-Identifier: BSD-3-Clause */
/* One processor that all daemons share, as hundreds of `local` hosts do. A daemon with work waits
 * for its turn behind all others, so their datagrams make its timers and answers late. Without the
 * setting datagram_work_ns nobody waits. */
#ifndef SIM_PROCESSOR_H
#define SIM_PROCESSOR_H

#include <stdint.h>

struct sim_host;

/* When the daemon of |host| may run next. It joins the queue unless it is in it. */
uint64_t sim_processor_turn_ns(struct sim_host *host);
/* Charges the datagrams, key exchanges (wasted ones too) and new processes of |host| since the last
 * call. */
void sim_processor_charge(struct sim_host *host);

#endif
