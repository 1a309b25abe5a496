/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the threads of this task wait for, for people who ask (TM_ASK, `why` of the console). A
 * thread that is about to sleep notes it and answers what was asked; who does not sleep in the
 * library answers nothing, which is an answer too. Calls that find their message at once pay a
 * look at one flag.
 *
 * With the lock held. Nothing here points to a stack: a signal handler may jump out of a wait.
 */
#ifndef LIBPVM_WANT_H
#define LIBPVM_WANT_H

#include "wire/msgs.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#pragma GCC visibility push(hidden)

/* What a wait is for. */
struct want {
    int tid; /* who can end it, -1 = anybody */
    int tag; /* a message with that, -1 = any; */
    enum message_type request; /* or the answer to this; */
    bool is_other;             /* or something else */
    void *memory;              /* of the program, where the message is to lie; */
    size_t memory_bytes;       /* 0 = anywhere */
    int context;               /* 0 = the current one */
};

struct client;

extern struct want_flags {
    bool is_noted; /* somebody has slept in a call that is not over */
    bool is_asked; /* there is a question to answer */
} want_flags;

/* The daemon asks. */
void want_ask(uint32_t question);
/* The calling thread is about to sleep for |want| until |deadline_ns| of task_now_ns(): its first
 * time in this call counts. */
void want_note(const struct want *want, int64_t deadline_ns);
/* Queues the answers to all questions. */
void want_answer(struct client *client);
void want_forget(void);
/* The call in which the thread may have slept is over. */
static inline void want_end(void)
{
    if (want_flags.is_noted)
        want_forget();
}

#pragma GCC visibility pop

#endif
