/* SPDX-License-Identifier: BSD-3-Clause */
/* file.create() opens with the mode "w" too, but makes no look of its own. A connection differs
 * from it by the fstat() that follows. */
#undef _FORTIFY_SOURCE
#include "system/linux/open_hook_r.h"

#include "system/linux/open_library.h"

#include <errno.h>
#include <string.h>

WEAK const char *R_ExpandFileName(const char *name);

/* An entry as it was before this thread's last stat(), and the tick of that call. */
static thread_local struct {
    uint32_t id, flags, tick;
    struct open_moment earlier;
    bool awaits_fstat;
} last_look __attribute__((tls_model("initial-exec")));

bool r_is_running(void)
{
    return R_ExpandFileName != nullptr;
}

void r_note_stat(struct call *call, int failure)
{
    struct view *view = library_view();
    if (!r_is_running() || failure == EFAULT || !view->record || view->record->site_count > 0 ||
        names_is_left_out(view, call->at.path, 0) || !view_enter(view)) {
        notes_after(view, call, failure);
        return;
    }
    const int saved_errno = errno;
    last_look.id = names_find(view, call->at, failure == ENOENT ? NAME_IS_MISSING : NAME_FOLLOWS);
    last_look.awaits_fstat = false;
    const struct open_entry *entry = last_look.id ? view_entry(view, last_look.id) : nullptr;
    if (entry) {
        last_look.flags = entry->flags;
        last_look.earlier = entry->moments[OPEN_LAST_LOOK];
    }
    notes_after(view, call, failure);
    last_look.tick = entry ? view_entry(view, last_look.id)->moments[OPEN_LAST_USE].tick : 0;
    view_leave(view);
    errno = saved_errno;
}

static void forget_look(struct open_entry *entry)
{
    entry->flags &= last_look.flags | ~(OPEN_HAS_MISSED | OPEN_HAS_LOOKED | OPEN_HAS_LOOKED_FIRST);
    entry->moments[OPEN_LAST_LOOK] = last_look.earlier;
}

static bool is_mode_of_connections(const char *mode)
{
    return strcmp(mode, "a") == 0 || strcmp(mode, "at") == 0 || strcmp(mode, "ab") == 0 ||
           strcmp(mode, "wt") == 0 || strcmp(mode, "wb") == 0;
}

void r_note_fopen(const void *caller, uint32_t id, const char *mode)
{
    struct view *view = library_view();
    last_look.awaits_fstat = false;
    if (!id || id != last_look.id ||
        !library_is_in_one_object(caller, __extension__(const void *) R_ExpandFileName) ||
        !view_enter(view))
        return;
    struct open_entry *entry = view_entry(view, id);
    if (entry->moments[OPEN_LAST_USE].tick == last_look.tick) {
        if (is_mode_of_connections(mode))
            forget_look(entry);
        last_look.awaits_fstat = strcmp(mode, "w") == 0;
    }
    view_leave(view);
}

void r_note_fstat(uint32_t id)
{
    struct view *view = library_view();
    if (!last_look.awaits_fstat || id != last_look.id || !view_enter(view))
        return;
    last_look.awaits_fstat = false;
    forget_look(view_entry(view, id));
    view_leave(view);
}
