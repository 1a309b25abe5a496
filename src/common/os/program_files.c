/* SPDX-License-Identifier: BSD-3-Clause */
/* The loader lists a program's libraries without running it. That takes a process, so its answer is
 * remembered. glibc's loader also names each file that it tries, and the answer holds while all of
 * these are as they were, or are still missing. */
#include "os/program_files.h"

#include "base/elf.h"
#include "base/hash.h"
#include "base/mounted.h"
#include "base/time_units.h"
#include "system/capture.h"
#include "system/clock.h"
#include "system/machine.h"
#include "system/mapped_file.h"
#include "system/self.h"
#include "system/target.h"
#include "system/walk.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum {
    PATH_BYTES = 4096,
    ANSWERS_KEPT = 256,
    SETTLED_S = 2 /* file times may be this coarse, and hide a second change */
};

#define TRIED "trying file="
#define LOADER_CACHE "/etc/ld.so.cache"

/* The arguments are the folder, LD_LIBRARY_PATH, the loader, the program and LD_PRELOAD. With the
 * variable for tracing, a missing library does not end the list. LD_WARN makes glibc's loader name
 * the missing symbols that a start needs, but not with --list. So it gets an idle option of its
 * own, which keeps any other loader from running the program. Those of the BSDs have no --list. */
static const char listing_script[] =
    "cd \"$1\" || cd /; unset LD_PRELOAD LD_AUDIT LD_DEBUG_OUTPUT; export LD_LIBRARY_PATH=\"$2\";"
    "p=$5; list() { LD_PRELOAD=$p LD_DEBUG=libs LD_TRACE_LOADED_OBJECTS=1 LD_WARN=1 "
    "\"$@\" 2>&1; };"
    "list \"$3\" --inhibit-rpath /dev/null \"$4\" || list \"$3\" --list \"$4\" ||"
    "/usr/bin/ldd \"$4\"";

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* never held while blocking */
static struct answer {
    uint64_t question; /* a hash */
    uint64_t stamp;    /* of the files in |tried| */
    struct strbuf tried;
    struct strbuf libraries; /* as in PROGRAM_LISTS */
    enum loader_verdict verdict;
    struct strbuf complaint;
} answers[ANSWERS_KEPT];

void program_file_note(struct program_file *file, const struct stat *status)
{
    file->size_bytes = (uint64_t)status->st_size;
    file->written_s = status->st_mtim.tv_sec;
    file->changed_ns = timespec_ns(status->st_ctim);
    file->stamp = hash_number(hash_number(HASH_BEGIN, status->st_ino), file->size_bytes);
    file->stamp = hash_number(file->stamp, (uint64_t)timespec_ns(status->st_mtim));
}

void program_file_stat(struct program_file *file)
{
    struct stat status;
    if (stat(file->source, &status) == 0)
        program_file_note(file, &status);
}

bool program_file_is_settled(const struct program_file *file)
{
    return llabs(time(NULL) - file->changed_ns / (int64_t)NS_PER_S) > SETTLED_S;
}

bool program_files_have_changed(const struct program_found *found)
{
    uint64_t stamp = 0;
    for (const char *line = found->files, *end; (end = strchr(line, '\n')); line = end + 1) {
        char path[PATH_BYTES];
        struct program_file file = {.source = path};
        str_format(path, sizeof(path), "%.*s", (int)(end - line), line);
        program_file_stat(&file);
        stamp += file.stamp;
    }
    return stamp != found->stamp;
}

/* ---- whose it is ---- */

/* A file of another account counts too, since the user has chosen to run it. realpath() takes a
 * system call for each folder, which an ordinary user's own file does not need. */
static bool is_users(const char *path, const char *home)
{
    char real[PATH_BYTES];
    struct stat status;
    const uid_t user = geteuid();
    if (program_is_in_system(path) || lstat(path, &status) < 0)
        return false;
    if (S_ISREG(status.st_mode) && status.st_uid == user && user != 0)
        return true;
    return realpath(path, real) && stat(real, &status) == 0 &&
           (program_is_users(real, home, status.st_uid, user) || !program_files_are_trusted(path));
}

