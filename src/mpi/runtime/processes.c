/* SPDX-License-Identifier: BSD-3-Clause */
/* Readers take no lock, so a table that has been outgrown stays allocated. The own world has a map
 * of its own, which never changes. */
#include "runtime/processes.h"

#include "base/hints.h"
#include "base/map.h"
#include "runtime/interfaces.h"
#include "runtime/world.h"
#include "wire/sent.h"

#include <limits.h>
#include <pthread.h>
#include <string.h>

struct process *_Atomic processes;

static int count, capacity;
/* All tables so far, lest a leak checker report the outgrown ones in the user's program. */
static struct process *volatile tables[sizeof(capacity) * CHAR_BIT];
static int table_count;
/* The values are numbers plus 1. */
static struct map own_by_tid, others_by_tid, lowest_by_computer;
static pthread_mutex_t others_lock = PTHREAD_MUTEX_INITIALIZER;

static int get_number(const struct map *map, uint64_t key)
{
    return (int)map_get_flags(map, key) - 1;
}

static void put_number(struct map *map, uint64_t key, int process)
{
    if (map_put_flags(map, key, (unsigned)process + 1) < 0)
        world_fail_for_memory();
}

static int append(const struct process_name *name)
{
    interfaces_check_peer(name->interface);
    if (count == capacity) {
        capacity = count == 0 ? world.size : 2 * count;
        struct process *larger = world_calloc((size_t)capacity, sizeof(*larger));
        if (count > 0)
            memcpy(larger, processes, (size_t)count * sizeof(*larger));
        tables[table_count++] = larger;
        processes = larger;
    }
    if (get_number(&lowest_by_computer, name->computer) == PROCESS_UNKNOWN)
        put_number(&lowest_by_computer, name->computer, count);
    const int counter = count < world.size ? sent_rank_counter(count, world.size) : SENT_RANKS;
    processes[count] = (struct process){.computer = get_number(&lowest_by_computer, name->computer),
                                        .counter = (unsigned)counter,
                                        .name = *name};
    return count++;
}

void processes_open(void)
{
    interfaces_check_process();
    for (int rank = 0; rank < world.size; rank++)
        put_number(&own_by_tid, (uint32_t)world.names[rank].tid, append(&world.names[rank]));
}

int processes_count(void)
{
    return count;
}

int processes_add(const struct process_name *name)
{
    int process = processes_find(name->tid);
    if (process != PROCESS_UNKNOWN && process_at(process)->name.stamp == name->stamp)
        return process;
    process = append(name);
    pthread_mutex_lock(&others_lock);
    put_number(&others_by_tid, (uint32_t)name->tid, process);
    pthread_mutex_unlock(&others_lock);
    return process;
}

static NOINLINE int find_other(int tid)
{
    pthread_mutex_lock(&others_lock);
    const int process = get_number(&others_by_tid, (uint32_t)tid);
    pthread_mutex_unlock(&others_lock);
    return process;
}

int processes_find(int tid)
{
    const int process = get_number(&own_by_tid, (uint32_t)tid);
    return UNLIKELY(process == PROCESS_UNKNOWN) ? find_other(tid) : process;
}

bool process_is_of_launch(int process)
{
    return process_at(process)->name.launcher == process_at(world.rank)->name.launcher;
}

bool process_follows(int process, int other)
{
    const struct process_name *a = &process_at(process)->name, *b = &process_at(other)->name;
    if (a->launcher != b->launcher)
        return a->launcher > b->launcher;
    return a->part != b->part ? a->part > b->part : a->rank > b->rank;
}
