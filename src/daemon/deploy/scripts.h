/* SPDX-License-Identifier: BSD-3-Clause */
/* The scripts that `sh -c` runs on a new host. Both end by starting the daemon with ARGUMENTS, and
 * report by the lines of deploy/dialog.h. They need uname, id, ls, dd, mkdir, chmod, rm and
 * rmdir. Their source is scripts.sh.
 *
 * CACHE is the first place for copies (base/places.def) that is the user's alone and allows
 * execution. */
#ifndef DEPLOY_SCRIPTS_H
#define DEPLOY_SCRIPTS_H

#include "base/str.h"

/* Arguments: PROGRAM "PROCESSOR/HASH/BYTES ..." ARGUMENTS. Starts the first daemon that runs there
 * and has our protocol: PROGRAM, the pvmd in PATH, a listed bundle from CACHE, or the pvmd in
 * ~/.local/bin. If there is none, it asks for one and exits with 127. */
#define DEPLOY_FIND "find"
/* Arguments: HASH BYTES UNIQUE gzip|plain "PATH:SKIP:COUNT ..." REFUSED STEP ARGUMENTS. Stores the
 * bundle from stdin in CACHE, but in none of the first REFUSED rows. UNIQUE names the temporary
 * file, since hosts that share a home may have equal process numbers. The list has the parts of a
 * bundle with needs, in blocks. The script cuts them into a temporary folder, tries the programs
 * there, and lets that daemon unpack the bundle.
 *
 * STEP is "only", "first" or "libc". If a program does not run, "first" leaves the temporary files
 * for "libc" with the same UNIQUE. That gets a C library on stdin (pvmd/hosts/bundle_libc.h), and
 * tries the programs through its loader. */
#define DEPLOY_STORE "store"

/* Appends the script |part|. It is one line of less than 8 KiB, because the login shell that passes
 * it on may be csh. */
void deploy_script(struct strbuf *text, const char *part);

#endif
