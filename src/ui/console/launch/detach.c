/* SPDX-License-Identifier: BSD-3-Clause */
/* Divides the user's options between the run and its job. */
#include "console/launch/detach.h"

#include "base/command_words.h"
#include "base/each.h"
#include "base/mem.h"
#include "base/names.h"
#include "base/program.h"
#include "console/checkpoint/job_files.h"
#include "console/commands/cmds.h"
#include "console/common/inquire.h"
#include "console/launch/inherit.h"
#include "os/ignore.h"
#include "publish/host_table.h"
#include "run/options/launch_description.h"
#include "settings/settings.h"
#include "system/descriptors.h"
#include "system/file.h"
#include "system/rand.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>

/* The job stores a checkpoint at SIGTERM, and has its own limit for members that are silent. */
#define RUN_WORDS                                                                                  \
    "run", "--detach", "--once", "--copy-folder", "--quote", "--plain", "-j1",                     \
        "--term-seq=TERM,600000"

enum { KILL_ROUNDS_MAX = 300, KILL_PAUSE_MS = 100 };

static int folder_fd = -1;
/* Holds the tid of the job's console and the number of ranks of each program, 0 while that is
 * unknown. It outlives the loss of the console's host; "" = none. */
static char mailbox[32];

bool detach_leaves_folder(const char *path)
{
    return path && (*path == '/' || str_equal(path, "..") || strstr(path, "../"));
}

static const char *find_problem(const struct launch *launch)
{
    int64_t count;
    if (launch->checks_restart)
        return "--check-restart needs this terminal; test first, and then leave that option out";
    if (launch->count ? str_to_i64(launch->count, &count) < 0 || count < 1 : !launch->has_ranks)
        return "the number of tasks is unknown; write `-np N` before the program";
    if (detach_leaves_folder(launch->checkpoint.folder) || detach_leaves_folder(launch->input_path))
        return "only this directory travels; give --checkpoint and --input a relative path inside "
               "it";
    if (launch->has_same_path && launch->checkpoint.folder)
        return "a restart could not cut the files back under --same-path; let the program use "
               "relative paths, or leave out --detach";
    return launch->detach_problem;
}

/* The run adds the other computers. The job gets them too, because it must claim a cluster, and
 * adds a lost host again. Without such computers the job adds its hosts itself. */
static void add_job_hosts(const struct job_hosts *hosts, struct strbuf *options)
{
    const bool has_others = job_hosts_name_others(hosts);
    ARRAY_EACH(host, hosts->list.hosts, hosts->list.count) {
        if (host->kind != (has_others ? LISTED_NAMED : LISTED_NAMELESS) || host->spec.length == 0)
            continue;
        text_addf(options, "--hosts=");
        if (host->processors)
            text_addf(options, "%u/", host->processors);
        words_add(options, host->spec.text);
    }
}

/* The job's host has the directory and the home elsewhere. */
static void add_portable_path(const char *path, struct strbuf *options)
{
    char here[PATH_BYTES], real[PATH_BYTES];
    const char *home = getenv("HOME");
    if (*path == '/' && strstr(path, "/../") && realpath(path, real))
        path = real;
    if (getcwd(here, sizeof(here)) && path_lies_in(path, here) &&
        !(home && path_lies_in(home, here)))
        text_addf(options, ".%s%c", path + strlen(here), 0);
    else if (home && path_lies_in(path, home) && path[strlen(home)] == '/')
        text_addf(options, "~%s%c", path + strlen(home), 0);
    else
        words_add(options, path);
}

/* The options of `pvm mpirun` name its hosts themselves. */
static void list_job_options(const struct launch *launch, struct strbuf *options)
{
    static const char joined[] = "--read-only=";
    const char *last = "";
    words_add(options, "--copy-folder");
    if (!launch->has_ranks)
        add_job_hosts(&launch->hosts, options);
    WORDS_EACH(word, &launch->job_options) {
        const size_t length = str_has_prefix(word, joined) ? strlen(joined) : 0;
        text_add(options, word, length);
        if (length > 0 || str_equal(last, "--read-only"))
            add_portable_path(word + length, options);
        else
            words_add(options, word);
        last = word;
    }
}

static void add_description(const struct launch *launch, struct strbuf *words)
{
    struct launch_description description = {
        .id = rand_u64() | 1,
        .count = launch->count ? (uint32_t)strtoul(launch->count, NULL, 10) : 0,
        .has_ranks = launch->has_ranks,
        .has_checkpoints = launch->checkpoint.folder != NULL};
    if (launch->checkpoint.restarts && launch->checkpoint.folder)
        text_addf(&description.restart_directory, "%s", launch->checkpoint.folder);
    inherit_describe(&description.traits, &description.computer);
    list_job_options(launch, &description.options);
    text_addf(words, "--launch=");
    launch_description_write(&description, words);
    text_add(words, "", 1);
    launch_description_fini(&description);
}

