/* SPDX-License-Identifier: BSD-3-Clause */
/* The tasks get the table of the present hosts too, by which daemons find a relative program. */
#include "console/launch/folder_copies.h"

#include "base/checkpoint.h"
#include "base/command_words.h"
#include "base/each.h"
#include "base/hash.h"
#include "base/program.h"
#include "console/commands/cmds.h"
#include "console/common/out.h"
#include "console/launch/detach.h"
#include "console/launch/shared_files.h"
#include "publish/host_table.h"
#include "run/protocol/host_marks.h"
#include "run/protocol/folder_client.h"
#include "system/clock.h"
#include "system/file.h"
#include "system/folder_mark.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The pause between two requests for a verdict doubles. */
enum { PAUSE_MS_MIN = 250, PAUSE_MS_MAX = 2000 };

static struct folder_client client;
static bool needs_service;
static struct launch *served;
static struct job_files *job_files; /* of the checkpoints, or NULL */
static struct {
    bool is_asked; /* the answer is still to be read */
    int64_t due_ms, pause_ms;
} verdict;
static struct strbuf results; /* word list: the names that have come back */
static struct map result_keys;
static struct strbuf waived;   /* word list of hosts: FOLDER_WAIVED */
static struct strbuf failures; /* an answer that ends the run */

/* The service of the last start may serve the next one too. */
static struct {
    uint64_t hosts_key;
    struct strbuf value; /* of FOLDER_VARIABLE */
} lasting;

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

static void ask_verdict(void)
{
    char request[32];
    str_format(request, sizeof(request), "judge =%zu", served->started_count);
    folder_client_send(&client, request);
    verdict.is_asked = true;
}

static void read_verdict(void)
{
    struct strbuf answer = {0};
    if (!verdict.is_asked)
        return;
    const bool lives = folder_client_read(&client, &answer);
    shared_files_take(&answer);
    note_results(&answer);
    job_files_take_uses(job_files, &answer);
    verdict.is_asked = false;
    verdict.pause_ms = MIN_OF(2 * verdict.pause_ms, (int64_t)PAUSE_MS_MAX);
    verdict.due_ms = clock_monotonic_ms() + verdict.pause_ms;
    if (!lives)
        text_append(&failures, &answer);
    strbuf_fini(&answer);
}

bool folder_copies_check(void)
{
    if (!client.pid)
        return true;
    if (verdict.is_asked && poll(&(struct pollfd){.fd = client.fd, .events = POLLIN}, 1, 0) > 0)
        read_verdict();
    if (!verdict.is_asked && failures.length == 0 && clock_monotonic_ms() >= verdict.due_ms)
        ask_verdict();
    served->has_loss |= shared_files_are_lost();
    return !*shared_files_fault() && failures.length == 0;
}

static void ask_uses(struct strbuf *error)
{
    read_verdict();
    if (client.pid && failures.length == 0) {
        ask_verdict();
        read_verdict();
    }
    if (*shared_files_fault())
        text_fail(error, "its results may be wrong");
}

static bool ask_copies(const char *request, struct strbuf *error)
{
    struct strbuf answer = {0};
    read_verdict();
    if (str_equal(request, "store"))
        detach_lock_folder(true);
    if (!*shared_files_fault() && !folder_client_ask(&client, request, &answer))
        text_fail(error, "%s", folder_answer_find(&answer, FOLDER_FAILURE));
    if (!shared_files_take(&answer))
        text_fail(error, "its results may be wrong");
    const bool is_done = !*shared_files_fault() && !*folder_answer_find(&answer, FOLDER_FAILURE);
    if (is_done && str_equal(request, "store"))
        shared_files_note_checkpoint(&answer);
    WORDS_EACH(word, &answer)
        if (*word == FOLDER_WAIVED && !words_have(&waived, word + 1))
            words_add(&waived, word + 1);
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
    char here[PATH_BYTES];
    const bool passes_on = !launch->copies_folder && !launch->checkpoint.folder &&
                           can_pass_folder_on();
    if (!passes_on)
        unsetenv(FOLDER_VARIABLE);
    const bool is_watched = !launch->has_ranks || launch->checkpoint.folder;
    needs_service = launch->copies_folder ||
                    (!passes_on && is_watched && getcwd(here, sizeof(here)));
    launch->checkpoint.ask_uses = ask_uses;
    launch->checkpoint.returned = &results;
    launch->checkpoint.waived = &waived;
    launch->checkpoint.per_host = &launch->per_host;
    if (launch->copies_folder)
        launch->checkpoint.ask_copies = ask_copies;
}

