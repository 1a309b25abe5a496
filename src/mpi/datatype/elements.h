/* SPDX-License-Identifier: BSD-3-Clause */
/* The elements of a datatype are the basic datatypes that it is made of. */
#ifndef DATATYPE_ELEMENTS_H
#define DATATYPE_ELEMENTS_H

#include "datatype/datatype.h"

/* Counts the elements in the first |bytes| of a stream. Returns false if they end inside one. */
bool elements_in(const struct datatype *type, size_t bytes, size_t *elements);
/* The length of the first |elements| in a stream. */
size_t elements_bytes(const struct datatype *type, size_t elements);

/* Visits |count| items as rows of consecutive items of predefined datatypes, in the order of the
 * stream. A pair counts as predefined. Stops, and returns false, when |visit| returns false. */
typedef bool (*row_visit_f)(void *context, struct datatype *predefined, ptrdiff_t at, size_t count);
bool elements_walk(struct datatype *type, size_t count, row_visit_f visit, void *context);

#endif