/* |folders| are parted by colons, and may be NULL. */
static bool is_named_by(const char *folders, const char *path)
{
    char folder[PATH_BYTES];
    struct stat status;
    for (size_t length; folders && *(folders += strspn(folders, ":")); folders += length) {
        length = strcspn(folders, ":");
        size_t end = str_format(folder, sizeof(folder), "%.*s", (int)length, folders);
        while (end > 0 && folder[end - 1] == '/')
            end--;
        if (*folder == '/' && stat(folder, &status) == 0 &&
            ((strncmp(path, folder, end) == 0 && program_last_name(path) == path + end + 1) ||
             program_files_are_trusted_with(path, status.st_uid)))
            return true;
    }
    return false;
}

static bool is_library_at(const char *path, const char *wanted)
{
    if (*wanted == '/')
        return str_equal(path, wanted);
    return *path == '/' && str_equal(program_last_name(path), wanted) && access(path, F_OK) == 0;
}

/* glibc's cache has each path as a string. */
bool program_files_find_in_loader(const char *name, char *path, size_t size_bytes)
{
    struct strbuf cache = {0};
    bool is_listed = false;
    file_read(LOADER_CACHE, SIZE_MAX, &cache);
    for (size_t at = 0; !is_listed && at < cache.length; at += strlen(cache.text + at) + 1)
        is_listed = is_library_at(cache.text + at, name) &&
                    str_copy(path, size_bytes, cache.text + at) == 0;
    strbuf_fini(&cache);
    return is_listed;
}

bool program_files_loader_has(const char *name)
{
    char path[PATH_BYTES];
    return program_files_find_in_loader(name, path, sizeof(path));
}

bool program_files_are_of_host(const char *path)
{
    return program_files_are_trusted(path) || is_named_by(getenv("PATH"), path) ||
           is_named_by(getenv("LD_LIBRARY_PATH"), path) || program_files_loader_has(path);
}

/* Writes and returns the path of |name| beside the folder of |path|, or "" unless that is a bin. */
static const char *beside_bin(const char *path, const char *name, char beside[PATH_BYTES])
{
    const char *last = program_last_name(path);
    str_format(beside, PATH_BYTES, "%.*s../%s", (int)(last - path), path, name);
    return last - path >= 5 && str_has_prefix(last - 5, "/bin/") ? beside : "";
}

/* Sets *|wanted| to NULL at a folder whose name contains it. */
static void match_folder(void *wanted, const char *path, const char *name,
                         const struct stat *status)
{
    const char **part = wanted;
    if (*part && S_ISDIR(status->st_mode) && strstr(name, *part))
        *part = NULL;
}

static bool is_installed(const char *path)
{
    char real[PATH_BYTES], beside[PATH_BYTES];
    const char *folder = program_interpreter_folder(path);
    if (access(beside_bin(path, "conda-meta", beside), F_OK) == 0 ||
        access(beside_bin(path, "pyvenv.cfg", beside), F_OK) == 0)
        return true;
    if (!folder || !realpath(path, real))
        return false;
    file_each(beside_bin(real, "lib", beside), match_folder, (void *)&folder);
    return folder == NULL;
}

bool program_files_belong_to_user(const char *path, const char *home)
{
    return !program_is_of_pvm(path) && is_users(path, home) && !is_installed(path);
}

/* Another account may have installed the PVM that runs here. A sent program reaches that PVM's
 * libraries by links of ours, so only these links are followed. */
static bool is_of_installer(const char *path)
{
    char own[PATH_BYTES];
    struct stat daemon, library;
    if (!self_program(own, sizeof(own)) || stat(own, &daemon) < 0 || lstat(path, &library) < 0)
        return false;
    if (library.st_uid == geteuid() && stat(path, &library) < 0)
        return false;
    return library.st_uid == daemon.st_uid;
}

static bool is_pvms_library(const char *path)
{
    return program_is_of_pvm(path) && (is_of_installer(path) || program_files_are_trusted(path));
}

/* ---- the processor ---- */

const struct processor *program_file_foreign(const char *path)
{
    char head[64];
    struct elf elf;
    const struct processor *own = processor_of_arch(ARCH_NAME), *found = NULL;
    const int fd = own ? open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK) : -1;
    if (fd < 0)
        return NULL;
    if (read(fd, head, sizeof(head)) == sizeof(head) && elf_open(&elf, head, sizeof(head)))
        found = processor_of_elf(&elf);
    close(fd);
    return found == own ? NULL : found;
}