/* Without --copy-folder, checkpoints wait for files only if some host needs a directory. */
static void hold_for_copies(struct launch *launch)
{
    struct strbuf value = {0};
    if (!launch->saver || launch->checkpoint.ask_copies)
        return;
    launch->checkpoint.ask_copies = ask_copies;
    text_addf(&value, "%s" CHECKPOINT_HOLDS, getenv(CHECKPOINT_VARIABLE));
    need_memory(setenv(CHECKPOINT_VARIABLE, value.text, 1) == 0);
    strbuf_fini(&value);
}

static void execute_service(char **words)
{
    helper_exec(0, NULL, (int)str_list_length((const char *const *)words), words);
}

/* A program in the folder is named relatively, because it needs no --same-path. */
static void add_command(const struct launch_part *part, struct strbuf *words)
{
    char here[PATH_BYTES];
    if (getcwd(here, sizeof(here)) && path_lies_in(part->program, here))
        text_addf(words, ".%s%c", part->program + strlen(here), 0);
    else
        words_add(words, part->program);
    for (char **word = part->argv; *word; word++)
        words_add(words, *word);
}

/* The first word is replaced by the path that was found for it. */
static void add_runs(const struct launch_part *part, struct strbuf *words)
{
    struct command_reader reader = {};
    command_read(&reader, part->program);
    text_addf(words, "--runs%c%s%c", 0, part->program, 0);
    for (char **word = part->argv; *word; word++) {
        const enum word_role role = command_read(&reader, *word);
        if (role == WORD_RUNNER || role == WORD_PROGRAM || role == WORD_SCRIPT)
            text_addf(words, "--runs%c%s%c", 0, *word, 0);
    }
}

