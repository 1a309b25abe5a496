/* SPDX-License-Identifier: BSD-3-Clause */
/* It reads only the beginning of a file, and the names of its sections. */
#undef _FORTIFY_SOURCE
#include "system/linux/open_program.h"

#include "system/load_hook.h"

#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#define PRELOAD "LD_PRELOAD="

enum {
    HEAD_BYTES = 1024,
    SCRIPT_LINE_BYTES = 256, /* as in the kernel */
    INTERPRETERS_MAX = 4,
    HELPER_WORDS = 5,
    OWN_VARIABLES = 3
};

/* The linker provides it: the header of the file that has this code. */
extern const Elf64_Ehdr own_header __asm__("__ehdr_start") __attribute__((visibility("hidden")));

union head {
    char text[HEAD_BYTES];
    Elf64_Ehdr elf;
};

struct program_file {
    const struct view *view;
    long fd;
    size_t head_length;
    union head head;
};

/* ---- reading the file ---- */

static bool read_at(const struct program_file *file, void *to, size_t size, uint64_t at)
{
    if (at > file->head_length || size > file->head_length - at)
        return file->view->call(SYS_pread64, file->fd, to, size, at) == (long)size;
    memcpy(to, file->head.text + at, size);
    return true;
}

static bool has_loader(const struct program_file *file)
{
    const Elf64_Ehdr *head = &file->head.elf;
    Elf64_Phdr segment;
    for (size_t i = 0; i < head->e_phnum; i++) {
        if (read_at(file, &segment, sizeof(segment), head->e_phoff + i * sizeof(segment)) &&
            segment.p_type == PT_INTERP)
            return true;
    }
    return false;
}

/* The names of the sections remain even in a stripped file. */
static bool has_section(const struct program_file *file, const char *one, const char *other)
{
    const Elf64_Ehdr *head = &file->head.elf;
    char names[HEAD_BYTES];
    Elf64_Shdr table;
    if (!read_at(file, &table, sizeof(table), head->e_shoff + head->e_shstrndx * sizeof(table)))
        return false;
    const size_t size = table.sh_size < sizeof(names) ? table.sh_size : sizeof(names) - 1;
    if (!read_at(file, names, size, table.sh_offset))
        return false;
    names[size] = '\0';
    for (const char *name = names; name < names + size; name += strlen(name) + 1) {
        if (strcmp(name, one) == 0 || (other && strcmp(name, other) == 0))
            return true;
    }
    return false;
}

/* Go makes its own system calls, even if it is linked with the C library. Its note can be turned
 * off. */
static bool is_written_in_go(const struct program_file *file)
{
    return has_section(file, ".go.buildinfo", ".noptrdata");
}

/* The dynamic loader looks like a static program, but preloads the library. Python runs ldconfig to
 * find a library, and that reads no file of the user's. */
static bool belongs_to_loader(const char *path)
{
    const char *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;
    return strncmp(name, "ld", 2) == 0 && (strstr(name, ".so") || strcmp(name, "ldconfig") == 0);
}

static enum program_way give_up(struct view *view, enum open_gap gap, const char *path)
{
    if (view_enter(view)) {
        open_record_note_gap(view->record, gap, path);
        view_leave(view);
    }
    return PROGRAM_UNWATCHED;
}

static bool changes_user(const struct view *view, const struct stat *status)
{
    constexpr mode_t setgid = S_ISGID | S_IXGRP;
    return (status->st_mode & S_ISUID && status->st_uid != view->call(SYS_geteuid)) ||
           ((status->st_mode & setgid) == setgid && status->st_gid != view->call(SYS_getegid));
}

/* The watcher knows the 32-bit calls of x86 alone. An emulator makes the calls of this host. */
static enum program_way judge_elf(struct view *view, const struct program_file *file,
                                  const char *path)
{
    const Elf64_Ehdr *head = &file->head.elf;
    const bool is_wide = head->e_ident[EI_CLASS] == ELFCLASS64;
    if (!is_wide && !(head->e_machine == EM_386 && own_header.e_machine == EM_X86_64))
        return give_up(view, OPEN_GAP_NO_SECCOMP, path);
    if (!is_wide || head->e_machine != own_header.e_machine)
        return PROGRAM_BY_SECCOMP;
    if (!has_loader(file))
        return belongs_to_loader(path) ? PROGRAM_BY_LIBRARY : PROGRAM_BY_SECCOMP;
    return is_written_in_go(file) ? PROGRAM_BY_SECCOMP : PROGRAM_BY_LIBRARY;
}

static void take_interpreter(const struct program_file *file, char interpreter[SCRIPT_LINE_BYTES])
{
    const char *line = file->head.text + strlen("#!");
    line += strspn(line, " \t");
    const size_t length = strcspn(line, " \t\n");
    if (length < SCRIPT_LINE_BYTES) {
        memcpy(interpreter, line, length);
        interpreter[length] = '\0';
    }
}

