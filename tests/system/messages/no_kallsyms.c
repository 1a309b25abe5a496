/* SPDX-License-Identifier: BSD-3-Clause */
/* Preloaded, it hides the kernel's symbols. libfabric reads all of them in each process to learn
 * about InfiniBand, which takes more CPU time than most tasks of the tests need in all. */
#include <dlfcn.h>
#include <stdio.h>
#include <string.h>

FILE *fopen(const char *path, const char *mode) /* NOLINT: the names of the parameters */
{
    FILE *(*real)(const char *, const char *) = dlsym(RTLD_NEXT, "fopen");
    return real(strcmp(path, "/proc/kallsyms") == 0 ? "/dev/null" : path, mode);
}
