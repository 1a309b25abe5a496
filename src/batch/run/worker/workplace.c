/* SPDX-License-Identifier: BSD-3-Clause */
/* Prepares a host for the jobs of a run. */
#include "run/worker/workplace.h"

#include "base/environment.h"
#include "base/mem.h"
#include "base/mounted.h"
#include "base/program.h"
#include "os/revalidate.h"
#include "os/spawn.h"
#include "run/files/intake.h"
#include "run/files/named_files.h"
#include "run/options/variables.h"
#include "run/software/offer.h"
#include "run/software/remedy.h"
#include "run/software/shipping.h"
#include "run/util/folder.h"
#include "run/util/same_path.h"
#include "run/util/tree.h"
#include "settings/settings.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

extern char **environ;

struct hello workplace_probe(struct workplace *place, const struct record *probe)
{
    strbuf_fini(&place->folders);
    place->folders = record_text(probe);
    struct hello hello = {.computer = computer_identity(),
                          .processors = grants_processors(&place->grants)};
    const char *node = settings_text(SETTING_PVM_NODE);
    const char *node_name = getenv("SLURMD_NODENAME");
    place->has_folder = folder_enter(&place->folders, revalidate_path);
    if (!place->has_folder && getenv("HOME"))
        (void)!chdir(getenv("HOME"));
    if (place->has_folder) {
        hello.folder = folder_identity();
        folder_mark(".", hello.folder_mark);
    }
    if (getenv("HOME"))
        folder_mark(getenv("HOME"), hello.home_mark);
    hello.node = node ? (uint32_t)strtoul(node, NULL, 10) + 1 : 0;
    if (node_name)
        str_copy(hello.name, sizeof(hello.name), node_name);
    else
        gethostname(hello.name, sizeof(hello.name) - 1);
    return hello;
}

void workplace_take_proofs(const struct record *record, struct hello *hello)
{
    struct strbuf proofs = record_text(record);
    const char *home = getenv("HOME"), *of_home = words_at(&proofs, 1);
    if (record->number & DOUBTS_FOLDER && !folder_has_proof(".", strbuf_text(&proofs)))
        str_copy(hello->folder_mark, sizeof(hello->folder_mark), FOLDER_MARK_APART);
    if (record->number & DOUBTS_HOME && !(home && of_home && folder_has_proof(home, of_home)))
        str_copy(hello->home_mark, sizeof(hello->home_mark), FOLDER_MARK_APART);
    strbuf_fini(&proofs);
}

/* ---- environment ---- */

const char *workplace_variable(const struct workplace *place, const char *prefix)
{
    return environment_value((const char *const *)place->environment, prefix);
}

void workplace_set_variable(struct workplace *place, const char *variable)
{
    const char *const own[] = {variable, NULL};
    char **before = place->environment;
    place->environment = spawn_environment(before, (const char *const *[]){own}, 1, NULL);
    need_memory(place->environment != NULL);
    mem_free((void *)before);
}

void workplace_divide_slurm(struct workplace *place)
{
    char **before = place->environment;
    job_environment_divide_slurm(&place->of_slurm, &place->setup.needs,
                                 (const char *const *)before);
    need_memory(!place->of_slurm.set.failed && !place->of_slurm.unset.failed);
    if (place->of_slurm.set.length == 0)
        return;
    const char **set = (const char **)words_array(&place->of_slurm.set);
    const char **unset = (const char **)words_array(&place->of_slurm.unset);
    place->environment = spawn_environment(before, (const char *const *[]){set}, 1, unset);
    need_memory(place->environment != NULL);
    mem_free((void *)before);
    mem_free(set);
    mem_free(unset);
    str_copy(place->submit_dir, sizeof(place->submit_dir), "SLURM_SUBMIT_DIR=");
    workplace_set_variable(place, place->submit_dir);
}

static void set_own_variables(struct workplace *place, const struct binding *job,
                              const char *folder)
{
    const size_t size = sizeof(place->own[0]);
    str_format(place->own[OWN_JOB], size, "PVM_JOB=%" PRIu64, job->number);
    str_format(place->own[OWN_SEQ], size, "PARALLEL_SEQ=%" PRIu64, job->number);
    str_format(place->own[OWN_SLOT], size, "PVM_SLOT=%u", job->slot);
    str_format(place->own[OWN_JOBSLOT], size, "PARALLEL_JOBSLOT=%u", job->slot);
    str_format(place->own[OWN_ATTEMPT], size, "PVM_ATTEMPT=%u", job->attempt);
    str_format(place->own[OWN_PWD], size, "PWD=%s", folder);
    if (*place->submit_dir)
        str_format(place->submit_dir, sizeof(place->submit_dir), "SLURM_SUBMIT_DIR=%s", folder);
}

