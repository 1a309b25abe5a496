/* SPDX-License-Identifier: BSD-3-Clause */
/* Converts arrays to and from XDR (RFC 4506): big-endian, integers and floats in 4 bytes, doubles
 * in 8. The loops have no branches, so the compiler vectorises them. */
#ifndef CLIENT_XDR_H
#define CLIENT_XDR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Neither pointer needs alignment. A put returns false if an item overflows; |wire| is then
 * invalid. */
typedef bool (*xdr_put_f)(uint8_t *wire, const void *items, size_t count);
typedef void (*xdr_get_f)(void *items, const uint8_t *wire, size_t count);

bool xdr_put_short(uint8_t *wire, const void *items, size_t count);
bool xdr_put_32(uint8_t *wire, const void *items, size_t count);
bool xdr_put_64(uint8_t *wire, const void *items, size_t count);
bool xdr_put_long(uint8_t *wire, const void *items, size_t count);
bool xdr_put_ulong(uint8_t *wire, const void *items, size_t count);
/* A long as a hyper of 8 bytes. The get cuts what a long cannot hold. */
bool xdr_put_hyper(uint8_t *wire, const void *items, size_t count);
bool xdr_put_uhyper(uint8_t *wire, const void *items, size_t count);
void xdr_get_hyper(void *items, const uint8_t *wire, size_t count);
void xdr_get_short(void *items, const uint8_t *wire, size_t count);
void xdr_get_32(void *items, const uint8_t *wire, size_t count);
void xdr_get_64(void *items, const uint8_t *wire, size_t count);
void xdr_get_long(void *items, const uint8_t *wire, size_t count);
void xdr_get_ulong(void *items, const uint8_t *wire, size_t count);

#endif
