/* SPDX-License-Identifier: BSD-3-Clause */
/* A *track* is the id of an entry together with what is still to be noted about it. */
#undef _FORTIFY_SOURCE
#include "system/linux/open_tracks.h"

#include "system/linux/open_library.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>

enum { TRACKED_MAX = 65536, MAPS_MAX = 256 };

enum {
    FOLLOWS_READS = 1,
    FOLLOWS_WRITES = 2,
    APPENDS = 4,
    HOLDS_TO_READ = 8,
    HOLDS_TO_WRITE = 16,
    IS_WRITABLE = 32,
    HOLDS = HOLDS_TO_READ | HOLDS_TO_WRITE,
    TRACK_BITS = 63,
    ID_SHIFT = 3 /* an id is a multiple of 8 */
};

struct map {
    _Atomic uint32_t track;
    uintptr_t begin, end;
};

static _Atomic uint32_t tracks[TRACKED_MAX]; /* by descriptor */
static struct {
    _Atomic uint8_t use; /* enum unit_use */
    _Atomic uint8_t question_count;
} details[TRACKED_MAX];
static _Atomic int track_end;
static struct map maps[MAPS_MAX];
static _Atomic size_t map_count; /* of those in use */
static _Atomic bool has_let_go;  /* its holds are not counted, since it ends or execs */

static uint32_t id_of(uint32_t track)
{
    return (track & ~(uint32_t)TRACK_BITS) >> ID_SHIFT;
}

static uint32_t track_of(int fd)
{
    return fd >= 0 && fd < track_end ? tracks[fd] : 0;
}

/* With sites, each use of a file in the working directory has its moment. */
static bool is_ordered(const struct view *view, uint32_t id)
{
    return view->record->site_count > 0 && *view_name(view, id) != '/';
}

/* A pipe keeps no contents, so it counts as in use while it is open. Following each transfer would
 * move the clock, which then travels with MPI's messages. */
static bool is_pipe(const struct view *view, uint32_t id)
{
    return view_entry(view, id)->flags & OPEN_WAS_SPECIAL;
}

static void count_hold(struct view *view, uint32_t track, bool holds)
{
    if (track & HOLDS_TO_READ)
        notes_event(view, id_of(track), holds ? OPEN_BEGINS_READING : OPEN_ENDS_READING);
    if (track & HOLDS_TO_WRITE)
        notes_event(view, id_of(track), holds ? OPEN_BEGINS_WRITING : OPEN_ENDS_WRITING);
}

static void change_hold(struct view *view, uint32_t track, bool holds)
{
    if (track & HOLDS && !has_let_go)
        count_hold(view, track, holds);
}

/* A descriptor beyond the table counts as read, and as held for good. */
static void set_track(struct view *view, int fd, uint32_t track)
{
    if (fd < 0 || (!track && !track_of(fd)) || !library_owns_memory())
        return;
    if (fd >= TRACKED_MAX) {
        count_hold(view, track | HOLDS_TO_READ | (track & IS_WRITABLE ? HOLDS_TO_WRITE : 0), true);
        return;
    }
    for (int end = track_end; end <= fd && !atomic_compare_exchange_weak(&track_end, &end, fd + 1);)
        continue;
    if (details[fd].use || details[fd].question_count)
        details[fd].use = details[fd].question_count = 0;
    change_hold(view, track, true);
    change_hold(view, atomic_exchange(&tracks[fd], track), false);
}

/* ---- opening and closing ---- */

static uint32_t make_track(const struct view *view, uint32_t id, int flags)
{
    const int access = flags & O_ACCMODE;
    if (access == O_RDONLY)
        return is_ordered(view, id) ? id << ID_SHIFT | FOLLOWS_READS : 0;
    return id << ID_SHIFT | IS_WRITABLE | FOLLOWS_WRITES | (access == O_RDWR ? FOLLOWS_READS : 0) |
           (flags & O_APPEND ? APPENDS : 0);
}

