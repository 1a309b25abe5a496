/* SPDX-License-Identifier: BSD-3-Clause */
/* Derives other options of a run from its hosts. */
#include "run/options/host_options.h"

#include "base/each.h"
#include "base/mem.h"

static void make_inputs(struct host_options *hosts, struct options *options, struct strbuf *error)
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
    hosts->inputs = allocate(host_list->count + 2, sizeof(*hosts->inputs));
    hosts->inputs[0] = mark;
    for (size_t i = 0; i < host_list->count; i++)
        hosts->inputs[i + 1] = host_list->hosts[i].login.text;
    options->sources = hosts->inputs;
    options->shuffles = false;
}

/* GNU parallel leaves this computer out unless it is named. */
static void decide_on_local(struct options *options)
{
    bool lacks_local = options->has_logins;
    ARRAY_EACH(host, options->host_list.hosts, options->host_list.count)
        lacks_local &= host->kind == LISTED_NAMED;
    options->no_local |= lacks_local && options->is_gnu;
    options->adds_local = lacks_local && !options->no_local && !options->is_nonall &&
                          !options->only_hosts;
}

void host_options_open(struct host_options *hosts, struct options *options, struct strbuf *error)
{
    options->hostfile = hostfiles_open(&hosts->files, &options->hostfiles, &options->hosts,
                                       &options->host_list, error);
    decide_on_local(options);
    if (options->is_nonall)
        make_inputs(hosts, options, error);
}

void host_options_close(struct host_options *hosts)
{
    hostfiles_close(&hosts->files);
    mem_free(hosts->inputs);
}
