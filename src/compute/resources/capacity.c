/* SPDX-License-Identifier: BSD-3-Clause */
/* From hardware, variables and overrides to the capacity of a host. */
#include "resources/capacity.h"

#include "base/hash.h"

#include <stdlib.h>
#include <string.h>

static const char digits[] = "0123456789";

const char *variable_value(const char *const *environment, const char *name)
{
    for (; *environment; environment++)
        if (str_has_prefix(*environment, name) && (*environment)[strlen(name)] == '=')
            return *environment + strlen(name) + 1;
    return NULL;
}

uint64_t variable_number(const char *const *environment, const char *name)
{
    const char *text = variable_value(environment, name);
    int64_t number;
    return text && str_to_i64(text, &number) == 0 && number > 0 && number <= INT32_MAX
               ? (uint64_t)number
               : 0;
}

/* ---- processors and memory ---- */

static uint64_t least(uint64_t value, uint64_t limit_or_0)
{
    return limit_or_0 ? MIN_OF(value, limit_or_0) : value;
}

/* A quota, or a Slurm that does not confine its jobs, says how many processors are ours but not
 * which. Others would bind their jobs to the first ones too, so we bind none. */
static void take_cpus(struct capacity *capacity, const struct hardware *hardware, int32_t slots,
                      const char *const *environment)
{
    bool is_used[CPUS_MAX] = {0};
    const uint32_t seen = hardware->cpu_count ? hardware->cpu_count : hardware->online_count;
    const uint32_t allowed = (uint32_t)least(MIN_OF(seen, hardware->quota_count),
                                             variable_number(environment, "SLURM_CPUS_ON_NODE"));
    capacity->slots = slots > 0 ? (uint32_t)slots : MAX_OF(allowed, 1u);
    capacity->cpu_count = MIN_OF(capacity->slots, (uint32_t)CPUS_MAX);
    uint32_t count = MIN_OF(capacity->cpu_count, hardware->cpu_count);
    capacity->real_count = allowed == seen ? count : 0;
    for (uint32_t i = 0; i < count; i++)
        is_used[capacity->cpus[i] = hardware->cpus[i]] = true;
    for (uint16_t number = CPUS_MAX - 1; count < capacity->cpu_count; number--)
        if (!is_used[number])
            capacity->cpus[count++] = number;
}

/* Slurm counts in MiB. */
static uint64_t memory_bytes(const struct hardware *hardware, const char *const *environment)
{
    const uint64_t by_cpus = variable_number(environment, "SLURM_MEM_PER_CPU") *
                             variable_number(environment, "SLURM_CPUS_ON_NODE");
    const uint64_t by_node = variable_number(environment, "SLURM_MEM_PER_NODE");
    const uint64_t mib = by_node ? by_node : by_cpus;
    return mib && mib < hardware->memory_bytes >> 20 ? mib << 20 : hardware->memory_bytes;
}

/* ---- GPUs ---- */

static uint64_t hash_text(const char *text)
{
    return hash_bytes(HASH_BEGIN, text, strlen(text));
}

/* The place of the device that a number or the beginning of a UUID names; else found->count. */
static uint32_t place_of(const struct gpu_list *found, const char *name)
{
    if (!name[strspn(name, digits)])
        return (uint32_t)MIN_OF(strtoul(name, NULL, 10), found->count);
    uint32_t place = 0;
    while (place < found->count && !str_has_prefix(found->devices[place].uuid, name))
        place++;
    return place;
}

/* A device that is named again counts once. */
static void add_gpu(struct capacity *capacity, const struct gpu_list *found, const char *name)
{
    const uint32_t place = place_of(found, name);
    const uint64_t key = hash_text(place < found->count ? found->devices[place].address : name);
    for (uint32_t i = 0; i < capacity->gpu_count; i++)
        if (capacity->gpu_keys[i] == key)
            return;
    if (capacity->gpu_count == GPUS_MAX)
        return;
    capacity->gpu_keys[capacity->gpu_count] = key;
    str_copy(capacity->gpu_names[capacity->gpu_count++], GPU_NAME_BYTES, name);
}

