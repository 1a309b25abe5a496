/* SPDX-License-Identifier: BSD-3-Clause */
/* No byte is cut off before its backup is on the disk. A step that was interrupted can be repeated,
 * because a copy has the same name each time. */
#include "run/files/rollback.h"

#include "base/each.h"
#include "base/hash.h"
#include "base/mem.h"
#include "base/program.h"
#include "run/protocol/rollback_message.h"
#include "run/storing/replaced.h"
#include "run/util/tree.h"
#include "settings/settings.h"
#include "system/clock.h"
#include "system/descriptors.h"
#include "system/disk.h"
#include "system/folder_mark.h"
#include "system/open_file.h"
#include "system/own_files.h"
#include "wire/written_file.h"

#include <ctype.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <pvm3.h>
#include <stdlib.h>

#define FOUND_EARLIER "an earlier start has found it longer"

enum { CLOSE_LOOKS = 80, CLOSE_PAUSE_MS = 25, LINE_BYTES = 1024 };

/* The work on one file. */
struct rollback {
    struct written_file file;
    struct written_tail tail;
    unsigned commit;
    const char *folder; /* of pvm */
    uint64_t ended_ns;  /* the end of the last job by this host's clock; UINT64_MAX = just now */
    struct stat status;
    char copy[PATH_BYTES];
    char cut_line[LINE_BYTES];
    unsigned flags;
    struct strbuf words;
};

static PRINTF_LIKE(2, 3) void add_warning(struct rollback *work, const char *format, ...)
{
    va_list args;
    work->flags &= ~(unsigned)ROLLBACK_CUT;
    if (work->words.length > 0)
        text_addf(&work->words, "; it ");
    va_start(args, format);
    strbuf_addf_args(&work->words, format, args);
    va_end(args);
}

/* ---- contents ---- */

static bool hash_part(const char *path, uint64_t begin, uint64_t end, uint64_t *hash)
{
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    *hash = HASH_BEGIN;
    const bool is_read = fd >= 0 && own_files_hash(fd, begin, end, hash);
    fd_close(&fd);
    return is_read;
}

static bool begins_as_committed(const char *path, const struct written_file *file)
{
    uint64_t hash;
    return file->kind == WRITTEN_AT_END && hash_part(path, 0, file->length, &hash) &&
           hash == file->digest;
}

/* |bytes| stay as they are beyond the file's end. */
static void read_at(const char *path, uint64_t offset, char *bytes, size_t length)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    (void)!pread(fd, bytes, length, (off_t)offset);
    fd_close(&fd);
}

/* No stream can be read behind one that lacks its end. */
static bool is_compressed(const char *path)
{
    static const char *const beginnings[] = {"\x1f\x8b\x08",     /* gzip */
                                             "\x28\xb5\x2f\xfd", /* zstd */
                                             "\3757zXZ", "BZh", NULL};
    char head[8] = "";
    read_at(path, 0, head, sizeof(head) - 1);
    return str_has_any_prefix(head, beginnings);
}

static bool ends_within_line(const struct written_file *file)
{
    char tail[256] = "";
    const size_t length = (size_t)MIN_OF(file->length, sizeof(tail));
    read_at(file->path, file->length - length, tail, length);
    ARRAY_EACH(byte, tail, length)
        if (iscntrl((unsigned char)*byte) && !isspace((unsigned char)*byte))
            return false;
    return length > 0 && tail[length - 1] != '\n';
}

static int copy_bytes(int from, uint64_t begin, uint64_t end, int to)
{
    static char bytes[CHUNK_BYTES];
    while (begin < end) {
        const ssize_t got = pread(from, bytes, (size_t)MIN_OF(end - begin, sizeof(bytes)),
                                  (off_t)begin);
        if (got == 0)
            errno = EBUSY; /* somebody has shortened it */
        if (got <= 0 || write_all(to, bytes, (size_t)got) < 0)
            return -1;
        begin += (uint64_t)got;
    }
    return disk_sync(to);
}