bool program_files_are_emulated(const struct processor *processor)
{
    for (const char *const *name = processor->emulators; *name; name++)
        if (machine_has_emulator(*name))
            return true;
    return false;
}

/* ---- the loader ---- */

/* Adds |path| to the tried files, or else the highest missing folder above it. An answer about a
 * file that has just changed loses its |question|, and so is not used again. */
static void note_tried(struct answer *answer, const char *path)
{
    char line[PATH_BYTES];
    struct program_file file = {.source = path};
    size_t length = strlen(path);
    program_file_stat(&file);
    str_copy(line, sizeof(line), path);
    for (char *slash; !file.stamp && (slash = strrchr(line, '/')) && slash > line;) {
        *slash = '\0';
        if (access(line, F_OK) == 0)
            break;
        length = strlen(line);
    }
    str_format(line, sizeof(line), "\n%.*s\n", (int)length, path);
    if (program_is_in_system(path) || strstr(strbuf_text(&answer->tried), line))
        return;
    strbuf_addf(&answer->tried, "%s", line + 1);
    answer->stamp += file.stamp;
    if (!program_file_is_settled(&file))
        answer->question = 0;
}

/* Keeps the first of the worst complaints. Those of LD_DEBUG, behind a process number, repeat. */
static void judge_line(struct answer *answer, const char *line)
{
    const enum loader_verdict verdict = *line == ' ' ? LOADER_ACCEPTS : loader_judge(line);
    if (verdict <= answer->verdict)
        return;
    answer->verdict = verdict;
    strbuf_fini(&answer->complaint);
    strbuf_addf(&answer->complaint, "%s", line + strspn(line, "\t"));
}

/* The line of a library is "\tNAME => PATH (ADDRESS)", or "\tPATH (ADDRESS)" if these are equal. */
static void read_line(struct answer *answer, const char *folder, const char *view, char *line)
{
    char whole[PATH_BYTES], outside[PATH_BYTES];
    char *tried = strstr(line, TRIED), *arrow = strstr(line, " => "), *address = strrchr(line, '(');
    const char *path = line + 1;
    judge_line(answer, line);
    if (tried)
        path = tried + strlen(TRIED);
    else if (*line == '\t' && address)
        address[-1] = '\0';
    else
        return;
    if (arrow && !tried) {
        *arrow = '\0';
        path = arrow + strlen(" => ");
    }
    str_format(whole, sizeof(whole), "%s/%s", folder, path);
    if (*path != '/')
        path = whole;
    path = mounted_outside(view, path, outside, sizeof(outside));
    note_tried(answer, path);
    if (!tried)
        strbuf_addf(&answer->libraries, "%s\n%s\n", line + 1, path);
}

/* The cache is the user's alone, whoever owns the folders above it. */
static bool may_run_loader(const char *loader, const char *program)
{
    char real[PATH_BYTES];
    return program_files_are_trusted(loader) ||
           (program_is_copy(program) && realpath(loader, real) &&
            strncmp(real, program,
                    (size_t)(program_last_name(program) - program) - strlen("bin/")) == 0);
}

/* |words| are the arguments of listing_script. Returns 0 or an errno value. */
static int ask_loader(struct answer *answer, const char *const words[5], struct program_view view)
{
    enum { VIEW_WORDS = 3 };
    const char *loader = may_run_loader(words[2], words[3]) ? words[2] : "false";
    const char *argv[] = {view.helper,    MOUNTED_OPTION, view.text, "/bin/sh", "-c",
                          listing_script, "sh",           words[0],  words[1],  loader,
                          words[3],       words[4],       NULL};
    char *rest;
    struct strbuf output = {0};
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): only drops the const, as for execve() */
    char *const *command = (char *const *)argv + (view.text ? 0 : VIEW_WORDS);
    int failure = capture_run(
        &(struct capture){.argv = command, .is_detached = true, .output = &output});
    if (!strstr(strbuf_text(&output), TRIED) || strstr(output.text, "cannot be preloaded"))
        answer->question = 0;
    note_tried(answer, LOADER_CACHE);
    note_tried(answer, words[3]);
    for (char *line = output.text; output.text && (line = strtok_r(line, "\n", &rest)); line = NULL)
        read_line(answer, words[0], view.text, line);
    if (output.failed || answer->tried.failed || answer->libraries.failed)
        failure = ENOMEM;
    if (failure || answer->verdict != LOADER_ACCEPTS)
        answer->question = 0;
    strbuf_fini(&output);
    return failure;
}

