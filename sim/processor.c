/* SPDX-License-Identifier: BSD-3-Clause */
/* Queues the daemons for the shared processor. */
#include "sim/processor.h"

#include "sim/host.h"
#include "sim/toycrypto.h"

/* The work of waking a daemon, of one X25519 multiplication and of starting a process, in datagrams
 * sent or received. */
enum { WAKE_WORK = 2, MULTIPLICATION_WORK = 3, PROCESS_WORK = 20 };

uint64_t sim_processor_turn_ns(struct sim_host *host)
{
    struct sim_world *world = host->world;
    if (world->settings.datagram_work_ns && host->turn_ns < world->now_ns) {
        host->turn_ns = MAX_OF(world->now_ns, world->processor_free_ns);
        world->processor_free_ns = host->turn_ns + WAKE_WORK * world->settings.datagram_work_ns;
        if (host->turn_ns - world->now_ns > world->settings.dead_after_ns / 10)
            host->troubled_ns = world->now_ns; /* its lease may end */
    }
    return host->turn_ns;
}

void sim_processor_charge(struct sim_host *host)
{
    struct sim_world *world = host->world;
    const struct mesh_counters *counters = mesh_counters(host->mesh);
    const uint64_t work = counters->datagrams_in + counters->datagrams_out +
                          MULTIPLICATION_WORK * toycrypto_multiplications(host->crypto) +
                          PROCESS_WORK * host->processes_started;
    if (work > host->work_done) /* a rejoin may begin the counts anew */
        world->processor_free_ns = MAX_OF(world->processor_free_ns, world->now_ns) +
                                   (work - host->work_done) * world->settings.datagram_work_ns;
    host->work_done = work;
}
