/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * --copy-folder for tasks and Python's workers. Each host that does not share the user's folder
 * gets it as it was at the start, its processes share that copy, and what they changed comes back.
 *
 *     console or executor --pipes-- service --PVM messages-- agent --file-- tasks
 *
 * The console or the executor starts the *service* in the user's folder:
 *
 *     pvm-run --folder-service LEFT_OUT PROGRAM ARGUMENT...
 *
 * LEFT_OUT is a path that is not copied, or "". The command of the tasks may be missing. Requests
 * and answers are strings that end with a NUL. An answer is empty, or tells what has failed. The
 * first comes unasked, and is followed by the value that tasks must get as FOLDER_VARIABLE.
 *
 *     fetch HOSTS   brings back what has changed in the copies
 *     sync HOSTS    then also gives all copies, and later ones, the present state of the folder
 *     end HOSTS     as fetch; then the copies are removed, and the service exits
 *
 * The loss of a copy is a failure only on the HOSTS, whose work since the last sync is not going to
 * be repeated. Blanks divide their names, and * means all. The end of the input counts as "end *".
 *
 * A daemon starts a task that has FOLDER_VARIABLE through pvm-run, with FOLDER_ENTRY_VARIABLE. That
 * process enters the host's copy and executes the program: src/batch/run/copies.
 */
#ifndef BASE_FOLDER_SERVICE_H
#define BASE_FOLDER_SERVICE_H

#define FOLDER_SERVICE_OPTION "--folder-service"
#define FOLDER_VARIABLE "PVMFOLDER"
#define FOLDER_ENTRY_VARIABLE "PVMFOLDERENTRY" /* the task's debugger, or "" */
#define FOLDER_BROUGHT_PREFIX "PVM_BROUGHT_"   /* python/pvm/_worker/_origin.py */

#endif
