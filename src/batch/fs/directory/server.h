/* SPDX-License-Identifier: BSD-3-Clause */
/* Serves the shared directory to the one agent that has spawned it. */
#ifndef FS_DIRECTORY_SERVER_H
#define FS_DIRECTORY_SERVER_H

#define DIRECTORY_SERVER_OPTION "--directory-server"

/* |words| are the first MOUNT_SERVER_WORDS of run/protocol/shared_mount.h. Returns the exit
 * status. */
int directory_server_main(char **words);

#endif