/* Ranks run the user's build even of an installed program, unless that is an interpreter, a script,
 * or a tool that starts another program. */
static bool must_copy_program(const struct launch *launch)
{
    const char *path = launch->parts->program;
    if (!launch->has_ranks)
        return launch->always_copies;
    return file_is_executable(path) && !(program_is_in_system(path) && is_text_file(path)) &&
           !program_interpreter_folder(path) && !program_is_of_pvm(path) &&
           command_read(&(struct command_reader){0}, path) != WORD_RUNNER &&
           (*path == '/' || !launch->parts->directory);
}

/* Each host looks for the system's programs in its own PATH, and the job applies --wdir itself. */
static const char *program_word(const struct launch *launch)
{
    const struct launch_part *part = launch->parts;
    const bool is_of_host = program_is_in_system(part->program) ||
                            program_interpreter_folder(part->program);
    return is_of_host || part->directory ? part->argv[-1] : part->program;
}

static void add_run_options(const struct launch *launch, struct strbuf *words)
{
    if (launch->name)
        text_addf(words, "--name=%s%c", launch->name, 0);
    if (must_copy_program(launch))
        words_add(words, "--copy");
    if (launch->has_same_path)
        words_add(words, "--same-path");
    WORDS_EACH(path, &launch->read_only)
        text_addf(words, "--read-only=%s%c", path, 0);
    WORDS_EACH(pattern, &launch->per_host)
        text_addf(words, "--per-host=%s%c", pattern, 0);
    if (!job_hosts_name_others(&launch->hosts))
        return;
    WORDS_EACH(path, &launch->hosts.paths)
        text_addf(words, "--hostfile=%s%c", path, 0);
    WORDS_EACH(names, &launch->hosts.names)
        text_addf(words, "--hosts=%s%c", names, 0);
}

static void list_words(const struct launch *launch, struct strbuf *words)
{
    for (const char *const *word = NAMES(RUN_WORDS); *word; word++)
        words_add(words, *word);
    add_run_options(launch, words);
    add_description(launch, words);
    words_add(words, "--");
    words_add(words, program_word(launch));
    for (char **word = launch->job_arguments; *word; word++)
        words_add(words, *word);
}

void detach_execute(struct launch *launch, int daemon_argc, char **daemon_argv)
{
    struct strbuf words = {0};
    if (find_problem(launch)) {
        out_explain("--detach: %s", find_problem(launch));
        return;
    }
    if (launch_reruns(launch) && job_hosts_name_others(&launch->hosts))
        out_explain("without --checkpoint, the run stops if its first host is lost; no standby "
                    "takes the ranks over");
    list_words(launch, &words);
    char **argv = words_array(&words);
    hostfiles_close(&launch->hosts.files);
    helper_exec(daemon_argc, daemon_argv, (int)words_count(&words), argv);
    mem_free(argv);
    strbuf_fini(&words);
}

/* ---- in the second console: an earlier attempt, whose host was lost ---- */

/* Returns the number of tasks that |owner| still has. */
static int kill_tasks_of(int owner)
{
    int count = 0;
    FACTS_EACH(facts, inquire_quietly("owned", 0)) {
        if (facts_tid(&facts, "owner") != owner)
            continue;
        pvm_sendsig(facts_tid(&facts, "task"), SIGKILL);
        count++;
    }
    return count;
}

/* Tasks outlive their console. They would stay in the groups that the new tasks join, and could
 * still write to a shared disk. A tid that another task has taken since owns nothing of ours. */
static void end_earlier_tasks(int owner)
{
    if (owner != pvm_mytid() && pvm_pstat(owner) == PvmOk)
        return;
    for (int i = 0; i < KILL_ROUNDS_MAX && kill_tasks_of(owner) > 0; i++)
        poll(NULL, 0, KILL_PAUSE_MS);
}

static void follow_earlier_console(const struct launch *launch)
{
    int owner = 0;
    if (pvm_recvinfo(mailbox, 0, PvmMboxDefault) < 0 || pvm_upkint(&owner, 1, 1) < 0)
        return;
    ARRAY_EACH(part, launch->parts, launch->part_count)
        pvm_upkuint(&part->count, 1, 1);
    end_earlier_tasks(owner);
}

