/* SPDX-License-Identifier: BSD-3-Clause */
/* The library of system/load_hook.h. It is linked without a C library, so that it asks for no
 * version of one. It avoids the heap, since it runs after vfork() and inside allocators. */
#undef _FORTIFY_SOURCE
#undef _FILE_OFFSET_BITS
#undef _TIME_BITS
#include "system/load_hook.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define AS(name) __asm__(name) __attribute__((visibility("default")))
/* The function that hook_|own| hides. */
#define NEXT(own) (__extension__(__typeof__(&hook_##own)) find_next(NEXT_##own))

typedef char *const words_t[];

int hook_execve(const char *file, words_t argv, words_t variables) AS("execve");
int hook_execvpe(const char *file, words_t argv, words_t variables) AS("execvpe");
int hook_execv(const char *file, words_t argv) AS("execv");
int hook_execvp(const char *file, words_t argv) AS("execvp");
int hook_execl(const char *file, char *first, ...) AS("execl");
int hook_execlp(const char *file, char *first, ...) AS("execlp");
int hook_execle(const char *file, char *first, ...) AS("execle");
int hook_spawn(pid_t *pid, const char *file, const void *actions, const void *attributes,
               words_t argv, words_t variables) AS("posix_spawn");
int hook_spawnp(pid_t *pid, const char *file, const void *actions, const void *attributes,
                words_t argv, words_t variables) AS("posix_spawnp");
ssize_t hook_readlinkat(int folder, const char *path, char *target, size_t size) AS("readlinkat");
ssize_t hook_readlink(const char *path, char *target, size_t size) AS("readlink");
ssize_t hook_readlink_checked(const char *path, char *target, size_t size, size_t room)
    AS("__readlink_chk");
char *hook_realpath(const char *path, char *real) AS("realpath");
char *hook_realpath_checked(const char *path, char *real, size_t room) AS("__realpath_chk");
char *hook_canonicalize(const char *path) AS("canonicalize_file_name");
int hook_open(const char *path, int flags, ...) AS("open");
int hook_open64(const char *path, int flags, ...) AS("open64");
FILE *hook_fopen(const char *path, const char *mode) AS("fopen");
FILE *hook_fopen64(const char *path, const char *mode) AS("fopen64");
void *hook_dlopen(const char *path, int flags) AS("dlopen");
const char *hook_sanitizer_options(void) AS("__asan_default_options");

enum { HELPER_WORDS = 4, STACK_WORDS = 512, PLAN_BYTES = 8 * PATH_MAX };

/* Copies, since a program may write over its first environment. */
static char settings[4 * PATH_MAX], helper[PATH_MAX], program[PATH_MAX];
static bool has_begun;

enum next {
    NEXT_execve,
    NEXT_execvpe,
    NEXT_spawn,
    NEXT_spawnp,
    NEXT_realpath,
    NEXT_open,
    NEXT_open64,
    NEXT_fopen,
    NEXT_fopen64,
    NEXT_dlopen,
    NEXT_COUNT
};
static void *nexts[NEXT_COUNT];

/* All are looked up at the beginning, since dlsym() takes a lock and spoils dlerror(). */
static void *find_next(enum next which)
{
    static const char *const names[NEXT_COUNT] = {
        "execve", "execvpe", "posix_spawn", "posix_spawnp", "realpath",
        "open",   "open64",  "fopen",       "fopen64",      "dlopen"};
    return has_begun ? nexts[which] : dlsym(RTLD_NEXT, names[which]);
}

/* ---- the beginning ---- */

static void keep_variable(const char *name, char *copy, size_t size_bytes)
{
    const char *value = getenv(name);
    if (value && strlen(value) < size_bytes)
        memcpy(copy, value, strlen(value) + 1);
}

static void restore_name(char **argv)
{
    char *name = getenv(LOAD_NAME);
    if (!name)
        return;
    char *slash = strrchr(name, '/');
    program_invocation_name = name;
    program_invocation_short_name = slash ? slash + 1 : name;
    prctl(PR_SET_NAME, program_invocation_short_name);
    if (dlsym(RTLD_DEFAULT, "gnu_get_libc_version")) /* musl gives a constructor no arguments */
        argv[0] = name;
    unsetenv(LOAD_NAME);
    unsetenv(LOAD_PROGRAM);
}

static void restore_library_path(void)
{
    char *variable = getenv(LOAD_LIBRARY_PATH);
    if (!variable)
        return;
    if (*variable)
        putenv(variable);
    else
        unsetenv("LD_LIBRARY_PATH");
    unsetenv(LOAD_LIBRARY_PATH);
}