/* Makes the new file |path| of a part of the file. 0, or -1 with errno and no such file. */
static int save_part(const struct rollback *work, uint64_t begin, uint64_t end, const char *path)
{
    int to = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, work->status.st_mode & 0666);
    if (to < 0)
        return -1;
    int from = open(work->file.path, O_RDONLY | O_CLOEXEC);
    const bool is_saved = from >= 0 && copy_bytes(from, begin, end, to) == 0 &&
                          disk_sync_path(path) == 0;
    fd_close(&from);
    fd_close(&to);
    if (!is_saved)
        unlink(path);
    return is_saved ? 0 : -1;
}

/* Enters the folder whose backups take |path|, and returns the name of |path| in there. */
static const char *enter_folder(const struct rollback *work, const char *path)
{
    char parent[PATH_BYTES];
    const char *name = program_last_name(path);
    if (strlen(work->folder) > 1 && path_lies_in(path, work->folder) && chdir(work->folder) == 0)
        return path + strlen(work->folder) + 1;
    return chdir(path_format(parent, "%.*s", (int)(name - path), path)) == 0 ? name : path;
}

/* ---- before the members start ---- */

/* The members of a daemon that was lost may still be dying. All files share one wait. */
static bool stays_open(const char *path)
{
    static int looks;
    while (open_file_is_written(path)) {
        if (++looks > CLOSE_LOOKS * settings_number_or(SETTING_PVM_PATIENCE, 1))
            return true;
        poll(NULL, 0, CLOSE_PAUSE_MS);
    }
    return false;
}

/* Without a digest the file's time must tell. A copy of the project has other inodes, with which
 * the marks begin, and its times count only if they were copied too. */
static bool is_as_at_end(const struct rollback *work)
{
    const struct written_tail *tail = &work->tail;
    const struct stat *status = &work->status;
    uint64_t hash;
    if (tail->digest)
        return tail->end == (uint64_t)status->st_size &&
               hash_part(work->file.path, tail->start, tail->end, &hash) && hash == tail->digest;
    const bool has_true_time = strtoull(work->file.mark, NULL, 10) == status->st_ino ||
                               file_mtime_ns(status) != file_ctime_ns(status);
    return work->ended_ns == UINT64_MAX ||
           (has_true_time && file_mtime_ns(status) <= work->ended_ns);
}

/* Returns NULL if the file ends with a tail of the last start, or else why that is not known. */
static const char *find_doubt(const struct rollback *work)
{
    if (work->tail.start == WRITTEN_TAIL_UNKNOWN || work->tail.start < work->file.length)
        return "pvm has not seen how this job left it";
    if (!is_as_at_end(work))
        return "it was written after the job had ended";
    return work->tail.start < (uint64_t)work->status.st_size ? NULL : FOUND_EARLIER;
}

/* Returns NULL, or why the file stays as it is. */
static const char *move_rest(struct rollback *work, struct replacement *rest)
{
    const struct written_file *file = &work->file;
    struct stat now;
    if (is_compressed(file->path))
        return "it is compressed";
    if (stays_open(file->path))
        return "another process has it open for writing";
    if (stat(file->path, &work->status) < 0 || replaced_choose_name(rest) < 0 ||
        save_part(work, work->tail.start, (uint64_t)work->status.st_size, rest->kept) < 0 ||
        stat(file->path, &now) < 0)
        return strerror(errno);
    if (file_stamp(&now) != file_stamp(&work->status))
        return "another process writes it";
    return truncate(file->path, (off_t)work->tail.start) < 0 ? strerror(errno) : NULL;
}

static void note_cut_line(struct rollback *work, const char *rest)
{
    read_at(rest, 0, work->cut_line, sizeof(work->cut_line) - 1);
    const char *end = strchr(work->cut_line, '\n');
    work->cut_line[end ? end + 1 - work->cut_line : 0] = '\0';
}

static void name_doubtful_bytes(struct rollback *work, const char *cause)
{
    work->flags |= ROLLBACK_DOUBTFUL;
    add_warning(work,
                "keeps its bytes %" PRIu64 " to %" PRIu64 " from after commit %u, because %s; they "
                "may be lines of other runs, or lines of this job that are torn or come again",
                work->file.length + 1, (uint64_t)work->status.st_size, work->commit, cause);
}

