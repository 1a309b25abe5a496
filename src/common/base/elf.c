/* SPDX-License-Identifier: BSD-3-Clause */
/* Follows the program headers of an ELF file, as the loader does. */
#include "base/elf.h"

#include "base/hash.h"

#include <string.h>

enum { SEGMENT_LOAD = 1, SEGMENT_DYNAMIC = 2, SEGMENT_INTERPRETER = 3, ENTRY_STRINGS = 5 };
enum { HEADER_BYTES = 64, SEGMENTS_MAX = 256 };

struct segment {
    uint64_t type, offset, address, size_bytes;
};

uint64_t elf_value(const struct elf *elf, uint64_t offset, unsigned size_bytes)
{
    uint64_t value = 0;
    if (offset > elf->length - size_bytes)
        return 0;
    for (unsigned i = 0; i < size_bytes; i++)
        value = value << 8 | elf->bytes[offset + (elf->is_big_endian ? i : size_bytes - 1 - i)];
    return value;
}

/* The first segment of |type| that holds |address|, or any if that is 0. Zeros if there is none. */
static struct segment find_segment(const struct elf *elf, uint64_t type, uint64_t address)
{
    const uint64_t word = elf->word;
    const uint64_t step = elf_value(elf, 30 + 3 * word, 2);
    const uint64_t count = elf_value(elf, 32 + 3 * word, 2);
    uint64_t at = elf_value(elf, 24 + word, elf->word);
    for (uint64_t i = 0; i < count && i < SEGMENTS_MAX; i++, at += step) {
        const struct segment segment = {elf_value(elf, at, 4), elf_value(elf, at + word, elf->word),
                                        elf_value(elf, at + 2 * word, elf->word),
                                        elf_value(elf, at + 4 * word, elf->word)};
        if (segment.type == type && (!address || address - segment.address < segment.size_bytes))
            return segment;
    }
    return (struct segment){0};
}

/* Returns the tag of the dynamic entry at *|at|, or 0 at the end, and advances. */
static uint64_t next_entry(const struct elf *elf, uint64_t *at, uint64_t *value)
{
    const uint64_t tag = elf->dynamic ? elf_value(elf, *at, elf->word) : 0;
    *value = elf_value(elf, *at + elf->word, elf->word);
    *at += tag ? 2 * (uint64_t)elf->word : 0;
    return tag;
}

bool elf_open(struct elf *elf, const void *bytes, size_t length)
{
    const uint8_t *head = bytes;
    if (length < HEADER_BYTES || memcmp(head, "\177ELF", 4) != 0)
        return false;
    *elf = (struct elf){head, length, head[4] == 2 ? 8 : 4, head[5] == 2, 0, 0, 0};
    elf->interpreter = find_segment(elf, SEGMENT_INTERPRETER, 0).offset;
    elf->dynamic = find_segment(elf, SEGMENT_DYNAMIC, 0).offset;
    for (uint64_t at = elf->dynamic, tag, address; (tag = next_entry(elf, &at, &address));) {
        if (tag == ENTRY_STRINGS) {
            const struct segment holder = find_segment(elf, SEGMENT_LOAD, address);
            elf->strings = holder.offset + (address - holder.address);
            break;
        }
    }
    return true;
}

bool elf_next_name(const struct elf *elf, struct elf_name *name)
{
    uint64_t at = name->next ? name->next : elf->dynamic;
    for (uint64_t tag, value; (tag = next_entry(elf, &at, &value));) {
        const uint64_t text_at = elf->strings + value;
        if ((tag != ELF_NEEDED && tag != ELF_SONAME && tag != ELF_RPATH && tag != ELF_RUNPATH) ||
            text_at >= elf->length || !memchr(elf->bytes + text_at, 0, elf->length - text_at))
            continue;
        const size_t entry = (size_t)at - 2 * (size_t)elf->word;
        *name = (struct elf_name){(enum elf_tag)tag,
                                  elf->is_big_endian ? entry + elf->word - 1 : entry,
                                  (size_t)text_at, (const char *)elf->bytes + text_at, at};
        return true;
    }
    return false;
}

uint64_t elf_entry(const struct elf *elf, uint64_t wanted)
{
    const uint64_t step = 2 * (uint64_t)elf->word;
    for (uint64_t at = elf->dynamic, tag; at && (tag = elf_value(elf, at, elf->word)); at += step)
        if (tag == wanted)
            return elf_value(elf, at + elf->word, elf->word);
    return 0;
}

/* A library or a path has a dot or a slash, and a version has no small letter. */
uint64_t elf_hash_needs(const struct elf *elf)
{
    const uint64_t size_bytes = elf_entry(elf, ELF_STRINGS_BYTES);
    uint64_t sum = 0;
    if (elf->strings > elf->length || size_bytes > elf->length - elf->strings)
        return 0;
    const char *text = (const char *)elf->bytes + elf->strings, *end = text + size_bytes;
    for (; memchr(text, '\0', (size_t)(end - text)); text += strlen(text) + 1)
        if (strpbrk(text, "./") || !strpbrk(text, "abcdefghijklmnopqrstuvwxyz"))
            sum += hash_text(HASH_BEGIN, text);
    return sum;
}
