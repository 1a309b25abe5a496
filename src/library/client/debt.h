/* SPDX-License-Identifier: BSD-3-Clause */
/* The marks that an opening fence names (client/fence.h) are *debts* of its receiver. That task
 * passes them on before it next acts on its own host, through a pair or through its daemon. Each
 * then becomes a closing fence of the task that made the mark. A worker that only answers its
 * master passes on nothing until it ends.
 *
 * A debt may be passed on long after its receiver has ended. So it has the time at which it arose,
 * and a task ignores a debt that is older than its direct route from that sender. */
#ifndef CLIENT_DEBT_H
#define CLIENT_DEBT_H

#include "client/marks.h"
#include "client/state.h"

/* Takes the names in the body of |opening|, which has its time. */
void debts_take_names(struct client *client, struct msg *opening);
/* Turns |debt| into the closing fence that it stands for. False if it is for another task. */
bool debt_to_closing(const struct client *client, struct msg *debt);
/* Sends a debt to a task of another |host|. Returns 0 or PvmNoMem. */
int debt_send_far(struct client *client, uint32_t host, const struct name *name);
void debts_clear(struct client *client);

#endif