static void set_mounted_variables(struct workplace *place, const struct binding *job,
                                  const char *copy)
{
    struct strbuf variable = {0};
    set_own_variables(place, job, same_path_pwd(&place->folders));
    text_addf(&variable, MOUNTED_VARIABLE "=");
    same_path_add_view(&place->folders, copy, &variable);
    workplace_set_variable(place, variable.text);
    strbuf_fini(&place->view_variable);
    place->view_variable = variable;
}

static void make_environment(struct workplace *place)
{
    const struct setup *setup = &place->setup;
    const unsigned place_flag = setup->is_same_computer ? ENVIRONMENT_SAME_COMPUTER : 0;
    const char *own[OWN_COUNT + 2] = {[OWN_COUNT] = place->guard->mark};
    const char **brought = (const char **)words_array(&setup->variables);
    environment_merge(&place->variables, brought, (const char *const *)environ,
                      setup->has_environment ? place_flag : ENVIRONMENT_PARTIAL);
    need_memory(!place->variables.failed);
    const char **merged = (const char **)words_array(&place->variables);
    const char **named = (const char **)words_array(&setup->named_variables);
    const char *const fallback[] = {"PATH=/usr/bin:/bin", NULL};
    set_own_variables(place, &(struct binding){0}, "");
    for (size_t i = 0; i < OWN_COUNT; i++)
        own[i] = place->own[i];
    place->environment = spawn_environment(
        NULL, (const char *const *[]){fallback, merged, named, own}, 4, NULL);
    need_memory(place->environment != NULL);
    place->search = workplace_variable(place, "PATH=");
    mem_free(brought);
    mem_free(merged);
    mem_free(named);
}

/* ---- folders ---- */

/* Only root may lower it, so a host that is more polite than the caller stays so. */
static void take_niceness(struct workplace *place)
{
    const char *nice = workplace_variable(place, NICE_VARIABLE);
    if (nice)
        setpriority(PRIO_PROCESS, 0, (int)strtol(nice, NULL, 10));
    spawn_environment_drop(place->environment, NICE_VARIABLE);
}

static void enter_folder(struct workplace *place, const char *folder)
{
    if (tree_make(folder) < 0 || chdir(folder) < 0)
        fail_to_write(&place->problem, folder);
}

static void use_same_path(struct workplace *place)
{
    const struct strbuf *names = &place->folders;
    place->mounts_folder = place->setup.has_same_path = true;
    if (place->setup.uses_scratch)
        place->scratch.same_names = names;
}

/* The guard must know the names before a trial makes their stubs. */
static bool try_same_path(struct workplace *place, struct strbuf *refusal)
{
    const struct strbuf *names = &place->folders;
    if (names->length < sizeof(place->guard->same_names)) {
        memcpy(place->guard->same_names, names->text, names->length);
        place->guard->same_names_length = names->length;
    }
    return same_path_try(names, place->here, refusal) == 0;
}

static void hide_repository(struct workplace *place)
{
    struct strbuf ceiling = {0};
    const char *top = place->mounts_folder ? same_path_pwd(&place->folders) : place->scratch.trees;
    if (!folder_hide_repository(top, workplace_variable(place, GIT_CEILING), &ceiling))
        return;
    workplace_set_variable(place, ceiling.text);
    strbuf_fini(&place->ceiling);
    place->ceiling = ceiling;
}

static void heed_word(struct workplace *place, const char *word)
{
    struct strbuf refusal = {0};
    if (!place->setup.may_mount_folder || !named_files_name_folder(&place->folders, word))
        return;
    place->setup.may_mount_folder = false;
    if (same_path_is_needed(&place->folders, place->here) && try_same_path(place, &refusal)) {
        use_same_path(place);
        if (place->setup.uses_scratch)
            hide_repository(place);
    }
    strbuf_fini(&refusal);
}