/* The constructors of other libraries may call us before this. */
__attribute__((constructor)) static void begin(int argc, char **argv)
{
    for (enum next which = 0; which < NEXT_COUNT; which++)
        nexts[which] = find_next(which);
    keep_variable(LOAD_SETTINGS, settings, sizeof(settings));
    keep_variable(LOAD_PROGRAM, program, sizeof(program));
    snprintf(helper, sizeof(helper), "%.*s", (int)strcspn(settings, "\t"), settings);
    has_begun = true;
    restore_name(argv);
    restore_library_path();
    dlerror(); /* forgets the names that this C library lacks */
}

/* AddressSanitizer would refuse to come second. */
const char *hook_sanitizer_options(void)
{
    return "verify_asan_link_order=0";
}

/* ---- the program's own file ---- */

static bool begins_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Returns the program if |path| would lead to the sent loader instead, and else |path|. */
static const char *meant_by(const char *path)
{
    char by_number[32];
    const char *own = has_begun ? program : getenv(LOAD_PROGRAM);
    if (!own || !*own || !path || !begins_with(path, "/proc/"))
        return path;
    snprintf(by_number, sizeof(by_number), "/proc/%d/exe", (int)getpid());
    const bool is_own = strcmp(path, "/proc/self/exe") == 0 || strcmp(path, by_number) == 0 ||
                        strcmp(path, "/proc/thread-self/exe") == 0;
    return is_own ? own : path;
}

ssize_t hook_readlinkat(int folder, const char *path, char *target, size_t size)
{
    const char *meant = meant_by(path);
    if (meant == path)
        return syscall(SYS_readlinkat, folder, path, target, size);
    const size_t length = strnlen(meant, size);
    memcpy(target, meant, length);
    return (ssize_t)length;
}

ssize_t hook_readlink(const char *path, char *target, size_t size)
{
    return hook_readlinkat(AT_FDCWD, path, target, size);
}

ssize_t hook_readlink_checked(const char *path, char *target, size_t size, size_t room)
{
    if (size > room)
        abort();
    return hook_readlink(path, target, size);
}

/* dlsym() may find glibc's first version, which needs a buffer. */
char *hook_realpath(const char *path, char *real)
{
    char own[PATH_MAX];
    char *found = NEXT(realpath)(meant_by(path), real ? real : own);
    return found && !real ? strdup(found) : found;
}

char *hook_realpath_checked(const char *path, char *real, size_t room)
{
    if (room < PATH_MAX)
        abort();
    return hook_realpath(path, real);
}

char *hook_canonicalize(const char *path)
{
    return hook_realpath(path, NULL);
}

static int open_meant(__typeof__(&hook_open) next, const char *path, int flags, va_list rest)
{
    /* O_TMPFILE, which old headers lack, has O_DIRECTORY and needs write access. */
    const bool has_mode = (flags & O_CREAT) || ((flags & O_DIRECTORY) && (flags & O_ACCMODE));
    const mode_t mode = has_mode ? va_arg(rest, mode_t) : 0;
    return next ? next(meant_by(path), flags, mode)
                : openat(AT_FDCWD, meant_by(path), flags | O_LARGEFILE, mode);
}

int hook_open(const char *path, int flags, ...)
{
    va_list rest;
    va_start(rest, flags);
    const int fd = open_meant(has_begun ? NEXT(open) : NULL, path, flags, rest);
    va_end(rest);
    return fd;
}

int hook_open64(const char *path, int flags, ...)
{
    va_list rest;
    va_start(rest, flags);
    const int fd = open_meant(has_begun ? NEXT(open64) : NULL, path, flags, rest);
    va_end(rest);
    return fd;
}

FILE *hook_fopen(const char *path, const char *mode)
{
    return NEXT(fopen)(meant_by(path), mode);
}

FILE *hook_fopen64(const char *path, const char *mode)
{
    __typeof__(&hook_fopen) next = NEXT(fopen64);
    return next ? next(meant_by(path), mode) : hook_fopen(path, mode);
}

/* ---- starting other programs ---- */

struct start {
    const char *file;
    char *const *argv;
    char found[PATH_MAX];
    char *words[STACK_WORDS];
    void *mapped; /* for more words than those; NULL = none */
    size_t mapped_bytes;
};

static bool is_on(void)
{
    const char *present = getenv(LOAD_SETTINGS);
    return *helper && (!present || *present);
}

