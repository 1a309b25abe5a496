/* SPDX-License-Identifier: BSD-3-Clause */
/* The rules of the account: stories, and runs that are drawn from seeds. */
#include "resources/account.h"

#include "base/rng.h"
#include "base/str.h"
#include "tap.h"

#include <string.h>

enum { CPUS = 8, GPUS = 4, MEMORY = 16, BIDDERS_MAX = 5, HALF = GPU_PARTS / 2 };

static struct account account;
/* Two sockets have two cores each. The first GPU is near the second socket. */
static struct capacity capacity = {
    .cpu_count = CPUS,
    .real_count = CPUS,
    .cpus = {0, 4, 1, 5, 2, 6, 3, 7},
    .memory_bytes = MEMORY,
    .topology = {.sockets = {0, 0, 1, 1, 0, 0, 1, 1}, .cores = {0, 1, 2, 3, 0, 1, 2, 3}},
    .gpus.items = {{.device.near_cpus = {0xcc}}, {.device.near_cpus = {0x33}}}};

/* It sees the GPUs from |first_gpu| on. */
static struct bidder *enter_seeing(uint64_t run, struct needs needs, uint32_t limit,
                                   uint32_t first_gpu)
{
    static uint64_t last_id;
    capacity.gpus.count = GPUS - first_gpu;
    for (uint32_t i = 0; i < capacity.gpus.count; i++)
        capacity.gpus.items[i].key = first_gpu + i;
    struct bidder *bidder = account_enter(&account, ++last_id, run, &needs, &capacity);
    bidder->limit = limit;
    account_serve(&account);
    account_place(&account, bidder, 0, &capacity);
    return bidder;
}

static struct bidder *enter(uint64_t run, uint32_t cpus, uint32_t gpu_parts, uint32_t limit)
{
    return enter_seeing(run, (struct needs){.cpus = cpus, .gpu_parts = gpu_parts}, limit, 0);
}

static void end_job(struct bidder *bidder, size_t place)
{
    bidder_release(bidder, bidder->grants[place].number);
    account_serve(&account);
}

/* ---- stories ---- */

static void packing(void)
{
    const struct bidder *halves = enter(1, 0, HALF, 3), *one = enter(2, 1, 0, 1);
    const struct bidder *pair = enter(3, 2, 2 * GPU_PARTS, 1);
    OK(halves->grants[0].gpus == 1 && halves->grants[1].gpus == 1 && halves->grants[2].gpus == 2,
       "halves fill a GPU before they take the next");
    OK(pair->grant_count == 1 && pair->grants[0].gpus == 12, "which leaves whole ones");
    OK(one->grants[0].cpus[0] == 0x01 && pair->grants[0].cpus[0] == 0x22, "neighbours stay so");
    account_fini(&account);
}

static void placing(void)
{
    const struct bidder *ones = enter(1, 1, 0, 5);
    for (unsigned i = 0; i < 5; i++)
        EQUAL(ones->grants[i].cpus[0], 1 << i, "a core is shared only when none is free");
    account_fini(&account);
    const struct bidder *near = enter(1, 2, GPU_PARTS, 2);
    OK(near->grants[0].cpus[0] == 0x44 && near->grants[1].cpus[0] == 0x11, "a core near the GPU");
    account_fini(&account);
    enter(1, 1, 0, 1);
    EQUAL(enter(2, 4, 0, 1)->grants[0].cpus[0], 0xcc, "a socket that has room");
    account_fini(&account);
}

/* The waiting bidder sees only the processor that the last would like best. */
static void placing_starves_nobody(void)
{
    static struct capacity narrow = {.cpu_count = 1, .cpus = {1}, .gpus.count = 1};
    enter(1, 1, GPU_PARTS, 1)->grants[0].cpus[0] = 0x01;
    account_enter(&account, 0, 2, &(struct needs){.cpus = 1, .gpu_parts = GPU_PARTS}, &narrow)
        ->limit = 1;
    account_serve(&account);
    EQUAL(enter(3, 1, 0, 1)->grants[0].cpus[0], 0x10, "it is kept free");
    account_fini(&account);
}

