/* SPDX-License-Identifier: BSD-3-Clause */
/* The system's files are those of the Open MPI that the user's PATH leads to. */
#include "console/mpirun/parameter_files.h"

#include "base/program.h"
#include "console/mpirun/parameters.h"
#include "console/tasks/paths.h"
#include "run/util/file.h"
#include "system/file.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { FILE_BYTES_MAX = 1 << 20 };

static void read_parameters(const char *path, struct strbuf *list, struct strbuf *error)
{
    struct strbuf text = {0};
    const char *problem = file_read_text(path, FILE_BYTES_MAX, &text);
    if (problem)
        text_fail(error, "the MCA parameters in %s cannot be read: %s", path, problem);
    else
        parameters_add_file(list, path, strbuf_text(&text), getenv("HOME"));
    strbuf_fini(&text);
}

static void read_if_present(const char *directory, const char *name, struct strbuf *list,
                            struct strbuf *error)
{
    char path[PATH_BYTES];
    if (directory && access(path_format(path, "%s/%s", directory, name), F_OK) == 0)
        read_parameters(path, list, error);
}

/* Of these |paths|, between commas or colons, the first counts most. */
static void read_named(const char *paths, bool must_exist, struct strbuf *list,
                       struct strbuf *error)
{
    char path[PATH_BYTES];
    for (size_t end = strlen(paths); end > 0;) {
        size_t start = end;
        while (start > 0 && !strchr(",:", paths[start - 1]))
            start--;
        path_format(path, "%.*s", (int)(end - start), paths + start);
        if (*path && (must_exist || access(path, F_OK) == 0))
            read_parameters(path, list, error);
        end = start > 0 ? start - 1 : 0;
    }
}

/* Returns NULL for an Open MPI of the system's packages, or if there is none. */
static const char *find_own_directory(char directory[PATH_BYTES])
{
    char found[SPAWN_WHERE_BYTES_MAX], real[PATH_MAX];
    if (getenv("OPAL_SYSCONFDIR"))
        return getenv("OPAL_SYSCONFDIR");
    if (getenv("OPAL_PREFIX"))
        return path_format(directory, "%s/etc", getenv("OPAL_PREFIX"));
    if (!paths_find_along(getenv("PATH"), "ompi_info", found) || !realpath(found, real) ||
        str_has_prefix(real, "/usr/bin/"))
        return nullptr;
    return path_format(directory, "%.*s../etc", (int)(program_last_name(real) - real), real);
}

void parameter_files_read(const struct strbuf *given, struct strbuf *defaults,
                          struct strbuf *forced, struct strbuf *error)
{
    char directory[PATH_BYTES];
    const char *own = find_own_directory(directory), *system = own ? own : "/etc/openmpi";
    const char *instead = parameters_find(given, "mca_base_param_files mca_param_files");
    const char *further = parameters_find(given, "mca_base_param_file_prefix");
    if (instead) {
        read_named(instead, false, defaults, error);
    } else {
        read_if_present(system, "openmpi-mca-params.conf", defaults, error);
        read_if_present(system, "prte-mca-params.conf", defaults, error);
        read_if_present(own ? nullptr : "/etc/prrte", "prte-mca-params.conf", defaults, error);
        read_if_present(getenv("HOME"), ".openmpi/mca-params.conf", defaults, error);
        read_if_present(getenv("HOME"), ".prte/mca-params.conf", defaults, error);
    }
    if (further)
        read_named(further, true, defaults, error);
    read_if_present(system, "openmpi-mca-params-override.conf", forced, error);
}
