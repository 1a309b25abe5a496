#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# A batch job of Slurm: as many tasks as it has nodes, one on each, whose output is the job's.
#
#     sbatch -N 8 slurm.sh PROGRAM [ARGUMENT ...]
#
# pvm starts a daemon on the first node, which has the nodes of the job; see pvm-mpp(7).
pvm spawn "-$SLURM_JOB_NUM_NODES" --follow "$@"
pvm halt