static void large_and_small(void)
{
    struct bidder *small = enter(1, 0, GPU_PARTS, 4), *large = enter(2, 0, 4 * GPU_PARTS, 1);
    EQUAL(enter(3, 1, 0, 8)->grant_count, 8, "jobs without GPUs pass the one that needs all");
    for (int i = 0; i < 4; i++)
        end_job(small, 0);
    OK(small->grant_count == 0 && large->grant_count == 1, "small ones do not");
    end_job(large, 0);
    OK(small->grant_count == 4 && large->grant_count == 0, "and then they get all GPUs again");
    account_fini(&account);
}

static void only_what_it_needs(void)
{
    struct bidder *first = enter(1, 1, 4 * GPU_PARTS, 1), *second = enter(2, 1, GPU_PARTS, 1);
    EQUAL(enter(3, 1, 0, 8)->grant_count, 7, "no processor idles for a job that waits for a GPU");
    end_job(first, 0);
    EQUAL(second->grant_count, 1, "it gets the one that comes with the GPU");
    account_fini(&account);
}

static void equal_parts(void)
{
    struct bidder *slow = enter(1, 1, 0, 8), *quick = enter(2, 1, 0, 8);
    for (int i = 0; i < 8; i++) {
        end_job(slow, 0);
        for (int j = 0; j < 10; j++)
            end_job(quick, 0);
    }
    OK(slow->grant_count >= 4 && quick->grant_count >= 3, "short jobs keep their part");
    account_fini(&account);
}

static void giving_back(void)
{
    struct bidder *workers[GPUS];
    for (int i = 0; i < GPUS; i++)
        workers[i] = enter(1, 0, GPU_PARTS, 1);
    enter(1, 0, GPU_PARTS, 1);
    enter(2, 1, 0, 9);
    OK(!account_wants_back(&account, workers[0], true), "no other run lacks a GPU");
    const struct bidder *other = enter(3, 0, GPU_PARTS, 4);
    for (int i = 0; i < 2; i++) {
        OK(account_wants_back(&account, workers[i], false), "one that has less gets one");
        workers[i]->is_leaving = true;
        OK(!account_wants_back(&account, workers[3], false), "and only one at a time");
        account_remove(&account, workers[i]);
        account_serve(&account);
    }
    OK(other->grant_count == 2 && !account_wants_back(&account, workers[2], false), "up to half");
    OK(account_wants_back(&account, workers[2], true), "an idle worker gives way all the same");
    account_fini(&account);
}

static void priorities(void)
{
    struct bidder *first = enter(1, 0, GPU_PARTS, 9), *second = enter(2, 0, GPU_PARTS, 9);
    struct bidder *urgent = enter(3, 0, GPU_PARTS, 3);
    urgent->priority = 1;
    second->priority = -1;
    for (int i = 0; i < GPUS; i++)
        end_job(first, 0);
    OK(urgent->grant_count == 3 && first->grant_count == 1 && second->grant_count == 0,
       "a higher priority gets all that it wants first");
    OK(!account_wants_back(&account, urgent, false), "and gives nothing back while it works");
    urgent->limit = 4;
    account_serve(&account);
    OK(account_wants_back(&account, first, false), "unlike a lower one");
    account_fini(&account);
}

/* ---- drawn runs ---- */

struct sums {
    uint64_t cpus[CPUS], gpus[GPUS], memory;
};

/* Of the grants after |since|. */
static struct sums sum_up(uint64_t since, const char **fault)
{
    struct sums sums = {0};
    for (size_t i = 0; i < account.count; i++) {
        const struct bidder *bidder = account.bidders[i];
        for (size_t j = 0; j < bidder->grant_count; j++) {
            const struct grant *grant = &bidder->grants[j];
            const uint32_t parts = MIN_OF(bidder->needs.gpu_parts, (uint32_t)GPU_PARTS);
            uint32_t cpu_count = 0, all_parts = 0;
            if (grant->number <= since)
                continue;
            for (int cpu = 0; cpu < CPUS; cpu++) {
                sums.cpus[cpu] += grant_has_cpu(grant, (uint16_t)cpu);
                cpu_count += grant_has_cpu(grant, (uint16_t)cpu);
            }
            for (uint32_t gpu = 0; gpu < bidder->gpu_count; gpu++) {
                sums.gpus[bidder->gpu_keys[gpu]] += (grant->gpus >> gpu & 1) * parts;
                all_parts += (grant->gpus >> gpu & 1) * parts;
            }
            sums.memory += bidder->needs.memory_bytes;
            if (cpu_count != bidder->needs.cpus || all_parts != bidder->needs.gpu_parts)
                *fault = "a grant differs from the needs";
        }
    }
    return sums;
}

