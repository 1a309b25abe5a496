/* SPDX-License-Identifier: BSD-3-Clause */
/* The memory and processors that this process may use, given the hardware, its affinity and its
 * cgroups (versions 1 and 2). Nothing is cached, so callers should keep the results. posix/ knows
 * the hardware alone. */
#ifndef SYSTEM_MACHINE_H
#define SYSTEM_MACHINE_H

#include <sched.h>
#include <stdbool.h>
#include <stdint.h>
#include <unistd.h>
#ifdef PLATFORM_LINUX
#include <sys/syscall.h>
#endif

/* |root| is where proc and sys are found: "" outside of tests. */

/* Writes the path of this process's cgroup of version 2, such as /user.slice, or "". */
void machine_cgroup(const char *root, char *group, size_t size_bytes);
/* Moves this process there, if the system permits. */
void machine_join_cgroup(const char *root, const char *group);

/* Bytes of memory. */
uint64_t machine_memory_bytes(const char *root);
/* Those of them that are free now. The cache of files counts as free. */
uint64_t machine_memory_room(const char *root);
/* Bytes of the whole computer's memory, and of those that new programs cannot have without
 * swapping. Both are 0 where that is unknown. */
struct memory_use {
    uint64_t total_bytes, used_bytes;
};
struct memory_use machine_memory_use(const char *root);
/* Counts the other threads of the whole computer that run now, or wait for a processor or a disk.
 * Below 0 where the kernel does not tell. */
int machine_load(const char *root);
/* Counts the processes that the kernel has killed for memory: in this cgroup, or else on the whole
 * computer. Always 0 in posix/. */
uint64_t machine_oom_kills(const char *root);
/* Processors this process may run on now: one system call. At least 1. */
unsigned machine_cpus_affine(void);
/* Whole processors that the quota of its cgroups allows, at least 1; UINT32_MAX: no quota. */
unsigned machine_cpus_quota(const char *root);
/* Processors of the machine, whether or not this process may use them. At least 1. */
static inline unsigned machine_cpus_online(void)
{
    const long count = sysconf(_SC_NPROCESSORS_ONLN);
    return count > 1 ? (unsigned)count : 1;
}
/* The processor that the calling thread runs on, or -1. */
int machine_processor(void);
/* Moves the calling thread to another processor of its affinity, which stays as it was. */
void machine_leave_processor(void);
/* True if binfmt_misc has the emulator |name| for programs of another processor. */
bool machine_has_emulator(const char *name);

/* As sched_yield(). After a long yield the caller need not return through the C library, whose
 * page of code has left the TLB. */
static inline void machine_yield(void)
{
#if defined(PLATFORM_LINUX) && defined(__x86_64__) && defined(__LP64__)
    long number = SYS_sched_yield;
    __asm__ volatile("syscall" : "+a"(number) : : "rcx", "r11", "memory");
#else
    sched_yield();
#endif
}

#endif
