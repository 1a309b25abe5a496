/* SPDX-License-Identifier: BSD-3-Clause */
/* The host does not know her name of the library that has called dlopen(), so the search takes the
 * run paths of the program and of all its libraries. */
#include "run/verdict/plugins.h"

#include "base/elf.h"
#include "base/names.h"
#include "os/program_files.h"
#include "system/file.h"
#include "system/mapped_file.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Faster arithmetic, GPUs, profilers and MPI. */
static const char *const *const optional_libraries = NAMES(
    "libmkl", "libblas", "libopenblas", "libblis", "liblapack", "libflexiblas", "libiomp", "libomp",
    "libgomp", "libtbb", "libmemkind", "libnuma", "libcudart", "libcublas", "libcudnn", "libcufft",
    "libcusolver", "libcusparse", "libcurand", "libcupti", "libnccl", "libnvrtc", "libnvTools",
    "libamdhip", "libhipblas", "librocblas", "librocm", "libOpenCL", "libGL.", "libEGL.",
    "libvulkan", "libittnotify", "libmpi.", "libmpich.", "libpvm");

/* These choose among their own modules by what a computer has. */
static const char *const *const probing_callers = NAMES(
    "libpvm", "libmpi.", "libmpich.", "libopen-", "libpmix", "libhwloc", "libfabric", "libuc",
    "libomp", "libiomp", "libgomp", "libmkl", "libflexiblas", "libOpenCL", "libGL", "libEGL",
    "libvulkan", "libcrypto", "libgnutls", "libp11-kit", "libkrb5", "libsasl", "libgmodule",
    "libglib");

static bool has_version(const char *name)
{
    return strstr(program_last_name(name), ".so.") != nullptr;
}

static bool is_among(const char *path, const char *const *prefixes)
{
    const char *name = program_last_name(path);
    return loader_stays_on_host(name) || str_has_any_prefix(name, prefixes);
}

bool plugins_may_be_needed(const char *name, const char *caller)
{
    return !has_version(name) && !is_among(name, optional_libraries) &&
           !is_among(caller, probing_callers);
}

/* ---- the search ---- */

/* Writes and returns the first |length| bytes of |text|, with a leading $ORIGIN for |file|. */
static char *expand_origin(const char *text, size_t length, const char *file, char path[PATH_BYTES])
{
    for (const char *const *word = NAMES("$ORIGIN", "${ORIGIN}"); *word; word++) {
        if (str_has_prefix(text, *word))
            return path_format(path, "%.*s.%.*s", (int)(program_last_name(file) - file), file,
                               (int)(length - strlen(*word)), text + strlen(*word));
    }
    return path_format(path, "%.*s", (int)length, text);
}

/* |list| has colons, and belongs to |file|. */
static void add_directories(const char *list, const char *file, struct strbuf *directories)
{
    char path[PATH_BYTES];
    for (size_t length; list && *(list += strspn(list, ":")); list += length) {
        length = strcspn(list, ":");
        if (!words_have(directories, expand_origin(list, length, file, path)))
            words_add(directories, path);
    }
}

static void add_run_path(const char *path, struct strbuf *directories)
{
    struct mapped_file file = mapped_file_open(path);
    struct elf elf;
    const bool is_elf = elf_open(&elf, file.bytes, file.length);
    for (struct elf_name name = {}; is_elf && elf_next_name(&elf, &name);) {
        if (name.tag == ELF_RPATH || name.tag == ELF_RUNPATH)
            add_directories(name.text, path, directories);
    }
    mapped_file_close(&file);
}