static bool fits(const struct bidder *bidder, const struct sums *sums)
{
    const uint32_t parts = MIN_OF(bidder->needs.gpu_parts, (uint32_t)GPU_PARTS);
    uint32_t free_cpus = 0, free_parts = 0;
    for (int cpu = 0; cpu < CPUS; cpu++)
        free_cpus += !sums->cpus[cpu];
    for (uint32_t gpu = 0; gpu < bidder->gpu_count; gpu++)
        free_parts += sums->gpus[bidder->gpu_keys[gpu]] + parts <= GPU_PARTS ? parts : 0;
    return free_cpus >= bidder->needs.cpus && free_parts >= bidder->needs.gpu_parts &&
           sums->memory + bidder->needs.memory_bytes <= MEMORY;
}

static bool compete(const struct needs *a, const struct needs *b)
{
    return (a->cpus && b->cpus) || (a->gpu_parts && b->gpu_parts) ||
           (a->memory_bytes && b->memory_bytes);
}

static const char *fault_now(void)
{
    const char *fault = NULL;
    const struct sums sums = sum_up(0, &fault);
    for (int i = 0; i < CPUS; i++)
        if (sums.cpus[i] > 1 || sums.gpus[i % GPUS] > GPU_PARTS || sums.memory > MEMORY)
            return "something is given twice";
    for (size_t i = 0; i < account.count; i++) {
        const struct bidder *bidder = account.bidders[i];
        const struct sums younger = sum_up(bidder->since, &fault);
        bool is_excused = bidder->grant_count >= bidder->limit || !fits(bidder, &sums);
        for (size_t j = 0; j < i && !is_excused; j++) {
            const struct bidder *ahead = account.bidders[j];
            is_excused = ahead->ticket && compete(&ahead->needs, &bidder->needs);
        }
        if (!is_excused)
            return "a job fits, and nobody ahead of it needs the same";
        if (bidder->ticket && !fits(bidder, &younger))
            return "a bidder would not fit after the jobs that it found";
    }
    return fault;
}

static void enter_drawn(struct rng *rng, uint64_t run)
{
    static const uint32_t parts[] = {0,         0,        GPU_PARTS / 3, HALF, 3 * HALF / 2,
                                     GPU_PARTS, 4 * HALF, 8 * HALF};
    struct needs needs = {0};
    while (!needs_any(&needs)) {
        needs.cpus = (uint32_t)(rng_below(rng, 2) * (1 + rng_below(rng, CPUS)));
        needs.gpu_parts = parts[rng_below(rng, ARRAY_LEN(parts))];
        needs.memory_bytes = rng_below(rng, 3) ? 0 : 1 + rng_below(rng, MEMORY);
    }
    enter_seeing(run, needs, 1 + (uint32_t)rng_below(rng, 8),
                 needs.gpu_parts <= GPU_PARTS && !rng_below(rng, 3) ? 2 : 0);
}

static bool survives_file(void)
{
    struct wr first = {0}, second = {0};
    account_write(&account, &first);
    account_fini(&account);
    const bool is_read = account_read(&account, rd_init(first.bytes, first.length));
    account_write(&account, &second);
    const bool is_same = first.length == second.length &&
                         memcmp(first.bytes, second.bytes, first.length) == 0;
    wr_fini(&first);
    wr_fini(&second);
    return is_read && is_same;
}

/* With all waiting for ever, each starts a job while the oldest job ends so many times. */
static const char *fault_of_progress(struct rng *rng)
{
    const uint64_t begin = account.clock;
    uint64_t served = 0;
    for (size_t i = 0; i < account.count; i++)
        account.bidders[i]->limit = 8;
    account_serve(&account);
    for (int round = 0; round < 2 * 8 * BIDDERS_MAX * BIDDERS_MAX; round++) {
        struct bidder *oldest = NULL, *any = account.bidders[rng_below(rng, account.count)];
        for (size_t i = 0; i < account.count; i++) {
            struct bidder *bidder = account.bidders[i];
            if (bidder->grant_count > 0 && bidder->grants[bidder->grant_count - 1].number > begin)
                served |= 1u << bidder->run;
            if (bidder->grant_count > 0 &&
                (!oldest || bidder->grants[0].number < oldest->grants[0].number))
                oldest = bidder;
        }
        if (served == (1u << account.count) - 1)
            return NULL;
        if (!oldest)
            return "all wait, and nothing runs";
        end_job(oldest, 0);
        if (any->grant_count > 0)
            end_job(any, any->grant_count - 1);
    }
    return "a run starves";
}

