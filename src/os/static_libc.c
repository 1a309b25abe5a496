/* SPDX-License-Identifier: BSD-3-Clause */
/* Linked into static programs only. Keeps them from loading the host's shared objects, which were
 * made for another C library and can crash them. */
#include <nss.h>
#include <stddef.h>

/* Replaces /etc/nsswitch.conf by the sources that are part of glibc. */
__attribute__((constructor)) static void use_built_in_names(void)
{
    __nss_configure_lookup("hosts", "files dns");
    __nss_configure_lookup("passwd", "files");
    __nss_configure_lookup("group", "files");
}

/* The linker sends dlopen() here: OpenSSL's providers and our own modules count as absent. */
void *refuse_dlopen(const char *path, int flags) __asm__("__wrap_dlopen");

void *refuse_dlopen(const char *path, int flags)
{
    return NULL;
}
