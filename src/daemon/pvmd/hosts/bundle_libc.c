/* SPDX-License-Identifier: BSD-3-Clause */
/* Packs and installs the C library of a bundle. */
#include "pvmd/hosts/bundle_libc.h"

#include "base/copies.h"
#include "base/each.h"
#include "deploy/portable.h"
#include "os/fitted.h"
#include "pvmd/hosts/bundle_make.h"
#include "system/file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static bool follows_bundle(const char *name)
{
    return loader_is_of_libc(name) || portable_is_left_out(name);
}

static int pack_files(struct strbuf *content, const struct program *all)
{
    static const char zeros[BUNDLE_BLOCK_BYTES];
    char parts[BUNDLE_BLOCK_BYTES] = "";
    size_t length = 0;
    strbuf_add(content, zeros, sizeof(zeros));
    ARRAY_EACH(file, all->files, all->count) {
        const char *name = program_last_name(file->name);
        const size_t skip = content->length / BUNDLE_BLOCK_BYTES;
        if (!follows_bundle(name))
            continue;
        const int failure = file_read(file->source, BUNDLE_BYTES_MAX, content);
        if (failure)
            return failure;
        strbuf_add(content, zeros, -content->length % BUNDLE_BLOCK_BYTES);
        length += str_format(parts + length, sizeof(parts) - length,
                             " " LOADER_LIBC_FOLDER "/%s:%zu:%zu", name, skip,
                             content->length / BUNDLE_BLOCK_BYTES - skip);
    }
    if (content->failed)
        return ENOMEM;
    str_format(content->text, BUNDLE_BLOCK_BYTES, "%zu%s\n", content->length, parts);
    return 0;
}

static int list_files(const char *own_path, struct arena *arena, struct program *files)
{
    struct loader_report report;
    const struct program_search search = {.library_path = getenv("LD_LIBRARY_PATH"),
                                          .report = &report};
    const int failure = program_files_list(files, arena, own_path, &search);
    return failure ? failure : fitted_list_libraries(&report, arena, files);
}

int bundle_libc_pack(struct strbuf *content, const char *own_path)
{
    struct arena arena = {0};
    struct program files;
    int failure = list_files(own_path, &arena, &files);
    if (!failure)
        failure = pack_files(content, &files);
    arena_fini(&arena);
    return failure;
}

int bundle_libc_copy(const char *folder, const char *own_path)
{
    char path[PATH_MAX];
    struct arena arena = {0};
    struct program files;
    int failure = list_files(own_path, &arena, &files);
    for (size_t i = 0; !failure && i < files.count; i++) {
        const char *name = program_last_name(files.files[i].name);
        str_format(path, sizeof(path), "%s/%s", folder, name);
        if (follows_bundle(name))
            failure = fitted_copy_file(files.files[i].source, path);
    }
    arena_fini(&arena);
    return failure;
}

/* The daemon comes last, so where that runs, all else is in place. */
int bundle_libc_install(const char *bundle, const char *libc)
{
    char folder[PATH_MAX], name[PATH_MAX], original[PATH_MAX], path[PATH_MAX];
    const struct fitted_copy copy = {original,
                                     path,
                                     bundle_beside(bundle, LOADER_LIBC_FOLDER, folder),
                                     "$ORIGIN/../" LOADER_LIBC_FOLDER ":$ORIGIN/../lib",
                                     NULL,
                                     false};
    int failure = fitted_fill(folder, libc, fitted_copy_file);
    for (size_t i = BUNDLE_MEMBERS; !failure && i-- > 0;) {
        const char *member = bundle_members[i].unpacked;
        if (strchr(member, '/') || access(bundle_beside(bundle, member, original), F_OK) < 0)
            continue;
        str_format(name, sizeof(name), COPY_FITTED "/%s", member);
        bundle_beside(bundle, name, path);
        failure = fitted_write(&copy);
    }
    return failure;
}
