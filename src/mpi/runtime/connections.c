/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds the connected processes in the communicators that exist. */
#include "runtime/connections.h"

#include "base/mem.h"
#include "runtime/collective.h"
#include "runtime/progress.h"
#include "runtime/world.h"

void connections_review(void)
{
    if (processes_count() == world.size)
        return;
    struct map launchers = {0};
    bool *is_connected = world_calloc((size_t)processes_count(), sizeof(*is_connected));
    collectives_forget();
    comms_mark_processes(is_connected);
    for (int process = world.size; process < processes_count(); process++) {
        if (is_connected[process] && !process_is_of_launch(process) &&
            map_put_flags(&launchers, (uint32_t)process_at(process)->name.launcher, 1) < 0)
            world_fail_for_memory();
    }
    port_note_connected(is_connected);
    launcher_visit(launchers);
    mem_free(is_connected);
}

void connections_close(void)
{
    while (messages_are_offered_abroad())
        progress_wait(nullptr);
}
