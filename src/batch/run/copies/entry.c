/* SPDX-License-Identifier: BSD-3-Clause */
/* The process keeps its pid, descriptors and signals, since it becomes the task. */
#include "run/copies/entry.h"

#include "base/check.h"
#include "base/environment.h"
#include "base/mem.h"
#include "base/mounted.h"
#include "base/program.h"
#include "base/ranks.h"
#include "os/fitted.h"
#include "os/spawn.h"
#include "run/copies/part.h"
#include "run/copies/site.h"
#include "run/copies/visit.h"
#include "run/software/borrowed.h"
#include "run/software/shipping.h"
#include "run/util/folder.h"
#include "run/util/same_path.h"
#include "run/loader/load.h"
#include "run/worker/way_out.h"
#include "settings/settings.h"
#include "system/descriptors.h"
#include "system/folder_mark.h"
#include "system/fuse_device.h"
#include "system/private_mount.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

extern char **environ;

#define FOLDER_PROVED "PVMFOLDERPROVED" /* the host of a Python job's worker shares the folder */

enum { EXIT_NOT_STARTED = 127 };

struct entry {
    const char *value;   /* of FOLDER_VARIABLE */
    const char *program; /* of FOLDER_PROGRAM; may be NULL */
    struct folder_address address;
    char real[PATH_BYTES]; /* the top of the task's folder */
    const char *seen;      /* the same, as the task sees it */
    bool is_copy, is_waived;
    struct watch watch;
    struct borrowed software;
    pid_t anchor;         /* of the shared directory's mount, or 0 */
    struct strbuf mounts; /* word list: the further paths at which the task sees it */
    struct strbuf error;
};

static void set_variable(const char *name, const char *value)
{
    need_memory(setenv(name, value, 1) == 0);
}

/* ---- the folder ---- */

/* A team goes on without its launcher. The daemon has then found the copy by base/owner.h. */
static bool is_in_copy_already(struct entry *entry)
{
    const bool is_copy = getcwd(entry->real, sizeof(entry->real)) &&
                         strstr(entry->real, FOLDER_COPY_TOP "/");
    const char *rest = is_copy ? folder_address_rest(entry->value, entry->real) : NULL;
    if (rest)
        entry->real[rest - entry->real] = '\0';
    return rest != NULL;
}

/* Nobody fetches files any more, but the host's home must still be left alone. */
static bool make_private_directory(struct entry *entry)
{
    char folder[PATH_BYTES];
    return entry->address.is_named_only && machines_folder(folder) &&
           tree_make(path_format(entry->real, "%s/.tasks-%016" PRIx64, folder,
                                 folder_address_key(&entry->address))) == 0;
}

/* Only the service can prove that a file server is the user's, and start an agent for a record.
 * A compute node is taken to share what its host does. */
static bool must_ask(const struct entry *entry)
{
    const struct folder_address *address = &entry->address;
    const bool needs_proof = folder_mark_needs_proof(address->mark) && !address->job &&
                             !settings_text(SETTING_PVMAGENT);
    return address->is_shared || ((needs_proof || address->watching == FOLDER_WATCHES_ALL) &&
                                  !site_exists(address, entry->real));
}

/* Returns false if the host's agent has yet to decide whose software the task gets. */
static bool find_software(struct entry *entry)
{
    return borrowed_find(&entry->software, entry->address.software,
                         part_software_key(&entry->address));
}

/* The worker of a job must hear of each task in the job's own copy too, and wait for it. */
static void find_folder(struct entry *entry, const char *self)
{
    struct strbuf text = {0};
    const bool sees_source = part_find_source(&entry->address, entry->real);
    entry->is_copy = !sees_source || entry->address.is_copy;
    if (!entry->is_copy && !must_ask(entry) && find_software(entry))
        return;
    const enum visit_outcome outcome = visit_service(self, &text, &entry->anchor);
    (void)find_software(entry);
    entry->is_waived = outcome == VISIT_WAIVED;
    entry->address.has_same_path |= outcome == VISIT_MOUNT;
    if (outcome == VISIT_PLACE || outcome == VISIT_MOUNT) {
        entry->is_copy |= !str_equal(entry->real, text.text);
        str_copy(entry->real, sizeof(entry->real), text.text);
    } else if (outcome == VISIT_REFUSED) {
        text_fail(&entry->error, "%s", text.text);
    } else if (outcome == VISIT_ENDED &&
               (entry->address.is_shared ||
                (!sees_source && !is_in_copy_already(entry) && !make_private_directory(entry)))) {
        text_fail(&entry->error,
                  "the program that has offered it has ended, or is in another virtual machine; "
                  "let it wait for this task, or spawn without the variable " FOLDER_VARIABLE);
    }
    strbuf_fini(&text);
}

