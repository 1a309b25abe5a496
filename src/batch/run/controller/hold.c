/* SPDX-License-Identifier: BSD-3-Clause */
/* The input of a waiting job is an empty block, which the controller holds back. */
#include "run/controller/hold.h"

#include "base/environment.h"

#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

extern char **environ;

/* The tasks get the launcher's variables as they are. No venv is copied, so its path is right. */
static void warn_of_variables(const struct dispatch *dispatch)
{
    static const char *const of_venv[] = {"PATH=", "VIRTUAL_ENV=", "CONDA_", NULL};
    const bool has_venv = getenv("VIRTUAL_ENV") || getenv("CONDA_PREFIX");
    for (char **variable = environ; *variable; variable++)
        if (strstr(*variable, dispatch->plan->folders.text) && !environment_is_of_host(*variable) &&
            !(has_venv && str_has_any_prefix(*variable, of_venv)))
            display_say(dispatch->display,
                        "%.*s has the path of this folder, which leads to a host's own disk and "
                        "not to its copy; write a relative path",
                        (int)strcspn(*variable, "="), *variable);
}

void hold_take_folder(struct hold *hold, struct dispatch *dispatch, const struct job *job,
                      struct rd folder)
{
    const struct remote *remote = map_get(&dispatch->workers, job->worker);
    const char *host = remote->site.entry->name.text;
    if (remote->site.has_copy && remote->site.hello.node) {
        text_fail(dispatch->error,
                  "the compute nodes of %s do not share this folder, and only `pvm run` sends it "
                  "to nodes; work in a folder that they share, or leave that host out",
                  host);
        return;
    }
    if (remote->site.has_copy) {
        if (hold->copies.length == 0)
            warn_of_variables(dispatch);
        text_addf(&hold->copies, " %s:%.*s", host, (int)rd_left(&folder), folder.at);
    }
    text_addf(&hold->table, FOLDER_SEPARATOR "%s" FOLDER_SEPARATOR, host);
    text_add_rest(&hold->table, folder);
    hold->has_table = ++hold->host_count == dispatch->options->host_list.count;
    if (hold->has_table) {
        write_all(STDOUT_FILENO, hold->table.text, hold->table.length);
        shutdown(STDOUT_FILENO, SHUT_WR);
    }
}

void hold_take_failure(struct hold *hold, struct dispatch *dispatch, const struct job *job)
{
    hold->has_failed |= job->result.slot != 0;
    if (!hold->has_table)
        text_fail(dispatch->error, "nothing is started, because %s has no copy of this folder",
                  job->host);
    else if (job->result.slot)
        display_say(dispatch->display, "not all files of %s come back: %s", job->host,
                    strbuf_text(&job->result.reason));
    else
        display_say(
            dispatch->display,
            "%s is lost, and the files that were written there stay in %s until `pvm clean`",
            job->host, strbuf_text(&job->last_output));
}

void hold_release(struct hold *hold, struct dispatch *dispatch)
{
    static const char empty_block[DELIVERY_HEAD_BYTES];
    hold->is_released = true;
    if (!hold->has_table)
        text_fail(dispatch->error, "the program has ended before its folder was copied");
    MAP_EACH(struct remote, remote, &dispatch->workers)
        record_put(sender_tail(&remote->site.sender), RECORD_BLOCK, remote->site.index + 1,
                   empty_block, sizeof(empty_block));
}

void hold_end(const struct hold *hold, struct dispatch *dispatch, bool is_cut_short)
{
    if (hold->has_table && hold->copies.length > 0 && (hold->has_failed || is_cut_short)) {
        display_say(dispatch->display, "the copies stay until `pvm clean`:%s", hold->copies.text);
        return;
    }
    MAP_EACH(struct remote, remote, &dispatch->workers)
        record_put(sender_tail(&remote->site.sender), RECORD_SAFE, 0, NULL, 0);
}
