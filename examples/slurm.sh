#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
#SBATCH --no-kill
# A Slurm batch job with one task on each node. With --no-kill it survives the death of a node.
#
#     sbatch -N 8 slurm.sh PROGRAM [ARGUMENT ...]
#
# The program's output and exit status are those of the job, and the virtual machine ends with the
# job. See pvm-mpp(7).
pvm spawn "-$SLURM_JOB_NUM_NODES" --follow "$@"
