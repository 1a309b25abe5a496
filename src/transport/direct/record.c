/* SPDX-License-Identifier: BSD-3-Clause */
/* Derives the keys of a direct route, and seals and opens its records and preambles. */
#include "direct/record.h"

#include "base/check.h"
#include "wire/rw.h"

#include <string.h>

enum { PREAMBLE_CLEAR_BYTES = PREAMBLE_BYTES - SEAL_TAG_BYTES };

static const char *const labels[] = {
    [DIRECT_CALLER] = "pvm direct caller", [DIRECT_CALLED] = "pvm direct called"};

/* ---- keys ---- */

static void derive(const struct seal_crypto *crypto, const uint8_t *key, const char *label,
                   uint8_t *derived)
{
    crypto->hmac(crypto->context, key, label, strlen(label), NULL, 0, derived);
}

int record_seal_init(struct record_seal *seal, const struct direct_secret *secret,
                     enum direct_side sender)
{
    *seal = (struct record_seal){.crypto = secret->crypto, .mode = secret->mode};
    if (seal->mode == SEAL_OFF)
        return 0;
    derive(seal->crypto, secret->key, labels[sender], seal->key);
    seal->cipher = seal->crypto->cipher_create(seal->crypto->context, seal->key);
    return seal->cipher ? 0 : -1;
}

void record_seal_fini(struct record_seal *seal)
{
    if (seal->cipher)
        seal->crypto->cipher_destroy(seal->cipher);
    *seal = (struct record_seal){.mode = SEAL_OFF};
}

/* Both ends change the key at the same record. The new key does not reveal the old one. */
static int rotate_key(struct record_seal *seal)
{
    if (seal->mode == SEAL_OFF || seal->number == 0 || seal->number % RECORDS_PER_KEY != 0)
        return 0;
    uint8_t next[SEAL_KEY_BYTES];
    derive(seal->crypto, seal->key, "pvm direct next", next);
    struct seal_cipher *cipher = seal->crypto->cipher_create(seal->crypto->context, next);
    if (!cipher)
        return -1;
    seal->crypto->cipher_destroy(seal->cipher);
    seal->cipher = cipher;
    memcpy(seal->key, next, sizeof(next));
    return 0;
}

/* ---- records ---- */

static size_t tag_bytes(const struct record_seal *seal)
{
    return seal->mode == SEAL_OFF ? 0 : SEAL_TAG_BYTES;
}

/* A record never spans two pieces. */
size_t record_payload_bytes(size_t length, size_t done)
{
    const size_t piece = MIN_OF(length - done, DIRECT_PIECE_BYTES - done % DIRECT_PIECE_BYTES);
    return MIN_OF(piece, (size_t)RECORD_PAYLOAD_MAX);
}

size_t record_write(struct record_seal *seal, enum record_kind kind, const void *payload,
                    size_t length, uint8_t *record)
{
    CHECK(length <= RECORD_PAYLOAD_MAX);
    uint8_t *sealed = record + RECORD_HEADER_BYTES;
    struct wr wr;
    wr_init_fixed(&wr, record, RECORD_HEADER_BYTES);
    wr_u32(&wr, (uint32_t)kind << 24 | (uint32_t)length);
    if (rotate_key(seal) < 0)
        return 0;
    int status = 0;
    if (seal->mode == SEAL_ENCRYPT) {
        status = seal->crypto->seal(seal->cipher, seal->number, record, RECORD_HEADER_BYTES,
                                    payload, length, sealed);
    } else {
        if (payload != sealed && length > 0)
            memcpy(sealed, payload, length);
        if (seal->mode == SEAL_INTEGRITY)
            status = seal->crypto->seal(seal->cipher, seal->number, record,
                                        RECORD_HEADER_BYTES + length, sealed + length, 0,
                                        sealed + length);
    }
    seal->number++;
    return status < 0 ? 0 : RECORD_HEADER_BYTES + length + tag_bytes(seal);
}

