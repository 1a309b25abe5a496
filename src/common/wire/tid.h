/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Task ids (CST-1): bit 31 a daemon, bit 30 a group, 12 bits host number, 18 bits local number. Of
 * these bit 17 says that the task is on a compute node of a multiprocessor: then three bits are its
 * place there and 14 its node (pvm-mpp(7)). Library and daemon both decide by this file.
 */
#ifndef WIRE_TID_H
#define WIRE_TID_H

#include <stdbool.h>
#include <stdint.h>

#define TID_DAEMON UINT32_C(0x80000000) /* alone: "my daemon" */
#define TID_GROUP UINT32_C(0x40000000)
#define TID_HOST UINT32_C(0x3ffc0000)
#define TID_LOCAL UINT32_C(0x0003ffff)
#define TID_NODE UINT32_C(0x00020000)
#define TID_PLACE UINT32_C(0x0001c000)
#define TID_PROCESS_MASK UINT32_C(0x0001ffff) /* local numbers of all other tasks */

enum { TID_HOST_SHIFT = 18, HOST_NUMBER_MAX = 4095 };

static inline bool tid_is_task(uint32_t tid)
{
    return tid > TID_LOCAL && tid < TID_GROUP && (tid & TID_LOCAL);
}

/* A local number without a host: a program has taken an index for a tid. */
static inline bool tid_is_index(uint32_t tid)
{
    return tid > 0 && tid <= TID_LOCAL;
}

static inline bool tid_is_daemon(uint32_t tid)
{
    return (tid & ~TID_HOST) == TID_DAEMON;
}

/* The destination of a flow of fences between daemons (client/fence.h). */
static inline bool tid_takes_fences(uint32_t tid)
{
    return (tid & ~TID_HOST) == (TID_DAEMON | 1);
}

/* As pvm_config() and pvm_tidtohost() give it. */
static inline bool tid_is_host(uint32_t tid)
{
    return tid && !(tid & ~TID_HOST);
}

/* On a compute node. */
static inline bool tid_is_node(uint32_t tid)
{
    return !(tid & (TID_DAEMON | TID_GROUP)) && (tid & TID_NODE);
}

/* Two tasks on nodes of one machine, which have its network between them. */
static inline bool tids_are_nodes(uint32_t tid, uint32_t other)
{
    return ((tid ^ other) & TID_HOST) == 0 && tid_is_node(tid) && tid_is_node(other);
}

static inline uint32_t tid_host_number(uint32_t tid)
{
    return (tid & TID_HOST) >> TID_HOST_SHIFT;
}

/* The tid of a host: what pvm_config() calls hi_tid. */
static inline uint32_t tid_of_host(uint32_t number)
{
    return number << TID_HOST_SHIFT;
}

static inline uint32_t tid_of_daemon(uint32_t number)
{
    return TID_DAEMON | tid_of_host(number);
}

#endif
