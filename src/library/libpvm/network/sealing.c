/* SPDX-License-Identifier: BSD-3-Clause */
/* Loads the module with the ciphers for direct TCP routes. */
#include "libpvm/network/sealing.h"

#include "libpvm/network/module.h"

#include <stdbool.h>
#include <string.h>

typedef const struct seal_crypto *(*module_f)(const char *cipher_name);

const struct seal_crypto *sealing(const char *cipher_name)
{
    static module_f module;
    static bool was_tried;
    if (!was_tried) {
        void *symbol = module_symbol("libpvm3seal.so", "pvm_seal_crypto");
        memcpy(&module, &symbol, sizeof(module)); /* ISO C forbids the cast */
    }
    was_tried = true;
    return module ? module(cipher_name) : NULL;
}