static bool start_service(const struct launch *launch, struct strbuf *answer)
{
    struct strbuf options = {0};
    if (!launch->copies_folder)
        words_add(&options, "--named-only");
    if (launch->has_same_path)
        words_add(&options, "--same-path");
    WORDS_EACH(path, &launch->read_only) {
        const char *home = str_has_prefix(path, "~/") ? getenv("HOME") : nullptr;
        words_add(&options, "--read-only");
        if (home)
            text_addf(&options, "%s", home);
        words_add(&options, home ? path + 1 : path);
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
    else
        text_addf(&options, "--software%c%s%c", 0, launch->software ? launch->software : "", 0);
    if (launch->ships)
        words_add(&options, "--ship");
    ARRAY_EACH(part, launch->parts, launch->part_count)
        add_runs(part, &options);
    if (launch->saver) {
        words_add(&options, "--checkpoints");
        words_add(&options, "--leave-out");
        text_addf(&options, "%s/" STORE_NAME "%c", launch->checkpoint.folder, 0);
    }
    shared_files_add_options(&options);
    words_add(&options, "--");
    ARRAY_EACH(part, launch->parts, launch->part_count)
        add_command(part, &options);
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
        job_files_list_outputs(saver_files(launch->saver), &names);
    WORDS_EACH(name, &names)
        is_told = is_told &&
                  folder_client_ask(&client, path_format(request, "result %s", name), answer);
    strbuf_fini(&names);
    return is_told;
}

static uint64_t key_of_hosts(void)
{
    uint64_t key = HASH_BEGIN;
    HOST_TABLE_EACH(host)
        key = hash_word(hash_bytes(key, &host->hi_tid, sizeof(host->hi_tid)), host->hi_name);
    return key;
}

static void begin_verdicts(void)
{
    verdict.pause_ms = PAUSE_MS_MIN;
    verdict.due_ms = clock_monotonic_ms() + PAUSE_MS_MIN;
}

/* A service that has left the virtual machine still answers, but starts no agents. */
static bool has_watched_all(const struct launch *launch)
{
    struct folder_address address;
    const bool has = folder_address_parse(&address, strbuf_text(&lasting.value)) &&
                     pvm_pstat(address.tid) == PvmOk &&
                     job_files->seen_count >= launch->started_count;
    folder_address_fini(&address);
    return has;
}

bool folder_copies_pause(struct launch *launch)
{
    if (!client.pid || !launch->has_loss || launch->is_cut_off || !launch->saver ||
        launch->checkpoint.ask_copies || lasting.hosts_key != key_of_hosts())
        return false;
    read_verdict();
    if (failures.length > 0)
        return false;
    ask_verdict();
    read_verdict();
    if (failures.length > 0 || *shared_files_fault() || !has_watched_all(launch))
        return false;
    detach_lock_folder(true);
    unsetenv(FOLDER_VARIABLE);
    return true;
}

void folder_copies_end_pause(void)
{
    folder_client_close(&client);
}

/* Returns false if there is no paused service, or if it does not fit the hosts any more. */
static bool resume_service(void)
{
    if (client.pid && lasting.hosts_key != key_of_hosts())
        folder_copies_end_pause();
    if (!client.pid)
        return false;
    job_files_keep_record(job_files);
    begin_verdicts();
    need_memory(setenv(FOLDER_VARIABLE, strbuf_text(&lasting.value), 1) == 0);
    return true;
}

bool folder_copies_open(struct launch *launch)
{
    struct strbuf request = {0}, answer = {0};
    if (!shared_files_allow_resume())
        return false;
    if (!needs_service)
        return true;
    served = launch;
    job_files = saver_files(launch->saver);
    detach_tell_backups();
    detach_lock_folder(false);
    if (resume_service())
        return true;
    launch->started_count = 0;
    job_files_begin_record(job_files);
    lasting.hosts_key = launch->saver ? key_of_hosts() : 0;
    text_addf(&request, "prepare%s", strbuf_text(&launch->rank_hosts));
    if (!launch->has_ranks)
        host_marks_list_usable(&launch->hosts.list, launch->hosts.users_host, &request);
    bool is_ready = start_service(launch, &answer) && tell_results(launch, &answer) &&
                    shared_files_take(&answer);
    if (is_ready) {
        text_cut(&answer, 0);
        is_ready = folder_client_ask(&client, request.text, &answer);
    }
    if (is_ready && *folder_answer_find(&answer, FOLDER_APART))
        hold_for_copies(launch);
    begin_verdicts();
    if (is_ready) {
        folder_answer_table(&answer, &launch->folders);
        text_cut(&lasting.value, 0);
        text_addf(&lasting.value, "%s", folder_answer_find(&answer, FOLDER_VALUE));
        need_memory(setenv(FOLDER_VARIABLE, strbuf_text(&lasting.value), 1) == 0);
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
    read_verdict();
    text_addf(&entry, FOLDER_SEPARATOR "%s" FOLDER_SEPARATOR, name);
    text_addf(&request, "prepare %s", name);
    const bool is_ready = !launch->copies_folder ||
                          strstr(strbuf_text(&launch->folders), entry.text) ||
                          folder_client_ask(&client, request.text, &answer);
    folder_answer_table(&answer, &launch->folders);
    shared_files_take(&answer);
    if (!is_ready && launch->shares_folder) { /* as at the start; a failed spawn may hang others */
        text_append(&failures, &answer);
        text_cut(&answer, 0);
    }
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

/* The verdict comes first, since it lets the hosts' witnesses read the scripts. */
static void tell_hints(const struct launch *launch)
{
    struct strbuf request = {0}, answer = {0};
    if (failures.length > 0 || *shared_files_fault())
        return;
    ask_verdict();
    read_verdict();
    if (failures.length > 0 || *shared_files_fault())
        return;
    text_addf(&request, "explain");
    if (!launch->has_ranks && launch->started_count == 0)
        host_marks_list_usable(&launch->hosts.list, launch->hosts.users_host, &request);
    folder_client_ask(&client, request.text, &answer);
    strbuf_fini(&request);
    shared_files_take(&answer);
    note_results(&answer);
    WORDS_EACH(word, &answer)
        if (*word == FOLDER_HINT)
            out_explain("%s", word + 1);
    explain_failures(&answer);
}

bool folder_copies_close(struct launch *launch, int status)
{
    char request[32];
    struct strbuf answer = {0};
    if (!client.pid)
        return true;
    if (!launch->is_cut_off)
        read_verdict();
    if (status != 0 && !launch->is_cut_off && !launch->end_signal && !launch->has_loss)
        tell_hints(launch);
    detach_lock_folder(true);
    const char *verb = were_members_killed(launch, status) ? "abort" : "end";
    str_format(request, sizeof(request), "%s %s=%zu", verb, launch->has_loss ? "" : "*",
               launch->started_count);
    const bool is_whole = !launch->is_cut_off && tell_results(launch, &answer) &&
                          folder_client_ask(&client, request, &answer);
    if (!launch->is_cut_off)
        folder_client_close(&client);
    note_results(&answer);
    job_files_take_uses(job_files, &answer);
    const bool is_sound = launch->is_cut_off || shared_files_end(&answer, status);
    const bool has_failed = failures.length > 0;
    explain_failures(is_whole ? &failures : &answer);
    strbuf_fini(&answer);
    if (!is_whole && (launch->copies_folder || !launch->is_cut_off))
        out_explain("not all files of the tasks have come back");
    strbuf_fini(&launch->folders);
    unsetenv(FOLDER_VARIABLE);
    return is_whole && is_sound && !has_failed;
}