/* |mode| is what the caller needs of the file, for access(). */
static bool is_for_helper(const char *path, int mode)
{
    static const char *const of_system[] = {"/bin/",     "/sbin/",     "/lib",
                                            "/usr/bin/", "/usr/sbin/", "/usr/lib"};
    char magic[4] = "";
    for (size_t i = 0; i < sizeof(of_system) / sizeof(*of_system); i++)
        if (begins_with(path, of_system[i]))
            return false;
    const int flags = O_RDONLY | O_CLOEXEC | O_NONBLOCK;
    const int fd = access(path, mode) == 0 ? openat(AT_FDCWD, path, flags | O_LARGEFILE) : -1;
    if (fd < 0)
        return false;
    (void)!read(fd, magic, sizeof(magic));
    close(fd);
    return memcmp(magic, "\177ELF", sizeof(magic)) == 0 && access(helper, X_OK) == 0;
}

/* Returns "" if PATH has no such program. */
static const char *search_path(const char *name, char found[PATH_MAX])
{
    for (const char *at = getenv("PATH"); at;) {
        const int length = (int)strcspn(at, ":");
        snprintf(found, PATH_MAX, "%.*s%s/%s", length, at, length > 0 ? "" : ".", name);
        if (access(found, X_OK) == 0)
            return found;
        at = at[length] ? at + length + 1 : NULL;
    }
    return "";
}

static size_t room_for(words_t argv)
{
    size_t count = 0;
    while (argv && argv[count])
        count++;
    return (HELPER_WORDS + count + 1) * sizeof(*argv);
}

/* Puts the helper before the program of |start|, if need be. */
static void redirect(struct start *start, bool searches)
{
    const char *path = meant_by(start->file);
    start->file = path;
    if (!is_on() || !path || !start->argv || !*start->argv)
        return;
    if (searches && !strchr(path, '/'))
        path = search_path(path, start->found);
    else if (begins_with(path, "/proc/") || begins_with(path, "/dev/")) /* links of this process */
        path = hook_readlink(path, start->found, PATH_MAX - 1) > 0 ? start->found : path;
    if (!is_for_helper(path, X_OK))
        return;
    char **words = start->words;
    if (room_for(start->argv) > sizeof(start->words)) {
        words = mmap(NULL, room_for(start->argv), PROT_READ | PROT_WRITE,
                     MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
        if (words == MAP_FAILED)
            return;
        start->mapped = words;
        start->mapped_bytes = room_for(start->argv);
    }
    const char *const first[HELPER_WORDS] = {helper, LOAD_OPTION, settings, path};
    memcpy(words, first, sizeof(first));
    memcpy(words + HELPER_WORDS, start->argv, room_for(start->argv) - sizeof(first));
    start->file = helper;
    start->argv = words;
}

static int end_start(const struct start *start, int result)
{
    if (start->mapped)
        munmap(start->mapped, start->mapped_bytes);
    return result;
}

/* Reads as much as fits before a NUL, closes |fd|, and returns the length. */
static size_t read_all(int fd, char *text, size_t size_bytes)
{
    size_t length = 0;
    for (ssize_t got = 1; got > 0 || (got < 0 && errno == EINTR);) {
        got = read(fd, text + length, size_bytes - 1 - length);
        length += got > 0 ? (size_t)got : 0;
    }
    text[length] = '\0';
    close(fd);
    return length;
}

/* Runs the helper as a child. Returns the length of its output, which gets a further NUL; or 0 if
 * that does not fit. */
static size_t ask_helper(const char *option, const char *file, words_t variables, char *output,
                         size_t size_bytes)
{
    const char *const words[] = {helper, option, settings, file, file, NULL};
    char *argv[sizeof(words) / sizeof(*words)];
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) < 0)
        return 0;
    memcpy(argv, words, sizeof(words));
    /* NOLINTBEGIN(*vfork,*Vfork,*unsafe-functions): posix_spawn()'s actions would need the heap */
    const pid_t child = vfork();
    if (child == 0) {
        dup2(ends[1], STDOUT_FILENO);
        syscall(SYS_execve, helper, argv, variables);
        _exit(1);
    }
    /* NOLINTEND(*vfork,*Vfork,*unsafe-functions) */
    close(ends[1]);
    const size_t length = read_all(ends[0], output, size_bytes);
    while (child > 0 && waitpid(child, NULL, 0) < 0 && errno == EINTR)
        continue;
    return length < size_bytes - 1 ? length : 0;
}

static bool is_traced(void)
{
    char status[512];
    read_all(openat(AT_FDCWD, "/proc/self/status", O_RDONLY | O_CLOEXEC), status, sizeof(status));
    return strstr(status, "\nTracerPid:") && !strstr(status, "\nTracerPid:\t0");
}

static bool has_variable(words_t variables, size_t count, const char *variable)
{
    for (size_t i = 0; i < count; i++)
        if (strncmp(variables[i], variable, strcspn(variable, "=") + 1) == 0)
            return true;
    return false;
}

