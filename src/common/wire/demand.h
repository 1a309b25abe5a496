/* SPDX-License-Identifier: BSD-3-Clause */
/* How a run asks a host with slurm= for nodes, without waiting in a spawn (core/tasks/mpp.c).
 *
 * It makes the inquiry "demand KEY JOBS MOST CPUS GPU_PARTS MIB MINUTES IS_SHARED". The KEY is any
 * positive number that tells it from other runs. JOBS counts the jobs that wait and those that run
 * on that host, or is 0 if none waits. At MOST so many share a node. Each job needs CPUS, and the
 * next three unless they are 0. With IS_SHARED one task runs all jobs of a node, else each job has
 * a task. pool/demand.h writes and reads these words.
 *
 * Two more words may follow.
 * With CAN_DRAIN the run ends the tasks that the answer lists in `drain`, as "t60003 t64003",
 * after their present jobs. Only such a run gets an extra allocation (pool/coverage.h).
 * With TEST_TASKS, Slurm is only asked whether it would take a spawn of that many tasks;
 * `queue` is set if it would.
 *
 * The answer has `places` for tasks on the nodes that were granted, how many of them are `free`,
 * the `life` in seconds of the latest allocation, and maybe `queue` or a final `refusal` in words.
 * `ends` counts the allocations that Slurm has ended; `end` and `end_text` tell of the last
 * (pool/slurm_end.h). A `memory_note` says that the default memory leaves nodes idle.
 * `extra_queue` says why the request for an extra allocation waits too.
 * `shortage` is the last failure that a process limit of the host has caused.
 * If `queue` tells of a failed submission, `retry` says what follows (pool/slurm_retry.h).
 * A spawn with the KEY in its record (wire/caller.h) takes free places, and never waits. */
#ifndef WIRE_DEMAND_H
#define WIRE_DEMAND_H

#define DEMAND_TOPIC "demand "

#endif
