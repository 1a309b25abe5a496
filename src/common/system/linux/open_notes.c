/* SPDX-License-Identifier: BSD-3-Clause */
/* A call that changes a file finds its entry beforehand, which so gets the file's first state. The
 * others wait for the result, since a miss needs no system call. */
#undef _FORTIFY_SOURCE
#include "system/linux/open_notes.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

static bool is_creating(const struct call *call)
{
    return call->kind == CALL_OPEN ? (call->flags & (O_CREAT | O_PATH)) == O_CREAT
                                   : call->kind >= CALL_MAKE_DIRECTORY && call->kind <= CALL_RENAME;
}

/* With O_TMPFILE the path is that of a directory. */
static bool may_change(const struct call *call)
{
    if (call->kind != CALL_OPEN)
        return call->kind >= CALL_MAKE_DIRECTORY;
    return call->flags & (O_ACCMODE | O_CREAT | O_TRUNC) && !(call->flags & (O_PATH | O_DIRECTORY));
}

static bool is_exclusive(const struct call *call)
{
    return call->kind == CALL_LINK || (call->flags & (O_CREAT | O_EXCL)) == (O_CREAT | O_EXCL);
}

static bool follows(const struct call *call)
{
    return !(call->flags & O_NOFOLLOW) && !is_exclusive(call) &&
           (call->kind < CALL_MAKE_DIRECTORY || call->kind > CALL_REMOVE);
}

static unsigned wishes_of(const struct call *call)
{
    unsigned wishes = follows(call) ? NAME_FOLLOWS : 0;
    if (call->kind >= CALL_LIST && call->kind <= CALL_SEARCH)
        wishes |= NAME_OF_LISTING;
    if (may_change(call) || call->kind == CALL_EXECUTE)
        wishes |= NAME_EVEN_OF_SYSTEM;
    return wishes;
}

/* Returns the file's mode, or 0 if it is missing. It also notes writes that nobody has seen. */
static mode_t probe(struct view *view, uint32_t id, struct path_at at, bool is_followed)
{
    struct stat status;
    if (!view_stat(view, at.directory, at.path, is_followed ? 0 : AT_SYMLINK_NOFOLLOW, &status))
        return 0;
    if (id)
        view_compare(view, id, &status);
    if (id && !open_entry_awaits_write(view_entry(view, id)))
        view_entry(view, id)->state = view_state_of(&status);
    return status.st_mode;
}

/* A log that is opened again for each line is not examined each time. */
static bool is_known_output(const struct view *view, const struct call *call)
{
    const struct open_entry *entry = view_entry(view, call->id);
    return call->kind == CALL_OPEN && call->flags & (O_APPEND | O_TRUNC) &&
           (entry->flags & OPEN_HAS_WRITTEN || open_entry_awaits_write(entry)) &&
           !entry->moments[OPEN_REMOVED].tick && entry->flags & (OPEN_EXISTED | OPEN_ANY_CHANGE);
}

static void prepare_change(struct view *view, struct call *call)
{
    call->id = names_find(view, call->at, wishes_of(call));
    if (call->id && is_known_output(view, call)) {
        call->existed = true;
        return;
    }
    const mode_t mode = probe(view, call->id, call->at, follows(call));
    call->existed = mode != 0;
    call->moves_links = S_ISLNK(mode) || call->kind == CALL_SYMLINK || call->kind == CALL_EXCHANGE;
    if (!call->source.path)
        return;
    call->source_id = names_find(view, call->source, NAME_EVEN_OF_SYSTEM);
    const mode_t source_mode = probe(view, call->source_id, call->source, false);
    call->moves_links = call->moves_links || S_ISLNK(source_mode) || S_ISDIR(source_mode);
}

static bool is_left_out(const struct view *view, const struct call *call, unsigned wishes)
{
    return names_is_left_out(view, call->at.path, wishes) &&
           (!call->source.path || names_is_left_out(view, call->source.path, wishes));
}

void notes_before(struct view *view, struct call *call)
{
    if (!may_change(call) || is_left_out(view, call, NAME_EVEN_OF_SYSTEM) || !view_enter(view))
        return;
    const int saved_errno = errno;
    prepare_change(view, call);
    view_leave(view);
    errno = saved_errno;
}

/* ---- after a success ---- */

static void note_opened_to_change(struct view *view, const struct call *call)
{
    const int flags = call->flags;
    if (is_exclusive(call))
        view_note(view, call->id, OPEN_EXCLUDES);
    else if (!call->existed && !(flags & O_TRUNC))
        view_note(view, call->id, OPEN_FINDS_NOTHING);
    if (!call->existed)
        view_note(view, call->id, OPEN_CREATES);
    if (flags & O_TRUNC)
        view_note(view, call->id, OPEN_EMPTIES);
    if ((flags & O_ACCMODE) == O_RDONLY)
        view_note(view, call->id, OPEN_READS);
    else
        view_note(view, call->id, flags & O_APPEND ? OPEN_MAY_APPEND : OPEN_MAY_WRITE);
}