static void cut_file(struct rollback *work)
{
    struct replacement rest = {.kind = REPLACED_ATTEMPT,
                               .path = enter_folder(work, work->file.path)};
    const char *cause = move_rest(work, &rest);
    if (cause) {
        name_doubtful_bytes(work, cause);
        return;
    }
    work->status.st_size = (off_t)work->tail.start;
    if (work->tail.start == work->file.length)
        text_addf(&work->words, "is cut back to commit %u", work->commit);
    else
        text_addf(&work->words, "is cut back to its length at the last start");
    text_addf(&work->words, ", and the rest is in %s", rest.kept);
    note_cut_line(work, rest.kept);
    work->flags |= ROLLBACK_CUT;
    struct strbuf place = {0};
    replaced_describe_place(&place);
    if (place.length > 0)
        text_addf(&work->words, "; %s", place.text);
    strbuf_fini(&place);
    if (work->tail.start > work->file.length)
        name_doubtful_bytes(work, FOUND_EARLIER);
}

static void settle_grown_file(struct rollback *work, bool may_cut)
{
    const char *doubt = find_doubt(work);
    if (doubt)
        name_doubtful_bytes(work, doubt);
    else if (may_cut)
        cut_file(work);
    else
        text_addf(&work->words,
                  "keeps the %" PRIu64
                  " bytes that were written after commit %u, because the job had ended there",
                  (uint64_t)work->status.st_size - work->file.length, work->commit);
}

static void make_copy(struct rollback *work, uint64_t length)
{
    struct stat other;
    struct replacement aside = {.kind = REPLACED_BESIDE, .path = work->copy, .seen = &other};
    if ((lstat(work->copy, &other) < 0 || replaced_move(&aside) == 0) &&
        save_part(work, 0, length, work->copy) == 0) {
        work->flags |= ROLLBACK_COPIED;
        return;
    }
    add_warning(work, "cannot be copied (%s), so its content is lost if the program empties it",
                strerror(errno));
}

static void begin_rollback(struct rollback *work, bool may_cut)
{
    const struct written_file *file = &work->file;
    const uint64_t length = (uint64_t)work->status.st_size;
    const bool is_intact = begins_as_committed(file->path, file);
    const bool has_copy = file->length > 0 && begins_as_committed(work->copy, file);
    const bool is_untouched = length == file->length &&
                              file_mtime_ns(&work->status) == file->mtime_ns;
    if (is_intact && length > file->length)
        settle_grown_file(work, may_cut);
    else if (!is_intact && !is_untouched && !has_copy)
        text_addf(&work->words,
                  "%s commit %u, and is left as it is; if the program appends records to it, "
                  "check it for repeated steps, and compute each record's place from the step",
                  length < file->length ? "is shorter than at" : "has changed since", work->commit);
    const bool repeats_steps = may_cut || work->tail.start == WRITTEN_TAIL_UNKNOWN;
    if (is_intact && repeats_steps && (file->length == 0 || ends_within_line(file)))
        add_warning(work,
                    "%s at commit %u, so lines are missing unless the program flushes it before "
                    "each commit",
                    file->length == 0 ? "was empty" : "ended within a line", work->commit);
    const uint64_t kept_bytes = (uint64_t)work->status.st_size;
    work->tail = (struct written_tail){.start = is_intact ? kept_bytes : WRITTEN_TAIL_UNKNOWN};
    if (has_copy)
        work->flags |= ROLLBACK_COPIED;
    else if (kept_bytes > 0 && file->kind != WRITTEN_NEVER)
        make_copy(work, kept_bytes);
}

/* ---- after the set-up ---- */

/* A line that is written just after its step's commit never comes again. Members that share the
 * file may write in another order this time. */
static void look_for_cut_line(struct rollback *work)
{
    char *later = allocate(CHUNK_BYTES + 1, 1);
    read_at(work->file.path, work->tail.start, later, CHUNK_BYTES);
    if (strlen(later) >= strlen(work->cut_line) && !strstr(later, work->cut_line))
        add_warning(work,
                    "may lack a line: the restart cut it off after byte %" PRIu64 ", and the "
                    "program has not written the same line again. Unless the input has changed or "
                    "such lines vary, copy it from the backup that the restart named, and make "
                    "the program write and flush before each commit",
                    work->tail.start);
    mem_free(later);
}

