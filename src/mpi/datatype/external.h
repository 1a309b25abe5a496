/* SPDX-License-Identifier: BSD-3-Clause */
/* The portable representation "external32" (MPI 3.1, section 13.5.2). */
#ifndef DATATYPE_EXTERNAL_H
#define DATATYPE_EXTERNAL_H

#include "datatype/datatype.h"

/* Both return NULL, or the predefined datatype of a value that they cannot convert. */

/* Writes |count| * external_size bytes. */
const struct datatype *external_pack(struct datatype *type, const void *items, size_t count,
                                     void *to);
/* Converts the whole elements among |bytes|. *|converted| is their length in the native stream. */
const struct datatype *external_unpack(struct datatype *type, void *items, const void *from,
                                       size_t bytes, size_t *converted);

#endif
