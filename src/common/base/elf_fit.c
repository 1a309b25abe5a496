/* SPDX-License-Identifier: BSD-3-Clause */
/* The new segment's header replaces that of a note. In a file without a note, the table of segments
 * moves into the new segment, where it can grow. The new strings follow a copy of the old ones, so
 * the symbols and versions keep their offsets. */
#include "base/elf_fit.h"

#include "base/elf.h"

#include <string.h>

enum { SEGMENT_LOAD = 1, SEGMENT_DYNAMIC = 2, SEGMENT_INTERPRETER = 3, SEGMENT_NOTE = 4 };
enum { SEGMENT_TABLE = 6, ENTRY_STRINGS = 5 };
enum { READ_AND_WRITE = 6, LARGEST_PAGE_BYTES = 65536, PADDING_BYTES_MAX = 64 << 20 };
enum { HEADER_BYTES_MAX = 56 };
/* The fields of a segment's header, counted in words. */
enum { FIELD_OFFSET = 1, FIELD_ADDRESS, FIELD_PHYSICAL, FIELD_FILE_BYTES, FIELD_MEMORY_BYTES };

struct fitting {
    struct elf elf;
    size_t table, table_end, step; /* of the segments' headers */
    size_t note;                   /* the header that gives way; 0 = the table moves */
    uint64_t offset, address;      /* of the new segment */
    struct strbuf strings, entries, headers;
    size_t loader_at; /* in |strings| */
};

static uint64_t round_up(uint64_t value, uint64_t unit)
{
    return (value + unit - 1) / unit * unit;
}

static void pad_to(struct strbuf *bytes, uint64_t length)
{
    static const char zeros[256];
    while (bytes->length < length && !bytes->failed)
        strbuf_add(bytes, zeros, (size_t)MIN_OF(length - bytes->length, sizeof(zeros)));
}

static void put_value(const struct elf *elf, char *at, size_t size_bytes, uint64_t value)
{
    for (size_t i = 0; i < size_bytes; i++, value >>= 8)
        at[elf->is_big_endian ? size_bytes - 1 - i : i] = (char)(value & 0xff);
}

static uint64_t word_at(const struct elf *elf, uint64_t offset, uint64_t index)
{
    return elf_value(elf, offset + index * elf->word, elf->word);
}

/* A table that moves starts a new page of the file, or glibc may seek it in the zeroed end of the
 * last old segment. For a program, kernels before 5.18 add the table's offset to |base|, the
 * address of the file's first byte. So the file is padded to the size of its image in memory. */
static bool place_moved_table(struct fitting *fitting, uint64_t base, uint64_t end)
{
    const struct elf *elf = &fitting->elf;
    fitting->offset = round_up(elf->length, LARGEST_PAGE_BYTES);
    fitting->address = round_up(end, LARGEST_PAGE_BYTES);
    if (elf->interpreter) {
        fitting->offset = MAX_OF(fitting->offset, round_up(end - base, LARGEST_PAGE_BYTES));
        fitting->address = base + fitting->offset;
    }
    return fitting->offset - elf->length <= PADDING_BYTES_MAX;
}

/* The first note may name the instruction set that the program needs, so the last is taken. */
static bool find_room(struct fitting *fitting)
{
    const struct elf *elf = &fitting->elf;
    const uint64_t word = elf->word, table = word_at(elf, 24, 1);
    const uint64_t step = elf_value(elf, 30 + 3 * word, 2);
    const uint64_t table_bytes = step * elf_value(elf, 32 + 3 * word, 2);
    uint64_t base = 0, end = 0;
    if (step != 8 + 6 * word || table == 0 || table > elf->length ||
        table_bytes > elf->length - table)
        return false;
    fitting->table = (size_t)table;
    fitting->table_end = (size_t)(table + table_bytes);
    fitting->step = (size_t)step;
    for (size_t at = fitting->table; at < fitting->table_end; at += fitting->step) {
        if (elf_value(elf, at, 4) == SEGMENT_NOTE)
            fitting->note = at;
        if (elf_value(elf, at, 4) != SEGMENT_LOAD)
            continue;
        if (end == 0)
            base = word_at(elf, at, FIELD_ADDRESS) - word_at(elf, at, FIELD_OFFSET);
        end = word_at(elf, at, FIELD_ADDRESS) + word_at(elf, at, FIELD_MEMORY_BYTES);
    }
    if (fitting->note == 0)
        return place_moved_table(fitting, base, end);
    fitting->offset = round_up(elf->length, 16);
    fitting->address = round_up(end, LARGEST_PAGE_BYTES) + fitting->offset % LARGEST_PAGE_BYTES;
    return true;
}

/* ---- the new segment ---- */

static void add_entry(struct fitting *fitting, uint64_t tag, uint64_t value)
{
    const size_t word = fitting->elf.word;
    char entry[16];
    put_value(&fitting->elf, entry, word, tag);
    put_value(&fitting->elf, entry + word, word, value);
    strbuf_add(&fitting->entries, entry, 2 * word);
}

/* Copies the strings, and the entries that stay as they are. */
static bool copy_dynamic(struct fitting *fitting)
{
    const struct elf *elf = &fitting->elf;
    uint64_t size_bytes = 0;
    for (uint64_t i = 0, tag; (tag = word_at(elf, elf->dynamic, i)); i += 2) {
        const uint64_t value = word_at(elf, elf->dynamic, i + 1);
        if (tag == ELF_STRINGS_BYTES)
            size_bytes = value;
        else if (tag != ENTRY_STRINGS && tag != ELF_RPATH && tag != ELF_RUNPATH)
            add_entry(fitting, tag, value);
    }
    if (size_bytes == 0 || elf->strings > elf->length || size_bytes > elf->length - elf->strings)
        return false;
    strbuf_add(&fitting->strings, (const char *)elf->bytes + elf->strings, (size_t)size_bytes);
    return true;
}

