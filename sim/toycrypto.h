/* SPDX-License-Identifier: BSD-3-Clause */
/* Primitives for simulations: fast, repeatable from a seed, and insecure. Never use them on a
 * network.
 *
 * They behave like real ones as far as the protocol can observe. A wrong key, nonce, header or bit
 * fails authentication, both sides of a key exchange agree, and different private keys give
 * different public keys. */
#ifndef SIM_TOYCRYPTO_H
#define SIM_TOYCRYPTO_H

#include "link/seal.h"

/* A table whose random bytes follow from |seed|; NULL without memory. Tables of different seeds
 * work together. The tables must outlive the ciphers made with them. */
const struct seal_crypto *toycrypto_create(uint64_t seed);
void toycrypto_destroy(const struct seal_crypto *crypto);

enum { TOYCRYPTO_PER_EXCHANGE = 10 }; /* multiplications of both sides in one handshake */

/* How many public keys and shared secrets the table has computed: the costly part of X25519. */
uint64_t toycrypto_multiplications(const struct seal_crypto *crypto);

#endif
