/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The service of base/folder_service.h, on the user's computer. It puts the state of the folder
 * into this computer's cache, so that a late host gets the same files as the first, whatever the
 * tasks here have written since. It sends that state to each agent (run/copies/agent.h) that
 * reports, and stores their files by the rules of run/files/returned.h.
 */
#ifndef RUN_COPIES_SERVICE_H
#define RUN_COPIES_SERVICE_H

/* |words| follow FOLDER_SERVICE_OPTION. Returns the exit status. */
int service_main(char **words);

#endif
