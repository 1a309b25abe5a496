/* SPDX-License-Identifier: BSD-3-Clause */
/* A file is compared by its content, so `touch` or a copy of the project changes nothing. Large
 * files are not read, and are compared by size and time. */
#include "console/checkpoint/inputs.h"

#include "base/hash.h"
#include "base/program.h"
#include "run/util/file.h"
#include "system/clock.h"
#include "system/descriptors.h"
#include "system/own_files.h"
#include "wire/written_file.h"

#include <fcntl.h>

enum {
    SMALL_BYTES = 16 << 10,    /* such a file is always read */
    FILE_BYTES_MAX = 64 << 20, /* a larger one never */
    TOTAL_BYTES_MAX = 200 << 20,
    NAMED_MAX = 20
};

/* These numbers are stored. */
enum input_state { INPUT_SAME, INPUT_CHANGED_IN_RUN, INPUT_CHANGED, INPUT_IS_OUTPUT };

struct input_file {
    enum input_state state;
    uint64_t length, mtime_ns; /* at the last start */
    uint64_t digest;           /* at the first; 0 = it was not read */
    char name[];
};

void inputs_init(struct inputs *inputs)
{
    *inputs = (struct inputs){.stored.digest = HASH_BEGIN, .present.digest = HASH_BEGIN};
}

void inputs_fini(struct inputs *inputs)
{
    map_free_values(&inputs->files);
}

/* ---- files ---- */

static struct input_file *find_file(const struct inputs *inputs, const char *name)
{
    return map_get(&inputs->files, hash_text(HASH_BEGIN, name));
}

static struct input_file *find_or_add(struct inputs *inputs, const char *name)
{
    struct input_file *file = find_file(inputs, name);
    if (!file) {
        file = entry_make(&inputs->files, hash_text(HASH_BEGIN, name),
                          sizeof(*file) + strlen(name) + 1);
        memcpy(file->name, name, strlen(name) + 1);
    }
    return file;
}