/* The directories of the libraries themselves stand for those that the loader knows by itself. */
static void add_libraries(const char *program, const char *library_path, struct strbuf *directories)
{
    static struct program listed;
    char path[PATH_BYTES], *rest;
    struct loader_report report = {};
    struct arena arena = {};
    const struct program_search search = {.library_path = library_path, .report = &report};
    if (program_files_list(&listed, &arena, program, &search) == 0 && report.libraries) {
        for (char *line = strtok_r(report.libraries, "\n", &rest); line;
             line = strtok_r(nullptr, "\n", &rest)) {
            if (*line != '/')
                continue;
            add_run_path(line, directories);
            add_directories(
                path_format(path, "%.*s", (int)(program_last_name(line) - line - 1), line), line,
                directories);
        }
    }
    arena_fini(&arena);
}

static void join_directories(const struct strbuf *directories, struct strbuf *list)
{
    text_cut(list, 0);
    WORDS_EACH(directory, directories)
        text_addf(list, "%s%s", list->length > 0 ? ":" : "", directory);
}

static bool search_name(const char *name, const struct strbuf *directories, char path[PATH_BYTES])
{
    WORDS_EACH(directory, directories) {
        if (access(path_format(path, "%s/%s", directory, name), R_OK) == 0)
            return true;
    }
    return program_files_find_in_loader(name, path, PATH_BYTES);
}

static enum library_kind examine_library(const char *path, const char *library_path)
{
    struct mapped_file file = mapped_file_open(path);
    struct elf elf;
    enum library_kind kind = elf_open(&elf, file.bytes, file.length) ? LIBRARY_PLUGIN
                                                                     : LIBRARY_NONE;
    for (struct elf_name name = {}; kind == LIBRARY_PLUGIN && elf_next_name(&elf, &name);) {
        if (name.tag == ELF_SONAME && has_version(name.text))
            kind = LIBRARY_GENERAL;
    }
    mapped_file_close(&file);
    if (kind == LIBRARY_NONE || program_file_foreign(path) ||
        program_files_judge(path, library_path, nullptr) > LOADER_LACKS_SYMBOL)
        return LIBRARY_NONE;
    return kind;
}

struct plugin_search {
    const char *library_path;
    char found[PATH_BYTES];
};

static void examine_entry(void *context, const char *path, const char *name,
                          const struct stat *status)
{
    struct plugin_search *search = context;
    const char *ending = strrchr(name, '.');
    if (!*search->found && ending && str_equal(ending, ".so") && plugins_may_be_needed(name, "") &&
        examine_library(path, search->library_path) == LIBRARY_PLUGIN)
        str_copy(search->found, sizeof(search->found), path);
}

/* For a directory, |path| becomes that of a plug-in in it. */
static enum library_kind examine_path(char path[PATH_BYTES], const char *library_path)
{
    struct plugin_search search = {.library_path = library_path};
    if (!file_exists_in(path, "."))
        return examine_library(path, library_path);
    file_each(path, examine_entry, &search);
    str_copy(path, PATH_BYTES, search.found);
    return *path ? LIBRARY_LISTED : LIBRARY_NONE;
}

enum library_kind plugins_find(const struct fact *fact, char path[PATH_BYTES])
{
    char program[PATH_BYTES], name[PATH_BYTES];
    struct strbuf directories = {}, list = {};
    const size_t length = strcspn(fact->detail, "\n");
    if (!realpath(fact->path, program))
        str_copy(program, sizeof(program), fact->path);
    add_directories(getenv("LD_LIBRARY_PATH"), program, &directories);
    if (fact->detail[length])
        add_directories(fact->detail + length + 1, program, &directories);
    join_directories(&directories, &list);
    add_run_path(program, &directories);
    add_libraries(program, strbuf_text(&list), &directories);
    add_directories("/usr/lib:/lib", program, &directories);
    join_directories(&directories, &list);
    str_copy(path, PATH_BYTES, expand_origin(fact->detail, length, program, name));
    const bool is_found = strchr(name, '/') || search_name(name, &directories, path);
    const enum library_kind kind = is_found ? examine_path(path, list.text) : LIBRARY_NONE;
    strbuf_fini(&directories);
    strbuf_fini(&list);
    return kind;
}
