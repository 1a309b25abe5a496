/* SPDX-License-Identifier: BSD-3-Clause */
/* A path may have come to lead elsewhere, so a new pin must have the inode of the old one. */
#include "fs/directory/nodes.h"

#include "base/mem.h"
#include "os/limits.h"
#include "run/util/system.h"
#include "system/descriptors.h"
#include "system/file.h"
#include "system/served_file.h"

#include <string.h>

enum { FILE_PINS_MAX = 256, FILE_PIN_US = 2 * US_PER_S };

/* A file system may give the inode of a removed file to one of another kind. */
static uint64_t device_and_kind(const struct stat *status)
{
    return (uint64_t)status->st_dev << 16 | (status->st_mode & S_IFMT);
}

static struct pin_queue *queue_of(struct nodes *nodes, const struct node *node)
{
    return S_ISDIR(node->kind) ? &nodes->directories : &nodes->files;
}

static void leave_queue(struct nodes *nodes, struct node *node)
{
    if (!list_is_empty(&node->link))
        queue_of(nodes, node)->count--;
    list_remove(&node->link);
}

static void note_use(struct nodes *nodes, struct node *node)
{
    leave_queue(nodes, node);
    if (node->hold_count > 0)
        return;
    node->used_us = now_us();
    list_push_back(&queue_of(nodes, node)->nodes, &node->link);
    queue_of(nodes, node)->count++;
}

static void free_if_unused(struct nodes *nodes, struct node *node)
{
    if (node->lookup_count > 0 || node->hold_count > 0)
        return;
    leave_queue(nodes, node);
    map_remove(&nodes->by_number, node->number);
    map_remove2(&nodes->by_file, node->device_and_kind, node->inode);
    fd_close(&node->pin);
    strbuf_fini(&node->path);
    mem_free(node);
}

bool nodes_open(struct nodes *nodes, const char *root, uint64_t first_number)
{
    struct stat status;
    const size_t limit = (size_t)MIN_OF(limits_raise_files(), (uint64_t)INT32_MAX);
    *nodes = (struct nodes){.next_number = first_number,
                            .files.count_max = MIN_OF(limit / 8, (size_t)FILE_PINS_MAX),
                            .directories.count_max = limit / 4};
    list_init(&nodes->files.nodes);
    list_init(&nodes->directories.nodes);
    int pin = served_pin(AT_FDCWD, path_format(nodes->root_path, "%s/.", root));
    if (pin < 0 || fstat(pin, &status) < 0) {
        fd_close(&pin);
        return false;
    }
    served_locate(pin, nodes->root_path, sizeof(nodes->root_path));
    nodes->root = nodes_add(nodes, pin, &status);
    nodes_hold(nodes, nodes->root);
    return true;
}

struct node *nodes_add(struct nodes *nodes, int pin, const struct stat *status)
{
    struct node *node = map_get2(&nodes->by_file, device_and_kind(status), status->st_ino);
    if (!node) {
        node = entry_make(&nodes->by_number, nodes->next_number, sizeof(*node));
        *node = (struct node){.number = nodes->next_number++,
                              .device_and_kind = device_and_kind(status),
                              .inode = status->st_ino,
                              .kind = status->st_mode & S_IFMT,
                              .pin = -1};
        list_init(&node->link);
        need_memory(map_put2(&nodes->by_file, node->device_and_kind, node->inode, node) == 0);
    }
    fd_close(&node->pin);
    node->pin = pin;
    node->lookup_count++;
    note_use(nodes, node);
    return node;
}

/* The path of the root itself may lead into our own mount. */
static bool pin_again(const struct nodes *nodes, struct node *node)
{
    struct stat status;
    const char *path = strbuf_text(&node->path);
    if (path_lies_in(path, nodes->root_path)) {
        path += strlen(nodes->root_path);
        path += strspn(path, "/");
    }
    node->pin = served_pin(nodes->root->pin, path);
    if (node->pin >= 0 && fstat(node->pin, &status) == 0 && status.st_ino == node->inode &&
        device_and_kind(&status) == node->device_and_kind)
        return true;
    if (node->pin >= 0 || errno == ENOENT || errno == ENOTDIR)
        errno = ESTALE;
    fd_close(&node->pin);
    return false;
}

struct node *nodes_get(struct nodes *nodes, uint64_t number)
{
    struct node *node = map_get(&nodes->by_number, number);
    errno = ESTALE;
    if (!node || (node->pin < 0 && !pin_again(nodes, node)))
        return nullptr;
    note_use(nodes, node);
    return node;
}

void nodes_forget(struct nodes *nodes, uint64_t number, uint64_t lookup_count)
{
    struct node *node = map_get(&nodes->by_number, number);
    if (!node)
        return;
    node->lookup_count -= MIN_OF(lookup_count, node->lookup_count);
    free_if_unused(nodes, node);
}

void nodes_hold(struct nodes *nodes, struct node *node)
{
    node->hold_count++;
    leave_queue(nodes, node);
}

void nodes_release(struct nodes *nodes, struct node *node)
{
    node->hold_count--;
    note_use(nodes, node);
    free_if_unused(nodes, node);
}

static void trim_queue(struct nodes *nodes, struct pin_queue *queue, uint64_t oldest_us)
{
    char path[PATH_BYTES];
    LIST_EACH_ENTRY(struct node, node, &queue->nodes, link) {
        if (queue->count <= queue->count_max && node->used_us >= oldest_us)
            return;
        served_locate(node->pin, path, sizeof(path));
        text_cut(&node->path, 0);
        text_addf(&node->path, "%s", path);
        fd_close(&node->pin);
        leave_queue(nodes, node);
    }
}

int nodes_trim(struct nodes *nodes)
{
    const uint64_t now = now_us();
    trim_queue(nodes, &nodes->directories, 0);
    trim_queue(nodes, &nodes->files, now - MIN_OF(now, (uint64_t)FILE_PIN_US));
    return nodes->files.count > 0 ? FILE_PIN_US / US_PER_MS : -1;
}
