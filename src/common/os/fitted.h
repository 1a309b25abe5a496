/* SPDX-License-Identifier: BSD-3-Clause */
/* The files of a fitted copy (base/loader.h), for the daemon's programs and the user's alike. All
 * of it blocks, and any thread may call it. Most functions return 0 or an errno value. */
#ifndef OS_FITTED_H
#define OS_FITTED_H

#include "os/program_files.h"

/* Describes, without digests, what the loader's |report| has found on this host: the loader, the
 * libraries in the order of loading, and then the other parts of the C library. Those of PVM and
 * of the host's hardware are left out. It consumes the report's list. */
int fitted_list_libraries(struct loader_report *report, struct arena *arena, struct program *all);

/* True if |path| is a fitted copy in the cache of programs. */
bool fitted_is_program(const char *path);

struct fitted_copy {
    const char *original, *path;
    const char *libc;     /* the folder of a C library that was sent; NULL = the host's */
    const char *run_path; /* and |libraries|, which may be NULL: as in base/elf_fit.h */
    const char *const *libraries;
    bool yields; /* likewise */
};

/* These make missing folders. They never replace an intact file, because a host that shares the
 * folder may be running it. */

/* ENOEXEC means that the original cannot be fitted. */
int fitted_write(const struct fitted_copy *copy);
int fitted_copy_file(const char *from, const char *to);
/* The same by a hard link, if that is possible. */
int fitted_link(const char *from, const char *to);
/* Brings each file of the folder |from| into |folder|, by one of the last two. */
int fitted_fill(const char *folder, const char *from, int (*bring)(const char *, const char *));

#endif