static void note_replaced(struct view *view, const struct call *call)
{
    if (call->kind == CALL_LINK)
        view_note(view, call->id, OPEN_EXCLUDES);
    if (call->kind == CALL_EXCHANGE)
        view_note(view, call->id, OPEN_RENAMES);
    view_note(view, call->source_id, call->kind == CALL_LINK ? OPEN_READS : OPEN_RENAMES);
    if (call->kind == CALL_EXCHANGE)
        view_note(view, call->source_id, OPEN_REPLACES);
    if (!call->existed)
        view_note(view, call->id, OPEN_ADDS);
    view_note(view, call->id, OPEN_REPLACES);
}

static enum open_event event_of(const struct call *call)
{
    switch (call->kind) {
    case CALL_OPEN:
        return call->flags & (O_PATH | O_DIRECTORY) ? OPEN_LOOKS : OPEN_READS;
    case CALL_LIST:
        return OPEN_LISTS;
    case CALL_WALK:
        return OPEN_WALKS;
    case CALL_SEARCH:
        return OPEN_SEARCHES;
    case CALL_EXECUTE:
        return OPEN_EXECUTES;
    case CALL_LOCK:
        return OPEN_LOCKS;
    case CALL_LOCK_ALONE:
        return OPEN_LOCKS_ALONE;
    case CALL_MAKE_DIRECTORY:
        return OPEN_MAKES_DIRECTORY;
    case CALL_MAKE_NODE:
        return OPEN_CREATES;
    case CALL_REMOVE:
        return OPEN_REMOVES;
    case CALL_EMPTY:
        return OPEN_EMPTIES;
    case CALL_RESIZE:
        return OPEN_OVERWRITES;
    case CALL_CHANGE_MODE:
        return OPEN_CHANGES_MODE;
    default:
        return OPEN_LOOKS;
    }
}

static void note_use(struct view *view, struct call *call)
{
    enum open_event event = event_of(call);
    call->id = names_find(view, call->at, wishes_of(call));
    if (!call->id && event == OPEN_READS)
        view_note(view, names_find_source(view, call->at), OPEN_READS);
    if (!call->id)
        return;
    const struct open_entry *entry = view_entry(view, call->id);
    if (open_entry_awaits_write(entry))
        probe(view, call->id, call->at, true);
    if (event == OPEN_READS && entry->flags & (OPEN_WAS_DIRECTORY | OPEN_HAS_MADE_DIRECTORY))
        event = OPEN_LOOKS;
    view_note(view, call->id, event);
    if (event == OPEN_LOOKS)
        call->id = 0;
}

/* These tell a temporary directory that hosts were meant to share: run/copies/sharing_rule.h. */
static void note_signs_of_meeting(struct view *view, const struct call *call)
{
    if (!call->id || view->record->site_count == 0 || *view_name(view, call->id) != '/')
        return;
    if (call->kind == CALL_MAKE_DIRECTORY && call->flags & O_EXCL)
        view_note(view, call->id, OPEN_EXCLUDES);
    if (call->kind == CALL_LIST && call->at.directory == AT_FDCWD)
        view_note(view, call->id, OPEN_LOOKS);
}

static void note_success(struct view *view, struct call *call)
{
    if (call->moves_links)
        view->record->links_version++;
    if (!may_change(call))
        note_use(view, call);
    else if (call->kind == CALL_OPEN)
        note_opened_to_change(view, call);
    else if (call->kind >= CALL_SYMLINK && call->kind <= CALL_EXCHANGE)
        note_replaced(view, call);
    else
        view_note(view, call->id, event_of(call));
    if (call->kind == CALL_MAKE_NODE && call->id)
        view_entry(view, call->id)->flags |= OPEN_WAS_SPECIAL;
    note_signs_of_meeting(view, call);
}

/* ---- after a failure ---- */

static void note_miss(struct view *view, const struct call *call)
{
    struct path_at at = call->at;
    unsigned wishes = NAME_IS_MISSING;
    if (call->source.path && !probe(view, 0, call->source, false))
        at = call->source;
    else if (is_creating(call))
        wishes |= NAME_OF_PARENT;
    const uint32_t id = names_find(view, at, wishes);
    if (id && wishes & NAME_OF_PARENT)
        open_entry_note_purpose(view_entry(view, id), OPEN_FOR_OUTPUT);
    else if (id && call->kind == CALL_OPEN && !(call->flags & (O_PATH | O_DIRECTORY)))
        open_entry_note_purpose(view_entry(view, id), OPEN_FOR_READING);
    view_note(view, id, call->kind == CALL_REMOVE ? OPEN_REMOVES_NOTHING : OPEN_MISSES);
}

/* A shell's wildcards try each entry in this way. */
static bool asks_for_directory(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash && (!slash[1] || strcmp(slash, "/.") == 0);
}

