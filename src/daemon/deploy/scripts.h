/* SPDX-License-Identifier: BSD-3-Clause */
/* The scripts that `sh -c` runs on a new host. Both end by starting the daemon with ARGUMENTS, and
 * report by the lines of deploy/dialog.h. They need uname, id, ls, dd, mkdir, chmod, rm and
 * rmdir. Each is one line, because the login shell that passes it on may be csh.
 *
 * CACHE is the first place for copies (base/places.def) that is the user's alone and allows
 * execution. */
#ifndef DEPLOY_SCRIPTS_H
#define DEPLOY_SCRIPTS_H

/* Arguments: PROGRAM "PROCESSOR/HASH/BYTES ..." ARGUMENTS. Starts PROGRAM, else the pvmd in PATH,
 * else a listed bundle from CACHE. If there is none, it asks for one and exits with 127. Unless the
 * list is empty, it passes over a program that does not run or is not of this PVM. */
extern const char deploy_find_script[];
/* Arguments: HASH BYTES UNIQUE gzip|plain "PATH:SKIP:COUNT ..." REFUSED STEP ARGUMENTS. Stores the
 * bundle from stdin in CACHE, but in none of the first REFUSED rows. UNIQUE names the temporary
 * file, since hosts that share a home may have equal process numbers. The list has the parts of a
 * bundle with needs, in blocks. The script cuts them into a temporary folder, tries the programs
 * there, and lets that daemon unpack the bundle.
 *
 * STEP is "only", "first" or "libc". If a program does not run, "first" leaves the temporary files
 * for "libc" with the same UNIQUE. That gets a C library on stdin (pvmd/hosts/bundle_libc.h), and
 * tries the programs through its loader. */
extern const char deploy_store_script[];

#endif
