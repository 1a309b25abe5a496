/* SPDX-License-Identifier: BSD-3-Clause */
/* The helper becomes the program, so it leaves signals and descriptors as they are. */
#include "run/loader/load.h"

#include "base/command_words.h"
#include "base/each.h"
#include "base/elf.h"
#include "base/elf_fit.h"
#include "base/hash.h"
#include "base/mem.h"
#include "os/cache.h"
#include "os/fitted.h"
#include "os/spawn.h"
#include "run/util/folder_programs.h"
#include "run/loader/same_build.h"
#include "run/loader/ask_program.h"
#include "settings/places.h"
#include "settings/settings.h"
#include "system/capture.h"
#include "system/file.h"
#include "system/mapped_file.h"
#include "system/open_hook.h"
#include "system/self.h"
#include "wire/caller.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pvm3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { EXIT_CANNOT_RUN = 126, EXIT_NOT_FOUND };

extern char **environ;

struct load {
    char *settings;
    bool is_nested;  /* so its standard error may be a part of some result */
    bool only_plans; /* LOAD_PLAN_OPTION */
    char parts[LOAD_PARTS][PATH_BYTES];
    char real[PATH_BYTES]; /* the program's path */
    char here[PATH_BYTES];
    struct strbuf rpath, runpath;
    const char *library_path; /* as it was given, or "" */
    char entry[PATH_BYTES];   /* of the fitted copy */
    struct strbuf libraries;  /* the folders that the daemon has named with it */
    struct strbuf variables;  /* word list of those that the program gets besides ours */
};

static const char *value_of(const char *name)
{
    const char *value = getenv(name);
    return value ? value : "";
}

static void load_init(struct load *load, char **words)
{
    const char *at = words[0];
    open_hook_pause(true); /* the search for libraries is ours, and not the job's */
    *load = (struct load){.settings = words[0], .library_path = value_of("LD_LIBRARY_PATH")};
    for (size_t i = 0; i < LOAD_PARTS; i++) {
        const size_t length = strcspn(at, "\t");
        path_format(load->parts[i], "%.*s", (int)length, at);
        at += at[length] ? length + 1 : length;
    }
    if (!realpath(words[1], load->real))
        str_copy(load->real, PATH_BYTES, words[1]);
    if (!getcwd(load->here, PATH_BYTES))
        str_copy(load->here, PATH_BYTES, "/");
}

bool load_note(const char *memo, const char *name, const char *word)
{
    char path[PATH_BYTES];
    struct strbuf known = {0};
    if (!*memo)
        return false;
    read_file(path_format(path, "%s/%s", memo, name), &known);
    const bool is_known = words_have(&known, word);
    strbuf_fini(&known);
    if (is_known)
        return true;
    const int fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0)
        return false;
    const bool is_written = write(fd, word, strlen(word) + 1) > 0;
    return close(fd) == 0 && is_written;
}

static void tell_user(const struct load *load, const char *text)
{
    char host[256] = "";
    gethostname(host, sizeof(host) - 1);
    if (!load_note(load->parts[LOAD_MEMO], MEMO_NOTES, text))
        fprintf(stderr, "pvm: %s: %s\n", host, text);
}

/* ---- asking the daemon ---- */

/* Writes and returns |path| with the folder |to| in place of |from|, if it lies there. */
static char *move_path(const char *path, const char *from, const char *to, char moved[PATH_BYTES])
{
    return *from && path_lies_in(path, from) ? path_format(moved, "%s%s", to, path + strlen(from))
                                             : path_format(moved, "%s", path);
}

/* With --same-path the job sees the program at the user's path, and the daemon does not. */
static void take_daemons_view(struct load *load)
{
    char path[PATH_BYTES];
    move_path(load->real, load->parts[LOAD_USERS_FOLDER], load->parts[LOAD_OWN_FOLDER], path);
    if (is_same_build(path, load->real))
        str_copy(load->real, PATH_BYTES, path);
}

/* A lender seeks the program under the user's name of |original|. A copy has its description beside
 * it. Returns false after a failure. */
static bool describe_file(const struct load *load, const char *original, char **variables,
                          struct strbuf *description)
{
    char path[PATH_BYTES];
    struct pvmi_program answer = {0};
    struct program program;
    if (program_is_copy(load->real)) {
        const int length = (int)(program_last_name(load->real) - load->real);
        return read_file(path_format(path, "%.*s../description", length, load->real),
                         description) == 0;
    }
    if (pvmi_program(&answer, load->real, 0, variables,
                     &(struct wire_caller){.directory = load->here}) < 0 ||
        !program_read(&program, answer.description, answer.length))
        return false;
    program.files->name = move_path(original, load->parts[LOAD_OWN_FOLDER],
                                    load->parts[LOAD_USERS_FOLDER], path);
    program_write(&program, description);
    return !description->failed;
}