/* Adds devices by their numbers until there are |count|. */
static void add_numbered(struct capacity *capacity, const struct gpu_list *found, uint32_t count)
{
    char name[GPU_NAME_BYTES];
    for (unsigned number = 0; capacity->gpu_count < MIN_OF(count, (uint32_t)GPUS_MAX); number++) {
        str_format(name, sizeof(name), "%u", number);
        add_gpu(capacity, found, name);
    }
}

/* Takes the next word of a list with commas. False at its end. */
static bool next_name(const char **list, char name[GPU_NAME_BYTES])
{
    *list += strspn(*list, " ");
    const size_t length = strcspn(*list, ", ");
    str_format(name, GPU_NAME_BYTES, "%.*s", (int)length, *list);
    *list += length + strspn(*list + length, " ");
    *list += **list == ',';
    return length > 0 && length < GPU_NAME_BYTES;
}

/* Intel's numbers may count the tiles of its cards. */
static bool names_device(const struct gpu_list *found, const char *name)
{
    if (str_has_prefix(name, "GPU-") || str_has_prefix(name, "MIG-"))
        return true;
    if (found->count == 0 || found->maker == GPU_INTEL)
        return strchr(digits, *name) && !name[strspn(name, "0123456789.")];
    return place_of(found, name) < found->count;
}

/* As in CUDA, a list ends before a word that names no device, such as -1. */
static void add_listed(struct capacity *capacity, const struct gpu_list *found, const char *list)
{
    char name[GPU_NAME_BYTES];
    while (next_name(&list, name) && names_device(found, name))
        add_gpu(capacity, found, name);
}

/* Keeps those at the places that |list| has. */
static void keep_places(struct capacity *capacity, const struct gpu_list *found, const char *list)
{
    const struct capacity outer = *capacity;
    char name[GPU_NAME_BYTES];
    capacity->gpu_count = 0;
    while (next_name(&list, name) && !name[strspn(name, digits)] &&
           strtoul(name, NULL, 10) < outer.gpu_count)
        add_gpu(capacity, found, outer.gpu_names[strtoul(name, NULL, 10)]);
}

/* Slurm sets all variables to one list unless it knows the maker: gres.conf(5). */
static void take_lists(struct capacity *capacity, const struct gpu_list *found,
                       const char *const *environment)
{
    const char *cuda = variable_value(environment, gpu_variable_names[GPU_CUDA]);
    const char *outer = variable_value(environment, gpu_variable_names[GPU_ROCR]);
    const char *inner = variable_value(environment, gpu_variable_names[GPU_HIP]);
    const char *intel = variable_value(environment, gpu_variable_names[GPU_ZE]);
    inner = inner  ? inner
            : cuda ? cuda
                   : variable_value(environment, gpu_variable_names[GPU_OPENCL]);
    intel = intel && *intel && !str_equal(intel, "default") ? intel : NULL; /* these hide nothing */
    const bool is_stacked = outer && !(inner && str_equal(inner, outer));
    if (capacity->maker == GPU_UNKNOWN && (is_stacked || (intel && !inner)))
        capacity->maker = is_stacked ? GPU_AMD : GPU_INTEL;
    const char *const lists[] = {[GPU_UNKNOWN] = inner,
                                 [GPU_NVIDIA] = cuda,
                                 [GPU_AMD] = outer ? outer : inner,
                                 [GPU_INTEL] = intel};
    capacity->is_listed = lists[capacity->maker] != NULL;
    if (capacity->is_listed)
        add_listed(capacity, found, lists[capacity->maker]);
    if (capacity->maker == GPU_AMD && is_stacked && inner)
        keep_places(capacity, found, inner);
}