static const char *fault_of_seed(uint64_t seed)
{
    struct rng rng;
    const char *fault = NULL;
    rng_seed(&rng, seed);
    for (uint64_t run = 0, count = 2 + rng_below(&rng, BIDDERS_MAX - 1); run < count; run++)
        enter_drawn(&rng, run);
    for (int step = 0; step < 100 && !fault; step++) {
        struct bidder *bidder = account.bidders[rng_below(&rng, account.count)];
        const uint64_t kind = rng_below(&rng, 20), run = bidder->run;
        if (kind == 0) {
            account_remove(&account, bidder);
            enter_drawn(&rng, run);
        } else if (kind == 1 && !survives_file()) {
            return "the account does not survive its file";
        } else if (kind == 2) {
            bidder->limit = (uint32_t)rng_below(&rng, 8);
            account_serve(&account);
        } else if (kind > 2 && bidder->grant_count > 0) {
            end_job(bidder, rng_below(&rng, bidder->grant_count));
        }
        fault = fault_now();
    }
    return fault ? fault : fault_of_progress(&rng);
}

static void drawn(int seeds)
{
    const char *fault = NULL;
    for (int seed = 1; seed <= seeds && !fault; seed++) {
        fault = fault_of_seed((uint64_t)seed);
        if (fault)
            printf("# seed %d: %s\n", seed, fault);
        account_fini(&account);
    }
    OK(!fault, "nothing is given twice, nothing idles without reason, and no run starves");
}

/* Other releases on the computer read and write the same file, so these bytes never change. */
static void frozen_bytes(void)
{
    static const char hex[] =
        "00000001 0000000000000009 00000001 " /* format, clock, bidders */
        "0000000000000002 0000000000000003 "  /* id, run */
        "413d31 0000000000000000000000000000000000000000000000 "
        "0000000000000000000000000000000000000000000000 " /* mark */
        "01 0000000000000002 00 00000005 00 "             /* for life, avoided GPUs, priority */
        "00000000 0007a120 0000000000000004 "             /* needs */
        "0000000000000010 00000001 00 "                   /* memory, limit, leaving */
        "0000000000000000 0000000000000007 "              /* ticket, since */
        "00000001 00000001 0006 00000000000000aa "        /* its processors and GPUs */
        "00000001 0000000000000008 0000000000000001 0000004d 0000000000000063 "; /* a grant */
    uint8_t bytes[sizeof(hex) / 2];
    size_t length = 0;
    for (const char *at = hex; *at; at += at[2] == ' ' ? 3 : 2)
        (void)str_from_hex(&bytes[length++], 1, at);
    struct account stored = {0};
    struct wr again = {0};
    OK(account_read(&stored, rd_init(bytes, length)), "the account of 4.5.0 is read");
    const struct bidder *bidder = account_find(&stored, 2);
    OK(bidder && bidder->run == 3 && bidder->priority == 5 && bidder->needs.gpu_parts == HALF &&
           bidder->gpu_keys[0] == 0xaa && bidder->grants[0].gpus == 1 &&
           bidder->grants[0].leader == 77,
       "with its meaning");
    account_write(&stored, &again);
    OK(again.length == length && memcmp(again.bytes, bytes, length) == 0, "and written the same");
    wr_fini(&again);
    account_fini(&stored);
}

int main(int argc, char **argv)
{
    TEST(frozen_bytes);
    TEST(packing);
    TEST(placing);
    TEST(placing_starves_nobody);
    TEST(large_and_small);
    TEST(only_what_it_needs);
    TEST(equal_parts);
    TEST(giving_back);
    TEST(priorities);
    drawn(argc > 1 ? (int)strtol(argv[1], NULL, 10) : tap_size(2000, 20000));
    return tap_done();
}