/* Such a worker starts as if it had no folder, and its record only tells a job's inputs. Seccomp
 * would take setuid from programs on the user's own computer. Nothing lies below its directory, so
 * all names are absolute. */
static void watch_in_place(struct entry *entry)
{
    entry->is_waived = true;
    unsetenv(FOLDER_PROVED);
    if (!watch_is_supported())
        return;
    const int error = watch_open(&entry->watch, &(struct watch_plan){.directory = "/dev/null"});
    if (error)
        text_fail(&entry->error, "no record of its files: %s; make room in the temporary directory",
                  strerror(error));
    else
        entry->watch.record->only_preloads = true;
}

/* No service outlives the script of a Python job, so its worker gets a directory and a record of
 * its own. It judges and removes both: python/pvm/_worker/_in_job.py. */
static void find_folder_alone(struct entry *entry)
{
    char folder[PATH_BYTES], top[PATH_BYTES], path[PATH_BYTES];
    const struct folder_address *address = &entry->address;
    entry->is_copy = !part_find_source(address, entry->real) ||
                     folder_mark_needs_proof(address->mark);
    if (!entry->is_copy)
        return;
    const bool is_made = machines_folder(folder) &&
                         mkdtemp(path_format(top, "%s/.calls-XXXXXX", folder)) &&
                         tree_make(path_format(path, "%s%s", top, address->names.text)) == 0 &&
                         realpath(path, entry->real);
    const int error = is_made
                          ? watch_open(&entry->watch, &(struct watch_plan){.directory = entry->real,
                                                                           .site_count = 2})
                          : errno;
    if (error)
        text_fail(&entry->error, "no private directory: %s; make room in the temporary directory",
                  strerror(error));
}

/* A spawned rank may get absolute paths from its parent. Most do not, so it also starts on a host
 * that allows no mount. */
static void choose_mounts(struct entry *entry)
{
    const char *spawners = getenv(FOLDER_SPAWNER);
    struct strbuf refusal = {0};
    entry->seen = entry->real;
    if (entry->address.has_same_path) {
        text_append(&entry->mounts, &entry->address.names);
        entry->seen = same_path_pwd(&entry->address.names);
    }
    const size_t needed_bytes = entry->mounts.length;
    if (spawners && *spawners == '/' && entry->is_copy && !words_have(&entry->mounts, spawners)) {
        words_add(&entry->mounts, spawners);
        if (same_path_try(&entry->mounts, entry->real, &refusal) < 0)
            text_cut(&entry->mounts, needed_bytes);
        else if (needed_bytes == 0)
            entry->seen = entry->mounts.text;
    }
    unsetenv(FOLDER_SPAWNER);
    strbuf_fini(&refusal);
}

/* The daemon reaches the mount of a shared directory only through its anchor. */
static void set_view(const struct entry *entry)
{
    char outside[PATH_BYTES];
    struct strbuf view = {0}, names = {0};
    text_append(&names, &entry->mounts);
    if (entry->anchor) {
        words_add(&names, entry->real);
        private_mount_reach(entry->anchor, entry->real, outside, sizeof(outside));
    }
    same_path_add_view(&names, entry->anchor ? outside : entry->real, &view);
    set_variable(MOUNTED_VARIABLE, view.text);
    strbuf_fini(&view);
    strbuf_fini(&names);
}

