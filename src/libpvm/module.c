/* SPDX-License-Identifier: BSD-3-Clause */
/* Loads modules on first use, so that the library itself depends only on libc. */
#include "libpvm/direct_state.h"

#include "base/str.h"
#include "libpvm/folders.h"

#include <dlfcn.h>
#include <string.h>

/* Weak, so that a static program links without the loader and without a warning. */
#pragma weak dlopen
#pragma weak dlsym
#pragma weak dladdr

static void *open_in(const char *directory, size_t length, const char *name)
{
    char path[4096];
    if (length + strlen(name) + 2 > sizeof(path))
        return NULL;
    memcpy(path, directory, length);
    path[length] = '/';
    memcpy(path + length + 1, name, strlen(name) + 1);
    return dlopen(path, RTLD_NOW | RTLD_LOCAL);
}

/* Searches beside this library, in the installation folder, then in the system's path. */
static void *open_module(const char *name)
{
    Dl_info own;
    void *module = NULL;
    if (dladdr && dladdr((void *)(uintptr_t)&directs, &own) && own.dli_fname) {
        const char *slash = strrchr(own.dli_fname, '/');
        module = slash ? open_in(own.dli_fname, (size_t)(slash - own.dli_fname), name) : NULL;
    }
    if (!module)
        module = open_in(PVM_LIBDIR, strlen(PVM_LIBDIR), name);
    return module ? module : dlopen(name, RTLD_NOW | RTLD_LOCAL);
}

void *module_symbol(const char *name, const char *symbol)
{
    void *module = dlopen && dlsym ? open_module(name) : NULL;
    return module ? dlsym(module, symbol) : NULL;
}