/* Returns only if the helper has no plan, or the start fails. */
__attribute__((noinline)) static void execute_by_plan(const char *file, words_t argv,
                                                      words_t variables)
{
    char plan[PLAN_BYTES], *all[4 * STACK_WORDS] = {0};
    const size_t length = ask_helper(LOAD_PLAN_OPTION, file, variables, plan, sizeof(plan));
    size_t planned = 0;
    for (size_t at = 0; at < length && planned < STACK_WORDS; at += strlen(plan + at) + 1)
        all[planned++] = plan + at;
    if (planned == 0 || planned * sizeof(*all) + room_for(variables) > sizeof(all))
        return;
    for (size_t count = planned; variables && *variables; variables++)
        if (!has_variable(all, planned, *variables))
            all[count++] = *variables;
    NEXT(execve)(file, argv, all);
}

int hook_execve(const char *file, words_t argv, words_t variables)
{
    struct start start = {.file = file, .argv = argv};
    redirect(&start, false);
    if (start.file == helper && is_traced())
        execute_by_plan(start.argv[HELPER_WORDS - 1], argv, variables);
    return end_start(&start, NEXT(execve)(start.file, start.argv, variables));
}

int hook_execvpe(const char *file, words_t argv, words_t variables)
{
    struct start start = {.file = file, .argv = argv};
    redirect(&start, true);
    return end_start(&start, NEXT(execvpe)(start.file, start.argv, variables));
}

int hook_spawn(pid_t *pid, const char *file, const void *actions, const void *attributes,
               words_t argv, words_t variables)
{
    struct start start = {.file = file, .argv = argv};
    redirect(&start, false);
    return end_start(&start,
                     NEXT(spawn)(pid, start.file, actions, attributes, start.argv, variables));
}

int hook_spawnp(pid_t *pid, const char *file, const void *actions, const void *attributes,
                words_t argv, words_t variables)
{
    struct start start = {.file = file, .argv = argv};
    redirect(&start, true);
    return end_start(&start,
                     NEXT(spawnp)(pid, start.file, actions, attributes, start.argv, variables));
}

int hook_execv(const char *file, words_t argv)
{
    return hook_execve(file, argv, environ);
}

int hook_execvp(const char *file, words_t argv)
{
    return hook_execvpe(file, argv, environ);
}

enum list_kind { LIST_PLAIN, LIST_SEARCHED, LIST_WITH_VARIABLES };

static int exec_list(enum list_kind kind, const char *file, char *first, va_list rest)
{
    char *argv[STACK_WORDS] = {first};
    for (size_t i = 1; argv[i - 1]; i++) {
        if (i == STACK_WORDS) {
            errno = E2BIG;
            return -1;
        }
        argv[i] = va_arg(rest, char *);
    }
    if (kind == LIST_SEARCHED)
        return hook_execvp(file, argv);
    return hook_execve(file, argv, kind == LIST_PLAIN ? environ : va_arg(rest, char **));
}

int hook_execl(const char *file, char *first, ...)
{
    va_list rest;
    va_start(rest, first);
    const int result = exec_list(LIST_PLAIN, file, first, rest);
    va_end(rest);
    return result;
}

int hook_execlp(const char *file, char *first, ...)
{
    va_list rest;
    va_start(rest, first);
    const int result = exec_list(LIST_SEARCHED, file, first, rest);
    va_end(rest);
    return result;
}

int hook_execle(const char *file, char *first, ...)
{
    va_list rest;
    va_start(rest, first);
    const int result = exec_list(LIST_WITH_VARIABLES, file, first, rest);
    va_end(rest);
    return result;
}

/* ---- loading libraries ---- */

#if defined(__x86_64__) || defined(__aarch64__)
/* Returns the library if it loads as it is. Installed packages of Python try libraries that they
 * can do without, and PVM's own extension has its own way to an older C library. */
__attribute__((noinline)) static void *load_or_borrow(const char *path, int flags)
{
    char stub[PATH_MAX];
    if (!is_on() || !path || !strchr(path, '/') || (flags & RTLD_NOLOAD) ||
        strstr(path, "-packages/") || strstr(path, "/pvm/_") || !is_for_helper(path, R_OK))
        return NULL;
    void *library = NEXT(dlopen)(path, flags);
    if (!library && ask_helper(LOAD_LIBRARY_OPTION, path, environ, stub, sizeof(stub)) > 0)
        NEXT(dlopen)(stub, RTLD_LAZY);
    return library;
}

/* The loader takes $ORIGIN and the run path from the return address. So the last call must be a
 * tail call, which compilers make on these processors. */
void *hook_dlopen(const char *path, int flags)
{
    void *library = load_or_borrow(path, flags);
    return library ? library : NEXT(dlopen)(path, flags);
}
#endif
