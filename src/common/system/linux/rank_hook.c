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
#include <sys/auxv.h>
#include <sys/mman.h>
#include <unistd.h>

#define AS(name) __asm__(name) __attribute__((visibility("default")))
#define OWN_PROGRAM "/proc/self/exe"
#define LOADER_CACHE "/etc/ld.so.cache"

void *hook_dlopen(const char *path, int flags) AS("dlopen");
const char *hook_sanitizer_options(void) AS("__asan_default_options");

enum { LIST_BYTES = 8 * PATH_MAX, DEPTH_MAX = 8, VISITS_MAX = 1024 };

static char directory[PATH_MAX], own_mpi[PATH_MAX]; /* "" until the constructor has run */
static const char *library_path;                    /* LD_LIBRARY_PATH, as the loader has read it */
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

/* True after `ld.so PROGRAM`. OWN_PROGRAM is the loader then. */
static bool is_started_by_loader(void)
{
    return getauxval(AT_BASE) == 0;
}

/* ---- the start of a program ---- */

/* Returns the command line with the loader's own arguments, which the program does not get, or NULL
 * on failure. It is never freed, since an exec follows. */
static char **read_command_line(void)
{
    const size_t room = (size_t)sysconf(_SC_ARG_MAX);
    char *text = malloc(room);
    const int fd = text ? open("/proc/self/cmdline", O_RDONLY | O_CLOEXEC) : -1;
    size_t length = 0, count = 0;
    for (ssize_t got; fd >= 0 && (got = read(fd, text + length, room - length)) > 0;)
        length += (size_t)got;
    if (fd >= 0)
        close(fd);
    char **words = length > 0 ? (char **)calloc(length + 1, sizeof(*words)) : NULL;
    if (!words) {
        free(text);
        return NULL;
    }
    for (size_t at = 0; at < length; at += strlen(text + at) + 1)
        words[count++] = text + at;
    return words;
}

static int add_overridden(struct dl_phdr_info *object, size_t size_bytes, void *context)
{
    char path[PATH_MAX];
    char *list = context;
    const size_t length = strlen(list);
    if (find_ours(last_name(object->dlpi_name), path) && strcmp(path, object->dlpi_name) != 0)
        snprintf(list + length, LIST_BYTES - length, ":%s", path);
    return 0;
}

/* If the second start fails, the program goes on with the other MPI, whose MPI_Init() fails. */
static void preload_ours(char **argv)
{
    static char list[LIST_BYTES], **words;
    char program[PATH_MAX];
    const char *earlier = getenv(RANK_HOOK_PRELOAD), *given = getenv("LD_PRELOAD");
    if (!earlier && given) {
        snprintf(list, sizeof(list), "%s", given);
        dl_iterate_phdr(add_overridden, list);
        if (strcmp(list, given) == 0 || setenv(RANK_HOOK_PRELOAD, given, 1) < 0)
            return;
        setenv("LD_PRELOAD", list, 1);
        words = is_started_by_loader() ? read_command_line() : argv;
        if (words)
            execv(read_link(OWN_PROGRAM, program, sizeof(program)), words);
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
    library_path = getenv("LD_LIBRARY_PATH");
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

/* The state of one dlopen(). It is too large for the stack of a small thread. */
struct search {
    bool is_passed_over; /* the search path leads to another MPI library, or to none */
    const char *cache;   /* LOADER_CACHE, or MAP_FAILED */
    size_t cache_bytes;
    int visit_count;
    char visited[VISITS_MAX][NAME_MAX + 1];
    char paths[DEPTH_MAX + 2][PATH_MAX]; /* by depth */
};

/* Returns MAP_FAILED on failure. */
static void *map_file(const char *path, size_t *length)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0)
        return MAP_FAILED;
    const off_t end = lseek(fd, 0, SEEK_END);
    *length = end > 0 ? (size_t)end : 0;
    void *bytes = mmap(NULL, *length, PROT_READ, MAP_PRIVATE, fd, 0);
    close(fd);
    return bytes;
}

