/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the dynamic section of an ELF file of any word size and byte order, elf(5). Any bytes are
 * safe. */
#ifndef BASE_ELF_H
#define BASE_ELF_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct elf {
    const uint8_t *bytes;
    size_t length;
    unsigned word; /* bytes of an address */
    bool is_big_endian;
    uint64_t dynamic, strings; /* offsets in the file; |dynamic| is 0 in a static program */
    uint64_t interpreter;      /* the offset of its loader's path, or 0 */
};

/* The tags of the entries whose value is a string. */
enum elf_tag { ELF_NEEDED = 1, ELF_SONAME = 14, ELF_RPATH = 15, ELF_RUNPATH = 29 };
/* And some others. */
enum { ELF_STRINGS_BYTES = 10, ELF_DEPAUDIT = 0x6ffffefb, ELF_AUDIT };

struct elf_name {
    enum elf_tag tag;
    size_t tag_at;  /* the offset of the tag's lowest byte */
    size_t text_at; /* and that of |text| */
    const char *text;
    uint64_t next;
};

/* Borrows |bytes|. Returns false if they are no ELF file. */
bool elf_open(struct elf *elf, const void *bytes, size_t length);
/* Advances |name|, which begins as zeros. Returns false after the last. */
bool elf_next_name(const struct elf *elf, struct elf_name *name);
/* The value of the entry with the tag |wanted|, or 0. */
uint64_t elf_entry(const struct elf *elf, uint64_t wanted);
/* A hash of the libraries, versions and run paths that it names, but hardly of any symbol. */
uint64_t elf_hash_needs(const struct elf *elf);
/* The number of 1 to 8 bytes at |offset|, in the file's byte order; 0 beyond the file. */
uint64_t elf_value(const struct elf *elf, uint64_t offset, unsigned size_bytes);

#endif