void tracks_opened(struct view *view, int fd, uint32_t id, int flags)
{
    if (id && (flags & O_ACCMODE) == O_RDWR && !library_owns_memory())
        notes_event(view, id, OPEN_READS);
    set_track(view, fd, id ? make_track(view, id, flags) : 0);
    if (id && is_ordered(view, id) && is_pipe(view, id))
        tracks_streamed(view, fd, (flags & O_ACCMODE) != O_WRONLY, (flags & O_ACCMODE) != O_RDONLY);
}

/* With sites, the order of the uses decides, and not their kind. But the server of a shared
 * directory must know that a file no longer has the user's contents. */
void tracks_declare(struct view *view, int fd, enum unit_use use)
{
    if (use == UNIT_UNKNOWN || !(track_of(fd) & IS_WRITABLE))
        return;
    if (view->record->site_count > 0 &&
        !(use == UNIT_REWRITES && view->record->is_served && is_ordered(view, id_of(track_of(fd)))))
        return;
    if (use == UNIT_APPENDS)
        tracks[fd] |= APPENDS;
    details[fd].use = (uint8_t)use;
}

void tracks_streamed(struct view *view, int fd, bool reads, bool writes)
{
    const uint32_t track = track_of(fd), id = id_of(track);
    if (!track || !view->record)
        return;
    if (reads)
        tracks_read(view, fd);
    const uint32_t reading = reads ? HOLDS_TO_READ : 0;
    const uint32_t writing = writes ? HOLDS_TO_WRITE : 0;
    if (is_ordered(view, id))
        set_track(view, fd, track | reading | writing);
    else if (writes)
        open_entry_note_hidden_writer(view_entry(view, id));
}

/* A shell writes to stdout and stderr through stdio. Only in a file that it may also read would
 * such a write pass for the user's edit. */
void tracks_copied(struct view *view, int fd, int copy)
{
    constexpr uint32_t both_ways = IS_WRITABLE | FOLLOWS_READS;
    if (copy == fd)
        return;
    set_track(view, copy, track_of(fd));
    if ((copy == STDOUT_FILENO || copy == STDERR_FILENO) && (track_of(fd) & both_ways) == both_ways)
        tracks_streamed(view, copy, false, true);
}

void tracks_compare(struct view *view, int fd)
{
    const uint32_t track = track_of(fd);
    struct stat status;
    if (!(track & IS_WRITABLE) || !view_enter(view))
        return;
    const int saved_errno = errno;
    if (open_entry_awaits_write(view_entry(view, id_of(track))) &&
        view_stat(view, fd, "", AT_EMPTY_PATH, &status))
        view_compare(view, id_of(track), &status);
    view_leave(view);
    errno = saved_errno;
}

void tracks_closing(struct view *view, int fd)
{
    if (!track_of(fd))
        return;
    if (view->record->site_count > 0)
        tracks_compare(view, fd);
    set_track(view, fd, 0);
}

uint32_t tracks_take(int fd)
{
    return track_of(fd) && library_owns_memory() ? atomic_exchange(&tracks[fd], 0) : 0;
}

[[gnu::noinline]] static void compare_by_name(struct view *view, uint32_t id)
{
    char path[PATH_MAX];
    struct stat status;
    const char *name = view_name(view, id);
    const size_t length = strlen(view->record->directory);
    if (!open_entry_awaits_write(view_entry(view, id)) || length + strlen(name) + 2 > sizeof(path))
        return;
    memcpy(path, view->record->directory, length);
    path[length] = '/';
    memcpy(path + length + 1, name, strlen(name) + 1);
    if (view_stat(view, AT_FDCWD, path, 0, &status))
        view_compare(view, id, &status);
}

void tracks_end_stream(struct view *view, uint32_t track, int failure)
{
    notes_failed_change(view, id_of(track), failure);
    if (track & HOLDS_TO_WRITE && view_enter(view)) {
        const int saved_errno = errno;
        compare_by_name(view, id_of(track));
        if (!has_let_go)
            view_note(view, id_of(track), OPEN_CLOSES_WRITER);
        view_leave(view);
        errno = saved_errno;
    }
    change_hold(view, track & ~(uint32_t)HOLDS_TO_WRITE, false);
}

