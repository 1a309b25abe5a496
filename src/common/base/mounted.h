/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A process under --same-path sees a copy at paths where its daemon sees the host's own folder.
 *
 * Its MOUNTED_VARIABLE has the real path of the copy and then these paths, each before a
 * MOUNTED_SEPARATOR. The library gives that *view* to the daemon with each program that it names.
 */
#ifndef BASE_MOUNTED_H
#define BASE_MOUNTED_H

#include <stddef.h>

#define MOUNTED_VARIABLE "PVMFOLDERMOUNT"
#define MOUNTED_SEPARATOR "\x1f"
#define MOUNTED_OPTION "--with-view" /* pvm-run OPTION VIEW PATH ARGUMENT... runs a program so */

/* Returns |path| as a process outside names it: in |outside| if the view changes it, and else
 * itself. |view| and |path| may be NULL. */
const char *mounted_outside(const char *view, const char *path, char *outside, size_t size_bytes);

#endif
