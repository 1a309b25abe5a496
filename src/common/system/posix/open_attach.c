/* SPDX-License-Identifier: BSD-3-Clause */
/* These systems have no recorder. */
#include "system/open_hook.h"

const bool open_hook_exists = false;

void *open_hook_attach(struct open_record *record, const char *record_path, const char *directory,
                       struct open_start *start)
{
    open_record_note_gap(record, OPEN_GAP_NO_SYSTEM, start->path);
    return nullptr;
}

void open_hook_note(struct open_record *record, const char *record_path, const char *name,
                    enum open_event event)
{
}

bool open_hook_pause(bool is_paused)
{
    return false;
}

int open_hook_main(char **words)
{
    return 1;
}
