/* SPDX-License-Identifier: BSD-3-Clause */
/* The facts of the platform that other code may test. */
#ifndef SYSTEM_PLATFORM_H
#define SYSTEM_PLATFORM_H

/* True while no second thread has begun; always false where the C library does not tell. */
#if defined(__has_include)
#if __has_include(<sys/single_threaded.h>)
#include <sys/single_threaded.h>
#define PROCESS_HAS_ONE_THREAD (__libc_single_threaded)
#endif
#endif
#if defined(__APPLE__)
#include <pthread.h>
#define PROCESS_HAS_ONE_THREAD (!pthread_is_threaded_np())
#elif defined(__FreeBSD__)
#include <stdio.h>
#define PROCESS_HAS_ONE_THREAD (!__isthreaded)
#endif
#ifndef PROCESS_HAS_ONE_THREAD
#define PROCESS_HAS_ONE_THREAD 0
#endif

#endif
