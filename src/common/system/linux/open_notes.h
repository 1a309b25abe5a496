/* SPDX-License-Identifier: BSD-3-Clause */
/* Turns the calls of a program into events of the record, for both ways of system/open_hook.h.
 * These functions keep errno, and do nothing without a record. */
#ifndef SYSTEM_LINUX_OPEN_NOTES_H
#define SYSTEM_LINUX_OPEN_NOTES_H

#include "system/linux/open_names.h"

enum call_kind {
    CALL_OPEN,
    CALL_LOOK,
    CALL_LIST,
    CALL_WALK,   /* lists the subdirectories too */
    CALL_SEARCH, /* lists for Python's imports */
    CALL_EXECUTE,
    CALL_LOCK,
    CALL_LOCK_ALONE,
    /* These change something. */
    CALL_MAKE_DIRECTORY,
    CALL_MAKE_NODE,
    CALL_SYMLINK,
    CALL_LINK,
    CALL_RENAME,
    CALL_EXCHANGE,
    CALL_REMOVE,
    CALL_EMPTY,
    CALL_RESIZE,
    CALL_CHANGE_MODE
};

struct call {
    enum call_kind kind;
    struct path_at at;
    struct path_at source; /* of a link or rename */
    int flags;             /* of open(); else O_NOFOLLOW, and O_EXCL for a private directory */

    /* These begin as zeros. */
    uint32_t id, source_id;
    bool existed, moves_links;
};

static inline struct call call_at(enum call_kind kind, int directory, const char *path, int flags)
{
    return (struct call){.kind = kind, .at = {directory, path}, .flags = flags};
}

/* One precedes the real call, and the other gets its errno value, or 0. Afterwards |id| is that of
 * the file, or 0 if it is left out or the call has failed. An opening with O_RDWR does not count as
 * a read, since Fortran opens every file so. */
void notes_before(struct view *view, struct call *call);
void notes_after(struct view *view, struct call *call, int failure);
/* Does both for a call that is yet to be made, with the result that it will probably have. */
void notes_foresee(struct view *view, struct call *call);
/* For a successful call on a descriptor, which is in the |directory| of |at|. */
void notes_by_descriptor(struct view *view, struct call call);
void notes_event(struct view *view, uint32_t id, enum open_event event);
/* A change of the file |id| has ended with this |failure|: see |unwritten| in the record. */
void notes_failed_change(struct view *view, uint32_t id, int failure);
/* The note is made of the |pieces|, which end with nullptr. It is cut at PATH_MAX. */
void notes_lack(struct view *view, enum open_lack kind, const char *const *pieces);

#endif
