/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the processor topology from sysfs and binds the calling thread. */
#include "system/affinity.h"

#include "system/linux/text_file.h"

#include <sched.h>
#include <stdlib.h>

/* Returns the first number in the file, or |otherwise|. */
static uint16_t read_topology(unsigned cpu, const char *name, uint16_t otherwise)
{
    char text[16];
    if (!text_file_readf(text, sizeof(text), "/sys/devices/system/cpu/cpu%u/topology/%s", cpu,
                         name))
        return otherwise;
    return (uint16_t)strtol(text, NULL, 10);
}

void affinity_locate(uint16_t cpu, uint16_t *socket, uint16_t *core)
{
    *socket = read_topology(cpu, "physical_package_id", 0);
    *core = read_topology(cpu, "thread_siblings_list", cpu);
}

static int compare_keys(const void *a, const void *b)
{
    const uint64_t first = *(const uint64_t *)a, second = *(const uint64_t *)b;
    if (first == second)
        return 0;
    return first < second ? -1 : 1;
}

uint32_t affinity_list(uint16_t cpus[AFFINITY_CPUS_MAX])
{
    uint64_t keys[AFFINITY_CPUS_MAX];
    uint32_t count = 0;
    cpu_set_t allowed;
    if (sched_getaffinity(0, sizeof(allowed), &allowed) < 0)
        return 0;
    for (uint16_t cpu = 0, socket, core; cpu < AFFINITY_CPUS_MAX; cpu++) {
        if (!CPU_ISSET(cpu, &allowed))
            continue;
        affinity_locate(cpu, &socket, &core);
        keys[count++] = (uint64_t)socket << 32 | (uint64_t)core << 16 | cpu;
    }
    qsort(keys, count, sizeof(*keys), compare_keys);
    for (uint32_t i = 0; i < count; i++)
        cpus[i] = (uint16_t)keys[i];
    return count;
}

void affinity_set(const uint16_t *cpus, uint32_t count)
{
    cpu_set_t set;
    CPU_ZERO(&set);
    for (uint32_t i = 0; i < count; i++)
        CPU_SET(cpus[i], &set);
    (void)sched_setaffinity(0, sizeof(set), &set);
}

void affinity_get_bits(uint8_t bits[AFFINITY_CPUS_MAX / 8])
{
    cpu_set_t set;
    if (sched_getaffinity(0, sizeof(set), &set) < 0)
        return;
    for (unsigned cpu = 0; cpu < AFFINITY_CPUS_MAX; cpu++)
        if (CPU_ISSET(cpu, &set))
            bits[cpu / 8] |= (uint8_t)(1u << cpu % 8);
}

bool affinity_set_bits(const uint8_t bits[AFFINITY_CPUS_MAX / 8])
{
    cpu_set_t set;
    CPU_ZERO(&set);
    for (unsigned cpu = 0; cpu < AFFINITY_CPUS_MAX; cpu++) {
        if (bits[cpu / 8] >> cpu % 8 & 1)
            CPU_SET(cpu, &set);
    }
    return CPU_COUNT(&set) == 0 || sched_setaffinity(0, sizeof(set), &set) == 0;
}
