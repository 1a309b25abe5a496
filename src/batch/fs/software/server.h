/* SPDX-License-Identifier: BSD-3-Clause */
/* Answers one host's agent on the user's computer (fs/software/messages.h).
 *
 * It opens names only below the roots of the offer and in /etc, and follows no link there, since
 * the host resolves those. It withholds secrets, and in /etc all that not everybody may read. */
#ifndef FS_SOFTWARE_SERVER_H
#define FS_SOFTWARE_SERVER_H

#define SOFTWARE_SERVER_OPTION "--software-server"

/* |words| is the offer. Returns the exit status. */
int software_server_main(char **words);

#endif
