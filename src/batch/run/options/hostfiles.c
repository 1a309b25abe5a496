/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds and reads files of hosts, and writes the one that the daemon gets. */
#include "run/options/hostfiles.h"

#include "base/mem.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* GNU parallel also looks among its settings, and has three short names. */
static const char *find(const char *name, char path[PATH_BYTES])
{
    if (str_equal(name, ".."))
        return parallel_file("sshloginfile", path);
    if (str_equal(name, ".") || str_equal(name, "-"))
        name = *name == '.' ? "/etc/parallel/sshloginfile" : "/dev/stdin";
    if (access(name, F_OK) == 0 || access(parallel_file(name, path), F_OK) < 0)
        str_copy(path, PATH_BYTES, name);
    return path;
}

static void read_hosts(struct hostfiles *files, const char *name, struct host_list *host_list,
                       struct strbuf *error)
{
    const char *path = find(name, files->path);
    struct strbuf text = {0};
    struct stat status;
    if (read_file(path, &text) < 0 || stat(path, &status) < 0) {
        text_fail(error, "hostfile %s: %s; -H takes a file, -S takes names", path, strerror(errno));
    } else if (strlen(strbuf_text(&text)) < text.length) {
        text_fail(error, "hostfile %s is not plain text, perhaps UTF-16; save it as UTF-8", path);
    } else {
        host_list_add_file(host_list, path, strbuf_text(&text));
        host_list->is_rewritten |= !S_ISREG(status.st_mode) || str_has_prefix(path, "/dev/");
    }
    strbuf_fini(&text);
}

static void write_hosts(struct hostfiles *files, const struct strbuf *text, struct strbuf *error)
{
    str_format(files->path, PATH_BYTES, "%s/pvm-hosts.XXXXXX", temporary_folder());
    const int fd = mkstemp(files->path);
    files->is_temporary = fd >= 0;
    if (fd < 0 || write_all(fd, text->text, text->length) < 0 || close(fd) < 0)
        fail_to_write(error, temporary_folder());
}

static void make_inputs(struct hostfiles *files, struct options *options, struct strbuf *error)
{
    static char mark[] = ":::";
    struct host_list *host_list = &options->host_list;
    if (*options->sources || options->arg_files.length > 0 || options->copies ||
        options->template.words.length == 0 || options_group_inputs(options) ||
        options_have_blocks(options) || options->resumes)
        text_fail(error, "--nonall runs a command once on each host of -S and -H; give it a "
                         "command, and no inputs, -n or --resume");
    if (host_list->count == 0)
        host_list_add_list(host_list, ":");
    files->inputs = allocate(host_list->count + 2, sizeof(*files->inputs));
    files->inputs[0] = mark;
    for (size_t i = 0; i < host_list->count; i++)
        files->inputs[i + 1] = host_list->hosts[i].login.text;
    options->sources = files->inputs;
    options->shuffles = false;
}

/* GNU parallel leaves this computer out unless it is named. */
static void decide_on_local(struct options *options)
{
    bool lacks_local = options->has_logins;
    for (size_t i = 0; i < options->host_list.count; i++)
        lacks_local &= options->host_list.hosts[i].kind == LISTED_NAMED;
    options->no_local |= lacks_local && options->is_gnu;
    options->adds_local = lacks_local && !options->no_local && !options->is_nonall;
}

int hostfiles_open(struct hostfiles *files, struct options *options, struct strbuf *error)
{
    struct host_list *host_list = &options->host_list;
    WORDS_EACH(name, &options->hostfiles)
        read_hosts(files, name, host_list, error);
    WORDS_EACH(name, &options->hosts) {
        if (str_equal(name, "..") || str_equal(name, "-"))
            read_hosts(files, name, host_list, error);
        else
            host_list_add_list(host_list, name);
    }
    if (host_list->is_rewritten && error->length == 0)
        write_hosts(files, &host_list->text, error);
    options->hostfile = *files->path ? files->path : NULL;
    decide_on_local(options);
    if (options->is_nonall)
        make_inputs(files, options, error);
    return error->length > 0 ? -1 : 0;
}

void hostfiles_close(struct hostfiles *files)
{
    if (files->is_temporary)
        unlink(files->path);
    mem_free(files->inputs);
}
