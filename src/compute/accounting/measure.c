/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks the system for its hardware. */
#include "accounting/measure.h"

#include "system/affinity.h"
#include "system/gpus.h"
#include "system/machine.h"

_Static_assert((int)CPUS_MAX == (int)AFFINITY_CPUS_MAX, "a list of processors fits both");

void measure_capacity(struct capacity *capacity, struct overrides overrides,
                      const char *const *environment)
{
    struct hardware hardware = {.online_count = machine_cpus_online(),
                                .quota_count = machine_cpus_quota(""),
                                .memory_bytes = machine_memory_bytes("")};
    hardware.cpu_count = affinity_list(hardware.cpus);
    gpus_find("", &hardware.gpus);
    capacity_make(capacity, &hardware, overrides, environment);
}
