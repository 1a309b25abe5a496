/* SPDX-License-Identifier: BSD-3-Clause */
/* A record is a file, since the programs must find it by a name, also in another namespace. */
#include "run/watch/watch.h"

#include "base/environment.h"
#include "base/hash.h"
#include "base/mem.h"
#include "base/program.h"
#include "base/ranks.h"
#include "run/util/tree.h"

#include "system/open_hook.h"
#include "system/rand.h"
#include "system/record_file.h"
#include "system/self.h"

#include <errno.h>
#include <inttypes.h>
#include <pvm3.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A record that has grown beyond this is not kept for the next job. */
enum { KEPT_BYTES_MAX = 16 * OPEN_RECORD_BYTES_MIN, PLACES = 3 };

bool watch_is_supported(void)
{
    return open_hook_exists;
}

/* ---- the recorder's files ---- */

static bool find_library_beside(const char *file, const char *way, char real[PATH_BYTES])
{
    char path[PATH_BYTES];
    path_format(path, "%.*s%s" RANKS_LIBRARIES "/" OPEN_HOOK, (int)(program_last_name(file) - file),
                file, way);
    return *file == '/' && realpath(path, real);
}

static const char *link_path(const struct watch *watch, char path[PATH_BYTES])
{
    return path_format(path, "%s.so", watch->path);
}

static struct {
    char helper[PATH_BYTES], library[PATH_BYTES];
} other_recorder;

void watch_use_recorder(const char *program, const char *libraries)
{
    str_copy(other_recorder.helper, PATH_BYTES, program);
    path_format(other_recorder.library, "%s/" RANKS_LIBRARIES "/" OPEN_HOOK, libraries);
}

/* The last place is that in a bundle. LD_PRELOAD cannot name a path with a blank or a colon, so
 * such a library gets a link beside the record. */
static void find_recorder(const struct watch *watch)
{
    char path[PATH_BYTES], link[PATH_BYTES];
    struct open_record *record = watch->record;
    const char *library = self_library(pvm_version());
    self_program(record->helper, sizeof(record->helper));
    if (*other_recorder.helper) {
        str_copy(record->helper, sizeof(record->helper), other_recorder.helper);
        str_copy(path, sizeof(path), other_recorder.library);
    } else if (!(library && find_library_beside(library, "", path)) &&
               !find_library_beside(record->helper, "../lib/", path) &&
               !find_library_beside(record->helper, "lib/", path)) {
        return;
    }
    if (!strpbrk(path, " :"))
        str_copy(record->library, sizeof(record->library), path);
    else if (!strpbrk(link_path(watch, link), " :") && symlink(path, link) == 0)
        str_copy(record->library, sizeof(record->library), link);
}

/* ---- the record ---- */

/* Several computers may share PVM_TMP, but cannot share mapped memory. The other places serve if
 * the first is full. Returns false if this one does not exist. */
static bool locate_record(const char *key, size_t place, char path[PATH_BYTES])
{
    static const char *const others[PLACES] = {nullptr, "/dev/shm", "/var/tmp"};
    char directory[PATH_BYTES], computer[256] = "";
    gethostname(computer, sizeof(computer) - 1);
    if (place == 0 && !machines_folder(directory))
        return false;
    path_format(path, "%s/.opens-%016" PRIx64, place == 0 ? directory : others[place],
                hash_word(hash_word(HASH_BEGIN, key), computer));
    return true;
}

/* In a directory that all may write, another user could have made the file. */
static bool is_own_file(const char *path)
{
    struct stat status;
    return lstat(path, &status) == 0 && S_ISREG(status.st_mode) && status.st_uid == geteuid();
}

static void copy_directory(char *to, size_t size_bytes, const char *path)
{
    size_t length = strlen(path);
    while (length > 0 && path[length - 1] == '/')
        length--;
    str_format(to, size_bytes, "%.*s", (int)length, path);
}

static void set_directory(struct open_record *record, const char *directory, const char *seen)
{
    char real[PATH_BYTES];
    struct stat status = {};
    if (!directory || !*directory)
        directory = ".";
    stat(directory, &status);
    if (strcmp(directory, record->directory) != 0)
        copy_directory(record->directory, sizeof(record->directory),
                       realpath(directory, real) ? real : directory);
    copy_directory(record->seen, sizeof(record->seen), seen ? seen : record->directory);
    record->device = status.st_dev;
    record->inode = status.st_ino;
}

static int create_record(struct watch *watch, const char *key, const struct watch_plan *plan)
{
    int failure = 0;
    for (size_t place = 0; place < PLACES; place++) {
        if (!locate_record(key, place, watch->path))
            continue;
        watch->record = record_file_create(watch->path, plan->site, plan->site_count);
        if (watch->record)
            return 0;
        if (!failure)
            failure = errno == EEXIST ? EACCES : errno;
        if (is_own_file(watch->path))
            return EEXIST;
    }
    return failure;
}

int watch_open(struct watch *watch, const struct watch_plan *plan)
{
    char random[32];
    const char *home = getenv("HOME");
    str_format(random, sizeof(random), "%" PRIx64, rand_u64());
    *watch = (struct watch){.is_maker = true};
    const int failure = create_record(watch, plan->key ? plan->key : random, plan);
    if (failure)
        return failure;
    struct open_record *record = watch->record;
    watch->mapped_bytes = record->limit_bytes;
    record->is_of_root = geteuid() == 0;
    set_directory(record, plan->directory, plan->seen);
    copy_directory(record->home, sizeof(record->home), home && *home == '/' ? home : "");
    find_recorder(watch);
    record->wants_hook = !plan->only_signs_in;
    return 0;
}

