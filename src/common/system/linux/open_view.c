/* SPDX-License-Identifier: BSD-3-Clause */
/* It keeps no descriptor, which the program could see or close. */
#undef _FORTIFY_SOURCE
#include "system/linux/open_view.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/syscall.h>

static size_t bytes_of_map(unsigned map)
{
    return (size_t)OPEN_RECORD_BYTES_MIN << map;
}

static long open_file(const struct view *view)
{
    return view->call(SYS_openat, (long)AT_FDCWD, view->path, (long)(O_RDWR | O_CLOEXEC));
}

static bool add_map(struct view *view, long fd, unsigned map)
{
    const long address = view->call(SYS_mmap, 0L, bytes_of_map(map), (long)(PROT_READ | PROT_WRITE),
                                    (long)MAP_SHARED, fd, 0L);
    if (address == -1)
        return false;
    view->maps[map] = (struct open_record *)address; /* NOLINT(performance-no-int-to-ptr) */
    for (unsigned last = view->last_map;
         last < map && !atomic_compare_exchange_weak(&view->last_map, &last, map);)
        continue;
    return true;
}

bool view_open(struct view *view, const char *path, uint32_t turn)
{
    if (strlen(path) >= sizeof(view->path))
        return false;
    memcpy(view->path, path, strlen(path) + 1);
    view->turn = turn;
    const long fd = open_file(view);
    if (fd < 0)
        return false;
    if (add_map(view, fd, 0))
        view->record = view->maps[0];
    else
        view->call(SYS_pwrite64, fd, &(uint32_t){OPEN_GAP_NO_MEMORY}, sizeof(uint32_t),
                   offsetof(struct open_record, gap));
    view->call(SYS_close, fd);
    return view->record != nullptr;
}

void view_take(struct view *view, const char *path, struct open_record *record)
{
    memcpy(view->path, path, strnlen(path, sizeof(view->path) - 1));
    view->record = record;
    view->turn = record->turn;
    while (view->last_map + 1 < VIEW_SIZES && bytes_of_map(view->last_map) < record->limit_bytes)
        view->last_map++;
    view->maps[view->last_map] = record;
}

bool view_enter(struct view *view)
{
    struct open_record *record = view->record;
    if (!record || record->turn != view->turn)
        return false;
    record->busy_count++;
    if (record->turn == view->turn)
        return true;
    record->busy_count--;
    return false;
}

void view_leave(struct view *view)
{
    view->record->busy_count--;
}

void view_note_gap(struct view *view, enum open_gap gap)
{
    char program[OPEN_RECORD_SHORT_PATH_BYTES] = "";
    if (view->record->gap != OPEN_GAP_NONE)
        return;
    view->call(SYS_readlinkat, (long)AT_FDCWD, "/proc/self/exe", program, sizeof(program) - 1);
    open_record_note_gap(view->record, gap, program);
}

/* ---- growing ---- */

/* Several processes may do this at once. Going beyond `ulimit -f` would raise a signal. The last
 * byte belongs to no entry. */
static bool allocate(const struct view *view, long fd, size_t size_bytes)
{
    struct rlimit limit = {};
    view->call(SYS_prlimit64, 0L, (long)RLIMIT_FSIZE, nullptr, &limit);
    return size_bytes <= limit.rlim_cur &&
           (view->call(SYS_fallocate, fd, 0L, 0L, size_bytes) == 0 ||
            (errno == EOPNOTSUPP && view->call(SYS_pwrite64, fd, "", 1L, size_bytes - 1) == 1));
}

