/* SPDX-License-Identifier: BSD-3-Clause */
/* A program is mapped, so only its tables are read. */
#include "run/util/folder_programs.h"

#include "base/elf.h"
#include "base/program.h"
#include "run/util/file.h"

#include <dirent.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

enum { ENTRIES_MAX = 300 };

/* The user may never start it, so a question must run none of its code: no loader of its own, and
 * no auditor. */
static bool is_plain_program(const struct elf *elf)
{
    if (!elf->interpreter || elf->interpreter >= elf->length)
        return false;
    const char *loader = (const char *)elf->bytes + elf->interpreter;
    return memchr(loader, '\0', elf->length - (size_t)elf->interpreter) &&
           program_is_in_system(loader) && str_has_prefix(program_last_name(loader), "ld") &&
           !elf_entry(elf, ELF_AUDIT) && !elf_entry(elf, ELF_DEPAUDIT);
}

void folder_programs_add(struct folder_programs *programs, const char *path)
{
    struct stat status = {0};
    struct elf elf;
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0)
        return;
    const size_t length = fstat(fd, &status) == 0 ? (size_t)status.st_size : 0;
    void *bytes = mmap(NULL, length, PROT_READ, MAP_PRIVATE, fd, 0);
    close(fd);
    if (bytes == MAP_FAILED)
        return;
    if (elf_open(&elf, bytes, length) && is_plain_program(&elf) &&
        set_add(&programs->needs, elf_hash_needs(&elf)))
        words_add(&programs->paths, path);
    munmap(bytes, length);
}

static void search_one(struct folder_programs *programs, const char *folder, struct strbuf *queue,
                       size_t *entries_left)
{
    char path[PATH_BYTES];
    struct stat status;
    DIR *stream = opendir(folder);
    if (!stream)
        return;
    for (const struct dirent *entry; *entries_left > 0 && (entry = readdir(stream));) {
        if (*entry->d_name == '.' ||
            lstat(path_format(path, "%s/%s", folder, entry->d_name), &status) < 0)
            continue;
        --*entries_left;
        if (S_ISDIR(status.st_mode))
            words_add(queue, path);
        else if (S_ISREG(status.st_mode) && (status.st_mode & S_IXUSR) &&
                 status.st_uid == geteuid())
            folder_programs_add(programs, path);
    }
    closedir(stream);
}

bool folder_programs_search(struct folder_programs *programs, const char *folder)
{
    char next[PATH_BYTES];
    struct strbuf queue = {0};
    size_t entries_left = ENTRIES_MAX;
    words_add(&queue, folder);
    for (size_t at = 0; at < queue.length && entries_left > 0; at += strlen(queue.text + at) + 1)
        search_one(programs, path_format(next, "%s", queue.text + at), &queue, &entries_left);
    strbuf_fini(&queue);
    return entries_left > 0;
}

void folder_programs_fini(struct folder_programs *programs)
{
    strbuf_fini(&programs->paths);
    map_fini(&programs->needs);
}
