/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks, reads, writes and removes the entries of the cache of programs. */
#include "pvmd/tasks/program_cache.h"

#include "base/hash.h"
#include "base/mem.h"
#include "crypto/crypto.h"
#include "os/cache.h"
#include "os/fds.h"
#include "os/program_files.h"
#include "pvmd/state/program_holds.h"
#include "system/file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum {
    DIGESTS_KEPT = 2 * PROGRAM_FILES_MAX,
    DESCRIPTION_BYTES_MAX = 2 * PROGRAM_FILES_MAX * PLACE_PATH_BYTES
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* never held while blocking */
static struct known {
    uint64_t stamp;
    int64_t changed_ns;
    uint8_t digest[PROGRAM_DIGEST_BYTES];
} known[DIGESTS_KEPT];
static size_t known_next; /* entries added so far; the table is a ring */

static const char *path_in(const char *folder, const char *name, char path[PLACE_PATH_BYTES])
{
    str_format(path, PLACE_PATH_BYTES, "%s/%s", folder, name);
    return path;
}

/* ---- digests ---- */

static bool recall_digest(struct program_file *file)
{
    size_t i = 0;
    pthread_mutex_lock(&lock);
    while (i < DIGESTS_KEPT &&
           (known[i].stamp != file->stamp || known[i].changed_ns != file->changed_ns))
        i++;
    if (i < DIGESTS_KEPT)
        memcpy(file->digest, known[i].digest, sizeof(file->digest));
    pthread_mutex_unlock(&lock);
    return i < DIGESTS_KEPT;
}

static void remember_digest(const struct program_file *file)
{
    pthread_mutex_lock(&lock);
    struct known *entry = &known[known_next++ % DIGESTS_KEPT];
    *entry = (struct known){file->stamp, file->changed_ns, {0}};
    memcpy(entry->digest, file->digest, sizeof(entry->digest));
    pthread_mutex_unlock(&lock);
}

static bool is_unchanged(int fd, const struct program_file *file)
{
    struct stat status;
    struct program_file now;
    if (fstat(fd, &status) < 0)
        return false;
    program_file_note(&now, &status);
    return now.stamp == file->stamp;
}

