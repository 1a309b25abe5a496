/* SPDX-License-Identifier: BSD-3-Clause */
/* The library of system/rank_hook.h. It is linked without a C library, so that it asks for no
 * version of one. */
#undef _FORTIFY_SOURCE
#undef _FILE_OFFSET_BITS
#undef _TIME_BITS
#include "system/rank_hook.h"

#include "base/elf.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <link.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define AS(name) __asm__(name) __attribute__((visibility("default")))
#define OWN_PROGRAM "/proc/self/exe"

void *hook_dlopen(const char *path, int flags) AS("dlopen");
const char *hook_sanitizer_options(void) AS("__asan_default_options");

enum { LIST_BYTES = 8 * PATH_MAX, DEPTH_MAX = 6, VISITS_MAX = 256 };

static char directory[PATH_MAX], own_mpi[PATH_MAX]; /* "" until the constructor has run */
static void *(*next_dlopen)(const char *path, int flags);

static const char *last_name(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash ? slash + 1 : path;
}

/* True if PVM has an MPI library of this |name|. Writes its |path|. */
static bool find_ours(const char *name, char path[PATH_MAX])
{
    return *directory && strncmp(name, "libmpi", strlen("libmpi")) == 0 && strstr(name, ".so.") &&
           snprintf(path, PATH_MAX, "%s/%s", directory, name) < PATH_MAX && access(path, R_OK) == 0;
}

/* Returns "" on failure. */
static const char *read_link(const char *link, char *target, size_t size_bytes)
{
    const ssize_t length = readlink(link, target, size_bytes - 1);
    target[length > 0 ? length : 0] = '\0';
    return target;
}

static void find_next_dlopen(void)
{
    void *symbol = dlsym(RTLD_NEXT, "dlopen");
    memcpy((void *)&next_dlopen, (const void *)&symbol, sizeof(symbol));
}

/* ---- the start of a program ---- */

static int add_overridden(struct dl_phdr_info *object, size_t size_bytes, void *context)
{
    char path[PATH_MAX];
    char *list = context;
    const size_t length = strlen(list);
    if (find_ours(last_name(object->dlpi_name), path) && strcmp(path, object->dlpi_name) != 0)
        snprintf(list + length, LIST_BYTES - length, ":%s", path);
    return 0;
}

/* If the second start fails, the program goes on with Open MPI, whose MPI_Init() then fails. */
static void preload_ours(char **argv)
{
    static char list[LIST_BYTES];
    char program[PATH_MAX];
    const char *earlier = getenv(RANK_HOOK_PRELOAD), *given = getenv("LD_PRELOAD");
    if (!earlier && given) {
        snprintf(list, sizeof(list), "%s", given);
        dl_iterate_phdr(add_overridden, list);
        if (strcmp(list, given) == 0 || setenv(RANK_HOOK_PRELOAD, given, 1) < 0)
            return;
        setenv("LD_PRELOAD", list, 1);
        execv(read_link(OWN_PROGRAM, program, sizeof(program)), argv);
        earlier = getenv(RANK_HOOK_PRELOAD);
    }
    if (earlier)
        setenv("LD_PRELOAD", earlier, 1);
    unsetenv(RANK_HOOK_PRELOAD);
}

/* Open MPI gives a rank a terminal. The pipelines of a rank's script keep their full buffers. */
static void buffer_lines(void)
{
    char output[64];
    if (strncmp(read_link("/proc/self/fd/1", output, sizeof(output)), "pipe:", 5) != 0 &&
        strncmp(output, "socket:", 7) != 0)
        *output = '\0';
    setenv(RANK_HOOK_OUTPUT, output, 0);
    const char *of_rank = getenv(RANK_HOOK_OUTPUT);
    if (*output && of_rank && strcmp(output, of_rank) == 0)
        setvbuf(stdout, NULL, _IOLBF, 0);
}

__attribute__((constructor)) static void begin(int argc, char **argv)
{
    Dl_info self;
    find_next_dlopen();
    if (dladdr(directory, &self) && last_name(self.dli_fname) > self.dli_fname)
        snprintf(directory, sizeof(directory), "%.*s",
                 (int)(last_name(self.dli_fname) - self.dli_fname - 1), self.dli_fname);
    /* musl gives a constructor no arguments, and searches LD_LIBRARY_PATH first anyway. */
    if (find_ours(RANK_HOOK_MPI, own_mpi) && dlsym(RTLD_DEFAULT, "gnu_get_libc_version"))
        preload_ours(argv);
    buffer_lines();
    dlerror();
}