static void swap_answer(uint64_t question, struct answer *answer)
{
    const struct answer given = *answer;
    pthread_mutex_lock(&lock);
    *answer = answers[question % ANSWERS_KEPT];
    answers[question % ANSWERS_KEPT] = given;
    pthread_mutex_unlock(&lock);
}

static void answer_fini(struct answer *answer)
{
    strbuf_fini(&answer->tried);
    strbuf_fini(&answer->libraries);
    strbuf_fini(&answer->complaint);
}

static int report_answer(const struct answer *answer, const char *loader, struct arena *arena,
                         struct loader_report *report)
{
    *report = (struct loader_report){
        answer->verdict, arena_strdup(arena, strbuf_text(&answer->complaint)),
        arena_strdup(arena, loader), arena_strdup(arena, strbuf_text(&answer->libraries))};
    if (access(loader, F_OK) < 0) {
        report->verdict = LOADER_LACKS_LIBC;
        report->complaint = arena_format(arena, "there is no %s", loader);
    }
    return report->complaint && report->loader && report->libraries ? 0 : ENOMEM;
}

/* Appends the libraries of the ELF file |path| to |libraries|. Returns 0 or an errno value. The
 * answer leaves the table while it is checked, since that may block. */
static int list_libraries(const char *path, const char *loader, const struct program_search *search,
                          struct arena *arena, struct strbuf *libraries)
{
    char real[PATH_BYTES]; /* from which the kernel would take $ORIGIN */
    const char *const words[] = {search->folder ? search->folder : "/",
                                 search->library_path ? search->library_path : "", loader, real,
                                 search->preload ? search->preload : ""};
    struct answer answer = {0};
    uint64_t question = hash_word(HASH_BEGIN, search->view.text ? search->view.text : "");
    int failure = 0;
    if (!realpath(path, real))
        return errno;
    for (size_t i = 0; i < ARRAY_LEN(words); i++)
        question = hash_word(question, words[i]);
    swap_answer(question, &answer);
    const struct program_found tried = {.files = answer.tried.text, .stamp = answer.stamp};
    if (answer.question != question || program_files_have_changed(&tried)) {
        answer_fini(&answer);
        answer = (struct answer){.question = question};
        failure = ask_loader(&answer, words, search->view);
    }
    strbuf_addf(libraries, "%s", strbuf_text(&answer.libraries));
    if (!failure && search->report)
        failure = report_answer(&answer, loader, arena, search->report);
    swap_answer(question, &answer);
    answer_fini(&answer);
    return failure;
}

/* ---- the list; these return 0 or an errno value ---- */

/* The table of segments may be anywhere in the file, as after patchelf or elf_fit(). */
static bool read_loader(const char *path, char loader[PATH_BYTES])
{
    struct mapped_file file = mapped_file_open(path);
    struct elf elf;
    const bool has_loader = elf_open(&elf, file.bytes, file.length) && elf.interpreter > 0 &&
                            elf.interpreter < file.length;
    if (has_loader)
        memcpy(loader, file.bytes + elf.interpreter,
               (size_t)MIN_OF(file.length - elf.interpreter, (uint64_t)PATH_BYTES - 1));
    mapped_file_close(&file);
    return has_loader;
}

/* Notes the status of |file|. With |loader|, writes the path of the file's loader there if it has
 * one, and clears the |kind| of a script: a file that is not ELF and begins without a NUL. */
