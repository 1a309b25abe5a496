/* SPDX-License-Identifier: BSD-3-Clause */
/* It finds the hidden functions by itself, in the list of objects that the loader keeps for
 * debuggers. dlsym() takes a lock, may allocate, and spoils dlerror(), so it could only be used for
 * all of them at the start, which every process would pay for. */
#undef _FORTIFY_SOURCE
#include "system/linux/open_library.h"

#include "system/linux/open_tracks.h"
#include "system/linux/open_program.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <link.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#pragma weak dladdr
#pragma weak dl_iterate_phdr

enum { VERSION_IS_OLD = 0x8000, NAME_BYTES = 32 };

extern struct r_debug glibc_objects __asm__("_r_debug") __attribute__((weak));
extern struct r_debug *musl_objects __asm__("_dl_debug_addr") __attribute__((weak));

static struct view view, no_view;
static _Atomic bool has_begun, distrusts_directory;
static long owner; /* the pid of the process whose memory this is */
PER_THREAD bool is_paused;
PER_THREAD bool has_called_vfork;

/* ---- the hidden functions ---- */

static const struct link_map *first_object(void)
{
    if (&glibc_objects)
        return glibc_objects.r_map;
    return &musl_objects ? musl_objects->r_map : nullptr;
}

struct symbols {
    const Elf64_Sym *table;
    const char *names;
    const uint16_t *versions;
    const uint32_t *gnu_hash, *hash;
    size_t soname_at; /* in |names|; 0 = none */
};

/* Some loaders add the base to these addresses, and others do not. */
static struct symbols symbols_of(const struct link_map *object)
{
    struct symbols symbols = {};
    for (const Elf64_Dyn *item = object->l_ld; item && item->d_tag != DT_NULL; item++) {
        const uintptr_t base = item->d_un.d_ptr < object->l_addr ? object->l_addr : 0;
        const void *address = (const void *)(base + item->d_un.d_ptr); /* NOLINT(*-int-to-ptr) */
        switch (item->d_tag) {
        case DT_SYMTAB:
            symbols.table = address;
            break;
        case DT_STRTAB:
            symbols.names = address;
            break;
        case DT_SONAME:
            symbols.soname_at = item->d_un.d_val;
            break;
        case DT_VERSYM:
            symbols.versions = address;
            break;
        case DT_GNU_HASH:
            symbols.gnu_hash = address;
            break;
        case DT_HASH:
            symbols.hash = address;
            break;
        default:
            break;
        }
    }
    return symbols;
}

/* Sanitizers replace strcmp(), and call us before theirs is ready. */
static bool is_same_name(const char *one, const char *other)
{
    for (; *one && *one == *other; one++)
        other++;
    return *one == *other;
}

struct wanted {
    const char *name;
    bool is_old;
    const Elf64_Sym *found;
};

static void consider(const struct symbols *symbols, uint32_t index, struct wanted *wanted)
{
    const Elf64_Sym *symbol = &symbols->table[index];
    const bool is_old = symbols->versions && symbols->versions[index] & VERSION_IS_OLD;
    if (symbol->st_shndx != SHN_UNDEF && (!wanted->found || is_old == wanted->is_old) &&
        is_same_name(symbols->names + symbol->st_name, wanted->name))
        wanted->found = symbol;
}

static void search_symbols(const struct symbols *symbols, struct wanted *wanted)
{
    const uint32_t *head = symbols->gnu_hash;
    if (!head) {
        for (uint32_t index = 0; symbols->hash && index < symbols->hash[1]; index++)
            consider(symbols, index, wanted);
        return;
    }
    uint32_t hash = 5381;
    for (const char *letter = wanted->name; *letter; letter++)
        hash = hash * 33 + (unsigned char)*letter;
    const uint32_t bucket_count = head[0], first_index = head[1];
    const uint32_t *buckets = head + 4 + 2 * (size_t)head[2], *chain = buckets + bucket_count;
    uint32_t index = bucket_count > 0 ? buckets[hash % bucket_count] : 0;
    for (bool is_last = index == 0; !is_last; index++) {
        if ((chain[index - first_index] | 1) == (hash | 1))
            consider(symbols, index, wanted);
        is_last = chain[index - first_index] & 1;
    }
}

