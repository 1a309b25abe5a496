/* SPDX-License-Identifier: BSD-3-Clause */
/* The loops that convert arrays to and from XDR. */
#include "client/xdr.h"

#include <limits.h>
#include <stdatomic.h>
#include <string.h>

#if defined(__BYTE_ORDER__) && __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__
#define BIG(bits, value) (value)
#elif defined(__GNUC__)
#define BIG(bits, value) __builtin_bswap##bits(value)
#else
#error "say here how to swap bytes"
#endif

/* Each loop has an AVX2 version, because baseline x86-64 cannot shuffle bytes. The first long array
 * selects the version. Doing that at load time would slow the start of a small task by a fifth,
 * because CPUID traps to the hypervisor. */
#if defined(__x86_64__) && defined(__GNUC__)

enum { ASK_ITEMS_MIN = 256 };
enum width { WIDTH_UNKNOWN, WIDTH_BASELINE, WIDTH_AVX2 };
static atomic_int width; /* all threads compute the same value */

struct cpuid {
    uint32_t eax, ebx, ecx, edx;
};

/* Intel's Software Developer's Manual, volume 2, CPUID. */
static struct cpuid cpuid(uint32_t leaf)
{
    struct cpuid answer;
    __asm__ volatile("cpuid"
                     : "=a"(answer.eax), "=b"(answer.ebx), "=c"(answer.ecx), "=d"(answer.edx)
                     : "a"(leaf), "c"(0));
    return answer;
}

/* The processor must have AVX2 and the system must save its registers (volume 1, 14.3). */
static __attribute__((noinline)) bool has_avx2(void)
{
    enum { LEAF_FEATURES = 1, LEAF_MORE = 7 };
    const uint32_t osxsave_avx = 1u << 27 | 1u << 28, avx2 = 1u << 5, xmm_ymm_kept = 6;
    if (cpuid(0).eax < LEAF_MORE || (cpuid(LEAF_FEATURES).ecx & osxsave_avx) != osxsave_avx ||
        !(cpuid(LEAF_MORE).ebx & avx2))
        return false;
    uint32_t low, high;
    __asm__ volatile("xgetbv" : "=a"(low), "=d"(high) : "c"(0));
    return (low & xmm_ymm_kept) == xmm_ymm_kept;
}

static inline bool is_wide(size_t count)
{
    if (count >= ASK_ITEMS_MIN && width == WIDTH_UNKNOWN)
        width = has_avx2() ? WIDTH_AVX2 : WIDTH_BASELINE;
    return width == WIDTH_AVX2;
}

#define LOOP inline __attribute__((always_inline))
#define WIDE __attribute__((target("avx2")))
#else

static inline bool is_wide(size_t count)
{
    return false;
}

#define LOOP inline
#define WIDE
#endif

/* Defines xdr_NAME(), which makes a |to_type| of each |item|. |loss| is not 0 if that overflows. */
#define CONVERSION(name, from_type, to_type, value, loss) \
    static LOOP bool name(void *to, const void *from, size_t count) \
    { \
        unsigned long lost = 0; \
        for (size_t i = 0; i < count; i++) { \
            from_type item; \
            memcpy(&item, (const uint8_t *)from + i * sizeof(item), sizeof(item)); \
            const to_type result = (to_type)(value); \
            lost |= (loss); \
            memcpy((uint8_t *)to + i * sizeof(result), &result, sizeof(result)); \
        } \
        return lost == 0; \
    } \
    static WIDE bool wide_##name(void *to, const void *from, size_t count) \
    { \
        return name(to, from, count); \
    } \
    bool xdr_##name(void *to, const void *from, size_t count) \
    { \
        return is_wide(count) ? wide_##name(to, from, count) : name(to, from, count); \
    }

CONVERSION(swap_32, uint32_t, uint32_t, BIG(32, item), 0)
CONVERSION(swap_64, uint64_t, uint64_t, BIG(64, item), 0)
CONVERSION(put_short, short, uint32_t, BIG(32, (uint32_t)item), 0)
CONVERSION(get_short, uint32_t, unsigned short, BIG(32, item), 0)

/* XDR carries a long in 32 bits. PVM 3.4 cuts a larger value silently. */
CONVERSION(put_long, unsigned long, uint32_t, BIG(32, (uint32_t)item),
           item ^ (unsigned long)(int32_t)item)
CONVERSION(put_ulong, unsigned long, uint32_t, BIG(32, (uint32_t)item), item ^ (uint32_t)item)
CONVERSION(get_long, uint32_t, long, (int32_t)BIG(32, item), 0)
CONVERSION(get_ulong, uint32_t, unsigned long, BIG(32, item), 0)

CONVERSION(put_hyper, long, uint64_t, BIG(64, (uint64_t)item), 0)
CONVERSION(put_uhyper, unsigned long, uint64_t, BIG(64, item), 0)
CONVERSION(get_hyper, uint64_t, unsigned long, BIG(64, item), 0)
