/* SPDX-License-Identifier: BSD-3-Clause */
/* Takes the place of shm_pair_send() for messages/test_sabotage.py. By the variable PLANTED, the
 * message with the tag 3 is "lost", "repeated" or "spoilt". */
#undef shm_pair_send
#include "shm/pair.h"

#include <stdlib.h>
#include <string.h>

enum { PLANTED_TAG = 3 };

enum shm_result planted_send(struct shm_pair *pair, const struct msg_desc *desc);

enum shm_result planted_send(struct shm_pair *pair, const struct msg_desc *desc)
{
    const char *planted = getenv("PLANTED");
    if (!planted || desc->tag != PLANTED_TAG)
        return shm_pair_send(pair, desc);
    if (strcmp(planted, "lost") == 0)
        return SHM_OK;
    if (strcmp(planted, "repeated") == 0)
        shm_pair_send(pair, desc);
    else
        desc->pieces[0].buf->data[desc->length / 2] ^= 1;
    return shm_pair_send(pair, desc);
}
