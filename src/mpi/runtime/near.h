/* SPDX-License-Identifier: BSD-3-Clause */
/* Copies between the memories of two processes on one computer, where the system allows that. */
#ifndef RUNTIME_NEAR_H
#define RUNTIME_NEAR_H

#include <stddef.h>
#include <stdint.h>

/* A place in the memory of a process, which that sends to another. They may be in different
 * namespaces, so the other first checks that |pid| has the number |proof| at |proof_address|. */
struct near_place {
    void *bytes; /* NULL: there is none */
    const void *proof_address;
    uint64_t proof;
    int64_t pid;
};

/* The result of that check, which the caller keeps for each process. */
enum near_trust { NEAR_UNTRIED, NEAR_PROVEN, NEAR_UNREACHABLE };

void near_open(void);
/* The first call lets the other tasks of this host's daemon reach this process. */
struct near_place near_place_of(void *bytes);
bool near_can_reach(const struct near_place *place, enum near_trust *trust);
/* True if this process lets others write into it. */
bool near_accepts_writes(void);
/* These return false unless they have copied all. A read needs near_can_reach(). */
bool near_read(const struct near_place *from, size_t offset, void *to, size_t bytes);
bool near_write(const struct near_place *to, const void *from, size_t bytes);

#endif