size_t record_length(const struct record_seal *seal, const uint8_t *header, enum record_kind *kind,
                     size_t *payload_length)
{
    struct rd rd = rd_init(header, RECORD_HEADER_BYTES);
    const uint32_t word = rd_u32(&rd);
    const uint32_t number = word >> 24;
    *payload_length = word & 0xffffff;
    if (number == 0 || number >= RECORD_KINDS || *payload_length > RECORD_PAYLOAD_MAX)
        return 0;
    *kind = (enum record_kind)number;
    return RECORD_HEADER_BYTES + *payload_length + tag_bytes(seal);
}

int record_open(struct record_seal *seal, const uint8_t *record, size_t length, uint8_t *payload)
{
    const uint8_t *sealed = record + RECORD_HEADER_BYTES;
    const size_t payload_length = length - RECORD_HEADER_BYTES - tag_bytes(seal);
    int status = rotate_key(seal);
    if (status == 0 && seal->mode == SEAL_ENCRYPT)
        status = seal->crypto->open(seal->cipher, seal->number, record, RECORD_HEADER_BYTES, sealed,
                                    payload_length + SEAL_TAG_BYTES, payload);
    if (status == 0 && seal->mode == SEAL_INTEGRITY)
        status = seal->crypto->open(seal->cipher, seal->number, record,
                                    RECORD_HEADER_BYTES + payload_length, sealed + payload_length,
                                    SEAL_TAG_BYTES, payload);
    if (status == 0 && seal->mode != SEAL_ENCRYPT && payload != sealed && payload_length > 0)
        memcpy(payload, sealed, payload_length);
    seal->number++;
    return status;
}

int record_reopen(struct record_seal *before, uint8_t *record, size_t payload_length)
{
    struct record_seal seal = *before;
    if (seal.mode != SEAL_ENCRYPT)
        return 0;
    seal.cipher = seal.crypto->cipher_create(seal.crypto->context, seal.key);
    if (!seal.cipher)
        return -1;
    const int status = record_open(&seal, record, payload_length + RECORD_OVERHEAD,
                                   record + RECORD_HEADER_BYTES);
    seal.crypto->cipher_destroy(seal.cipher);
    seal.cipher = NULL;
    if (status == 0)
        *before = seal;
    return status;
}

/* ---- the preamble ---- */

/* The proof is a MAC over the clear part. With sealing off it is the secret itself, since all
 * traffic is readable anyway. */
static void prove(const struct direct_secret *secret, const uint8_t *clear, uint8_t *proof)
{
    if (secret->mode == SEAL_OFF) {
        memcpy(proof, secret->key, SEAL_TAG_BYTES);
        return;
    }
    uint8_t key[SEAL_KEY_BYTES];
    derive(secret->crypto, secret->key, "pvm direct knock", key);
    uint8_t mac[SEAL_HASH_BYTES];
    secret->crypto->hmac(secret->crypto->context, key, clear, PREAMBLE_CLEAR_BYTES, NULL, 0, mac);
    memcpy(proof, mac, SEAL_TAG_BYTES);
}

void preamble_write(const struct direct_secret *secret, enum direct_side direction,
                    uint8_t preamble[PREAMBLE_BYTES])
{
    struct wr wr;
    wr_init_fixed(&wr, preamble, PREAMBLE_CLEAR_BYTES);
    wr_u64(&wr, secret->id);
    wr_u64(&wr, direction);
    prove(secret, preamble, preamble + PREAMBLE_CLEAR_BYTES);
}

uint64_t preamble_id(const uint8_t preamble[PREAMBLE_BYTES])
{
    struct rd rd = rd_init(preamble, PREAMBLE_CLEAR_BYTES);
    return rd_u64(&rd);
}

int preamble_check(const struct direct_secret *secret, const uint8_t preamble[PREAMBLE_BYTES],
                   enum direct_side *direction)
{
    struct rd rd = rd_init(preamble, PREAMBLE_CLEAR_BYTES);
    const uint64_t id = rd_u64(&rd), side = rd_u64(&rd);
    uint8_t proof[SEAL_TAG_BYTES], difference = 0;
    if (id != secret->id || side > DIRECT_CALLED)
        return -1;
    prove(secret, preamble, proof);
    /* Compare in constant time. */
    for (size_t i = 0; i < sizeof(proof); i++)
        difference |= proof[i] ^ preamble[PREAMBLE_CLEAR_BYTES + i];
    *direction = (enum direct_side)side;
    return difference ? -1 : 0;
}
