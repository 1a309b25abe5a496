/* SPDX-License-Identifier: BSD-3-Clause */
/* Gives a dynamic ELF program another loader, run path and list of libraries. No address of the
 * program moves: the new texts and a new dynamic section are appended as one more segment. Any
 * bytes are safe. */
#ifndef BASE_ELF_FIT_H
#define BASE_ELF_FIT_H

#include "base/str.h"

#include <stdbool.h>

struct elf_fit {
    const char *loader; /* NULL = it stays, and the file may be a library */
    /* It is searched before the program's own run path, and both before LD_LIBRARY_PATH. Unlike
     * that variable, it does not reach the processes that the program starts. */
    const char *run_path;
    /* They are loaded after the program's own, in this order; NULL-terminated. A library with a
     * DT_RUNPATH ignores |run_path|, but finds these by their names. */
    const char *const *libraries;
    bool yields; /* LD_LIBRARY_PATH is searched first after all */
};

/* Changes |file|. Returns false, and may leave it spoilt, without memory or if it is no dynamic
 * file. A program without a note may have at most 64 MiB of zeroed data. */
bool elf_fit(struct strbuf *file, const struct elf_fit *fit);

#endif
