/* SPDX-License-Identifier: BSD-3-Clause */
/* Tells MPI programs from others, in files of each word size and byte order. */
#include "console/tasks/linked.h"

#include "tap.h"

#include <string.h>

enum { SEGMENTS = 64, STEP = 56, DYNAMIC = 200, STRINGS = 300, TEXT = 400, BASE = 0x10000 };

static uint8_t file[512];
static size_t word;
static bool is_big_endian;

static void put(size_t offset, size_t size_bytes, uint64_t value)
{
    for (size_t i = 0; i < size_bytes; i++, value >>= 8)
        file[offset + (is_big_endian ? size_bytes - 1 - i : i)] = (uint8_t)value;
}

static void put_segment(size_t at, uint64_t type, uint64_t offset)
{
    put(at, 4, type);
    put(at + word, word, offset);
    put(at + 2 * word, word, BASE + offset);
    put(at + 4 * word, word, sizeof(file) - offset);
}

/* |needed| NULL: a static program. */
static bool is_mpi(const char *needed, const char *text)
{
    const uint8_t head[] = {0x7f, 'E', 'L', 'F', word == 8 ? 2 : 1, is_big_endian ? 2 : 1};
    const uint64_t entries[] = {1, 1, 5, BASE + STRINGS};
    memset(file, 0, sizeof(file));
    memcpy(file, head, sizeof(head));
    put(24 + word, word, SEGMENTS);
    put(30 + 3 * word, 2, STEP);
    put(32 + 3 * word, 2, needed ? 2 : 1);
    put_segment(SEGMENTS, 1, 0);
    put_segment(SEGMENTS + STEP, 2, DYNAMIC);
    for (size_t i = 0; i < 4; i++)
        put(DYNAMIC + i * word, word, entries[i]);
    if (needed)
        memcpy(file + STRINGS + 1, needed, strlen(needed) + 1);
    memcpy(file + TEXT, text, strlen(text) + 1);
    return linked_to_mpi_alone(file, sizeof(file));
}

int main(void)
{
    for (int kind = 0; kind < 4; kind++) {
        word = kind & 1 ? 8 : 4;
        is_big_endian = kind & 2;
        OK(is_mpi("libmpi.so.40", "") && is_mpi("libmpichfort.so.12", ""), "linked to MPI");
        OK(is_mpi(NULL, "MPI_Init MPI_COMM_WORLD") && !is_mpi(NULL, ""), "statically");
        OK(!is_mpi("libmpi.so", "libpvm3.so.3") && !is_mpi("libmpi.so", "PVMEPID"), "and to PVM");
        OK(!is_mpi("libc.so.6", "libmpi.so MPI_Init MPI_COMM_WORLD"), "a mere mention");
        OK(!is_mpi("libmpir.so", ""), "a similar name");
    }
    return tap_done();
}
