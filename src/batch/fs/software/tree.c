/* SPDX-License-Identifier: BSD-3-Clause */
/* The directories above a root count as listed, and show only the way to it. */
#include "fs/software/tree.h"

#include "base/mem.h"
#include "base/program.h"
#include "fs/software/settings.h"
#include "run/util/tree.h"

#include <string.h>

enum { DIRECTORY_MODE = S_IFDIR | 0755 };

static char *keep_text(const char *text)
{
    char *copy = mem_strdup(text);
    need_memory(copy != nullptr);
    return copy;
}

static struct node *add_node(struct tree *tree, struct node *parent, const struct entry *entry)
{
    char path[PATH_BYTES] = "", led[PATH_BYTES];
    const uint64_t number = TREE_TOP + tree->nodes.count;
    struct node *node = entry_make(&tree->nodes, number, sizeof(*node));
    if (parent)
        path_format(path, "%s/%s", parent->path, entry->name);
    *node = (struct node){.number = number, .entry = *entry, .path = keep_text(path)};
    node->entry.name = program_last_name(node->path);
    node->entry.target = "";
    if (S_ISLNK(entry->mode)) {
        node->entry.target = keep_text(settings_lead_link(tree->top, path, entry->target, led));
        node->entry.size_bytes = strlen(node->entry.target);
    }
    if (parent)
        need_memory(map_put(&parent->children, path_key(entry->name), node) == 0);
    return node;
}

void tree_add_root(struct tree *tree, const char *root)
{
    char name[PATH_BYTES];
    const struct entry directory = {.name = name, .mode = DIRECTORY_MODE};
    if (tree->nodes.count == 0)
        add_node(tree, nullptr, &directory)->is_listed = true;
    struct node *node = tree_node(tree, TREE_TOP);
    for (size_t length; *(root += strspn(root, "/")); root += length) {
        if (!node->is_listed)
            return;
        length = strcspn(root, "/");
        path_format(name, "%.*s", (int)length, root);
        struct node *child = tree_child(node, name);
        node = child ? child : add_node(tree, node, &directory);
        node->is_listed |= !child;
    }
    map_fini(&node->children); /* the way to an earlier root inside this one */
    node->is_listed = false;
}

struct node *tree_node(const struct tree *tree, uint64_t number)
{
    return map_get(&tree->nodes, number);
}

void tree_add_child(struct tree *tree, struct node *directory, const struct entry *entry)
{
    add_node(tree, directory, entry)->is_listed = true;
}

void tree_fill(struct tree *tree, struct node *directory, struct rd entries)
{
    for (struct entry entry; entry_take(&entries, &entry);)
        add_node(tree, directory, &entry);
    directory->is_listed = true;
}

struct node *tree_child(const struct node *directory, const char *name)
{
    struct node *child = map_get(&directory->children, path_key(name));
    return child && str_equal(child->entry.name, name) ? child : nullptr;
}

/* One link says of a directory that its subdirectories are not counted, which find(1) heeds. */
struct stat tree_status(const struct node *node, uid_t user, gid_t group)
{
    const struct timespec time = timespec_of_ns(node->entry.mtime_ns);
    return (struct stat){.st_ino = node->number,
                         .st_mode = node->entry.mode,
                         .st_nlink = 1,
                         .st_uid = user,
                         .st_gid = group,
                         .st_size = (off_t)node->entry.size_bytes,
                         .st_blocks = (blkcnt_t)((node->entry.size_bytes + 511) / 512),
                         .st_atim = time,
                         .st_mtim = time,
                         .st_ctim = time};
}
