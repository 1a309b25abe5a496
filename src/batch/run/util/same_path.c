/* SPDX-License-Identifier: BSD-3-Clause */
/* Turns the names of a folder into mounts. */
#include "run/util/same_path.h"

#include "base/hash.h"
#include "base/mem.h"
#include "base/mounted.h"
#include "run/util/folder.h"
#include "run/util/tree.h"
#include "settings/places.h"
#include "system/descriptors.h"
#include "system/file.h"
#include "system/private_mount.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define REFUSAL "--same-path cannot work on that host: %s, or use --copy-folder instead"

bool same_path_is_needed(const struct strbuf *names, const char *copy)
{
    WORDS_EACH(name, names)
        if (*name == '/' && !folder_has_name(copy, name))
            return true;
    return false;
}

/* Hosts may share the place for state. */
static const char *note_of(const char *notes, const char *path, char note[PATH_BYTES])
{
    char host[256] = "";
    gethostname(host, sizeof(host) - 1);
    return path_format(note, "%s/%016" PRIx64, notes, hash_text(path_key(host), path));
}

void same_path_note(const char *path)
{
    char notes[PATH_BYTES], note[PATH_BYTES];
    struct strbuf refusals = {0};
    if (!file_mode(path) &&
        (places_find(PLACE_STATE, SAME_PATH_NOTES, notes) ||
         places_make(PLACE_STATE, &(size_t){0}, SAME_PATH_NOTES, 0, notes, &refusals)))
        (void)!symlink(path, note_of(notes, path, note));
    strbuf_fini(&refusals);
}

bool same_path_read_note(const char *note, char path[PATH_BYTES])
{
    char own[PATH_BYTES];
    const ssize_t length = readlink(note, path, PATH_BYTES - 1);
    path[MAX_OF(length, 0)] = '\0';
    return *path == '/' && str_equal(strrchr(note, '/'), note_of("", path, own));
}

static int mount_copy(const struct strbuf *names, const char *copy, enum same_path_use use,
                      struct strbuf *error)
{
    char path[PATH_BYTES];
    struct strbuf paths = {0}, cause = {0};
    WORDS_EACH(name, names)
        if (*folder_path_of(name, path) == '/')
            words_add(&paths, path);
    WORDS_EACH(each, &paths)
        same_path_note(each);
    const char **list = (const char **)words_array(&paths);
    const struct private_mount wish = {
        .folder = copy, .paths = list, .joins = use == SAME_PATH_SHARED};
    const int status = private_mount_make(&wish, &cause);
    if (status < 0)
        text_fail(error, REFUSAL, strbuf_text(&cause));
    mem_free((void *)list);
    strbuf_fini(&paths);
    strbuf_fini(&cause);
    return status;
}

int same_path_enter(const struct strbuf *names, const char *copy, enum same_path_use use,
                    struct strbuf *error)
{
    if (same_path_is_needed(names, copy) && mount_copy(names, copy, use, error) < 0)
        return -1;
    if (chdir(names->text) < 0)
        return text_fail(error, "cannot enter %s: %s; check its mode", names->text,
                         strerror(errno));
    return 0;
}

/* The child answers with one word, which is empty after a success. */
int same_path_try(const struct strbuf *names, const char *copy, struct strbuf *error)
{
    char answer[2 * PATH_BYTES] = "";
    int ends[2] = {-1, -1};
    ssize_t got;
    if (names->length > 0 && !same_path_is_needed(names, copy))
        return 0;
    const pid_t child = descriptors_pipe(ends) < 0 ? -1 : fork();
    if (child == 0) {
        struct strbuf refusal = {0};
        mount_copy(names, copy, SAME_PATH_ALONE, &refusal);
        _exit(write(ends[1], strbuf_text(&refusal), refusal.length + 1) < 0);
    }
    fd_close(&ends[1]);
    do
        got = read(ends[0], answer, sizeof(answer) - 1);
    while (got < 0 && errno == EINTR);
    fd_close(&ends[0]);
    while (child > 0 && waitpid(child, NULL, 0) < 0 && errno == EINTR)
        continue;
    same_path_release(names);
    if (got <= 0)
        return text_fail(error, REFUSAL,
                         "a trial was killed or could not start; try `unshare -rm true` there");
    return *answer ? text_fail(error, "%s", answer) : 0;
}

