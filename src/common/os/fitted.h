/* SPDX-License-Identifier: BSD-3-Clause */
/* The files of a fitted copy (base/loader.h), for the daemon's programs and the user's alike. All
 * of it blocks, and any thread may call it. Most functions return 0 or an errno value. */
#ifndef OS_FITTED_H
#define OS_FITTED_H

#include "os/program_files.h"
#include "os/spawn.h"

enum { FITTED_PATH_BYTES = 4096 };

/* Describes, without digests, what the loader's |report| has found on this host: the loader, the
 * libraries in the order of loading, and then the other parts of the C library. Those of PVM and
 * of the host's hardware are left out. It consumes the report's list. */
int fitted_list_libraries(struct loader_report *report, struct arena *arena, struct program *all);

/* True if |path| is a fitted copy in the cache of programs. */
bool fitted_is_program(const char *path);
/* True if this program runs with a C library that was sent for PVM. */
bool fitted_is_self(void);
/* True if the list |libraries| begins with the folder of a fitted copy. Writes its |entry|. */
bool fitted_find_entry(const char *libraries, char entry[FITTED_PATH_BYTES]);
/* Writes and returns the path of the fitted copy in |entry|. */
const char *fitted_program_in(const char *entry, char path[FITTED_PATH_BYTES]);

/* As spawn_process(), through the |helper| of system/load_hook.h. */
int fitted_spawn(const struct spawn_plan *plan, const char *helper, const char *settings,
                 pid_t *pid);
/* A task needs the helper if the daemon has provided libraries for a start in place, or if it
 * |asks_loader| and that refuses. Where PVM itself needs a sent C library, so will the programs
 * that a script starts, and all tasks need it. */
bool fitted_needs_helper(const struct spawn_plan *plan, bool asks_loader);
/* As spawn_process(), if need be through the helper beside this program. */
int fitted_spawn_task(const struct spawn_plan *plan, bool asks_loader, pid_t *pid);

struct fitted_copy {
    const char *original, *path;
    const char *libc;     /* the folder of a C library that was sent; NULL = the host's */
    const char *run_path; /* and |libraries|, which may be NULL: as in base/elf_fit.h */
    const char *const *libraries;
    bool yields; /* likewise */
};

/* These make missing folders. They never replace an intact file, because a host that shares the
 * folder may be running it. */

int fitted_store(const char *path, const void *bytes, size_t length);
/* ENOEXEC means that the original cannot be fitted. */
int fitted_write(const struct fitted_copy *copy);
int fitted_copy_file(const char *from, const char *to);
/* The same by a hard link, if that is possible. */
int fitted_link(const char *from, const char *to);
/* Brings each file of the folder |from| into |folder|, by one of the last two. */
int fitted_fill(const char *folder, const char *from, int (*bring)(const char *, const char *));

#endif
