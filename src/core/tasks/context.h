/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Contexts that are given out (API-59): numbers that no other task of the virtual machine gets as
 * long as their owner lives. Each host has its own, as it has its own tids: its base | n.
 */
#ifndef CORE_TASKS_CONTEXT_H
#define CORE_TASKS_CONTEXT_H

#include "base/map.h"

#include <stdint.h>

struct contexts {
    struct map owners; /* context -> struct owner */
    uint32_t last;     /* numbers go round before one is used again */
};

void contexts_init(struct contexts *contexts);
void contexts_fini(struct contexts *contexts);
/* A new one of |host| for |tid|; PvmOutOfRes, PvmNoMem. */
int32_t context_new(struct contexts *contexts, uint32_t host, uint32_t tid);
/* 0; PvmNotFound: |tid| does not own it. */
int32_t context_free(struct contexts *contexts, uint32_t context, uint32_t tid);
void contexts_task_ended(struct contexts *contexts, uint32_t tid);

#endif
