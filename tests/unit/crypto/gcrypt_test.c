/* SPDX-License-Identifier: BSD-3-Clause */
/* A busy key that moves to libgcrypt still agrees with a peer that has only OpenSSL. */
#include "base/check.h"
#include "crypto/aead.h"
#include "crypto/gcrypt.h"
#include "tap.h"

#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>

enum { PACKETS = 2000, BYTES_MAX = 9001 };

static const uint8_t key[SEAL_KEY_BYTES] = {9, [31] = 7};
static uint8_t plain[BYTES_MAX], sealed[2][BYTES_MAX + SEAL_TAG_BYTES];

/* Odd packets are sealed and opened in place. */
static bool agrees(struct seal_cipher *ours, struct seal_cipher *peers, uint64_t number)
{
    const size_t length = number * 613 % BYTES_MAX, whole = length + SEAL_TAG_BYTES;
    const size_t ad_length = number % 20;
    const bool is_odd = number % 2;
    memset(plain, (int)number, length);
    memcpy(sealed[0], plain, length);
    if (aead_seal(ours, number, key, ad_length, is_odd ? sealed[0] : plain, length, sealed[0]) ||
        aead_seal(peers, number, key, ad_length, plain, length, sealed[1]) ||
        memcmp(sealed[0], sealed[1], whole) != 0)
        return false;
    sealed[0][whole - 1 - number % 40 % whole] ^= 1;
    return aead_open(ours, number, key, ad_length, sealed[0], whole, sealed[0]) < 0 &&
           aead_open(ours, number, key, ad_length + 1, sealed[1], whole, sealed[0]) < 0 &&
           aead_open(ours, number, key, ad_length, sealed[1], whole, sealed[is_odd]) == 0 &&
           memcmp(sealed[is_odd], plain, length) == 0;
}

static OSSL_FUNC_cipher_final_fn *real_final;
static int by_openssl;

/* Makes OpenSSL lose the race. */
static int slow_final(void *context, unsigned char *out, size_t *length, size_t room)
{
    for (volatile int i = 0; i < 300000; i++)
        continue;
    by_openssl++;
    return real_final(context, out, length, room);
}

static void compare(const char *algorithm)
{
    struct aead both, alone;
    CHECK(aead_fetch(&both, algorithm, false) == 0 && aead_fetch(&alone, algorithm, false) == 0);
    setenv("PVM_GCRYPT", "0", 1);
    aead_allow_gcrypt(&alone);
    OK(!alone.may_race, "PVM_GCRYPT=0 keeps OpenSSL");
    unsetenv("PVM_GCRYPT");
    aead_allow_gcrypt(&both);
    real_final = both.final;
    both.final = slow_final;
    struct seal_cipher *ours = aead_create(&both, key), *peers = aead_create(&alone, key);
    int wrong = by_openssl = 0;
    for (uint64_t number = 0; number < PACKETS; number++)
        wrong += !agrees(ours, peers, number);
    EQUAL(wrong, 0, "both make the same packets, and changed ones do not open");
    OK(by_openssl > 0 && by_openssl < PACKETS / 2, "the key has moved to the faster library");
    aead_destroy(ours);
    aead_destroy(peers);
    EVP_CIPHER_free(both.fetched);
    EVP_CIPHER_free(alone.fetched);
}

int main(void)
{
    struct gcrypt_cipher *cipher = gcrypt_create(key, sizeof(key));
    if (!cipher)
        return puts("1..0 # SKIP no libgcrypt 1.10"), 0;
    gcrypt_destroy(cipher);
    compare("AES-256-GCM");
    compare("AES-128-GCM");
    return tap_done();
}
