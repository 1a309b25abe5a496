/* SPDX-License-Identifier: BSD-3-Clause */
/* Her own programs and scripts travel by themselves (base/program.h), so only installed ones count
 * as commands. A script adds its interpreter, and the modules that it imports. */
#include "run/software/offer.h"

#include "base/command_words.h"
#include "base/names.h"
#include "os/program_files.h"
#include "os/spawn.h"
#include "run/options/per_host.h"
#include "run/protocol/fs_child.h"
#include "run/software/versions.h"
#include "run/util/system.h"
#include "run/util/tree.h"
#include "run/verdict/packages.h"
#include "settings/settings.h"
#include "system/file.h"
#include "system/self.h"

#include <inttypes.h>
#include <pvm3.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

struct maker {
    const struct software_plan *plan;
    struct strbuf *text;
    struct software_offer roots;
    char python[PATH_BYTES];
    char scripts[PATH_BYTES]; /* the directory of the first script, in which Python looks too */
    struct map modules;       /* run/verdict/packages.h */
};

const char *offer_own_kind(char kind[PATH_BYTES])
{
    struct utsname host = {};
    uname(&host);
    return path_format(kind, SOFTWARE_KIND_FORMAT, host.sysname, host.machine);
}

/* ---- roots ---- */

/* A root that holds her home would show her own files. */
static void add_root(struct maker *maker, enum software_word kind, const char *path)
{
    const char *home = getenv("HOME");
    if (*path == '/' && path[1] && file_exists_in(path, ".") && !(home && path_lies_in(home, path)))
        software_offer_add(maker->text, kind, path);
}

/* Cuts the last name off |path|. */
static char *leave_last(char *path)
{
    char *slash = strrchr(path, '/');
    if (slash)
        *slash = '\0';
    return path;
}

static bool is_in_system(const char *path)
{
    return path_lies_in(path, "/usr") || program_is_in_system(path);
}

/* A venv's Python is a link to its base, which pyenv, uv or conda may have installed. */
static void add_base(struct maker *maker, const char *venv)
{
    char path[PATH_BYTES], base[PATH_BYTES];
    struct strbuf settings = {};
    if (!realpath(path_format(path, "%s/bin/python", venv), base))
        return;
    software_offer_add(maker->text, SOFTWARE_BASE, base);
    if (!is_in_system(base))
        add_root(maker, SOFTWARE_ENVIRONMENT_ROOT, leave_last(leave_last(base)));
    read_file(path_format(path, "%s/pyvenv.cfg", venv), &settings);
    const char *home = strstr(strbuf_text(&settings), "home = ");
    if (home) {
        home += strlen("home = ");
        path_format(path, "%.*s", (int)strcspn(home, "\r\n"), home);
        if (!is_in_system(path) && str_equal(program_last_name(path), "bin"))
            add_root(maker, SOFTWARE_ENVIRONMENT_ROOT, leave_last(path));
    }
    strbuf_fini(&settings);
}

/* Does nothing unless |path| is a venv or a conda environment. */
static void add_environment(struct maker *maker, const char *path)
{
    char real[PATH_BYTES], plain[PATH_BYTES];
    const bool is_venv = path && file_exists_in(path, "pyvenv.cfg");
    if (!path || !(is_venv || file_exists_in(path, "conda-meta")) || !realpath(path, real) ||
        str_equal(real, "/usr"))
        return;
    path_format(plain, "%s", path);
    while (*plain && !*program_last_name(plain))
        leave_last(plain);
    add_root(maker, SOFTWARE_ENVIRONMENT_ROOT, plain);
    add_root(maker, SOFTWARE_ENVIRONMENT_ROOT, real);
    if (is_venv)
        add_base(maker, path);
}

/* To run a program of an environment by its path is as good as to activate that. */
static void add_environments(struct maker *maker)
{
    char path[PATH_BYTES];
    WORDS_EACH(word, maker->plan->runs) {
        leave_last(path_format(path, "%s", word));
        if (*path == '/' && str_equal(program_last_name(path), "bin"))
            add_environment(maker, leave_last(path));
    }
    add_environment(maker, getenv("VIRTUAL_ENV"));
    add_environment(maker, getenv("CONDA_PREFIX"));
}

