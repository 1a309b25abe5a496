/* SPDX-License-Identifier: BSD-3-Clause */
/* Lets a message go from its route straight to the receive that waits for it, past the queue.
 *
 * The result is the same as that of client_input_desc() and a receive. A message that is refused
 * here is unchanged and takes that general path. No call blocks. The gain is in
 * docs/dev/datapath.md. */
#ifndef CLIENT_BYPASS_H
#define CLIENT_BYPASS_H

#include "client/client.h"

/* True if no message is queued, the program has no matcher or handler, and a member of a team is in
 * its running era. The calls below require it. */
bool client_can_bypass(const struct client *client);
/* True if |desc| is the next message from |source|, and matches |tag| and |context|. */
bool client_bypass_matches(struct client *client, int source, int tag, int context,
                           const struct msg_desc *desc);
/* Receives a message that matches: copies at most |room| bytes of it to |memory|. */
void client_bypass_copy(struct client *client, const struct msg_desc *desc, void *memory,
                        size_t room);
/* The same for a part of |group|, whose message must match. Returns false if the part is not raw,
 * has more than |room| bytes or needs the rules of client/parts.h. */
bool client_bypass_part(struct client *client, const struct msg_desc *desc, int group, void *memory,
                        size_t room, uint32_t *stamp);
/* Frees the active receive buffer, as every pvm_recv() does before it waits. */
void client_bypass_free(struct client *client);
/* Receives a message that matches as the active buffer. Returns its id, or 0 without memory. */
int client_bypass_receive(struct client *client, const struct msg_desc *desc);

#endif