static void extend_dynamic(struct fitting *fitting, const struct elf_fit *fit)
{
    struct strbuf *strings = &fitting->strings;
    const char *own_path = "";
    for (struct elf_name name = {0}; elf_next_name(&fitting->elf, &name);)
        if (name.tag == ELF_RUNPATH || (name.tag == ELF_RPATH && !*own_path))
            own_path = name.text;
    for (const char *const *library = fit->libraries; *library; library++) {
        add_entry(fitting, ELF_NEEDED, strings->length);
        strbuf_addf(strings, "%s%c", *library, 0);
    }
    add_entry(fitting, fit->yields ? ELF_RUNPATH : ELF_RPATH, strings->length);
    strbuf_addf(strings, "%s%s%s%c", fit->run_path, *own_path ? ":" : "", own_path, 0);
    fitting->loader_at = strings->length;
    strbuf_addf(strings, "%s%c", fit->loader ? fit->loader : "", 0);
    pad_to(strings, round_up(strings->length, 16));
    add_entry(fitting, ENTRY_STRINGS, fitting->address);
    add_entry(fitting, ELF_STRINGS_BYTES, strings->length);
    add_entry(fitting, 0, 0);
}

/* ---- the headers ---- */

/* Lets |header| describe |size_bytes| at |begin| of the new segment. */
static void aim_header(const struct fitting *fitting, char *header, size_t begin, size_t size_bytes)
{
    const size_t word = fitting->elf.word;
    const uint64_t fields[] = {[FIELD_OFFSET] = fitting->offset + begin,
                               [FIELD_ADDRESS] = fitting->address + begin,
                               [FIELD_PHYSICAL] = fitting->address + begin,
                               [FIELD_FILE_BYTES] = size_bytes,
                               [FIELD_MEMORY_BYTES] = size_bytes};
    for (size_t i = FIELD_OFFSET; i < ARRAY_LEN(fields); i++)
        put_value(&fitting->elf, header + i * word, word, fields[i]);
}

/* The new segment holds the strings, the entries, and the table if that moves. Loaded segments must
 * stand in the order of their addresses, so its header comes last. */
static void make_headers(struct fitting *fitting, const char *loader)
{
    const struct elf *elf = &fitting->elf;
    const size_t dynamic_end = fitting->strings.length + fitting->entries.length;
    const size_t moved_bytes = fitting->note ? 0
                                             : fitting->table_end - fitting->table + fitting->step;
    char header[HEADER_BYTES_MAX] = {};
    for (size_t at = fitting->table; at < fitting->table_end; at += fitting->step) {
        const uint64_t type = elf_value(elf, at, 4);
        memcpy(header, elf->bytes + at, fitting->step);
        if (type == SEGMENT_DYNAMIC)
            aim_header(fitting, header, fitting->strings.length, fitting->entries.length);
        if (type == SEGMENT_INTERPRETER && loader)
            aim_header(fitting, header, fitting->loader_at, strlen(loader) + 1);
        if (type == SEGMENT_TABLE && moved_bytes > 0)
            aim_header(fitting, header, dynamic_end, moved_bytes);
        if (at != fitting->note)
            strbuf_add(&fitting->headers, header, fitting->step);
    }
    aim_header(fitting, header, 0, dynamic_end + moved_bytes);
    put_value(elf, header, 4, SEGMENT_LOAD);
    put_value(elf, header + (elf->word == 8 ? 4 : 24), 4, READ_AND_WRITE);
    put_value(elf, header + fitting->step - elf->word, elf->word, LARGEST_PAGE_BYTES);
    strbuf_add(&fitting->headers, header, fitting->step);
}

/* ---- the file ---- */

static bool write_file(const struct fitting *fitting, struct strbuf *file)
{
    const struct elf *elf = &fitting->elf;
    const struct strbuf *headers = &fitting->headers;
    const size_t word = elf->word;
    if (fitting->strings.failed || fitting->entries.failed || headers->failed)
        return false;
    pad_to(file, fitting->offset);
    strbuf_add(file, fitting->strings.text, fitting->strings.length);
    strbuf_add(file, fitting->entries.text, fitting->entries.length);
    if (fitting->note) {
        memcpy(file->text + fitting->table, headers->text, headers->length);
    } else {
        put_value(elf, file->text + 24 + word, word, file->length);
        put_value(elf, file->text + 32 + 3 * word, 2, headers->length / fitting->step);
        strbuf_add(file, headers->text, headers->length);
    }
    return !file->failed;
}

bool elf_fit(struct strbuf *file, const struct elf_fit *fit)
{
    struct fitting fitting = {0};
    bool is_fitted = elf_open(&fitting.elf, file->text, file->length) &&
                     (fitting.elf.interpreter || !fit->loader) && fitting.elf.dynamic &&
                     find_room(&fitting) && copy_dynamic(&fitting);
    if (is_fitted) {
        extend_dynamic(&fitting, fit);
        make_headers(&fitting, fit->loader);
        is_fitted = write_file(&fitting, file);
    }
    strbuf_fini(&fitting.strings);
    strbuf_fini(&fitting.entries);
    strbuf_fini(&fitting.headers);
    return is_fitted;
}
