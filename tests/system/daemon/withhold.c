/* SPDX-License-Identifier: BSD-3-Clause */
/* For LD_PRELOAD: libcrypto lacks the algorithms that WITHHOLD names, as it does in FIPS mode. */
#include <dlfcn.h>
#include <stdlib.h>
#include <string.h>

typedef void *fetch_f(void *library, const char *name, const char *properties);
fetch_f EVP_CIPHER_fetch, EVP_PKEY_CTX_new_from_name;

static void *fetch(const char *function, void *library, const char *name, const char *properties)
{
    const char *withheld = getenv("WITHHOLD");
    if (withheld && name && strstr(withheld, name))
        return NULL;
    /* A task loads libcrypto for itself alone, where RTLD_NEXT does not look. */
    fetch_f *real = (fetch_f *)dlsym(dlopen("libcrypto.so.3", RTLD_LAZY), function);
    return real(library, name, properties);
}

void *EVP_CIPHER_fetch(void *library, const char *name, const char *properties)
{
    return fetch(__func__, library, name, properties);
}

void *EVP_PKEY_CTX_new_from_name(void *library, const char *name, const char *properties)
{
    return fetch(__func__, library, name, properties);
}