/* Replaces the word list |words| by the path and the libraries of the answer, and then its texts.
 * Returns true if the answer has libraries, or another build. */
static bool ask_about(const struct load *load, const char *original, char **variables,
                      struct strbuf *words)
{
    char entry[PATH_BYTES];
    struct strbuf description = {0}, warnings = {0};
    const struct program_asking asking = {.own = program_is_copy(load->real) ? "" : load->real,
                                          .origin = (int)strtol(load->parts[LOAD_ORIGIN], NULL, 10),
                                          .folder = load->here,
                                          .library_path = variables[0],
                                          .preload = LOADER_PRELOAD,
                                          .copy = variables[1],
                                          .is_direct = true,
                                          .warnings = &warnings};
    bool is_served = false;
    if (describe_file(load, original, variables, &description)) {
        struct pvmi_program answer = {.description = description.text,
                                      .length = description.length};
        const bool is_given = ask_program(&asking, &answer) == 0;
        is_served = is_given && (answer.length > 0 || fitted_find_entry(answer.libraries, entry));
        text_cut(words, 0);
        words_add(words, is_served ? answer.path : "");
        words_add(words, is_served ? answer.libraries : "");
        text_append(words, &warnings);
        if (!is_given && answer.text)
            words_add(words, answer.text);
    }
    strbuf_fini(&description);
    strbuf_fini(&warnings);
    return is_served;
}

/* Prints the words of ask_about(). A job may have copied the program to a path of its own. */
int borrow_main(char **words)
{
    struct load load;
    struct strbuf given = {0}, originals = {0}, answer = {0};
    load_init(&load, words);
    take_daemons_view(&load);
    unsetenv("PVMEPID"); /* it is for the program */
    text_addf(&given, LOADER_PATH "%s%c", load.library_path, 0);
    if (settings_text(SETTING_PVM_COPY))
        text_addf(&given, "PVM_COPY=%s%c", settings_text(SETTING_PVM_COPY), 0);
    char **variables = words_array(&given);
    if (pvm_mytid() > 0 && !ask_about(&load, load.real, variables, &answer))
        same_build_search(load.real, load.parts[LOAD_OWN_FOLDER], &originals);
    WORDS_EACH(original, &originals)
        if (ask_about(&load, original, variables, &answer))
            break;
    fwrite(strbuf_text(&answer), 1, answer.length, stdout);
    pvm_exit();
    mem_free((void *)variables);
    strbuf_fini(&given);
    strbuf_fini(&originals);
    strbuf_fini(&answer);
    return 0;
}

/* ---- finding the libraries ---- */

/* Takes the entry with which |folders| begin, if it is of this program. A compute node may need
 * more than its login host. */
static bool take_entry(struct load *load, const char *folders)
{
    char path[PATH_BYTES];
    return fitted_find_entry(folders, load->entry) &&
           is_same_build(load->real,
                         path_format(path, "%s/" PROGRAM_ORIGINALS "/0", load->entry)) &&
           (!settings_text(SETTING_PVMAGENT) ||
            program_files_judge(fitted_program_in(load->entry, path), folders, load->here) <
                LOADER_LACKS_LIBRARY);
}

static bool recall_entry(struct load *load)
{
    char path[PATH_BYTES];
    struct strbuf known = {0};
    for (const char *at = load->library_path; *(at += strspn(at, ":")); at += strcspn(at, ":"))
        if (take_entry(load, at))
            return true;
    if (*load->parts[LOAD_MEMO])
        read_file(path_format(path, "%s/" MEMO_LIBRARIES, load->parts[LOAD_MEMO]), &known);
    WORDS_EACH(folders, &known)
        if (load->libraries.length == 0 && take_entry(load, folders))
            text_addf(&load->libraries, "%s", folders);
    strbuf_fini(&known);
    return load->libraries.length > 0;
}

/* A copy of the cache gives way to its fitted copy, and a file for the other processor to the
 * build for this one. */
