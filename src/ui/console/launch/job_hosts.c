/* SPDX-License-Identifier: BSD-3-Clause */
/* Connects the console to the code with which a run brings in its hosts. */
#include "console/launch/job_hosts.h"

#include "base/mem.h"
#include "console/common/out.h"
#include "libpvm/private.h"

#include <pvm3.h>
#include <string.h>
#include <strings.h>

#pragma weak pvmi_hostfile /* the original's library lacks these */
#pragma weak pvmi_start_temporary

/* The options of `pvm run`, and mpirun's names for -H. */
static const struct {
    const char *word;
    bool is_file;
} options[] = {{"-H", true},           {"--hostfile", true}, {"-S", false},
               {"--hosts", false},     {"-hostfile", true},  {"-machinefile", true},
               {"--machinefile", true}};

int job_hosts_take(struct job_hosts *hosts, char **words)
{
    for (size_t i = 0; i < ARRAY_LEN(options); i++) {
        if (!str_has_prefix(*words, options[i].word))
            continue;
        const char *rest = *words + strlen(options[i].word);
        const bool is_letter = strlen(options[i].word) == 2;
        const char *value = NULL;
        if (!*rest)
            value = words[1]; /* -H FILE */
        else if (is_letter)
            value = rest; /* -HFILE */
        else if (*rest == '=')
            value = rest + 1; /* --hostfile=FILE */
        if (!value)
            continue;
        words_add(options[i].is_file ? &hosts->paths : &hosts->names, value);
        return *rest ? 1 : 2;
    }
    return 0;
}

bool job_hosts_are_named(const struct job_hosts *hosts)
{
    return hosts->paths.length > 0 || hosts->names.length > 0;
}

static void print_complaint(void *context, const char *line)
{
    ((struct job_hosts *)context)->has_complained = true;
    out_explain("%s", line);
}

bool job_hosts_open(struct job_hosts *hosts)
{
    struct strbuf error = {0};
    hosts->named = (struct named_hosts){
        .list = &hosts->list, .say = print_complaint, .context = hosts};
    if (job_hosts_are_named(hosts) && !pvmi_hostfile)
        text_fail(&error, "-H and -S need the library of this PVM; see `ldd` and LD_LIBRARY_PATH");
    hosts->named.hostfile = hostfiles_open(&hosts->files, &hosts->paths, &hosts->names,
                                           &hosts->list, &error);
    const bool is_read = error.length == 0;
    if (!is_read)
        out_explain("%s", error.text);
    else if (hosts->list.warning.length > 0)
        out_explain("%s", hosts->list.warning.text);
    strbuf_fini(&error);
    return is_read;
}

int job_hosts_start(const struct job_hosts *hosts, int argc, char **argv)
{
    char **words = allocate((size_t)argc + 2, sizeof(*words));
    memcpy(words, argv, (size_t)argc * sizeof(*words));
    if (hosts->named.hostfile)
        words[argc++] = (char *)hosts->named.hostfile;
    const int status = pvmi_start_temporary(argc, words);
    mem_free(words);
    return status;
}

void job_hosts_add(struct job_hosts *hosts, bool is_new)
{
    if (!job_hosts_are_named(hosts))
        return;
    const int report = pvm_setopt(PvmAutoErr, 0);
    if (named_hosts_await_turn())
        named_hosts_add(&hosts->named, is_new);
    pvm_setopt(PvmAutoErr, report);
    hostfiles_close(&hosts->files); /* now, or a killed job would leave the temporary file */
    hosts->files.is_temporary = false;
}

/* Compares the list with the hosts that are present, because a listed name may be this host's. */
bool job_hosts_check(const struct job_hosts *hosts)
{
    struct pvmhostinfo *present;
    int count = 0;
    bool wants_any = false;
    if (!hosts->has_complained || pvm_config(&count, NULL, &present) < 0)
        return true;
    const int own = pvm_tidtohost(pvm_mytid());
    for (size_t i = 0; i < hosts->list.count; i++) {
        const struct listed_host *host = &hosts->list.hosts[i];
        bool is_own = host->kind == LISTED_HERE;
        for (int j = 0; j < count; j++) {
            const bool is_named = strcasecmp(present[j].hi_name, host->name.text) == 0;
            if (present[j].hi_tid != own && (is_named || host->kind == LISTED_NAMELESS))
                return true;
            is_own |= is_named;
        }
        wants_any |= !is_own;
    }
    if (wants_any)
        out_explain("none of the other hosts has joined, so nothing is started; `pvm check HOST` "
                    "finds the cause, and without -H and -S the program runs here");
    return !wants_any;
}

void job_hosts_release(const struct job_hosts *hosts)
{
    if (hosts->named.added.length > 0)
        named_hosts_release(&hosts->named);
}

void job_hosts_fini(struct job_hosts *hosts)
{
    hostfiles_close(&hosts->files);
    host_list_fini(&hosts->list);
    strbuf_fini(&hosts->named.added);
    strbuf_fini(&hosts->paths);
    strbuf_fini(&hosts->names);
}
