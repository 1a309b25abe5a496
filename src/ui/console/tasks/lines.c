/* SPDX-License-Identifier: BSD-3-Clause */
/* Holds unfinished lines, and writes whole ones. */
#include "console/tasks/lines.h"

#include "run/util/file.h"
#include "run/util/text.h"

#include <string.h>
#include <unistd.h>

/* ---- held bytes ---- */

static void spill(struct held *held)
{
    const size_t length = held->text.length;
    if (held->file_bytes == 0)
        held->fd = temporary_file();
    held->lacks_file = held->fd < 0 || write(held->fd, held->text.text, length) != (ssize_t)length;
    if (!held->lacks_file) {
        held->file_bytes += length;
        held->text.length = 0;
    } else if (held->file_bytes == 0 && held->fd >= 0) {
        close(held->fd);
    }
}

static void hold(struct lines *lines, struct held *held, const char *bytes, size_t length)
{
    if (held->text.length >= LINES_MEMORY_BYTES && !held->lacks_file)
        spill(held);
    strbuf_add(&held->text, bytes, length);
    lines->has_lost |= held->text.failed;
}

/* Writes, or keeps the bytes until the open line of a task other than |source| ends. */
static void pass(struct lines *lines, const struct held *source, const char *bytes, size_t length)
{
    if (length > 0 && lines->writer && lines->writer != source)
        hold(lines, &lines->waiting, bytes, length);
    else if (length > 0)
        lines->write(lines->context, bytes, length);
}

void lines_drop(struct held *held)
{
    if (held->file_bytes > 0)
        close(held->fd);
    strbuf_fini(&held->text);
    *held = (struct held){0};
}

void lines_drop_uncommitted(struct held *held)
{
    if (held->file_bytes > 0 && held->committed_bytes == 0)
        close(held->fd);
    held->file_bytes = MIN_OF(held->file_bytes, held->committed_bytes);
    held->text.length = (size_t)(held->committed_bytes - held->file_bytes);
}

/* Passes all of |held| on, and empties it. */
static void release(struct lines *lines, struct held *held)
{
    char bytes[LINES_MEMORY_BYTES];
    for (uint64_t done = 0; done < held->file_bytes;) {
        const size_t wanted = (size_t)MIN_OF(held->file_bytes - done, sizeof(bytes));
        const ssize_t got = pread(held->fd, bytes, wanted, (off_t)done);
        if (got <= 0) {
            lines->has_lost = true;
            break;
        }
        pass(lines, held, bytes, (size_t)got);
        done += (uint64_t)got;
    }
    pass(lines, held, held->text.text, held->text.length);
    lines_drop(held);
}

/* ---- lines ---- */

static void close_line(struct lines *lines, const struct held *held)
{
    if (lines->writer != held)
        return;
    lines->writer = NULL;
    release(lines, &lines->waiting);
}

static void add_plain(struct lines *lines, struct held *held, const char *bytes, size_t length)
{
    size_t whole = memchr(bytes, '\n', length) ? length : 0;
    while (whole > 0 && bytes[whole - 1] != '\n')
        whole--;
    if (whole == 0 && lines->writer == held) {
        pass(lines, held, bytes, length);
        return;
    }
    if (whole > 0 && held_bytes(held) > 0) { /* in one write, for files that others append to */
        hold(lines, held, bytes, whole);
        release(lines, held);
    } else if (whole > 0) {
        pass(lines, held, bytes, whole);
        close_line(lines, held);
        held->is_lasting = false;
    }
    if (whole < length)
        hold(lines, held, bytes + whole, length - whole);
}

void lines_add(struct lines *lines, struct held *held, const char *label, const char *bytes,
               size_t length)
{
    if (!*label) {
        add_plain(lines, held, bytes, length);
        return;
    }
    struct strbuf text = {0};
    bool is_at_start = held_bytes(held) == 0 && lines->writer != held;
    for (const char *end = bytes + length; bytes < end; is_at_start = true) {
        const char *newline = memchr(bytes, '\n', (size_t)(end - bytes));
        const size_t part = (size_t)((newline ? newline + 1 : end) - bytes);
        strbuf_add(&text, label, is_at_start ? strlen(label) : 0);
        strbuf_add(&text, bytes, part);
        bytes += part;
    }
    lines->has_lost |= text.failed;
    add_plain(lines, held, strbuf_text(&text), text.length);
    strbuf_fini(&text);
}

void lines_show(struct lines *lines, struct held *held)
{
    if (lines->writer || held_bytes(held) == 0)
        return;
    release(lines, held);
    held->is_lasting = true;
    lines->writer = lines->is_terminal ? NULL : held;
}

void lines_end(struct lines *lines, struct held *held, bool adds_newline)
{
    if (adds_newline && (held_bytes(held) > 0 || held->is_lasting))
        add_plain(lines, held, "\n", 1);
    release(lines, held);
    close_line(lines, held);
}

void lines_keep_last(struct strbuf *kept, const char *bytes, size_t length, size_t max_bytes)
{
    const size_t added = MIN_OF(length, max_bytes + 1);
    text_add(kept, bytes + length - added, added);
    char *end = kept->text + kept->length;
    for (char *at = end - added; (at = memchr(at, '\0', (size_t)(end - at)));)
        *at = '\032';
    if (kept->length <= max_bytes)
        return;
    const char *first = end - max_bytes, *line_end = memchr(first - 1, '\n', max_bytes);
    text_drop(kept, (size_t)((line_end ? line_end + 1 : first) - kept->text));
}