static bool borrow_entry(struct load *load, enum loader_verdict verdict)
{
    char *const argv[] = {load->parts[LOAD_HELPER], BORROW_OPTION, load->settings, load->real,
                          NULL};
    char text[PATH_BYTES];
    struct strbuf answer = {0};
    struct capture capture = {.argv = argv, .output = &answer};
    capture_run(&capture);
    const char *folders = words_at(&answer, 1);
    const bool is_found = folders && *answer.text;
    for (size_t i = 2; words_at(&answer, i); i++)
        if (!is_found || !load->is_nested || *load->parts[LOAD_MEMO])
            tell_user(load, words_at(&answer, i));
    if (is_found) {
        text_addf(&load->libraries, "%s", folders);
        if (fitted_find_entry(folders, load->entry))
            load_note(load->parts[LOAD_MEMO], MEMO_LIBRARIES, folders);
        else
            *load->entry = '\0';
        if (program_is_copy(load->real) || verdict == LOADER_OTHER_PROCESSOR)
            str_copy(load->real, PATH_BYTES, answer.text);
    } else if (!words_at(&answer, 2)) {
        tell_user(load, path_format(text, "%s cannot start: %s", program_last_name(load->real),
                                    loader_explain(verdict)));
    }
    strbuf_fini(&answer);
    return is_found;
}

/* Returns false if the file needs nothing, or can get nothing. */
static bool find_entry(struct load *load)
{
    if (!program_files_belong_to_user(load->real, getenv("HOME")))
        return false;
    const enum loader_verdict verdict = program_files_judge(load->real, load->library_path,
                                                            load->here);
    return verdict != LOADER_ACCEPTS &&
           ((!program_is_copy(load->real) && recall_entry(load)) || borrow_entry(load, verdict));
}

/* ---- a library for dlopen() ---- */

static void add_name(void *names, const char *path, const char *name, const struct stat *status)
{
    if (program_is_library(name))
        words_add(names, name);
}

/* Once the stub has loaded the sent libraries, the loader knows them by their names. */
static int print_stub(const struct load *load)
{
    char path[PATH_BYTES];
    struct strbuf names = {0}, stub = {0};
    file_each(path_format(path, "%s/" PROGRAM_BORROWED, load->entry), add_name, &names);
    const char **needs = (const char **)words_array(&names);
    text_add(&stub, load_stub_bytes, load_stub_length);
    if (elf_fit(&stub,
                &(struct elf_fit){.run_path = "$ORIGIN/" PROGRAM_BORROWED, .libraries = needs}) &&
        fitted_store(path_format(path, "%s/stub.so", load->entry), stub.text, stub.length) == 0)
        printf("%s", path);
    mem_free((void *)needs);
    strbuf_fini(&names);
    strbuf_fini(&stub);
    return 0;
}

/* ---- the start ---- */

/* LD_PRELOAD cannot name a path with a blank or a colon. */
static bool store_hook(char path[PATH_BYTES])
{
    char name[64], folder[PLACE_PATH_BYTES];
    struct strbuf refusals = {0};
    struct place place;
    bool is_stored = false;
    str_format(name, sizeof(name), PROGRAM_CACHE "/%016" PRIx64,
               hash_bytes(HASH_BEGIN, load_hook_bytes, load_hook_length));
    for (size_t next = 0; !is_stored && places_next(PLACE_COPIES, &next, &place);) {
        if (strpbrk(place.path, " :"))
            continue;
        const bool has_folder = place_has(&place, name, folder);
        path_format(path, "%s/%s/" PROGRAM_HOOK, place.path, name);
        is_stored = (has_folder && access(path, X_OK) == 0) ||
                    (place_make(&place, name, load_hook_length, folder, &refusals) &&
                     fitted_store(path, load_hook_bytes, load_hook_length) == 0);
    }
    if (is_stored)
        cache_hold(folder, false); /* notes the use, and ends with our exec */
    else
        fprintf(stderr,
                "pvm: no directory can store " PROGRAM_HOOK " (%s); name one without blanks "
                "with XDG_CACHE_HOME\n",
                strbuf_text(&refusals));
    strbuf_fini(&refusals);
    return is_stored;
}

static bool add_hook(struct load *load)
{
    char path[PATH_BYTES];
    const char *given = value_of("LD_PRELOAD");
    text_addf(&load->variables, LOAD_SETTINGS "=%s%c", load->settings, 0);
    if (strstr(given, "/" PROGRAM_HOOK))
        return true;
    if (!store_hook(path))
        return false;
    text_addf(&load->variables, LOADER_PRELOAD "%s%s%s%c", given, *given ? ":" : "", path, 0);
    return true;
}

