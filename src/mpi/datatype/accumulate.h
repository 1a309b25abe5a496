/* SPDX-License-Identifier: BSD-3-Clause */
/* Combines a stream with memory that is known only by its strips. */
#ifndef DATATYPE_ACCUMULATE_H
#define DATATYPE_ACCUMULATE_H

#include "datatype/op.h"
#include "datatype/strips.h"

/* Applies the predefined |op| to the stream |in| and to |places|, which get the result. Both are
 * whole items of the predefined |element|. Returns false without memory. */
bool accumulate(const struct places *places, const struct op *op, struct datatype *element,
                const void *in);

#endif
