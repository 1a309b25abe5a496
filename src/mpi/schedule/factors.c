/* SPDX-License-Identifier: BSD-3-Clause */
/* The factors stay sorted, so the last one in use is the smallest. */
#include "schedule/factors.h"

#include "base/check.h"

void factors_balance(int product, int count, int factors[FACTORS_MAX])
{
    int primes[FACTORS_MAX], prime_count = 0;
    for (int divisor = 2; divisor <= product / divisor; divisor++) {
        for (; product % divisor == 0; product /= divisor)
            primes[prime_count++] = divisor;
    }
    if (product > 1)
        primes[prime_count++] = product;
    for (int i = 0; i < FACTORS_MAX; i++)
        factors[i] = 1;
    while (count > 0 && prime_count > 0) {
        int place = MIN_OF(count, (int)FACTORS_MAX) - 1;
        const int grown = factors[place] * primes[--prime_count];
        for (; place > 0 && factors[place - 1] < grown; place--)
            factors[place] = factors[place - 1];
        factors[place] = grown;
    }
}
