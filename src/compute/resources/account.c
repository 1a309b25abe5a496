/* SPDX-License-Identifier: BSD-3-Clause */
/* The rules of the account, and its bytes. */
#include "resources/account.h"

#include "base/each.h"
#include "base/mem.h"
#include "resources/placement.h"

#include <stdlib.h>
#include <string.h>

enum { FORMAT = 1, BIDDER_BYTES_MIN = 128, GRANT_BYTES_MIN = 28 };
enum kinds { KIND_CPUS = 1, KIND_GPUS = 2, KIND_MEMORY = 4 };

/* ---- bidders and grants ---- */

#define BIDDERS_EACH(each, account)                                                                \
    ARRAY_EACH(each##_at, (account)->bidders, (account)->count)                                    \
        for (struct bidder *each = *each##_at; each; each = NULL)

static struct bidder *add_bidder(struct account *account)
{
    if (mem_grow((void **)&account->bidders, &account->capacity, account->count + 1,
                 sizeof(void *)) < 0)
        return NULL;
    struct bidder *bidder = mem_calloc(1, sizeof(*bidder));
    if (bidder)
        account->bidders[account->count++] = bidder;
    return bidder;
}

static struct grant *add_grant(struct bidder *bidder)
{
    if (MEM_GROW(&bidder->grants, &bidder->grant_capacity, bidder->grant_count + 1) < 0)
        return NULL;
    return memset(&bidder->grants[bidder->grant_count++], 0, sizeof(struct grant));
}

struct bidder *account_enter(struct account *account, uint64_t id, uint64_t run,
                             const struct needs *needs, const struct capacity *capacity)
{
    struct bidder *bidder = add_bidder(account);
    if (!bidder)
        return NULL;
    *bidder = (struct bidder){.id = id,
                              .run = run,
                              .needs = *needs,
                              .cpu_count = needs->cpus ? capacity->cpu_count : 0,
                              .gpu_count = needs->gpu_parts ? capacity->gpus.count : 0,
                              .memory_bytes = capacity->memory_bytes};
    memcpy(bidder->cpus, capacity->cpus, sizeof(bidder->cpus));
    for (uint32_t i = 0; i < bidder->gpu_count; i++)
        bidder->gpu_keys[i] = capacity->gpus.items[i].key;
    return bidder;
}

struct bidder *account_find(const struct account *account, uint64_t id)
{
    BIDDERS_EACH(each, account)
        if (each->id == id)
            return each;
    return NULL;
}

void account_remove(struct account *account, struct bidder *bidder)
{
    size_t kept = 0;
    for (size_t i = 0; i < account->count; i++)
        if (account->bidders[i] != bidder)
            account->bidders[kept++] = account->bidders[i];
    account->count = kept;
    mem_free(bidder->grants);
    mem_free(bidder);
}

void account_fini(struct account *account)
{
    BIDDERS_EACH(each, account) {
        mem_free(each->grants);
        mem_free(each);
    }
    mem_free(account->bidders);
    *account = (struct account){0};
}

struct grant *bidder_grant(const struct bidder *bidder, uint64_t number)
{
    ARRAY_EACH(grant, bidder->grants, bidder->grant_count)
        if (grant->number == number)
            return grant;
    return NULL;
}

void bidder_release(struct bidder *bidder, uint64_t number)
{
    struct grant *grant = bidder_grant(bidder, number);
    if (!grant)
        return;
    bidder->grant_count--;
    memmove(grant, grant + 1,
            (size_t)(bidder->grants + bidder->grant_count - grant) * sizeof(*grant));
}

uint64_t bidder_gpus(const struct bidder *bidder)
{
    uint64_t gpus = 0;
    ARRAY_EACH(grant, bidder->grants, bidder->grant_count)
        gpus |= grant->gpus;
    return gpus;
}

/* A GPU that was kept free for the bidder may be of no use now, so its wait begins anew. */
void account_avoid_gpus(struct account *account, struct bidder *bidder, uint64_t gpus)
{
    if (gpus & ~bidder->avoided_gpus)
        bidder->since = ++account->clock;
    bidder->avoided_gpus = gpus;
}

/* ---- fitting ---- */

/* How much is in use of the resources that one bidder, the viewer, can see. */
struct usage {
    const struct bidder *viewer;
    struct grant taken; /* its processors */
    uint64_t gpu_parts[GPUS_MAX];
    uint64_t memory_bytes;
};

static uint32_t parts_of_each(const struct needs *needs)
{
    return MIN_OF(needs->gpu_parts, (uint32_t)GPU_PARTS);
}

static void add_gpus(struct usage *usage, const struct bidder *bidder, uint64_t gpus)
{
    for (uint32_t theirs = 0; theirs < bidder->gpu_count; theirs++)
        for (uint32_t i = 0; gpus >> theirs & 1 && i < usage->viewer->gpu_count; i++)
            if (usage->viewer->gpu_keys[i] == bidder->gpu_keys[theirs])
                usage->gpu_parts[i] += parts_of_each(&bidder->needs);
}

/* Adds the grants of |bidder| that are younger than |since|. */
static void add_usage(struct usage *usage, const struct bidder *bidder, uint64_t since)
{
    for (size_t i = bidder->grant_count; i-- > 0 && bidder->grants[i].number > since;) {
        for (size_t byte = 0; bidder->needs.cpus && byte < CPUS_MAX / 8; byte++)
            usage->taken.cpus[byte] |= bidder->grants[i].cpus[byte];
        add_gpus(usage, bidder, bidder->grants[i].gpus);
        usage->memory_bytes += bidder->needs.memory_bytes;
    }
}

static struct usage usage_since(const struct account *account, const struct bidder *viewer,
                                uint64_t since)
{
    struct usage usage = {.viewer = viewer};
    BIDDERS_EACH(each, account)
        add_usage(&usage, each, since);
    return usage;
}

uint64_t account_gpus_of_others(const struct account *account, const struct bidder *bidder)
{
    struct usage usage = {.viewer = bidder};
    uint64_t gpus = 0;
    BIDDERS_EACH(each, account)
        if (each != bidder)
            add_usage(&usage, each, 0);
    for (uint32_t i = 0; i < bidder->gpu_count; i++)
        gpus |= usage.gpu_parts[i] ? UINT64_C(1) << i : 0;
    return gpus;
}

uint64_t account_gpus_kept(const struct account *account, const struct bidder *bidder)
{
    struct usage usage = {.viewer = bidder};
    uint64_t gpus = 0;
    BIDDERS_EACH(each, account)
        if (each != bidder && each->is_for_life && each->limit > 0)
            add_usage(&usage, each, 0);
    for (uint32_t i = 0; i < bidder->gpu_count; i++)
        if (usage.gpu_parts[i] + parts_of_each(&bidder->needs) > GPU_PARTS)
            gpus |= UINT64_C(1) << i;
    return gpus;
}

static uint32_t count_free(const struct usage *usage, uint32_t first, uint32_t count)
{
    uint32_t free_count = 0;
    for (uint32_t i = first; i < first + count; i++)
        if (!grant_has_cpu(&usage->taken, usage->viewer->cpus[i]))
            free_count++;
    return free_count;
}

/* Prefers an aligned block of neighbours, which have cores and caches in common. */
static bool choose_cpus(const struct usage *usage, struct grant *grant)
{
    const struct bidder *bidder = usage->viewer;
    uint32_t missing = bidder->needs.cpus, first = 0;
    if (missing > bidder->cpu_count)
        return false;
    while (first + missing <= bidder->cpu_count && count_free(usage, first, missing) < missing)
        first += missing;
    for (uint32_t i = first + missing <= bidder->cpu_count ? first : 0;
         i < bidder->cpu_count && missing > 0; i++) {
        if (!grant_has_cpu(&usage->taken, bidder->cpus[i])) {
            grant->cpus[bidder->cpus[i] / 8] |= (uint8_t)(1u << bidder->cpus[i] % 8);
            missing--;
        }
    }
    return missing == 0;
}

static bool choose_gpus(const struct usage *usage, struct grant *grant)
{
    const struct bidder *bidder = usage->viewer;
    const uint32_t parts = parts_of_each(&bidder->needs);
    for (uint32_t got = 0; got < bidder->needs.gpu_parts; got += parts) {
        uint32_t fullest = GPUS_MAX;
        for (uint32_t i = 0; i < bidder->gpu_count; i++)
            if (!((grant->gpus | bidder->avoided_gpus) >> i & 1) &&
                usage->gpu_parts[i] + parts <= GPU_PARTS &&
                (fullest == GPUS_MAX || usage->gpu_parts[i] > usage->gpu_parts[fullest]))
                fullest = i;
        if (fullest == GPUS_MAX)
            return false;
        grant->gpus |= UINT64_C(1) << fullest;
    }
    return true;
}

/* Fills the zeroed |grant| with what is free. Returns the kinds of which there is too little. */
static unsigned choose_resources(const struct usage *usage, struct grant *grant)
{
    const struct bidder *bidder = usage->viewer;
    const bool has_memory = !bidder->needs.memory_bytes ||
                            usage->memory_bytes + bidder->needs.memory_bytes <=
                                bidder->memory_bytes;
    return (choose_cpus(usage, grant) ? 0 : KIND_CPUS) |
           (choose_gpus(usage, grant) ? 0 : KIND_GPUS) | (has_memory ? 0 : KIND_MEMORY);
}

/* True if a job of |bidder| fits once the grants that are older than its wait have ended. */
static bool will_fit(const struct account *account, const struct bidder *bidder)
{
    const struct usage usage = usage_since(account, bidder, bidder->since);
    return choose_resources(&usage, &(struct grant){0}) == 0;
}

/* ---- the line ---- */

static double fraction(double amount, double total)
{
    return total > 0 ? amount / total : 0;
}

/* The share of the computer that the run of |bidder| has, without the grants of |except|. Each
 * grant counts with the largest fraction that it has of any resource. */
static double load_of(const struct account *account, const struct bidder *bidder,
                      const struct bidder *except)
{
    double load = 0;
    BIDDERS_EACH(other, account) {
        if (other->run != bidder->run || other->is_leaving || other == except)
            continue;
        const double cpus = fraction(other->needs.cpus, other->cpu_count);
        const double gpus = fraction(other->needs.gpu_parts, (double)other->gpu_count * GPU_PARTS);
        const double memory = fraction((double)other->needs.memory_bytes,
                                       (double)other->memory_bytes);
        load += (double)other->grant_count * MAX_OF(cpus, MAX_OF(gpus, memory));
    }
    return load;
}

/* Sums of fractions differ by their rounding. */
static bool is_less(double load, double other)
{
    return load + 1e-9 < other;
}

static int compare_places(const void *a, const void *b)
{
    const struct bidder *first = *(struct bidder *const *)a, *second = *(struct bidder *const *)b;
    if (first->ticket == second->ticket) /* neither waits */
        return 0;
    if (!first->ticket || !second->ticket)
        return first->ticket ? -1 : 1;
    if (first->priority != second->priority)
        return first->priority > second->priority ? -1 : 1;
    if (is_less(first->load, second->load) || is_less(second->load, first->load))
        return first->load < second->load ? -1 : 1;
    return first->ticket < second->ticket ? -1 : 1;
}

/* Sorts the waiting bidders to the front, by rule 2, and returns their number. */
static size_t sort_line(struct account *account)
{
    size_t count = 0;
    BIDDERS_EACH(bidder, account) {
        if (bidder->grant_count >= bidder->limit)
            bidder->ticket = 0;
        else if (!bidder->ticket)
            bidder->ticket = bidder->since = ++account->clock;
        bidder->load = bidder->ticket ? load_of(account, bidder, NULL) : 0;
        if (bidder->ticket)
            count++;
    }
    if (count > 0)
        qsort(account->bidders, account->count, sizeof(void *), compare_places);
    return count;
}

/* Gives the bidder at |place| in the line a grant, unless that would delay a bidder before it (rule
 * 3). Marks the later bidders that the grant delays (rule 4). Returns 1 for a grant, 0 for none,
 * and -1 without memory. */
static int try_grant(struct account *account, size_t place, size_t line_length)
{
    struct bidder **line = account->bidders, *bidder = line[place];
    const struct usage usage = usage_since(account, bidder, 0);
    struct grant chosen = {.number = account->clock + 1};
    if (choose_resources(&usage, &chosen) != 0)
        return 0;
    struct grant *grant = add_grant(bidder);
    if (!grant)
        return -1;
    *grant = chosen;
    for (size_t i = 0; i < place; i++) {
        if (!line[i]->is_displaced && !will_fit(account, line[i])) {
            bidder->grant_count--;
            return 0;
        }
    }
    for (size_t i = place + 1; i < line_length; i++)
        line[i]->is_displaced = line[i]->is_displaced || !will_fit(account, line[i]);
    account->clock++;
    bidder->ticket = 0;
    bidder->is_served = true;
    bidder->is_displaced = false;
    return 1;
}

int account_serve(struct account *account)
{
    int result;
    BIDDERS_EACH(each, account)
        each->is_served = each->is_displaced = false;
    do {
        const size_t length = sort_line(account);
        result = 0;
        for (size_t place = 0; place < length && result == 0; place++)
            result = try_grant(account, place, length);
    } while (result > 0);
    BIDDERS_EACH(each, account)
        if (each->is_displaced)
            each->since = ++account->clock;
    return result;
}

static size_t count_hopeful(const struct account *account)
{
    size_t count = 0;
    BIDDERS_EACH(each, account)
        if (each->ticket && will_fit(account, each))
            count++;
    return count;
}

/* A bidder with another affinity may wait for the very processors that are best for us. If the new
 * choice would delay such a bidder, the old choice is restored (rule 3). */
void account_place(struct account *account, struct bidder *bidder, uint64_t since,
                   const struct capacity *capacity)
{
    size_t first = bidder->grant_count;
    while (first > 0 && bidder->grants[first - 1].number > since)
        first--;
    const size_t count = bidder->grant_count - first;
    if (count == 0 || !bidder->needs.cpus || capacity->real_count != capacity->cpu_count)
        return;
    struct grant *fresh = bidder->grants + first, *before = mem_calloc(count, sizeof(*before));
    if (!before)
        return;
    const size_t hopeful_count = count_hopeful(account);
    memcpy(before, fresh, count * sizeof(*before));
    ARRAY_EACH(grant, fresh, count)
        memset(grant->cpus, 0, sizeof(grant->cpus));
    ARRAY_EACH(grant, fresh, count) {
        const struct usage usage = usage_since(account, bidder, 0);
        placement_choose(capacity, bidder->needs.cpus, grant->gpus, usage.taken.cpus, grant->cpus);
    }
    if (count_hopeful(account) < hopeful_count)
        memcpy(fresh, before, count * sizeof(*before));
    mem_free(before);
}

/* The kinds of which |viewer| sees some in the grants of |bidder|. */
static unsigned kinds_held(const struct bidder *bidder, const struct bidder *viewer)
{
    struct usage usage = {.viewer = viewer};
    add_usage(&usage, bidder, 0);
    unsigned kinds = usage.memory_bytes ? KIND_MEMORY : 0;
    for (uint32_t i = 0; i < viewer->gpu_count; i++)
        kinds |= usage.gpu_parts[i] && !(viewer->avoided_gpus >> i & 1) ? KIND_GPUS : 0;
    return kinds | (count_free(&usage, 0, viewer->cpu_count) < viewer->cpu_count ? KIND_CPUS : 0);
}

/* The grants of bidders that are leaving count as free. */
static unsigned kinds_lacking(const struct account *account, const struct bidder *bidder)
{
    struct usage usage = {.viewer = bidder};
    BIDDERS_EACH(each, account)
        if (!each->is_leaving)
            add_usage(&usage, each, 0);
    return choose_resources(&usage, &(struct grant){0});
}

/* A run that would only change places with ours waits, unless it has nothing. */
bool account_wants_back(const struct account *account, const struct bidder *bidder, bool is_idle)
{
    const double rest = load_of(account, bidder, bidder);
    BIDDERS_EACH(other, account) {
        if (!other->ticket || other->run == bidder->run)
            continue;
        const double load = load_of(account, other, NULL);
        const bool is_first = other->priority == bidder->priority
                                  ? load == 0 || is_less(load, rest)
                                  : other->priority > bidder->priority;
        if ((is_idle || is_first) && kinds_lacking(account, other) & kinds_held(bidder, other))
            return true;
    }
    return false;
}

/* ---- bytes ---- */

static size_t cpu_bytes(const struct bidder *bidder)
{
    return bidder->needs.cpus ? CPUS_MAX / 8 : 0;
}

/* Frozen: the virtual machines of all releases on a computer share the file. */
static void write_bidder(const struct bidder *bidder, struct wr *wr)
{
    wr_u64(wr, bidder->id);
    wr_u64(wr, bidder->run);
    wr_bytes(wr, bidder->mark, sizeof(bidder->mark));
    wr_u8(wr, bidder->is_for_life);
    wr_u64(wr, bidder->avoided_gpus);
    wr_u8(wr, 0);
    wr_u32(wr, (uint32_t)bidder->priority);
    wr_u8(wr, 0);
    wr_u32(wr, bidder->needs.cpus);
    wr_u32(wr, bidder->needs.gpu_parts);
    wr_u64(wr, bidder->needs.memory_bytes);
    wr_u64(wr, bidder->memory_bytes);
    wr_u32(wr, bidder->limit);
    wr_u8(wr, bidder->is_leaving);
    wr_u64(wr, bidder->ticket);
    wr_u64(wr, bidder->since);
    wr_u32(wr, bidder->cpu_count);
    wr_u32(wr, bidder->gpu_count);
    for (uint32_t i = 0; i < bidder->cpu_count; i++)
        wr_u16(wr, bidder->cpus[i]);
    for (uint32_t i = 0; i < bidder->gpu_count; i++)
        wr_u64(wr, bidder->gpu_keys[i]);
    wr_u32(wr, (uint32_t)bidder->grant_count);
    ARRAY_EACH(grant, bidder->grants, bidder->grant_count) {
        wr_u64(wr, grant->number);
        wr_u64(wr, grant->gpus);
        wr_u32(wr, grant->leader);
        wr_u64(wr, grant->leader_start_ticks);
        wr_bytes(wr, grant->cpus, cpu_bytes(bidder));
    }
}

void account_write(const struct account *account, struct wr *wr)
{
    wr_u32(wr, FORMAT);
    wr_u64(wr, account->clock);
    wr_u32(wr, (uint32_t)account->count);
    BIDDERS_EACH(each, account)
        write_bidder(each, wr);
}

static void read_into(struct rd *rd, void *place, size_t length)
{
    const uint8_t *bytes = rd_bytes(rd, length);
    if (bytes)
        memcpy(place, bytes, length);
}

static bool read_grants(struct bidder *bidder, struct rd *rd)
{
    for (uint32_t left = rd_count(rd, GRANT_BYTES_MIN); left > 0; left--) {
        struct grant *grant = add_grant(bidder);
        if (!grant)
            return false;
        grant->number = rd_u64(rd);
        grant->gpus = rd_u64(rd);
        grant->leader = rd_u32(rd);
        grant->leader_start_ticks = rd_u64(rd);
        read_into(rd, grant->cpus, cpu_bytes(bidder));
    }
    return true;
}

static bool read_bidder(struct bidder *bidder, struct rd *rd)
{
    bidder->id = rd_u64(rd);
    bidder->run = rd_u64(rd);
    read_into(rd, bidder->mark, sizeof(bidder->mark));
    bidder->is_for_life = rd_u8(rd);
    bidder->avoided_gpus = rd_u64(rd);
    if (rd_u8(rd) != 0)
        return false;
    bidder->priority = (int32_t)rd_u32(rd);
    if (rd_u8(rd) != 0)
        return false;
    bidder->needs.cpus = rd_u32(rd);
    bidder->needs.gpu_parts = rd_u32(rd);
    bidder->needs.memory_bytes = rd_u64(rd);
    bidder->memory_bytes = rd_u64(rd);
    bidder->limit = rd_u32(rd);
    bidder->is_leaving = rd_u8(rd);
    bidder->ticket = rd_u64(rd);
    bidder->since = rd_u64(rd);
    bidder->cpu_count = rd_u32(rd);
    bidder->gpu_count = rd_u32(rd);
    if (bidder->cpu_count > CPUS_MAX || bidder->gpu_count > GPUS_MAX ||
        bidder->limit > GRANTS_MAX || bidder->mark[BIDDER_MARK_BYTES - 1] ||
        !needs_are_valid(&bidder->needs))
        return false;
    for (uint32_t i = 0; i < bidder->cpu_count; i++)
        bidder->cpus[i] = rd_u16(rd) % CPUS_MAX;
    for (uint32_t i = 0; i < bidder->gpu_count; i++)
        bidder->gpu_keys[i] = rd_u64(rd);
    return read_grants(bidder, rd);
}

bool account_read(struct account *account, struct rd rd)
{
    if (rd_u32(&rd) != FORMAT)
        return false;
    account->clock = rd_u64(&rd);
    for (uint32_t left = rd_count(&rd, BIDDER_BYTES_MIN); left > 0; left--) {
        struct bidder *bidder = add_bidder(account);
        if (!bidder || !read_bidder(bidder, &rd))
            return false;
    }
    return rd_done(&rd) && account->clock <= INT64_MAX;
}
