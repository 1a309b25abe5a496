/* SPDX-License-Identifier: BSD-3-Clause */
/* The flag of glibc 2.32. The reference is weak, so the library takes no lock under a new glibc and
 * still loads under an old one. */
#ifndef SYSTEM_OLD_LIBC_SYS_SINGLE_THREADED_H
#define SYSTEM_OLD_LIBC_SYS_SINGLE_THREADED_H

extern char __libc_single_threaded __attribute__((weak, visibility("default")));
#define __libc_single_threaded (&__libc_single_threaded && __libc_single_threaded)

#endif
