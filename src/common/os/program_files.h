/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds the files of a program (base/program.h), by asking the system's loader, and tells whose
 * they are. All of it blocks, and any thread may call it. */
#ifndef OS_PROGRAM_FILES_H
#define OS_PROGRAM_FILES_H

#include "base/arena.h"
#include "base/loader.h"
#include "base/processor.h"
#include "base/program.h"

#include <sys/stat.h>

/* Below a |root|, this folder has a file for the path of each program: for each of its libraries a
 * line with the name, and one with the path, as they were on the user's computer. */
#define PROGRAM_LISTS "/.pvm-libraries"

/* The loader's whole answer about a program. Its strings are in the arena of the list. */
struct loader_report {
    enum loader_verdict verdict;
    const char *complaint; /* the loader's line for that verdict */
    const char *loader;    /* its path; "" for a script or a static program */
    char *libraries;       /* all, in the order of loading and as in PROGRAM_LISTS; or NULL */
};

/* The loader is asked with this view (base/mounted.h), and its paths are turned into ours. */
struct program_view {
    const char *text;   /* NULL = our own */
    const char *helper; /* the path of pvm-run */
};

struct program_search {
    const char *library_path;     /* LD_LIBRARY_PATH, or NULL */
    const char *preload;          /* LD_PRELOAD, or NULL */
    const char *folder;           /* for their relative parts; NULL = they do not count */
    const char *home;             /* may be NULL */
    const char *root;             /* NULL, or it stands for /, and all below it is the user's */
    struct loader_report *report; /* NULL, or it is filled in; below a |root| all is accepted */
    struct program_view view;
};

/* True if the user or root owns the file at the absolute |path|, and each folder and link on the
 * way to it. */
bool program_files_are_trusted(const char *path);
/* The same with one more account. */
bool program_files_are_trusted_with(const char *path, uid_t installer);
/* True if |path| is trusted, or is the site's software: it lies in a folder that the PATH or
 * LD_LIBRARY_PATH of this process names, it belongs to the owner of such a folder, or the loader's
 * cache lists it. That account chooses the user's code here in any case. */
bool program_files_are_of_host(const char *path);
/* True if the loader's cache lists the library |name|, which may be an absolute path. */
bool program_files_loader_has(const char *name);
/* The same, and it writes the library's |path|. */
bool program_files_find_in_loader(const char *name, char *path, size_t size_bytes);
/* False if each host has its own of the program at the absolute |path|: it is root's, PVM's, an
 * installed interpreter, or part of a conda environment or a venv. */
bool program_files_belong_to_user(const char *path, const char *home);
/* Lists |path| and the libraries that the loader would load for it, except the system's and PVM's,
 * without digests. The |kind| becomes "" for a script, the file's for the other processor, and
 * otherwise stays. |path| may be a library. The strings are in |arena|. Returns 0 or an errno
 * value, E2BIG for too many libraries. */
int program_files_list(struct program *program, struct arena *arena, const char *path,
                       const struct program_search *search);
/* Only the loader's verdict. It accepts what cannot be examined. */
enum loader_verdict program_files_judge(const char *path, const char *library_path,
                                        const char *folder);
/* The processor of the ELF file |path|, if that is not this host's. Otherwise NULL. */
const struct processor *program_file_foreign(const char *path);
/* True if this host's kernel starts an emulator for the programs of |processor|. */
bool program_files_are_emulated(const struct processor *processor);
/* Sets all fields of |file| that |status| tells. */
void program_file_note(struct program_file *file, const struct stat *status);
/* The same by a stat() of its |source|. After a failure the fields stay as they are. */
void program_file_stat(struct program_file *file);
/* False if |file| has changed so lately that a further change may leave its stamp as it is. */
bool program_file_is_settled(const struct program_file *file);
/* True if one of the files of |found| was written, replaced, removed or made. */
bool program_files_have_changed(const struct program_found *found);

#endif
