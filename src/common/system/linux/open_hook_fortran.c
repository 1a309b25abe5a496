/* SPDX-License-Identifier: BSD-3-Clause */
/* gfortran makes the same system calls to append to a new file and to overwrite it, so this reads
 * the OPEN statement. The hook has the symbol version of gfortran 8 and later, whose layout it
 * knows; no other caller reaches it. */
#include "system/linux/open_hook_fortran.h"

#include "system/linux/open_library.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>

#pragma weak dladdr
#pragma weak dlclose
#pragma weak dlopen
#pragma weak dlvsym

#define OPEN_NAME "_gfortran_st_open"
#define OPEN_VERSION "GFORTRAN_8"

enum { HAS_ACCESS = 1 << 10, HAS_POSITION = 1 << 13 };

/* The beginning of what the compiler passes. */
struct statement {
    uint32_t given;
    uint64_t before_access[10];
    size_t access_length;
    const char *access;
    uint64_t before_position[4];
    const char *position;
    size_t position_length;
};

static thread_local const struct statement *opening __attribute__((tls_model("initial-exec")));

/* |start| is in lower case. */
static bool begins_with(const char *value, size_t length, const char start[static 2])
{
    return length >= 2 && (value[0] | ' ') == start[0] && (value[1] | ' ') == start[1];
}

static enum unit_use use_of_statement(const struct statement *statement)
{
    const char *access = statement->access;
    const size_t access_length = statement->given & HAS_ACCESS ? statement->access_length : 0;
    const size_t position_length = statement->given & HAS_POSITION ? statement->position_length : 0;
    if (begins_with(access, access_length, "ap") ||
        begins_with(statement->position, position_length, "ap"))
        return UNIT_APPENDS;
    return access_length == 0 || begins_with(access, access_length, "se") ? UNIT_REWRITES
                                                                          : UNIT_UNKNOWN;
}

bool fortran_is_opening(void)
{
    return opening != nullptr;
}

enum unit_use fortran_use_of(const char *path, int flags)
{
    if (opening)
        return use_of_statement(opening);
    /* A unit that is written without an OPEN statement. */
    return flags == (O_RDWR | O_CREAT | O_CLOEXEC) &&
                   strncmp(path, "fort.", strlen("fort.")) == 0 && library_has(OPEN_NAME)
               ? UNIT_REWRITES
               : UNIT_UNKNOWN;
}

/* A process may have several copies of libgfortran, as from Python's wheels, so this searches as
 * the loader would. Without these functions, nothing was loaded late. */
static void *find_for(const void *caller)
{
    Dl_info object;
    if (!dlvsym || !dladdr || !dlopen || !dlclose)
        return nullptr;
    void *function = dlvsym(RTLD_NEXT, OPEN_NAME, OPEN_VERSION);
    void *handle = !function && dladdr(caller, &object)
                       ? dlopen(object.dli_fname, RTLD_LAZY | RTLD_NOLOAD)
                       : nullptr;
    if (handle) {
        function = dlvsym(handle, OPEN_NAME, OPEN_VERSION);
        dlclose(handle);
    }
    return function;
}

void hook_fortran_open(struct statement *statement) AS("hook_fortran_open");
__asm__(".symver hook_fortran_open," OPEN_NAME "@" OPEN_VERSION);
void hook_fortran_open(struct statement *statement)
{
    const int saved_errno = errno;
    void *function = find_for(__builtin_return_address(0));
    if (!function)
        function = library_find(&(struct next){}, OPEN_NAME, false);
    errno = saved_errno;
    opening = statement;
    (__extension__(typeof(&hook_fortran_open)) function)(statement);
    opening = nullptr;
}
