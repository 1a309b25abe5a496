/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tells whether a library that a program could not load on a host is a *plug-in* that the user has.
 *
 * A program that lacks a plug-in may go on, and leave out a part of its results. But many programs
 * also probe for libraries that only make them faster. Nearly all of those have a version in their
 * DT_SONAME, as libnuma.so.1 does, and no plug-in has one. Two lists name the other exceptions.
 */
#ifndef RUN_VERDICT_PLUGINS_H
#define RUN_VERDICT_PLUGINS_H

#include "run/util/file.h"
#include "run/verdict/facts.h"

/* False if the dlopen() of |name| by the file |caller| is surely such a probe. No I/O. */
bool plugins_may_be_needed(const char *name, const char *caller);

enum library_kind {
    LIBRARY_NONE,
    LIBRARY_GENERAL,
    LIBRARY_PLUGIN,
    LIBRARY_LISTED /* a plug-in in a directory that the program could not list */
};

/* Repeats the search of a FACT_UNLOADED on her computer, and writes the |path| that it finds. A
 * file that would not load here either is LIBRARY_NONE. It blocks. */
enum library_kind plugins_find(const struct fact *fact, char path[PATH_BYTES]);

#endif
