/* SPDX-License-Identifier: BSD-3-Clause */
/* The loader takes $ORIGIN and the run path from the return address of dlopen(). So its hook ends
 * with a tail call, and cannot see the result. The list of loaded files tells that later: at the
 * thread's next dlopen(), dlclose() or dlerror(), or when the program ends. */
#undef _FORTIFY_SOURCE
#include "system/linux/open_hook_loads.h"

#include "system/linux/open_library.h"
#include "system/linux/open_program.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

PER_THREAD struct {
    const void *caller; /* nullptr = it is settled */
    char name[512];
} last;
static _Atomic bool has_failed;

[[gnu::noinline]] static void note_failure(struct view *view, const char *name, const void *caller)
{
    char directory[OPEN_RECORD_SHORT_PATH_BYTES], program[OPEN_RECORD_SHORT_PATH_BYTES];
    const char *library_path = program_variable(environ, "LD_LIBRARY_PATH=");
    const bool is_relative = strchr(name, '/') && !strchr("/$", *name) &&
                             view->call(SYS_getcwd, directory, sizeof(directory)) > 0;
    const long length = view->call(SYS_readlinkat, (long)AT_FDCWD, "/proc/self/exe", program,
                                   sizeof(program) - 1);
    program[length > 0 ? length : 0] = '\0';
    const char *base = is_relative ? directory : "";
    const char *slash = is_relative ? "/" : "";
    has_failed = true;
    notes_lack(view, OPEN_LACKS_LIBRARY,
               (const char *const[]){base, slash, name, "\n", library_path_of(caller), "\n",
                                     program, "\n", library_path, nullptr});
}

void loads_settle(void)
{
    const void *caller = last.caller;
    if (!caller || !library_owns_memory())
        return;
    const int saved_errno = errno;
    const char *slash = strrchr(last.name, '/'), *name = slash ? slash + 1 : last.name;
    last.caller = nullptr;
    if (!library_is_loaded(name))
        note_failure(library_own_view(), last.name, caller);
    else if (has_failed)
        notes_lack(library_own_view(), OPEN_HAS_LIBRARY, (const char *const[]){name, nullptr});
    errno = saved_errno;
}

void loads_miss_directory(const char *path, const void *caller)
{
    const int saved_errno = errno;
    if (saved_errno == ENOENT && *path == '/' && library_view()->record && library_owns_memory())
        note_failure(library_own_view(), path, caller);
    errno = saved_errno;
}

[[gnu::destructor]] static void settle_at_end(void)
{
    loads_settle();
}

/* Compilers make the tail call on these processors. */
#if defined(__x86_64__) || defined(__aarch64__)
[[gnu::noinline]] static void begin_load(const char *path, int flags, const void *caller)
{
    if (!path || !*path || flags & RTLD_NOLOAD)
        return;
    loads_settle();
    if (!library_view()->record || strlen(path) >= sizeof(last.name))
        return;
    memcpy(last.name, path, strlen(path) + 1);
    last.caller = caller;
}

HOOK(void *, dlopen, const char *path, int flags)
{
    begin_load(path, flags, __builtin_return_address(0));
    __attribute__((musttail)) return NEXT(dlopen)(path, flags);
}

HOOK(int, dlclose, void *handle)
{
    loads_settle();
    return NEXT(dlclose)(handle);
}

/* A program that reports the failure may abort next. */
HOOK(char *, dlerror, void)
{
    loads_settle();
    return NEXT(dlerror)();
}
#endif