static void adopt(struct view *view, int fd)
{
    char path[PATH_MAX];
    struct stat status;
    if (!view_stat(view, fd, "", AT_EMPTY_PATH, &status) || !S_ISREG(status.st_mode) ||
        status.st_nlink == 0 || !view_enter(view))
        return;
    const uint32_t id = names_of_descriptor(view, fd, path) > 0
                            ? names_find(view, (struct path_at){AT_FDCWD, path}, 0)
                            : 0;
    const bool is_followed = id && is_ordered(view, id);
    const int flags = (int)view->call(SYS_fcntl, (long)fd, (long)F_GETFL),
              access = flags & O_ACCMODE;
    if (id && !is_followed && access != O_RDONLY)
        open_entry_note_hidden_writer(view_entry(view, id));
    view_leave(view);
    if (!is_followed)
        return;
    tracks_opened(view, fd, id, flags);
    tracks_streamed(view, fd, access != O_WRONLY, access != O_RDONLY);
}

void tracks_adopt(struct view *view)
{
    alignas(struct dirent64) char items[1024];
    if (view->record->site_count == 0)
        return;
    const long listing = view->call(SYS_openat, (long)AT_FDCWD, "/proc/self/fd",
                                    (long)(O_RDONLY | O_CLOEXEC));
    if (listing < 0)
        return;
    for (long length; (length = view->call(SYS_getdents64, listing, items, sizeof(items))) > 0;) {
        for (long at = 0; at < length;) {
            const struct dirent64 *item = (const void *)(items + at);
            int fd = 0;
            for (const char *digit = item->d_name; *digit >= '0'; digit++)
                fd = 10 * fd + (*digit - '0');
            if (*item->d_name >= '0')
                adopt(view, fd);
            at += item->d_reclen;
        }
    }
    view->call(SYS_close, listing);
}

/* ---- reading and writing ---- */

bool tracks_is_followed(int fd)
{
    return track_of(fd) & (FOLLOWS_READS | FOLLOWS_WRITES);
}

static void note_transfer(struct view *view, int fd, uint32_t follows, enum open_event event)
{
    const uint32_t id = id_of(track_of(fd));
    view_note(view, id, event);
    if (id && (!is_ordered(view, id) || is_pipe(view, id)) && library_owns_memory())
        tracks[fd] &= ~follows;
}

void tracks_read(struct view *view, int fd)
{
    if (!(track_of(fd) & FOLLOWS_READS) || !view_enter(view))
        return;
    note_transfer(view, fd, FOLLOWS_READS, OPEN_READS);
    view_leave(view);
}

/* Fortran appends without O_APPEND, but it also replaces a file without O_TRUNC. Only an append
 * makes the file grow by all that was written. */
static bool is_append(const struct view *view, int fd, const struct open_entry *entry,
                      size_t written_bytes)
{
    struct stat status;
    if (!open_entry_awaits_write(entry))
        return (entry->flags & (OPEN_HAS_APPENDED | OPEN_HAS_OVERWRITTEN)) == OPEN_HAS_APPENDED;
    return entry->state.size_bytes > 0 && view_stat(view, fd, "", AT_EMPTY_PATH, &status) &&
           (uint64_t)status.st_size >= entry->state.size_bytes + written_bytes;
}

void tracks_wrote(struct view *view, int fd, size_t written_bytes)
{
    const uint32_t track = track_of(fd);
    if (!(track & FOLLOWS_WRITES) || !view_enter(view))
        return;
    const int saved_errno = errno;
    const struct open_entry *entry = view_entry(view, id_of(track));
    const bool appends = track & APPENDS || is_append(view, fd, entry, written_bytes);
    if (details[fd].use == UNIT_REWRITES && !appends && !(entry->flags & OPEN_HAS_READ))
        view_note(view, id_of(track), OPEN_EMPTIES);
    note_transfer(view, fd, FOLLOWS_WRITES, appends ? OPEN_APPENDS : OPEN_OVERWRITES);
    view_leave(view);
    errno = saved_errno;
}

void tracks_failed(struct view *view, int fd, int failure)
{
    notes_failed_change(view, id_of(track_of(fd)), failure);
}