static uint64_t read_digest(const struct input_file *file)
{
    uint64_t digest = HASH_BEGIN;
    int fd = open(file->name, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    const bool is_read = own_files_hash(fd, 0, file->length, &digest);
    fd_close(&fd);
    return is_read ? digest : 0;
}

static void take_status(struct input_file *file, const struct stat *status)
{
    file->length = (uint64_t)status->st_size;
    file->mtime_ns = (uint64_t)timespec_ns(status->st_mtim);
}

void inputs_add(struct inputs *inputs, const char *name, const struct stat *status, bool is_new)
{
    if (find_file(inputs, name))
        return;
    struct input_file *file = find_or_add(inputs, name);
    take_status(file, status);
    if (is_new) {
        file->state = INPUT_CHANGED;
    } else if (file->length <= SMALL_BYTES ||
               (file->length <= FILE_BYTES_MAX &&
                inputs->hashed_bytes + file->length <= TOTAL_BYTES_MAX)) {
        inputs->hashed_bytes += file->length;
        file->digest = read_digest(file);
    }
}

void inputs_note_output(struct inputs *inputs, const char *name)
{
    struct input_file *file = find_file(inputs, name);
    if (file)
        file->state = INPUT_IS_OUTPUT;
}

bool inputs_has(const struct inputs *inputs, const char *name, uint64_t length, uint64_t mtime_ns)
{
    const struct input_file *file = find_file(inputs, name);
    return file && file->state != INPUT_IS_OUTPUT && file->length == length &&
           file->mtime_ns == mtime_ns;
}

bool inputs_is_same(const struct inputs *inputs, const char *name, const struct stat *status)
{
    const struct input_file *file = find_file(inputs, name);
    return file && file->state == INPUT_SAME && file->length == (uint64_t)status->st_size;
}

static bool is_same(const struct input_file *file, const struct stat *status)
{
    if (file->length != (uint64_t)status->st_size)
        return false;
    if (file->digest)
        return file->digest == read_digest(file);
    return file->mtime_ns == (uint64_t)timespec_ns(status->st_mtim);
}

/* A file that has gone cannot tell when, but its folder may. */
static bool has_changed_after(const char *name, uint64_t time_ns)
{
    char folder[PATH_BYTES];
    struct stat status;
    path_format(folder, "%.*s.", (int)(program_last_name(name) - name), name);
    return (stat(name, &status) == 0 || stat(folder, &status) == 0) &&
           (uint64_t)timespec_ns(status.st_ctim) > time_ns;
}

void inputs_compare(struct inputs *inputs, uint64_t ended_ns)
{
    struct stat status;
    MAP_EACH(struct input_file, file, &inputs->files) {
        const bool is_there = stat(file->name, &status) == 0;
        /* Jobs remove empty files that serve as signals. */
        if (file->state == INPUT_SAME && (is_there ? !is_same(file, &status) : file->length > 0))
            file->state = INPUT_CHANGED_IN_RUN;
        if (file->state == INPUT_CHANGED_IN_RUN && has_changed_after(file->name, ended_ns))
            file->state = INPUT_CHANGED;
        if (is_there)
            take_status(file, &status);
    }
}

static void list_files(const struct inputs *inputs, enum input_state state, struct strbuf *text)
{
    size_t count = 0;
    MAP_EACH(const struct input_file, file, &inputs->files)
        if (file->state == state && ++count <= NAMED_MAX)
            text_addf(text, "%s%s", text->length > 0 ? ", " : "", file->name);
    if (count > NAMED_MAX)
        text_addf(text, " and %zu more", count - NAMED_MAX);
}

void inputs_list_changes(const struct inputs *inputs, struct strbuf *text)
{
    struct strbuf unclear = {0};
    if (inputs->has_other_stream)
        text_addf(text, "standard input");
    list_files(inputs, INPUT_CHANGED, text);
    list_files(inputs, INPUT_CHANGED_IN_RUN, &unclear);
    if (unclear.length > 0)
        text_addf(text, "%s%s (unless the job itself wrote that)",
                  text->length > 0 ? ", and also " : "", unclear.text);
    strbuf_fini(&unclear);
}

/* ---- standard input ---- */

bool inputs_take_stream(struct inputs *inputs, const void *bytes, size_t length)
{
    const struct input_stream *stored = &inputs->stored;
    struct input_stream *present = &inputs->present;
    const uint64_t missing = stored->length - MIN_OF(present->length, stored->length);
    bool differs = length == 0 ? missing > 0 : stored->has_ended && length > missing;
    if (missing > 0 && missing <= length)
        differs |= hash_bytes(present->digest, bytes, (size_t)missing) != stored->digest;
    present->digest = hash_bytes(present->digest, bytes, length);
    present->length += length;
    present->has_ended = length == 0;
    const bool is_news = differs && !inputs->has_other_stream;
    inputs->has_other_stream |= differs;
    return is_news;
}

/* ---- in a checkpoint ---- */

void inputs_write(const struct inputs *inputs, struct wr *out)
{
    const bool is_further = !inputs->stored.has_ended &&
                            inputs->present.length >= inputs->stored.length;
    const struct input_stream *stream = is_further ? &inputs->present : &inputs->stored;
    wr_u64(out, stream->length);
    wr_u64(out, stream->digest);
    wr_u8(out, stream->has_ended ? 1 : 0);
    wr_u8(out, inputs->has_other_stream ? 1 : 0);
    wr_u32(out, (uint32_t)inputs->files.count);
    MAP_EACH(const struct input_file, file, &inputs->files) {
        written_put_string(out, file->name);
        wr_u8(out, (uint8_t)file->state);
        wr_u64(out, file->length);
        wr_u64(out, file->mtime_ns);
        wr_u64(out, file->digest);
    }
}

void inputs_read(struct inputs *inputs, struct rd *in)
{
    inputs->stored.length = rd_u64(in);
    inputs->stored.digest = rd_u64(in);
    inputs->stored.has_ended = rd_u8(in) != 0;
    inputs->has_other_stream = rd_u8(in) != 0;
    for (uint32_t left = rd_u32(in); left > 0 && rd_left(in) > 0; left--) {
        struct input_file *file = find_or_add(inputs, written_next_string(in));
        file->state = rd_u8(in);
        file->length = rd_u64(in);
        file->mtime_ns = rd_u64(in);
        file->digest = rd_u64(in);
    }
}
