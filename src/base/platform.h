/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * HAVE_SHARE is 1 where shared memory and direct routes are built, else 0. Test it in `if`, `&&`
 * or `?:`: the compiler checks the guarded calls and then drops them, so they need no stubs. A loop
 * condition does not work, because clang keeps the body when it does not optimise.
 */
#ifndef BASE_PLATFORM_H
#define BASE_PLATFORM_H

#ifdef PLATFORM_LINUX
#define HAVE_SHARE 1
#else
#define HAVE_SHARE 0
#endif

#endif
