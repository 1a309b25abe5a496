/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Helpers for every bench program: the clock, samples with their percentiles, memory, and binding
 * to a processor. The programs print lines "name value", which contestants.py reads.
 */
#ifndef BENCH_TIMING_H
#define BENCH_TIMING_H

#include <sched.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { SAMPLES_MAX = 1 << 17 };

struct samples {
    int count;
    float us[SAMPLES_MAX];
};

static inline int64_t now_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
}

static inline void print_ms(const char *name, int64_t begin_ns, int repeats)
{
    printf("%s %.4f\n", name, (double)(now_ns() - begin_ns) / 1e6 / repeats);
}

static inline void sleep_us(long us)
{
    const struct timespec time = {us / 1000000, us % 1000000 * 1000};
    nanosleep(&time, NULL);
}

/* Memory that was never written maps one page of zeros, which is too quick to read. */
static inline void *touched_memory(size_t size)
{
    void *const memory = malloc(size);
    if (!memory) {
        perror("malloc");
        exit(1);
    }
    return memset(memory, 1, size);
}

/* Drops the sample if the array is full. */
static inline void samples_add(struct samples *samples, double us)
{
    if (samples->count < SAMPLES_MAX)
        samples->us[samples->count++] = (float)us;
}

static inline int float_order(const void *left, const void *right)
{
    const float a = *(const float *)left, b = *(const float *)right;
    return (a > b) - (a < b);
}

static inline double samples_quantile(struct samples *samples, double part)
{
    qsort(samples->us, (size_t)samples->count, sizeof(samples->us[0]), float_order);
    return (double)samples->us[(int)(samples->count * part)];
}

static inline void samples_print(struct samples *samples)
{
    if (samples->count == 0)
        return;
    printf("p50_us %.4f\n", samples_quantile(samples, 0.5));
    printf("p99_us %.4f\n", samples_quantile(samples, 0.99));
}

/* Binds the process to one of its allowed processors: |number| modulo their count. */
static inline void pin_to(int number)
{
    cpu_set_t allowed, one;
    if (sched_getaffinity(0, sizeof(allowed), &allowed) < 0 || CPU_COUNT(&allowed) == 0)
        return;
    number %= CPU_COUNT(&allowed);
    for (int cpu = 0; cpu < CPU_SETSIZE; cpu++)
        if (CPU_ISSET(cpu, &allowed) && number-- == 0) {
            CPU_ZERO(&one);
            CPU_SET(cpu, &one);
            sched_setaffinity(0, sizeof(one), &one);
            return;
        }
}

/* For growth.c and its floor. A profile asks for many more. */
static inline int later_reductions(void)
{
    const char *const given = getenv("BENCH_REDUCTIONS");
    return given ? atoi(given) : 40;
}

#endif