void same_path_release_one(const char *path)
{
    char stub[PATH_BYTES], notes[PATH_BYTES], note[PATH_BYTES];
    private_mount_release(path);
    if (private_mount_find_stub(path, stub, sizeof(stub)) == STUB_ABSENT &&
        places_find(PLACE_STATE, SAME_PATH_NOTES, notes))
        unlink(note_of(notes, path, note));
}

void same_path_release(const struct strbuf *names)
{
    char path[PATH_BYTES];
    WORDS_EACH(name, names)
        if (*folder_path_of(name, path) == '/')
            same_path_release_one(path);
}

static void release_note(void *context, const char *note, const char *name,
                         const struct stat *status)
{
    char path[PATH_BYTES], stub[PATH_BYTES];
    if (same_path_read_note(note, path) &&
        private_mount_find_stub(path, stub, sizeof(stub)) == STUB_UNUSED)
        same_path_release_one(path);
}

void same_path_release_noted(void)
{
    char notes[PATH_BYTES];
    if (places_find(PLACE_STATE, SAME_PATH_NOTES, notes))
        file_each(notes, release_note, nullptr);
}

/* Appends what getcwd() will give at |path|. The host may have links in the part that exists. */
static void add_real_path(const char *path, struct strbuf *view)
{
    char part[PATH_BYTES], real[PATH_BYTES];
    str_copy(part, sizeof(part), path);
    for (char *slash; !realpath(part, real); *slash = '\0')
        if (!(slash = strrchr(part, '/')))
            return;
    if (!str_equal(part, real))
        text_addf(view, "%s%s" MOUNTED_SEPARATOR, real, path + strlen(part));
}

void same_path_add_view(const struct strbuf *names, const char *copy, struct strbuf *view)
{
    char path[PATH_BYTES];
    text_addf(view, "%s" MOUNTED_SEPARATOR, copy);
    WORDS_EACH(name, names)
        if (*folder_path_of(name, path) == '/')
            text_addf(view, "%s" MOUNTED_SEPARATOR, path);
    add_real_path(names->text, view);
}

bool same_path_is_inside(void)
{
    char here[PATH_BYTES], outside[PATH_BYTES];
    const char *view = getenv(MOUNTED_VARIABLE);
    return view && getcwd(here, sizeof(here)) &&
           mounted_outside(view, here, outside, sizeof(outside)) == outside;
}

int same_path_execute(const char *view, char **argv)
{
    char copy[PATH_BYTES];
    struct strbuf names = {0}, error = {0};
    const char *at = view + strcspn(view, MOUNTED_SEPARATOR);
    path_format(copy, "%.*s", (int)(at - view), view);
    for (; *(at += strspn(at, MOUNTED_SEPARATOR)); at += strcspn(at, MOUNTED_SEPARATOR))
        text_addf(&names, "%.*s%c", (int)strcspn(at, MOUNTED_SEPARATOR), at, 0);
    if (mount_copy(&names, copy, SAME_PATH_ALONE, &error) == 0)
        execv(*argv, argv);
    fprintf(stderr, "pvm run: %s: %s\n", *argv, error.length > 0 ? error.text : strerror(errno));
    strbuf_fini(&names);
    strbuf_fini(&error);
    return EXIT_TROUBLE;
}

const char *same_path_pwd(const struct strbuf *names)
{
    const char *last = names->text;
    WORDS_EACH(name, names)
        if (*name == '/')
            last = name;
    return last;
}

const char *same_path_below(const struct strbuf *names, const char *path)
{
    char folder[PATH_BYTES];
    if (!names)
        return NULL;
    WORDS_EACH(name, names)
        if (*folder_path_of(name, folder) == '/' && path_lies_in(path, folder))
            return path + strlen(folder);
    return NULL;
}

void same_path_shorten(const struct strbuf *names, struct strbuf *path)
{
    const char *rest = same_path_below(names, strbuf_text(path));
    if (!rest)
        return;
    text_drop(path, (size_t)(rest - path->text) + strspn(rest, "/"));
    if (path->length == 0)
        text_addf(path, ".");
}