/* The word before |argv| is room for the shell of a script without #!. */
static int execute_file(struct load *load, char *path, char **argv)
{
    if (load->only_plans)
        return fwrite(load->variables.text, load->variables.length, 1, stdout) == 1 ? 0 : 1;
    const char **added = (const char **)words_array(&load->variables);
    char **variables = spawn_environment(environ, (const char *const *[]){added}, 1, NULL);
    need_memory(variables != NULL);
    execve(path, argv, variables);
    if (errno == ENOEXEC && is_text_file(path)) {
        argv[-1] = access("/bin/bash", X_OK) == 0 ? "/bin/bash" : "/bin/sh";
        argv[0] = path;
        execve(argv[-1], argv - 1, variables);
    }
    const int failure = errno;
    fprintf(stderr,
            "pvm: %s cannot start: %s; check its mode and its #! line, or compile it for "
            "this host\n",
            load->real, strerror(failure));
    _exit(failure == ENOENT ? EXIT_NOT_FOUND : EXIT_CANNOT_RUN);
}

static void add_folders(struct strbuf *list, const char *folders)
{
    text_addf(list, "%s%s", *folders && list->length > 0 ? ":" : "", folders);
}

static void read_run_paths(struct load *load)
{
    struct mapped_file file = mapped_file_open(load->real);
    struct elf elf;
    if (elf_open(&elf, file.bytes, file.length))
        for (struct elf_name name = {0}; elf_next_name(&elf, &name);)
            if (name.tag == ELF_RPATH || name.tag == ELF_RUNPATH)
                add_folders(name.tag == ELF_RPATH ? &load->rpath : &load->runpath, name.text);
    mapped_file_close(&file);
}

/* |loader| is the one that was sent, or NULL. */
static bool loads_with(struct load *load, char *loader, char *folders)
{
    char *const argv[] = {loader, "--library-path", folders, "--list", load->real, NULL};
    struct strbuf output = {0}, errors = {0};
    if (!loader)
        return program_files_judge(load->real, folders, load->here) == LOADER_ACCEPTS;
    capture_run(&(struct capture){.argv = argv, .output = &output, .errors = &errors});
    const enum loader_verdict verdict = loader_judge(strbuf_text(&errors));
    strbuf_fini(&output);
    strbuf_fini(&errors);
    return verdict == LOADER_ACCEPTS || verdict == LOADER_LACKS_LIBC; /* see preload_libc() */
}

/* The sent libraries stand for the system's. So those that the job or the program's run path has
 * chosen go before them, unless the loader refuses that. Only a sent C library is always first. */
static void set_library_path(struct load *load, char *loader)
{
    char borrowed[PATH_BYTES];
    struct strbuf given = {0}, all = {0};
    path_format(borrowed, "%s/" PROGRAM_BORROWED, load->entry);
    add_folders(&given, strbuf_text(&load->libraries));
    add_folders(&given, load->library_path);
    add_folders(&given, strbuf_text(&load->runpath));
    text_addf(&all, "%s/" LOADER_LIBC_FOLDER, load->entry);
    const size_t libc_length = all.length;
    add_folders(&all, strbuf_text(&given));
    add_folders(&all, borrowed);
    if (!loads_with(load, loader, all.text)) {
        text_cut(&all, libc_length);
        add_folders(&all, borrowed);
        add_folders(&all, strbuf_text(&given));
    }
    text_addf(&load->variables, LOADER_PATH "%s%c" LOAD_LIBRARY_PATH "=%s%s%c", all.text, 0,
              *load->library_path ? LOADER_PATH : "", load->library_path, 0);
    strbuf_fini(&given);
    strbuf_fini(&all);
}

static bool leads_to_libc(const char *folders)
{
    char folder[PATH_BYTES];
    for (const char *at = folders; *(at += strspn(at, ":")); at += strcspn(at, ":"))
        if (file_exists_in(path_format(folder, "%.*s", (int)strcspn(at, ":"), at),
                           libc_parts->name))
            return true;
    return false;
}

/* A DT_RPATH goes before LD_LIBRARY_PATH, and may lead to the host's C library. */
static void preload_libc(const struct load *load, struct strbuf *command)
{
    char path[PATH_BYTES];
    if (!leads_to_libc(strbuf_text(&load->rpath)) || strpbrk(load->entry, " :"))
        return;
    words_add(command, "--preload");
    ARRAY_EACH(part, libc_parts, LIBC_PARTS) {
        path_format(path, "%s/" LOADER_LIBC_FOLDER "/%s", load->entry, part->name);
        if (part->is_linked && access(path, F_OK) == 0)
            text_addf(command, "%s:", path);
    }
    words_add(command, "");
}

