/* SPDX-License-Identifier: BSD-3-Clause */
/* The system and the processor that this code runs on. */
#ifndef SYSTEM_TARGET_H
#define SYSTEM_TARGET_H

#include <stdbool.h>

#if defined(__linux__) && defined(__aarch64__)
#include <asm/hwcap.h>
#include <sys/auxv.h>
#endif

#if defined(__linux__)
#define TARGET_SYSTEM "LINUX"
#elif defined(__APPLE__)
#define TARGET_SYSTEM "DARWIN"
#elif defined(__FreeBSD__)
#define TARGET_SYSTEM "FREEBSD"
#elif defined(__NetBSD__)
#define TARGET_SYSTEM "NETBSD"
#elif defined(__OpenBSD__)
#define TARGET_SYSTEM "OPENBSD"
#elif defined(__DragonFly__)
#define TARGET_SYSTEM "DRAGONFLY"
#elif defined(__CYGWIN__)
#define TARGET_SYSTEM "CYGWIN"
#else
#define TARGET_SYSTEM "UNIX"
#endif

#if defined(__x86_64__) && defined(__LP64__)
#define TARGET_PROCESSOR "64"
#elif defined(__aarch64__)
#define TARGET_PROCESSOR "ARM64"
#elif defined(__arm__)
#define TARGET_PROCESSOR "ARM"
#elif defined(__powerpc64__)
#define TARGET_PROCESSOR "PPC64"
#elif defined(__powerpc__)
#define TARGET_PROCESSOR "PPC"
#elif defined(__s390x__)
#define TARGET_PROCESSOR "S390X"
#elif defined(__s390__)
#define TARGET_PROCESSOR "S390"
#elif defined(__alpha__)
#define TARGET_PROCESSOR "ALPHA"
#elif defined(__ia64__)
#define TARGET_PROCESSOR "IA64"
#elif defined(__sparc__)
#define TARGET_PROCESSOR "SPARC"
#elif defined(__hppa__)
#define TARGET_PROCESSOR "HPPA"
#elif defined(__riscv)
#define TARGET_PROCESSOR "RISCV64"
#else
#define TARGET_PROCESSOR ""
#endif

/* Their name in PVM_ARCH. */
#define ARCH_NAME TARGET_SYSTEM TARGET_PROCESSOR

/* True if the processor has instructions for AES-GCM. */
static inline bool target_has_aes(void)
{
#if defined(__x86_64__) || defined(__i386__)
    return __builtin_cpu_supports("aes") && __builtin_cpu_supports("pclmul");
#elif defined(__linux__) && defined(__aarch64__)
    return (getauxval(AT_HWCAP) & (HWCAP_AES | HWCAP_PMULL)) == (HWCAP_AES | HWCAP_PMULL);
#elif defined(__ARM_FEATURE_AES) || defined(__POWER8_VECTOR__) || defined(__s390x__)
    return true;
#else
    return false;
#endif
}

static inline bool target_has_avx2(void)
{
#if defined(__x86_64__)
    return __builtin_cpu_supports("avx2");
#else
    return false;
#endif
}

#endif