static enum open_gap enlarge_with(struct view *view, long fd, size_t full_bytes)
{
    struct open_record *record = view->record;
    uint32_t capacity_bytes = record->capacity_bytes;
    if (capacity_bytes <= full_bytes) {
        if (!allocate(view, fd, 2 * (size_t)capacity_bytes))
            return OPEN_GAP_NO_ROOM;
        atomic_compare_exchange_strong(&record->capacity_bytes, &capacity_bytes,
                                       2 * capacity_bytes);
    }
    unsigned map = view->last_map;
    while (map + 1 < VIEW_SIZES && bytes_of_map(map) <= full_bytes)
        map++;
    return map == view->last_map || add_map(view, fd, map) ? OPEN_GAP_NONE : OPEN_GAP_NO_MEMORY;
}

/* Makes more than |full_bytes| usable. After a gap the verdict stands, so it does not try again. */
static bool enlarge(struct view *view, size_t full_bytes)
{
    enum open_gap gap = OPEN_GAP_TOO_MANY;
    if (view->record->gap >= OPEN_GAP_NO_ROOM)
        return false;
    if (full_bytes < view->record->limit_bytes && full_bytes < OPEN_RECORD_BYTES_MAX) {
        const long fd = open_file(view);
        gap = fd < 0 ? OPEN_GAP_NO_ROOM : enlarge_with(view, fd, full_bytes);
        if (fd >= 0)
            view->call(SYS_close, fd);
    }
    if (gap != OPEN_GAP_NONE)
        view_note_gap(view, gap);
    return gap == OPEN_GAP_NONE;
}

/* ---- entries ---- */

uint32_t view_find(struct view *view, const char *name, size_t length)
{
    for (;;) {
        const unsigned map = view->last_map;
        struct open_record *record = view->maps[map];
        const size_t capacity_bytes = record->capacity_bytes, mapped_bytes = bytes_of_map(map);
        const struct open_entry *entry = open_record_find(record, mapped_bytes, name, length);
        if (entry)
            return (uint32_t)((const char *)entry - (const char *)record);
        if (!enlarge(view, mapped_bytes < capacity_bytes ? mapped_bytes : capacity_bytes))
            return 0;
    }
}

bool view_reach(struct view *view, uint32_t id)
{
    for (;;) {
        const size_t mapped_bytes = bytes_of_map(view->last_map);
        if (id + sizeof(struct open_entry) <= mapped_bytes &&
            (size_t)id + view_entry(view, id)->size_bytes <= mapped_bytes)
            return true;
        if (!enlarge(view, mapped_bytes))
            return false;
    }
}

struct open_entry *view_entry(const struct view *view, uint32_t id)
{
    return (void *)((char *)view->maps[view->last_map] + id);
}

const char *view_name(const struct view *view, uint32_t id)
{
    return open_entry_name(view->record, view_entry(view, id));
}

static uint64_t now_us(const struct view *view)
{
    struct timespec now;
    view->clock(view->record->site_count > 0 ? CLOCK_REALTIME : CLOCK_REALTIME_COARSE, &now);
    return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

void view_note(struct view *view, uint32_t id, enum open_event event)
{
    if (id)
        open_entry_note(view->record, view_entry(view, id), event, now_us(view));
}

void view_compare(struct view *view, uint32_t id, const struct stat *status)
{
    if (S_ISREG(status->st_mode))
        open_entry_compare(view->record, view_entry(view, id), view_state_of(status), now_us(view));
}

bool view_stat(const struct view *view, int directory, const char *path, int flags,
               struct stat *status)
{
    return view->call(SYS_newfstatat, (long)directory, path, status, (long)flags) == 0;
}

struct open_file_state view_state_of(const struct stat *status)
{
    return (struct open_file_state){status->st_ino, (uint64_t)status->st_size,
                                    (uint64_t)status->st_mtim.tv_sec * 1000000000 +
                                        (uint64_t)status->st_mtim.tv_nsec};
}

char *view_write_number(char *to, uint32_t number)
{
    char *end = to + 1;
    for (uint32_t rest = number; rest >= 10; rest /= 10)
        end++;
    *end = '\0';
    for (char *digit = end; digit > to; number /= 10)
        *--digit = (char)('0' + number % 10);
    return end;
}