/* |words| are FILE ARGV0 ARGUMENT... A loader takes $ORIGIN from the path as it gets it. */
static int execute_with_libraries(struct load *load, char **words)
{
    char loader[PATH_BYTES];
    path_format(loader, "%s/" LOADER_LIBC_FOLDER "/" LOADER_NAME, load->entry);
    const bool has_libc = *load->entry && access(loader, F_OK) == 0;
    if (load->only_plans && (has_libc || program_is_copy(load->real))) {
        tell_user(load, "a debugger cannot follow a program that needs a sent C library or another "
                        "build; compile the program on that host");
        return 0;
    }
    read_run_paths(load);
    if (*load->entry)
        set_library_path(load, has_libc ? loader : NULL);
    else if (load->libraries.length > 0) /* only PVM's, for another build */
        text_addf(&load->variables, LOADER_PATH "%s%s%s%c", load->libraries.text,
                  *load->library_path ? ":" : "", load->library_path, 0);
    if (program_is_copy(load->real))
        return execute_file(load, load->real, words + 1);
    if (!has_libc)
        return execute_file(load, words[0], words + 1);
    text_addf(&load->variables, LOAD_PROGRAM "=%s%c" LOAD_NAME "=%s%c", load->real, 0, words[1], 0);
    struct strbuf command = {0};
    text_addf(&command, "%c%s%c", 0, words[1], 0);
    preload_libc(load, &command);
    words_add(&command, load->real);
    for (words += 2; *words; words++)
        words_add(&command, *words);
    return execute_file(load, loader, words_array(&command) + 1);
}

int load_main(const char *option, char **words)
{
    static struct load load;
    load_init(&load, words);
    load.only_plans = str_equal(option, LOAD_PLAN_OPTION);
    load.is_nested = getenv(LOAD_SETTINGS) != NULL;
    for (int fd = 0; fd <= STDERR_FILENO; fd++) /* or our pipes would get these numbers */
        if (fcntl(fd, F_GETFD) < 0 && open("/dev/null", O_RDWR | O_CLOEXEC) < 0)
            return EXIT_CANNOT_RUN;
    need_memory(setenv(LOAD_SETTINGS, "", 1) == 0);
    if (str_equal(option, LOAD_LIBRARY_OPTION))
        return !program_file_foreign(load.real) && find_entry(&load) ? print_stub(&load) : 0;
    if (!add_hook(&load))
        return EXIT_CANNOT_RUN;
    if (find_entry(&load))
        return execute_with_libraries(&load, words + 1);
    return execute_file(&load, words[1], words + 2);
}

/* A library often finds its neighbours by the run path of the program that loads it. */
bool load_is_refused(const char *path, const char *library_path, const char *folder)
{
    struct strbuf folders = {0};
    text_addf(&folders, "%s", library_path ? library_path : "");
    if (program_is_library(path))
        text_addf(&folders, ":%.*s", (int)(program_last_name(path) - path), path);
    const enum loader_verdict verdict = program_files_judge(path, strbuf_text(&folders), folder);
    strbuf_fini(&folders);
    return verdict != LOADER_ACCEPTS;
}

/* The loader was asked about the task's |own| program already. */
static bool refuses_any_in(const char *folder, const char *own)
{
    struct folder_programs programs = {0};
    bool is_refused = false;
    folder_programs_search(&programs, folder);
    WORDS_EACH(path, &programs.paths)
        if (!is_refused && !str_equal(program_last_name(path), program_last_name(own)))
            is_refused = load_is_refused(path, getenv("LD_LIBRARY_PATH"), ".");
    folder_programs_fini(&programs);
    return is_refused;
}

void load_execute_task(char **argv, const char *users_folder, const char *own_folder)
{
    char helper[PATH_BYTES];
    struct strbuf words = {0};
    const struct spawn_plan plan = {.path = *argv, .environment = environ, .directory = "."};
    const bool is_needed = fitted_needs_helper(&plan, settings_text(SETTING_PVMAGENT) != NULL) ||
                           (load_hook_length > 0 && !str_equal(users_folder, own_folder) &&
                            refuses_any_in(own_folder, *argv));
    if (!is_needed || !self_program(helper, sizeof(helper))) {
        execv(*argv, argv);
        return;
    }
    text_addf(&words, "%s\t\t\t%s\t%s%c%s%c", helper, users_folder, own_folder, 0, *argv, 0);
    for (; *argv; argv++)
        words_add(&words, *argv);
    _exit(load_main(LOAD_OPTION, words_array(&words)));
}
