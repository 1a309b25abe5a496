/* SPDX-License-Identifier: BSD-3-Clause */
/* SHM_POINT marks each step that another process can observe. It compiles to nothing, except with
 * -DSHM_POINTS: then a hook kills the process there (tests/kill) or switches to the other side to
 * explore interleavings (tests/model). Stress tests alone miss most orders, above all on x86. */
#ifndef SHM_POINT_H
#define SHM_POINT_H

#ifdef SHM_POINTS
extern void (*shm_point_hook)(const char *name);
#define SHM_POINT(name)                                                                            \
    do {                                                                                           \
        if (shm_point_hook)                                                                        \
            shm_point_hook(name);                                                                  \
    } while (0)
#else
#define SHM_POINT(name) ((void)0)
#endif

#endif
