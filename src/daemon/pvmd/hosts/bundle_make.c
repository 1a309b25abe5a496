/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds the parts of a bundle, and joins them. */
#include "pvmd/hosts/bundle_make.h"

#include "base/each.h"
#include "base/elf.h"
#include "base/program.h"
#include "base/version.h"
#include "deploy/portable.h"
#include "system/file.h"
#include "system/library.h"
#include "pvmd/root.h"

#include <dirent.h>
#include <errno.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#define STATIC_FOLDER "../lib/pvm3/agent/"

struct making {
    const char *own_path;
    struct bundle_originals *originals; /* NULL = the files are read */
    struct bundle bundle;
    struct strbuf *content, *problem;
};

char *bundle_beside(const char *own_path, const char *name, char path[PATH_MAX])
{
    const char *slash = strrchr(own_path, '/');
    str_format(path, PATH_MAX, "%.*s/%s", slash ? (int)(slash - own_path) : 0, own_path, name);
    return path;
}

static bool add_file(struct making *making, const char *path, size_t *bytes)
{
    const size_t before = making->content->length;
    const int failure = file_read(path, BUNDLE_BYTES_MAX, making->content);
    if (failure)
        strbuf_addf(making->problem, "%s: %s", path, strerror(failure));
    *bytes = making->content->length - before;
    return !failure;
}

/* ---- a static daemon ---- */

static bool find_static(const struct making *making, size_t member, char path[PATH_MAX])
{
    char name[PATH_MAX];
    str_format(name, sizeof(name), STATIC_FOLDER "%s%s%s", bundle_members[member].prefix,
               making->bundle.processor, bundle_members[member].suffix);
    return access(bundle_beside(making->own_path, name, path), F_OK) == 0;
}

/* Returns false also if the daemon at |path| is a whole bundle, which gets no second index. */
static bool add_static(struct making *making, char path[PATH_MAX])
{
    struct bundle whole;
    char release[BUNDLE_RELEASE_BYTES];
    if (!add_file(making, path, &making->bundle.member_bytes[0]))
        return false;
    if (bundle_is_stale(strbuf_text(making->content), making->content->length, release)) {
        strbuf_addf(making->problem,
                    "its lib/pvm3/agent/%s is of PVM %s; replace it with that of " PVM_RELEASE
                    ", or run `make agents` again",
                    program_last_name(path), release);
        return false;
    }
    if (bundle_index_read(&whole, making->content->text, making->content->length) == 0) {
        if (!str_equal(whole.processor, making->bundle.processor))
            strbuf_addf(making->problem, "%s must be named pvmd-%s", path, whole.processor);
        return false;
    }
    for (size_t i = 1; i < BUNDLE_MEMBERS; i++)
        if (find_static(making, i, path) &&
            !add_file(making, path, &making->bundle.member_bytes[i]))
            return false;
    return true;
}

/* ---- this program ---- */

bool bundle_own_processor(char name[BUNDLE_PROCESSOR_BYTES])
{
    struct utsname host;
    return uname(&host) >= 0 && bundle_name_processor(name, host.sysname, host.machine);
}

bool bundle_find_member(const char *own_path, size_t member, char path[PATH_MAX])
{
    /* Where an installation or a wheel has the members, from the folder of this program. */
    static const char *const folders[] = {"", PVM_LIBDIR_FROM_BIN "/pvm3/", PVM_LIBDIR_FROM_BIN "/",
                                          "../lib/"};
    const struct bundle_member *wanted = &bundle_members[member];
    const char *file = member >= BUNDLE_FIRST_MPI ? wanted->suffix + 1
                                                  : program_last_name(wanted->unpacked);
    char name[PATH_MAX];
    if (member == 0)
        return str_copy(path, PATH_MAX, own_path) == 0;
    for (size_t i = 0; i < ARRAY_LEN(folders); i++) {
        str_format(name, sizeof(name), "%s%s", folders[i], file);
        if (access(bundle_beside(own_path, name, path), F_OK) == 0)
            return true;
    }
    return false;
}

