/* SPDX-License-Identifier: BSD-3-Clause */
/* Looks for MPI among the needed libraries of an ELF file, or in a static one's text. */
#include "console/tasks/linked.h"

#include "base/elf.h"
#include "base/str.h"

#include <string.h>

static bool has_text(const struct elf *elf, const char *text)
{
    const size_t length = strlen(text);
    for (size_t at = 0; at + length <= elf->length; at++) {
        if (elf->bytes[at] == (uint8_t)*text && memcmp(elf->bytes + at, text, length) == 0)
            return true;
    }
    return false;
}

/* libmpi.so, libmpich.so, libmpifort.so, libmpi_cray.so and so on; libmpir is arithmetic. */
static bool is_mpi_library(const char *name)
{
    return str_has_prefix(name, "libmpi") && !str_has_prefix(name, "libmpir");
}

static bool has_mpi(const struct elf *elf)
{
    bool is_static = true;
    for (struct elf_name name = {0}; elf_next_name(elf, &name);) {
        if (name.tag == ELF_NEEDED && is_mpi_library(name.text))
            return true;
        is_static &= name.tag != ELF_NEEDED;
    }
    return is_static && has_text(elf, "MPI_Init") && has_text(elf, "MPI_COMM_WORLD");
}

/* Each of PVM's libraries is named so, and a static one brings the variable's name. */
static bool has_pvm(const struct elf *elf)
{
    return has_text(elf, "pvm3.so") || has_text(elf, "PVMEPID");
}

bool linked_to_pvm(const uint8_t *bytes, size_t length)
{
    struct elf elf;
    return elf_open(&elf, bytes, length) && has_pvm(&elf);
}

bool linked_to_mpi_alone(const uint8_t *bytes, size_t length)
{
    struct elf elf;
    return elf_open(&elf, bytes, length) && has_mpi(&elf) && !has_pvm(&elf);
}
