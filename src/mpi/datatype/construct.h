/* SPDX-License-Identifier: BSD-3-Clause */
/* The constructors of datatypes. */
#ifndef DATATYPE_CONSTRUCT_H
#define DATATYPE_CONSTRUCT_H

#include "datatype/contents.h"
#include "datatype/derive.h"

/* Makes the datatype that the valid |contents| describe, and gives it a copy of them. */
enum derive_result construct(const struct contents *contents, struct datatype **made);

/* True for those that the program cannot free: the named datatypes, and those of Fortran 90. */
bool datatype_is_permanent(const struct datatype *type);

/* Makes datatypes that look the same as |types|, but that the program can free without affecting
 * those. A permanent datatype is its own twin. */
enum derive_result construct_twins(struct datatype *const types[], int count,
                                   struct datatype *twins[]);

/* Makes the datatype that |type| would be if each predefined one were size_of() plain bytes. */
typedef size_t (*size_of_f)(void *context, struct datatype *predefined);
enum derive_result construct_scaled(struct datatype *type, size_of_f size_of, void *context,
                                    struct datatype **made);

#endif