static void note_failure(struct view *view, const struct call *call, int failure)
{
    if (failure == ENOENT) {
        note_miss(view, call);
        return;
    }
    /* ENOTDIR may also mean that the last name is there, but is no directory. */
    if (failure == ENOTDIR && !asks_for_directory(call->at.path) &&
        !probe(view, 0, call->at, false)) {
        note_miss(view, call);
        return;
    }
    if (failure == EEXIST && is_exclusive(call))
        view_note(view, call->id, OPEN_EXCLUDES);
    view_note(view, names_find(view, call->at, follows(call) ? NAME_FOLLOWS : 0), OPEN_LOOKS);
}

/* The failures that tell something about the name. */
static bool is_telling(int failure)
{
    return failure == ENOENT || failure == ENOTDIR || failure == EEXIST || failure == EACCES ||
           failure == EISDIR || failure == ENOTEMPTY || failure == EINVAL || failure == EROFS;
}

[[gnu::noinline]] void notes_lack(struct view *view, enum open_lack kind, const char *const *pieces)
{
    char name[PATH_MAX];
    size_t length = strlen(OPEN_LACK_PREFIX);
    if (!view_enter(view))
        return;
    const int saved_errno = errno;
    memcpy(name, OPEN_LACK_PREFIX, sizeof(OPEN_LACK_PREFIX));
    name[length++] = (char)kind;
    for (; *pieces; pieces++) {
        for (const char *at = *pieces; *at && length < sizeof(name) - 1; at++)
            name[length++] = *at;
    }
    const uint32_t id = view_find(view, name, length);
    if (id)
        open_entry_mark_lack(view_entry(view, id));
    view_leave(view);
    errno = saved_errno;
}

void notes_failed_change(struct view *view, uint32_t id, int failure)
{
    if (!id || (failure != ENOSPC && failure != EDQUOT) || !view_enter(view))
        return;
    if (view->record->is_served && *view_name(view, id) != '/')
        atomic_compare_exchange_strong(&view->record->unwritten, &(uint32_t){0}, id);
    view_leave(view);
}

void notes_after(struct view *view, struct call *call, int failure)
{
    notes_failed_change(view, call->id, failure);
    const unsigned wishes = failure == ENOENT ? NAME_IS_MISSING : wishes_of(call);
    if (failure == ENOENT && !may_change(call) && names_is_of_software(view, call->at.path))
        notes_lack(view, OPEN_LACKS_FILE, (const char *const[]){call->at.path, nullptr});
    if ((failure && !is_telling(failure)) || is_left_out(view, call, wishes) || !view_enter(view)) {
        call->id = 0;
        return;
    }
    const int saved_errno = errno;
    if (failure) {
        note_failure(view, call, failure);
        call->id = 0;
    } else {
        note_success(view, call);
    }
    view_leave(view);
    errno = saved_errno;
}

/* ---- other ways in ---- */

[[gnu::noinline]] static bool has_parent(const struct view *view, struct path_at at)
{
    char parent[PATH_MAX];
    struct stat status;
    size_t length = 0;
    for (size_t i = 0; at.path[i] && i < sizeof(parent) - 1; i++) {
        parent[i] = at.path[i];
        if (i > 0 && at.path[i - 1] == '/' && at.path[i] != '/')
            length = i;
    }
    parent[length] = '\0';
    return length == 0 || view_stat(view, at.directory, parent, 0, &status);
}

static int foresee_failure(struct view *view, const struct call *call)
{
    if (call->source.path && !probe(view, 0, call->source, false))
        return ENOENT;
    const mode_t mode = probe(view, 0, call->at, follows(call));
    if (mode == 0 && errno != ENOENT)
        return errno;
    if (mode == 0)
        return is_creating(call) && has_parent(view, call->at) ? 0 : ENOENT;
    if (is_exclusive(call) || (call->kind >= CALL_MAKE_DIRECTORY && call->kind <= CALL_SYMLINK))
        return EEXIST;
    if (call->kind >= CALL_LIST && call->kind <= CALL_SEARCH && !S_ISDIR(mode))
        return ENOTDIR;
    return call->kind == CALL_OPEN && may_change(call) && S_ISDIR(mode) ? EISDIR : 0;
}

void notes_foresee(struct view *view, struct call *call)
{
    if (is_left_out(view, call, wishes_of(call)))
        return;
    const int saved_errno = errno, failure = foresee_failure(view, call);
    notes_before(view, call);
    notes_after(view, call, failure);
    errno = saved_errno;
}

void notes_by_descriptor(struct view *view, struct call call)
{
    char path[PATH_MAX];
    struct stat status;
    if (!view_enter(view))
        return;
    const int saved_errno = errno;
    const bool has_name = view_stat(view, call.at.directory, "", AT_EMPTY_PATH, &status) &&
                          status.st_nlink > 0 &&
                          names_of_descriptor(view, call.at.directory, path) > 0;
    view_leave(view);
    errno = saved_errno;
    if (!has_name)
        return;
    call.at = (struct path_at){AT_FDCWD, path};
    notes_before(view, &call);
    notes_after(view, &call, 0);
}

void notes_event(struct view *view, uint32_t id, enum open_event event)
{
    if (!id || !view_enter(view))
        return;
    view_note(view, id, event);
    view_leave(view);
}