static void enter_folder(struct entry *entry)
{
    const bool needs_mounts = same_path_is_needed(&entry->mounts, entry->real);
    if (needs_mounts || entry->anchor)
        set_view(entry);
    if (needs_mounts &&
        same_path_enter(&entry->mounts, entry->real, SAME_PATH_SHARED, &entry->error) == 0)
        borrowed_uncover(&entry->software, &entry->mounts, &entry->error);
    else if (!needs_mounts && chdir(entry->real) < 0)
        text_fail(&entry->error, "%s: %s; start again", entry->real, strerror(errno));
}

static void enter_directory(struct entry *entry)
{
    char path[PATH_BYTES];
    const char *asked = settings_text(SETTING_PVMSPAWNWD);
    const char *rest = asked ? folder_address_rest(entry->value, asked) : "";
    if (rest)
        path_format(path, "%s%s", entry->seen, rest);
    else if (*asked == '/')
        path_format(path, "%s", asked);
    else
        path_format(path, "%s/%s", entry->seen, asked);
    if (chdir(path) < 0)
        text_fail(&entry->error, "%s: %s; make that directory before the start, or in the task%s",
                  path, strerror(errno),
                  entry->address.is_named_only ? ", and pass --copy-folder" : "");
    set_variable("PWD", path);
}

/* ---- the program ---- */

static struct digest digest_of(const char *path)
{
    struct stat status;
    return stat(path, &status) == 0 ? file_digest(path, &status) : (struct digest){0};
}

/* A shared directory lists an ignored file, which a copy lacks. */
static bool is_withheld(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    const bool is = fd >= 0 && fuse_device_withholds(fd);
    fd_close(&fd);
    return is;
}

/* True if the daemon has provided |word| for the user's file FOLDER_PROGRAM. */
static bool is_provided(const struct entry *entry, const char *word)
{
    return entry->program && (program_is_copy(word) || str_equal(word, entry->program)) &&
           str_equal(program_last_name(word), program_last_name(entry->program));
}

/* A fitted copy without libraries of the user's stands for its original, which can run in place. */
static const char *unfitted(const char *path, char sent[PATH_BYTES])
{
    const int length = (int)(program_last_name(path) - path);
    if (load_hook_length == 0 || !fitted_is_program(path) ||
        access(path_format(sent, "%.*s../" PROGRAM_ORIGINALS "/1", length, path), F_OK) == 0)
        return path;
    return path_format(sent, "%.*s../" PROGRAM_ORIGINALS "/0", length, path);
}

/* The daemon has chosen a file before there was a copy. But a program looks for data beside itself,
 * so an equal file of the copy takes its place. A node may not see the chosen one at all. */
static void choose_file(const struct entry *entry, char **word)
{
    char sent[PATH_BYTES], path[PATH_BYTES];
    const char *rest = folder_address_rest(entry->value,
                                           is_provided(entry, *word) ? entry->program : *word);
    if (!rest || access(path_format(path, "%s%s", entry->real, rest), F_OK) < 0 ||
        is_withheld(path))
        return;
    if (!path_lies_in(*word, entry->real) && access(*word, F_OK) == 0 &&
        !digest_equal(digest_of(unfitted(*word, sent)), digest_of(path)))
        return;
    *word = mem_strdup(path_format(path, "%s%s", entry->seen, rest));
    need_memory(*word != NULL);
}

/* The daemon may have found the host's own program of that name, which her software replaces. */
static void choose_command(const struct borrowed *software, char **word)
{
    const char *command = software_find_command(&software->offer, software->use, *word);
    const bool is_hers = borrowed_covers(software, *word) && access(*word, F_OK) == 0;
    if (command && **word == '/' && !is_hers)
        *word = (char *)command;
}

/* Leads the |command| and the variables into the host's copy of her environment. */
static void enter_shipment(const struct borrowed *software, char **command)
{
    static struct strbuf variables;
    const char *hers = software_find_shipped(&software->offer, *command);
    if (hers)
        *command = (char *)hers;
    for (char **word = command; *word; word++) {
        struct strbuf moved = {0};
        if (shipping_move(&software->offer, software->shipped, *word, &moved))
            *word = moved.text;
        else
            strbuf_fini(&moved);
    }
    shipping_list_variables(&software->offer, software->shipped, environ, &variables);
    WORDS_EACH(variable, &variables)
        need_memory(putenv((char *)variable) == 0);
}