/* For a script it sets |interpreter|. A shell takes a file that is neither that nor ELF. */
static enum program_way examine_file(struct view *view, struct path_at at, bool is_filtered,
                                     char interpreter[SCRIPT_LINE_BYTES])
{
    struct program_file file = {.view = view};
    struct call call = {.kind = CALL_EXECUTE, .at = at};
    struct stat status;
    int failure = view_stat(view, at.directory, at.path, 0, &status) ? 0 : errno;
    if (!failure && (!S_ISREG(status.st_mode) ||
                     view->call(SYS_faccessat, (long)at.directory, at.path, (long)X_OK) < 0))
        failure = EACCES;
    notes_after(view, &call, failure);
    if (failure)
        return PROGRAM_FAILS;
    file.fd = view->call(SYS_openat, (long)at.directory, at.path, (long)(O_RDONLY | O_CLOEXEC));
    if (file.fd < 0)
        return give_up(view, changes_user(view, &status) ? OPEN_GAP_SETUID : OPEN_GAP_UNREADABLE,
                       at.path);
    const long length = view->call(SYS_pread64, file.fd, file.head.text, HEAD_BYTES - 1L, 0L);
    file.head_length = length > 0 ? (size_t)length : 0;
    enum program_way way = PROGRAM_BY_LIBRARY;
    if (memcmp(file.head.text, "#!", 2) == 0)
        take_interpreter(&file, interpreter);
    else if (changes_user(view, &status) ||
             (is_filtered && view->call(SYS_fgetxattr, file.fd, "security.capability", 0L, 0L) > 0))
        way = give_up(view, OPEN_GAP_SETUID, at.path);
    else if (memcmp(file.head.text, ELFMAG, SELFMAG) == 0)
        way = judge_elf(view, &file, at.path);
    view->call(SYS_close, file.fd);
    return way;
}

enum program_way program_examine(struct view *view, struct path_at at, bool is_filtered)
{
    char interpreters[2][SCRIPT_LINE_BYTES];
    const int saved_errno = errno;
    enum program_way way = PROGRAM_FAILS;
    for (size_t depth = 0; *at.path && depth <= INTERPRETERS_MAX; depth++) {
        char *interpreter = interpreters[depth % 2];
        *interpreter = '\0';
        way = examine_file(view, at, is_filtered, interpreter);
        at.path = interpreter;
    }
    errno = saved_errno;
    return way;
}

/* The streams of glibc, which has that note, seek the end and then ask for the size of a block. */
unsigned program_count_routine_questions(const struct view *view, const char *path)
{
    constexpr unsigned of_glibc = 2;
    struct program_file file = {.view = view};
    unsigned count = of_glibc;
    file.fd = view->call(SYS_openat, (long)AT_FDCWD, path, (long)(O_RDONLY | O_CLOEXEC));
    if (file.fd < 0)
        return UINT_MAX;
    if (read_at(&file, &file.head.elf, sizeof(file.head.elf), 0) &&
        file.head.elf.e_ident[EI_CLASS] == ELFCLASS64) {
        if (is_written_in_go(&file))
            count = 0;
        else if (has_loader(&file))
            count = UINT_MAX;
        else
            count = has_section(&file, ".note.ABI-tag", nullptr) ? of_glibc : 0;
    }
    view->call(SYS_close, file.fd);
    return count;
}

/* ---- the choice ---- */

static size_t count_words(char *const *words)
{
    size_t count = 0;
    while (words && words[count])
        count++;
    return count;
}

static bool is_within_reach(const struct view *view, const char *path, int mode)
{
    return view->call(SYS_faccessat, (long)AT_FDCWD, path, (long)mode) == 0;
}

/* The helper of system/load_hook.h may be static, but it only becomes its FILE. */
static const char *find_loaded_file(const struct open_start *start)
{
    const bool is_helper = count_words(start->argv) > 4 &&
                           strcmp(start->argv[1], LOAD_OPTION) == 0 &&
                           strncmp(start->argv[2], start->path, strlen(start->path)) == 0;
    return is_helper ? start->argv[3] : start->path;
}

enum program_way program_choose(struct view *view, int directory, const struct open_start *start)
{
    const struct open_record *record = view->record;
    const char *path = find_loaded_file(start);
    enum program_way way = program_examine(view, (struct path_at){directory, path}, false);
    if (way == PROGRAM_FAILS || way == PROGRAM_UNWATCHED)
        return way;
    if (strcmp(path, "/proc/self/exe") == 0) /* the loader, if that has started this program */
        way = PROGRAM_BY_LIBRARY;
    if (way == PROGRAM_BY_SECCOMP && record->only_preloads)
        return give_up(view, OPEN_GAP_NO_SECCOMP, path);
    const int saved_errno = errno;
    const bool has_recorder = way == PROGRAM_BY_LIBRARY
                                  ? is_within_reach(view, record->library, R_OK)
                                  : is_within_reach(view, record->helper, X_OK);
    if (!has_recorder || !is_within_reach(view, view->path, W_OK))
        way = give_up(view, OPEN_GAP_NO_RECORDER, path);
    errno = saved_errno;
    return way;
}

