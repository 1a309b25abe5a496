/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds the functions of an AEAD in its provider, and seals and opens with them or libgcrypt. */
#include "crypto/aead.h"

#include "base/mem.h"
#include "crypto/gcrypt.h"

#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/params.h>
#include <openssl/provider.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum {
    /* Loading libgcrypt and the race take as long as sealing about so much. */
    BUSY_BYTES = 2 * 1024 * 1024,
    PACKET_COST_BYTES = 1024, /* the fixed cost of a packet */
    LONG_BYTES_MIN = 4096,
    RACE_SHORT_BYTES = 1400,
    RACE_LONG_BYTES = 16384,
    RACE_HEATS = 16
};

struct seal_cipher {
    struct aead *aead;
    void *seal, *open;            /* the provider's contexts */
    struct gcrypt_cipher *gcrypt; /* or NULL */
    uint64_t work_bytes;          /* counted up to BUSY_BYTES */
    uint8_t key[SEAL_KEY_BYTES];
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

void aead_allow_gcrypt(struct aead *aead)
{
    const char *provider = OSSL_PROVIDER_get0_name(EVP_CIPHER_get0_provider(aead->fetched));
    const char *given = getenv("PVM_GCRYPT");
    aead->may_race = strcmp(provider, "default") == 0 && !(given && strcmp(given, "0") == 0);
}

/* ---- keys ---- */

static size_t key_bytes_of(const struct aead *aead)
{
    return (size_t)EVP_CIPHER_get_key_length(aead->fetched);
}

void aead_destroy(struct seal_cipher *cipher)
{
    if (!cipher)
        return;
    if (cipher->seal)
        cipher->aead->freectx(cipher->seal);
    if (cipher->open)
        cipher->aead->freectx(cipher->open);
    gcrypt_destroy(cipher->gcrypt);
    OPENSSL_cleanse(cipher->key, sizeof(cipher->key));
    mem_free(cipher);
}

struct seal_cipher *aead_create(void *context, const uint8_t *key)
{
    struct aead *aead = context;
    void *provider = OSSL_PROVIDER_get0_provider_ctx(EVP_CIPHER_get0_provider(aead->fetched));
    const size_t key_bytes = key_bytes_of(aead);
    struct seal_cipher *cipher = mem_alloc(sizeof(*cipher));
    if (!cipher)
        return NULL;
    *cipher = (struct seal_cipher){
        .aead = aead, .seal = aead->newctx(provider), .open = aead->newctx(provider)};
    memcpy(cipher->key, key, key_bytes);
    if (cipher->seal && cipher->open &&
        aead->encrypt_init(cipher->seal, key, key_bytes, NULL, 0, NULL) == 1 &&
        aead->decrypt_init(cipher->open, key, key_bytes, NULL, 0, NULL) == 1)
        return cipher;
    aead_destroy(cipher);
    return NULL;
}

/* ---- packets by the provider ---- */

/* Passes one packet through |context|. When opening, the last step checks the tag. */
static bool transform(const struct aead *aead, void *context, const struct aead_packet *packet)
{
    const size_t ad_length = packet->ad_length, length = packet->length;
    uint8_t none[SEAL_TAG_BYTES];
    size_t count;
    if (ad_length && aead->update(context, NULL, &count, ad_length, packet->ad, ad_length) != 1)
        return false;
    if (length && aead->update(context, packet->out, &count, length, packet->in, length) != 1)
        return false;
    return aead->final(context, none, &count, 0) == 1;
}

static bool provider_seal(const struct seal_cipher *cipher, const struct aead_packet *packet)
{
    const struct aead *aead = cipher->aead;
    void *place = packet->out + packet->length;
    OSSL_PARAM tag[] = {OSSL_PARAM_octet_string(OSSL_CIPHER_PARAM_AEAD_TAG, place, SEAL_TAG_BYTES),
                        OSSL_PARAM_END};
    return aead->encrypt_init(cipher->seal, NULL, 0, packet->nonce, AEAD_NONCE_BYTES, NULL) == 1 &&
           transform(aead, cipher->seal, packet) && aead->get_ctx_params(cipher->seal, tag) == 1;
}

static bool provider_open(const struct seal_cipher *cipher, const struct aead_packet *packet)
{
    const struct aead *aead = cipher->aead;
    void *place = (void *)(packet->in + packet->length);
    OSSL_PARAM tag[] = {OSSL_PARAM_octet_string(OSSL_CIPHER_PARAM_AEAD_TAG, place, SEAL_TAG_BYTES),
                        OSSL_PARAM_END};
    return aead->decrypt_init(cipher->open, NULL, 0, packet->nonce, AEAD_NONCE_BYTES, NULL) == 1 &&
           aead->set_ctx_params(cipher->open, tag) == 1 && transform(aead, cipher->open, packet);
}

/* ---- the faster library ---- */

static int64_t now_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
}

