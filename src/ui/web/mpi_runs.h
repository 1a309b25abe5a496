/* SPDX-License-Identifier: BSD-3-Clause */
/* Takes the reports of `pvm mpirun` (console/launch/web_report.h). They name the ranks among the
 * tasks, and become runs of web/runs.h. The caller does not hold the lock. */
#ifndef WEB_MPI_RUNS_H
#define WEB_MPI_RUNS_H

/* Asks for the reports of the launchers that have tasks on |host|. Blocks while that is silent. */
void mpi_runs_ask(int host);
void mpi_runs_take(int launcher, const char *report);
/* For the notice that |launcher| has ended. */
void mpi_runs_take_exit(int launcher);

#endif
