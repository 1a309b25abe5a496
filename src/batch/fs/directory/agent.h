/* SPDX-License-Identifier: BSD-3-Clause */
/* The agent serves the mount of the shared directory to the tasks of one host. Its holder is
 * run/protocol/shared_mount.h, and the mount ends when that lets go. */
#ifndef FS_DIRECTORY_AGENT_H
#define FS_DIRECTORY_AGENT_H

/* |words| are those of enum mount_word. Returns the exit status. */
int directory_agent_main(char **words);

#endif
