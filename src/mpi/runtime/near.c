/* SPDX-License-Identifier: BSD-3-Clause */
/* The proof is a random number of this process. */
#include "runtime/near.h"

#include "libpvm/packet.h"
#include "system/peer_memory.h"
#include "system/rand.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static struct near_place own;
static bool accepts_writes;

/* Valgrind would not see another process's write, and report the message as uninitialised. */
void near_open(void)
{
    const char *preloaded = getenv("LD_PRELOAD");
    accepts_writes = !preloaded || !strstr(preloaded, "vgpreload");
    own = (struct near_place){.proof_address = &own.proof, .proof = rand_u64(), .pid = getpid()};
}

struct near_place near_place_of(void *bytes)
{
    static bool is_permitted;
    if (!is_permitted)
        peer_memory_permit(pvmi_packet_daemon_pid());
    is_permitted = true;
    struct near_place place = own;
    place.bytes = bytes;
    return place;
}

static bool is_proven(const struct near_place *place)
{
    uint64_t proof = 0;
    return peer_memory_read((int)place->pid, place->proof_address, &proof, sizeof(proof)) &&
           proof == place->proof;
}

bool near_can_reach(const struct near_place *place, enum near_trust *trust)
{
    if (place->bytes && *trust == NEAR_UNTRIED)
        *trust = is_proven(place) ? NEAR_PROVEN : NEAR_UNREACHABLE;
    return place->bytes && *trust == NEAR_PROVEN;
}

bool near_accepts_writes(void)
{
    return accepts_writes;
}

bool near_read(const struct near_place *from, size_t offset, void *to, size_t bytes)
{
    return peer_memory_read((int)from->pid, (char *)from->bytes + offset, to, bytes);
}

/* The process may have ended, and its pid may be another's, so each write has its own check. */
bool near_write(const struct near_place *to, const void *from, size_t bytes)
{
    return is_proven(to) && peer_memory_write((int)to->pid, to->bytes, from, bytes);
}
