/* SPDX-License-Identifier: BSD-3-Clause */
/* Searches as ld.so(8) does, since asking the loader would cost each task a process. Where it
 * cannot tell, it adds the directory. */
#include "pvmd/tasks/own_library.h"

#include "base/command_words.h"
#include "base/each.h"
#include "base/elf.h"
#include "base/program.h"
#include "pvmd/hosts/bundle_cache.h"
#include "pvmd/hosts/bundle_make.h"
#include "system/mapped_file.h"
#include "wire/msgs.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define LIBRARY "libpvm3.so.3"
/* The symbol by which a library tells its protocol. */
#define MARK MARK_OF(PROTOCOL_VERSION)
#define MARK_OF(number) MARK_QUOTED(number)
#define MARK_QUOTED(number) "pvmi_protocol_" #number
#define ORIGIN "$ORIGIN"

static char own_file[PATH_MAX]; /* "" if the installation has no shared library */
static struct stat own_status;
static const char *links; /* the daemon's directory */

void own_library_locate(const char *own_path, const struct host_dir *dir)
{
    links = dir->path;
    if (bundle_cache_folder())
        str_format(own_file, sizeof(own_file), "%s/lib/" LIBRARY, bundle_cache_folder());
    else if (!bundle_find_member(own_path, BUNDLE_LIBRARY, own_file))
        *own_file = '\0';
    if (stat(own_file, &own_status) < 0)
        *own_file = '\0';
}

/* ---- the search ---- */

enum finding { FINDS_NONE, FINDS_OURS, FINDS_OTHER };

static enum finding judge_library(const char *path)
{
    struct stat status;
    if (stat(path, &status) < 0)
        return FINDS_NONE;
    if (status.st_dev == own_status.st_dev && status.st_ino == own_status.st_ino)
        return FINDS_OURS;
    struct mapped_file file = mapped_file_open(path);
    const bool is_ours = file.bytes && memmem(file.bytes, file.length, MARK, sizeof(MARK));
    mapped_file_close(&file);
    return is_ours ? FINDS_OURS : FINDS_OTHER;
}

/* Advances |*list| to its first directory that has the library, or else to its end. */
static enum finding search_list(const char **list, const char *program)
{
    char path[PATH_MAX], real[PATH_MAX];
    for (; *(*list += strspn(*list, ":")); *list += strcspn(*list, ":")) {
        const char *rest = *list;
        int origin_length = 0;
        if (str_has_prefix(rest, ORIGIN) && realpath(program, real)) {
            origin_length = (int)(program_last_name(real) - real) - 1;
            rest += strlen(ORIGIN);
        }
        str_format(path, sizeof(path), "%.*s%.*s/" LIBRARY, origin_length,
                   origin_length ? real : "", (int)strcspn(rest, ":"), rest);
        const enum finding finding = *path == '/' ? judge_library(path) : FINDS_NONE;
        if (finding != FINDS_NONE)
            return finding;
    }
    return FINDS_NONE;
}

/* For a program whose LD_LIBRARY_PATH has no library. */
static bool needs_directory(const char *program)
{
    struct mapped_file file = mapped_file_open(program);
    struct elf elf;
    const char *run_path = "";
    bool uses_pvm = false;
    const bool is_elf = elf_open(&elf, file.bytes, file.length);
    for (struct elf_name name = {0}; is_elf && elf_next_name(&elf, &name);) {
        uses_pvm |= name.tag == ELF_NEEDED && program_is_of_pvm(name.text);
        if (name.tag == ELF_RUNPATH || name.tag == ELF_RPATH)
            run_path = name.text;
    }
    const enum finding finding = uses_pvm ? search_list(&run_path, program) : FINDS_OURS;
    mapped_file_close(&file);
    return finding == FINDS_OTHER || (finding == FINDS_NONE && !program_is_in_system(own_file));
}

/* ---- the directory ---- */

/* The installation's own may have other libraries too, as in ~/.local or in conda. */
static const char *make_directory(struct arena *arena)
{
    static const char *const names[] = {DIR_LIBRARY_LINKS};
    const char *bundle = bundle_cache_folder();
    if (bundle)
        return arena_format(arena, "%s/lib", bundle);
    char target[PATH_MAX], link[PATH_MAX];
    ARRAY_EACH(name, names, ARRAY_LEN(names)) {
        str_format(link, sizeof(link), "%s/%s", links, *name);
        if (access(link, F_OK) < 0 && access(bundle_beside(own_file, *name, target), F_OK) == 0 &&
            symlink(target, link) < 0 && access(link, F_OK) < 0)
            return nullptr;
    }
    return links;
}

const char *own_library_variable(struct arena *arena, const char *program, const char *given)
{
    const char *list = given ? given : "", *rest = list;
    const enum finding finding = *own_file ? search_list(&rest, program) : FINDS_OURS;
    if (finding == FINDS_OURS || (finding == FINDS_NONE && !needs_directory(program)))
        return nullptr;
    const char *directory = make_directory(arena);
    if (!directory)
        return nullptr;
    if (finding == FINDS_NONE)
        return arena_format(arena, LOADER_PATH "%s%s%s", list, *list ? ":" : "", directory);
    return arena_format(arena, LOADER_PATH "%.*s%s:%s", (int)(rest - list), list, directory, rest);
}
