/* SPDX-License-Identifier: BSD-3-Clause */
/* Converts arrays to and from XDR (RFC 4506): big-endian, integers and floats in 4 bytes, doubles
 * in 8. The loops have no branches, so the compiler vectorises them. */
#ifndef CLIENT_XDR_H
#define CLIENT_XDR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Neither pointer needs alignment. Returns false if an item overflows; |to| is then invalid. */
typedef bool xdr_convert(void *to, const void *from, size_t count);

xdr_convert xdr_swap_32, xdr_swap_64; /* for both directions */
xdr_convert xdr_put_short, xdr_put_long, xdr_put_ulong;
xdr_convert xdr_get_short, xdr_get_long, xdr_get_ulong;
/* A long as a hyper of 8 bytes. The get cuts what a long cannot hold. */
xdr_convert xdr_put_hyper, xdr_put_uhyper, xdr_get_hyper;

#endif