static bool object_open(struct object *object, const struct object *parent, const char *path)
{
    *object = (struct object){.parent = parent, .path = path};
    object->bytes = map_file(path, &object->length);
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

/* Searches the directories in |list|, which may be NULL. $ORIGIN is that of the file |owner|. */
static bool find_in_list(const char *list, const char *owner, const char *name, char path[PATH_MAX])
{
    const int origin_length = (int)(last_name(owner) - owner);
    for (const char *at = list; at && *(at += strspn(at, ":"));) {
        const bool is_relative = *at == '$';
        if (is_relative)
            at += strcspn(at, "/:");
        const int length = (int)strcspn(at, ":");
        snprintf(path, PATH_MAX, "%.*s%s%.*s/%s", is_relative ? origin_length : 0, owner,
                 is_relative ? "." : "", length, at, name);
        if (access(path, R_OK) == 0)
            return true;
        at += length;
    }
    return false;
}

/* In every format, the cache has the whole path of each library as a string. */
static bool find_in_cache(const struct search *search, const char *name, char path[PATH_MAX])
{
    if (search->cache == MAP_FAILED)
        return false;
    snprintf(path, PATH_MAX, "/%s", name);
    const char *found = memmem(search->cache, search->cache_bytes, path, strlen(path) + 1);
    if (!found)
        return false;
    while (found > search->cache && found[-1] != '\0')
        found--;
    return snprintf(path, PATH_MAX, "%s", found) < PATH_MAX;
}

/* Searches the run paths of |object| and its parents. A library elsewhere matters only if the
 * search path would lead it astray. */
static bool find_needed(const struct search *search, const struct object *object, const char *name,
                        char path[PATH_MAX])
{
    for (; object; object = object->parent)
        if (find_in_list(object->run_path, object->path, name, path))
            return true;
    return search->is_passed_over &&
           (find_in_list(library_path, "", name, path) || find_in_cache(search, name, path));
}

static bool is_loaded(const char *name)
{
    void *handle = next_dlopen(name, RTLD_LAZY | RTLD_NOLOAD);
    if (handle)
        dlclose(handle);
    return handle != NULL;
}

static bool is_first_visit(struct search *search, const char *name)
{
    for (int i = 0; i < search->visit_count; i++)
        if (strcmp(search->visited[i], name) == 0)
            return false;
    if (search->visit_count == VISITS_MAX)
        return false;
    snprintf(search->visited[search->visit_count++], sizeof(*search->visited), "%s", name);
    return true;
}

static bool has_string(const struct object *object, const char *part)
{
    const uint64_t at = object->elf.strings, bytes = elf_entry(&object->elf, ELF_STRINGS_BYTES);
    return at <= object->length && bytes <= object->length - at &&
           memmem(object->elf.bytes + at, bytes, part, strlen(part));
}

/* Fortran code and our libraries must agree on the address of MPI_IN_PLACE, so for such code they
 * are global. Other code may have its own function with a name such as mpi_send. */
static int scope_for(const struct object *object)
{
    return has_string(object, "mpi_fortran_") || has_string(object, "mpipriv1_") ? RTLD_GLOBAL
                                                                                 : RTLD_LOCAL;
}

/* The loader then knows our libraries by their names, and does not search for others. */
static void load_ours_for(struct search *search, const struct object *parent, const char *file)
{
    struct object object;
    const bool is_open = object_open(&object, parent, file);
    char *path = search->paths[object.depth + 1];
    for (struct elf_name name = {0}; is_open && elf_next_name(&object.elf, &name);) {
        if (name.tag != ELF_NEEDED)
            continue;
        if (find_ours(name.text, path)) {
            if (object.overrides || search->is_passed_over)
                next_dlopen(path, RTLD_LAZY | scope_for(&object));
        } else if (object.depth < DEPTH_MAX && find_needed(search, &object, name.text, path) &&
                   is_first_visit(search, name.text) && !is_loaded(name.text)) {
            load_ours_for(search, &object, path);
        }
    }
    object_close(&object);
}

/* |path| and |ours| are room for the search. */
static bool are_ours_passed_over(char path[PATH_MAX], char ours[PATH_MAX])
{
    static const char *const names[] = {
#define MAIN(name) name,
#define COMPANION(name)
#define STUB(name)
#include "base/rank_libraries.def"
#undef MAIN
#undef COMPANION
#undef STUB
    };
    for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
        if (find_ours(names[i], ours) &&
            (!find_in_list(library_path, "", names[i], path) || strcmp(path, ours) != 0))
            return true;
    return is_started_by_loader();
}

/* Returns the name in rank_libraries.def that equals |name|, or NULL. */
static const char *listed_name(const char *name)
{
    static const char *const names[] = {
#define MAIN(name) name,
#define COMPANION(name) name,
#define STUB(name)
#include "base/rank_libraries.def"
#undef MAIN
#undef COMPANION
#undef STUB
    };
    for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
        if (strcmp(name, names[i]) == 0)
            return names[i];
    return NULL;
}

/* Returns the name of our library that takes the place of |file|, or NULL. A file such as libmpi.so
 * tells by its soname which MPI it is. Without a path, that name means the MPI that is in use. */
static const char *replacement_of(const char *file)
{
    const char *name = listed_name(last_name(file));
    if (name || strncmp(last_name(file), "libmpi", strlen("libmpi")) != 0)
        return name;
    struct object object;
    if (strchr(file, '/')) {
        const bool is_open = object_open(&object, NULL, file);
        for (struct elf_name each = {0}; is_open && elf_next_name(&object.elf, &each);)
            if (each.tag == ELF_SONAME)
                name = listed_name(each.text);
        object_close(&object);
    }
    if (name || strcmp(last_name(file), "libmpich.so") == 0)
        return name ? name : RANK_HOOK_MPICH;
    if (strcmp(last_name(file), "libmpi.so") != 0)
        return NULL;
    return is_loaded(RANK_HOOK_MPICH) ? RANK_HOOK_MPICH : RANK_HOOK_MPI;
}

static void search_from(struct search *search, const char *file)
{
    struct object program;
    char *own = search->paths[0], *found = search->paths[1];
    search->is_passed_over = are_ours_passed_over(found, own);
    search->cache = search->is_passed_over ? map_file(LOADER_CACHE, &search->cache_bytes)
                                           : MAP_FAILED;
    const bool is_open = object_open(&program, NULL, read_link(OWN_PROGRAM, own, PATH_MAX));
    if (is_open && strchr(file, '/'))
        load_ours_for(search, &program, file);
    else if (is_open && find_needed(search, &program, file, found))
        load_ours_for(search, &program, found);
    object_close(&program);
    if (search->cache != MAP_FAILED)
        munmap((void *)search->cache, search->cache_bytes);
}

/* Returns the file to load in place of |file|. */
__attribute__((noinline)) static const char *prepare_load(const char *file, int flags)
{
    if (!next_dlopen)
        find_next_dlopen();
    if (!file || !*own_mpi)
        return file;
    const char *ours = replacement_of(file);
    if (flags & RTLD_NOLOAD)
        return ours ? ours : file;
    struct search *search = mmap(NULL, sizeof(*search), PROT_READ | PROT_WRITE,
                                 MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (search != MAP_FAILED) {
        if (!ours)
            search_from(search, file);
        else if (!find_ours(ours, search->paths[0]) || !next_dlopen(search->paths[0], flags))
            ours = NULL;
        munmap(search, sizeof(*search));
    }
    return ours ? ours : file; /* the loader knows a loaded library by its name */
}

/* The loader takes $ORIGIN and the run path from the return address. So the last call must be a
 * tail call, which compilers make on these processors. */
void *hook_dlopen(const char *path, int flags)
{
    const char *file = prepare_load(path, flags);
    return next_dlopen(file, flags);
}

#endif
