/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts `pvm-run --hold`, and waits for its end. */
#include "console/launch/folder_copies.h"

#include "console/commands/cmds.h"
#include "publish/host_table.h"
#include "run/util/text.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

static pid_t holder_pid;
static FILE *holder;
static bool has_table;

bool folder_copies_open(struct launch *launch)
{
    struct strbuf words = {0};
    size_t size_bytes;
    int ends[2];
    text_addf(&words, "run%c--hold%c-S", 0, 0);
    HOST_TABLE_EACH(host) {
        text_addf(&words, "%s,", host->hi_name);
        set_add(&launch->used_hosts, (uint32_t)host->hi_tid);
    }
    launch->compared_count = launch->used_hosts.count;
    text_addf(&words, "%c--%c", 0, 0);
    for (char **word = launch->argv; *word; word++)
        if (!str_has_prefix(*word, ":::"))
            words_add(&words, *word);
    if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends) < 0 || (holder_pid = fork()) < 0) {
        perror("pvm: pvm-run cannot be started; see `ulimit -a`");
        exit(1);
    }
    if (holder_pid == 0) {
        close(ends[0]);
        dup2(ends[1], STDIN_FILENO);
        dup2(ends[1], STDOUT_FILENO);
        close(ends[1]);
        helper_exec(0, NULL, (int)words_count(&words), words_array(&words));
        _exit(1);
    }
    close(ends[1]);
    strbuf_fini(&words);
    holder = fdopen(ends[0], "r");
    need_memory(holder != NULL);
    has_table = getdelim(&launch->folders, &size_bytes, '\0', holder) > 0 && feof(holder);
    return has_table;
}

bool folder_copies_close(struct launch *launch)
{
    int status = 1;
    fclose(holder);
    waitpid(holder_pid, &status, 0);
    free(launch->folders);
    if (status != 0 && has_table)
        out_explain("not all files of --copy-folder have come back");
    return status == 0;
}