/* AddressSanitizer would refuse to come second. */
const char *hook_sanitizer_options(void)
{
    return "verify_asan_link_order=0";
}

/* ---- dlopen() ---- */

#if defined(__x86_64__) || defined(__aarch64__)

/* A file in the chain from the program to a library that is about to be loaded. */
struct object {
    const struct object *parent;
    const char *path;
    void *bytes;
    size_t length;
    struct elf elf;
    const char *run_path; /* may be NULL */
    bool overrides;       /* it or a parent has a DT_RPATH */
    int depth;
};

static bool object_open(struct object *object, const struct object *parent, const char *path)
{
    *object = (struct object){.parent = parent, .path = path, .bytes = MAP_FAILED};
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0)
        return false;
    const off_t length = lseek(fd, 0, SEEK_END);
    object->length = length > 0 ? (size_t)length : 0;
    object->bytes = mmap(NULL, object->length, PROT_READ, MAP_PRIVATE, fd, 0);
    close(fd);
    if (object->bytes == MAP_FAILED || !elf_open(&object->elf, object->bytes, object->length))
        return false;
    object->overrides = parent && parent->overrides;
    object->depth = parent ? parent->depth + 1 : 0;
    for (struct elf_name name = {0}; elf_next_name(&object->elf, &name);) {
        if (name.tag == ELF_RPATH || name.tag == ELF_RUNPATH)
            object->run_path = name.text;
        object->overrides |= name.tag == ELF_RPATH;
    }
    return true;
}

static void object_close(struct object *object)
{
    if (object->bytes != MAP_FAILED)
        munmap(object->bytes, object->length);
}

/* Searches the run paths of |object| and its parents. The system's directories are left out. */
static bool find_needed(const struct object *object, const char *name, char path[PATH_MAX])
{
    for (; object; object = object->parent) {
        const int origin_length = (int)(last_name(object->path) - object->path);
        for (const char *at = object->run_path; at && *(at += strspn(at, ":"));) {
            const bool is_relative = *at == '$';
            if (is_relative)
                at += strcspn(at, "/:");
            const int length = (int)strcspn(at, ":");
            snprintf(path, PATH_MAX, "%.*s%s%.*s/%s", is_relative ? origin_length : 0, object->path,
                     is_relative ? "." : "", length, at, name);
            if (access(path, R_OK) == 0)
                return true;
            at += length;
        }
    }
    return false;
}

static bool is_loaded(const char *name)
{
    void *handle = next_dlopen(name, RTLD_LAZY | RTLD_NOLOAD);
    if (handle)
        dlclose(handle);
    return handle != NULL;
}

/* The loader then knows our libraries by their names, and does not search for others. They are
 * global so that Fortran code and they agree on the address of MPI_IN_PLACE. */
static void load_ours_for(const struct object *parent, const char *file, int *visits)
{
    char path[PATH_MAX];
    struct object object;
    const bool is_open = object_open(&object, parent, file);
    for (struct elf_name name = {0}; is_open && elf_next_name(&object.elf, &name);) {
        if (name.tag != ELF_NEEDED)
            continue;
        if (find_ours(name.text, path)) {
            if (object.overrides)
                next_dlopen(path, RTLD_LAZY | RTLD_GLOBAL);
        } else if (object.depth < DEPTH_MAX && *visits < VISITS_MAX &&
                   find_needed(&object, name.text, path) && !is_loaded(name.text)) {
            ++*visits;
            load_ours_for(&object, path, visits);
        }
    }
    object_close(&object);
}

/* Returns the file to load in place of |file|. */
__attribute__((noinline)) static const char *prepare_load(const char *file, int flags)
{
    char own[PATH_MAX], found[PATH_MAX];
    struct object program;
    int visits = 0;
    if (!next_dlopen)
        find_next_dlopen();
    if (!file || !*own_mpi)
        return file;
    if (strcmp(last_name(file), RANK_HOOK_MPI) == 0 || strcmp(last_name(file), "libmpi.so") == 0)
        return own_mpi;
    if (flags & RTLD_NOLOAD)
        return file;
    const bool is_open = object_open(&program, NULL, read_link(OWN_PROGRAM, own, sizeof(own)));
    if (is_open && strchr(file, '/'))
        load_ours_for(&program, file, &visits);
    else if (is_open && find_needed(&program, file, found))
        load_ours_for(&program, found, &visits);
    object_close(&program);
    return file;
}

/* The loader takes $ORIGIN and the run path from the return address. So the last call must be a
 * tail call, which compilers make on these processors. */
void *hook_dlopen(const char *path, int flags)
{
    const char *file = prepare_load(path, flags);
    return next_dlopen(file, flags);
}

#endif
