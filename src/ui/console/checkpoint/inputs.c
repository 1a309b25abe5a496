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
/* In the byte of that state. */
enum {
    STATE_BITS = 0xf,
    BIT_USED = 0x10,
    BIT_NEW = 0x20,
    BIT_WRITTEN = 0x40,
    BIT_OLD_OUTPUT = 0x80
};
enum { BIT_OTHER_STREAM = 1, BIT_KNOWS_USES = 2 };

struct input_file {
    enum input_state state;
    bool is_used, is_new, is_kept;
    bool is_old_output, is_written; /* see inputs_note_old_output() */
    uint64_t length, mtime_ns;      /* at the last start */
    uint64_t digest;                /* at the first; 0 = it was not read */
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

static void take_contents(struct inputs *inputs, struct input_file *file)
{
    const bool is_read = file->length <= SMALL_BYTES ||
                         (file->length <= FILE_BYTES_MAX &&
                          inputs->hashed_bytes + file->length <= TOTAL_BYTES_MAX);
    inputs->hashed_bytes += is_read ? file->length : 0;
    file->digest = is_read ? read_digest(file) : 0;
}

void inputs_add(struct inputs *inputs, const char *name, const struct stat *status, bool is_new)
{
    if (find_file(inputs, name))
        return;
    struct input_file *file = find_or_add(inputs, name);
    take_status(file, status);
    file->is_new = is_new;
    if (is_new)
        file->state = INPUT_CHANGED;
    else
        take_contents(inputs, file);
}

static bool is_listing(const char *name)
{
    return str_equal(program_last_name(name), ".");
}

/* A name that is missing counts as an empty file of no time. */
void inputs_note_use(struct inputs *inputs, const char *name)
{
    struct stat status;
    if (!is_listing(name) && stat(name, &status) == 0 && S_ISREG(status.st_mode))
        inputs_add(inputs, name, &status, false);
    else if (is_listing(name) || stat(name, &status) == 0)
        find_or_add(inputs, name)->state = INPUT_IS_OUTPUT; /* so it is never compared */
    find_or_add(inputs, name)->is_used = true;
}

/* Without its time, a file that is too large to read cannot be compared. */
void inputs_note_touch(struct inputs *inputs, const char *name)
{
    inputs_note_use(inputs, name);
    if (!find_file(inputs, name)->digest)
        inputs_note_output(inputs, name);
}

void inputs_note_output(struct inputs *inputs, const char *name)
{
    struct input_file *file = find_file(inputs, name);
    if (file)
        file->state = INPUT_IS_OUTPUT;
}

void inputs_note_old_output(struct inputs *inputs, const char *name, bool is_written)
{
    if (!is_listing(name)) {
        struct input_file *file = find_or_add(inputs, name);
        file->state = INPUT_IS_OUTPUT;
        file->is_written |= is_written;
        file->is_old_output = true;
        return;
    }
    const size_t length = strlen(name) - strlen(".");
    MAP_EACH(struct input_file, file, &inputs->files)
        if (strncmp(file->name, name, length) == 0)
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

static bool is_outside(const struct input_file *file)
{
    return *file->name == '/' || str_has_prefix(file->name, "../");
}

static const char *directory_of(const char *name, char directory[PATH_BYTES])
{
    return path_format(directory, "%.*s.", (int)(program_last_name(name) - name), name);
}

/* A file that has gone cannot tell when, but its folder may. */
static bool has_changed_after(const char *name, uint64_t time_ns)
{
    char folder[PATH_BYTES];
    struct stat status;
    return (stat(name, &status) == 0 || stat(directory_of(name, folder), &status) == 0) &&
           (uint64_t)timespec_ns(status.st_ctim) > time_ns;
}

static bool has_changed(const struct input_file *file)
{
    return file->state == INPUT_CHANGED || file->state == INPUT_CHANGED_IN_RUN;
}

/* It is equal for all names of a file. A missing file is known by its directory and last name. */
static uint64_t identity_of(const char *name)
{
    char directory[PATH_BYTES];
    struct stat status;
    const char *last = program_last_name(name);
    if (stat(name, &status) == 0)
        last = "";
    else if (stat(directory_of(name, directory), &status) < 0)
        return hash_text(HASH_BEGIN, name);
    const uint64_t numbers[] = {status.st_dev, status.st_ino};
    return hash_text(hash_bytes(HASH_BEGIN, numbers, sizeof(numbers)), last);
}

/* A link that the job has made leaves its target an input. */
static bool has_changed_target(const struct input_file *file)
{
    struct stat status;
    if (!file->is_old_output)
        return false;
    return lstat(file->name, &status) < 0 ||
           (!S_ISLNK(status.st_mode) && (file->is_written || status.st_nlink == 1));
}

/* The job may have written a file by another name, because of a link. */
static void excuse_other_names(struct inputs *inputs)
{
    struct map outputs = {0};
    MAP_EACH(const struct input_file, file, &inputs->files)
        if (has_changed_target(file))
            set_add(&outputs, identity_of(file->name));
    MAP_EACH(struct input_file, file, &inputs->files)
        if (has_changed(file) && map_get(&outputs, identity_of(file->name)))
            file->state = INPUT_IS_OUTPUT;
    map_fini(&outputs);
}

void inputs_note_kept(struct inputs *inputs, const char *name)
{
    const uint64_t identity = identity_of(name);
    MAP_EACH(struct input_file, file, &inputs->files)
        if (file->state != INPUT_IS_OUTPUT && identity_of(file->name) == identity)
            file->is_kept = true;
}

void inputs_compare(struct inputs *inputs, uint64_t ended_ns, bool may_have_moved)
{
    char directory[PATH_BYTES];
    struct stat status;
    MAP_EACH(struct input_file, file, &inputs->files) {
        if (may_have_moved && is_outside(file) &&
            stat(directory_of(file->name, directory), &status) < 0)
            continue;
        const bool is_there = stat(file->name, &status) == 0;
        /* A job may have made a file that it had missed. */
        if (file->state == INPUT_SAME && is_there && file->length + file->mtime_ns == 0 &&
            !has_changed_after(file->name, ended_ns))
            file->state = INPUT_IS_OUTPUT;
        /* Jobs remove empty files that serve as signals. */
        if (file->state == INPUT_SAME && (is_there ? !is_same(file, &status) : file->length > 0))
            file->state = INPUT_CHANGED_IN_RUN;
        if (file->state == INPUT_CHANGED_IN_RUN && has_changed_after(file->name, ended_ns))
            file->state = INPUT_CHANGED;
        if (is_there)
            take_status(file, &status);
    }
    excuse_other_names(inputs);
}

/* A listing of the top directory makes only its new files inputs. */
static bool is_used(const struct inputs *inputs, const struct input_file *file)
{
    char above[PATH_BYTES];
    if (file->is_used)
        return true;
    if (file->is_new && !strchr(file->name, '/'))
        return find_file(inputs, ".") != NULL;
    for (const char *slash = file->name; (slash = strchr(slash + 1, '/'));)
        if (find_file(inputs, path_format(above, "%.*s/.", (int)(slash - file->name), file->name)))
            return true;
    return false;
}

enum relevance { IRRELEVANT, DOUBTFUL, RELEVANT };

static enum relevance relevance_of(const struct inputs *inputs, const struct input_file *file)
{
    if (!has_changed(file))
        return IRRELEVANT;
    if (inputs->knows_uses && !is_outside(file)) /* the records do not tell of all such files */
        return is_used(inputs, file) ? RELEVANT : IRRELEVANT;
    return file->is_used || (file->state == INPUT_CHANGED && !file->is_new) ? RELEVANT : DOUBTFUL;
}

/* A standby may never have had it. */
static bool is_missing_outside(const struct input_file *file)
{
    return is_outside(file) && stat(file->name, &(struct stat){}) < 0;
}

static void list_files(const struct inputs *inputs, enum relevance relevance, struct strbuf *text)
{
    size_t count = 0;
    MAP_EACH(const struct input_file, file, &inputs->files)
        if (!file->is_kept && relevance_of(inputs, file) == relevance && ++count <= NAMED_MAX)
            text_addf(text, "%s%s%s", text->length > 0 ? ", " : "", file->name,
                      is_missing_outside(file) ? " (missing on this host)" : "");
    if (count > NAMED_MAX)
        text_addf(text, " and %zu more", count - NAMED_MAX);
}

void inputs_list_changes(const struct inputs *inputs, struct strbuf *text)
{
    if (inputs->has_other_stream)
        text_addf(text, "standard input");
    list_files(inputs, RELEVANT, text);
}

void inputs_list_doubts(const struct inputs *inputs, struct strbuf *text)
{
    list_files(inputs, DOUBTFUL, text);
}

/* A change that did not matter is forgotten too, for the job may use that file from now on. */
static void accept_files(struct inputs *inputs, enum relevance most)
{
    struct stat status;
    MAP_EACH(struct input_file, file, &inputs->files) {
        if (file->state == INPUT_SAME || file->state == INPUT_IS_OUTPUT ||
            relevance_of(inputs, file) > most)
            continue;
        file->state = INPUT_SAME;
        file->is_new = false;
        if (stat(file->name, &status) == 0)
            take_contents(inputs, file);
        else
            file->length = file->mtime_ns = file->digest = 0;
    }
}

void inputs_accept(struct inputs *inputs, bool is_forced)
{
    accept_files(inputs, is_forced ? RELEVANT : IRRELEVANT);
    if (!is_forced)
        return;
    inputs->stored = (struct input_stream){.digest = HASH_BEGIN};
    inputs->has_other_stream = false;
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
    wr_u8(out, (inputs->has_other_stream ? BIT_OTHER_STREAM : 0) |
                   (inputs->knows_uses ? BIT_KNOWS_USES : 0));
    wr_u32(out, (uint32_t)inputs->files.count);
    MAP_EACH(const struct input_file, file, &inputs->files) {
        written_put_string(out, file->name);
        unsigned state = file->state;
        state |= file->is_used ? BIT_USED : 0;
        state |= file->is_new ? BIT_NEW : 0;
        state |= file->is_written ? BIT_WRITTEN : 0;
        state |= file->is_old_output ? BIT_OLD_OUTPUT : 0;
        wr_u8(out, (uint8_t)state);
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
    const uint8_t bits = rd_u8(in);
    inputs->has_other_stream = bits & BIT_OTHER_STREAM;
    inputs->knows_uses = bits & BIT_KNOWS_USES;
    for (uint32_t left = rd_u32(in); left > 0 && rd_left(in) > 0; left--) {
        struct input_file *file = find_or_add(inputs, written_next_string(in));
        const uint8_t state = rd_u8(in);
        file->state = state & STATE_BITS;
        file->is_used = state & BIT_USED;
        file->is_new = state & BIT_NEW;
        file->is_written = state & BIT_WRITTEN;
        file->is_old_output = state & BIT_OLD_OUTPUT;
        file->length = rd_u64(in);
        file->mtime_ns = rd_u64(in);
        file->digest = rd_u64(in);
    }
}
