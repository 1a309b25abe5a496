/* SPDX-License-Identifier: BSD-3-Clause */
/* A written file has no known digest, so it is on the disk before it gets its name. */
#include "os/fitted.h"

#include "base/command_words.h"
#include "base/copies.h"
#include "base/each.h"
#include "base/elf_fit.h"
#include "base/environment.h"
#include "base/mem.h"
#include "system/file.h"
#include "system/load_hook.h"
#include "system/self.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { PATH_BYTES = FITTED_PATH_BYTES };

/* Passes over what is no file, such as the kernel's vdso. */
static int add_library(struct program *all, const char *name, const char *source)
{
    struct program_file file = {.name = name, .source = source};
    if (!source)
        return ENOMEM;
    if (all->count == PROGRAM_FILES_MAX)
        return E2BIG;
    program_file_stat(&file);
    if (file.size_bytes > 0)
        all->files[all->count++] = file;
    return 0;
}

static int complete_libc(struct program *all, struct arena *arena)
{
    const size_t index = program_find_library(all, libc_parts->name);
    if (index == 0)
        return 0;
    const char *libc = all->files[index].source;
    /* NOLINTNEXTLINE(*NullPointerArithm): only the file at index 0 has no source */
    const int folder_length = (int)(program_last_name(libc) - libc);
    int failure = 0;
    ARRAY_EACH(part, libc_parts, LIBC_PARTS)
        if (!failure && !program_find_library(all, part->name))
            failure = add_library(all, part->name,
                                  arena_format(arena, "%.*s%s", folder_length, libc, part->name));
    return failure;
}

int fitted_list_libraries(struct loader_report *report, struct arena *arena, struct program *all)
{
    char *rest;
    *all = (struct program){.copy = PROGRAM_OF_SYSTEM, .kind = "", .is_complete = true};
    int failure = add_library(all, "/" LOADER_NAME, report->loader);
    if (all->count == 0 || !report->libraries)
        return ENOEXEC;
    for (char *text = report->libraries; !failure; text = NULL) {
        const char *name = strtok_r(text, "\n", &rest);
        const char *source = name ? strtok_r(NULL, "\n", &rest) : NULL;
        if (!source)
            return complete_libc(all, arena);
        if (!strchr(name, '/') && !str_equal(source, report->loader) && !program_is_of_pvm(name) &&
            !loader_stays_on_host(name))
            failure = add_library(all, name, source);
    }
    return failure;
}

bool fitted_is_program(const char *path)
{
    char entry[PATH_BYTES];
    str_format(entry, sizeof(entry), "%.*s..", (int)(program_last_name(path) - path), path);
    return program_is_copy(path) && file_exists_in(entry, PROGRAM_BORROWED);
}

static bool is_self_fitted;

static void look_at_self(void)
{
    char own[PATH_BYTES];
    is_self_fitted = self_program(own, sizeof(own)) && strstr(own, "/" COPY_FITTED "/pvm");
}

bool fitted_is_self(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, look_at_self);
    return is_self_fitted;
}

bool fitted_find_entry(const char *libraries, char entry[FITTED_PATH_BYTES])
{
    str_format(entry, PATH_BYTES, "%.*s", (int)program_entry_length(libraries), libraries);
    return *entry && file_exists_in(entry, PROGRAM_BORROWED);
}

const char *fitted_program_in(const char *entry, char path[FITTED_PATH_BYTES])
{
    struct strbuf text = {0};
    struct program program;
    str_format(path, PATH_BYTES, "%s/description", entry);
    if (file_read(path, SIZE_MAX, &text) == 0 && program_read(&program, text.text, text.length))
        str_format(path, PATH_BYTES, "%s/bin/%s", entry, program_last_name(program.files->name));
    strbuf_fini(&text);
    return path;
}

/* ---- starts in place ---- */

int fitted_spawn(const struct spawn_plan *plan, const char *helper, const char *settings,
                 pid_t *pid)
{
    const char *const first[] = {helper, LOAD_OPTION, settings, plan->path};
    const size_t count = str_list_length((const char *const *)plan->argv);
    char **argv = mem_calloc(ARRAY_LEN(first) + count + 1, sizeof(*argv));
    if (!argv)
        return ENOMEM;
    memcpy(argv, first, sizeof(first));
    memcpy(argv + ARRAY_LEN(first), plan->argv, count * sizeof(*argv));
    struct spawn_plan changed = *plan;
    changed.path = helper;
    changed.argv = argv;
    const int failure = spawn_process(&changed, pid);
    mem_free((void *)argv);
    return failure;
}

