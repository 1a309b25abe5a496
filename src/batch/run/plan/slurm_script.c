/* SPDX-License-Identifier: BSD-3-Clause */
/* Searches text for Slurm's variables and directives. */
#include "run/plan/slurm_script.h"

#include "base/names.h"
#include "base/program.h"
#include "os/inventory.h"
#include "os/program_files.h"
#include "pool/slurm.h"
#include "run/files/named_code.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

enum { SCRIPTS_MAX = 64 };

/* Sites set these to a folder for each Slurm job. */
static const char *const *const scratch_variables = NAMES(
    "TMPDIR", "SLURM_TMPDIR", "SNIC_TMP", "LOCALSCRATCH", "LOCAL_SCRATCH", "JOBSCRATCH");
/* A line with one of these makes a name that no other job has. */
static const char *const *const own_names = NAMES("PVM_JOB", "mktemp", "$$");
/* A program that takes one of these options makes such names itself, as sort does. */
static const char *const *const careful_options = NAMES(" -T ", "--tmpdir", "--temporary-dir");

struct check {
    const struct plan *plan;
    const struct script_folder *folder;
    struct strbuf command; /* its words between blanks */
    struct strbuf scripts; /* word list: device and inode of those that were read */
    struct strbuf *warnings;
    bool is_incomplete; /* a helper may still be on its way to the folder */
};

/* Sets |line| to the next one that is no comment, and moves |text| behind it. */
static bool take_line(const char **text, struct strbuf *line)
{
    while (*(*text += strspn(*text, " \t\n"))) {
        text_cut(line, 0);
        text_addf(line, "%.*s", (int)strcspn(*text, "\n"), *text);
        *text += line->length;
        if (*line->text != '#')
            return true;
    }
    return false;
}

/* Lines that have the |remedy| do not count. */
static bool mentions(const char *text, const char *word, const char *remedy)
{
    struct strbuf line = {0};
    bool is_found = false;
    while (!is_found && take_line(&text, &line))
        is_found = strstr(line.text, word) && !(remedy && strstr(line.text, remedy));
    strbuf_fini(&line);
    return is_found;
}

static bool is_of_name(char letter)
{
    return letter == '_' || isalnum((unsigned char)letter);
}

/* True if |text| uses the folder in |variable|, before it has set that to one of its own. */
static bool uses_shared_folder(const char *text, const char *variable)
{
    const size_t length = strlen(variable);
    struct strbuf line = {0};
    bool is_used = false, is_replaced = false;
    while (!is_used && !is_replaced && take_line(&text, &line)) {
        if (slurm_mentions(line.text, careful_options))
            continue;
        for (const char *at = line.text; (at = strstr(at, variable)); at += length) {
            if (at > line.text && is_of_name(at[-1]))
                continue;
            if (slurm_mentions(line.text, own_names))
                is_replaced |= at[length] == '=';
            else if (at > line.text && strchr("${\"'", at[-1]))
                is_used |= !is_of_name(at[length]) && at[length] != '=';
        }
    }
    strbuf_fini(&line);
    return is_used;
}

/* Installed scripts know that TMPDIR is shared. */
static void check_scratch(const struct check *check, const char *name, const char *text,
                          bool is_users)
{
    for (const char *const *at = scratch_variables; *at; at++) {
        const bool is_tmpdir = str_equal(*at, "TMPDIR");
        if (is_tmpdir && (!is_users || check->plan->options->has_private_tmp))
            continue;
        if (uses_shared_folder(text, *at))
            text_addf(check->warnings,
                      "%s uses %s, which is equal for all jobs of an allocation; if each job needs "
                      "its own, %smake and use $%s/$PVM_JOB%c",
                      name, *at, is_tmpdir ? "give --private-tmp, or " : "", *at, 0);
    }
}

static void check_file(struct check *check, const char *path);

/* A path that begins with an expansion, as "$(dirname $0)/env.sh", is tried without it. */
static void check_helper(struct check *check, const char *caller, const char *word)
{
    char path[PATH_BYTES];
    const char *home = getenv("HOME"), *rest = word + strcspn(word, "/");
    const bool is_in_home = str_has_any_prefix(word, NAMES("~/", "$HOME/", "${HOME}/"));
    const char *name = *word == '$' || *word == '/' ? rest + strspn(rest, "/") : word;
    const int folder_length = (int)(program_last_name(caller) - caller);
    if (is_in_home && home) {
        check_file(check, path_format(path, "%s%s", home, rest));
        return;
    }
    if (*word == '/')
        check_file(check, word);
    check_file(check, path_format(path, "%s/%s", strbuf_text(&check->plan->folders), name));
    if (folder_length > 0)
        check_file(check, path_format(path, "%.*s%s", folder_length, caller, name));
}

/* Reads the files that |text| sources, and the others that it names with .sh. */
static void check_helpers(struct check *check, const char *caller, const char *text)
{
    static const char blanks[] = " \t\"'`()<>";
    struct strbuf line = {0};
    char word[PATH_BYTES];
    while (take_line(&text, &line)) {
        bool is_sourced = false;
        for (const char *at = line.text; *(at += strspn(at, blanks));) {
            const size_t length = strcspn(at, " \t\"'`()<>;&|");
            path_format(word, "%.*s", (int)length, at);
            const char *suffix = strrchr(word, '.');
            if (length > 0 && (is_sourced || (suffix && str_equal(suffix, ".sh"))))
                check_helper(check, caller, word);
            const bool is_lead = (*word == '$' && !strchr(word, '/')) || str_equal(word, "dirname");
            is_sourced = is_sourced ? is_lead : is_one_of(word, NAMES("source", "."));
            at += length > 0 ? length : 1;
        }
    }
    strbuf_fini(&line);
}

