/* SPDX-License-Identifier: BSD-3-Clause */
/* AES-GCM from libgcrypt, which is loaded at run time if the system has it. crypto/aead.h says when
 * it is used. Not for use by several threads at once. */
#ifndef CRYPTO_GCRYPT_H
#define CRYPTO_GCRYPT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { AEAD_NONCE_BYTES = 12 };

/* The arguments of sealing or opening. The tag follows the ciphertext. */
struct aead_packet {
    uint8_t nonce[AEAD_NONCE_BYTES];
    const void *ad;
    size_t ad_length;
    const uint8_t *in;
    uint8_t *out; /* may be |in| */
    size_t length; /* without the tag */
};

struct gcrypt_cipher;

/* |key_bytes| is 16 or 32. Returns NULL without the library or without memory. */
struct gcrypt_cipher *gcrypt_create(const uint8_t *key, size_t key_bytes);
void gcrypt_destroy(struct gcrypt_cipher *cipher);
/* Both return false on failure, which for opening includes a wrong tag. */
bool gcrypt_seal(struct gcrypt_cipher *cipher, const struct aead_packet *packet);
bool gcrypt_open(struct gcrypt_cipher *cipher, const struct aead_packet *packet);

#endif
