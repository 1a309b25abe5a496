/* SPDX-License-Identifier: BSD-3-Clause */
/* The tasks get the table of the present hosts too, by which daemons find a relative program. */
#include "console/launch/folder_copies.h"

#include "base/hash.h"
#include "console/commands/cmds.h"
#include "console/common/out.h"
#include "console/launch/detach.h"
#include "console/launch/shared_files.h"
#include "run/protocol/host_marks.h"
#include "run/protocol/folder_client.h"
#include "system/folder_mark.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static struct folder_client client;
static struct strbuf results; /* word list: the names that have come back */
static struct map result_keys;

static void note_results(const struct strbuf *answer)
{
    WORDS_EACH(word, answer) {
        const char *end = *word == FOLDER_BACK ? strchr(word, *FOLDER_SEPARATOR) : NULL;
        if (end && set_add(&result_keys, hash_text(HASH_BEGIN, end + 1)))
            words_add(&results, end + 1);
    }
}

/* Frees |answer|. */
static void explain_failures(struct strbuf *answer)
{
    WORDS_EACH(word, answer)
        if (*word == FOLDER_FAILURE)
            out_explain("%s", word + 1);
    strbuf_fini(answer);
}

static bool ask_copies(const char *request, struct strbuf *error)
{
    struct strbuf answer = {0};
    if (str_equal(request, "store"))
        detach_lock_folder(true);
    const bool is_done = folder_client_ask(&client, request, &answer);
    if (!is_done)
        text_fail(error, "%s", folder_answer_find(&answer, FOLDER_FAILURE));
    if (is_done && str_equal(request, "store"))
        shared_files_note_checkpoint(&answer);
    note_results(&answer);
    strbuf_fini(&answer);
    return is_done;
}

/* True if this console is a task in such a folder, and its own tasks can follow it there. */
static bool can_pass_folder_on(void)
{
    const char *value = getenv(FOLDER_VARIABLE);
    char here[PATH_BYTES];
    struct folder_address address;
    const bool can = folder_address_parse(&address, value) && getcwd(here, sizeof(here)) &&
                     folder_address_rest(value, here) && pvm_pstat(address.tid) == PvmOk;
    folder_address_fini(&address);
    return can;
}

void folder_copies_prepare(struct launch *launch)
{
    if (launch->copies_folder || launch->checkpoint.folder || !can_pass_folder_on())
        unsetenv(FOLDER_VARIABLE);
    if (!launch->copies_folder)
        return;
    launch->checkpoint.ask_copies = ask_copies;
    launch->checkpoint.returned = &results;
}

static void execute_service(char **words)
{
    helper_exec(0, NULL, (int)str_list_length((const char *const *)words), words);
}

static bool start_service(const struct launch *launch, struct strbuf *answer)
{
    struct strbuf options = {0};
    if (launch->has_same_path)
        words_add(&options, "--same-path");
    WORDS_EACH(path, &launch->read_only) {
        words_add(&options, "--read-only");
        words_add(&options, path);
    }
    if (launch->has_ranks)
        words_add(&options, launch->is_copy_implied ? "--limited" : "--may-be-home");
    if (launch->is_in_detached_copy)
        words_add(&options, "--all-copy");
    if (launch_reruns(launch))
        words_add(&options, "--watch");
    if (launch_reruns(launch) && results.length > 0)
        words_add(&options, "--warned");
    if (launch->hosts.users_host)
        words_add(&options, "--detached");
    if (launch->saver) {
        words_add(&options, "--checkpoints");
        words_add(&options, "--leave-out");
        text_addf(&options, "%s/" STORE_NAME "%c", launch->checkpoint.folder, 0);
    }
    /* The results so far are no inputs: members here continue them. */
    if (launch->has_loss || (launch->saver && saver_has_checkpoint(launch->saver)))
        words_add(&options, "--no-edits");
    shared_files_add_options(&options);
    words_add(&options, "--");
    for (char **word = launch->parts->argv; *word; word++)
        words_add(&options, *word);
    const bool is_started = folder_client_start(&client, &options, execute_service, answer);
    strbuf_fini(&options);
    return is_started;
}

/* The members continue these files, on whichever host. So their changes here are no edits. */
static bool tell_results(const struct launch *launch, struct strbuf *answer)
{
    struct strbuf names = {0};
    char request[PATH_BYTES];
    bool is_told = true;
    text_append(&names, &results);
    if (launch->saver)
        saver_list_outputs(launch->saver, &names);
    WORDS_EACH(name, &names)
        is_told = is_told &&
                  folder_client_ask(&client, path_format(request, "result %s", name), answer);
    strbuf_fini(&names);
    return is_told;
}

bool folder_copies_open(struct launch *launch)
{
    struct strbuf request = {0}, answer = {0};
    if (!shared_files_allow_resume())
        return false;
    if (!launch->copies_folder)
        return true;
    detach_tell_backups();
    detach_lock_folder(false);
    text_addf(&request, "prepare%s", strbuf_text(&launch->rank_hosts));
    if (!launch->has_ranks)
        host_marks_list_usable(&launch->hosts.list, launch->hosts.users_host, &request);
    const bool is_ready = start_service(launch, &answer) && tell_results(launch, &answer) &&
                          folder_client_ask(&client, request.text, &answer);
    if (is_ready) {
        folder_answer_table(&answer, &launch->folders);
        need_memory(setenv(FOLDER_VARIABLE, folder_answer_find(&answer, FOLDER_VALUE), 1) == 0);
    } else {
        folder_client_close(&client);
    }
    const bool needs_option = launch->is_copy_implied &&
                              *folder_answer_find(&answer, FOLDER_REFUSED);
    explain_failures(&answer);
    if (needs_option)
        out_explain("no rank is started; work in a smaller directory, or pass --copy-folder");
    strbuf_fini(&request);
    return is_ready;
}

bool folder_copies_add_host(struct launch *launch, const char *name)
{
    struct strbuf entry = {0}, request = {0}, answer = {0};
    text_addf(&entry, FOLDER_SEPARATOR "%s" FOLDER_SEPARATOR, name);
    text_addf(&request, "prepare %s", name);
    const bool is_ready = !launch->copies_folder ||
                          strstr(strbuf_text(&launch->folders), entry.text) ||
                          folder_client_ask(&client, request.text, &answer);
    folder_answer_table(&answer, &launch->folders);
    explain_failures(&answer);
    strbuf_fini(&entry);
    strbuf_fini(&request);
    return is_ready;
}

static bool were_members_killed(const struct launch *launch, int status)
{
    return (status != 0 || launch->end_signal) && launch->saver &&
           saver_has_checkpoint(launch->saver) && !saver_has_all_ends(launch->saver);
}

bool folder_copies_close(struct launch *launch, int status)
{
    char request[16];
    struct strbuf answer = {0};
    if (!client.pid)
        return true;
    detach_lock_folder(true);
    str_format(request, sizeof(request), "%s%s",
               were_members_killed(launch, status) ? "abort" : "end", launch->has_loss ? "" : " *");
    const bool is_whole = !launch->is_cut_off && tell_results(launch, &answer) &&
                          folder_client_ask(&client, request, &answer);
    if (!launch->is_cut_off)
        folder_client_close(&client);
    note_results(&answer);
    const bool is_sound = launch->is_cut_off || shared_files_judge(&answer, status);
    explain_failures(&answer);
    if (!is_whole)
        out_explain("not all files of --copy-folder have come back");
    strbuf_fini(&launch->folders);
    unsetenv(FOLDER_VARIABLE);
    return is_whole && is_sound;
}
