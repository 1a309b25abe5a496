/* SPDX-License-Identifier: BSD-3-Clause */
/* The needs and the run path of ELF files of each word size and byte order. */
#include "deploy/portable.h"

#include "base/elf.h"
#include "base/str.h"
#include "tap.h"

enum { SEGMENTS_AT = 64, SEGMENT_BYTES = 56, DYNAMIC_AT = 192, STRINGS_AT = 384, FILE_BYTES = 512 };
enum { BASE = 0x10000 };

struct entry {
    enum elf_tag tag;
    const char *text;
};

static char file[FILE_BYTES];

static void put(size_t at, size_t size_bytes, uint64_t value)
{
    for (size_t i = 0; i < size_bytes; i++)
        file[at + (file[5] == 2 ? size_bytes - 1 - i : i)] = (char)(value >> 8 * i);
}

/* |entries| ends with zeros. */
static void make(size_t word, bool is_big_endian, const struct entry *entries)
{
    memset(file, 0, sizeof(file));
    str_format(file, sizeof(file), "\177ELF%c%c", (int)word / 4, 1 + is_big_endian);
    put(24 + word, word, SEGMENTS_AT);
    put(30 + 3 * word, 2, SEGMENT_BYTES);
    put(32 + 3 * word, 2, 2);
    put(SEGMENTS_AT, 4, 1);
    put(SEGMENTS_AT + 2 * word, word, BASE);
    put(SEGMENTS_AT + 4 * word, word, FILE_BYTES);
    put(SEGMENTS_AT + SEGMENT_BYTES, 4, 2);
    put(SEGMENTS_AT + SEGMENT_BYTES + word, word, DYNAMIC_AT);
    size_t at = DYNAMIC_AT, text = 1;
    for (; entries->text; entries++, at += 2 * word) {
        put(at, word, entries->tag);
        put(at + word, word, text);
        text += str_format(file + STRINGS_AT + text, 40, "%s", entries->text) + 1;
    }
    put(at, word, 5);
    put(at + word, word, BASE + STRINGS_AT);
}

static const char *names(void)
{
    static char text[FILE_BYTES];
    struct elf elf;
    size_t at = 0;
    elf_open(&elf, file, sizeof(file));
    for (struct elf_name name = {0}; elf_next_name(&elf, &name);)
        at += str_format(text + at, sizeof(text) - at, "%d=%s ", (int)name.tag, name.text);
    return text;
}

static void test_program(void)
{
    static const struct entry entries[] = {{ELF_NEEDED, "libuv.so.1"},
                                           {ELF_NEEDED, "libc.so.6"},
                                           {ELF_NEEDED, "libcrypto.so.3"},
                                           {ELF_RUNPATH, "$ORIGIN/../lib"},
                                           {0}};
    for (size_t i = 0; i < 4; i++) {
        struct bundle bundle = {0};
        make(i & 1 ? 8 : 4, i & 2, entries);
        portable_add_needs(&bundle, file, sizeof(file));
        portable_add_needs(&bundle, file, sizeof(file));
        EQUAL(bundle.need_count, 2, "each library but the host's is needed once");
        OK(portable_rewrite(&bundle, file, sizeof(file), "$ORIGIN/lib"), "the run path fits");
        SAME_TEXT(names(), "1=pvmuv.so.1 1=libc.so.6 1=pvmcrypto.so.3 15=$ORIGIN/lib ", "renamed");
    }
}

static void test_library(void)
{
    struct bundle bundle = {0};
    bundle_add_need(&bundle, "libuv.so.1", 10);
    make(8, false,
         (struct entry[]){
             {ELF_SONAME, "libuv.so.1"}, {ELF_NEEDED, "/opt/z.so"}, {ELF_RUNPATH, "/lib"}, {0}});
    SAME_TEXT(portable_add_needs(&bundle, file, sizeof(file)), "/opt/z.so", "a path cannot travel");
    OK(!portable_rewrite(&bundle, file, sizeof(file), "$ORIGIN"), "a short run path has no room");
    SAME_TEXT(names(), "14=pvmuv.so.1 1=/opt/z.so 29=/lib ", "it answers only to the private name");
}

int main(void)
{
    TEST(test_program);
    TEST(test_library);
    return tap_done();
}
