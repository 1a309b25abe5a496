/* SPDX-License-Identifier: BSD-3-Clause */
/* The one rule by which programs travel, for every way to start one (pvm_spawn(3)).
 *
 * The host on which a program is named is its origin. It describes the program and the user's
 * libraries that it needs. Another host compares that with its own files, and runs those or a copy
 * in its cache: PLACE/programs/ID/bin/NAME. A copy asks for its libraries by private names, which
 * exist only in ID/lib. So no run path leads it to another file, and that folder can stand in
 * LD_LIBRARY_PATH without serving another program.
 *
 * If the loader refuses that, the host borrows the system's libraries from a host on which the
 * program loads (core/state/lenders.h), and makes a fitted copy (pvmd/tasks/program_fit.h). That
 * runs in place of a copy. The host's own file runs with its libraries (run/loader/load.h). */
#ifndef BASE_PROGRAM_H
#define BASE_PROGRAM_H

#include "base/str.h"

#include <stdbool.h>

/* For a job of `pvm run`: the path in the cache from which its program has come. */
#define PROGRAM_COPY_VARIABLE "PVMCACHED"

#define PROGRAM_HOOK "libpvm-hook.so" /* system/load_hook.h, in an entry of its own */
#define PROGRAM_CACHE "programs"
#define PROGRAM_ORIGINALS "sent" /* in the entry of a program with libraries: its files, by index */
#define PROGRAM_BORROWED "borrowed" /* in the entry of a fitted copy: the system's libraries */

/* The piece at these offsets is no part of a program, but describes the system's libraries for it:
 * those with which it loads on the asked host, or else also those that this host has borrowed. */
#define PROGRAM_OFFSET_OWN_LIBRARIES (UINT64_C(1) << 62)
#define PROGRAM_OFFSET_ANY_LIBRARIES (PROGRAM_OFFSET_OWN_LIBRARIES + 1)
/* At these two it describes the build for the other processor (pvmd/tasks/other_build.h). */
#define PROGRAM_OFFSET_OWN_BUILD (PROGRAM_OFFSET_OWN_LIBRARIES + 2)
#define PROGRAM_OFFSET_ANY_BUILD (PROGRAM_OFFSET_OWN_LIBRARIES + 3)

enum {
    PROGRAM_FILES_MAX = 1024,
    PROGRAM_BYTES_MAX = 1 << 30, /* that travel */
    PROGRAM_PIECE_BYTES = 128 * 1024,
    PROGRAM_DIGEST_BYTES = 32, /* SHA-256 */
    PROGRAM_ID_DIGITS = 16,
    PROGRAM_NAME_BYTES = 256
};

/* The first three are the values of PVM_COPY. */
enum program_copy { PROGRAM_COPY_OFF, PROGRAM_COPY_ON, PROGRAM_COPY_ALWAYS, PROGRAM_OF_SYSTEM };

struct program_file {
    const char *name;   /* the program's path, or a library's name as the loader asks for it */
    const char *source; /* where the origin reads it */
    uint64_t size_bytes;
    uint64_t stamp; /* changes when it is written or replaced */
    int64_t changed_ns, written_s;
    uint8_t digest[PROGRAM_DIGEST_BYTES];
};

struct program {
    enum program_copy copy;
    const char *kind; /* the origin's system, and the file's processor; "" for a script */
    bool is_complete; /* false if an older release may have left out other accounts' libraries */
    size_t count;
    struct program_file files[PROGRAM_FILES_MAX]; /* the program, then its libraries */
};

/* The files that this host runs. */
struct program_found {
    const char *path;
    const char *libraries; /* folders to put before LD_LIBRARY_PATH, or "" */
    const char *files;     /* the paths of the program and its libraries, a line each; or "" */
    uint64_t stamp;        /* the sum of the stamps of these files */
};

/* A description is a list of strings, each with its NUL. Reading borrows |bytes|, and returns false
 * if they are no description. */
void program_write(const struct program *program, struct strbuf *description);
bool program_read(struct program *program, const void *bytes, size_t length);
/* Depends only on the contents, and on the last parts of the names. */
uint64_t program_id(const struct program *program);
uint64_t program_bytes(const struct program *program);
/* The index of the library |name|, or 0. */
size_t program_find_library(const struct program *program, const char *name);
/* The part of |path| behind its last slash, or all of it. */
const char *program_last_name(const char *path);
/* True if |path| has the name of a shared library, such as kernel.so or libz.so.1. */
bool program_is_library(const char *path);
/* True for ./prog or bin/prog, but not for a bare name, which is searched for. */
bool program_is_relative_path(const char *file);

/* ---- which programs it concerns ---- */

/* True if |path| lies in a folder such as /usr/bin or /lib. */
bool program_is_in_system(const char *path);
/* True if |file| has the name of one of PVM's programs or libraries. */
bool program_is_of_pvm(const char *file);
/* If |file| has the name of an interpreter, returns a part of the name of a folder that its
 * installation has in lib. Otherwise NULL. */
const char *program_interpreter_folder(const char *file);
/* True if a file of |owner| counts as one of |user|, and so may travel. |path| has no links, and
 * |home| may be NULL. */
bool program_is_users(const char *path, const char *home, uint32_t owner, uint32_t user);
/* True if |path| has the form of a copy in a cache. */
bool program_is_copy(const char *path);
/* If the list |libraries| begins with a folder of a cache's entry, the length of that entry's path.
 * Otherwise 0. */
size_t program_entry_length(const char *libraries);
/* False if a spawn needs no look at the program before its tasks start. */
bool program_needs_look(const char *file, bool has_caller, bool has_other_hosts, uint32_t count);

/* ---- the choice of a host ---- */

enum program_match { PROGRAM_ABSENT, PROGRAM_SAME, PROGRAM_LACKS_LIBRARY, PROGRAM_DIFFERS };

enum program_verdict {
    PROGRAM_RUN_OWN,
    PROGRAM_RUN_OWN_AND_WARN,
    PROGRAM_RUN_COPY,
    /* Nothing can run, because the host lacks the program, or that build of it, and */
    PROGRAM_NOT_USERS,
    PROGRAM_FOREIGN,
    PROGRAM_FORBIDDEN,
    PROGRAM_TOO_LARGE
};

/* |kind| and |may_copy| are the host's. */
enum program_verdict program_decide(const struct program *program, enum program_match match,
                                    const char *kind, bool may_copy);

/* ---- the cache ---- */

/* Writes and returns the private name of library |index|, which is no longer than its own. |id| is
 * the program_id(). */
const char *program_private_name(const struct program *program, uint64_t id, size_t index,
                                 char name[PROGRAM_NAME_BYTES]);
/* Makes the ELF file |bytes| ask for the libraries of |program| by their private names. Returns
 * false if it needs none of them. */
bool program_make_private(const struct program *program, char *bytes, size_t length);

#endif