void tracks_check_room(struct view *view, int fd)
{
    struct statfs disk = {};
    const int saved_errno = errno;
    if (track_of(fd) & HOLDS_TO_WRITE && view->record->is_served &&
        view->call(SYS_fstatfs, (long)fd, &disk) == 0 && disk.f_blocks > 0 &&
        (view->record->is_of_root ? disk.f_bfree : disk.f_bavail) == 0)
        tracks_failed(view, fd, ENOSPC);
    errno = saved_errno;
}

uint32_t tracks_awaited_id(int fd)
{
    return track_of(fd) & FOLLOWS_WRITES ? id_of(track_of(fd)) : 0;
}

unsigned tracks_count_question(struct view *view, int fd)
{
    const uint32_t track = track_of(fd);
    if (!(track & APPENDS) || details[fd].use != UNIT_UNKNOWN || !view_enter(view))
        return 0;
    const struct open_entry *entry = view_entry(view, id_of(track));
    const bool is_open = entry->first.size_bytes == 0 &&
                         !(entry->flags & (OPEN_HAS_WRITTEN | OPEN_HAS_MEASURED));
    view_leave(view);
    return is_open ? ++details[fd].question_count : 0;
}

/* Fortran also cuts a file off behind what it has just appended. */
void tracks_used(struct view *view, int fd, enum call_kind kind, enum open_event event)
{
    const uint32_t track = track_of(fd);
    if (!track)
        notes_by_descriptor(view, (struct call){.kind = kind, .at = {fd, nullptr}});
    else if (kind != CALL_RESIZE ||
             !(view_entry(library_own_view(), id_of(track))->flags & OPEN_HAS_APPENDED))
        notes_event(view, id_of(track), event);
}

/* ---- maps ---- */

/* A map that finds no room in the table is held for good. */
void tracks_mapped(struct view *view, int fd, const void *address, size_t size, bool writes)
{
    uint32_t track = track_of(fd);
    if (!track || !view->record)
        return;
    writes = writes && track & IS_WRITABLE;
    tracks_read(view, fd);
    if (!is_ordered(view, id_of(track))) {
        if (writes)
            open_entry_note_hidden_writer(view_entry(view, id_of(track)));
        return;
    }
    track = (track & ~(uint32_t)TRACK_BITS) | HOLDS_TO_READ | (writes ? HOLDS_TO_WRITE : 0);
    change_hold(view, track, true);
    for (struct map *map = maps; map < maps + MAPS_MAX; map++) {
        if (atomic_compare_exchange_strong(&map->track, &(uint32_t){0}, track)) {
            map->begin = (uintptr_t)address;
            map->end = map->begin + size;
            map_count++;
            return;
        }
    }
}

bool tracks_has_maps(void)
{
    return map_count > 0;
}

void tracks_unmapped(struct view *view, const void *address, size_t size)
{
    const uintptr_t begin = (uintptr_t)address;
    for (struct map *map = maps; map_count > 0 && map < maps + MAPS_MAX; map++) {
        if (map->track && map->end > 0 && map->begin >= begin && map->end <= begin + size) {
            map->end = 0;
            map_count--;
            change_hold(view, atomic_exchange(&map->track, 0), false);
        }
    }
}

/* ---- other processes ---- */

void tracks_count_holds(struct view *view, bool holds)
{
    if (view->record->site_count == 0 || (atomic_exchange(&has_let_go, !holds) && !holds))
        return;
    for (int fd = 0; fd < track_end; fd++) {
        if (!holds) {
            tracks_compare(view, fd);
            tracks_check_room(view, fd);
        }
        count_hold(view, tracks[fd], holds);
    }
    for (const struct map *map = maps; map_count > 0 && map < maps + MAPS_MAX; map++)
        count_hold(view, map->track, holds);
}

void tracks_bequeath(struct view *view)
{
    const int saved_errno = errno;
    for (int fd = 0; fd < track_end; fd++) {
        if (tracks[fd] & FOLLOWS_READS && view->call(SYS_fcntl, (long)fd, (long)F_GETFD) == 0)
            tracks_read(view, fd);
    }
    errno = saved_errno;
}
