/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The links that lead out of a copy of the folder. No I/O.
 *
 * An inventory lists the target of such a link under the link's name. But a job must find a link,
 * or `ln -sfn`, `rm` and `mv` would do other things than on one computer. A tree repeats the user's
 * paths, so it has the target at its real path, and the link leads there.
 *
 * A *place* is a name of run/files/baseline.h. It leads through no link.
 */
#ifndef RUN_UTIL_OUTWARD_LINKS_H
#define RUN_UTIL_OUTWARD_LINKS_H

#include "run/util/file.h"

/* Begins as zeros. The keys are the path_key() of places. */
struct outward_links {
    struct map targets; /* of a link -> the place of its target */
    struct map names;   /* of a target -> the name of a link to it, as in the inventory */
    struct map above;   /* the set of the folders above the targets */
};

void outward_links_add(struct outward_links *links, const char *name, const char *place,
                       const char *target);
/* The tree has got something else at |place|. */
void outward_links_remove(struct outward_links *links, const char *place);
/* Returns the target if |place| is such a link, and else |place| itself. */
const char *outward_links_follow(const struct outward_links *links, const char *place);
/* Writes and returns the place of the user's absolute |path|. A link at its end is not followed. */
const char *outward_links_locate(const struct outward_links *links, const char *path,
                                 char place[PATH_BYTES]);
/* Returns the name of the link in whose target |place| lies, or NULL. Sets the |rest| of |place|
 * behind that target: "" or "/a/b". */
const char *outward_links_find(const struct outward_links *links, const char *place,
                               const char **rest);
/* True if the tree has the folder |place| only for the targets in it, and so lacks its other files.
 * |folder| is that of the run. */
bool outward_links_is_partial(const struct outward_links *links, const char *folder,
                              const char *place);
void outward_links_fini(struct outward_links *links);

#endif
