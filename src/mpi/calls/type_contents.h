/* SPDX-License-Identifier: BSD-3-Clause */
/* The layer `datatype` has its own numbers for the constants among a constructor's arguments. */
#ifndef CALLS_TYPE_CONTENTS_H
#define CALLS_TYPE_CONTENTS_H

#include "datatype/contents.h"

/* Returns |value|, the integer at |index| of |contents|, in the layer's numbers if |is_inwards|,
 * and else in those of mpi.h. */
ptrdiff_t contents_translate(const struct contents *contents, int index, ptrdiff_t value,
                             bool is_inwards);

#endif