/* ---- words and variables ---- */

const char *program_variable(char *const *environment, const char *name)
{
    const size_t length = strlen(name);
    for (; environment && *environment; environment++) {
        if (**environment == *name && strncmp(*environment, name, length) == 0)
            return *environment + length;
    }
    return nullptr;
}

const char *program_find_recorder(const struct view *view, const char *list)
{
    const char *library = view->record->library;
    const size_t length = strlen(library);
    for (const char *at = list; at && length > 0 && (at = strstr(at, library)); at++) {
        if ((at == list || strchr(": ", at[-1])) && strchr(": ", at[length]))
            return at;
    }
    return nullptr;
}

size_t program_room(const struct view *view, enum program_way way, const struct open_start *start)
{
    const char *given = program_variable(start->environment, PRELOAD);
    size_t count = count_words(start->environment) + OWN_VARIABLES + 1;
    if (way == PROGRAM_BY_SECCOMP)
        count += HELPER_WORDS + count_words(start->argv) + 2;
    return count * sizeof(char *) + (given ? strlen(given) : 0) + strlen(view->record->library) +
           strlen(view->path) + sizeof(PRELOAD ": " OPEN_RECORD_VARIABLE "= " OPEN_HOOK_TURN "=-") +
           sizeof("4294967295");
}

static char *append(char *to, const char *text, size_t length)
{
    memcpy(to, text, length);
    to[length] = '\0';
    return to + length;
}

static char *append_all(char *to, const char *text)
{
    return append(to, text, strlen(text));
}

/* Writes LD_PRELOAD with the library or without it, and returns the end. The library comes last, so
 * that it sees the paths which other hooks have made. */
static char *write_preload(const struct view *view, const char *given, bool wants_library, char *to)
{
    const char *found = program_find_recorder(view, given);
    to = append_all(to, PRELOAD);
    if (found && !wants_library) {
        const char *rest = found + strlen(view->record->library);
        to = append(to, given, found > given ? (size_t)(found - given) - 1 : 0);
        return append_all(to, found == given && *rest ? rest + 1 : rest);
    }
    to = append_all(to, given ? given : "");
    if (found || !wants_library)
        return to;
    return append_all(append_all(to, given ? ":" : ""), view->record->library);
}

static bool is_own_variable(const char *variable)
{
    char *const list[] = {(char *)variable, nullptr};
    return program_variable(list, PRELOAD) || program_variable(list, OPEN_RECORD_VARIABLE "=") ||
           program_variable(list, OPEN_HOOK_TURN "=");
}

static void put_helper_first(const struct view *view, const char *turn, struct open_start *start,
                             const char **words)
{
    const char *const first[HELPER_WORDS] = {view->record->helper, OPEN_HOOK_OPTION, view->path,
                                             turn, start->path};
    const size_t count = count_words(start->argv);
    memcpy((void *)words, (const void *)first, sizeof(first));
    words[HELPER_WORDS] = "";
    for (size_t i = 0; i < count; i++)
        words[HELPER_WORDS + i] = start->argv[i];
    words[HELPER_WORDS + (count > 0 ? count : 1)] = nullptr;
    start->path = view->record->helper;
    start->argv = (char *const *)words;
}

void program_prepare(const struct view *view, enum program_way way, bool hides,
                     struct open_start *start, void *room)
{
    const char *given = program_variable(start->environment, PRELOAD);
    const bool is_hidden = hides && !program_variable(start->environment, OPEN_HOOK_TURN "=");
    const bool wants_library = way == PROGRAM_BY_LIBRARY;
    const size_t given_count = count_words(start->environment);
    char **variables = room, **words = variables + given_count + OWN_VARIABLES + 1;
    char *text = (char *)words;
    size_t count = 0;
    if (way == PROGRAM_FAILS)
        return;
    if (way == PROGRAM_BY_SECCOMP)
        text = (char *)(words + HELPER_WORDS + count_words(start->argv) + 2);
    for (size_t i = 0; i < given_count; i++) {
        if (!is_own_variable(start->environment[i]))
            variables[count++] = start->environment[i];
    }
    char *preload = text, *record = write_preload(view, given, wants_library, preload) + 1;
    char *turn = append_all(append_all(record, OPEN_RECORD_VARIABLE "="), view->path) + 1;
    char *number = append_all(append_all(turn, OPEN_HOOK_TURN "="), is_hidden ? "-" : "");
    view_write_number(number, view->turn);
    if (preload[strlen(PRELOAD)])
        variables[count++] = preload;
    if (wants_library || !is_hidden) {
        variables[count++] = record;
        variables[count++] = turn;
    }
    variables[count] = nullptr;
    start->environment = variables;
    if (way == PROGRAM_BY_SECCOMP)
        put_helper_first(view, number, start, (const char **)words);
}
