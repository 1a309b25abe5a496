/* SPDX-License-Identifier: BSD-3-Clause */
/* An entry is a word: job, result, key and size in hexadecimal, then the path, with blanks. */
#include "runs/results/manifest.h"

#include "base/mem.h"
#include "run/util/tree.h"
#include "system/file.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

void manifest_add(struct strbuf *entries, uint64_t result_number, const struct returned_file *file)
{
    text_addf(entries, "%" PRIx64 " %" PRIx64 " %" PRIx64 " %" PRIx64 " %s%c", file->job,
              result_number, file->key, file->size_bytes, file->path, 0);
}

int manifest_append_words(const char *path, const char *words, size_t length)
{
    const int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, S_IRUSR | S_IWUSR);
    if (fd < 0)
        return -1;
    const int status = write_all(fd, words, length);
    close(fd);
    return status;
}

void manifest_read_words(const char *path, struct strbuf *words)
{
    file_read(path, SIZE_MAX, words);
    need_memory(!words->failed);
    while (words->length > 0 && words->text[words->length - 1])
        text_cut(words, words->length - 1);
}

static bool parse_entry(const char *entry, uint64_t *result_number, struct returned_file *file)
{
    uint64_t *const numbers[] = {&file->job, result_number, &file->key, &file->size_bytes};
    for (size_t i = 0; i < ARRAY_LEN(numbers); i++) {
        char *end;
        *numbers[i] = strtoull(entry, &end, 16);
        if (*end != ' ')
            return false;
        entry = end + 1;
    }
    file->path = entry;
    return true;
}

void manifest_list(const char *path, struct map *names)
{
    struct strbuf entries = {0};
    struct returned_file file;
    manifest_read_words(path, &entries);
    WORDS_EACH(entry, &entries)
        if (parse_entry(entry, &(uint64_t){0}, &file))
            set_add(names, path_key(file.path));
    strbuf_fini(&entries);
}

static bool is_there(const struct returned_file *file, bool is_at_rest)
{
    struct stat status;
    return lstat(file->path, &status) == 0 && (!is_at_rest || !S_ISREG(status.st_mode) ||
                                               (uint64_t)status.st_size >= file->size_bytes);
}

void manifest_find_missing(const char *path, const struct catalog *catalog, struct strbuf *missing,
                           struct strbuf *dropped)
{
    struct strbuf entries = {0};
    struct map seen = {0};
    manifest_read_words(path, &entries);
    char **words = words_array(&entries);
    for (size_t i = words_count(&entries); i-- > 0;) {
        struct returned_file file;
        uint64_t result_number;
        if (!parse_entry(words[i], &result_number, &file))
            continue;
        const struct catalog_job *job = catalog_job(catalog, file.job);
        const bool has_path = set_add(&seen, path_key(file.path));
        if (!set_add(&seen, file.key) || !has_path || !job || job->state == CATALOG_OPEN ||
            job->result_number != result_number || is_there(&file, catalog_is_over(catalog)))
            continue;
        words_add(result_number <= catalog->dropped_count ? dropped : missing, file.path);
    }
    mem_free((void *)words);
    map_fini(&seen);
    strbuf_fini(&entries);
}