/* gpus= may claim devices that were not found, but none that a variable withholds. */
static void take_gpus(struct capacity *capacity, const struct gpu_list *found, int32_t given,
                      const char *const *environment)
{
    const bool is_in_job = variable_value(environment, "SLURM_JOB_ID") != NULL;
    const uint64_t granted = variable_number(environment, "SLURM_GPUS_ON_NODE");
    const uint32_t count = is_in_job ? (uint32_t)MIN_OF(granted, found->count) : found->count;
    capacity->maker = found->maker;
    take_lists(capacity, found, environment);
    if (!capacity->is_listed)
        add_numbered(capacity, found, given >= 0 ? (uint32_t)given : count);
    else if (given >= 0)
        capacity->gpu_count = MIN_OF(capacity->gpu_count, (uint32_t)given);
}

void capacity_make(struct capacity *capacity, const struct hardware *hardware,
                   struct overrides overrides, const char *const *environment)
{
    *capacity = (struct capacity){.memory_bytes = memory_bytes(hardware, environment)};
    take_cpus(capacity, hardware, overrides.slots, environment);
    take_gpus(capacity, &hardware->gpus, overrides.gpus, environment);
}

/* ---- needs ---- */

uint32_t capacity_room(const struct capacity *capacity, const struct needs *needs)
{
    const uint32_t parts = needs->gpu_parts;
    uint64_t room = needs->cpus ? capacity->cpu_count / needs->cpus : UINT32_MAX;
    if (needs->memory_bytes)
        room = MIN_OF(room, capacity->memory_bytes / needs->memory_bytes);
    if (parts >= GPU_PARTS)
        room = MIN_OF(room, capacity->gpu_count / (parts / GPU_PARTS));
    else if (parts > 0)
        room = MIN_OF(room, (uint64_t)capacity->gpu_count * (GPU_PARTS / parts));
    return (uint32_t)room;
}

static void describe(const struct needs *amounts, const struct needs *kinds, struct strbuf *text)
{
    const int unit = amounts->memory_bytes >> 40 ? 2 : amounts->memory_bytes >> 30 ? 1 : 0;
    const char *before_memory = kinds->cpus || kinds->gpu_parts ? " and " : "";
    const char *before_gpus = !kinds->cpus ? "" : kinds->memory_bytes ? ", " : " and ";
    if (kinds->cpus)
        strbuf_addf(text, "%u processor%s", amounts->cpus, amounts->cpus == 1 ? "" : "s");
    if (kinds->gpu_parts)
        strbuf_addf(text, "%s%g GPU%s", before_gpus, (double)amounts->gpu_parts / GPU_PARTS,
                    amounts->gpu_parts == GPU_PARTS ? "" : "s");
    if (kinds->memory_bytes)
        strbuf_addf(text, "%s%.4g %ciB", before_memory,
                    (double)(amounts->memory_bytes >> 10 * unit) / 0x1p20, "MGT"[unit]);
}

void capacity_describe(const struct capacity *capacity, const struct needs *needs,
                       struct strbuf *text)
{
    const struct needs all = {capacity->cpu_count, capacity->gpu_count * GPU_PARTS,
                              capacity->memory_bytes};
    describe(&all, needs, text);
    if (needs->gpu_parts && capacity->is_listed)
        strbuf_addf(text, " (by CUDA_VISIBLE_DEVICES or its like)");
}

void needs_describe(const struct needs *needs, struct strbuf *text)
{
    describe(needs, needs, text);
}

bool needs_any(const struct needs *needs)
{
    return needs->cpus || needs->gpu_parts || needs->memory_bytes;
}

bool needs_are_valid(const struct needs *needs)
{
    return needs->memory_bytes <= UINT64_C(1) << 60 && needs->gpu_parts <= GPUS_MAX * GPU_PARTS &&
           (needs->gpu_parts < GPU_PARTS || needs->gpu_parts % GPU_PARTS == 0);
}

/* It rounds down, so that three thirds fit one GPU. */
bool needs_set_gpus(struct needs *needs, double count)
{
    if (!(count == 0 || (count >= 0.001 && count <= GPUS_MAX)))
        return false;
    needs->gpu_parts = (uint32_t)(count * GPU_PARTS + 0.001);
    return needs->gpu_parts < GPU_PARTS || needs->gpu_parts % GPU_PARTS == 0;
}