bool fitted_needs_helper(const struct spawn_plan *plan, bool asks_loader)
{
    char entry[PATH_BYTES];
    const char *libraries = environment_value((const char *const *)plan->environment, LOADER_PATH);
    if (load_hook_length == 0 || program_is_of_pvm(plan->path))
        return false;
    if (fitted_is_self() ||
        (libraries && !program_is_copy(plan->path) && fitted_find_entry(libraries, entry)))
        return true;
    return asks_loader && program_files_belong_to_user(plan->path, getenv("HOME")) &&
           program_files_judge(plan->path, libraries, plan->directory) != LOADER_ACCEPTS;
}

int fitted_spawn_task(const struct spawn_plan *plan, bool asks_loader, pid_t *pid)
{
    char own[PATH_BYTES], helper[PATH_BYTES];
    if (!fitted_needs_helper(plan, asks_loader) || !self_program(own, sizeof(own)))
        return spawn_process(plan, pid);
    str_format(helper, sizeof(helper), "%.*spvm-run", (int)(program_last_name(own) - own), own);
    return fitted_spawn(plan, helper, helper, pid);
}

/* ---- writing ---- */

static bool is_intact(const char *path, const void *bytes, size_t length)
{
    struct strbuf found = {0};
    const bool is_equal = access(path, X_OK) == 0 && file_read(path, length, &found) == 0 &&
                          found.length == length && memcmp(strbuf_text(&found), bytes, length) == 0;
    strbuf_fini(&found);
    return is_equal;
}

int fitted_store(const char *path, const void *bytes, size_t length)
{
    const bool is_stored = is_intact(path, bytes, length) ||
                           (file_make_parents(path, 0700) == 0 &&
                            file_replace(path, bytes, length, FILE_SYNCED | FILE_EXECUTABLE) == 0);
    return is_stored ? 0 : errno;
}

/* |fit| may be NULL. */
static int copy_file(const char *from, const char *to, const struct elf_fit *fit)
{
    struct strbuf bytes = {0};
    int failure = file_read(from, SIZE_MAX, &bytes);
    if (!failure && fit && !elf_fit(&bytes, fit))
        failure = ENOEXEC;
    if (!failure)
        failure = fitted_store(to, strbuf_text(&bytes), bytes.length);
    strbuf_fini(&bytes);
    return failure;
}

int fitted_write(const struct fitted_copy *copy)
{
    const char *libraries[PROGRAM_FILES_MAX + LIBC_PARTS + 1] = {0};
    char loader[PATH_BYTES];
    size_t count = 0;
    for (; copy->libraries && copy->libraries[count] && count < PROGRAM_FILES_MAX; count++)
        libraries[count] = copy->libraries[count];
    ARRAY_EACH(part, libc_parts, LIBC_PARTS)
        if (copy->libc && part->is_linked && file_exists_in(copy->libc, part->name))
            libraries[count++] = part->name;
    str_format(loader, sizeof(loader), "%s/" LOADER_NAME, copy->libc ? copy->libc : "");
    return copy_file(
        copy->original, copy->path,
        &(struct elf_fit){copy->libc ? loader : NULL, copy->run_path, libraries, copy->yields});
}

int fitted_copy_file(const char *from, const char *to)
{
    return copy_file(from, to, NULL);
}

int fitted_link(const char *from, const char *to)
{
    struct stat wanted, present;
    if (stat(from, &wanted) < 0)
        return errno;
    if (stat(to, &present) == 0 && present.st_dev == wanted.st_dev &&
        present.st_ino == wanted.st_ino)
        return 0;
    return file_make_parents(to, 0700) == 0 && link(from, to) == 0 ? 0 : copy_file(from, to, NULL);
}

struct filling {
    const char *folder;
    int (*bring)(const char *from, const char *to);
    int failure;
};

static void bring_file(void *context, const char *path, const char *name, const struct stat *status)
{
    struct filling *filling = context;
    char to[PATH_BYTES];
    str_format(to, sizeof(to), "%s/%s", filling->folder, name);
    const int failure = filling->bring(path, to);
    if (failure && failure != ENOENT) /* a draft of another host may have gone */
        filling->failure = failure;
}

int fitted_fill(const char *folder, const char *from, int (*bring)(const char *, const char *))
{
    struct filling filling = {folder, bring, 0};
    file_each(from, bring_file, &filling);
    return filling.failure;
}