static void *find_function(const char *name, bool is_old)
{
    const struct link_map *object = first_object();
    struct wanted wanted = {name, is_old, nullptr};
    while (object && object->l_ld != _DYNAMIC)
        object = object->l_next;
    while (object && !wanted.found && (object = object->l_next)) {
        const struct symbols symbols = symbols_of(object);
        search_symbols(&symbols, &wanted);
    }
    if (!object || !wanted.found)
        return nullptr;
    const uintptr_t address = object->l_addr + wanted.found->st_value;
    /* NOLINTBEGIN(performance-no-int-to-ptr) */
    return ELF64_ST_TYPE(wanted.found->st_info) == STT_GNU_IFUNC ? ((void *(*)(void))address)()
                                                                 : (void *)address;
    /* NOLINTEND(performance-no-int-to-ptr) */
}

bool library_has(const char *name)
{
    return find_function(name, false) != nullptr;
}

bool library_is_in_one_object(const void *one, const void *other)
{
    Dl_info of_one, of_other;
    return dladdr && dladdr(one, &of_one) && dladdr(other, &of_other) &&
           of_one.dli_fbase == of_other.dli_fbase;
}

bool library_is_in_program(const void *address)
{
    return first_object() && library_is_in_one_object(address, first_object()->l_ld);
}

const char *library_path_of(const void *address)
{
    Dl_info object;
    return dladdr && dladdr(address, &object) && object.dli_fname ? object.dli_fname : "";
}

/* One call searches the whole list, which dl_iterate_phdr() keeps from changing. */
static int search_objects(struct dl_phdr_info *first, size_t size_bytes, void *name)
{
    for (const struct link_map *object = first_object(); object; object = object->l_next) {
        const struct symbols symbols = symbols_of(object);
        const char *slash = object->l_name ? strrchr(object->l_name, '/') : nullptr;
        if ((slash && is_same_name(slash + 1, name)) ||
            (symbols.names && is_same_name(symbols.names + symbols.soname_at, name)))
            return 1;
    }
    return -1;
}

bool library_is_loaded(const char *name)
{
    return !dl_iterate_phdr || !first_object() || dl_iterate_phdr(search_objects, (char *)name) > 0;
}

static long fail_as_missing(void)
{
    errno = ENOSYS;
    return -1;
}

/* musl's loader takes open64() for open(), and so on. */
void *library_find(struct next *next, const char *name, bool is_old)
{
    char plain[NAME_BYTES];
    size_t length = 0;
    for (const char *letter = name; *letter && length < sizeof(plain) - 1; letter++) {
        if (*letter != '6' && *letter != '4')
            plain[length++] = *letter;
    }
    plain[length] = '\0';
    void *function = find_function(name, is_old);
    if (!function)
        function = find_function(plain, is_old);
    next->function = function ? function : __extension__(void *) fail_as_missing;
    return next->function;
}

/* ---- processes ---- */

/* A wrapper of vfork() must leave no frame on the stack, which the child would spoil. Compilers
 * make that tail call on these processors. Elsewhere each question takes a system call. */
#if defined(__x86_64__) || defined(__aarch64__)
enum { HEARS_OF_VFORK = true };

HOOK(pid_t, vfork, void)
{
    has_called_vfork = true;
    __attribute__((musttail)) return NEXT(vfork)();
}
#else
enum { HEARS_OF_VFORK = false };
#endif

bool library_owns_memory(void)
{
    if (HEARS_OF_VFORK && !has_called_vfork)
        return true;
    has_called_vfork = !view.call || view.call(SYS_getpid) != owner;
    return !has_called_vfork;
}

static void begin_child(void)
{
    if (!view.record)
        return;
    owner = view.call(SYS_getpid);
    tracks_count_holds(&view, true);
}

