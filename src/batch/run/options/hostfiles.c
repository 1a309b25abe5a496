/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds and reads files of hosts, and writes the one that the daemon gets. */
#include "run/options/hostfiles.h"

#include "hostfile/hostfile.h"
#include "system/file.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* GNU parallel also looks among its settings, and has three short names. */
static const char *find_hostfile(const char *name, char path[PATH_BYTES])
{
    if (str_equal(name, ".."))
        return parallel_file("sshloginfile", path);
    if (str_equal(name, ".") || str_equal(name, "-"))
        name = *name == '.' ? "/etc/parallel/sshloginfile" : "/dev/stdin";
    if (access(name, F_OK) == 0 || access(parallel_file(name, path), F_OK) < 0)
        str_copy(path, PATH_BYTES, name);
    return path;
}

/* Replaces |text| if it has a relative key file, and returns true then. */
static bool anchor_text(struct strbuf *text)
{
    char directory[PATH_BYTES];
    struct strbuf anchored = {0};
    const bool has_changed = host_lines_anchor(strbuf_text(text),
                                               getcwd(directory, sizeof(directory)), &anchored);
    need_memory(!anchored.failed);
    strbuf_fini(text);
    *text = anchored;
    return has_changed;
}

static void take_names(const char *names, struct host_list *host_list)
{
    struct strbuf text = {0};
    text_addf(&text, "%s", names);
    anchor_text(&text);
    host_list_add_list(host_list, strbuf_text(&text));
    strbuf_fini(&text);
}

static void read_hosts(struct hostfiles *files, const char *name, struct host_list *host_list,
                       struct strbuf *error)
{
    const char *path = find_hostfile(name, files->path);
    struct strbuf text = {0};
    struct stat status;
    const char *problem = file_read_text(path, HOSTFILE_BYTES_MAX, &text);
    if (problem) {
        text_fail(error, "hostfile %s: %s%s", path, problem,
                  errno == ENOENT ? "; -H takes a file, -S takes names" : "");
    } else {
        host_list->is_rewritten |= anchor_text(&text);
        host_list_add_file(host_list, path, strbuf_text(&text));
        host_list->is_rewritten |= stat(path, &status) < 0 || !S_ISREG(status.st_mode) ||
                                   str_has_prefix(path, "/dev/");
    }
    strbuf_fini(&text);
}

static void write_hosts(struct hostfiles *files, const struct strbuf *text, struct strbuf *error)
{
    str_format(files->path, PATH_BYTES, "%s/pvm-hosts.XXXXXX", temporary_folder());
    const int fd = mkstemp(files->path);
    files->is_temporary = fd >= 0;
    FILE *file = fd >= 0 ? fdopen(fd, "w") : NULL;
    const bool is_written = file && fputs(strbuf_text(text), file) >= 0;
    if (!file || fclose(file) != 0 || !is_written)
        fail_to_write(error, temporary_folder());
}

const char *hostfiles_open(struct hostfiles *files, const struct strbuf *paths,
                           const struct strbuf *hosts, struct host_list *host_list,
                           struct strbuf *error)
{
    WORDS_EACH(name, paths)
        read_hosts(files, name, host_list, error);
    WORDS_EACH(name, hosts) {
        if (str_equal(name, "..") || str_equal(name, "-"))
            read_hosts(files, name, host_list, error);
        else
            take_names(name, host_list);
    }
    if (host_list->count == 0 && host_list->origins.length > 0)
        text_addf(&host_list->warning,
                  "hostfile %s names no host to add, so this runs only here "
                  "and on hosts that were added before; write one name on each line",
                  files->path);
    if (host_list->is_rewritten && error->length == 0)
        write_hosts(files, &host_list->text, error);
    return *files->path ? files->path : NULL;
}

void hostfiles_close(struct hostfiles *files)
{
    if (files->is_temporary)
        unlink(files->path);
}
