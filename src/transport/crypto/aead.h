/* SPDX-License-Identifier: BSD-3-Clause */
/* The ciphers of link/seal.h. EVP chooses the provider, so OpenSSL's configuration and FIPS mode
 * apply. Each packet then calls that provider's functions (provider-cipher(7)) without EVP, which
 * in OpenSSL 3.0 looks up parameters by name for about as long as 400 bytes take to encrypt. */
#ifndef CRYPTO_AEAD_H
#define CRYPTO_AEAD_H

#include "link/seal.h"

#include <openssl/core_dispatch.h>
#include <openssl/types.h>
#include <stdbool.h>

struct aead {
    EVP_CIPHER *fetched; /* keeps the provider loaded; NULL if the algorithm is missing */
    bool nonce_is_little_endian; /* Noise 12.3 and 12.4: ChaChaPoly little, AESGCM big */
    OSSL_FUNC_cipher_newctx_fn *newctx;
    OSSL_FUNC_cipher_freectx_fn *freectx;
    OSSL_FUNC_cipher_encrypt_init_fn *encrypt_init;
    OSSL_FUNC_cipher_decrypt_init_fn *decrypt_init;
    OSSL_FUNC_cipher_update_fn *update;
    OSSL_FUNC_cipher_final_fn *final;
    OSSL_FUNC_cipher_get_ctx_params_fn *get_ctx_params;
    OSSL_FUNC_cipher_set_ctx_params_fn *set_ctx_params;
};

/* Fetches |algorithm| for the life of the process. Returns 0, or -1 if libcrypto refuses it. */
int aead_fetch(struct aead *aead, const char *algorithm, bool nonce_is_little_endian);

/* Slots of struct seal_crypto, whose |context| is a struct aead. */
struct seal_cipher *aead_create(void *context, const uint8_t *key);
void aead_destroy(struct seal_cipher *cipher);
int aead_seal(struct seal_cipher *cipher, uint64_t nonce, const void *ad, size_t ad_length,
              const uint8_t *plain, size_t length, uint8_t *sealed);
int aead_open(struct seal_cipher *cipher, uint64_t nonce, const void *ad, size_t ad_length,
              const uint8_t *sealed, size_t length, uint8_t *plain);

#endif
