/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Forces the messages of NPpvm through the daemons. NPpvm sets one option, PvmRouteDirect; this
 * preloaded library turns it into PvmDontRoute.
 */
#include <dlfcn.h>
#include <string.h>

enum { DONT_ROUTE = 1 };

int pvm_setopt(int what, int value);

int pvm_setopt(int what, int value)
{
    int (*real)(int, int);
    void *const symbol = dlsym(RTLD_NEXT, "pvm_setopt");
    memcpy(&real, &symbol, sizeof(real));
    (void)value;
    return real(what, DONT_ROUTE);
}
