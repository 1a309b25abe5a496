/* SPDX-License-Identifier: BSD-3-Clause */
/* A table of other programs' options. */
#include "run/options/unsupported.h"

#include "base/each.h"
#include "base/str.h"

#include <string.h>

static const struct {
    const char *names, *remedy;
} table[] = {
    {"i", "write -I {}"},
    {"l", "write -L 1"},
    {"s max-chars x exit show-limits max-line-length-allowed",
     "a command is filled up to 120,000 bytes, and --max-args limits its inputs"},
    {"E e eof", "cut the inputs with sed '/^END$/,$d'"},
    {"filter", "choose the inputs with grep or awk"},
    {"p interactive o open-tty tty tmux tmux-pane",
     "jobs have no terminal; --dry-run shows the commands"},
    {"load noswap memfree memsuspend limit", "limit the jobs with -j and --memory"},
    {"rpl parens extensionreplace er basenamereplace bnr dirnamereplace dnr "
     "basenameextensionreplace bner seqreplace slotreplace",
     "use {.} {/} {//} {/.} {#} {%} and --plus"},
    {"arg-sep arg-file-sep", "use ::: and ::::"},
    {"process-slot-var", "use {%} or $PVM_SLOT, which count from 1"},
    {"semaphore semaphore-name id semaphore-timeout st fg bg wait",
     "write the commands into a file, and run that with pvm run < FILE"},
    {"files output-as-files", "--results stores the output in files"},
    {"sql sql-master sql-worker sql-and-worker", "--log and --json record the jobs"},
    {"ctag ctag-string color colour color-failed colour-failed cf", "use --tag or --tagstring"},
    {"latest-line ll", "use --line-buffer"},
    {"J profile", "put the options on the command line"},
    {"record-env session", "jobs get the environment; export functions with export -f"},
    {"number-of-cpus number-of-cores number-of-threads number-of-sockets "
     "use-cpus-instead-of-cores use-cores-instead-of-threads use-sockets-instead-of-threads",
     "nproc counts the processors, and -j sets the jobs at a time"},
    {"ssh ssh-delay M controlmaster rsync-opts filter-hosts hostgroups hostgroup hgrp",
     "each host gets one daemon by ssh; see pvm_hostfile(5)"},
    {"onall", "run the command once for each host, with -S"},
    {"cat fifo", "let the program read /dev/stdin"},
    {"round-robin round tee shard bin group-by block-timeout bt",
     "--pipe gives each block to one new job"},
    {"regexp regex", "--recend and --recstart take plain text"},
    {"remove-rec-sep rrs", "let the job remove the separators, with sed or tr"},
    {"template tmpl", "let the job fill in the file with sed"},
    {"shell-quote", "use printf %q"},
    {"compress compress-program decompress-program total-jobs total no-keep-order D debug embed "
     "min-version shebang hashbang shell-completion tollef",
     "leave it out"},
};

bool option_names_match(const char *a, const char *b)
{
    for (;; a++, b++) {
        if (*a == '-')
            a++;
        if (*b == '-')
            b++;
        if (*a != *b || !*a)
            return *a == *b;
    }
}

const char *unsupported_remedy(const char *name)
{
    ARRAY_EACH(row, table, ARRAY_LEN(table)) {
        for (const char *at = row->names; *at; at += strspn(at, " ")) {
            char known[48];
            at += str_format(known, sizeof(known), "%.*s", (int)strcspn(at, " "), at);
            if (option_names_match(name, known))
                return row->remedy;
        }
    }
    return NULL;
}
