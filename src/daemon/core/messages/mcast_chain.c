/* SPDX-License-Identifier: BSD-3-Clause */
/* Compares the times of a multicast with and without chains. */
#include "core/messages/mcast_chain.h"

#include "base/check.h"
#include "base/each.h"
#include "wire/frame.h"

enum { LAGGARD_FACTOR = 3 }; /* flows that share a link differ by less */

static uint64_t time_ns(uint64_t bytes, uint64_t bytes_per_s)
{
    return MIN_OF(bytes, (uint64_t)INT32_MAX) * UINT64_C(1000000000) / bytes_per_s;
}

/* The mean of the known rates, or 0 while fewer are known than the source sends copies without
 * chains. More cannot be demanded, because a host behind a forwarder is never measured. */
static uint64_t mean_rate(const struct chain_question *question)
{
    uint64_t sum = 0;
    size_t known = 0;
    ARRAY_EACH(path, question->paths, question->count) {
        sum += path->bytes_per_s;
        if (path->bytes_per_s > 0)
            known++;
    }
    return known == 0 || known < question->usual_copies ? 0 : sum / known;
}

/* Returns the number of hosts that remain for chains, and the longest round trip among them. */
static size_t set_laggards_apart(const struct chain_question *question, uint64_t rate,
                                 uint64_t *trip_ns)
{
    size_t chained = 0;
    *trip_ns = 0;
    ARRAY_EACH(path, question->paths, question->count) {
        path->is_apart |= path->bytes_per_s > 0 && path->bytes_per_s < rate / LAGGARD_FACTOR;
        if (path->is_apart)
            continue;
        chained++;
        *trip_ns = MAX_OF(*trip_ns, path->trip_ns);
    }
    return chained;
}

size_t chain_count(const struct chain_question *question)
{
    const uint64_t rate = mean_rate(question);
    if (question->length < CHAIN_BYTES_MIN || rate == 0 || rate > CHAIN_BYTES_PER_S_MAX)
        return 0;
    uint64_t trip_ns;
    const size_t chained = set_laggards_apart(question, rate, &trip_ns);
    const uint64_t copy_ns = time_ns(question->length, rate);
    const uint64_t hop_ns = trip_ns + time_ns(FRAME_BODY_BYTES_MAX, rate);
    const uint64_t windows = question->length / question->window_bytes;
    uint64_t best_ns = question->usual_copies * copy_ns / 3 * 2;
    size_t best = 0;
    for (size_t chains = 1; chains < chained; chains++) {
        const uint64_t delay_ns = (chained - 1) / chains * hop_ns;
        const uint64_t sending_ns = (chains + question->count - chained) * copy_ns;
        const uint64_t total_ns = MAX_OF(sending_ns, windows * delay_ns) + delay_ns;
        if (delay_ns <= question->delay_ns_max && total_ns < best_ns) {
            best_ns = total_ns;
            best = chains;
        }
    }
    return best;
}