static int compute_digest(struct program_file *file, bool is_settled)
{
    if (recall_digest(file))
        return 0;
    const int fd = open(file->source, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return errno;
    int failure = crypto_hash_file(fd, file->digest);
    if (!failure && !is_unchanged(fd, file))
        failure = ESTALE;
    close(fd);
    if (!failure && is_settled)
        remember_digest(file);
    return failure;
}

int program_cache_digest(struct program_file *file)
{
    return compute_digest(file, program_file_is_settled(file));
}

/* Nobody writes to a file of the cache once it is whole, so its digest is remembered at once. */
static bool is_intact(const char *path, const struct program_file *wanted)
{
    struct stat status;
    struct program_file file = {.source = path};
    if (lstat(path, &status) < 0 || !S_ISREG(status.st_mode) || !(status.st_mode & S_IXUSR))
        return false;
    program_file_note(&file, &status);
    return file.size_bytes == wanted->size_bytes && compute_digest(&file, true) == 0 &&
           memcmp(file.digest, wanted->digest, sizeof(file.digest)) == 0;
}

/* ---- finding ---- */

const char *program_cache_path(const struct program *program, const char *folder,
                               char path[PLACE_PATH_BYTES])
{
    str_format(path, PLACE_PATH_BYTES, "%s/bin/%s", folder,
               program_last_name(program->files->name));
    return path;
}

static bool has_private_names(const struct program *program)
{
    return program->count > 1 && program->copy != PROGRAM_OF_SYSTEM;
}

/* The path from which file |index| is loaded. |id| is the program_id(). */
static const char *loaded_path(const struct program *program, uint64_t id, size_t index,
                               const char *folder, char path[PLACE_PATH_BYTES])
{
    char name[PROGRAM_NAME_BYTES];
    if (!has_private_names(program))
        return program_cache_original(program, index, folder, path);
    if (index == 0)
        return program_cache_path(program, folder, path);
    str_format(path, PLACE_PATH_BYTES, "%s/lib/%s", folder,
               program_private_name(program, id, index, name));
    return path;
}

const char *program_cache_original(const struct program *program, size_t index, const char *folder,
                                   char path[PLACE_PATH_BYTES])
{
    if (program->count == 1)
        return program_cache_path(program, folder, path);
    str_format(path, PLACE_PATH_BYTES, "%s/" PROGRAM_ORIGINALS "/%zu", folder, index);
    return path;
}

/* An older release that shares the cache lays out libraries otherwise, under the id itself. */
static const char *entry_name(const struct program *program, char name[64])
{
    str_format(name, 64, PROGRAM_CACHE "/%016" PRIx64, program_id(program) + program->count - 1);
    return name;
}

static bool find_entry(const struct program *program, char folder[PLACE_PATH_BYTES])
{
    char name[64], path[PLACE_PATH_BYTES];
    const uint64_t id = program_id(program);
    struct place place;
    for (size_t next = 0, i; places_next(PLACE_COPIES, &next, &place);) {
        if (!place_has(&place, entry_name(program, name), folder))
            continue;
        for (i = 0; i < program->count; i++)
            if (!is_intact(program_cache_original(program, i, folder, path), &program->files[i]) ||
                access(loaded_path(program, id, i, folder, path), F_OK) < 0)
                break;
        if (i == program->count)
            return true;
    }
    return false;
}

bool program_cache_take(const struct program *program, char folder[PLACE_PATH_BYTES])
{
    char path[PLACE_PATH_BYTES];
    if (!find_entry(program, folder))
        return false;
    program_holds_take(folder);
    /* Until it was held, another host or `pvm clean` could still remove the entry. */
    return access(program_cache_original(program, 0, folder, path), F_OK) == 0;
}

/* Hosts that share the cache may have different installations. The link to the folder of the
 * library's modules is made last, and so shows that the others exist. */
const char *program_cache_link_pvm(const char *folder, const char *libraries,
                                   char path[PLACE_PATH_BYTES])
{
    static const char *const names[] = {"libpvm3.so.3", "libgpvm3.so.3", "libfpvm3.so.3", "pvm3"};
    char from[PLACE_PATH_BYTES], to[PLACE_PATH_BYTES];
    str_format(path, PLACE_PATH_BYTES, "%s/pvm.%" PRIx64, folder, hash_text(HASH_BEGIN, libraries));
    if (file_exists_in(path, "pvm3"))
        return path;
    mkdir(path, 0700);
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        if (symlink(path_in(libraries, names[i], to), path_in(path, names[i], from)) < 0 &&
            errno != EEXIST)
            return libraries;
    return path;
}

bool program_cache_describe(const char *path, struct strbuf *description)
{
    char name[PLACE_PATH_BYTES];
    str_format(name, sizeof(name), "%.*s../description", (int)(program_last_name(path) - path),
               path);
    return program_is_copy(path) && file_read(name, DESCRIPTION_BYTES_MAX, description) == 0;
}

/* ---- pieces ---- */

/* The part of a piece that lies in one file. */
struct span {
    size_t index;
    off_t offset;
    size_t length;
};

/* Finds the span of the first bytes of |length| at |offset|; it is empty beyond the end. */
static struct span span_at(const struct program *program, uint64_t offset, size_t length)
{
    for (size_t i = 0; i < program->count; offset -= program->files[i++].size_bytes)
        if (offset < program->files[i].size_bytes)
            return (struct span){i, (off_t)offset,
                                 (size_t)MIN_OF(program->files[i].size_bytes - offset, length)};
    return (struct span){0};
}

/* Reads from the entry in |folder|, or from the file's source if |folder| is NULL. */
static bool read_span(const struct program *program, const char *folder, struct span span,
                      uint8_t *bytes, struct strbuf *cause)
{
    char path[PLACE_PATH_BYTES];
    const struct program_file *file = &program->files[span.index];
    int fd = open(folder ? program_cache_original(program, span.index, folder, path) : file->source,
                  O_RDONLY | O_CLOEXEC);
    const ssize_t got = fd < 0 ? -1 : pread(fd, bytes, span.length, span.offset);
    const bool is_read = got == (ssize_t)span.length && (folder || is_unchanged(fd, file));
    if (!is_read)
        strbuf_addf(cause, "%s: %s; start it again", file->source,
                    got < 0 ? strerror(errno) : "it has changed meanwhile");
    fd_close(&fd);
    return is_read;
}

static size_t read_piece(const struct program *program, const char *folder, uint64_t offset,
                         uint8_t piece[PROGRAM_PIECE_BYTES], struct strbuf *cause)
{
    size_t done = 0;
    for (struct span span;
         (span = span_at(program, offset + done, PROGRAM_PIECE_BYTES - done)).length > 0;
         done += span.length)
        if (!read_span(program, folder, span, piece + done, cause))
            return 0;
    return done;
}

size_t program_cache_read(const struct program *program, uint64_t offset,
                          uint8_t piece[PROGRAM_PIECE_BYTES], struct strbuf *cause)
{
    char folder[PLACE_PATH_BYTES];
    return read_piece(program, find_entry(program, folder) ? folder : NULL, offset, piece, cause);
}

/* ---- writing ---- */

/* The index behind the last file stands for the description. */
static const char *draft_path(const struct program_draft *draft, size_t index,
                              char path[PLACE_PATH_BYTES])
{
    str_format(path, PLACE_PATH_BYTES, "%s/" CACHE_DRAFT_PREFIX "%" PRIx64 ".%zu", draft->folder,
               draft->writer, index);
    return path;
}

static enum program_stored discard_draft(const struct program_draft *draft,
                                         enum program_stored result)
{
    char path[PLACE_PATH_BYTES];
    if (result == STORED_UNWRITTEN)
        strbuf_addf(draft->cause, "%s: %s; ", draft->folder, strerror(errno));
    if (result == STORED_WRONG)
        strbuf_addf(draft->cause, "it has changed meanwhile; start it again");
    for (size_t i = 0; i <= draft->program->count; i++)
        unlink(draft_path(draft, i, path));
    return result;
}

/* A file server may tell of a quota only at close(). */
static bool write_span(const struct program_draft *draft, struct span span, const void *bytes,
                       int flags)
{
    char path[PLACE_PATH_BYTES];
    const int fd = open(draft_path(draft, span.index, path),
                        O_WRONLY | O_NOFOLLOW | O_CLOEXEC | flags, 0700);
    if (fd < 0)
        return false;
    errno = ENOSPC; /* for a short write */
    const bool is_written = pwrite(fd, bytes, span.length, span.offset) == (ssize_t)span.length;
    return close(fd) == 0 && is_written;
}

static bool publish_description(const struct program_draft *draft)
{
    char from[PLACE_PATH_BYTES], to[PLACE_PATH_BYTES];
    struct strbuf text = {0};
    program_write(draft->program, &text);
    const struct span span = {draft->program->count, 0, text.length};
    const bool is_there = !text.failed && write_span(draft, span, text.text, O_CREAT | O_TRUNC) &&
                          rename(draft_path(draft, span.index, from),
                                 path_in(draft->folder, "description", to)) == 0;
    strbuf_fini(&text);
    return is_there;
}

/* Makes the draft of file |index| ask for private names. Returns false with errno. */
static bool make_private(const struct program_draft *draft, size_t index, struct program_file *made)
{
    char sent[PLACE_PATH_BYTES];
    struct strbuf bytes = {0};
    unlink(made->source);
    errno = file_read(program_cache_original(draft->program, index, draft->folder, sent), SIZE_MAX,
                      &bytes);
    const bool is_made = errno == 0 &&
                         ((!program_make_private(draft->program, bytes.text, bytes.length) &&
                           link(sent, made->source) == 0) ||
                          file_replace(made->source, bytes.text, bytes.length,
                                       FILE_SYNCED | FILE_EXECUTABLE) == 0);
    strbuf_fini(&bytes);
    if (!is_made)
        return false;
    program_file_stat(made);
    errno = compute_digest(made, true);
    return errno == 0;
}

/* Never replaces an intact file, because a host that shares the folder may be running it. */
static enum program_stored publish_file(const char *from, const char *to,
                                        const struct program_file *file)
{
    if (is_intact(to, file))
        return STORED_WHOLE;
    if (!is_intact(from, file))
        return STORED_WRONG;
    return chmod(from, 0500) == 0 && rename(from, to) == 0 ? STORED_WHOLE : STORED_UNWRITTEN;
}

static enum program_stored publish_draft(const struct program_draft *draft)
{
    const struct program *program = draft->program;
    char from[PLACE_PATH_BYTES], to[PLACE_PATH_BYTES];
    const uint64_t id = program_id(program);
    enum program_stored stored = publish_description(draft) ? STORED_WHOLE : STORED_UNWRITTEN;
    for (size_t i = program->count; stored == STORED_WHOLE && i-- > 0;) {
        struct program_file made = {.source = draft_path(draft, i, from)};
        stored = publish_file(from, program_cache_original(program, i, draft->folder, to),
                              &program->files[i]);
        if (stored == STORED_WHOLE && has_private_names(program))
            stored = make_private(draft, i, &made)
                         ? publish_file(from, loaded_path(program, id, i, draft->folder, to), &made)
                         : STORED_UNWRITTEN;
    }
    return discard_draft(draft, stored);
}

static bool begin_files(const struct program_draft *draft)
{
    static const char *const subfolders[] = {"bin", "lib", PROGRAM_ORIGINALS};
    char path[PLACE_PATH_BYTES];
    for (size_t i = 0; i < ARRAY_LEN(subfolders); i++)
        if (mkdir(path_in(draft->folder, subfolders[i], path), 0700) < 0 && errno != EEXIST)
            return false;
    for (size_t i = 0; i < draft->program->count; i++)
        if (!write_span(draft, (struct span){.index = i}, "", O_CREAT | O_TRUNC))
            return false;
    return true;
}

enum program_stored program_cache_open(struct program_draft *draft)
{
    const uint64_t size_bytes = program_bytes(draft->program);
    const bool is_of_system = draft->program->copy == PROGRAM_OF_SYSTEM; /* as a locale is */
    char name[64];
    if (program_cache_take(draft->program, draft->folder))
        return STORED_WHOLE;
    while (places_make(PLACE_COPIES, &draft->place, entry_name(draft->program, name), size_bytes,
                       draft->folder, draft->cause)) {
        program_holds_take(draft->folder);
        cache_record(draft->folder, is_of_system ? "" : draft->program->files[0].name, size_bytes);
        cache_trim(draft->folder, size_bytes, CACHE_ENTRIES);
        if (begin_files(draft))
            return size_bytes > 0 ? STORED_PART : publish_draft(draft);
        discard_draft(draft, STORED_UNWRITTEN);
    }
    strbuf_addf(draft->cause, "%smake room there, or name a directory with XDG_CACHE_HOME",
                draft->cause->length ? "; " : "no directory can store it; ");
    return STORED_NOWHERE;
}

enum program_stored program_cache_write(const struct program_draft *draft, uint64_t offset,
                                        const uint8_t *piece, size_t length)
{
    size_t done = 0;
    for (struct span span;
         (span = span_at(draft->program, offset + done, length - done)).length > 0;
         done += span.length)
        if (!write_span(draft, span, piece + done, 0))
            return discard_draft(draft, STORED_UNWRITTEN);
    return offset + length == program_bytes(draft->program) ? publish_draft(draft) : STORED_PART;
}

void program_cache_keep(struct program_draft *draft)
{
    uint8_t *piece = mem_alloc(PROGRAM_PIECE_BYTES);
    enum program_stored stored = piece ? program_cache_open(draft) : STORED_NOWHERE;
    for (uint64_t offset = 0; stored == STORED_PART; offset += PROGRAM_PIECE_BYTES) {
        const size_t length = read_piece(draft->program, NULL, offset, piece, draft->cause);
        stored = length > 0 ? program_cache_write(draft, offset, piece, length)
                            : discard_draft(draft, STORED_WRONG);
    }
    mem_free(piece);
}