/* The program of the first word is found in the copy anyway: run/worker/job_program.h. */
static void heed_command(struct workplace *place)
{
    const struct strbuf *words = &place->setup.template.words;
    const char *program = strbuf_text(&place->setup.program);
    WORDS_EACH(word, words)
        heed_word(place, word == words->text && str_has_prefix(word, program)
                             ? word + strlen(program)
                             : word);
}

static void choose_place_of_trees(struct workplace *place)
{
    struct strbuf refusals = {0};
    place->tree_place = tree_place_choose(&place->scratch, &place->setup, &refusals);
    /* Elsewhere they would use up a quota, or be out of the reach of `pvm clean`. */
    place->copy.keeps_spares = place->tree_place == TREES_ON_HOST && !place->setup.has_tmpdir &&
                               !place->setup.is_launch;
    if (place->tree_place == TREES_ON_SHARED_DISK)
        record_put(place->batch, RECORD_DISK, tree_place_key(place->scratch.parent), NULL, 0);
    if (place->tree_place == TREES_NOWHERE)
        record_put_note(place->batch,
                        "jobs work in %s, which a reboot may clear (%s); set XDG_STATE_HOME in "
                        "~/.pvmprofile there",
                        temporary_folder(), strbuf_text(&refusals));
    strbuf_fini(&refusals);
}

static void prepare_scratch(struct workplace *place)
{
    place->scratch = (struct scratch){
        .path = place->guard->scratch, .problem = &place->problem, .lock_fd = -1};
    if (place->setup.uses_scratch) {
        place->scratch.folder = strbuf_text(&place->folders);
        choose_place_of_trees(place);
    } else {
        str_copy(place->scratch.parent, PATH_BYTES, temporary_folder());
    }
}

/* The jobs' former TMPDIR holds their new ones. */
static void prepare_private(struct workplace *place)
{
    place->private = (struct scratch){
        .path = place->guard->private, .problem = &place->problem, .lock_fd = -1};
    str_copy(place->private.parent, PATH_BYTES, temporary_folder());
    place->scratch.private = &place->private;
    workplace_set_variable(place, path_format(place->own_tmpdir, "TMPDIR="));
}

static void look_around_trees(struct workplace *place)
{
    struct strbuf forgotten = {0};
    hide_repository(place);
    scratch_find_forgotten(&place->scratch, &forgotten);
    if (forgotten.length > 0)
        record_put_note(place->batch,
                        "earlier work has left files in %s; take what you need, and then free "
                        "the room by %s",
                        forgotten.text,
                        place->tree_place == TREES_ON_NODE ? "`rm -r` in a job on that node"
                                                           : "`pvm clean -S HOST`");
    strbuf_fini(&forgotten);
}

void workplace_prepare(struct workplace *place)
{
    const struct setup *setup = &place->setup;
    const char *folder = strbuf_text(&place->folders), *in_home = folder_in_home(&place->folders);
    umask(setup->umask & 0777);
    if (!termseq_parse(setup->term_seq.text, &place->termseq))
        termseq_parse(NULL, &place->termseq);
    make_environment(place);
    if (setup->is_launch)
        launch_description_read(&place->launch, workplace_variable(place, LAUNCH_VARIABLE "="));
    take_niceness(place);
    if (workplace_variable(place, "TMPDIR="))
        need_memory(setenv("TMPDIR", workplace_variable(place, "TMPDIR="), 1) == 0);
    prepare_scratch(place);
    if (setup->has_private_tmp)
        prepare_private(place);
    if (setup->uses_scratch) {
        scratch_furnish(&place->scratch, 0, place->here);
        enter_folder(place, place->here);
    } else if (setup->makes_folder && !place->has_folder) {
        enter_folder(place, in_home ? in_home : folder);
    }
    folder_name_here(&place->folders, place->here);
    if (setup->has_same_path && same_path_is_needed(&place->folders, place->here)) {
        use_same_path(place);
        try_same_path(place, &place->problem);
    }
    if (setup->uses_scratch)
        look_around_trees(place);
    heed_command(place);
    named_paths_begin(&place->named_paths, place->here, &setup->template.words);
    if (setup->program.length > 0)
        revalidate_program(setup->program.text, place->search);
}

