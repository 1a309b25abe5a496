/* SPDX-License-Identifier: BSD-3-Clause */
/* One process's way into a record, for the recorder (system/open_hook.h). It maps no more than the
 * record's present size, since that counts against the program's `ulimit -v`. An entry is known by
 * its offset, its *id*; 0 is none.
 *
 * This and the other parts of the library avoid the heap, stdio and locks, since they run in signal
 * handlers, after vfork() and inside allocators. They make their own system calls, which other
 * hooks then do not see. They may change errno. */
#ifndef SYSTEM_LINUX_OPEN_VIEW_H
#define SYSTEM_LINUX_OPEN_VIEW_H

#include "base/open_record.h"

#include <sys/stat.h>
#include <time.h>

enum { VIEW_SIZES = 13, VIEW_RECENT_BITS = 12 };
static_assert(OPEN_RECORD_BYTES_MIN << (VIEW_SIZES - 1) == OPEN_RECORD_BYTES_MAX);

/* Callers set the first three members, and the rest begins as zeros. */
struct view {
    long (*call)(long number, ...); /* the C library's syscall() */
    int (*clock)(clockid_t clock, struct timespec *now);
    /* Tells whether this process hears of each change of its directory. May be nullptr. */
    bool (*may_keep_directory)(void);

    struct open_record *record; /* its head; nullptr = there is none */
    uint32_t turn;
    /* Each has twice the size of the one before. All remain, since other threads may use them. */
    struct open_record *_Atomic maps[VIEW_SIZES];
    _Atomic unsigned last_map;
    char path[OPEN_RECORD_SHORT_PATH_BYTES];

    /* For system/linux/open_names.c. */
    _Atomic uint32_t directory, directory_version;
    _Atomic uint32_t link_count; /* of those that it has noted */
    _Atomic uint64_t recent[1 << VIEW_RECENT_BITS];
};

/* Returns false if there is no such record. */
bool view_open(struct view *view, const char *path, uint32_t turn);
/* The same for a record that is mapped up to its limit. */
void view_take(struct view *view, const char *path, struct open_record *record);

/* All further functions, and all ids, may be used only between these two. The first returns false
 * without a record, or if that has passed to the next job. */
bool view_enter(struct view *view);
void view_leave(struct view *view);

/* Adds the entry if necessary. Returns 0 after it has noted a gap. */
uint32_t view_find(struct view *view, const char *name, size_t length);
/* Returns false, after noting the gap, if an |id| of another process cannot be mapped. */
bool view_reach(struct view *view, uint32_t id);
struct open_entry *view_entry(const struct view *view, uint32_t id);
const char *view_name(const struct view *view, uint32_t id);
/* It does nothing for the id 0. */
void view_note(struct view *view, uint32_t id, enum open_event event);
/* As open_entry_compare(). */
void view_compare(struct view *view, uint32_t id, const struct stat *status);
/* For a gap that concerns this process's own program. */
void view_note_gap(struct view *view, enum open_gap gap);

/* As fstatat(); true on success. */
bool view_stat(const struct view *view, int directory, const char *path, int flags,
               struct stat *status);
struct open_file_state view_state_of(const struct stat *status);
/* Writes |number| and a NUL, and returns the address of that. */
char *view_write_number(char *to, uint32_t number);

#endif