static void add_system_root(struct maker *maker, const char *path)
{
    if (!path_lies_in(path, "/usr") && !path_lies_in(path, "/opt"))
        add_root(maker, SOFTWARE_SYSTEM_ROOT, path);
}

static void note_entry(void *has_entries, const char *path, const char *name,
                       const struct stat *status)
{
    *(bool *)has_entries = true;
}

/* A static program has loaded no library, and finds those of its installation in ../lib. */
static bool find_own_libraries(char directory[PATH_BYTES])
{
    char program[PATH_BYTES], beside[PATH_BYTES];
    const char *library = self_library(pvm_version());
    if (library && realpath(library, directory)) {
        leave_last(directory);
        return true;
    }
    return self_program(program, sizeof(program)) &&
           realpath(path_format(beside, "%s/../lib", leave_last(program)), directory);
}

/* Under her C library, only her own build of PVM is sure to load. */
static void add_system(struct maker *maker)
{
    char path[PATH_BYTES];
    bool has_opt = false;
    add_root(maker, SOFTWARE_SYSTEM_ROOT, "/usr");
    file_each("/opt", note_entry, &has_opt);
    if (has_opt)
        add_root(maker, SOFTWARE_SYSTEM_ROOT, "/opt");
    for (const char *const *name = NAMES("/bin", "/sbin", "/lib", "/lib64"); *name; name++)
        add_system_root(maker, *name);
    if (find_own_libraries(path)) {
        software_offer_add(maker->text, SOFTWARE_PVM_LIBRARIES, path);
        add_system_root(maker, path);
    }
    if (self_program(path, sizeof(path))) {
        software_offer_add(maker->text, SOFTWARE_PVM_RUN, path);
        add_system_root(maker, leave_last(path));
    }
}

/* ---- commands ---- */

/* Writes the |path| of |word|, or returns false. */
static bool add_program(struct maker *maker, const char *word, char path[PATH_BYTES])
{
    const char *search = getenv("PATH");
    if (spawn_find(word, search ? search : "", path, PATH_BYTES) < 0)
        return false;
    const bool is_installed = software_find_root(&maker->roots, SOFTWARE_USES_ENVIRONMENT, path) ||
                              (software_find_root(&maker->roots, SOFTWARE_USES_SYSTEM, path) &&
                               !program_files_belong_to_user(path, getenv("HOME")));
    if (is_installed && !program_is_of_pvm(path))
        software_offer_add(maker->text, SOFTWARE_COMMAND, path);
    if (!*maker->python && str_has_prefix(program_last_name(path), "python") &&
        program_interpreter_folder(path))
        str_copy(maker->python, sizeof(maker->python), path);
    return true;
}

/* Takes the programs of a line such as "#!/usr/bin/env python3". */
static void add_interpreter(struct maker *maker, const char *text)
{
    char line[PATH_BYTES], path[PATH_BYTES], *rest;
    struct command_reader reader = {};
    if (!str_has_prefix(text, "#!"))
        return;
    path_format(line, "%.*s", (int)strcspn(text + 2, "\r\n"), text + 2);
    for (char *word = strtok_r(line, " \t", &rest); word; word = strtok_r(nullptr, " \t", &rest)) {
        const enum word_role role = command_read(&reader, word);
        if (role == WORD_RUNNER || role == WORD_PROGRAM)
            add_program(maker, word, path);
    }
}

/* The interpreter and the imports of an installed script are its own affair. */
static void add_run(struct maker *maker, const char *word)
{
    char path[PATH_BYTES];
    struct strbuf text = {};
    if (!add_program(maker, word, path))
        str_copy(path, sizeof(path), word);
    else if (!program_files_belong_to_user(path, getenv("HOME")))
        return;
    if (!S_ISREG(file_mode(path)) || !is_text_file(path))
        return;
    read_file(path, &text);
    add_interpreter(maker, strbuf_text(&text));
    packages_scan_imports(strbuf_text(&text), &maker->modules);
    if (!*maker->scripts)
        path_format(maker->scripts, "%.*s.", (int)(program_last_name(path) - path), path);
    strbuf_fini(&text);
}

/* ---- packages ---- */

