/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * libcrypto behind the table of link/seal.h: see crypto.h.
 *
 * Algorithms are fetched once and contexts keep their key schedule, because in OpenSSL 3 a fetch
 * costs more than sealing a small packet (crypto(7), "Performance").
 */
#include "crypto/crypto.h"

#include "base/check.h"
#include "crypto/aead.h"
#include "system/target.h"

#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/params.h>
#include <openssl/rand.h>
#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <string.h>
#include <unistd.h>

enum { HMAC_BLOCK_BYTES = 64 };
enum suite { AES_256, AES_128, CHACHA, SUITES };

struct crypto_suite {
    struct seal_crypto table;
    struct aead aead;
};

static EVP_MD *sha256;
static EVP_MD_CTX *digest_context;
static EVP_PKEY_CTX *x25519;
static struct crypto_suite suites[SUITES];

static void openssl_random_bytes(void *context, uint8_t *bytes, size_t length)
{
    /* Abort rather than make a key without randomness. */
    CHECK(length <= INT_MAX && RAND_priv_bytes(bytes, (int)length) == 1);
}

/* Either half may be NULL. OpenSSL derives a missing public half, which takes as long as an
 * exchange. EVP_PKEY_new_raw_private_key() would also look up the algorithm each time. */
static EVP_PKEY *import_key(const uint8_t *private_key, const uint8_t *public_key)
{
    EVP_PKEY *key = NULL;
    OSSL_PARAM halves[3] = {OSSL_PARAM_END}, *half = halves;
    if (private_key)
        *half++ = OSSL_PARAM_construct_octet_string(OSSL_PKEY_PARAM_PRIV_KEY, (void *)private_key,
                                                    SEAL_KEY_BYTES);
    if (public_key)
        *half = OSSL_PARAM_construct_octet_string(OSSL_PKEY_PARAM_PUB_KEY, (void *)public_key,
                                                  SEAL_KEY_BYTES);
    if (EVP_PKEY_fromdata_init(x25519) != 1 ||
        EVP_PKEY_fromdata(x25519, &key, EVP_PKEY_KEYPAIR, halves) != 1)
        return NULL;
    return key;
}

static int openssl_public_key(void *context, const uint8_t *private_key, uint8_t *public_key)
{
    size_t length = SEAL_KEY_BYTES;
    EVP_PKEY *key = import_key(private_key, NULL);
    int result = key && EVP_PKEY_get_raw_public_key(key, public_key, &length) == 1 ? 0 : -1;
    EVP_PKEY_free(key);
    return result;
}

static int openssl_dh(void *context, const uint8_t *private_key, const uint8_t *own_public,
                      const uint8_t *other_public, uint8_t *shared)
{
    size_t length = SEAL_KEY_BYTES;
    EVP_PKEY *own = import_key(private_key, own_public), *other = import_key(NULL, other_public);
    EVP_PKEY_CTX *derive = own ? EVP_PKEY_CTX_new(own, NULL) : NULL;
    /* EVP_PKEY_derive fails when the shared secret is all zeros (RFC 7748 section 6.1). */
    int result = derive && other && EVP_PKEY_derive_init(derive) == 1 &&
                         EVP_PKEY_derive_set_peer(derive, other) == 1 &&
                         EVP_PKEY_derive(derive, shared, &length) == 1 && length == SEAL_KEY_BYTES
                     ? 0
                     : -1;
    EVP_PKEY_CTX_free(derive);
    EVP_PKEY_free(other);
    EVP_PKEY_free(own);
    return result;
}

struct part {
    const void *bytes;
    size_t length;
};

static void openssl_digest(const struct part *parts, size_t count, uint8_t *digest)
{
    int ok = EVP_DigestInit_ex2(digest_context, sha256, NULL);
    for (size_t i = 0; i < count && ok == 1; i++) {
        if (parts[i].length)
            ok = EVP_DigestUpdate(digest_context, parts[i].bytes, parts[i].length);
    }
    /* SHA-256 in memory does not fail; a wrong digest would be worse than an abort. */
    CHECK(ok == 1 && EVP_DigestFinal_ex(digest_context, digest, NULL) == 1);
}

static void openssl_hash(void *context, const void *a, size_t a_length, const void *b,
                         size_t b_length, uint8_t *digest)
{
    const struct part parts[] = {{a, a_length}, {b, b_length}};
    openssl_digest(parts, ARRAY_LEN(parts), digest);
}

int crypto_hash_file(int fd, uint8_t digest[SEAL_HASH_BYTES])
{
    uint8_t bytes[32 * 1024];
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    int failure = context && EVP_DigestInit_ex2(context, EVP_sha256(), NULL) == 1 ? 0 : ENOMEM;
    for (ssize_t got; !failure && (got = read(fd, bytes, sizeof(bytes))) != 0;) {
        if (got < 0)
            failure = errno;
        else if (EVP_DigestUpdate(context, bytes, (size_t)got) != 1)
            failure = EIO;
    }
    if (!failure && EVP_DigestFinal_ex(context, digest, NULL) != 1)
        failure = EIO;
    EVP_MD_CTX_free(context);
    return failure;
}