bool watch_join(struct watch *watch, const char *key)
{
    *watch = (struct watch){};
    for (size_t place = 0; place < PLACES && !watch->record; place++) {
        if (locate_record(key, place, watch->path) && is_own_file(watch->path))
            watch->record = record_file_map(watch->path, &watch->mapped_bytes);
    }
    return watch->record != nullptr;
}

static void drop_start(struct watch *watch)
{
    free(watch->room);
    mem_free((void *)watch->variables);
    watch->room = watch->variables = nullptr;
}

void watch_close(struct watch *watch)
{
    char link[PATH_BYTES];
    if (!watch->record)
        return;
    if (watch->is_maker) {
        watch->record->turn++;
        unlink(watch->path);
        if (str_equal(watch->record->library, link_path(watch, link)))
            unlink(link);
    }
    record_file_unmap(watch->record, watch->mapped_bytes);
    drop_start(watch);
    strbuf_fini(&watch->sanitizer);
    watch->record = nullptr;
}

int watch_empty(struct watch *watch, const char *directory, const char *seen)
{
    struct open_record *record = watch->record;
    if (!record)
        return 0;
    const struct watch_plan plan = {
        directory, seen, nullptr, record->site, record->site_count, !record->wants_hook};
    if (record->capacity_bytes <= KEPT_BYTES_MAX && record->gap == OPEN_GAP_NONE &&
        open_record_empty(record)) {
        set_directory(record, directory, seen);
        return 0;
    }
    watch_close(watch);
    return watch_open(watch, &plan);
}

/* ---- programs ---- */

/* AddressSanitizer refuses to be loaded after the library. The library's own default for this is
 * not enough, since a program may define its own defaults. */
static char *const *allow_sanitizer(struct watch *watch, char *const *environment)
{
    const char *given = environment_value((const char *const *)environment, "ASAN_OPTIONS=");
    if (given && strstr(given, OPEN_HOOK_ASAN_OPTION))
        return environment;
    text_cut(&watch->sanitizer, 0);
    text_addf(&watch->sanitizer, "ASAN_OPTIONS=" OPEN_HOOK_ASAN_OPTION);
    if (given)
        text_addf(&watch->sanitizer, ":%s", given);
    const char *const added[] = {watch->sanitizer.text, nullptr};
    watch->variables = spawn_environment(environment, (const char *const *[]){added}, 1, nullptr);
    need_memory(watch->variables != nullptr);
    return watch->variables;
}

void watch_attach(struct watch *watch, struct spawn_plan *plan)
{
    if (!watch->record || !watch->record->wants_hook)
        return;
    drop_start(watch);
    struct open_start start = {plan->path, plan->argv, plan->environment};
    if (open_hook_exists)
        start.environment = allow_sanitizer(watch, plan->environment);
    watch->room = open_hook_attach(watch->record, watch->path, plan->directory, &start);
    plan->path = start.path;
    plan->argv = start.argv;
    plan->environment = start.environment;
}

/* ---- reading ---- */

/* Streams, maps and a shell's children write without the recorder. */
static void compare_file(struct open_record *record, struct open_entry *entry)
{
    char path[PATH_BYTES];
    struct stat status;
    const char *name = open_entry_name(record, entry);
    if (*name != '/')
        name = path_format(path, "%s/%s", record->directory, name);
    if (stat(name, &status) == 0 && S_ISREG(status.st_mode))
        open_entry_compare(record, entry,
                           (struct open_file_state){status.st_ino, (uint64_t)status.st_size,
                                                    file_mtime_ns(&status)},
                           0);
}

const struct open_record *watch_read(struct watch *watch)
{
    struct open_record *record = watch->record;
    if (!record)
        return nullptr;
    for (const struct open_entry *entry = nullptr; (entry = open_record_next(record, entry));) {
        if (open_entry_awaits_write(entry) && !(entry->flags & OPEN_HAS_WRITTEN))
            compare_file(record, (struct open_entry *)entry);
    }
    if (record->wants_hook && access(watch->path, F_OK) < 0 && errno == ENOENT)
        open_record_note_gap(record, OPEN_GAP_REMOVED, watch->path);
    return record;
}

void watch_explain_gap(uint32_t gap, const char *program, struct strbuf *text)
{
    static const char *const causes[OPEN_GAPS] = {
        [OPEN_GAP_NO_RECORDER] = "could not reach PVM's recorder " OPEN_HOOK
                                 ", which is missing, or outside its container",
        [OPEN_GAP_NO_SECCOMP] = "is a static, Go or 32-bit program, and watching it needs "
                                "seccomp's user notification (Linux 5.8)",
        [OPEN_GAP_SETUID] = "is a setuid program, which cannot be watched",
        [OPEN_GAP_UNREADABLE] = "could not be watched, since the system hides its file, memory or "
                                "paths",
        [OPEN_GAP_NO_ROOM] = "could not enlarge the record of its files, because of a full "
                             "PVM_TMP, `ulimit -f` or `ulimit -n`",
        [OPEN_GAP_NO_MEMORY] = "had no memory for the record of its files, as with `ulimit -v`",
        [OPEN_GAP_TOO_MANY] = "used more files than the record can hold",
        [OPEN_GAP_REMOVED] = "was the record of the files that are used, and has been removed"};
    if (gap == OPEN_GAP_NO_SYSTEM) {
        text_addf(text, "only 64-bit Linux has a recorder (PVM_UNWATCHED=1 accepts such hosts)");
        return;
    }
    const char *cause = gap < OPEN_GAPS ? causes[gap] : nullptr;
    text_addf(text, "%s %s", *program ? program : "a program",
              cause ? cause : "could not be watched");
}
