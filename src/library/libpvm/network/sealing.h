/* SPDX-License-Identifier: BSD-3-Clause */
/* The ciphers of direct TCP routes. */
#ifndef LIBPVM_SEALING_H
#define LIBPVM_SEALING_H

#include "direct/record.h"

#pragma GCC visibility push(hidden)

/* The primitives for |cipher_name|; NULL names the fastest here. Returns NULL if unavailable. */
const struct seal_crypto *sealing(const char *cipher_name);

#pragma GCC visibility pop

#endif
