/* SPDX-License-Identifier: BSD-3-Clause */
/* Chooses the shape of a grid for MPI_Dims_create(). */
#ifndef SCHEDULE_FACTORS_H
#define SCHEDULE_FACTORS_H

enum { FACTORS_MAX = 31 }; /* no int has more factors above 1 */

/* Writes |product| as |count| factors, the largest first, and fills the rest of the array with 1.
 *
 * Each prime, from the largest down, goes to the factor that is smallest so far. That is not always
 * the most even choice: 72 becomes 12 x 6. But it is Open MPI's, and a program's results can depend
 * on the shape of its grid. */
void factors_balance(int product, int count, int factors[FACTORS_MAX]);

#endif
