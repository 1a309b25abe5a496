/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The processes of one random program share its steps, their answers and the turn in a mapped
 * file, so the schedule does not depend on the library under test.
 */
#ifndef RANDOM_STAGE_H
#define RANDOM_STAGE_H

#include <semaphore.h>

enum { TASKS_MAX = 5, STEPS_MAX = 1024, ARGUMENTS = 5, CONTEXTS = 2, ANSWER_BYTES = 480 };

struct step {
    int task;
    int overlaps; /* the next step begins before this one has ended */
    int call;     /* row of calls.def */
    int arguments[ARGUMENTS];
    char answer[ANSWER_BYTES];
};

struct actor {
    sem_t go, done;
    int first, end; /* the steps of its turn */
    int is_busy;
    int tid;
};

struct stage {
    int serial; /* of the program: part of the names of its groups and mailboxes */
    int contexts[CONTEXTS];
    struct actor actors[TASKS_MAX];
    struct step steps[STEPS_MAX];
};

extern struct stage *stage;

/* Enrols as task |number|, and takes its turns until it leaves. In actor.c. */
_Noreturn void actor_run(int number);

#endif
