/* SPDX-License-Identifier: BSD-3-Clause */
/* The schedules of the collective calls that combine data by the schedule's operation. If that does
 * not commute, they combine in the order of the ranks. |from| may be the same region as |to|. */
#ifndef SCHEDULE_REDUCTION_H
#define SCHEDULE_REDUCTION_H

#include "datatype/counts.h"
#include "schedule/schedule.h"

/* Within the local group. Only the root uses |to|. */
void schedule_reduce(struct schedule *schedule, struct region from, struct region to, int root);
/* Reduces the local group's items, and sends the result to |peer| of the remote group. */
void schedule_reduce_across(struct schedule *schedule, struct region from, int peer);
void schedule_allreduce(struct schedule *schedule, struct region from, struct region to);
/* Rank i gets |counts|[i] items of the result, or as many as this rank without |counts|. |to|
 * may be the beginning of |from|. */
void schedule_reduce_scatter(struct schedule *schedule, struct region from, struct region to,
                             struct counts counts);
void schedule_scan(struct schedule *schedule, struct region from, struct region to,
                   bool is_exclusive);

#endif
