/* SPDX-License-Identifier: BSD-3-Clause */
/* Loads modules on first use, so that the library itself depends only on libc. */
#include "libpvm/network/module.h"

#include "base/setting.h"
#include "base/str.h"
#include "libpvm/folders.h"
#include "system/self.h"

#include <dlfcn.h>
#include <string.h>

/* Weak, so that a static program links without the loader and without a warning. */
#pragma weak dlopen
#pragma weak dlsym

/* Modules are installed in lib/pvm3. |directory| is that folder, lib or the prefix. */
static void *open_below(const char *directory, size_t length, const char *name)
{
    static const char *const places[] = {"/pvm3/", "/", "/lib/pvm3/"};
    void *module = NULL;
    for (size_t i = 0; !module && i < ARRAY_LEN(places); i++) {
        char path[4096];
        if (str_format(path, sizeof(path), "%.*s%s%s", (int)length, directory, places[i], name) <
            sizeof(path) - 1)
            module = dlopen(path, RTLD_NOW | RTLD_LOCAL);
    }
    return module;
}

/* Searches by this library, in the installation folder, in PVM_ROOT, then in the system's path. */
static void *open_module(const char *name)
{
    static const char anchor; /* any address in this library */
    const char *own = self_library(&anchor);
    const char *slash = own ? strrchr(own, '/') : NULL;
    void *module = slash ? open_below(own, (size_t)(slash - own), name) : NULL;
    if (!module)
        module = open_below(PVM_LIBDIR, strlen(PVM_LIBDIR), name);
    const char *root = self_trusted_variable(setting_name(SETTING_PVM_ROOT));
    if (!module && root && *root == '/')
        module = open_below(root, strlen(root), name);
    return module ? module : dlopen(name, RTLD_NOW | RTLD_LOCAL);
}

void *module_symbol(const char *name, const char *symbol)
{
    void *module = dlopen && dlsym ? open_module(name) : NULL;
    return module ? dlsym(module, symbol) : NULL;
}
