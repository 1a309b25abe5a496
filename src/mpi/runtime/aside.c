/* SPDX-License-Identifier: BSD-3-Clause */
/* PvmAutoErr is an option of the whole process, so only the first of several threads has the
 * program's value, and only that one restores it. */
#include "runtime/aside.h"

#include <pvm3.h>

struct aside aside_begin(void)
{
    return (struct aside){.context = pvm_setcontext(0),
                          .send_buffer = pvm_setsbuf(0),
                          .receive_buffer = pvm_setrbuf(0),
                          .prints_errors = pvm_setopt(PvmAutoErr, 0)};
}

struct aside aside_begin_waiting(void)
{
    struct aside aside = aside_begin();
    aside.is_paused = library.has_lock;
    if (aside.is_paused)
        aside.pause = library_pause();
    return aside;
}

static void free_buffer(int buffer)
{
    if (buffer > 0)
        pvm_freebuf(buffer);
}

void aside_end(struct aside aside)
{
    if (aside.is_paused)
        library_resume(aside.pause);
    free_buffer(pvm_setsbuf(aside.send_buffer));
    free_buffer(pvm_setrbuf(aside.receive_buffer));
    pvm_setcontext(aside.context);
    if (aside.prints_errors > 0)
        pvm_setopt(PvmAutoErr, aside.prints_errors);
}
