/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the folders, and makes no system call for a link that is right. */
#include "run/files/kept_links.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LINKS "/links"

enum { MANY_FILES = 500 };

struct sifting {
    struct kept_links *links;
    struct baseline *baseline; /* gets what stays; may be NULL */
    size_t top_length;         /* of the path of the folder */
};

static struct stat status_of(const struct inventory_entry *entry)
{
    return (struct stat){.st_mode = S_IFREG | read_only_mode(entry),
                         .st_size = (off_t)entry->size_bytes,
                         .st_mtim = timespec_of_ns(entry->mtime_ns)};
}

/* Returns 0 unless the mirror has the file as it is listed. */
static ino_t find_inode(struct kept_links *links, const struct inventory_entry *entry)
{
    char path[PATH_BYTES];
    struct stat status;
    ino_t *inode = entry_make(&links->inodes, entry->end, sizeof(*inode));
    if (!*inode && lstat(mirror_path(links->mirror, entry, path), &status) == 0 &&
        status.st_mode == (S_IFREG | read_only_mode(entry)) &&
        (uint64_t)status.st_size == entry->size_bytes && file_mtime_ns(&status) == entry->mtime_ns)
        *inode = status.st_ino;
    return *inode;
}

static bool is_mirrors_file(struct kept_links *links, const struct inventory_entry *entry,
                            ino_t inode)
{
    struct stat status = status_of(entry);
    status.st_ino = inode;
    return mirror_has_seen(links->mirror, entry, &status) || find_inode(links, entry) == inode;
}

static void note_kept(struct baseline *baseline, const struct inventory_entry *entry,
                      const char *path, const struct stat *status)
{
    if (!baseline)
        return;
    struct known *known = baseline_note(baseline, path + baseline->top.length, status,
                                        entry->digest);
    known->mtime_ns = entry->mtime_ns;
    known->is_listed = true;
    known->is_read_only = !known->is_folder;
    baseline->has_read_only |= known->is_read_only;
}

static void sift_folder(const struct sifting *sifting, const char *folder);

/* Returns false if |path| must go. A program does, because the daemon may bring another build. */
static bool sift_entry(const struct sifting *sifting, const char *path, ino_t inode)
{
    struct kept_links *links = sifting->links;
    struct inventory_entry entry;
    if (!inventory_find(links->inventory, links->index, path + sifting->top_length + 1, &entry) ||
        inventory_followed(&entry, NULL))
        return false;
    struct stat status = status_of(&entry);
    if (entry.kind == INVENTORY_FOLDER) {
        if (!S_ISDIR(file_mode(path)) || chmod(path, (mode_t)entry.permissions | S_IRWXU) < 0 ||
            lstat(path, &status) < 0)
            return false;
        note_kept(sifting->baseline, &entry, path, &status);
        sift_folder(sifting, path);
        return true;
    }
    if (!read_only_has(links->read_only, &entry) || entry.permissions & S_IXUSR ||
        !is_mirrors_file(links, &entry, inode))
        return false;
    note_kept(sifting->baseline, &entry, path, &status);
    return true;
}

static void sift_folder(const struct sifting *sifting, const char *folder)
{
    char path[PATH_BYTES];
    DIR *listing = opendir(folder);
    if (!listing)
        return;
    for (const struct dirent *each; (each = readdir(listing));)
        if (!str_equal(each->d_name, ".") && !str_equal(each->d_name, "..") &&
            !sift_entry(sifting, path_format(path, "%s/%s", folder, each->d_name), each->d_ino))
            file_remove_tree(path);
    closedir(listing);
}

void kept_links_take(struct kept_links *links, const char *scratch, const char *folder,
                     struct baseline *baseline)
{
    char kept[PATH_BYTES], own[PATH_BYTES];
    const mode_t mode = file_mode(folder);
    const char *name = folder + baseline->top.length;
    if (links->taken_count == 0)
        rename(path_format(kept, "%s" LINKS, links->mirror->path),
               path_format(own, "%s" LINKS, scratch));
    if (rename(path_format(own, "%s" LINKS "/%u", scratch, links->taken_count++), folder) < 0)
        return;
    chmod(folder, mode & 07777);
    baseline_forget(baseline, name);
    baseline_note(baseline, name, &(struct stat){.st_mode = mode}, (struct digest){0});
    sift_folder(&(struct sifting){links, baseline, strlen(folder)}, folder);
}

bool kept_links_are_many(const struct kept_links *links)
{
    size_t count = 0;
    INVENTORY_EACH(entry, links->inventory)
        if (read_only_has(links->read_only, &entry) && ++count == MANY_FILES)
            return true;
    return false;
}

/* A job may have left a symbolic link in the place of the folder. */
void kept_links_keep(struct kept_links *links, const char *folder)
{
    char path[PATH_BYTES];
    if (!realpath(folder, path) || !str_equal(path, folder))
        return;
    sift_folder(&(struct sifting){links, NULL, strlen(folder)}, folder);
    mkdir(path_format(path, "%s" LINKS, links->mirror->path), S_IRWXU);
    rename(folder, path_format(path, "%s" LINKS "/%u", links->mirror->path, links->kept_count++));
}

void kept_links_fini(struct kept_links *links)
{
    map_free_values(&links->inodes);
}