/* ---- variables ---- */

static void reveal_variables(const struct entry *entry)
{
    static const char *const names[] = {FOLDER_HIDDEN "LD_LIBRARY_PATH",
                                        FOLDER_HIDDEN "LD_PRELOAD"};
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        const char *value = getenv(names[i]);
        if (value)
            set_variable(names[i] + strlen(FOLDER_HIDDEN), value);
        unsetenv(names[i]);
    }
    borrowed_move_libraries(&entry->software);
    if (entry->software.use != SOFTWARE_USES_NONE)
        set_variable(SOFTWARE_VARIABLE, entry->address.software);
}

/* The spawner's variables have the path of its own copy. */
static void add_other_copies(const struct entry *entry, const char *variable, struct strbuf *names)
{
    char path[PATH_BYTES];
    for (const char *top = variable; (top = strstr(top, FOLDER_COPY_TOP "/")); top++) {
        const char *start = top;
        while (start > variable && !(*start == '/' && strchr("=: ", start[-1])))
            start--;
        path_format(path, "%.*s" FOLDER_COPY_TOP "%s", (int)(top - start), start,
                    entry->address.names.text);
        if (*start == '/' && str_has_prefix(start, path))
            words_add(names, path);
    }
}

/* PVM's own variables keep the user's paths, and no venv is copied. A worker of Python gets each of
 * the user's variables as the value of another. */
static void choose_variable(const struct entry *entry, struct workplace *place,
                            const char *variable)
{
    const char *users = variable;
    if (str_has_prefix(variable, FOLDER_BROUGHT_PREFIX) && strchr(variable, '='))
        users = strchr(variable, '=') + 1;
    if (str_has_prefix(users, "VIRTUAL_ENV=/") || str_has_prefix(users, "CONDA_PREFIX=/"))
        words_add(&place->kept_paths, strchr(users, '/'));
    if (str_has_prefix(users, "PVM"))
        return;
    words_add(&place->setup.variables, variable);
    add_other_copies(entry, users, &place->folders);
}

/* If the folder of ranks is the user's home, it has the same path as the host's cache with PVM and
 * the sent libraries. */
static void keep_cache(struct workplace *place)
{
    char path[PATH_BYTES];
    const char *libraries = getenv(RANKS_VARIABLE) ? getenv("LD_LIBRARY_PATH") : NULL;
    for (size_t length; libraries && *(libraries += strspn(libraries, ":")); libraries += length) {
        length = strcspn(libraries, ":");
        path_format(path, "%.*s", (int)length, libraries);
        if (strstr(path, "/pvm/") || strstr(path, "/" RANKS_LIBRARIES))
            words_add(&place->kept_paths, path);
    }
}

static void move_variables(const struct entry *entry)
{
    static struct workplace place;
    static struct strbuf moved;
    place.environment = environ;
    place.copy.scratch = &place.scratch;
    keep_cache(&place);
    text_append(&place.kept_paths, &entry->software.roots);
    if (*entry->software.shipped)
        words_add(&place.kept_paths, entry->software.shipped);
    if (entry->is_copy) {
        words_add(&place.folders, entry->address.source);
        text_append(&place.folders, &entry->address.names);
    }
    for (char **variable = environ; *variable; variable++)
        choose_variable(entry, &place, *variable);
    environ = way_out_move_variables(&place, entry->real, &moved);
}

/* Nobody has asked for a copy of the home, so HOME, PATH and the like keep the host's own. */
static bool is_bare_home(const struct entry *entry)
{
    const char *home = getenv("HOME");
    return entry->address.is_named_only && home && folder_address_rest(entry->value, home);
}

