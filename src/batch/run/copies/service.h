/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The service of base/folder_service.h. Reading order in this folder:
 *
 *     on the user's computer   service (requests), fleet (messages), host_copy, offer, arrivals
 *     on a host                entry, visit; agent, live_tree, held_files
 */
#ifndef RUN_COPIES_SERVICE_H
#define RUN_COPIES_SERVICE_H

/* |words| follow FOLDER_SERVICE_OPTION. Returns the exit status. */
int service_main(char **words);

#endif
