/* SPDX-License-Identifier: BSD-3-Clause */
/* The library makes some public calls of PVM, which the program may use too. Meanwhile it sets the
 * thread's context and active buffers aside, and PVM prints no errors. */
#ifndef RUNTIME_ASIDE_H
#define RUNTIME_ASIDE_H

#include "runtime/library.h"

struct aside {
    int context, send_buffer, receive_buffer, prints_errors;
    bool is_paused;
    struct library_pause pause;
};

struct aside aside_begin(void);
/* The same for calls that may wait. Other threads may use the library until the end. */
struct aside aside_begin_waiting(void);
void aside_end(struct aside aside);

#endif
