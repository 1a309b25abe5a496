/* SPDX-License-Identifier: BSD-3-Clause */
/* The one symbol of libpvm3seal.so, which the library loads for direct routes between hosts. */
#include "crypto/crypto.h"

const struct seal_crypto *pvm_seal_crypto(const char *cipher_name);

__attribute__((visibility("default"))) const struct seal_crypto *
pvm_seal_crypto(const char *cipher_name)
{
    return cipher_name ? crypto_openssl_with(cipher_name) : crypto_openssl_bulk();
}
