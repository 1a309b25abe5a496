/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The files that the kernel of a mount knows. A node stays with its file when another host renames
 * or removes that, since it has a pin (system/served_file.h).
 *
 * A pin also keeps the blocks of a removed file, and descriptors are limited. So a node that is not
 * in use gives its pin up, and is then found by its last path.
 */
#ifndef FS_DIRECTORY_NODES_H
#define FS_DIRECTORY_NODES_H

#include "base/list.h"
#include "run/util/file.h"

#include <sys/stat.h>

struct node {
    struct list link; /* in a queue, while it has a pin and is not held */
    uint64_t number, lookup_count, hold_count, used_us;
    uint64_t device_and_kind, inode;
    mode_t kind;
    int pin;
    struct strbuf path; /* without a pin */
};

struct pin_queue {
    struct list nodes; /* the last used at the end */
    size_t count, count_max;
};

struct nodes {
    struct node *root;
    char root_path[PATH_BYTES];
    uint64_t next_number;
    struct map by_number, by_file;
    struct pin_queue files, directories;
};

/* The directory |root| gets the |first_number|. Returns false with errno. */
bool nodes_open(struct nodes *nodes, const char *root, uint64_t first_number);
/* Counts a look-up of the file that has this |pin| and |status|, and takes the pin over. */
struct node *nodes_add(struct nodes *nodes, int pin, const struct stat *status);
/* Returns it with a pin, which lasts until nodes_trim(); or nullptr with errno. */
struct node *nodes_get(struct nodes *nodes, uint64_t number);
void nodes_forget(struct nodes *nodes, uint64_t number, uint64_t lookup_count);
/* A node that is held keeps its pin. */
void nodes_hold(struct nodes *nodes, struct node *node);
void nodes_release(struct nodes *nodes, struct node *node);
/* Gives up old pins. Returns in how many milliseconds to call it again, or -1. */
int nodes_trim(struct nodes *nodes);

#endif