/* The moved variables are still hers, so her directory in them leads into the copy. */
static void enter_shipment(struct workplace *place)
{
    const struct borrowed *software = &place->software;
    shipping_list_variables(&software->offer, software->shipped, place->environment,
                            &place->software_variables);
    WORDS_EACH(variable, &place->software_variables)
        workplace_set_variable(place, variable);
    text_append(&place->setup.variables, &place->software_variables);
    words_add(&place->kept_paths, software->shipped);
    place->search = workplace_variable(place, "PATH=");
}

void workplace_borrow(struct workplace *place, int gateway)
{
    struct strbuf *offer = &place->setup.software;
    offer_set_origin(offer, gateway);
    borrowed_open(&place->software, strbuf_text(offer), 0, &place->problem);
    if (*place->software.shipped)
        enter_shipment(place);
    if (place->software.use == SOFTWARE_USES_NONE)
        return;
    text_append(&place->kept_paths, &place->software.roots);
    text_addf(&place->software_variables, SOFTWARE_VARIABLE "=%s", offer->text);
    workplace_set_variable(place, place->software_variables.text);
}

void workplace_take_folder(struct workplace *place, const struct record *record)
{
    if (!place->setup.uses_scratch)
        return;
    place->awaits_check = true;
    place->copy.folders = &place->folders;
    intake_take(&place->copy, &place->scratch, record, place->batch);
}

int workplace_admit(struct workplace *place, const struct binding *job,
                    struct collection *collection)
{
    struct strbuf *folder = &collection->folder;
    const struct setup *setup = &place->setup;
    char path[PATH_BYTES];
    eviction_check_time(&place->end_us, setup->needed_us, &place->problem);
    named_paths_take(&place->named_paths, &job->values);
    WORDS_EACH(value, &job->values)
        heed_word(place, value);
    if (setup->has_private_tmp)
        str_format(place->own_tmpdir, sizeof(place->own_tmpdir), "TMPDIR=%s",
                   scratch_make_private(&place->scratch, job->number, path));
    if (place->copy.scratch) {
        collection->slot_tree = folder_copy_furnish(&place->copy, job->slot, job->number);
        path_format(path, "%s%s", collection->slot_tree->baseline.top.text, place->scratch.folder);
        text_addf(folder, "%s", path);
    } else if (setup->uses_scratch) {
        baseline_begin(&collection->job_tree, scratch_tree(&place->scratch, job->number, path),
                       NULL);
        scratch_furnish(&place->scratch, job->number, path);
        text_addf(folder, "%s", path);
    } else if (setup->workdir.length > 0) {
        template_expand(&setup->template, setup->workdir.text, job, folder);
        if (folder->length > 0)
            named_paths_take_folder(&place->named_paths, folder->text);
        if (folder->length > 0 &&
            (tree_make(folder->text) < 0 || folder_name(place->here, folder->text, path) < 0))
            return -1;
    }
    if (place->mounts_folder)
        set_mounted_variables(place, job, folder->length > 0 ? path : place->here);
    else
        set_own_variables(place, job, folder->length > 0 ? path : place->here);
    return 0;
}

void workplace_release(struct workplace *place, uint64_t job)
{
    outside_places_release(&place->outside, job);
    scratch_release(&place->scratch, job);
}

bool workplace_has_mounts(const struct workplace *place, uint64_t job)
{
    return place->mounts_folder || place->software.use != SOFTWARE_USES_NONE ||
           outside_places_have_mounts(&place->outside, job);
}

/* The copy is mounted last, since the way to it may lie in the shadow. */
int workplace_enter(const struct workplace *place, uint64_t job, const char *folder,
                    struct strbuf *error)
{
    char path[PATH_BYTES];
    path_reached(place->here, folder, path);
    if (borrowed_join(&place->software, error) < 0 ||
        outside_places_enter(&place->outside, job, error) < 0)
        return -1;
    if (!place->mounts_folder)
        return chdir(path) < 0 ? fail_to_write(error, path) : 0;
    const char *copy = *folder ? folder : place->here;
    if (same_path_enter(&place->folders, copy, SAME_PATH_ALONE, error) < 0)
        return -1;
    return borrowed_uncover(&place->software, &place->folders, error);
}

/* ---- the program ---- */

int workplace_find(const struct workplace *place, const char *folder, const char *name,
                   char path[PATH_BYTES])
{
    char whole[PATH_BYTES];
    if (*folder && program_is_relative_path(name))
        name = path_format(whole, "%s/%s", folder, name);
    return borrowed_find_program(&place->software, name, place->search, path);
}