/* A file such as one of HDF5 differs from its copy also if it was not emptied. */
static void finish_rollback(struct rollback *work)
{
    struct stat copy;
    uint64_t old_hash, new_hash;
    if (stat(work->copy, &copy) < 0)
        return;
    work->flags |= ROLLBACK_FOUND;
    const bool is_as_long = hash_part(work->file.path, 0, (uint64_t)copy.st_size, &new_hash);
    if (is_as_long && hash_part(work->copy, 0, (uint64_t)copy.st_size, &old_hash) &&
        old_hash == new_hash) {
        unlink(work->copy);
        look_for_cut_line(work);
        return;
    }
    struct replacement backup = {
        .kind = REPLACED_CHANGED, .path = enter_folder(work, work->copy), .seen = &copy};
    if (!file_mode(work->file.path) && replaced_move(&backup) == 0)
        text_addf(&work->words, "was removed; its content from before the restart is in %s",
                  backup.kept);
    else if (is_as_long && work->file.kind == WRITTEN_ANYWHERE && replaced_move(&backup) == 0)
        text_addf(&work->words, "was overwritten; its content from before the restart is in %s",
                  backup.kept);
    else
        text_addf(&work->words,
                  "was written anew, so its part up to commit %u stays beside it as %s; to get one "
                  "file, open it for appending",
                  work->commit, program_last_name(work->copy));
}

/* ---- the request ---- */

static bool is_recorded_file(const struct rollback *work, enum rollback_proof proof)
{
    const struct written_file *file = &work->file;
    char mark[FOLDER_MARK_BYTES];
    folder_mark(file->path, mark);
    if (proof == ROLLBACK_BY_PATH || (*mark && !folder_marks_differ(mark, file->mark)))
        return true;
    return proof == ROLLBACK_BY_MARK_OR_CONTENT && file->length > 0 &&
           (begins_as_committed(file->path, file) || begins_as_committed(work->copy, file));
}

static void take_step(struct rollback *work, enum rollback_step step, enum rollback_proof proof)
{
    path_format(work->copy, "%s.commit%u", work->file.path, work->commit);
    if (!is_recorded_file(work, proof))
        return;
    if (step == ROLLBACK_FINISH) {
        finish_rollback(work);
    } else if (stat(work->file.path, &work->status) == 0 && S_ISREG(work->status.st_mode)) {
        work->flags |= ROLLBACK_FOUND;
        begin_rollback(work, step == ROLLBACK_BEGIN);
    }
}

static void serve_request(struct rd request, struct rd tails, struct wr *answer,
                          struct wr *next_tails)
{
    const enum rollback_step step = rd_u8(&request);
    const unsigned commit = rd_u32(&request);
    const uint64_t age_ns = rd_u64(&request);
    const uint64_t ended_ns = age_ns ? (uint64_t)clock_read_ns(CLOCK_REALTIME) - age_ns
                                     : UINT64_MAX;
    const char *folder = written_next_string(&request);
    for (struct written_file file; written_file_next(&request, &file);) {
        struct rollback work = {
            .file = file, .commit = commit, .folder = folder, .ended_ns = ended_ns};
        const enum rollback_proof proof = rd_u8(&request);
        work.tail = written_tail_next(&tails);
        str_copy(work.cut_line, sizeof(work.cut_line), written_next_string(&request));
        take_step(&work, step, proof);
        wr_u8(answer, (uint8_t)work.flags);
        written_put_string(answer, strbuf_text(&work.words));
        written_put_string(answer, work.cut_line);
        written_tail_put(next_tails, &work.tail);
        strbuf_fini(&work.words);
    }
}

int rollback_main(void)
{
    struct strbuf request = {0}, tails = {0};
    struct wr answer = {0}, next_tails = {0};
    const int parent = pvm_parent();
    pvm_setopt(PvmAutoErr, 0);
    if (parent < 0 || !rollback_receive(parent, &request, &tails))
        return EXIT_TROUBLE;
    serve_request(text_reader(&request), text_reader(&tails), &answer, &next_tails);
    rollback_send(parent, &answer, &next_tails);
    strbuf_fini(&request);
    strbuf_fini(&tails);
    wr_fini(&answer);
    wr_fini(&next_tails);
    pvm_exit();
    return 0;
}