void detach_register(const struct launch *launch)
{
    if (!*mailbox)
        return;
    int own = pvm_mytid();
    const int report = pvm_setopt(PvmAutoErr, 0);
    bool is_packed = pvm_initsend(PvmDataDefault) > 0 && pvm_pkint(&own, 1, 1) == 0;
    ARRAY_EACH(part, launch->parts, launch->part_count)
        is_packed &= pvm_pkuint(&part->count, 1, 1) == 0;
    if (is_packed)
        pvm_putinfo(mailbox, pvm_getsbuf(), PvmMboxPersistent | PvmMboxOverWritable);
    pvm_setopt(PvmAutoErr, report);
}

/* A file server keeps the lock of a lost host until that host's lease expires. */
static void await_lock(const char *directory)
{
    char path[PATH_BYTES];
    struct flock whole = {.l_type = F_WRLCK, .l_whence = SEEK_SET}, holder = whole;
    int fd = open(path_format(path, "%s/" STORE_NAME ".lock", directory), O_RDWR | O_CLOEXEC);
    if (fd >= 0 && fcntl(fd, F_GETLK, &holder) == 0 && holder.l_type != F_UNLCK) {
        out_explain("waiting for the lock on %s, which the lost host may still hold", path);
        (void)fcntl(fd, F_SETLKW, &whole);
    }
    fd_close(&fd);
}

/* A checkpoint also outlives the virtual machine, and so the mailbox. */
static void take_count(struct launch_part *part, const char *directory)
{
    struct checkpoint_store store;
    if (store_open(&store, directory) == 0 && store.found.version)
        part->count = store.found.job.size;
    store_close(&store);
}

/* Without -n the hosts decide the number of ranks, so none may be missing while it is unknown. */
static bool knows_counts(const struct launch *launch)
{
    ARRAY_EACH(part, launch->parts, launch->part_count)
        if (part->count == 0)
            return false;
    return true;
}

static void continue_attempt(struct launch *launch)
{
    const char *directory = launch->checkpoint.folder;
    job_files_continue_job();
    if (directory)
        await_lock(directory);
    if (launch_reruns(launch))
        inherit_set_resumed(true);
    if (directory && !knows_counts(launch))
        take_count(launch->parts, directory);
    launch->may_lack_hosts = knows_counts(launch);
}

static void begin_attempt(struct launch *launch, uint64_t id)
{
    const char *attempt = settings_text(SETTING_PVM_ATTEMPT);
    const int report = pvm_setopt(PvmAutoErr, 0);
    if (id) {
        str_format(mailbox, sizeof(mailbox), "pvm.launch.%016" PRIx64, id);
        follow_earlier_console(launch);
        detach_register(launch);
    }
    pvm_setopt(PvmAutoErr, report);
    if (attempt && !str_equal(attempt, "1") && launch->checkpoint.restarts)
        continue_attempt(launch);
}

void detach_leave(void)
{
    const int report = pvm_setopt(PvmAutoErr, 0);
    if (*mailbox)
        pvm_delinfo(mailbox, 0, PvmMboxDefault);
    pvm_setopt(PvmAutoErr, report);
}

/* ---- in the second console: its start, and its directory ---- */

void detach_enter(struct launch *launch)
{
    struct launch_description description;
    if (!launch->hosts.users_host)
        return;
    if (str_equal(launch->hosts.users_host, host_table_name(pvm_mytid())))
        launch->hosts.users_host = NULL;
    launch_description_read(&description, getenv(LAUNCH_VARIABLE));
    if (description.traits.length > 0)
        inherit_take_traits(description.traits.text, strbuf_text(&description.computer));
    begin_attempt(launch, description.id);
    launch_description_fini(&description);
    if (launch->is_in_detached_copy)
        folder_fd = open(".", O_RDONLY | O_CLOEXEC);
    detach_lock_folder(true);
}

void detach_tell_backups(void)
{
    static bool is_told;
    char place[PATH_BYTES];
    glob_t found;
    if (folder_fd < 0 || is_told || glob(IGNORE_REPLACED "/*/failed/../..", 0, NULL, &found) != 0)
        return;
    is_told = realpath(found.gl_pathv[0], place) != NULL;
    if (is_told)
        out_explain("in this job's messages, " IGNORE_REPLACED " means %s on %s", place,
                    host_table_name(pvm_mytid()));
    globfree(&found);
}

void detach_lock_folder(bool is_locked)
{
    while (folder_fd >= 0 && flock(folder_fd, is_locked ? LOCK_EX : LOCK_UN) < 0 && errno == EINTR)
        continue;
}
