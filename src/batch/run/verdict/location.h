/* SPDX-License-Identifier: BSD-3-Clause */
/* Tells where a path on this host lies, and which path of the user's it stands for. */
#ifndef RUN_VERDICT_LOCATION_H
#define RUN_VERDICT_LOCATION_H

#include "run/verdict/facts.h"
#include "run/verdict/ownership.h"
#include "run/verdict/scene.h"

/* Its pointers are borrowed. */
struct surroundings {
    const struct brief *brief;
    const struct scene *scene;
    const char *home, *real_home; /* of this host; may be "" */
    const char *tmpdir;           /* may be "" */
    struct strbuf stores;         /* word list: where variables say that software and caches are */
    char top[PATH_BYTES];         /* stands for her root around a copy; or "" */
};

enum region {
    REGION_OWN, /* the host's, or waived: nothing there is judged */
    REGION_INSIDE,
    REGION_BESIDE, /* in the private tree around the copy */
    REGION_TEMPORARY,
    REGION_SETTINGS,
    REGION_OUTSIDE
};

void surroundings_init(struct surroundings *around, const struct brief *brief,
                       const struct scene *scene, const char *real_home);
void surroundings_fini(struct surroundings *around);
/* A variable of the programs, by its |prefix| such as "PATH="; "" if they lack it. */
const char *surroundings_variable(const struct surroundings *around, const char *prefix);

/* Writes her |path| for the |name| of a record's entry. */
enum region location_find(const struct surroundings *around, const char *name, bool is_directory,
                          char path[PATH_BYTES]);
/* True if |name| lies beside one of her programs that runs from the cache. Writes her |path|. */
bool location_is_beside_program(const struct surroundings *around, const char *name,
                                char path[PATH_BYTES]);
/* True if a path or wildcard of the word list, which may be nullptr, is |path| or lies above it. */
bool location_is_among(const struct strbuf *paths, const char *path);

#endif