static void set_variables(const struct entry *entry)
{
    static struct strbuf ceiling;
    if (!entry->address.has_same_path && !is_bare_home(entry))
        move_variables(entry);
    set_variable(FOLDER_HERE, entry->seen);
    set_variable(FOLDER_ORIGIN, entry->address.names.text);
    if (!entry->is_copy)
        return;
    set_variable(FOLDER_COPY, entry->real);
    if (folder_hide_repository(
            entry->seen, environment_value((const char *const *)environ, GIT_CEILING), &ceiling))
        need_memory(putenv(ceiling.text) == 0);
}

/* ---- the start ---- */

/* Without a copy of its own, such a task runs just where and as it would without an entry. */
static bool keeps_its_start(const struct entry *entry)
{
    return entry->is_waived || (entry->address.is_named_only && !entry->is_copy &&
                                str_equal(entry->real, entry->address.source));
}

static void prepare_task(struct entry *entry, char **command)
{
    if (borrowed_join(&entry->software, &entry->error) < 0)
        return;
    if (entry->anchor && private_mount_join(entry->anchor) < 0) {
        text_fail(&entry->error, "its mount is gone (%s); start again", strerror(errno));
        return;
    }
    if (outside_places_join(part_software_key(&entry->address), &entry->error) < 0)
        return;
    choose_command(&entry->software, command);
    choose_mounts(entry);
    unsetenv(OPEN_RECORD_VARIABLE);
    if (entry->address.tid == 0)
        unsetenv(FOLDER_VARIABLE);
    else if (!entry->is_waived)
        (void)site_enter(&entry->watch, &entry->address, entry->real);
    reveal_variables(entry);
    if (*entry->software.shipped)
        enter_shipment(&entry->software, command);
    if (keeps_its_start(entry))
        return;
    for (char **word = command; *word; word++)
        if (word == command || is_provided(entry, *word))
            choose_file(entry, word);
    set_variables(entry);
    enter_folder(entry);
    enter_directory(entry);
}

static void execute_task(struct entry *entry, char **argv)
{
    const bool is_watched = entry->watch.record && !getenv(FOLDER_UNWATCHED);
    CHECK(*argv != nullptr);
    unsetenv(FOLDER_UNWATCHED);
    unsetenv(FOLDER_WATCHED);
    unsetenv(FOLDER_PROGRAM);
    struct spawn_plan plan = {.path = *argv, .argv = argv, .environment = environ};
    if (is_watched)
        watch_attach(&entry->watch, &plan);
    environ = (char **)plan.environment;
    if (entry->software.use == SOFTWARE_USES_SYSTEM) /* the loader has all her libraries */
        execv(*plan.argv, plan.argv);
    else
        load_execute_task((char **)plan.argv, entry->address.names.text,
                          entry->is_waived ? entry->address.names.text : entry->real);
}

int entry_main(char **argv)
{
    static struct entry entry;
    char host[256] = "";
    char debugger[PATH_BYTES];
    const char *given = getenv(FOLDER_ENTRY);
    str_copy(debugger, sizeof(debugger), given ? given : "");
    unsetenv(FOLDER_ENTRY);
    unsetenv(FOLDER_COPY);
    unsetenv(FOLDER_HERE);
    entry.program = getenv(FOLDER_PROGRAM);
    entry.value = getenv(FOLDER_VARIABLE);
    if (!folder_address_parse(&entry.address, entry.value))
        text_fail(&entry.error, FOLDER_VARIABLE " is damaged; leave that variable as it is");
    else if (entry.address.tid == 0 && getenv(FOLDER_PROVED))
        watch_in_place(&entry);
    else if (entry.address.tid == 0)
        find_folder_alone(&entry);
    else
        find_folder(&entry, *argv);
    if (entry.error.length == 0)
        prepare_task(&entry, argv + 1);
    if (entry.error.length > 0) {
        gethostname(host, sizeof(host) - 1);
        fprintf(stderr, "pvm: a task on %s cannot enter your directory: %s\n", host,
                entry.error.text);
        return EXIT_TROUBLE;
    }
    if (*debugger)
        *argv = debugger;
    else
        argv++;
    execute_task(&entry, argv);
    fprintf(stderr, "%s: cannot execute: %s%s\n", *argv, strerror(errno), spawn_exec_hint(errno));
    return EXIT_NOT_STARTED;
}
