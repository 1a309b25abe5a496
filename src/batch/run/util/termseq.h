/* SPDX-License-Identifier: BSD-3-Clause */
/* The signals that end a job, as --term-seq gives them: TERM,200,INT,1000,KILL. No I/O. */
#ifndef RUN_UTIL_TERMSEQ_H
#define RUN_UTIL_TERMSEQ_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { TERMSEQ_STEPS_MAX = 16 };

/* The last step, and no other, is SIGKILL. */
struct termseq {
    struct termseq_step {
        int signal;
        uint64_t wait_us; /* before the next one */
    } steps[TERMSEQ_STEPS_MAX];
    size_t count;
    uint64_t total_us;
};

/* An empty |text| or NULL means SIGTERM and a second later SIGKILL. False if it is invalid. */
bool termseq_parse(const char *text, struct termseq *sequence);

#endif
