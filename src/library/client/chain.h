/* SPDX-License-Identifier: BSD-3-Clause */
/* Follows the chains of events on this host that begin with a report from another
 * (client/fence.h), so that a receiver holds back only what follows from a report (client/hold.h).
 *
 * A task *learns* the cause (client/cause.h) of each message that its program gets. Before its next
 * message to a task of its host, it tells that task all that it has learnt, in a *note*. At its
 * exit it tells its daemon, which passes that on with the notices. A barrier, a combined part of a
 * reduction, and news about groups, mailboxes or tasks may follow from any report so far.
 *
 * Until the first fence reaches a host, its tasks learn nothing, and so send no notes. The daemon
 * announces that fence (core/messages/fences.h). A task that has had no memory for a cause is
 * *blind*: it takes each message of its host to follow from all earlier reports. */
#ifndef CLIENT_CHAIN_H
#define CLIENT_CHAIN_H

#include "client/cause.h"
#include "client/client.h"
#include "client/msg.h"
#include "wire/fences.h"

enum { CHAIN_QUESTIONS = 16 };

/* A part of struct client. */
struct chain {
    bool has_fences; /* one has reached this host */
    bool is_blind;
    uint64_t version; /* of |learnt|; 0 while that is empty */
    struct cause learnt;
    struct cause heard;  /* the part of it that makes a poll wait: client_lacks_older() */
    uint64_t heard_time; /* of the last barrier, part, notice or message of this host */
    uint64_t answers[CHAIN_QUESTIONS]; /* hashes of recent questions with their answers */
};

struct peer;

/* No earlier than any report that has reached this host. */
uint64_t chain_now(const struct client *client);

/* ---- the causes of arriving messages ---- */

static inline bool chain_is_note(const struct msg *msg)
{
    return msg->tag == TAG_CONTROL_NOOP && msg->encoding == ENCODING_NOTE;
}

/* These set the cause of the further messages of |peer|. The first destroys |note|. */
void chain_take_note(struct client *client, struct peer *peer, struct msg *note);
void chain_take_report(struct client *client, struct peer *peer, uint64_t time);
/* The same for the notices of its end. */
void chain_take_end(struct client *client, struct peer *peer);
/* Returns 0 or PvmNoMem. */
int chain_take_last(struct client *client, const struct wire_tm_cause *last);
/* The tid of |peer| gets a new holder, or none. */
void chain_forget(struct peer *peer);

/* ---- learning ---- */

void chain_learn_cause(struct client *client, struct shared_cause *shared);

/* Call when the program gets a message whose cause is |shared|, which may be NULL. */
static inline void chain_learn(struct client *client, struct shared_cause *shared)
{
    if (UNLIKELY(shared != NULL))
        chain_learn_cause(client, shared);
}

/* The same for a message that may follow from any report so far. */
void chain_hear_all(struct client *client);
/* A hash of |request| if the same answer to it is no news, else 0. */
uint64_t chain_question(const struct message *request);
/* Call when the program gets |answer|, which was decoded from |bytes|. */
void chain_learn_answer(struct client *client, enum message_type request, uint64_t question,
                        const struct message *answer, struct slice bytes);

#endif
