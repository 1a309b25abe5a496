/* SPDX-License-Identifier: BSD-3-Clause */
/* Searches, and words a failure. */
#include "os/child_find.h"

#include "base/str.h"
#include "os/revalidate.h"
#include "os/spawn.h"
#include "system/filesystem.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static void explain_unfit(const char *path, char error[CHILD_ERROR_BYTES])
{
    struct stat status;
    const bool is_directory = stat(path, &status) == 0 && S_ISDIR(status.st_mode);
    str_format(error, CHILD_ERROR_BYTES, "%s %s", path,
               is_directory ? "is a directory; name the program in it"
                            : "is not executable; compile it, or allow it with `chmod +x`");
}

static void explain_missing(const char *file, const char *search, char error[CHILD_ERROR_BYTES])
{
    char directory[CHILD_PATH_BYTES];
    if (!strchr(file, '/'))
        str_format(error, CHILD_ERROR_BYTES,
                   "no program \"%s\" in %s; put it there, give its full path or \"./%s\", or name "
                   "its directory with ep= in the hostfile",
                   file, search, file);
    else if (access(file, F_OK) != 0 && errno == EACCES)
        str_format(error, CHILD_ERROR_BYTES,
                   "no permission to reach %s; check the permissions of its directories", file);
    else if (file[0] != '/' && getcwd(directory, sizeof(directory)))
        str_format(error, CHILD_ERROR_BYTES,
                   "no program \"%s\" in %s, the working directory of the daemon; give its full "
                   "path",
                   file, directory);
    else
        str_format(error, CHILD_ERROR_BYTES,
                   "no program %s; check the path, or copy the program to this host", file);
}

enum child_result child_find(const struct child_request *request, char *path, size_t size_bytes,
                             char error[CHILD_ERROR_BYTES])
{
    const char *search = request->search ? request->search : "";
    if ((request->find_elsewhere && request->find_elsewhere(request, path, size_bytes)) ||
        spawn_find(request->file, search, path, size_bytes) == 0)
        return CHILD_STARTED;
    if (spawn_find_any(request->file, search, path, size_bytes) == 0)
        explain_unfit(path, error);
    else
        explain_missing(request->file, search, error);
    return CHILD_NO_FILE;
}

const char *child_script(const struct child_request *request)
{
    const char *first = request->argv ? request->argv[0] : NULL;
    const char *name = program_last_name(request->file);
    const bool is_interpreter = str_equal(name, "sh") || str_equal(name, "bash") ||
                                program_interpreter_folder(name);
    return is_interpreter && first && *first != '-' && strchr(first, '/') ? first : NULL;
}

static void revalidate_unless_local(const char *path)
{
    if (filesystem_kind(path) != FILESYSTEM_LOCAL)
        revalidate_path(path);
}

/* A program with |found.files| was compared with the spawner's. The default directory is left
 * alone, or no task could start while the home is away. */
void child_revalidate(const struct child_request *request, struct errand *errand)
{
    const char *directory = request->directory && *request->directory ? request->directory : NULL;
    const char *script = child_script(request);
    char path[CHILD_PATH_BYTES];
    if (!strchr(request->file, '/'))
        revalidate_program(request->file, request->search);
    else if (!request->found.files || !*request->found.files)
        revalidate_unless_local(request->file);
    if (directory) {
        errand->path = directory;
        revalidate_unless_local(directory);
    }
    if (script) {
        const bool is_below = directory && *script != '/';
        errand->path = script;
        str_format(path, sizeof(path), "%s%s%s", is_below ? directory : "", is_below ? "/" : "",
                   script);
        revalidate_unless_local(path);
    }
}