/* The loop also meets the modules that it adds. */
static void scan_own_modules(struct maker *maker)
{
    char path[PATH_BYTES];
    MAP_EACH(const char, module, &maker->modules) {
        struct strbuf text = {};
        if (read_file(path_format(path, "%s/%s.py", maker->scripts, module), &text) < 0)
            read_file(path_format(path, "%s/%s/__init__.py", maker->scripts, module), &text);
        packages_scan_imports(strbuf_text(&text), &maker->modules);
        strbuf_fini(&text);
    }
}

/* PVM sends its own package. A directory of packages outside the roots, such as that of
 * `pip install --user`, becomes one. */
static void add_packages(struct maker *maker)
{
    struct strbuf sites = {};
    struct map wanted = {};
    if (maker->plan->has_ranks)
        packages_scan_imports("import mpi4py", &maker->modules);
    scan_own_modules(maker);
    MAP_EACH(char, module, &maker->modules) {
        if (!str_equal(module, "pvm") && !per_host_matches(maker->plan->per_host, module))
            need_memory(map_put(&wanted, path_key(module), module) == 0);
    }
    software_offer_add(maker->text, SOFTWARE_PYTHON, maker->python);
    versions_offer(maker->python, &wanted, maker->text, &sites);
    WORDS_EACH(site, &sites) {
        if (!software_find_root(&maker->roots, SOFTWARE_USES_SYSTEM, site))
            add_system_root(maker, site);
    }
    map_fini(&wanted);
    strbuf_fini(&sites);
}

/* ---- the offer ---- */

static void describe_computer(const struct maker *maker)
{
    char word[PATH_BYTES];
    const char *choice = maker->plan->choice;
    software_offer_add(maker->text, SOFTWARE_COMPUTER,
                       path_format(word, "%" PRIx64, computer_identity()));
    software_offer_add(maker->text, SOFTWARE_KIND, offer_own_kind(word));
    software_offer_add(maker->text, SOFTWARE_CHOICE, choice ? choice : "");
    if (getcwd(word, sizeof(word)))
        software_offer_add(maker->text, SOFTWARE_PROJECT, word);
}

/* An offer is made even with --software host, since a host's own option goes before that. */
void offer_make(const struct software_plan *plan, struct strbuf *text)
{
    char program[PATH_BYTES];
    struct maker maker = {.plan = plan, .text = text};
    if (getenv(SOFTWARE_VARIABLE)) {
        text_addf(text, "%s", getenv(SOFTWARE_VARIABLE));
        return;
    }
    if (!fs_child_find_program(program) && !plan->ships &&
        software_read_choice(plan->choice) != SOFTWARE_MINE)
        return;
    describe_computer(&maker);
    add_environments(&maker);
    add_system(&maker);
    software_offer_parse(&maker.roots, strbuf_text(text));
    WORDS_EACH(word, plan->runs)
        add_run(&maker, word);
    if (*maker.python && plan->compares_packages &&
        software_read_choice(plan->choice) != SOFTWARE_OF_HOST)
        add_packages(&maker);
    need_memory(!text->failed);
    software_offer_fini(&maker.roots);
    map_free_values(&maker.modules);
}

/* The first word of a kind counts, so an offer that was passed on keeps its origin. */
void offer_set_origin(struct strbuf *text, int tid)
{
    char word[PATH_BYTES];
    if (text->length > 0)
        software_offer_add(text, SOFTWARE_ORIGIN, path_format(word, "%d", tid));
    need_memory(!text->failed);
}

bool offer_is_of_this_computer(const struct software_offer *offer)
{
    return strtoull(software_word(offer, SOFTWARE_COMPUTER), nullptr, 16) == computer_identity();
}

bool offer_find_own(const char *command, char path[PATH_BYTES])
{
    const char *search = getenv("PATH");
    return spawn_find(command, "", path, PATH_BYTES) == 0 ||
           (search && spawn_find(program_last_name(command), search, path, PATH_BYTES) == 0);
}

bool offer_concerns_host(const struct software_offer *offer)
{
    return software_choose(offer, settings_text(SETTING_PVM_HOST_SOFTWARE)) != SOFTWARE_OF_HOST &&
           !settings_text(SETTING_PVMAGENT) && !getenv("SLURM_JOB_ID") &&
           !offer_is_of_this_computer(offer);
}
