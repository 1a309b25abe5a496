/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds the packages that Python code imports, and their versions. */
#ifndef RUN_VERDICT_PACKAGES_H
#define RUN_VERDICT_PACKAGES_H

#include "run/util/file.h"

enum { PACKAGE_WORD_BYTES = 128 };

/* Adds the name of each top-level module that |text| imports to |modules|, under its path_key().
 * The text may also be a shell's command with Python in it. No I/O. */
void packages_scan_imports(const char *text, struct map *modules);
/* If |path| lies in a directory of installed packages, writes that |site| and the top-level
 * |module|, and returns true. No I/O. */
bool packages_split(const char *path, char site[PATH_BYTES], char module[PACKAGE_WORD_BYTES]);
/* True unless their first two numbers differ. No I/O. */
bool packages_agree(const char *version, const char *other);

/* Writes the |version| of the package that has installed |module| in |site|, or returns false. */
bool packages_find_version(const char *site, const char *module, char version[PACKAGE_WORD_BYTES]);
/* The same for a word list. Returns the first of the |sites| that has it, or nullptr. */
const char *packages_find_among(const struct strbuf *sites, const char *module,
                                char version[PACKAGE_WORD_BYTES]);
/* Appends the directories in which the program |python| looks for modules to a word list. */
void packages_list_sites(const char *python, struct strbuf *sites);

#endif
