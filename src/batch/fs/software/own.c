/* SPDX-License-Identifier: BSD-3-Clause */
/* The agent is outside the namespace, and so finds the host's entries at their usual paths. */
#include "fs/software/own.h"

#include "base/names.h"
#include "run/util/tree.h"
#include "system/descriptors.h"
#include "system/file.h"
#include "system/private_mount.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <string.h>
#include <unistd.h>

/* None of her directories has the sticky bit here. */
enum { MOUNT_POINT_MODE = S_IFDIR | S_ISVTX | 0555 };

static const char *const of_data[OWN_DATA_DIRECTORIES] = {"/opt", "/usr", "/usr/local",
                                                          "/usr/local/share", "/usr/share"};
static const char *const *const of_programs = NAMES("/usr/local/sbin", "/usr/local/bin",
                                                    "/usr/sbin", "/usr/bin");
/* Patterns for those in which the loader may look when her cache lacks a library. */
static const char *const *const of_libraries = NAMES("/usr/local/lib", "/usr/lib", "/usr/lib64",
                                                     "/usr/lib/*-linux-*");

/* ---- in the agent ---- */

enum contents { CONTENTS_NONE, CONTENTS_DATA, CONTENTS_PROGRAMS, CONTENTS_LIBRARIES };

static enum contents contents_of(const struct own_view *view, const char *path)
{
    for (size_t i = 0; view->aside && i < ARRAY_LEN(of_data); i++) {
        if (str_equal(path, of_data[i]))
            return CONTENTS_DATA;
    }
    if (!view->aside || !view->shows_code)
        return CONTENTS_NONE;
    for (const char *const *pattern = of_libraries; *pattern; pattern++) {
        if (fnmatch(*pattern, path, FNM_PATHNAME) == 0)
            return CONTENTS_LIBRARIES;
    }
    return is_one_of(path, of_programs) ? CONTENTS_PROGRAMS : CONTENTS_NONE;
}

bool own_is_ready(const struct own_view *view, struct listings *listings, const char *path)
{
    bool is_ready = true;
    if (contents_of(view, path) != CONTENTS_PROGRAMS)
        return true;
    for (const char *const *directory = of_programs; *directory; directory++) {
        if (!listings_get(listings, *directory))
            is_ready = false;
    }
    return is_ready;
}

struct addition {
    const struct own_view *view;
    struct tree *tree;
    struct node *directory;
    enum contents contents;
    struct map her_programs; /* a set; the host's must not come before them in PATH */
};

static void gather_her_programs(struct listings *listings, struct map *programs)
{
    for (const char *const *directory = of_programs; *directory; directory++) {
        struct rd entries = text_reader(&listings_get(listings, *directory)->entries);
        for (struct entry entry; entry_take(&entries, &entry);)
            set_add(programs, path_key(entry.name));
    }
}

static bool is_shown(const struct addition *addition, const char *name, mode_t mode)
{
    if (tree_child(addition->directory, name))
        return false;
    if (S_ISDIR(mode))
        return addition->contents == CONTENTS_DATA;
    if (addition->contents == CONTENTS_LIBRARIES && !strstr(name, ".so."))
        return false;
    return (S_ISREG(mode) || S_ISLNK(mode)) &&
           !map_get_flags(&addition->her_programs, path_key(name));
}

static void add_entry(void *context, const char *path, const char *name, const struct stat *status)
{
    const struct addition *addition = context;
    char target[PATH_BYTES];
    if (!is_shown(addition, name, status->st_mode))
        return;
    const struct entry entry = {.name = name,
                                .target = path_format(target, "%s%s", addition->view->aside, path),
                                .mode = S_ISDIR(status->st_mode) ? MOUNT_POINT_MODE
                                                                 : S_IFLNK | ACCESSPERMS,
                                .mtime_ns = file_mtime_ns(status)};
    tree_add_child(addition->tree, addition->directory, &entry);
}

void own_add_entries(const struct own_view *view, struct listings *listings, struct tree *tree,
                     struct node *directory)
{
    struct addition addition = {view, tree, directory, contents_of(view, directory->path), {}};
    if (addition.contents == CONTENTS_PROGRAMS)
        gather_her_programs(listings, &addition.her_programs);
    if (addition.contents != CONTENTS_NONE)
        file_each(directory->path, add_entry, &addition);
    map_fini(&addition.her_programs);
}

/* ---- in the anchor ---- */

void own_set_aside(struct own_directories *own, const char *place, struct strbuf *error)
{
    char path[PATH_BYTES];
    for (size_t i = 0; i < ARRAY_LEN(of_data); i++)
        own->fds[i] = open(of_data[i], O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    for (const char *const *root = NAMES("/opt", "/usr"); *root && error->length == 0; root++) {
        const struct private_mount wish = {
            .folder = *root,
            .paths = (const char *const[]){path_format(path, "%s%s", place, *root), nullptr},
            .is_read_only = true};
        if (file_exists_in(*root, ".") && tree_make(path) == 0)
            (void)private_mount_add(&wish, error);
    }
}

struct mounting {
    const char *directory;
    struct strbuf *error;
};

static void mount_entry(void *context, const char *path, const char *name,
                        const struct stat *status)
{
    const struct mounting *mounting = context;
    char point[PATH_BYTES];
    const struct private_mount wish = {
        .folder = path,
        .paths = (const char *const[]){path_format(point, "%s/%s", mounting->directory, name),
                                       nullptr}};
    if (S_ISDIR(status->st_mode) && mounting->error->length == 0 &&
        file_mode(point) == MOUNT_POINT_MODE)
        (void)private_mount_add(&wish, mounting->error);
}

/* The descriptors lead to the covered directories, in which the user may be able to write. */
void own_mount_directories(struct own_directories *own, struct strbuf *error)
{
    for (size_t i = 0; i < ARRAY_LEN(of_data); i++) {
        if (own->fds[i] >= 0 && fchdir(own->fds[i]) == 0)
            file_each(".", mount_entry, &(struct mounting){of_data[i], error});
        fd_close(&own->fds[i]);
    }
}