/* RFC 2104, written out: a key of 32 bytes is shorter than the block. */
static void openssl_hmac(void *context, const uint8_t *key, const void *a, size_t a_length,
                         const void *b, size_t b_length, uint8_t *mac)
{
    uint8_t inner_pad[HMAC_BLOCK_BYTES], outer_pad[HMAC_BLOCK_BYTES], inner[SEAL_HASH_BYTES];
    for (size_t i = 0; i < HMAC_BLOCK_BYTES; i++) {
        uint8_t byte = i < SEAL_HASH_BYTES ? key[i] : 0;
        inner_pad[i] = byte ^ 0x36;
        outer_pad[i] = byte ^ 0x5c;
    }
    const struct part first[] = {{inner_pad, sizeof(inner_pad)}, {a, a_length}, {b, b_length}};
    openssl_digest(first, ARRAY_LEN(first), inner);
    const struct part second[] = {{outer_pad, sizeof(outer_pad)}, {inner, sizeof(inner)}};
    openssl_digest(second, ARRAY_LEN(second), mac);
    OPENSSL_cleanse(inner_pad, sizeof(inner_pad));
    OPENSSL_cleanse(outer_pad, sizeof(outer_pad));
}

static int suite_init(struct crypto_suite *suite, const char *cipher_name, const char *algorithm,
                      bool nonce_is_little_endian)
{
    suite->table = (struct seal_crypto){
        .context = &suite->aead,
        .cipher_name = cipher_name,
        .random_bytes = openssl_random_bytes,
        .dh = openssl_dh,
        .public_key = openssl_public_key,
        .hash = openssl_hash,
        .hmac = openssl_hmac,
        .cipher_create = aead_create,
        .cipher_destroy = aead_destroy,
        .seal = aead_seal,
        .open = aead_open,
    };
    return aead_fetch(&suite->aead, algorithm, nonce_is_little_endian);
}

enum { SETUP_BYTES = 768 * 1024 };

/* Fetches the algorithms once per process. ChaCha20 may be missing, as in FIPS mode. */
static bool openssl_prepare(void)
{
    static bool tried, ready;
    if (tried)
        return ready;
    /* OpenSSL 3.0 crashes if it runs out of memory while it sets itself up. */
    void *volatile room = OPENSSL_malloc(SETUP_BYTES);
    if (!room)
        return false;
    OPENSSL_free(room);
    tried = true;
    /* Its exit handler would free what another thread of the program is just using. */
    OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
    sha256 = EVP_MD_fetch(NULL, "SHA2-256", NULL);
    digest_context = EVP_MD_CTX_new();
    x25519 = EVP_PKEY_CTX_new_from_name(NULL, "X25519", NULL);
    ready = sha256 && digest_context &&
            suite_init(&suites[AES_256], "AESGCM", "AES-256-GCM", false) == 0 &&
            suite_init(&suites[AES_128], "AESGCM128", "AES-128-GCM", false) == 0;
    if (suite_init(&suites[CHACHA], "ChaChaPoly", "ChaCha20-Poly1305", true) == 0)
        suites[AES_256].table.alternative = &suites[CHACHA].table;
    suites[CHACHA].table.alternative = suites[CHACHA].table.fallback = &suites[AES_256].table;
    return ready;
}

static const struct seal_crypto *choose_fastest(enum suite aes)
{
    if (!openssl_prepare())
        return NULL;
    return &suites[target_has_aes() || !suites[CHACHA].aead.fetched ? aes : CHACHA].table;
}

const struct seal_crypto *crypto_openssl(void)
{
    return choose_fastest(AES_256);
}

const struct seal_crypto *crypto_openssl_bulk(void)
{
    return choose_fastest(AES_128);
}

const struct seal_crypto *crypto_openssl_with(const char *cipher_name)
{
    if (!openssl_prepare())
        return NULL;
    for (size_t i = 0; i < ARRAY_LEN(suites); i++) {
        if (suites[i].aead.fetched && strcmp(suites[i].table.cipher_name, cipher_name) == 0)
            return &suites[i].table;
    }
    return NULL;
}

/* A provider may accept the keys but refuse the exchange, so try one. */
static bool has_key_exchange(void)
{
    static bool works;
    const uint8_t private_key[SEAL_KEY_BYTES] = {8};
    uint8_t public_key[SEAL_KEY_BYTES], shared[SEAL_KEY_BYTES];
    works = works || (x25519 && openssl_public_key(NULL, private_key, public_key) == 0 &&
                      openssl_dh(NULL, private_key, public_key, public_key, shared) == 0);
    return works;
}

#define REFUSES(what)                                                                              \
    "OpenSSL refuses " what " (FIPS mode?), so this host can only work alone; if your site "       \
    "allows it, set OPENSSL_CONF for pvmd to a file that activates the default provider"

const char *crypto_openssl_refusal(void)
{
    if (!openssl_prepare())
        return REFUSES("SHA-256 or AES-GCM");
    return has_key_exchange() ? NULL : REFUSES("X25519");
}

const char *crypto_openssl_version(void)
{
    return OpenSSL_version(OPENSSL_VERSION_STRING);
}