void bundle_originals_open(struct bundle_originals *originals, const char *own_path)
{
    char path[PATH_MAX];
    *originals = (struct bundle_originals){.own_path = own_path};
    for (size_t i = 0; i < BUNDLE_MEMBERS; i++)
        if (bundle_find_member(own_path, i, path) && stat(path, &originals->statuses[i]) == 0)
            originals->files[i] = mapped_file_hold(path);
}

void bundle_originals_close(struct bundle_originals *originals)
{
    for (size_t i = 0; i < BUNDLE_MEMBERS; i++)
        mapped_file_close(&originals->files[i]);
}

/* As by `cp`. The mapping then shows the new bytes, or none. */
static bool is_overwritten(const char *path, const struct stat *original)
{
    struct stat now;
    return stat(path, &now) == 0 && now.st_dev == original->st_dev &&
           now.st_ino == original->st_ino &&
           (now.st_size != original->st_size || now.st_mtime != original->st_mtime);
}

/* Appends the |member| to |content|, unless the installation lacks it. Returns 0 or an errno
 * value, with the file in |path|. */
static int read_member(const struct making *making, size_t member, struct strbuf *content,
                       char path[PATH_MAX])
{
    struct bundle_originals *originals = making->originals;
    const bool exists = bundle_find_member(making->own_path, member, path);
    if (!originals)
        return exists ? file_read(path, BUNDLE_BYTES_MAX, content) : 0;
    if (!originals->files[member].bytes)
        return 0;
    if (exists && is_overwritten(path, &originals->statuses[member]))
        return ESTALE;
    if (!mapped_file_extend(&originals->files[member], (size_t)originals->statuses[member].st_size))
        return ENOMEM;
    strbuf_add(content, originals->files[member].bytes, originals->files[member].length);
    return 0;
}

static bool pad_to_blocks(struct making *making, size_t *bytes)
{
    static const char zeros[BUNDLE_BLOCK_BYTES];
    const size_t padding = -*bytes % BUNDLE_BLOCK_BYTES;
    strbuf_add(making->content, zeros, padding);
    *bytes += padding;
    return !making->content->failed;
}

static bool add_members(struct making *making, size_t first, size_t end)
{
    char path[PATH_MAX];
    for (size_t i = first; i < end; i++) {
        const size_t before = making->content->length;
        const int failure = read_member(making, i, making->content, path);
        if (failure)
            strbuf_addf(making->problem, "%s: %s", path, strerror(failure));
        making->bundle.member_bytes[i] = making->content->length - before;
        if (failure || !pad_to_blocks(making, &making->bundle.member_bytes[i]))
            return false;
    }
    return true;
}

static bool note_needs(struct making *making, size_t offset, size_t bytes)
{
    const char *odd = portable_add_needs(&making->bundle, making->content->text + offset, bytes);
    if (odd)
        strbuf_addf(making->problem,
                    "pvmd needs %s, which is one library too many or has an "
                    "unusual name",
                    odd);
    return !odd;
}

/* Adds the console and pvm-fs, unless one of their libraries cannot be found from here. */
static bool add_optional_programs(struct making *making)
{
    char path[PATH_MAX];
    for (size_t i = BUNDLE_CONSOLE; i < BUNDLE_FIRST_MPI; i++) {
        struct strbuf program = {0};
        struct bundle alone = {0};
        bool can_travel = read_member(making, i, &program, path) == 0 && program.length > 0 &&
                          !portable_add_needs(&alone, program.text, program.length);
        ARRAY_EACH(need, alone.needs, alone.need_count)
            can_travel &= library_path(need->name) != NULL;
        strbuf_fini(&program);
        if (can_travel && !add_members(making, i, i + 1))
            return false;
    }
    return true;
}