static bool find_sent_program(struct workplace *place, const char *name)
{
    char path[PATH_BYTES], found[PATH_BYTES];
    path_format(path, "%s/bin/%s", place->scratch.path, program_last_name(name));
    if (!*place->scratch.path || workplace_find(place, "", path, found) != 0)
        return false;
    str_copy(place->program, PATH_BYTES, found);
    return true;
}

/* Looks where pvm_spawn() does, unless the hostfile has ep=. The daemon has set the variables. */
static bool find_spawnable(const char *name, char path[PATH_BYTES])
{
    char usual[PATH_BYTES];
    const char *search = settings_text(SETTING_PVM_PATH), *home = getenv("HOME");
    const char *arch = settings_text(SETTING_PVM_ARCH);
    if (!search && home && arch)
        search = path_format(usual, "%s/pvm3/bin/%s", home, arch);
    return search && spawn_find(name, search, path, PATH_BYTES) == 0;
}

static const char *software_remedy(struct borrowed *software, const char *name,
                                   char text[PATH_BYTES])
{
    const char *obstacle = remedy_find_obstacle(software);
    const bool may_ship = software_find_command(&software->offer, SOFTWARE_USES_ENVIRONMENT, name);
    if (!*obstacle)
        return "install it there, or use yours with --software mine";
    return path_format(text, "install it there%s. That host cannot use your software, because %s",
                       may_ship ? ", or send your environment with --ship" : "", obstacle);
}

static const char *missing_remedy(struct workplace *place, const char *name, char text[PATH_BYTES])
{
    if (remedy_may_help(&place->software) &&
        software_find_command(&place->software.offer, SOFTWARE_USES_SYSTEM, name))
        return software_remedy(&place->software, name, text);
    if (program_interpreter_folder(name))
        return "install it there";
    if (place->launch.has_ranks)
        return "install it there: a detached run sends no installed scripts, nor tools like env";
    return "install it there, or send it: write --copy and the program's path";
}

static void find_program(struct workplace *place, const char *name)
{
    char path[PATH_BYTES];
    if ((place->copy.scratch && program_is_relative_path(name)) ||
        (place->mounts_folder && same_path_below(&place->folders, name))) {
        str_copy(place->program, PATH_BYTES, name);
    } else if (workplace_find(place, "", name, place->program) == 0) {
        if (place->setup.uses_scratch && program_is_relative_path(name))
            str_copy(place->program, PATH_BYTES, name); /* each job runs its own link to it */
    } else if (spawn_find(name, ".", path, sizeof(path)) == 0) {
        text_fail(&place->problem, "%s is not in PATH; write ./%s", name, name);
    } else if (find_spawnable(name, path)) {
        text_fail(&place->problem, "%s is not in PATH; write %s", name, path);
    } else if (access(name, F_OK) == 0) {
        text_fail(&place->problem,
                  "%s is not executable; try `chmod +x`, or write its interpreter before it", name);
    } else if (place->setup.shares_folder) {
        text_fail(&place->problem, "there is no program %s; check its name%s", name,
                  strchr(name, '/') ? "" : "; a function of bash needs `export -f NAME` first");
    } else {
        text_fail(&place->problem, "there is no program %s; %s", name,
                  missing_remedy(place, name, path));
    }
}

static void check_copy(struct workplace *place, bool may_ask)
{
    place->awaits_check = !intake_finish(&place->copy) && may_ask;
    record_put(place->batch, RECORD_ROOM, folder_copy_count_room(&place->copy), "",
               place->awaits_check ? 1 : 0);
}

void workplace_check(struct workplace *place, bool may_ask)
{
    const char *name = strbuf_text(&place->setup.program);
    const bool is_in_workdir = place->setup.workdir.length > 0 && program_is_relative_path(name);
    place->awaits_check = false;
    if (place->copy.scratch)
        check_copy(place, may_ask);
    if (*name && !place->has_program && !find_sent_program(place, name) && !is_in_workdir)
        find_program(place, name);
    if (workplace_find(place, "", "bash", place->shell) < 0)
        str_copy(place->shell, PATH_BYTES, "/bin/sh");
    if (place->setup.template.is_shell)
        str_copy(place->program, PATH_BYTES, place->shell);
    eviction_check_time(&place->end_us, place->setup.needed_us, &place->problem);
}