static int examine_file(const char **kind, struct program_file *file, char *loader)
{
    char head[64];
    const int fd = open(file->source, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return errno;
    program_file_stat(file);
    const ssize_t got = loader ? read(fd, head, sizeof(head)) : 0;
    const int failure = got < 0 ? errno : 0;
    if (got >= 0 && loader && !read_loader(file->source, loader) &&
        !memchr(head, '\0', (size_t)got))
        *kind = "";
    close(fd);
    return failure;
}

/* |source| is a path on the user's computer, unless the loader has found it below |root|. */
static int add_file(struct program *program, struct arena *arena, const char *name,
                    const char *root, const char *source, char *loader)
{
    struct program_file file = {
        .name = arena_strdup(arena, name),
        .source = arena_format(arena, "%s%s", str_has_prefix(source, root) ? "" : root, source)};
    if (program->count == PROGRAM_FILES_MAX)
        return E2BIG;
    const int failure = file.name && file.source ? examine_file(&program->kind, &file, loader)
                                                 : ENOMEM;
    if (!failure)
        program->files[program->count++] = file;
    return failure;
}

static void add_folders(void *folders, const char *path, const char *name,
                        const struct stat *status)
{
    if (S_ISDIR(status->st_mode) && *name)
        strbuf_addf(folders, "%s:", path);
}

/* An older release has stored no list, so the loader searches all folders below the root. */
static int list_below_root(struct program *program, const char *loader, const char *root,
                           struct strbuf *libraries)
{
    char path[PATH_BYTES];
    struct strbuf folders = {0};
    str_format(path, sizeof(path), "%s" PROGRAM_LISTS "%s", root, program->files->name);
    int failure = file_read(path, SIZE_MAX, libraries);
    if (failure != ENOENT)
        return failure;
    program->is_complete = false;
    walk_tree(&(struct walk){.visit = add_folders, .context = &folders}, root);
    const struct program_search search = {.library_path = strbuf_text(&folders), .folder = root};
    failure = list_libraries(program->files->source, loader, &search, NULL, libraries);
    strbuf_fini(&folders);
    return failure;
}

/* A library names no loader, so that of a program of the system is asked. The program that loads
 * the library may have the symbols that it lacks. */
static int list_for_library(const char *path, const struct program_search *search,
                            struct arena *arena, struct strbuf *libraries)
{
    char loader[PATH_BYTES] = "";
    const char *kind = "";
    if (examine_file(&kind, &(struct program_file){.source = "/bin/sh"}, loader) != 0 || !*loader)
        return 0;
    const int failure = list_libraries(path, loader, search, arena, libraries);
    if (search->report && search->report->verdict == LOADER_LACKS_SYMBOL)
        search->report->verdict = LOADER_ACCEPTS;
    return failure;
}

/* |program| has its first file, whose |loader| may be "". */
static int list_needs(struct program *program, const char *loader,
                      const struct program_search *search, struct arena *arena,
                      struct strbuf *libraries)
{
    const char *path = program->files->name;
    const struct processor *foreign = program_file_foreign(program->files->source);
    if (foreign)
        program->kind = foreign->kind;
    if (search->root && *search->root)
        return *loader ? list_below_root(program, loader, search->root, libraries) : 0;
    if (foreign && !program_files_are_emulated(foreign)) {
        if (search->report)
            search->report->verdict = LOADER_OTHER_PROCESSOR;
        return 0;
    }
    if (*loader)
        return list_libraries(path, loader, search, arena, libraries);
    return program_is_library(path) ? list_for_library(path, search, arena, libraries) : 0;
}

/* A library that is missing below the root is the system's. */
int program_files_list(struct program *program, struct arena *arena, const char *path,
                       const struct program_search *search)
{
    const char *root = search->root ? search->root : "";
    char loader[PATH_BYTES] = "", *rest;
    struct strbuf libraries = {0};
    program->count = 0;
    program->is_complete = true;
    if (search->report)
        *search->report = (struct loader_report){.complaint = "", .loader = ""};
    int failure = add_file(program, arena, path, root, path, loader);
    if (!failure)
        failure = list_needs(program, loader, search, arena, &libraries);
    if (libraries.failed)
        failure = ENOMEM;
    for (char *text = libraries.text; !failure && libraries.text; text = NULL) {
        const char *name = strtok_r(text, "\n", &rest);
        const char *source = name ? strtok_r(NULL, "\n", &rest) : NULL;
        if (!source)
            break;
        if (*root || (!is_pvms_library(source) && is_users(source, search->home)))
            failure = add_file(program, arena, name, root, source, NULL);
        if (*root && failure == ENOENT)
            failure = 0;
    }
    strbuf_fini(&libraries);
    return failure;
}

enum loader_verdict program_files_judge(const char *path, const char *library_path,
                                        const char *folder)
{
    struct arena arena = {0};
    struct program files;
    struct loader_report report;
    const struct program_search search = {
        .library_path = library_path, .folder = folder, .report = &report};
    const int failure = program_files_list(&files, &arena, path, &search);
    arena_fini(&arena);
    return failure ? LOADER_ACCEPTS : report.verdict;
}