HOOK(pid_t, fork, void)
{
    const pid_t child = NEXT(fork)();
    if (child == 0)
        begin_child();
    return child;
}

HOOK(int, daemon, int keeps_directory, int keeps_files)
{
    const int status = NEXT(daemon)(keeps_directory, keeps_files);
    names_forget_directory(&view);
    if (status == 0 && view.record)
        owner = view.call(SYS_getpid);
    return status;
}

void library_distrust_directory(void)
{
    distrusts_directory = true;
}

static bool may_keep_directory(void)
{
    return !distrusts_directory && library_owns_memory();
}

/* ---- the beginning and the end ---- */

/* The loader opens these by its own system calls. */
static void note_libraries(void)
{
    for (const struct link_map *object = first_object(); object; object = object->l_next) {
        const char *path = object->l_name;
        if (object->l_prev && object->l_ld != _DYNAMIC && !names_is_left_out(&view, path, 0) &&
            strchr(path, '/'))
            notes_after(&view, &(struct call){.kind = CALL_EXECUTE, .at = {AT_FDCWD, path}}, 0);
    }
}

/* Returns false if nothing remains. */
static bool cut_library(char *list)
{
    char *library = (char *)program_find_recorder(&view, list);
    if (!library)
        return true;
    const char *rest = library + strlen(view.record->library);
    if (library == list && !*rest)
        return false;
    if (library > list)
        library--;
    else
        rest++;
    memmove(library, rest, strlen(rest) + 1);
    return true;
}

/* It changes the array in place, which main() also gets. */
static void hide_variables(bool hides_record)
{
    char **kept = environ, **variable = environ;
    for (; *variable; variable++) {
        char *const one[] = {*variable, nullptr};
        const bool is_of_record = hides_record && (program_variable(one, OPEN_HOOK_TURN "=") ||
                                                   program_variable(one, OPEN_RECORD_VARIABLE "="));
        if (!is_of_record &&
            (**variable != 'L' || cut_library((char *)program_variable(one, "LD_PRELOAD="))))
            *kept++ = *variable;
    }
    while (kept < variable)
        *kept++ = nullptr;
}

/* The constructors of other libraries run before ours, and may call a hook. */
[[gnu::constructor]] static void begin(void)
{
    if (!environ || atomic_exchange(&has_begun, true))
        return;
    const char *path = program_variable(environ, OPEN_RECORD_VARIABLE "=");
    const char *number = program_variable(environ, OPEN_HOOK_TURN "=");
    const int saved_errno = errno;
    uint32_t turn = 0;
    view.call = __extension__(typeof(view.call)) find_function("syscall", false);
    view.clock = __extension__(typeof(view.clock)) find_function("clock_gettime", false);
    view.may_keep_directory = may_keep_directory;
    if (!path || !number || !view.call || !view.clock)
        return;
    for (const char *digit = *number == '-' ? number + 1 : number; *digit; digit++)
        turn = 10 * turn + (uint32_t)(*digit - '0');
    owner = view.call(SYS_getpid);
    if (view_open(&view, path, turn)) {
        hide_variables(*number == '-');
        note_libraries();
        tracks_adopt(&view);
        is_paused = program_variable(environ, OPEN_HOOK_PAUSED "=") != nullptr;
    }
    errno = saved_errno;
}

void library_end(void)
{
    if (view.record && library_owns_memory())
        tracks_count_holds(&view, false);
}

[[gnu::destructor]] static void end(void)
{
    if (view.record)
        note_libraries();
    library_end();
}

struct view *library_own_view(void)
{
    if (!has_begun)
        begin();
    return &view;
}

struct view *library_view(void)
{
    return is_paused ? &no_view : library_own_view();
}

bool hook_pause(bool pauses) AS(OPEN_HOOK_PAUSE);
bool hook_pause(bool pauses)
{
    const bool was_paused = is_paused;
    is_paused = pauses;
    return was_paused;
}

/* AddressSanitizer would refuse to come second. */
HOOK(const char *, __asan_default_options, void)
{
    return OPEN_HOOK_ASAN_OPTION;
}