/* Each heat seals the result of the last one once more. */
static bool gcrypt_wins(const struct seal_cipher *cipher, size_t length)
{
    const size_t sealed_bytes = length + SEAL_TAG_BYTES;
    uint8_t *bytes = mem_calloc(2, sealed_bytes);
    if (!bytes)
        return false;
    const struct aead_packet one = {{0}, "head", 4, bytes, bytes, length};
    struct aead_packet other = one;
    other.in = other.out = bytes + sealed_bytes;
    bool agrees = true;
    int wins = 0;
    for (int i = 0; i < RACE_HEATS && agrees; i++) {
        const int64_t began_ns = now_ns();
        agrees = provider_seal(cipher, &one);
        const int64_t between_ns = now_ns();
        agrees &= gcrypt_seal(cipher->gcrypt, &other);
        wins += now_ns() - between_ns < between_ns - began_ns;
        agrees &= memcmp(one.out, other.out, sealed_bytes) == 0;
    }
    mem_free(bytes);
    return agrees && wins > RACE_HEATS / 2;
}

/* It repeats a nonce, so its key protects nothing. */
static void race(struct aead *aead)
{
    static const uint8_t key[SEAL_KEY_BYTES] = {1, 2, 3};
    struct seal_cipher *cipher = aead_create(aead, key);
    aead->may_race = false;
    if (cipher && (cipher->gcrypt = gcrypt_create(key, key_bytes_of(aead)))) {
        aead->prefers_gcrypt[AEAD_SHORT] = gcrypt_wins(cipher, RACE_SHORT_BYTES);
        aead->prefers_gcrypt[AEAD_LONG] = gcrypt_wins(cipher, RACE_LONG_BYTES);
    }
    aead_destroy(cipher);
}

static void count_work(struct seal_cipher *cipher, size_t length)
{
    struct aead *aead = cipher->aead;
    cipher->work_bytes += length + PACKET_COST_BYTES;
    if (cipher->work_bytes < BUSY_BYTES)
        return;
    if (aead->may_race)
        race(aead);
    if (aead->prefers_gcrypt[AEAD_SHORT] || aead->prefers_gcrypt[AEAD_LONG])
        cipher->gcrypt = gcrypt_create(cipher->key, key_bytes_of(aead));
}

static bool uses_gcrypt(struct seal_cipher *cipher, size_t length)
{
    if (cipher->work_bytes < BUSY_BYTES)
        count_work(cipher, length);
    return cipher->gcrypt && length > 0 &&
           cipher->aead->prefers_gcrypt[length < LONG_BYTES_MIN ? AEAD_SHORT : AEAD_LONG];
}

/* ---- packets ---- */

/* Four zero bytes, then the counter. */
static void nonce_encode(const struct aead *aead, uint64_t nonce, uint8_t *bytes)
{
    for (unsigned i = 0; i < 8; i++, nonce >>= 8)
        bytes[aead->nonce_is_little_endian ? 4 + i : AEAD_NONCE_BYTES - 1 - i] = (uint8_t)nonce;
}

int aead_seal(struct seal_cipher *cipher, uint64_t nonce, const void *ad, size_t ad_length,
              const uint8_t *plain, size_t length, uint8_t *sealed)
{
    struct aead_packet packet = {{0}, ad, ad_length, plain, sealed, length};
    nonce_encode(cipher->aead, nonce, packet.nonce);
    const bool is_sealed = uses_gcrypt(cipher, packet.length) ? gcrypt_seal(cipher->gcrypt, &packet)
                                                              : provider_seal(cipher, &packet);
    return is_sealed ? 0 : -1;
}

int aead_open(struct seal_cipher *cipher, uint64_t nonce, const void *ad, size_t ad_length,
              const uint8_t *sealed, size_t length, uint8_t *plain)
{
    if (length < SEAL_TAG_BYTES)
        return -1;
    struct aead_packet packet = {{0}, ad, ad_length, sealed, plain, length - SEAL_TAG_BYTES};
    nonce_encode(cipher->aead, nonce, packet.nonce);
    const bool is_open = uses_gcrypt(cipher, packet.length) ? gcrypt_open(cipher->gcrypt, &packet)
                                                            : provider_open(cipher, &packet);
    return is_open ? 0 : -1;
}
