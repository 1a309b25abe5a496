/* SPDX-License-Identifier: BSD-3-Clause */
/* Records what the task's threads wait for, to answer the console's `why` (TM_ASK).
 *
 * A thread notes its wait and answers pending questions just before it sleeps. A task that computes
 * does not answer, and the daemon reports that. Asking works without shared memory, and costs a
 * call that does not sleep only one flag test.
 *
 * Callers hold the library lock. The records are copies, because a signal handler may leave a wait
 * by longjmp(). */
#ifndef LIBPVM_WANT_H
#define LIBPVM_WANT_H

#include "wire/msgs.h"

#pragma GCC visibility push(hidden)

/* The object of a wait: a message, an answer, or something else. */
struct want {
    int tid;                   /* the sender; -1 = any */
    int tag;                   /* -1 = any */
    enum message_type request; /* the request whose answer is awaited, or 0 */
    bool is_other;             /* neither a message nor an answer */
    bool is_idle;              /* the thread only offers a service, so its task is not waiting */
    bool watches_all;          /* the spin looks at all senders */
    bool has_yielded;          /* for as long as that pays, so the wait sleeps at once */
    bool is_slice;             /* it has a time limit, but fails if the sender has ended */
    uint8_t head_bytes;        /* of a raw part on direct TCP; |memory| is for the rest */
    void *memory;              /* the buffer of pvm_precv() */
    size_t memory_bytes;       /* 0 = none */
    int context;               /* 0 = the current one */
    float waited_s;            /* above 0: a later slice of a wait without a time limit */
};
extern const struct want want_anything;

/* The sender at which a spin looks; -1 = any. */
static inline int want_watched(const struct want *want)
{
    return want->watches_all ? -1 : want->tid;
}

struct client;

extern struct want_flags {
    bool is_noted;      /* some thread has a record */
    bool is_asked;      /* there is a question to answer */
    bool owes_receipts; /* client/receipt.h */
} want_flags;

/* Stores a TM_ASK. */
void want_ask(uint32_t question);
/* Records that the calling thread is about to sleep. The wait is dated from its first sleep. */
void want_note(struct client *client, const struct want *want, int64_t deadline_ns);
/* Queues the answers to all questions. */
void want_answer(struct client *client);
void want_forget(void);
/* Drops the thread's record at the end of a call. */
static inline void want_end(void)
{
    if (want_flags.is_noted)
        want_forget();
}

#pragma GCC visibility pop

#endif
