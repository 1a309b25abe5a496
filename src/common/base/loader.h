/* SPDX-License-Identifier: BSD-3-Clause */
/* The rules for a program that a host's loader refuses: what the words of glibc's and musl's
 * loaders mean, and which of the system's libraries may then travel (pvm_spawn(3)).
 *
 * A host runs such a program as a fitted copy (base/elf_fit.h), which finds the libraries that were
 * sent. A C library travels as a whole, with its loader, and lies in a folder of its own. */
#ifndef BASE_LOADER_H
#define BASE_LOADER_H

#include <stdbool.h>

/* The folder of a C library that was sent, and the name of the loader in it. */
#define LOADER_LIBC_FOLDER "libc"
#define LOADER_NAME "ld.so"
/* Follows the name of a program that belongs among the user's files, but cannot run in place. */
#define LOADER_MOVED_WARNING                                                                       \
    " needs your libraries, so it runs from PVM's cache; if it looks for files beside itself, "    \
    "also plugins, name them from the working directory instead"

/* Of several complaints, the one that is later in this list counts. */
enum loader_verdict {
    LOADER_ACCEPTS,
    LOADER_LACKS_SYMBOL, /* a function counts only once it is called, or with -z now */
    LOADER_LACKS_DRIVER,
    LOADER_LACKS_LIBRARY,
    LOADER_LACKS_LIBC,
    /* Nothing that could be sent helps with these. */
    LOADER_LACKS_INSTRUCTION,
    LOADER_KERNEL_TOO_OLD,
    LOADER_OTHER_PROCESSOR
};

/* Judges one line from a loader, or from a shell that could not start a program. */
enum loader_verdict loader_judge(const char *line);
/* The cause and the remedy, as "the host lacks ...; install ...", or "" for LOADER_ACCEPTS. */
const char *loader_explain(enum loader_verdict verdict);

/* True if the library |name| belongs to a host's hardware or accounts, and so never travels. */
bool loader_stays_on_host(const char *name);

/* The libraries that work only with the libc.so.6 of their own build. A fitted copy loads those
 * that others are |linked| with, lest one of the host's takes their place later. */
struct libc_part {
    const char *name;
    bool is_linked;
};
enum { LIBC_PARTS = 15 };
extern const struct libc_part libc_parts[LIBC_PARTS]; /* the first is libc.so.6 */
bool loader_is_of_libc(const char *name);

#endif
