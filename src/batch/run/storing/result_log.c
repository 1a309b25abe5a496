/* SPDX-License-Identifier: BSD-3-Clause */
/* Each entry is one write in append mode, so writers need no lock. A full log is renamed, and
 * readers look at both files. */
#include "run/storing/result_log.h"

#include "base/hash.h"
#include "os/clock.h"
#include "os/inventory.h"
#include "run/util/folder_state.h"
#include "run/util/system.h"
#include "run/util/tree.h"
#include "system/descriptors.h"
#include "system/proctable.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define OLD_ENDING ".old"

enum { LOG_BYTES_MAX = 2 << 20, WRITERS_BYTES = 256, PID_BYTES = 16 };
enum { LOOK_US = 20 * US_PER_MS }; /* between two looks for a log that is missing */

static struct {
    char path[PATH_BYTES]; /* "" until it is found */
    uint64_t look_us;
} own_log;

/* ---- the file ---- */

const char *result_log_create(void)
{
    char state[PATH_BYTES];
    if (!*own_log.path && folder_state_make(".", FOLDER_STATE_RESULTS, state))
        path_format(own_log.path, "%s/log", state);
    return own_log.path;
}

static bool find_log(void)
{
    char state[PATH_BYTES];
    if (!*own_log.path && folder_state_find(".", FOLDER_STATE_RESULTS, state))
        path_format(own_log.path, "%s/log", state);
    return *own_log.path != '\0';
}

/* ---- writing ---- */

static const char *own_writers(void)
{
    static char writers[WRITERS_BYTES];
    struct process process = {.parent = getppid()};
    if (*writers)
        return writers;
    str_format(writers, sizeof(writers), ",%ld,", (long)getpid());
    size_t length = strlen(writers);
    while (process.parent > 1 && length + PID_BYTES < sizeof(writers)) {
        str_format(writers + length, PID_BYTES, "%ld,", (long)process.parent);
        length = strlen(writers);
        if (!proctable_read(process.parent, &process))
            break;
    }
    return writers;
}

bool result_log_is_wanted(void)
{
    if (!*own_log.path && now_us() >= own_log.look_us && !find_log())
        own_log.look_us = now_us() + LOOK_US;
    return *own_log.path != '\0';
}

static void add_key(struct strbuf *entries, char kind, const char *text, size_t length)
{
    text_addf(entries, "%" PRIu64 " %s %c%.*s%c", clock_wall_us(), own_writers(), kind, (int)length,
              text, 0);
}

/* Frees |entries|. */
static void append_entries(struct strbuf *entries)
{
    char old[PATH_BYTES];
    int fd = entries->length == 0
                 ? -1
                 : open(own_log.path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);
    if (fd >= 0 && write_all(fd, entries->text, entries->length) == 0 &&
        lseek(fd, 0, SEEK_CUR) > LOG_BYTES_MAX)
        rename(own_log.path, path_format(old, "%s" OLD_ENDING, own_log.path));
    fd_close(&fd);
    strbuf_fini(entries);
}

static void add_entry(char kind, const char *text)
{
    struct strbuf entries = {0};
    if (result_log_is_wanted())
        add_key(&entries, kind, text, strlen(text));
    append_entries(&entries);
}

void result_log_add_file(const struct stat *status)
{
    add_entry('S', path_format((char[PATH_BYTES]){0}, "%" PRIx64, file_stamp(status)));
}

void result_log_add_inode(const struct stat *status)
{
    add_entry('F', path_format((char[PATH_BYTES]){0}, "%" PRIx64, inode_key(status)));
}

void result_log_add_name(const char *name)
{
    add_entry('N', str_has_prefix(name, "./") ? name + strlen("./") : name);
}

/* ---- reading ---- */

static uint64_t hash_key(char kind, const char *text, size_t length)
{
    return hash_bytes(hash_bytes(HASH_BEGIN, &kind, 1), text, length);
}

static void read_entries(struct other_results *others, const char *path)
{
    char own[PID_BYTES];
    struct strbuf entries = {0};
    str_format(own, sizeof(own), ",%ld,", (long)others->own);
    read_file(path, &entries);
    WORDS_EACH(entry, &entries) {
        const char *writers = strchr(entry, ' '),
                   *blank = writers ? strchr(writers + 1, ' ') : NULL;
        const char *mention = writers ? strstr(writers, own) : NULL;
        if (blank && blank[1] && (!mention || mention > blank) &&
            strtoull(entry, NULL, 10) >= others->since_us)
            set_add(&others->keys, hash_key(blank[1], blank + 2, strlen(blank + 2)));
    }
    strbuf_fini(&entries);
}

/* The newer file comes first, so that a renaming in between loses no entry. */
static bool has_key(struct other_results *others, char kind, const char *text, size_t length)
{
    if (!others->is_read && find_log()) {
        read_entries(others, own_log.path);
        read_entries(others, path_format((char[PATH_BYTES]){0}, "%s" OLD_ENDING, own_log.path));
    }
    others->is_read = true;
    return map_get_flags(&others->keys, hash_key(kind, text, length)) != 0;
}

bool other_results_have(struct other_results *others, const char *name)
{
    char stamp[PATH_BYTES], inode[PATH_BYTES];
    struct stat status;
    if (has_key(others, 'N', name, strlen(name)))
        return true;
    if (lstat(name, &status) < 0)
        return false;
    path_format(stamp, "%" PRIx64, file_stamp(&status));
    path_format(inode, "%" PRIx64, inode_key(&status));
    return has_key(others, 'S', stamp, strlen(stamp)) || has_key(others, 'F', inode, strlen(inode));
}

void other_results_fini(struct other_results *others)
{
    map_fini(&others->keys);
}
