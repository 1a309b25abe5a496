/* SPDX-License-Identifier: BSD-3-Clause */
/* Tells run/verdict/witness.h where the programs of a record run. */
#ifndef RUN_VERDICT_SCENE_H
#define RUN_VERDICT_SCENE_H

#include "run/util/text.h"

enum scene_kind {
    SCENE_COPY,   /* a whole copy of her directory */
    SCENE_BARE,   /* a private directory with only some of her files, or none */
    SCENE_SHARED, /* her directory itself, on a host that does not share all her files */
    SCENE_WAIVED  /* a directory that she has chosen, as with --workdir: nothing in it is judged */
};

struct scene {
    enum scene_kind kind;
    const char *directory;   /* as they see it; the record's relative names begin here */
    const char *own_project; /* the host's own version of her directory, or nullptr */
    /* Word lists of absolute paths; may be nullptr. Nothing at or below them is judged. */
    const struct strbuf *shared;   /* proved to be hers, such as a shared home */
    const struct strbuf *software; /* hers too, but only the programs see it: base/software.h */
    const struct strbuf *returned; /* the same for writes: they come back, as by --return */
    /* Word lists too. The programs see the directory |shadow| at the paths |shown|
     * (run/files/outside_places.h). Her |programs| may run from this host's cache. */
    const struct strbuf *shown, *programs;
    const char *shadow;
    /* The path_key() of her paths of the files that she has added to read-only data beside the
     * copy, and of the directories above them; or nullptr. The host does not get these files. */
    const struct map *withheld;
    /* Under --share-folder other hosts change the directory too. If it is a mount, this process
     * reaches it by the path |mount|; else that is nullptr. */
    bool has_one_directory;
    const char *mount;
    bool returns_neighbours;        /* files written to ../NAME come back */
    const char *const *environment; /* of the programs; nullptr = this process's */
    const char *command;            /* may be nullptr; it is searched for Python's imports */
};

#endif
