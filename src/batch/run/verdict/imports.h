/* SPDX-License-Identifier: BSD-3-Clause */
/* The part of a witness that follows Python: which installed packages have the programs loaded, and
 * which of these does the user's own code import? The others are dependencies. */
#ifndef RUN_VERDICT_IMPORTS_H
#define RUN_VERDICT_IMPORTS_H

#include "run/verdict/packages.h"

struct loaded_package {
    char module[PACKAGE_WORD_BYTES];
    bool is_taken;
    char site[];
};

/* Begins as zeros. */
struct imports {
    struct map modules; /* the names of those that her code imports */
    struct map scripts; /* the set of the names of the files that were read for that */
    struct map loaded;  /* struct loaded_package */
};

/* Returns false unless |path| is a file of an installed package. */
bool imports_note_package(struct imports *imports, const char *path);
/* A program has used her file |name|, which is at |path|. It is read if it may be code. */
void imports_note_file(struct imports *imports, const char *name, const char *path,
                       bool is_executed);
/* Returns each package that is both loaded and imported once, and then nullptr. */
const struct loaded_package *imports_take(struct imports *imports);
void imports_fini(struct imports *imports);

#endif