static void check_text(const struct check *check, const char *name, const char *text, bool is_users)
{
    struct strbuf *warnings = check->warnings;
    for (const char *const *at = NAMES("SLURM_JOB_ID", "SLURM_JOBID"); *at; at++) {
        if (mentions(text, *at, "PVM_JOB"))
            text_addf(warnings,
                      "%s uses %s, which is equal for all jobs of an allocation; if it names a "
                      "file or directory, write $%s-$PVM_JOB%c",
                      name, *at, *at, 0);
    }
    check_scratch(check, name, text, is_users);
    if (mentions(text, "SLURM_ARRAY_TASK_ID", "SLURM_ARRAY_TASK_ID=") &&
        !strstr(strbuf_text(&check->command), "SLURM_ARRAY_TASK_ID="))
        text_addf(warnings,
                  "%s uses SLURM_ARRAY_TASK_ID, which is empty; begin the command with "
                  "`env SLURM_ARRAY_TASK_ID={}`, and give the numbers as inputs%c",
                  name, 0);
    if (strstr(text, "\n#SBATCH"))
        text_addf(warnings,
                  "the #SBATCH lines of %s have no effect; use --cpus, --gpus and --needs-memory, "
                  "the host's time=, partition= and account=, and `srun -n N -c 1` for N tasks%c",
                  name, 0);
    if (check->plan->options->needs.gpu_parts % GPU_PARTS && mentions(text, "srun ", NULL))
        text_addf(warnings,
                  "%s uses srun, which knows no part of a GPU and shows a program all GPUs of the "
                  "allocation; start the program without srun%c",
                  name, 0);
}

/* Reads the script |path| from the file |source|, unless that was done. */
static void check_script(struct check *check, const char *path, const char *source, bool is_users)
{
    struct strbuf text = {0}, identity = {0};
    struct stat status;
    if (stat(source, &status) < 0 || !S_ISREG(status.st_mode) ||
        words_count(&check->scripts) >= SCRIPTS_MAX)
        return;
    text_addf(&identity, "%ju %ju", (uintmax_t)status.st_dev, (uintmax_t)status.st_ino);
    if (!words_have(&check->scripts, identity.text) && is_text_file(source) &&
        read_file(source, &text) == 0) {
        words_add(&check->scripts, identity.text);
        check_text(check, program_last_name(path), strbuf_text(&text), is_users);
        if (is_users)
            check_helpers(check, path, strbuf_text(&text));
    }
    strbuf_fini(&identity);
    strbuf_fini(&text);
}

/* Writes the |source| of |path|, if the controller's copy of the folder has it. */
static bool find_in_copy(struct check *check, const char *path, char source[PATH_BYTES])
{
    const char *top = strbuf_text(&check->plan->folders);
    char name[PATH_BYTES];
    str_copy(name, sizeof(name), path);
    for (char *dot; (dot = strstr(name, "/./"));)
        memmove(dot, dot + 2, strlen(dot + 2) + 1);
    if (!check->folder || !str_has_prefix(name, top) || name[strlen(top)] != '/')
        return false;
    const struct file_source *files = &check->folder->files;
    check->is_incomplete |= check->folder->inventory->length == 0;
    INVENTORY_EACH(entry, check->folder->inventory) {
        if (entry.kind != INVENTORY_FILE || !str_equal(entry.name, name + strlen(top) + 1))
            continue;
        const bool is_awaited = files->locate(files->context, &entry, source) == FILE_IS_AWAITED;
        check->is_incomplete |= is_awaited;
        return !is_awaited;
    }
    return false;
}

static void check_file(struct check *check, const char *path)
{
    char source[PATH_BYTES];
    if (find_in_copy(check, path, source))
        check_script(check, path, source, true);
    else if (program_files_belong_to_user(path, getenv("HOME")))
        check_script(check, path, path, true);
}

/* A detached run has the user's programs below its root. */
static void check_program(struct check *check, const char *path)
{
    char source[PATH_BYTES];
    const char *root = check->plan->root;
    path_format(source, "%s%s", root ? root : "", path);
    if (*path)
        check_script(check, path, source,
                     root || program_files_belong_to_user(path, getenv("HOME")));
}

/* Reads the |words| of a command, its |program|, and the other code that it names. */
static void check_command(struct check *check, const struct strbuf *words, const char *program,
                          const struct strbuf *named)
{
    struct named_code code;
    WORDS_EACH(word, words)
        text_addf(&check->command, "%s ", word);
    check_text(check, "the command", strbuf_text(&check->command), true);
    check_program(check, program);
    for (size_t i = 0; named_code_at(named, i, &code); i++)
        check_program(check, code.path);
    check_helpers(check, "", strbuf_text(&check->command));
    strbuf_fini(&check->command);
    strbuf_fini(&check->scripts);
}

bool slurm_script_check(const struct plan *plan, const struct script_folder *folder,
                        struct strbuf *warnings)
{
    struct check check = {.plan = plan, .folder = folder, .warnings = warnings};
    check_command(&check, &plan->options->template.words, plan->program_path, &plan->named_code);
    return !check.is_incomplete;
}

void slurm_script_check_job(const struct plan *plan, const struct binding *job,
                            struct strbuf *warnings)
{
    struct template expanded = plan->options->template;
    struct strbuf list = {0};
    expanded.words = (struct strbuf){0};
    expanded.keeps_words = false;
    template_arguments(&plan->options->template, job, &expanded.words);
    struct check check = {.plan = plan, .warnings = warnings};
    named_code_find(&(struct named_code_search){.template = &expanded,
                                                .folder = plan->folders.text,
                                                .first_path = ""},
                    &list);
    check_command(&check, &expanded.words, "", &list);
    strbuf_fini(&list);
    strbuf_fini(&expanded.words);
}