/* The other members need no library that the daemon and these programs do not. */
static bool add_needs(struct making *making)
{
    struct bundle *bundle = &making->bundle;
    for (size_t i = 0, offset = 0; i < BUNDLE_FIRST_MPI; offset += bundle->member_bytes[i++]) {
        if ((i == 0 || i >= BUNDLE_CONSOLE) && !note_needs(making, offset, bundle->member_bytes[i]))
            return false;
    }
    for (struct bundle_need *need = bundle->needs; need < bundle->needs + bundle->need_count;
         need++) {
        const size_t offset = making->content->length;
        const char *path = library_path(need->name);
        if (!path)
            strbuf_addf(making->problem, "this system does not tell where %s lies", need->name);
        if (!path || !add_file(making, path, &need->bytes) ||
            !pad_to_blocks(making, &need->bytes) || !note_needs(making, offset, need->bytes))
            return false;
    }
    return true;
}

static bool rewrite_parts(struct making *making)
{
    for (struct bundle_part part = {0}; bundle_next_part(&making->bundle, &part);) {
        if (!portable_rewrite(&making->bundle, making->content->text + part.offset, part.bytes,
                              part.run_path) &&
            part.offset == 0 && making->bundle.need_count > 0) {
            strbuf_addf(making->problem, "the run path has been removed from %s", making->own_path);
            return false;
        }
    }
    return true;
}

static bool add_own(struct making *making)
{
    struct elf elf;
    if (!add_members(making, 0, BUNDLE_CONSOLE))
        return false;
    if (!elf_open(&elf, making->content->text, making->bundle.member_bytes[0])) {
        strbuf_addf(making->problem, "the daemon of this system cannot take its libraries along");
        return false;
    }
    return add_optional_programs(making) && add_members(making, BUNDLE_FIRST_MPI, BUNDLE_MEMBERS) &&
           add_needs(making) && rewrite_parts(making);
}

/* ---- entry points ---- */

/* Appends the index if the parts |are_added|. Returns false if there is a problem. */
static bool finish_bundle(struct making *making, bool are_added)
{
    char index[BUNDLE_INDEX_BYTES];
    if (are_added) {
        bundle_index_write(&making->bundle, index);
        strbuf_add(making->content, index, sizeof(index));
    }
    if (making->content->failed && making->problem->length == 0)
        strbuf_addf(making->problem, "%s", strerror(ENOMEM));
    return making->problem->length == 0 && !making->problem->failed;
}

bool bundle_make_of(struct strbuf *content, struct bundle_originals *originals,
                    struct strbuf *problem)
{
    struct making making = {.own_path = originals->own_path,
                            .originals = originals,
                            .content = content,
                            .problem = problem};
    return bundle_own_processor(making.bundle.processor) &&
           finish_bundle(&making, add_own(&making));
}

bool bundle_make(struct strbuf *content, const char *own_path, const char *processor,
                 struct strbuf *problem)
{
    struct making making = {.own_path = own_path, .content = content, .problem = problem};
    char path[PATH_MAX], own[BUNDLE_PROCESSOR_BYTES];
    str_copy(making.bundle.processor, sizeof(making.bundle.processor), processor);
    const bool is_static = find_static(&making, 0, path);
    if (!is_static && (!bundle_own_processor(own) || !str_equal(own, processor))) {
        strbuf_addf(problem, "there is no %s", path);
        if (bundle_own_processor(own))
            strbuf_addf(problem, ", and this computer's kind is %s", own);
        return false;
    }
    return finish_bundle(&making, is_static ? add_static(&making, path) : add_own(&making));
}

void bundle_each_processor(const char *own_path,
                           void (*visit)(const char *own_path, const char *processor))
{
    const char *prefix = bundle_members[0].prefix;
    char path[PATH_MAX], own[BUNDLE_PROCESSOR_BYTES] = "";
    if (bundle_own_processor(own))
        visit(own_path, own);
    DIR *listing = opendir(bundle_beside(own_path, STATIC_FOLDER, path));
    if (!listing)
        return;
    for (const struct dirent *entry; (entry = readdir(listing));)
        if (str_has_prefix(entry->d_name, prefix) &&
            !str_equal(entry->d_name + strlen(prefix), own))
            visit(own_path, entry->d_name + strlen(prefix));
    closedir(listing);
}
