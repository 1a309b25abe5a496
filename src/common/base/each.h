/* SPDX-License-Identifier: BSD-3-Clause */
/* A loop over an array. */
#ifndef BASE_EACH_H
#define BASE_EACH_H

/* Declares |item|, which points to each of the first |count| elements of |array| in turn. The array
 * may be NULL if it is empty, and must not move meanwhile. */
#define ARRAY_EACH(item, array, count)                                                             \
    for (__typeof__(*(array)) *item = (array); item && item < (array) + (count); item++)

#endif
