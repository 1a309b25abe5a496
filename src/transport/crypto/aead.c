/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds the functions of an AEAD in its provider, and seals and opens with them. */
#include "crypto/aead.h"

#include "base/mem.h"

#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/params.h>
#include <openssl/provider.h>
#include <string.h>

enum { NONCE_BYTES = 12 };

struct seal_cipher {
    const struct aead *aead;
    void *seal, *open; /* the provider's contexts */
};

/* ---- the provider ---- */

/* Returns the entry for |id|, or the table's last, whose function is NULL. */
static const OSSL_DISPATCH *entry_of(const OSSL_DISPATCH *table, int id)
{
    while (table->function_id && table->function_id != id)
        table++;
    return table;
}

static bool take_functions(struct aead *aead, const OSSL_DISPATCH *table)
{
#define TAKE(f, id) (aead->f = OSSL_FUNC_cipher_##f(entry_of(table, OSSL_FUNC_CIPHER_##id)))
    return TAKE(newctx, NEWCTX) && TAKE(freectx, FREECTX) && TAKE(encrypt_init, ENCRYPT_INIT) &&
           TAKE(decrypt_init, DECRYPT_INIT) && TAKE(update, UPDATE) && TAKE(final, FINAL) &&
           TAKE(get_ctx_params, GET_CTX_PARAMS) && TAKE(set_ctx_params, SET_CTX_PARAMS);
#undef TAKE
}

/* A fetched cipher bears the first of its algorithm's names, which colons separate. */
static bool is_algorithm_of(const OSSL_ALGORITHM *algorithm, const EVP_CIPHER *cipher)
{
    const char *name = EVP_CIPHER_get0_name(cipher);
    const size_t length = strcspn(algorithm->algorithm_names, ":");
    return length == strlen(name) && memcmp(algorithm->algorithm_names, name, length) == 0;
}

static bool find_functions(struct aead *aead)
{
    const OSSL_PROVIDER *provider = EVP_CIPHER_get0_provider(aead->fetched);
    int no_cache;
    const OSSL_ALGORITHM *all = OSSL_PROVIDER_query_operation(provider, OSSL_OP_CIPHER, &no_cache);
    bool is_found = false;
    for (const OSSL_ALGORITHM *at = all; at && at->algorithm_names && !is_found; at++)
        is_found = is_algorithm_of(at, aead->fetched) && take_functions(aead, at->implementation);
    OSSL_PROVIDER_unquery_operation(provider, OSSL_OP_CIPHER, all);
    return is_found;
}

int aead_fetch(struct aead *aead, const char *algorithm, bool nonce_is_little_endian)
{
    *aead = (struct aead){.fetched = EVP_CIPHER_fetch(NULL, algorithm, NULL),
                          .nonce_is_little_endian = nonce_is_little_endian};
    if (aead->fetched && find_functions(aead))
        return 0;
    EVP_CIPHER_free(aead->fetched);
    aead->fetched = NULL;
    return -1;
}

/* ---- keys ---- */

void aead_destroy(struct seal_cipher *cipher)
{
    if (!cipher)
        return;
    if (cipher->seal)
        cipher->aead->freectx(cipher->seal);
    if (cipher->open)
        cipher->aead->freectx(cipher->open);
    mem_free(cipher);
}

struct seal_cipher *aead_create(void *context, const uint8_t *key)
{
    struct aead *aead = context;
    void *provider = OSSL_PROVIDER_get0_provider_ctx(EVP_CIPHER_get0_provider(aead->fetched));
    const size_t key_bytes = (size_t)EVP_CIPHER_get_key_length(aead->fetched);
    struct seal_cipher *cipher = mem_alloc(sizeof(*cipher));
    if (!cipher)
        return NULL;
    *cipher = (struct seal_cipher){
        .aead = aead, .seal = aead->newctx(provider), .open = aead->newctx(provider)};
    if (cipher->seal && cipher->open &&
        aead->encrypt_init(cipher->seal, key, key_bytes, NULL, 0, NULL) == 1 &&
        aead->decrypt_init(cipher->open, key, key_bytes, NULL, 0, NULL) == 1)
        return cipher;
    aead_destroy(cipher);
    return NULL;
}

/* ---- packets ---- */

/* Four zero bytes, then the counter. */
static void nonce_encode(const struct aead *aead, uint64_t nonce, uint8_t *bytes)
{
    for (unsigned i = 0; i < 8; i++, nonce >>= 8)
        bytes[aead->nonce_is_little_endian ? 4 + i : NONCE_BYTES - 1 - i] = (uint8_t)nonce;
}

/* Passes one packet through |context|. When opening, the last step checks the tag. */
static bool transform(const struct aead *aead, void *context, const void *ad, size_t ad_length,
                      const uint8_t *in, size_t length, uint8_t *out)
{
    uint8_t none[SEAL_TAG_BYTES];
    size_t count;
    if (ad_length && aead->update(context, NULL, &count, ad_length, ad, ad_length) != 1)
        return false;
    if (length && aead->update(context, out, &count, length, in, length) != 1)
        return false;
    return aead->final(context, none, &count, 0) == 1;
}

int aead_seal(struct seal_cipher *cipher, uint64_t nonce, const void *ad, size_t ad_length,
              const uint8_t *plain, size_t length, uint8_t *sealed)
{
    const struct aead *aead = cipher->aead;
    uint8_t iv[NONCE_BYTES] = {0};
    void *place = sealed + length;
    OSSL_PARAM tag[] = {OSSL_PARAM_octet_string(OSSL_CIPHER_PARAM_AEAD_TAG, place, SEAL_TAG_BYTES),
                        OSSL_PARAM_END};
    nonce_encode(aead, nonce, iv);
    const bool is_sealed = aead->encrypt_init(cipher->seal, NULL, 0, iv, sizeof(iv), NULL) == 1 &&
                           transform(aead, cipher->seal, ad, ad_length, plain, length, sealed) &&
                           aead->get_ctx_params(cipher->seal, tag) == 1;
    return is_sealed ? 0 : -1;
}

int aead_open(struct seal_cipher *cipher, uint64_t nonce, const void *ad, size_t ad_length,
              const uint8_t *sealed, size_t length, uint8_t *plain)
{
    const struct aead *aead = cipher->aead;
    uint8_t iv[NONCE_BYTES] = {0};
    if (length < SEAL_TAG_BYTES)
        return -1;
    length -= SEAL_TAG_BYTES;
    void *place = (void *)(sealed + length);
    OSSL_PARAM tag[] = {OSSL_PARAM_octet_string(OSSL_CIPHER_PARAM_AEAD_TAG, place, SEAL_TAG_BYTES),
                        OSSL_PARAM_END};
    nonce_encode(aead, nonce, iv);
    const bool is_open = aead->decrypt_init(cipher->open, NULL, 0, iv, sizeof(iv), NULL) == 1 &&
                         aead->set_ctx_params(cipher->open, tag) == 1 &&
                         transform(aead, cipher->open, ad, ad_length, sealed, length, plain);
    return is_open ? 0 : -1;
}
