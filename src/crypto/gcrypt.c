/* SPDX-License-Identifier: BSD-3-Clause */
/* Calls libgcrypt by its binary interface, version 20, so that building needs no header. */
#include "crypto/gcrypt.h"

#include "link/seal.h"

#include <dlfcn.h>
#include <string.h>

enum { ALGORITHM_AES128 = 7, ALGORITHM_AES256 = 9, MODE_GCM = 9 };

/* Results are 0 or an error. */
typedef unsigned give_f(struct gcrypt_cipher *cipher, const void *bytes, size_t length);
typedef unsigned transform_f(struct gcrypt_cipher *cipher, void *out, size_t room, const void *in,
                             size_t length);
static struct {
    const char *(*check_version)(const char *least);
    unsigned (*cipher_open)(struct gcrypt_cipher **cipher, int algorithm, int mode, unsigned flags);
    void (*cipher_close)(struct gcrypt_cipher *cipher);
    unsigned (*cipher_gettag)(struct gcrypt_cipher *cipher, void *tag, size_t length);
    give_f *cipher_setkey, *cipher_setiv, *cipher_authenticate, *cipher_checktag;
    transform_f *cipher_encrypt, *cipher_decrypt;
} gcry;

static bool find(void *library, const char *name, void *function)
{
    void *const symbol = dlsym(library, name);
    memcpy(function, &symbol, sizeof(symbol));
    return symbol != NULL;
}

/* Checking the version also initialises the library. */
static bool load(void)
{
    static bool is_tried, is_loaded;
    if (is_tried)
        return is_loaded;
    is_tried = true;
    void *const library = dlopen("libgcrypt.so.20", RTLD_NOW | RTLD_LOCAL);
#define FIND(name) find(library, "gcry_" #name, &gcry.name)
    is_loaded = library && FIND(check_version) && FIND(cipher_open) && FIND(cipher_close) &&
                FIND(cipher_gettag) && FIND(cipher_setkey) && FIND(cipher_setiv) &&
                FIND(cipher_authenticate) && FIND(cipher_checktag) && FIND(cipher_encrypt) &&
                FIND(cipher_decrypt) && gcry.check_version("1.10.0");
#undef FIND
    return is_loaded;
}

struct gcrypt_cipher *gcrypt_create(const uint8_t *key, size_t key_bytes)
{
    const int algorithm = key_bytes == 16 ? ALGORITHM_AES128 : ALGORITHM_AES256;
    struct gcrypt_cipher *cipher;
    if (!load() || gcry.cipher_open(&cipher, algorithm, MODE_GCM, 0) != 0)
        return NULL;
    if (gcry.cipher_setkey(cipher, key, key_bytes) == 0)
        return cipher;
    gcrypt_destroy(cipher);
    return NULL;
}

void gcrypt_destroy(struct gcrypt_cipher *cipher)
{
    if (cipher)
        gcry.cipher_close(cipher);
}

/* The library wants no input for work in place. */
static bool transform(transform_f *step, struct gcrypt_cipher *cipher,
                      const struct aead_packet *packet)
{
    const uint8_t *in = packet->in == packet->out ? NULL : packet->in;
    return gcry.cipher_setiv(cipher, packet->nonce, sizeof(packet->nonce)) == 0 &&
           gcry.cipher_authenticate(cipher, packet->ad, packet->ad_length) == 0 &&
           step(cipher, packet->out, packet->length, in, in ? packet->length : 0) == 0;
}

bool gcrypt_seal(struct gcrypt_cipher *cipher, const struct aead_packet *packet)
{
    return transform(gcry.cipher_encrypt, cipher, packet) &&
           gcry.cipher_gettag(cipher, packet->out + packet->length, SEAL_TAG_BYTES) == 0;
}

bool gcrypt_open(struct gcrypt_cipher *cipher, const struct aead_packet *packet)
{
    return transform(gcry.cipher_decrypt, cipher, packet) &&
           gcry.cipher_checktag(cipher, packet->in + packet->length, SEAL_TAG_BYTES) == 0;
}
